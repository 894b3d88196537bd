//! Messages for a connected client whose queue is full.
//!
//! Such a message waits behind the queue, and its publisher waits for the acknowledgement. Other publishers do
//! not wait, and this publisher's other packets do not either. So a slow client slows its publishers down. If the
//! client takes nothing for [`STALL_MAX`], the tenant's setting decides which messages are dropped, as for a
//! stored queue. By default none are: after [`END_AFTER`] its connection ends, so that it knows that it misses messages.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Shared};
use tessera_inbox::OverflowPolicy;
use tessera_limits::TenantLimits;
use tessera_mqtt::{Message, Qos, SubscriptionIds};
use tessera_session::{Grant, LoanTerms, Outbound, QueuePosition};
use tessera_tenancy::LimitCode;
use tokio::sync::oneshot;
use tokio_util::task::TaskTracker;

use super::signs::Sign;
use super::{EndReason, Outbox, State};
use crate::metrics::DropReason;
use crate::outbox::bounds::QUEUE_MESSAGES_MAX;
use crate::outbox::buffers;
use crate::outbox::full::Full;
use crate::store_bounds::overflow_policy;

/// How long a client may take no messages before some are dropped.
const STALL_MAX: Duration = Duration::from_secs(1);
/// How long it may take none before its connection ends, if none may be dropped.
const END_AFTER: Duration = Duration::from_secs(5);
/// Pause between two checks of a client for which messages are held.
const CHECK_PAUSE: Duration = Duration::from_millis(100);

/// A message as one client gets it.
#[derive(Debug, Clone)]
pub(crate) struct HeldMessage<'a> {
    pub(crate) message: &'a Message,
    pub(crate) grant: Grant<'a>,
    /// Only for a shared subscription.
    pub(crate) loan: Option<&'a Arc<LoanTerms>>,
}

/// What became of a held message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeldOutcome {
    /// It is in the client's queue, or was dropped there.
    Queued,
    /// The publisher is refused: the queue is full, and the tenant's setting says so.
    Refused(Full),
}

/// Resolves when no copy of a message is held any more. Cheap to clone.
pub(crate) type HeldCopies = Shared<BoxFuture<'static, HeldOutcome>>;

/// The copy of a message that was held for one client, without the message itself.
#[derive(Debug, Clone)]
pub(crate) struct HeldCopy {
    outcome: Shared<oneshot::Receiver<HeldOutcome>>,
    outbox: Weak<Outbox>,
    qos: Qos,
    retain: bool,
    subscription_ids: SubscriptionIds,
    loan: Option<Arc<LoanTerms>>,
}

impl HeldCopy {
    /// The publisher has sent the message again. If the client has refused it, it is held once more. `false`: nobody has to
    /// wait for this copy, because its connection has ended.
    pub(crate) fn retry(
        &mut self,
        tasks: &TaskTracker,
        limits: &Arc<TenantLimits>,
        message: &Message,
        expires_at: Option<Duration>,
    ) -> bool {
        let Some(outbox) = self.outbox.upgrade() else {
            return false;
        };
        if let Some(Ok(HeldOutcome::Refused(_))) = self.outcome.clone().now_or_never() {
            let grant = Grant {
                qos: self.qos,
                retain: self.retain,
                dup: false,
                sequence: None,
                subscription_ids: &self.subscription_ids,
                expires_at,
            };
            let copy = HeldMessage {
                message,
                grant,
                loan: self.loan.as_ref(),
            };
            self.outcome = outbox.hold_until_told(tasks, limits, &copy, true).shared();
        }
        true
    }
}

/// `None`: there are no copies. One refusal decides, and a receiver whose connection has ended refuses nothing.
pub(crate) fn join_held(copies: &[HeldCopy]) -> Option<HeldCopies> {
    if copies.is_empty() {
        return None;
    }
    let copies: Vec<_> = copies.iter().map(|copy| copy.outcome.clone()).collect();
    let all = async move {
        let mut outcome = HeldOutcome::Queued;
        for copy in copies {
            if let Ok(refused @ HeldOutcome::Refused(_)) = copy.await {
                outcome = refused;
            }
        }
        outcome
    };
    Some(all.boxed().shared())
}

/// The publishers that wait for one client. It allocates nothing until there is one.
#[derive(Debug, Default)]
pub(super) struct HeldPublishers(Option<Box<Held>>);

#[derive(Debug, Default)]
struct Held {
    /// In the order of their messages.
    publishers: VecDeque<(QueuePosition, oneshot::Sender<HeldOutcome>)>,
    /// A task checks the client until no message is held.
    is_watched: bool,
    progress: Progress,
}

/// Whether the client still takes messages.
#[derive(Debug, Default)]
struct Progress {
    /// The client took something since the last check.
    has_taken: bool,
    /// When it last did.
    since: Option<Duration>,
    has_stalled: bool,
}

impl Progress {
    fn update(&mut self, now: Duration) {
        if self.has_taken {
            *self = Self {
                since: Some(now),
                ..Self::default()
            };
        }
        let since = *self.since.get_or_insert(now);
        self.has_stalled |= now.saturating_sub(since) >= STALL_MAX;
    }

    fn has_stalled_for(&self, time: Duration, now: Duration) -> bool {
        !self.has_taken
            && self
                .since
                .is_some_and(|since| now.saturating_sub(since) >= time)
    }
}

impl HeldPublishers {
    /// Tells the publishers whose messages are in the queue now.
    pub(super) fn settle(&mut self, outbound: &Outbound) {
        let accepted_below = outbound.accepted_below();
        while self
            .first()
            .is_some_and(|position| position < accepted_below)
        {
            self.tell_first(HeldOutcome::Queued);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.first().is_none()
    }

    /// The client took something.
    pub(super) fn note_taken(&mut self) {
        if let Some(held) = &mut self.0 {
            held.progress.has_taken = true;
        }
    }

    /// The position of the message whose publisher has waited longest.
    fn first(&self) -> Option<QueuePosition> {
        let (position, _) = self.0.as_ref()?.publishers.front()?;
        Some(*position)
    }

    /// Makes it if there is none.
    fn get_mut(&mut self) -> &mut Held {
        self.0.get_or_insert_default()
    }

    /// The connection has ended: nobody has to wait for it.
    pub(super) fn release(&mut self) {
        while !self.is_empty() {
            self.tell_first(HeldOutcome::Queued);
        }
    }

    fn tell_first(&mut self, outcome: HeldOutcome) {
        if let Some((_, publisher)) = self.get_mut().publishers.pop_front() {
            // The publisher's connection may have ended.
            publisher.send(outcome).unwrap_or_default();
        }
    }
}

impl Outbox {
    /// Holds a message that has no room in the queue, and returns what its publisher waits for. `refusable`: the
    /// publisher can be told that the message is refused.
    pub(crate) fn hold(
        self: &Arc<Self>,
        tasks: &TaskTracker,
        limits: &Arc<TenantLimits>,
        copy: &HeldMessage<'_>,
        refusable: bool,
    ) -> HeldCopy {
        HeldCopy {
            outcome: self
                .hold_until_told(tasks, limits, copy, refusable)
                .shared(),
            outbox: Arc::downgrade(self),
            qos: copy.grant.qos,
            retain: copy.grant.retain,
            subscription_ids: copy.grant.subscription_ids.into(),
            loan: copy.loan.cloned(),
        }
    }

    fn hold_until_told(
        self: &Arc<Self>,
        tasks: &TaskTracker,
        limits: &Arc<TenantLimits>,
        copy: &HeldMessage<'_>,
        refusable: bool,
    ) -> oneshot::Receiver<HeldOutcome> {
        let overflow = overflow_policy(limits.settings().queue_overflow, refusable);
        let (told, outcome) = oneshot::channel();
        let mut state = self.state.lock();
        if state.ended {
            return outcome;
        }
        if let Some(position) = self.enqueue_held(&mut state, copy, overflow) {
            state.held.get_mut().publishers.push_back((position, told));
        } else {
            self.note_dropped_message(DropReason::QueueFull, copy.message);
            self.count_exceeded(self.full(&state).of, 1);
            let refused = refusable
                && matches!(
                    overflow,
                    OverflowPolicy::RefusePublisher | OverflowPolicy::Exceed
                );
            let outcome = if refused {
                HeldOutcome::Refused(self.full(&state))
            } else {
                HeldOutcome::Queued
            };
            told.send(outcome).unwrap_or_default();
        }
        self.settle(&mut state, overflow);
        // The client may have made room meanwhile.
        let is_written = self.flush(&mut state);
        self.count_memory(&mut state);
        let is_first = state.outbound.is_holding() && !state.held.get_mut().is_watched;
        state.held.get_mut().is_watched |= is_first;
        if is_written {
            self.wake_once(state);
        } else {
            drop(state);
        }
        if is_first {
            tasks.spawn(Arc::clone(self).watch(Arc::clone(limits)));
        }
        outcome
    }

    /// Puts a message behind the queue. `None`: too many messages wait there, and this one must be dropped.
    fn enqueue_held(
        &self,
        state: &mut State,
        copy: &HeldMessage<'_>,
        overflow: OverflowPolicy,
    ) -> Option<QueuePosition> {
        loop {
            let position = state.outbound.hold(copy.message, &copy.grant, copy.loan);
            let limit = self.full(state).of;
            let drops_first = overflow == OverflowPolicy::DropOldest;
            if position.is_some() || !drops_first || !state.outbound.drop_first() {
                return position;
            }
            self.note_overflow(limit, 1);
        }
    }

    /// Checks the client until no message is held.
    async fn watch(self: Arc<Self>, limits: Arc<TenantLimits>) {
        loop {
            tokio::time::sleep(CHECK_PAUSE).await;
            let overflow = overflow_policy(limits.settings().queue_overflow, true);
            let mut state = self.state.lock();
            self.settle(&mut state, overflow);
            if state.ended || !state.outbound.is_holding() {
                state.held.get_mut().is_watched = false;
                return;
            }
            let (progress, now) = (&state.held.get_mut().progress, self.counts.clock.now());
            if overflow == OverflowPolicy::Exceed && progress.has_stalled_for(END_AFTER, now) {
                drop(state);
                self.end(EndReason::Stalled);
            }
        }
    }

    /// Drops messages if the client has taken nothing for too long.
    fn settle(&self, state: &mut State, overflow: OverflowPolicy) {
        self.count_left(state);
        self.count_memory(state);
        let progress = &mut state.held.get_mut().progress;
        progress.has_taken |= self.signs.take(Sign::Reads);
        progress.update(self.counts.clock.now());
        if progress.has_stalled && state.outbound.is_holding() {
            let limit = self.full(state).of;
            let dropped = self.drop_messages(state, overflow);
            self.note_overflow(limit, dropped);
            self.count_memory(state);
        }
        state.held.settle(&state.outbound);
    }

    /// Encodes queued messages. `true`: there were some.
    pub(super) fn flush(&self, state: &mut State) -> bool {
        let State {
            outbound, buffer, ..
        } = state;
        if buffer.capacity() == 0 {
            *buffer = buffers::take_small();
        }
        let written = outbound.flush(self.counts.clock.now(), buffer);
        if buffer.is_empty() {
            buffers::give_back(std::mem::take(buffer));
        }
        written > 0
    }

    /// Drops messages by the tenant's setting until none is held. Returns how many were dropped.
    fn drop_messages(&self, state: &mut State, overflow: OverflowPolicy) -> u64 {
        match overflow {
            OverflowPolicy::Exceed => 0,
            OverflowPolicy::DropOldest => {
                let mut dropped = 0;
                while state.outbound.is_holding() && state.outbound.drop_first() {
                    dropped += 1;
                    // No more are dropped than the tenant's memory needs.
                    self.count_memory(state);
                }
                dropped
            }
            OverflowPolicy::DropNewest => {
                let dropped = state.outbound.drop_held();
                state.held.release();
                dropped
            }
            OverflowPolicy::RefusePublisher => {
                let refused = HeldOutcome::Refused(self.full(state));
                state.held.settle(&state.outbound);
                while !state.held.is_empty() {
                    state.held.tell_first(refused);
                }
                state.outbound.drop_held()
            }
        }
    }

    /// Counts messages that the client's queue has dropped at a limit.
    pub(crate) fn note_overflow(&self, limit: LimitCode, messages: u64) {
        self.note_dropped(DropReason::QueueFull, messages);
        self.count_exceeded(limit, messages);
    }

    fn count_exceeded(&self, limit: LimitCode, messages: u64) {
        // `memory_bytes` was counted when these messages found no room.
        if limit != LimitCode::MemoryBytes {
            self.counts.limits.count_exceeded_times(limit, messages);
        }
    }

    /// Which bound of the queue is reached.
    fn full(&self, state: &State) -> Full {
        if state.is_memory_scarce() {
            let of = LimitCode::MemoryBytes;
            let max = self.counts.limits.read(|values, _| values.at_most(of));
            Full { of, max }
        } else if state.outbound.queued_messages() >= QUEUE_MESSAGES_MAX {
            Full::CONNECTED_MESSAGES
        } else {
            Full::CONNECTED_BYTES
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl HeldCopy {
        pub(crate) fn without_client() -> (oneshot::Sender<HeldOutcome>, Self) {
            let (told, outcome) = oneshot::channel();
            let copy = Self {
                outcome: outcome.shared(),
                outbox: Weak::new(),
                qos: Qos::AtLeastOnce,
                retain: false,
                subscription_ids: SubscriptionIds::new(),
                loan: None,
            };
            (told, copy)
        }
    }

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn a_client_has_stalled_after_a_second_without_taking_anything() {
        let mut progress = Progress::default();
        // (has taken, at, has stalled)
        for (has_taken, at, has_stalled) in [
            (false, 9_500, false),
            (true, 10_000, false),
            (false, 10_999, false),
            (false, 11_000, true),
            (false, 60_000, true),
            (true, 60_001, false),
            (false, 61_000, false),
            (true, 61_500, false),
            (false, 62_499, false),
            (false, 62_500, true),
        ] {
            progress.has_taken = has_taken;
            progress.update(ms(at));
            assert_eq!(progress.has_stalled, has_stalled, "at {at} ms");
        }
    }
}
