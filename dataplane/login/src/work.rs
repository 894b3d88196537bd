//! Runs expensive work, such as password hashes, on threads that serve no sockets: little at once, and fair to tenants.

use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::sync::oneshot;

use crate::refused::RefusedCause;
use crate::scheduler::{Scheduler, SchedulerBounds};

/// Logins that wait for their turn. Above this, devices are told that the server is busy.
const WAITING_MAX: usize = 4_096;
/// Of one tenant: as many as are computed before their devices give up.
const WAITING_OF_TENANT_MAX: usize = 256;

/// Whose work it is. `None`: the device's tenant does not exist, or is not known yet.
pub(crate) type Requester = Option<TenantId>;

/// The work did not run: too much waits already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Busy;

impl From<Busy> for RefusedCause {
    fn from(Busy: Busy) -> Self {
        Self::Busy
    }
}

/// Runs expensive work on blocking threads, with a bounded queue in which tenants take turns.
#[derive(Clone)]
pub(crate) struct Work {
    scheduler: Arc<Mutex<PermitScheduler>>,
}

/// Work that waits is a connection that waits for its permit.
type PermitScheduler = Scheduler<Requester, oneshot::Sender<Permit>>;

/// One piece of work may run as long as this exists.
struct Permit {
    requester: Requester,
    /// `None`: it was given back already.
    scheduler: Option<Arc<Mutex<PermitScheduler>>>,
}

impl Work {
    /// Uses half of the processors at most, so that messages flow while all devices of a site come back.
    pub(crate) fn for_this_machine() -> Self {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        let running = (processors / 2).max(1);
        Self::new(SchedulerBounds {
            running,
            running_of_tenant: (running / 2).max(1),
            waiting: WAITING_MAX,
            waiting_of_tenant: WAITING_OF_TENANT_MAX,
        })
    }

    fn new(bounds: SchedulerBounds) -> Self {
        Self {
            scheduler: Arc::new(Mutex::new(Scheduler::new(bounds))),
        }
    }

    /// Runs `work` when its requester has its turn. If the caller gives up before, it does not run.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        requester: Requester,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Busy> {
        let (sender, turn) = oneshot::channel();
        let added = self.scheduler.lock().add(requester, sender);
        added.map_err(|_too_many| Busy)?;
        start(&self.scheduler);
        let permit = turn.await.map_err(|_closed| Busy)?;
        let running = tokio::task::spawn_blocking(move || {
            let outcome = work();
            drop(permit);
            outcome
        });
        running.await.map_err(|_panicked_or_shut_down| Busy)
    }
}

/// Gives permits to as many as may run.
fn start(scheduler: &Arc<Mutex<PermitScheduler>>) {
    loop {
        let next = scheduler.lock().next();
        let Some((requester, waiting)) = next else {
            return;
        };
        let permit = Permit {
            requester,
            scheduler: Some(Arc::clone(scheduler)),
        };
        if let Err(mut unused) = waiting.send(permit) {
            // The device has gone.
            unused.scheduler = None;
            scheduler.lock().finish(requester);
        }
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        if let Some(scheduler) = self.scheduler.take() {
            scheduler.lock().finish(self.requester);
            start(&scheduler);
        }
    }
}

impl fmt::Debug for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Work").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: SchedulerBounds = SchedulerBounds {
        running: 1,
        running_of_tenant: 1,
        waiting: 2,
        waiting_of_tenant: 1,
    };

    const ACME: Requester = Some(TenantId::from_bytes([1; 16]));
    const BETA: Requester = Some(TenantId::from_bytes([2; 16]));

    #[tokio::test]
    async fn what_finds_no_room_is_refused_and_who_gives_up_makes_room() {
        let work = Work::new(BOUNDS);
        let (release, held) = std::sync::mpsc::channel::<()>();
        let mut running = Box::pin(work.run(ACME, move || held.recv()));
        // Polled once, it runs.
        assert!(futures_util::poll!(&mut running).is_pending());
        let mut waiting = Box::pin(work.run(ACME, || "ran"));
        assert!(futures_util::poll!(&mut waiting).is_pending());
        assert_eq!(work.run(ACME, || "more").await, Err(Busy));
        let mut neighbour = Box::pin(work.run(BETA, || "neighbour"));
        assert!(futures_util::poll!(&mut neighbour).is_pending());
        drop(waiting);
        release.send(()).unwrap();
        assert!(running.await.unwrap().is_ok());
        assert_eq!(neighbour.await, Ok("neighbour"));
        assert_eq!(work.run(ACME, || "later").await, Ok("later"));
    }
}
