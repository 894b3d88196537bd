//! About the caller, the process and the API: `/v1/whoami`, `/healthz`, `/readyz`, `/openapi.json`,
//! `/errors/{code}`.

use std::sync::Arc;

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Json, Response};
use serde_json::json;
use tessera_api_types::{
    ErrorCode, Health, HealthStatus, WhoamiDetails, WhoamiOrganization, WhoamiTenant,
};
use tessera_domain::{Actor, KeyOwner};
use tessera_store::{OrganizationRef, TenantRef};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::At;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(whoami))
        .routes(routes!(healthz))
        .routes(routes!(readyz))
        .routes(routes!(openapi))
        .routes(routes!(explain_error));
    let code = json!({"type": "string", "examples": [ErrorCode::NotFound]});
    Resource::new(operations).with_path_part("code", code)
}

/// Tells which API key is calling, and what it may do.
///
/// A user is refused, and asks `GET /v1/me` instead.
#[utoipa::path(get, path = "/v1/whoami", tag = "meta",
    responses((status = 200, body = WhoamiDetails, description = "The caller")))]
async fn whoami(read: Read) -> Result<Response, ApiError> {
    let (Actor::Key(id), Some(owner)) = (read.caller.actor, read.caller.key_owner()) else {
        let detail = "this describes an API key; GET /v1/me describes a user";
        return Err(ApiError::new(ErrorCode::Forbidden, detail));
    };
    let mut tx = read.app.store.begin(read.caller.view()).await?;
    let deleted = || ApiError::unauthenticated("this API key has just been deleted");
    let key = tx.api_key(owner, id).await?.ok_or_else(deleted)?;
    let scopes = key.terms.scopes_for(owner).names();
    let mut whoami = WhoamiDetails::new(id, key.name, shape::role(key.terms.role), scopes);
    whoami.expires_at = key.terms.expires_at;
    match owner {
        KeyOwner::Platform => {}
        KeyOwner::Organization(id) => {
            let row = tx.organization(&OrganizationRef::Id(id)).await?;
            whoami.organization = Some(WhoamiOrganization::new(id, row.ok_or_else(deleted)?.slug));
        }
        KeyOwner::Tenant(id) => {
            let row = tx.tenant(&TenantRef::Id(id)).await?;
            let slug = row.ok_or_else(deleted)?.slug;
            whoami.tenant = Some(WhoamiTenant { id, slug });
        }
    }
    tx.commit().await?;
    Ok(Json(whoami).into_response())
}

/// Tells whether the process lives.
#[utoipa::path(get, path = "/healthz", tag = "meta", security(()),
    responses((status = 200, body = Health, description = "It lives")))]
async fn healthz() -> Response {
    std::future::ready(health(HealthStatus::Ok)).await
}

/// Tells whether the process can serve: whether the database answers.
#[utoipa::path(get, path = "/readyz", tag = "meta", security(()),
    responses((status = 200, body = Health, description = "It can"),
    (status = 503, body = Health, description = "It cannot")))]
async fn readyz(State(app): State<Arc<App>>) -> Response {
    match app.store.ping().await {
        Ok(()) => health(HealthStatus::Ok),
        Err(error) => {
            tracing::debug!(%error, "not ready");
            health(HealthStatus::Unavailable)
        }
    }
}

/// Gets this document.
#[utoipa::path(get, path = "/openapi.json", tag = "meta", security(()),
    responses((status = 200, content_type = "application/json", description = "The OpenAPI document")))]
async fn openapi(State(app): State<Arc<App>>) -> Response {
    let json = [(header::CONTENT_TYPE, "application/json")];
    std::future::ready((json, app.contract.json.as_str()).into_response()).await
}

/// Explains an error code: where the `type` of a problem leads.
#[utoipa::path(get, path = "/errors/{code}", tag = "meta", security(()),
    params(("code" = String, Path, description = "The `code` of a problem")),
    responses((status = 200, content_type = "text/plain", description = "What it means")))]
async fn explain_error(At(code): At<String>) -> Result<Response, ApiError> {
    let known = ErrorCode::ALL.iter().find(|known| known.as_str() == code);
    let code = known.ok_or_else(|| ApiError::no_such("error code", &code))?;
    let text = format!(
        "{} {}: {}\n{}\n",
        code.status(),
        code.as_str(),
        code.title(),
        code.advice()
    );
    std::future::ready(Ok(text.into_response())).await
}

fn health(status: HealthStatus) -> Response {
    let code = match status {
        HealthStatus::Ok => StatusCode::OK,
        HealthStatus::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
    };
    let version = env!("CARGO_PKG_VERSION").to_owned();
    (code, Json(Health { status, version })).into_response()
}
