//! Stores what a worker reports, and does what follows from it.

use serde_json::json;
use tessera_api_types::worker::{ConsumerState, ConsumerStatus, PollRequest, TestResult};
use tessera_store::{StoreError, Tx, View};
use tessera_tenancy::ObjectId;
use tessera_tenancy::integration::CONSUMERS_MAX;

use super::opened::Opened;
use super::quotes::TestOutcome;
use crate::app::App;

/// Integrations that one statement reads. Each may have 256 KiB of CA certificates.
const READ_AT_ONCE: usize = 32;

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
    let (mut progress, mut checks) = (Vec::new(), Vec::new());
    for some in tx.lock_integration_ids(&ids).await?.chunks(READ_AT_ONCE) {
        for row in tx.integrations_with_ids(some).await? {
            let mut integration = Opened::new(app, row);
            let (id, dropped) = (integration.row.id, integration.progress.dropped);
            let mut needs_check = false;
            for status in &poll.statuses {
                if status.integration == id && status.consumer < CONSUMERS_MAX {
                    needs_check |=
                        take_status(&mut tx, &mut integration, poll.worker, status.clone()).await?;
                }
            }
            progress.push((id, json!(integration.progress)));
            checks.extend(needs_check.then_some((id, integration.progress.dropped - dropped)));
        }
    }
    tx.set_integration_progress(progress).await?;
    tx.order_checks(&checks).await?;
    for test in &poll.test_results {
        if let Some(row) = tx.tested_integration(test.id).await? {
            let outcome = cleaned_test(&Opened::new(app, row), test);
            tx.set_test_result(test.id, json!(outcome)).await?;
        }
    }
    tx.commit().await
}

/// Returns whether the status may cause or end an alert.
async fn take_status(
    tx: &mut Tx,
    integration: &mut Opened,
    worker: u64,
    mut status: ConsumerStatus,
) -> Result<bool, StoreError> {
    // What was true of former settings must not undo a later change, such as adding the consumer again.
    let row = &mut integration.row;
    if (status.revision, status.state) == (row.revision, ConsumerState::Ended)
        && row.definition.removed_consumers.remove(&status.consumer)
    {
        tx.set_integration_definition(row.id, &row.definition)
            .await?;
    }
    let errors = status
        .last_error
        .iter_mut()
        .chain(&mut status.possible_loss);
    let texts =
        errors.flat_map(|error| std::iter::once(&mut error.message).chain(&mut error.summary));
    for text in texts.chain(&mut status.notice) {
        *text = integration.cleaned(text);
    }
    let resend = integration.progress.resend;
    let needs_check = integration.progress.take(worker, status);
    if integration.progress.resend != resend {
        tx.renew_assignments(integration.row.tenant).await?;
    }
    Ok(needs_check)
}

fn cleaned_test(integration: &Opened, test: &TestResult) -> TestOutcome {
    let mut result = test.result.clone();
    result.message = integration.cleaned(&result.message);
    let summary = test.summary.as_ref().map(|text| integration.cleaned(text));
    TestOutcome { result, summary }
}
