//! The topics on which a client got live messages while retained messages are still to be sent to it.
//!
//! A retained message must not follow a newer message of its topic (protocols/messages.md, Retained messages). Live messages
//! cannot wait for a search of any length, so such a retained message is left out instead.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher as _};

use tessera_mqtt::Message;

/// Topics that are recorded exactly. They take 3.3 MB. Further ones go into a Bloom filter of half that size.
const TOPICS_MAX: usize = 100_000;
/// So many are recorded exactly also if the tenant has no memory left.
const TOPICS_MIN: usize = 256;
/// A larger payload is not hashed: it counts as different from every other.
const HASHED_BYTES_MAX: usize = 16 * 1024;
/// Size of the Bloom filter, in words for each topic that is recorded exactly.
const BLOOM_WORDS_PER_TOPIC: usize = 2;
/// Bits that each topic sets in the Bloom filter.
const BLOOM_BITS_PER_TOPIC: u64 = 6;

/// A point in the messages for a client. They come on two paths, and each has its own order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Position {
    /// For messages that go directly to the outbox: how many SUBSCRIBE packets came before.
    subscribes: u32,
    /// For messages from the session's queue: the sequence number of the next one.
    sequence: u64,
}

impl Position {
    /// Whether the message with this sequence number was queued after this point.
    pub(crate) const fn precedes(self, sequence: u64) -> bool {
        self.sequence <= sequence
    }
}

/// Whether a retained message would follow a newer message of its topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Superseded {
    No,
    Yes,
    /// The topic is in the Bloom filter, which has false positives.
    Possibly,
}

/// Records the topics of the live messages that a client got, so that no older retained message follows them.
#[derive(Debug, Default)]
pub(super) struct LiveTopics {
    subscribes: u32,
    /// By the hash of the topic.
    exact: HashMap<u64, LiveMessages>,
    /// The topics that `exact` had no room for. Empty until there is one.
    bloom: Box<[u64]>,
}

/// The live messages of one topic.
#[derive(Debug, Clone, Copy, Default)]
struct LiveMessages {
    /// [`Position::subscribes`] of the last direct message. 0: there was none.
    subscribes: u32,
    /// [`Position::sequence`] after the last queued message. 0: there was none.
    sequence: u64,
    /// The [`payload_hash`] that all of them have, or 0. The one that was recorded last need not reach the client last:
    /// QoS 0 overtakes messages that wait for room in the client's window.
    payload: u32,
}

impl LiveTopics {
    /// Returns the position of a new SUBSCRIBE. `queue_end`: the sequence number of the next message that is queued.
    pub(super) const fn note_subscribe(&mut self, queue_end: u64) -> Position {
        self.subscribes = self.subscribes.saturating_add(1);
        Position {
            subscribes: self.subscribes,
            sequence: queue_end,
        }
    }

    /// Records a live message. `sequence`: its number, if it comes from the session's queue. `may_grow`: the tenant has
    /// memory left.
    pub(super) fn record(&mut self, message: &Message, sequence: Option<u64>, may_grow: bool) {
        let topic = hash(message.topic.as_bytes());
        let topics_max = if may_grow { TOPICS_MAX } else { TOPICS_MIN };
        let has_room = self.bloom.is_empty() && self.exact.len() < topics_max;
        if !has_room && !self.exact.contains_key(&topic) {
            self.add_to_bloom(topic);
            return;
        }
        let payload = payload_hash(message);
        let live = self.exact.entry(topic).or_insert_with(|| LiveMessages {
            payload,
            ..LiveMessages::default()
        });
        if live.payload != payload {
            live.payload = 0;
        }
        match sequence {
            None => live.subscribes = self.subscribes,
            Some(sequence) => live.sequence = sequence + 1,
        }
    }

    /// Whether the client got another value for the topic of a retained message after `since`. The same value may be
    /// sent again: it tells the client that the value is retained.
    pub(super) fn supersede(&self, retained: &Message, since: Position) -> Superseded {
        let topic = hash(retained.topic.as_bytes());
        let Some(live) = self.exact.get(&topic) else {
            return match self.is_in_bloom(topic) {
                true => Superseded::Possibly,
                false => Superseded::No,
            };
        };
        let is_later = live.subscribes >= since.subscribes || live.sequence > since.sequence;
        let is_same = || live.payload != 0 && live.payload == payload_hash(retained);
        match is_later && !is_same() {
            true => Superseded::Yes,
            false => Superseded::No,
        }
    }

    /// The memory that it takes, roughly.
    pub(super) fn bytes(&self) -> usize {
        self.exact.capacity() * size_of::<(u64, LiveMessages)>() + size_of_val(&*self.bloom)
    }

    fn add_to_bloom(&mut self, topic: u64) {
        if self.bloom.is_empty() {
            self.bloom = vec![0; self.exact.len() * BLOOM_WORDS_PER_TOPIC].into();
        }
        for (word, bit) in bloom_bits(topic, self.bloom.len()) {
            self.bloom[word] |= bit;
        }
    }

    fn is_in_bloom(&self, topic: u64) -> bool {
        !self.bloom.is_empty()
            && bloom_bits(topic, self.bloom.len()).all(|(word, bit)| self.bloom[word] & bit != 0)
    }
}

/// The bits of a topic in a Bloom filter of so many words, each as the index of a word and a mask.
fn bloom_bits(topic: u64, words: usize) -> impl Iterator<Item = (usize, u64)> {
    (0..BLOOM_BITS_PER_TOPIC).map(move |index| {
        let bits = hash((topic, index));
        let word = usize::try_from(bits >> 32).unwrap_or(0) % words;
        (word, 1 << (bits % 64))
    })
}

/// 0: the payload is too large to be compared.
fn payload_hash(message: &Message) -> u32 {
    if message.payload.len() > HASHED_BYTES_MAX {
        return 0;
    }
    u32::try_from(hash(&message.payload[..]) >> 32).unwrap_or(0)
}

/// The same in every run, as the simulation needs it. Whoever builds a collision affects only its own tenant.
fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::TopicName;

    use super::*;

    fn message(topic: &str, payload: &'static str) -> Message {
        Message::new(TopicName::try_from(topic).unwrap(), payload)
    }

    #[test]
    fn only_another_value_of_the_same_topic_after_the_subscribe_supersedes() {
        let mut live = LiveTopics::default();
        let first = live.note_subscribe(10);
        live.record(&message("direct", "new"), None, true);
        live.record(&message("backlog", "new"), Some(9), true);
        live.record(&message("queued", "new"), Some(10), true);
        let second = live.note_subscribe(11);
        for (topic, payload, since, expected) in [
            ("direct", "old", first, Superseded::Yes),
            ("queued", "old", first, Superseded::Yes),
            ("direct", "new", first, Superseded::No),
            ("backlog", "old", first, Superseded::No),
            ("other", "old", first, Superseded::No),
            ("direct", "old", second, Superseded::No),
            ("queued", "old", second, Superseded::No),
        ] {
            let found = live.supersede(&message(topic, payload), since);
            assert_eq!(found, expected, "{topic} {payload} {since:?}");
        }
    }

    #[test]
    fn a_value_that_may_have_overtaken_another_is_not_sent_again() {
        for waiting in [Some(10), None] {
            let mut live = LiveTopics::default();
            let since = live.note_subscribe(10);
            live.record(&message("t", "waits"), waiting, true);
            live.record(&message("t", "overtakes"), None, true);
            let found = live.supersede(&message("t", "overtakes"), since);
            assert_eq!(found, Superseded::Yes, "{waiting:?}");
        }
    }

    #[test]
    fn beyond_its_bound_it_stops_growing_and_misses_no_topic() {
        for (may_grow, exact, bytes_max) in
            [(true, TOPICS_MAX, 5 << 20), (false, TOPICS_MIN, 16 << 10)]
        {
            let mut live = LiveTopics::default();
            let since = live.note_subscribe(0);
            let topics = |numbers: std::ops::Range<usize>, payload| {
                numbers.map(move |number| message(&number.to_string(), payload))
            };
            let count = exact + 1_000;
            topics(0..count, "new").for_each(|new| live.record(&new, None, may_grow));
            assert_eq!(live.exact.len(), exact);
            assert!(live.bytes() <= bytes_max, "{}", live.bytes());
            let is_sent = |old: &Message| live.supersede(old, since) == Superseded::No;
            assert_eq!(topics(exact - 100..count, "old").filter(is_sent).count(), 0);
            let others = topics(count..count + 1_000, "old").filter(is_sent).count();
            assert!(others >= 999, "{others}");
        }
    }
}
