//! Remembers which publishes the connections of this node already have, so that they get none twice.
//!
//! Two kinds of publishes can come again: QoS 2 messages, because a client sends them again if it lost its
//! connection before PUBREC (MQTT-4.4.0-1), and wills, because they are published again if the process died
//! before it forgot them. Each has a number that stays the same (protocols/messages.md, Exactly once). Stored queues and
//! retained messages check the number in their shards. For transient sessions it is checked here. Like these
//! sessions, the numbers are lost when the process ends.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::{Mutex, MutexGuard};
use tessera_inbox::PublishOrigin;
use tessera_mqtt::{ClientId, FilterSpec};

use crate::outbox::{HeldCopies, HeldCopy, join_held};

/// Publishers of a tenant that are remembered. When half as many have published, those that were silent since the
/// last time are forgotten. If one of them repeats a message, its receivers may get it twice.
const PUBLISHERS_MAX: usize = 8_192;
/// The publishers of a tenant share this many locks. Each takes one byte.
const DELIVERY_LOCKS: usize = 16;

/// What the connections of one tenant already have.
#[derive(Debug, Default)]
pub(crate) struct DeliveredPublishes {
    publishers: Mutex<Publishers>,
    /// Locked before `publishers`.
    delivering: [Mutex<()>; DELIVERY_LOCKS],
}

#[derive(Debug, Default)]
struct Publishers {
    recent: BTreeMap<PublisherKey, Numbers>,
    /// Publishers from before `recent` was last emptied.
    former: BTreeMap<PublisherKey, Numbers>,
}

/// The publisher's client identifier and session incarnation. The identifier is copied, because a slice of it
/// would keep a read buffer in memory.
type PublisherKey = (Box<[u8]>, u64);

/// The publishes of one publisher.
#[derive(Debug, Default)]
struct Numbers {
    /// Publishes below this number are finished, and are not delivered again.
    floor: u64,
    /// Other publishes, each with the receivers that have it.
    delivered: BTreeSet<(u64, Receivers)>,
    /// Those of them that have found a full queue.
    held: BTreeMap<u64, Vec<HeldCopy>>,
}

/// The receivers of a publish among the connections of this node.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Receivers {
    /// All transient sessions with a matching subscription that is not shared.
    Everybody,
    /// One transient member of a shared subscription.
    OneOf(FilterSpec),
    /// A persistent session that gets the message at QoS 0, without its queue.
    Owner(ClientId),
}

impl DeliveredPublishes {
    /// Keeps other threads from delivering the same publish. Hold it from [`is_first`](Self::is_first) until the receivers have
    /// the message. Otherwise a second attempt would find nothing to do and finish first, and the client's next message could
    /// overtake the publish. Two attempts run at the same time when a client with a will connects again, on this node or on
    /// another one. A publish without an origin comes only once, and needs no lock.
    pub(crate) fn lock_delivery(
        &self,
        origin: Option<&PublishOrigin>,
    ) -> Option<MutexGuard<'_, ()>> {
        let [lowest, ..] = origin?.incarnation.0.to_le_bytes();
        Some(self.delivering[usize::from(lowest) % DELIVERY_LOCKS].lock())
    }

    /// Whether these receivers do not have the publish yet. From then on it counts as delivered to them.
    pub(crate) fn is_first(&self, origin: &PublishOrigin, to: Receivers) -> bool {
        let PublishOrigin { number, floor, .. } = origin;
        let mut publishers = self.publishers.lock();
        let numbers = publishers.numbers(origin);
        if *floor > numbers.floor {
            numbers.floor = *floor;
            numbers.delivered = numbers.delivered.split_off(&(*floor, Receivers::Everybody));
            numbers.held.retain(|number, _| number >= floor);
        }
        *number >= numbers.floor && numbers.delivered.insert((*number, to))
    }

    /// Notes the copies that receivers with full queues may still refuse, although the publish counts as delivered to them.
    /// Those of an earlier attempt are given to [`retry`](HeldCopy::retry). Returns what the publisher has to wait for.
    pub(crate) fn track_held(
        &self,
        origin: &PublishOrigin,
        new: Vec<HeldCopy>,
        retry: impl FnMut(&mut HeldCopy) -> bool,
    ) -> Option<HeldCopies> {
        let mut publishers = self.publishers.lock();
        let held = &mut publishers.numbers(origin).held;
        let mut copies = held.remove(&origin.number).unwrap_or_default();
        copies.retain_mut(retry);
        copies.extend(new);
        let all = join_held(&copies)?;
        held.insert(origin.number, copies);
        Some(all)
    }
}

impl Publishers {
    fn numbers(&mut self, origin: &PublishOrigin) -> &mut Numbers {
        let publisher: PublisherKey = (origin.client.as_bytes().into(), origin.incarnation.0);
        if self.recent.len() >= PUBLISHERS_MAX / 2 && !self.recent.contains_key(&publisher) {
            self.former = std::mem::take(&mut self.recent);
        }
        let former = self.former.remove(&publisher);
        let recent = self.recent.entry(publisher);
        recent.or_insert_with(|| former.unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use tessera_inbox::SessionIncarnation;

    use super::*;

    fn origin(client: usize, number: u64, floor: u64) -> PublishOrigin {
        PublishOrigin {
            client: ClientId::try_from(client.to_string().as_str()).unwrap(),
            incarnation: SessionIncarnation(1),
            number,
            floor,
        }
    }

    #[test]
    fn a_publish_is_delivered_once_to_everybody_and_once_to_each_group() {
        let given = DeliveredPublishes::default();
        let [g, h] = ["$share/g/a", "$share/h/a"].map(|text| FilterSpec::try_from(text).unwrap());
        let owner = Receivers::Owner(ClientId::try_from("c").unwrap());
        for to in [
            Receivers::Everybody,
            Receivers::OneOf(g),
            Receivers::OneOf(h),
            owner,
        ] {
            assert!(given.is_first(&origin(1, 5, 5), to.clone()));
            assert!(!given.is_first(&origin(1, 5, 5), to));
        }
        assert!(
            given.is_first(&origin(1, 6, 5), Receivers::Everybody),
            "another publish"
        );
        assert!(
            given.is_first(&origin(2, 5, 5), Receivers::Everybody),
            "another publisher"
        );
    }

    #[test]
    fn finished_publishes_and_silent_publishers_are_forgotten() {
        let given = DeliveredPublishes::default();
        for number in 0..100 {
            assert!(given.is_first(&origin(0, number, number), Receivers::Everybody));
        }
        assert!(
            !given.is_first(&origin(0, 98, 98), Receivers::Everybody),
            "it comes late"
        );
        assert_eq!(
            given
                .publishers
                .lock()
                .recent
                .values()
                .next()
                .unwrap()
                .delivered
                .len(),
            1
        );
        for client in 0..3 * PUBLISHERS_MAX {
            assert!(given.is_first(&origin(client, 100, 100), Receivers::Everybody));
            assert!(
                !given.is_first(&origin(0, 100, 100), Receivers::Everybody),
                "it goes on"
            );
        }
        let publishers = given.publishers.lock();
        assert!(publishers.recent.len() + publishers.former.len() <= PUBLISHERS_MAX);
    }
}
