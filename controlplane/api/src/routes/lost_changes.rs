//! `/internal/v1/lost-changes`: a node gives a restored database back what it has lost. Not part of the API document.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Json, Router};
use serde_json::json;
use tessera_store::{TenantRow, Tx, View};
use tessera_tenancy::lost_changes::{LostChange, LostChangesRequest};
use tessera_tenancy::{ChangeBody, TenantId};

use super::operations;
use super::tenants::expected_nodes;
use crate::app::App;
use crate::error::ApiError;
use crate::request::audit::{Audit, Auditor};
use crate::restoring::{cancel_conversion, commit};
use crate::routing::node_channel::read_from_node;

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new().route("/internal/v1/lost-changes", post(take_request))
}

async fn take_request(State(app): State<Arc<App>>, request: Request) -> Result<Response, ApiError> {
    match read_from_node(&app, request, LostChangesRequest::BYTES_MAX).await? {
        LostChangesRequest::History(after) => {
            Ok(Json(app.store.history_after(after).await?).into_response())
        }
        LostChangesRequest::Compare(writes) if writes.len() <= LostChangesRequest::WRITES_MAX => {
            Ok(Json(app.store.lost_writes(writes).await?).into_response())
        }
        LostChangesRequest::Repeat(changes) if changes.len() <= LostChangesRequest::CHANGES_MAX => {
            for of_tenant in changes.chunk_by(|one, next| one.tenant == next.tenant) {
                if let Some(first) = of_tenant.first() {
                    Box::pin(repeat(&app, first.tenant, of_tenant)).await?;
                }
            }
            Ok(Json(json!([])).into_response())
        }
        LostChangesRequest::Compare(_) | LostChangesRequest::Repeat(_) => {
            Err(ApiError::malformed(format!(
                "a request takes at most {} writes or {} changes",
                LostChangesRequest::WRITES_MAX,
                LostChangesRequest::CHANGES_MAX
            )))
        }
    }
}

async fn repeat(app: &App, id: TenantId, changes: &[LostChange]) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let tenant = tx.lock_tenant(id).await?;
    let is_deleted = changes
        .iter()
        .any(|one| one.body == ChangeBody::TenantRemoved);
    let mut repeated = Vec::new();
    if let Some(tenant) = tenant.as_ref().filter(|_| is_deleted) {
        delete_again(app, &mut tx, tenant).await?;
        repeated.push(in_words(&ChangeBody::TenantRemoved));
    } else {
        for change in changes {
            if tx.repeat_lost_change(tenant.as_ref(), change).await? {
                repeated.push(in_words(&change.body));
            }
        }
    }
    if !repeated.is_empty() {
        let audit = Audit::named("config-revisions").after(&json!({ "changes": repeated }));
        let audit = tenant.iter().fold(audit, Audit::in_tenant);
        Auditor::system("repeat_lost_changes")
            .record(&mut tx, audit)
            .await?;
    }
    commit(app, tx).await
}

async fn delete_again(app: &App, tx: &mut Tx, tenant: &TenantRow) -> Result<(), ApiError> {
    let (operation, _location) = operations::begin()?;
    tx.set_view(View::Tenant(tenant.id)).await?;
    cancel_conversion(tx, tenant.id).await?;
    tx.delete_tenant(tenant.id, operation, &expected_nodes(app))
        .await?;
    if let Some(organization) = tenant.organization {
        tx.pass_budgets_on(tenant.id, organization).await?;
    }
    Ok(())
}

/// Without its secrets.
fn in_words(body: &ChangeBody) -> String {
    match body {
        ChangeBody::Tenant(_) => "suspended the tenant".to_owned(),
        ChangeBody::TenantRemoved => "deleted the tenant".to_owned(),
        ChangeBody::Credential { record, .. } => format!("set the credential {}", record.username),
        ChangeBody::CredentialRemoved { id, .. } => {
            format!("deleted the credential, integration or API key {id}")
        }
        ChangeBody::Object { object, .. } => format!(
            "set the {} {}",
            object.object_type().as_str(),
            object.name()
        ),
        ChangeBody::ObjectRemoved { id } => format!("deleted the object {id}"),
    }
}
