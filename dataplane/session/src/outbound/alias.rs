//! The topic aliases that the server uses for its messages.

use bytes::Bytes;
use tessera_mqtt::{TopicAlias, TopicName};

use crate::limits::OUTBOUND_ALIASES_MAX;

/// How to send a topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Choice {
    /// Without an alias.
    Plain,
    /// The client knows the alias, so the topic name can be left out.
    Known(TopicAlias),
    /// The alias is new: send it with the topic name, then call [`Aliases::define`].
    Define(TopicAlias),
}

/// The aliases that the client knows. If all are used, the clock algorithm chooses which one to
/// replace: each new topic moves a pointer to the next alias, and replaces it only if it was not
/// used since the pointer was there last.
///
/// An alias is recorded only when the packet that defines it is in the buffer. So a dropped packet
/// cannot leave the client without the alias.
#[derive(Debug, Default)]
pub(super) struct Aliases {
    /// Without memory until the first one is defined.
    known: Option<Box<Known>>,
}

#[derive(Debug, Default)]
struct Known {
    hand: usize,
    /// `hashes[i]` and `entries[i]` belong to alias i + 1. The hashes are stored separately, to
    /// search them quickly.
    hashes: Vec<u32>,
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    topic: Bytes,
    used: bool,
}

/// How many aliases are used. It is apart from [`Aliases`], where padding would cost each connection eight bytes.
#[derive(Debug, Clone, Copy)]
pub(super) struct AliasLimit(u8);

impl AliasLimit {
    /// `client_maximum` is the client's Topic Alias Maximum; 0: no aliases are used.
    pub(super) fn new(client_maximum: u16) -> Self {
        Self(u8::try_from(client_maximum.min(OUTBOUND_ALIASES_MAX)).unwrap_or(u8::MAX))
    }
}

impl Aliases {
    pub(super) fn choose(&mut self, topic: &TopicName, AliasLimit(max): AliasLimit) -> Choice {
        if max == 0 {
            return Choice::Plain;
        }
        match &mut self.known {
            None => alias(0).map_or(Choice::Plain, Choice::Define),
            Some(known) => known.choose(topic, usize::from(max)),
        }
    }

    pub(super) fn topic_of(&self, alias: TopicAlias) -> Option<&Bytes> {
        let entries = &self.known.as_ref()?.entries;
        Some(&entries.get(usize::from(alias.get()) - 1)?.topic)
    }

    pub(super) fn are_all_used(&self, AliasLimit(max): AliasLimit) -> bool {
        let known = self.known.as_ref();
        known.is_some_and(|known| known.entries.len() >= usize::from(max))
    }

    /// Records an alias after the packet that defines it was written. Copies the topic, because
    /// otherwise it would keep the publisher's read buffer in memory.
    pub(super) fn define(&mut self, alias: TopicAlias, topic: &TopicName) {
        let known = self.known.get_or_insert_default();
        let index = usize::from(alias.get()) - 1;
        let entry = Entry {
            topic: Bytes::copy_from_slice(topic.as_bytes()),
            used: true,
        };
        let hash = hash(topic.as_bytes());
        if let Some(existing) = known.entries.get_mut(index) {
            *existing = entry;
            known.hashes[index] = hash;
        } else {
            known.entries.push(entry);
            known.hashes.push(hash);
        }
    }
}

impl Known {
    fn choose(&mut self, topic: &TopicName, max: usize) -> Choice {
        let hash = hash(topic.as_bytes());
        if let Some(index) = self.find(hash, topic.as_bytes()) {
            self.entries[index].used = true;
            return alias(index).map_or(Choice::Plain, Choice::Known);
        }
        if self.entries.len() < max {
            return alias(self.entries.len()).map_or(Choice::Plain, Choice::Define);
        }
        self.hand = (self.hand + 1) % self.entries.len();
        let taken = std::mem::replace(&mut self.entries[self.hand].used, false);
        if taken {
            return Choice::Plain;
        }
        alias(self.hand).map_or(Choice::Plain, Choice::Define)
    }

    fn find(&self, hash: u32, topic: &[u8]) -> Option<usize> {
        let mut from = 0;
        while let Some(at) = self.hashes[from..].iter().position(|known| *known == hash) {
            let index = from + at;
            if self.entries[index].topic == topic {
                return Some(index);
            }
            from = index + 1;
        }
        None
    }
}

fn alias(index: usize) -> Option<TopicAlias> {
    TopicAlias::new(u16::try_from(index + 1).ok()?)
}

/// FNV-1a. If two topics have the same hash, one more comparison is needed.
fn hash(bytes: &[u8]) -> u32 {
    bytes.iter().fold(0x811C_9DC5, |hash: u32, byte| {
        (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topic(name: &str) -> TopicName {
        TopicName::try_from(name).unwrap()
    }

    fn send(aliases: &mut Aliases, max: AliasLimit, name: &str) -> Choice {
        let topic = topic(name);
        let choice = aliases.choose(&topic, max);
        if let Choice::Define(alias) = choice {
            aliases.define(alias, &topic);
        }
        choice
    }

    fn number(n: u16) -> TopicAlias {
        TopicAlias::new(n).unwrap()
    }

    #[test]
    fn an_alias_that_was_not_written_is_offered_for_definition_again() {
        let (mut aliases, max) = (Aliases::default(), AliasLimit::new(4));
        assert_eq!(aliases.choose(&topic("a"), max), Choice::Define(number(1)));
        assert_eq!(aliases.choose(&topic("a"), max), Choice::Define(number(1)));
        assert_eq!(send(&mut aliases, max, "b"), Choice::Define(number(1)));
        assert_eq!(send(&mut aliases, max, "a"), Choice::Define(number(2)));
        assert_eq!(send(&mut aliases, max, "b"), Choice::Known(number(1)));
    }

    #[test]
    fn a_busy_topic_keeps_its_alias_while_others_come_and_go() {
        let (mut aliases, max) = (Aliases::default(), AliasLimit::new(2));
        send(&mut aliases, max, "busy");
        send(&mut aliases, max, "idle");
        let mut redefined = 0;
        for n in 0..100 {
            assert_eq!(send(&mut aliases, max, "busy"), Choice::Known(number(1)));
            if let Choice::Define(alias) = send(&mut aliases, max, &format!("rare/{n}")) {
                assert_eq!(alias, number(2));
                redefined += 1;
            }
        }
        assert!(redefined > 0, "an idle alias is given away");
    }

    #[test]
    fn no_alias_goes_above_the_clients_maximum() {
        for maximum in [0, 1, 3, 65_535] {
            let (mut aliases, max) = (Aliases::default(), AliasLimit::new(maximum));
            for n in 0..500 {
                match send(&mut aliases, max, &format!("t/{}", n % 120)) {
                    Choice::Plain => {}
                    Choice::Known(alias) | Choice::Define(alias) => {
                        assert!(alias.get() <= maximum.min(OUTBOUND_ALIASES_MAX));
                    }
                }
            }
        }
    }

    #[test]
    fn topics_of_one_hash_have_an_alias_each() {
        // Two words with the same 32-bit FNV-1a hash, and the published hash of a letter.
        assert_eq!(hash(b"costarring"), hash(b"liquid"));
        assert_eq!(hash(b"a"), 0xE40C_292C);
        let (mut aliases, max) = (Aliases::default(), AliasLimit::new(4));
        for (name, alias) in [("first", 1), ("costarring", 2), ("liquid", 3), ("last", 4)] {
            assert_eq!(send(&mut aliases, max, name), Choice::Define(number(alias)));
        }
        for (name, alias) in [("liquid", 3), ("last", 4), ("costarring", 2), ("first", 1)] {
            assert_eq!(send(&mut aliases, max, name), Choice::Known(number(alias)));
        }
    }
}
