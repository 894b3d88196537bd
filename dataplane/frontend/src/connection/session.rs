//! What a connection holds once its CONNECT was accepted. It is boxed, so that a refused connection does not pay
//! for it.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tessera_limits::ConnectionPermit;
use tessera_login::LoggedIn;
use tessera_tenancy::Action;

use super::completions::Completions;
use super::inbox_session::{InboxSession, Skipping};
use super::rate::{PendingCharges, RateLimit};
use super::replay::Replay;
use super::scram::Scram;
use super::shared_memberships::SharedMemberships;
use super::subscription_state::Subscriptions;
use crate::outbox::keep_alive::Watched as _;
use crate::outbox::{EndReason, Outbox, Signals};
use crate::publish::targets::TargetCache;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Bytes of a publisher's messages that may wait for the stores, or for receivers without room. Above this, nothing more
/// is read from the publisher.
const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;

/// A connected session.
#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) tenant: Arc<Tenant>,
    /// Who the client is, and what it may do now.
    pub(crate) device: LoggedIn,
    /// Set if the client uses enhanced authentication: it may prove again who it is.
    pub(super) scram: Option<Arc<Scram>>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) inbox: InboxSession,
    pub(crate) subscriptions: Subscriptions,
    pub(crate) shared_memberships: SharedMemberships,
    pub(crate) replay: Replay,
    /// Who receives the topic that the client published to last.
    pub(crate) target_cache: TargetCache,
    pub(crate) publish_decision: Option<Box<CachedDecision>>,
    pub(crate) charges: PendingCharges,
    pub(crate) rate_limit: RateLimit,
    pub(crate) completions: Completions,
    pub(crate) skipping: Option<Box<Skipping>>,
    /// QoS 0 messages of the client that are not stored yet.
    pub(crate) pending_qos0: u32,
    /// A command or message of this connection, or of the one that it has replaced, may take effect although nobody waits
    /// for it any more.
    pub(crate) needs_flush: bool,
    /// No further message is acknowledged, and the connection ends when a [full queue](super::full_queue) may have room.
    pub(super) awaits_room: bool,
    /// Bytes of the client's messages that wait for the stores, or for receivers without room.
    pub(crate) waiting_bytes: usize,
    /// Counts for the tenant's limit of connections until it is dropped.
    #[expect(dead_code, reason = "it is only held")]
    pub(crate) permit: ConnectionPermit,
}

/// Whether the client may publish to the topic that it published to last.
#[derive(Debug)]
pub(crate) struct CachedDecision {
    pub(crate) action: Action,
    pub(crate) topic: Box<[u8]>,
    pub(crate) is_allowed: bool,
}

impl Session {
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
    pub(crate) fn run_keep_alive(&self, state: &FrontendState, runs: bool) {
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

    /// Moves the bytes in the outbox to the end of `into`. Returns the reason if the connection must end. After a change of
    /// the policy, a client with many subscriptions gets nothing before [`take_in_turns`](Self::take_in_turns).
    pub(crate) fn take(&mut self, state: &FrontendState, into: &mut BytesMut) -> Option<EndReason> {
        let before = into.len();
        let signals = match self.has_many_subscriptions() {
            true => self.outbox.take_unless_changed(into),
            false => Some(self.outbox.take(into)),
        };
        let Some(signals) = signals else {
            // Publishes and stored messages are judged by the new policy meanwhile.
            let updated = self.update_policy(&state.login);
            let ended = self.withhold_if_denied(updated, into, before);
            return self.outbox.end_reason().or(ended);
        };
        self.note_signals(&signals);
        if !signals.credential_changed {
            return signals.end;
        }
        let checked = self.update_policy(&state.login).and_then(|()| {
            let wide = self.wide_subscriptions();
            let denied = self.first_denied_at_once(0, wide);
            self.finish_check(state, wide, denied.as_ref())
        });
        let denied = self.withhold_if_denied(checked, into, before);
        signals.end.or(denied)
    }

    /// Whether only [`take_in_turns`](Self::take_in_turns) can go on.
    pub(super) fn must_take_in_turns(&self) -> bool {
        self.has_many_subscriptions() && self.outbox.has_credential_changed()
    }

    /// Like [`take`](Self::take), but other tasks run while it checks the subscriptions against the changed policy.
    pub(super) async fn take_in_turns(
        &mut self,
        state: &FrontendState,
        into: &mut BytesMut,
    ) -> Option<EndReason> {
        // Apart from `into`, so that nothing is written unchecked if this future is dropped.
        let mut taken = BytesMut::new();
        let signals = self.outbox.take(&mut taken);
        self.note_signals(&signals);
        let checked = match self.update_policy(&state.login) {
            Ok(()) => self.check_subscriptions(state).await,
            Err(reason) => Err(reason),
        };
        let denied = self.withhold_if_denied(checked, &mut taken, 0);
        into.unsplit(taken);
        signals.end.or(denied)
    }

    fn note_signals(&mut self, signals: &Signals) {
        if signals.available {
            self.inbox.note_available();
        }
        self.shared_memberships.note(signals);
    }

    /// Removes the bytes from `taken_at` on, and ends the connection, if its check has failed.
    fn withhold_if_denied(
        &self,
        checked: Result<(), EndReason>,
        bytes: &mut BytesMut,
        taken_at: usize,
    ) -> Option<EndReason> {
        let reason = checked.err()?;
        bytes.truncate(taken_at);
        self.outbox.end(reason);
        Some(reason)
    }
}
