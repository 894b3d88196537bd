//! The handle of one shard that has a replica on this node.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use tessera_tenancy::NodeId;

use crate::commands::proposal::Proposal;
use crate::commands::submission::Submission;
use crate::error::{ChangeError, ProposeError, ReadError, RowError};
use crate::log::LogChecksum;
use crate::machine::{Rows, Scope, StateMachine};
use crate::raft::RunToCompletion;
use crate::range::ShardId;
use crate::replica::Replica;
use crate::replica::members::Members;
use crate::replica::status::ShardStatus;
use crate::running::open_engine::OpenEngine;
use crate::state::digest::StateDigest;

/// One shard. Cheap to clone. Keeps its engine open.
pub struct Shard<M>(pub(crate) Arc<ShardInner<M>>);

pub(crate) struct ShardInner<M> {
    pub(crate) replica: Arc<Replica>,
    pub(crate) machine: Arc<M>,
    /// The epoch of the range when this handle was created. The handle is only valid for the keys
    /// that the shard had then.
    pub(crate) epoch: u64,
    #[expect(dead_code, reason = "keeps the engine alive")]
    pub(crate) engine: Arc<OpenEngine>,
}

impl<M: StateMachine> Shard<M> {
    /// The id of the shard.
    pub fn id(&self) -> ShardId {
        self.0.replica.shard()
    }

    /// The state machine, to read what it keeps in memory.
    pub fn machine(&self) -> &M {
        &self.0.machine
    }

    /// The node that leads the shard, as far as this node knows.
    pub fn leader(&self) -> Option<NodeId> {
        self.0.replica.raft.leader()
    }

    /// The members of the group, as far as this node knows.
    pub fn members(&self) -> Members {
        self.0.replica.members()
    }

    /// Adds a node as a learner: it receives the state and the log but does not vote. Only on the
    /// leader.
    pub async fn add_learner(&self, node: NodeId) -> Result<(), ChangeError> {
        self.0.replica.add_learner(node).await
    }

    /// Makes a learner a voter. Fails with [`ChangeError::NotCaughtUp`] if the learner does not
    /// have everything that was committed. Returns when the old and the new voters have agreed.
    /// Only on the leader.
    pub async fn promote(&self, node: NodeId) -> Result<(), ChangeError> {
        self.0.replica.promote(node).await
    }

    /// Removes a voter or learner, and tells the node to delete its replica. Only on the leader,
    /// which cannot remove itself. Continues in the background if the caller drops the future.
    pub async fn remove(&self, node: NodeId) -> Result<(), ChangeError> {
        let replica = Arc::clone(&self.0.replica);
        RunToCompletion::new(async move { replica.remove(node).await }).await
    }

    /// Transfers leadership to a voter that has the whole log. Only on the leader.
    pub async fn transfer_leader(&self, to: NodeId) -> Result<(), ChangeError> {
        self.0.replica.transfer_leader(to).await
    }

    /// Splits the range at a key. A new shard on the same nodes gets this key and all later ones;
    /// no data is moved. Only on the leader. Older handles of the shard then return
    /// [`ProposeError::RangeMoved`].
    pub async fn split(&self, at: &[u8]) -> Result<ShardId, ChangeError> {
        self.0.replica.split_at(at).await
    }

    /// Splits the range near the middle of its bytes, if it has more than `bytes` and the state
    /// machine allows a split there. Only on the leader. Reads the whole range, without blocking
    /// the caller's thread.
    pub async fn split_if_larger(&self, bytes: u64) -> Result<Option<ShardId>, ChangeError> {
        self.0.replica.split_if_larger(bytes).await
    }

    /// Queues a command. Commands of one scope are applied in the order of the calls. The command
    /// is accepted or refused at once; the future returns its answer.
    pub fn submit(
        &self,
        scope: Scope,
        command: impl Into<Submission>,
    ) -> Result<Proposal, ProposeError> {
        let proposer = &self.0.replica.proposer;
        proposer.submit(self.0.epoch, scope, &command.into())
    }

    /// Submits a command, and returns when it is durable and applied.
    pub async fn propose(
        &self,
        scope: Scope,
        command: impl Into<Submission>,
    ) -> Result<Bytes, ProposeError> {
        self.submit(scope, command)?.await
    }

    /// The state of this node's replica. It may be out of date.
    pub fn status(&self) -> ShardStatus {
        self.0.replica.status()
    }

    /// Checksums of the log entries `from..=upto` that are on this node's disk, at most 4,096. Each
    /// entry is verified. Does not block the caller's thread.
    pub async fn log_checksums(&self, from: u64, upto: u64) -> Result<Vec<LogChecksum>, ReadError> {
        self.0.replica.log_checksums(from, upto).await
    }

    /// A digest of what this node has applied, which may be out of date; `None` if it has applied
    /// nothing. Reads the whole range, without blocking the caller's thread.
    pub async fn digest(&self) -> Result<Option<StateDigest>, ReadError> {
        self.0.replica.digest().await
    }

    /// Reads what this node has applied. The rows may be out of date, so do not use them for
    /// decisions that must hold in the whole cluster. Runs on the caller's thread: do not run long
    /// scans on a thread of the async runtime.
    pub fn read<R>(
        &self,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.0.replica.read(read)
    }

    /// Reads everything that was committed before the call: confirms the leader (read index), waits
    /// until this node has applied it, then reads.
    pub async fn read_linearizable<R>(
        &self,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.0.replica.confirm().await?;
        self.0.replica.read(read)
    }

    #[cfg(test)]
    pub(crate) fn replica(&self) -> &Replica {
        &self.0.replica
    }
}

impl<M> Clone for Shard<M> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<M> fmt::Debug for Shard<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "shard {}", self.0.replica.shard())
    }
}
