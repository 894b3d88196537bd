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
    #[arg(long, conflicts_with_all = ["platform_admin", "platform_viewer"])]
    role: Option<RoleName>,
    /// Shows the link instead of mailing it. Only the platform may ask for that.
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
