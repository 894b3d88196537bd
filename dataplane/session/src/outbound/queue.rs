//! QoS 1 and 2 messages that wait for the client's window, or for space in the buffer.
//!
//! ```text
//! front ── accepted: within the limits ──┬── held: behind a full queue ── back
//!          their publishers are done     │   their publishers wait
//! ```
//!
//! When messages leave the front, held messages are accepted in their order. If the client accepts
//! nothing, the caller decides what to drop: the first message, or the held ones.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{Message, Qos, SubscriptionIds};

use super::large::LargePackets;
use super::{Delivery, Grant, LeftQueue, Loan, LoanTerms, OutboundBounds, Sequence};

/// What a waiting message costs in addition to its topic, payload and properties, in bytes.
pub const QUEUED_MESSAGE_BYTES: usize = size_of::<Queued>();
/// This many messages may keep a part of their read buffer. Further ones are copied, because a
/// small message would keep a large buffer in memory.
const SHARING_MAX: usize = 64;

/// The position of a message among all that have ever waited for one connection, from 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct QueuePosition(pub u64);

/// A waiting delivery. It shares the bytes of the message.
#[derive(Debug)]
pub(super) struct Queued {
    pub(super) message: Message,
    pub(super) qos: Qos,
    pub(super) retain: bool,
    pub(super) dup: bool,
    pub(super) sequence: Option<Sequence>,
    pub(super) subscription_ids: SubscriptionIds,
    pub(super) expires_at: Option<Duration>,
    /// Set for a shared subscription.
    pub(super) loan: Option<Arc<LoanTerms>>,
}

impl Queued {
    pub(super) fn grant(&self) -> Grant<'_> {
        Grant {
            qos: self.qos,
            retain: self.retain,
            dup: self.dup,
            sequence: self.sequence,
            subscription_ids: &self.subscription_ids,
            expires_at: self.expires_at,
        }
    }

    fn bytes(&self) -> usize {
        charge_of(&self.message)
    }
}

/// First in, first out. Limited in messages and bytes. Needs no memory while no message waits.
#[derive(Debug)]
pub(super) struct Queue {
    bounds: &'static OutboundBounds,
    line: Option<Box<Line>>,
}

impl Queue {
    pub(super) const fn new(bounds: &'static OutboundBounds) -> Self {
        Self { bounds, line: None }
    }

    pub(super) const fn bounds(&self) -> &'static OutboundBounds {
        self.bounds
    }

    pub(super) fn set_bounds(&mut self, bounds: &'static OutboundBounds) {
        self.bounds = bounds;
        if let Some(line) = &mut self.line {
            line.accept(bounds);
        }
    }

    /// Whether a message of this size fits. An empty queue accepts any message.
    pub(super) fn has_room(&self, message: &Message) -> bool {
        let has_room =
            |line: &Line| line.held() == 0 && line.accepts(charge_of(message), self.bounds);
        self.line.as_deref().is_none_or(has_room)
    }

    /// Whether a message of this size may wait behind a full queue.
    pub(super) fn may_hold(&self, message: &Message) -> bool {
        let Some(line) = &self.line else {
            return true;
        };
        let bytes = line.held_bytes + charge_of(message);
        line.held() < self.bounds.held_messages_max
            && (line.held() == 0 || bytes <= self.bounds.held_bytes_max)
    }

    /// Adds a message: within the limits, or held behind them.
    pub(super) fn push(&mut self, mut queued: Queued) -> QueuePosition {
        let line = self.line.get_or_insert_default();
        if line.waiting.len() >= SHARING_MAX {
            queued.message = queued.message.detached();
        }
        let position = QueuePosition(line.left + line.waiting.len() as u64);
        line.held_bytes += queued.bytes();
        line.waiting.push_back(queued);
        line.accept(self.bounds);
        position
    }

    pub(super) fn front(&self) -> Option<&Queued> {
        self.line.as_ref()?.waiting.front()
    }

    pub(super) fn pop(&mut self) -> Option<Queued> {
        let line = self.line.as_mut()?;
        let queued = line.waiting.pop_front()?;
        line.left += 1;
        // The first message is always accepted, because an empty queue accepts any message.
        line.accepted -= 1;
        line.accepted_bytes -= queued.bytes();
        line.accept(self.bounds);
        Some(queued)
    }

    /// Publishers of messages below this position do not have to wait any more.
    pub(super) fn accepted_below(&self) -> QueuePosition {
        let position = |line: &Line| QueuePosition(line.left + line.accepted as u64);
        self.line.as_deref().map(position).unwrap_or_default()
    }

    /// Drops the held messages. Returns how many.
    pub(super) fn drop_held(&mut self) -> u64 {
        let Some(line) = &mut self.line else {
            return 0;
        };
        let held = line.held();
        line.waiting.truncate(line.accepted);
        line.held_bytes = 0;
        held as u64
    }

    /// The number of held messages.
    pub(super) fn held(&self) -> usize {
        self.line.as_deref().map_or(0, Line::held)
    }

    /// The sequence number of the last queued message.
    pub(super) fn last_sequence(&self) -> Option<Sequence> {
        self.line.as_ref()?.waiting.back()?.sequence
    }

    pub(super) fn len(&self) -> usize {
        self.line.as_ref().map_or(0, |line| line.waiting.len())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(super) fn bytes(&self) -> usize {
        let bytes = |line: &Line| line.accepted_bytes + line.held_bytes + line.large.bytes();
        self.line.as_deref().map_or(0, bytes)
    }

    /// The large packets that are not sent yet, if there are any.
    #[inline]
    pub(super) fn large(&self) -> Option<&LargePackets> {
        let large = self.line.as_deref().map(|line| &line.large);
        large.filter(|large| !large.is_empty())
    }

    pub(super) fn large_mut(&mut self) -> &mut LargePackets {
        &mut self.line.get_or_insert_default().large
    }

    /// The message that was popped last has this result.
    pub(super) fn note_left(&mut self, delivery: Delivery) {
        if let Some(line) = &mut self.line {
            line.results.written += u64::from(delivery == Delivery::Written);
            line.results.expired += u64::from(delivery == Delivery::Expired);
            line.results.too_large += u64::from(delivery == Delivery::DroppedTooLarge);
        }
    }

    /// The results since the last call.
    pub(super) fn take_left(&mut self) -> LeftQueue {
        let results = |line: &mut Line| std::mem::take(&mut line.results);
        self.line.as_deref_mut().map(results).unwrap_or_default()
    }

    /// The messages of shared subscriptions, in order.
    pub(super) fn loans(&self) -> impl Iterator<Item = Loan> {
        let waiting = self.line.iter().flat_map(|line| line.waiting.iter());
        waiting.filter_map(|queued| {
            let terms = Arc::clone(queued.loan.as_ref()?);
            let message = queued.message.clone();
            let expires_at = queued.expires_at;
            Some(Loan {
                terms,
                message,
                expires_at,
            })
        })
    }

    /// Marks the last queued message as one of a shared subscription.
    pub(super) fn lend_last(&mut self, terms: &Arc<LoanTerms>) {
        let line = self.line.as_mut();
        if let Some(last) = line.and_then(|line| line.waiting.back_mut()) {
            last.loan = Some(Arc::clone(terms));
        }
    }

    pub(super) fn clear(&mut self) {
        if let Some(line) = &mut self.line {
            line.left += line.waiting.len() as u64;
            line.waiting.clear();
            line.large = LargePackets::default();
            (line.accepted, line.accepted_bytes, line.held_bytes) = (0, 0, 0);
        }
    }
}

/// The messages that wait.
#[derive(Debug, Default)]
struct Line {
    waiting: VecDeque<Queued>,
    /// How many messages have left the queue. This is also the position of the first one.
    left: u64,
    /// Number and bytes of the messages at the front that are within the limits.
    accepted: usize,
    accepted_bytes: usize,
    held_bytes: usize,
    /// What happened to messages that left the front and were not counted yet.
    results: LeftQueue,
    /// They have left the queue. They are kept here so that a connection without any needs no room for them.
    large: LargePackets,
}

impl Line {
    fn held(&self) -> usize {
        self.waiting.len() - self.accepted
    }

    fn accepts(&self, bytes: usize, bounds: &OutboundBounds) -> bool {
        let is_within = self.accepted < bounds.queue_messages_max
            && self.accepted_bytes + bytes <= bounds.queue_bytes_max;
        self.accepted == 0 || is_within
    }

    /// Accepts held messages while there is room.
    fn accept(&mut self, bounds: &OutboundBounds) {
        while let Some(next) = self.waiting.get(self.accepted)
            && self.accepts(next.bytes(), bounds)
        {
            let bytes = next.bytes();
            self.held_bytes -= bytes;
            self.accepted += 1;
            self.accepted_bytes += bytes;
        }
    }
}

/// What a waiting message costs.
fn charge_of(message: &Message) -> usize {
    message.body_bytes() + QUEUED_MESSAGE_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_mqtt::TopicName;

    fn queued(payload_bytes: usize) -> Queued {
        let topic = TopicName::try_from("t").unwrap_or_else(|error| panic!("{error}"));
        Queued {
            message: Message::new(topic, vec![0; payload_bytes]),
            qos: Qos::AtLeastOnce,
            retain: false,
            dup: false,
            sequence: None,
            subscription_ids: SubscriptionIds::new(),
            expires_at: None,
            loan: None,
        }
    }

    /// What a message with this payload and the topic `t` costs.
    const fn charge(payload_bytes: usize) -> usize {
        payload_bytes + 1 + QUEUED_MESSAGE_BYTES
    }

    fn queue(queue_messages_max: usize, queue_bytes_max: usize) -> Queue {
        Queue::new(Box::leak(Box::new(OutboundBounds {
            queue_messages_max,
            queue_bytes_max,
            held_messages_max: 2,
            held_bytes_max: 1_000,
            ..OutboundBounds::DEFAULT
        })))
    }

    #[test]
    fn a_message_is_charged_its_bytes_and_a_fixed_amount() {
        let mut queue = queue(10, usize::MAX);
        assert!(queue.is_empty());
        queue.push(queued(100));
        queue.push(queued(7));
        assert_eq!(queue.bytes(), charge(100) + charge(7));
        assert!(!queue.is_empty());
        queue.pop();
        assert_eq!((queue.len(), queue.bytes()), (1, charge(7)));
        queue.clear();
        assert!(queue.is_empty());
        assert_eq!(queue.bytes(), 0);
    }

    #[test]
    fn room_ends_exactly_at_either_bound() {
        let mut queue = queue(2, charge(10) + charge(20));
        assert!(queue.has_room(&queued(1_000_000).message), "any one");
        queue.push(queued(10));
        assert!(queue.has_room(&queued(20).message));
        assert!(!queue.has_room(&queued(21).message));
        queue.push(queued(0));
        assert!(!queue.has_room(&queued(0).message), "two are enough");
    }

    #[test]
    fn a_small_message_does_not_overtake_a_large_one_that_is_held() {
        let mut queue = queue(10, charge(100));
        for payload_bytes in [50, 500] {
            queue.push(queued(payload_bytes));
        }
        assert!(!queue.has_room(&queued(0).message));
        assert_eq!(queue.accepted_below(), QueuePosition(1));
        queue.pop();
        assert_eq!(queue.accepted_below(), QueuePosition(2), "any one is taken");
    }

    #[test]
    fn what_is_held_is_bounded_and_accepted_in_order() {
        let mut queue = queue(2, usize::MAX);
        let positions: Vec<QueuePosition> = (0..4).map(|_| queue.push(queued(1))).collect();
        assert_eq!(positions, [0, 1, 2, 3].map(QueuePosition));
        assert!(!queue.may_hold(&queued(1).message), "two are held");
        assert_eq!(queue.accepted_below(), QueuePosition(2));
        queue.pop();
        assert_eq!(queue.accepted_below(), QueuePosition(3));
        assert!(queue.may_hold(&queued(1).message));
        assert!(!queue.may_hold(&queued(1_000).message));
        assert_eq!((queue.drop_held(), queue.len()), (1, 2));
        assert_eq!(queue.accepted_below(), QueuePosition(3));
    }

    #[test]
    fn lower_bounds_drop_nothing_and_higher_ones_accept_what_is_held() {
        let (low, mut queue) = (queue(1, usize::MAX).bounds(), queue(10, usize::MAX));
        let high = queue.bounds();
        queue.push(queued(1));
        queue.push(queued(1));
        queue.set_bounds(low);
        queue.push(queued(1));
        assert_eq!((queue.held(), queue.len()), (1, 3));
        queue.set_bounds(high);
        assert_eq!((queue.held(), queue.len()), (0, 3));
    }

    #[test]
    fn the_first_give_way_to_what_is_held() {
        let mut queue = queue(3, charge(5) * 3);
        for payload_bytes in [5, 5, 5, 9] {
            queue.push(queued(payload_bytes));
        }
        queue.pop();
        assert_eq!(queue.held(), 1, "the large one takes the room of two");
        queue.pop();
        assert_eq!((queue.held(), queue.len()), (0, 2));
        assert_eq!(queue.bytes(), charge(5) + charge(9));
    }
}
