//! A connection in memory.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use parking_lot::Mutex;
use tessera_frontend::DeviceStream;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};

/// Gives the bytes of a client in pieces, then ends. Records what is written to it.
#[derive(Debug)]
pub(super) struct Recorded {
    sent: Vec<u8>,
    bytes_read: usize,
    piece: usize,
    written: Arc<Mutex<Vec<u8>>>,
}

impl Recorded {
    pub(super) fn new(sent: &[u8], piece: usize) -> Self {
        Self {
            sent: sent.to_vec(),
            bytes_read: 0,
            piece,
            written: Arc::default(),
        }
    }

    pub(super) const fn bytes_read(&self) -> usize {
        self.bytes_read
    }

    pub(super) fn written(&self) -> Arc<Mutex<Vec<u8>>> {
        Arc::clone(&self.written)
    }
}

impl AsyncRead for Recorded {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let rest = &self.sent[self.bytes_read..];
        let length = rest.len().min(self.piece).min(buffer.remaining());
        buffer.put_slice(&rest[..length]);
        self.bytes_read += length;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Recorded {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.written.lock().extend_from_slice(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl DeviceStream for Recorded {
    fn has_buffered_input(&self) -> bool {
        false
    }

    fn has_buffered_output(&self) -> bool {
        false
    }

    fn poll_network_ready(&self, _: &mut Context<'_>, _: Interest) -> Poll<io::Result<Ready>> {
        Poll::Ready(Ok(Ready::READABLE | Ready::WRITABLE))
    }
}
