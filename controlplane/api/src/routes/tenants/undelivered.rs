//! `/v1/tenants/{tenant}/undelivered`, and the deletion that is refused while messages wait.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ErrorCode, UndeliveredMessages};
use tessera_domain::Scope;
use tessera_tenancy::{NodeRequestKind, NodeResponse, TenantId};
use utoipa_axum::router::OpenApiRouter;

use crate::access::visible::open_tenant_uncounted;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::At;
use crate::request::read::Read;
use crate::request::write::{Wait, Write};
use crate::routing::handler::routes;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(count_undelivered_messages))
}

/// The parameters of a deletion.
#[derive(Debug, Clone, Copy, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct DeletionParams {
    /// `applied` waits up to five seconds until every live node has applied the write; 202 if one
    /// has not.
    #[param(value_type = Option<String>, inline)]
    wait: Option<Wait>,
    /// Refuses with 409 `not_drained` while the tenant has undelivered messages, and with 503 `nodes_unavailable` while they
    /// cannot be counted. Suspend the tenant first, so that none arrives between the count and the deletion.
    if_drained: Option<bool>,
}

/// A request to delete a tenant.
pub(super) struct Deletion {
    pub(super) write: Write,
    if_drained: bool,
}

impl FromRequestParts<Arc<App>> for Deletion {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let read = Write::read(parts, app, |params: &DeletionParams| params.wait);
        let (write, params) = read.await?;
        let if_drained = params.if_drained == Some(true);
        Ok(Self { write, if_drained })
    }
}

/// What is known of a tenant's messages before its deletion begins: no transaction waits for a node.
pub(super) enum Drain {
    /// The caller has set no condition.
    NotRequired,
    /// The count of the tenant that had the name then.
    Counted(TenantId, Result<UndeliveredMessages, ApiError>),
    /// The tenant was not found. The write refuses it too, or repeats the response of an earlier request.
    NotCounted,
}

impl Deletion {
    pub(super) async fn count(&mut self, name: &str) -> Drain {
        if !self.if_drained {
            return Drain::NotRequired;
        }
        let (app, caller) = (&self.write.app, &self.write.caller);
        let opening = open_tenant_uncounted(app, caller, Scope::TenantsDelete.into(), name);
        let Ok(Ok((tx, tenant))) = tokio::time::timeout(app.database_limit, opening).await else {
            return Drain::NotCounted;
        };
        drop(tx);
        let counted = undelivered(app, tenant.id).await;
        self.write.renew_deadline();
        Drain::Counted(tenant.id, counted)
    }
}

impl Drain {
    /// Refuses the deletion of this tenant if its condition does not hold.
    pub(super) fn check(self, tenant: TenantId) -> Result<(), ApiError> {
        let messages = match self {
            Self::NotRequired => 0,
            Self::Counted(id, counted) if id == tenant => counted?.messages,
            Self::Counted(..) | Self::NotCounted => return Err(not_counted()),
        };
        let detail = match messages {
            0 => return Ok(()),
            1 => "the tenant has 1 undelivered message".to_owned(),
            several => format!("the tenant has {several} undelivered messages"),
        };
        let detail = format!("{detail} in queues, backlogs or dead letters; nothing was deleted");
        Err(ApiError::new(ErrorCode::NotDrained, detail))
    }
}

/// Counts the messages that a deletion of the tenant would discard.
///
/// A node is asked, and the count includes all that was acknowledged before the request. 503 `nodes_unavailable`: none has
/// responded.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/undelivered", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = UndeliveredMessages, description = "The count")))]
async fn count_undelivered_messages(
    read: Read,
    At(name): At<String>,
) -> Result<Response, ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::QuotasRead, &name).await?;
    tx.commit().await?;
    Ok(Json(undelivered(&read.app, tenant.id).await?).into_response())
}

async fn undelivered(app: &App, tenant: TenantId) -> Result<UndeliveredMessages, ApiError> {
    let response = app.request_serving_node(tenant, NodeRequestKind::Undelivered);
    let Ok(NodeResponse::Undelivered { messages, bytes }) = response.await else {
        return Err(not_counted());
    };
    let mut counted = UndeliveredMessages::default();
    (counted.messages, counted.bytes) = (messages, bytes);
    Ok(counted)
}

fn not_counted() -> ApiError {
    let detail = "the tenant's undelivered messages cannot be counted, because the broker did not respond or is not upgraded yet";
    ApiError::new(ErrorCode::NodesUnavailable, detail)
}
