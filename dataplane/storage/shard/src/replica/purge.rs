//! Purges the log of a replica: how much of it is kept, and for whom.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver as _;
use tessera_tenancy::NodeId;

use crate::log::raft_types::{LogId, Metrics};
use crate::raft::Inner;
use crate::range::FIRST_EPOCH;
use crate::replica::Replica;
use crate::wire::Request;

/// How long a purge waits until Raft knows the new snapshot. After that, the next purge tries
/// again.
const SNAPSHOT_WAIT: Duration = Duration::from_secs(5);

/// Bytes of its log that a follower keeps for replicas that may lack them.
const FOLLOWER_LOG_BYTES_KEPT: u64 = 64 * 1024 * 1024;
/// A purge costs a sync. So a follower asks for none while its log has less than one part in this many of a checkpoint's bytes.
const SHORT_LOG_PART: u64 = 32;
/// Bytes of its log that a leader keeps for a learner that is down. It gets a snapshot later. A
/// learner that answers may be receiving a snapshot, and then needs all entries after it.
const ABSENT_LEARNER_LOG_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// A learner that has answered nothing for this time is down.
const ABSENT_AFTER: Duration = Duration::from_secs(60);

impl Replica {
    /// Purges the log up to the last entry whose effects are durable in the state, as far as other
    /// replicas do not need it.
    pub(crate) async fn purge(&self) {
        let Some(durable) = self.state.group.durable_index() else {
            return;
        };
        if self
            .state
            .log
            .purged()
            .is_some_and(|purged| purged >= durable)
        {
            return;
        }
        // Raft purges only what a snapshot covers. Our snapshots cover what is durable.
        if self
            .raft
            .call(|raft| async move { raft.trigger().snapshot().await })
            .await
            .is_err()
        {
            return;
        }
        let wait = self.raft.wait(SNAPSHOT_WAIT);
        let is_known = |snapshot: Option<u64>| snapshot.is_some_and(|index| index >= durable);
        let metrics = wait
            .metrics(
                |metrics| is_known(metrics.snapshot.map(|id| id.index)),
                "a snapshot",
            )
            .await;
        let Ok(metrics) = metrics else { return };
        let replicated = self.request_replicated_index(&metrics).await.unwrap_or(0);
        let upto = durable.min(self.purgeable(&metrics).max(replicated));
        if self.state.log.purged().unwrap_or(0) >= upto {
            return;
        }
        // An error means that Raft has stopped: there is nothing left to purge.
        let purge = |raft: Inner| async move { raft.trigger().purge_log(upto).await };
        drop(self.raft.call(purge).await);
    }

    /// Purges the log if it starts with entries from before a split, and a new member has none of
    /// them. The member cannot apply such entries, and gets a snapshot instead. Does nothing unless
    /// this node is the leader.
    pub(crate) async fn purge_for_new_members(&self) {
        let replication = self.raft.metrics().borrow_watched().replication.clone();
        if replication.is_some_and(|replication| self.has_member_for_snapshot(&replication)) {
            self.purge().await;
        }
    }

    /// The index up to which all replicas have the log. 0 unless this node is the leader.
    pub(crate) fn replicated_index(&self) -> u64 {
        let replication = self.raft.metrics().borrow_watched().replication.clone();
        let matched = replication.into_iter().flat_map(BTreeMap::into_values);
        let indexes = matched.map(|matched| matched.map_or(0, |id| id.index));
        indexes.min().unwrap_or(0)
    }

    /// Asks the leader for that index. Without it, a follower's log would outgrow the journal, and each entry would be written
    /// again, to the archive, while appends wait.
    async fn request_replicated_index(&self, metrics: &Metrics) -> Option<u64> {
        let leader = metrics.current_leader.filter(|node| *node != metrics.id)?;
        let is_short = self.state.log.bytes() <= self.checkpoint_bytes / SHORT_LOG_PART;
        if is_short {
            return None;
        }
        let (request, within) = (Request::ReplicatedIndex, self.timing.heartbeat);
        let response = self.link.call_member(NodeId(leader), &request, within);
        response.await.ok()
    }

    fn has_member_for_snapshot(&self, replication: &BTreeMap<u64, Option<LogId>>) -> bool {
        self.state.log.purged().is_none()
            && self.state.group.extent().epoch > FIRST_EPOCH
            && replication.values().any(Option::is_none)
    }

    /// The last entry that other replicas do not need. Only the leader knows their positions. A
    /// follower keeps a part of its log, because it may become the leader.
    fn purgeable(&self, metrics: &Metrics) -> u64 {
        let log = &self.state.log;
        let Some(replication) = &metrics.replication else {
            return log.index_before_last(FOLLOWER_LOG_BYTES_KEPT);
        };
        if self.has_member_for_snapshot(replication) {
            return u64::MAX;
        }
        let needed = replication.iter().map(|(node, matched)| {
            let mut kept_max = self.laggard_log_bytes_max;
            if is_absent_learner(metrics, *node) {
                kept_max = kept_max.min(ABSENT_LEARNER_LOG_BYTES_MAX);
            }
            let matched = matched.map_or(0, |id| id.index);
            matched.max(log.index_before_last(kept_max))
        });
        needed.min().unwrap_or(u64::MAX)
    }
}

fn is_absent_learner(metrics: &Metrics, node: u64) -> bool {
    let members = metrics.membership_config.membership();
    let answered = metrics.heartbeat.as_ref().and_then(|all| *all.get(&node)?);
    members.non_write_voter_ids().any(|learner| learner == node)
        && answered.is_none_or(|at| at.elapsed() > ABSENT_AFTER)
}
