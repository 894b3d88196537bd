//! `/v1/plans` and `/v1/platform/plans`

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{NewPlanVersion, Page, PlanVersion};
use tessera_domain::Scope;
use tessera_domain::quota::{check_name, check_value};
use tessera_domain::text::check_plan;
use tessera_store::{PlanRow, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::Write;
use crate::routes::prices;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, named_schema};
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_plans))
        .routes(routes!(get_plan))
        .routes(routes!(list_plan_versions, create_plan_version));
    Resource::new(operations).with_path_part("plan", named_schema("PlanName"))
}

/// Lists plans with their prices, by slug.
///
/// A customer sees only the plans that its tenants have, and those that its organization may choose.
#[utoipa::path(get, path = "/v1/plans", tag = "plans", params(ListParams),
    responses((status = 200, body = Page<PlanVersion>, description = "A page")))]
async fn list_plans(
    State(app): State<Arc<App>>,
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin_visible(Scope::PlansRead).await?;
    let paging = Paging::new(&app, "plans".into(), params)?;
    let rows = tx.offered_plans(&paging.after, paging.rows()).await?;
    let plans = with_prices(&mut tx, rows).await?;
    tx.commit().await?;
    let page = paging.page(plans, |plan| plan.slug.to_string(), |plan| plan);
    Ok(Json(page).into_response())
}

/// Gets the newest version of a plan.
#[utoipa::path(get, path = "/v1/plans/{plan}", tag = "plans",
    params(("plan" = String, Path, description = "Its slug")),
    responses((status = 200, body = PlanVersion, description = "The plan")))]
async fn get_plan(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let mut tx = read.begin_visible(Scope::PlansRead).await?;
    let row = prices::offered_plan(&mut tx, &name).await?;
    let plan = with_prices(&mut tx, vec![row]).await?.pop();
    tx.commit().await?;
    Ok(Json(plan).into_response())
}

/// Lists the versions of a plan, the oldest first.
#[utoipa::path(get, path = "/v1/platform/plans/{plan}/versions", tag = "plans",
    params(("plan" = String, Path, description = "Its slug"), ListParams),
    responses((status = 200, body = Page<PlanVersion>, description = "A page")))]
async fn list_plan_versions(
    read: Read,
    At(name): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let no_such = || ApiError::no_such("plan", &name);
    let slug = name.parse().map_err(|_| no_such())?;
    let paging = Paging::new(&read.app, format!("plans/{name}/versions"), params)?;
    let from = paging.after.parse::<u64>().unwrap_or(0) + 1;
    let rows = tx.plan_versions(&slug, from, paging.rows()).await?;
    let rows = with_prices(&mut tx, rows).await?;
    tx.commit().await?;
    if rows.is_empty() {
        return Err(no_such());
    }
    let page = paging.page(rows, |row| row.version.to_string(), |row| row);
    Ok(Json(page).into_response())
}

/// Adds a version to a plan, or creates the plan.
///
/// Tenants that have the plan keep their version until they are moved. In a new plan, a quota that is not named is as in
/// the plan `dev`. Customers see it once they have it or may choose it. 409 `currency_mismatch` if earlier prices have
/// another currency.
#[utoipa::path(post, path = "/v1/platform/plans/{plan}/versions", tag = "plans",
    params(("plan" = String, Path, description = "Its slug")), request_body = NewPlanVersion,
    responses((status = 200, body = PlanVersion, description = "The newest version")))]
async fn create_plan_version(
    write: Write,
    At(name): At<String>,
    body: Body<NewPlanVersion>,
) -> Result<Response, ApiError> {
    write.caller.require_platform(Scope::QuotasWrite)?;
    let slug = check_plan("/plan", &name)?;
    let mut changes = Vec::new();
    for (name, to) in &body.value.quotas {
        let code = check_name(name)?;
        check_value(code, to.limit)?;
        changes.push((code, to.limit));
    }
    let given = body.value.prices.as_ref().map(Option::as_ref);
    let currency = given.flatten().map(|given| given.currency.clone());
    let new_prices = given
        .map(|given| given.map(prices::checked).transpose())
        .transpose()?;
    write
        .on_platform(Scope::QuotasWrite, &body.bytes, move |tx| {
            Box::pin(async move {
                if let Some(currency) = currency {
                    prices::require_currency(tx, &currency).await?;
                }
                let old = Vec::from_iter(tx.plan(&slug).await?);
                let audit = Audit::of("plans", &slug).before(&with_prices(tx, old).await?.pop());
                let new = tx.add_plan_version(&slug, &changes, new_prices).await?;
                let plan = with_prices(tx, vec![new]).await?.pop();
                Ok(Outcome::shown(&plan, tx.config_revision().await?).audited(audit.after(&plan)))
            })
        })
        .await
}

async fn with_prices(tx: &mut Tx, rows: Vec<PlanRow>) -> Result<Vec<PlanVersion>, ApiError> {
    let key = |row: &PlanRow| (row.slug.clone(), row.version);
    let all = tx.prices_of(&rows.iter().map(key).collect()).await?;
    let currency = tx.currency().await?;
    let shown = |row: PlanRow| {
        let prices = prices::shown(all.get(&key(&row)), currency.as_deref());
        let mut plan = shape::plan(row);
        plan.prices = prices;
        plan
    };
    Ok(rows.into_iter().map(shown).collect())
}
