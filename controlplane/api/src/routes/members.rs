//! `/v1/organizations/{organization}/members`

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Member, MemberPatch, Page};
use tessera_domain::{Actor, Scope};
use tessera_store::{MemberRow, Tx};
use tessera_tenancy::OrganizationId;
use utoipa_axum::router::OpenApiRouter;

use crate::access::caller::Caller;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::people::links;
use crate::people::members::{check_not_last_owner, require_authority_over};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape::people::{self as shape, member_role_of};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_members))
        .routes(routes!(get_member, update_member, delete_member));
    Resource::new(operations)
}

/// Lists the members of an organization, by the id of the user.
#[utoipa::path(get, path = "/v1/organizations/{organization}/members", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Member>, description = "A page")))]
async fn list_members(
    read: Read,
    At(organization): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read
        .begin_organization(Scope::MembersRead, &organization)
        .await?;
    let paging = Paging::new(&read.app, format!("members of {}", organization.id), params)?;
    let rows = tx
        .members(organization.id, paging.after.parse().ok(), paging.rows())
        .await?;
    tx.commit().await?;
    let page = paging.page(rows, |row| row.user.to_string(), |row| shape::member(&row));
    Ok(Json(page).into_response())
}

/// Gets a member of an organization.
#[utoipa::path(get, path = "/v1/organizations/{organization}/members/{user}", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("user" = String, Path, description = "The user's id or email address")),
    responses((status = 200, body = Member, description = "The member", headers(("ETag")))))]
async fn get_member(
    read: Read,
    At((organization, user)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read
        .begin_organization(Scope::MembersRead, &organization)
        .await?;
    let member = found(&mut tx, organization.id, &user).await?;
    tx.commit().await?;
    Ok(with_etag(member.revision, shape::member(&member)))
}

/// Gives a member another role.
///
/// Only an owner makes or demotes owners, and the last owner stays one (409). A lower role withdraws the invitations that
/// the member has made.
#[utoipa::path(patch, path = "/v1/organizations/{organization}/members/{user}", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("user" = String, Path, description = "The user's id or email address"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = MemberPatch,
    responses((status = 200, body = Member, description = "The member", headers(("ETag")))))]
async fn update_member(
    write: Write,
    At((organization, user)): At<(String, String)>,
    body: Body<MemberPatch>,
) -> Result<Response, ApiError> {
    let (caller, precondition) = (write.caller.clone(), write.precondition());
    let role = body.value.role.map(member_role_of);
    write
        .in_organization(
            &[Scope::MembersWrite],
            &organization,
            &body.bytes,
            |tx, organization| {
                Box::pin(async move {
                    let before = found(tx, organization.id, &user).await?;
                    let role = role.unwrap_or(before.role);
                    require_authority_over(tx, &caller, organization.id, role.max(before.role))
                        .await?;
                    precondition.check(before.revision)?;
                    if role < before.role {
                        check_not_last_owner(tx, &organization, &before).await?;
                        withdraw_invitations(tx, organization.id, &before).await?;
                    }
                    let member =
                        shape::member(&tx.put_member(organization.id, before.user, role).await?);
                    let audit = Audit::of("members", &before.email)
                        .before(&shape::member(&before))
                        .after(&member);
                    let config = tx.config_revision().await?;
                    Ok(Outcome::ok(member.revision, &member, config).audited(audit))
                })
            },
        )
        .await
}

/// Removes a member, and withdraws the invitations that the member has made.
///
/// Every member may remove themselves. Only an owner removes owners, and the last owner stays (409).
#[utoipa::path(delete, path = "/v1/organizations/{organization}/members/{user}", tag = "members",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("user" = String, Path, description = "The user's id or email address"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Removed")))]
async fn delete_member(
    write: Write,
    At((organization, user)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (caller, precondition) = (write.caller.clone(), write.precondition());
    let is_leaving = names_caller(&user, &caller);
    let scope = if is_leaving {
        Scope::MembersRead
    } else {
        Scope::MembersWrite
    };
    write
        .in_organization(&[scope], &organization, &body.bytes, |tx, organization| {
            Box::pin(async move {
                let member = found(tx, organization.id, &user).await?;
                if !is_leaving {
                    require_authority_over(tx, &caller, organization.id, member.role).await?;
                }
                precondition.check(member.revision)?;
                check_not_last_owner(tx, &organization, &member).await?;
                tx.delete_member(organization.id, member.user).await?;
                withdraw_invitations(tx, organization.id, &member).await?;
                let audit = Audit::of("members", &member.email).before(&shape::member(&member));
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Withdraws the invitations that a member has made, and the one that the member has got.
async fn withdraw_invitations(
    tx: &mut Tx,
    organization: OrganizationId,
    member: &MemberRow,
) -> Result<(), ApiError> {
    tx.delete_links_created_by(member.user, Some(organization))
        .await?;
    links::withdraw_invitation_of(tx, &member.email, Some(organization)).await
}

fn names_caller(name: &str, caller: &Caller) -> bool {
    match caller.actor {
        Actor::User(id) => name.parse() == Ok(id) || name.eq_ignore_ascii_case(&caller.name),
        Actor::Key(_) => false,
    }
}

async fn found(
    tx: &mut Tx,
    organization: OrganizationId,
    name: &str,
) -> Result<MemberRow, ApiError> {
    let member = match (name.parse(), name.parse()) {
        (Ok(id), _) => tx.member(organization, id).await?,
        (_, Ok(email)) => tx.member_by_email(organization, &email).await?,
        (Err(_), Err(_)) => None,
    };
    member.ok_or_else(|| ApiError::no_such("member", name))
}
