//! `/v1/platform/users`

use axum::response::{IntoResponse, Json, Response};
use serde_json::json;
use tessera_api_types::{ErrorCode, Link, Page, User, UserPatch};
use tessera_domain::user::{EMAIL_LEN_MAX, SESSIONS_MAX};
use tessera_domain::{Actor, Role, Scope};
use tessera_store::{LinkPurpose, LinkRequest, Tx, UserRow};
use tessera_tenancy::UserId;
use utoipa_axum::router::OpenApiRouter;

use super::me::delete_account;
use crate::access::caller::Caller;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::SearchParams;
use crate::people::account_notices::{self, Notice};
use crate::people::links;
use crate::people::second_factor;
use crate::request::audit::{Audit, Auditor};
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape::people::{self as shape, platform_role_of};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_users))
        .routes(routes!(get_user, update_user, delete_user))
        .routes(routes!(reset_second_factor))
        .routes(routes!(create_password_reset_link))
        .routes(routes!(create_sign_in_link));
    let name = json!({"type": "string", "minLength": 3, "maxLength": EMAIL_LEN_MAX, "examples": ["ada@example.com"]});
    Resource::new(operations).with_path_part("user", name)
}

/// Lists all users, by email address.
#[utoipa::path(get, path = "/v1/platform/users", tag = "users", params(SearchParams),
    responses((status = 200, body = Page<User>, description = "A page")))]
async fn list_users(
    read: Read,
    Params(params): Params<SearchParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::UsersRead).await?;
    let (paging, text) = params.read(&read.app, "users")?;
    let rows = tx.users(&paging.after, paging.rows(), &text).await?;
    tx.commit().await?;
    let page = paging.page(rows, |row| row.email.to_string(), |row| shape::user(&row));
    Ok(Json(page).into_response())
}

/// Gets a user.
#[utoipa::path(get, path = "/v1/platform/users/{user}", tag = "users",
    params(("user" = String, Path, description = "The user's id or email address")),
    responses((status = 200, body = User, description = "The user", headers(("ETag")))))]
async fn get_user(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::UsersRead).await?;
    let user = found(&mut tx, &name).await?;
    tx.commit().await?;
    Ok(with_etag(user.revision, shape::user(&user)))
}

/// Blocks or unblocks a user, or changes the user's role in the platform.
///
/// A user who loses a role also loses the links that they have made with it, and the sessions that their sign-in links have opened.
///
/// A key gives or takes a role of the platform only if it has all scopes of that role, and does not expire.
#[utoipa::path(patch, path = "/v1/platform/users/{user}", tag = "users",
    params(("user" = String, Path, description = "The user's id or email address"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = UserPatch,
    responses((status = 200, body = User, description = "The user", headers(("ETag")))))]
async fn update_user(
    write: Write,
    At(name): At<String>,
    body: Body<UserPatch>,
) -> Result<Response, ApiError> {
    let (patch, caller, precondition) = (body.value, write.caller.clone(), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                lock_and_check_caller(tx, &caller).await?;
                let before = locked(tx, &name).await?;
                let mut user = before.clone();
                user.is_blocked = patch.blocked.unwrap_or(user.is_blocked);
                if let Some(role) = patch.platform_role {
                    user.platform_role = role.map(platform_role_of);
                }
                for role in [before.platform_role, user.platform_role]
                    .into_iter()
                    .flatten()
                {
                    require_authority_over(&caller, role)?;
                }
                precondition.check(before.revision)?;
                let user = tx.save_user(&user).await?;
                revoke_what_is_lost(tx, &before, &user).await?;
                let shown = shape::user(&user);
                let audit = Audit::of("users", &user.email)
                    .before(&shape::user(&before))
                    .after(&shown);
                let config = tx.config_revision().await?;
                Ok(Outcome::ok(user.revision, &shown, config).audited(audit))
            })
        })
        .await
}

/// Deletes a user with the user's memberships, sessions and links.
///
/// The last owner of an organization gets 409: give it another owner first, or delete it. Entries of the audit log stay.
#[utoipa::path(delete, path = "/v1/platform/users/{user}", tag = "users",
    params(("user" = String, Path, description = "The user's id or email address"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` of the user that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_user(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (caller, precondition) = (write.caller.clone(), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                lock_and_check_caller(tx, &caller).await?;
                let user = locked(tx, &name).await?;
                if let Some(role) = user.platform_role {
                    require_authority_over(&caller, role)?;
                }
                precondition.check(user.revision)?;
                let audit = delete_account(tx, &Auditor::of(&caller), &user).await?;
                // An open invitation would bring the account back.
                tx.delete_links_to(&user.email).await?;
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Removes the second factor of a user who has lost it.
///
/// It ends the user's sessions and the links that open the account. The user gets a mail, and each of the user's organizations an
/// entry in its audit log.
///
/// The caller needs all scopes of `platform-admin`, and a key must not expire.
#[utoipa::path(delete, path = "/v1/platform/users/{user}/second-factor", tag = "users",
    params(("user" = String, Path, description = "The user's id or email address"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` of the user that was read")),
    responses((status = 204, description = "Removed")))]
async fn reset_second_factor(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (app, caller, precondition) = (
        write.app.clone(),
        write.caller.clone(),
        write.precondition(),
    );
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                // The account may have any role, now or later.
                require_authority_over(&caller, Role::PlatformAdmin)?;
                lock_and_check_caller(tx, &caller).await?;
                let user = locked(tx, &name).await?;
                precondition.check(user.revision)?;
                if !user.has_second_factor {
                    return Err(second_factor::no_factor());
                }
                second_factor::remove(tx, &user).await?;
                // The lost device may be signed in, and a link from before has needed a code until now.
                tx.delete_user_sessions(user.id, None).await?;
                tx.delete_account_links(user.id, 0).await?;
                account_notices::send(tx, &app, &user, Notice::SecondFactorReset).await?;
                let audit = Audit::of("second-factors", &user.email);
                let mut done = Outcome::gone(tx.config_revision().await?).audited(audit.clone());
                for membership in tx.memberships(user.id).await? {
                    done = done.and(audit.clone().in_organization(membership.organization));
                }
                Ok(done)
            })
        })
        .await
}

/// Creates a link with which a user sets a new password, and shows it here only.
///
/// Whoever has the link can take the account over for an hour. It replaces the user's other links of this kind, and those
/// that sign in.
///
/// If the address is not verified, using the link also removes the user's identities, except those at an organization's own
/// provider. The caller needs all scopes of `platform-admin`, and a key must not expire.
#[utoipa::path(post, path = "/v1/platform/users/{user}/reset-link", tag = "users",
    params(("user" = String, Path, description = "The user's id or email address"), WriteParams),
    responses((status = 200, body = Link, description = "The link")))]
async fn create_password_reset_link(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    create_account_link(write, name, &body, LinkPurpose::PasswordReset, 0).await
}

/// Creates a link that signs a user in without a password, and shows it here only.
///
/// Whoever has the link can sign in as the user once, within an hour. A user has at most 20 such links: a further one replaces the
/// oldest. The audit log shows what the session does as done by the caller, and the session ends with the caller's key or role.
#[utoipa::path(post, path = "/v1/platform/users/{user}/sign-in-link", tag = "users",
    params(("user" = String, Path, description = "The user's id or email address"), WriteParams),
    responses((status = 200, body = Link, description = "The link")))]
async fn create_sign_in_link(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    create_account_link(write, name, &body, LinkPurpose::SignIn, SESSIONS_MAX - 1).await
}

/// Creates a link that opens a user's account. Of the user's other such links, only the newest `others_kept` stay.
async fn create_account_link(
    write: Write,
    name: String,
    body: &NoBody,
    purpose: fn(UserId) -> LinkPurpose,
    others_kept: u32,
) -> Result<Response, ApiError> {
    let (app, caller) = (write.app.clone(), write.caller.clone());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, move |tx| {
            Box::pin(async move {
                // The account may have any role, now or later.
                require_authority_over(&caller, Role::PlatformAdmin)?;
                lock_and_check_caller(tx, &caller).await?;
                let (user, public_url) =
                    (locked(tx, &name).await?, links::require_public_url(&app)?);
                tx.delete_account_links(user.id, others_kept).await?;
                let audit = Audit::of("users", &user.email);
                let request = LinkRequest {
                    email: user.email,
                    purpose: purpose(user.id),
                    is_mailed: false,
                    created_by: Some(caller.link_creator(true)),
                };
                let link = links::issue(tx, &app.server_key, request).await?;
                let config = tx.config_revision().await?;
                Ok(Outcome::shown(&links::shown(public_url, &link), config).audited(audit))
            })
        })
        .await
}

/// Refuses a caller who may not give or take this role of the platform: nobody gives more than they have, or for longer.
pub(super) fn require_authority_over(caller: &Caller, role: Role) -> Result<(), ApiError> {
    caller.require_platform_scopes(role.scopes())?;
    let detail = "an API key with an expiry cannot manage users with a platform role";
    match caller.expires_at {
        Some(_) => Err(ApiError::new(ErrorCode::Forbidden, detail)),
        None => Ok(()),
    }
}

/// Keeps others from changing the platform's roles and invitations until the transaction ends. The caller's role was read before
/// that, and an administrator who was blocked since must not undo it.
pub(super) async fn lock_and_check_caller(tx: &mut Tx, caller: &Caller) -> Result<(), ApiError> {
    tx.lock_platform_roles().await?;
    let Actor::User(id) = caller.actor else {
        return Ok(());
    };
    let own = tx.user(id).await?.filter(|own| !own.is_blocked);
    let role = own.and_then(|own| own.platform_role);
    if role.is_none_or(|role| !role.scopes().contains(Scope::UsersWrite)) {
        let detail = "your platform role has just changed";
        return Err(ApiError::new(ErrorCode::Forbidden, detail));
    }
    Ok(())
}

async fn revoke_what_is_lost(
    tx: &mut Tx,
    before: &UserRow,
    user: &UserRow,
) -> Result<(), ApiError> {
    if before.platform_role.is_some() && user.platform_role != before.platform_role {
        links::withdraw_invitation_of(tx, &user.email, None).await?;
    }
    if user.is_blocked || user.platform_role != before.platform_role {
        tx.delete_sponsored_by(user.id).await?;
    }
    if user.is_blocked {
        tx.delete_user_sessions(user.id, None).await?;
        tx.delete_links_of(user.id).await?;
    } else if user.platform_role != before.platform_role {
        tx.shorten_user_sessions(user).await?;
        tx.delete_links_created_by(user.id, None).await?;
    }
    Ok(())
}

async fn locked(tx: &mut Tx, name: &str) -> Result<UserRow, ApiError> {
    let id = found(tx, name).await?.id;
    tx.lock_user(id)
        .await?
        .ok_or_else(|| ApiError::no_such("user", name))
}

async fn found(tx: &mut Tx, name: &str) -> Result<UserRow, ApiError> {
    let user = match (name.parse(), name.parse()) {
        (Ok(id), _) => tx.user(id).await?,
        (_, Ok(email)) => tx.user_by_email(&email).await?,
        (Err(_), Err(_)) => None,
    };
    user.ok_or_else(|| ApiError::no_such("user", name))
}
