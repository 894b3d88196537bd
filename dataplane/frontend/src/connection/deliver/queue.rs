//! Messages from the session's queue in the inbox to the client, and the client's acknowledgements back to the inbox.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_inbox::{Fetched, Queued, SessionError};
use tessera_mqtt::Qos;
use tessera_session::{Delivery, Grant, Sequence};
use tessera_shard::ReadError;
use tessera_store_base::payloads::PayloadRef;

use super::bulk::Taken;
use crate::connection::Session;
use crate::connection::session::completions::{Completion, RemoteFetch};
use crate::connection::session::inbox::RETRY_PAUSE;
use crate::metrics::DropReason;
use crate::outbox::EndReason;
use crate::outbox::bounds::MEMORY_STEP_BYTES;
use crate::publish::system_topics::send_current_values;
use crate::state::FrontendState;
use crate::store_bounds::is_far_from_full;
use crate::tenant::publisher_rights::RightsUnreadable;

/// Bytes of one fetch from the inbox.
const FETCH_BYTES_MAX: usize = 256 * 1024;
/// Messages of one fetch from the inbox.
const FETCH_MESSAGES_MAX: usize = 128;

impl Session {
    /// Moves messages into the outbox while the client takes them: current `$SYS` values, retained messages, and those
    /// in the inbox. `true`: some were moved.
    pub(crate) fn fill_outbox(&mut self, state: &Arc<FrontendState>) -> bool {
        let new = self.replay.take_system();
        if !new.is_empty() {
            send_current_values(state, &self.tenant, &self.outbox, &new);
        }
        if self.completions.is_between_turns() {
            return false;
        }
        // Each has a turn of its own, so that neither waits for the end of the other.
        let (mut retained, mut queued) = (Taken::default(), Taken::default());
        let moved = self.send_retained_messages(state, &mut retained);
        let moved = self.send_queued_messages(state, &mut queued) || moved;
        self.pause_after(state, &retained.and(&queued));
        moved
    }

    /// `true`: some were moved into the outbox.
    fn send_queued_messages(&mut self, state: &Arc<FrontendState>, taken: &mut Taken) -> bool {
        let mut moved = false;
        while self.inbox.may_have_more() && self.inbox.has_queue() {
            let room = self
                .outbox
                .inspect(|outbound, _bytes| outbound.window_room());
            if room == 0 || self.inbox.is_fetch_suspended || taken.ends_turn() {
                self.inbox.is_caught_up &= room > 0 && state.inbox.is_remote();
                return moved;
            }
            match self.fetch(state, room) {
                Ok(Fetched {
                    to_load: Some(payload),
                    next,
                    ..
                }) if next == self.inbox.next_fetch => {
                    self.load_payload(state, payload);
                }
                Ok(fetched) if fetched.next == self.inbox.next_fetch => self.note_caught_up(state),
                Ok(fetched) => {
                    let first = self.inbox.next_fetch;
                    let has_room = self.deliver_fetched(state, &fetched, state.clock.now(), taken);
                    // Under a limit, the outbox can stay full after it was taken from.
                    moved |= !fetched.messages.is_empty() && self.inbox.next_fetch != first;
                    if !has_room {
                        return moved;
                    }
                    if fetched.is_last {
                        self.note_caught_up(state);
                    }
                }
                Err(SessionError::Read(ReadError::NoReplica)) => self.fetch_remote(state, room),
                Err(error) => self.note_not_fetched(&error),
            }
        }
        self.take_shared_messages(state);
        moved
    }

    fn note_caught_up(&mut self, state: &FrontendState) {
        // The room of a member decides who gets the next message of a shared subscription.
        if self.shared_memberships.filters().next().is_some() {
            state
                .inbox
                .note_taken(&self.inbox.session, self.inbox.next_fetch);
        }
        (self.inbox.available, self.inbox.is_caught_up) = (false, true);
    }

    /// A read fails during a split or a snapshot. The inbox wakes the connection when that is over. A damaged row ends the
    /// connection, because its client could not tell that it gets nothing any more.
    fn note_not_fetched(&mut self, error: &SessionError) {
        tracing::debug!(tenant = %self.tenant.id, %error, "messages not fetched from the inbox");
        self.inbox.available = false;
        if *error == SessionError::Stale {
            // Another connection has the session. If its attach was given up, nobody else ends this one.
            self.outbox.end(EndReason::TakenOver);
        } else if matches!(error, SessionError::Read(read @ ReadError::Rows(_)) if !read.is_temporary())
        {
            tracing::warn!(tenant = %self.tenant.id, %error, "the queue of a session cannot be read");
            self.outbox.end(EndReason::QueueUnreadable);
        }
    }

    /// How many messages and bytes the next fetch may return.
    fn fetch_bounds(&self, room: usize) -> (usize, usize) {
        let bytes_max = match self.tenant.limits.is_memory_full() {
            true => MEMORY_STEP_BYTES,
            false => FETCH_BYTES_MAX,
        };
        (room.min(FETCH_MESSAGES_MAX), bytes_max)
    }

    fn fetch(&self, state: &FrontendState, room: usize) -> Result<Fetched, SessionError> {
        let (messages_max, bytes_max) = self.fetch_bounds(room);
        state.inbox.fetch(
            &self.inbox.session,
            self.inbox.next_fetch,
            messages_max,
            bytes_max,
            state.environment.now_ms(),
        )
    }

    /// Has another node read the next messages. If the queue grows meanwhile, `available` is set again.
    fn fetch_remote(&mut self, state: &FrontendState, room: usize) {
        let (inbox, session) = (state.inbox.clone(), self.inbox.session.clone());
        let (from, bounds) = (self.inbox.next_fetch, self.fetch_bounds(room));
        let (read_at, now_ms) = (state.clock.now(), state.environment.now_ms());
        (self.inbox.available, self.inbox.is_fetch_suspended) = (false, true);
        self.completions.push(async move {
            let outcome = inbox.fetch_remote(&session, from, bounds, now_ms).await;
            let would_spin = match &outcome {
                Ok(fetched) => fetched.next == from && !fetched.is_last,
                Err(error) => *error != SessionError::Stale,
            };
            if would_spin {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            Completion::Fetched(Box::new(RemoteFetch { read_at, outcome }))
        });
    }

    /// Has the payload of the next message in the queue read on another thread.
    fn load_payload(&mut self, state: &FrontendState, payload: PayloadRef) {
        let (inbox, session) = (state.inbox.clone(), self.inbox.session.clone());
        self.inbox.is_fetch_suspended = true;
        self.completions.push(async move {
            let loaded = inbox.load_payload(&session, payload).await;
            let loaded = loaded.unwrap_or_else(|error| {
                tracing::debug!(tenant = %session.tenant, %error, "a large payload was not read");
                None
            });
            if loaded.is_none() {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            Completion::Loaded(loaded)
        });
    }

    /// Fetches the message while its payload is in memory.
    pub(crate) fn note_loaded(&mut self, state: &Arc<FrontendState>, payload: Option<Bytes>) {
        self.inbox.is_fetch_suspended = false;
        let mut taken = Taken::default();
        self.send_queued_messages(state, &mut taken);
        drop(payload);
        self.pause_after(state, &taken);
    }

    /// Takes the messages that another node has read.
    pub(crate) fn note_fetched(&mut self, state: &Arc<FrontendState>, fetch: &RemoteFetch) {
        self.inbox.is_fetch_suspended = false;
        match &fetch.outcome {
            Ok(fetched) => {
                let mut taken = Taken::default();
                let is_taken = fetched.next == self.inbox.next_fetch
                    || self.deliver_fetched(state, fetched, fetch.read_at, &mut taken);
                self.pause_after(state, &taken);
                self.inbox.available |= !(is_taken && fetched.is_last);
                if !self.inbox.available {
                    self.note_caught_up(state);
                }
            }
            Err(error) => {
                self.note_not_fetched(error);
                self.inbox.available = *error != SessionError::Stale;
            }
        }
    }

    /// `read_at`: when the fetch began. `false`: not all of them are in the outbox. The rest is fetched again later.
    fn deliver_fetched(
        &mut self,
        state: &Arc<FrontendState>,
        fetched: &Fetched,
        read_at: Duration,
        taken: &mut Taken,
    ) -> bool {
        let is_taken = match self.denied(state, fetched) {
            Ok(denied) if !denied.is_empty() && self.must_return_shared(fetched) => {
                self.outbox.end(EndReason::SubscriptionDenied);
                false
            }
            Ok(denied) if self.are_denials_final(state, &denied) => {
                let stamped = self
                    .is_integration()
                    .then(|| self.stamp_fetched(state, fetched, &denied));
                self.deliver_allowed(state, stamped.as_ref().unwrap_or(fetched), &denied, read_at)
            }
            Ok(_) => {
                self.confirm_denials(state, fetched);
                false
            }
            Err(RightsUnreadable) => {
                self.outbox.end(EndReason::RightsUnreadable);
                false
            }
        };
        if !is_taken {
            state
                .inbox
                .note_withheld(&self.inbox.session, self.inbox.next_fetch);
        }
        let is_passed = |queued: &&Queued| queued.sequence < self.inbox.next_fetch;
        for queued in fetched.messages.iter().take_while(is_passed) {
            taken.add(&queued.message);
        }
        is_taken
    }

    /// The same once it is known which of the messages are denied.
    fn deliver_allowed(
        &mut self,
        state: &Arc<FrontendState>,
        fetched: &Fetched,
        denied: &[u64],
        read_at: Duration,
    ) -> bool {
        let now = state.clock.now();
        let resumed_below = self.inbox.resumed_below;
        let is_transient = self.inbox.has_shared_queue;
        let mut superseded = self.superseded(&fetched.messages, denied);
        self.add_repeated_wills(&fetched.messages, &mut superseded);
        let (mut delivered, mut too_large, mut expired) = (0, 0, 0);
        let no_room_for = self.outbox.with(|outbound, out| {
            let skipped = fetched.skipped.iter().cloned().flatten();
            let skipped = skipped.chain(denied.iter().chain(&superseded).copied());
            // A transient session does not use the queue's numbers, so it has none to skip.
            for sequence in skipped.filter(|_| !is_transient) {
                outbound.skip(Sequence(sequence));
            }
            for queued in &fetched.messages {
                let is_among = |skipped: &[u64]| skipped.binary_search(&queued.sequence).is_ok();
                if is_among(denied) || is_among(&superseded) {
                    continue;
                }
                let grant = grant_of(queued, resumed_below, read_at);
                let message = &queued.message;
                let delivery = if is_transient {
                    outbound.deliver_kept(queued.sequence, message, &unnumbered(grant), now, out)
                } else {
                    outbound.deliver(message, &grant, now, out)
                };
                match delivery {
                    // A message that is too large for the client counts as delivered (MQTT-3.1.2-25).
                    Delivery::DroppedTooLarge => too_large += 1,
                    Delivery::Written => delivered += 1,
                    Delivery::Expired => expired += 1,
                    // A queued message is counted when it leaves the queue.
                    Delivery::Queued
                    | Delivery::Known
                    | Delivery::DroppedFull
                    | Delivery::Closed => {}
                    Delivery::WouldOverflow => return Some(queued.sequence),
                }
            }
            None
        });
        self.outbox.note_delivered(delivered);
        self.outbox.note_dropped(DropReason::TooLarge, too_large);
        let next_fetch = no_room_for.unwrap_or(fetched.next);
        for (reason, messages) in dropped_below(next_fetch, fetched, denied) {
            self.outbox.note_dropped(reason, messages);
        }
        self.outbox.note_dropped(DropReason::Expired, expired);
        let from = std::mem::replace(&mut self.inbox.next_fetch, next_fetch);
        if let Some(replays) = self.replay.open_mut() {
            replays.note_fetched_below(self.inbox.next_fetch);
        }
        if let Some(first) = fetched.messages.first().filter(|_| delivered > 0)
            && std::mem::take(&mut self.inbox.is_caught_up)
        {
            let waited_ms = state
                .environment
                .now_ms()
                .saturating_sub(first.stored_at_ms);
            let times = &state.metrics.stored_delivery_times;
            times.add(Duration::from_millis(waited_ms), delivered);
        }
        let is_all_sent = denied.is_empty() && superseded.is_empty() && too_large + expired == 0;
        if !(is_all_sent && self.may_delay_acks(from, fetched)) {
            state.inbox.note_urgent(&self.inbox.session, fetched.next);
        }
        self.note_skipped(fetched.expired + denied.len() as u64 + too_large);
        self.mark_skipped(state, fetched, denied, superseded);
        self.store_acknowledged(state);
        no_room_for.is_none()
    }

    /// Whether a fetch has only messages that the client may get again after a crash, and their room in the queue is not
    /// needed soon.
    fn may_delay_acks(&self, from: u64, fetched: &Fetched) -> bool {
        let is_qos1 = |queued: &Queued| queued.qos == Qos::AtLeastOnce;
        fetched.next - from == fetched.messages.len() as u64
            && fetched.messages.iter().all(is_qos1)
            && is_far_from_full(&self.tenant.limits, fetched.queue_use)
    }

    pub(crate) fn write_pubrel(&self, sequence: u64) {
        self.outbox
            .with(|outbound, out| outbound.release(Sequence(sequence), out));
    }

    /// The sequence number of the first message in the queue that the client has not acknowledged.
    pub(crate) fn acknowledged_below(&self) -> u64 {
        let (is_transient, next_fetch) = (self.inbox.has_shared_queue, self.inbox.next_fetch);
        self.outbox.inspect(|outbound, _bytes| match is_transient {
            true => outbound.kept_below(next_fetch),
            false => outbound.acknowledged_below().0,
        })
    }

    /// Tells the inbox how far the client has acknowledged. While an urgent acknowledgement is being stored, later ones are
    /// only noted.
    pub(crate) fn store_acknowledged(&mut self, state: &Arc<FrontendState>) {
        if !self.inbox.has_queue() {
            return;
        }
        let below = self.acknowledged_below();
        if below <= self.inbox.acknowledged_below {
            return;
        }
        if self.inbox.acknowledging {
            return state.inbox.note_unstored_ack(&self.inbox.session, below);
        }
        self.inbox.acknowledged_below = below;
        if state.inbox.acknowledge_later(&self.inbox.session, below) {
            return;
        }
        self.inbox.acknowledging = true;
        // A takeover can come before the future below is polled.
        state.inbox.note_unstored_ack(&self.inbox.session, below);
        let (inbox, session) = (state.inbox.clone(), self.inbox.session.clone());
        self.completions.push(async move {
            let outcome = inbox.acknowledge(&session, below).await;
            if let Err(error) = &outcome {
                tracing::debug!(%error, "the inbox did not store an acknowledgement");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            Completion::Acknowledged { outcome }
        });
    }
}

/// How many messages of a fetch are dropped before `end`. The next fetch begins there, and counts the others.
fn dropped_below(end: u64, fetched: &Fetched, denied: &[u64]) -> [(DropReason, u64); 2] {
    let skipped = fetched.skipped.iter();
    let skipped_later = skipped.map(|range| range.end.saturating_sub(range.start.max(end)));
    let expired = fetched.expired.saturating_sub(skipped_later.sum());
    let denied = denied.partition_point(|sequence| *sequence < end) as u64;
    [
        (DropReason::Expired, expired),
        (DropReason::NotAuthorized, denied),
    ]
}

fn grant_of(queued: &Queued, resumed_below: u64, read_at: Duration) -> Grant<'_> {
    Grant {
        qos: queued.qos,
        retain: queued.retain,
        dup: queued.sequence < resumed_below,
        sequence: Some(Sequence(queued.sequence)),
        subscription_ids: &queued.subscription_ids,
        expires_at: queued.left.map(|left| read_at + left),
    }
}

const fn unnumbered(grant: Grant<'_>) -> Grant<'_> {
    Grant {
        dup: false,
        sequence: None,
        ..grant
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_fetched_again_is_not_counted_as_dropped_yet() {
        // The queue has dropped 0 to 2. Messages 4, 7 and 8 have expired, and 3 and 6 are denied.
        let fetched = Fetched {
            skipped: vec![0..3, 4..5, 7..9],
            expired: 3,
            next: 10,
            ..Fetched::default()
        };
        let dropped = |end| dropped_below(end, &fetched, &[3, 6]).map(|(_, messages)| messages);
        assert_eq!(dropped(5), [1, 1]);
        assert_eq!(dropped(10), [3, 2]);
    }
}
