//! Forwards requests to nodes, and their responses, between control planes, through the database.
//!
//! One task does it for the whole process, so it takes one connection however many requests wait. A request for a node that
//! polls this process does not pass the database.

use std::time::Duration;

use tessera_outage::Outage;
use tessera_push::{Delivery, Forwarding};
use tessera_store::{ForwardedRequest, StoreError, View};
use tessera_tenancy::ResponseEnvelope;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::app::{App, FAILURES_TOLERATED};
use crate::nodes::node_requests::ONE_NODE_LIMIT;

/// How long to wait after the database has failed.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// Runs for ever. `forwarded` says that the database may have something for this process.
pub(crate) async fn run(app: &App, forwarded: &Notify) {
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        let outcome = exchange(app).await;
        app.note_attempt(&outage, "forwarding requests to nodes", &outcome);
        match outcome {
            // More may wait.
            Ok(true) => {}
            Ok(false) => tokio::select! {
                () = app.node_requests.forwarding_changed() => {}
                () = forwarded.notified() => {}
            },
            Err(_logged) => sleep(RETRY_PAUSE).await,
        }
    }
}

/// Leaves a response for the control plane that waits for it, if any does.
pub(crate) async fn forward_response(
    app: &App,
    envelope: &ResponseEnvelope,
) -> Result<(), StoreError> {
    let mut tx = app.store.begin(View::Platform).await?;
    tx.forward_response(envelope, ONE_NODE_LIMIT).await?;
    tx.commit().await
}

/// Returns whether it has taken any response. If it fails, the requests on their way are lost: a commit whose outcome is
/// not known must not be repeated.
async fn exchange(app: &App) -> Result<bool, StoreError> {
    if app.node_requests.forwarding() == Forwarding::default() {
        return Ok(false);
    }
    let mut tx = app.store.begin_in_background().await?;
    let undeliverable = app.node_requests.take_undeliverable();
    if !undeliverable.is_empty() {
        let rows: Vec<_> = undeliverable.into_iter().map(row_of).collect();
        tx.forward_requests(&rows).await?;
    }
    let Forwarding {
        polling, awaited, ..
    } = app.node_requests.forwarding();
    let (mut requests, mut responses) = (Vec::new(), Vec::new());
    let taken_at = Instant::now();
    if !polling.is_empty() {
        requests = tx.take_requests(&polling).await?;
    }
    if !awaited.is_empty() {
        responses = tx.take_responses(&awaited).await?;
    }
    tx.commit().await?;
    for row in requests {
        app.node_requests.queue(Delivery {
            node: row.node,
            request: row.request,
            deadline: taken_at + row.time_left,
        });
    }
    let has_responses = !responses.is_empty();
    for envelope in responses {
        // If it is returned, its sender has stopped waiting meanwhile.
        app.node_requests.take_response(envelope);
    }
    Ok(has_responses)
}

fn row_of(delivery: Delivery) -> ForwardedRequest {
    ForwardedRequest {
        node: delivery.node,
        request: delivery.request,
        time_left: delivery.deadline.saturating_duration_since(Instant::now()),
    }
}
