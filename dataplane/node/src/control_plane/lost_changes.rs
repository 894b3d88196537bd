//! Gives a restored database back the changes that it has lost, before this node takes its configuration.

use std::time::Duration;

use reqwest::StatusCode;
use serde::de::DeserializeOwned;
use tessera_config::{Config, DiskError, PushRefused};
use tessera_tenancy::lost_changes::{AppliedWrite, LogEntry, LostChangesRequest};
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::sleep;

use super::{ControlPlane, RequestError};

/// Longest wait for one response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// How often to look whether a snapshot has come into force.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Why the changes were not all read or given back. The next attempt begins again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LostChangesError {
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error("the control plane answers {0}")]
    Status(StatusCode),
    #[error("the response cannot be read: {0}")]
    Malformed(#[from] serde_json::Error),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    NotStored(#[from] PushRefused),
    #[error(transparent)]
    Interrupted(#[from] JoinError),
}

impl ControlPlane {
    /// Returns how many changes the database had lost. The configuration must not change meanwhile.
    pub(super) async fn give_back(&self, config: &Config) -> Result<usize, LostChangesError> {
        let (mut after, mut count) = (None, 0);
        loop {
            let reader = config.clone();
            let reading = move || reader.logged_writes(after, LostChangesRequest::WRITES_MAX);
            let writes = spawn_blocking(reading).await??;
            after = writes.last().copied();
            if writes.is_empty() {
                return Ok(count);
            }
            for write in self.ask(&LostChangesRequest::Compare(writes)).await? {
                let reader = config.clone();
                let changes = spawn_blocking(move || reader.logged_changes(write)).await??;
                for some in changes.chunks(LostChangesRequest::CHANGES_MAX) {
                    self.ask::<()>(&LostChangesRequest::Repeat(some.to_vec()))
                        .await?;
                }
                count += changes.len();
            }
        }
    }

    /// Completes the log after each snapshot, so that a new node can give back as much as the one that it replaces. Never returns.
    pub(crate) async fn keep_log_complete(self, config: Config) {
        let attempts = self.attempts("reading the history of the configuration");
        let is_empty = config
            .logged_writes(None, 1)
            .is_ok_and(|writes| writes.is_empty());
        let mut completed_after = (!is_empty).then_some(0);
        loop {
            let snapshots = Some(config.snapshots());
            if completed_after != snapshots && config.position().0.is_some() && !config.is_partial()
            {
                match self.complete_log(&config).await {
                    Ok(()) => {
                        attempts.note_success();
                        completed_after = snapshots;
                        tracing::info!("the history of the configuration is read");
                    }
                    Err(error) => attempts.note_failure(&error),
                }
            }
            sleep(LOOK_EVERY).await;
        }
    }

    async fn complete_log(&self, config: &Config) -> Result<(), LostChangesError> {
        let (mut after, end) = (None, config.position().1);
        loop {
            let history: Vec<(AppliedWrite, Vec<LogEntry>)> =
                self.ask(&LostChangesRequest::History(after)).await?;
            after = history.last().map(|(write, _)| *write);
            let writer = config.clone();
            spawn_blocking(move || writer.complete_log(&history)).await??;
            if after.is_none_or(|write| write.revision >= end) {
                return Ok(());
            }
        }
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        request: &LostChangesRequest,
    ) -> Result<Vec<T>, LostChangesError> {
        let sent = self.post("/internal/v1/lost-changes", request, RESPONSE_TIMEOUT);
        let response = sent.await?;
        if response.status() != StatusCode::OK {
            return Err(LostChangesError::Status(response.status()));
        }
        let body = response.body(LostChangesRequest::BYTES_MAX).await?;
        Ok(serde_json::from_slice(&body)?)
    }
}
