//! Which node should lead each range of a store, so that none leads more than it must.
//!
//! Each store is balanced by itself, because the leaders of sessions do nearly all the work. A node knows only its own
//! ranges, so it takes every slice to have as many as the one that it asks about. Slices are only ever halved.

use std::collections::{BTreeMap, VecDeque};

use tessera_tenancy::NodeId;

use super::substitutes::first_three;
use super::{Layout, PlacementGroup, Role};

impl Layout {
    /// The node that should lead the range at `place` among the `ranges` of a slice that have the voters of `group`.
    pub(crate) fn leader_of(
        &self,
        role: Role,
        group: PlacementGroup,
        (place, ranges): (usize, usize),
    ) -> Option<NodeId> {
        let own_slice = self.slice_of(group.slot());
        let slices = self.rankings[role as usize].iter().enumerate();
        let mut voters = Vec::new();
        for (slice, ranking) in slices {
            let mut nodes = match slice == own_slice {
                true => self.chosen(role, group).to_vec(),
                false => first_three(ranking).to_vec(),
            };
            // So that the stores begin with different nodes.
            let first = (role as usize).checked_rem(nodes.len()).unwrap_or(0);
            nodes.rotate_left(first);
            voters.extend(std::iter::repeat_n(nodes, ranges));
        }
        let is_fit = |node| {
            self.placement(node)
                .is_some_and(|one| one.is_reachable && one.may_lead)
        };
        *choose_leaders(voters, is_fit).get(own_slice * ranges + place)?
    }
}

/// The leaders are first chosen among all nodes. So the ranges of the others stay while one is not fit.
fn choose_leaders(
    voters: Vec<Vec<NodeId>>,
    is_fit: impl Fn(NodeId) -> bool,
) -> Vec<Option<NodeId>> {
    let mut choice = Choice {
        led: voters
            .iter()
            .flatten()
            .map(|node| (*node, Vec::new()))
            .collect(),
        voters,
    };
    (0..choice.voters.len()).for_each(|range| choice.add(range));
    let unfit = choice.led.extract_if(.., |node, _| !is_fit(*node));
    for range in Vec::from_iter(unfit.flat_map(|(_, ranges)| ranges)) {
        choice.add(range);
    }
    let mut leaders = vec![None; choice.voters.len()];
    for (node, ranges) in choice.led {
        ranges
            .into_iter()
            .for_each(|range| leaders[range] = Some(node));
    }
    leaders
}

/// The leaders so far. Ranges are named by their positions.
struct Choice {
    voters: Vec<Vec<NodeId>>,
    /// Only these nodes may lead.
    led: BTreeMap<NodeId, Vec<usize>>,
}

/// The range that a node would take, and the node that leads it now.
type Taken = (usize, Option<NodeId>);

impl Choice {
    /// Gives a range to one of its voters. If these lead more than another node, ranges move along a chain to that one.
    fn add(&mut self, range: usize) {
        let (mut next, takes) = self.search(range);
        while let Some(node) = next
            && let Some(&(range, former)) = takes.get(&node)
        {
            self.led.entry(node).or_default().push(range);
            if let Some(led) = former.and_then(|former| self.led.get_mut(&former)) {
                led.retain(|one| *one != range);
            }
            next = former;
        }
    }

    /// The nearest of the nodes that lead the fewest ranges, among those that a chain reaches, and the chains.
    fn search(&self, range: usize) -> (Option<NodeId>, BTreeMap<NodeId, Taken>) {
        let fewest = self.led.values().map(Vec::len).min();
        let (mut takes, mut best) = (BTreeMap::new(), None);
        let mut offers = VecDeque::from([(range, None)]);
        while let Some(offer @ (range, _)) = offers.pop_front() {
            for node in &self.voters[range] {
                let Some(led) = self.led.get(node).filter(|_| !takes.contains_key(node)) else {
                    continue;
                };
                takes.insert(*node, offer);
                if Some(led.len()) == fewest {
                    return (Some(*node), takes);
                }
                if best.is_none_or(|(count, _)| led.len() < count) {
                    best = Some((led.len(), *node));
                }
                offers.extend(led.iter().map(|range| (*range, Some(*node))));
            }
        }
        (best.map(|(_, node)| node), takes)
    }
}
