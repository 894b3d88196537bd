//! Checks and sets the passwords of users, and throttles whoever guesses.
//!
//! An attempt is counted before its password is hashed, and taken back if it was right. So requests that are sent at once
//! get no more tries than those that are sent one after the other.

use tessera_api_types::Secret;
use tessera_domain::user::{FAILURES_PER_ACCOUNT, FAILURES_PER_ADDRESS, counted_address};
use tessera_domain::{Allowance, EmailAddress};
use tessera_login_methods::password::{hash_password, password_matches};
use tessera_store::{Attempt, Tx, UserRow};
use tessera_tenancy::{PasswordHash, SecretDigest, UserSessionId};

use crate::access::client_address::ClientAddress;
use crate::app::App;
use crate::error::ApiError;
use crate::random::random_bytes;
use crate::request::visitor::transaction;

/// Whose wrong passwords are counted.
struct Counter {
    kind: &'static str,
    /// A digest, because people type their password in place of their address by mistake.
    subject: SecretDigest,
    allowance: Allowance,
    refusal: &'static str,
}

/// The user with this address and password. An unknown address takes as much work as a wrong password.
pub(crate) async fn check(
    app: &App,
    address: ClientAddress,
    email: &EmailAddress,
    password: &Secret,
) -> Result<Option<UserRow>, ApiError> {
    let counters = [
        Counter::of_address(app, address),
        Counter::of_account(app, email),
    ];
    let (email, password, salt) = (email.clone(), password.clone(), random_bytes()?);
    let (attempts, user) = transaction(app, |tx| {
        Box::pin(async move { Ok((count(tx, &counters).await?, tx.user_by_email(&email).await?)) })
    })
    .await?;
    let checked = app.password_hashing.run(move || {
        let password = password.expose().as_bytes();
        match user.as_ref().and_then(|user| user.password.as_ref()) {
            Some(hash) => password_matches(hash, password).then_some(user).flatten(),
            None => {
                std::hint::black_box(hash_password(password, salt));
                None
            }
        }
    });
    let checked = checked.await;
    if !matches!(checked, Ok(None)) {
        refund(app, attempts).await?;
    }
    checked
}

/// Locks a user whom [`check`] has returned. `None` if the password has changed since.
pub(crate) async fn lock_checked(
    tx: &mut Tx,
    checked: &UserRow,
) -> Result<Option<UserRow>, ApiError> {
    let user = tx.lock_user(checked.id).await?;
    Ok(user.filter(|user| user.password == checked.password))
}

/// The hash of a new password. It counts as an attempt while it waits, so that one client cannot fill the queue.
pub(crate) async fn hash(
    app: &App,
    address: ClientAddress,
    password: &Secret,
) -> Result<PasswordHash, ApiError> {
    let counters = [Counter::of_address(app, address)];
    let (password, salt) = (password.clone(), random_bytes()?);
    let attempts = transaction(app, |tx| {
        Box::pin(async move { count(tx, &counters).await })
    })
    .await?;
    let hashing = move || hash_password(password.expose().as_bytes(), salt);
    let hashed = app.password_hashing.run(hashing).await;
    refund(app, attempts).await?;
    hashed
}

/// Call it when a user's password changes. It ends all that the former password has given, except one session.
pub(crate) async fn revoke_former(
    tx: &mut Tx,
    app: &App,
    user: &UserRow,
    except: Option<UserSessionId>,
) -> Result<(), ApiError> {
    tx.delete_user_sessions(user.id, except).await?;
    tx.delete_account_links(user.id, 0).await?;
    let failures = Counter::of_account(app, &user.email);
    Ok(tx
        .delete_attempts(failures.kind, failures.subject.as_bytes())
        .await?)
}

/// The subject under which the attempts of a client are counted.
pub(crate) fn address_subject(app: &App, address: ClientAddress) -> SecretDigest {
    app.server_key
        .digest(counted_address(address.0).to_string().as_bytes())
}

pub(crate) fn wrong_password() -> ApiError {
    ApiError::unauthenticated("incorrect email or password")
}

async fn count(tx: &mut Tx, counters: &[Counter]) -> Result<Vec<Attempt>, ApiError> {
    let mut attempts = Vec::new();
    for counter in counters {
        let counted = tx
            .count_attempt(counter.kind, counter.subject.as_bytes(), counter.allowance)
            .await?;
        attempts.push(counted.map_err(|left| ApiError::rate_limited(counter.refusal, left))?);
    }
    Ok(attempts)
}

async fn refund(app: &App, attempts: Vec<Attempt>) -> Result<(), ApiError> {
    transaction(app, |tx| {
        Box::pin(async move {
            for attempt in &attempts {
                tx.refund_attempt(attempt).await?;
            }
            Ok(())
        })
    })
    .await
}

impl Counter {
    fn of_account(app: &App, email: &EmailAddress) -> Self {
        Self {
            kind: "password_of_account",
            subject: app.server_key.digest(email.as_str().as_bytes()),
            allowance: FAILURES_PER_ACCOUNT,
            refusal: "too many failed sign-in attempts for this account",
        }
    }

    fn of_address(app: &App, address: ClientAddress) -> Self {
        Self {
            kind: "password_from_address",
            subject: address_subject(app, address),
            allowance: FAILURES_PER_ADDRESS,
            refusal: "too many failed sign-in attempts from this IP address",
        }
    }
}
