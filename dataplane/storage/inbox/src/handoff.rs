//! Hands new messages from their commit to a connected owner, which then needs to read no rows.
//!
//! The rows have the truth. A hand-off is only open while the owner has fetched everything, and it closes as soon as its
//! queue changes in any other way than by one more simple message. Then the next fetch reads the rows.

use std::time::Duration;

use bytes::Bytes;
use smallvec::SmallVec;
use tessera_mqtt::Qos;

use crate::batch::Delivery;
use crate::body::{decode_body, large_payload_of};
use crate::query::FetchBounds;
use crate::queue::{Fetched, QueueUse, Queued};
use crate::session::Ownership;

/// Bytes of the bodies that wait for one owner. It has room for them, and is woken, so they do not wait for long.
const BYTES_MAX: usize = 16 * 1024;

/// A client identifier, or the name of a shared queue. Most are short enough to need no allocation.
pub(crate) type QueueName = SmallVec<u8, 32>;

/// A queue has changed in a way that its readers must learn of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct QueueChange {
    pub(crate) name: QueueName,
    /// Set if the change is nothing but this message at the end.
    pub(crate) appended: Option<Appended>,
}

/// A message at the end of a queue whose session is online.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Appended {
    pub(crate) ownership: Ownership,
    pub(crate) sequence: u64,
    pub(crate) body: Bytes,
    pub(crate) delivery: Delivery,
    pub(crate) stored_at_ms: u64,
    /// With this message.
    pub(crate) queue_use: QueueUse,
}

impl Appended {
    /// Whether a message can be handed off. At QoS 2, the shard must know exactly which messages may have been sent.
    pub(crate) fn is_simple(body: &[u8], delivery: &Delivery) -> bool {
        delivery.qos == Qos::AtLeastOnce
            && body.len() <= BYTES_MAX
            && large_payload_of(body).is_none()
    }

    /// `None` if it has expired, which is left to a fetch from the rows.
    fn queued(&self, now_ms: u64) -> Option<Queued> {
        let body = decode_body(&self.body)?;
        let left = body.left(self.stored_at_ms, now_ms);
        (left != Some(Duration::ZERO))
            .then(|| Queued::new(self.sequence, body, &self.delivery, self.stored_at_ms, left))
    }
}

/// The messages that were committed since an owner has fetched its last one.
#[derive(Debug, Default)]
pub(crate) struct Handoff {
    /// The sequence number of the next message to come. `None`: the hand-off is closed.
    expected: Option<u64>,
    messages: Vec<Appended>,
    bytes: usize,
}

impl Handoff {
    /// Notes a change of the queue.
    pub(crate) fn offer(&mut self, appended: Option<Appended>) {
        let fits = |message: &Appended| {
            Some(message.sequence) == self.expected && self.bytes + message.body.len() <= BYTES_MAX
        };
        let Some(message) = appended.filter(fits) else {
            *self = Self::default();
            return;
        };
        self.expected = Some(message.sequence + 1);
        self.bytes += message.body.len();
        self.messages.push(message);
    }

    /// Takes the messages from the sequence number `from` on. `None`: the rows must be read.
    pub(crate) fn take(&mut self, from: u64, bounds: FetchBounds, now_ms: u64) -> Option<Fetched> {
        let Self {
            messages, bytes, ..
        } = std::mem::take(self);
        let (first, last) = (messages.first()?, messages.last()?);
        if first.sequence != from
            || messages.len() > bounds.messages_max
            || bytes > bounds.bytes_max
        {
            return None;
        }
        let mut queued = Vec::with_capacity(messages.len());
        for message in &messages {
            queued.push(message.queued(now_ms)?);
        }
        let fetched = Fetched {
            messages: queued,
            queue_use: last.queue_use,
            ..Fetched::nothing(last.sequence + 1)
        };
        self.open_after(&fetched, bounds);
        Some(fetched)
    }

    /// Opens the hand-off if this fetch has left no message in the queue, and the owner has room for more.
    pub(crate) fn open_after(&mut self, fetched: &Fetched, bounds: FetchBounds) {
        let is_open = fetched.is_last && fetched.messages.len() < bounds.messages_max;
        *self = Self {
            expected: is_open.then_some(fetched.next),
            ..Self::default()
        };
    }
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{Message, SubscriptionIds, TopicName};
    use tessera_store_base::{OwnerEpoch, SessionIncarnation};
    use tessera_tenancy::PrincipalId;

    use super::*;
    use crate::body::encode_body;

    const BOUNDS: FetchBounds = FetchBounds {
        messages_max: 3,
        bytes_max: usize::MAX,
    };

    /// A message that expires after a second.
    fn appended(sequence: u64, payload_len: usize) -> Appended {
        let message = Message {
            expiry_seconds: Some(1),
            ..Message::new(TopicName::try_from("t").unwrap(), vec![0; payload_len])
        };
        Appended {
            ownership: Ownership {
                incarnation: SessionIncarnation(1),
                epoch: OwnerEpoch(1),
            },
            sequence,
            body: encode_body(&message, PrincipalId::from_bytes([1; 16]), None).into(),
            delivery: Delivery {
                qos: Qos::AtLeastOnce,
                retain: false,
                subscription_ids: SubscriptionIds::new(),
                share: None,
                will: None,
            },
            stored_at_ms: 0,
            queue_use: QueueUse::default(),
        }
    }

    /// A hand-off that was opened at 5, after these changes.
    fn after(changes: &[Option<u64>]) -> Handoff {
        let mut handoff = Handoff::default();
        handoff.open_after(&Fetched::nothing(5), BOUNDS);
        for change in changes {
            handoff.offer(change.map(|sequence| appended(sequence, 1)));
        }
        handoff
    }

    fn taken(handoff: &mut Handoff, from: u64, now_ms: u64) -> Option<Vec<u64>> {
        let messages = handoff.take(from, BOUNDS, now_ms)?.messages;
        Some(messages.iter().map(|queued| queued.sequence).collect())
    }

    #[test]
    fn an_owner_that_keeps_up_gets_each_message_without_a_read() {
        let mut handoff = after(&[Some(5), Some(6)]);
        assert_eq!(taken(&mut handoff, 5, 999), Some(vec![5, 6]));
        handoff.offer(Some(appended(7, 1)));
        assert_eq!(taken(&mut handoff, 7, 0), Some(vec![7]));
    }

    #[test]
    fn the_rows_are_read_unless_it_has_all_new_messages_and_the_owner_takes_them_all() {
        for (changes, from, now_ms, why) in [
            (&[][..], 5, 0, "a change may have come before it was opened"),
            (&[Some(6)], 5, 0, "a message is missing"),
            (&[Some(5), None, Some(6)], 5, 0, "another change"),
            (
                &[Some(5)],
                4,
                0,
                "the owner had no room for the message before",
            ),
            (
                &[5, 6, 7, 8].map(Some),
                5,
                0,
                "the owner has no room for all",
            ),
            (&[Some(5)], 5, 1_000, "it has expired"),
        ] {
            assert_eq!(taken(&mut after(changes), from, now_ms), None, "{why}");
        }
    }

    #[test]
    fn it_keeps_nothing_for_an_owner_without_room_and_little_for_a_slow_one() {
        let mut full = after(&[5, 6, 7].map(Some));
        assert!(taken(&mut full, 5, 0).is_some());
        full.offer(Some(appended(8, 1)));
        let mut slow = after(&[Some(5)]);
        slow.offer(Some(appended(6, BYTES_MAX)));
        assert!(full.messages.is_empty() && slow.messages.is_empty());
    }
}
