//! What a node knows of one client.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::ids::NodeId;
use crate::response_size::{ESCAPED_BYTES_MAX, REST_BYTES_MAX};

/// Longest client identifier that can be asked about, in bytes. Nodes accept no longer ones.
pub const CLIENT_ID_LEN_MAX: usize = 256;

/// The order of clients in lists: shorter identifiers first. Their stored sessions are in this order, too.
pub const fn client_order(client_id: &str) -> (usize, &str) {
    (client_id.len(), client_id)
}

/// What a node knows of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientState {
    /// Its identifier.
    pub client_id: String,
    /// The user name of its credential or token. `None`: the credential was deleted.
    pub username: Option<String>,
    /// Whether it is connected.
    pub presence: Presence,
    /// How long its session lasts without a connection, as in CONNECT: 0 ends with it, `u32::MAX` never ends.
    pub session_expiry_seconds: u32,
    /// Its subscriptions.
    pub subscriptions: u32,
    /// Messages that wait for it.
    pub queued_messages: u64,
}

impl ClientState {
    /// Whether it is connected to any node.
    pub const fn is_online(&self) -> bool {
        !matches!(self.presence, Presence::Offline { .. })
    }

    pub(crate) fn json_bytes_max(&self) -> usize {
        let username = self.username.as_ref().map_or(0, String::len);
        (self.client_id.len() + username) * ESCAPED_BYTES_MAX + REST_BYTES_MAX
    }
}

/// Whether a client is connected, as one node knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
pub enum Presence {
    /// It is connected to the node that answers.
    Here {
        /// Since when, in Unix milliseconds.
        since_ms: u64,
        /// The version of MQTT: `3.1`, `3.1.1` or `5`.
        protocol: String,
        /// Where it is.
        address: IpAddr,
    },
    /// It is connected to another node, which can tell more.
    Elsewhere {
        /// Which one.
        node: NodeId,
    },
    /// It is not connected, and has a stored session.
    Offline {
        /// Since when, in Unix milliseconds. `None`: not known.
        since_ms: Option<u64>,
        /// When the session ends. `None`: never.
        expires_ms: Option<u64>,
    },
}
