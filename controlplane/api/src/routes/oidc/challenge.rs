//! `/v1/login/oidc/second-factor`: asks for the second factor after a sign-in at an identity provider.
//!
//! The provider's code works once, so the request that brought it cannot be repeated. What the provider has vouched for waits in
//! a cookie instead, encrypted under the server key.

use std::sync::Arc;
use std::time::Duration;

use axum::http::header;
use axum::response::{AppendHeaders, IntoResponse, Response};
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use tessera_api_types::{ErrorCode, Me, SecondFactorProof};
use tessera_domain::seal::Purpose;
use tessera_store::{SessionFacts, Tx, UserRow};
use tessera_tenancy::{ObjectName, UserId};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::input::list::unix_now;
use crate::oidc::pending::{COOKIE, LIFETIME, PendingSignIn};
use crate::oidc::person::Person;
use crate::people::second_factor::{self, Guess};
use crate::people::sign_up;
use crate::request::visitor::{OpenedSession, Visitor};
use crate::routing::handler::routes;

/// A sign-in that lacks only the second factor. Its cookie takes the place of that of the [`PendingSignIn`].
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Challenge {
    provider: ObjectName,
    provider_revision: u64,
    subject: String,
    object_id: Option<String>,
    organization_name: Option<String>,
    /// In Unix time.
    expires_at: u64,
}

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(confirm_oidc_sign_in))
}

/// Gives the second factor for a sign-in at an identity provider, and sets the cookie of the new session.
///
/// Call it within ten minutes after `/v1/login/oidc/finish` has responded with `second_factor_needed`. It needs the header
/// `Origin`, and the cookie of that response.
#[utoipa::path(post, path = "/v1/login/oidc/second-factor", tag = "sign-in", security(()), request_body = SecondFactorProof,
    extensions(("x-repeatable" = json!(false))),
    responses((status = 200, body = Me, description = "Signed in", headers(("Set-Cookie"), ("ETag")))))]
async fn confirm_oidc_sign_in(
    visitor: Visitor,
    body: Body<SecondFactorProof>,
) -> Result<Response, ApiError> {
    let challenge = Challenge::of_cookie(&visitor).ok_or_else(begin_again)?;
    let (finder, opener) = (challenge.clone(), visitor.clone());
    let user = visitor
        .transaction(|tx| Box::pin(async move { finder.user(tx).await }))
        .await?;
    let guess = Guess::count(&visitor.app, user, &body.value.second_factor_code).await?;
    let session = visitor
        .transaction(move |tx| {
            Box::pin(async move { challenge.open_session(tx, &opener, user, guess).await })
        })
        .await?;
    let removal = visitor.public_url.set_cookie(COOKIE, "", Duration::ZERO);
    Ok((AppendHeaders([(header::SET_COOKIE, removal)]), session).into_response())
}

impl Challenge {
    /// For a sign-in whose verified ID token names this person.
    pub(super) fn new(pending: &PendingSignIn, person: &Person) -> Self {
        Self {
            provider: pending.provider.clone(),
            provider_revision: pending.provider_revision,
            subject: person.subject.clone(),
            object_id: person.object_id.clone(),
            organization_name: pending.organization_name.clone(),
            expires_at: unix_now() + LIFETIME.as_secs(),
        }
    }

    /// The refusal that asks for the code, with the cookie.
    pub(super) fn ask(&self, visitor: &Visitor) -> Result<Response, ApiError> {
        let text = serde_json::to_vec(self).map_err(|_| ApiError::internal())?;
        let sealed = Purpose::OidcChallenge.seal(&visitor.app.server_key, &text);
        let value = BASE64_URL_SAFE_NO_PAD.encode(sealed.ok_or_else(ApiError::internal)?);
        let cookie = visitor.public_url.set_cookie(COOKIE, &value, LIFETIME);
        let detail = "this account has a second factor: post `second_factor_code` to /v1/login/oidc/second-factor";
        let refusal = ApiError::new(ErrorCode::SecondFactorNeeded, detail);
        Ok(([(header::SET_COOKIE, cookie)], refusal).into_response())
    }

    fn of_cookie(visitor: &Visitor) -> Option<Self> {
        let sealed = BASE64_URL_SAFE_NO_PAD
            .decode(visitor.cookie(COOKIE)?)
            .ok()?;
        let text = Purpose::OidcChallenge.open(&visitor.app.server_key, &sealed)?;
        let challenge: Self = serde_json::from_slice(&text).ok()?;
        (unix_now() < challenge.expires_at).then_some(challenge)
    }

    async fn user(&self, tx: &mut Tx) -> Result<UserId, ApiError> {
        let provider = tx.identity_provider(&self.provider).await?;
        let provider = provider.filter(|provider| provider.revision == self.provider_revision);
        let issuer = provider.ok_or_else(begin_again)?.settings.issuer;
        let owner = tx
            .owner_of_identity(&issuer, &self.subject, self.object_id.as_deref())
            .await?;
        let owner = owner.filter(|owner| owner.only_organization.is_none());
        Ok(owner.ok_or_else(begin_again)?.user)
    }

    /// The identity or the factor may have been removed meanwhile. The cookie alone must not sign in then.
    async fn lock_user(&self, tx: &mut Tx, id: UserId) -> Result<UserRow, ApiError> {
        let user = tx.lock_user(id).await?;
        let has_identity = self.user(tx).await? == id;
        user.filter(|user| has_identity && user.has_second_factor)
            .ok_or_else(begin_again)
    }

    async fn open_session(
        &self,
        tx: &mut Tx,
        visitor: &Visitor,
        user: UserId,
        guess: Guess,
    ) -> Result<OpenedSession, ApiError> {
        let user = self.lock_user(tx, user).await?;
        second_factor::check_sign_in(tx, visitor, &user, Some(guess)).await?;
        sign_up::again_at_provider(tx, visitor, &user, self.organization_name.as_deref()).await?;
        visitor
            .open_session(tx, user.id, SessionFacts::default())
            .await
    }
}

fn begin_again() -> ApiError {
    ApiError::unauthenticated(
        "this sign-in has expired, or was started in another browser; start again",
    )
}
