//! Keeps the list of a large tenant's clients for a short time, so that its pages and searches do not each read all sessions.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::ClientState;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// A snapshot is used for so many times as long as it took to read, within these bounds. That limits how much of a thread a
/// tenant can keep busy.
const REUSE_FACTOR: u32 = 10;
const REUSE_MIN: Duration = Duration::from_secs(2);
const REUSE_MAX: Duration = Duration::from_secs(30);

/// The clients of a tenant that are connected to this node, and those that are offline.
#[derive(Debug)]
pub(crate) struct ClientSnapshot {
    /// In parts, so that they can be freed in steps. `None`: there are too many.
    pub(crate) parts: Option<Vec<Vec<ClientState>>>,
    /// How many clients were read, with those that other nodes list.
    pub(crate) examined: usize,
    /// Whether this node had the tenant's sessions all the time.
    pub(crate) has_offline: bool,
    pub(crate) begun_at: Instant,
    pub(crate) ended_at: Instant,
}

impl ClientSnapshot {
    pub(crate) fn is_fresh(&self) -> bool {
        let reuse = (self.ended_at - self.begun_at) * REUSE_FACTOR;
        self.ended_at.elapsed() < reuse.clamp(REUSE_MIN, REUSE_MAX)
    }
}

/// The latest snapshot of one tenant.
#[derive(Debug)]
pub(crate) struct ClientSnapshots {
    latest: Mutex<Option<Arc<ClientSnapshot>>>,
    /// One snapshot is read at a time.
    pub(crate) reading: Arc<Semaphore>,
}

impl Default for ClientSnapshots {
    fn default() -> Self {
        Self {
            latest: Mutex::default(),
            reading: Arc::new(Semaphore::new(1)),
        }
    }
}

impl ClientSnapshots {
    pub(crate) fn latest(&self) -> Option<Arc<ClientSnapshot>> {
        self.latest.lock().clone()
    }

    pub(crate) async fn replace(&self, new: Option<Arc<ClientSnapshot>>) {
        let former = std::mem::replace(&mut *self.latest.lock(), new);
        free(former).await;
    }

    /// Forgets the snapshot that was complete at this time, unless another has replaced it.
    pub(crate) async fn forget(&self, ended_at: Instant) {
        let former = self
            .latest
            .lock()
            .take_if(|latest| latest.ended_at == ended_at);
        free(former).await;
    }
}

async fn free(snapshot: Option<Arc<ClientSnapshot>>) {
    let unused = snapshot.and_then(Arc::into_inner);
    free_in_steps(unused.and_then(|unused| unused.parts).unwrap_or_default()).await;
}

/// Freeing all clients at once would block a thread that serves sockets for milliseconds.
pub(crate) async fn free_in_steps(mut parts: Vec<Vec<ClientState>>) {
    while parts.pop().is_some() {
        tokio::task::yield_now().await;
    }
}
