//! Converts between the types of openraft and our formats.

use std::error::Error;

use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};

use super::{
    WireAppendResponse, WireLogId, WireMembership, WireSnapshotMeta, WireTransferRefusal,
    WireTransferRequest, WireTransferResponse, WireVote, WireVoteRequest, WireVoteResponse,
};
use crate::log::raft_types::{
    LogId, Membership, SnapshotMeta, StoredMembership, Types, Vote, log_id,
};

/// The members as log entries and the state have them.
pub(crate) fn encode_membership(members: &Membership) -> Result<Vec<u8>, impl Error + use<>> {
    postcard::to_vec(&WireMembership::from(members))
}

/// `None` if the bytes are damaged.
pub(crate) fn decode_membership(bytes: &[u8]) -> Option<Membership> {
    let members: WireMembership = postcard::from_bytes(bytes).ok()?;
    Some(members.into())
}

impl From<LogId> for WireLogId {
    fn from(id: LogId) -> Self {
        Self {
            term: id.leader_id.term,
            index: id.index,
        }
    }
}

impl From<WireLogId> for LogId {
    fn from(id: WireLogId) -> Self {
        log_id(id.term, id.index)
    }
}

impl From<Vote> for WireVote {
    fn from(vote: Vote) -> Self {
        Self {
            term: vote.leader_id.term,
            node: vote.leader_id.voted_for,
            is_committed: vote.committed,
        }
    }
}

impl From<WireVote> for Vote {
    fn from(vote: WireVote) -> Self {
        if vote.is_committed {
            Self::new_committed(vote.term, vote.node)
        } else {
            Self::new(vote.term, vote.node)
        }
    }
}

impl From<&Membership> for WireMembership {
    fn from(members: &Membership) -> Self {
        Self {
            voters: members.get_joint_config().clone(),
            nodes: members.nodes().map(|(node, _)| *node).collect(),
        }
    }
}

impl From<WireMembership> for Membership {
    fn from(members: WireMembership) -> Self {
        Self::new_with_defaults(members.voters, members.nodes)
    }
}

impl From<&SnapshotMeta> for WireSnapshotMeta {
    fn from(meta: &SnapshotMeta) -> Self {
        Self {
            last: meta.last_log_id.map(Into::into),
            membership_id: meta.last_membership.log_id().map(Into::into),
            membership: meta.last_membership.membership().into(),
            snapshot_id: String::new(),
        }
    }
}

impl From<WireSnapshotMeta> for SnapshotMeta {
    fn from(meta: WireSnapshotMeta) -> Self {
        let membership_id = meta.membership_id.map(Into::into);
        Self {
            last_log_id: meta.last.map(Into::into),
            last_membership: StoredMembership::new(membership_id, meta.membership.into()),
        }
    }
}

impl From<&VoteRequest<Types>> for WireVoteRequest {
    fn from(request: &VoteRequest<Types>) -> Self {
        Self {
            vote: request.vote.into(),
            last: request.last_log_id.map(Into::into),
            is_transfer: request.leadership_transfer_from.is_some(),
        }
    }
}

impl From<WireVoteRequest> for VoteRequest<Types> {
    fn from(request: WireVoteRequest) -> Self {
        Self {
            vote: request.vote.into(),
            last_log_id: request.last.map(Into::into),
            // The format does not name the former leader. `serve` replaces this vote with that of the leader that it follows.
            leadership_transfer_from: request.is_transfer.then(|| request.vote.into()),
        }
    }
}

impl From<VoteResponse<Types>> for WireVoteResponse {
    fn from(response: VoteResponse<Types>) -> Self {
        Self {
            vote: response.vote.into(),
            is_granted: response.vote_granted,
            last: response.last_log_id.map(Into::into),
        }
    }
}

impl From<WireVoteResponse> for VoteResponse<Types> {
    fn from(response: WireVoteResponse) -> Self {
        Self {
            vote: response.vote.into(),
            vote_granted: response.is_granted,
            last_log_id: response.last.map(Into::into),
        }
    }
}

/// The positions of an append, which its response does not repeat.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AppendPositions {
    previous: Option<LogId>,
    last: Option<LogId>,
}

impl AppendPositions {
    pub(crate) fn of(request: &AppendEntriesRequest<Types>) -> Self {
        let previous = request.prev_log_id;
        let last = request
            .entries
            .last()
            .map(|entry| entry.log_id)
            .or(previous);
        Self { previous, last }
    }

    pub(crate) fn response(self, result: AppendResult<Types>) -> WireAppendResponse {
        match result {
            Ok(last) if last == self.last => WireAppendResponse::Success,
            Ok(last) => WireAppendResponse::PartialSuccess(last.map(Into::into)),
            Err(AppendError::Conflict { .. }) => WireAppendResponse::Conflict,
            Err(AppendError::HigherVote(vote)) => WireAppendResponse::HigherVote(vote.into()),
        }
    }

    /// `None` if the response reports a conflict at the beginning of the log, where there can be none.
    pub(crate) fn result(self, response: WireAppendResponse) -> Option<AppendResult<Types>> {
        Some(match response {
            WireAppendResponse::Success => Ok(self.last),
            WireAppendResponse::PartialSuccess(last) => Ok(last.map(Into::into)),
            WireAppendResponse::Conflict => Err(AppendError::Conflict {
                log_id: self.previous?,
                hint: None,
            }),
            WireAppendResponse::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
        })
    }
}

impl From<&TransferLeaderRequest<Types>> for WireTransferRequest {
    fn from(request: &TransferLeaderRequest<Types>) -> Self {
        Self {
            leader: (*request.from_leader()).into(),
            to: *request.to_node_id(),
            last: request.last_log_id().copied().map(Into::into),
        }
    }
}

impl From<WireTransferRequest> for TransferLeaderRequest<Types> {
    fn from(request: WireTransferRequest) -> Self {
        Self::new(
            request.leader.into(),
            request.to,
            request.last.map(Into::into),
        )
    }
}

impl From<TransferLeaderResponse<Types>> for WireTransferResponse {
    fn from(response: TransferLeaderResponse<Types>) -> Self {
        match response {
            Ok(()) => Self::Accepted,
            Err(TransferLeaderError::VoteChanged { expected, actual }) => {
                let (expected, actual) = (expected.into(), actual.into());
                Self::Refused(WireTransferRefusal::VoteChanged { expected, actual })
            }
            Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
                let (expected, actual) = (expected.map(Into::into), actual.map(Into::into));
                Self::Refused(WireTransferRefusal::LogNotFlushed { expected, actual })
            }
        }
    }
}

impl From<WireTransferResponse> for TransferLeaderResponse<Types> {
    fn from(response: WireTransferResponse) -> Self {
        match response {
            WireTransferResponse::Accepted => Ok(()),
            WireTransferResponse::Refused(WireTransferRefusal::VoteChanged {
                expected,
                actual,
            }) => {
                let (expected, actual) = (expected.into(), actual.into());
                Err(TransferLeaderError::VoteChanged { expected, actual })
            }
            WireTransferResponse::Refused(WireTransferRefusal::LogNotFlushed {
                expected,
                actual,
            }) => {
                let (expected, actual) = (expected.map(Into::into), actual.map(Into::into));
                Err(TransferLeaderError::LogNotFlushed { expected, actual })
            }
        }
    }
}
