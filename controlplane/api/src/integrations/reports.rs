//! Stores what a worker reports, and does what follows from it.

use serde_json::json;
use tessera_api_types::worker::{ConsumerState, ConsumerStatus, PollRequest, TestResult};
use tessera_domain::integration::Pause;
use tessera_store::{StoreError, TenantRef, Tx, View};
use tessera_tenancy::ObjectId;
use tessera_tenancy::integration::CONSUMERS_MAX;

use super::opened::Opened;
use crate::app::App;
use crate::audit::Auditor;

/// Reports about integrations and tests that no longer exist are ignored.
pub(crate) async fn take(app: &App, poll: &PollRequest) -> Result<(), StoreError> {
    if poll.statuses.is_empty() && poll.test_results.is_empty() {
        return Ok(());
    }
    let mut tx = app.store.begin(View::Platform).await?;
    let ids: Vec<ObjectId> = poll
        .statuses
        .iter()
        .map(|status| status.integration)
        .collect();
    let mut progress = Vec::new();
    for row in tx.lock_integrations(&ids).await? {
        let mut integration = Opened::new(app, row);
        for status in &poll.statuses {
            if status.integration == integration.row.id && status.consumer < CONSUMERS_MAX {
                take_status(app, &mut tx, &mut integration, poll.worker, status.clone()).await?;
            }
        }
        progress.push((integration.row.id, json!(integration.progress)));
    }
    tx.set_integration_progress(progress).await?;
    for TestResult { id, result } in &poll.test_results {
        if let Some(row) = tx.tested_integration(*id).await? {
            let mut result = result.clone();
            result.message = Opened::new(app, row).cleaned(&result.message);
            tx.set_test_result(*id, json!(result)).await?;
        }
    }
    tx.commit().await
}

async fn take_status(
    app: &App,
    tx: &mut Tx,
    integration: &mut Opened,
    worker: u64,
    mut status: ConsumerStatus,
) -> Result<(), StoreError> {
    // What was true of former settings must not undo a later change, such as resuming.
    let row = &mut integration.row;
    if status.revision == row.revision {
        if status.state == ConsumerState::Ended
            && row.definition.removed_consumers.remove(&status.consumer)
        {
            tx.set_integration_definition(row.id, &row.definition)
                .await?;
        } else if status.state == ConsumerState::Refused && row.definition.pause.is_none() {
            pause(app, tx, integration).await?;
        }
    }
    let error = status.last_error.as_mut().map(|error| &mut error.message);
    for text in error.into_iter().chain(&mut status.notice) {
        *text = integration.cleaned(text);
    }
    let resend = integration.progress.resend;
    integration.progress.take(worker, status);
    if integration.progress.resend != resend {
        tx.renew_assignments().await?;
    }
    Ok(())
}

/// No budget pays for the entry: each needs a write before it that resumes.
async fn pause(app: &App, tx: &mut Tx, integration: &mut Opened) -> Result<(), StoreError> {
    let mut definition = integration.row.definition.clone();
    definition.pause = Some(Pause::Refused);
    tx.revise_integration(integration.row.id, &definition)
        .await?;
    let paused = Opened::written(app, tx, integration.row.id).await?;
    if let Some(tenant) = tx.tenant(&TenantRef::Id(paused.row.tenant)).await? {
        let audit = paused.audit_since(Some(integration)).in_tenant(&tenant);
        Auditor::system("pause_integration")
            .record(tx, audit)
            .await?;
    }
    integration.row = paused.row;
    Ok(())
}
