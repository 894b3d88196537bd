//! Why a request of the control plane was not carried out.

use tessera_inbox::{AttachError, SessionError};
use tessera_mqtt::ClientIdError;
use tessera_shard::ReadError;

/// Why a request of the control plane failed.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// No client has this identifier.
    #[error("the client identifier {0}")]
    ClientId(#[from] ClientIdError),
    /// A store was not read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The session could not be taken over.
    #[error(transparent)]
    Attach(#[from] AttachError),
    /// The session was not changed.
    #[error(transparent)]
    Session(#[from] SessionError),
    /// Other nodes may have taken over what this one had.
    #[error("this node is cut off from the others")]
    NoLease,
}
