//! What each node knows about the members of its cluster. It stands in for the crate `cluster`, which needs real sockets.
//!
//! As there, each node has its own list, and lists spread between nodes that reach each other. A node counts as
//! reachable if it answers directly or through a third node. So nodes disagree for a moment after each change, and for as
//! long as they are cut off.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_shard::{NodePlacement, PlacementGroups, PlacementState};
use tessera_tenancy::{ClusterLevel, NodeId};
use tokio::time::Instant;

use crate::contract::Tenant;
use crate::service::tenants;
use crate::service::topology::{NodePlan, Topology};

/// A node that has not answered for this time is unreachable.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(3);

/// The lists of all nodes that have joined and were not removed.
#[derive(Debug)]
pub(crate) struct Members(Mutex<BTreeMap<NodeId, List>>);

/// One node's list. It outlives the node's processes.
#[derive(Debug, Clone)]
struct List {
    records: BTreeMap<NodeId, Record>,
    level: ClusterLevel,
    is_running: bool,
}

#[derive(Debug, Clone)]
struct Record {
    /// Of two records of a node, the one with more changes is newer.
    changes: u64,
    placement: NodePlacement,
    /// When the owner of the list last reached this node.
    reached_at: Instant,
}

impl Members {
    pub(crate) fn new(topology: &Topology, level: ClusterLevel) -> Self {
        let records = topology.initial().map(|node| (node.id, Record::new(node)));
        let list = List {
            records: records.collect(),
            level,
            is_running: false,
        };
        let lists = topology.initial().map(|node| (node.id, list.clone()));
        Self(Mutex::new(lists.collect()))
    }

    /// Whether the node has joined, and was not removed.
    pub(crate) fn has(&self, node: NodeId) -> bool {
        self.0.lock().contains_key(&node)
    }

    /// The permanent members that were not removed, as far as a node has heard.
    pub(crate) fn present(&self, node: NodeId) -> Vec<NodeId> {
        let lists = self.0.lock();
        let records = lists.get(&node).into_iter().flat_map(|list| &list.records);
        let present = records.filter(|(_, Record { placement, .. })| {
            placement.state != PlacementState::Removed && !placement.is_ephemeral
        });
        present.map(|(member, _)| *member).collect()
    }

    /// The first member admits a new node, and gives it its list.
    pub(crate) fn join(&self, node: &NodePlan) {
        let mut lists = self.0.lock();
        let Some(admitting) = lists.values_mut().next() else {
            return;
        };
        admitting.records.insert(node.id, Record::new(node));
        let list = List {
            is_running: false,
            ..admitting.clone()
        };
        lists.insert(node.id, list);
    }

    /// All members learn that a node never comes back.
    pub(crate) fn remove(&self, node: NodeId) {
        let mut lists = self.0.lock();
        lists.remove(&node);
        let known = lists.values_mut();
        for record in known.filter_map(|list| list.records.get_mut(&node)) {
            record.changes = u64::MAX;
            record.placement.state = PlacementState::Removed;
            record.placement.roles.clear();
        }
    }

    /// Raises the level on the first member, from which it spreads.
    pub(crate) fn raise_level(&self, level: ClusterLevel) {
        if let Some(list) = self.0.lock().values_mut().next() {
            list.level = list.level.max(level);
        }
    }

    /// The level of the cluster, as far as a node has heard.
    pub(crate) fn level(&self, node: NodeId) -> ClusterLevel {
        let lists = self.0.lock();
        lists
            .get(&node)
            .map_or(ClusterLevel::FLOOR, |list| list.level)
    }

    /// A process of the node begins.
    pub(crate) fn start(&self, node: NodeId) {
        self.change(node, |own| own.ready = PlacementGroups::NONE);
        if let Some(list) = self.0.lock().get_mut(&node) {
            list.is_running = true;
        }
    }

    /// The process of the node has ended.
    pub(crate) fn stop(&self, node: NodeId) {
        if let Some(list) = self.0.lock().get_mut(&node) {
            list.is_running = false;
        }
    }

    /// Changes what a node says about itself.
    pub(crate) fn change(&self, node: NodeId, change: impl FnOnce(&mut NodePlacement)) {
        let mut lists = self.0.lock();
        if let Some(own) = lists
            .get_mut(&node)
            .and_then(|list| list.records.get_mut(&node))
        {
            change(&mut own.placement);
            own.changes += 1;
        }
    }

    /// Lets a node take over what its neighbours know. Returns the members as it sees them then. `is_linked`: whether
    /// messages pass between two nodes in both directions.
    pub(crate) fn gossip(
        &self,
        node: NodeId,
        is_linked: impl Fn(NodeId, NodeId) -> bool,
    ) -> Vec<NodePlacement> {
        let mut lists = self.0.lock();
        let Some(mut own) = lists.remove(&node) else {
            return Vec::new();
        };
        let running = || lists.iter().filter(|(_, list)| list.is_running);
        let neighbours = || running().filter(|(other, _)| is_linked(node, **other));
        for (_, list) in neighbours() {
            own.merge(list);
        }
        let answers = |other: NodeId| {
            running().any(|(id, _)| *id == other)
                && neighbours().any(|(id, _)| *id == other || is_linked(*id, other))
        };
        let placements = own.records.iter_mut().map(|(other, record)| {
            if *other == node || answers(*other) {
                record.reached_at = Instant::now();
            }
            NodePlacement {
                is_reachable: record.reached_at.elapsed() < UNREACHABLE_AFTER,
                ..record.placement.clone()
            }
        });
        let placements = placements.collect();
        lists.insert(node, own);
        placements
    }
}

impl List {
    fn merge(&mut self, other: &Self) {
        self.level = self.level.max(other.level);
        for (node, theirs) in &other.records {
            let ours = self.records.entry(*node).or_insert_with(|| theirs.clone());
            if theirs.changes > ours.changes {
                ours.changes = theirs.changes;
                ours.placement.clone_from(&theirs.placement);
            }
        }
    }
}

impl Record {
    fn new(node: &NodePlan) -> Self {
        Self {
            changes: 0,
            placement: NodePlacement {
                roles: node.roles.clone(),
                is_ephemeral: node.is_ephemeral,
                dedicated_to: node.is_dedicated.then(|| tenants::id(Tenant(1))),
                ready: PlacementGroups::NONE,
                ..NodePlacement::active(node.id)
            },
            reached_at: Instant::now(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn news_and_answers_pass_through_a_third_node_and_end_without_it() {
        let members = Members::new(&Topology::fixed(3), ClusterLevel::LATEST);
        let [first, second, third] = [1, 2, 3].map(NodeId);
        for node in [first, second, third] {
            members.start(node);
        }
        let is_linked = |a, b| a == third || b == third;
        members.change(second, |own| own.ready = PlacementGroups::ALL);
        tokio::time::advance(UNREACHABLE_AFTER).await;
        members.gossip(third, is_linked);
        let seen = members.gossip(first, is_linked).remove(1);
        assert_eq!(
            (seen.ready, seen.is_reachable),
            (PlacementGroups::ALL, true)
        );
        members.stop(third);
        tokio::time::advance(UNREACHABLE_AFTER).await;
        assert!(!members.gossip(first, is_linked)[1].is_reachable);
    }
}
