//! Waits for what workers report. It reads the database, because they may report to another control plane.

use std::time::Duration;

use tessera_api_types::worker::TEST_SECONDS_MAX;
use tessera_store::{StoreError, View};
use tessera_tenancy::{ObjectId, TenantId};
use tokio::time::{sleep, timeout};

use super::opened::Opened;
use super::quotes::TestOutcome;
use crate::app::App;

/// Long enough for another worker to take over from one that has just died.
const SUBSCRIPTION_LIMIT: Duration = Duration::from_secs(8);
/// The test itself, and the polls that fetch it and bring its result.
pub(crate) const TEST_LIMIT: Duration = Duration::from_secs(TEST_SECONDS_MAX + 4);
const LOOK_EVERY: Duration = Duration::from_millis(150);

/// How the wait for the subscriptions of an integration has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subscription {
    Made,
    /// No worker is alive, or none is meant to subscribe.
    NotExpected,
    Missing,
}

pub(crate) async fn subscription(app: &App, tenant: TenantId, id: ObjectId) -> Subscription {
    let look = || async move {
        let mut tx = app.store.begin(View::Tenant(tenant)).await?;
        let (row, workers) = (tx.integration_with_id(id).await?, tx.worker_ids().await?);
        tx.commit().await?;
        Ok(match row {
            Some(row) => subscription_of(&Opened::new(app, row), &workers),
            None => Some(Subscription::NotExpected),
        })
    };
    until_found(app, SUBSCRIPTION_LIMIT, look)
        .await
        .unwrap_or(Subscription::Missing)
}

/// `None` while it is worth waiting. An inward integration subscribes at its target, and so not while it is paused.
fn subscription_of(integration: &Opened, workers: &[u64]) -> Option<Subscription> {
    let is_inward = integration.target.is_inward();
    if integration.has_subscribed() {
        Some(Subscription::Made)
    } else if workers.is_empty() || (is_inward && integration.row.definition.pause.is_some()) {
        Some(Subscription::NotExpected)
    } else {
        None
    }
}

/// `None` if no worker has reported a result in time.
pub(crate) async fn test_result(app: &App, tenant: TenantId, test: u64) -> Option<TestOutcome> {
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
    let looking = async {
        loop {
            let turn = app.integration_waits.acquire().await;
            match look().await {
                Ok(Some(found)) => return found,
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, "the reports of workers cannot be read"),
            }
            drop(turn);
            sleep(LOOK_EVERY).await;
        }
    };
    app.stopping
        .run_until_cancelled(timeout(limit, looking))
        .await?
        .ok()
}
