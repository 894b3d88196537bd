//! Who is calling, and what it may do.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;
use futures_util::FutureExt as _;
use tessera_api_types::{ErrorCode, UnmetRequirement};
use tessera_domain::{Actor, KeyOwner, Reach, Scope, Scopes};
use tessera_store::{LinkCreator, TenantRow, View};
use tessera_tenancy::{GeneratedSecret, OrganizationId, SecretKind, UserId};
use time::OffsetDateTime;

use crate::access::user_session;
use crate::admission::permits::RequestPermits;
use crate::admission::request_rates::Customer;
use crate::app::App;
use crate::error::ApiError;
use crate::telemetry::request_log::RequestSubject;
use crate::time_limits::database_deadline;

/// How the paths begin that need a platform role, whatever their scope is.
const PLATFORM_PATHS: &str = "/v1/platform/";

/// The API key or the user of a request.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    pub(crate) actor: Actor,
    /// The name of the key, or the mail address of the user.
    pub(crate) name: String,
    pub(crate) reach: Reach,
    /// Why its session lacks some roles of the user.
    pub(crate) unmet: Vec<UnmetRequirement>,
    /// When its key expires.
    pub(crate) expires_at: Option<OffsetDateTime>,
    /// What the request's log line says of it.
    pub(crate) about: RequestSubject,
    is_on_platform_path: bool,
}

impl Caller {
    /// A user whose session was verified.
    fn of_user(parts: &Parts, user: UserId, address: String, reach: Reach) -> Self {
        Self::new(parts, Actor::User(user), address, reach)
    }

    fn new(parts: &Parts, actor: Actor, name: String, reach: Reach) -> Self {
        let about: RequestSubject = parts.extensions.get().cloned().unwrap_or_default();
        about.actor(actor);
        Self {
            actor,
            name,
            reach,
            unmet: Vec::new(),
            expires_at: None,
            about,
            is_on_platform_path: parts.uri.path().starts_with(PLATFORM_PATHS),
        }
    }

    /// Refuses an API key.
    pub(crate) fn user(&self) -> Result<UserId, ApiError> {
        match self.actor {
            Actor::User(id) => Ok(id),
            Actor::Key(_) => Err(ApiError::new(
                ErrorCode::Forbidden,
                "this requires a signed-in user; for an API key, use GET /v1/whoami",
            )),
        }
    }

    /// Who answers for the request: the sponsor of its session, or else the caller itself.
    pub(crate) fn accountable(&self) -> Actor {
        self.about
            .sponsor()
            .map_or(self.actor, |sponsor| sponsor.actor)
    }

    /// The caller as the creator of a link. `is_platform`: a role of the platform allows that.
    pub(crate) fn link_creator(&self, is_platform: bool) -> LinkCreator {
        let user = self.user().ok();
        let is_plain_member = user.is_some() && !is_platform && self.about.sponsor().is_none();
        LinkCreator {
            user,
            is_platform,
            sponsor: (!is_plain_member).then(|| self.accountable()),
            expires_at: self.expires_at,
        }
    }

    /// Whether it has a platform role with this scope.
    pub(crate) fn has_on_platform(&self, scope: Scope) -> bool {
        self.require_platform(scope).is_ok()
    }

    /// Refuses unless it has a platform role with this scope.
    pub(crate) fn require_platform(&self, scope: Scope) -> Result<(), ApiError> {
        self.require_platform_scopes(scope.into())
    }

    /// Refuses unless it has a platform role with all these scopes.
    pub(crate) fn require_platform_scopes(&self, wanted: Scopes) -> Result<(), ApiError> {
        self.require(self.reach.on_platform(), wanted, " on the platform")
            .map_err(|error| self.unmet_in(None).unwrap_or(error))
    }

    /// Refuses unless it has all these scopes in the organization.
    pub(crate) fn require_in_organization(
        &self,
        organization: OrganizationId,
        wanted: Scopes,
    ) -> Result<(), ApiError> {
        let held = self.reach.in_organization(organization);
        self.require(held, wanted, " in this organization")
            .map_err(|error| self.unmet_in(Some(organization)).unwrap_or(error))
    }

    /// Whether it is a key of one tenant. Such a key may be in the hands of the organization's customer.
    pub(crate) const fn is_tenant_key(&self) -> bool {
        matches!(self.reach, Reach::Tenant(..))
    }

    /// Its organization, if it is a customer with exactly one.
    pub(crate) fn only_organization(&self) -> Option<OrganizationId> {
        let all = self.reach.organizations()?;
        let is_only = all.len() == 1 && self.unmet.is_empty();
        all.first().copied().filter(|_| is_only)
    }

    /// Refuses a key of a tenant, which has no scope in any organization.
    pub(crate) fn refuse_key_of_tenant(&self, wanted: Scopes) -> Result<(), ApiError> {
        match self.reach {
            Reach::Tenant(..) => self.require(None, wanted, " outside its tenant"),
            Reach::Platform { .. } | Reach::Organizations(_) => Ok(()),
        }
    }

    /// Refuses unless it has all these scopes in the tenant.
    pub(crate) fn require_in_tenant(
        &self,
        tenant: &TenantRow,
        wanted: Scopes,
    ) -> Result<(), ApiError> {
        let held = self.reach.in_tenant(tenant.id, tenant.organization);
        self.require(held, wanted, " in this tenant")
            .map_err(|error| self.unmet_in(tenant.organization).unwrap_or(error))
    }

    /// Refuses unless it has the scope in some place.
    pub(crate) fn require_anywhere(&self, scope: Scope) -> Result<(), ApiError> {
        let held = self.reach.has_anywhere(scope).then(|| scope.into());
        self.require(held, scope.into(), "")
    }

    /// On a path of the platform, refuses unless it has a platform role with these scopes. Call it before anything is
    /// looked up: the refusal is the same whatever the path names.
    pub(crate) fn require_for_path(&self, wanted: Scopes) -> Result<(), ApiError> {
        if self.is_on_platform_path {
            self.require_platform_scopes(wanted)?;
        }
        Ok(())
    }

    fn require(&self, held: Option<Scopes>, wanted: Scopes, place: &str) -> Result<(), ApiError> {
        let Some(missing) = held.unwrap_or_default().first_missing(wanted) else {
            return Ok(());
        };
        let detail = format!("{} lacks the scope {missing}{place}", self.in_words());
        Err(ApiError::forbidden(detail, missing))
    }

    /// The refusal that says how its session gets the user's role in an organization, or with `None` on the platform.
    pub(crate) fn unmet_in(&self, organization: Option<OrganizationId>) -> Option<ApiError> {
        let found = self
            .unmet
            .iter()
            .find(|unmet| unmet.organization == organization);
        found.map(ApiError::from)
    }

    /// The same refusal for something that does not exist and for something that a customer may not see.
    pub(crate) fn does_not_see(&self, kind: &str, name: &str) -> ApiError {
        let error = ApiError::no_such(kind, name);
        if self.reach.is_platform() {
            return error;
        }
        let (fact, caller) = (&error.refusal().detail, self.in_words());
        ApiError::new(
            ErrorCode::NotFound,
            format!("{fact}, or {caller} may not see it"),
        )
    }

    const fn in_words(&self) -> &'static str {
        match self.actor {
            Actor::Key(_) => "this API key",
            Actor::User(_) => "this user",
        }
    }

    /// What its transactions may see.
    pub(crate) fn view(&self) -> View {
        match &self.reach {
            Reach::Platform { .. } => View::Platform,
            Reach::Organizations(all) => View::Organizations(all.keys().copied().collect()),
            Reach::Tenant(id, _) => View::Tenant(*id),
        }
    }

    /// What a transaction may see to look up a name, before the scopes are checked. It includes the organizations whose
    /// requirements are unmet, so that their members are told what to do.
    pub(crate) fn view_for_lookup(&self) -> View {
        let mut view = self.view();
        if let View::Organizations(all) = &mut view {
            all.extend(self.unmet.iter().filter_map(|unmet| unmet.organization));
        }
        view
    }

    /// Whom its key belongs to; `None` for a user.
    pub(crate) fn key_owner(&self) -> Option<KeyOwner> {
        match (self.actor, &self.reach) {
            (Actor::User(_), _) => None,
            (_, Reach::Platform { .. }) => Some(KeyOwner::Platform),
            (_, Reach::Organizations(one)) => {
                one.keys().next().copied().map(KeyOwner::Organization)
            }
            (_, Reach::Tenant(id, _)) => Some(KeyOwner::Tenant(*id)),
        }
    }

    /// Whose permits its requests take; `None` for the platform, which takes nobody's.
    fn customer(&self) -> Option<Customer> {
        match self.actor {
            Actor::User(id) => (!self.reach.is_platform()).then_some(Customer::User(id)),
            Actor::Key(_) => match self.key_owner()? {
                KeyOwner::Platform => None,
                KeyOwner::Organization(id) => Some(Customer::Organization(id)),
                KeyOwner::Tenant(id) => Some(Customer::Tenant(id)),
            },
        }
    }
}

impl FromRequestParts<Arc<App>> for Caller {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let deadline = database_deadline(parts);
        let entering = async {
            let caller = authenticate(parts, app).await?;
            if let Some(customer) = caller.customer() {
                admit(app, parts.extensions.get().cloned(), customer).await?;
            }
            Ok(caller)
        };
        // Boxed to save compile time: see `handler`.
        let entered = tokio::time::timeout_at(deadline, entering.boxed()).await;
        entered.unwrap_or_else(|_| Err(ApiError::unavailable()))
    }
}

/// A request with an API key is that key's, whatever cookie a browser has added.
pub(crate) async fn authenticate(parts: &mut Parts, app: &App) -> Result<Caller, ApiError> {
    if !has_api_key(parts)
        && let Some(signed_in) = user_session::authenticate(parts, app).await?
    {
        let user = &signed_in.user;
        let mut caller = Caller::of_user(parts, user.id, user.email.to_string(), signed_in.reach());
        caller.unmet.clone_from(&signed_in.unmet);
        caller.about.set_sponsor(signed_in.sponsor.as_ref());
        parts.extensions.insert(signed_in);
        return Ok(caller);
    }
    by_api_key(parts, app).await
}

/// A proxy with a login of its own passes on its `Authorization`, with a password or its own token. That is not meant for us.
fn has_api_key(parts: &Parts) -> bool {
    let value = parts.headers.get(header::AUTHORIZATION);
    let text = value
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    text.split(' ')
        .any(|word| word.starts_with(SecretKind::ApiKey.prefix()))
}

async fn by_api_key(parts: &Parts, app: &App) -> Result<Caller, ApiError> {
    let secret = bearer(parts)?;
    let found = app.store.api_key_by_key_id(secret.key_id()).await?;
    let text = secret.expose().as_bytes();
    // An unknown key and a wrong secret get the same answer.
    let row = found.filter(|row| app.server_key.is_digest_of(&row.digest, text));
    let row = row.ok_or_else(|| {
        ApiError::unauthenticated("this API key does not exist; it may have been deleted")
    })?;
    let reach = Reach::of_key(row.owner, &row.terms);
    let caller = Caller {
        expires_at: row.terms.expires_at,
        ..Caller::new(parts, Actor::Key(row.id), row.name.clone(), reach)
    };
    if let Some(tenant) = row.owner.tenant() {
        caller.about.tenant(tenant);
    }
    let now = OffsetDateTime::now_utc();
    if row.terms.has_expired(now) {
        return Err(ApiError::unauthenticated("this API key has expired"));
    }
    // A database that takes no writes can still serve a read.
    if let Err(error) = app.store.note_api_key_use(&row, now).await {
        tracing::debug!(%error, "the last use of an API key is not stored");
    }
    Ok(caller)
}

/// Counts a request for its customer's rate, and waits for one of the customer's permits and for its pace.
async fn admit(
    app: &App,
    permits: Option<RequestPermits>,
    customer: Customer,
) -> Result<(), ApiError> {
    let permits = permits.ok_or_else(ApiError::internal)?;
    permits.release();
    let head = app.hub.head().newest;
    let of_customer = app.request_rates.admit(&app.store, head, customer).await?;
    permits.wait_for(of_customer, &app.requests).await?;
    let pause = app.request_rates.pause(customer, Instant::now());
    if !pause.is_zero() {
        tokio::time::sleep(pause).await;
    }
    Ok(())
}

/// The API key of the request. Its checksum is verified here, so that a typing error costs no
/// database query.
fn bearer(parts: &Parts) -> Result<GeneratedSecret, ApiError> {
    let needed = || {
        ApiError::unauthenticated(
            "an API key is needed: send `Authorization: Bearer tsk_…`, or sign in",
        )
    };
    let header = parts
        .headers
        .get(header::AUTHORIZATION)
        .ok_or_else(needed)?;
    let text = header.to_str().map_err(|_| needed())?;
    let (scheme, token) = text.split_once(' ').ok_or_else(needed)?;
    if !scheme.eq_ignore_ascii_case("bearer") {
        return Err(needed());
    }
    GeneratedSecret::parse(SecretKind::ApiKey, token.trim())
        .map_err(|error| ApiError::unauthenticated(format!("this is not an API key: {error}")))
}
