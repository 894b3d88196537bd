//! The caller's end of a lane: which calls wait for what. Does no I/O and reads no clock; times count
//! from any fixed moment.
//!
//! ```text
//! begin ─> Waiting ──(connected, window has room)──> Sent ──(answer)──────────> Answered ─> taken
//!             │                                       │
//!             │ caller gone or too late               │ caller gone or too late
//!             v                                       v
//!          Dropped ──(its turn comes)─> removed    Unwanted ──(answer)─> removed
//! ```
//!
//! When the connection ends, all callers are told. A call that nobody waits for any more keeps its
//! place in the window until its answer comes, because the other end still counts it.

use std::collections::VecDeque;
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use slab::Slab;

use crate::limits::{IDLE_MAX, LaneLimits, ONE_WAY_BYTES_MAX, PING_AFTER, SILENCE_MAX};
use crate::window::Window;
use crate::wire::{Frame, Outcome, Service, WriteQueue};

/// Why a call has no answer. Except after `Full` and `TooLong` it may have been carried out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CallError {
    #[error("too many calls wait for the node")]
    Full,
    #[error("the request has {length} bytes, but its lane allows {max}")]
    TooLong { length: usize, max: usize },
    #[error("there is no connection to the node")]
    Disconnected,
    #[error("the node did not answer in time")]
    TooLate,
    #[error("the node does not answer such requests now")]
    Unavailable,
}

/// Why a connection must be closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CloseReason {
    #[error("the other node sent nothing for {SILENCE_MAX:?}, although it owes an answer")]
    Silent,
    #[error("not used for {IDLE_MAX:?}")]
    Idle,
    #[error("the other node answered a call that was never made")]
    UnknownCall,
    #[error("the other node sent a frame that callers do not expect")]
    UnexpectedFrame,
}

#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) service: Service,
    pub(crate) body: Bytes,
}

#[derive(Debug)]
struct Call {
    stage: Stage,
    deadline: Duration,
    is_late: bool,
    caller: Option<Waker>,
}

#[derive(Debug)]
enum Stage {
    Waiting(Request),
    Dropped,
    Sent { bytes: usize },
    Unwanted { bytes: usize },
    Answered(Result<Bytes, CallError>),
}

/// The calls of one lane to one node.
#[derive(Debug)]
pub(crate) struct Calls {
    limits: LaneLimits,
    window: Window,
    calls: Slab<Call>,
    /// Calls that were not sent yet, in order.
    waiting: VecDeque<usize>,
    out: WriteQueue,
    /// Bytes of the one-way requests in `out`.
    one_way_bytes: usize,
    is_connected: bool,
    /// The time of the last check. Precise enough for deadlines, and costs a call nothing.
    now: Duration,
    /// Whether something was received since then.
    has_heard: bool,
    /// When something was received, or the first of the unanswered calls was sent.
    heard_at: Duration,
    pinged_at: Duration,
}

impl Calls {
    pub(crate) fn new(limits: LaneLimits, now: Duration) -> Self {
        Self {
            limits,
            window: Window::new(&limits),
            calls: Slab::new(),
            waiting: VecDeque::new(),
            out: WriteQueue::default(),
            one_way_bytes: 0,
            is_connected: false,
            now,
            has_heard: false,
            heard_at: now,
            pinged_at: now,
        }
    }

    /// Returns the number of the call.
    pub(crate) fn begin(&mut self, request: Request) -> Result<usize, CallError> {
        let (length, max) = (request.body.len(), self.limits.body_bytes_max);
        if length > max {
            return Err(CallError::TooLong { length, max });
        }
        if self.waiting.len() >= self.limits.waiting_max {
            return Err(CallError::Full);
        }
        let number = self.calls.insert(Call {
            stage: Stage::Waiting(request),
            deadline: self.now + self.limits.deadline,
            is_late: false,
            caller: None,
        });
        self.waiting.push_back(number);
        self.send_waiting();
        Ok(number)
    }

    /// Sends a request that gets no answer. `false`: the lane is not connected, or it is congested.
    pub(crate) fn send_one_way(&mut self, request: Bytes) -> bool {
        let bytes = self.one_way_bytes + request.len();
        let has_room = self.is_connected && self.waiting.is_empty() && bytes <= ONE_WAY_BYTES_MAX;
        if has_room {
            self.one_way_bytes = bytes;
            self.out.push(Frame::OneWay(request));
        }
        has_room
    }

    /// The answer to a call. After it the number is no longer valid.
    pub(crate) fn poll_answer(
        &mut self,
        number: usize,
        waker: &Waker,
    ) -> Poll<Result<Bytes, CallError>> {
        let Some(call) = self.calls.get_mut(number) else {
            return Poll::Ready(Err(CallError::Disconnected));
        };
        if let Stage::Answered(answer) = &mut call.stage {
            let answer = std::mem::replace(answer, Err(CallError::Disconnected));
            self.calls.remove(number);
            return Poll::Ready(answer);
        }
        if call.is_late {
            self.forget(number);
            return Poll::Ready(Err(CallError::TooLate));
        }
        call.caller = Some(waker.clone());
        Poll::Pending
    }

    /// The caller does not wait any more. The number is no longer valid.
    pub(crate) fn forget(&mut self, number: usize) {
        let Some(call) = self.calls.get_mut(number) else {
            return;
        };
        call.caller = None;
        match call.stage {
            Stage::Waiting(_) => call.stage = Stage::Dropped,
            Stage::Sent { bytes } => call.stage = Stage::Unwanted { bytes },
            Stage::Answered(_) => {
                self.calls.remove(number);
            }
            Stage::Dropped | Stage::Unwanted { .. } => {}
        }
    }

    /// From now on frames can be written.
    pub(crate) fn connected(&mut self) {
        self.is_connected = true;
        self.heard_at = self.now;
        self.send_waiting();
    }

    /// Ends all calls. Returns whom to wake.
    pub(crate) fn disconnected(&mut self) -> Vec<Waker> {
        self.is_connected = false;
        self.window = Window::new(&self.limits);
        self.waiting.clear();
        self.out = WriteQueue::default();
        let mut callers = Vec::new();
        self.calls.retain(|_, call| {
            callers.extend(call.caller.take());
            match call.stage {
                Stage::Waiting(_) | Stage::Sent { .. } => {
                    call.stage = Stage::Answered(Err(CallError::Disconnected));
                    true
                }
                Stage::Answered(_) => true,
                Stage::Dropped | Stage::Unwanted { .. } => false,
            }
        });
        callers
    }

    /// Returns whom to wake.
    pub(crate) fn handle_frame(&mut self, frame: Frame) -> Result<Option<Waker>, CloseReason> {
        self.has_heard = true;
        match frame {
            Frame::Response {
                call,
                outcome,
                answer,
            } => self.handle_answer(call, outcome, answer),
            Frame::Pong => Ok(None),
            Frame::Hello(_) | Frame::Call { .. } | Frame::Ping | Frame::OneWay(_) => {
                Err(CloseReason::UnexpectedFrame)
            }
        }
    }

    fn handle_answer(
        &mut self,
        number: u64,
        outcome: Outcome,
        answer: Bytes,
    ) -> Result<Option<Waker>, CloseReason> {
        let number = usize::try_from(number).map_err(|_large| CloseReason::UnknownCall)?;
        let call = self.calls.get_mut(number);
        let call = call.ok_or(CloseReason::UnknownCall)?;
        let caller = call.caller.take();
        let bytes = match call.stage {
            Stage::Sent { bytes } => {
                call.stage = Stage::Answered(match outcome {
                    Outcome::Answered => Ok(answer),
                    Outcome::Unavailable => Err(CallError::Unavailable),
                });
                bytes
            }
            Stage::Unwanted { bytes } => {
                self.calls.remove(number);
                bytes
            }
            Stage::Waiting(_) | Stage::Dropped | Stage::Answered(_) => {
                return Err(CloseReason::UnknownCall);
            }
        };
        self.window.give_back(1, bytes);
        self.send_waiting();
        Ok(caller)
    }

    /// Call it every [`CHECK_EVERY`](crate::limits::CHECK_EVERY). Returns the callers that have waited
    /// too long, or why to close the connection.
    pub(crate) fn handle_timeout(&mut self, now: Duration) -> Result<Vec<Waker>, CloseReason> {
        self.now = now;
        if std::mem::take(&mut self.has_heard) {
            self.heard_at = now;
        }
        self.check_connection()?;
        let calls = self.calls.iter_mut().map(|(_, call)| call);
        let late = calls.filter(|call| call.deadline <= now && call.caller.is_some());
        Ok(late
            .filter_map(|call| {
                call.is_late = true;
                call.caller.take()
            })
            .collect())
    }

    fn check_connection(&mut self) -> Result<(), CloseReason> {
        if !self.is_connected {
            return Ok(());
        }
        let silence = self.now.saturating_sub(self.heard_at);
        if self.window.is_empty() {
            return if silence < IDLE_MAX {
                Ok(())
            } else {
                Err(CloseReason::Idle)
            };
        }
        if silence >= SILENCE_MAX {
            return Err(CloseReason::Silent);
        }
        let since_ping = self.now.saturating_sub(self.pinged_at);
        if silence >= PING_AFTER && since_ping >= PING_AFTER {
            self.pinged_at = self.now;
            self.out.push(Frame::Ping);
        }
        Ok(())
    }

    /// Moves the frames that are ready into `out`, which must be empty.
    pub(crate) const fn take_output(&mut self, out: &mut WriteQueue) {
        self.one_way_bytes = 0;
        std::mem::swap(&mut self.out, out);
    }

    pub(crate) fn has_output(&self) -> bool {
        !self.out.is_empty()
    }

    fn send_waiting(&mut self) {
        while self.is_connected
            && let Some(number) = self.waiting.front().copied()
        {
            let Some(call) = self.calls.get_mut(number) else {
                self.waiting.pop_front();
                continue;
            };
            let Stage::Waiting(request) = &mut call.stage else {
                self.waiting.pop_front();
                self.calls.remove(number);
                continue;
            };
            let bytes = request.body.len();
            let was_idle = self.window.is_empty();
            if !self.window.take(bytes) {
                return;
            }
            if was_idle {
                self.heard_at = self.now;
            }
            self.waiting.pop_front();
            let left = call.deadline.saturating_sub(self.now);
            self.out.push(Frame::Call {
                // A number of a slab fits.
                call: u64::try_from(number).unwrap_or(u64::MAX),
                service: request.service,
                deadline_ms: u32::try_from(left.as_millis()).unwrap_or(u32::MAX),
                request: std::mem::take(&mut request.body),
            });
            call.stage = Stage::Sent { bytes };
        }
    }
}

#[cfg(test)]
mod tests;
