//! What a connection holds once its CONNECT was accepted.

pub(super) mod completions;
pub(super) mod inbox;
mod preview;
pub(super) mod rate;
pub(super) mod read_rights;
pub(super) mod replay;
pub(super) mod rights;
pub(super) mod shared_memberships;
pub(super) mod subscriptions;
pub(super) mod waiting_packets;

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::Attached;
use tessera_limits::ConnectionPermit;
use tessera_login::LoggedIn;
use tessera_tenancy::Action;

use self::completions::Completions;
use self::inbox::{InboxSession, Skipping};
use self::rate::{PendingCharges, RateLimit};
use self::replay::Replay;
use self::shared_memberships::SharedMemberships;
use self::subscriptions::Subscriptions;
use super::scram::Scram;
use crate::outbox::Outbox;
use crate::outbox::keep_alive::Watched as _;
use crate::publish::targets::TargetCache;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Bytes of a publisher's messages that may wait for the stores, or for receivers without room. Above this, nothing more
/// is read from the publisher.
const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;

/// A connected session.
#[derive(Debug)]
pub(super) struct Session {
    pub(super) tenant: Arc<Tenant>,
    /// Who the client is, and what it may do now.
    pub(super) device: LoggedIn,
    /// Set if the client uses enhanced authentication: it may prove again who it is.
    scram: Option<Arc<Scram>>,
    pub(super) outbox: Arc<Outbox>,
    pub(super) inbox: InboxSession,
    pub(super) subscriptions: Subscriptions,
    pub(super) shared_memberships: SharedMemberships,
    pub(super) replay: Replay,
    /// Who receives the topic that the client published to last.
    pub(super) target_cache: TargetCache,
    publish_decision: Option<Box<CachedDecision>>,
    pub(super) charges: PendingCharges,
    pub(super) rate_limit: RateLimit,
    pub(super) completions: Completions,
    pub(super) skipping: Option<Box<Skipping>>,
    /// QoS 0 messages of the client that are not stored yet.
    pub(super) pending_qos0: u32,
    /// A command or message of this connection, or of the one that it has replaced, may take effect although nobody waits
    /// for it any more.
    pub(super) needs_flush: bool,
    /// Further messages of QoS 1 and 2 get no answer, because the client sends them again behind an earlier one that had no room.
    pub(super) ignores_publishes: bool,
    /// The session has resumed with a subscription that its policy denies. So the outbox checks each message.
    pub(super) keeps_denied_subscriptions: bool,
    /// Bytes of the client's messages that wait for the stores, or for receivers without room.
    pub(super) waiting_bytes: usize,
    /// Counts for the tenant's limit of connections until it is dropped.
    #[expect(dead_code, reason = "it is only held")]
    permit: ConnectionPermit,
}

/// Whether the client may publish to the topic that it published to last.
#[derive(Debug)]
struct CachedDecision {
    action: Action,
    topic: Box<[u8]>,
    is_allowed: bool,
}

impl Session {
    /// Boxed, so that a refused connection does not pay for it.
    pub(super) fn new(
        tenant: &Arc<Tenant>,
        (device, scram): (LoggedIn, Option<Arc<Scram>>),
        outbox: Arc<Outbox>,
        permit: ConnectionPermit,
        attached: &Attached,
    ) -> Box<Self> {
        Box::new(Self {
            tenant: Arc::clone(tenant),
            device,
            scram,
            inbox: InboxSession::new(attached),
            subscriptions: Subscriptions::default(),
            shared_memberships: SharedMemberships::default(),
            replay: Replay::default(),
            target_cache: TargetCache::default(),
            publish_decision: None,
            charges: PendingCharges::default(),
            rate_limit: RateLimit::default(),
            completions: Completions::default(),
            skipping: None,
            pending_qos0: 0,
            needs_flush: false,
            ignores_publishes: false,
            keeps_denied_subscriptions: false,
            waiting_bytes: 0,
            permit,
            outbox,
        })
    }

    /// Whether it belongs to an inner connection, which carries HTTP requests.
    pub(super) fn is_inner(&self) -> bool {
        tessera_tenancy::is_http_client(self.outbox.client().as_bytes())
    }

    /// Whether it has logged in with the managed credential of an integration.
    pub(super) fn is_integration(&self) -> bool {
        self.device.identity.is_integration
    }

    /// Whether it is among the tenant's stored sessions of devices.
    pub(super) fn counts_as_stored(&self) -> bool {
        self.inbox.has_queue() && !self.is_inner() && !self.is_integration()
    }

    /// Adds the connection to its tenant's figures. Only that of a device is metered.
    pub(super) fn count_connected(&self) {
        if self.is_integration() {
            self.tenant.integration_connections.add(1);
        } else {
            self.tenant
                .stored_online
                .add(i64::from(self.counts_as_stored()));
            self.tenant.counts.note_connected();
        }
    }

    /// Takes it out of them.
    pub(super) fn count_disconnected(&self) {
        if self.is_integration() {
            self.tenant.integration_connections.add(-1);
        } else {
            self.tenant
                .stored_online
                .add(-i64::from(self.counts_as_stored()));
            self.tenant.counts.note_disconnected();
        }
    }

    /// Says whether the client is read from. While it is not, its keep alive time does not run.
    pub(super) fn run_keep_alive(&self, state: &FrontendState, runs: bool) {
        let (keep_alive, now) = (self.outbox.keep_alive(), state.wheel.tick());
        if runs {
            keep_alive.resume(now);
        } else {
            keep_alive.pause(now);
        }
    }

    /// Whether so many of the client's messages wait that no more are read from it.
    pub(super) const fn has_too_much_waiting(&self) -> bool {
        self.waiting_bytes >= WAITING_BYTES_MAX
    }

    /// Whether packets of the client wait for a rate.
    #[inline]
    pub(super) fn is_behind(&self) -> bool {
        self.rate_limit.behind().is_some()
    }

    /// Bytes were read from the client. Of an integration, only messages are metered, in [`pay`](Self::pay).
    pub(super) fn note_read(&self, state: &FrontendState, bytes: usize) {
        state.metrics.bytes_received.add(bytes as u64);
        if !self.is_integration() {
            self.tenant.counts.meter_bytes_received(bytes as u64);
        }
        self.outbox.keep_alive().note_read(state.wheel.tick());
    }

    /// Counts the publishes of a turn, and charges the tenant's rates.
    pub(super) fn pay(&mut self, state: &FrontendState, now: Duration) {
        let charges = std::mem::take(&mut self.charges);
        self.tenant.counts.add_received(charges.publishes.into());
        self.outbox.note_published(charges.publishes, now);
        let (has_published, bytes) = (charges.publishes > 0, charges.inbound_bytes);
        charges.pay(&self.tenant.limits, (state.clock, now));
        if has_published && self.is_integration() {
            self.tenant.counts.meter_bytes_received(bytes.into());
            state.note_spending(self.tenant.id);
        }
    }
}
