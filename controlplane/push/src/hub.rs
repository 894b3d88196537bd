//! The shared state of one control plane: the newest change, what nodes have applied, and requests that wait for
//! it.
//!
//! A standby may take the database's place at any moment, or a backup may be restored. Changes may be lost then.
//! So what is known here does not prove that a node has a change: the database decides.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tessera_tenancy::{ConfigReport, HistoryPoint, Incarnation, NodeId, Revision};
use tokio::sync::{Notify, watch};

use crate::nodes::{AppliedCount, KnownNodes, NodeView};
use crate::propagation::Propagation;
use crate::source::{Head, PushSource};

/// How often a waiting request checks again, since a node that stops does not say so.
const CHECK_EVERY: Duration = Duration::from_millis(200);

/// What streams, reports and waiting requests share. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Hub {
    state: Arc<HubState>,
}

#[derive(Debug)]
struct HubState {
    head: watch::Sender<Head>,
    nodes: Mutex<KnownNodes>,
    /// Nodes that gave this process a sign of life since they were last saved in the database.
    unsaved: Mutex<HashSet<NodeId>>,
    /// One of those has told something that other control planes need at once.
    unsaved_progress: Notify,
    /// Counts reports, so that waiting requests check again.
    reports: watch::Sender<u64>,
    propagation: Mutex<Propagation>,
}

impl Hub {
    /// A hub that starts at `head`.
    pub fn new(head: Head) -> Self {
        let state = HubState {
            head: watch::Sender::new(head),
            nodes: Mutex::new(KnownNodes::default()),
            unsaved: Mutex::new(HashSet::new()),
            unsaved_progress: Notify::new(),
            reports: watch::Sender::new(0),
            propagation: Mutex::default(),
        };
        Self {
            state: Arc::new(state),
        }
    }

    /// The newest change that is known.
    pub fn head(&self) -> Head {
        *self.state.head.borrow()
    }

    /// The newest change, and each one that follows.
    pub fn watch_head(&self) -> watch::Receiver<Head> {
        self.state.head.subscribe()
    }

    /// Takes a head that was read from the database, and what [`head`](Self::head) returned before the read began.
    /// Returns whether the database has lost changes. A read shows all that was committed before it, unless
    /// another copy of the database answered.
    pub fn update_head(&self, before: &Head, read: Head) -> bool {
        let mut lost = false;
        self.state.head.send_if_modified(|head| {
            let older = read.newest.revision < head.newest.revision;
            let other = read.newest.revision == head.newest.revision && read.newest != head.newest;
            lost = head.newest == before.newest && (older || other);
            if older && !lost {
                // This process committed a change after the read began.
                return false;
            }
            let moved = head.newest != read.newest;
            *head = read;
            moved
        });
        lost
    }

    /// Takes a change that this process committed.
    pub fn note_commit(&self, newest: HistoryPoint) {
        let now = Instant::now();
        if self.applied_by_all(now).is_some() {
            let mut propagation = self.state.propagation.lock();
            propagation.note_commit(newest.revision, now);
        }
        self.state.head.send_if_modified(|head| {
            let newer = newest.revision > head.newest.revision;
            if newer {
                head.newest = newest;
                head.empty_allowed = false;
                head.oldest_change = head.oldest_change.or(Some(newest.revision));
            }
            newer
        });
    }

    /// For each change of this process that all live nodes have applied since the last call: the time since its commit.
    pub fn take_propagation_times(&self) -> Vec<Duration> {
        if self.state.propagation.lock().is_empty() {
            return Vec::new();
        }
        let now = Instant::now();
        let take = |applied| self.state.propagation.lock().take_times(applied, now);
        self.applied_by_all(now).map(take).unwrap_or_default()
    }

    /// `None`: no node is live.
    fn applied_by_all(&self, now: Instant) -> Option<Revision> {
        let applied = self.state.nodes.lock().applied(now);
        applied.iter().map(|point| point.revision).min()
    }

    /// A node's stream has taken a line: a sign of life, unless the node's check-in is overdue.
    pub fn note_streamed(&self, node: NodeId, incarnation: Incarnation) {
        self.hear_from(node, |nodes, now| {
            nodes.note_streamed(node, incarnation, now);
        });
    }

    /// Takes a report that a node has just sent.
    pub fn take_report(&self, report: ConfigReport) {
        self.hear_from(report.node, |nodes, now| nodes.take_report(report, now));
    }

    fn hear_from(&self, node: NodeId, note: impl FnOnce(&mut KnownNodes, Instant)) {
        let now = Instant::now();
        let mut nodes = self.state.nodes.lock();
        let before = nodes.progress(node, now);
        note(&mut nodes, now);
        let has_progress = nodes.progress(node, now) != before;
        drop(nodes);
        self.state.unsaved.lock().insert(node);
        if has_progress {
            self.state.unsaved_progress.notify_one();
        }
        self.wake_waiting();
    }

    /// Waits until a node has told this process that it is live, has restarted, or has applied a change. Only one task may
    /// call this.
    pub async fn unsaved_progress(&self) {
        self.state.unsaved_progress.notified().await;
    }

    /// Takes what another process knows of a node, which gave it a sign of life at `last_seen_at`.
    pub fn take_from_other_process(
        &self,
        (node, incarnation): (NodeId, Incarnation),
        report: Option<ConfigReport>,
        last_seen_at: Instant,
    ) {
        let mut nodes = self.state.nodes.lock();
        nodes.note_alive(node, incarnation, last_seen_at);
        if let Some(report) = report {
            nodes.take_report(report, last_seen_at);
        }
        drop(nodes);
        self.wake_waiting();
    }

    /// The nodes that gave this process a sign of life since the last call.
    pub fn take_unsaved(&self) -> Vec<NodeView> {
        let unsaved = std::mem::take(&mut *self.state.unsaved.lock());
        let mut nodes = self.all_nodes();
        nodes.retain(|view| unsaved.contains(&view.node));
        nodes
    }

    /// Takes the nodes that are gone, from a read of the database that began at `read_at`.
    pub fn set_gone(&self, gone: BTreeSet<NodeId>, read_at: Instant) {
        self.state.nodes.lock().set_gone(gone, read_at);
    }

    /// Takes the processes whose check-ins are overdue.
    pub fn set_overdue(&self, overdue: BTreeSet<(NodeId, Incarnation)>) {
        self.state.nodes.lock().set_overdue(overdue);
    }

    /// Drops the nodes that the database has forgotten. It has those in `stored`.
    pub fn keep_stored(&self, stored: &BTreeSet<NodeId>) {
        self.state.nodes.lock().keep_stored(stored, Instant::now());
    }

    /// Every node that is not gone, by id.
    pub fn nodes(&self) -> Vec<NodeView> {
        let known = self.state.nodes.lock();
        let mut nodes = known.nodes();
        nodes.retain(|view| !known.is_gone(view.node));
        nodes
    }

    /// Every node, by id.
    pub fn all_nodes(&self) -> Vec<NodeView> {
        self.state.nodes.lock().nodes()
    }

    /// Waits until every live node has applied a change, but no longer than `limit`; then says how many
    /// have. A change without an id is any with its revision.
    pub async fn wait_applied<S: PushSource>(
        &self,
        source: &S,
        change: HistoryPoint,
        limit: Duration,
    ) -> AppliedCount {
        let deadline = tokio::time::Instant::now() + limit;
        let mut reports = self.state.reports.subscribe();
        loop {
            let count = self.count_applied(source, change).await;
            let now = tokio::time::Instant::now();
            if count.is_complete() || now >= deadline {
                return count;
            }
            let again = deadline.min(now + CHECK_EVERY);
            // Both outcomes mean the same: look again. The sender lives as long as `self`.
            drop(tokio::time::timeout_at(again, reports.changed()).await);
        }
    }

    /// A node has the change if its last one is this change. If its last one has a higher revision, it has the
    /// change only if the database has both: after a restore the same revision may be another change.
    async fn count_applied<S: PushSource>(&self, source: &S, change: HistoryPoint) -> AppliedCount {
        let live = self.state.nodes.lock().applied(Instant::now());
        let is_it = |at: &HistoryPoint| {
            change == HistoryPoint::START || (at.change.is_some() && *at == change)
        };
        let mut further: HashSet<HistoryPoint> = live
            .iter()
            .filter(|at| at.revision >= change.revision && !is_it(at))
            .copied()
            .collect();
        if !further.is_empty() {
            let revisions: Vec<_> = further.iter().map(|at| at.revision).collect();
            let revisions = [&revisions[..], &[change.revision]].concat();
            // If the database does not answer, these nodes do not count.
            let known = source.changes_at(&revisions).await.unwrap_or_default();
            let is_there = change.change.is_none() || known.contains(&change);
            further.retain(|at| is_there && known.contains(at));
        }
        let has = |at: &&HistoryPoint| is_it(at) || further.contains(*at);
        AppliedCount {
            nodes: count(live.iter().filter(has)),
            of: count(live.iter()),
        }
    }

    fn wake_waiting(&self) {
        self.state
            .reports
            .send_modify(|count| *count = count.wrapping_add(1));
    }
}

fn count<'a>(nodes: impl Iterator<Item = &'a HistoryPoint>) -> u32 {
    u32::try_from(nodes.count()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Memory, head, point};

    const LONG: Duration = Duration::from_secs(60);
    const SHORT: Duration = Duration::from_millis(10);

    fn report(node: u64, number: u64, applied: HistoryPoint) -> ConfigReport {
        ConfigReport {
            node: NodeId(node),
            incarnation: Incarnation(1),
            number: Some(number),
            timeline: None,
            revision: applied.revision,
            change: applied.change,
            problem: None,
            level_max: None,
        }
    }

    #[tokio::test]
    async fn waiting_ends_when_the_last_node_has_applied_it() {
        let (hub, memory) = (Hub::new(head(5)), Memory::new(&[4, 5]));
        hub.take_report(report(1, 1, point(5)));
        hub.take_report(report(2, 1, point(4)));
        let waiting = hub.wait_applied(&memory, point(5), LONG);
        let (count, ()) = tokio::join!(waiting, async { hub.take_report(report(2, 2, point(5))) });
        assert_eq!(count, AppliedCount { nodes: 2, of: 2 });
    }

    #[tokio::test]
    async fn waiting_ends_at_its_limit_and_says_how_many() {
        let (hub, memory) = (Hub::new(head(5)), Memory::new(&[4, 5]));
        hub.take_report(report(1, 1, point(4)));
        let count = hub.wait_applied(&memory, point(5), SHORT).await;
        assert_eq!(count, AppliedCount { nodes: 0, of: 1 });
    }

    #[tokio::test]
    async fn without_nodes_there_is_nothing_to_wait_for() {
        let (hub, memory) = (Hub::new(head(5)), Memory::new(&[]));
        let count = hub.wait_applied(&memory, point(5), LONG).await;
        assert_eq!(count, AppliedCount { nodes: 0, of: 0 });
    }

    #[tokio::test]
    async fn a_node_that_is_further_has_it_only_in_the_same_history() {
        let restored = HistoryPoint {
            revision: Revision(5),
            change: point(99).change,
        };
        for (kept, applied, change, nodes) in [
            (&[5, 6][..], point(6), point(5), 1),
            // The node went further in a history that was lost.
            (&[5], point(6), point(5), 0),
            (&[5, 6], point(6), restored, 0),
            (
                &[6],
                restored,
                HistoryPoint {
                    change: None,
                    ..restored
                },
                0,
            ),
            (
                &[5, 6],
                point(6),
                HistoryPoint {
                    change: None,
                    ..restored
                },
                1,
            ),
        ] {
            let hub = Hub::new(head(5));
            hub.take_report(report(1, 1, applied));
            let memory = Memory::new(kept);
            let count = hub.wait_applied(&memory, change, SHORT).await;
            assert_eq!(count, AppliedCount { nodes, of: 1 }, "{kept:?} {change:?}");
        }
    }

    #[tokio::test]
    async fn without_the_database_only_the_change_itself_counts() {
        let (hub, memory) = (Hub::new(head(5)), Memory::new(&[5, 6]));
        memory.hush();
        hub.take_report(report(1, 1, point(5)));
        hub.take_report(report(2, 1, point(6)));
        let count = hub.wait_applied(&memory, point(5), SHORT).await;
        assert_eq!(count, AppliedCount { nodes: 1, of: 2 });
    }

    #[test]
    fn a_change_is_timed_once_when_the_last_live_node_has_it() {
        let hub = Hub::new(head(4));
        // No node is live, so nothing waits for this one.
        hub.note_commit(point(5));
        hub.take_report(report(1, 1, point(5)));
        hub.take_report(report(2, 1, point(5)));
        (6..=8).for_each(|revision| hub.note_commit(point(revision)));
        let timed = [(1, 8), (2, 7), (2, 7), (2, 8)].map(|(node, revision)| {
            hub.take_report(report(node, revision, point(revision)));
            hub.take_propagation_times().len()
        });
        assert_eq!(timed, [0, 2, 0, 1]);
    }

    #[tokio::test]
    async fn progress_is_saved_at_once_and_a_mere_sign_of_life_is_not() {
        let hub = Hub::new(head(5));
        let is_urgent = async || {
            tokio::time::timeout(Duration::ZERO, hub.unsaved_progress())
                .await
                .is_ok()
        };
        for (number, revision, expected) in [(1, 4, true), (2, 4, false), (3, 5, true)] {
            hub.take_report(report(1, number, point(revision)));
            assert_eq!(is_urgent().await, expected, "report {number}");
        }
        for (node, incarnation, expected) in [(1, 1, false), (1, 2, true), (2, 1, true)] {
            hub.note_streamed(NodeId(node), Incarnation(incarnation));
            assert_eq!(is_urgent().await, expected, "{node} {incarnation}");
        }
    }

    #[test]
    fn only_what_this_process_heard_is_its_to_save() {
        let hub = Hub::new(head(5));
        hub.take_report(report(1, 1, point(5)));
        let other = (NodeId(2), Incarnation(1));
        hub.take_from_other_process(other, Some(report(2, 1, point(5))), Instant::now());
        let saved: Vec<_> = hub.take_unsaved().iter().map(|view| view.node).collect();
        assert_eq!(saved, [NodeId(1)]);
        assert_eq!(hub.take_unsaved(), []);
    }

    #[test]
    fn a_head_that_was_read_late_changes_nothing_but_a_lost_history_does() {
        let hub = Hub::new(head(5));
        let before = hub.head();
        hub.note_commit(point(7));
        assert!(
            !hub.update_head(&before, head(6)),
            "it was read before the commit"
        );
        assert_eq!(hub.head().newest, point(7));
        let before = hub.head();
        assert!(
            hub.update_head(&before, head(6)),
            "7 was committed, and is gone"
        );
        assert_eq!(hub.head(), head(6));
        let mut other = head(6);
        other.newest.change = point(99).change;
        assert!(hub.update_head(&head(6), other), "6 is another change now");
        assert!(!hub.update_head(&other, head(8)));
    }
}
