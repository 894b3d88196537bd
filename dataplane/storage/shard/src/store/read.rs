//! Reads the rows of a tenant or a partition, from a replica or with queries. Only for stores that keep all rows of such an
//! id in one shard.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep};

use super::Store;
use crate::error::{ReadError, RowError};
use crate::frozen::{Frozen, Source};
use crate::machine::extract::{Extract, Freshness, Query};
use crate::machine::{Rows, StateMachine};
use crate::remote::UsedRange;
use crate::runtime::walks::StepBudget;
use crate::state::View;
use crate::store::handle::Shard;

/// How long a read waits for its shard to have a leader: the time of a split or a hand-over, not that of an election.
const LEADER_WAIT: Duration = Duration::from_secs(1);
/// Pause before it looks again.
const LEADER_PAUSE: Duration = Duration::from_millis(20);

/// A long read whose steps can each be a query.
pub trait SteppedRead: Send + 'static {
    /// Its result.
    type Output: Send + 'static;

    /// Names the rows that the next step reads with a budget that is [untimed](StepBudget::untimed).
    fn query(&self) -> Query;

    /// Reads the next rows, as a step of [`Store::walk`] does.
    fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError>;
}

impl<M: StateMachine> Store<M> {
    /// Reads some rows, whether they are [remote](Self::is_remote) or not. `query` must name all rows that `read` needs; it
    /// is called only if they are remote.
    pub async fn query<R>(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        query: impl FnOnce() -> Query,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        if !self.is_remote() {
            return self.read_replica(tenant, read);
        }
        let is_seen = freshness == Freshness::Seen || Box::pin(self.catch_up_own(tenant)).await;
        let mut read = Some(read);
        if is_seen && let Some(found) = self.read_seen(tenant, &mut read) {
            return found;
        }
        let freshness = if is_seen { Freshness::Seen } else { freshness };
        let rows = self.extract(tenant, freshness, query()).await?;
        Ok(read.ok_or(ReadError::Closed)?(&rows)?)
    }

    /// Takes `read` and calls it, if this node's replica shows all that the node has seen of the tenant.
    fn read_seen<R>(
        &self,
        tenant: TenantId,
        read: &mut Option<impl FnOnce(&dyn Rows) -> Result<R, RowError>>,
    ) -> Option<Result<R, ReadError>> {
        let remote = self.remote()?;
        let (UsedRange { range, .. }, extent) = remote.find(tenant)?;
        let shard = self
            .find_shard(tenant, &[])
            .filter(|shard| shard.id() == extent.shard)?;
        let group = &shard.0.replica.state.group;
        if group.notices.visible() < range.seen().max(1) {
            return None;
        }
        let found = shard.read(|rows| {
            let read = read.take_if(|_| rows.covers(tenant.as_bytes()));
            Ok(read.map(|read| read(rows)))
        });
        range.note_seen(group.applied_index());
        Some(found.ok()??.map_err(ReadError::from))
    }

    /// Whether this node has a replica of the tenant or the partition that is at most a moment behind.
    pub fn has_recent_replica(&self, tenant: TenantId) -> bool {
        let Some(remote) = self.remote() else {
            return true;
        };
        let found = remote.find(tenant);
        found.is_some_and(|(used, _)| remote.own_replicas.is_recent(&used.range))
    }

    /// Lets a recent replica catch up with all that was committed before the call, so that it can answer the next reads. Returns
    /// whether this node has seen all that now.
    async fn catch_up_own(&self, tenant: TenantId) -> bool {
        let found = self.remote().and_then(|remote| remote.find(tenant));
        let Some((used, extent)) = found.filter(|_| self.has_recent_replica(tenant)) else {
            return false;
        };
        let Some(shard) = self
            .find_shard(tenant, &[])
            .filter(|shard| shard.id() == extent.shard)
        else {
            return false;
        };
        let covers = shard.read_linearizable(|rows| Ok(rows.covers(tenant.as_bytes())));
        let is_current = covers.await == Ok(true);
        used.range
            .note_seen(shard.0.replica.state.group.applied_index());
        is_current
    }

    /// The same for a long read. It does not block the caller's thread, and takes turns with other tenants.
    pub async fn read_in_steps<S: SteppedRead>(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        mut read: S,
    ) -> Result<S::Output, ReadError> {
        if !self.is_remote() {
            return self
                .walk(tenant, move |rows, budget| read.step(rows, budget))
                .await;
        }
        loop {
            let rows = self.extract(tenant, freshness, read.query()).await?;
            if let ControlFlow::Break(output) = read.step(&rows, &mut StepBudget::untimed())? {
                return Ok(output);
            }
        }
    }

    /// Gets the rows of a query, to read them later. Only for what is remote.
    pub fn extract(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        query: Query,
    ) -> BoxFuture<'_, Result<Extract, ReadError>> {
        // Boxed, so that the futures of callers are small on nodes with replicas.
        Box::pin(async move {
            let remote = self.remote().ok_or(ReadError::Closed)?;
            remote.query(tenant, freshness, query).await
        })
    }

    /// Returns when reads and queries of this node show everything that was committed before the call.
    pub async fn until_current(&self, tenant: TenantId) -> Result<(), ReadError> {
        if self.is_remote() && !Box::pin(self.catch_up_own(tenant)).await {
            let nothing = Query::Keys(Vec::new());
            self.extract(tenant, Freshness::Committed, nothing).await?;
        }
        Ok(())
    }

    /// The same for this node's replica. It returns at once if the node is alone.
    pub async fn until_replica_is_current(&self, tenant: TenantId) -> Result<(), ReadError> {
        if self.0.engine.setup.options.transport.is_some() {
            self.catch_up(tenant).await?;
        }
        Ok(())
    }

    /// Reads rows at once, which show at least what this node has seen. [`ReadError::NoReplica`]: that needs a query.
    pub fn read<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        match self.is_remote() {
            true => self
                .read_seen(tenant, &mut Some(read))
                .unwrap_or(Err(ReadError::NoReplica)),
            false => self.read_replica(tenant, read),
        }
    }

    /// Reads rows as far as this node has applied the log. In a cluster, its queries and notices may have shown more.
    ///
    /// It fails while no shard here has the tenant, as just after a split. A scan would find nothing then, which looks like
    /// a tenant without rows.
    pub fn read_replica<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        let shard = self
            .any_shard_for(tenant, &[])
            .ok_or(ReadError::NoReplica)?;
        shard.read(|rows| {
            if !rows.covers(tenant.as_bytes()) {
                return Err(RowError::OutsideRange { shard: shard.id() });
            }
            read(rows)
        })
    }

    /// Returns the tenant's shard, when this node has applied everything that was committed for the tenant before the call.
    pub async fn catch_up(&self, tenant: TenantId) -> Result<Shard<M>, ReadError> {
        if self.has_no_replicas() {
            return Err(ReadError::NoReplica);
        }
        let begun = Instant::now();
        while begun.elapsed() < LEADER_WAIT {
            if let Some(shard) = self.find_shard(tenant, &[]) {
                match shard
                    .read_linearizable(|rows| Ok(rows.covers(tenant.as_bytes())))
                    .await
                {
                    Ok(true) => return Ok(shard),
                    Ok(false) | Err(ReadError::NotLeader { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            sleep(LEADER_PAUSE).await;
        }
        Err(ReadError::NotLeader { leader: None })
    }

    /// Returns when the watcher has had the notices of all that was committed for the tenant before the call. The result is a log
    /// index with which other nodes can [catch up as far](Self::catch_up_to) without a linearizable read.
    pub async fn catch_up_for_index(&self, tenant: TenantId) -> Result<u64, ReadError> {
        match self.remote() {
            Some(remote) => Box::pin(remote.catch_up(tenant.as_bytes(), None)).await,
            None => Ok(self
                .catch_up(tenant)
                .await?
                .0
                .replica
                .state
                .group
                .notices
                .visible()),
        }
    }

    /// Returns when the watcher has had the notices of the tenant's log up to an index. An index stays valid across splits, because
    /// the log of a new shard continues the numbers of its parent.
    pub async fn catch_up_to(&self, tenant: TenantId, index: u64) -> Result<(), ReadError> {
        if let Some(remote) = self.remote() {
            Box::pin(remote.catch_up(tenant.as_bytes(), Some(index))).await?;
        }
        Ok(())
    }

    /// Reads this node's replica for as long as needed, without blocking the caller's thread and in turns with other
    /// tenants. Calls `step` until it returns `Break` with the answer. Each step sees the current rows, and must call
    /// [`StepBudget::take_row`] for each row that it reads.
    pub async fn walk<T: Send + 'static>(
        &self,
        tenant: TenantId,
        mut step: impl FnMut(&dyn Rows, &mut StepBudget) -> Result<ControlFlow<T>, RowError>
        + Send
        + 'static,
    ) -> Result<T, ReadError> {
        let store = self.clone();
        let walk = move |budget: &mut StepBudget| {
            // The range may have been split since the previous step.
            match store.read_replica(tenant, |rows| step(rows, budget)) {
                Ok(ControlFlow::Continue(())) => ControlFlow::Continue(()),
                Ok(ControlFlow::Break(found)) => ControlFlow::Break(Ok(found)),
                Err(error) => ControlFlow::Break(Err(error)),
            }
        };
        let walked = self.walks().run(tenant, walk).await;
        walked.ok_or(ReadError::Closed)?
    }

    /// The rows at one moment, with everything that was committed before the call.
    pub async fn freeze(&self, tenant: TenantId) -> Result<Frozen, ReadError> {
        // Partitions move, and a backup reads for long.
        let is_here = !tenant.is_partition() && self.has_recent_replica(tenant);
        if let Some(remote) = self.remote().filter(|_| !is_here) {
            let source = Source::Remote(remote.freeze(tenant).await?);
            return Ok(Frozen { tenant, source });
        }
        let shard = self.catch_up(tenant).await?;
        let view = shard.0.replica.state.view(View::new)?;
        if !view.covers(tenant.as_bytes()) {
            return Err(RowError::OutsideRange { shard: shard.id() }.into());
        }
        let source = Source::Replica(Arc::new(view), self.walks().clone());
        Ok(Frozen { tenant, source })
    }
}
