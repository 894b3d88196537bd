//! Tests the target of a template's integration, and rotates a template's signing secrets.

use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::Response;
use tessera_api_types::{IntegrationTest, Template};
use tessera_domain::Scope;
use tessera_domain::object::OVERLAP_SECONDS_DEFAULT;
use tessera_store::{TemplateRow, View};
use tessera_tenancy::{ObjectType, encode_hex};
use utoipa_axum::router::OpenApiRouter;

use super::lookup;
use crate::admission::fair_permits::Holder;
use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::integrations::opened::Opened;
use crate::integrations::quotes::Quotes;
use crate::integrations::waiting::{require_workers, test_target};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routes::objects::webhook_secret::{RotateParams, Rotation};
use crate::routing::handler::routes;
use crate::templates::forced::Backlogs;
use crate::tenants::logins::rotated_secret;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(test_template_integration))
        .routes(routes!(rotate_template_integration))
        .routes(routes!(rotate_template_event_webhook))
}

/// Tests the target of a template's integration, without delivering a message.
///
/// It needs no tenant. The status is 200 also if the test has failed: see `ok`. 429: too many tests are running.
/// 503 `no_worker`: no worker is running.
#[utoipa::path(post, path = "/v1/organizations/{organization}/templates/{template}/integrations/{integration}/test",
    tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name"), ("integration" = String, Path, description = "Its name")),
    responses((status = 200, body = IntegrationTest, description = "The result")))]
async fn test_template_integration(
    read: Read,
    parts: Parts,
    At((organization, template, name)): At<(String, String, String)>,
    _: NoBody,
) -> Result<Response, ApiError> {
    idempotency_key(&parts)?;
    let (mut tx, row) = lookup::begin(&read, Scope::TenantsWrite, &organization, &template).await?;
    // The view of an organization has no workers.
    tx.set_view(View::Tenant(TemplateRow::stand_in(row.id)))
        .await?;
    let (workers, config) = (tx.worker_ids().await?, tx.config_revision().await?);
    tx.commit().await?;
    let integration = open_integration(&read.app, &row, &name)?;
    require_workers(&workers)?;
    let holder = Holder::Organization(row.organization);
    let permit = read.app.integration_tests.try_acquire(holder)?;
    let audit = Audit::of("templates", format!("{template}/integrations/{name}"));
    read.record_order(audit.in_organization(row.organization))
        .await?;
    if let Some(permits) = parts.extensions.get::<RequestPermits>() {
        permits.release();
    }
    // A caller that hangs up does not end the test on the worker, so it must not free the permit.
    let app = Arc::clone(&read.app);
    let testing = read.app.tasks.spawn(async move {
        let _permit = permit;
        test_target(&app, &integration).await
    });
    let outcome = testing.await.map_err(|_| ApiError::internal())??;
    let quotes = Quotes::in_organization(&read.caller, row.organization);
    Ok(Outcome::shown(&quotes.test(&outcome), config).into_answer(None))
}

/// Gives a template's HTTP integration a new signing secret, which is shown here only.
///
/// Copies sign with the former secret alone until the change has reached them. So let the receiver accept both until the
/// template's status has no pending or failed tenant. 409 `integration_conflict`: it has another type of target.
#[utoipa::path(post, path = "/v1/organizations/{organization}/templates/{template}/integrations/{integration}/rotate",
    tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name"), ("integration" = String, Path, description = "Its name"),
        RotateParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = Template, description = "Rotated")))]
async fn rotate_template_integration(
    rotation: Rotation,
    At((organization, template, name)): At<(String, String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let overlap = rotation.overlap_seconds.unwrap_or(OVERLAP_SECONDS_DEFAULT);
    let write = rotation.write;
    lookup::change(
        write,
        &organization,
        template,
        body,
        move |saving, tx, row| {
            Box::pin(async move {
                saving.require_scopes(row.organization, &row.contents)?;
                let old = open_integration(&saving.app, &row, &name)?;
                let secrets = old.with_new_signing_secret(overlap)?;
                let sealed = secrets.at_rest(&saving.app, old.row.tenant, old.row.id)?;
                let mut contents = row.contents.clone();
                if let Some(entry) = contents.integrations.get_mut(&old.row.id) {
                    entry.sealed_secrets = encode_hex(&sealed.sealed);
                    entry.sealed_under = sealed.sealed_under;
                }
                saving.replace(tx, row, contents, Backlogs::Keep).await
            })
        },
    )
    .await
}

/// Gives a template's event webhook a new secret, which is shown here only.
///
/// Copies sign with the former secret alone until the change has reached them. So let the receiver accept both until the
/// template's status has no pending or failed tenant.
#[utoipa::path(post, path = "/v1/organizations/{organization}/templates/{template}/event-webhooks/{event_webhook}/rotate",
    tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name"), ("event_webhook" = String, Path, description = "Its name"),
        RotateParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = Template, description = "Rotated")))]
async fn rotate_template_event_webhook(
    rotation: Rotation,
    At((organization, template, name)): At<(String, String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let overlap = rotation.overlap_seconds.unwrap_or(OVERLAP_SECONDS_DEFAULT);
    let write = rotation.write;
    lookup::change(
        write,
        &organization,
        template,
        body,
        move |saving, tx, row| {
            Box::pin(async move {
                saving.require_scopes(row.organization, &row.contents)?;
                let mut contents = row.contents.clone();
                let found = row.contents.object(ObjectType::EventWebhook, &name);
                let found = found.and_then(|(id, _)| contents.objects.get_mut(&id));
                let secret = found.and_then(|webhook| webhook.webhook_secret_mut());
                let secret = secret.ok_or_else(|| ApiError::no_such("event webhook", &name))?;
                *secret = rotated_secret(Some(secret), overlap)?;
                saving.replace(tx, row, contents, Backlogs::Keep).await
            })
        },
    )
    .await
}

fn open_integration(app: &App, template: &TemplateRow, name: &str) -> Result<Opened, ApiError> {
    let id = template.contents.integration(name);
    let row = id.and_then(|id| template.integration(id));
    let row = row.ok_or_else(|| ApiError::no_such("integration", name))?;
    Ok(Opened::new(app, row))
}
