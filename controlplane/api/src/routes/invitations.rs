//! `/v1/organizations/{organization}/invitations` and `/v1/platform/invitations`

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{ErrorCode, Invitation, InvitationCreate, Page, PlatformInvitationCreate};
use tessera_domain::user::{INVITATION_MAILS, INVITATIONS_MAX, check_email};
use tessera_domain::{EmailAddress, Scope};
use tessera_store::{InvitedRole, LinkPurpose, LinkRequest, LinkRow, OrganizationRow, Tx};
use tessera_tenancy::{LinkId, OrganizationId};
use utoipa_axum::router::OpenApiRouter;

use crate::access::caller::Caller;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::input::precondition::Precondition;
use crate::mail::Mail;
use crate::people::links::{self, IssuedLink};
use crate::people::members::{self, Bound};
use crate::request::audit::Audit;
use crate::request::outcome::{Audited, Outcome};
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routes::users;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, id_schema};
use crate::shape::people::{self as shape, member_role_of, platform_role_of};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(create_invitation, list_invitations))
        .routes(routes!(get_invitation, delete_invitation))
        .routes(routes!(
            create_platform_invitation,
            list_platform_invitations
        ))
        .routes(routes!(get_platform_invitation, delete_platform_invitation));
    let id = LinkId::from_bytes([1; 16]).to_string();
    Resource::new(operations).with_path_part("invitation", id_schema(LinkId::PREFIX, &id))
}

/// Invites a person into an organization.
///
/// The link is mailed, or shown here if the installation sends no mail. It lasts seven days, and replaces an open
/// invitation of the same address. An organization has at most 100 open invitations, and sends at most 100 in a day.
///
/// 403 `quota_exceeded`: the organization is at its limit `members`, which is checked again when the user joins. A user
/// belongs to at most 100 organizations. 409 `email_taken`: the address is that of a member.
#[utoipa::path(post, path = "/v1/organizations/{organization}/invitations", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = InvitationCreate,
    responses((status = 201, body = Invitation, description = "Created", headers(("ETag")))))]
async fn create_invitation(
    write: Write,
    At(organization): At<String>,
    body: Body<InvitationCreate>,
) -> Result<Response, ApiError> {
    let inviter = Inviter::of(&write, &body.value.email, body.value.show_link)?;
    let role = member_role_of(body.value.role);
    write
        .in_organization(
            &[Scope::MembersWrite],
            &organization,
            &body.bytes,
            |tx, organization| {
                Box::pin(async move {
                    let role = InvitedRole::Member(organization.id, role);
                    require_authority_over(tx, &inviter.caller, role).await?;
                    inviter.check_new_member(tx, &organization).await?;
                    inviter.invite(tx, role, &organization.name).await
                })
            },
        )
        .await
}

/// Invites a person to a role of the platform.
///
/// Links and bounds are those of the invitations of an organization.
#[utoipa::path(post, path = "/v1/platform/invitations", tag = "users", params(WriteParams),
    request_body = PlatformInvitationCreate,
    responses((status = 201, body = Invitation, description = "Created", headers(("ETag")))))]
async fn create_platform_invitation(
    write: Write,
    body: Body<PlatformInvitationCreate>,
) -> Result<Response, ApiError> {
    let inviter = Inviter::of(&write, &body.value.email, body.value.show_link)?;
    let role = InvitedRole::Platform(platform_role_of(body.value.role));
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                require_authority_over(tx, &inviter.caller, role).await?;
                users::lock_and_check_caller(tx, &inviter.caller).await?;
                inviter.invite(tx, role, "the platform").await
            })
        })
        .await
}

/// Lists the open invitations of an organization, by email address.
#[utoipa::path(get, path = "/v1/organizations/{organization}/invitations", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Invitation>, description = "A page")))]
async fn list_invitations(
    read: Read,
    At(organization): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read
        .begin_organization(Scope::MembersRead, &organization)
        .await?;
    list(&read.app, tx, Some(organization.id), params).await
}

/// Lists the open invitations to roles of the platform, by email address.
#[utoipa::path(get, path = "/v1/platform/invitations", tag = "users", params(ListParams),
    responses((status = 200, body = Page<Invitation>, description = "A page")))]
async fn list_platform_invitations(
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let tx = read.begin(Scope::UsersRead).await?;
    list(&read.app, tx, None, params).await
}

/// Gets an open invitation of an organization.
#[utoipa::path(get, path = "/v1/organizations/{organization}/invitations/{invitation}", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("invitation" = String, Path, description = "Its id")),
    responses((status = 200, body = Invitation, description = "The invitation", headers(("ETag")))))]
async fn get_invitation(
    read: Read,
    At((organization, id)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read
        .begin_organization(Scope::MembersRead, &organization)
        .await?;
    get(tx, Some(organization.id), &id).await
}

/// Gets an open invitation to a role of the platform.
#[utoipa::path(get, path = "/v1/platform/invitations/{invitation}", tag = "users",
    params(("invitation" = String, Path, description = "Its id")),
    responses((status = 200, body = Invitation, description = "The invitation", headers(("ETag")))))]
async fn get_platform_invitation(read: Read, At(id): At<String>) -> Result<Response, ApiError> {
    get(read.begin(Scope::UsersRead).await?, None, &id).await
}

/// Withdraws an invitation of an organization.
#[utoipa::path(delete, path = "/v1/organizations/{organization}/invitations/{invitation}", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("invitation" = String, Path, description = "Its id"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Withdrawn")))]
async fn delete_invitation(
    write: Write,
    At((organization, id)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (caller, precondition) = (write.caller.clone(), write.precondition());
    write
        .in_organization(
            &[Scope::MembersWrite],
            &organization,
            &body.bytes,
            |tx, organization| {
                Box::pin(async move {
                    delete(tx, &caller, &precondition, Some(organization.id), &id).await
                })
            },
        )
        .await
}

/// Withdraws an invitation to a role of the platform.
#[utoipa::path(delete, path = "/v1/platform/invitations/{invitation}", tag = "users",
    params(("invitation" = String, Path, description = "Its id"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Withdrawn")))]
async fn delete_platform_invitation(
    write: Write,
    At(id): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (caller, precondition) = (write.caller.clone(), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move { delete(tx, &caller, &precondition, None, &id).await })
        })
        .await
}

/// A caller who invites one address.
struct Inviter {
    app: Arc<App>,
    caller: Caller,
    email: EmailAddress,
    wants_link: bool,
}

impl Inviter {
    fn of(write: &Write, email: &str, wants_link: bool) -> Result<Self, ApiError> {
        Ok(Self {
            app: write.app.clone(),
            caller: write.caller.clone(),
            email: check_email("/email", email)?,
            wants_link,
        })
    }

    fn is_platform(&self, role: InvitedRole) -> bool {
        role.organization().is_none() || self.caller.has_on_platform(Scope::MembersWrite)
    }

    /// The limit is checked again when the invitation is used.
    async fn check_new_member(
        &self,
        tx: &mut Tx,
        organization: &OrganizationRow,
    ) -> Result<(), ApiError> {
        if tx
            .member_by_email(organization.id, &self.email)
            .await?
            .is_some()
        {
            return Err(ApiError::taken(
                ErrorCode::EmailTaken,
                "/email",
                "a member; change that member's role instead",
            ));
        }
        let is_platform = self.caller.has_on_platform(Scope::MembersWrite);
        let bound = if is_platform {
            Bound::Unlimited
        } else {
            Bound::ByLimit
        };
        members::check_room(tx, organization, bound).await
    }

    /// The transaction has locked the organization, or the invitations of the platform. `into` names it in the mail.
    async fn invite(
        &self,
        tx: &mut Tx,
        role: InvitedRole,
        into: &str,
    ) -> Result<Audited, ApiError> {
        // Where mail is sent, a customer must not create accounts with the addresses of strangers.
        if self.wants_link && self.app.mailer.is_on() {
            self.caller.require_platform(Scope::UsersWrite)?;
        }
        let public_url = links::require_public_url(&self.app)?;
        let replaced = self.make_room(tx, role.organization()).await?;
        let request = LinkRequest {
            email: self.email.clone(),
            purpose: LinkPurpose::Invitation(role),
            is_mailed: self.app.mailer.is_on() && !self.wants_link,
            created_by: Some(self.caller.link_creator(self.is_platform(role))),
        };
        let link = links::issue(tx, &self.app.server_key, request).await?;
        let mut invitation = shape::invitation(&link.row);
        let mut audit = Audit::of("invitations", &self.email).after(&invitation);
        if let Some(replaced) = &replaced {
            audit = audit.before(&shape::invitation(replaced));
        }
        if link.row.is_mailed {
            self.mail(tx, role, into, &link).await?;
        } else {
            invitation.link = Some(links::shown(public_url, &link));
        }
        let location = match role.organization() {
            Some(organization) => format!(
                "/v1/organizations/{organization}/invitations/{}",
                link.row.id
            ),
            None => format!("/v1/platform/invitations/{}", link.row.id),
        };
        let config = tx.config_revision().await?;
        Ok(Outcome::created(location, link.row.revision, &invitation, config).audited(audit))
    }

    /// Withdraws and returns the open invitation of the same address. Without one, there must be room for another.
    async fn make_room(
        &self,
        tx: &mut Tx,
        organization: Option<OrganizationId>,
    ) -> Result<Option<LinkRow>, ApiError> {
        let open = tx.invitations(organization).await?;
        let is_full = open.len() >= INVITATIONS_MAX as usize;
        let replaced = open.into_iter().find(|row| row.email == self.email);
        match &replaced {
            Some(row) => withdraw(tx, &self.caller, row).await?,
            None if is_full => {
                let detail =
                    format!("{INVITATIONS_MAX} invitations are already pending; revoke one first");
                return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
            }
            None => {}
        }
        Ok(replaced)
    }

    async fn mail(
        &self,
        tx: &mut Tx,
        role: InvitedRole,
        into: &str,
        link: &IssuedLink,
    ) -> Result<(), ApiError> {
        let sender = role
            .organization()
            .map(|id| id.as_bytes().to_vec())
            .unwrap_or_default();
        let counted = tx
            .count_attempt("invitation_mail", &sender, INVITATION_MAILS)
            .await?;
        counted.map_err(|left| {
            ApiError::rate_limited(
                format!(
                    "{} invitations were sent in the last 24 hours",
                    INVITATION_MAILS.count
                ),
                left,
            )
        })?;
        let public_url = links::require_public_url(&self.app)?;
        let inviter = if self.is_platform(role) {
            "The operator"
        } else {
            &self.caller.name
        };
        let (product, role) = (tx.product_name().await?, role.as_str());
        let subject = format!("Invitation to {into} on {product}");
        let mail = Mail::new(self.email.as_str(), subject)
            .paragraph(format!(
                "{inviter} has invited you to join {into} on {product}, with the role {role}."
            ))
            .paragraph("If you already have an account, use its password.");
        let mail = links::add_to_mail(mail, "Accept invitation", public_url, link);
        Ok(self.app.mailer.queue(tx, mail).await?)
    }
}

async fn require_authority_over(
    tx: &mut Tx,
    caller: &Caller,
    role: InvitedRole,
) -> Result<(), ApiError> {
    match role {
        InvitedRole::Member(organization, role) => {
            members::require_authority_over(tx, caller, organization, role).await
        }
        InvitedRole::Platform(role) => users::require_authority_over(caller, role),
    }
}

async fn list(
    app: &App,
    mut tx: Tx,
    organization: Option<OrganizationId>,
    params: ListParams,
) -> Result<Response, ApiError> {
    let paging = Paging::new(app, format!("invitations of {organization:?}"), params)?;
    let mut rows = tx.invitations(organization).await?;
    tx.commit().await?;
    rows.retain(|row| row.email.as_str() > paging.after.as_str());
    let page = paging.page(
        rows,
        |row| row.email.to_string(),
        |row| shape::invitation(&row),
    );
    Ok(Json(page).into_response())
}

async fn get(
    mut tx: Tx,
    organization: Option<OrganizationId>,
    id: &str,
) -> Result<Response, ApiError> {
    let row = found(&mut tx, organization, id).await?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shape::invitation(&row)))
}

async fn delete(
    tx: &mut Tx,
    caller: &Caller,
    precondition: &Precondition,
    organization: Option<OrganizationId>,
    id: &str,
) -> Result<Audited, ApiError> {
    let row = found(tx, organization, id).await?;
    withdraw(tx, caller, &row).await?;
    precondition.check(row.revision)?;
    let audit = Audit::of("invitations", &row.email).before(&shape::invitation(&row));
    Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
}

/// Only a caller who could have made an invitation withdraws it.
async fn withdraw(tx: &mut Tx, caller: &Caller, row: &LinkRow) -> Result<(), ApiError> {
    if let Some(role) = row.purpose.invited_role() {
        require_authority_over(tx, caller, role).await?;
    }
    // It may have been used or have expired since it was read.
    let was_open = tx.delete_link(row.id).await?;
    was_open
        .then_some(())
        .ok_or_else(|| ApiError::no_such("invitation", &row.id.to_string()))
}

async fn found(
    tx: &mut Tx,
    organization: Option<OrganizationId>,
    id: &str,
) -> Result<LinkRow, ApiError> {
    let mut open = tx.invitations(organization).await?.into_iter();
    open.find(|row| id.parse() == Ok(row.id))
        .ok_or_else(|| ApiError::no_such("invitation", id))
}
