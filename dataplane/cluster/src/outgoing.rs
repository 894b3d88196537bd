//! The lanes on which this node calls others. A lane lives as long as the link. It connects when it is
//! first used, and again after its connection has ended.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::calls::{CallError, Calls, CloseReason, Request};
use crate::limits::{LaneLimits, RECONNECT_PAUSE};
use crate::pump::{ConnectionError, LaneEnd};
use crate::wire::{Frame, WriteQueue};

/// One lane to one node.
#[derive(Debug)]
pub(crate) struct OutgoingLane(Mutex<State>);

#[derive(Debug)]
struct State {
    calls: Calls,
    connection: Connection,
    /// The task of the connection, if it waits for something to write.
    writer: Option<Waker>,
}

#[derive(Debug)]
enum Connection {
    /// There is none. It is not tried again before this time.
    None {
        not_before: Duration,
    },
    /// A task opens it, or moves its frames.
    Exists,
    MustClose(CloseReason),
}

/// Whether the caller has to start a task that connects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Begun {
    Connected,
    MustConnect,
}

impl OutgoingLane {
    pub(crate) fn new(limits: LaneLimits, now: Duration) -> Self {
        Self(Mutex::new(State {
            calls: Calls::new(limits, now),
            connection: Connection::None {
                not_before: Duration::ZERO,
            },
            writer: None,
        }))
    }

    /// Begins a call. `now` is needed only if there is no connection.
    pub(crate) fn call(
        self: &Arc<Self>,
        request: Request,
        now: impl FnOnce() -> Duration,
    ) -> Result<(Begun, ResponseFuture), CallError> {
        let mut state = self.0.lock();
        let begun = match state.connection {
            Connection::Exists => Begun::Connected,
            Connection::None { not_before } if now() >= not_before => Begun::MustConnect,
            Connection::None { .. } | Connection::MustClose(_) => {
                return Err(CallError::Disconnected);
            }
        };
        let number = state.calls.begin(request)?;
        state.connection = Connection::Exists;
        let writer = state.writer.take();
        drop(state);
        if let Some(writer) = writer {
            writer.wake();
        }
        let lane = Arc::clone(self);
        let number = Some(number);
        Ok((begun, ResponseFuture { lane, number }))
    }

    /// See [`Calls::send_one_way`].
    pub(crate) fn send_one_way(&self, request: Bytes) -> bool {
        let mut state = self.0.lock();
        let is_sent = state.calls.send_one_way(request);
        let writer = state.writer.take();
        drop(state);
        if let Some(writer) = writer {
            writer.wake();
        }
        is_sent
    }

    /// The connection is ready for frames.
    pub(crate) fn connected(&self) {
        self.0.lock().calls.connected();
    }

    /// The connection has ended, or could not be opened.
    pub(crate) fn disconnected(&self, now: Duration) {
        let mut state = self.0.lock();
        state.connection = Connection::None {
            not_before: now + RECONNECT_PAUSE,
        };
        state.writer = None;
        let callers = state.calls.disconnected();
        drop(state);
        callers.into_iter().for_each(Waker::wake);
    }

    /// Checks deadlines.
    pub(crate) fn handle_timeout(&self, now: Duration) {
        let mut state = self.0.lock();
        let mut wakers = match state.calls.handle_timeout(now) {
            Ok(late) => late,
            Err(reason) => {
                state.connection = Connection::MustClose(reason);
                Vec::new()
            }
        };
        let must_close = matches!(state.connection, Connection::MustClose(_));
        if must_close || state.calls.has_output() {
            wakers.extend(state.writer.take());
        }
        drop(state);
        wakers.into_iter().for_each(Waker::wake);
    }
}

impl LaneEnd for OutgoingLane {
    fn handle_frame(&self, frame: Frame) -> Result<(), ConnectionError> {
        let caller = self.0.lock().calls.handle_frame(frame)?;
        if let Some(caller) = caller {
            caller.wake();
        }
        Ok(())
    }

    fn poll_output(&self, cx: &Context<'_>, out: &mut WriteQueue) -> Result<(), ConnectionError> {
        let mut state = self.0.lock();
        if let Connection::MustClose(reason) = state.connection {
            return Err(reason.into());
        }
        state.calls.take_output(out);
        if out.is_empty() {
            state.writer = Some(cx.waker().clone());
        }
        Ok(())
    }
}

/// Resolves to the response to a call. If it is dropped, nobody waits for the response any more.
#[derive(Debug)]
pub(crate) struct ResponseFuture {
    lane: Arc<OutgoingLane>,
    /// `None` after the response was returned.
    number: Option<usize>,
}

impl Future for ResponseFuture {
    type Output = Result<Bytes, CallError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Some(number) = self.number else {
            return Poll::Ready(Err(CallError::Disconnected));
        };
        let answer = self.lane.0.lock().calls.poll_answer(number, cx.waker());
        if answer.is_ready() {
            self.number = None;
        }
        answer
    }
}

impl Drop for ResponseFuture {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            self.lane.0.lock().calls.forget(number);
        }
    }
}
