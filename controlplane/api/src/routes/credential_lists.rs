//! `GET /v1/tenants/{tenant}/credentials`: the list and its filters.

use std::collections::HashSet;

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{CredentialDetails, ErrorCode, Page};
use tessera_domain::Scope;
use tessera_store::{CredentialFilter, FoundCredentials, View};
use tessera_tenancy::{CredentialId, NodeRequestKind, NodeResponse, TenantId};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::filters;
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(list_credentials)))
}

/// Which credentials.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct CredentialListParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only the one with this user name.
    username: Option<String>,
    /// Only those whose user name begins with this.
    prefix: Option<String>,
    /// Only those with this label: `NAME`, or `NAME=VALUE`.
    label: Option<String>,
    /// Only those with which a device is connected, or only those with which none is.
    online: Option<bool>,
}

/// Lists the credentials of a tenant, by user name.
///
/// One page examines 5,000 credentials for `label`, and 400 for `online`. So it may be empty and yet have a `next_cursor`.
/// For `online`, all live nodes must answer (503 `nodes_unavailable`).
#[utoipa::path(get, path = "/v1/tenants/{tenant}/credentials", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"), CredentialListParams),
    responses((status = 200, body = Page<CredentialDetails>, description = "A page")))]
async fn list_credentials(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<CredentialListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::CredentialsRead, &tenant).await?;
    let filter = CredentialFilter {
        username: filters::username(params.username.as_deref())?,
        prefix: filters::prefix(params.prefix)?,
        label: filters::label(params.label.as_deref())?,
    };
    let (online, limit, cursor) = (params.online, params.limit, params.cursor);
    let name = list_name(tenant.id, &filter, online);
    let paging = Paging::new(&read.app, name, ListParams { limit, cursor })?;
    let count = match online {
        None => paging.rows(),
        Some(_) => u32::try_from(NodeRequestKind::CREDENTIALS_MAX).unwrap_or(u32::MAX),
    };
    let FoundCredentials { mut found, end } = tx
        .find_credentials(tenant.id, &filter, &paging.after, count)
        .await?;
    if let Some(online) = online {
        // Its connection is free while the nodes are asked.
        tx.commit().await?;
        let ids = found.iter().map(|(id, _)| *id).collect();
        let connected = connected_among(&read.app, tenant.id, ids).await?;
        found.retain(|(id, _)| connected.contains(id) == online);
        tx = read.app.store.begin(View::Tenant(tenant.id)).await?;
    }
    let ids = paging.page_until(found, end, |(_, name)| name.clone(), |(id, _)| id);
    let rows = tx.credentials_with_ids(tenant.id, &ids.data).await?;
    tx.commit().await?;
    let data = rows.into_iter();
    let page = Page {
        data: data
            .map(|row| shape::credential(row, &tenant.slug))
            .collect(),
        next_cursor: ids.next_cursor,
    };
    Ok(Json(page).into_response())
}

/// Without a filter it is the name that a control plane of 0.5.0 gives the list, so that cursors pass between them.
fn list_name(tenant: TenantId, filter: &CredentialFilter, online: Option<bool>) -> String {
    if *filter == CredentialFilter::default() && online.is_none() {
        return format!("credentials of {tenant}");
    }
    format!("credentials of {tenant} with {filter:?} and {online:?}")
}

/// Those of the credentials with which a device is connected to any node.
async fn connected_among(
    app: &App,
    tenant: TenantId,
    credentials: Vec<CredentialId>,
) -> Result<HashSet<CredentialId>, ApiError> {
    let read = |response| {
        let NodeResponse::ConnectedCredentials { credentials } = response else {
            return None;
        };
        Some(credentials)
    };
    let kind = NodeRequestKind::ConnectedCredentials { credentials };
    let collected = app.request_all_nodes(Some(tenant), kind, read).await?;
    let missing = collected.nodes_missing;
    if missing > 0 {
        let detail =
            format!("online status is unavailable, because {missing} live nodes have not answered");
        return Err(ApiError::new(ErrorCode::NodesUnavailable, detail));
    }
    let responses = collected.responses.into_iter();
    Ok(responses.flat_map(|(_, connected)| connected).collect())
}
