//! The levels by which the members of a cluster agree on the formats that they store.

use serde::{Deserialize, Serialize};

/// Which formats a cluster may store. It only grows. A version stores nothing that needs a higher level, so the release before it
/// can be started again until the level rises.
///
/// A new format gets a constant here, which is deleted with its gate once the format is released.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ClusterLevel(pub u16);

impl ClusterLevel {
    /// The level of the last release. This version writes no older format, so older data takes this level as it opens.
    pub const FLOOR: Self = Self(6);
    /// The commands and rows by which the inbox makes room at a full tenant, and counts what integrations have delivered.
    pub const KEEPS_ACKNOWLEDGED: Self = Self(7);
    /// Registrations have a [`Precedence`](crate::Precedence), policies name client identifiers, and issuers name the claims for
    /// audience and tenant.
    pub const LOGIN_RULES: Self = Self(7);
    /// The record of a tenant names its organization.
    pub const FAIR_ORGANIZATIONS: Self = Self(7);
    /// A node session can have a long lease, and a leader can be asked to hold a batch until its next commit.
    pub const PACE_AND_LONG_LEASES: Self = Self(7);
    /// A command can set a retained message only if the topic has a certain one.
    pub const CONDITIONAL_RETAINED: Self = Self(7);
    /// Nodes with the role `devices` reassign slots too.
    pub const ALL_NODES_REBALANCE: Self = Self(7);
    /// The highest level that this version knows.
    pub const LATEST: Self = Self(7);
}
