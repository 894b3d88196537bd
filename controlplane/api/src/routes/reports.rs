//! `/internal/v1/reports`: what nodes report, but for the configuration that they applied. Signed by the
//! frame key, and not part of the API document.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::routing::post;
use tessera_api_types::ErrorCode;
use tessera_tenancy::{Report, ReportBatch};

use crate::app::App;
use crate::converting;
use crate::error::ApiError;
use crate::routing::node_channel::read_from_node;

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new().route("/internal/v1/reports", post(take_reports))
}

/// Takes all reports of a batch, or none: then the node sends it again.
async fn take_reports(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<StatusCode, ApiError> {
    let batch: ReportBatch = read_from_node(&app, request, ReportBatch::BYTES_MAX).await?;
    let count = batch.reports.len();
    if count > ReportBatch::REPORTS_MAX {
        let max = ReportBatch::REPORTS_MAX;
        let detail = format!("{count} reports at once; {max} are taken");
        return Err(ApiError::new(ErrorCode::MalformedRequest, detail));
    }
    for numbered in &batch.reports {
        if let Report::LostConversion { from, to } = numbered.report {
            Box::pin(converting::repeat(&app, from, to)).await?;
        }
    }
    if let Some(change) = app.store.take_reports(&batch).await? {
        app.hub.note_commit(change);
    }
    Ok(StatusCode::NO_CONTENT)
}
