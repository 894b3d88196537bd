//! `tessera member`: the people of an organization.

use anyhow::Context as _;
use tessera_api_types::{Invitation, InvitationCreate, Member, MemberPatch, MemberRole};

use super::owner::Identity;
use crate::access::ApiArgs;
use crate::output::{Format, Table, note, print, word};
use crate::units::time_text;

/// The most members or invitations that are listed.
const ITEMS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct MemberArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Organization ID or slug. Default: your organization.
    #[arg(long, global = true)]
    organization: Option<String>,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List the members with their roles.
    List,
    /// Invite a member by email. Prints the link if email is not configured.
    Invite {
        /// Email address.
        address: String,
        /// Role to assign.
        #[arg(long, value_enum)]
        role: RoleName,
    },
    /// List pending invitations.
    Invitations,
    /// Revoke an invitation.
    Withdraw {
        /// ID, as shown in the list.
        invitation: String,
    },
    /// Change a member's role.
    Role {
        /// Member email or ID.
        member: String,
        /// The new role.
        role: RoleName,
    },
    /// Remove a member. The API keys and integrations that the member has created keep working.
    Remove {
        /// Member email or ID.
        member: String,
    },
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(super) enum RoleName {
    /// Read-only access to all tenants.
    Viewer,
    /// Can also manage resources inside tenants.
    Developer,
    /// Can also manage tenants, API keys and members except owners, and view invoices.
    Admin,
    /// Can also manage owners, spend limits and the organization.
    Owner,
}

impl From<RoleName> for MemberRole {
    fn from(role: RoleName) -> Self {
        match role {
            RoleName::Viewer => Self::Viewer,
            RoleName::Developer => Self::Developer,
            RoleName::Admin => Self::Admin,
            RoleName::Owner => Self::Owner,
        }
    }
}

impl MemberArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        let organization = match self.organization {
            Some(organization) => organization,
            None => Identity::of(&client).await?.organization()?,
        };
        let api = client.api();
        match self.action {
            Action::List => {
                let found = api.list_members(&organization).collect(ITEMS_MAX).await;
                let found = found.context("listing members")?;
                print(format, &found, || members(&found))
            }
            Action::Invite { address, role } => {
                let new = InvitationCreate::new(&address, role.into());
                let made = api.create_invitation(&organization, &new).await;
                show_invitation(
                    format,
                    &made.with_context(|| format!("inviting {address}"))?.value,
                )
            }
            Action::Invitations => {
                let found = api.list_invitations(&organization).collect(ITEMS_MAX).await;
                let found = found.context("listing invitations")?;
                print(format, &found, || invitations(&found))
            }
            Action::Withdraw { invitation } => {
                let deleted = api.delete_invitation(&organization, &invitation).await;
                deleted.with_context(|| format!("withdrawing invitation {invitation}"))?;
                note("withdrawn");
                Ok(())
            }
            Action::Role { member, role } => {
                let mut patch = MemberPatch::default();
                patch.role = Some(role.into());
                let changed = api.update_member(&organization, &member, &patch).await;
                let changed = changed.with_context(|| format!("changing the role of {member}"))?;
                print(format, &changed.value, || {
                    members(std::slice::from_ref(&changed.value))
                })
            }
            Action::Remove { member } => {
                let deleted = api.delete_member(&organization, &member).await;
                deleted.with_context(|| format!("removing {member}"))?;
                note("removed");
                Ok(())
            }
        }
    }
}

/// Prints a new invitation, with its token unless that was mailed.
pub(super) fn show_invitation(format: Format, invitation: &Invitation) -> anyhow::Result<()> {
    print(format, invitation, || {
        let url = invitation.link.as_ref().map(|link| link.url.as_str());
        let mut table = Table::new(&["address", "role", "link"]);
        table.row([
            invitation.email.clone(),
            invitation.role.clone(),
            url.unwrap_or("sent by mail").to_owned(),
        ]);
        table
    })?;
    if let Some(link) = &invitation.link {
        let api_url = link.url.split("/console/").next().unwrap_or_default();
        note(&format!(
            "Share this link now: it cannot be shown again. It works in a browser, and with `tessera sign-in --api-url {api_url} --link LINK`."
        ));
    }
    Ok(())
}

fn members(members: &[Member]) -> Table {
    let mut table =
        Table::new(&["address", "name", "role", "since", "id"]).with_optional(&["id", "since"]);
    for member in members {
        let remark = if member.email_verified {
            ""
        } else {
            " (not verified)"
        };
        table.row([
            format!("{}{remark}", member.email),
            member.name.clone(),
            word(member.role),
            member.created_at.date().to_string(),
            member.user.to_string(),
        ]);
    }
    table
}

fn invitations(invitations: &[Invitation]) -> Table {
    let mut table = Table::new(&["address", "role", "expires (utc)", "id"]);
    for invitation in invitations {
        table.row([
            invitation.email.clone(),
            invitation.role.clone(),
            time_text(invitation.expires_at),
            invitation.id.to_string(),
        ]);
    }
    table
}
