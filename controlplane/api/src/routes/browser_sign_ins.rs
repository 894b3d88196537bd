//! `/v1/me/browser-sign-ins`: where a user approves or denies the sign-in that a program has begun at `/v1/login/browser`.

use axum::response::{Json, Response};
use tessera_api_types::{BrowserSignIn, ErrorCode};
use tessera_domain::browser_sign_in::{UserCode, WRONG_CODES_PER_USER};
use tessera_store::{BrowserSignInRow, Tx, View};
use tessera_tenancy::UserId;
use utoipa_axum::router::OpenApiRouter;

use crate::access::user_session::SignedIn;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};

const EXAMPLE: &str = "BCDF-GHJK";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_browser_sign_in, deny_browser_sign_in))
        .routes(routes!(approve_browser_sign_in));
    let schema = text_schema("[A-Za-z]{4}-?[A-Za-z]{4}", EXAMPLE.len(), EXAMPLE);
    Resource::new(operations).with_path_part("user_code", schema)
}

/// Gets the sign-in of a program that waits for an approval.
///
/// After 20 unknown codes in ten minutes, a user gets 429.
#[utoipa::path(get, path = "/v1/me/browser-sign-ins/{user_code}", tag = "account",
    params(("user_code" = String, Path, description = "The code that the program shows")),
    responses((status = 200, body = BrowserSignIn, description = "The sign-in")))]
async fn get_browser_sign_in(
    read: Read,
    me: SignedIn,
    At(text): At<String>,
) -> Result<Json<BrowserSignIn>, ApiError> {
    let code = UserCode::parse(&text).ok_or_else(unknown_code)?;
    let found = count_guess(&read.app, me.user.id, &code).await?;
    Ok(Json(shown(found.ok_or_else(unknown_code)?)))
}

/// Approves the sign-in of a program, which gets a session like the calling one.
#[utoipa::path(post, path = "/v1/me/browser-sign-ins/{user_code}/approve", tag = "account",
    params(("user_code" = String, Path, description = "The code that the program shows"), WriteParams),
    responses((status = 200, body = BrowserSignIn, description = "Approved")))]
async fn approve_browser_sign_in(
    write: Write,
    me: SignedIn,
    At(text): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let code = UserCode::parse(&text).ok_or_else(unknown_code)?;
    count_guess(&write.app, me.user.id, &code).await?;
    let writing = write.on_own_account(&body.bytes, move |tx| {
        Box::pin(async move {
            let waiting = lock(tx, &code).await?;
            tx.approve_browser_sign_in(&code, me.user.id, me.session)
                .await?;
            let audit = Audit::of("browser-sign-ins", code.as_str()).after(&waiting);
            let config = tx.config_revision().await?;
            Ok(Outcome::shown(&waiting, config).audited(audit))
        })
    });
    writing.await
}

/// Denies the sign-in of a program.
#[utoipa::path(delete, path = "/v1/me/browser-sign-ins/{user_code}", tag = "account",
    params(("user_code" = String, Path, description = "The code that the program shows"), WriteParams),
    responses((status = 204, description = "Denied")))]
async fn deny_browser_sign_in(
    write: Write,
    me: SignedIn,
    At(text): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let code = UserCode::parse(&text).ok_or_else(unknown_code)?;
    count_guess(&write.app, me.user.id, &code).await?;
    let writing = write.on_own_account(&body.bytes, move |tx| {
        Box::pin(async move {
            let waiting = lock(tx, &code).await?;
            tx.delete_browser_sign_in(&code).await?;
            let audit = Audit::of("browser-sign-ins", code.as_str()).before(&waiting);
            Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
        })
    });
    writing.await
}

/// Looks a code up, and counts it if it is unknown. It has a transaction of its own, because a refused write is rolled back.
async fn count_guess(
    app: &App,
    user: UserId,
    code: &UserCode,
) -> Result<Option<BrowserSignInRow>, ApiError> {
    let counting = async {
        let mut tx = app.store.begin(View::Platform).await?;
        let counted = tx
            .count_attempt("user_code_of_user", user.as_bytes(), WRONG_CODES_PER_USER)
            .await?;
        let attempt = counted.map_err(|retry_after| {
            let detail = format!(
                "you have entered {} unknown codes",
                WRONG_CODES_PER_USER.count
            );
            ApiError::rate_limited(detail, retry_after)
        })?;
        let found = tx.lock_unapproved_browser_sign_in(code).await?;
        if found.is_some() {
            tx.refund_attempt(&attempt).await?;
        }
        tx.commit().await?;
        Ok(found)
    };
    let counted = tokio::time::timeout(app.database_limit, counting).await;
    counted.unwrap_or_else(|_| Err(ApiError::unavailable()))
}

async fn lock(tx: &mut Tx, code: &UserCode) -> Result<BrowserSignIn, ApiError> {
    let found = tx.lock_unapproved_browser_sign_in(code).await?;
    found.map(shown).ok_or_else(unknown_code)
}

fn unknown_code() -> ApiError {
    let detail = format!(
        "this code is invalid or has expired; a code looks like {EXAMPLE}, works once and is valid for ten minutes"
    );
    ApiError::new(ErrorCode::NotFound, detail)
}

fn shown(row: BrowserSignInRow) -> BrowserSignIn {
    BrowserSignIn::new(
        row.code.as_str().to_owned(),
        row.address,
        row.user_agent,
        row.expires_at,
    )
}
