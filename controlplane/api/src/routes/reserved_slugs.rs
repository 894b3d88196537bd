//! `/v1/platform/reserved-slugs`

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Page, ReservedSlug};
use tessera_domain::Scope;
use tessera_domain::text_rule::SLUG;
use tessera_store::{AuditLogs, ReservedSlugRow};
use tessera_tenancy::names::LABEL_LEN_MAX;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::Write;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_reserved_slugs))
        .routes(routes!(release_slug));
    Resource::new(operations).with_path_part("slug", text_schema(SLUG, LABEL_LEN_MAX, "acme"))
}

/// Lists the slugs of deleted tenants that are reserved for their owners.
#[utoipa::path(get, path = "/v1/platform/reserved-slugs", tag = "platform", params(ListParams),
    responses((status = 200, body = Page<ReservedSlug>, description = "A page")))]
async fn list_reserved_slugs(
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let paging = Paging::new(&read.app, "reserved slugs".into(), params)?;
    let rows = tx.reserved_slugs(&paging.after, paging.rows()).await?;
    tx.commit().await?;
    Ok(Json(paging.page(rows, |row| row.slug.clone(), shown)).into_response())
}

/// Releases the slug of a deleted tenant, so that anybody can take it.
///
/// Its next owner can get the passwords and messages of all devices that still use it.
#[utoipa::path(delete, path = "/v1/platform/reserved-slugs/{slug}", tag = "platform",
    params(("slug" = String, Path, description = "The reserved slug")),
    responses((status = 204, description = "Released")))]
async fn release_slug(
    write: Write,
    At(text): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    write
        .on_platform(Scope::TenantsManage, &body.bytes, move |tx| {
            Box::pin(async move {
                let no_such = || ApiError::no_such("reserved slug", &text);
                let slug = text.parse().map_err(|_| no_such())?;
                let row = tx.release_slug(&slug).await?.ok_or_else(no_such)?;
                let logs = row.organization.map(AuditLogs::of_organization);
                let audit = Audit::of("reserved-slugs", slug)
                    .in_log(logs.unwrap_or_default())
                    .before(&shown(row));
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

fn shown(row: ReservedSlugRow) -> ReservedSlug {
    ReservedSlug::new(row.slug, row.tenant, row.organization, row.reserved_at)
}
