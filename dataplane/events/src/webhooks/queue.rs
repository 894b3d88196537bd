//! The events that wait for one webhook.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;

/// A bounded queue of the events that wait for one webhook.
#[derive(Debug, Default)]
pub(super) struct Queue {
    waiting: Mutex<Waiting>,
    /// Told of each event.
    pub(super) filled: Notify,
}

#[derive(Debug, Default)]
struct Waiting {
    events: VecDeque<Arc<str>>,
    bytes: usize,
    /// Events that found no room and that the webhook was not told of.
    dropped: u64,
}

/// Events that are sent together.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Batch {
    pub(super) events: Vec<Arc<str>>,
    /// Events that were dropped before these.
    pub(super) dropped: u64,
}

impl Queue {
    /// `false`: there was no room, and the event is dropped.
    pub(super) fn push(&self, event: Arc<str>, bytes_max: usize) -> bool {
        let mut waiting = self.waiting.lock();
        if waiting.bytes + event.len() > bytes_max {
            waiting.dropped += 1;
            return false;
        }
        waiting.bytes += event.len();
        waiting.events.push_back(event);
        drop(waiting);
        self.filled.notify_one();
        true
    }

    /// Events that were taken did not reach the webhook.
    pub(super) fn note_dropped(&self, events: u64) {
        self.waiting.lock().dropped += events;
    }

    /// Whether the webhook has to be told of dropped events.
    pub(super) fn has_dropped(&self) -> bool {
        self.waiting.lock().dropped > 0
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.lock().events.is_empty()
    }

    /// The oldest events.
    pub(super) fn take(&self, events_max: usize) -> Batch {
        let mut waiting = self.waiting.lock();
        let count = waiting.events.len().min(events_max);
        let events: Vec<_> = waiting.events.drain(..count).collect();
        waiting.bytes -= events.iter().map(|event| event.len()).sum::<usize>();
        let dropped = if events.is_empty() {
            0
        } else {
            std::mem::take(&mut waiting.dropped)
        };
        Batch { events, dropped }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_finds_no_room_is_counted_and_told_with_the_next_events() {
        let queue = Queue::default();
        let pushed = ["aaaa", "bbbb", "cccc", "dd"].map(|event| queue.push(event.into(), 10));
        assert_eq!(pushed, [true, true, false, true]);
        let first = Batch {
            events: vec!["aaaa".into()],
            dropped: 1,
        };
        assert_eq!(queue.take(1), first);
        assert!(queue.push("ee".into(), 10));
        let rest = ["bbbb", "dd", "ee"].map(Arc::from).to_vec();
        assert_eq!(
            queue.take(9),
            Batch {
                events: rest,
                dropped: 0
            }
        );
        assert!(queue.is_empty());
        assert_eq!(queue.take(9), Batch::default());
    }
}
