//! `GET /v1/tenants`

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ErrorCode, Page, TenantDetails, TenantStatus as StatusShape};
use tessera_domain::labels::LabelFilter;
use tessera_domain::{KeyOwner, Scope, Violation};
use tessera_store::TenantFilter;
use tessera_tenancy::TenantStatus;
use tessera_tenancy::names::LABEL_LEN_MAX;
use utoipa_axum::router::OpenApiRouter;

use crate::access::visible::find_organization;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Params;
use crate::input::filters::check_search_text;
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::shape;
use crate::tenants::tenant_health::{health_of, reporters};

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list_tenants))
}

/// Which tenants.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct TenantListParams {
    /// Items at most: 1 to 500, 50 unless given.
    #[param(minimum = 1, maximum = 500)]
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those with this status.
    #[param(value_type = Option<String>)]
    status: Option<StatusShape>,
    /// Only those whose slug contains this text, in upper or lower case.
    #[param(value_type = String, required = false, max_length = 63, pattern = "^[^\\u0000]*$")]
    q: Option<String>,
    /// Only those with this label: `NAME`, or `NAME=VALUE`.
    label: Option<String>,
    /// Only those of this organization: its id or slug.
    organization: Option<String>,
    /// Adds the `health` of each tenant.
    health: Option<bool>,
}

/// Lists the tenants that the caller may see, by slug.
#[utoipa::path(get, path = "/v1/tenants", tag = "tenants", params(TenantListParams),
    responses((status = 200, body = Page<TenantDetails>, description = "A page")))]
async fn list_tenants(
    read: Read,
    Params(params): Params<TenantListParams>,
) -> Result<Response, ApiError> {
    let mut filter = params.filter()?;
    let reporters = match params.health {
        Some(true) => Some(reporters(&read.app).await?),
        Some(false) | None => None,
    };
    let mut tx = read.begin_visible(Scope::TenantsRead).await?;
    if let Some(name) = &params.organization {
        let found = find_organization(&mut tx, name).await?;
        let found = found.ok_or_else(|| read.caller.does_not_see("organization", name))?;
        filter.organizations = Some(vec![found.id]);
    }
    // Row security hides the tenants of others in any case. This condition and the next one let an index skip them.
    filter.id = read.caller.key_owner().and_then(KeyOwner::tenant);
    let (limit, cursor) = (params.limit, params.cursor);
    let name = format!("tenants with {filter:?}");
    let paging = Paging::new(&read.app, name, ListParams { limit, cursor })?;
    filter.organizations = filter
        .organizations
        .or_else(|| read.caller.reach.organizations());
    let rows = tx.tenants(&paging.after, paging.rows(), &filter).await?;
    let mut health = Vec::new();
    if let Some(reporters) = reporters {
        let scopes = Scope::QuotasRead.into();
        let allowed = rows
            .iter()
            .filter(|row| read.caller.require_in_tenant(row, scopes).is_ok());
        let ids: Vec<_> = allowed.map(|row| row.id).collect();
        health = health_of(&mut tx, &ids, reporters).await?;
    }
    tx.commit().await?;
    let mut page = paging.page(rows, |row| row.slug.to_string(), shape::tenant);
    for tenant in &mut page.data {
        tenant.health = health.iter().find(|of| of.id == tenant.id).cloned();
    }
    Ok(Json(page).into_response())
}

impl TenantListParams {
    /// The conditions that need no lookup.
    fn filter(&self) -> Result<TenantFilter, ApiError> {
        let label = self.label.as_deref().map(LabelFilter::parse).transpose();
        let invalid = |fault: Violation| {
            ApiError::new(
                ErrorCode::InvalidParameter,
                format!("`label`: {}", fault.detail),
            )
        };
        Ok(TenantFilter {
            status: self.status.map(status_of),
            slug_part: self.q.as_deref().map(slug_part).transpose()?,
            label: label.map_err(invalid)?,
            ..TenantFilter::default()
        })
    }
}

fn slug_part(text: &str) -> Result<String, ApiError> {
    check_search_text(text, LABEL_LEN_MAX)?;
    Ok(text.to_ascii_lowercase())
}

const fn status_of(shape: StatusShape) -> TenantStatus {
    match shape {
        StatusShape::Active => TenantStatus::Active,
        StatusShape::Suspended => TenantStatus::Suspended,
    }
}
