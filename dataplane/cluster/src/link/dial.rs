//! Connects to another node.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tessera_shard::Lane;
use tessera_tenancy::NodeId;
use tokio::io::BufReader;
use tokio::net::{TcpSocket, TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::Shared;
use crate::limits::{CONNECT_MAX, LaneLimits};
use crate::outgoing::OutgoingLane;
use crate::pump::{ConnectionError, Pump};
use crate::tls::expected_name;

/// Opens the connection of a lane, and moves its frames until it ends.
pub(super) async fn connect(shared: Arc<Shared>, to: NodeId, lane: Lane, calls: Arc<OutgoingLane>) {
    // Also if the link is shut down, or this task panics.
    let end = Ending {
        shared: Arc::clone(&shared),
        calls: Arc::clone(&calls),
    };
    let opening = timeout(CONNECT_MAX, open(&shared, to, lane)).await;
    let error = match opening.unwrap_or(Err(ConnectionError::TooSlow(CONNECT_MAX))) {
        Ok(pump) => {
            calls.connected();
            shared.outages.note_connected(to);
            let reached = pump.stream().get_ref().0.get_ref().peer_addr();
            shared.connections.note_opened(to, reached.ok());
            shared.own_address.dialed.fetch_add(1, Ordering::Relaxed);
            let error = pump.run(&*calls).await;
            shared.own_address.dialed.fetch_sub(1, Ordering::Relaxed);
            shared.note_closed(to);
            error
        }
        Err(error) => {
            // A node that was removed has no address.
            if let Some(address) = shared.address(to) {
                shared.outages.note_failure(to, &address, &error);
            }
            error
        }
    };
    tracing::debug!(%to, ?lane, %error, "a connection to another node has ended");
    drop(end);
}

struct Ending {
    shared: Arc<Shared>,
    calls: Arc<OutgoingLane>,
}

impl Drop for Ending {
    fn drop(&mut self) {
        self.calls.disconnected(self.shared.now());
    }
}

/// Connects from this address, if it can reach the other one.
pub(super) async fn connect_from(source: Option<IpAddr>, address: &str) -> io::Result<TcpStream> {
    let mut outcome = Err(io::ErrorKind::NotFound.into());
    for to in lookup_host(address).await? {
        let socket = match to {
            SocketAddr::V4(_) => TcpSocket::new_v4()?,
            SocketAddr::V6(_) => TcpSocket::new_v6()?,
        };
        if let Some(source) = source.filter(|source| source.is_ipv4() == to.is_ipv4()) {
            socket.bind(SocketAddr::new(source, 0))?;
        }
        outcome = socket.connect(to).await;
        if outcome.is_ok() {
            break;
        }
    }
    outcome
}

async fn open(
    shared: &Shared,
    to: NodeId,
    lane: Lane,
) -> Result<Pump<TlsStream<BufReader<TcpStream>>>, ConnectionError> {
    let address = shared.address(to).ok_or(ConnectionError::NoAddress)?;
    let shake = |address: String| async move { shake_hands(shared, to, &address).await };
    let stream = shared.reach(to, &address, shake).await?;
    let body_bytes_max = LaneLimits::of(lane).body_bytes_max;
    let mut pump = Pump::new(stream, body_bytes_max, shared.frames_sent.clone());
    pump.write_hello(&shared.hello(to, lane)).await?;
    let theirs = pump.read_hello().await?;
    shared.agree(&theirs)?;
    Ok(pump)
}

/// Succeeds only if the node `to` answers at this address.
pub(super) async fn shake_hands(
    shared: &Shared,
    to: NodeId,
    address: &str,
) -> Result<TlsStream<BufReader<TcpStream>>, ConnectionError> {
    let stream = connect_from(shared.source(), address).await?;
    stream.set_nodelay(true)?;
    let name = expected_name(to).map_err(|_invalid| ConnectionError::OtherNode)?;
    let connector = TlsConnector::from(Arc::clone(&shared.tls.load().client));
    Ok(connector.connect(name, BufReader::new(stream)).await?)
}
