//! The answer to a command: [`Responder`] sends it, [`Proposal`] waits for it.

use std::fmt;
use std::num::NonZeroU64;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use tokio::sync::oneshot;

use crate::error::ProposeError;
use crate::error::fence::Fence;

/// Sends the answer to whoever submitted a command.
#[derive(Debug)]
pub(crate) struct Responder {
    answer: oneshot::Sender<Result<Bytes, ProposeError>>,
    /// The command's key without the tenant, if the command is to be rerouted when its range moves. `None`:
    /// it fails with [`ProposeError::RangeMoved`] instead.
    key_rest: Option<Vec<u8>>,
    /// Given when a shard first refuses the command. That happens in the order of submission, unlike later refusals.
    pub(super) refusal_number: Option<NonZeroU64>,
}

impl Responder {
    pub(crate) fn new(key_rest: Option<Vec<u8>>, fence: &Fence) -> (Self, Proposal) {
        let (answer, answered) = oneshot::channel();
        let fence = fence.clone();
        let responder = Self {
            answer,
            key_rest,
            refusal_number: None,
        };
        (responder, Proposal { answered, fence })
    }

    pub(crate) const fn is_rerouted(&self) -> bool {
        self.key_rest.is_some()
    }

    pub(crate) fn key_rest(&self) -> &[u8] {
        self.key_rest.as_deref().unwrap_or_default()
    }

    pub(crate) fn respond(self, answer: Result<Bytes, ProposeError>) {
        // If this fails, nobody waits for the answer any more.
        drop(self.answer.send(answer));
    }
}

/// A command that was accepted. Resolves to the answer when the command is durable and applied.
/// Dropping it does not cancel the command.
pub struct Proposal {
    answered: oneshot::Receiver<Result<Bytes, ProposeError>>,
    fence: Fence,
}

impl fmt::Debug for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Proposal")
    }
}

impl Future for Proposal {
    type Output = Result<Bytes, ProposeError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.answered).poll(cx).map(|answered| {
            answered.unwrap_or_else(|_dropped| {
                let is_fenced = self.fence.is_tripped();
                Err(if is_fenced {
                    ProposeError::Fenced
                } else {
                    ProposeError::Closed
                })
            })
        })
    }
}
