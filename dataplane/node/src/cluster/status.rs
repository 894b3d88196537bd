//! The state of a cluster, put together from what each member says. Its JSON is the `Cluster` of the REST API.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tessera_cluster::MemberStatus;
use tessera_shard::{
    CAUGHT_UP_WITHIN, Layout, LogPosition, NODES_PER_SLICE, PlacementState, Role, ShardStatus,
    StoreKind,
};
use tessera_tenancy::{NodeId, TenantId, Zone, encode_hex};
use tokio::time::{Instant, sleep};

use super::layout::{level_of, placement_state};
use super::member_info::{ClusterLevel, Disk, MemberInfo};
use super::rules::present;

/// Pause before a member that lacks committed entries is asked again.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(100);

/// What a member says when it is asked.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct MemberReport {
    pub(super) connections: u64,
    pub(super) connections_passed_on: u64,
    pub(super) replicas: Vec<ReplicaReport>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) relayed: Vec<RelayedMember>,
    /// `None`: it takes no devices now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) devices_load: Option<f64>,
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

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct ReplicaReport {
    range: Range,
    /// Where the next range begins. Empty: this is the last one.
    end_key: String,
    term: u64,
    committed: u64,
    applied: u64,
}

#[derive(Debug, Serialize)]
pub(super) struct Status {
    level: ClusterLevel,
    is_settled: bool,
    ranges_at_risk: usize,
    members: Vec<Member>,
    pub(super) ranges: Vec<Range>,
}

#[derive(Debug, Serialize)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "these are the fields of its JSON"
)]
struct Member {
    node: String,
    address: String,
    state: PlacementState,
    is_reachable: bool,
    is_dispensable: bool,
    version: String,
    level_max: ClusterLevel,
    roles: Vec<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    zone: Option<Zone>,
    is_ephemeral: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    dedicated_to: Option<TenantId>,
    disk: Disk,
    connections: u64,
    connections_passed_on: u64,
    replicas: usize,
    bytes: u64,
    entries_behind: u64,
    is_behind: bool,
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

impl Range {
    pub(super) fn has_member(&self, node: &String) -> bool {
        self.voters.contains(node) || self.learners.contains(node)
    }

    /// Whether it has several voters, and none to spare.
    fn is_at_risk(&self, answering: &BTreeSet<&String>) -> bool {
        let left = self.voters.iter().filter(|voter| answering.contains(voter));
        self.voters.len() > 1 && left.count() <= self.voters.len() / 2 + 1
    }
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
            end_key: encode_hex(shard.end.as_deref().unwrap_or_default()),
            term: shard.term,
            committed: index(shard.committed),
            applied: index(shard.applied),
        }
    }
}

/// For each range, the replica that knows most.
type Newest<'r> = BTreeMap<&'r str, &'r ReplicaReport>;

fn newest(reports: &BTreeMap<NodeId, MemberReport>) -> Newest<'_> {
    newest_of(reports.values().flat_map(|report| &report.replicas))
}

/// The ranges of these replicas, by store and first key.
pub(super) fn ranges_of<'r>(replicas: impl Iterator<Item = &'r ReplicaReport>) -> Vec<Range> {
    let newest = newest_of(replicas).into_values();
    let mut ranges = Vec::from_iter(newest.map(|replica| replica.range.clone()));
    ranges.sort_by(|a, b| (&a.store, &a.first_key).cmp(&(&b.store, &b.first_key)));
    ranges
}

fn newest_of<'r>(replicas: impl Iterator<Item = &'r ReplicaReport>) -> Newest<'r> {
    let mut replicas = Vec::from_iter(replicas);
    replicas.sort_by_key(|replica| {
        (
            replica.range.leader.is_some(),
            replica.term,
            replica.committed,
        )
    });
    let by_range = replicas
        .into_iter()
        .map(|replica| (&*replica.range.id, replica));
    by_range.collect()
}

/// Whether each key of each store is in a range whose leader has reported. A range is missing if none of its replicas answers.
fn has_all_leaders(newest: &Newest<'_>) -> bool {
    StoreKind::ALL.iter().map(ToString::to_string).all(|store| {
        let led = newest
            .values()
            .filter(|one| one.range.store == store && one.range.leader.is_some());
        let ends = led.map(|one| (&*one.range.first_key, &*one.end_key));
        let (mut ends, mut key) = (ends.collect::<BTreeMap<_, _>>(), "");
        while let Some(end) = ends.remove(key) {
            if end.is_empty() {
                return true;
            }
            key = end;
        }
        false
    })
}

/// The reports of the members that have answered.
#[derive(Debug, Default)]
pub(super) struct Reports {
    latest: BTreeMap<NodeId, MemberReport>,
    /// The members that did not apply in time what was committed at the first reports.
    behind: BTreeSet<NodeId>,
}

impl Reports {
    /// Asks all nodes. Under load each lacks some entries, and their number does not say how long it needs for them. So those
    /// that lack any are asked again, until they have them or [`CAUGHT_UP_WITHIN`] is over.
    pub(super) async fn collect<F>(nodes: Vec<NodeId>, ask: impl Fn(NodeId) -> F) -> Self
    where
        F: Future<Output = Option<MemberReport>>,
    {
        let mut reports = Self::default();
        reports.ask_all(nodes, &ask).await;
        let committed: Vec<_> = newest(&reports.latest).into_values().cloned().collect();
        let deadline = Instant::now() + CAUGHT_UP_WITHIN;
        loop {
            reports.behind = reports.lacking(&committed);
            if reports.behind.is_empty() || Instant::now() >= deadline {
                return reports;
            }
            sleep(ASK_AGAIN_AFTER).await;
            let behind = reports.behind.iter().copied().collect();
            reports.ask_all(behind, &ask).await;
        }
    }

    async fn ask_all<F>(&mut self, nodes: Vec<NodeId>, ask: &impl Fn(NodeId) -> F)
    where
        F: Future<Output = Option<MemberReport>>,
    {
        let asking: Vec<_> = nodes.iter().copied().map(ask).collect();
        let answers = join_all(asking).await;
        let answered = nodes.into_iter().zip(answers);
        self.latest
            .extend(answered.filter_map(|(node, report)| Some((node, report?))));
    }

    /// The members that are down, and certainly have no replica: ephemeral ones, those that failed before they got one, and
    /// those whose replicas others have taken. One that is still starting sends no report, but is not down.
    pub(super) fn dispensable(&self, members: &[MemberStatus]) -> BTreeSet<NodeId> {
        let newest = newest(&self.latest);
        let knows_all_ranges = has_all_leaders(&newest);
        let has_no_replica = |status: &&MemberStatus| {
            let node = status.node.to_string();
            status.member.is_ephemeral()
                || (knows_all_ranges && !newest.values().any(|one| one.range.has_member(&node)))
        };
        let down = present(members)
            .filter(|one| !one.is_reachable && !self.latest.contains_key(&one.node));
        down.filter(has_no_replica).map(|one| one.node).collect()
    }

    /// The members of these ranges that have not applied what is committed there.
    fn lacking(&self, committed: &[ReplicaReport]) -> BTreeSet<NodeId> {
        let lacks_any = |node: String, report: &MemberReport| {
            let applied = report
                .replicas
                .iter()
                .map(|own| (&own.range.id, own.applied));
            let applied: BTreeMap<_, _> = applied.collect();
            committed.iter().any(
                |ReplicaReport {
                     range, committed, ..
                 }| {
                    range.has_member(&node)
                        && applied.get(&range.id).copied().unwrap_or(0) < *committed
                },
            )
        };
        let lacking = self
            .latest
            .iter()
            .filter(|(node, report)| lacks_any(node.to_string(), report));
        lacking.map(|(node, _)| *node).collect()
    }
}

impl Status {
    /// The roles of the stores that have a range with three voters.
    pub(super) fn replicated_roles(&self) -> Vec<Role> {
        let replicated = || {
            self.ranges
                .iter()
                .filter(|range| range.voters.len() >= NODES_PER_SLICE)
        };
        let is_replicated = |role: &Role| replicated().any(|range| range.store == role.name());
        Role::STORES.into_iter().filter(is_replicated).collect()
    }

    pub(super) fn new(members: &[MemberStatus], reports: &Reports, layout: &Layout) -> Self {
        let newest = newest(&reports.latest);
        let ranges = ranges_of(newest.values().copied());
        let dispensable = reports.dispensable(members);
        let member = |status: &MemberStatus| {
            Member::new(status, reports, &newest, dispensable.contains(&status.node))
        };
        let (level, members) = (
            level_of(members),
            members.iter().map(member).collect::<Vec<_>>(),
        );
        let is_settled = members.iter().all(Member::is_settled)
            && ranges
                .iter()
                .all(|range| range.leader.is_some() && range.is_placed)
            && layout
                .placements()
                .iter()
                .all(|one| dispensable.contains(&one.node) || layout.is_ready(one));
        let answering = members.iter().filter(|member| member.is_reachable);
        let answering = answering.map(|member| &member.node).collect();
        let ranges_at_risk = ranges
            .iter()
            .filter(|range| range.is_at_risk(&answering))
            .count();
        Self {
            level,
            is_settled,
            ranges_at_risk,
            members,
            ranges,
        }
    }
}

impl Member {
    fn new(
        status: &MemberStatus,
        reports: &Reports,
        newest: &Newest<'_>,
        is_dispensable: bool,
    ) -> Self {
        let report = reports.latest.get(&status.node);
        let (info, silent) = (MemberInfo::of(&status.member), MemberReport::default());
        let MemberReport {
            connections,
            connections_passed_on,
            replicas,
            relayed,
            ..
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
            is_dispensable,
            version: info.version,
            level_max: info.level_max,
            roles: info.roles,
            zone: info.zone,
            is_ephemeral: info.is_ephemeral,
            dedicated_to: info.dedicated_to,
            disk: info.disk,
            connections: *connections,
            relayed: relayed.clone(),
            connections_passed_on: *connections_passed_on,
            replicas: replicas.len(),
            bytes: with_newest
                .filter_map(|(own, newest)| own.range.bytes.or(newest.range.bytes))
                .sum(),
            entries_behind: behind.max().unwrap_or(0),
            is_behind: reports.behind.contains(&status.node),
        }
    }

    const fn is_settled(&self) -> bool {
        match self.state {
            _ if self.is_dispensable => true,
            // Two members that need a relay would lose each other if that node were stopped.
            PlacementState::Active => {
                self.relayed.is_empty() && self.is_reachable && !self.is_behind
            }
            PlacementState::Leaving => false,
            PlacementState::Removed => true,
        }
    }
}
