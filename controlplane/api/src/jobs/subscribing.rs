//! Has nodes subscribe integrations, so that their messages wait whether or not a worker runs. Every control plane does it.
//!
//! A write notes in its own transaction that an integration has new filters, and only a node's confirmation removes that note.
//! So a crash loses nothing. No transaction stays open while a node is waited for: the integration is claimed instead.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_api_types::ErrorCode;
use tessera_outage::Outage;
use tessera_store::{IntegrationRow, StoreError, View};
use tessera_tenancy::integration::ConsumerFilters;
use tessera_tenancy::{NodeRequestKind, NodeResponse, TenantId};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::app::{App, FAILURES_TOLERATED};
use crate::error::ApiError;
use crate::integrations::opened::Opened;
use crate::nodes::node_requests::ONE_NODE_LIMIT;
use crate::restoring::{refuse_while_converting, refuse_while_restoring};
use crate::templates::rollout;
use crate::time_limits::WAIT_LIMIT;

/// Integrations that are subscribed at the same time.
const AT_ONCE: u32 = 16;
/// How often a control plane asks whether one is due, if the configuration does not change.
const CLAIM_EVERY: Duration = Duration::from_secs(1);
/// And how often at most. That is also the time that a change usually needs to reach the nodes.
const PAUSE_MIN: Duration = Duration::from_millis(25);
/// How long no control plane takes a claimed integration.
const CLAIM_FOR: Duration = ONE_NODE_LIMIT.saturating_add(WAIT_LIMIT);

/// Runs until it is dropped.
pub(crate) async fn run(app: Arc<App>) {
    let (outage, mut head) = (Outage::after(FAILURES_TOLERATED), app.hub.watch_head());
    let (mut attempts, mut next_claim_in) = (JoinSet::new(), CLAIM_EVERY);
    loop {
        while attempts.try_join_next().is_some() {
            next_claim_in = PAUSE_MIN;
        }
        let claimed = claim(&app, AT_ONCE as usize - attempts.len()).await;
        app.note_attempt(&outage, "subscribing integrations", &claimed);
        for row in claimed.unwrap_or_default() {
            attempts.spawn(attempt(Arc::clone(&app), row));
        }
        tokio::select! {
            // New filters always come with a change of the integration's credential.
            Ok(()) = head.changed() => {}
            // An attempt that has failed is soon due again, and a request may wait for it.
            Some(_) = attempts.join_next() => next_claim_in = PAUSE_MIN,
            () = sleep(next_claim_in) => next_claim_in = CLAIM_EVERY.min(2 * next_claim_in),
        }
        sleep(PAUSE_MIN).await;
    }
}

/// Subscribes all integrations of a tenant whose restore is about to end. Its data may be older than they are.
pub(crate) async fn subscribe_restored(app: &App, tenant: TenantId) -> Result<(), ApiError> {
    let mut after = String::new();
    loop {
        let mut tx = app.store.begin(View::Tenant(tenant)).await?;
        let page = tx.integrations(tenant, &after, AT_ONCE).await?;
        tx.commit().await?;
        let Some(last) = page.last() else {
            return Ok(());
        };
        last.definition.name.as_str().clone_into(&mut after);
        let page = Vec::from_iter(page.into_iter().map(|row| Opened::new(app, row)));
        try_join_all(page.iter().map(|one| ask_node(app, one))).await?;
        let mut tx = app.store.begin(View::Tenant(tenant)).await?;
        // In the order in which all others lock them.
        let ids = Vec::from_iter(page.iter().map(|one| one.row.id));
        tx.lock_integration_ids(&ids).await?;
        for one in &page {
            tx.note_subscribed(&one.row).await?;
        }
        tx.commit().await?;
    }
}

async fn claim(app: &App, limit: usize) -> Result<Vec<IntegrationRow>, StoreError> {
    if limit == 0 || app.live_nodes().is_empty() {
        return Ok(Vec::new());
    }
    let mut tx = app.store.begin_in_background().await?;
    let claimed = tx.claim_unsubscribed(limit, CLAIM_FOR).await?;
    tx.commit().await?;
    Ok(claimed)
}

async fn attempt(app: Arc<App>, row: IntegrationRow) {
    let (tenant, integration) = (row.tenant, row.id);
    let Err(error) = subscribe(&app, &Opened::new(&app, row)).await else {
        return;
    };
    let error = &error.refusal().detail;
    tracing::debug!(%tenant, %integration, error, "an integration is subscribed later");
    let postponing = async {
        let mut tx = app.store.begin_in_background().await?;
        tx.postpone_subscribing(integration).await?;
        tx.commit().await
    };
    // If this fails, the claim ends by itself.
    postponing.await.unwrap_or_default();
}

async fn subscribe(app: &App, integration: &Opened) -> Result<(), ApiError> {
    let row = &integration.row;
    // A node takes the session over, which would disturb a worker that has been faster.
    if !integration.has_subscribed() {
        let mut tx = app.store.begin(View::Platform).await?;
        refuse_while_restoring(&mut tx, row.tenant).await?;
        tx.commit().await?;
        ask_node(app, integration).await?;
    }
    let mut tx = app.store.begin(View::Platform).await?;
    let Some(tenant) = tx.lock_tenant(row.tenant).await? else {
        let detail = "the tenant is deleted, or has become spread";
        return Err(ApiError::new(ErrorCode::NotFound, detail));
    };
    // A conversion may have exported the data without the subscriptions.
    refuse_while_converting(&mut tx, tenant.id).await?;
    tx.note_subscribed(row).await?;
    if row.template.is_none() || tx.has_unsubscribed_copies(tenant.id).await? {
        return Ok(tx.commit().await?);
    }
    tx.end_template_wait(&tenant).await?;
    tx.commit().await?;
    Ok(Box::pin(rollout::finish(app, tenant.id)).await?)
}

async fn ask_node(app: &App, integration: &Opened) -> Result<(), ApiError> {
    let Opened { row, target, .. } = integration;
    if target.is_inward() {
        return Ok(());
    }
    let request = NodeRequestKind::SubscribeIntegration(ConsumerFilters {
        integration: row.id,
        credential: row.credential,
        filters: row.definition.filters.clone(),
        is_shared: row.definition.consumers > 1,
    });
    let (deadline, mut pause) = (Instant::now() + WAIT_LIMIT, PAUSE_MIN);
    loop {
        let response = app.request_serving_node(row.tenant, request.clone());
        let response = response.await?;
        if response == NodeResponse::Done {
            return Ok(());
        }
        // A node says `Absent` until it has the tenant and the integration's credential.
        if response != NodeResponse::Absent || Instant::now() + pause > deadline {
            let name = &row.definition.name;
            let detail = format!("no node has stored the subscriptions of integration {name}");
            return Err(ApiError::new(ErrorCode::NodesUnavailable, detail));
        }
        sleep(pause).await;
        pause *= 2;
    }
}
