//! The levels by which versions agree on what they may store and send.

use serde::{Deserialize, Serialize};

/// What all members of a cluster must be able to do. It only grows, when an operator says so. A version does nothing
/// that needs a higher level, so the version before can be started again until then.
///
/// Each node also tells the control plane the highest level that it knows. The control plane accepts no configuration
/// that a node could not read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ClusterLevel(pub u16);

impl ClusterLevel {
    /// Every node has all data.
    pub const FIRST: Self = Self(1);
    /// A node has only the data of its tenants, and passes other connections on.
    pub const SLICES: Self = Self(2);
    /// Sessions can be loaded from a backup.
    pub const RESTORE: Self = Self(3);
    /// Messages can be larger than 1 MiB.
    pub const LARGE_MESSAGES: Self = Self(4);
    /// Nothing that a node sends outlives its lease, and wills and retained messages keep their order across nodes.
    pub const ORDERED_DELIVERY: Self = Self(4);
    /// The loss of a connection is stored with its will, before the will is due.
    pub const HELD_WILLS: Self = Self(4);
    /// A will that its client could still cancel is claimed before it is published.
    pub const CLAIMED_WILLS: Self = Self(4);
    /// A third node relays the calls between two nodes that cannot reach each other.
    pub const RELAY: Self = Self(4);
    /// A refused QoS 2 publish keeps its number, for the case that its client does not get the refusal.
    pub const REFUSED_PUBLISHES: Self = Self(4);
    /// The inbox stores the event log of tenants.
    pub const EVENT_LOG: Self = Self(4);
    /// Queued messages can be dropped on request.
    pub const DROP_QUEUED: Self = Self(4);
    /// One command stores the acknowledgements of many sessions.
    pub const ACKNOWLEDGE_ALL: Self = Self(4);
    /// One command has several steps of a session's QoS 2 handshakes.
    pub const QOS2_STEPS: Self = Self(4);
    /// One command stores several QoS 2 messages of persistent publishers.
    pub const SHARED_QOS2_INSERTS: Self = Self(4);
    /// A node writes new entries of its log to a journal.
    pub const JOURNAL: Self = Self(4);
    /// The replicas of a range are placed in different zones.
    pub const ZONES: Self = Self(4);
    /// Ephemeral nodes can join. They use sessions and retained messages without a replica, and are forgotten after their end.
    pub const EPHEMERAL_NODES: Self = Self(4);
    /// A tenant can be spread over all nodes.
    pub const SPREAD_TENANTS: Self = Self(4);
    /// A tenant can have nodes of its own.
    pub const DEDICATED_NODES: Self = Self(4);
    /// A node that joins without the role of a store has no replicas of it.
    pub const REMOTE_STORES: Self = Self(4);
    /// Nodes that serve no devices reassign slots to each other, by load and size.
    pub const REBALANCING: Self = Self(4);
    /// The leader of a tenant's routes asks the nodes whether they show a change, once for all SUBACKs that wait.
    pub const SHARED_CATCH_UP: Self = Self(4);
    /// A node tells the sender of a message whether a receiver with a full queue has taken or refused it.
    pub const HELD_MESSAGES: Self = Self(4);
    /// A message of QoS 0 travels to a node once for many persistent sessions.
    pub const SHARED_COPIES: Self = Self(4);
    /// A client that acknowledges nothing is owed a bounded number of PUBRELs for the messages that its queue drops.
    pub const BOUNDED_RELEASES: Self = Self(4);
    /// Members tell each other which ones they have replaced, because those are down for long.
    pub const REPLACED_MEMBERS: Self = Self(4);
    /// The store of retained messages remembers all wills of a client in one row.
    pub const WILLS_BY_CLIENT: Self = Self(4);
    /// A node compares its configuration with those of the others, before it drops something that a policy denies.
    pub const COMPARED_CONFIG: Self = Self(4);
    /// The store of retained messages remembers only a bounded number of a tenant's publishers for long.
    pub const COUNTED_PUBLISHERS: Self = Self(4);
    /// A follower asks its leader how much of the log all replicas have, and purges that.
    pub const REPLICATED_INDEX: Self = Self(4);
    /// Sessions do not expire while their tenant is locked out.
    pub const PAUSED_EXPIRY: Self = Self(5);
    /// An event webhook can have headers, and can get one event in each request.
    pub const WEBHOOK_OPTIONS: Self = Self(5);
    /// A tenant can have more than 256 objects, because each type has reserved room.
    pub const RESERVED_OBJECTS: Self = Self(5);
    /// The sessions and connections of HTTP requests take no place from devices.
    pub const HTTP_COUNTED_APART: Self = Self(5);
    /// Only one HTTP request with `match: any` waits on a response topic, on all nodes together.
    pub const RESPONSE_LOCKS: Self = Self(5);
    /// Nodes ask each other for a tenant's figures below `$SYS/broker/`.
    pub const CLUSTER_FIGURES: Self = Self(5);
    /// The retained messages of a purged credential are removed.
    pub const PURGED_RETAINED: Self = Self(5);
    /// A member's incarnation grows while it writes, so that the others notice a disk snapshot from the same run.
    pub const GROWING_INCARNATION: Self = Self(5);
    /// Replicas compare digests of their rows, and a member can say that its disk is damaged.
    pub const COMPARED_REPLICAS: Self = Self(5);
    /// Nodes sort and search clients, and count their messages, denials and drops.
    pub const CLIENT_ACTIVITY: Self = Self(5);
    /// An ephemeral node copies the tenants that it needs from permanent nodes, instead of taking a snapshot.
    pub const COPIED_TENANTS: Self = Self(5);
    /// There can be more than a million tenants.
    pub const UNBOUNDED_TENANTS: Self = Self(5);
    /// A host name of the customer can lead to its tenant.
    pub const CUSTOM_DOMAINS: Self = Self(5);
    /// Integrations have managed credentials, whose messages are stamped and whose drops are counted.
    pub const INTEGRATIONS: Self = Self(5);
    /// An ordinary tenant can be converted into a spread one.
    pub const CONVERSION: Self = Self(5);
    /// A leader delays the entries and commits that nobody on a follower waits for.
    pub const LAZY_REPLICATION: Self = Self(5);
    /// Small batches of QoS 0 messages travel between nodes without a response of their own.
    pub const ONE_WAY_BATCHES: Self = Self(5);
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
    /// The highest level that this version knows.
    pub const LATEST: Self = Self(6);
}
