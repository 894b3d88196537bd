//! `/v1/tenants/{tenant}/plan-previews/{plan}`, and what a customer's change of plan must pass.

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{LoweredQuota, PlanChangeCharges, PlanPreview, TenantQuotas};
use tessera_domain::Scope;
use tessera_domain::plan_change::{PLAN_CHANGES, lowered_limits};
use tessera_store::billing::PlanChangeQuote;
use tessera_store::{PlanRow, QuotaRows, TenantRow, Tx, View};
use tessera_tenancy::PlanSlug;
use utoipa_axum::router::OpenApiRouter;

use crate::access::visible::organization_of;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::At;
use crate::request::read::Read;
use crate::routes::prices;
use crate::routing::handler::routes;
use crate::shape;
use crate::tenants::suspension::refuse_suspended_tenant;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(preview_plan_change))
}

/// Shows what another plan would cost, and which of its quotas a tenant would exceed.
///
/// It changes nothing, and needs the scope `plans:assign`. A customer gets 404 for a plan that it may not choose.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/plan-previews/{plan}", tag = "plans",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("plan" = String, Path, description = "The slug of the other plan")),
    responses((status = 200, body = PlanPreview, description = "What the change would mean")))]
async fn preview_plan_change(
    read: Read,
    At((tenant, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::PlansAssign, &tenant).await?;
    let choices = if read.caller.has_on_platform(Scope::PlansAssign) {
        None
    } else {
        Some(organization_of(&mut tx, &tenant).await?.limits.plans)
    };
    let may_choose = |plan: &PlanSlug| choices.as_ref().is_none_or(|plans| plans.contains(plan));
    let present = tx.find_quotas(tenant.id).await?;
    let present = present.ok_or_else(|| ApiError::no_such("tenant", tenant.slug.as_str()))?;

    let mut preview = PlanPreview::default();
    let no_such = || ApiError::no_such("plan", &name);
    let slug: PlanSlug = name.parse().map_err(|_| no_such())?;
    if slug == present.plan {
        (preview.version, preview.reversible) = (present.plan_version, true);
    } else {
        let plan = tx.plan(&slug).await?.filter(|plan| may_choose(&plan.slug));
        let plan = plan.ok_or_else(no_such)?;
        let newest = tx.plan(&present.plan).await?.map(|plan| plan.version);
        let used = shape::quotas(&present, &tx.usage(tenant.id).await?);
        preview.version = plan.version;
        preview.lowered_quotas = lowered_quotas(&present, &plan, &used);
        // Only the platform gives a tenant an older version.
        preview.reversible = choices.is_none()
            || (may_choose(&present.plan) && newest == Some(present.plan_version));
    }
    let found = tx.prices(&slug, preview.version).await?;
    let currency = tx.currency().await?;
    if let Some(currency) = currency.as_deref().filter(|_| slug != present.plan) {
        tx.set_view(View::Platform).await?;
        let quote = tx.quote_plan_change(tenant.id, tenant.organization, &slug, preview.version);
        preview.charges = Some(charges(&quote.await?, currency));
    }
    tx.commit().await?;
    preview.plan = slug.to_string();
    preview.prices = prices::shown(found.as_ref(), currency.as_deref());
    Ok(Json(preview).into_response())
}

fn charges(quote: &PlanChangeQuote, currency: &str) -> PlanChangeCharges {
    let (before, after) = (quote.before, quote.after);
    let mut shown = PlanChangeCharges::default();
    (shown.month, shown.currency) = (quote.month.to_string(), currency.to_owned());
    shown.base_charges = quote.base.millionths();
    shown.increase = after.total().minus(before.total()).millionths();
    shown.decrease = before.total().minus(after.total()).millionths();
    shown.charged_back = after.spent().minus(before.spent()).millionths();
    shown
}

fn lowered_quotas(present: &QuotaRows, plan: &PlanRow, used: &TenantQuotas) -> Vec<LoweredQuota> {
    let after = present.effective_with(&plan.limits);
    let limits = lowered_limits(&present.effective(), &after).into_iter();
    let quotas = limits.filter_map(|(code, new_limit)| {
        let quota = used.data.iter().find(|quota| quota.name == code.name())?;
        let mut lowered = LoweredQuota::default();
        (lowered.name, lowered.unit) = (quota.name.clone(), quota.unit.clone());
        (lowered.limit, lowered.new_limit) = (quota.limit, new_limit);
        (lowered.usage, lowered.peak) = (quota.usage, quota.peak);
        lowered.would_exceed = quota.usage.is_some_and(|usage| usage > new_limit);
        Some(lowered)
    });
    quotas.collect()
}

/// Counts a customer's change of a locked tenant to this plan, or refuses it. The tenant's own plan is no change.
pub(super) async fn admitted_plan(
    tx: &mut Tx,
    tenant: &TenantRow,
    plan: PlanSlug,
) -> Result<PlanSlug, ApiError> {
    if plan == tenant.plan {
        return Ok(plan);
    }
    let organization = organization_of(tx, tenant).await?;
    refuse_suspended_tenant(tenant, &organization)?;
    organization.limits.check_plan("/plan", &plan)?;

    // By its slug, so that the count outlives a deletion. The view of a tenant sees no counts.
    let subject = format!("{}/{}", organization.id, tenant.slug);
    tx.set_view(View::Platform).await?;
    let counted = tx
        .count_attempt("plan_change", subject.as_bytes(), PLAN_CHANGES)
        .await?;
    tx.set_view(View::Tenant(tenant.id)).await?;
    counted.map(|_| plan).map_err(|retry_after| {
        let (slug, count) = (&tenant.slug, PLAN_CHANGES.count);
        let detail =
            format!("the plan of tenant {slug} can be changed at most {count} times in 24 hours");
        ApiError::rate_limited(detail, retry_after)
    })
}
