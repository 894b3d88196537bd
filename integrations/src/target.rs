//! Where an integration delivers its messages.

#[cfg(test)]
mod fixtures;
mod http;
mod kafka;
mod postgresql;
mod properties;
mod quote;
mod scram;

use std::time::Duration;

/// Why a target has not taken a batch. Tenants read the texts.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TargetError {
    /// The messages are not at fault. They are tried again for as long as it takes.
    #[error("{message}")]
    Unavailable {
        message: String,
        /// How long the target has asked to be left alone.
        retry_after: Option<Duration>,
    },
    /// The content of at least one message is refused. The batch is halved to find it.
    #[error("{0}")]
    Refused(String),
}

impl TargetError {
    pub(crate) fn unavailable(message: impl Into<String>) -> Self {
        Self::Unavailable {
            message: message.into(),
            retry_after: None,
        }
    }
}
