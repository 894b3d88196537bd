//! Another connection takes the session over while bytes wait for the network.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::{Buf as _, BytesMut};
use tessera_frontend::DeviceStream;
use tessera_mqtt::{Packet, Publish, Qos, encode};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio::sync::watch;

use crate::client::{Hello, id, message};
use crate::harness::{ACME, Harness};

#[tokio::test(start_paused = true)]
async fn what_waited_for_the_socket_of_a_connection_that_was_taken_over_is_never_written() {
    taken_over_while_it_writes(0).await;
}

#[tokio::test(start_paused = true)]
async fn what_a_stream_kept_of_a_connection_that_was_taken_over_is_never_flushed() {
    taken_over_while_it_writes(1_024).await;
}

/// `keeps`: bytes that the stream keeps in memory until they are flushed.
async fn taken_over_while_it_writes(keeps: usize) {
    let harness = Harness::start().await;
    for hello in Hello::of_every_kind(ACME, "same") {
        let (narrow, state) = Narrow::new(keeps);
        harness
            .frontend
            .serve(narrow, SocketAddr::from(([127, 0, 0, 1], 1)));
        say(&state, &hello, &Packet::Connect(Box::new(hello.packet())));
        let connack = taken(&state, 1).await;
        // Of the PUBACK only the first byte finds room.
        change(&state, |state| state.room = connack + 1);
        let publish = Publish::new(message("t", "m", Qos::AtLeastOnce), Some(id(1)));
        say(&state, &hello, &Packet::Publish(publish));
        assert_eq!(taken(&state, connack + 1).await, connack + 1);
        let mut next = harness.connected(&hello).await;
        change(&state, |state| state.room = usize::MAX);
        let over = state
            .subscribe()
            .wait_for(|state| state.is_over)
            .await
            .map(drop);
        over.unwrap();
        assert_eq!(state.borrow().taken, connack + 1);
        assert!(next.is_served().await);
    }
    harness.stop().await;
}

/// A stream to a device that takes only as many bytes as there is room for.
#[derive(Debug)]
struct Narrow(Arc<watch::Sender<State>>);

#[derive(Debug)]
struct State {
    said: BytesMut,
    /// Written, but not flushed.
    kept: BytesMut,
    kept_max: usize,
    /// The number of bytes that the device got.
    taken: usize,
    room: usize,
    /// The connection's task, if it waits.
    waiting: Option<Waker>,
    is_over: bool,
}

impl Narrow {
    fn new(kept_max: usize) -> (Self, Arc<watch::Sender<State>>) {
        let state = Arc::new(watch::Sender::new(State {
            said: BytesMut::new(),
            kept: BytesMut::new(),
            kept_max,
            taken: 0,
            room: usize::MAX,
            waiting: None,
            is_over: false,
        }));
        (Self(Arc::clone(&state)), state)
    }
}

impl State {
    /// Sends as many of these bytes as there is room for, and returns how many.
    fn send(&mut self, len: usize) -> usize {
        let len = len.min(self.room - self.taken);
        self.taken += len;
        len
    }
}

fn say(state: &watch::Sender<State>, hello: &Hello, packet: &Packet) {
    change(state, |state| {
        encode(packet, hello.version, &mut state.said).unwrap();
    });
}

fn change(state: &watch::Sender<State>, change: impl FnOnce(&mut State)) {
    state.send_modify(|state| {
        change(state);
        if let Some(waiting) = state.waiting.take() {
            waiting.wake();
        }
    });
}

/// Waits until the device got at least this many bytes, and returns how many.
async fn taken(state: &watch::Sender<State>, least: usize) -> usize {
    let mut state = state.subscribe();
    let state = state.wait_for(|state| state.taken >= least).await;
    state.unwrap().taken
}

impl Drop for Narrow {
    fn drop(&mut self) {
        self.0.send_modify(|state| state.is_over = true);
    }
}

impl AsyncRead for Narrow {
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let mut read = Poll::Pending;
        self.0.send_modify(|state| {
            let len = state.said.len().min(into.remaining());
            into.put_slice(&state.said[..len]);
            state.said.advance(len);
            if len > 0 {
                read = Poll::Ready(Ok(()));
            }
        });
        read
    }
}

impl AsyncWrite for Narrow {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let mut written = Poll::Pending;
        self.0.send_modify(|state| {
            let len = if state.kept_max > 0 {
                let len = bytes.len().min(state.kept_max - state.kept.len());
                state.kept.extend_from_slice(&bytes[..len]);
                len
            } else {
                state.send(bytes.len())
            };
            if len > 0 {
                written = Poll::Ready(Ok(len));
            } else {
                state.waiting = Some(cx.waker().clone());
            }
        });
        written
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut flushed = Poll::Ready(Ok(()));
        self.0.send_modify(|state| {
            let len = state.send(state.kept.len());
            state.kept.advance(len);
            if !state.kept.is_empty() {
                state.waiting = Some(cx.waker().clone());
                flushed = Poll::Pending;
            }
        });
        flushed
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl DeviceStream for Narrow {
    fn has_buffered_input(&self) -> bool {
        false
    }

    fn has_buffered_output(&self) -> bool {
        !self.0.borrow().kept.is_empty()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        let mut ready = Ready::EMPTY;
        self.0.send_modify(|state| {
            if interest.is_readable() && !state.said.is_empty() {
                ready |= Ready::READABLE;
            }
            if interest.is_writable() && state.taken < state.room {
                ready |= Ready::WRITABLE;
            }
            state.waiting = Some(cx.waker().clone());
        });
        match ready.is_empty() {
            true => Poll::Pending,
            false => Poll::Ready(Ok(ready)),
        }
    }
}
