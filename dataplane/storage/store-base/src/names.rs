//! The names that several stores use for one thing: a node session, a client's session, its owner, a
//! publish.

use std::fmt;

use tessera_mqtt::ClientId;
use tessera_tenancy::NodeId;

/// One life of a node's front end, as the shards know it. A restarted node gets a larger number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NodeSession {
    /// The node that runs the front end.
    pub node: NodeId,
    /// Larger at each opening by that node; at least 1.
    pub number: u64,
}

/// One life of a client's session. A later session of the same client has a larger number. The inbox
/// store gives the numbers; 0 stands for every transient session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct SessionIncarnation(pub u64);

impl fmt::Display for SessionIncarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// Which connection owns a session. Each attach raises it; what an earlier owner still asks for is
/// refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct OwnerEpoch(pub u64);

impl OwnerEpoch {
    /// For a route that no session owns.
    pub const NONE: Self = Self(0);
    /// Later than every owner: the session has ended.
    pub const LAST: Self = Self(u64::MAX);
}

/// Identifies one QoS 2 publish, however often the client sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishOrigin {
    /// The publisher.
    pub client: ClientId,
    /// The publisher's session.
    pub incarnation: SessionIncarnation,
    /// The number of the publish in that session. Numbers have no gaps.
    pub number: u64,
    /// Publishes with a smaller number are finished: the client will not send them again.
    pub floor: u64,
}
