//! The work for alerts that needs nodes: giving them the events, and asking them for drops. Every control plane does it.
//!
//! No transaction stays open while a node is waited for. An event is claimed instead, and comes again when the claim ends. So it
//! is sent twice only if a node has taken it and that could not be noted. Its `alert_number` is then the same.

use std::sync::Arc;
use std::time::Duration;

use tessera_outage::Outage;
use tessera_store::StoreError;
use tessera_tenancy::event_request::EventRequest;
use tokio::time::{Instant, sleep};

use super::backlogs::count_drops;
use crate::app::{App, FAILURES_TOLERATED};
use crate::nodes::node_requests::ONE_NODE_LIMIT;

/// How often a control plane asks whether something is due.
const CLAIM_EVERY: Duration = Duration::from_secs(1);
/// How long no control plane takes a claimed event.
const CLAIM_FOR: Duration = ONE_NODE_LIMIT.saturating_mul(3);

/// Runs until it is dropped.
pub(crate) async fn run(app: Arc<App>) {
    tokio::join!(
        repeat(&app, "sending the events of integrations", || send(&app)),
        repeat(&app, "counting the drops of integrations", || count_drops(
            &app
        )),
    );
}

/// `step` returns whether something was due.
async fn repeat<F>(app: &App, work: &str, step: impl Fn() -> F)
where
    F: Future<Output = Result<bool, StoreError>>,
{
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        let began = Instant::now();
        let outcome = step().await;
        app.note_attempt(&outage, work, &outcome);
        // So a long queue leaves the database and the nodes alone for half of the time.
        let pause = match outcome {
            Ok(true) => began.elapsed().min(CLAIM_EVERY),
            Ok(false) | Err(_) => CLAIM_EVERY,
        };
        sleep(pause).await;
    }
}

async fn send(app: &App) -> Result<bool, StoreError> {
    let mut tx = app.store.begin_in_background().await?;
    let claimed = tx.claim_alert_event(CLAIM_FOR).await?;
    tx.commit().await?;
    let Some(claimed) = claimed else {
        return Ok(false);
    };
    if let Some((tenant, alert)) = claimed.event {
        let request = EventRequest::ReportIntegration { alert };
        if let Err(error) = app.order_events(tenant, request).await {
            let error = &error.refusal().detail;
            tracing::debug!(%tenant, error, "the event of an integration has to wait");
            return Ok(true);
        }
    }
    let mut tx = app.store.begin_in_background().await?;
    tx.delete_alert_event(claimed.position).await?;
    tx.commit().await?;
    Ok(true)
}
