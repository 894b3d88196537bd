//! Leases of node sessions, without I/O. A node may act only while the shard's leader has heard
//! from it recently. If a leader has not heard from a node for longer than a lease, it ends the
//! node's session.
//!
//! The node counts its lease from the moment it *sends* a renewal. The leader counts from the
//! moment it *answers*. So however long the renewal takes, the node's lease ends first.
//!
//! The rules are in `dataplane/protocols/cluster.md, Node sessions`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tessera_store_base::NodeSession;

/// How long a renewal is valid. Longer than a shard needs to elect a leader, so that nodes keep their
/// lease when a leader dies.
pub(crate) const LEASE: Duration = Duration::from_secs(3);
/// Extra time, because two clocks can run at different speeds.
const DRIFT_MARGIN: Duration = Duration::from_millis(500);

/// What a shard's leader knows about node sessions. Times are from one monotonic clock.
#[derive(Debug, Default)]
pub(crate) struct Grants {
    /// The term in which this node leads the shard.
    led: Option<u64>,
    /// When each session was last answered, or first seen.
    answered: BTreeMap<NodeSession, Duration>,
    /// Sessions that are being ended. They get no renewal any more.
    ending: BTreeSet<NodeSession>,
}

impl Grants {
    /// Notes whether this node leads the shard, and in which term. Called often. A new leader does
    /// not know what earlier leaders granted. So each session gets a full lease from the moment it
    /// is first seen in this term. Returns whether the term is new.
    pub(crate) fn note_led(&mut self, term: Option<u64>) -> bool {
        if self.led == term {
            return false;
        }
        self.led = term;
        self.answered.clear();
        // Ends from another term have no effect.
        self.ending.clear();
        term.is_some()
    }

    /// Called before a renewal is answered. `false`: the renewal is refused.
    pub(crate) fn grant(&mut self, session: NodeSession, term: u64, now: Duration) -> bool {
        let is_granted = self.led == Some(term) && !self.ending.contains(&session);
        if is_granted {
            self.answered.insert(session, now);
        }
        is_granted
    }

    /// Those of these sessions whose lease has certainly ended. End them in the term that was
    /// noted.
    pub(crate) fn overdue(&mut self, live: &[NodeSession], now: Duration) -> Vec<NodeSession> {
        if self.led.is_none() {
            return Vec::new();
        }
        self.answered.retain(|session, _| live.contains(session));
        self.ending.retain(|session| live.contains(session));
        let mut is_overdue = |session: &NodeSession| {
            let last = *self.answered.entry(*session).or_insert(now);
            now.saturating_sub(last) > LEASE + DRIFT_MARGIN
        };
        let live = live.iter().copied();
        let overdue: Vec<_> = live.filter(|session| is_overdue(session)).collect();
        self.ending.extend(&overdue);
        overdue
    }

    /// When [`overdue`](Self::overdue) may have a further session, if the shard is led in this term now.
    pub(crate) fn next_due(&self, term: Option<u64>) -> Option<Duration> {
        if self.led != term {
            return Some(Duration::ZERO);
        }
        let open = self.answered.iter();
        let open = open.filter(|(session, _)| !self.ending.contains(session));
        let oldest = open.map(|(_, answered)| *answered).min()?;
        Some(oldest + LEASE + DRIFT_MARGIN + Duration::from_millis(1))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use tessera_tenancy::NodeId;

    use super::*;

    const fn at(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    fn session(node: u64) -> NodeSession {
        let node = NodeId(node);
        NodeSession { node, number: 1 }
    }

    #[test]
    fn a_session_is_overdue_once_its_lease_and_the_margin_have_passed() {
        let mut grants = Grants::default();
        assert!(grants.note_led(Some(1)));
        assert!(!grants.note_led(Some(1)));
        let live = [session(1), session(2)];
        assert_eq!(grants.overdue(&live, at(0)), []);
        assert!(grants.grant(session(1), 1, at(1_000)));
        assert_eq!(grants.overdue(&live, at(3_500)), []);
        assert_eq!(grants.overdue(&live, at(3_501)), [session(2)]);
        assert_eq!(grants.overdue(&live, at(4_500)), [session(2)]);
        assert_eq!(grants.overdue(&live, at(4_501)), live);
        assert!(!grants.grant(session(1), 1, at(4_502)), "it is being ended");
        assert!(!grants.grant(session(3), 2, at(4_502)), "another term");
        assert!(grants.grant(session(3), 1, at(4_502)));
    }

    #[test]
    fn the_next_look_is_due_with_a_new_term_or_when_the_oldest_lease_is_over() {
        let (mut grants, live) = (Grants::default(), [session(1), session(2)]);
        assert_eq!(grants.next_due(None), None);
        assert_eq!(grants.next_due(Some(1)), Some(at(0)));
        grants.note_led(Some(1));
        grants.overdue(&live, at(0));
        grants.grant(session(1), 1, at(1_000));
        assert_eq!(grants.next_due(Some(1)), Some(at(3_501)));
        assert_eq!(grants.overdue(&live, at(3_501)), [session(2)]);
        assert_eq!(grants.next_due(Some(1)), Some(at(4_501)));
    }

    #[test]
    fn a_new_leader_waits_for_a_full_lease_and_one_that_does_not_lead_ends_nothing() {
        let mut grants = Grants::default();
        assert_eq!(grants.overdue(&[session(1)], at(1_000_000)), []);
        grants.note_led(Some(1));
        assert_eq!(grants.overdue(&[session(1)], at(1_000_000)), []);
        assert_eq!(grants.overdue(&[session(1)], at(1_003_500)), []);
        assert!(grants.grant(session(1), 1, at(1_003_500)));
        grants.note_led(Some(2));
        assert_eq!(grants.overdue(&[session(1)], at(1_003_600)), []);
        assert_eq!(grants.overdue(&[session(1)], at(1_007_100)), []);
        assert_eq!(grants.overdue(&[session(1)], at(1_007_101)), [session(1)]);
        assert!(!grants.note_led(None));
        assert_eq!(grants.overdue(&[session(1)], at(9_000_000)), []);
    }

    #[test]
    fn a_session_that_begins_under_an_old_leader_is_given_a_full_lease() {
        let mut grants = Grants::default();
        grants.note_led(Some(1));
        assert_eq!(grants.overdue(&[], at(0)), []);
        assert_eq!(grants.overdue(&[session(1)], at(60_000)), []);
        assert_eq!(grants.overdue(&[session(1)], at(63_500)), []);
        assert_eq!(grants.overdue(&[session(1)], at(63_501)), [session(1)]);
    }

    proptest! {
        /// Whatever the delays, and however the two clocks stand to each other: when the grantor
        /// calls a session overdue, the holder's lease is over.
        #[test]
        fn the_holder_is_past_its_lease_before_the_grantor_ends_it(
            renewals in prop::collection::vec((0..700_u64, 0..900_u64), 0..20),
            until in 0..8_000_u64,
        ) {
            let (mut grants, mut now, mut held_until) = (Grants::default(), 0, 0);
            grants.note_led(Some(1));
            prop_assert!(grants.overdue(&[session(1)], at(0)).is_empty());
            for (pause, way) in renewals {
                let sent = now + pause;
                now = sent + way;
                if grants.overdue(&[session(1)], at(now)).is_empty() {
                    prop_assert!(grants.grant(session(1), 1, at(now)));
                    held_until = sent + u64::try_from(LEASE.as_millis()).unwrap();
                } else {
                    prop_assert!(held_until < now);
                    return Ok(());
                }
            }
            let then = now + until;
            if !grants.overdue(&[session(1)], at(then)).is_empty() {
                prop_assert!(held_until < then);
            }
        }
    }
}
