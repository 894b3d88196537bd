//! Pauses and resumes an integration, and rotates its signing secret.

use axum::response::Response;
use tessera_api_types::{ErrorCode, Integration, Secret};
use tessera_domain::integration::Pause;
use tessera_domain::object::OVERLAP_SECONDS_DEFAULT;
use tessera_store::Tx;
use utoipa_axum::router::OpenApiRouter;

use super::lookup::change;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::integrations::opened::Opened;
use crate::request::outcome::{Audited, Outcome};
use crate::request::write::{Write, WriteParams};
use crate::routes::objects::webhook_secret::{RotateParams, Rotation};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::templates::managed::refuse_copied_integration;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(pause_integration))
        .routes(routes!(resume_integration))
        .routes(routes!(rotate_integration_secret));
    Resource::new(operations)
}

/// Pauses an integration, whose messages then wait in its backlog.
///
/// Its worker learns of it within about a second.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/integrations/{integration}/pause", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = Integration, description = "Paused"),
        (status = 202, body = Integration, description = "Paused; some node is behind")))]
async fn pause_integration(
    write: Write,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let write = write.harmless_twice();
    change(write, &tenant, name, body, |app, tx, old| {
        Box::pin(set_pause(app, tx, old, Some(Pause::Requested)))
    })
    .await
}

/// Resumes an integration, which then delivers its backlog.
///
/// 409 `integration_conflict`: its secrets are missing after a restore.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/integrations/{integration}/resume", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = Integration, description = "Resumed"),
        (status = 202, body = Integration, description = "Resumed; some node is behind")))]
async fn resume_integration(
    write: Write,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let write = write.harmless_twice();
    change(write, &tenant, name, body, |app, tx, old| {
        Box::pin(set_pause(app, tx, old, None))
    })
    .await
}

/// Gives an HTTP integration a new signing secret, which is shown here only.
///
/// Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with either.
/// 409 `integration_conflict`: it has another type of target.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/integrations/{integration}/rotate", tag = "integrations",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("integration" = String, Path, description = "Its name"), RotateParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = Integration, description = "Rotated"),
        (status = 202, body = Integration, description = "Rotated; some node is behind")))]
async fn rotate_integration_secret(
    rotation: Rotation,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let overlap = rotation.overlap_seconds.unwrap_or(OVERLAP_SECONDS_DEFAULT);
    change(rotation.write, &tenant, name, body, move |app, tx, old| {
        Box::pin(rotate(app, tx, old, overlap))
    })
    .await
}

async fn set_pause(
    app: &App,
    tx: &mut Tx,
    old: Opened,
    pause: Option<Pause>,
) -> Result<Audited, ApiError> {
    if let (None, Some(advice)) = (pause, old.secrets_advice()) {
        return Err(ApiError::new(ErrorCode::IntegrationConflict, advice));
    }
    let mut definition = old.row.definition.clone();
    if std::mem::replace(&mut definition.pause, pause) != pause {
        tx.revise_integration(old.row.id, &definition).await?;
    }
    outcome(app, tx, &old, None).await
}

async fn rotate(
    app: &App,
    tx: &mut Tx,
    old: Opened,
    overlap_seconds: u32,
) -> Result<Audited, ApiError> {
    refuse_copied_integration(&old.row)?;
    let (secrets, row) = (old.with_new_signing_secret(overlap_seconds)?, &old.row);
    let shown = secrets.signing.as_ref();
    let shown = shown.map(|secret| Secret::new(secret.expose().to_owned()));
    tx.set_integration_secrets(row, &secrets.at_rest(app, row.tenant, row.id)?)
        .await?;
    tx.revise_integration(row.id, &row.definition).await?;
    outcome(app, tx, &old, shown).await
}

async fn outcome(
    app: &App,
    tx: &mut Tx,
    old: &Opened,
    signing_secret: Option<Secret>,
) -> Result<Audited, ApiError> {
    let new = Opened::written(app, tx, old.row.id).await?;
    let mut shown = new.shown();
    shown.signing_secret = signing_secret;
    Ok(
        Outcome::ok(new.row.revision, &shown, new.row.config_revision)
            .audited(new.audit_since(Some(old))),
    )
}
