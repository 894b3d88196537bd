//! `/v1/platform/unknown-tenants`: tenants that nodes have data of and that the database does not know.

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{
    NodeData, Page, TenantDetails, UnknownTenant, UnknownTenantAdopt, WriteAccepted,
};
use tessera_domain::Scope;
use tessera_store::{Tx, UnknownTenantRow};
use tessera_tenancy::TenantId;
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::{Write, WriteParams};
use crate::routes::operations;
use crate::routes::tenants::create::{CheckedTenant, adopt};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_unknown_tenants))
        .routes(routes!(delete_unknown_tenant))
        .routes(routes!(adopt_unknown_tenant));
    Resource::new(operations)
}

/// Lists the tenants that nodes have data of and that the control plane does not know, by id.
///
/// That happens after the database was restored from a copy that is older than the tenant. Its devices are
/// refused. Its data stays until the tenant is deleted or adopted.
#[utoipa::path(get, path = "/v1/platform/unknown-tenants", tag = "platform", params(ListParams),
    responses((status = 200, body = Page<UnknownTenant>, description = "A page")))]
async fn list_unknown_tenants(
    State(app): State<Arc<App>>,
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let paging = Paging::new(&app, "unknown tenants".into(), params)?;
    let after = paging.after.parse().ok();
    let rows = tx.unknown_tenants(after, paging.rows()).await?;
    tx.commit().await?;
    let page = paging.page(by_tenant(rows), |tenant| tenant.id.to_string(), |same| same);
    Ok(Json(page).into_response())
}

/// Removes the data of an unknown tenant from all nodes, for good.
#[utoipa::path(delete, path = "/v1/platform/unknown-tenants/{tenant}", tag = "platform",
    params(("tenant" = String, Path, description = "Its id"), WriteParams),
    responses((status = 204, description = "The nodes remove it",
        headers(("Location" = String, description = "The operation that tells when it is finished"))),
    (status = 202, body = WriteAccepted, description = "The nodes remove it; some node has not begun",
        headers(("Location" = String, description = "The operation that tells when it is finished")))))]
async fn delete_unknown_tenant(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (operation, location) = operations::begin()?;
    write
        .on_platform(Scope::TenantsManage, &body.bytes, move |tx| {
            Box::pin(async move {
                let tenant = found(tx, &name).await?;
                let config = tx.delete_unknown_tenant(tenant, operation).await?;
                let audit = Audit::of("unknown-tenants", tenant);
                Ok(Outcome::gone(config).going_on(location).audited(audit))
            })
        })
        .await
}

/// Makes an unknown tenant known again, with the id and the data that it had.
///
/// Its credentials are gone with the database that knew them: create new ones.
#[utoipa::path(post, path = "/v1/platform/unknown-tenants/{tenant}/adopt", tag = "platform",
    params(("tenant" = String, Path, description = "Its id"), WriteParams),
    request_body = UnknownTenantAdopt,
    responses((status = 201, body = TenantDetails, description = "It is known"),
    (status = 202, body = TenantDetails, description = "It is known; some node has not applied it yet")))]
async fn adopt_unknown_tenant(
    write: Write,
    At(name): At<String>,
    body: Body<UnknownTenantAdopt>,
) -> Result<Response, ApiError> {
    let UnknownTenantAdopt { slug, plan } = body.value;
    let wanted = CheckedTenant::of(&slug, &plan)?;
    write
        .on_platform(Scope::TenantsManage, &body.bytes, move |tx| {
            Box::pin(async move {
                let tenant = found(tx, &name).await?;
                adopt(tx, tenant, wanted).await
            })
        })
        .await
}

/// The unknown tenant that a path names.
async fn found(tx: &mut Tx, name: &str) -> Result<TenantId, ApiError> {
    let no_such = || ApiError::no_such("unknown tenant", name);
    let tenant = name.parse().map_err(|_| no_such())?;
    if tx.is_unknown_tenant(tenant).await? {
        Ok(tenant)
    } else {
        Err(no_such())
    }
}

/// The rows, which are in the order of their tenants, a tenant each.
fn by_tenant(rows: Vec<UnknownTenantRow>) -> Vec<UnknownTenant> {
    let mut tenants: Vec<UnknownTenant> = Vec::new();
    for row in rows {
        let data = NodeData {
            node: row.node.to_string(),
            sessions: row.sessions,
            queued_messages: row.queued_messages,
            retained_messages: row.retained_messages,
            reported_at: row.reported_at,
        };
        match tenants.last_mut().filter(|last| last.id == row.tenant) {
            Some(last) => last.nodes.push(data),
            None => tenants.push(UnknownTenant {
                id: row.tenant,
                nodes: vec![data],
            }),
        }
    }
    tenants
}
