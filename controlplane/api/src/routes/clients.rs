//! `/v1/tenants/{tenant}/clients`: only the nodes know them.

mod sorted;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ClientPage, ClientStatus, ErrorCode};
use tessera_domain::{KnownClient, KnownClients, Scope};
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{
    CLIENT_ID_LEN_MAX, ClientFilter, ClientRequest, NodeRequestKind, NodeResponse, ObjectId,
    Presence, TenantId,
};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use self::sorted::ClientSort;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::filters;
use crate::input::list::{ListParams, Paging};
use crate::nodes::node_requests::CollectedResponses;
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_clients))
        .routes(routes!(get_client, delete_client))
        .routes(routes!(disconnect_client));
    let client_id = text_schema(".+", CLIENT_ID_LEN_MAX, "sensor-7");
    Resource::new(operations).with_path_part("client_id", client_id)
}

/// Which clients.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ClientListParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those that are connected, or only those that are not.
    online: Option<bool>,
    /// Only those with this user name, without the tenant.
    username: Option<String>,
    /// Only those whose client identifier begins with this.
    prefix: Option<String>,
    /// Only those whose client ID or username contains this text, in upper or lower case.
    #[param(value_type = String, required = false, max_length = 256, pattern = "^[^\\u0000]*$")]
    q: Option<String>,
    /// `natural` sorts by client ID, with `pump-2` before `pump-10`. `longest_queue` puts the most queued messages first.
    /// Default: shorter client IDs first.
    #[param(inline)]
    sort: Option<ClientSort>,
}

/// Lists a tenant's clients: those that are connected, and those with a stored session.
///
/// The nodes are asked. 503 `nodes_unavailable`: none has answered. With a filter, a node examines about 5,000 clients for
/// one page, so a page may be empty and yet have a `next_cursor`.
///
/// With `sort` or `q`, all clients are examined, and the page has a `total`. 409 `too_many_clients`: there are over 200,000.
/// 503 `list_not_ready`: they are still being read.
///
/// Such a list of more than 1,000 clients can be up to 45 seconds old.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/clients", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"), ClientListParams),
    responses((status = 200, body = ClientPage, description = "A page")))]
async fn list_clients(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<ClientListParams>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::CredentialsRead, &tenant).await?;
    let filter = ClientFilter {
        online: params.online,
        username: filters::username(params.username.as_deref())?.map(|name| name.to_string()),
        prefix: filters::prefix(params.prefix)?,
    };
    let (limit, cursor) = (params.limit, params.cursor);
    if params.sort.is_some() || params.q.is_some() {
        let query = sorted::query_of(filter, params.sort, &params.q.unwrap_or_default())?;
        let page = sorted::read_page(&read.app, tenant, query, ListParams { limit, cursor });
        return Ok(Json(page.await?).into_response());
    }
    let filter = Some(filter).filter(|filter| *filter != ClientFilter::default());
    let name = match &filter {
        None => format!("clients of {tenant}"),
        Some(filter) => format!("clients of {tenant} with {filter:?}"),
    };
    let paging = Paging::new(&read.app, name, ListParams { limit, cursor })?;
    let after = Some(paging.after.clone()).filter(|after| !after.is_empty());
    let limit = paging.rows();
    let kind = match filter {
        None => NodeRequestKind::Clients { after, limit },
        Some(filter) => NodeRequestKind::FindClients {
            after,
            limit,
            filter,
        },
    };
    let (known, nodes_missing) = request_clients(&read.app, tenant, kind).await?;
    let key_of = |client: &KnownClient| client.state.client_id.clone();
    let mut page = paging.page_until(known.clients, known.end, key_of, shape);
    page.data
        .retain(|client| !is_of_integration(&client.client_id));
    let page = ClientPage::new(page.data, page.next_cursor, nodes_missing);
    Ok(Json(page).into_response())
}

/// Tells whether a client is connected, and what is stored for it.
///
/// 404 if it is not connected and has no stored session.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/clients/{client_id}", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier")),
    responses((status = 200, body = ClientStatus, description = "The client")))]
async fn get_client(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::CredentialsRead, &tenant).await?;
    let client = find_client(&read.app, tenant, &client_id).await?;
    Ok(Json(shape(client)).into_response())
}

/// Ends a client's connection and its session: subscriptions, waiting messages, everything.
///
/// The device may connect again, and then begins anew. To keep it out, delete its credential.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/clients/{client_id}", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier")),
    responses((status = 204, description = "Its session has ended")))]
async fn delete_client(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
) -> Result<StatusCode, ApiError> {
    if let Some(integration) = owner_of(client_id.as_bytes()) {
        return delete_unknown_integration(&read, &tenant, client_id, integration).await;
    }
    let (tenant, audit) = begin_order(&read, &tenant, &client_id).await?;
    let client = find_client(&read.app, tenant, &client_id).await?;
    let node = client.node.unwrap_or(client.told_by);
    read.record_order(audit.before(&shape(client))).await?;
    let request = (client_id, ClientRequest::DeleteSession);
    read.app.request_for_client(tenant, node, request).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Nodes keep the backlog of an integration that a restored database lacks, and nothing else can name it. It needs the right to
/// delete an integration.
async fn delete_unknown_integration(
    read: &Read,
    tenant: &str,
    client_id: String,
    integration: ObjectId,
) -> Result<StatusCode, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::CredentialsWrite, tenant).await?;
    let exists = tx.integration_with_id(integration).await?.is_some();
    tx.commit().await?;
    let missing = ApiError::no_such("client", &client_id);
    let may_delete = read
        .caller
        .require_in_tenant(&tenant, Scope::TenantsWrite.into());
    if exists || may_delete.is_err() || client_id.len() > CLIENT_ID_LEN_MAX {
        return Err(missing);
    }
    read.record_order(Audit::of("clients", &client_id).in_tenant(&tenant))
        .await?;
    let request = ClientRequest::DeleteSession;
    let kind = NodeRequestKind::Client { client_id, request };
    let is_done = read.app.request_serving_node(tenant.id, kind).await? == NodeResponse::Done;
    is_done.then_some(StatusCode::NO_CONTENT).ok_or(missing)
}

/// Ends a client's connection. Its stored session stays.
///
/// Devices usually connect again at once. Nothing is done if it is not connected.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/clients/{client_id}/connection", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier")),
    responses((status = 204, description = "Its connection has ended")))]
async fn disconnect_client(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
) -> Result<StatusCode, ApiError> {
    let (tenant, audit) = begin_order(&read, &tenant, &client_id).await?;
    let client = find_client(&read.app, tenant, &client_id).await?;
    let node = client.node;
    read.record_order(audit.before(&shape(client))).await?;
    if let Some(node) = node {
        let request = (client_id, ClientRequest::Disconnect);
        read.app.request_for_client(tenant, node, request).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Ends the transaction before nodes are asked, so that its connection is free meanwhile.
pub(super) async fn find_tenant(
    read: &Read,
    scope: Scope,
    name: &str,
) -> Result<TenantId, ApiError> {
    let (tx, tenant) = read.begin_tenant(scope, name).await?;
    tx.commit().await?;
    Ok(tenant.id)
}

/// Finds the tenant in which the caller may give an order about a client, and begins the entry of that order.
pub(super) async fn begin_order(
    read: &Read,
    tenant: &str,
    client_id: &str,
) -> Result<(TenantId, Audit), ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::CredentialsWrite, tenant).await?;
    tx.commit().await?;
    Ok((
        tenant.id,
        Audit::of("clients", client_id).in_tenant(&tenant),
    ))
}

pub(super) async fn find_client(
    app: &App,
    tenant: TenantId,
    client_id: &str,
) -> Result<KnownClient, ApiError> {
    check_client_id(client_id)?;
    let kind = NodeRequestKind::Client {
        client_id: client_id.to_owned(),
        request: ClientRequest::Describe,
    };
    let (known, nodes_missing) = request_clients(app, tenant, kind).await?;
    let client = known.clients.into_iter().next();
    client.ok_or_else(|| unknown_client(client_id, nodes_missing))
}

/// The error if no node that has answered knows a client. It may be connected to one of the others.
pub(super) fn unknown_client(client_id: &str, nodes_missing: u32) -> ApiError {
    if nodes_missing == 0 {
        return ApiError::no_such("client", client_id);
    }
    let detail =
        format!("{nodes_missing} live nodes have not answered, and no other one knows this client");
    ApiError::new(ErrorCode::NodesUnavailable, detail)
}

/// The sessions of integrations are no clients: whoever could change them could lose or read the backlog.
pub(super) fn is_of_integration(client_id: &str) -> bool {
    owner_of(client_id.as_bytes()).is_some()
}

/// No client has an identifier that is too long, or that MQTT does not allow.
pub(super) fn check_client_id(client_id: &str) -> Result<(), ApiError> {
    if client_id.len() > CLIENT_ID_LEN_MAX
        || client_id.contains('\0')
        || is_of_integration(client_id)
    {
        return Err(ApiError::no_such("client", client_id));
    }
    Ok(())
}

/// What the nodes know, and how many did not answer.
async fn request_clients(
    app: &App,
    tenant: TenantId,
    kind: NodeRequestKind,
) -> Result<(KnownClients, u32), ApiError> {
    let read = |answer| match answer {
        NodeResponse::Clients(page) => Some(page),
        NodeResponse::Subscriptions(_)
        | NodeResponse::ConnectedCredentials { .. }
        | NodeResponse::Done
        | NodeResponse::Refused { .. }
        | NodeResponse::Absent
        | NodeResponse::Cluster { .. }
        | NodeResponse::Events { .. }
        | NodeResponse::Stored { .. }
        | NodeResponse::Backlog(_)
        | NodeResponse::Backlogs { .. }
        | NodeResponse::Undelivered { .. }
        | NodeResponse::Backup { .. }
        | NodeResponse::Published { .. }
        | NodeResponse::Unavailable
        | NodeResponse::Diagnosis { .. }
        | NodeResponse::Unknown => None,
    };
    let CollectedResponses {
        responses,
        nodes_missing,
    } = app.request_all_nodes(Some(tenant), kind, read).await?;
    Ok((KnownClients::of_pages(responses), nodes_missing))
}

fn shape(known: KnownClient) -> ClientStatus {
    let KnownClient { state, node, .. } = known;
    let mut client = ClientStatus::offline(state.client_id);
    client.username = state.username;
    client.online = node.is_some();
    client.node = node.map(|node| node.to_string());
    client.subscriptions = state.subscriptions;
    client.queued_messages = state.queued_messages;
    client.session_expiry_seconds = state.session_expiry_seconds;
    match state.presence {
        Presence::Here {
            since_ms,
            protocol,
            address,
        } => {
            client.address = Some(address.to_canonical().to_string());
            client.since = time_of(since_ms);
            client.protocol = Some(protocol);
        }
        Presence::Elsewhere { .. } => {}
        Presence::Offline {
            since_ms,
            expires_ms,
        } => {
            client.since = since_ms.and_then(time_of);
            client.expires_at = expires_ms.and_then(time_of);
        }
    }
    client
}

fn time_of(unix_ms: u64) -> Option<OffsetDateTime> {
    let nanos = i128::from(unix_ms) * 1_000_000;
    OffsetDateTime::from_unix_timestamp_nanos(nanos).ok()
}
