//! What is known of a device before its CONNECT.

use std::fmt;
use std::net::SocketAddr;

use tessera_tenancy::TenantId;

/// The other end of a connection.
#[derive(Debug, Clone)]
pub struct Peer {
    /// Where the device is. Behind a proxy: what the proxy says.
    pub address: SocketAddr,
    /// What its TLS or HTTP handshake said. Most plain connections have none, and it takes no memory then.
    pub details: Option<Box<PeerDetails>>,
}

/// What a handshake said before MQTT began.
#[derive(Debug, Clone, Default)]
pub struct PeerDetails {
    /// The names under which the device knows the server, in lower case: from TLS (SNI) and from the HTTP header
    /// `Host` of a WebSocket, without the port.
    pub server_names: Vec<String>,
    /// The device's certificate in DER form, then those that it sent with it. The handshake has shown that the device
    /// has the key of the first one. Nobody has checked who issued it.
    pub certificates: Vec<Vec<u8>>,
    /// Set for an inner connection: one that a node has opened for HTTP requests.
    pub http: Option<HttpCaller>,
}

/// Whose HTTP requests an inner connection carries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HttpCaller {
    /// Somebody who logs in as a device does.
    Device,
    /// The control plane, which has checked that its caller may do everything with the messages of this tenant.
    Api(TenantId),
}

impl Peer {
    /// See [`PeerDetails::http`].
    pub fn http(&self) -> Option<HttpCaller> {
        self.details.as_ref()?.http
    }

    /// See [`PeerDetails::server_names`].
    pub(crate) fn server_names(&self) -> &[String] {
        let details = self.details.as_deref();
        details.map_or(&[], |details| &details.server_names)
    }

    /// See [`PeerDetails::certificates`].
    pub(crate) fn certificates(&self) -> &[Vec<u8>] {
        let details = self.details.as_deref();
        details.map_or(&[], |details| &details.certificates)
    }
}

impl From<SocketAddr> for Peer {
    fn from(address: SocketAddr) -> Self {
        Self {
            address,
            details: None,
        }
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.address, f)
    }
}
