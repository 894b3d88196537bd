//! Stored wills. The front end publishes those that are due.

use tessera_mqtt::ClientId;
use tessera_shard::{ReadError, Rows};
use tessera_tenancy::TenantId;

use super::Inbox;
use super::owner::done;
use crate::attached::SessionRef;
use crate::command::Command;
use crate::error::SessionError;
use crate::lookup::Lookup;
use crate::reply::Reply;
use crate::scan::{armed_will, due_wills, earlier_wills, first_will_due};
use crate::session::WillEnd;
use crate::will::{ArmedWill, DueWill, WillPosition};

/// The stored wills of clients. See [`Inbox::wills`].
#[derive(Debug, Clone, Copy)]
pub struct Wills<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Wills<'_> {
    /// When the first will is due, in Unix milliseconds. The time may be too early, but never too
    /// late.
    pub fn next_due(self) -> Option<u64> {
        self.inbox.inner.wills_due.first()
    }

    /// Waits until [`next_due`](Self::next_due) is earlier than before. For one waiter.
    /// Cancel safe.
    pub async fn next_due_changed(self) {
        self.inbox.inner.wills_due.first_changed().await;
    }

    /// Takes the tenants and partitions with wills that are due by `now_ms`, the oldest time first. The caller
    /// must publish their wills, then call [`note_next`](Self::note_next).
    pub fn take_tenants(self, now_ms: u64) -> Vec<TenantId> {
        self.inbox
            .take_led(&self.inbox.inner.wills_due, now_ms, first_will_due)
    }

    /// Whether the tenant has wills to publish now, as far as the replicas of this node show.
    pub fn has_due(self, tenant: TenantId, now_ms: u64) -> bool {
        let store = &self.inbox.inner.store;
        let first_due = |id| {
            store
                .read_replica(id, |rows| first_will_due(rows, id))
                .ok()?
        };
        tenant
            .partitions()
            .filter_map(first_due)
            .any(|due_ms| due_ms <= now_ms)
    }

    /// The tenant's wills that are due, the oldest time first; at most `max`. It returns no will
    /// that any node removed before the call.
    pub async fn due(
        self,
        tenant: TenantId,
        now_ms: u64,
        max: usize,
    ) -> Result<Vec<DueWill>, ReadError> {
        self.due_from(tenant, &WillPosition::default(), now_ms, max)
            .await
    }

    /// The same, without those before a position.
    pub async fn due_from(
        self,
        tenant: TenantId,
        from: &WillPosition,
        now_ms: u64,
        max: usize,
    ) -> Result<Vec<DueWill>, ReadError> {
        let shard = self.inbox.shard(tenant);
        if self.inbox.inner.nodes.is_some() {
            shard.read_linearizable(|_rows| Ok(())).await?;
        }
        if !self.inbox.leads(&shard) {
            return Ok(Vec::new());
        }
        shard.read(|rows| due_wills(rows, tenant, from, now_ms, max))
    }

    /// Wills of the client's earlier connections that still have to be published. They are due: the
    /// client has come back, and this did not cancel them.
    pub async fn earlier(self, session: &SessionRef) -> Result<Vec<DueWill>, ReadError> {
        let (tenant, client) = (session.partition(), session.client.as_bytes());
        let lookup = || Lookup::Wills { client }.encode();
        let read = |rows: &dyn Rows| earlier_wills(rows, tenant, client);
        self.inbox.query(tenant, lookup, read).await
    }

    /// The will of a client's open connection, also on a node without a replica.
    pub async fn armed(
        self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<ArmedWill>, ReadError> {
        let client = client.as_bytes();
        let partition = tenant.partition_of(client);
        let lookup = || Lookup::Wills { client }.encode();
        let read = |rows: &dyn Rows| armed_will(rows, partition, client);
        self.inbox.query(partition, lookup, read).await
    }

    /// Notes when the tenant's next will is due, but not before `earliest_ms`.
    pub fn note_next(self, tenant: TenantId, earliest_ms: u64) -> Result<(), ReadError> {
        let shard = self.inbox.shard(tenant);
        let wills_due = &self.inbox.inner.wills_due;
        if let Some(due_ms) = shard.read(|rows| first_will_due(rows, tenant))? {
            wills_due.note(tenant, due_ms.max(earliest_ms));
        }
        Ok(())
    }

    /// Returns whether the will is to be published. After `true`, the client's return does not cancel it.
    ///
    /// A CONNECT that came in time may still be on its way to the shard. If it cancelled a will that some receivers have
    /// already, the new connection would not wait for the others.
    pub async fn claim(self, will: &DueWill) -> Result<bool, SessionError> {
        if !will.is_cancellable {
            return Ok(true);
        }
        let (client, number) = (will.client.as_bytes(), will.number.0);
        let claim = Command::ClaimWill { client, number };
        let reply = self
            .inbox
            .propose(will.tenant.partition_of(client), claim)
            .await?;
        if reply == Reply::Unknown {
            return Ok(false);
        }
        done(&reply).map(|()| true)
    }

    /// Whether many of the tenant's clients are returning whose connections the server has ended, as far as the replicas of this node show.
    pub fn are_many_returning(self, tenant: TenantId, now_ms: u64) -> bool {
        self.inbox.inner.returns.is_rush(tenant, now_ms)
    }

    /// Removes a will that [is in its grace](DueWill::is_in_grace), unless somebody has claimed it meanwhile. A later
    /// [`claim`](Self::claim) tells which of the two has happened.
    pub async fn cancel(self, will: &DueWill) -> Result<(), SessionError> {
        let client = will.client.as_bytes();
        let command = Command::EndWill {
            client,
            number: will.number.0,
            end: WillEnd::Dropped,
        };
        let partition = will.tenant.partition_of(client);
        self.inbox.propose(partition, command).await?;
        Ok(())
    }

    /// Removes a will: every receiver has it, or the policy does not allow it.
    pub async fn forget(self, will: &DueWill) -> Result<(), SessionError> {
        let client = will.client.as_bytes();
        let command = Command::ForgetWill {
            client,
            number: will.number.0,
        };
        let partition = will.tenant.partition_of(client);
        done(&self.inbox.propose(partition, command).await?)
    }
}
