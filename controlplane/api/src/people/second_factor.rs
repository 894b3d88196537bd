//! Checks the second factor of users, and throttles whoever guesses.
//!
//! A guess is counted in a transaction of its own, so it stays counted when its request is refused. The code is used up, and the
//! count taken back, in the transaction of what it allows. So a request that fails for another cause costs no recovery code.
//!
//! A user with a factor gets a session of the whole account only with a code, and turning the factor on ends the other sessions.
//! So a session need not remember that it has had one.

use tessera_api_types::{ErrorCode, Secret};
use tessera_domain::second_factor::{
    CODE_POINTER, Code, WRONG_APP_CODES_PER_DAY, WRONG_CODES, former_fingerprints,
};
use tessera_domain::{Allowance, Violation};
use tessera_store::{Attempt, StoreError, Tx, UserRow};
use tessera_tenancy::UserId;

use crate::app::App;
use crate::error::ApiError;
use crate::input::list::unix_now;
use crate::people::account_notices::{self, Notice};
use crate::request::audit::Audit;
use crate::request::visitor::{Visitor, transaction};

const APP_CODE_COUNTERS: &[(&str, Allowance)] = &[
    ("app_code_of_day", WRONG_APP_CODES_PER_DAY),
    ("app_code", WRONG_CODES),
];
/// These are counted apart, so that a user can still get in after somebody has used up the guesses of a day.
const RECOVERY_CODE_COUNTERS: &[(&str, Allowance)] = &[("recovery_code", WRONG_CODES)];

/// A code that counts as wrong until it is accepted.
pub(crate) struct Guess {
    code: Code,
    attempts: Vec<Attempt>,
}

impl Guess {
    /// Call it only after the first factor was checked. Otherwise a stranger could lock the user out.
    pub(crate) async fn count(app: &App, user: UserId, text: &Secret) -> Result<Self, ApiError> {
        let code = Code::parse(text.expose())?;
        let counters = if code.is_for_recovery() {
            RECOVERY_CODE_COUNTERS
        } else {
            APP_CODE_COUNTERS
        };
        transaction(app, move |tx| {
            Box::pin(async move {
                let mut attempts = Vec::new();
                for (kind, allowance) in counters {
                    let counted = tx.count_attempt(kind, user.as_bytes(), *allowance).await?;
                    let detail = "too many incorrect codes were entered for this account";
                    attempts.push(counted.map_err(|left| ApiError::rate_limited(detail, left))?);
                }
                Ok(Self { code, attempts })
            })
        })
        .await
    }

    /// The same for a request that needs a code only from a user with a second factor.
    pub(crate) async fn count_if_needed(
        app: &App,
        user: &UserRow,
        text: Option<&Secret>,
    ) -> Result<Option<Self>, ApiError> {
        if !user.has_second_factor {
            return Ok(None);
        }
        let text = text.ok_or_else(code_needed)?;
        Self::count(app, user.id, text).await.map(Some)
    }

    /// Refuses unless the code is an unused one of this locked user, and uses it up.
    pub(crate) async fn accept(
        &self,
        tx: &mut Tx,
        app: &App,
        user: UserId,
    ) -> Result<(), ApiError> {
        if !self.code.is_for_recovery() {
            self.use_app_code(tx, app, user).await?;
        } else if !tx.use_recovery_code(user, &self.code.digest(user)).await? {
            return Err(wrong_code("is incorrect, or was used before"));
        }
        for attempt in &self.attempts {
            tx.refund_attempt(attempt).await?;
        }
        Ok(())
    }

    async fn use_app_code(&self, tx: &mut Tx, app: &App, user: UserId) -> Result<(), ApiError> {
        let row = tx.second_factor(user).await?.ok_or_else(no_factor)?;
        let key = row.key.open(&app.server_key, user).ok_or_else(|| {
            tracing::error!(%user, server_key = %row.key.under, "a second factor needs a server key that this control plane lacks");
            wrong_code("cannot be checked now; use a recovery code, or ask the operator")
        })?;
        let step = key.step_of(&self.code, unix_now());
        let step = step.ok_or_else(|| wrong_code("is incorrect, or has expired"))?;
        if !tx.use_totp_step(user, step).await? {
            return Err(wrong_code(
                "was used before; wait until your app shows the next one",
            ));
        }
        Ok(())
    }
}

/// Refuses to sign in a locked user who has a second factor, unless the guess is right.
pub(crate) async fn check_sign_in(
    tx: &mut Tx,
    visitor: &Visitor,
    user: &UserRow,
    guess: Option<Guess>,
) -> Result<(), ApiError> {
    if !user.has_second_factor {
        return Ok(());
    }
    let guess = guess.ok_or_else(code_needed)?;
    guess.accept(tx, &visitor.app, user.id).await?;
    if guess.code.is_for_recovery() {
        account_notices::send(tx, &visitor.app, user, Notice::RecoveryCodeUsed).await?;
        visitor
            .record(tx, user, Audit::of("recovery-codes", &user.email))
            .await?;
    }
    Ok(())
}

/// Removes the second factor of a locked user, and forgets the wrong guesses at it.
pub(crate) async fn remove(tx: &mut Tx, user: &UserRow) -> Result<(), StoreError> {
    tx.delete_second_factor(user.id).await?;
    tx.save_user(&UserRow {
        has_second_factor: false,
        ..user.clone()
    })
    .await?;
    for (kind, _) in [APP_CODE_COUNTERS, RECOVERY_CODE_COUNTERS].concat() {
        tx.delete_attempts(kind, user.id.as_bytes()).await?;
    }
    Ok(())
}

/// Moves some factors from former server keys to the current one, so that those can go. Returns whether it has moved any.
pub(crate) async fn reseal(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let server = &app.server_key;
    let mut has_moved = false;
    for (user, sealed) in tx
        .lock_second_factors_under(&former_fingerprints(server))
        .await?
    {
        match sealed
            .open(server, user)
            .and_then(|key| key.seal(server, user))
        {
            Some(resealed) => {
                tx.reseal_second_factor(user, &resealed).await?;
                has_moved = true;
            }
            None => tracing::warn!(%user, "a stored second factor is damaged; reset it"),
        }
    }
    Ok(has_moved)
}

pub(crate) fn code_needed() -> ApiError {
    let detail = "this account has a second factor: send `second_factor_code`, from its authenticator app or its recovery codes";
    ApiError::new(ErrorCode::SecondFactorNeeded, detail)
}

pub(crate) fn no_factor() -> ApiError {
    ApiError::new(
        ErrorCode::NotFound,
        "two-factor authentication is not enabled for this account",
    )
}

fn wrong_code(detail: &str) -> ApiError {
    Violation::new(CODE_POINTER, "wrong_code", detail).into()
}
