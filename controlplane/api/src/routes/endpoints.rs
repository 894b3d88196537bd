//! `/v1/tenants/{tenant}/endpoints`

use axum::Json;
use tessera_api_types::Endpoints;
use tessera_domain::Scope;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::At;
use crate::options::TENANT_IN_HOST;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(get_endpoints)))
}

/// Gets the addresses at which a tenant's devices connect, and its backends publish over HTTP.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/endpoints", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = Endpoints, description = "The addresses")))]
async fn get_endpoints(read: Read, At(tenant): At<String>) -> Result<Json<Endpoints>, ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::TenantsRead, &tenant).await?;
    tx.commit().await?;
    let mut endpoints = Endpoints::new(read.app.endpoints.clone());
    for endpoint in &mut endpoints.data {
        endpoint.url = endpoint.url.replace(TENANT_IN_HOST, tenant.slug.as_str());
        endpoint.http_url = endpoint
            .http_url
            .take()
            .map(|url| url.replace(TENANT_IN_HOST, tenant.slug.as_str()));
        endpoint.host = endpoint.host.replace(TENANT_IN_HOST, tenant.slug.as_str());
    }
    Ok(Json(endpoints))
}
