//! What the stores need for the partitions of spread tenants: work is divided among them, and their figures are added up.
//! An ordinary tenant is the case of one partition, so that callers need not tell the two apart.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Add;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use parking_lot::Mutex;
use tessera_shard::{Freshness, Frozen, Query, ReadError, RowError, Rows, StateMachine, Store};
use tessera_tenancy::{PARTITIONS, TenantId};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

use crate::recent::RecentRows;

/// How old the figures of an ordinary tenant may be on a node without its replica.
const ORDINARY_AGE_MAX: Duration = Duration::from_secs(1);

/// Older figures of a spread tenant are still used, but replaced.
const AGE_MAX: Duration = Duration::from_millis(500);

/// A command waits for newer figures than these. Otherwise it could drop a message for want of room that is free again.
const OUTDATED_AFTER: Duration = Duration::from_secs(1);

/// How long a caller waits for newer figures. One partition without a leader must not stop the others.
const WAIT_MAX: Duration = Duration::from_millis(500);

/// How long a round waits for a partition.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(2);

/// How far a spread tenant may exceed a limit on a total: by a tenth, or by one for each partition.
pub fn excess_max(limit: u64) -> u64 {
    (limit / 10).max(PARTITIONS as u64)
}

/// How many items to ask of each partition for a page of `len`. Names are evenly spread, so twice its share nearly always
/// fills the page.
pub fn page_len_per_partition(tenant: TenantId, len: usize) -> usize {
    match tenant.is_spread() {
        true => 2 * len.div_ceil(PARTITIONS),
        false => len,
    }
}

/// Divides the positions `0..len` by the partition that each belongs to. They keep their order.
pub fn by_partition(
    tenant: TenantId,
    len: usize,
    partition_at: impl Fn(usize) -> TenantId,
) -> impl Iterator<Item = (TenantId, Vec<usize>)> {
    let mut partitions = BTreeMap::<_, Vec<_>>::new();
    if tenant.is_spread() {
        (0..len).for_each(|at| partitions.entry(partition_at(at)).or_default().push(at));
    }
    let only = (!tenant.is_spread()).then(|| (tenant, Vec::from_iter(0..len)));
    only.into_iter().chain(partitions)
}

/// What a store counts for a tenant or a partition, in one row.
pub trait Figures: Copy + Default + Add<Output = Self> + Send + Sync + 'static {
    /// The key of that row.
    fn key(tenant: TenantId) -> Vec<u8>;

    /// Reads it.
    fn read(rows: &dyn Rows, tenant: TenantId) -> Result<Self, RowError>;
}

/// The sum of the figures in frozen rows.
pub async fn frozen_figures<F: Figures>(partitions: &[Frozen]) -> Result<F, ReadError> {
    let mut total = F::default();
    for frozen in partitions {
        let row = frozen.extract(Query::key(F::key(frozen.tenant()))).await?;
        total = total + F::read(&row, frozen.tenant())?;
    }
    Ok(total)
}

/// The figures of tenants, wherever their rows are. It keeps copies for the spread tenants that it was asked about. Cheap to clone.
pub struct PartitionFigures<M, F> {
    store: Store<M>,
    ordinary: RecentRows<M>,
    tenants: Arc<Mutex<BTreeMap<TenantId, SharedCopy<F>>>>,
}

type SharedCopy<F> = Arc<WatchedCopy<F>>;

/// Not a watch channel: that wakes its receivers in random order, which a simulation could not repeat.
#[derive(Default)]
struct WatchedCopy<F> {
    known: Mutex<TenantCopy<F>>,
    round_ended: Notify,
}

/// All partitions are read together, in a **round**. One round runs at a time.
#[derive(Default)]
struct TenantCopy<F> {
    /// `None`: this partition has not answered yet.
    partitions: [Option<F>; PARTITIONS],
    /// When the last round began that has ended.
    read_at: Option<Instant>,
    /// When that round ended.
    renewed_at: Option<Instant>,
    /// When the latest round began.
    begun_at: Option<Instant>,
    rounds_begun: u64,
    rounds_ended: u64,
    /// The round that must see all that is committed. Others save the leaders that work.
    committed_round: u64,
}

impl<M: StateMachine, F: Figures> PartitionFigures<M, F> {
    /// No copy is made until figures are asked for.
    pub fn new(store: Store<M>) -> Self {
        Self {
            ordinary: RecentRows::new(store.clone()),
            store,
            tenants: Arc::default(),
        }
    }

    /// The sum of all partitions. [`ReadError::NoReplica`]: some are not known yet.
    pub fn total(&self, tenant: TenantId) -> Result<F, ReadError> {
        if !tenant.is_spread() {
            let row = (|| F::key(tenant), ORDINARY_AGE_MAX);
            return self
                .ordinary
                .read(tenant, row, |rows| F::read(rows, tenant));
        }
        let partitions = self.recent(tenant).known.lock().partitions;
        let total = partitions
            .into_iter()
            .try_fold(F::default(), |sum, one| Some(sum + one?));
        total.ok_or(ReadError::NoReplica)
    }

    /// The sum of all that was committed before the call. It uses no copy, so it fails if a partition does not respond.
    pub async fn committed(&self, tenant: TenantId) -> Result<F, ReadError> {
        let queries = tenant.partitions().map(|id| {
            let query = move || Query::key(F::key(id));
            let read = move |rows: &dyn Rows| F::read(rows, id);
            self.store.query(id, Freshness::Committed, query, read)
        });
        let parts = try_join_all(queries).await?.into_iter();
        Ok(parts.fold(F::default(), Add::add))
    }

    /// The sum of the partitions of which this node has replicas.
    pub fn in_replicas(&self, tenant: TenantId) -> F {
        let read = |id| self.store.read_replica(id, |rows| F::read(rows, id)).ok();
        tenant
            .partitions()
            .filter_map(read)
            .fold(F::default(), Add::add)
    }

    /// The figures of a partition, and the sum of the tenant's other ones, as far as they are known.
    pub fn own_and_others(&self, partition: TenantId) -> (F, F) {
        let tenant = partition.whole();
        let known = tenant
            .partitions()
            .zip(self.recent(tenant).known.lock().partitions);
        known.fold(
            Default::default(),
            |(own, others), (id, figures)| match figures {
                Some(figures) if id == partition => (figures, others),
                Some(figures) => (own, others + figures),
                None => (own, others),
            },
        )
    }

    /// Whether a command should wait, because the figures are outdated and newer ones are on their way.
    pub fn is_renewing(&self, tenant: TenantId) -> bool {
        if !tenant.is_spread() {
            return false;
        }
        let copy = self.recent(tenant);
        let known = copy.known.lock();
        known
            .renewed_at
            .is_none_or(|at| at.elapsed() > OUTDATED_AFTER)
            && known.begun_at.is_some_and(|at| at.elapsed() < WAIT_MAX)
    }

    /// Waits for newer figures, unless the present ones are recent.
    pub async fn until_recent(&self, tenant: TenantId) {
        let copy = self.copy_of(tenant);
        let (is_old, ended) = {
            let known = copy.known.lock();
            (known.is_old(), known.rounds_ended)
        };
        if is_old {
            self.until_round(tenant, &copy, ended + 1).await;
        }
    }

    /// Waits for figures that show what this node has stored. Those of a spread tenant show all that was committed.
    pub async fn refresh(&self, tenant: TenantId) {
        if !tenant.is_spread() {
            return self.ordinary.refresh(tenant, F::key(tenant)).await;
        }
        let copy = self.copy_of(tenant);
        let round = {
            let mut known = copy.known.lock();
            known.committed_round = known.rounds_begun + 1;
            known.committed_round
        };
        self.until_round(tenant, &copy, round).await;
    }

    /// Drops the copy of a tenant whose rows are erased.
    pub fn forget(&self, tenant: TenantId) {
        self.tenants.lock().remove(&tenant);
    }

    fn copy_of(&self, tenant: TenantId) -> SharedCopy<F> {
        Arc::clone(self.tenants.lock().entry(tenant).or_default())
    }

    fn recent(&self, tenant: TenantId) -> SharedCopy<F> {
        let copy = self.copy_of(tenant);
        let is_old = copy.known.lock().is_old();
        if is_old {
            self.begin_round(tenant, &copy);
        }
        copy
    }

    async fn until_round(&self, tenant: TenantId, copy: &SharedCopy<F>, round: u64) {
        let ended = async {
            loop {
                // Before the check, so that no end is missed.
                let round_ended = copy.round_ended.notified();
                if copy.known.lock().rounds_ended >= round {
                    return;
                }
                self.begin_round(tenant, copy);
                round_ended.await;
            }
        };
        timeout(WAIT_MAX, ended).await.unwrap_or_default();
    }

    /// Does nothing while a round runs.
    fn begin_round(&self, tenant: TenantId, copy: &SharedCopy<F>) {
        let mut known = copy.known.lock();
        if known.rounds_begun == known.rounds_ended {
            known.rounds_begun += 1;
            known.begun_at = Some(Instant::now());
            let freshness = match known.rounds_begun == known.committed_round {
                true => Freshness::Committed,
                false => Freshness::Seen,
            };
            drop(known);
            tokio::spawn(read_all(
                self.store.clone(),
                tenant,
                freshness,
                Arc::clone(copy),
            ));
        }
    }
}

impl<F> TenantCopy<F> {
    fn is_old(&self) -> bool {
        self.read_at.is_none_or(|at| at.elapsed() > AGE_MAX)
    }
}

/// One round. A partition that does not answer in time keeps its former figures.
async fn read_all<M: StateMachine, F: Figures>(
    store: Store<M>,
    tenant: TenantId,
    freshness: Freshness,
    copy: SharedCopy<F>,
) {
    let begun_at = Instant::now();
    let queries = tenant.partitions().map(|id| {
        let (query, read) = (
            move || Query::key(F::key(id)),
            move |rows: &dyn Rows| F::read(rows, id),
        );
        timeout(ANSWER_WAIT_MAX, store.query(id, freshness, query, read))
    });
    let answers = join_all(queries).await;
    let mut known = copy.known.lock();
    for (figures, answer) in known.partitions.iter_mut().zip(answers) {
        *figures = answer.ok().and_then(Result::ok).or(*figures);
    }
    (known.read_at, known.rounds_ended) = (Some(begun_at), known.rounds_begun);
    known.renewed_at = Some(Instant::now());
    drop(known);
    copy.round_ended.notify_waiters();
}

impl<M, F> Clone for PartitionFigures<M, F> {
    fn clone(&self) -> Self {
        Self {
            store: self.store.clone(),
            ordinary: self.ordinary.clone(),
            tenants: Arc::clone(&self.tenants),
        }
    }
}

impl<M, F> fmt::Debug for PartitionFigures<M, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PartitionFigures").finish_non_exhaustive()
    }
}
