//! What a node does with whole ranges, whether it has their replicas or not.

use std::collections::BTreeMap;
use std::sync::Arc;

use tessera_tenancy::{NodeId, TenantId};

use super::Store;
use crate::commands::proposal::Proposal;
use crate::commands::submission::Submission;
use crate::error::{ProposeError, ReadError};
use crate::machine::{Scope, StateMachine};
use crate::range::{KeyRange, ShardId};
use crate::replica::status::RangeStatus;

impl<M: StateMachine> Store<M> {
    /// The ranges that this node uses, in key order: its replicas, or all that it knows of a remote store.
    pub fn ranges(&self) -> Vec<RangeStatus> {
        match self.remote() {
            Some(remote) => remote.statuses(),
            None => Vec::from_iter(
                self.shards()
                    .map(|shard| RangeStatus::from(&shard.status())),
            ),
        }
    }

    /// One of them.
    pub fn range(&self, id: ShardId) -> Option<RangeStatus> {
        match self.remote() {
            Some(remote) => remote.statuses().into_iter().find(|range| range.id == id),
            None => Some(RangeStatus::from(&self.0.replicas.get(id)?.status())),
        }
    }

    /// The leader of each of them that has one, as far as this node knows. It costs less than [`ranges`](Self::ranges).
    pub fn leaders(&self) -> BTreeMap<ShardId, NodeId> {
        let proposers = self.for_commands().proposers().into_iter();
        proposers
            .filter_map(|one| Some((one.extent().shard, one.leader()?)))
            .collect()
    }

    /// Returns when this node has learnt of a new leader of one of them, after the call.
    pub fn next_leader(&self) -> impl Future<Output = ()> + Send + '_ {
        self.for_commands().rerouting().new_leader.notified()
    }

    /// The same for the replicas on this node.
    pub fn next_leader_of_replica(&self) -> impl Future<Output = ()> + Send + '_ {
        self.0.replicas.rerouting().new_leader.notified()
    }

    /// Submits a command with [`Scope::Group`]. It fails with [`ProposeError::RangeMoved`] if the range is split before it is
    /// applied.
    pub fn submit_to_group(
        &self,
        range: &RangeStatus,
        command: impl Into<Submission>,
    ) -> Result<Proposal, ProposeError> {
        let mut proposers = self.for_commands().proposers().into_iter();
        let proposer = proposers.find(|proposer| proposer.extent().shard == range.id);
        let proposer = proposer.ok_or(ProposeError::Unavailable)?;
        proposer.submit(range.epoch, Scope::Group, &command.into())
    }

    /// Returns when the range's state machine on this node, or the watcher, has had everything that was committed before the
    /// call. That need not cover keys which a split has taken away.
    pub async fn catch_up_in(&self, range: &RangeStatus) -> Result<(), ReadError> {
        if let Some(remote) = self.remote() {
            return remote.catch_up(range.keys.start(), None).await.map(drop);
        }
        let replica = self.0.replicas.get(range.id);
        let replica = replica.ok_or(ReadError::NotLeader { leader: None })?;
        replica.confirm().await?;
        replica.read(|_rows| Ok(()))
    }

    /// The keys of the tenant's range, as far as the state machine on this node, or the watcher, has been told. `None`: nothing
    /// tells it of the tenant at the moment.
    pub fn shown_keys_around(&self, tenant: TenantId) -> Option<Arc<KeyRange>> {
        match self.remote() {
            Some(remote) => Some(remote.watch_positions.of(tenant.as_bytes())?.keys),
            None => Some(
                self.find_shard(tenant, &[])?
                    .0
                    .replica
                    .state
                    .group
                    .extent()
                    .range,
            ),
        }
    }

    /// The node that leads the tenant's range, as far as this node knows.
    pub fn leader(&self, tenant: TenantId) -> Option<NodeId> {
        self.proposer_for(tenant, &[])?.0.leader()
    }
}
