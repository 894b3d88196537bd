//! Keeps a node from being ready while one of its replicas is far behind.

use tessera_shard::{Engine, Lag, Layout, ShardStatus};
use tessera_tenancy::NodeId;

use super::view::ClusterView;

/// Looks at the lag of this node's replicas. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct CatchUp {
    pub(crate) view: ClusterView,
    pub(crate) engine: Engine,
}

/// Whether a node has opened its ports for devices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ports {
    /// It waits for all replicas that it should have.
    Closed,
    /// It stays ready while it copies further ranges.
    Open,
}

impl CatchUp {
    /// Why load balancers and rolling updates should wait for this node.
    pub(crate) fn obstacle(&self, ports: Ports) -> Option<String> {
        obstacle(
            self.view.node,
            &self.engine.shards(),
            &self.view.layout(),
            ports,
        )
    }
}

fn obstacle(node: NodeId, shards: &[ShardStatus], layout: &Layout, ports: Ports) -> Option<String> {
    let is_wanted = |shard: &ShardStatus| {
        let own = layout.placement(node);
        let inside = layout.groups_in(shard);
        own.is_some_and(|own| {
            layout
                .groups()
                .any(|group| inside.contains(group) && layout.should_have(own, group))
        })
    };
    let is_awaited = |shard: &&ShardStatus| {
        let is_needed = match shard.lag {
            Lag::CaughtUp => false,
            Lag::FellBehind { .. } => true,
            Lag::Unknown | Lag::NoLeader | Lag::CatchingUp { .. } => {
                shard.members.voters.contains(&node) || (ports == Ports::Closed && is_wanted(shard))
            }
        };
        is_needed && has_quorum(shard, layout)
    };
    let awaited: Vec<_> = shards.iter().filter(is_awaited).collect();
    let worst = awaited.iter().max_by_key(|shard| entries_behind(shard))?;
    let state = match entries_behind(worst) {
        Some(entries) => format!("is {entries} entries behind"),
        None => "has not heard its leader".to_owned(),
    };
    Some(format!(
        "the node has not caught up in {} of {} ranges: range {} of {} {state}",
        awaited.len(),
        shards.len(),
        worst.id,
        worst.kind,
    ))
}

/// A replica cannot catch up without a quorum. The node must go on for the tenants of its other ranges then.
fn has_quorum(shard: &ShardStatus, layout: &Layout) -> bool {
    let voters = &shard.members.voters;
    let placements = voters.iter().filter_map(|voter| layout.placement(*voter));
    placements.filter(|voter| voter.is_reachable).count() * 2 > voters.len()
}

const fn entries_behind(shard: &ShardStatus) -> Option<u64> {
    match shard.lag {
        Lag::CatchingUp { entries } | Lag::FellBehind { entries } => Some(entries),
        Lag::Unknown | Lag::NoLeader | Lag::CaughtUp => None,
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use tessera_shard::{Members, NodePlacement, ShardId, StoreKind};

    use super::*;

    const BEHIND: Lag = Lag::CatchingUp { entries: 9 };

    fn shard(lag: Lag, voters: [u64; 3]) -> ShardStatus {
        ShardStatus {
            id: ShardId::from_u64(0x2a),
            kind: StoreKind::Inbox,
            term: 1,
            leader: None,
            is_leader: false,
            is_chosen_leader: false,
            has_joined: true,
            lag,
            last: None,
            committed: None,
            applied: None,
            purged: None,
            members: Members {
                voters: voters.map(NodeId).to_vec(),
                learners: Vec::new(),
            },
            caught_up: Vec::new(),
            epoch: 1,
            start: Bytes::new(),
            end: None,
            live_bytes: None,
        }
    }

    /// The obstacle of node 1. The nodes 1 to 4 answer, and 5 and 6 are down.
    fn obstacle_of(shards: &[ShardStatus], ports: Ports) -> Option<String> {
        let placement = |node| NodePlacement {
            is_reachable: node <= 4,
            ..NodePlacement::active(NodeId(node))
        };
        let layout = Layout::new((1..=6).map(placement).collect());
        obstacle(NodeId(1), shards, &layout, ports)
    }

    #[test]
    fn a_node_waits_for_the_ranges_that_it_votes_in_or_serves_unless_they_have_no_quorum() {
        let fell_behind = Lag::FellBehind { entries: 9 };
        for (lag, voters, ports, waits) in [
            (Lag::CaughtUp, [1, 2, 3], Ports::Closed, false),
            (Lag::Unknown, [1, 2, 3], Ports::Closed, true),
            (Lag::NoLeader, [1, 2, 3], Ports::Open, true),
            (BEHIND, [1, 2, 5], Ports::Open, true),
            (BEHIND, [2, 3, 4], Ports::Closed, true),
            (BEHIND, [2, 3, 4], Ports::Open, false),
            (fell_behind, [2, 3, 4], Ports::Open, true),
            (Lag::NoLeader, [1, 5, 6], Ports::Closed, false),
            (BEHIND, [1, 5, 6], Ports::Open, false),
        ] {
            let obstacle = obstacle_of(&[shard(lag, voters)], ports);
            assert_eq!(obstacle.is_some(), waits, "{lag:?} {voters:?} {ports:?}");
        }
    }

    #[test]
    fn the_reason_names_the_range_that_is_furthest_behind() {
        let shards = [BEHIND, Lag::Unknown, Lag::CaughtUp].map(|lag| shard(lag, [1, 2, 3]));
        assert_eq!(
            obstacle_of(&shards, Ports::Closed).unwrap(),
            "the node has not caught up in 2 of 3 ranges: range 000000000000002a of inbox is 9 entries behind"
        );
        let unheard = obstacle_of(&shards[1..], Ports::Closed).unwrap();
        assert!(unheard.ends_with("has not heard its leader"), "{unheard}");
    }
}
