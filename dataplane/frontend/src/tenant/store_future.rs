//! The futures that a publisher's acknowledgement waits for, and their error.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use smallvec::SmallVec;
use tessera_inbox::InsertError;
use tessera_mqtt::{ClientId, FilterSpec};
use tessera_retain::PutError;
use tessera_shard::ProposeError;
use tessera_store_base::try_each_finished;
use tokio::sync::oneshot;

use crate::outbox::full::Full;
use crate::peers::PeerStreamError;
use crate::tenant::store_batch::{Added, STORE_TIMEOUT};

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
    /// The queue of a receiver is full, and the tenant's setting says that the publisher is refused. A queue in memory is not named.
    #[error("a receiver's queue is full: {0}")]
    QueueFull(Full, Option<Box<StoredQueue>>),
    /// The node's disk is full.
    #[error("the server has no room to store the message")]
    DiskFull,
    /// The message was to be retained only in place of a certain one.
    #[error("the topic has another retained message")]
    OtherVersion,
    /// No shard can ever take this message for these receivers.
    #[error("not stored: {0}")]
    Unstorable(String),
}

/// The queue of a persistent session, or of one of its shared subscriptions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoredQueue {
    pub(crate) client: ClientId,
    pub(crate) share: Option<FilterSpec>,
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
    /// The receivers were not searched any more.
    #[error("this node is shutting down")]
    ShuttingDown,
    /// The message could not be sent to another node.
    #[error(transparent)]
    Peer(PeerStreamError),
}

impl DeliveryError {
    /// A transient failure of a store.
    pub(crate) fn store(cause: &impl fmt::Display) -> Self {
        Transient::Store(cause.to_string()).into()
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
pub(crate) enum StoreFuture {
    /// The message shares its command with others. Most do, and so need no future of their own.
    Batched(Added<StoreOutcome>),
    Boxed(Pin<Box<dyn Future<Output = StoreOutcome> + Send>>),
}

/// What the acknowledgement of one message waits for. Most wait for one store.
pub(crate) type StoreFutures = SmallVec<StoreFuture, 1>;

/// Whether a message was stored.
pub(crate) type StoreOutcome = Result<(), DeliveryError>;

impl StoreFuture {
    pub(crate) fn boxed(storing: impl Future<Output = StoreOutcome> + Send + 'static) -> Self {
        Self::Boxed(Box::pin(storing))
    }

    pub(crate) fn failed(error: impl Into<DeliveryError>) -> Self {
        Self::boxed(std::future::ready(Err(error.into())))
    }
}

impl Future for StoreFuture {
    type Output = StoreOutcome;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<StoreOutcome> {
        match &mut *self {
            Self::Batched(added) => Pin::new(added).poll(cx).map(or_never_submitted),
            Self::Boxed(storing) => storing.as_mut().poll(cx),
        }
    }
}

/// The outcome of a message in a batch. One without an answer has none.
pub(crate) fn or_never_submitted(outcome: Option<StoreOutcome>) -> StoreOutcome {
    outcome.unwrap_or_else(|| Err(Transient::Timeout.into()))
}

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
pub(crate) async fn all_stored(store_futures: StoreFutures, can_refuse: bool) -> StoreOutcome {
    let mut first_refusal = None;
    try_each_finished(store_futures, |outcome| {
        match for_publisher(outcome, can_refuse) {
            Err(refusal @ DeliveryError::Refused(_)) => {
                first_refusal.get_or_insert(refusal);
                Ok(())
            }
            outcome @ (Ok(()) | Err(DeliveryError::Transient(_))) => outcome,
        }
    })
    .await?;
    first_refusal.map_or(Ok(()), Err)
}

/// If the client cannot be told, it is no error that the message is not retained. Subscribers have it, and it would find
/// no room the next time either: a client that retains its state after each CONNECT would be disconnected for ever.
pub(crate) fn for_publisher(outcome: StoreOutcome, can_refuse: bool) -> StoreOutcome {
    match outcome {
        Err(DeliveryError::Refused(Refused::RetainedFull(_))) if !can_refuse => Ok(()),
        Ok(()) | Err(_) => outcome,
    }
}

/// The outcome that a task of its own sends. If that task was ended, nobody knows whether the message is stored, as after a time-out.
pub(crate) async fn outcome_of_task(outcome: oneshot::Receiver<StoreOutcome>) -> StoreOutcome {
    outcome
        .await
        .unwrap_or_else(|_| Err(Transient::Timeout.into()))
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_slow_store_delays_a_refusal_but_not_a_failure() {
        let (failure, refusal) = (Transient::Timeout.into(), Refused::DiskFull.into());
        let failed = |error: &DeliveryError| StoreFuture::failed(error.clone());
        let outcome = |all: Vec<StoreFuture>| all_stored(all.into(), true).now_or_never();

        assert_eq!(
            outcome(vec![StoreFuture::boxed(pending()), failed(&refusal)]),
            None
        );
        assert_eq!(
            outcome(vec![
                StoreFuture::boxed(pending()),
                failed(&refusal),
                failed(&failure)
            ]),
            Some(Err(failure))
        );
        assert_eq!(
            outcome(vec![failed(&refusal), StoreFuture::boxed(async { Ok(()) })]),
            Some(Err(refusal))
        );
    }
}
