//! `/v1/platform/cluster`, and the placement of a tenant: only the nodes know them. Any member carries out a request.

use axum::http::StatusCode;
use axum::response::Json;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tessera_api_types::{
    Cluster, ClusterLevelPut, ErrorCode, MemberStatePut, RangeLeaderPut, TenantPlacement,
};
use tessera_domain::Scope;
use tessera_tenancy::{ClusterRequest, NodeId, NodeRequestKind, NodeResponse};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_cluster))
        .routes(routes!(get_tenant_placement))
        .routes(routes!(put_member_state))
        .routes(routes!(put_range_leader))
        .routes(routes!(put_cluster_level))
        .routes(routes!(replace_cluster_key));
    Resource::new(operations)
        .with_path_part("node", text_schema("[0-9]+", 20, "1234567890"))
        .with_path_part("range", text_schema("[0-9a-f]{16}", 16, "0200000000000001"))
}

/// Gets the members of the cluster and its key ranges, with leaders, lag and disks.
///
/// This also shows how far an order is. 404 if the node of this installation is alone.
#[utoipa::path(get, path = "/v1/platform/cluster", tag = "cluster",
    responses((status = 200, body = Cluster, description = "The cluster")))]
async fn get_cluster(read: Read) -> Result<Json<Cluster>, ApiError> {
    read.caller.require_platform(Scope::PlatformRead)?;
    ask_cluster(&read.app, ClusterRequest::Status).await
}

/// Gets the nodes and ranges that have a tenant, and its load on each node.
///
/// It takes a second, in which the nodes count the tenant's messages. 404 if the node of this installation is alone.
#[utoipa::path(get, path = "/v1/platform/tenants/{tenant}/placement", tag = "cluster",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = TenantPlacement, description = "Where it is")))]
async fn get_tenant_placement(
    read: Read,
    At(tenant): At<String>,
) -> Result<Json<TenantPlacement>, ApiError> {
    read.caller.require_platform(Scope::PlatformRead)?;
    let (tx, tenant) = read.begin_tenant(Scope::PlatformRead, &tenant).await?;
    tx.commit().await?;
    ask_cluster(&read.app, ClusterRequest::Placement { tenant: tenant.id }).await
}

async fn ask_cluster<T: DeserializeOwned>(
    app: &App,
    request: ClusterRequest,
) -> Result<Json<T>, ApiError> {
    let answer = request_member(app, find_member(app).await?, request).await?;
    serde_json::from_value(answer).map(Json).map_err(|error| {
        ApiError::new(
            ErrorCode::NodesUnavailable,
            format!("the answer of a node cannot be read: {error}"),
        )
    })
}

/// Lets a node leave the cluster, takes that back, or removes a node that is gone for ever.
///
/// `leaving` is refused if too few nodes would be left, and can be taken back with `active` for 10 seconds. `removed` is
/// refused while the node answers.
#[utoipa::path(put, path = "/v1/platform/cluster/members/{node}/state", tag = "cluster",
    params(("node" = String, Path, description = "Its id")), request_body = MemberStatePut,
    responses((status = 204, description = "The cluster has begun to move its data")))]
async fn put_member_state(
    read: Read,
    At(node): At<String>,
    body: Body<MemberStatePut>,
) -> Result<StatusCode, ApiError> {
    let request = node_named(&node).map(|node| body.value.state.order_for(node));
    let audit = Audit::of("cluster/members", &node).after(&body.value);
    carry_out(&read, request, audit).await
}

/// Lets another voter lead a range. It stays the leader while it runs and its disk is well.
#[utoipa::path(put, path = "/v1/platform/cluster/ranges/{range}/leader", tag = "cluster",
    params(("range" = String, Path, description = "Its id")), request_body = RangeLeaderPut,
    responses((status = 204, description = "The node leads it")))]
async fn put_range_leader(
    read: Read,
    At(range): At<String>,
    body: Body<RangeLeaderPut>,
) -> Result<StatusCode, ApiError> {
    let audit = Audit::of("cluster/ranges", &range).after(&body.value);
    let range =
        u64::from_str_radix(&range, 16).map_err(|_no_id| ApiError::no_such("range", &range));
    let request = range.and_then(|range| {
        Ok(ClusterRequest::MoveLeader {
            range,
            node: node_named(&body.value.node)?,
        })
    });
    carry_out(&read, request, audit).await
}

/// Raises the level of the cluster. Versions that do not know this level cannot be started any more.
#[utoipa::path(put, path = "/v1/platform/cluster/level", tag = "cluster", request_body = ClusterLevelPut,
    responses((status = 204, description = "The cluster has this level")))]
async fn put_cluster_level(
    read: Read,
    body: Body<ClusterLevelPut>,
) -> Result<StatusCode, ApiError> {
    let request = ClusterRequest::RaiseLevel {
        level: body.value.level,
    };
    let audit = Audit::named("cluster/level").after(&body.value);
    carry_out(&read, Ok(request), audit).await
}

/// Discards the key with which nodes prove that they belong to the cluster, and all join tokens.
///
/// The members agree on a new key first, so devices notice nothing. All members must answer, except dispensable ones, which are removed.
#[utoipa::path(delete, path = "/v1/platform/cluster/key", tag = "cluster",
    responses((status = 204, description = "No member accepts the old key any more")))]
async fn replace_cluster_key(read: Read) -> Result<StatusCode, ApiError> {
    carry_out(
        &read,
        Ok(ClusterRequest::RotateKey),
        Audit::named("cluster/key"),
    )
    .await
}

fn node_named(id: &str) -> Result<NodeId, ApiError> {
    id.parse()
        .map(NodeId)
        .map_err(|_no_id| ApiError::no_such("node", id))
}

/// A caller that may send no requests to the cluster does not learn what is wrong with one.
async fn carry_out(
    read: &Read,
    request: Result<ClusterRequest, ApiError>,
    audit: Audit,
) -> Result<StatusCode, ApiError> {
    read.caller.require_platform(Scope::TenantsManage)?;
    let (request, member) = (request?, find_member(&read.app).await?);
    read.record_order(audit).await?;
    request_member(&read.app, member, request).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The member that answers first.
async fn find_member(app: &App) -> Result<NodeId, ApiError> {
    let greet = NodeRequestKind::Cluster {
        request: ClusterRequest::Greet,
    };
    let mut greeted = app
        .request_all_nodes(None, greet, Some)
        .await?
        .responses
        .into_iter();
    let member = greeted.find(|(_, answer)| matches!(answer, NodeResponse::Cluster { .. }));
    member.map(|(node, _)| node).ok_or_else(alone)
}

fn alone() -> ApiError {
    let detail = "no node belongs to a cluster: start one with --cluster-listen";
    ApiError::new(ErrorCode::NotFound, detail)
}

async fn request_member(
    app: &App,
    node: NodeId,
    request: ClusterRequest,
) -> Result<Value, ApiError> {
    match app
        .request_node(None, node, NodeRequestKind::Cluster { request })
        .await?
    {
        NodeResponse::Cluster { status } => Ok(status),
        NodeResponse::Refused { reason } => Err(ApiError::new(ErrorCode::ClusterRefuses, reason)),
        NodeResponse::Absent
        | NodeResponse::Clients(_)
        | NodeResponse::ConnectedCredentials { .. }
        | NodeResponse::Subscriptions(_)
        | NodeResponse::Done
        | NodeResponse::Events { .. }
        | NodeResponse::Stored { .. }
        | NodeResponse::Backlog(_)
        | NodeResponse::Backlogs { .. }
        | NodeResponse::Undelivered { .. }
        | NodeResponse::Backup { .. }
        | NodeResponse::Published { .. }
        | NodeResponse::Unavailable
        | NodeResponse::Diagnosis { .. }
        | NodeResponse::Unknown => Err(alone()),
    }
}
