//! A device's connection over TLS.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tessera_frontend::DeviceStream;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

/// A TLS connection after its handshake.
#[derive(Debug)]
pub struct TlsDevice {
    stream: TlsStream<TcpStream>,
    /// The last read found something. TLS decrypts whole records, so there may be more in memory.
    may_have_input: bool,
}

impl TlsDevice {
    /// Takes a stream whose handshake is done.
    pub const fn new(stream: TlsStream<TcpStream>) -> Self {
        Self {
            stream,
            // The client's first bytes may have come with the end of its handshake.
            may_have_input: true,
        }
    }

    /// Waits for the client's next bytes, and leaves them to be read. None: it has closed the connection.
    pub(crate) async fn peek(&mut self) -> io::Result<&[u8]> {
        self.stream.fill_buf().await
    }
}

impl DeviceStream for TlsDevice {
    fn has_buffered_input(&self) -> bool {
        self.may_have_input
    }

    fn has_buffered_output(&self) -> bool {
        self.stream.get_ref().1.wants_write()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        self.stream.get_ref().0.poll_network_ready(cx, interest)
    }
}

impl AsyncRead for TlsDevice {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.stream).poll_read(cx, buffer);
        self.may_have_input = read.is_ready();
        read
    }
}

impl AsyncWrite for TlsDevice {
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
