//! A connection in memory. Unlike a socket, it wakes its reader at once, so a paused clock never jumps over bytes that are
//! on their way.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::{Buf as _, BytesMut};
use parking_lot::Mutex;
use tessera_frontend::{DeviceStream, Frontend};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};

/// The address that a front end is told for the device of a pipe.
pub(crate) const PEER: SocketAddr = SocketAddr::V4(SocketAddrV4::new(Ipv4Addr::LOCALHOST, 50_000));
/// Bytes that may be on their way in each direction.
const CAPACITY: usize = 1 << 20;

/// One end of a connection.
#[derive(Debug)]
pub(crate) struct Pipe {
    incoming: Arc<Mutex<Direction>>,
    outgoing: Arc<Mutex<Direction>>,
}

#[derive(Debug, Default)]
struct Direction {
    bytes: BytesMut,
    /// Nothing more can be written. What has arrived can still be read.
    is_closed: bool,
    is_reader_gone: bool,
    reader: Option<Waker>,
    writer: Option<Waker>,
}

impl Pipe {
    /// Both ends of a new connection.
    pub(crate) fn pair() -> (Self, Self) {
        let (incoming, outgoing) = (Arc::default(), Arc::default());
        let other = Self {
            incoming: Arc::clone(&outgoing),
            outgoing: Arc::clone(&incoming),
        };
        (Self { incoming, outgoing }, other)
    }

    /// The device's end of a new connection that this front end serves.
    pub(crate) fn served_by(frontend: &Frontend) -> Self {
        let (device, server) = Self::pair();
        frontend.serve(server, PEER);
        device
    }
}

impl Direction {
    fn read_readiness(&mut self, cx: &Context<'_>) -> Ready {
        if self.is_closed {
            return Ready::READABLE | Ready::READ_CLOSED;
        }
        if !self.bytes.is_empty() {
            return Ready::READABLE;
        }
        self.reader = Some(cx.waker().clone());
        Ready::EMPTY
    }

    fn write_readiness(&mut self, cx: &Context<'_>) -> Ready {
        if self.is_closed || self.bytes.len() < CAPACITY {
            return Ready::WRITABLE;
        }
        self.writer = Some(cx.waker().clone());
        Ready::EMPTY
    }

    fn close(&mut self) {
        self.is_closed = true;
        wake(&mut self.reader);
    }

    fn stop_reading(&mut self) {
        self.is_reader_gone = true;
        self.bytes.clear();
        wake(&mut self.writer);
    }
}

fn wake(waiting: &mut Option<Waker>) {
    if let Some(waker) = waiting.take() {
        waker.wake();
    }
}

impl Drop for Pipe {
    fn drop(&mut self) {
        self.outgoing.lock().close();
        self.incoming.lock().stop_reading();
    }
}

impl AsyncRead for Pipe {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let mut incoming = self.incoming.lock();
        if incoming.read_readiness(cx).is_empty() {
            return Poll::Pending;
        }
        let len = incoming.bytes.len().min(into.remaining());
        into.put_slice(&incoming.bytes[..len]);
        incoming.bytes.advance(len);
        wake(&mut incoming.writer);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Pipe {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let mut outgoing = self.outgoing.lock();
        if outgoing.write_readiness(cx).is_empty() {
            return Poll::Pending;
        }
        if outgoing.is_closed {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        }
        // As with TCP, the first write that finds no reader succeeds, and only later ones fail.
        outgoing.is_closed = outgoing.is_reader_gone;
        let len = bytes.len().min(CAPACITY - outgoing.bytes.len());
        outgoing.bytes.extend_from_slice(&bytes[..len]);
        wake(&mut outgoing.reader);
        Poll::Ready(Ok(len))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.outgoing.lock().close();
        Poll::Ready(Ok(()))
    }
}

impl DeviceStream for Pipe {
    fn has_buffered_input(&self) -> bool {
        false
    }

    fn has_buffered_output(&self) -> bool {
        false
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        let mut ready = Ready::EMPTY;
        if interest.is_readable() {
            ready |= self.incoming.lock().read_readiness(cx);
        }
        if interest.is_writable() {
            ready |= self.outgoing.lock().write_readiness(cx);
        }
        match ready.is_empty() {
            true => Poll::Pending,
            false => Poll::Ready(Ok(ready)),
        }
    }
}
