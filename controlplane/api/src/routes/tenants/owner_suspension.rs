//! `/v1/tenants/{tenant}/owner-suspension`

use std::sync::Arc;

use axum::response::Response;
use tessera_api_types::TenantDetails;
use tessera_domain::Scope;
use utoipa_axum::router::OpenApiRouter;

use super::outcomes::changed;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(put_owner_suspension, delete_owner_suspension))
}

/// Suspends a tenant on behalf of its organization.
///
/// Its devices are refused and disconnected, and its integrations stop. What it has stored is kept, and its base price is
/// still charged. It needs the scope `tenants:control`, which no key of a tenant has.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/owner-suspension", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` of the tenant")),
    responses((status = 200, body = TenantDetails, description = "Suspended"),
    (status = 202, body = TenantDetails, description = "Suspended; some node has not applied it yet")))]
async fn put_owner_suspension(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    set(write, &name, body, true).await
}

/// Lifts the organization's own suspension of a tenant.
///
/// The tenant stays suspended if the operator or a spend limit has stopped it too: see `suspended_for` in the response.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/owner-suspension", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` of the tenant")),
    responses((status = 200, body = TenantDetails, description = "Lifted"),
    (status = 202, body = TenantDetails, description = "Lifted; some node has not applied it yet")))]
async fn delete_owner_suspension(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    set(write, &name, body, false).await
}

async fn set(
    write: Write,
    name: &str,
    body: NoBody,
    is_suspended: bool,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(
            &[Scope::TenantsControl],
            name,
            &body.bytes,
            move |tx, old| {
                Box::pin(async move {
                    precondition.check(old.revision)?;
                    tx.set_owner_suspension(old.id, is_suspended).await?;
                    let row = tx
                        .lock_tenant(old.id)
                        .await?
                        .ok_or_else(ApiError::internal)?;
                    Ok(changed(old, row))
                })
            },
        )
        .await
}
