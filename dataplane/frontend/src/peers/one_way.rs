//! Which batches of a stream travel without a response of their own. No I/O.
//!
//! Nobody waits for the response to a QoS 0 message, and it costs almost as much as the message. So a few small batches may
//! follow each call one way. The sender keeps them until its next call confirms them, and repeats them if one is missing.

use std::time::Duration;

use tokio::time::Instant;

use super::wire::{Batch, Copies, Item};

/// An empty batch confirms the others if no message follows for this long. Messages that are further apart use calls.
pub(super) const CONFIRM_AFTER: Duration = Duration::from_millis(50);
/// Batches between two calls.
const BATCHES_MAX: usize = 8;
/// A batch with more messages shows load. Then waiting for its response is useful: it makes the next batch larger.
const MESSAGES_MAX: usize = 4;
const MESSAGE_BYTES_MAX: usize = 4 * 1024;

/// The one-way batches of a stream since its last call.
#[derive(Debug, Default)]
pub(crate) struct OneWayWindow {
    unconfirmed: Vec<Batch>,
    /// `None`: the next batch needs a call.
    open_until: Option<Instant>,
}

impl OneWayWindow {
    pub(super) const fn is_empty(&self) -> bool {
        self.unconfirmed.is_empty()
    }

    /// Whether a batch with so many messages may be sent one way.
    pub(super) fn has_room(&self, messages: usize, now: Instant) -> bool {
        (1..=MESSAGES_MAX).contains(&messages)
            && self.unconfirmed.len() < BATCHES_MAX
            && self.open_until.is_some_and(|until| now < until)
    }

    /// Whether an item may be in such a batch. A refusable one needs the report in a response.
    pub(super) fn accepts(item: &Item) -> bool {
        !matches!(item, Item::Refusable { .. }) && item.bytes() <= MESSAGE_BYTES_MAX
    }

    pub(super) fn add(&mut self, batch: Batch) {
        self.unconfirmed.push(batch);
    }

    /// A call begins. Returns the batches that it has to confirm.
    pub(super) fn close(&mut self) -> Vec<Batch> {
        std::mem::take(self).unconfirmed
    }

    /// The call was answered. While messages have several receivers, each response is needed to charge them in time.
    pub(super) fn reopen(&mut self, further: Copies, now: Instant) {
        self.open_until = (further.messages == 0).then(|| now + CONFIRM_AFTER);
    }
}
