//! Why a change of subscriptions failed: refused, or with an unknown outcome.

use tessera_dist::{Refusal, RouteError};
use tessera_inbox::SessionError;
use tessera_shard::{ProposeError, ReadError};

use crate::cluster::CatchUpError;
use crate::connection::End;

/// Why subscriptions were not added.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum SubscribeError {
    /// The shard of the routes refused them. Nothing changed, and trying again does not help.
    #[error(transparent)]
    Refused(RouteError),
    /// Nothing changed, because the disk is full.
    #[error("the disk is full")]
    DiskFull,
    /// They may have been added.
    #[error(transparent)]
    Unknown(#[from] UnknownOutcome),
}

/// Nobody knows whether a change of subscriptions took effect, or still will.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum UnknownOutcome {
    /// The routes.
    #[error(transparent)]
    Routes(#[from] RouteError),
    /// The stored subscriptions.
    #[error(transparent)]
    Session(#[from] SessionError),
    /// A store could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// Other nodes may not show the change yet.
    #[error(transparent)]
    NotShown(#[from] CatchUpError),
}

impl From<RouteError> for SubscribeError {
    fn from(error: RouteError) -> Self {
        match error {
            RouteError::Refused(Refusal::TooLong | Refusal::Malformed) => Self::Refused(error),
            // Another node, or this one with its next session, takes the same subscriptions.
            RouteError::Refused(Refusal::SessionEnded | Refusal::Superseded)
            | RouteError::Propose(_)
            | RouteError::UnexpectedReply => Self::Unknown(error.into()),
        }
    }
}

impl From<SessionError> for SubscribeError {
    fn from(error: SessionError) -> Self {
        if error == SessionError::Propose(ProposeError::DiskFull) {
            return Self::DiskFull;
        }
        Self::Unknown(error.into())
    }
}

impl UnknownOutcome {
    /// Whether a full disk is the cause. Then nothing has changed, and connecting again would not help.
    pub(super) const fn is_disk_full(&self) -> bool {
        matches!(
            self,
            Self::Routes(RouteError::Propose(ProposeError::DiskFull))
                | Self::Session(SessionError::Propose(ProposeError::DiskFull))
        )
    }
}

/// The client must not get an answer that may be wrong: its connection ends instead.
pub(super) fn end_without_answer(error: &impl std::fmt::Display) -> End {
    tracing::warn!(%error, "nobody knows whether subscriptions were changed");
    End::unknown_outcome(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subscription_is_not_refused_because_its_node_session_has_ended() {
        for (refusal, is_final) in [
            (Refusal::SessionEnded, false),
            (Refusal::Superseded, false),
            (Refusal::TooLong, true),
        ] {
            let error = SubscribeError::from(RouteError::Refused(refusal));
            assert_eq!(matches!(error, SubscribeError::Refused(_)), is_final);
        }
    }
}
