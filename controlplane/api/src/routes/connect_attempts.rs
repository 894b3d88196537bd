//! `/v1/tenants/{tenant}/connect-attempts`

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{ConnectAttempt, Page};
use tessera_domain::{Scope, Standing};
use tessera_store::{RefusedConnectionRow, TenantRow};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(list_connect_attempts)))
}

/// Lists the devices that could not connect in the last 24 hours, and why. The newest first.
///
/// The last 200 are kept. The device itself is told less, so that nobody can find out which user names
/// exist.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/connect-attempts", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<ConnectAttempt>, description = "A page")))]
async fn list_connect_attempts(
    State(app): State<Arc<App>>,
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::CredentialsRead, &tenant).await?;
    let paging = Paging::new(&app, format!("connect attempts of {}", tenant.id), params)?;
    let before = position(&paging.after);
    let rows = tx.refused_connections(tenant.id, before, paging.rows());
    let rows = rows.await?;
    tx.commit().await?;
    let page = paging.page(rows, key_of, |row| shape(row, &tenant));
    Ok(Json(page).into_response())
}

/// Where a row stands in the list.
fn key_of(row: &RefusedConnectionRow) -> String {
    format!("{} {}", row.first_at.unix_timestamp_nanos(), row.id)
}

fn position(key: &str) -> Option<(OffsetDateTime, String)> {
    let (at, id) = key.split_once(' ')?;
    let at = OffsetDateTime::from_unix_timestamp_nanos(at.parse().ok()?).ok()?;
    Some((at, id.to_owned()))
}

/// Nodes do not know who has suspended a tenant, and only that tells what to do.
fn explanation_of_suspension(tenant: &TenantRow) -> String {
    match Standing::of(tenant.status, tenant.stop).lockout(tenant.slug.as_str()) {
        Some(lockout) => format!("{} {}", lockout.cause, lockout.advice),
        None => "The tenant was suspended at that time. The device can connect again.".to_owned(),
    }
}

fn shape(row: RefusedConnectionRow, tenant: &TenantRow) -> ConnectAttempt {
    let explanation = match row.cause.as_str() {
        "tenant_suspended" => explanation_of_suspension(tenant),
        _ => row.explanation,
    };
    let mut shape = ConnectAttempt::new(row.first_at, row.cause, explanation);
    shape.last_at = row.last_at;
    shape.count = row.count;
    shape.client_id = row.client_id;
    shape.username = row.username;
    shape.address = row.address;
    shape
}
