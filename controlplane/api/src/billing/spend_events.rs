//! Tells tenants with an event that a spend limit has reached a share. Every control plane does that, one tenant at a time.
//!
//! No transaction stays open while a node is waited for. An event is claimed instead, and comes again when the claim ends. So
//! it outlasts nodes that do not answer and a control plane that dies, and a tenant may get it twice.

use std::sync::Arc;
use std::time::Duration;

use tessera_outage::Outage;
use tessera_store::StoreError;
use tessera_tenancy::event_request::EventRequest;
use tokio::time::sleep;

use crate::app::{App, FAILURES_TOLERATED};
use crate::nodes::node_requests::ONE_NODE_LIMIT;

/// How often a control plane asks whether an event is due.
const CLAIM_EVERY: Duration = Duration::from_secs(1);
/// How long no control plane takes a claimed event.
const CLAIM_FOR: Duration = ONE_NODE_LIMIT.saturating_mul(3);

/// Runs until it is dropped.
pub(crate) async fn run(app: Arc<App>) {
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        let outcome = step(&app).await;
        app.note_attempt(&outage, "reading the events of spend limits", &outcome);
        sleep(outcome.unwrap_or(CLAIM_EVERY)).await;
    }
}

/// Tells the next tenant of the event that is due. Returns when to go on.
async fn step(app: &App) -> Result<Duration, StoreError> {
    let mut tx = app.store.begin_in_background().await?;
    let claimed = tx.claim_spend_event(CLAIM_FOR).await?;
    tx.commit().await?;
    let Some(claimed) = claimed else {
        return Ok(CLAIM_EVERY);
    };
    let request = EventRequest::ReportSpend(claimed.event);
    if let Err(error) = app.order_events(claimed.tenant, request).await {
        let (tenant, error) = (claimed.tenant, &error.refusal().detail);
        tracing::debug!(%tenant, error, "the event of a spend limit has to wait");
        return Ok(CLAIM_EVERY);
    }
    let mut tx = app.store.begin_in_background().await?;
    tx.advance_spend_event(claimed.position, claimed.tenant)
        .await?;
    tx.commit().await?;
    Ok(Duration::ZERO)
}
