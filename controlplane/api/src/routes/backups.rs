//! `/internal/v1/backups`: the steps of `tessera backup`, `tessera restore` and `tessera tenant spread`, for administrators of
//! the platform. They are not part of the API document: only these commands can put them together.

mod clusters;
mod conversion;
mod forwarding;
mod queues;
mod restore;
mod small;
mod trial;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::response::{IntoResponse, Json, Response};
use axum::routing::post;
use serde::Serialize;
use tessera_api_types::ErrorCode;
use tessera_domain::Scope;
use tessera_domain::backup::{CredentialsAfter, SavedTenant};
use tessera_domain::backup_call::BackupCall;
use tessera_store::{TenantRef, View};
use tessera_tenancy::backup::{BackupRequest, CHUNK_BYTES_MAX};
use tessera_tenancy::{NodeId, TenantId};

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::read_body;
use crate::request::audit::{Audit, Auditor};
use crate::request::read::Read;
use crate::restoring::refuse_while_restoring;
use crate::routing::edge::BACKUPS_PATH;

use forwarding::{forward, nodes};

/// Longest call, in bytes: a tenant with as many objects and API keys as it may have.
const CALL_LEN_MAX: usize = 8 << 20;
/// How long a call may take: longer than a node has for a request.
const CALL_LIMIT: Duration = Duration::from_secs(15);

pub(crate) fn router() -> Router<Arc<App>> {
    Router::new().route(BACKUPS_PATH, post(take_call))
}

async fn take_call(read: Read, request: Request) -> Result<Response, ApiError> {
    read.caller.require_platform(Scope::TenantsManage)?;
    let bytes = read_body(request, CALL_LEN_MAX).await?;
    let call = serde_json::from_slice(&bytes).map_err(|error| {
        let detail = format!("this version of the control plane cannot read the call: {error}");
        ApiError::new(ErrorCode::MalformedJson, crate::quote::shortened(&detail))
    })?;
    let auditor = Auditor::of(&read.caller);
    let limit = CALL_LIMIT.max(read.app.database_limit);
    let answer = tokio::time::timeout(limit, answer(&read.app, &auditor, call)).await;
    answer.unwrap_or_else(|_| Err(ApiError::unavailable()))
}

async fn answer(app: &App, auditor: &Auditor, call: BackupCall) -> Result<Response, ApiError> {
    Ok(match call {
        BackupCall::Clusters => json(clusters::read(app).await?),
        BackupCall::AcceptCluster(order) => {
            clusters::accept(app, auditor, order).await.map(json)?
        }
        BackupCall::Nodes(tenant) => json(nodes(app, tenant).await?),
        BackupCall::Forward(tenant, node, request) => {
            check_request(app, tenant, node, &request).await?;
            if let BackupRequest::Export { backup }
            | BackupRequest::ExportForConversion { backup } = request
            {
                let audit = Audit::of("backups", backup);
                record(app, auditor.for_operation("back_up_data"), tenant, audit).await?;
            }
            json(forward(app, tenant, node, request).await?)
        }
        BackupCall::ReadTenant(tenant) => json(read_tenant(app, tenant).await?),
        BackupCall::ReadCredentials(tenant, after) => {
            // A backup of the configuration begins with this page.
            if after == CredentialsAfter::Live(None) {
                let audit = Audit::named("backups");
                record(
                    app,
                    auditor.for_operation("back_up_configuration"),
                    tenant,
                    audit,
                )
                .await?;
            }
            json(app.store.saved_credentials(tenant, &after).await?)
        }
        BackupCall::SaveSmall(backup, node, tenants) => {
            json(small::save(app, auditor, (backup, node), &tenants).await?)
        }
        BackupCall::RestoreSmall(wanted) => json(small::restore(app, auditor, &wanted).await?),
        BackupCall::Taken { oldest_ms } => app.store.note_backup(oldest_ms).await.map(json)?,
        BackupCall::Plan(wanted) => json(restore::plan(app, &wanted).await?),
        BackupCall::Begin(wanted, node) => json(restore::begin(app, auditor, &wanted, node).await?),
        BackupCall::Clear(attempt) => json(restore::clear(app, attempt).await?),
        BackupCall::SetTenant(attempt, saved) => {
            restore::set_tenant(app, attempt, *saved).await.map(json)?
        }
        BackupCall::AddCredentials(attempt, page) => restore::add_credentials(app, attempt, &page)
            .await
            .map(json)?,
        BackupCall::Finish(attempt) => restore::finish(app, auditor, attempt).await.map(json)?,
        BackupCall::EmptyQueues(attempt, node, from) => {
            restore::check_load(app, attempt.tenant, node, attempt.id).await?;
            json(queues::empty_some(app, (attempt.tenant, node), from).await?)
        }
        BackupCall::End(backup, scope) => {
            restore::end(app, auditor, backup, scope).await.map(json)?
        }
        BackupCall::Try(tenant) => json(trial::run(app, tenant).await?),
        BackupCall::BeginConversion(tenant) => json(conversion::begin(app, auditor, tenant).await?),
        BackupCall::Switch(wanted) => conversion::switch(app, wanted).await.map(json)?,
        BackupCall::MoveCredentials(tenant) => {
            json(conversion::move_credentials(app, auditor, tenant).await?)
        }
    })
}

/// Writes an entry before anything of the tenant is read. A node may also have data of a tenant that the database lacks.
async fn record(
    app: &App,
    auditor: Auditor,
    tenant: TenantId,
    audit: Audit,
) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let audit = match tx.tenant(&TenantRef::Id(tenant)).await? {
        Some(row) => audit.in_tenant(&row),
        None => Audit::of("unknown-tenants", tenant),
    };
    auditor.record(&mut tx, audit).await?;
    Ok(tx.commit().await?)
}

async fn check_request(
    app: &App,
    tenant: TenantId,
    node: NodeId,
    request: &BackupRequest,
) -> Result<(), ApiError> {
    match request {
        BackupRequest::Load { attempt, .. } => {
            restore::check_load(app, tenant, node, *attempt).await
        }
        BackupRequest::LoadNew { .. } => conversion::check_load(app, tenant).await,
        BackupRequest::Export { .. } | BackupRequest::ExportForConversion { .. } => {
            clusters::refuse_until_restored(app).await?;
            expect_whole(app, tenant).await
        }
        BackupRequest::Write { base64, .. } if base64.len() > CHUNK_BYTES_MAX.div_ceil(3) * 4 => {
            let detail = format!("a node takes at most {CHUNK_BYTES_MAX} bytes at once");
            Err(ApiError::new(ErrorCode::BodyTooLarge, detail))
        }
        BackupRequest::ExportSmall
        | BackupRequest::CheckSmall { .. }
        | BackupRequest::LoadSmall { .. } => {
            let detail = "only the control plane sends requests about small tenants";
            Err(ApiError::new(ErrorCode::ValidationFailed, detail))
        }
        BackupRequest::Describe
        | BackupRequest::Quiesce
        | BackupRequest::Read { .. }
        | BackupRequest::Write { .. }
        | BackupRequest::Check { .. }
        | BackupRequest::Remove { .. } => Ok(()),
    }
}

async fn read_tenant(app: &App, tenant: TenantId) -> Result<Option<SavedTenant>, ApiError> {
    let saved = app.store.saved_tenant(tenant).await?;
    expect_whole(app, tenant).await?;
    Ok(saved)
}

/// A backup of a tenant that is half restored would be of no use.
async fn expect_whole(app: &App, tenant: TenantId) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Tenant(tenant)).await?;
    refuse_while_restoring(&mut tx, tenant).await?;
    Ok(tx.commit().await?)
}

fn json(answer: impl Serialize) -> Response {
    Json(answer).into_response()
}
