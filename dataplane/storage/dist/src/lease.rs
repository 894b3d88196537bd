//! Leases of node sessions, without I/O. A node may act only while the shard's leader has heard from it recently. Once its lease
//! is over, the leader may end its session. That disconnects its devices, so the leader waits longer, unless the node is reported
//! as gone.
//!
//! The node counts its lease from the moment it *sends* a renewal. The leader counts from the
//! moment it *answers*. So however long the renewal takes, the node's lease ends first.
//!
//! If renewals take so long that they leave little of a lease, the node takes a **long lease**, which lasts as long as its
//! contact. It first stores that with its session, because every later leader must know that a report shortens nothing.
//!
//! The rules are in `dataplane/protocols/cluster.md, Node sessions`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tessera_store_base::NodeSession;

/// How long a node may route and write after it has sent a renewal that was granted.
pub(crate) const LEASE: Duration = Duration::from_millis(800);
/// How long it then counts as in contact with the leader: it is ready, and admits devices. Longer than an election, so that a
/// leader's failure disconnects nobody elsewhere.
pub(crate) const CONTACT: Duration = Duration::from_secs(3);

/// When a leader ends the session of a node that is reported as gone. The margin is for clocks that run at different speeds.
const GONE_ENDS_AFTER: Duration = LEASE.saturating_add(Duration::from_millis(200));
/// When it ends any other session.
const SILENT_ENDS_AFTER: Duration = CONTACT.saturating_add(Duration::from_millis(500));

/// What a shard's leader knows about node sessions. Times are from one monotonic clock.
#[derive(Debug, Default)]
pub(crate) struct Grants {
    /// The term in which this node leads the shard.
    led: Option<u64>,
    /// When each session was last answered, or first seen.
    answered: BTreeMap<NodeSession, Duration>,
    /// Sessions that are being ended. They get no renewal any more.
    ending: BTreeSet<NodeSession>,
    /// When the node of a session was reported as gone. Every replica notes that, because it may win the election that follows.
    reported: BTreeMap<NodeSession, Duration>,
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

    /// The node of this session is reported as gone. The report may be wrong, so it only shortens the wait to the lease itself.
    pub(crate) fn note_gone(&mut self, session: NodeSession, now: Duration) {
        self.forget_old_reports(now);
        self.reported.insert(session, now);
    }

    /// A session that has outlived a report for so long belongs to a node that runs.
    fn forget_old_reports(&mut self, now: Duration) {
        self.reported
            .retain(|_, reported| now <= *reported + SILENT_ENDS_AFTER);
    }

    /// The last moment at which a session that was answered then is left alone.
    fn kept_until(&self, session: NodeSession, answered: Duration) -> Duration {
        match self.reported.contains_key(&session) {
            true => answered + GONE_ENDS_AFTER,
            false => answered + SILENT_ENDS_AFTER,
        }
    }

    /// Called before a renewal is answered. `false`: the renewal is refused.
    pub(crate) fn grant(&mut self, session: NodeSession, term: u64, now: Duration) -> bool {
        let is_granted = self.led == Some(term) && !self.ending.contains(&session);
        if is_granted {
            self.answered.insert(session, now);
        }
        is_granted
    }

    /// Forgets the reports that would now end a session whose lease may be long. Call it before [`overdue`](Self::overdue).
    pub(crate) fn spare_long_leases(
        &mut self,
        may_be_long: impl Fn(NodeSession) -> bool,
        now: Duration,
    ) {
        let is_due = |session| {
            self.answered
                .get(&session)
                .is_some_and(|at| now > *at + GONE_ENDS_AFTER)
        };
        self.reported
            .retain(|session, _| !(is_due(*session) && may_be_long(*session)));
    }

    /// Those of these sessions whose lease has certainly ended. End them in the term that was
    /// noted.
    pub(crate) fn overdue(&mut self, live: &[NodeSession], now: Duration) -> Vec<NodeSession> {
        if self.led.is_none() {
            return Vec::new();
        }
        self.answered.retain(|session, _| live.contains(session));
        self.ending.retain(|session| live.contains(session));
        self.forget_old_reports(now);
        let mut overdue = live.to_vec();
        overdue.retain(|session| {
            let answered = *self.answered.entry(*session).or_insert(now);
            now > self.kept_until(*session, answered)
        });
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
        let ends = open.map(|(session, answered)| self.kept_until(*session, *answered));
        Some(ends.min()? + Duration::from_millis(1))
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

    #[test]
    fn the_session_of_a_node_that_is_gone_ends_a_second_after_its_last_renewal() {
        let (mut grants, live) = (Grants::default(), [session(1), session(2)]);
        grants.note_led(Some(1));
        grants.overdue(&live, at(0));
        assert!(grants.grant(session(1), 1, at(200)));
        grants.note_gone(session(1), at(300));
        assert_eq!(grants.next_due(Some(1)), Some(at(1_201)));
        assert_eq!(grants.overdue(&live, at(1_200)), []);
        assert_eq!(grants.overdue(&live, at(1_201)), [session(1)]);
    }

    #[test]
    fn a_report_does_not_shorten_a_long_lease() {
        let (mut grants, live) = (Grants::default(), [session(1)]);
        grants.note_led(Some(1));
        grants.overdue(&live, at(0));
        grants.note_gone(session(1), at(300));
        grants.spare_long_leases(|_| true, at(1_001));
        assert_eq!(grants.overdue(&live, at(1_001)), []);
        assert_eq!(grants.next_due(Some(1)), Some(at(3_501)));
    }

    #[test]
    fn a_report_from_before_the_election_counts_but_the_second_begins_with_the_term() {
        let (mut grants, live) = (Grants::default(), [session(1)]);
        grants.note_gone(session(1), at(0));
        grants.note_led(Some(2));
        assert_eq!(grants.overdue(&live, at(150)), []);
        assert_eq!(grants.overdue(&live, at(1_150)), []);
        assert_eq!(grants.overdue(&live, at(1_151)), live);
    }

    #[test]
    fn a_wrong_report_is_forgotten_and_none_concerns_the_next_session_of_the_node() {
        let next = NodeSession {
            number: 2,
            ..session(2)
        };
        let (mut grants, live) = (Grants::default(), [session(1), next]);
        grants.note_led(Some(1));
        grants.note_gone(session(1), at(0));
        grants.note_gone(session(2), at(0));
        for ms in [0, 1_000, 2_000, 3_000] {
            assert_eq!(grants.overdue(&live, at(ms)), []);
            assert!(grants.grant(session(1), 1, at(ms)));
        }
        assert_eq!(grants.overdue(&live[..1], at(6_500)), []);
    }

    proptest! {
        /// Whatever the delays, and however the two clocks stand to each other: when the grantor
        /// calls a session overdue, the holder's lease is over.
        #[test]
        fn the_holder_is_past_its_lease_before_the_grantor_ends_it(
            renewals in prop::collection::vec((0..700_u64, 0..900_u64), 0..20),
            until in 0..8_000_u64,
            is_reported: bool,
        ) {
            // Only nodes with short leases are reported.
            let lease = if is_reported { LEASE } else { CONTACT };
            let (mut grants, mut now, mut held_until) = (Grants::default(), 0, 0);
            grants.note_led(Some(1));
            prop_assert!(grants.overdue(&[session(1)], at(0)).is_empty());
            for (pause, way) in renewals {
                let sent = now + pause;
                now = sent + way;
                if is_reported {
                    grants.note_gone(session(1), at(now));
                }
                if grants.overdue(&[session(1)], at(now)).is_empty() {
                    prop_assert!(grants.grant(session(1), 1, at(now)));
                    held_until = sent + u64::try_from(lease.as_millis()).unwrap();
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
