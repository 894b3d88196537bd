//! `/v1/tenants/{tenant}/policies/{policy}/preview`

use axum::http::request::Parts;
use axum::response::Json;
use tessera_api_types::{AffectedConnection, PolicyPreview, PolicyPut, SharedPolicy};
use tessera_domain::{Scope, policy};
use tessera_store::TenantRow;
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse, Preview, PreviewExample};
use tessera_tenancy::{ObjectId, Statement};
use tokio::time::timeout_at;
use utoipa_axum::router::OpenApiRouter;

use super::objects::found;
use crate::admission::fair_permits::Holder;
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::nodes::node_requests::{CollectedResponses, ONE_NODE_LIMIT};
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::time_limits::database_deadline;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(preview_policy)))
}

/// Tells what other statements of a shared policy would do to connected devices and to queued messages.
///
/// Nothing is changed. Each connection that uses the policy judges its subscriptions and the topic to which it published
/// last. The queues of all sessions are judged, but no wills. A tenant has one preview at a time; another one gets 429.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/policies/{policy}/preview", tag = "diagnosis",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("policy" = String, Path, description = "Its name")),
    request_body = PolicyPut,
    responses((status = 200, body = PolicyPreview, description = "What would happen")))]
async fn preview_policy(
    read: Read,
    At((tenant, name)): At<(String, String)>,
    parts: Parts,
    body: Body<PolicyPut>,
) -> Result<Json<PolicyPreview>, ApiError> {
    idempotency_key(&parts)?;
    let finding = timeout_at(
        database_deadline(&parts),
        find_policy(&read, &tenant, &name),
    );
    let (tenant, policy) = finding
        .await
        .unwrap_or_else(|_| Err(ApiError::unavailable()))?;
    let statements = body.value.statements.into_iter().map(Statement::from);
    let statements = policy::check_statements("/statements", statements.collect())?;
    let (permit, app) = (
        read.app.previews.try_acquire(Holder::from(&tenant))?,
        read.app.clone(),
    );
    // A caller that hangs up does not end the work of the nodes, so it must not free the permit.
    let previewing = read.app.tasks.spawn(async move {
        let _permit = permit;
        let request = (
            DiagnosisRequest::Preview { policy, statements },
            ONE_NODE_LIMIT,
        );
        app.request_diagnosis(tenant.id, request, preview_of).await
    });
    let collected = previewing.await.map_err(|_| ApiError::internal())??;
    Ok(Json(shape(collected)))
}

async fn find_policy(
    read: &Read,
    tenant: &str,
    name: &str,
) -> Result<(TenantRow, ObjectId), ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::CredentialsRead, tenant).await?;
    let policy = found::<SharedPolicy>(&mut tx, tenant.id, name).await?;
    tx.commit().await?;
    Ok((tenant, policy.id))
}

fn preview_of(response: DiagnosisResponse) -> Option<Preview> {
    let DiagnosisResponse::Preview(preview) = response else {
        return None;
    };
    Some(preview)
}

fn shape(collected: CollectedResponses<Preview>) -> PolicyPreview {
    let mut all = Preview::default();
    for (_, of_node) in collected.responses {
        all.merge(of_node);
    }
    let mut shown = PolicyPreview::default();
    shown.examined = all.examined;
    shown.disconnected = all.disconnected;
    shown.refused = all.refused;
    shown.filtered = all.filtered;
    shown.not_examined = all.not_examined;
    shown.queued_denied = all.queues.denied;
    shown.queued_incomplete = !all.queues.is_complete;
    shown.nodes_missing = collected.nodes_missing;
    shown.examples = all.examples.into_iter().map(shape_example).collect();
    shown
}

fn shape_example(example: PreviewExample) -> AffectedConnection {
    let (effect, action) = (example.effect.as_str().to_owned(), example.action.into());
    let mut shown = AffectedConnection::new(example.client_id, example.username, effect, action);
    shown.topic = example.topic;
    shown
}
