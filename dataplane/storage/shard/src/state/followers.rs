//! What a leader knows about the followers of one group: how much of the log each has, and which commit it needs at once.
//!
//! This decides only when requests are sent (`peer::schedule`). Raft alone decides what is committed.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::sync::Notify;

use crate::machine::WaitingNodes;

/// A follower is told of commits that took the leader this long to apply, also if nobody waits for them. Otherwise the next
/// message of any tenant would wait while the follower catches up.
const APPLY_BACKLOG_MAX: Duration = Duration::from_millis(2);

/// The followers to which this replica is sending its log. There are none unless it leads.
#[derive(Debug, Default)]
pub(crate) struct Followers(Mutex<Vec<Weak<Follower>>>);

/// One of them. It is listed until it is dropped.
#[derive(Debug)]
pub(crate) struct Follower {
    node: NodeId,
    progress: Mutex<Progress>,
    /// Notified when [`awaited`](Self::awaited) has grown.
    pub(crate) hurried: Notify,
}

#[derive(Debug, Default)]
struct Progress {
    /// The last index on the follower's disk.
    durable: u64,
    awaited: u64,
    /// How long the leader took to apply the commits since the last request.
    apply_backlog: Duration,
}

impl Followers {
    /// Adds a follower. Somebody may be waiting for any commit up to `applied`.
    pub(crate) fn add(&self, node: NodeId, applied: u64) -> Arc<Follower> {
        let follower = Arc::new(Follower {
            node,
            progress: Mutex::default(),
            hurried: Notify::new(),
        });
        follower.hurry(applied);
        let mut all = self.0.lock();
        all.retain(|other| other.strong_count() > 0);
        all.push(Arc::downgrade(&follower));
        follower
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.lock().iter().all(|one| one.strong_count() == 0)
    }

    /// The leader has applied the entries up to `index`.
    pub(crate) fn note_applied(&self, index: u64, took: Duration, waiting: &WaitingNodes) {
        self.for_each(|follower| {
            if follower.add_backlog(took) >= APPLY_BACKLOG_MAX || waiting.include(follower.node) {
                follower.hurry(index);
            }
        });
    }

    /// All followers get the commits up to `index` without delay.
    pub(crate) fn hurry(&self, index: u64) {
        self.for_each(|follower| follower.hurry(index));
    }

    /// Whether a majority of the voters has the entry at `index` on disk.
    pub(crate) fn has_quorum(
        &self,
        index: u64,
        leader_durable: u64,
        is_voter: impl Fn(NodeId) -> bool,
    ) -> bool {
        let (mut voters, mut copies) = (1, usize::from(leader_durable >= index));
        self.for_each(|follower| {
            if is_voter(follower.node) {
                voters += 1;
                copies += usize::from(follower.progress.lock().durable >= index);
            }
        });
        2 * copies > voters
    }

    fn for_each(&self, visit: impl FnMut(Arc<Follower>)) {
        self.0
            .lock()
            .iter()
            .filter_map(Weak::upgrade)
            .for_each(visit);
    }
}

impl Follower {
    /// Somebody on its node may wait for the commits up to this index.
    pub(crate) fn awaited(&self) -> u64 {
        self.progress.lock().awaited
    }

    pub(crate) fn note_request(&self) {
        self.progress.lock().apply_backlog = Duration::ZERO;
    }

    pub(crate) fn note_durable(&self, index: u64) {
        self.progress.lock().durable = index;
    }

    fn add_backlog(&self, took: Duration) -> Duration {
        let mut progress = self.progress.lock();
        progress.apply_backlog += took;
        progress.apply_backlog
    }

    fn hurry(&self, index: u64) {
        let mut progress = self.progress.lock();
        if index > progress.awaited {
            progress.awaited = index;
            self.hurried.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_is_hurried_if_its_node_waits_or_it_has_much_to_apply() {
        let followers = Followers::default();
        let [a, b] = [2, 3].map(|node| followers.add(NodeId(node), 4));
        let waiting = WaitingNodes::Only(vec![NodeId(2)]);
        followers.note_applied(5, APPLY_BACKLOG_MAX / 2, &waiting);
        assert_eq!([a.awaited(), b.awaited()], [5, 4]);
        followers.note_applied(6, APPLY_BACKLOG_MAX / 2, &waiting);
        assert_eq!([a.awaited(), b.awaited()], [6, 6]);
        drop((a, b));
        assert!(followers.is_empty());
    }

    #[test]
    fn a_quorum_needs_a_further_follower_while_the_leader_still_writes() {
        let followers = Followers::default();
        let [a, b, learner] = [2, 3, 4].map(|node| followers.add(NodeId(node), 0));
        let has_quorum = |leader| followers.has_quorum(5, leader, |node| node != NodeId(4));
        learner.note_durable(5);
        assert!(!has_quorum(5));
        a.note_durable(5);
        assert!(has_quorum(5) && !has_quorum(4));
        b.note_durable(5);
        assert!(has_quorum(4));
    }
}
