//! An operator's order that another cluster serves the tenants.

use std::time::{SystemTime, UNIX_EPOCH};

use tessera_api_types::ErrorCode;
use tessera_domain::roster::{ClusterOrder, Clusters};
use tessera_store::View;

use crate::app::App;
use crate::error::ApiError;
use crate::request::audit::{Audit, Auditor};

pub(super) async fn read(app: &App) -> Result<Clusters, ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let clusters = tx.clusters().await?;
    tx.commit().await?;
    Ok(clusters)
}

pub(super) async fn accept(
    app: &App,
    auditor: &Auditor,
    order: ClusterOrder,
) -> Result<(), ApiError> {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    let now_ms = u64::try_from(now.as_millis()).unwrap_or_default();
    let mut tx = app.store.begin(View::Platform).await?;
    let outcome = tx.accept_cluster(order, now_ms).await?;
    if outcome.map_err(|refused| ApiError::new(ErrorCode::ValidationFailed, refused.to_string()))? {
        let audit = Audit::named("cluster").after(&order);
        auditor
            .for_operation("accept_cluster")
            .record(&mut tx, audit)
            .await?;
        tracing::warn!(cluster = %order.cluster, order.awaits_restore, "an operator has accepted a cluster, and the nodes of any other are refused");
    }
    tx.commit().await?;
    Ok(app.read_gone_nodes().await?)
}

/// A backup of such a cluster would lack what it is about to get.
pub(super) async fn refuse_until_restored(app: &App) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    if tx.awaits_restore().await? {
        let detail = "the cluster has replaced another one, and makes no backup until `tessera restore node` has ended";
        return Err(ApiError::new(ErrorCode::RestoreInProgress, detail));
    }
    Ok(tx.commit().await?)
}
