//! Applies reassignments: the exceptions from the ranking by which ranges follow their load and size.
//!
//! The first three nodes of a ranking are the **owners** of a slot. Each may name a **substitute**, which then has the slot in
//! its place. Only the owner writes that, so the members need no agreement, and there are no chains.

use std::collections::{BTreeMap, BTreeSet};

use tessera_tenancy::NodeId;

use super::{Layout, NODES_PER_SLICE, NodePlacement, Rankings, Role};
use crate::range::slots::Slot;

impl Layout {
    /// How many slots have a substitute.
    pub fn reassigned_slots(&self) -> usize {
        self.reassigned.len()
    }

    /// The node that has a slot for one of its owners: the substitute, or the owner itself. `None`: it is no owner.
    pub(crate) fn holder(&self, owner: NodeId, slot: Slot) -> Option<NodeId> {
        let owns = |role: &Role| first_three(self.slice_ranking(*role, slot)).contains(&owner);
        let substitute = || {
            self.substitute(owner, slot)
                .filter(|_| self.reassigned.contains_key(&slot))
        };
        let is_owner = Role::STORES.iter().any(owns);
        is_owner.then(|| substitute().unwrap_or(owner))
    }

    /// Whether an owner can take a slot from its present holder, and give it to a node that does not have it.
    pub(crate) fn can_reassign(&self, owner: NodeId, slot: Slot, to: &NodePlacement) -> bool {
        let substitute = |node| match node == owner {
            true => Some(to.node),
            false => self.substitute(node, slot),
        };
        let frees_holder = |(holder, rankings): (NodeId, Rankings)| {
            rankings
                .iter()
                .all(|ranking| !first_three(ranking).contains(&holder))
        };
        let holder = self.holder(owner, slot);
        !self.should_have(to, slot)
            && holder
                .zip(self.rankings_with(slot, substitute))
                .is_some_and(frees_holder)
    }

    /// The rankings of the slots that have a substitute.
    pub(super) fn rank_reassigned(&self) -> BTreeMap<Slot, Rankings> {
        let owners = || {
            self.placements
                .iter()
                .filter(|one| !one.reassignments.is_empty())
        };
        let is_named =
            |slot: &Slot| owners().any(|one| one.reassignments.substitute(*slot).is_some());
        let reassign = |slot: Slot| {
            let rankings = self.rankings_with(slot, |owner| self.substitute(owner, slot))?;
            let differs = |role: &Role| rankings[*role as usize] != self.slice_ranking(*role, slot);
            Role::ALL.iter().any(differs).then_some((slot, rankings))
        };
        Slot::all().filter(is_named).filter_map(reassign).collect()
    }

    /// The substitute that an owner has named, while the two are peers.
    fn substitute(&self, owner: NodeId, slot: Slot) -> Option<NodeId> {
        let owner = self.placement(owner)?;
        let to = self.placement(owner.reassignments.substitute(slot)?)?;
        owner.is_peer_of(to).then_some(to.node)
    }

    /// The rankings of a slot with these substitutes first. `None`: a role would have fewer nodes or fewer zones, so no
    /// substitute of this slot counts.
    fn rankings_with(
        &self,
        slot: Slot,
        substitute: impl Fn(NodeId) -> Option<NodeId>,
    ) -> Option<Rankings> {
        let mut rankings = Rankings::default();
        for role in Role::ALL {
            let ranking = self.slice_ranking(role, slot);
            let owners = first_three(ranking);
            let holders = owners
                .iter()
                .map(|owner| substitute(*owner).unwrap_or(*owner));
            let holders = Vec::from_iter(holders);
            if BTreeSet::from_iter(&holders).len() < owners.len()
                || self.count_zones(&holders) < self.count_zones(owners)
            {
                return None;
            }
            let others = ranking.iter().filter(|node| !holders.contains(node));
            rankings[role as usize] = holders.iter().chain(others).copied().collect();
        }
        Some(rankings)
    }

    fn count_zones(&self, nodes: &[NodeId]) -> usize {
        let placements = nodes.iter().filter_map(|node| self.placement(*node));
        let zones = placements.map(|one| one.zone.as_ref().ok_or(one.node));
        zones.collect::<BTreeSet<_>>().len()
    }
}

pub(super) fn first_three(ranking: &[NodeId]) -> &[NodeId] {
    ranking.get(..NODES_PER_SLICE).unwrap_or(ranking)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::layout::{PlacementState, Reassignments};

    const SLOT: Slot = Slot(70);

    /// Six nodes for stores in three zones, and one for devices.
    fn placements() -> Vec<NodePlacement> {
        let for_stores = (0..6).map(|node| NodePlacement {
            roles: Role::STORES.to_vec(),
            zone: Some((node % 3).to_string().parse().unwrap()),
            ..NodePlacement::active(NodeId(node))
        });
        let for_devices = NodePlacement {
            roles: vec![Role::Devices],
            ..NodePlacement::active(NodeId(6))
        };
        for_stores.chain([for_devices]).collect()
    }

    fn holders(placements: &[NodePlacement]) -> Vec<NodeId> {
        let layout = Layout::new(placements.to_vec());
        layout.choose_among(Role::Inbox, SLOT.into(), |_| true)
    }

    fn reassign(placements: &mut [NodePlacement], owner: NodeId, to: NodeId) {
        let reassignments = Reassignments::from_fn(|slot| (slot == SLOT).then_some(to));
        placements[usize::try_from(owner.0).unwrap()].reassignments = reassignments.unwrap();
    }

    fn other_in_zone(node: NodeId) -> NodeId {
        NodeId((node.0 + 3) % 6)
    }

    #[test]
    fn a_substitute_takes_the_place_of_its_owner_in_one_slot() {
        let mut placements = placements();
        let before = Layout::new(placements.clone());
        let mut expected = holders(&placements);
        let (owner, to) = (expected[1], other_in_zone(expected[1]));
        reassign(&mut placements, owner, to);
        expected[1] = to;
        assert_eq!(holders(&placements), expected);

        let after = Layout::new(placements);
        assert_eq!(after.holder(owner, SLOT), Some(to));
        assert_eq!(after.holder(to, SLOT), None);
        for slot in Slot::all() {
            for one in after.placements() {
                let has_changed = after.should_have(one, slot) != before.should_have(one, slot);
                assert_eq!(has_changed, slot == SLOT && [owner, to].contains(&one.node));
            }
        }
        let boundary = |first, last| after.boundary_within((first..=last).map(Slot).collect());
        assert_eq!(
            [boundary(64, 70), boundary(70, 95), boundary(71, 95)],
            [Some(Slot(70)), Some(Slot(71)), None]
        );
    }

    #[test]
    fn a_substitute_does_not_count_if_it_is_no_peer_or_would_cost_a_copy_or_a_zone() {
        let owners = holders(&placements());
        let with = |to: NodeId, change: fn(&mut NodePlacement)| {
            let mut placements = placements();
            let at = usize::try_from(to.0).unwrap();
            placements.get_mut(at).into_iter().for_each(change);
            let owner = holders(&placements)[0];
            reassign(&mut placements, owner, to);
            Layout::new(placements).reassigned_slots()
        };
        let peer = other_in_zone(owners[0]);
        assert_eq!(with(peer, |_| {}), 1);
        assert_eq!(with(peer, |to| to.state = PlacementState::Leaving), 0);
        assert_eq!(with(peer, |to| to.roles.clear()), 0);
        for to in [owners[1], other_in_zone(owners[1]), NodeId(6), NodeId(99)] {
            assert_eq!(with(to, |_| {}), 0, "{to}");
        }
    }
}
