//! The login of an inner connection, for the HTTP requests that share this connection.

use std::sync::Arc;
use std::time::Duration;

use tessera_config::TenantObjects;
use tessera_limits::TenantLimits;
use tessera_login::{LoggedIn, Proof};
use tessera_mqtt::{ClientId, Message, TopicName};
use tessera_retain::Current;
use tessera_shard::ReadError;
use tessera_tenancy::{Action, LimitCode, PrincipalId, TenantId};
use tokio::time::Instant;

use crate::fairness::throttle::TenantWork;
use crate::state::FrontendState;

/// How long a login without a credential is used. The configuration does not say when a login webhook changes its mind,
/// or when an issuer withdraws a key.
const ISSUED_LOGIN_AGE_MAX: Duration = Duration::from_mins(1);

/// A user property of a retained message that an inner connection publishes with `QoS` 1. Its value is a
/// [version](CurrentRetained::version), a space, and the `QoS` that the message is to have. The message is stored only if its topic has that
/// version, and only then delivered, without this property. Otherwise the PUBACK has the property.
pub const IF_VERSION_PROPERTY: &str = "$if-version";

/// What a topic has, for a write that depends on it.
#[derive(Debug)]
pub struct CurrentRetained {
    /// For [`IF_VERSION_PROPERTY`].
    pub version: u64,
    /// If its payload is large, it is empty here.
    pub message: Option<Message>,
}

/// Why a write cannot depend on a retained message now.
#[derive(Debug, thiserror::Error)]
pub enum RetainedUnreadable {
    /// Some node may not know such writes.
    #[error(
        "conditional writes and merges need cluster level 7, which follows the upgrade of all nodes"
    )]
    LevelTooLow,
    /// The store has not answered.
    #[error("the retained message cannot be read: {0}")]
    Read(#[from] ReadError),
}

/// Who an inner connection has logged in as, and under which configuration.
#[derive(Debug)]
pub struct HttpLogin {
    state: Arc<FrontendState>,
    device: LoggedIn,
    limits: Arc<TenantLimits>,
    /// The generation of `limits` before CONNACK was made from them.
    generation: u64,
    /// The tenant's issuers, authorities and bans at the login.
    objects: Arc<TenantObjects>,
    /// When a login without a credential was accepted.
    issued_at: Option<Instant>,
    work: Arc<TenantWork>,
}

impl HttpLogin {
    /// `None`: the tenant was deleted just now.
    pub(crate) fn new(state: &Arc<FrontendState>, device: &LoggedIn) -> Option<Self> {
        let tenant = device.identity.tenant;
        let limits = state.limits.tenant(tenant)?;
        let is_issued = matches!(device.identity.proof, Proof::Object(_));
        Some(Self {
            state: Arc::clone(state),
            device: device.clone(),
            generation: limits.generation(),
            objects: state.config.objects(tenant),
            issued_at: is_issued.then(Instant::now),
            work: Arc::clone(&state.counts.ensure(&limits).work),
            limits,
        })
    }

    /// Its tenant.
    pub fn tenant(&self) -> TenantId {
        self.device.identity.tenant
    }

    /// Who owns its sessions and messages.
    pub fn principal(&self) -> PrincipalId {
        self.device.identity.principal
    }

    /// Whether a new connection would get the same rights and limits. It computes no hash.
    pub fn is_current(&self) -> bool {
        let identity = &self.device.identity;
        let is_unexpired = identity
            .token
            .as_ref()
            .is_none_or(|token| self.state.environment.date_seconds() < token.expires_at_seconds);
        let is_recent = self
            .issued_at
            .is_none_or(|at| at.elapsed() < ISSUED_LOGIN_AGE_MAX);
        let policy = self.state.login.current_policy(identity);
        is_unexpired
            && is_recent
            && self.objects == self.state.config.objects(identity.tenant)
            && self.limits.generation() == self.generation
            && policy.is_ok_and(|policy| policy == self.device.policy)
    }

    /// Whether its policy allows the message.
    pub fn may_publish(&self, client: &ClientId, message: &Message) -> bool {
        let action = match message.retain {
            true => Action::PublishRetained,
            false => Action::Publish,
        };
        self.device
            .may(action, client.as_bytes(), message.topic.as_bytes())
    }

    /// The retained message of a topic, whatever the policy says.
    pub async fn current_retained(
        &self,
        topic: &TopicName,
    ) -> Result<CurrentRetained, RetainedUnreadable> {
        let (state, tenant) = (&self.state, self.tenant());
        if !state.retain.has_conditional_writes() {
            return Err(RetainedUnreadable::LevelTooLow);
        }
        let now_ms = state.environment.now_ms();
        let Current { version, message } = state.retain.current(tenant, topic, now_ms).await?;
        let message =
            message.filter(|found| !state.publisher_rights.of(tenant).is_purged(found.writer));
        Ok(CurrentRetained {
            version: version.0,
            message: message.map(|found| found.message),
        })
    }

    /// The bound of a limit that always has one.
    pub fn at_most(&self, code: LimitCode) -> u64 {
        self.limits.read(|values, _| values.at_most(code))
    }

    /// Counts for the tenant that the limit with this name has refused a message, which the front end never saw.
    pub fn count_exceeded(&self, limit: Option<&str>) {
        if let Some(code) = limit.and_then(LimitCode::named) {
            self.limits.count_exceeded(code);
        }
    }

    /// Counts about so many microseconds of work for the tenant, and rests if the tenant is throttled.
    pub async fn charge(&self, units: u16) {
        if self.state.throttle.add(&self.work, units) {
            self.work.rest().await;
        }
    }
}
