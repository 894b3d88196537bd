//! `/v1/me`: the account and the sessions of the user who is calling.

use axum::Extension;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Me, MePatch, Page, Secret, UserSession};
use tessera_domain::Violation;
use tessera_store::{Tx, UserRow, UserSessionRow, View};
use tessera_tenancy::{PasswordHash, UserSessionId};
use utoipa_axum::router::OpenApiRouter;

use crate::access::client_address::ClientAddress;
use crate::access::user_session::{SignedIn, session_ended};
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::people::members::check_not_last_owner;
use crate::people::passwords;
use crate::request::audit::{Audit, Auditor};
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, id_schema};
use crate::shape::people as shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_me, update_me, delete_me))
        .routes(routes!(list_user_sessions))
        .routes(routes!(delete_user_session));
    let id = UserSessionId::from_bytes([1; 16]).to_string();
    Resource::new(operations).with_path_part("user_session", id_schema(UserSessionId::PREFIX, &id))
}

/// Gets the user who is calling, with the memberships and scopes of this session. An API key gets 403.
#[utoipa::path(get, path = "/v1/me", tag = "account",
    responses((status = 200, body = Me, description = "The user", headers(("ETag")))))]
async fn get_me(_read: Read, me: SignedIn) -> Response {
    with_etag(me.user.revision, shape::me(&me))
}

/// Changes the name or the password of the user who is calling. A new password ends the user's other sessions.
#[utoipa::path(patch, path = "/v1/me", tag = "account",
    params(WriteParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = MePatch,
    responses((status = 200, body = Me, description = "The user", headers(("ETag")))))]
async fn update_me(
    mut write: Write,
    mut me: SignedIn,
    Extension(address): Extension<ClientAddress>,
    body: Body<MePatch>,
) -> Result<Response, ApiError> {
    me.require_whole_account()?;
    let (patch, app, precondition) = (body.value, write.app.clone(), write.precondition());
    let mut password = None;
    if let Some(new) = &patch.password {
        let current = patch.current_password.as_ref();
        password = Some(hash_if_current_is_right(&app, address, &me.user, current, new).await?);
        write.renew_deadline();
    }
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let before = passwords::lock_checked(tx, &me.user)
                    .await?
                    .ok_or_else(session_ended)?;
                precondition.check(before.revision)?;
                let mut user = before.clone();
                user.name = patch.name.unwrap_or(user.name);
                if password.is_some() {
                    user.password = password;
                    passwords::revoke_former(tx, &app, &user, Some(me.session)).await?;
                }
                me.user = tx.save_user(&user).await?;
                let audit = Audit::of("users", &user.email)
                    .before(&shape::user(&before))
                    .after(&shape::user(&me.user));
                let config = tx.config_revision().await?;
                let done = Outcome::ok(me.user.revision, &shape::me(&me), config).audited(audit);
                if user.password == before.password {
                    return Ok(done);
                }
                Ok(done.and(Audit::of("passwords", &user.email)))
            })
        })
        .await
}

/// Deletes the account of the user who is calling. The last owner of an organization gets 409.
#[utoipa::path(delete, path = "/v1/me", tag = "account",
    params(WriteParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_me(write: Write, me: SignedIn, body: NoBody) -> Result<Response, ApiError> {
    me.require_whole_account()?;
    let (caller, precondition) = (write.caller.clone(), write.precondition());
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let user = tx.lock_user(me.user.id).await?.ok_or_else(session_ended)?;
                precondition.check(user.revision)?;
                let audit = delete_account(tx, &Auditor::of(&caller), &user).await?;
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Lists the sessions of the user who is calling, by id. There are at most 20.
#[utoipa::path(get, path = "/v1/me/sessions", tag = "account", params(ListParams),
    responses((status = 200, body = Page<UserSession>, description = "A page")))]
async fn list_user_sessions(
    read: Read,
    me: SignedIn,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let paging = Paging::new(&read.app, format!("sessions of {}", me.user.id), params)?;
    let mut tx = read.app.store.begin(View::Platform).await?;
    let mut rows = visible_sessions(&mut tx, &me).await?;
    tx.commit().await?;
    rows.retain(|row| row.id.to_string() > paging.after);
    let page = paging.page(
        rows,
        |row| row.id.to_string(),
        |row| shape::user_session(row, me.session),
    );
    Ok(Json(page).into_response())
}

/// Ends a session of the user who is calling.
#[utoipa::path(delete, path = "/v1/me/sessions/{user_session}", tag = "account",
    params(("user_session" = String, Path, description = "Its id"), WriteParams),
    responses((status = 204, description = "Ended")))]
async fn delete_user_session(
    write: Write,
    me: SignedIn,
    At(id): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let mut rows = visible_sessions(tx, &me).await?.into_iter();
                let row = rows.find(|row| id.parse() == Ok(row.id));
                let row = row.ok_or_else(|| ApiError::no_such("user session", &id))?;
                tx.delete_user_session(row.id).await?;
                let audit =
                    Audit::of("sessions", row.id).before(&shape::user_session(row, me.session));
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// A wrong current password counts like one of a sign-in, so a stolen cookie does not help to guess it.
async fn hash_if_current_is_right(
    app: &App,
    address: ClientAddress,
    user: &UserRow,
    current: Option<&Secret>,
    new: &Secret,
) -> Result<PasswordHash, ApiError> {
    let refused = |code, detail: &str| Violation::new("/current_password", code, detail);
    let current = current.ok_or_else(|| {
        refused(
            "missing",
            "is required to change the password; if you have none, use POST /v1/login/reset",
        )
    })?;
    match passwords::check(app, address, &user.email, current).await? {
        Some(_) => passwords::hash(app, address, new).await,
        None => Err(refused("wrong_password", "is incorrect").into()),
    }
}

/// Deletes a locked user, unless an organization would lose its last owner. Returns the entry for the platform's log.
pub(super) async fn delete_account(
    tx: &mut Tx,
    auditor: &Auditor,
    user: &UserRow,
) -> Result<Audit, ApiError> {
    leave_organizations(tx, auditor, user).await?;
    tx.delete_user(user.id).await?;
    Ok(Audit::of("users", &user.email).before(&shape::user(user)))
}

/// Tells each organization of a locked user that the user leaves. All users lock them in the order of their slugs.
async fn leave_organizations(
    tx: &mut Tx,
    auditor: &Auditor,
    user: &UserRow,
) -> Result<(), ApiError> {
    for membership in tx.memberships(user.id).await? {
        let organization = tx.lock_organization(membership.organization).await?;
        let member = tx.member(membership.organization, user.id).await?;
        if let Some((organization, member)) = organization.zip(member) {
            check_not_last_owner(tx, &organization, &member).await?;
            let audit = Audit::of("members", &user.email).before(&shape::member(&member));
            auditor
                .record(tx, audit.in_organization(organization.id))
                .await?;
        }
    }
    Ok(())
}

/// A session that reaches only one organization sees only others of its kind.
async fn visible_sessions(tx: &mut Tx, me: &SignedIn) -> Result<Vec<UserSessionRow>, ApiError> {
    let mut rows = tx.user_sessions(me.user.id).await?;
    rows.retain(|row| {
        me.facts.only_organization.is_none()
            || row.facts.only_organization == me.facts.only_organization
    });
    Ok(rows)
}
