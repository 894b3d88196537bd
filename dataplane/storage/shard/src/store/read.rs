//! Reads the rows of a tenant or a partition, from a replica or with queries. Only for stores that keep all rows of such an
//! id in one shard.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::Store;
use crate::error::{ReadError, RowError};
use crate::frozen::{Frozen, Source};
use crate::machine::extract::{Extract, Freshness, Query};
use crate::machine::{Rows, StateMachine};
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
        if self.is_remote(tenant) {
            return Ok(read(&self.extract(tenant, freshness, query()).await?)?);
        }
        if freshness == Freshness::Committed && self.0.engine.setup.options.transport.is_some() {
            let shard = Box::pin(self.catch_up(tenant)).await?;
            let found = self.read_replica(tenant, read)?;
            // Fails if the replica was removed meanwhile. Its successor may not have all rows yet.
            return shard.read(|_rows| Ok(found));
        }
        self.read_replica(tenant, read)
    }

    /// The same for a long read. It does not block the caller's thread, and takes turns with other tenants.
    pub async fn read_in_steps<S: SteppedRead>(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        mut read: S,
    ) -> Result<S::Output, ReadError> {
        if !self.is_remote(tenant) {
            if freshness == Freshness::Committed {
                self.until_replica_is_current(tenant).await?;
            }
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
            let remote = self.remote_for(tenant).ok_or(ReadError::Closed)?;
            remote.query(tenant, freshness, query).await
        })
    }

    /// Returns when reads and queries of this node show everything that was committed before the call.
    pub async fn until_current(&self, tenant: TenantId) -> Result<(), ReadError> {
        let nothing = || Query::Keys(Vec::new());
        match self.is_remote(tenant) {
            true => self
                .extract(tenant, Freshness::Committed, nothing())
                .await
                .map(drop),
            false => self.until_replica_is_current(tenant).await,
        }
    }

    /// The same for this node's replica. It returns at once if the node is alone.
    pub async fn until_replica_is_current(&self, tenant: TenantId) -> Result<(), ReadError> {
        if self.0.engine.setup.options.transport.is_some() {
            self.catch_up(tenant).await?;
        }
        Ok(())
    }

    /// Reads rows at once, which show at least what this node has seen. [`ReadError::NoReplica`]: they are remote.
    pub fn read<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        match self.is_remote(tenant) {
            true => Err(ReadError::NoReplica),
            false => self.read_replica(tenant, read),
        }
    }

    /// Reads rows as far as this node has applied the log. For a partition, its queries and notices may have shown more.
    ///
    /// It fails while no shard here has the tenant, as just after a split. A scan would find nothing then, which looks like
    /// a tenant without rows.
    pub fn read_replica<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<R, RowError>,
    ) -> Result<R, ReadError> {
        self.expect_replicas()?;
        let shard = self.shard_for(tenant, &[]);
        shard.read(|rows| {
            if !rows.covers(tenant.as_bytes()) {
                return Err(RowError::OutsideRange { shard: shard.id() });
            }
            read(rows)
        })
    }

    /// Returns the tenant's shard, when this node has applied everything that was committed for the tenant before the call.
    pub async fn catch_up(&self, tenant: TenantId) -> Result<Shard<M>, ReadError> {
        self.expect_replicas()?;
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

    /// Like [`catch_up`](Self::catch_up), but in a remote store it is the watcher that catches up. Returns a log index with which
    /// other nodes can [catch up as far](Self::catch_up_to) without a linearizable read.
    pub async fn catch_up_for_index(&self, tenant: TenantId) -> Result<u64, ReadError> {
        if let Some(remote) = self.0.replicas.remote() {
            return Box::pin(remote.catch_up(tenant.as_bytes(), None)).await;
        }
        loop {
            let shard = self.catch_up(tenant).await?;
            let index = shard.0.replica.state.group.notices.visible();
            // After a split that took the tenant away, this would be an index of another log than the tenant's.
            if covers(&shard, tenant)? {
                return Ok(index);
            }
        }
    }

    /// Returns when this node has applied the tenant's log up to an index, or its watcher has had those notices. An index stays
    /// valid across splits, because the log of a new shard continues the numbers of its parent.
    pub async fn catch_up_to(&self, tenant: TenantId, index: u64) -> Result<(), ReadError> {
        if let Some(remote) = self.0.replicas.remote() {
            let catching_up = remote.catch_up(tenant.as_bytes(), Some(index));
            return Box::pin(catching_up).await.map(drop);
        }
        let begun = Instant::now();
        while begun.elapsed() < LEADER_WAIT {
            // The wait is short, because a split may give the tenant to another shard meanwhile.
            let look_again = Instant::now() + LEADER_PAUSE;
            if let Some(shard) = self.find_shard(tenant, &[]) {
                let visible = shard.0.replica.state.group.notices.until_visible(index);
                if timeout_at(look_again, visible).await.is_ok() && covers(&shard, tenant)? {
                    return Ok(());
                }
            }
            sleep_until(look_again).await;
        }
        Err(ReadError::NotLeader { leader: None })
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
        if let Some(remote) = self.remote_for(tenant) {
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

    fn expect_replicas(&self) -> Result<(), ReadError> {
        match self.has_no_replicas() {
            true => Err(ReadError::NoReplica),
            false => Ok(()),
        }
    }
}

fn covers<M: StateMachine>(shard: &Shard<M>, tenant: TenantId) -> Result<bool, ReadError> {
    shard.read(|rows| Ok(rows.covers(tenant.as_bytes())))
}
