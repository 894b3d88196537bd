//! Why a request of the control plane was not carried out.

use tessera_dist::{LoadError, RouteError};
use tessera_inbox::{AttachError, SessionError};
use tessera_mqtt::{ClientIdError, FilterError, TopicError};
use tessera_retain::PutError;
use tessera_shard::ReadError;

/// Why a request of the control plane failed.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// No client has this identifier.
    #[error("the client identifier {0}")]
    ClientId(#[from] ClientIdError),
    /// No message has this topic.
    #[error("the topic {0}")]
    Topic(#[from] TopicError),
    /// No subscription has this filter.
    #[error("the topic filter {0}")]
    Filter(#[from] FilterError),
    /// The tenant's routes were not read.
    #[error(transparent)]
    Routes(#[from] LoadError),
    /// Routes were not added.
    #[error(transparent)]
    Route(#[from] RouteError),
    /// A retained message was not cleared.
    #[error(transparent)]
    Put(#[from] PutError),
    /// The client's connection has ended, or is busy.
    #[error("the task of the client's connection did not reply")]
    NoReply,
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
