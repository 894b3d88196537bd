//! The levels by which versions agree on what they may store and send.

use serde::{Deserialize, Serialize};

/// What all members of a cluster must be able to do. It only grows, and above [`Self::FLOOR`] only when an operator says so.
/// A version does nothing that needs a higher level, so the version before can be started again until then.
///
/// Each node also tells the control plane the highest level that it knows. The control plane accepts no configuration
/// that a node could not read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ClusterLevel(pub u16);

impl ClusterLevel {
    /// Every node has all data.
    pub const FIRST: Self = Self(1);
    /// A cluster raises itself to this level, and all members send what it allows. See [`StoredForm`](crate::StoredForm) for
    /// a cluster that is held below it.
    pub const FLOOR: Self = Self(5);
    /// Messages of QoS 0 can wait in the backlog of an integration.
    pub const QUEUED_QOS_0: Self = Self(6);
    /// The control plane can publish events about integrations.
    pub const INTEGRATION_EVENTS: Self = Self(6);
    /// A node that returns copies the newest configuration of its peers.
    pub const PEER_SNAPSHOTS: Self = Self(6);
    /// A backup has the wills of its tenant.
    pub const WILLS_IN_BACKUPS: Self = Self(6);
    /// A restore of data gives integrations their subscriptions before it lets devices in.
    pub const RESTORED_SUBSCRIPTIONS: Self = Self(6);
    /// Organizations may cap the limits of their tenants. An older control plane would push the limits without the caps.
    pub const CAPS: Self = Self(6);
    /// Nodes find all queues of a tenant, and read any part of a queued payload.
    pub const WHOLE_QUEUES: Self = Self(6);
    /// Policies can have labels and claims as variables, and nodes get the labels of credentials.
    pub const POLICY_VARIABLES: Self = Self(6);
    /// Organizations can have templates. An older control plane would let a tenant read and change their copies.
    pub const TEMPLATES: Self = Self(6);
    /// All nodes have short leases, so a leader need not wait long for one whose process is gone.
    pub const SHORT_LEASES: Self = Self(6);
    /// An acknowledgement that needs several steps keeps the stored PUBREC of each message that is still in the queue.
    pub const KEPT_MARKS: Self = Self(6);
    /// The highest level that this version knows.
    pub const LATEST: Self = Self(6);
}
