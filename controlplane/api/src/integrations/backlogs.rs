//! Asks nodes what waits for integrations, and what they have dropped.

use std::time::Duration;

use tessera_api_types::IntegrationStatus;
use tessera_store::StoreError;
use tessera_tenancy::integration::Backlog;
use tessera_tenancy::{NodeRequestKind, NodeResponse, ObjectId, TenantId};
use tokio::time::timeout;

use super::progress::Progress;
use crate::app::App;
use crate::events::event_requests::time_of;
use crate::nodes::node_requests::ONE_NODE_LIMIT;

/// How often a tenant is asked while its nodes drop messages.
const COUNT_EVERY: Duration = Duration::from_secs(60);
/// A tenant is asked until it has had no drop for so long, because a node may report a drop before it has stored its count.
const QUIET_FOR: Duration = Duration::from_secs(45);

/// The backlog of each of a tenant's integrations. `None` if no node responds in time.
pub(crate) async fn backlogs(
    app: &App,
    tenant: TenantId,
    ids: &[ObjectId],
    limit: Duration,
) -> Option<Vec<Backlog>> {
    let asking = async {
        let mut all = Vec::new();
        for integrations in ids.chunks(NodeRequestKind::INTEGRATIONS_MAX) {
            let integrations = integrations.to_vec();
            let asking =
                app.request_serving_node(tenant, NodeRequestKind::Backlogs { integrations });
            let Ok(NodeResponse::Backlogs { backlogs }) = asking.await else {
                return None;
            };
            all.extend(backlogs);
        }
        (all.len() == ids.len()).then_some(all)
    };
    timeout(limit, asking).await.ok()?
}

/// Completes a status with the figures that only nodes know.
pub(crate) fn add_backlog(status: &mut IntegrationStatus, backlog: Backlog, progress: &Progress) {
    status.backlog_messages = Some(backlog.messages);
    status.backlog_bytes = Some(backlog.bytes);
    status.oldest_message_at = backlog.oldest_ms.map(time_of);
    status.dropped = Some(backlog.dropped.saturating_add(progress.dropped));
    status.dead_letters = Some(backlog.dead_letters);
}

/// Finds out whether the drops that nodes have reported of one tenant were those of integrations. Returns whether one was due.
pub(super) async fn count_drops(app: &App) -> Result<bool, StoreError> {
    let mut tx = app.store.begin_in_background().await?;
    let Some(tenant) = tx.claim_drop_count(COUNT_EVERY).await? else {
        tx.commit().await?;
        return Ok(false);
    };
    let ids = tx.integration_ids(tenant).await?;
    tx.commit().await?;
    let Some(backlogs) = backlogs(app, tenant, &ids, ONE_NODE_LIMIT).await else {
        tracing::debug!(%tenant, "the drops of integrations cannot be counted now");
        return Ok(true);
    };
    let dropped = backlogs.iter().map(|backlog| backlog.dropped);
    let counts: Vec<(ObjectId, u64)> = ids.into_iter().zip(dropped).collect();
    let mut tx = app.store.begin_in_background().await?;
    tx.finish_drop_count(tenant, &counts, QUIET_FOR).await?;
    tx.commit().await?;
    Ok(true)
}
