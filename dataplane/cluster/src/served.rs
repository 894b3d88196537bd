//! The end of a lane that answers calls. Does no I/O and reads no clock; times count from any fixed
//! moment.

use std::time::Duration;

use bytes::Bytes;

use crate::limits::{ABANDONED_AFTER, LaneLimits};
use crate::window::Window;
use crate::wire::{Frame, Outcome, Service, WriteQueue};

/// A call to answer with [`Served::answer`].
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ReceivedCall {
    pub(crate) ticket: Ticket,
    pub(crate) service: Service,
    pub(crate) within: Duration,
    pub(crate) request: Bytes,
}

/// Names an unanswered call.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Ticket {
    call: u64,
    bytes: usize,
}

/// Why a caller is cut off.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CutOff {
    #[error("it has more unanswered calls than its lane allows")]
    WindowExceeded,
    #[error("it sent a frame that only callers may expect")]
    UnexpectedFrame,
    #[error("it sent nothing for {ABANDONED_AFTER:?}")]
    Abandoned,
    #[error("it has connected again")]
    Replaced,
    #[error("it was removed from the cluster")]
    Removed,
    #[error("it may have shown a key that the cluster does not accept any more")]
    OldKey,
}

/// The calls that a node has received on one connection.
#[derive(Debug)]
pub(crate) struct Served {
    window: Window,
    body_bytes_max: usize,
    out: WriteQueue,
    /// Calls whose answers are in `out`, and the bytes of their requests. They leave the window only
    /// when they are written: so a caller that does not read cannot fill the memory with answers.
    answered: (usize, usize),
    owes_pong: bool,
    has_heard: bool,
    heard_at: Duration,
}

impl Served {
    pub(crate) fn new(limits: &LaneLimits, now: Duration) -> Self {
        Self {
            window: Window::new(limits),
            body_bytes_max: limits.body_bytes_max,
            out: WriteQueue::default(),
            answered: (0, 0),
            owes_pong: false,
            has_heard: false,
            heard_at: now,
        }
    }

    /// `None`: there is nothing to answer.
    pub(crate) fn handle_frame(&mut self, frame: Frame) -> Result<Option<ReceivedCall>, CutOff> {
        self.has_heard = true;
        match frame {
            Frame::Call {
                call,
                service,
                deadline_ms,
                request,
            } => {
                let bytes = request.len();
                if !self.window.take(bytes) {
                    return Err(CutOff::WindowExceeded);
                }
                Ok(Some(ReceivedCall {
                    ticket: Ticket { call, bytes },
                    service,
                    within: Duration::from_millis(deadline_ms.into()),
                    request,
                }))
            }
            Frame::OneWay(_) => Ok(None),
            Frame::Ping => {
                self.owes_pong = true;
                Ok(None)
            }
            Frame::Hello(_) | Frame::Response { .. } | Frame::Pong => Err(CutOff::UnexpectedFrame),
        }
    }

    /// `None`: there is no answer.
    pub(crate) fn answer(&mut self, ticket: &Ticket, answer: Option<Bytes>) {
        let answer = answer.filter(|answer| {
            let fits = answer.len() <= self.body_bytes_max;
            if !fits {
                // It can never succeed, so somebody must see it.
                tracing::error!(bytes = answer.len(), "an answer is too long for its lane");
            }
            fits
        });
        self.out.push(Frame::Response {
            call: ticket.call,
            outcome: match answer {
                Some(_) => Outcome::Answered,
                None => Outcome::Unavailable,
            },
            answer: answer.unwrap_or_default(),
        });
        self.answered.0 += 1;
        self.answered.1 += ticket.bytes;
    }

    /// Call it now and then.
    pub(crate) fn handle_timeout(&mut self, now: Duration) -> Result<(), CutOff> {
        if std::mem::take(&mut self.has_heard) {
            self.heard_at = now;
        }
        let silence = now.saturating_sub(self.heard_at);
        if silence >= ABANDONED_AFTER {
            return Err(CutOff::Abandoned);
        }
        Ok(())
    }

    /// Moves the frames that are ready into `out`, which must be empty.
    pub(crate) fn take_output(&mut self, out: &mut WriteQueue) {
        if std::mem::take(&mut self.owes_pong) {
            self.out.push(Frame::Pong);
        }
        let (calls, bytes) = std::mem::take(&mut self.answered);
        self.window.give_back(calls, bytes);
        std::mem::swap(&mut self.out, out);
    }
}
