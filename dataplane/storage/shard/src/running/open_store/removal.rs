//! Removes a replica from this node. The removal is recorded first, so that a restart can finish it.

use std::io;

use super::OpenStore;
use crate::error::{OpenError, ProposeError, RowError};
use crate::log;
use crate::log::raft_types::LogId;
use crate::range::{RangeRecord, ShardId};
use crate::state::{Extent, Stripe};
use crate::wire::Refusal;

impl OpenStore {
    pub(super) fn removed_at(&self, shard: ShardId) -> Result<Option<LogId>, RowError> {
        log::read_removal(&*self.setup.log.database().get_open()?, shard)
    }

    /// Removes this node's replica of a group. The change of members at `since` has removed the
    /// node.
    pub(crate) async fn remove_replica(&self, shard: ShardId, since: LogId) -> Result<(), Refusal> {
        let _creating = self.creating.lock().await;
        let Some(replica) = self.replicas.get(shard) else {
            return Ok(());
        };
        if replica.members_changed_at() > Some(since) {
            // The message is old: this node has been added again since then.
            return Ok(());
        }
        self.replicas.remove(shard);
        let (group, stripe) = (&replica.state.group, &replica.state.stripe);
        group.set_removed();
        replica.proposer.end(&ProposeError::RangeMoved { shard });
        replica.stop().await;
        let removed = group.extent().to_record(replica.stripe_number);
        let recorded = self
            .setup
            .log
            .record_removal(self.kind, &removed, since)
            .await;
        recorded.map_err(|_failed| Refusal::Unavailable)?;
        let cleared = self.clear_removed(stripe, &removed).await;
        cleared.map_err(|_failed| Refusal::Unavailable)
    }

    /// Deletes what is left of replicas whose removal was interrupted. All other replicas must have been started, because
    /// only their rows are kept.
    pub(super) async fn finish_removals(&self) -> Result<(), OpenError> {
        let log = &self.setup.log;
        let unfinished = log::read_ranges_to_clear(&*log.database().get_open()?, self.kind)?;
        for removed in unfinished {
            let finished = match self.replicas.get(removed.shard) {
                // The node has become a member again, and the rows are those of its new replica.
                Some(_) => log.record_cleared(self.kind, removed.shard).await,
                None => {
                    let stripe = self.stripe(removed.stripe).await?;
                    self.clear_removed(&stripe, &removed).await
                }
            };
            finished.map_err(|_failed| OpenError::Fenced)?;
        }
        Ok(())
    }

    async fn clear_removed(&self, stripe: &Stripe, removed: &RangeRecord) -> io::Result<()> {
        stripe.clear(Extent::from_record(removed)).await?;
        // Only now, because no restart can need it any more.
        stripe.remove_snapshot_file(removed.shard)?;
        self.setup
            .log
            .record_cleared(self.kind, removed.shard)
            .await
    }
}
