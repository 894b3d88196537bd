//! Errors: one enum for each operation.

use tessera_mqtt::Qos;
use tessera_shard::{ProposeError, ReadError};
use tessera_tenancy::NodeId;

use crate::queue::SUBSCRIPTION_IDS_MAX;

/// Why a connection did not get a session.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AttachError {
    /// The client identifier belongs to another principal of the tenant.
    #[error("the client identifier belongs to another principal")]
    OtherPrincipal,
    /// The tenant has as many connections as it may have.
    #[error("the tenant has too many connections")]
    TooManyConnections,
    /// The tenant has as many stored sessions as it may have.
    #[error("the tenant has too many sessions")]
    TooManySessions,
    /// Too many connections want this client identifier at the same time.
    #[error("{waiting} connections wait for this client identifier")]
    Contended {
        /// How many wait.
        waiting: usize,
    },
    /// The node that has the client's connection did not answer. The connection may still be open.
    #[error("node {node} may still have the client's connection, and does not answer")]
    FormerOwner {
        /// The node.
        node: NodeId,
    },
    /// The shard did not accept the command, or did not reply to it.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// The stored session could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The shard's reply does not belong to this command.
    #[error("the shard's answer does not belong to this command")]
    UnexpectedReply,
}

/// Why an operation on a session failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SessionError {
    /// Another connection has the session now, or the session has ended. The former owner can
    /// change nothing.
    #[error("the session has another owner now")]
    Stale,
    /// The session is transient: nothing of it is stored.
    #[error("the session is transient")]
    Transient,
    /// The session has the maximum number of QoS 2 packet identifiers without a PUBREL.
    #[error("a session holds at most {limit} received QoS 2 packet identifiers")]
    TooManyPacketIds {
        /// The limit.
        limit: usize,
    },
    /// The session has no such subscription or packet identifier.
    #[error("the session has no such subscription or packet identifier")]
    Unknown,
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

impl SessionError {
    /// Whether a limit was reached, so that nothing has changed. Other errors pass by themselves.
    pub const fn is_refusal(&self) -> bool {
        match self {
            Self::TooManyPacketIds { .. } => true,
            Self::Propose(error) => matches!(error, ProposeError::DiskFull),
            Self::Stale
            | Self::Transient
            | Self::Unknown
            | Self::Read(_)
            | Self::UnexpectedReply => false,
        }
    }
}

/// Why a message was not queued. If it needed several commands, some queues may have it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InsertError {
    /// A target asks for QoS 0. Such messages are not queued.
    #[error("a queue stores QoS 1 and 2, not {qos:?}")]
    Qos {
        /// The QoS of the target.
        qos: Qos,
    },
    /// A target has more Subscription Identifiers than one delivery may have.
    #[error("{given} subscription identifiers in one delivery, at most {SUBSCRIPTION_IDS_MAX}")]
    TooManySubscriptionIds {
        /// How many it has.
        given: usize,
    },
    /// The publisher has the maximum number of QoS 2 publishes that are not finished.
    #[error("a publisher has at most {limit} unfinished QoS 2 publishes")]
    Unsettled {
        /// The limit.
        limit: usize,
    },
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
