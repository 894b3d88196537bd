//! The prices of plans, in words.

use tessera_api_types::{PlanVersion, Prices};
use tessera_sdk::rest::Client;

use super::owner::with_options;
use crate::output::{Format, note};
use crate::units::{count_text, money_text};

/// Tells people the prices of these plans beside a table. JSON has them already.
pub(super) fn note_prices_of(format: Format, plans: &[PlanVersion]) {
    if matches!(format, Format::Table) {
        for plan in plans {
            note_prices(plan.slug.as_str(), plan.version, plan.prices.as_ref());
        }
    }
}

/// Tells the prices of a version, or of the newest one. A key that may choose a plan need not have the scope to read it, so a
/// refusal is no error.
pub(super) async fn note_version_prices(client: &Client, plan: &str, version: Option<u16>) {
    let call = with_options!(client.api().get_plan_prices(plan), version: version.map(u64::from));
    if let Ok(found) = call.await {
        note_prices(plan, found.version, found.prices.as_ref());
    }
}

/// Says nothing of a plan without prices.
pub(super) fn note_prices(plan: &str, version: u64, prices: Option<&Prices>) {
    let Some(prices) = prices else {
        return;
    };
    let money = |millionths: u64| format!("{} {}", money_text(millionths), prices.currency);
    note(&format!(
        "plan {plan}, version {version}: {} a month",
        money(prices.base)
    ));
    for (item, price) in [
        ("messages", prices.messages),
        ("traffic in GiB", prices.traffic_gib),
        ("connection minutes", prices.connection_minutes),
        ("storage in GiB-days", prices.storage_gib_days),
    ] {
        if price.price > 0 {
            let (included, per) = (count_text(price.included), count_text(price.per));
            note(&format!(
                "  {item}: {included} included, then {} per {per}",
                money(price.price)
            ));
        }
    }
}
