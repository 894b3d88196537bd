//! What each node has applied, according to its last report.

use std::collections::{BTreeSet, HashMap};
use std::time::{Duration, Instant};

use tessera_tenancy::{ConfigReport, HistoryPoint, Incarnation, NodeId};

/// How long a node counts as live after its last sign of life.
pub const LIVE_FOR: Duration = Duration::from_secs(10);
/// A node checks in once a second. After this time without a check-in, its open stream is no sign of life.
pub const CHECK_IN_OVERDUE_AFTER: Duration = Duration::from_secs(3);
/// Nodes that are kept. If there are more, the one with the oldest sign of life is dropped.
pub const NODES_MAX: usize = 10_000;
/// A node that the database does not have is kept for this long after its last sign of life. It may not be saved yet, or
/// the database was restored.
const UNSTORED_KEPT_FOR: Duration = Duration::from_hours(1);

/// What is known of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeView {
    /// Which one.
    pub node: NodeId,
    /// Which start of its process.
    pub incarnation: Incarnation,
    /// Its last report.
    pub report: Option<ConfigReport>,
    /// When it last gave a sign of life.
    pub last_seen_at: Instant,
}

/// How many live nodes applied a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AppliedCount {
    /// Live nodes that applied it.
    pub nodes: u32,
    /// Live nodes.
    pub of: u32,
}

impl AppliedCount {
    /// Whether every live node applied it.
    pub const fn is_complete(self) -> bool {
        self.nodes == self.of
    }
}

/// Every node that gave a sign of life.
#[derive(Debug, Default)]
pub struct KnownNodes {
    nodes: HashMap<NodeId, NodeView>,
    /// They were removed, or belong to another cluster. Nothing waits for them, even if they are live.
    gone: BTreeSet<NodeId>,
    /// When the read of `gone` began.
    gone_read_at: Option<Instant>,
    /// The processes that have checked in, but not within [`CHECK_IN_OVERDUE_AFTER`].
    overdue: BTreeSet<(NodeId, Incarnation)>,
}

impl KnownNodes {
    /// A node gave a sign of life at `last_seen_at`. One from before its last restart is ignored. After a restart a
    /// node still has what it applied before, since that is on its disk.
    pub fn note_alive(&mut self, node: NodeId, incarnation: Incarnation, last_seen_at: Instant) {
        if let Some(view) = self.view(node, incarnation, last_seen_at) {
            view.incarnation = incarnation;
            view.last_seen_at = view.last_seen_at.max(last_seen_at);
        }
    }

    /// A node's stream has taken a line. That is no sign of life while its check-in is overdue: the buffers of a connection take
    /// lines for minutes after the node has frozen or lost its power.
    pub fn note_streamed(&mut self, node: NodeId, incarnation: Incarnation, now: Instant) {
        if !self.overdue.contains(&(node, incarnation)) {
            self.note_alive(node, incarnation, now);
        }
    }

    /// Takes the processes whose check-ins are overdue.
    pub fn set_overdue(&mut self, overdue: BTreeSet<(NodeId, Incarnation)>) {
        self.overdue = overdue;
    }

    /// Takes a report that came at `last_seen_at`, unless a later one is known: reports may arrive in another order.
    pub fn take_report(&mut self, report: ConfigReport, last_seen_at: Instant) {
        let (node, incarnation) = (report.node, report.incarnation);
        self.note_alive(node, incarnation, last_seen_at);
        let Some(view) = self.nodes.get_mut(&node) else {
            return;
        };
        let order = |report: &ConfigReport| (report.incarnation, report.number);
        if view.report.as_ref().map(order) <= Some(order(&report)) {
            view.report = Some(report);
        }
    }

    /// Takes the nodes that are gone, unless a read that began later has told them already.
    pub fn set_gone(&mut self, gone: BTreeSet<NodeId>, read_at: Instant) {
        if self.gone_read_at <= Some(read_at) {
            (self.gone, self.gone_read_at) = (gone, Some(read_at));
        }
    }

    /// Drops the nodes that the database has forgotten. It has those in `stored`.
    pub fn keep_stored(&mut self, stored: &BTreeSet<NodeId>, now: Instant) {
        self.nodes.retain(|node, view| {
            stored.contains(node)
                || now.saturating_duration_since(view.last_seen_at) < UNSTORED_KEPT_FOR
        });
    }

    /// Whether a node was removed, or belongs to another cluster.
    pub fn is_gone(&self, node: NodeId) -> bool {
        self.gone.contains(&node)
    }

    /// What each node that is live at `now`, and not gone, has applied.
    pub fn applied(&self, now: Instant) -> Vec<HistoryPoint> {
        let live = self
            .nodes
            .values()
            .filter(|view| view.is_live(now) && !self.is_gone(view.node));
        live.map(|view| {
            let report = view.report.as_ref();
            report.map_or(HistoryPoint::START, ConfigReport::point)
        })
        .collect()
    }

    /// The start of a node's process and what it has applied, if the node is live at `now`.
    pub fn progress(
        &self,
        node: NodeId,
        now: Instant,
    ) -> Option<(Incarnation, Option<HistoryPoint>)> {
        let view = self.nodes.get(&node).filter(|view| view.is_live(now))?;
        Some((
            view.incarnation,
            view.report.as_ref().map(ConfigReport::point),
        ))
    }

    /// Every node, by id.
    pub fn nodes(&self) -> Vec<NodeView> {
        let mut nodes: Vec<_> = self.nodes.values().cloned().collect();
        nodes.sort_by_key(|view| view.node);
        nodes
    }

    /// What is known of a node; `None` if it has restarted since.
    fn view(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        last_seen_at: Instant,
    ) -> Option<&mut NodeView> {
        if self.nodes.len() >= NODES_MAX && !self.nodes.contains_key(&node) {
            self.drop_oldest();
        }
        let view = self.nodes.entry(node).or_insert(NodeView {
            node,
            incarnation,
            report: None,
            last_seen_at,
        });
        (incarnation >= view.incarnation).then_some(view)
    }

    fn drop_oldest(&mut self) {
        let oldest = self
            .nodes
            .values()
            .min_by_key(|view| view.last_seen_at)
            .map(|view| view.node);
        if let Some(node) = oldest {
            self.nodes.remove(&node);
        }
    }
}

impl NodeView {
    /// Whether it gave a sign of life within [`LIVE_FOR`].
    pub fn is_live(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.last_seen_at) < LIVE_FOR
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::{ChangeId, Revision};

    fn point(revision: u64) -> HistoryPoint {
        HistoryPoint {
            revision: Revision(revision),
            change: Some(ChangeId::from_bytes([7; 16])),
        }
    }

    fn report(node: u64, incarnation: u64, number: u64, revision: u64) -> ConfigReport {
        ConfigReport {
            node: NodeId(node),
            incarnation: Incarnation(incarnation),
            number: Some(number),
            timeline: None,
            revision: Revision(revision),
            change: point(revision).change,
            problem: None,
            level_max: None,
        }
    }

    #[test]
    fn live_nodes_count_with_what_they_applied() {
        let (mut nodes, now) = (KnownNodes::default(), Instant::now());
        nodes.take_report(report(1, 1, 1, 7), now);
        nodes.note_alive(NodeId(2), Incarnation(1), now);
        let mut applied = nodes.applied(now);
        applied.sort_by_key(|at| at.revision);
        assert_eq!(applied, [HistoryPoint::START, point(7)]);
        assert_eq!(nodes.applied(now + LIVE_FOR), [], "nobody lives any more");
    }

    #[test]
    fn a_node_that_the_database_lacks_is_dropped_after_a_long_silence() {
        let (mut nodes, start) = (KnownNodes::default(), Instant::now());
        let now = start + UNSTORED_KEPT_FOR;
        for (node, last_seen_at) in [(1, start), (2, start), (3, start + LIVE_FOR)] {
            nodes.note_alive(NodeId(node), Incarnation(1), last_seen_at);
        }
        nodes.keep_stored(&[NodeId(1)].into(), now);
        assert!(nodes.nodes().iter().map(|view| view.node.0).eq([1, 3]));
    }

    #[test]
    fn the_later_report_counts_also_when_it_names_an_older_revision() {
        let (mut nodes, now) = (KnownNodes::default(), Instant::now());
        for (next, expected) in [
            (report(1, 2, 1, 7), 7),
            (report(1, 2, 3, 4), 4),
            (report(1, 2, 2, 8), 4),
            (report(1, 1, 9, 9), 4),
            (report(1, 3, 1, 5), 5),
        ] {
            nodes.take_report(next, now);
            assert_eq!(nodes.applied(now), [point(expected)]);
        }
    }

    #[test]
    fn a_node_that_is_gone_does_not_count_whatever_an_earlier_read_says() {
        let (mut nodes, now) = (KnownNodes::default(), Instant::now());
        nodes.take_report(report(1, 1, 1, 7), now);
        nodes.take_report(report(2, 1, 1, 3), now);
        nodes.set_gone(BTreeSet::from([NodeId(2)]), now + Duration::from_millis(1));
        nodes.set_gone(BTreeSet::new(), now);
        assert_eq!(nodes.applied(now), [point(7)]);
    }

    #[test]
    fn an_open_stream_keeps_no_node_live_whose_check_in_is_overdue() {
        let (mut nodes, start) = (KnownNodes::default(), Instant::now());
        let (node, now) = (NodeId(1), start + LIVE_FOR);
        nodes.note_streamed(node, Incarnation(1), start);
        nodes.set_overdue([(node, Incarnation(1))].into());
        nodes.note_streamed(node, Incarnation(1), now);
        assert_eq!(nodes.applied(now), []);
        nodes.note_streamed(node, Incarnation(2), now);
        assert_eq!(nodes.applied(now).len(), 1, "it has restarted");
    }

    #[test]
    fn a_sign_of_life_forgets_nothing() {
        let (mut nodes, now) = (KnownNodes::default(), Instant::now());
        nodes.take_report(report(1, 1, 1, 7), now);
        nodes.note_alive(NodeId(1), Incarnation(2), now);
        assert_eq!(nodes.applied(now), [point(7)]);
        assert_eq!(nodes.nodes()[0].incarnation, Incarnation(2));
    }

    #[test]
    fn beyond_the_bound_the_most_silent_is_forgotten() {
        let (mut nodes, now) = (KnownNodes::default(), Instant::now());
        for node in 0..=u64::try_from(NODES_MAX).unwrap() {
            let last_seen_at = now + Duration::from_millis(node);
            nodes.note_alive(NodeId(node), Incarnation(1), last_seen_at);
        }
        assert_eq!(nodes.nodes().len(), NODES_MAX);
        assert_eq!(nodes.nodes()[0].node, NodeId(1));
    }
}
