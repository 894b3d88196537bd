//! Where one tenant is, put together from what each member says. Its JSON is the `TenantPlacement` of the REST API.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tessera_cluster::MemberStatus;
use tessera_shard::{ShardStatus, StoreKind};
use tessera_tenancy::{TenantId, Zone};
use tokio::time::sleep;

use super::member_info::MemberInfo;
use super::serving::Serving;
use super::status::{Range, ReplicaReport, ranges_of};

/// For how long a member counts the tenant's messages.
pub(super) const COUNTED_FOR: Duration = Duration::from_secs(1);

/// What a member says about one tenant.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct TenantReport {
    load: Load,
    replicas: Vec<ReplicaReport>,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Load {
    serves_devices: bool,
    connections: u64,
    received_per_second: u64,
    delivered_per_second: u64,
    queued_bytes: u64,
    retained_bytes: u64,
}

#[derive(Debug, Serialize)]
pub(super) struct TenantPlacement {
    nodes: Vec<TenantNode>,
    ranges: Vec<Range>,
}

#[derive(Debug, Serialize)]
struct TenantNode {
    node: String,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    zone: Option<Zone>,
    is_reachable: bool,
    #[serde(flatten)]
    load: Load,
}

impl TenantReport {
    /// That of this node. It takes [`COUNTED_FOR`].
    pub(super) async fn measure(serving: &Serving, tenant: TenantId) -> Self {
        let counts = || {
            let live = serving.frontend.tenant_live(tenant);
            live.map_or((0, 0, 0), |live| {
                (live.connections, live.received, live.delivered)
            })
        };
        let (_, received_before, delivered_before) = counts();
        sleep(COUNTED_FOR).await;
        let (connections, received, delivered) = counts();
        let load = Load {
            serves_devices: serving.view.serves(tenant),
            connections,
            received_per_second: received.saturating_sub(received_before),
            delivered_per_second: delivered.saturating_sub(delivered_before),
            queued_bytes: serving.stores.inbox.bytes_in_replicas(tenant),
            retained_bytes: serving.stores.retain.bytes_in_replicas(tenant),
        };
        let (shards, layout) = (serving.engine.shards(), serving.view.layout());
        let own = shards.iter().filter(|shard| has_rows_of(shard, tenant));
        let replicas = own
            .map(|shard| ReplicaReport::new(shard, &layout))
            .collect();
        Self { load, replicas }
    }
}

fn has_rows_of(shard: &ShardStatus, tenant: TenantId) -> bool {
    match shard.kind {
        StoreKind::Dist => shard.has(tenant),
        // The event log is under the tenant's own id.
        StoreKind::Inbox => tenant.with_partitions().any(|id| shard.has(id)),
        StoreKind::Retain => tenant.partitions().any(|id| shard.has(id)),
    }
}

impl TenantPlacement {
    /// `None` stands for a member that has not answered.
    pub(super) fn new(reports: &[(&MemberStatus, Option<TenantReport>)]) -> Self {
        let answered = reports.iter().filter_map(|(_, report)| report.as_ref());
        let ranges = ranges_of(answered.flat_map(|report| &report.replicas));
        let nodes = reports.iter().map(|(status, report)| TenantNode {
            node: status.node.to_string(),
            address: status.member.record.address.clone(),
            zone: MemberInfo::of(&status.member).zone,
            is_reachable: report.is_some(),
            load: report
                .as_ref()
                .map(|report| report.load)
                .unwrap_or_default(),
        });
        let takes_part = |one: &TenantNode| {
            // Nearly all nodes would serve it.
            let idle = Load {
                serves_devices: one.load.serves_devices,
                ..Load::default()
            };
            one.load != idle || ranges.iter().any(|range| range.has_member(&one.node))
        };
        let nodes = nodes.filter(takes_part).collect();
        Self { nodes, ranges }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::member_info::tests::members;
    use super::*;

    #[test]
    fn it_names_the_members_of_its_ranges_also_if_they_are_down_and_whoever_has_its_devices() {
        let range = json!({"id": "1", "store": "inbox", "first_key": "", "voters": ["1", "2"], "learners": [], "is_placed": true});
        let replica =
            json!({"range": range, "end_key": "", "term": 1, "committed": 1, "applied": 1});
        let voter = TenantReport {
            replicas: vec![serde_json::from_value(replica).unwrap()],
            ..TenantReport::default()
        };
        let (mut idle, mut with_devices) = (TenantReport::default(), TenantReport::default());
        (idle.load.serves_devices, with_devices.load.connections) = (true, 5);
        let members = members(&[true; 5]);
        let reports = [Some(voter), None, Some(idle), Some(with_devices), None];
        let placement = TenantPlacement::new(&Vec::from_iter(members.iter().zip(reports)));
        let nodes = placement
            .nodes
            .iter()
            .map(|one| (&*one.node, one.is_reachable, one.load.connections));
        assert_eq!(
            Vec::from_iter(nodes),
            [("1", true, 0), ("2", false, 0), ("4", true, 5)]
        );
    }
}
