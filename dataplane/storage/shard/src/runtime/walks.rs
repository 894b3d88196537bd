//! Long reads ("walks") in small steps, for data of which a tenant may have millions.
//!
//! Walks run on a few blocking threads, never on a thread that serves sockets. After each step, the
//! next tenant has its turn:
//!
//! ```text
//! run ─> at most 64 per tenant ─> [`FairQueue`] ─> one step on a blocking thread ─> answer
//!                                      ^────── not finished ──────┘
//! ```
//!
//! So a short walk waits for at most one step of each other payer, however long their walks are.

use std::collections::HashMap;
use std::fmt;
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::Instant;

use crate::commands::fair::{FairQueue, QUANTUM_BYTES};
use crate::commands::payers::Payers;
use crate::machine::Scope;
use crate::runtime::workers::Workers;

/// How many rows one step may read.
const STEP_ROWS_MAX: u32 = 512;
/// How long one step may take.
const STEP_TIME_MAX: Duration = Duration::from_millis(1);
/// After how many rows the time is checked again.
const ROWS_PER_CLOCK: u32 = 16;
/// There is one thread for this many cores, and at least one.
const CORES_PER_THREAD: usize = 4;
/// How many walks of one tenant may be queued. Further ones wait.
const WALKS_OF_TENANT_MAX: usize = 64;

/// Limits one step: 512 rows and 1 ms.
#[derive(Debug)]
pub struct StepBudget {
    rows: u32,
    rows_max: u32,
    ends_at: Option<Instant>,
}

impl StepBudget {
    /// A budget with this many rows, for tests. [`Walks`] creates the budgets of real steps.
    pub fn of_rows(rows_max: u32) -> Self {
        Self {
            rows: 0,
            rows_max,
            ends_at: Some(Instant::now() + STEP_TIME_MAX),
        }
    }

    /// The rows of one step, however long they take. For [queries](crate::StateMachine::query), which must read the same
    /// rows on two nodes.
    pub const fn untimed() -> Self {
        Self {
            rows: 0,
            rows_max: STEP_ROWS_MAX,
            ends_at: None,
        }
    }

    /// Call this before each row. If it returns `false`, end the step before that row. The first
    /// call in a step always returns `true`, so that each step makes progress.
    pub fn take_row(&mut self) -> bool {
        let is_time_to_look = self.rows > 0 && self.rows.is_multiple_of(ROWS_PER_CLOCK);
        if is_time_to_look && self.ends_at.is_some_and(|at| Instant::now() >= at) {
            self.rows_max = self.rows;
        }
        let is_paid = self.rows < self.rows_max;
        self.rows += u32::from(is_paid);
        is_paid
    }
}

/// Runs the long reads of a node. Cheap to clone.
#[derive(Clone)]
pub struct Walks(Arc<Inner>);

struct Inner {
    workers: Workers,
    threads_max: usize,
    queue: Mutex<WalkQueue>,
}

struct WalkQueue {
    waiting: FairQueue<Walk>,
    threads: usize,
    /// Limits the queued walks of each tenant that has any.
    semaphores: HashMap<TenantId, Arc<Semaphore>>,
}

/// Runs one step. Returns `Break` when the walk has ended.
type Walk = Box<dyn FnMut() -> ControlFlow<()> + Send>;

impl Walks {
    pub(crate) fn new(workers: Workers, payers: Payers) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        Self::on_threads(workers, cores.div_ceil(CORES_PER_THREAD), payers)
    }

    fn on_threads(workers: Workers, threads_max: usize, payers: Payers) -> Self {
        let queue = WalkQueue {
            waiting: FairQueue::new(payers),
            threads: 0,
            semaphores: HashMap::new(),
        };
        Self(Arc::new(Inner {
            workers,
            threads_max,
            queue: Mutex::new(queue),
        }))
    }

    /// Calls `step` until it returns `Break` with the answer, in turns with the walks of other
    /// tenants. A step must end when its budget is used up, and remember where to continue. Returns
    /// `None` if a step panicked or the runtime is shutting down. If the future is dropped, no
    /// further step runs.
    ///
    /// This is for data in memory. For rows use [`Store::walk`](crate::Store::walk).
    pub async fn run<T: Send + 'static>(
        &self,
        tenant: TenantId,
        step: impl FnMut(&mut StepBudget) -> ControlFlow<T> + Send + 'static,
    ) -> Option<T> {
        // All partitions of a tenant share its turns.
        let tenant = tenant.whole();
        let _permit = self.permit(tenant).await?;
        let (answer, answered) = oneshot::channel();
        let mut state = Some((answer, step));
        let walk: Walk = Box::new(move || {
            let Some((answer, mut step)) = state.take().filter(|(answer, _)| !answer.is_closed())
            else {
                return ControlFlow::Break(());
            };
            match step(&mut StepBudget::of_rows(STEP_ROWS_MAX)) {
                ControlFlow::Continue(()) => {
                    state = Some((answer, step));
                    ControlFlow::Continue(())
                }
                ControlFlow::Break(found) => {
                    // Drop the closure first, so that it does not hold anything when the caller
                    // gets the answer.
                    drop(step);
                    // If this fails, nobody waits for the answer any more.
                    let _sent = answer.send(found);
                    ControlFlow::Break(())
                }
            }
        });
        self.begin(tenant, walk);
        answered.await.ok()
    }

    /// Waits until the tenant has fewer queued walks than the limit.
    async fn permit(&self, tenant: TenantId) -> Option<WalkPermit> {
        let semaphore = {
            let mut queue = self.0.queue.lock();
            let semaphores = queue.semaphores.entry(tenant);
            let make = || Arc::new(Semaphore::new(WALKS_OF_TENANT_MAX));
            Arc::clone(semaphores.or_insert_with(make))
        };
        let mut walk = WalkPermit {
            walks: self.clone(),
            tenant,
            permit: None,
        };
        walk.permit = Some(semaphore.acquire_owned().await.ok()?);
        Some(walk)
    }

    fn begin(&self, tenant: TenantId, walk: Walk) {
        let is_thread_missing = {
            let mut queue = self.0.queue.lock();
            queue.push(Scope::Tenant(tenant), walk);
            let is_missing = queue.threads < self.0.threads_max;
            queue.threads += usize::from(is_missing);
            is_missing
        };
        if !is_thread_missing {
            return;
        }
        let mut runner = StepRunner {
            walks: self.clone(),
            is_over: false,
        };
        match self.0.workers {
            Workers::Threads => {
                tokio::task::spawn_blocking(move || {
                    while runner.run_step() {
                        // If all cores are busy, a thread that serves sockets may be waiting for this one's core.
                        std::thread::yield_now();
                    }
                });
            }
            Workers::Tasks => {
                tokio::spawn(async move {
                    while runner.run_step() {
                        tokio::task::yield_now().await;
                    }
                });
            }
        }
    }
}

impl WalkQueue {
    /// All steps cost the same, and each turn allows one step.
    fn push(&mut self, scope: Scope, walk: Walk) {
        self.waiting.push(scope, QUANTUM_BYTES, walk);
    }
}

/// A thread that runs steps while any are queued.
struct StepRunner {
    walks: Walks,
    is_over: bool,
}

impl StepRunner {
    /// Runs the next step. Returns `false` if none is queued.
    fn run_step(&mut self) -> bool {
        let next = {
            let mut queue = self.walks.0.queue.lock();
            let next = queue.waiting.take_batch(QUANTUM_BYTES, 1).pop();
            if next.is_none() {
                // The queue is still locked, so a walk that is added later starts a new thread.
                queue.threads -= 1;
                self.is_over = true;
            }
            next
        };
        let Some((scope, mut walk)) = next else {
            return false;
        };
        match catch_unwind(AssertUnwindSafe(&mut walk)) {
            Ok(ControlFlow::Continue(())) => self.walks.0.queue.lock().push(scope, walk),
            Ok(ControlFlow::Break(())) => {}
            Err(_panic) => tracing::error!(?scope, "a step of a long read panicked"),
        }
        true
    }
}

impl Drop for StepRunner {
    /// The runtime was shut down before all steps have run.
    fn drop(&mut self) {
        if !self.is_over {
            self.walks.0.queue.lock().threads -= 1;
        }
    }
}

/// Counts a walk against its tenant's limit while the walk is queued or waits to be queued.
struct WalkPermit {
    walks: Walks,
    tenant: TenantId,
    permit: Option<OwnedSemaphorePermit>,
}

impl Drop for WalkPermit {
    fn drop(&mut self) {
        let mut queue = self.walks.0.queue.lock();
        self.permit = None;
        let semaphores = queue.semaphores.get(&self.tenant);
        if semaphores.is_some_and(|semaphores| Arc::strong_count(semaphores) == 1) {
            queue.semaphores.remove(&self.tenant);
        }
    }
}

impl fmt::Debug for Walks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let queue = self.0.queue.lock();
        f.debug_struct("Walks")
            .field("threads", &queue.threads)
            .field("tenants", &queue.semaphores.len())
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
