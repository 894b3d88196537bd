//! Waits for what nodes confirm and workers report. It reads the database, because they may report to another control plane.

use std::time::Duration;

use tessera_api_types::ErrorCode;
use tessera_api_types::worker::TEST_SECONDS_MAX;
use tessera_store::{StoreError, View};
use tessera_tenancy::{ObjectId, TenantId, TenantStatus};
use tokio::time::{Instant, sleep, timeout};

use super::opened::Opened;
use super::quotes::TestOutcome;
use crate::app::App;
use crate::error::ApiError;
use crate::random::random_bytes;

/// Long enough for another worker to take over from one that has just died.
const SUBSCRIPTION_LIMIT: Duration = Duration::from_secs(8);
/// The test itself, and the polls that fetch it and bring its result.
const TEST_LIMIT: Duration = Duration::from_secs(TEST_SECONDS_MAX + 4);
/// The pause between two looks grows with the wait, because a node usually answers within some milliseconds.
const PAUSE_MIN: Duration = Duration::from_millis(15);
const PAUSE_MAX: Duration = Duration::from_millis(150);

/// How the wait for the subscriptions of an integration has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subscription {
    Made,
    Missing,
}

/// Waits until nodes have the filters of an integration, and its consumers follow them if those run.
pub(crate) async fn subscription(
    app: &App,
    (tenant, status): (TenantId, TenantStatus),
    id: ObjectId,
) -> Subscription {
    let look = || async move {
        let mut tx = app.store.begin(View::Platform).await?;
        let unsubscribed = tx.unsubscribed_integrations(tenant).await?;
        let (row, workers) = (tx.integration_with_id(id).await?, tx.worker_ids().await?);
        tx.commit().await?;
        let has_workers = status == TenantStatus::Active && !workers.is_empty();
        let is_behind = |row| has_workers && awaits_consumers(&Opened::new(app, row));
        let is_due = unsubscribed.iter().any(|one| one.id == id) || row.is_some_and(is_behind);
        Ok((!is_due).then_some(Subscription::Made))
    };
    until_found(app, SUBSCRIPTION_LIMIT, look)
        .await
        .unwrap_or(Subscription::Missing)
}

/// An inward integration subscribes at its target, and so not while it is paused.
fn awaits_consumers(integration: &Opened) -> bool {
    let rests = integration.target.is_inward() && integration.row.definition.pause.is_some();
    !integration.has_subscribed() && !rests
}

/// Waits until nodes have the filters of a tenant's copies, and the tenant has all of its template.
pub(crate) async fn whole_template(app: &App, tenant: TenantId) -> Subscription {
    let look = || async move {
        let mut tx = app.store.begin(View::Platform).await?;
        let is_due =
            tx.has_unsubscribed_copies(tenant).await? || tx.has_part_of_template(tenant).await?;
        tx.commit().await?;
        Ok((!is_due).then_some(Subscription::Made))
    };
    until_found(app, SUBSCRIPTION_LIMIT, look)
        .await
        .unwrap_or(Subscription::Missing)
}

/// Refuses a test that nobody would run.
pub(crate) fn require_workers(workers: &[u64]) -> Result<(), ApiError> {
    if workers.is_empty() {
        let detail = "the test cannot run, because no integration worker is running";
        return Err(ApiError::new(ErrorCode::NoWorker, detail));
    }
    Ok(())
}

/// Has a worker try the target of an integration.
pub(crate) async fn test_target(app: &App, integration: &Opened) -> Result<TestOutcome, ApiError> {
    if let Some(advice) = integration.secrets_advice() {
        return Ok(TestOutcome::failed(advice, 0));
    }
    let (row, test) = (&integration.row, u64::from_be_bytes(random_bytes()?));
    let ordering = async {
        let mut tx = app.store.begin(View::Tenant(row.tenant)).await?;
        tx.order_test(test, row, TEST_LIMIT).await?;
        tx.commit().await
    };
    timeout(app.database_limit, ordering)
        .await
        .map_err(|_| ApiError::unavailable())??;
    let Some(outcome) = test_result(app, row.tenant, test).await else {
        let detail = format!(
            "no integration worker has finished the test within {} seconds",
            TEST_LIMIT.as_secs()
        );
        return Err(ApiError::new(ErrorCode::NoWorker, detail));
    };
    Ok(outcome)
}

/// `None` if no worker has reported a result in time.
async fn test_result(app: &App, tenant: TenantId, test: u64) -> Option<TestOutcome> {
    let look = || async move {
        let mut tx = app.store.begin(View::Tenant(tenant)).await?;
        let result = tx.take_test_result(test).await?;
        tx.commit().await?;
        Ok(result)
    };
    serde_json::from_value(until_found(app, TEST_LIMIT, look).await?).ok()
}

async fn until_found<T, F>(app: &App, limit: Duration, look: impl Fn() -> F) -> Option<T>
where
    F: Future<Output = Result<Option<T>, StoreError>>,
{
    let began = Instant::now();
    let looking = async {
        loop {
            let turn = app.integration_waits.acquire().await;
            match look().await {
                Ok(Some(found)) => return found,
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, "the reports of workers cannot be read"),
            }
            drop(turn);
            sleep((began.elapsed() / 4).clamp(PAUSE_MIN, PAUSE_MAX)).await;
        }
    };
    app.stopping
        .run_until_cancelled(timeout(limit, looking))
        .await?
        .ok()
}
