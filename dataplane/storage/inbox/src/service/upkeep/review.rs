//! Background work of partitions: finds out whether rows that depend on something outside the partition are still needed.

use std::time::Duration;

use futures_util::future::join_all;
use tessera_shard::{Freshness, Query, Rows};
use tessera_tenancy::TenantId;
use tokio::time::timeout;

use crate::command::{Command, PartitionCommand};
use crate::error::SessionError;
use crate::keys::{Row, filter_of_queue};
use crate::partition::{Finding, Review, is_foreign, partition_of_number};
use crate::query;
use crate::scan::due_reviews;
use crate::service::{Inbox, TenantFacts};

/// Reviews of one partition in one turn.
const REVIEWS_PER_TURN: usize = 64;

/// A review that takes longer finds that the row is needed. Other tenants' sessions wait for their end meanwhile.
const WAIT_MAX: Duration = Duration::from_millis(250);

/// Asks other partitions, and the routes, whether rows are still needed.
#[derive(Clone, Copy)]
pub(super) struct Reviews<'a> {
    pub(super) inbox: &'a Inbox,
    pub(super) facts: &'a dyn TenantFacts,
}

impl Reviews<'_> {
    /// Carries out some reviews that are due. `true`: there were any.
    pub(super) async fn run(self, partition: TenantId, now_ms: u64) -> Result<bool, SessionError> {
        let read = |rows: &dyn Rows| match query::expiry_clock(rows, partition)? {
            Some(_) => due_reviews(rows, partition, now_ms, REVIEWS_PER_TURN),
            // While a backup is loaded, the routes do not show the members yet.
            None => Ok(Vec::new()),
        };
        let due = self.inbox.inner.store.read_replica(partition, read)?;
        let findings = due.iter().map(async |due| {
            let found = timeout(WAIT_MAX, self.find_unneeded(partition, due.key())).await;
            let finding = found.ok().flatten().unwrap_or(Finding::Needed);
            Command::Partition(PartitionCommand::Review(due.key(), finding))
        });
        let commands = join_all(findings).await;
        let proposals = commands
            .iter()
            .map(|command| self.inbox.submit(partition, command));
        for proposal in Vec::from_iter(proposals) {
            proposal.await?;
        }
        Ok(!due.is_empty())
    }

    async fn find_unneeded(self, partition: TenantId, review: Review<'_>) -> Option<Finding> {
        if is_foreign(partition, review.incarnation) {
            let is_gone = self.is_publisher_gone(partition, review).await?;
            return is_gone.then_some(Finding::Unneeded { next: 0 });
        }
        let read = |rows: &dyn Rows| query::session(rows, partition, review.name);
        let store = &self.inbox.inner.store;
        let queue = store.read_replica(partition, read).ok()??;
        if queue.queue_messages() == 0 || queue.subscriptions > 0 {
            // The command sees that itself.
            return None;
        }
        let filter = filter_of_queue(review.name)?;
        let has_any = self
            .facts
            .may_have_members(partition.whole(), &filter)
            .await;
        (!has_any).then_some(Finding::Unneeded { next: queue.next })
    }

    /// A publisher is a session, a will or a shared queue.
    async fn is_publisher_gone(self, partition: TenantId, review: Review<'_>) -> Option<bool> {
        let (client, number) = (review.name, review.incarnation);
        let own = partition_of_number(partition, number);
        let will = Row::Will { client, number }.key(own);
        let keys = || {
            Query::Keys(vec![
                will.clone().into(),
                Row::Session { client }.key(own).into(),
            ])
        };
        let read = |rows: &dyn Rows| {
            let session = query::session(rows, own, client)?;
            Ok(session.is_none_or(|row| row.incarnation != number) && rows.get(&will)?.is_none())
        };
        let store = &self.inbox.inner.store;
        store
            .query(own, Freshness::Committed, keys, read)
            .await
            .ok()
    }
}
