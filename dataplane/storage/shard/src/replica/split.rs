//! Splits a range with a replicated command that moves no data.
//!
//! When the command is applied, a new shard gets the keys from `at` on. Their rows stay where they
//! are. The new shard starts with the members of the old one. Its log starts after a position that
//! is the same on all replicas, so that each of them can become its leader. This position is the
//! log index of the command, because log indexes are used as ids of rows: the new shard must not
//! use the indexes of the rows that it got. The epoch of the old shard increases, so that commands
//! for its old range are refused.
//!
//! A replica that is behind creates the new shard when it applies the command. If it gets a later
//! snapshot of the old shard instead, it deletes the rows that no longer belong to it, and the
//! leader of the new shard adds it like a new member.

use std::sync::Arc;
use std::time::Duration;

use openraft::error::{ClientWriteError, RaftError};
use tessera_tenancy::NodeId;

use crate::error::ChangeError;
use crate::log::raft_types::BatchReply;
use crate::range::ShardId;
use crate::replica::Replica;
use crate::state::SplitCommand;

/// How long a split may take. After that its outcome is reported as unknown.
const SPLIT_TIMEOUT: Duration = Duration::from_secs(10);
/// How often this node asks for votes for a new shard. After that, an election timeout starts the
/// next election.
const ELECTIONS: usize = 20;

impl Replica {
    /// Splits the range at a key. Returns the shard that has this key and all later ones.
    pub(crate) async fn split_at(&self, at: &[u8]) -> Result<ShardId, ChangeError> {
        let Ok(_changing) = self.change_lock.try_lock() else {
            return Err(ChangeError::InProgress);
        };
        let epoch = self.state.group.extent().epoch;
        let command = SplitCommand {
            epoch,
            at: at.to_vec(),
        };
        let command = command.encode();
        let split = self
            .raft
            .call(|raft| async move { raft.client_write(command).await });
        let proposed = tokio::time::timeout(SPLIT_TIMEOUT, split).await;
        match proposed {
            Ok(Ok(response)) => match response.data {
                BatchReply::Split(child) => Ok(ShardId::from_u64(child)),
                BatchReply::NotSplit
                | BatchReply::Answers(_)
                | BatchReply::Forgotten
                | BatchReply::Gap { .. }
                | BatchReply::Stale
                | BatchReply::Moved
                | BatchReply::Nothing => Err(ChangeError::NotSplit),
            },
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward)))) => {
                Err(ChangeError::NotLeader {
                    leader: forward.leader_id.map(NodeId),
                })
            }
            Ok(Err(RaftError::Fatal(_ended))) => Err(self.stopped_change_error()),
            Ok(Err(RaftError::APIError(_))) | Err(_) => Err(ChangeError::Unavailable),
        }
    }

    /// Asks for votes for a new shard until it has a leader. Called on the leader of the shard that
    /// was split.
    pub(crate) async fn campaign(self: Arc<Self>) {
        for _ in 0..ELECTIONS {
            if self.raft.leader().is_some() || self.fence.is_tripped() {
                return;
            }
            if self
                .raft
                .call(|raft| async move { raft.trigger().elect(true).await })
                .await
                .is_err()
            {
                return;
            }
            tokio::time::sleep(self.timing.heartbeat).await;
        }
    }
}
