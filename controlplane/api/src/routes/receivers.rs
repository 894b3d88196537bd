//! `/v1/tenants/{tenant}/receivers`

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Receiver, Receivers};
use tessera_domain::Scope;
use tessera_domain::stored::{AllReceivers, check_topic};
use tessera_tenancy::stored::{self, StoredRequest, StoredResponse};
use tessera_tenancy::{NodeRequestKind, NodeResponse};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::nodes::stored::{check_parameter, no_response};
use crate::request::read::Read;
use crate::routes::clients::find_tenant;
use crate::routes::retained::TopicParams;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(get_receivers)))
}

/// Tells which clients have a subscription that matches a topic, connected or not.
///
/// It counts all of them, and names the first 100. Nothing is published, and policies are not considered.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/receivers", tag = "clients",
    params(("tenant" = String, Path, description = "Its id or slug"), TopicParams),
    responses((status = 200, body = Receivers, description = "The receivers")))]
async fn get_receivers(
    read: Read,
    At(tenant): At<String>,
    Params(TopicParams { topic }): Params<TopicParams>,
) -> Result<Response, ApiError> {
    let tenant = find_tenant(&read, Scope::CredentialsRead, &tenant).await?;
    check_parameter("topic", check_topic(&topic))?;
    let request = StoredRequest::Receivers {
        topic,
        client_id: None,
    };
    // A node that does not serve the tenant has no receivers, and is not missing.
    let of_node = |response: NodeResponse| {
        if let NodeResponse::Stored {
            response: StoredResponse::Receivers(receivers),
        } = response
        {
            return Some(Some(receivers));
        }
        (response == NodeResponse::Absent).then_some(None)
    };
    let kind = NodeRequestKind::Stored { request };
    let collected = read
        .app
        .request_all_nodes(Some(tenant), kind, of_node)
        .await?;
    let serving: Vec<_> = collected
        .responses
        .into_iter()
        .filter_map(|(_, found)| found)
        .collect();
    if serving.is_empty() {
        return Err(no_response());
    }
    let receivers = shape(AllReceivers::of_nodes(serving), collected.nodes_missing);
    Ok(Json(receivers).into_response())
}

fn shape(all: AllReceivers, nodes_missing: u32) -> Receivers {
    let mut shown = Receivers::default();
    (shown.online, shown.offline) = (all.clients.online, all.clients.offline);
    shown.clients = shown.online + shown.offline;
    shown.groups = all.groups;
    shown.complete = all.is_complete;
    shown.nodes_missing = nodes_missing;
    shown.data = all.clients.first.into_iter().map(shape_receiver).collect();
    shown
}

fn shape_receiver(receiver: stored::Receiver) -> Receiver {
    let mut shown = Receiver::default();
    shown.client_id = receiver.client_id;
    shown.online = receiver.online;
    shown.qos = receiver.qos;
    shown.direct = receiver.direct;
    shown.groups = receiver.groups;
    shown
}
