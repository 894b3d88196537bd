//! `/v1/tenants/{tenant}/health` and `/v1/organizations/{organization}/tenant-health`

use std::cmp::Reverse;

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{Page, TenantHealth};
use tessera_domain::Scope;
use tessera_domain::tenant_health::{Reporters, Severity};
use tessera_store::{ReportedTenant, StoreError, Tx};
use tessera_tenancy::{OrganizationId, TenantId};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::tenants::tenant_health::{health_of, reporters};

/// Steps that one page takes at most.
const STEPS_MAX: usize = 32;
/// Tenants that one step examines.
const EXAMINED_PER_STEP: u32 = 1_000;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_tenant_health))
        .routes(routes!(list_tenant_health));
    Resource::new(operations)
}

/// Which tenants.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct HealthParams {
    /// Items at most: 1 to 500, 50 unless given.
    #[param(minimum = 1, maximum = 500)]
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only those that have a problem, or only those that have none.
    problem: Option<bool>,
}

/// Tells whether a tenant's messages arrive, and what is wrong if they do not.
///
/// It needs the scopes `tenants:read` and `quotas:read`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/health", tag = "tenants",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = TenantHealth, description = "Its health")))]
async fn get_tenant_health(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let reporters = reporters(&read.app).await?;
    let (mut tx, tenant) = read.begin_tenant(Scope::TenantsRead, &name).await?;
    read.caller
        .require_in_tenant(&tenant, Scope::QuotasRead.into())?;
    let found = health_of(&mut tx, &[tenant.id], reporters).await?.pop();
    tx.commit().await?;
    let health = found.ok_or_else(|| read.caller.does_not_see("tenant", &name))?;
    Ok(Json(health).into_response())
}

/// Lists the health of an organization's tenants, problems first.
///
/// The order is `failing`, `warning` and `healthy`, each by slug. A tenant whose state changes between two pages may be
/// listed twice, or not at all. With over 10,000 tenants, a page may be short or empty and yet have a `next_cursor`.
/// It needs the scopes `tenants:read` and `quotas:read`.
#[utoipa::path(get, path = "/v1/organizations/{organization}/tenant-health", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), HealthParams),
    responses((status = 200, body = Page<TenantHealth>, description = "A page")))]
async fn list_tenant_health(
    read: Read,
    At(name): At<String>,
    Params(params): Params<HealthParams>,
) -> Result<Response, ApiError> {
    let reporters = reporters(&read.app).await?;
    let (mut tx, organization) = read.begin_organization(Scope::TenantsRead, &name).await?;
    read.caller
        .require_in_organization(organization.id, Scope::QuotasRead.into())?;
    let HealthParams {
        limit,
        cursor,
        problem,
    } = params;
    let list = format!("health of {} with {problem:?}", organization.id);
    let paging = Paging::new(&read.app, list, ListParams { limit, cursor })?;
    let search = Search {
        organization: organization.id,
        reporters,
        severities: match problem {
            None => &Severity::ALL,
            Some(true) => &[Severity::Failing, Severity::Warning],
            Some(false) => &[Severity::Healthy],
        },
    };
    let (found, end) = search.run(&mut tx, &paging).await?;
    let key = |found: &FoundTenant| key_of(found.severity, &found.slug);
    let ids = paging.page_until(found, end, key, |found| found.id);
    let data = health_of(&mut tx, &ids.data, reporters).await?;
    tx.commit().await?;
    let next_cursor = ids.next_cursor;
    Ok(Json(Page { data, next_cursor }).into_response())
}

/// The position after this slug among the tenants of this severity.
fn key_of(severity: Severity, slug: &str) -> String {
    format!("{}/{slug}", severity as i32)
}

struct FoundTenant {
    id: TenantId,
    slug: String,
    severity: Severity,
}

/// Goes through an organization's tenants by slug.
struct Search {
    organization: OrganizationId,
    reporters: Reporters,
    /// Those that are listed, in their order.
    severities: &'static [Severity],
}

impl Search {
    /// The tenants from the cursor on, and the key at which the search has stopped, if it has.
    ///
    /// A pass looks for one severity. One that goes through all tenants also finds the later severities, so it is the last.
    async fn run(
        &self,
        tx: &mut Tx,
        paging: &Paging<'_>,
    ) -> Result<(Vec<FoundTenant>, Option<String>), StoreError> {
        let resumes = |severity: &Severity| paging.after.starts_with(&key_of(*severity, ""));
        let mut left = &self.severities[self.severities.iter().position(resumes).unwrap_or(0)..];
        let mut after = paging
            .after
            .split_once('/')
            .unwrap_or_default()
            .1
            .to_owned();
        let (mut found, mut later) = (Vec::new(), Vec::new());
        let (mut is_whole_pass, mut steps) = (after.is_empty(), 0);
        while let [severity, others @ ..] = left {
            if steps == STEPS_MAX || found.len() >= paging.rows() as usize {
                return Ok((found, Some(key_of(*severity, &after))));
            }
            steps += 1;
            let step = tx.reports_in_organization(self.organization, &after, EXAMINED_PER_STEP);
            let step = step.await?;
            for tenant in self.first_of_each_severity(step.tenants, paging.rows()) {
                if tenant.severity == *severity {
                    found.push(tenant);
                } else if is_whole_pass && others.contains(&tenant.severity) {
                    later.push(tenant);
                }
            }
            match step.next {
                Some(slug) => after = slug,
                None if is_whole_pass => break,
                None => (left, after, is_whole_pass) = (others, String::new(), true),
            }
        }
        // The sort is stable, so each severity stays in the order of its slugs.
        later.sort_by_key(|tenant| Reverse(tenant.severity as i32));
        found.append(&mut later);
        Ok((found, None))
    }

    /// No page has room for more than `limit` tenants, so a search need not keep more.
    fn first_of_each_severity(
        &self,
        tenants: Vec<ReportedTenant>,
        limit: u32,
    ) -> impl Iterator<Item = FoundTenant> {
        let mut counts = [0; Severity::ALL.len()];
        tenants.into_iter().filter_map(move |tenant| {
            let ReportedTenant { id, slug, reports } = tenant;
            let severity = reports.severity(self.reporters);
            let count = &mut counts[severity as usize];
            *count += 1;
            (*count <= limit).then_some(FoundTenant { id, slug, severity })
        })
    }
}
