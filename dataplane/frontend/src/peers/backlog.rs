//! The messages that wait in one stream, and which of them go into its next batch. No I/O.
//!
//! Only the other node knows how many receivers a message has. So publishers take turns here, and batches stay short while
//! their messages turn out to have many receivers. Then a single message does not wait for another client's fan-out.

use std::collections::{BTreeMap, VecDeque};

use tessera_mqtt::ClientId;
use tessera_tenancy::is_http_client;

/// Messages that may wait for one node.
pub(super) const MESSAGES_MAX: usize = 4_096;
/// Bytes of those messages, without large payloads: those have a permit for their memory already.
pub(super) const BYTES_MAX: usize = 16 * 1024 * 1024;
/// A publisher with fewer waiting messages may exceed these bounds by a quarter, so that a flood does not keep it out.
const FEW_MESSAGES: usize = 32;
/// With fewer messages in a batch, their receivers would need many more writes.
const BATCH_MESSAGES_MIN: usize = 32;
const BATCH_MESSAGES_MAX: usize = 1_024;
/// The message that reaches so many bytes ends its batch.
const BATCH_BYTES_MAX: usize = 1024 * 1024;
/// The deliveries that a batch should cause. They take a few tens of milliseconds.
const BATCH_DELIVERIES: u64 = 32_768;

/// Whose messages keep their order. The default is the server itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Publisher(Option<ClientId>);

impl Publisher {
    /// All inner connections count as the server, because consecutive HTTP requests may use different ones.
    pub(crate) fn of(client: &ClientId) -> Self {
        Self((!is_http_client(client.as_bytes())).then(|| client.clone()))
    }
}

/// The stream has no room for a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BacklogFull;

/// The waiting messages of all publishers.
#[derive(Debug)]
pub(super) struct Backlog<T> {
    /// None of them is empty.
    queues: BTreeMap<Publisher, VecDeque<Entry<T>>>,
    /// The keys of `queues`, in the order of their turns.
    turns: VecDeque<Publisher>,
    messages: usize,
    bytes: usize,
}

#[derive(Debug)]
struct Entry<T> {
    bytes: usize,
    message: T,
}

impl<T> Default for Backlog<T> {
    fn default() -> Self {
        Self {
            queues: BTreeMap::new(),
            turns: VecDeque::new(),
            messages: 0,
            bytes: 0,
        }
    }
}

impl<T> Backlog<T> {
    pub(super) const fn is_empty(&self) -> bool {
        self.messages == 0
    }

    /// Adds a message of so many bytes behind the others of its publisher.
    pub(super) fn add(
        &mut self,
        publisher: &Publisher,
        bytes: usize,
        message: T,
    ) -> Result<(), BacklogFull> {
        let is_within = |bound: fn(usize) -> usize| {
            self.messages < bound(MESSAGES_MAX) && self.bytes + bytes <= bound(BYTES_MAX)
        };
        let has_few = || {
            self.queues
                .get(publisher)
                .is_none_or(|own| own.len() < FEW_MESSAGES)
        };
        if is_within(|max| max) || (has_few() && is_within(|max| max + max / 4)) {
            self.add_beyond_bounds(publisher, bytes, message);
            return Ok(());
        }
        Err(BacklogFull)
    }

    /// The same if something else bounds the number of such entries.
    pub(super) fn add_beyond_bounds(&mut self, publisher: &Publisher, bytes: usize, message: T) {
        let entry = Entry { bytes, message };
        if let Some(queue) = self.queues.get_mut(publisher) {
            queue.push_back(entry);
        } else {
            self.queues.insert(publisher.clone(), [entry].into());
            self.turns.push_back(publisher.clone());
        }
        (self.messages, self.bytes) = (self.messages + 1, self.bytes + bytes);
    }

    /// Takes the messages of the next batch, equally many of each publisher. One for which `is_last` holds ends the batch.
    pub(super) fn take_batch(&mut self, size: BatchSize, is_last: impl Fn(&T) -> bool) -> Vec<T> {
        // Consecutive messages of a publisher often have the same topic, which the other node then matches once.
        let per_turn = size.0.div_ceil(self.turns.len().max(1));
        let mut batch = Vec::with_capacity(size.0.min(self.messages));
        let (mut bytes, mut has_room) = (0, true);
        while has_room
            && let Some(publisher) = self.turns.pop_front()
            && let Some(queue) = self.queues.get_mut(&publisher)
        {
            let turn_end = batch.len() + per_turn;
            while has_room
                && batch.len() < turn_end
                && let Some(entry) = queue.pop_front()
            {
                bytes += entry.bytes;
                has_room =
                    batch.len() + 1 < size.0 && bytes < BATCH_BYTES_MAX && !is_last(&entry.message);
                batch.push(entry.message);
            }
            if queue.is_empty() {
                self.queues.remove(&publisher);
            } else {
                self.turns.push_back(publisher);
            }
        }
        (self.messages, self.bytes) = (self.messages - batch.len(), self.bytes - bytes);
        batch
    }

    /// Takes all messages.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = T> + use<T> {
        let entries = std::mem::take(self).queues.into_values().flatten();
        entries.map(|entry| entry.message)
    }
}

/// The most messages that the next batch may have. It begins small, because they may have any number of receivers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BatchSize(usize);

impl BatchSize {
    pub(super) const FIRST: Self = Self(BATCH_MESSAGES_MIN);

    /// The size after a batch of so many messages, which had so many receivers after their first ones. A size that batches do not
    /// use decays.
    pub(super) fn after(self, messages: usize, further_copies: u64) -> Self {
        let deliveries = further_copies.saturating_add(messages as u64);
        let fitting = messages as u64 * BATCH_DELIVERIES / deliveries.max(1);
        let fitting = usize::try_from(fitting).unwrap_or(usize::MAX);
        let needed = (4 * messages).max(self.0 / 2);
        let size = fitting.min(needed);
        Self(size.clamp(BATCH_MESSAGES_MIN, BATCH_MESSAGES_MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(name: &str) -> Publisher {
        Publisher::of(&ClientId::try_from(name).unwrap())
    }

    /// Adds messages until one is refused, and returns how many were taken.
    fn fill(backlog: &mut Backlog<&'static str>, name: &'static str, bytes: usize) -> usize {
        let adding = std::iter::repeat_with(|| backlog.add(&client(name), bytes, name));
        adding.take_while(Result::is_ok).count()
    }

    #[test]
    fn a_single_message_behind_a_flood_finds_room_and_is_in_the_next_batch() {
        for (bytes, flood_len) in [(1, MESSAGES_MAX), (BYTES_MAX / 2_048, 2_048)] {
            let mut backlog = Backlog::default();
            assert_eq!(fill(&mut backlog, "flood", bytes), flood_len);
            backlog.add(&client("single"), bytes, "single").unwrap();
            let batch = backlog.take_batch(BatchSize::FIRST, |_| false);
            assert_eq!(batch.len(), BATCH_MESSAGES_MIN);
            assert!(batch.contains(&"single"));
        }
    }

    #[test]
    fn many_publishers_exceed_the_bounds_by_a_quarter_at_most() {
        for (bytes, expected) in [(1, MESSAGES_MAX * 5 / 4), (BYTES_MAX / 16, 20)] {
            let mut backlog = Backlog::default();
            let add = |number: &u32| backlog.add(&client(&number.to_string()), bytes, ()).is_ok();
            assert_eq!((0..10_000).filter(add).count(), expected);
        }
    }

    #[test]
    fn a_batch_ends_at_its_bytes_and_after_a_large_message() {
        let mut backlog = Backlog::default();
        let half = BATCH_BYTES_MAX / 2;
        for (message, bytes) in [("a", half), ("b", half), ("large", 1), ("c", 1)] {
            backlog.add(&client("a"), bytes, message).unwrap();
        }
        let mut next = || backlog.take_batch(BatchSize::FIRST, |message| *message == "large");
        assert_eq!(
            [next(), next(), next(), next()],
            [&["a", "b"][..], &["large"], &["c"], &[]]
        );
    }

    #[test]
    fn batches_grow_while_they_are_full_and_cheap_and_shrink_otherwise() {
        let mut size = BatchSize::FIRST;
        let mut full_batch = |receivers: u64| {
            size = size.after(size.0, size.0 as u64 * (receivers - 1));
            size.0
        };
        let sizes = [1, 1, 1, 1, 128, 128, 2_000, 1, 1].map(&mut full_batch);
        assert_eq!(sizes, [128, 512, 1_024, 1_024, 256, 256, 32, 128, 512]);
        assert_eq!(size.after(1, 0), BatchSize(256));
    }

    #[test]
    fn publishers_share_each_batch_and_keep_their_own_order() {
        let mut backlog = Backlog::default();
        for (name, count) in [("a", 70), ("b", 3), ("c", 30)] {
            for number in 0..count {
                backlog.add(&client(name), 1, (name, number)).unwrap();
            }
        }
        let batches = [(); 4].map(|()| backlog.take_batch(BatchSize::FIRST, |_| false));
        let count_in =
            |batch: &[(&str, u32)], name| batch.iter().filter(|one| one.0 == name).count();
        let counts = |name| batches.each_ref().map(|batch| count_in(batch, name));
        let expected = [[18, 16, 29, 7], [3, 0, 0, 0], [11, 16, 3, 0]];
        assert_eq!(["a", "b", "c"].map(counts), expected);
        for name in ["a", "b", "c"] {
            let own = batches.iter().flatten().filter(|one| one.0 == name);
            assert!(own.is_sorted(), "{name}");
        }
        assert_eq!((backlog.messages, backlog.bytes), (0, 0));
    }

    #[test]
    fn all_inner_connections_are_one_publisher() {
        assert_eq!(client("$http-a"), client("$http-b"));
        assert_ne!(client("a"), client("b"));
    }
}
