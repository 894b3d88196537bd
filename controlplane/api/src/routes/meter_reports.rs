//! `/internal/v1/usage`: what tenants have used on a node. Signed by the frame key, and not part of the API document.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::routing::post;
use tessera_domain::Violation;
use tessera_tenancy::MeterReport;
use time::OffsetDateTime;

use crate::app::App;
use crate::error::ApiError;
use crate::routing::node_channel::read_from_node;

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new().route("/internal/v1/usage", post(take_meter_report))
}

/// After 422 the node gives the report up. After any other refusal it sends it again.
async fn take_meter_report(
    State(app): State<Arc<App>>,
    request: Request,
) -> Result<StatusCode, ApiError> {
    let report: MeterReport = read_from_node(&app, request, MeterReport::BYTES_MAX).await?;
    check_bounds(&report)?;
    let now = OffsetDateTime::now_utc();
    let permit = app.meter_reports.acquire().await;
    let _permit = permit.map_err(|_closed| ApiError::unavailable())?;
    app.store.take_meter_report(&report, now).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn check_bounds(report: &MeterReport) -> Result<(), Violation> {
    if report.tenants.len() > MeterReport::TENANTS_MAX {
        let detail = format!("must have at most {} items", MeterReport::TENANTS_MAX);
        return Err(Violation::new("/tenants", "too_many", detail));
    }
    if i64::try_from(report.number).is_err() {
        return Err(Violation::new(
            "/number",
            "out_of_range",
            "must be below 2^63",
        ));
    }
    Ok(())
}
