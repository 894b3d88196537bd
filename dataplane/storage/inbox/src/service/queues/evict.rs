//! Brings a tenant's queues back within its storage, at the cost of the sessions that were abandoned first.

use std::collections::BTreeSet;

use bytes::Bytes;
use futures_util::future::try_join_all;
use tessera_mqtt::ClientId;
use tessera_shard::{Freshness, Query, ReadError, Rows};
use tessera_tenancy::TenantId;

use super::Queues;
use crate::command::{Command, DropQueued};
use crate::error::SessionError;
use crate::eviction::{OldestBytes, Rank, Victim, VictimSearch};
use crate::keys::{Row, is_shared_queue_name};
use crate::query;
use crate::queue_walk::{LISTED, QueueWalk};
use crate::reply::Reply;
use crate::service::Inbox;
use crate::session::TenantFigures;

/// An eviction frees one part in this many more than it must, so that the next message does not need another search.
const SLACK_PARTS: u64 = 1_024;
/// One part in this many of the storage is divided evenly among the sessions, and is not evicted. So a sleeping device keeps
/// its few commands, however long it is offline.
const PROTECTED_PARTS: u64 = 4;

/// How far an eviction goes.
#[derive(Debug, Clone, Copy)]
struct Goal {
    /// What all queues may have afterwards.
    total_bytes: u64,
    /// What each queue may keep.
    protected_bytes: u64,
}

/// The result of one step of an eviction.
enum Step {
    Dropped(u32),
    /// This queue gives no more.
    NextVictim,
    Done,
}

impl Queues<'_> {
    /// If the tenant's queues have more than `bytes_max`, drops the oldest messages of the clients that have been offline
    /// longest, and then those of the largest queues. `dropped` gets each count with its client; a shared queue has none.
    /// Returns how many bytes are free. Several nodes may do this at once.
    pub async fn evict(
        self,
        tenant: TenantId,
        bytes_max: u64,
        now_ms: u64,
        dropped: impl Fn(Option<&ClientId>, u64),
    ) -> Result<u64, SessionError> {
        let eviction = Eviction { inbox: self.inbox };
        let figures = eviction.figures(tenant).await?;
        if let Some(free) = bytes_max.checked_sub(figures.queue_bytes) {
            return Ok(free);
        }
        let total_bytes = bytes_max - bytes_max / SLACK_PARTS;
        let mut protected_bytes = bytes_max / PROTECTED_PARTS / figures.sessions.max(1);
        let mut victims = eviction.victims(tenant, protected_bytes, now_ms).await?;
        if victims.is_empty() {
            // Shared queues do not count as sessions, so many small ones can fill the storage.
            protected_bytes = 0;
            victims = eviction.victims(tenant, protected_bytes, now_ms).await?;
        }
        let goal = Goal {
            total_bytes,
            protected_bytes,
        };
        for victim in victims {
            let client = ClientId::try_from(Bytes::copy_from_slice(&victim.name)).ok();
            let client = client.filter(|_| !is_shared_queue_name(&victim.name));
            loop {
                match eviction.evict_from(&victim, goal).await? {
                    Step::Dropped(count) => dropped(client.as_ref(), count.into()),
                    Step::NextVictim => break,
                    Step::Done => return Ok(bytes_max - total_bytes),
                }
            }
        }
        Ok(0)
    }
}

/// Finds the queues that give way, and drops their messages.
#[derive(Clone, Copy)]
struct Eviction<'a> {
    inbox: &'a Inbox,
}

impl Eviction<'_> {
    /// The queues in the order in which they give way.
    async fn victims(
        self,
        tenant: TenantId,
        protected_bytes: u64,
        now_ms: u64,
    ) -> Result<Vec<Victim>, ReadError> {
        let (store, mut victims) = (&self.inbox.inner.store, BTreeSet::new());
        for partition in tenant.partitions() {
            let key = || Query::key(Row::Tenant.key(partition));
            let clock = self
                .inbox
                .query(partition, key, |rows| query::expiry_clock(rows, partition));
            let search = VictimSearch {
                clock: clock.await?.unwrap_or_default(),
                partition,
                protected_bytes,
                after: None,
                victims,
            };
            victims = store
                .read_in_steps(partition, Freshness::Seen, search)
                .await?;
        }
        let mut victims = Vec::from_iter(victims);
        for victim in &mut victims {
            if victim.rank == Rank::Undated {
                let since_ms = self.oldest_stored_at(victim, now_ms).await?;
                victim.rank = Rank::Offline { since_ms };
            }
        }
        victims.sort_unstable();
        Ok(victims)
    }

    /// When the oldest message of a queue was stored. 0: its first messages have all expired.
    async fn oldest_stored_at(self, victim: &Victim, now_ms: u64) -> Result<u64, ReadError> {
        let (store, partition) = (&self.inbox.inner.store, victim.partition);
        let walk = QueueWalk::new(partition, &victim.name, (0, 1), LISTED, now_ms);
        let page = store
            .read_in_steps(partition, Freshness::Seen, walk)
            .await?;
        let oldest = page.and_then(|mut page| page.messages.pop());
        Ok(oldest.map_or(0, |(queued, _)| queued.stored_at_ms))
    }

    /// The queue is read before the figures. So if another node evicts at the same time, both name the same messages.
    async fn evict_from(self, victim: &Victim, goal: Goal) -> Result<Step, SessionError> {
        let (store, partition, client) =
            (&self.inbox.inner.store, victim.partition, &victim.name[..]);
        let row = self
            .inbox
            .session_row(partition, client, Freshness::Seen)
            .await?;
        let figures = self.figures(partition.whole()).await?;
        let excess @ 1.. = figures.queue_bytes.saturating_sub(goal.total_bytes) else {
            return Ok(Step::Done);
        };
        let Some(row) = row.filter(|row| (row.incarnation, row.epoch) == victim.owner) else {
            return Ok(Step::NextVictim);
        };
        let spare @ 1.. = row.queue_bytes.saturating_sub(goal.protected_bytes) else {
            return Ok(Step::NextVictim);
        };
        let oldest = OldestBytes::new(victim, &row, excess.min(spare));
        let request = DropQueued {
            client,
            incarnation: row.incarnation,
            below: store
                .read_in_steps(partition, Freshness::Seen, oldest)
                .await?,
            owner: None,
        };
        let reply = self
            .inbox
            .propose(partition, Command::DropQueued(request))
            .await?;
        if let Reply::Dropped { count, cursor, .. } = reply
            && cursor > row.cursor
        {
            return Ok(Step::Dropped(count));
        }
        Ok(Step::NextVictim)
    }

    /// Older figures could make an eviction drop messages for room that is free again.
    async fn figures(self, tenant: TenantId) -> Result<TenantFigures, ReadError> {
        let store = &self.inbox.inner.store;
        let partitions = tenant.partitions().map(|id| {
            let query = move || Query::key(Row::Tenant.key(id));
            let read = move |rows: &dyn Rows| query::figures(rows, id);
            store.query(id, Freshness::Committed, query, read)
        });
        let figures = try_join_all(partitions).await?.into_iter();
        Ok(figures.fold(TenantFigures::default(), |sum, one| sum + one))
    }
}
