//! `tessera user`: the people who sign in.

use anyhow::Context as _;
use tessera_api_types::{InvitationCreate, PlatformInvitationCreate, PlatformRole};

use super::member::{RoleName, show_invitation};
use crate::access::ApiArgs;

#[derive(Debug, clap::Args)]
pub(crate) struct UserArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Invite a user by email. Prints the link if email is not configured.
    Invite(InviteArgs),
}

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("place").required(true).args(["platform_admin", "platform_viewer", "organization"])))]
struct InviteArgs {
    /// Email address.
    #[arg(value_name = "ADDRESS")]
    email: String,
    /// Grant full access to the platform.
    #[arg(long)]
    platform_admin: bool,
    /// Grant read access to everything except messages.
    #[arg(long)]
    platform_viewer: bool,
    /// ID or slug of the organization to join.
    #[arg(long, requires = "role")]
    organization: Option<String>,
    /// Role in the organization.
    #[arg(long, conflicts_with_all = ["platform_admin", "platform_viewer"])]
    role: Option<RoleName>,
    /// Print the link instead of emailing it. Platform administrators only.
    #[arg(long)]
    show_link: bool,
}

impl UserArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let Action::Invite(invite) = self.action;
        let client = self.api.client()?;
        let created = if let (Some(organization), Some(role)) = (&invite.organization, invite.role)
        {
            let mut new = InvitationCreate::new(&invite.email, role.into());
            new.show_link = invite.show_link;
            client.api().create_invitation(organization, &new).await
        } else {
            let role = if invite.platform_admin {
                PlatformRole::Admin
            } else {
                PlatformRole::Viewer
            };
            let mut new = PlatformInvitationCreate::new(&invite.email, role);
            new.show_link = invite.show_link;
            client.api().create_platform_invitation(&new).await
        };
        let invitation = created.with_context(|| format!("inviting {}", invite.email))?;
        show_invitation(self.api.output, &invitation)
    }
}
