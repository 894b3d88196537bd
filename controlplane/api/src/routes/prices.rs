//! `/v1/plans/{plan}/prices`, and the prices in the body of a plan's new version.

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{self as shape, ErrorCode, PlanPrices};
use tessera_domain::Scope;
use tessera_domain::billing::{Money, Price, Prices, check_currency};
use tessera_store::{PlanRow, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::request::read::Read;
use crate::routes::collect;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(get_plan_prices)))
}

/// Which prices.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct PricesParams {
    /// A version of the plan; the newest unless given.
    #[param(minimum = 0, maximum = 65_535)]
    version: Option<u16>,
}

/// Gets the prices of a plan.
///
/// A customer sees those of the plans that its tenants have, and of those that its organization may choose.
#[utoipa::path(get, path = "/v1/plans/{plan}/prices", tag = "plans",
    params(("plan" = String, Path, description = "Its slug"), PricesParams),
    responses((status = 200, body = PlanPrices, description = "The prices")))]
async fn get_plan_prices(
    read: Read,
    At(name): At<String>,
    Params(params): Params<PricesParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin_visible(Scope::PlansRead).await?;
    let plan = offered_plan(&mut tx, &name).await?;
    let version = params.version.map_or(plan.version, u64::from);
    if !(1..=plan.version).contains(&version) {
        let name = format!("{version} of plan {name}");
        return Err(ApiError::no_such("version", &name));
    }
    let prices = tx.prices(&plan.slug, version).await?;
    let currency = tx.currency().await?;
    tx.commit().await?;
    let prices = shown(prices.as_ref(), currency.as_deref());
    Ok(Json(PlanPrices::new(plan.slug, version, prices)).into_response())
}

/// The newest version of a plan that the transaction's caller may know.
pub(super) async fn offered_plan(tx: &mut Tx, name: &str) -> Result<PlanRow, ApiError> {
    let no_such = || ApiError::no_such("plan", name);
    let slug = name.parse().map_err(|_| no_such())?;
    if !tx.is_plan_offered(&slug).await? {
        return Err(no_such());
    }
    tx.plan(&slug).await?.ok_or_else(no_such)
}

/// The member `prices` of a body.
pub(super) fn checked(given: &shape::Prices) -> Result<Prices, ApiError> {
    let mut violations = Vec::new();
    let currency = check_currency("/prices/currency", &given.currency);
    collect(&mut violations, currency);
    let base = collect(&mut violations, Money::check("/prices/base", given.base));
    let mut price = |name: &str, given: shape::Price| {
        let pointer = format!("/prices/{name}");
        let price = Price::check(&pointer, given.included, given.price, given.per);
        collect(&mut violations, price).unwrap_or_default()
    };
    let prices = Prices {
        base: base.unwrap_or_default(),
        messages: price("messages", given.messages),
        traffic_gib: price("traffic_gib", given.traffic_gib),
        connection_minutes: price("connection_minutes", given.connection_minutes),
        storage_gib_days: price("storage_gib_days", given.storage_gib_days),
    };
    if violations.is_empty() {
        Ok(prices)
    } else {
        Err(ApiError::invalid(violations))
    }
}

/// Makes this the installation's currency, or refuses it if there is another one.
pub(super) async fn require_currency(tx: &mut Tx, wanted: &str) -> Result<(), ApiError> {
    let currency = tx.choose_currency(wanted).await?;
    if currency == wanted {
        return Ok(());
    }
    let detail = format!("prices.currency: this installation bills in {currency}, not in {wanted}");
    Err(ApiError::new(ErrorCode::CurrencyMismatch, detail))
}

pub(super) fn shown(prices: Option<&Prices>, currency: Option<&str>) -> Option<shape::Prices> {
    let price = |of: Price| shape::Price::new(of.included, of.price.millionths(), of.per);
    let (prices, mut shown) = (prices?, shape::Prices::default());
    currency?.clone_into(&mut shown.currency);
    shown.base = prices.base.millionths();
    shown.messages = price(prices.messages);
    shown.traffic_gib = price(prices.traffic_gib);
    shown.connection_minutes = price(prices.connection_minutes);
    shown.storage_gib_days = price(prices.storage_gib_days);
    Some(shown)
}
