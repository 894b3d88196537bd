//! The store, as the nodes' streams read it.

use std::sync::Arc;

use tessera_push::{Head, PushSource, SnapshotSource};
use tessera_store::{ConfigHeadRow, SnapshotReader, Store, StoreError};
use tessera_tenancy::{Change, ChangeBatch, HistoryPoint, Revision};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Allows a limited number of reads at once, so that connections are left for requests.
#[derive(Debug, Clone)]
pub(crate) struct StoreSource {
    store: Store,
    change_reads: Arc<Semaphore>,
    /// A snapshot can take minutes. It has permits of its own, so that changes for other nodes never wait for it.
    snapshots: Arc<Semaphore>,
}

pub(crate) struct StoreSnapshot {
    reader: SnapshotReader,
    _permit: Option<OwnedSemaphorePermit>,
}

impl PushSource for StoreSource {
    type Error = StoreError;
    type Snapshot = StoreSnapshot;

    async fn changes_at(&self, revisions: &[Revision]) -> Result<Vec<HistoryPoint>, StoreError> {
        self.store.changes_at(revisions).await
    }

    async fn changes_after(
        &self,
        after: HistoryPoint,
        revisions: usize,
    ) -> Result<Option<Vec<ChangeBatch>>, StoreError> {
        let _permit = permit_of(&self.change_reads).await;
        self.store.changes_after(after, rows(revisions)).await
    }

    async fn snapshot(&self) -> Result<StoreSnapshot, StoreError> {
        let permit = permit_of(&self.snapshots).await;
        Ok(StoreSnapshot {
            reader: self.store.snapshot().await?,
            _permit: permit,
        })
    }
}

impl StoreSource {
    /// Changes and snapshots may each use a quarter of the connections.
    pub(crate) fn new(store: Store) -> Self {
        let at_once = (store.connections_max() / 4).max(1);
        Self {
            store,
            change_reads: Arc::new(Semaphore::new(at_once)),
            snapshots: Arc::new(Semaphore::new(at_once)),
        }
    }
}

/// `None` only if the semaphore were closed, which nobody does.
async fn permit_of(permits: &Arc<Semaphore>) -> Option<OwnedSemaphorePermit> {
    Arc::clone(permits).acquire_owned().await.ok()
}

impl SnapshotSource for StoreSnapshot {
    type Error = StoreError;

    fn head(&self) -> Head {
        head_of(self.reader.head())
    }

    async fn next_page(&mut self, limit: usize) -> Result<Vec<Change>, StoreError> {
        self.reader.next_page(rows(limit)).await
    }
}

pub(crate) const fn head_of(row: ConfigHeadRow) -> Head {
    Head {
        timeline: row.timeline,
        newest: row.newest,
        oldest_change: row.oldest_change,
        empty_allowed: row.empty_allowed,
    }
}

fn rows(limit: usize) -> u32 {
    u32::try_from(limit).unwrap_or(u32::MAX)
}
