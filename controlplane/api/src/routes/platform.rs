//! `/v1/platform/config-revisions` and `/v1/platform/older-secrets`

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ConfigStatus, OlderSecrets};
use tessera_domain::Scope;
use tessera_domain::second_factor::former_fingerprints;
use tessera_store::ConfigHeadRow;
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{NoBody, Params};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::Write;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_config_head))
        .routes(routes!(allow_empty_config))
        .routes(routes!(count_older_secrets));
    Resource::new(operations)
}

/// Gets the head of the configuration, which nodes follow.
#[utoipa::path(get, path = "/v1/platform/config-revisions", tag = "platform",
    responses((status = 200, body = ConfigStatus, description = "The head")))]
async fn get_config_head(read: Read) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let head = tx.config_head().await?;
    tx.commit().await?;
    Ok(Json(shown(&head)).into_response())
}

/// Lets nodes take the configuration although it has none of their tenants.
///
/// Nodes that serve tenants refuse an empty database, or that of another installation, and go on with what they have: its address may be
/// wrong. This says that it is the right one. All tenants are refused then; their data stays. It holds until
/// the configuration changes.
#[utoipa::path(post, path = "/v1/platform/config-revisions/allow-empty", tag = "platform",
    responses((status = 200, body = ConfigStatus, description = "Nodes take it within seconds")))]
async fn allow_empty_config(write: Write, body: NoBody) -> Result<Response, ApiError> {
    write
        .on_platform(Scope::TenantsManage, &body.bytes, |tx| {
            Box::pin(async move {
                let before = shown(&tx.config_head().await?);
                tx.allow_empty_configuration().await?;
                let head = tx.config_head().await?;
                let after = shown(&head);
                let audit = Audit::named("config-revisions")
                    .before(&before)
                    .after(&after);
                Ok(Outcome::shown(&after, head.newest.revision).audited(audit))
            })
        })
        .await
}

/// Which secrets are counted.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct OlderThan {
    /// Those that were created before this moment, such as `2027-01-01T00:00:00Z`; all if it is absent.
    #[serde(default, with = "time::serde::rfc3339::option")]
    created_before: Option<OffsetDateTime>,
}

/// Counts the secrets that were created before a moment.
///
/// Secrets are stored under the first key of the file `server.key`. After the file got a new first key, name a moment at
/// which every control plane had read it: the secrets from before may need a former key. Once there are none, the former
/// keys can be removed from the file. To replace a secret, rotate the credential or create another API key.
#[utoipa::path(get, path = "/v1/platform/older-secrets", tag = "platform", params(OlderThan),
    responses((status = 200, body = OlderSecrets, description = "How many there are")))]
async fn count_older_secrets(
    read: Read,
    Params(than): Params<OlderThan>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let moment = than.created_before.unwrap_or_else(OffsetDateTime::now_utc);
    let former_keys = former_fingerprints(&read.app.server_key);
    let older = tx.count_older_secrets(moment, &former_keys).await?;
    let second_factors = tx.count_second_factors_under(&former_keys).await?;
    tx.commit().await?;
    let mut shown = OlderSecrets::new(older.credential_secrets, older.api_keys);
    shown.second_factors = second_factors;
    Ok(Json(shown).into_response())
}

fn shown(head: &ConfigHeadRow) -> ConfigStatus {
    let mut status = ConfigStatus::new(
        head.timeline.to_string(),
        head.newest.revision.0,
        head.oldest_change.map(|revision| revision.0),
    );
    status.empty_allowed = head.empty_allowed;
    status
}
