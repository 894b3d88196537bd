//! Counts the messages of one connection, once for each turn or write.

use std::time::Duration;

use tessera_tenancy::client_activity::ConnectionCounts;

use super::Outbox;
use crate::diagnostics::records::milliseconds;

/// It allocates nothing before the first message.
#[derive(Debug, Default)]
pub(super) struct Traffic(Option<Box<Directions>>);

#[derive(Debug, Clone, Copy, Default)]
struct Directions {
    published: Direction,
    delivered: Direction,
}

#[derive(Debug, Clone, Copy, Default)]
struct Direction {
    messages: u64,
    last_ms: u64,
}

impl Direction {
    fn add(&mut self, messages: u64, now: Duration) {
        self.messages += messages;
        self.last_ms = milliseconds(now);
    }

    fn last_ms(self) -> Option<u64> {
        (self.messages > 0).then_some(self.last_ms)
    }
}

impl Traffic {
    pub(super) fn add_delivered(&mut self, messages: u64, now: Duration) {
        self.0.get_or_insert_default().delivered.add(messages, now);
    }
}

impl Outbox {
    /// Counts the messages that the client has published in one turn.
    pub(crate) fn note_published(&self, messages: u32, now: Duration) {
        if messages > 0 {
            let mut state = self.state.lock();
            let directions = state.traffic.0.get_or_insert_default();
            directions.published.add(messages.into(), now);
        }
    }

    /// Counts messages that the connection's own task delivered.
    pub(crate) fn note_delivered(&self, messages: u64) {
        if messages > 0 {
            self.counts.add_delivered(messages);
            let now = self.counts.clock.now();
            self.state.lock().traffic.add_delivered(messages, now);
        }
    }

    /// The counts so far. Their times are no dates yet: the start is a time of the stores, and the others are monotonic.
    pub(crate) fn message_counts(&self) -> ConnectionCounts {
        let directions = self.state.lock().traffic.0.as_deref().copied();
        let Directions {
            published,
            delivered,
        } = directions.unwrap_or_default();
        ConnectionCounts {
            connected_ms: self.id().unix_seconds() * 1_000,
            keep_alive_seconds: self.keep_alive.seconds(),
            published: published.messages,
            last_published_ms: published.last_ms(),
            delivered: delivered.messages,
            last_delivered_ms: delivered.last_ms(),
        }
    }
}
