//! Errors: one enum for each operation.

use tessera_shard::{ProposeError, ReadError};

/// Why a message was not retained, or a topic not cleared. If the shard accepted the command, the
/// change may still happen.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PutError {
    /// The shard did not accept the command, or did not reply to it.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// The parts of a large payload were removed before the shard came to the message.
    #[error("the large message has waited too long for the shard")]
    PayloadRemoved,
    /// The shard's reply does not belong to this command.
    #[error("the shard's answer does not belong to this command")]
    UnexpectedReply,
}

/// Why a step of expiry failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExpireError {
    /// The shard did not accept the command, or did not reply to it.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// The rows could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The shard's reply does not belong to this command.
    #[error("the shard's answer does not belong to this command")]
    UnexpectedReply,
}
