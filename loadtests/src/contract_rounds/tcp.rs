//! A client's connection to a real node.

use std::io;
use std::time::Duration;

use bytes::BytesMut;
use tessera_sim::devices::Wire;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Longest wait for a connection.
const CONNECT_MAX: Duration = Duration::from_secs(10);
/// Largest number of bytes for one read.
const READ_BYTES: usize = 4_096;

/// A TCP connection to a node, for the clients of the simulation.
#[derive(Debug)]
pub(crate) struct Tcp(TcpStream);

impl Tcp {
    pub(crate) async fn connect(address: &str) -> io::Result<Self> {
        let stream = timeout(CONNECT_MAX, TcpStream::connect(address)).await??;
        stream.set_nodelay(true)?;
        Ok(Self(stream))
    }
}

impl Wire for Tcp {
    async fn send(&mut self, bytes: &mut BytesMut) -> io::Result<()> {
        self.0.write_all_buf(bytes).await
    }

    async fn receive(&mut self, into: &mut BytesMut) -> bool {
        into.reserve(READ_BYTES);
        matches!(self.0.read_buf(into).await, Ok(1..))
    }

    /// Reads directly from the socket: tokio may not have noticed yet that there are bytes.
    fn receive_arrived(&mut self, into: &mut BytesMut) {
        let mut bytes = [0; READ_BYTES];
        while let Ok(len @ 1..) = rustix::io::read(&self.0, &mut bytes) {
            into.extend_from_slice(&bytes[..len]);
        }
    }

    fn reset(&mut self) {
        // If this fails, the connection has already ended.
        self.0.set_zero_linger().ok();
    }
}
