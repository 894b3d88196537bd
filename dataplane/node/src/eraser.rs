//! Removes the data of deleted tenants from this node, and tells the control plane.
//!
//! The list of these tenants is on the configuration's disk. A tenant stays there until the control plane has
//! accepted the report that nothing is left, so a crash only repeats a step. Tenants take turns. Each step is
//! bounded and followed by a pause, so that other work does not become slower.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use tessera_config::Config;
use tessera_frontend::{Frontend, Stores};
use tessera_tenancy::{Report, TenantId};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::control_plane::Reporter;

/// How often to look for deleted tenants.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// Tenants that are removed at the same time, including those whose last report is not accepted yet.
const TENANTS_MAX: usize = 64;
/// How long to wait for the connections of a deleted tenant to end before its data is removed.
pub(crate) const CONNECTIONS_END_MAX: Duration = Duration::from_secs(30);
/// The pause after a step is so many times as long as the step, …
const REST_FACTOR: u32 = 2;
/// … but not shorter than this.
const REST_MIN: Duration = Duration::from_millis(2);
/// Pause after a step that failed.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How often the control plane gets a report on the progress.
const REPORT_EVERY: Duration = Duration::from_secs(5);

/// Removes the data of deleted tenants.
#[derive(Debug, Clone)]
pub(crate) struct Eraser {
    pub(crate) config: Config,
    pub(crate) frontend: Frontend,
    pub(crate) stores: Stores,
    pub(crate) reporter: Reporter,
    /// Held during a step. Tenants get it in the order in which they asked.
    pub(crate) turn: Arc<Mutex<()>>,
}

/// The result of one step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    /// So many rows were removed; there may be more.
    Removed(u64),
    /// No store has anything of the tenant.
    NothingLeft,
}

/// A step failed. It will be repeated.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct StepError(String);

impl StepError {
    fn of(error: impl std::fmt::Display) -> Self {
        Self(error.to_string())
    }
}

impl Eraser {
    /// Works until `shutdown`.
    pub(crate) async fn run(self, shutdown: CancellationToken) {
        let mut begun = HashSet::new();
        let mut tasks = JoinSet::new();
        loop {
            for tenant in self.config.erasures(None, TENANTS_MAX) {
                if begun.insert(tenant) {
                    let this = self.clone();
                    tasks.spawn(async move {
                        this.erase(tenant).await;
                        tenant
                    });
                }
            }
            tokio::select! {
                biased;
                // The tasks are dropped: each ends at its next wait, and the next start goes on.
                () = shutdown.cancelled() => return,
                Some(done) = tasks.join_next() => {
                    // After a panic the tenant is unknown. It waits for the next start of the node.
                    if let Ok(tenant) = done {
                        begun.remove(&tenant);
                    }
                }
                () = tokio::time::sleep(LOOK_EVERY) => {}
            }
        }
    }

    /// Removes all data of one tenant, and reports it.
    async fn erase(&self, tenant: TenantId) {
        self.wait_for_connections(tenant).await;
        let mut removed = 0;
        let mut reported_at = Instant::now();
        loop {
            match self.take_turn(tenant).await {
                Ok(Step::NothingLeft) => break,
                Ok(Step::Removed(rows)) => removed += rows,
                Err(error) => {
                    warn!(%tenant, %error, "data of a deleted tenant not removed yet");
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            }
            if reported_at.elapsed() >= REPORT_EVERY {
                self.report(tenant, std::mem::take(&mut removed), false)
                    .await;
                reported_at = Instant::now();
            }
        }
        if self.report(tenant, removed, true).await {
            self.forget(tenant).await;
        }
    }

    /// Waits for the tenant's connections to end: they could still store something.
    async fn wait_for_connections(&self, tenant: TenantId) {
        let deadline = Instant::now() + CONNECTIONS_END_MAX;
        while self.frontend.has_connections(tenant) && Instant::now() < deadline {
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// One step, once it is this tenant's turn.
    async fn take_turn(&self, tenant: TenantId) -> Result<Step, StepError> {
        let _turn = self.turn.lock().await;
        let started = Instant::now();
        let step = self.step(tenant).await;
        rest_after(started).await;
        step
    }

    /// Removes routes first, so that no message is sent to a session that is removed already.
    async fn step(&self, tenant: TenantId) -> Result<Step, StepError> {
        let Stores {
            dist,
            inbox,
            retain,
            ..
        } = &self.stores;
        // Other nodes have the tenant. While it moves, some steps fail and are repeated.
        if !(dist.has(tenant) || inbox.has(tenant) || retain.has(tenant)) {
            return Ok(Step::NothingLeft);
        }
        if dist.has_data(tenant).map_err(StepError::of)? {
            return self.erase_routes(tenant).await.map(Step::Removed);
        }
        if inbox.has_data(tenant).map_err(StepError::of)? {
            return self.erase_sessions(tenant).await.map(Step::Removed);
        }
        if retain.has_data(tenant).map_err(StepError::of)? {
            return self.erase_retained(tenant).await.map(Step::Removed);
        }
        // A store applies a tenant's commands in order. So after these no earlier command can add data.
        let late = self.erase_routes(tenant).await?
            + self.erase_sessions(tenant).await?
            + self.erase_retained(tenant).await?;
        Ok(match late {
            0 => Step::NothingLeft,
            rows => Step::Removed(rows),
        })
    }

    async fn erase_routes(&self, tenant: TenantId) -> Result<u64, StepError> {
        let erased = self
            .stores
            .dist
            .erase(tenant)
            .await
            .map_err(StepError::of)?;
        Ok(erased.rows)
    }

    async fn erase_sessions(&self, tenant: TenantId) -> Result<u64, StepError> {
        let erased = self
            .stores
            .inbox
            .erase(tenant)
            .await
            .map_err(StepError::of)?;
        Ok(erased.rows)
    }

    async fn erase_retained(&self, tenant: TenantId) -> Result<u64, StepError> {
        let erased = self
            .stores
            .retain
            .erase(tenant)
            .await
            .map_err(StepError::of)?;
        Ok(erased.rows)
    }

    /// Whether the control plane accepted the report.
    async fn report(&self, tenant: TenantId, rows_removed: u64, finished: bool) -> bool {
        let report = Report::TenantErasure {
            tenant,
            rows_removed,
            finished,
        };
        self.reporter.deliver(report).await.is_ok()
    }

    async fn forget(&self, tenant: TenantId) {
        let config = self.config.clone();
        let forgotten = tokio::task::spawn_blocking(move || config.erased(tenant)).await;
        match forgotten {
            Ok(Ok(())) => info!(%tenant, "the data of a deleted tenant is removed"),
            // The disk failed. `PushClient` will end the process.
            Ok(Err(error)) => {
                warn!(%tenant, %error, "a deleted tenant stays on the list of data to remove");
            }
            Err(error) => {
                warn!(%tenant, %error, "a deleted tenant stays on the list of data to remove");
            }
        }
    }
}

/// The pause after a step that began at this time.
pub(crate) async fn rest_after(started: Instant) {
    tokio::time::sleep((started.elapsed() * REST_FACTOR).max(REST_MIN)).await;
}
