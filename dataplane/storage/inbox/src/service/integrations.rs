//! What the front end asks about integrations: their backlog, what their consumers were not sent, and their removal.

use std::ops::Range;

use futures_util::future::try_join_all;
use tessera_shard::{Freshness, ProposeError, ReadError, Rows};
use tessera_tenancy::{ObjectId, PrincipalId, TenantId};

use super::Inbox;
use crate::attached::{Attached, SessionRef};
use crate::command::{Command, IntegrationCommand};
use crate::error::SessionError;
use crate::integration::{StoredIntegration, is_consumer, next_integration};
use crate::lookup::Lookup;
use crate::reply::Reply;

/// The sessions and queues of integrations. See [`Inbox::integrations`].
#[derive(Debug, Clone, Copy)]
pub struct Integrations<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Integrations<'_> {
    /// The new owner of an integration's session must call this before its first acknowledgement, and
    /// [`note_unsent`](Self::note_unsent) after each fetch.
    pub fn begin_settling(self, attached: &Attached) {
        if let Ok(progress) = attached.session.progress()
            && is_consumer(attached.session.client.as_bytes())
        {
            progress.begin_settling(attached.queue_start);
        }
    }

    /// Of the fetch that began at `from`, the consumer will not get these sequence numbers. They are in order.
    pub fn note_unsent(
        self,
        session: &SessionRef,
        from: u64,
        unsent: impl Iterator<Item = Range<u64>>,
    ) {
        if let Ok(progress) = session.progress() {
            progress.note_unsent(from, unsent);
        }
    }

    /// Adds messages that no queue has counted to the drops of an integration. `partition` is that of one of its sessions.
    pub async fn count_dropped(
        self,
        partition: TenantId,
        integration: ObjectId,
        count: u64,
    ) -> Result<(), ProposeError> {
        let command = Command::Integration(IntegrationCommand::CountDropped(integration, count));
        self.inbox.propose(partition, command).await.map(drop)
    }

    /// What was committed for an integration before the call, in all partitions.
    pub async fn get(
        self,
        tenant: TenantId,
        integration: ObjectId,
    ) -> Result<StoredIntegration, ReadError> {
        let store = &self.inbox.inner.store;
        let partitions = tenant.partitions().map(|id| {
            let query = move || Lookup::Integration(integration).encode();
            let read = move |rows: &dyn Rows| StoredIntegration::read(rows, id, integration);
            store.query(id, Freshness::Committed, query, read)
        });
        let parts = try_join_all(partitions).await?.into_iter();
        Ok(parts.fold(StoredIntegration::default(), StoredIntegration::merged))
    }

    /// The next integration in this node's replica of a tenant or partition, with its credential if that is known there.
    pub fn next_after(
        self,
        partition: TenantId,
        after: Option<ObjectId>,
    ) -> Result<Option<(ObjectId, Option<PrincipalId>)>, ReadError> {
        let read = |rows: &dyn Rows| next_integration(rows, partition, after);
        self.inbox.inner.store.read_replica(partition, read)
    }

    /// Makes a tenant or partition [due](Self::until_due) at this time, or when this node leads it afterwards.
    pub fn recheck(self, partition: TenantId, due_ms: u64) {
        self.inbox.inner.due.note(partition, due_ms);
    }

    /// Waits for tenants or partitions that this node leads, and whose integrations may have been deleted. For one waiter.
    pub async fn until_due(self) -> Vec<TenantId> {
        let due = &self.inbox.inner.integrations_due;
        while due.first().is_none() {
            due.first_changed().await;
        }
        due.take(u64::MAX)
    }

    /// Ends the sessions and shared queues that an integration has in a tenant or partition. `false`: not all, because one still
    /// has a connection.
    pub async fn remove(
        self,
        partition: TenantId,
        integration: ObjectId,
    ) -> Result<bool, SessionError> {
        loop {
            let command = Command::Integration(IntegrationCommand::Remove(integration));
            let reply = self.inbox.propose(partition, command).await?;
            if reply != Reply::More {
                return Ok(reply == Reply::Done);
            }
        }
    }
}
