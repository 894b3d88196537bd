//! The nodes that a seed chooses: their roles, and when they join and leave.

use std::time::Duration;

use tessera_shard::{NODES_PER_SLICE, Role};
use tessera_tenancy::NodeId;

use crate::rng::Rng;

/// How many of 100 seeds have each size. Large clusters are rare, because each node adds ranges, and so CPU time.
const SIZES: [(u64, Size); 11] = [
    (30, Size::new(1, 0, 0)),
    (51, Size::new(3, 0, 0)),
    (3, Size::new(1, 2, 0)),
    (4, Size::new(3, 1, 0)),
    (2, Size::new(3, 1, 1)),
    (3, Size::new(4, 0, 1)),
    (2, Size::new(4, 1, 0)),
    (1, Size::new(3, 4, 0)),
    (1, Size::new(5, 2, 1)),
    (2, Size::new(7, 0, 0)),
    (1, Size::new(7, 0, 2)),
];
/// Nodes join within this time from the first fault on, and leave within the same time after that.
const CHANGES_WITHIN_MS: u64 = 1_500;

/// How many nodes a cluster has, gains and loses.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Size {
    initial: u64,
    joining: u64,
    leaving: u64,
}

/// All nodes of a run, numbered from 1.
#[derive(Debug, Clone)]
pub(crate) struct Topology(pub(crate) Vec<NodePlan>);

/// One node. Its times count from the moment when faults begin.
#[derive(Debug, Clone)]
pub(crate) struct NodePlan {
    pub(crate) id: NodeId,
    pub(crate) roles: Vec<Role>,
    /// Unlike a real one it keeps its id, so its restarts are also those of a node
    /// that has lost its lease and goes on.
    pub(crate) is_ephemeral: bool,
    /// It has only the first tenant.
    pub(crate) is_dedicated: bool,
    /// `None`: it is a member from the start.
    pub(crate) joins_after: Option<Duration>,
    /// `None`: it stays.
    pub(crate) leaves_after: Option<Duration>,
    /// When it reassigns the slots of the tenants to a peer, or takes them back.
    pub(crate) reassigns_after: Vec<Duration>,
}

impl Size {
    pub(crate) const fn new(initial: u64, joining: u64, leaving: u64) -> Self {
        Self {
            initial,
            joining,
            leaving,
        }
    }

    pub(crate) fn choose(rng: &mut Rng) -> Self {
        let sizes = SIZES.iter();
        let weighted = sizes.flat_map(|(seeds, size)| (0..*seeds).map(move |_| *size));
        rng.pick(&weighted.collect::<Vec<_>>())
    }
}

impl Topology {
    /// So many nodes with all roles, none of which joins or leaves.
    pub(crate) fn fixed(nodes: u64) -> Self {
        let node = |id| NodePlan {
            id: NodeId(id),
            roles: Role::ALL.to_vec(),
            is_ephemeral: false,
            is_dedicated: false,
            joins_after: None,
            leaves_after: None,
            reassigns_after: Vec::new(),
        };
        Self((1..=nodes).map(node).collect())
    }

    pub(crate) fn choose(size: Size, rng: &mut Rng) -> Self {
        let Self(mut nodes) = Self::fixed(size.initial + size.joining);
        let first_leaving = rng.below(size.initial);
        for (at, node) in (0..).zip(&mut nodes) {
            if at >= size.initial {
                node.joins_after = Some(rng.millis(0, CHANGES_WITHIN_MS));
            } else if (at + first_leaving) % size.initial < size.leaving {
                node.leaves_after = Some(rng.millis(CHANGES_WITHIN_MS + 1, 2 * CHANGES_WITHIN_MS));
            }
        }
        let mut topology = Self(nodes);
        if rng.chance(600) {
            topology.drop_roles(rng);
        }
        topology
    }

    /// Takes roles from nodes at random, as long as enough others have them at the start and at the end.
    fn drop_roles(&mut self, rng: &mut Rng) {
        for _ in 0..self.0.len() * Role::ALL.len() {
            let (at, role) = (rng.index(self.0.len()), rng.pick(&Role::ALL));
            let needed = match role {
                Role::Devices => 2,
                Role::Dist | Role::Inbox | Role::Retain => NODES_PER_SLICE,
            };
            let others = self.0.iter().filter(|other| other.id != self.0[at].id);
            let others = others.filter(|other| other.roles.contains(&role));
            let initial = others.clone().filter(|other| other.joins_after.is_none());
            let staying = others.filter(|other| other.leaves_after.is_none());
            if initial.count().min(staying.count()) >= needed && self.0[at].roles.len() > 1 {
                self.0[at].roles.retain(|kept| *kept != role);
            }
        }
    }

    /// Makes the last two nodes serve the devices. The others only store, and each reassigns slots once or twice.
    pub(crate) fn separate_stores(&mut self, rng: &mut Rng) {
        let for_stores = self.0.len() - 2;
        for (at, node) in self.0.iter_mut().enumerate() {
            if at < for_stores {
                node.roles = Role::STORES.to_vec();
                let times = 0..rng.between(1, 2);
                node.reassigns_after = times
                    .map(|_| rng.millis(0, 4 * CHANGES_WITHIN_MS))
                    .collect();
            } else {
                node.roles = vec![Role::Devices];
            }
        }
    }

    /// Adds one or two ephemeral nodes. The first is there from the start, and may leave. The second may join later.
    pub(crate) fn add_ephemeral(&mut self, rng: &mut Rng) {
        for is_second in [false, true] {
            if is_second && rng.chance(400) {
                return;
            }
            let changes_after = rng.chance(250).then(|| rng.millis(1, CHANGES_WITHIN_MS));
            self.0.push(NodePlan {
                id: NodeId(self.0.len() as u64 + 1),
                roles: vec![Role::Devices],
                is_ephemeral: true,
                is_dedicated: false,
                joins_after: changes_after.filter(|_| is_second),
                leaves_after: changes_after.filter(|_| !is_second),
                reassigns_after: Vec::new(),
            });
        }
    }

    /// Lets up to three nodes join that are dedicated to the first tenant. In some runs they all leave again.
    pub(crate) fn add_dedicated(&mut self, rng: &mut Rng) {
        let leave = rng.chance(400);
        for _ in 0..rng.pick(&[1, 3, 3]) {
            self.0.push(NodePlan {
                id: NodeId(self.0.len() as u64 + 1),
                roles: Role::ALL.to_vec(),
                is_ephemeral: false,
                is_dedicated: true,
                joins_after: Some(rng.millis(0, CHANGES_WITHIN_MS)),
                leaves_after: leave
                    .then(|| rng.millis(3 * CHANGES_WITHIN_MS, 5 * CHANGES_WITHIN_MS)),
                reassigns_after: Vec::new(),
            });
        }
    }

    /// The members at the start.
    pub(crate) fn initial(&self) -> impl Iterator<Item = &NodePlan> {
        self.0.iter().filter(|node| node.joins_after.is_none())
    }

    /// Whether a node joins, leaves or reassigns slots.
    pub(crate) fn changes(&self) -> bool {
        let mut nodes = self.0.iter();
        nodes.any(|node| {
            node.joins_after.or(node.leaves_after).is_some() || !node.reassigns_after.is_empty()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_store_has_three_voters_at_the_end_and_some_nodes_lack_roles() {
        let mut has_node_without_data = false;
        for seed in 0..1_000 {
            let rng = &mut Rng::of_part(seed, 0);
            let Topology(nodes) = Topology::choose(Size::choose(rng), rng);
            for role in [Role::Dist, Role::Inbox, Role::Retain] {
                let staying = nodes.iter().filter(|node| node.leaves_after.is_none());
                let voters = staying.filter(|node| node.roles.contains(&role)).count();
                assert!(voters >= nodes.len().min(NODES_PER_SLICE), "{nodes:?}");
            }
            has_node_without_data |= nodes.iter().any(|node| node.roles == [Role::Devices]);
        }
        assert!(has_node_without_data);
    }
}
