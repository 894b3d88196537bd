//! All that is left of the levels below [`ClusterLevel::FLOOR`]: what a cluster does not store while it is held there.
//!
//! `--cluster-level-max` keeps the way back to an older release open, so the disks must have nothing that this release cannot
//! read. The way back needs no older form between processes, and none is sent.
//!
//! Each store and the front end has its older writers, and all its questions about these forms, in a module `held_level`.

use crate::ClusterLevel;

/// Something on the disks of nodes that 0.3.0 or an older release cannot read. The list never grows: a new format is a constant
/// of [`ClusterLevel`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoredForm {
    /// A node has only the data of its tenants, and passes other connections on.
    Slices,
    /// Sessions that are loaded from a backup.
    Restores,
    /// Payloads that are stored apart from their messages, such as those above 1 MiB.
    LargeMessages,
    /// Stamps and fences, by which no command outlives the lease of its node, and the times and numbers that order messages.
    Fences,
    /// Wills that are held and claimed, and that the store of retained messages remembers by client.
    Wills,
    /// Commands with several QoS 2 steps or messages, the numbers of refused publishes, and a bound on a session's PUBRELs.
    Qos2,
    /// The event log of tenants.
    EventLog,
    /// The command that drops queued messages.
    DropQueued,
    /// One command with the acknowledgements of many sessions.
    AcknowledgeAll,
    /// The count of a tenant's publishers in the store of retained messages.
    CountedPublishers,
    /// Zones, remote stores, reassigned slots and replaced members. All members must compute the same layout from them.
    Placement,
    /// Ephemeral members, and the command that forgets one.
    EphemeralNodes,
    /// Members for one tenant.
    DedicatedNodes,
    /// The partitions of a spread tenant.
    SpreadTenants,
    /// Bans, user names of any form, hashes with any position of the salt, and token issuers without an audience.
    Logins,
    /// A webhook that signs with two secrets.
    TwoSecrets,
    /// Sessions that do not expire while their tenant is locked out.
    PausedExpiry,
    /// Sessions of HTTP requests, which are counted apart from those of devices.
    HttpSessions,
    /// The command that removes the retained messages of a purged credential.
    PurgedRetained,
    /// A member's incarnation that grows while it writes.
    GrowingIncarnation,
    /// The command that lets replicas compare their rows, and a member that says that its disk is damaged.
    ComparedReplicas,
    /// The credentials, sessions and stamped messages of integrations.
    Integrations,
    /// A tenant that is being converted into a spread one, or restored.
    Conversion,
    /// An event webhook with headers, or with one event in each request.
    WebhookOptions,
    /// More than 256 objects of a tenant.
    ReservedObjects,
    /// More than a million tenants.
    UnboundedTenants,
    /// Custom domains.
    CustomDomains,
}

impl StoredForm {
    /// The level from which it is stored.
    #[inline]
    pub const fn level(self) -> ClusterLevel {
        ClusterLevel(match self {
            Self::Slices => 2,
            Self::Restores => 3,
            Self::LargeMessages
            | Self::Fences
            | Self::Wills
            | Self::Qos2
            | Self::EventLog
            | Self::DropQueued
            | Self::AcknowledgeAll
            | Self::CountedPublishers
            | Self::Placement
            | Self::EphemeralNodes
            | Self::DedicatedNodes
            | Self::SpreadTenants
            | Self::Logins
            | Self::TwoSecrets => 4,
            Self::PausedExpiry
            | Self::HttpSessions
            | Self::PurgedRetained
            | Self::GrowingIncarnation
            | Self::ComparedReplicas
            | Self::Integrations
            | Self::Conversion
            | Self::WebhookOptions
            | Self::ReservedObjects
            | Self::UnboundedTenants
            | Self::CustomDomains => 5,
        })
    }
}
