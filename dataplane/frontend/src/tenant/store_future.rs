//! The futures that a publisher's acknowledgement waits for, and their error.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use tessera_inbox::InsertError;
use tessera_retain::PutError;
use tessera_shard::ProposeError;
use tessera_store_base::try_each_finished;

use crate::outbox::bounds::Full;
use crate::peers::PeerStreamError;

/// How long a message may take to be stored. After this the publisher gets an error.
pub(crate) const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// Why a message was not stored for all receivers. Clients do not send a refused message again, so each cause must be of
/// one of these two kinds.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DeliveryError {
    /// The client is told the reason in the acknowledgement.
    #[error(transparent)]
    Refused(#[from] Refused),
    /// The publish gets no acknowledgement. The connection ends, so that the client sends it again.
    #[error(transparent)]
    Transient(#[from] Transient),
}

/// A receiver does not have the message and will not get it, because of a limit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refused {
    /// The tenant has as many retained messages as it may have.
    #[error("the tenant's retained messages are full: {0}")]
    RetainedFull(Full),
    /// The queue of a receiver is full, and the tenant's setting says that the publisher is refused.
    #[error("a receiver's queue is full: {0}")]
    QueueFull(Full),
    /// The node's disk is full.
    #[error("the server has no room to store the message")]
    DiskFull,
    /// No shard can ever take this message for these receivers.
    #[error("not stored: {0}")]
    Unstorable(String),
}

/// A state that passes by itself. The message may be stored or not.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Transient {
    /// A shard did not accept the message, or did not say whether it did.
    #[error("not stored: {0}")]
    Store(String),
    /// A shard or a node did not answer in time.
    #[error("not stored within {STORE_TIMEOUT:?}")]
    Timeout,
    /// This node has lost its lease, so it may not know all receivers.
    #[error("this node has lost the connection to the others")]
    NoLease,
    /// The message could not be sent to another node.
    #[error(transparent)]
    Peer(PeerStreamError),
}

impl DeliveryError {
    /// A transient failure of a store.
    pub(crate) fn store(cause: &impl fmt::Display) -> Self {
        Transient::Store(cause.to_string()).into()
    }

    /// Whether the message was refused. Then that receiver does not have it.
    pub(crate) const fn is_refusal(&self) -> bool {
        matches!(self, Self::Refused(_))
    }
}

impl From<ProposeError> for DeliveryError {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::DiskFull => Refused::DiskFull.into(),
            ProposeError::TooLarge { .. } => Refused::Unstorable(error.to_string()).into(),
            ProposeError::Busy { .. }
            | ProposeError::OutsideRange { .. }
            | ProposeError::Unavailable
            | ProposeError::RangeMoved { .. }
            | ProposeError::AnswerForgotten
            | ProposeError::SessionEnded
            | ProposeError::Fenced
            | ProposeError::Closed => Self::store(&error),
        }
    }
}

impl From<InsertError> for DeliveryError {
    fn from(error: InsertError) -> Self {
        match error {
            InsertError::Propose(error) => error.into(),
            InsertError::Qos { .. } | InsertError::TooManySubscriptionIds { .. } => {
                Refused::Unstorable(error.to_string()).into()
            }
            InsertError::Unsettled { .. }
            | InsertError::PayloadRemoved
            | InsertError::UnexpectedReply => Self::store(&error),
        }
    }
}

impl From<PutError> for DeliveryError {
    fn from(error: PutError) -> Self {
        match error {
            PutError::Propose(error) => error.into(),
            PutError::PayloadRemoved | PutError::UnexpectedReply => Self::store(&error),
        }
    }
}

impl From<PeerStreamError> for DeliveryError {
    fn from(error: PeerStreamError) -> Self {
        Transient::Peer(error).into()
    }
}

/// Resolves when one store has the message on disk, or when a receiver that was full has it in its queue.
pub(crate) type StoreFuture = Pin<Box<dyn Future<Output = Result<(), DeliveryError>> + Send>>;

pub(crate) async fn within_deadline<T, E: Into<DeliveryError>>(
    pending: impl Future<Output = Result<T, E>>,
) -> Result<T, DeliveryError> {
    match tokio::time::timeout(STORE_TIMEOUT, pending).await {
        Ok(Ok(outcome)) => Ok(outcome),
        Ok(Err(error)) => Err(error.into()),
        Err(_elapsed) => Err(Transient::Timeout.into()),
    }
}

/// Waits for all. An error with an unknown outcome is returned at once, also after a refusal: the connection has to end before
/// its next message takes the place of this one.
///
/// If the client cannot be told, it is no error that the message is not retained. Subscribers have it, and it would find
/// no room the next time either: a client that retains its state after each CONNECT would be disconnected for ever.
pub(crate) async fn all_stored(
    store_futures: Vec<StoreFuture>,
    can_refuse: bool,
) -> Result<(), DeliveryError> {
    let mut first_refusal = None;
    try_each_finished(store_futures, |outcome| match outcome {
        Err(DeliveryError::Refused(Refused::RetainedFull(_))) if !can_refuse => Ok(()),
        Err(refusal @ DeliveryError::Refused(_)) => {
            first_refusal.get_or_insert(refusal);
            Ok(())
        }
        Ok(()) | Err(DeliveryError::Transient(_)) => outcome,
    })
    .await?;
    first_refusal.map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_slow_store_delays_a_refusal_but_not_a_failure() {
        let (failure, refusal) = (Transient::Timeout.into(), Refused::DiskFull.into());
        let failed = |error: &DeliveryError| ready(Err(error.clone())).boxed();
        let outcome = |store_futures| all_stored(store_futures, true).now_or_never();

        assert_eq!(outcome(vec![pending().boxed(), failed(&refusal)]), None);
        assert_eq!(
            outcome(vec![pending().boxed(), failed(&refusal), failed(&failure)]),
            Some(Err(failure))
        );
        assert_eq!(
            outcome(vec![failed(&refusal), ready(Ok(())).boxed()]),
            Some(Err(refusal))
        );
    }
}
