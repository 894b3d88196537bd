//! `/v1/tenants/{tenant}/presence`: which clients are connected, and when the others were last seen.

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ClientPresence, Page};
use tessera_domain::Scope;
use tessera_tenancy::TenantId;
use tessera_tenancy::event_request::{EventRequest, EventResponse, ListedPresence, PresencePage};
use utoipa_axum::router::OpenApiRouter;

use super::clients::{check_client_id, find_tenant, is_of_integration};
use crate::app::App;
use crate::error::ApiError;
use crate::events::event_requests::{time_of, unexpected_response};
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_presence))
        .routes(routes!(get_presence));
    Resource::new(operations)
}

/// Which clients.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct PresenceListParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those that are connected, or only those that are not.
    online: Option<bool>,
}

/// Lists the clients that have connected since the event log began, and when each was last seen.
///
/// Shorter identifiers come first. A node examines 5,000 clients for one page, so a page may be empty and yet have a
/// `next_cursor`. 409 `event_log_off`: the tenant has no log.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/presence", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"), PresenceListParams),
    responses((status = 200, body = Page<ClientPresence>, description = "A page")))]
async fn list_presence(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<PresenceListParams>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::EventsRead, &tenant).await?;
    let PresenceListParams {
        limit,
        cursor,
        online,
    } = params;
    let name = format!("presence of {tenant} with {online:?}");
    let paging = Paging::new(&read.app, name, ListParams { limit, cursor })?;
    let request = EventRequest::ListPresence {
        after: Some(paging.after.clone()).filter(|after| !after.is_empty()),
        online,
        limit: paging.rows(),
    };
    let found = request_presence(&read.app, tenant, request).await?;
    let key_of = |client: &ListedPresence| client.client_id.clone();
    let mut page = paging.page_until(found.clients, found.examined_until, key_of, shape);
    page.data
        .retain(|client| !is_of_integration(&client.client_id));
    Ok(Json(page).into_response())
}

/// Tells whether a client is connected, and when it was last seen.
///
/// It needs no stored session. 404 if it has not connected since the event log began, or was forgotten because of the limit
/// `clients_remembered`. 409 `event_log_off`: the tenant has no log.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/presence/{client_id}", tag = "events",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier")),
    responses((status = 200, body = ClientPresence, description = "Its presence")))]
async fn get_presence(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::EventsRead, &tenant).await?;
    check_client_id(&client_id)?;
    let request = EventRequest::Presence {
        client_id: client_id.clone(),
    };
    let found = request_presence(&read.app, tenant, request)
        .await?
        .clients
        .pop();
    let found = found.ok_or_else(|| ApiError::no_such("client", &client_id))?;
    Ok(Json(shape(found)).into_response())
}

async fn request_presence(
    app: &App,
    tenant: TenantId,
    request: EventRequest,
) -> Result<PresencePage, ApiError> {
    let EventResponse::Presence(page) = app.request_events(tenant, request).await? else {
        return Err(unexpected_response());
    };
    Ok(page)
}

fn shape(client: ListedPresence) -> ClientPresence {
    let (since, address) = (
        time_of(client.since_ms),
        client.address.to_canonical().to_string(),
    );
    let mut shown = ClientPresence::online(client.client_id, since, client.username, address);
    (shown.online, shown.cause) = (client.online, client.cause);
    shown
}
