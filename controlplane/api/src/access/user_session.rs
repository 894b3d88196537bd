//! Finds the user whose cookie a request carries, and refuses requests that another site has made with it (CSRF).

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use tessera_api_types::{ErrorCode, UnmetRequirement};
use tessera_domain::{Reach, Role};
use tessera_store::{MembershipRow, SessionFacts, StoreError, Tx, UserRow, View};
use tessera_tenancy::{GeneratedSecret, SecretKind, ServerKey, UserSessionId};

use crate::access::sign_in_requirements::{unmet_in, unmet_on_platform};
use crate::app::App;
use crate::error::ApiError;
use crate::public_url::PublicUrl;
use crate::telemetry::request_log::Sponsor;

/// The name of the cookie, without its prefix.
pub(crate) const COOKIE: &str = "tessera";

/// A user, and what one of the user's sessions reaches. Roles are read anew with each request.
///
/// As an argument of a route it must follow `Read` or `Write`, which find the caller. It refuses an API key.
#[derive(Debug, Clone)]
pub(crate) struct SignedIn {
    pub(crate) session: UserSessionId,
    pub(crate) user: UserRow,
    pub(crate) facts: SessionFacts,
    /// The sponsor of `facts`, with its name.
    pub(crate) sponsor: Option<Sponsor>,
    /// Those that the session reaches.
    pub(crate) memberships: Vec<MembershipRow>,
    /// Why it lacks further roles of the user. One without an organization withholds the role of the platform.
    pub(crate) unmet: Vec<UnmetRequirement>,
}

/// The user whose cookie the request carries; `None` if it carries none.
pub(crate) async fn authenticate(parts: &Parts, app: &App) -> Result<Option<SignedIn>, ApiError> {
    let public_url = app.public_url.as_ref();
    let Some(cookie) = public_url.and_then(|url| url.cookie(&parts.headers, COOKIE)) else {
        return Ok(None);
    };
    let secret = parse_cookie(cookie).ok_or_else(session_ended)?;
    if !parts.method.is_safe() {
        check_origin(app, &parts.headers)?;
    }
    let mut tx = app.store.begin(View::Platform).await?;
    let found = SignedIn::find(&mut tx, &app.server_key, &secret).await?;
    tx.commit().await?;
    found.ok_or_else(session_ended).map(Some)
}

/// Refuses a request unless a page of this installation has made it. `SameSite` is not enough: the hosts of tenants
/// may belong to the same site.
pub(crate) fn check_origin<'a>(
    app: &'a App,
    headers: &HeaderMap,
) -> Result<&'a PublicUrl, ApiError> {
    let detail = match &app.public_url {
        Some(url) if url.is_origin_of(headers) => return Ok(url),
        Some(url) => format!("this request needs the header `Origin: {url}`"),
        None => {
            "sign-in is unavailable: the control plane was started without --public-url".to_owned()
        }
    };
    Err(ApiError::new(ErrorCode::CrossOrigin, detail))
}

pub(crate) fn parse_cookie(cookie: &str) -> Option<GeneratedSecret> {
    GeneratedSecret::parse(SecretKind::UserSession, cookie).ok()
}

pub(crate) fn session_ended() -> ApiError {
    ApiError::unauthenticated("your session has expired; sign in again")
}

impl SignedIn {
    /// The session with this secret, if it has not ended. It counts as used.
    pub(crate) async fn find(
        tx: &mut Tx,
        key: &ServerKey,
        secret: &GeneratedSecret,
    ) -> Result<Option<Self>, StoreError> {
        let found = tx.user_session_by_key_id(secret.key_id()).await?;
        let text = secret.expose().as_bytes();
        let Some(session) = found.filter(|session| key.is_digest_of(&session.digest, text)) else {
            return Ok(None);
        };
        let Some(user) = tx.user(session.user).await?.filter(|user| !user.is_blocked) else {
            return Ok(None);
        };
        tx.note_user_session_use(&user, session.id).await?;
        Self::read(tx, session.id, user, session.facts)
            .await
            .map(Some)
    }

    /// Reads what a session of this user reaches now.
    pub(crate) async fn read(
        tx: &mut Tx,
        session: UserSessionId,
        user: UserRow,
        facts: SessionFacts,
    ) -> Result<Self, StoreError> {
        let mut memberships = tx.memberships(user.id).await?;
        memberships.retain(|one| {
            facts
                .only_organization
                .is_none_or(|only| only == one.organization)
        });
        let mut unmet: Vec<UnmetRequirement> = memberships
            .iter()
            .filter_map(|one| unmet_in(one, &user, &facts))
            .collect();
        unmet.extend(unmet_on_platform(tx, &user, &facts).await?);
        memberships.retain(|one| {
            unmet
                .iter()
                .all(|unmet| unmet.organization != Some(one.organization))
        });
        let sponsor = match facts.sponsor {
            Some(actor) => Some(Sponsor {
                actor,
                name: tx.sponsor_name(actor).await?,
            }),
            None => None,
        };
        Ok(Self {
            session,
            user,
            facts,
            sponsor,
            memberships,
            unmet,
        })
    }

    /// The role of the platform that this session has.
    pub(crate) fn platform_role(&self) -> Option<Role> {
        self.user
            .platform_role
            .filter(|_| self.facts.only_organization.is_none())
            .filter(|_| self.unmet.iter().all(|unmet| unmet.organization.is_some()))
    }

    pub(crate) fn reach(&self) -> Reach {
        let memberships = self
            .memberships
            .iter()
            .map(|one| (one.organization, one.role));
        Reach::of_user(self.platform_role(), memberships)
    }

    /// Refuses a session that reaches only one organization.
    pub(crate) fn require_whole_account(&self) -> Result<(), ApiError> {
        let detail = "you signed in through an organization's single sign-on, so this session cannot change your account";
        match self.facts.only_organization {
            Some(_) => Err(ApiError::new(ErrorCode::Forbidden, detail)),
            None => Ok(()),
        }
    }
}

impl FromRequestParts<Arc<App>> for SignedIn {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &Arc<App>) -> Result<Self, ApiError> {
        let detail = "this requires a signed-in user; for an API key, use GET /v1/whoami";
        let found = std::future::ready(parts.extensions.remove()).await;
        found.ok_or_else(|| ApiError::new(ErrorCode::Forbidden, detail))
    }
}
