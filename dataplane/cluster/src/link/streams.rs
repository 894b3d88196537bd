//! Streams: connections between two members that carry the bytes of one device each.
//!
//! A stream begins with one byte that no TLS record begins with. So the link can give it away before the handshake, and
//! thousands of devices that connect at once do not delay heartbeats.

use std::io;
use std::sync::Arc;

use tessera_tenancy::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::dial::connect_from;
use super::{Link, Shared};
use crate::tls::{certified_node, expected_name};

pub(super) const FIRST_BYTE: u8 = b'S';
/// Streams that wait to be taken. More are closed, and their nodes try another one.
const WAITING_MAX: usize = 1_024;

/// A stream that somebody has opened to this node.
#[derive(Debug)]
pub struct ArrivedStream {
    stream: std::net::TcpStream,
    tls: Arc<ServerConfig>,
}

impl ArrivedStream {
    /// Does the handshake, on the caller's runtime. Returns the member at the other end, and fails if it is none.
    /// The caller limits the time.
    pub async fn accept(self) -> io::Result<(NodeId, server::TlsStream<TcpStream>)> {
        let mut stream = TcpStream::from_std(self.stream)?;
        stream.read_u8().await?;
        let stream = TlsAcceptor::from(self.tls).accept(stream).await?;
        let from = certified_node(stream.get_ref().1.peer_certificates());
        Ok((from.ok_or(io::ErrorKind::PermissionDenied)?, stream))
    }
}

impl Link {
    /// Opens a stream to another node, on the caller's runtime. The caller limits the time.
    pub async fn open_stream(&self, to: NodeId) -> io::Result<client::TlsStream<TcpStream>> {
        let address = self.0.address(to).ok_or(io::ErrorKind::NotFound)?;
        let open = |address| self.open_stream_at(to, address);
        self.0.reach(to, &address, open).await
    }

    async fn open_stream_at(
        &self,
        to: NodeId,
        address: String,
    ) -> io::Result<client::TlsStream<TcpStream>> {
        let mut stream = connect_from(self.0.source(), &address).await?;
        stream.set_nodelay(true)?;
        stream.write_u8(FIRST_BYTE).await?;
        let name = expected_name(to).map_err(io::Error::other)?;
        let connector = TlsConnector::from(Arc::clone(&self.0.tls.load().client));
        connector.connect(name, stream).await
    }

    /// The streams that are opened to this node from now on. Only the first caller gets any.
    pub fn streams(&self) -> mpsc::Receiver<ArrivedStream> {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        self.0.streams.get_or_init(|| sender);
        receiver
    }
}

/// Gives a stream to whoever has asked for them, or closes it.
pub(super) fn hand_over(shared: &Shared, stream: TcpStream) {
    if let (Some(streams), Ok(stream)) = (shared.streams.get(), stream.into_std()) {
        let tls = Arc::clone(&shared.tls.load().server);
        drop(streams.try_send(ArrivedStream { stream, tls }));
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::ClusterId;
    use tokio::net::TcpListener;

    use super::*;
    use crate::tls::guest_config;
    use crate::{ClusterKey, Life, LinkOptions};

    #[tokio::test]
    async fn only_a_member_can_open_a_stream() {
        let (node, key) = (NodeId(1), Arc::new(ClusterKey::generate().unwrap()));
        let guest = TlsConnector::from(Arc::new(guest_config(key.anchor().clone()).unwrap()));
        let (cluster, life) = (ClusterId::from_bytes([1; 16]), Life::default());
        let link = Link::start(LinkOptions {
            node,
            cluster,
            life,
            keys: key.into(),
        })
        .unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        link.listen(listener);
        link.set_address(node, &address.to_string());
        let mut streams = link.streams();
        let mut accept = async || streams.recv().await.unwrap().accept().await;

        let (opened, accepted) = tokio::join!(link.open_stream(node), accept());
        opened.unwrap().write_u8(7).await.unwrap();
        let (from, mut accepted) = accepted.unwrap();
        assert_eq!((from, accepted.read_u8().await.unwrap()), (node, 7));

        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_u8(FIRST_BYTE).await.unwrap();
        let opening = guest.connect(expected_name(node).unwrap(), stream);
        let (_opened, refused) = tokio::join!(opening, accept());
        assert_eq!(refused.unwrap_err().kind(), io::ErrorKind::PermissionDenied);
    }
}
