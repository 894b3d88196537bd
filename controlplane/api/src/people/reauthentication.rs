//! Makes sure that it is the user who changes how an account is opened, and not somebody who only has its cookie.

use tessera_api_types::Secret;
use tessera_domain::Violation;
use tessera_domain::user::RECENT_SIGN_IN;
use tessera_store::{Tx, UserRow};
use time::OffsetDateTime;

use crate::access::client_address::ClientAddress;
use crate::access::user_session::{SignedIn, session_ended};
use crate::app::App;
use crate::error::ApiError;
use crate::people::passwords;
use crate::request::visitor::transaction;

const PASSWORD_POINTER: &str = "/current_password";

/// Refuses unless the password is right. Of a user who has none, it needs a recent sign-in.
pub(crate) async fn require_password(
    app: &App,
    address: ClientAddress,
    me: &SignedIn,
    password: Option<&Secret>,
) -> Result<(), ApiError> {
    if password.is_none() && me.user.password.is_some() {
        return Err(password_needed());
    }
    require_password_or_recent_sign_in(app, address, me, password).await
}

/// A wrong password counts like one of a sign-in, so a stolen cookie does not help to guess it.
pub(crate) async fn require_password_or_recent_sign_in(
    app: &App,
    address: ClientAddress,
    me: &SignedIn,
    password: Option<&Secret>,
) -> Result<(), ApiError> {
    me.require_whole_account()?;
    if let Some(password) = password {
        return match passwords::check(app, address, &me.user.email, password).await? {
            Some(_) => Ok(()),
            None => Err(Violation::new(PASSWORD_POINTER, "wrong_password", "is incorrect").into()),
        };
    }
    // Staff who have used a sign-in link are not the user, however recent that was.
    if me.facts.sponsor.is_none() && is_recent(app, me).await? {
        return Ok(());
    }
    if me.user.password.is_some() {
        return Err(password_needed());
    }
    let minutes = RECENT_SIGN_IN.as_secs() / 60;
    Err(ApiError::unauthenticated(format!(
        "to confirm your identity, sign out, sign in again, and retry within {minutes} minutes"
    )))
}

/// Locks the user of a session. A reset may have ended the session while this waited for the lock.
pub(crate) async fn lock_account(tx: &mut Tx, me: &SignedIn) -> Result<UserRow, ApiError> {
    let user = tx.lock_user(me.user.id).await?;
    let sessions = tx.user_sessions(me.user.id).await?;
    let is_open = sessions.iter().any(|row| row.id == me.session);
    user.filter(|_| is_open).ok_or_else(session_ended)
}

async fn is_recent(app: &App, me: &SignedIn) -> Result<bool, ApiError> {
    let user = me.user.id;
    let reading = transaction(app, move |tx| {
        Box::pin(async move { Ok(tx.user_sessions(user).await?) })
    });
    let sessions = reading.await?;
    let earliest = OffsetDateTime::now_utc() - RECENT_SIGN_IN;
    Ok(sessions
        .iter()
        .any(|row| row.id == me.session && row.created_at > earliest))
}

fn password_needed() -> ApiError {
    Violation::new(
        PASSWORD_POINTER,
        "missing",
        "is required to confirm your identity",
    )
    .into()
}
