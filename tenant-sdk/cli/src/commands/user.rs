//! `tessera user`: the people who sign in.

use anyhow::Context as _;
use serde_json::{Value, json};
use tessera_api_types::Invitation;
use tessera_domain::{MemberRole, Role};
use tessera_sdk::rest::untyped::UntypedRequest;

use crate::access::ApiArgs;
use crate::output::{Table, note, print};

#[derive(Debug, clap::Args)]
pub(crate) struct UserArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Invites a person to a role. The link is mailed, or shown here if the installation sends no mail.
    Invite(InviteArgs),
}

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("place").required(true).args(["platform_admin", "platform_viewer", "organization"])))]
struct InviteArgs {
    /// The person's mail address.
    #[arg(value_name = "ADDRESS")]
    email: String,
    /// The person may do everything in the installation.
    #[arg(long)]
    platform_admin: bool,
    /// The person may read everything in the installation, except messages.
    #[arg(long)]
    platform_viewer: bool,
    /// The organization that the person joins: its id or slug.
    #[arg(long, requires = "role")]
    organization: Option<String>,
    /// The person's role in the organization.
    #[arg(long, conflicts_with_all = ["platform_admin", "platform_viewer"], value_parser = MemberRole::ALL.map(MemberRole::as_str))]
    role: Option<String>,
    /// Shows the link instead of mailing it. Only the platform may ask for that.
    #[arg(long)]
    show_link: bool,
}

impl UserArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let Action::Invite(invite) = self.action;
        let created = invite.request().call(&self.api.client()?)?.await;
        let (_, body) = created.with_context(|| format!("inviting {}", invite.email))?;
        let invitation: Invitation = serde_json::from_value(body.unwrap_or(Value::Null))
            .context("reading the invitation")?;
        print(self.api.output, &invitation, || table(&invitation))?;
        if let Some(link) = &invitation.link {
            let api_url = link.url.split("/v1/").next().unwrap_or_default();
            note(&format!(
                "Pass the token on now: it cannot be shown again. It is used with `tessera sign-in --api-url {api_url} --link TOKEN`."
            ));
        }
        Ok(())
    }
}

impl InviteArgs {
    fn request(&self) -> UntypedRequest {
        let segments = match &self.organization {
            Some(organization) => vec!["v1", "organizations", organization, "invitations"],
            None => vec!["v1", "platform", "invitations"],
        };
        let role = match &self.role {
            Some(role) => role,
            None if self.platform_admin => Role::PlatformAdmin.as_str(),
            None => Role::PlatformViewer.as_str(),
        };
        UntypedRequest {
            method: "POST".to_owned(),
            segments: segments.into_iter().map(str::to_owned).collect(),
            body: Some(json!({"email": self.email, "role": role, "show_link": self.show_link})),
            is_repeatable: true,
            ..UntypedRequest::default()
        }
    }
}

fn table(invitation: &Invitation) -> Table {
    let token = invitation.link.as_ref().map(|link| link.token.expose());
    let mut table = Table::new(&["address", "role", "token"]);
    table.row([
        invitation.email.clone(),
        invitation.role.clone(),
        token.unwrap_or("sent by mail").to_owned(),
    ]);
    table
}
