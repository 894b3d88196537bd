//! Lets requests wait for the nodes after a long outage, because the database may have been restored.
//!
//! Until a node has given back what it has lost, it would accept a deleted API key, and what that key created would stay.

use std::time::Duration;

use tessera_domain::roster::CHECK_IN_GAP_MAX;
use tessera_store::{Store, StoreError, View};
use tessera_tenancy::{ConfigReport, HistoryPoint};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

/// The nodes may be lost too, or talk to another control plane.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// Until when requests wait. `None`: they do not.
#[derive(Debug, Default)]
pub(crate) struct ReturningNodes(watch::Sender<Option<Instant>>);

impl ReturningNodes {
    /// Begins the wait, if the database has had nodes, and none has checked in lately.
    pub(crate) async fn expect(&self, store: &Store) -> Result<(), StoreError> {
        let mut tx = store.begin(View::Platform).await?;
        let all = tx.nodes_silent_for(Duration::ZERO).await?.len();
        let silent = tx.nodes_silent_for(CHECK_IN_GAP_MAX).await?.len();
        if all > 0 && silent == all {
            self.0.send_replace(Some(Instant::now() + WAIT_MAX));
        }
        tx.commit().await
    }

    /// Ends the wait when a node has applied nothing that the database lacks.
    pub(crate) async fn note(&self, store: &Store, report: &ConfigReport) {
        if self.0.borrow().is_none() {
            return;
        }
        let (revision, change) = (report.revision, report.change);
        let found = store.changes_at(&[revision]).await;
        if found.is_ok_and(|found| found == [HistoryPoint { revision, change }]) {
            self.0.send_replace(None);
        }
    }

    pub(crate) async fn wait(&self) {
        let deadline = *self.0.borrow();
        if let Some(deadline) = deadline {
            let _elapsed = timeout_at(deadline, self.0.subscribe().wait_for(Option::is_none))
                .await
                .map(drop);
            self.0.send_replace(None);
        }
    }
}
