//! Connections whose first request may be something other than the start of a WebSocket.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use ipnet::IpNet;
use tessera_frontend::{DeviceStream, Peer, PeerDetails};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio_tungstenite::tungstenite::http::HeaderMap;
use tokio_tungstenite::tungstenite::http::uri::Authority;

use crate::peer;
use crate::websocket::forwarded;

/// A connection on which a client has begun to send an HTTP request. Nothing of it is read.
#[derive(Debug)]
pub struct HttpConnection {
    /// Its bytes, decrypted.
    pub stream: HttpStream,
    /// Its other end.
    pub peer: HttpPeer,
}

/// The bytes of an HTTP connection.
#[derive(Debug)]
pub struct HttpStream {
    /// These are read first.
    unread: Bytes,
    stream: Box<dyn DeviceStream>,
}

/// The other end of an HTTP connection. If it is a proxy, each request may be of another client.
#[derive(Debug, Clone)]
pub struct HttpPeer {
    pub(crate) peer: Peer,
    /// Empty unless the connection is from one of them.
    pub(crate) proxies: Vec<IpNet>,
}

/// Whether a client surely wants a WebSocket or nothing, by its first bytes: it sends GET, and the path is not below `/v1/`.
pub(crate) fn is_for_websocket(first: &[u8]) -> bool {
    const BELOW_V1: &[u8] = b"GET /v1/";
    first.starts_with(b"GET ") && !first.starts_with(BELOW_V1) && !BELOW_V1.starts_with(first)
}

impl HttpConnection {
    pub(crate) fn new(stream: impl DeviceStream, peer: Peer, proxies: &[IpNet]) -> Self {
        Self {
            stream: HttpStream {
                unread: Bytes::new(),
                stream: Box::new(stream),
            },
            peer: HttpPeer {
                peer,
                proxies: proxies.to_vec(),
            },
        }
    }
}

impl HttpPeer {
    /// What the TLS handshake has said.
    pub fn handshake(&self) -> Option<&PeerDetails> {
        self.peer.details.as_deref()
    }

    /// Where the client of a request is. `None`: a proxy has not said it.
    pub fn address(&self, headers: &HeaderMap) -> Option<SocketAddr> {
        match self.proxies[..] {
            [] => Some(self.peer.address),
            _ => forwarded::client(headers, &self.proxies),
        }
    }

    /// The client of a request from this address, with this header `Host`.
    pub fn of_request(&self, address: SocketAddr, host: &[u8]) -> Peer {
        let mut peer = Peer {
            address,
            details: self.peer.details.clone(),
        };
        if let Ok(host) = Authority::try_from(host) {
            peer::add_server_name(&mut peer, host.host());
        }
        peer
    }
}

impl HttpStream {
    /// Puts back bytes that were read, so that they are read again.
    pub fn unread(&mut self, bytes: &[u8]) {
        self.unread = [bytes, &self.unread].concat().into();
    }
}

impl AsyncRead for HttpStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.unread.is_empty() {
            return Pin::new(&mut self.stream).poll_read(cx, into);
        }
        let len = self.unread.len().min(into.remaining());
        into.put_slice(&self.unread.split_to(len));
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for HttpStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

impl DeviceStream for HttpStream {
    fn has_buffered_input(&self) -> bool {
        !self.unread.is_empty() || self.stream.has_buffered_input()
    }

    fn has_buffered_output(&self) -> bool {
        self.stream.has_buffered_output()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        self.stream.poll_network_ready(cx, interest)
    }
}
