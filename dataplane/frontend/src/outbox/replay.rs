//! Keeps retained messages for new subscriptions from following newer live ones: see [`LiveTopics`].

use std::time::Duration;

use tessera_mqtt::Message;
use tessera_session::{Delivery, Grant};

use super::live_topics::{LiveTopics, Position, Superseded};
use super::{Outbox, State};
use crate::metrics::DropReason;

impl Outbox {
    /// Records the topics of live messages from now on. Call it before a subscription takes effect. `queue_end`: the
    /// sequence number of the next message that the session's queue gets.
    pub(crate) fn start_recording(&self, queue_end: u64) -> Position {
        let mut state = self.state.lock();
        let extras = state.extras.get_or_insert_default();
        let live_topics = extras.live_topics.get_or_insert_default();
        live_topics.note_subscribe(queue_end)
    }

    /// All retained messages are sent.
    pub(crate) fn stop_recording(&self) {
        let mut state = self.state.lock();
        if let Some(extras) = &mut state.extras {
            extras.live_topics = None;
        }
        self.count_recorded(&mut state, 0);
    }

    /// Records a live message that the client gets from the session's queue.
    pub(crate) fn record_queued(&self, message: &Message, sequence: u64) {
        self.record(&mut self.state.lock(), message, Some(sequence));
    }

    /// Whether a retained message must be left out, because the client got a newer message of its topic after `since`.
    pub(crate) fn is_superseded(&self, retained: &Message, since: Position) -> bool {
        self.check_superseded(&self.state.lock(), retained, since)
    }

    /// As [`deliver`](Self::deliver), for a retained message. `None`: it [is superseded](Self::is_superseded).
    pub(crate) fn deliver_retained(
        &self,
        (retained, grant): (&Message, &Grant<'_>),
        since: Position,
        now: Duration,
    ) -> Option<Delivery> {
        // Under one lock, so that no live message comes between the check and the delivery.
        let mut state = self.state.lock();
        if self.check_superseded(&state, retained, since) {
            return None;
        }
        let delivery = self.encode(&mut state, (retained, grant), None, now);
        if delivery == Delivery::Written {
            self.wake_once(state);
        }
        Some(delivery)
    }

    /// Records a live message, if retained ones are still to be sent.
    pub(super) fn record(&self, state: &mut State, message: &Message, sequence: Option<u64>) {
        let may_grow = !state.is_memory_scarce();
        let extras = state.extras.as_deref_mut();
        if let Some(live_topics) = extras.and_then(|extras| extras.live_topics.as_mut()) {
            live_topics.record(message, sequence, may_grow);
            let bytes = live_topics.bytes();
            self.count_recorded(state, bytes);
        }
    }

    fn check_superseded(&self, state: &State, retained: &Message, since: Position) -> bool {
        let extras = state.extras.as_deref();
        let live_topics = extras.and_then(|extras| extras.live_topics.as_deref());
        let supersede = |live_topics: &LiveTopics| live_topics.supersede(retained, since);
        match live_topics.map_or(Superseded::No, supersede) {
            Superseded::No => false,
            Superseded::Yes => true,
            Superseded::Possibly => {
                // The client may have no other value for the topic, so this can be a loss.
                self.note_dropped_message(DropReason::OutboxFull, retained);
                true
            }
        }
    }
}
