//! `/v1/tenants/{tenant}/integrations`

pub(crate) mod actions;
pub(crate) mod dead_letters;
mod lookup;
mod put;
pub(crate) mod status;

use std::sync::{Arc, OnceLock};

use axum::http::StatusCode;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Integration, IntegrationPut, Page, WriteAccepted};
use tessera_domain::Scope;
use tessera_store::{IntegrationRow, TenantRow};
use utoipa_axum::router::OpenApiRouter;

use super::objects::{checked_name, name_schema};
use crate::error::ApiError;
use crate::input::extract::{At, BODY_LEN_MAX, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::integrations::opened::Opened;
use crate::integrations::target::CA_BYTES_MAX;
use crate::integrations::waiting::{self, Subscription};
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::templates::managed::refuse_copied_integration;

/// Bytes of the body of a PUT: an ordinary body, the CA certificates, and a quarter of these for the escapes of JSON.
pub(super) const PUT_LEN_MAX: usize = BODY_LEN_MAX + CA_BYTES_MAX + CA_BYTES_MAX / 4;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_integrations))
        .routes(routes!(
            get_integration,
            put_integration,
            delete_integration
        ));
    Resource::new(operations).with_path_part("integration", name_schema())
}

/// Lists the integrations of a tenant by name, each with its state.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/integrations", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Integration>, description = "A page")))]
async fn list_integrations(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::TenantsRead, &tenant).await?;
    let paging = Paging::new(&read.app, format!("integrations of {}", tenant.id), params)?;
    let rows = tx
        .integrations(tenant.id, &paging.after, paging.rows())
        .await?;
    let workers = tx.worker_ids().await?;
    tx.commit().await?;
    let name_of = |row: &IntegrationRow| row.definition.name.to_string();
    let page = paging.page(rows, name_of, |row| {
        let integration = Opened::new(&read.app, row);
        let mut shown = shown_to(&read, &tenant, &integration);
        shown.state = Some(integration.state(tenant.effective_status(), &workers).0);
        shown
    });
    Ok(Json(page).into_response())
}

/// Gets an integration, without its secrets.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/integrations/{integration}", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name")),
    responses((status = 200, body = Integration, description = "The integration")))]
async fn get_integration(
    read: Read,
    At((tenant, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let found = lookup::find(&read, Scope::TenantsRead, &tenant, &name).await?;
    Ok(with_etag(
        found.integration.row.revision,
        shown_to(&read, &found.tenant, &found.integration),
    ))
}

/// Creates an integration, or replaces its settings.
///
/// It needs the scopes `tenants:write` and `messages:read`, and for the direction `in` also `messages:write`. An integration
/// gets the messages that are published after it has subscribed. That needs no worker, and `wait=applied` waits up to eight
/// more seconds for it. 409 `integration_conflict`: the type of target, the direction, or the choice between one and
/// several consumers would change.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/integrations/{integration}", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = IntegrationPut,
    responses((status = 200, body = Integration, description = "Replaced"),
        (status = 201, body = Integration, description = "Created"),
        (status = 202, body = Integration, description = "Written; some node has not applied it, or it has not subscribed yet")))]
async fn put_integration(
    write: Write,
    At((tenant, name)): At<(String, String)>,
    Body { value, bytes }: Body<IntegrationPut, PUT_LEN_MAX>,
) -> Result<Response, ApiError> {
    let mut scopes = vec![Scope::TenantsWrite, Scope::MessagesRead];
    scopes.extend(value.target.is_inward().then_some(Scope::MessagesWrite));
    let (app, precondition, waits) = (Arc::clone(&write.app), write.precondition(), write.waits());
    let awaited = Arc::new(OnceLock::new());
    let shared = (Arc::clone(&app), Arc::clone(&awaited));
    let writing = write.in_tenant(&scopes, &tenant, &bytes, move |tx, tenant| {
        Box::pin(async move {
            let (app, awaited) = shared;
            let (id, audited) = put::put(
                &app,
                tx,
                &tenant,
                checked_name(&name)?,
                value,
                &precondition,
            )
            .await?;
            if waits {
                awaited.get_or_init(|| ((tenant.id, tenant.effective_status()), id));
            }
            Ok(audited)
        })
    });
    let mut response = writing.await?;
    if let Some((tenant, id)) = awaited.get().copied()
        && waiting::subscription(&app, tenant, id).await == Subscription::Missing
    {
        *response.status_mut() = StatusCode::ACCEPTED;
    }
    Ok(response)
}

/// Deletes an integration with its backlog and its dead letters.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/integrations/{integration}", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone"),
        (status = 202, body = WriteAccepted, description = "Gone; some node has not applied it yet")))]
async fn delete_integration(
    write: Write,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    lookup::change(write, &tenant, name, body, |_, tx, old| {
        Box::pin(async move {
            refuse_copied_integration(&old.row)?;
            let config = tx.delete_integration(&old.row).await?;
            Ok(Outcome::gone(config).audited(old.audit().before(&old.audited())))
        })
    })
    .await
}

fn shown_to(read: &Read, tenant: &TenantRow, integration: &Opened) -> Integration {
    if integration.is_withheld_from(&read.caller) {
        return integration.withheld();
    }
    match read
        .caller
        .require_in_tenant(tenant, Scope::TenantsWrite.into())
    {
        Ok(()) => integration.shown(),
        Err(_) => integration.redacted(),
    }
}
