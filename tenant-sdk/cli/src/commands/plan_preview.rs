//! What `tessera tenant plan` shows before it changes a plan.

use std::io::{self, IsTerminal as _};

use anyhow::{Context as _, ensure};
use tessera_api_types::{ErrorCode, PlanChangeCharges, PlanPreview};
use tessera_sdk::rest::Client;
use tessera_tenancy::LimitCode;

use super::plan_prices::note_prices;
use super::quota::{UNLIMITED, unit_of};
use crate::output::{Format, Table, for_terminal, note, print};
use crate::units::{amount_cell, count_text, money_text};

/// Prints all that the change would mean.
pub(super) async fn show(
    client: &Client,
    format: Format,
    tenant: &str,
    plan: &str,
) -> anyhow::Result<()> {
    let preview = client.api().preview_plan_change(tenant, plan).await;
    let preview = preview.with_context(|| format!("previewing plan {plan} for tenant {tenant}"))?;
    print(format, &preview, || table(&preview))?;
    note_consequences(&preview);
    Ok(())
}

/// Tells the prices, the warnings and the amount. If there is a warning or the invoice rises, a person at a terminal must agree; a script is not asked.
pub(super) async fn confirm(
    client: &Client,
    tenant: &str,
    plan: &str,
    is_confirmed: bool,
) -> anyhow::Result<()> {
    let preview = match client.api().preview_plan_change(tenant, plan).await {
        // The change is refused too, and its error names the plans to choose from.
        Err(error) if error.code() == Some(ErrorCode::NotFound) => return Ok(()),
        result => result.with_context(|| format!("changing tenant {tenant}"))?,
    };
    note_consequences(&preview);
    let costs_more = preview
        .charges
        .as_ref()
        .is_some_and(|charges| charges.increase > 0);
    if !is_confirmed && (costs_more || !warnings(&preview).is_empty()) {
        ensure!(agrees("Change the plan?")?, "the plan was not changed");
    }
    Ok(())
}

/// Asks the person at the terminal. A script is not asked, and agrees.
pub(super) fn agrees(question: &str) -> anyhow::Result<bool> {
    if !(io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal()) {
        return Ok(true);
    }
    note(&format!("{question} [y/N]"));
    let mut answer = String::new();
    io::stdin()
        .read_line(&mut answer)
        .context("reading the answer")?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

fn note_consequences(preview: &PlanPreview) {
    note_prices(&preview.plan, preview.version, preview.prices.as_ref());
    for warning in warnings(preview) {
        note(&format!("warning: {warning}"));
    }
    for queue in lowered_queue_limits(preview) {
        note(&queue);
    }
    if let Some(charges) = &preview.charges {
        note_charges(charges);
    }
}

fn note_charges(charges: &PlanChangeCharges) {
    let money = |millionths: u64| format!("{} {}", money_text(millionths), charges.currency);
    let effect = match (charges.increase, charges.decrease) {
        (0, 0) => "stays the same".to_owned(),
        (0, decrease) => format!("falls by {}", money(decrease)),
        (increase, _) => format!("rises by {}", money(increase)),
    };
    note(&format!("the invoice for {} {effect}", charges.month));
    if charges.base_charges > 0 {
        note(&format!(
            "  base prices of the month, prorated: {}",
            money(charges.base_charges)
        ));
    }
    if charges.charged_back > 0 {
        note(&format!(
            "  earlier usage that is no longer included: {}",
            money(charges.charged_back)
        ));
    }
}

fn warnings(preview: &PlanPreview) -> Vec<String> {
    let exceeded = preview
        .lowered_quotas
        .iter()
        .filter(|quota| quota.would_exceed);
    let exceeded = exceeded.map(|quota| {
        let (usage, limit) = (
            count_text(quota.usage.unwrap_or_default()),
            count_text(quota.new_limit),
        );
        let (name, plan, consequence) = (&quota.name, &preview.plan, consequence(&quota.name));
        format!("{name}: the tenant uses {usage}, and plan {plan} allows {limit}{consequence}")
    });
    let one_way = "the tenant's current plan version is no longer offered: only the operator could change it back";
    exceeded
        .chain((!preview.reversible).then(|| one_way.to_owned()))
        .collect()
}

/// What follows for a tenant that is above this limit, if that is more than a refusal.
fn consequence(limit: &str) -> &'static str {
    match LimitCode::named(limit) {
        Some(LimitCode::SessionBytes) => {
            ". Its queues keep their messages, and publishers to the large ones will wait until they shrink, unless the tenant has \
             chosen another `queue_overflow`"
        }
        Some(LimitCode::RetainedMessages | LimitCode::RetainedBytes) => {
            ". Its retained messages stay, and publishers of new ones will wait until some are deleted"
        }
        _ => "",
    }
}

/// Nobody measures the largest queue, so these cannot be warnings.
fn lowered_queue_limits(preview: &PlanPreview) -> impl Iterator<Item = String> {
    let of_queue = [LimitCode::QueueMessages, LimitCode::QueueBytes].map(LimitCode::name);
    let lowered = preview.lowered_quotas.iter();
    let lowered = lowered.filter(move |quota| of_queue.contains(&quota.name.as_str()));
    lowered.map(|quota| {
        let (name, plan, limit) = (&quota.name, &preview.plan, count_text(quota.new_limit));
        format!("{name}: plan {plan} allows {limit}. A queue that has more is then full")
    })
}

fn table(preview: &PlanPreview) -> Table {
    let mut table =
        Table::new(&["lowered quota", "limit", "new limit", "usage", "peak"]).with_numbers_from(1);
    for quota in &preview.lowered_quotas {
        let text = |amount: u64| {
            if for_terminal() {
                amount_cell(amount, unit_of(&quota.name))
            } else {
                count_text(amount)
            }
        };
        table.row([
            quota.name.clone(),
            quota.limit.map_or_else(|| UNLIMITED.to_owned(), text),
            text(quota.new_limit),
            quota.usage.map(text).unwrap_or_default(),
            quota.peak.map(text).unwrap_or_default(),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use tessera_api_types::LoweredQuota;

    use super::*;

    fn preview(lowered: &[(&str, Option<u64>)]) -> PlanPreview {
        let mut preview = PlanPreview::default();
        (preview.plan, preview.reversible) = ("small".to_owned(), true);
        for &(name, usage) in lowered {
            let mut quota = LoweredQuota::default();
            (quota.name, quota.new_limit, quota.usage) = (name.to_owned(), 10, usage);
            quota.would_exceed = usage > Some(10);
            preview.lowered_quotas.push(quota);
        }
        preview
    }

    #[test]
    fn a_tenant_that_stores_more_than_the_plan_allows_hears_that_its_publishers_will_wait() {
        for name in ["session_bytes", "retained_bytes"] {
            assert!(warnings(&preview(&[(name, Some(10))])).is_empty());
            let warning = warnings(&preview(&[(name, Some(11))])).remove(0);
            let figures = format!("{name}: the tenant uses 11, and plan small allows 10. ");
            assert!(warning.starts_with(&figures), "{warning}");
            assert!(warning.contains("will wait"), "{warning}");
        }
        assert_eq!(
            warnings(&preview(&[("sessions", Some(11))])),
            ["sessions: the tenant uses 11, and plan small allows 10"]
        );
    }

    #[test]
    fn a_lower_limit_for_one_queue_is_named() {
        let preview = preview(&[("sessions", None), ("queue_bytes", None)]);
        assert_eq!(
            lowered_queue_limits(&preview).collect::<Vec<_>>(),
            ["queue_bytes: plan small allows 10. A queue that has more is then full"]
        );
    }
}
