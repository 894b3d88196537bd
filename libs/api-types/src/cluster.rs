//! A cluster of several nodes, and the orders that operators give it.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{ClusterRequest, NodeId};
use utoipa::ToSchema;

/// The members of a cluster and its key ranges.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Cluster {
    /// Which stored formats the members may use. It rises by itself when all members have run a new version for a day, up to
    /// the lowest `level_max` of the members.
    pub level: u16,
    /// Whether all members answer, none leaves or is behind, and all data is where it should be. Wait for it before you stop a node.
    /// Dispensable members do not count.
    pub is_settled: bool,
    /// Ranges with several voters that have none to spare: one more failure stops them, or they have stopped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ranges_at_risk: Option<u64>,
    /// All nodes that belong to the cluster, or did.
    pub members: Vec<ClusterMember>,
    /// The ranges of which a member that answers has a replica.
    pub ranges: Vec<ClusterRange>,
}

/// A member of a cluster. Its figures are 0 if it does not answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[expect(
    clippy::struct_excessive_bools,
    reason = "these are the fields of its JSON"
)]
pub struct ClusterMember {
    /// Its id: a number of 64 bits, as text.
    pub node: String,
    /// Where other nodes reach it.
    pub address: String,
    /// Whether it stays.
    pub state: MemberState,
    /// Whether it has answered.
    pub is_reachable: bool,
    /// Whether it is down, and no range has a replica on it. Replacing the cluster's key removes such a member.
    #[serde(default)]
    pub is_dispensable: bool,
    /// The version of its program.
    pub version: String,
    /// The highest level at which it can work.
    pub level_max: u16,
    /// What it may do: `devices`, `dist`, `inbox`, `retain`.
    pub roles: Vec<String>,
    /// Its zone, if it has one. From level 4 on, the voters of a range are in different zones, as far as there are enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// Whether it serves the devices of all tenants, stores nothing, and leaves the cluster when it stops.
    #[serde(default)]
    pub is_ephemeral: bool,
    /// The id of the only tenant that it has, if it is a dedicated node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dedicated_to: Option<String>,
    /// `ok`, `nearly_full`, `full`, `slow` or `damaged`. With the last three, it lets others lead.
    pub disk: String,
    /// Devices that it serves.
    pub connections: u64,
    /// Always 0 since 0.6.0, because every node serves every tenant.
    pub connections_passed_on: u64,
    /// Ranges of which it has a replica.
    pub replicas: u64,
    /// Approximate bytes of their keys and values.
    pub bytes: u64,
    /// Committed log entries that it has not applied, in the range where these are most.
    pub entries_behind: u64,
    /// Whether it needs more than a second to apply what is committed. The cluster is not settled then.
    #[serde(default)]
    pub is_behind: bool,
    /// The members that it cannot reach directly. The cluster is not settled while there are any.
    #[serde(default)]
    pub relayed: Vec<RelayedMember>,
}

/// A member that another one reaches only through a third.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RelayedMember {
    /// Its id.
    pub node: String,
    /// The id of the member that relays the calls.
    pub relay: String,
}

/// Whether a node belongs to its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MemberState {
    /// It belongs to the cluster.
    Active,
    /// It hands over its data and its devices. Then it is removed, and its process ends.
    Leaving,
    /// It never comes back.
    Removed,
}

impl MemberState {
    /// The order that gives a node this state.
    pub const fn order_for(self, node: NodeId) -> ClusterRequest {
        match self {
            Self::Active => ClusterRequest::Stay { node },
            Self::Leaving => ClusterRequest::Leave { node },
            Self::Removed => ClusterRequest::Remove { node },
        }
    }
}

/// A range of keys of one store. Each is a Raft group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClusterRange {
    /// 16 hexadecimal digits.
    pub id: String,
    /// `dist`, `inbox` or `retain`.
    pub store: String,
    /// Where it begins, in hexadecimal digits.
    pub first_key: String,
    /// The node that leads it; null if there is none that a majority answers.
    pub leader: Option<String>,
    /// The nodes that vote.
    pub voters: Vec<String>,
    /// The nodes that have a replica and do not vote.
    pub learners: Vec<String>,
    /// Approximate bytes of its keys and values; null for a moment after a split.
    pub bytes: Option<u64>,
    /// Whether it has the members that it should have. If not, it is moving.
    pub is_placed: bool,
}

/// Where a tenant is in its cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TenantPlacement {
    /// The nodes that serve its devices, or have a replica of one of its ranges.
    pub nodes: Vec<TenantNode>,
    /// The ranges that have its routes, sessions and retained messages. Other tenants share them, unless it has had a dedicated node.
    pub ranges: Vec<ClusterRange>,
}

/// One tenant's load on one node. The figures are 0 if the node does not answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TenantNode {
    /// The id of the node: a number of 64 bits, as text.
    pub node: String,
    /// Where other nodes reach it.
    pub address: String,
    /// Its zone, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// Whether it has answered.
    pub is_reachable: bool,
    /// Whether it takes new connections of the tenant.
    pub serves_devices: bool,
    /// The tenant's devices that it serves.
    pub connections: u64,
    /// Messages from these devices in the last second.
    pub received_per_second: u64,
    /// Messages to these devices in the last second.
    pub delivered_per_second: u64,
    /// Bytes of the tenant's queued messages in its replicas, as the limit `session_bytes` counts them.
    pub queued_bytes: u64,
    /// Bytes of the tenant's retained messages in its replicas.
    pub retained_bytes: u64,
}

/// What is to become of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"state": "leaving"})))]
pub struct MemberStatePut {
    /// The new state.
    pub state: MemberState,
}

/// Who is to lead a range.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"node": "1234567890"})))]
pub struct RangeLeaderPut {
    /// The id of one of its voters.
    pub node: String,
}

/// The level that a cluster is to have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"level": 5})))]
pub struct ClusterLevelPut {
    /// At most the `level_max` of every member.
    #[schema(maximum = 65535)]
    pub level: u16,
}
