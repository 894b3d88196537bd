//! Reads once a second which nodes are gone, and so also finds out whether the database answers.
//!
//! An outage of the database is logged here, once. Requests and jobs that fail meanwhile do not repeat it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tessera_outage::Outage;
use tessera_push::nodes::CHECK_IN_OVERDUE_AFTER;
use tessera_store::{StoreError, View};
use tokio::time::{sleep, timeout};

use crate::app::App;

/// Pause between two reads.
const READ_EVERY: Duration = Duration::from_secs(1);
/// A database that has stopped may leave a connection open, and never answer on it.
const ANSWER_LIMIT: Duration = Duration::from_secs(3);

impl App {
    /// Runs until it is dropped.
    pub(crate) async fn watch_database(self: Arc<Self>) {
        let limit = ANSWER_LIMIT.max(self.database_limit);
        loop {
            sleep(READ_EVERY).await;
            let error = match timeout(limit, self.read_gone_nodes()).await {
                Ok(Ok(())) => {
                    if let Some(lasted) = self.database_outage.note_success() {
                        tracing::warn!(?lasted, "the database answers again");
                    }
                    continue;
                }
                Ok(Err(error)) => error.to_string(),
                Err(_elapsed) => format!("no answer within {limit:?}"),
            };
            if self.database_outage.note_failure() {
                let cause = timeout(ANSWER_LIMIT, self.store.connect_error()).await;
                let error = cause
                    .ok()
                    .flatten()
                    .map_or(error, |cause| cause.to_string());
                tracing::warn!(
                    error,
                    "the database cannot be reached; the REST API answers 503, and devices go on"
                );
            }
        }
    }

    /// Tells the hub for which nodes nothing waits, and follows the keys of the others.
    pub(crate) async fn read_gone_nodes(&self) -> Result<(), StoreError> {
        let began = Instant::now();
        let mut tx = self.store.begin(View::Platform).await?;
        let gone = tx.gone_nodes().await?;
        let overdue = tx.nodes_silent_for(CHECK_IN_OVERDUE_AFTER).await?;
        self.device_secret_key.choose(&mut tx, &gone).await?;
        let is_pushing_labels = tx.tenant_with_unpushed_labels().await?.is_some();
        tx.commit().await?;
        self.is_pushing_labels
            .store(is_pushing_labels, Ordering::Relaxed);
        self.hub.set_gone(gone, began);
        self.hub.set_overdue(overdue.into_iter().collect());
        Ok(())
    }

    /// Logs when some `work` keeps failing although the database answers, and when that ends.
    pub(crate) fn note_attempt<T>(
        &self,
        outage: &Outage,
        work: &str,
        outcome: &Result<T, StoreError>,
    ) {
        match outcome {
            Ok(_) => {
                if let Some(lasted) = outage.note_success() {
                    tracing::warn!(?lasted, "{work} succeeds again");
                }
            }
            Err(error) if !self.database_outage.is_failing() && outage.note_failure() => {
                tracing::warn!(%error, "{work} keeps failing");
            }
            Err(error) => tracing::debug!(%error, "{work} has failed"),
        }
    }
}
