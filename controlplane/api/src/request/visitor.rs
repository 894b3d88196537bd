//! A request of somebody who is not known yet, such as a sign-in.
//!
//! Anybody can make such requests. So they hold none of the permits that callers need, and share a quarter of the
//! connections to the database.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_api_types::ErrorCode;
use tessera_domain::Actor;
use tessera_store::{SessionFacts, Tx, UserRow, UserSessionNew, View};
use tessera_tenancy::{SecretKind, UserId, UserSessionId};
use tokio::time::timeout;

use crate::access::client_address::ClientAddress;
use crate::access::user_session::{COOKIE, SignedIn, check_origin, parse_cookie};
use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::public_url::PublicUrl;
use crate::random::{random_bytes, random_secret};
use crate::request::audit::{Audit, Auditor, record_for_user};
use crate::request::read::with_etag;
use crate::shape;
use crate::telemetry::request_log::RequestSubject;

/// How long a visitor waits for a connection to the database.
const WAIT_LIMIT: Duration = Duration::from_secs(5);
/// Characters of `User-Agent` that a session keeps.
const USER_AGENT_LEN_MAX: usize = 256;

/// A request without a caller, whose `Origin` is the public URL.
#[derive(Clone)]
pub(crate) struct Visitor {
    pub(crate) app: Arc<App>,
    pub(crate) public_url: PublicUrl,
    pub(crate) address: ClientAddress,
    pub(crate) about: RequestSubject,
    headers: HeaderMap,
}

/// The response that shows a user's session, with its cookie if the session is new.
pub(crate) struct OpenedSession {
    signed_in: SignedIn,
    cookie: Option<HeaderValue>,
}

impl FromRequestParts<Arc<App>> for Visitor {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        if let Some(permits) = parts.extensions.get::<RequestPermits>() {
            permits.release();
        }
        let visitor = Self {
            app: app.clone(),
            public_url: check_origin(app, &parts.headers)?.clone(),
            address: ClientAddress::of(parts).ok_or_else(ApiError::internal)?,
            about: parts.extensions.get().cloned().unwrap_or_default(),
            headers: parts.headers.clone(),
        };
        std::future::ready(Ok(visitor)).await
    }
}

/// Runs `work` in a transaction of the platform, and commits if it succeeds. Each such transaction has a time limit of its
/// own, because a request may wait for a password hash between two of them.
pub(crate) async fn transaction<T, F>(app: &App, work: F) -> Result<T, ApiError>
where
    F: for<'t> FnOnce(&'t mut Tx) -> BoxFuture<'t, Result<T, ApiError>> + Send,
    T: Send,
{
    let wait_limit = WAIT_LIMIT.max(app.database_limit);
    let Ok(Ok(_permit)) = timeout(wait_limit, app.visitor_connections.acquire()).await else {
        let detail = "too many people are signing in at once";
        return Err(ApiError::new(ErrorCode::Overloaded, detail));
    };
    let working = async {
        let mut tx = app.store.begin(View::Platform).await?;
        let result = work(&mut tx).await;
        match result {
            Ok(_) => tx.commit().await?,
            Err(_) => tx.rollback().await?,
        }
        result
    };
    // Boxed to save compile time: see `handler`.
    let limited = timeout(app.database_limit, working.boxed()).await;
    limited.unwrap_or_else(|_| Err(ApiError::unavailable()))
}

impl Visitor {
    /// Runs `work` as [`transaction`] does.
    pub(crate) async fn transaction<T, F>(&self, work: F) -> Result<T, ApiError>
    where
        F: for<'t> FnOnce(&'t mut Tx) -> BoxFuture<'t, Result<T, ApiError>> + Send,
        T: Send,
    {
        transaction(&self.app, work).await
    }

    /// The value of one of our cookies.
    pub(crate) fn cookie(&self, name: &str) -> Option<&str> {
        self.public_url.cookie(&self.headers, name)
    }

    /// The user whose cookie the request carries, if that session has not ended.
    pub(crate) async fn signed_in(&self) -> Result<Option<SignedIn>, ApiError> {
        let Some(secret) = self.cookie(COOKIE).and_then(parse_cookie) else {
            return Ok(None);
        };
        let app = self.app.clone();
        self.transaction(|tx| {
            Box::pin(async move { Ok(SignedIn::find(tx, &app.server_key, &secret).await?) })
        })
        .await
    }

    /// Signs in a user who has proved who they are.
    pub(crate) async fn open_session(
        &self,
        tx: &mut Tx,
        user: UserId,
        facts: SessionFacts,
    ) -> Result<OpenedSession, ApiError> {
        let user = tx.lock_user(user).await?.filter(|user| !user.is_blocked);
        let user = user
            .ok_or_else(|| ApiError::unauthenticated("this account is blocked; contact support"))?;
        let secret = random_secret(SecretKind::UserSession)?;
        let new = UserSessionNew {
            id: UserSessionId::from_bytes(random_bytes()?),
            key_id: secret.key_id(),
            digest: self.app.server_key.digest(secret.expose().as_bytes()),
            facts,
            address: self.address.0.to_string(),
            user_agent: self.user_agent(),
        };
        tx.create_user_session(&user, &new).await?;
        let signed_in = SignedIn::read(tx, new.id, user.clone(), new.facts).await?;
        self.about.set_sponsor(signed_in.sponsor.as_ref());
        self.record(tx, &user, Audit::of("sessions", new.id))
            .await?;
        if signed_in.sponsor.is_some() {
            self.record_staff_access(tx, &user).await?;
        }
        let cookie = self
            .public_url
            .set_cookie(COOKIE, secret.expose(), user.session_age_max());
        Ok(OpenedSession {
            signed_in,
            cookie: Some(cookie),
        })
    }

    /// Writes an entry of the audit log, with the user that the visitor has turned out to be.
    pub(crate) async fn record(
        &self,
        tx: &mut Tx,
        user: &UserRow,
        audit: Audit,
    ) -> Result<(), ApiError> {
        self.about.actor(Actor::User(user.id));
        record_for_user(tx, &self.about, user, audit).await
    }

    /// Tells each organization of the user that staff have signed in. Otherwise staff who only read would leave no trace there.
    async fn record_staff_access(&self, tx: &mut Tx, user: &UserRow) -> Result<(), ApiError> {
        let auditor = Auditor::of_request(&self.about, Actor::User(user.id), user.email.as_str())
            .for_operation("sign_in_as_member");
        for membership in tx.memberships(user.id).await? {
            let audit = Audit::of("members", &user.email).in_organization(membership.organization);
            auditor.record(tx, audit).await?;
        }
        Ok(())
    }

    /// What the browser or program calls itself.
    pub(crate) fn user_agent(&self) -> String {
        let text = self
            .headers
            .get(header::USER_AGENT)
            .and_then(|value| value.to_str().ok());
        text.unwrap_or_default()
            .chars()
            .take(USER_AGENT_LEN_MAX)
            .collect()
    }
}

impl OpenedSession {
    pub(crate) const fn id(&self) -> UserSessionId {
        self.signed_in.session
    }

    /// Shows a session whose cookie the user has already.
    pub(crate) const fn existing(signed_in: SignedIn) -> Self {
        Self {
            signed_in,
            cookie: None,
        }
    }
}

impl IntoResponse for OpenedSession {
    fn into_response(self) -> Response {
        let me = shape::people::me(&self.signed_in);
        let mut response = with_etag(me.user.revision, me);
        response
            .headers_mut()
            .extend(self.cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        response
    }
}
