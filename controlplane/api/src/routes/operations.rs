//! `/v1/operations/{operation}`: work that goes on after its request was answered.

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Operation, OperationKind, OperationNode, OperationState};
use tessera_domain::{Reach, Scope};
use tessera_store::{DeletionRow, ErasureRow, View};
use tessera_tenancy::OperationId;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::At;
use crate::random::{NoRandomness, random_bytes};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, id_schema};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new().routes(routes!(get_operation));
    let id = OperationId::from_bytes([1; 16]).to_string();
    Resource::new(operations).with_path_part("operation", id_schema(OperationId::PREFIX, &id))
}

/// A new operation, and its path.
pub(crate) fn begin() -> Result<(OperationId, String), NoRandomness> {
    let operation = OperationId::from_bytes(random_bytes()?);
    Ok((operation, format!("/v1/operations/{operation}")))
}

/// Tells how far an operation is.
///
/// Its path is the `Location` of the answer that started it. Deleting a tenant is finished when neither the
/// database nor any node has data of it. It does not wait for a node that has left its cluster or was removed.
/// Only the platform is told about each node.
#[utoipa::path(get, path = "/v1/operations/{operation}", tag = "operations",
    params(("operation" = String, Path, description = "Its id")),
    responses((status = 200, body = Operation, description = "The operation")))]
async fn get_operation(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let mut tx = match read.caller.reach {
        Reach::Organizations(_) => read.begin_visible(Scope::TenantsRead).await?,
        Reach::Platform { .. } | Reach::Tenant(..) => read.begin(Scope::PlatformRead).await?,
    };
    let no_such = || read.caller.does_not_see("operation", &name);
    let id = name.parse().map_err(|_| no_such())?;
    let is_customer = !read.caller.reach.is_platform();
    if is_customer {
        tx.deletion(id).await?.ok_or_else(no_such)?;
        // Whether it is finished depends on the nodes, which only the platform sees.
        tx.set_view(View::Platform).await?;
    }
    let mut deletion = tx.deletion(id).await?.ok_or_else(no_such)?;
    let gone = tx.gone_nodes().await?;
    // A node that has been forgotten is no longer among those that are gone.
    let known = read.app.hub.all_nodes();
    let is_awaited = |node| !gone.contains(&node) && known.iter().any(|view| view.node == node);
    deletion
        .nodes
        .retain(|row| row.finished_at.is_some() || is_awaited(row.node));
    tx.commit().await?;
    let mut operation = shape(deletion);
    if is_customer {
        operation.nodes.clear();
    }
    Ok(Json(operation).into_response())
}

fn shape(row: DeletionRow) -> Operation {
    let finished_at = row.purged_at.and_then(|purged_at| {
        let mut nodes = row.nodes.iter();
        nodes.try_fold(purged_at, |last, node| Some(last.max(node.finished_at?)))
    });
    Operation {
        id: row.operation,
        kind: OperationKind::DeleteTenant,
        tenant: row.tenant,
        state: state_of(finished_at.is_some()),
        created_at: row.deleted_at,
        finished_at,
        nodes: row.nodes.into_iter().map(node).collect(),
    }
}

fn node(row: ErasureRow) -> OperationNode {
    OperationNode {
        id: row.node.to_string(),
        state: state_of(row.finished_at.is_some()),
        rows_removed: row.rows_removed,
        updated_at: row.updated_at,
        finished_at: row.finished_at,
    }
}

const fn state_of(finished: bool) -> OperationState {
    if finished {
        OperationState::Finished
    } else {
        OperationState::Running
    }
}
