//! What the platform's operators see: nodes, the head of the configuration, data of unknown tenants.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{ResourceSample, TenantId, Utilization};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{PlanName, Slug};

/// A data node, as the control plane knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Node)]
#[non_exhaustive]
pub struct NodeStatus {
    /// A number of 64 bits, as text, since JSON readers round such numbers.
    pub id: String,
    /// Larger at each start of its process.
    pub incarnation: u64,
    /// The newest configuration revision that it reported; null if none yet.
    pub applied_revision: Option<u64>,
    /// Why it serves no device, or refuses the configuration that it is sent, or what is wrong with its keys; null if
    /// nothing is wrong.
    #[serde(default)]
    pub problem: Option<String>,
    /// The id of its cluster; null if its version does not report it.
    #[serde(default)]
    pub cluster: Option<String>,
    /// A fingerprint of each key in its `server.key`. The control plane logs its own when it starts.
    #[serde(default)]
    pub server_key_fingerprints: Vec<String>,
    /// A fingerprint of each key in its `push.key`.
    #[serde(default)]
    pub push_key_fingerprints: Vec<String>,
    /// Whether it has left, was removed, or belongs to another cluster than the accepted one. Nothing waits for it then.
    #[serde(default)]
    pub gone: bool,
    /// Whether it was heard from in the last ten seconds.
    pub live: bool,
    /// When it was last heard from.
    #[serde(with = "time::serde::rfc3339")]
    pub last_seen_at: OffsetDateTime,
    /// Its CPU, memory and disk. Missing if it has not reported them in the last ten seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub resources: Option<NodeResources>,
}

impl NodeStatus {
    /// A node that has reported nothing yet.
    pub const fn new(
        id: String,
        incarnation: u64,
        live: bool,
        last_seen_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            incarnation,
            applied_revision: None,
            problem: None,
            cluster: None,
            server_key_fingerprints: Vec::new(),
            push_key_fingerprints: Vec::new(),
            gone: false,
            live,
            last_seen_at,
            resources: None,
        }
    }
}

/// What a node uses of its machine. A field is missing if the node cannot measure it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct NodeResources {
    /// The CPU time of its process over five seconds, of the cores that it may use. 1,000 is one core.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cpu_millicores: Option<ResourceUsage>,
    /// The resident memory of its process, of the machine's memory or the limit of its container or service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub memory_bytes: Option<ResourceUsage>,
    /// The file system of its data directory, including the files of other programs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub disk_bytes: Option<ResourceUsage>,
}

/// How much of a node's resource is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ResourceUsage {
    /// The amount in use.
    pub used: u64,
    /// The capacity.
    pub total: u64,
}

impl From<ResourceSample> for NodeResources {
    fn from(sample: ResourceSample) -> Self {
        let usage = |Utilization { used, total }| ResourceUsage { used, total };
        Self {
            cpu_millicores: sample.cpu_millicores.map(usage),
            memory_bytes: sample.memory_bytes.map(usage),
            disk_bytes: sample.disk_bytes.map(usage),
        }
    }
}

/// The head of the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ConfigHead)]
#[non_exhaustive]
pub struct ConfigStatus {
    /// The database that the revision belongs to. A restored copy and a standby have the same one.
    pub timeline: String,
    /// The newest committed revision.
    pub revision: u64,
    /// The oldest change that is kept; a node that is further behind gets a snapshot.
    pub oldest_change: Option<u64>,
    /// Whether nodes that serve tenants may take this configuration although it has none: an operator has
    /// allowed it, and nothing was changed since.
    #[serde(default)]
    pub empty_allowed: bool,
}

impl ConfigStatus {
    /// A head at which an empty configuration is not allowed.
    pub const fn new(timeline: String, revision: u64, oldest_change: Option<u64>) -> Self {
        Self {
            timeline,
            revision,
            oldest_change,
            empty_allowed: false,
        }
    }
}

/// Valid secrets that were created before a moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OlderSecrets {
    /// Generated secrets of credentials, counted up to 100,000.
    pub credential_secrets: u64,
    /// API keys, of tenants and of the platform, counted up to 100,000.
    pub api_keys: u64,
    /// Second factors that still need a former key, whatever the moment. The control plane moves them to the first key by
    /// itself. Counted up to 100,000.
    #[serde(default)]
    pub second_factors: u64,
}

impl OlderSecrets {
    /// So many of each.
    pub const fn new(credential_secrets: u64, api_keys: u64) -> Self {
        Self {
            credential_secrets,
            api_keys,
            second_factors: 0,
        }
    }
}

/// A tenant that nodes have data of and that the control plane does not know: its database was restored.
/// Its devices are refused, and its data stays until the tenant is deleted or adopted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnknownTenant {
    /// `ten_…`, as it was.
    #[schema(value_type = String)]
    pub id: TenantId,
    /// What each node has of it.
    pub nodes: Vec<NodeData>,
}

/// What a node has of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeData {
    /// The node: a number of 64 bits, as text.
    pub node: String,
    /// Stored sessions.
    pub sessions: u64,
    /// Messages in their queues.
    pub queued_messages: u64,
    /// Retained messages.
    pub retained_messages: u64,
    /// When the node last said so.
    #[serde(with = "time::serde::rfc3339")]
    pub reported_at: OffsetDateTime,
}

/// What an unknown tenant becomes when it is adopted: a tenant with the id and the data that it had.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"slug": "acme", "plan": "free"})))]
pub struct UnknownTenantAdopt {
    /// Its slug from now on. A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first.
    #[schema(value_type = Slug)]
    pub slug: String,
    /// The slug of its plan.
    #[schema(value_type = PlanName)]
    pub plan: String,
}
