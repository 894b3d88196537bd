//! How connections and their clients are named and ordered.

use std::sync::Arc;

use tessera_mqtt::ClientId;
use tessera_tenancy::PrincipalId;

/// The number of a connection. A process uses each number once. Its first half is the time of CONNECT, so that this takes
/// no further memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ConnectionId(pub(crate) u64);

impl ConnectionId {
    /// `count`: how many connections the process had before.
    pub(crate) const fn new(unix_seconds: u64, count: u64) -> Self {
        Self(unix_seconds << 32 | count & 0xFFFF_FFFF)
    }

    /// When CONNECT was accepted.
    pub(crate) const fn unix_seconds(self) -> u64 {
        self.0 >> 32
    }
}

/// A client identifier in the order of lists: shorter ones first, as the stores have them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListedClient(pub(super) Arc<ClientId>);

impl Ord for ListedClient {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        let (own, other) = (self.0.as_bytes(), other.0.as_bytes());
        (own.len(), own).cmp(&(other.len(), other))
    }
}

impl PartialOrd for ListedClient {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl From<ClientId> for ListedClient {
    fn from(client: ClientId) -> Self {
        Self(Arc::new(client))
    }
}

/// A connection and its principal, whose connections stand together in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ConnectionKey {
    pub(crate) principal: PrincipalId,
    pub(crate) connection: ConnectionId,
}
