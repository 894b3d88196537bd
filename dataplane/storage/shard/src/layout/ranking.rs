//! Orders the nodes for each slice, so that the first three are in different zones and each node gets its share.
//!
//! Without zones, the order is the one that every released version computes. It must stay so: nodes of different versions
//! work together.

use std::cmp::Reverse;

use tessera_tenancy::{NodeId, Zone};

use crate::range::mix;
use crate::range::slots::SLOTS;

/// How many nodes have each role for a slice. While fewer nodes can vote, only one does: two voters would both be needed
/// for every command.
pub const NODES_PER_SLICE: usize = 3;

/// A node that can take slices.
#[derive(Debug, Clone, Copy)]
pub(super) struct Candidate<'a> {
    pub(super) node: NodeId,
    /// `None`: it is a zone of its own.
    pub(super) zone: Option<&'a Zone>,
}

/// The zones of some candidates, which are named by their positions.
struct Zones {
    /// For each candidate, the first one of its zone.
    first_of: Vec<usize>,
    /// How many nodes of one zone a slice may have: one, if there are three zones or more.
    nodes_max: usize,
}

impl Zones {
    fn of(candidates: &[Candidate<'_>]) -> Self {
        let first = |(at, one): (usize, &Candidate<'_>)| {
            let is_in_its_zone =
                |other: &Candidate<'_>| one.zone.is_some() && other.zone == one.zone;
            candidates.iter().position(is_in_its_zone).unwrap_or(at)
        };
        let first_of: Vec<usize> = candidates.iter().enumerate().map(first).collect();
        let count = (0..first_of.len())
            .filter(|at| first_of[*at] == *at)
            .count();
        Self {
            first_of,
            nodes_max: NODES_PER_SLICE.div_ceil(count.max(1)),
        }
    }

    /// Whether a slice that has the `chosen` candidates can take another one.
    fn admit(&self, chosen: &[usize], another: usize) -> bool {
        let zone = self.first_of[another];
        let in_its_zone = chosen.iter().filter(|at| self.first_of[**at] == zone);
        chosen.len() < NODES_PER_SLICE && in_its_zone.count() < self.nodes_max
    }

    /// How many slices each candidate should take. A large zone may not have the share of its nodes, so the other zones
    /// divide the rest.
    fn shares(&self, slices: usize) -> Vec<usize> {
        let mut sizes = vec![0; self.first_of.len()];
        self.first_of.iter().for_each(|zone| sizes[*zone] += 1);
        let mut largest_first: Vec<usize> =
            (0..sizes.len()).filter(|zone| sizes[*zone] > 0).collect();
        largest_first.sort_by_key(|zone| Reverse(sizes[*zone]));
        let (mut copies, mut nodes) = (NODES_PER_SLICE, self.first_of.len());
        let mut of_zones = vec![0; sizes.len()];
        for zone in largest_first {
            if sizes[zone] * copies >= nodes * self.nodes_max {
                of_zones[zone] = slices * self.nodes_max / sizes[zone];
                (copies, nodes) = (copies - self.nodes_max, nodes - sizes[zone]);
            } else {
                of_zones[zone] = slices * copies / nodes;
            }
        }
        self.first_of.iter().map(|zone| of_zones[*zone]).collect()
    }
}

/// Orders the nodes for each slice, by rendezvous hashing: most slices keep their nodes when one comes or goes. With so
/// few slices, chance alone would give some nodes twice the work of others. So a node that has its share waits until no
/// other one can take a slice.
pub(super) fn rank(candidates: &[Candidate<'_>], slices: usize) -> Vec<Vec<NodeId>> {
    let of_slice = |slice| (0..candidates.len()).map(move |at| (slice, at));
    let mut pairs: Vec<(usize, usize)> = (0..slices).flat_map(of_slice).collect();
    pairs.sort_by_cached_key(|(slice, at)| {
        let first_slot = (slice * SLOTS / slices) as u64;
        Reverse(mix(candidates[*at].node.0 ^ mix(first_slot)))
    });
    let zones = Zones::of(candidates);
    let shares = zones.shares(slices);
    let (mut rankings, mut loads) = (vec![Vec::new(); slices], vec![0; candidates.len()]);
    for above_share in [0, 1, slices] {
        pairs.retain(|&(slice, at)| {
            let fits = loads[at] < shares[at] + above_share && zones.admit(&rankings[slice], at);
            if fits {
                rankings[slice].push(at);
                loads[at] += 1;
            }
            !fits
        });
    }
    // The last free places may all be in slices that have a node's zone. Without a slice it could not start.
    for idle in 0..candidates.len() {
        if loads[idle] == 0
            && let Some((slice, place)) = place_for(idle, &rankings, &loads, &zones)
        {
            let former = std::mem::replace(&mut rankings[slice][place], idle);
            (loads[former], loads[idle]) = (loads[former] - 1, 1);
            pairs.retain(|pair| *pair != (slice, idle));
            pairs.push((slice, former));
        }
    }
    for (slice, at) in pairs {
        rankings[slice].push(at);
    }
    let nodes = |ranking: Vec<usize>| ranking.into_iter().map(|at| candidates[at].node).collect();
    rankings.into_iter().map(nodes).collect()
}

/// The slice and the place in it that a candidate without slices takes from the busiest one that it can replace.
fn place_for(
    idle: usize,
    rankings: &[Vec<usize>],
    loads: &[usize],
    zones: &Zones,
) -> Option<(usize, usize)> {
    let of_slice = |slice: usize| (0..rankings[slice].len()).map(move |place| (slice, place));
    let load_at = |&(slice, place): &(usize, usize)| loads[rankings[slice][place]];
    let keeps_zones = |&(slice, place): &(usize, usize)| {
        let mut others = rankings[slice].clone();
        others.remove(place);
        zones.admit(&others, idle)
    };
    let places = (0..rankings.len()).flat_map(of_slice).filter(keeps_zones);
    places.filter(|at| load_at(at) > 1).max_by_key(load_at)
}

/// The first three candidates that are in as many zones as possible.
pub(super) fn spread(candidates: &[Candidate<'_>]) -> Vec<NodeId> {
    let (zones, mut chosen) = (Zones::of(candidates), Vec::new());
    for at in 0..candidates.len() {
        if zones.admit(&chosen, at) {
            chosen.push(at);
        }
    }
    chosen.into_iter().map(|at| candidates[at].node).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use proptest::prelude::*;

    use super::*;

    /// The ranking of 3d58365, which knows no zones.
    fn released(nodes: &[NodeId], slices: usize) -> Vec<Vec<NodeId>> {
        let of_slice = |slice| (0..nodes.len()).map(move |at| (slice, at));
        let mut pairs: Vec<(usize, usize)> = (0..slices).flat_map(of_slice).collect();
        pairs.sort_by_key(|(slice, at)| {
            Reverse(mix(nodes[*at].0 ^ mix((slice * SLOTS / slices) as u64)))
        });
        let (mut rankings, mut loads) = (vec![Vec::new(); slices], vec![0; nodes.len()]);
        let share = slices * 3 / nodes.len().max(1);
        for load_max in [share, share + 1, usize::MAX] {
            pairs.retain(|&(slice, at)| {
                let fits = rankings[slice].len() < 3 && loads[at] < load_max;
                if fits {
                    rankings[slice].push(nodes[at]);
                    loads[at] += 1;
                }
                !fits
            });
        }
        for (slice, at) in pairs {
            rankings[slice].push(nodes[at]);
        }
        rankings
    }

    fn ranked(zones: &BTreeMap<u64, Option<u8>>, slices: usize) -> Vec<Vec<NodeId>> {
        let names = zones
            .values()
            .map(|zone| zone.map(|zone| zone.to_string().parse().unwrap()));
        let names: Vec<Option<Zone>> = names.collect();
        let candidates = zones.keys().zip(&names).map(|(node, zone)| Candidate {
            node: NodeId(*node),
            zone: zone.as_ref(),
        });
        rank(&candidates.collect::<Vec<_>>(), slices)
    }

    proptest! {
        #[test]
        fn without_zones_or_with_one_the_order_is_the_released_one(
            nodes in prop::collection::btree_set(any::<u64>(), 0..14),
            zone in prop::option::of(Just(1)),
            slices in prop::sample::select(vec![1, 4, 8, 16]),
        ) {
            let ids: Vec<NodeId> = nodes.iter().copied().map(NodeId).collect();
            let zones = nodes.into_iter().map(|node| (node, zone)).collect();
            prop_assert_eq!(ranked(&zones, slices), released(&ids, slices));
        }

        #[test]
        fn each_slice_is_in_as_many_zones_as_possible(
            zones in prop::collection::btree_map(any::<u64>(), prop::option::weighted(0.9, 0..4u8), 3..20),
        ) {
            let zone_of = |node: &u64| zones[node].ok_or(*node);
            let all: BTreeSet<_> = zones.keys().map(zone_of).collect();
            for ranking in ranked(&zones, 32) {
                let chosen: BTreeSet<_> = ranking[..3].iter().map(|node| zone_of(&node.0)).collect();
                prop_assert_eq!(chosen.len(), all.len().min(3));
                prop_assert_eq!(BTreeSet::from_iter(&ranking).len(), zones.len());
            }
        }

        #[test]
        fn the_nodes_of_each_of_three_zones_divide_one_copy_evenly(
            nodes in prop::collection::btree_set(any::<u64>(), 18),
            sizes in [1..=6usize, 1..=6usize, 1..=6usize],
        ) {
            let names = (0..3u8).flat_map(|zone| vec![Some(zone); sizes[usize::from(zone)]]);
            let zones: BTreeMap<_, _> = nodes.into_iter().zip(names).collect();
            let rankings = ranked(&zones, 16);
            for (node, zone) in &zones {
                let load = rankings.iter().filter(|ranking| ranking[..3].contains(&NodeId(*node)));
                let share = 16 / sizes[usize::from(zone.unwrap())];
                prop_assert!((share..=share + 1).contains(&load.count()));
            }
        }
    }

    #[test]
    fn every_node_of_four_zones_gets_a_slice() {
        // With these ids, the other nodes take all places for one.
        for seed in [185, 217, 273, 502] {
            let node = |at: u8| (mix(seed * 16 + u64::from(at)), Some(at % 4));
            let zones = BTreeMap::from_iter((0..16).map(node));
            let rankings = ranked(&zones, 16);
            let chosen = BTreeSet::from_iter(rankings.iter().flat_map(|ranking| &ranking[..3]));
            assert_eq!(chosen.len(), 16, "seed {seed}");
            for ranking in &rankings {
                let first = BTreeSet::from_iter(ranking[..3].iter().map(|node| zones[&node.0]));
                assert_eq!((first.len(), BTreeSet::from_iter(ranking).len()), (3, 16));
            }
        }
    }
}
