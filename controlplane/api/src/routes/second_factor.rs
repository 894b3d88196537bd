//! `/v1/me/second-factor`: the second factor of the user who is calling.

use axum::Extension;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{
    ErrorCode, RecoveryCodes, SecondFactor, SecondFactorBegin, SecondFactorProof,
    SecondFactorSetup, Secret,
};
use tessera_domain::second_factor::{Code, RECOVERY_CODES, TotpKey};
use tessera_store::{Tx, UserRow, View};
use tessera_tenancy::UserId;
use utoipa_axum::router::OpenApiRouter;

use crate::access::client_address::ClientAddress;
use crate::access::user_session::SignedIn;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::people::account_notices::{self, Notice};
use crate::people::reauthentication::{lock_account, require_password_or_recent_sign_in};
use crate::people::second_factor::{self, Guess, no_factor};
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_second_factor))
        .routes(routes!(begin_second_factor_setup))
        .routes(routes!(enable_second_factor))
        .routes(routes!(disable_second_factor))
        .routes(routes!(replace_recovery_codes));
    Resource::new(operations)
}

/// Gets whether the user who is calling has a second factor, and how many recovery codes are left.
#[utoipa::path(get, path = "/v1/me/second-factor", tag = "account",
    responses((status = 200, body = SecondFactor, description = "Its state")))]
async fn get_second_factor(read: Read, me: SignedIn) -> Result<Response, ApiError> {
    let mut tx = read.app.store.begin(View::Platform).await?;
    let row = tx.second_factor(me.user.id).await?;
    tx.commit().await?;
    let mut shown = SecondFactor::default();
    shown.enabled = me.user.has_second_factor;
    shown.recovery_codes_left = row.map_or(0, |row| row.recovery_codes_left);
    Ok(Json(shown).into_response())
}

/// Creates a key for an authenticator app, and shows it here only.
///
/// It has no effect until the same session enables it. It replaces a setup that was not finished.
#[utoipa::path(post, path = "/v1/me/second-factor/setup", tag = "account", params(WriteParams),
    request_body = SecondFactorBegin,
    responses((status = 200, body = SecondFactorSetup, description = "The key")))]
async fn begin_second_factor_setup(
    mut write: Write,
    me: SignedIn,
    Extension(address): Extension<ClientAddress>,
    body: Body<SecondFactorBegin>,
) -> Result<Response, ApiError> {
    let (app, password) = (write.app.clone(), body.value.current_password.as_ref());
    require_password_or_recent_sign_in(&app, address, &me, password).await?;
    write.renew_deadline();
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let user = lock_without_factor(tx, &me).await?;
                let key = TotpKey::from_random(random_bytes()?);
                let sealed = key
                    .seal(&app.server_key, user.id)
                    .ok_or_else(ApiError::internal)?;
                tx.begin_second_factor(user.id, me.session, &sealed).await?;
                let mut shown = SecondFactorSetup::default();
                shown.secret = Secret::new(key.to_base32());
                shown.uri = Secret::new(key.uri(&tx.product_name().await?, &user.email));
                let audit = Audit::of("second-factors", &user.email);
                Ok(Outcome::shown(&shown, tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Finishes the setup of a second factor with its first code, and shows the recovery codes here only.
///
/// It ends the user's other sessions.
#[utoipa::path(post, path = "/v1/me/second-factor/enable", tag = "account", params(WriteParams),
    request_body = SecondFactorProof,
    responses((status = 200, body = RecoveryCodes, description = "A sign-in needs a code from now on")))]
async fn enable_second_factor(
    mut write: Write,
    me: SignedIn,
    body: Body<SecondFactorProof>,
) -> Result<Response, ApiError> {
    let guess = count_guess(&mut write, &me, &body.value).await?;
    let app = write.app.clone();
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let mut user = lock_without_factor(tx, &me).await?;
                let setup = tx.second_factor(user.id).await?;
                if setup.is_none_or(|setup| setup.setup_session != me.session) {
                    let detail = "two-factor setup was not started in this session; start it first";
                    return Err(ApiError::new(ErrorCode::NotFound, detail));
                }
                guess.accept(tx, &app, user.id).await?;
                user.has_second_factor = true;
                tx.save_user(&user).await?;
                tx.delete_user_sessions(user.id, Some(me.session)).await?;
                let shown = issue_recovery_codes(tx, user.id).await?;
                account_notices::send(tx, &app, &user, Notice::SecondFactorEnabled).await?;
                let audit = Audit::of("second-factors", &user.email);
                Ok(Outcome::shown(&shown, tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Removes the second factor of the user who is calling.
///
/// The user lacks the roles that require one until another is set up.
#[utoipa::path(post, path = "/v1/me/second-factor/disable", tag = "account", params(WriteParams),
    request_body = SecondFactorProof,
    responses((status = 200, body = SecondFactor, description = "Removed")))]
async fn disable_second_factor(
    mut write: Write,
    me: SignedIn,
    body: Body<SecondFactorProof>,
) -> Result<Response, ApiError> {
    let guess = count_guess(&mut write, &me, &body.value).await?;
    let app = write.app.clone();
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let user = lock_with_factor(tx, &me).await?;
                guess.accept(tx, &app, user.id).await?;
                second_factor::remove(tx, &user).await?;
                account_notices::send(tx, &app, &user, Notice::SecondFactorDisabled).await?;
                let (shown, audit) = (
                    SecondFactor::default(),
                    Audit::of("second-factors", &user.email),
                );
                Ok(Outcome::shown(&shown, tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Replaces all recovery codes of the user who is calling, and shows the new ones here only.
#[utoipa::path(post, path = "/v1/me/second-factor/recovery-codes", tag = "account", params(WriteParams),
    request_body = SecondFactorProof,
    responses((status = 200, body = RecoveryCodes, description = "The new codes")))]
async fn replace_recovery_codes(
    mut write: Write,
    me: SignedIn,
    body: Body<SecondFactorProof>,
) -> Result<Response, ApiError> {
    let guess = count_guess(&mut write, &me, &body.value).await?;
    let app = write.app.clone();
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let user = lock_with_factor(tx, &me).await?;
                guess.accept(tx, &app, user.id).await?;
                let shown = issue_recovery_codes(tx, user.id).await?;
                account_notices::send(tx, &app, &user, Notice::RecoveryCodesReplaced).await?;
                let audit = Audit::of("recovery-codes", &user.email);
                Ok(Outcome::shown(&shown, tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

async fn count_guess(
    write: &mut Write,
    me: &SignedIn,
    proof: &SecondFactorProof,
) -> Result<Guess, ApiError> {
    me.require_whole_account()?;
    let guess = Guess::count(&write.app, me.user.id, &proof.second_factor_code).await?;
    write.renew_deadline();
    Ok(guess)
}

async fn lock_with_factor(tx: &mut Tx, me: &SignedIn) -> Result<UserRow, ApiError> {
    let user = lock_account(tx, me).await?;
    user.has_second_factor.then_some(user).ok_or_else(no_factor)
}

async fn lock_without_factor(tx: &mut Tx, me: &SignedIn) -> Result<UserRow, ApiError> {
    let user = lock_account(tx, me).await?;
    if user.has_second_factor {
        let detail = "two-factor authentication is already enabled";
        return Err(ApiError::new(ErrorCode::SecondFactorEnabled, detail));
    }
    Ok(user)
}

async fn issue_recovery_codes(tx: &mut Tx, user: UserId) -> Result<RecoveryCodes, ApiError> {
    let (mut shown, mut digests) = (RecoveryCodes::default(), Vec::new());
    for _ in 0..RECOVERY_CODES {
        let code = Code::for_recovery(random_bytes()?);
        digests.push(code.digest(user));
        shown.recovery_codes.push(Secret::new(code.in_groups()));
    }
    tx.put_recovery_codes(user, &digests).await?;
    Ok(shown)
}
