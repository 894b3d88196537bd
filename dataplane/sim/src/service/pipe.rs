//! A simulated connection between a device and its node. It carries bytes in both
//! directions until one side closes it or is cut off.

use std::collections::VecDeque;
use std::fmt;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::{Buf as _, BytesMut};
use parking_lot::Mutex;
use tessera_frontend::DeviceStream;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio::sync::Notify;

use crate::devices::Wire;

/// Most bytes that one read or write moves.
const BURST_BYTES_MAX: usize = 4_096;

/// Both directions of one connection.
#[derive(Debug)]
struct Pipe {
    to_server: Way,
    to_device: Way,
}

/// One direction.
#[derive(Debug, Default)]
struct Way {
    state: Mutex<State>,
    /// The device waits for it to be readable, or writable.
    told: Notify,
}

#[derive(Debug, Default)]
struct State {
    bytes: VecDeque<u8>,
    capacity: usize,
    /// Nothing more is sent. What has arrived can still be read.
    is_closed: bool,
    /// A node waits for it to be readable, or writable.
    wakers: Vec<Waker>,
}

impl State {
    fn is_readable(&self) -> bool {
        self.is_closed || !self.bytes.is_empty()
    }
}

impl Way {
    fn new(capacity: usize) -> Self {
        let way = Self::default();
        way.state.lock().capacity = capacity;
        way
    }

    fn close(&self) {
        self.state.lock().is_closed = true;
        self.tell();
    }

    /// Closes it, and what was not read yet is lost.
    fn reset(&self) {
        self.state.lock().bytes.clear();
        self.close();
    }

    fn tell(&self) {
        let wakers = std::mem::take(&mut self.state.lock().wakers);
        wakers.into_iter().for_each(Waker::wake);
        self.told.notify_waiters();
    }

    fn is_readable(&self) -> bool {
        self.state.lock().is_readable()
    }

    fn is_writable(&self) -> bool {
        let state = self.state.lock();
        state.is_closed || state.bytes.len() < state.capacity
    }

    /// `None`: nothing to read yet. Empty: nothing more comes.
    fn read(&self, most: usize) -> Option<Vec<u8>> {
        let mut state = self.state.lock();
        if !state.is_readable() {
            return None;
        }
        let len = state.bytes.len().min(most).min(BURST_BYTES_MAX);
        let read = state.bytes.drain(..len).collect();
        drop(state);
        self.tell();
        Some(read)
    }

    /// How much was taken; `None`: there is no room yet.
    fn write(&self, bytes: &[u8]) -> Option<io::Result<usize>> {
        let mut state = self.state.lock();
        if state.is_closed {
            return Some(Err(io::ErrorKind::BrokenPipe.into()));
        }
        let room = state.capacity.saturating_sub(state.bytes.len());
        if room == 0 {
            return None;
        }
        let len = bytes.len().min(room).min(BURST_BYTES_MAX);
        state.bytes.extend(&bytes[..len]);
        drop(state);
        self.tell();
        Some(Ok(len))
    }

    fn poll_read(&self, cx: &Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let Some(bytes) = self.read(buf.remaining()) else {
            self.wait(cx);
            return Poll::Pending;
        };
        buf.put_slice(&bytes);
        Poll::Ready(Ok(()))
    }

    fn poll_write(&self, cx: &Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let Some(written) = self.write(bytes) else {
            self.wait(cx);
            return Poll::Pending;
        };
        Poll::Ready(written)
    }

    fn wait(&self, cx: &Context<'_>) {
        let wakers = &mut self.state.lock().wakers;
        if !wakers.iter().any(|waker| waker.will_wake(cx.waker())) {
            wakers.push(cx.waker().clone());
        }
    }
}

/// Makes a connection: `capacity` bytes may be on their way, either way.
pub(crate) fn connect(capacity: usize) -> (DeviceEnd, ServerEnd) {
    let pipe = Arc::new(Pipe {
        to_server: Way::new(capacity),
        to_device: Way::new(capacity),
    });
    (DeviceEnd(Arc::clone(&pipe)), ServerEnd(pipe))
}

/// The device's side.
pub(crate) struct DeviceEnd(Arc<Pipe>);

impl fmt::Debug for DeviceEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DeviceEnd")
    }
}

impl Wire for DeviceEnd {
    async fn send(&mut self, bytes: &mut BytesMut) -> io::Result<()> {
        let way = &self.0.to_server;
        while !bytes.is_empty() {
            let told = way.told.notified();
            match way.write(bytes) {
                Some(written) => bytes.advance(written?),
                None => told.await,
            }
        }
        Ok(())
    }

    async fn receive(&mut self, into: &mut BytesMut) -> bool {
        loop {
            let told = self.0.to_device.told.notified();
            match self.0.to_device.read(BURST_BYTES_MAX) {
                Some(bytes) => {
                    into.extend_from_slice(&bytes);
                    return !bytes.is_empty();
                }
                None => told.await,
            }
        }
    }

    fn receive_arrived(&mut self, into: &mut BytesMut) {
        while let Some(bytes) = self.0.to_device.read(BURST_BYTES_MAX)
            && !bytes.is_empty()
        {
            into.extend_from_slice(&bytes);
        }
    }

    fn reset(&mut self) {
        self.0.to_server.reset();
    }
}

impl Drop for DeviceEnd {
    fn drop(&mut self) {
        self.0.to_server.close();
        self.0.to_device.reset();
    }
}

/// The server's side.
pub(crate) struct ServerEnd(Arc<Pipe>);

impl fmt::Debug for ServerEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ServerEnd")
    }
}

impl ServerEnd {
    /// What ends the connection when the server's process does.
    pub(crate) fn cut_handle(&self) -> CutHandle {
        CutHandle(Arc::downgrade(&self.0))
    }
}

impl Drop for ServerEnd {
    fn drop(&mut self) {
        self.0.to_server.reset();
        self.0.to_device.close();
    }
}

/// Cuts a connection when the server's process ends.
#[derive(Debug)]
pub(crate) struct CutHandle(std::sync::Weak<Pipe>);

impl CutHandle {
    /// The process has ended: what it wrote before still arrives.
    pub(crate) fn cut(&self) {
        if let Some(pipe) = self.0.upgrade() {
            pipe.to_server.reset();
            pipe.to_device.close();
        }
    }

    pub(crate) fn is_gone(&self) -> bool {
        self.0.strong_count() == 0
    }
}

impl AsyncRead for ServerEnd {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.0.to_server.poll_read(cx, buf)
    }
}

impl AsyncWrite for ServerEnd {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.0.to_device.poll_write(cx, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.to_device.close();
        Poll::Ready(Ok(()))
    }
}

impl DeviceStream for ServerEnd {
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
        let (to_server, to_device) = (&self.0.to_server, &self.0.to_device);
        let mut ready = Ready::EMPTY;
        if interest.is_readable() && to_server.is_readable() {
            ready |= Ready::READABLE;
        }
        if interest.is_writable() && to_device.is_writable() {
            ready |= Ready::WRITABLE;
        }
        if !ready.is_empty() {
            return Poll::Ready(Ok(ready));
        }
        to_server.wait(cx);
        to_device.wait(cx);
        Poll::Pending
    }
}
