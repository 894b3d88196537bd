//! A running broker, as rows see it.

use std::net::{SocketAddr, SocketAddrV4};
use std::path::PathBuf;

use super::tls::{Sessions, TlsClient};

/// User name and password.
#[derive(Clone)]
pub(crate) struct Login {
    pub(crate) username: String,
    pub(crate) password: Option<String>,
}

impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Login({}, ..)", self.username)
    }
}

/// What carries MQTT.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    Tcp,
    WebSocket,
    Tls,
}

/// What carries MQTT, with what clients need for it.
#[derive(Debug, Clone)]
pub(crate) enum Carrier {
    Tcp,
    WebSocket,
    /// Each connection begins a new TLS session.
    Tls(TlsClient),
}

/// A port of a broker.
#[derive(Debug, Clone)]
pub(crate) struct Port {
    pub(crate) address: SocketAddr,
    pub(crate) carrier: Carrier,
}

/// Where a client connects, and as which user.
#[derive(Debug, Clone)]
pub(crate) struct Endpoint {
    pub(crate) port: Port,
    pub(crate) login: Option<Login>,
}

/// The ports of a broker for each transport, and the certificate that clients must trust (PEM).
#[derive(Debug, Clone)]
pub(crate) struct Ports {
    pub(crate) tcp: SocketAddrV4,
    pub(crate) websocket: SocketAddrV4,
    pub(crate) tls: SocketAddrV4,
    pub(crate) ca_file: PathBuf,
}

/// Port and process of a running broker.
#[derive(Debug, Clone)]
pub(crate) struct Broker {
    /// The port that clients use.
    pub(crate) port: Port,
    /// The certificate that clients must trust if they use TLS (PEM).
    pub(crate) ca_file: PathBuf,
    /// `None`: it accepts everybody.
    pub(crate) login: Option<Login>,
    /// Users that have nothing to do with the one above, nor with each other. For Tessera: one of each other tenant.
    pub(crate) others: Vec<Login>,
    /// The process that serves the clients.
    pub(crate) pid: u32,
    /// `None` unless the row needs a cluster. Then port and process are those of its first serving node.
    pub(crate) cluster: Option<Cluster>,
}

/// The nodes of a broker.
#[derive(Debug, Clone)]
pub(crate) struct Cluster {
    /// The ports for TCP of the nodes that serve clients.
    pub(crate) mqtt_addresses: Vec<SocketAddrV4>,
    /// Where Tessera's nodes serve their metrics.
    pub(crate) admin_addresses: Vec<SocketAddrV4>,
    /// Also those of nodes without clients.
    pub(crate) pids: Vec<u32>,
}

impl Port {
    pub(crate) fn tcp(address: SocketAddrV4) -> Self {
        Self {
            address: address.into(),
            carrier: Carrier::Tcp,
        }
    }
}

impl From<&Broker> for Endpoint {
    fn from(broker: &Broker) -> Self {
        Self {
            port: broker.port.clone(),
            login: broker.login.clone(),
        }
    }
}

impl Ports {
    pub(crate) const fn address(&self, transport: Transport) -> SocketAddrV4 {
        match transport {
            Transport::Tcp => self.tcp,
            Transport::WebSocket => self.websocket,
            Transport::Tls => self.tls,
        }
    }

    pub(crate) fn port(&self, transport: Transport) -> anyhow::Result<Port> {
        Ok(Port {
            address: self.address(transport).into(),
            carrier: match transport {
                Transport::Tcp => Carrier::Tcp,
                Transport::WebSocket => Carrier::WebSocket,
                Transport::Tls => Carrier::Tls(TlsClient::new(&self.ca_file, Sessions::New)?),
            },
        })
    }
}

impl Broker {
    /// The same broker for clients of the first other user.
    pub(crate) fn neighbour(&self) -> Self {
        Self {
            login: self.others.first().cloned(),
            ..self.clone()
        }
    }

    /// One for each node that serves clients.
    pub(crate) fn endpoints(&self) -> Vec<Endpoint> {
        let Some(cluster) = &self.cluster else {
            return vec![self.into()];
        };
        let endpoint = |address| Endpoint {
            port: Port::tcp(address),
            login: self.login.clone(),
        };
        cluster
            .mqtt_addresses
            .iter()
            .copied()
            .map(endpoint)
            .collect()
    }

    /// The processes of all nodes.
    pub(crate) fn pids(&self) -> &[u32] {
        match &self.cluster {
            Some(cluster) => &cluster.pids,
            None => std::slice::from_ref(&self.pid),
        }
    }

    /// The same broker for the clients of each user.
    pub(crate) fn users(&self) -> Vec<Self> {
        let others = self.others.iter().map(|login| Self {
            login: Some(login.clone()),
            ..self.clone()
        });
        std::iter::once(self.clone()).chain(others).collect()
    }
}
