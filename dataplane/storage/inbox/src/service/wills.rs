//! Wills that are due. The front end publishes them.

use tessera_shard::{ReadError, Rows};
use tessera_tenancy::TenantId;

use super::Inbox;
use super::owner::done;
use crate::attached::SessionRef;
use crate::command::Command;
use crate::error::SessionError;
use crate::held_level;
use crate::lookup::Lookup;
use crate::reply::Reply;
use crate::scan::{due_wills, earlier_wills, first_will_due};
use crate::will::DueWill;

impl Inbox {
    /// When the first will is due, in Unix milliseconds. The time may be too early, but never too
    /// late.
    pub fn next_will_due(&self) -> Option<u64> {
        self.inner.wills_due.first()
    }

    /// Waits until [`next_will_due`](Self::next_will_due) is earlier than before. For one waiter.
    /// Cancel safe.
    pub async fn next_will_due_changed(&self) {
        self.inner.wills_due.first_changed().await;
    }

    /// Takes the tenants and partitions with wills that are due by `now_ms`, the oldest time first. The caller
    /// must publish their wills, then call [`note_next_will`](Self::note_next_will).
    pub fn take_tenants_with_wills(&self, now_ms: u64) -> Vec<TenantId> {
        self.take_led(&self.inner.wills_due, now_ms, first_will_due)
    }

    /// Whether the tenant has wills to publish now, as far as the replicas of this node show.
    pub fn has_due_wills(&self, tenant: TenantId, now_ms: u64) -> bool {
        let first_due = |id| {
            self.inner
                .store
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
    pub async fn due_wills(
        &self,
        tenant: TenantId,
        now_ms: u64,
        max: usize,
    ) -> Result<Vec<DueWill>, ReadError> {
        let shard = self.shard(tenant);
        if self.inner.nodes.is_some() {
            shard.read_linearizable(|_rows| Ok(())).await?;
        }
        if !self.leads(&shard) {
            return Ok(Vec::new());
        }
        shard.read(|rows| due_wills(rows, tenant, now_ms, max))
    }

    /// Wills of the client's earlier connections that still have to be published. They are due: the
    /// client has come back, and this did not cancel them.
    pub async fn earlier_wills(&self, session: &SessionRef) -> Result<Vec<DueWill>, ReadError> {
        let (tenant, client) = (session.partition(), session.client.as_bytes());
        let lookup = || Lookup::Wills { client }.encode();
        let read = |rows: &dyn Rows| earlier_wills(rows, tenant, client);
        self.query(tenant, lookup, read).await
    }

    /// Notes when the tenant's next will is due, but not before `earliest_ms`.
    pub fn note_next_will(&self, tenant: TenantId, earliest_ms: u64) -> Result<(), ReadError> {
        let shard = self.shard(tenant);
        if let Some(due_ms) = shard.read(|rows| first_will_due(rows, tenant))? {
            self.inner.wills_due.note(tenant, due_ms.max(earliest_ms));
        }
        Ok(())
    }

    /// Returns whether the will is to be published. After `true`, the client's return does not cancel it.
    ///
    /// A CONNECT that came in time may still be on its way to the shard. If it cancelled a will that some receivers have
    /// already, the new connection would not wait for the others.
    pub async fn claim_will(&self, will: &DueWill) -> Result<bool, SessionError> {
        if !will.is_cancellable || !held_level::holds_wills(self.level()) {
            return Ok(true);
        }
        let (client, number) = (will.client.as_bytes(), will.number.0);
        let claim = Command::ClaimWill { client, number };
        let reply = self
            .propose(will.tenant.partition_of(client), claim)
            .await?;
        if reply == Reply::Unknown {
            return Ok(false);
        }
        done(&reply).map(|()| true)
    }

    /// Removes a will: every receiver has it, or the policy does not allow it.
    pub async fn forget_will(&self, will: &DueWill) -> Result<(), SessionError> {
        let client = will.client.as_bytes();
        let command = Command::ForgetWill {
            client,
            number: will.number.0,
        };
        done(
            &self
                .propose(will.tenant.partition_of(client), command)
                .await?,
        )
    }
}
