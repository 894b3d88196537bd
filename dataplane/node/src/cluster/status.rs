//! The state of a cluster, put together from what each member says. Its JSON is the `Cluster` of the REST API.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_cluster::MemberStatus;
use tessera_shard::{Layout, LogPosition, PlacementState, Role, ShardStatus, Slot};
use tessera_tenancy::{NodeId, encode_hex};

use super::layout::{level_of, placement_state};
use super::member_info::{ClusterLevel, Disk, MemberInfo};

/// What a member says when it is asked.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct MemberReport {
    pub(super) connections: u64,
    pub(super) connections_passed_on: u64,
    pub(super) replicas: Vec<ReplicaReport>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) relayed: Vec<RelayedMember>,
}

/// A member that another one reaches only through a relay.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct RelayedMember {
    node: String,
    relay: String,
}

impl RelayedMember {
    pub(super) fn new((node, relay): (NodeId, NodeId)) -> Self {
        Self {
            node: node.to_string(),
            relay: relay.to_string(),
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ReplicaReport {
    range: Range,
    term: u64,
    committed: u64,
    applied: u64,
}

#[derive(Debug, Serialize)]
pub(super) struct Status {
    level: ClusterLevel,
    is_settled: bool,
    members: Vec<Member>,
    pub(super) ranges: Vec<Range>,
}

#[derive(Debug, Serialize)]
struct Member {
    node: String,
    address: String,
    state: PlacementState,
    is_reachable: bool,
    version: String,
    level_max: ClusterLevel,
    roles: Vec<Role>,
    disk: Disk,
    connections: u64,
    connections_passed_on: u64,
    replicas: usize,
    bytes: u64,
    entries_behind: u64,
    relayed: Vec<RelayedMember>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Range {
    pub(super) id: String,
    store: String,
    first_key: String,
    /// Only a leader names itself.
    pub(super) leader: Option<String>,
    pub(super) voters: Vec<String>,
    learners: Vec<String>,
    bytes: Option<u64>,
    is_placed: bool,
}

impl ReplicaReport {
    pub(super) fn new(shard: &ShardStatus, layout: &Layout) -> Self {
        let names = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect();
        let index = |position: Option<LogPosition>| position.map_or(0, |position| position.index);
        let voters = &shard.members.voters;
        let following = voters
            .iter()
            .filter(|voter| shard.caught_up.contains(voter));
        let has_majority = shard.is_leader && (1 + following.count()) * 2 > voters.len();
        let range = Range {
            id: shard.id.to_string(),
            store: shard.kind.to_string(),
            first_key: encode_hex(&shard.start),
            leader: shard
                .leader
                .filter(|_| has_majority)
                .map(|node| node.to_string()),
            voters: names(voters),
            learners: names(&shard.members.learners),
            bytes: shard.live_bytes,
            is_placed: layout.is_placed(shard),
        };
        Self {
            range,
            term: shard.term,
            committed: index(shard.committed),
            applied: index(shard.applied),
        }
    }
}

/// For each range, the replica that knows most.
type Newest<'r> = BTreeMap<&'r str, &'r ReplicaReport>;

impl Status {
    /// `reports` are of the members that have answered.
    pub(super) fn new(
        members: &[MemberStatus],
        reports: &BTreeMap<NodeId, MemberReport>,
        layout: &Layout,
    ) -> Self {
        let mut replicas: Vec<_> = reports
            .values()
            .flat_map(|report| &report.replicas)
            .collect();
        replicas.sort_by_key(|replica| {
            (
                replica.range.leader.is_some(),
                replica.term,
                replica.committed,
            )
        });
        let newest: Newest<'_> = replicas
            .into_iter()
            .map(|replica| (&*replica.range.id, replica))
            .collect();
        let mut ranges: Vec<_> = newest
            .values()
            .map(|replica| replica.range.clone())
            .collect();
        ranges.sort_by(|a, b| (&a.store, &a.first_key).cmp(&(&b.store, &b.first_key)));
        let member =
            |status: &MemberStatus| Member::new(status, reports.get(&status.node), &newest);
        let (level, members) = (
            level_of(members),
            members.iter().map(member).collect::<Vec<_>>(),
        );
        let is_settled = members.iter().all(Member::is_settled)
            && ranges
                .iter()
                .all(|range| range.leader.is_some() && range.is_placed)
            && all_are_ready(layout);
        Self {
            level,
            is_settled,
            members,
            ranges,
        }
    }
}

impl Member {
    fn new(status: &MemberStatus, report: Option<&MemberReport>, newest: &Newest<'_>) -> Self {
        let (info, silent) = (MemberInfo::of(&status.member), MemberReport::default());
        let MemberReport {
            connections,
            connections_passed_on,
            replicas,
            relayed,
        } = report.unwrap_or(&silent);
        let with_newest = replicas
            .iter()
            .filter_map(|own| Some((own, newest.get(&*own.range.id)?)));
        let behind = with_newest
            .clone()
            .map(|(own, newest)| newest.committed.saturating_sub(own.applied));
        Self {
            node: status.node.to_string(),
            address: status.member.record.address.clone(),
            state: placement_state(status),
            is_reachable: report.is_some(),
            version: info.version,
            level_max: info.level_max,
            roles: info.roles,
            disk: info.disk,
            connections: *connections,
            relayed: relayed.clone(),
            connections_passed_on: *connections_passed_on,
            replicas: replicas.len(),
            bytes: with_newest
                .filter_map(|(own, newest)| own.range.bytes.or(newest.range.bytes))
                .sum(),
            entries_behind: behind.max().unwrap_or(0),
        }
    }

    const fn is_settled(&self) -> bool {
        match self.state {
            // Two members that need a relay would lose each other if that node were stopped.
            PlacementState::Active => self.relayed.is_empty() && self.is_reachable,
            PlacementState::Leaving => false,
            PlacementState::Removed => true,
        }
    }
}

/// Whether each node is ready for all slots that it should have.
fn all_are_ready(layout: &Layout) -> bool {
    layout.placements().iter().all(|placement| {
        let mut wanted = Slot::all().filter(|slot| layout.should_have(placement, *slot));
        wanted.all(|slot| placement.is_reachable && placement.ready.contains(slot))
    })
}
