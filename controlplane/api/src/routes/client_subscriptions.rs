//! `/v1/tenants/{tenant}/clients/{client_id}/subscriptions`

use axum::http::StatusCode;
use axum::response::{IntoResponse, Json, Response};
use serde_json::json;
use tessera_api_types::{ClientSubscription, ErrorCode, Page, SubscriptionPut};
use tessera_domain::{Scope, Violation};
use tessera_tenancy::{
    ClientRequest, LISTED_FILTER_LEN_MAX, ListedSubscription, NodeRequestKind, NodeResponse,
    SubscriptionPage, TenantId,
};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::app::audit_sampling::Activity;
use crate::error::ApiError;
use crate::input::extract::{At, Body, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routes::clients::{
    begin_order, check_client_id, find_client, find_tenant, unknown_client,
};
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_subscriptions))
        .routes(routes!(put_subscription, delete_subscription));
    let filter = text_schema(".+", LISTED_FILTER_LEN_MAX, "alarms");
    Resource::new(operations).with_path_part("filter", filter)
}

/// Lists a client's subscriptions, the shorter topic filters first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/clients/{client_id}/subscriptions", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier"), ListParams),
    responses((status = 200, body = Page<ClientSubscription>, description = "A page")))]
async fn list_subscriptions(
    read: Read,
    At((tenant, client_id)): At<(String, String)>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::CredentialsRead, &tenant).await?;
    check_client_id(&client_id)?;
    let list = format!("subscriptions of {client_id} in {tenant}");
    let paging = Paging::new(&read.app, list, params)?;
    let request = ClientRequest::Subscriptions {
        after: Some(paging.after.clone()).filter(|after| !after.is_empty()),
        limit: paging.rows(),
    };
    let found = subscriptions(&read.app, tenant, &client_id, request).await?;
    let key_of = |state: &ListedSubscription| state.filter.clone();
    let page = paging.page_before_more(found.subscriptions, found.more, key_of, |state| {
        ClientSubscription::new(state.filter, state.qos)
    });
    Ok(Json(page).into_response())
}

/// Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.
///
/// Its credential's policy decides. Retained messages are sent to it. Encode the filter: `sensors%2F%23` is `sensors/#`.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier"),
        ("filter" = String, Path, description = "The topic filter")),
    request_body = SubscriptionPut,
    responses((status = 204, description = "It is subscribed")))]
async fn put_subscription(
    read: Read,
    At(names): At<(String, String, String)>,
    body: Body<SubscriptionPut>,
) -> Result<StatusCode, ApiError> {
    let qos = body.value.qos;
    if qos > 2 {
        return Err(Violation::new("/qos", "invalid_value", "must be 0, 1 or 2").into());
    }
    change(&read, names, Some(qos)).await
}

/// Ends a subscription of a client, as if the device had asked for it. The client must be connected.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("client_id" = String, Path, description = "Its client identifier"),
        ("filter" = String, Path, description = "The topic filter")),
    responses((status = 204, description = "It is not subscribed any more")))]
async fn delete_subscription(
    read: Read,
    At(names): At<(String, String, String)>,
) -> Result<StatusCode, ApiError> {
    change(&read, names, None).await
}

/// Asks all nodes. The one with the connection knows all subscriptions, and the others the stored ones.
async fn subscriptions(
    app: &App,
    tenant: TenantId,
    client_id: &str,
    request: ClientRequest,
) -> Result<SubscriptionPage, ApiError> {
    let kind = NodeRequestKind::Client {
        client_id: client_id.to_owned(),
        request,
    };
    let read = |answer| match answer {
        NodeResponse::Subscriptions(page) => Some(Some(page)),
        NodeResponse::Absent => Some(None),
        NodeResponse::Clients(_)
        | NodeResponse::ConnectedCredentials { .. }
        | NodeResponse::Done
        | NodeResponse::Refused { .. }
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
    let collected = app.request_all_nodes(Some(tenant), kind, read).await?;
    let pages = collected.responses.into_iter().filter_map(|(_, page)| page);
    let best = pages.max_by_key(|page| page.is_connected);
    best.ok_or_else(|| unknown_client(client_id, collected.nodes_missing))
}

/// Has the node with the connection change a subscription. Without `qos`, it ends.
async fn change(
    read: &Read,
    (tenant, client_id, filter): (String, String, String),
    qos: Option<u8>,
) -> Result<StatusCode, ApiError> {
    let (tenant, audit) = begin_order(read, &tenant, &client_id).await?;
    if filter.len() > LISTED_FILTER_LEN_MAX {
        let detail = format!("the topic filter has over {LISTED_FILTER_LEN_MAX} bytes");
        return Err(ApiError::new(ErrorCode::SubscriptionRefused, detail));
    }
    let client = find_client(&read.app, tenant, &client_id).await?;
    let offline = || {
        let detail =
            "the client is offline; subscriptions can only be changed while it is connected";
        ApiError::new(ErrorCode::ClientOffline, detail)
    };
    let node = client.node.ok_or_else(offline)?;
    let (audit, request) = match qos {
        Some(qos) => (
            audit.after(&ClientSubscription::new(filter.clone(), qos)),
            ClientRequest::Subscribe { filter, qos },
        ),
        None => (
            audit.before(&json!({"filter": filter})),
            ClientRequest::Unsubscribe { filter },
        ),
    };
    read.record_sampled(Activity::Subscribe, tenant, audit)
        .await?;
    match read
        .app
        .request_for_client(tenant, node, (client_id, request))
        .await?
    {
        NodeResponse::Absent => Err(offline()),
        NodeResponse::Refused { reason } => {
            let detail = format!("the broker refused the request: {reason}");
            Err(ApiError::new(ErrorCode::SubscriptionRefused, detail))
        }
        NodeResponse::Done
        | NodeResponse::Clients(_)
        | NodeResponse::ConnectedCredentials { .. }
        | NodeResponse::Subscriptions(_)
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
        | NodeResponse::Unknown => Ok(StatusCode::NO_CONTENT),
    }
}
