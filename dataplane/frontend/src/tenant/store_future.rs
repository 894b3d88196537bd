//! The futures that a publisher's acknowledgement waits for, and their error.

use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use tessera_inbox::InsertError;
use tessera_retain::PutError;
use tessera_shard::ProposeError;

use crate::outbox::bounds::Full;
use crate::peers::PeerStreamError;

/// How long a message may take to be stored. After this the publisher gets an error.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// Why a message was not stored for all receivers.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DeliveryError {
    /// The tenant has as many retained messages as it may have.
    #[error("the tenant's retained messages are full: {0}")]
    RetainedFull(Full),
    /// The queue of a receiver is full, and the tenant's setting says that the publisher is refused.
    #[error("a receiver's queue is full: {0}")]
    QueueFull(Full),
    /// The node's disk is full.
    #[error("the server has no room to store the message")]
    DiskFull,
    /// A shard did not accept the message, or did not say whether it did.
    #[error("not stored: {0}")]
    Store(String),
    /// A shard has no leader, or cannot commit.
    #[error("not stored: the shard does not answer")]
    Unavailable,
    /// A shard did not answer in time.
    #[error("not stored within {STORE_TIMEOUT:?}")]
    Timeout,
    /// This node has lost its lease, so it may not know all receivers.
    #[error("this node has lost the connection to the others")]
    NoLease,
    /// The message could not be sent to another node.
    #[error(transparent)]
    Peer(#[from] PeerStreamError),
}

impl DeliveryError {
    /// Whether the message was refused because something is full. Then that receiver does not have it.
    pub(crate) const fn is_refusal(&self) -> bool {
        match self {
            Self::RetainedFull(_) | Self::QueueFull(_) | Self::DiskFull => true,
            Self::Store(_) | Self::Unavailable | Self::Timeout | Self::NoLease | Self::Peer(_) => {
                false
            }
        }
    }

    /// Whether the message is still on its way to a shard.
    pub(crate) const fn may_be_stored_later(&self) -> bool {
        matches!(self, Self::Unavailable | Self::Timeout)
    }
}

impl From<InsertError> for DeliveryError {
    fn from(error: InsertError) -> Self {
        if error == InsertError::Propose(ProposeError::Unavailable) {
            return Self::Unavailable;
        }
        if error == InsertError::Propose(ProposeError::DiskFull) {
            return Self::DiskFull;
        }
        Self::Store(error.to_string())
    }
}

impl From<PutError> for DeliveryError {
    fn from(error: PutError) -> Self {
        if error == PutError::Propose(ProposeError::Unavailable) {
            return Self::Unavailable;
        }
        if error == PutError::Propose(ProposeError::DiskFull) {
            return Self::DiskFull;
        }
        Self::Store(error.to_string())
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
        Err(_elapsed) => Err(DeliveryError::Timeout),
    }
}
