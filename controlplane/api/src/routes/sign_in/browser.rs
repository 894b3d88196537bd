//! `/v1/login/browser`: a program signs in by its user's approval, which `routes::browser_sign_ins` takes.
//!
//! ```text
//! program: begin ─> shows the code ─> finish: 409 … 409 ─> finish: a session
//! user:                      └─> compares it, and approves ─┘
//! ```
//!
//! The program listens on no port, so the browser may run on another machine (RFC 8628).

use std::sync::Arc;

use axum::Json;
use tessera_api_types::{BrowserSignInCodes, BrowserSignInFinish, ErrorCode, Me, Secret};
use tessera_domain::Actor;
use tessera_domain::browser_sign_in::{
    BEGUN_PER_ADDRESS, LIFETIME, POLL_INTERVAL, POLLS, UserCode, WAITING_MAX,
};
use tessera_store::{Tx, UserSessionRow};
use tessera_tenancy::{SecretDigest, UserId, UserSessionId, encode_hex};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{Body, NoBody};
use crate::people::passwords::address_subject;
use crate::random::random_bytes;
use crate::request::visitor::{OpenedSession, Visitor};
use crate::routing::handler::routes;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(begin_browser_sign_in))
        .routes(routes!(finish_browser_sign_in))
}

/// Begins the sign-in of a program, which its user approves in a browser.
///
/// It needs the header `Origin` with the public URL of the installation. A network address can begin 60 in ten minutes.
/// While 10,000 sign-ins wait in the whole installation, the response is 503.
#[utoipa::path(post, path = "/v1/login/browser", tag = "sign-in", security(()),
    responses((status = 200, body = BrowserSignInCodes, description = "Begun")))]
async fn begin_browser_sign_in(
    visitor: Visitor,
    _body: NoBody,
) -> Result<Json<BrowserSignInCodes>, ApiError> {
    let program = visitor.clone();
    let beginning = visitor.transaction(|tx| Box::pin(async move { begin(tx, &program).await }));
    beginning.await.map(Json)
}

/// Finishes the sign-in of a program, and sets the cookie of the new session.
///
/// It needs the header `Origin`. The response is 409 `approval_pending` until the user approves, and 410 if the sign-in was
/// denied, is finished or is too old. The session has the rights and the age of the one that approved it.
/// A sign-in lasts ten minutes. More than 60 calls for it in a minute get 429.
#[utoipa::path(post, path = "/v1/login/browser/finish", tag = "sign-in", security(()), request_body = BrowserSignInFinish,
    responses((status = 200, body = Me, description = "Signed in", headers(("Set-Cookie"), ("ETag")))))]
async fn finish_browser_sign_in(
    visitor: Visitor,
    body: Body<BrowserSignInFinish>,
) -> Result<OpenedSession, ApiError> {
    let program = visitor.clone();
    let digest = digest_of(&visitor.app, &body.value.token);
    let finishing =
        visitor.transaction(move |tx| Box::pin(async move { finish(tx, &program, &digest).await }));
    let pending = || {
        ApiError::new(
            ErrorCode::ApprovalPending,
            "this sign-in has not been approved yet",
        )
    };
    finishing.await?.ok_or_else(pending)
}

async fn begin(tx: &mut Tx, program: &Visitor) -> Result<BrowserSignInCodes, ApiError> {
    let subject = address_subject(&program.app, program.address);
    let counted = tx
        .count_attempt(
            "browser_sign_in_from_address",
            subject.as_bytes(),
            BEGUN_PER_ADDRESS,
        )
        .await?;
    counted.map_err(|retry_after| {
        let detail = format!(
            "your IP address has already started {} sign-ins",
            BEGUN_PER_ADDRESS.count
        );
        ApiError::rate_limited(detail, retry_after)
    })?;
    let code = UserCode::from_random(random_bytes()?);
    let token = Secret::new(encode_hex(&random_bytes::<32>()?));
    let (digest, address) = (
        digest_of(&program.app, &token),
        program.address.0.to_string(),
    );
    if !tx
        .create_browser_sign_in(&code, &digest, &address, &program.user_agent())
        .await?
    {
        let detail = format!("too many sign-ins are pending; the limit is {WAITING_MAX}");
        return Err(ApiError::new(ErrorCode::Overloaded, detail));
    }
    let mut codes = BrowserSignInCodes::default();
    codes.token = token;
    codes.user_code = code.as_str().into();
    codes.verification_url = format!(
        "{}/console/authorize?code={}",
        program.public_url,
        code.as_str()
    );
    codes.expires_in_seconds = LIFETIME.as_secs();
    codes.interval_seconds = POLL_INTERVAL.as_secs();
    Ok(codes)
}

/// `None` while the approval is pending. An error would take the count of this attempt back.
async fn finish(
    tx: &mut Tx,
    program: &Visitor,
    digest: &SecretDigest,
) -> Result<Option<OpenedSession>, ApiError> {
    let waiting = tx.lock_browser_sign_in(digest).await?.ok_or_else(ended)?;
    let Some((user, session)) = waiting.approved_by else {
        let counted = tx
            .count_attempt("browser_sign_in_poll", digest.as_bytes(), POLLS)
            .await?;
        counted.map_err(|retry_after| {
            ApiError::rate_limited("wait `interval_seconds` between attempts", retry_after)
        })?;
        return Ok(None);
    };
    // A password reset holds this lock while it ends the user's sessions, so the new one cannot slip past it.
    tx.lock_user(user).await?;
    let approver = approving_session(tx, user, session).await?;
    if let Some(Actor::User(staff)) = approver.facts.sponsor {
        // The same holds for the sessions of staff who lose their role.
        tx.lock_user(staff).await?;
        approving_session(tx, user, session).await?;
    }
    tx.delete_browser_sign_in(&waiting.code).await?;
    let opened = program
        .open_session(tx, user, approver.facts.clone())
        .await?;
    tx.inherit_session_age(opened.id(), &approver).await?;
    Ok(Some(opened))
}

async fn approving_session(
    tx: &mut Tx,
    user: UserId,
    session: UserSessionId,
) -> Result<UserSessionRow, ApiError> {
    let mut sessions = tx.user_sessions(user).await?.into_iter();
    sessions.find(|row| row.id == session).ok_or_else(ended)
}

fn digest_of(app: &App, token: &Secret) -> SecretDigest {
    app.server_key.digest(token.expose().as_bytes())
}

fn ended() -> ApiError {
    ApiError::new(
        ErrorCode::LinkExpired,
        "this sign-in has expired, was denied or is already complete; start again",
    )
}
