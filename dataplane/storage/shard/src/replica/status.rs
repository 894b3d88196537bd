//! The state of a replica, for operators and for comparing replicas.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::AppendEntriesRequest;
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::Instant;

use crate::error::ReadError;
use crate::log::raft_types::{LogId, Metrics, Types};
use crate::log::{LogChecksum, LogPosition};
use crate::range::slots::Slots;
use crate::range::{KeyRange, ShardId, StoreKind};
use crate::replica::Replica;
use crate::replica::lag::Lag;
use crate::replica::members::Members;

/// A member that lacks at most this many committed entries has caught up.
const ENTRIES_BEHIND_MAX: u64 = 1_000;

/// The state of this node's replica of a shard. It may be out of date, so do not use it for
/// decisions that must hold in the whole cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardStatus {
    /// The shard.
    pub id: ShardId,
    /// Its store.
    pub kind: StoreKind,
    /// The latest term that the replica knows.
    pub term: u64,
    /// The node that leads the shard.
    pub leader: Option<NodeId>,
    /// Whether this replica was elected in `term` and knows no later term.
    pub is_leader: bool,
    /// Whether an operator has chosen this node to lead the shard.
    pub is_chosen_leader: bool,
    /// Whether this replica has applied the change that made it a member. Until then it still copies the data.
    pub has_joined: bool,
    /// Whether this replica keeps up with the leader.
    pub lag: Lag,
    /// The last entry of its log, which may not be on disk yet.
    pub last: Option<LogPosition>,
    /// The last entry that it knows to be committed.
    pub committed: Option<LogPosition>,
    /// The last entry that it has applied.
    pub applied: Option<LogPosition>,
    /// The last entry that it has purged from its log.
    pub purged: Option<LogPosition>,
    /// The members of the group.
    pub members: Members,
    /// The other members that answer and have almost everything that was committed. Only the leader
    /// knows them.
    pub caught_up: Vec<NodeId>,
    /// The version of the range. Each split increases it.
    pub epoch: u64,
    /// The first key of the range.
    pub start: Bytes,
    /// The first key after the range; `None` if it has no end.
    pub end: Option<Bytes>,
    /// Approximate bytes of all keys and values in the range. `None` after a split, until they are
    /// counted again.
    pub live_bytes: Option<u64>,
}

impl ShardStatus {
    /// Whether the replica has all its data, and has caught up since the start.
    pub const fn is_ready(&self) -> bool {
        self.has_joined && !self.lag.is_starting()
    }

    /// The slots that have keys in the range.
    pub fn slots(&self) -> Slots {
        Slots::touched_by(&self.start, self.end.as_deref())
    }

    /// Whether the range has the first key of a tenant.
    pub fn has(&self, tenant: TenantId) -> bool {
        let key = tenant.as_bytes().as_slice();
        self.start <= key && self.end.as_ref().is_none_or(|end| key < end)
    }
}

/// What this node knows of a range that it uses, with or without a replica. It may be out of date.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RangeStatus {
    /// The shard.
    pub id: ShardId,
    /// The keys that it has in this epoch.
    pub keys: Arc<KeyRange>,
    /// The version of the range. Each split increases it.
    pub epoch: u64,
    /// The latest term that this node knows.
    pub term: u64,
    /// The node that leads the shard.
    pub leader: Option<NodeId>,
    /// Whether this node's replica is [ready](ShardStatus::is_ready), or its watch has begun.
    pub is_ready: bool,
}

impl RangeStatus {
    /// Whether the range has the first key of a tenant.
    pub fn has(&self, tenant: TenantId) -> bool {
        self.keys.contains(tenant.as_bytes())
    }
}

impl From<&ShardStatus> for RangeStatus {
    fn from(shard: &ShardStatus) -> Self {
        Self {
            id: shard.id,
            keys: Arc::new(KeyRange::new(&shard.start, shard.end.as_deref())),
            epoch: shard.epoch,
            term: shard.term,
            leader: shard.leader,
            is_ready: shard.is_ready(),
        }
    }
}

impl Replica {
    /// The state of this replica.
    pub(crate) fn status(&self) -> ShardStatus {
        let last = self.raft.data_metrics().borrow_watched().last_log;
        let metrics = self.raft.metrics().borrow_watched().clone();
        let extent = self.state.group.extent();
        let position = |id: Option<LogId>| id.map(LogPosition::of);
        let (_, applied_members) = self.state.group.applied();
        ShardStatus {
            id: extent.shard,
            kind: self.link.kind,
            is_chosen_leader: self.is_chosen_leader.load(Ordering::Relaxed),
            has_joined: Members::of(&applied_members).contains(self.link.node_link.node),
            lag: self.present_lag(&metrics),
            term: metrics.current_term,
            leader: metrics.current_leader.map(NodeId),
            is_leader: metrics.state.is_leader(),
            last: position(last),
            committed: position(metrics.local_committed),
            applied: position(metrics.last_applied),
            purged: position(metrics.purged),
            members: Members::of(&metrics.membership_config),
            caught_up: self.caught_up(&metrics),
            epoch: extent.epoch,
            start: Bytes::copy_from_slice(extent.range.start()),
            end: extent.range.end().map(Bytes::copy_from_slice),
            live_bytes: self.state.group.live_bytes(),
        }
    }

    /// Learns from a leader's request how far the log is committed.
    pub(crate) fn note_append(&self, append: &AppendEntriesRequest<Types>) {
        let (term, applied) = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.current_term, applied_index(&metrics))
        };
        let leader_term = append.vote.leader_id.term;
        if leader_term < term {
            return;
        }
        let (mut tracker, now) = (self.lag.lock(), Instant::now());
        tracker.leader_heard_at = Some(now);
        if let Some(committed) = committed_in(leader_term, append.leader_commit) {
            tracker.note_committed(committed, applied, now);
        }
    }

    /// Whether this replica has just heard its leader, or as the leader a majority.
    pub(crate) fn hears_leader(&self) -> bool {
        let silence = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            let is_leader = metrics.state.is_leader();
            if is_leader && metrics.membership_config.voter_ids().eq([metrics.id]) {
                return true;
            }
            is_leader.then(|| metrics.last_quorum_acked.map(|at| at.elapsed()))
        };
        let silence =
            silence.unwrap_or_else(|| self.lag.lock().leader_heard_at.map(|at| at.elapsed()));
        silence.is_some_and(|silence| silence < self.timing.election_max)
    }

    fn present_lag(&self, metrics: &Metrics) -> Lag {
        let (applied, now) = (applied_index(metrics), Instant::now());
        let mut tracker = self.lag.lock();
        if let Some(committed) = committed_in(metrics.current_term, metrics.local_committed)
            && metrics.state.is_leader()
        {
            tracker.note_committed(committed, applied, now);
        }
        tracker.lag(applied, now)
    }

    fn caught_up(&self, metrics: &Metrics) -> Vec<NodeId> {
        let committed = metrics.local_committed.map_or(0, |id| id.index);
        let has_most = |at: &Option<LogId>| {
            at.is_some_and(|at| at.index.saturating_add(ENTRIES_BEHIND_MAX) >= committed)
        };
        let answers = |node: &u64| {
            let answered = metrics.heartbeat.as_ref().and_then(|all| *all.get(node)?);
            answered.is_some_and(|at| at.elapsed() < self.timing.election_max)
        };
        let members = metrics.replication.iter().flatten();
        let others =
            members.filter(|(node, at)| **node != metrics.id && has_most(at) && answers(node));
        others.map(|(node, _)| NodeId(*node)).collect()
    }

    /// The checksums of the log entries `from..=upto` that are on disk.
    pub(crate) async fn log_checksums(
        &self,
        from: u64,
        upto: u64,
    ) -> Result<Vec<LogChecksum>, ReadError> {
        if self.fence.is_tripped() {
            return Err(ReadError::Fenced);
        }
        let log = self.state.log.clone();
        let read = move || log.checksums(from, upto);
        let read = self.link.node_link.workers.run(read).await;
        if self.state.group.is_removed() {
            return Err(ReadError::NotLeader { leader: None });
        }
        read.ok_or(ReadError::Closed)?
    }
}

/// A new leader knows how far the log is committed only when an entry of its own term is.
fn committed_in(term: u64, committed: Option<LogId>) -> Option<u64> {
    committed
        .filter(|id| id.leader_id.term == term)
        .map(|id| id.index)
}

fn applied_index(metrics: &Metrics) -> u64 {
    metrics.last_applied.map_or(0, |id| id.index)
}
