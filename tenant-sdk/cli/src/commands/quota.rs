//! `tessera quota`: the quotas of a tenant.

use std::collections::BTreeMap;

use anyhow::Context as _;
use tessera_api_types::{
    CapsPatch, NewOverride, OverridesPatch, OverridesPut, QuotaDetails, QuotaSource, TenantQuotas,
};
use tessera_sdk::rest::Client;
use tessera_tenancy::{LIMITS, LimitRow};
use time::format_description::well_known::Rfc3339;

use super::{WaitArgs, note_applied};
use crate::access::ApiArgs;
use crate::output::{Format, Table, note, print};
use crate::units::{amount_cell, bytes, seconds, unit_cell};

/// The value of a quota without a limit.
pub(crate) const UNLIMITED: &str = "unlimited";
/// The most quotas near their limit that are listed.
const NEAR_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct QuotaArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Show a tenant's limits and current usage.
    Get {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Cap limits of your own tenant. The lowest of plan, template and cap applies, and prices stay.
    #[command(after_long_help = quotas_help())]
    Cap {
        /// Tenant ID or slug.
        tenant: String,
        /// Limit and cap: a number, a size such as 100MiB, or a duration such as 7d.
        #[arg(required = true, value_name = "QUOTA=VALUE", value_parser = quota_value)]
        caps: Vec<(String, Option<u64>)>,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Remove caps of your own tenant.
    Uncap {
        /// Tenant ID or slug.
        tenant: String,
        /// Names of the limits.
        #[arg(required = true, value_name = "QUOTA")]
        quotas: Vec<String>,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// List limits that are at least 80% used. Requires a platform key.
    Near,
    /// Override limits of the tenant's plan. Requires a platform key.
    #[command(after_long_help = quotas_help())]
    Set {
        /// Tenant ID or slug.
        tenant: String,
        /// Limit and value: a number, a size such as 100MiB, a duration such as 7d, or unlimited.
        #[arg(required = true, value_name = "QUOTA=VALUE", value_parser = quota_value)]
        quotas: Vec<(String, Option<u64>)>,
        /// Reason, shown with the limit.
        #[arg(long)]
        reason: Option<String>,
        /// Remove all other overrides of the tenant.
        #[arg(long)]
        only: bool,
        /// Count what exceeds these limits without enforcing them.
        #[arg(long)]
        observe: bool,
        /// Return to the plan's limits after this time, such as 90s, 30m, 12h or 7d.
        #[arg(long, value_name = "TIME", value_parser = seconds)]
        ends_after: Option<u64>,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Remove overrides, so that the limits of the plan apply again. Requires a platform key.
    Reset {
        /// Tenant ID or slug.
        tenant: String,
        /// Names of the limits.
        #[arg(required = true, value_name = "QUOTA")]
        quotas: Vec<String>,
        #[command(flatten)]
        wait: WaitArgs,
    },
}

impl QuotaArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let format = self.api.output;
        match self.action {
            Action::Get { tenant } => {
                let found = client.api().get_quotas(&tenant).await;
                show(
                    format,
                    &found
                        .with_context(|| format!("reading quotas of {tenant}"))?
                        .value,
                )
            }
            Action::Cap { tenant, caps, wait } => {
                change_caps(&client, format, &tenant, caps, wait).await
            }
            Action::Uncap {
                tenant,
                quotas,
                wait,
            } => {
                let caps = quotas.into_iter().map(|name| (name, None)).collect();
                change_caps(&client, format, &tenant, caps, wait).await
            }
            Action::Near => near(&client, format).await,
            Action::Set {
                tenant,
                quotas,
                reason,
                only,
                observe,
                ends_after,
                wait,
            } => {
                let overrides = quotas.into_iter().map(|(name, limit)| {
                    let mut to = NewOverride::new(limit);
                    (to.observe, to.ends_after_seconds) = (observe, ends_after);
                    (name, to)
                });
                let change = if only {
                    let quotas = overrides.collect();
                    Change::All(OverridesPut { quotas, reason })
                } else {
                    let overrides = overrides.map(|(name, value)| (name, Some(value)));
                    let quotas = overrides.collect();
                    Change::Named(OverridesPatch { quotas, reason })
                };
                change.make(&client, format, &tenant, wait).await
            }
            Action::Reset {
                tenant,
                quotas,
                wait,
            } => {
                let quotas: BTreeMap<_, _> = quotas.into_iter().map(|name| (name, None)).collect();
                let patch = OverridesPatch {
                    quotas,
                    reason: None,
                };
                Change::Named(patch)
                    .make(&client, format, &tenant, wait)
                    .await
            }
        }
    }
}

/// A cap without a value is removed.
async fn change_caps(
    client: &Client,
    format: Format,
    tenant: &str,
    caps: Vec<(String, Option<u64>)>,
    wait: WaitArgs,
) -> anyhow::Result<()> {
    let mut patch = CapsPatch::default();
    patch.caps = caps.into_iter().collect();
    let written = client
        .api()
        .patch_caps(tenant, &patch)
        .wait(wait.wait())
        .await;
    let written = written
        .with_context(|| format!("changing caps of {tenant}"))?
        .value;
    print(format, &written, || {
        let mut table = Table::new(&["quota", "cap", "unit"]);
        for (name, cap) in &written.caps {
            let unit = unit_of(name);
            table.row([name.clone(), amount_cell(*cap, unit), unit_cell(unit)]);
        }
        table
    })?;
    note_applied("changed", written.applied);
    Ok(())
}

async fn near(client: &Client, format: Format) -> anyhow::Result<()> {
    let found = client.api().list_near_limits().collect(NEAR_MAX).await;
    let found = found.context("listing quotas near their limit")?;
    print(format, &found, || {
        let mut table = Table::new(&["tenant", "quota", "usage", "percent"]);
        for near in &found {
            table.row([
                near.tenant.to_string(),
                near.name.clone(),
                amount_cell(near.usage, unit_of(&near.name)),
                near.percent.to_string(),
            ]);
        }
        table
    })
}

pub(super) fn quotas_help() -> String {
    let row = |row: &LimitRow| format!("  {}\n          {}", row.name, row.doc);
    format!("Limits:\n{}", LIMITS.each_ref().map(row).join("\n"))
}

/// A change of a tenant's overrides.
enum Change {
    /// Changes the named overrides and keeps all others.
    Named(OverridesPatch),
    /// Replaces all overrides.
    All(OverridesPut),
}

impl Change {
    async fn make(
        self,
        client: &Client,
        format: Format,
        tenant: &str,
        wait: WaitArgs,
    ) -> anyhow::Result<()> {
        let (api, wait) = (client.api(), wait.wait());
        let read = api.get_quotas(tenant).await;
        let etag = read
            .with_context(|| format!("reading quotas of {tenant}"))?
            .etag;
        let written = match &self {
            Self::Named(patch) => api.patch_quotas(tenant, &etag, patch).wait(wait).await,
            Self::All(put) => api.put_quotas(tenant, &etag, put).wait(wait).await,
        };
        let quotas = written
            .with_context(|| format!("changing quotas of {tenant}"))?
            .value;
        show_only(format, &quotas, |quota| self.names(&quota.name))?;
        note_applied("changed", quotas.applied);
        Ok(())
    }

    fn names(&self, quota: &str) -> bool {
        match self {
            Self::Named(patch) => patch.quotas.contains_key(quota),
            Self::All(put) => put.quotas.contains_key(quota),
        }
    }
}

pub(super) fn show(format: Format, quotas: &TenantQuotas) -> anyhow::Result<()> {
    show_only(format, quotas, |_| true)?;
    if matches!(format, Format::Table) && !quotas.dropped.is_empty() {
        let counts = quotas
            .dropped
            .iter()
            .map(|(reason, count)| format!("{reason} {count}"));
        note(&format!(
            "dropped messages: {}",
            counts.collect::<Vec<_>>().join(", ")
        ));
    }
    Ok(())
}

/// JSON always has all quotas.
fn show_only(
    format: Format,
    quotas: &TenantQuotas,
    is_shown: impl Fn(&QuotaDetails) -> bool,
) -> anyhow::Result<()> {
    print(format, quotas, || {
        let mut table = Table::new(&[
            "quota",
            "limit",
            "unit",
            "source",
            "plan's limit",
            "usage",
            "peak",
            "exceeded",
        ])
        .with_optional(&["plan's limit", "peak", "source"]);
        for quota in quotas.data.iter().filter(|quota| is_shown(quota)) {
            table.row(row(quota, quotas.plan.as_str()));
        }
        table
    })
}

fn row(quota: &QuotaDetails, plan: &str) -> [String; 8] {
    let figure = |figure: Option<u64>| {
        figure
            .map(|n| amount_cell(n, &quota.unit))
            .unwrap_or_default()
    };
    let value = |limit: Option<u64>| {
        limit.map_or_else(|| UNLIMITED.to_owned(), |n| amount_cell(n, &quota.unit))
    };
    let mut source = match quota.source {
        QuotaSource::Plan => format!("plan {plan}"),
        QuotaSource::Override => quota.reason.as_ref().map_or_else(
            || "override".to_owned(),
            |reason| format!("override: {reason}"),
        ),
    };
    if quota.observe {
        source += " (only observed)";
    }
    if let Some(end) = quota.ends_at.and_then(|end| end.format(&Rfc3339).ok()) {
        source = format!("{source} (until {end})");
    }
    let source = if quota.capped {
        "cap".to_owned()
    } else {
        source
    };
    [
        quota.name.clone(),
        value(quota.limit),
        unit_cell(&quota.unit),
        source,
        value(quota.plan_limit),
        figure(quota.usage),
        figure(quota.peak),
        quota
            .exceeded
            .map(|n| amount_cell(n, "times"))
            .unwrap_or_default(),
    ]
}

pub(super) fn quota_value(text: &str) -> Result<(String, Option<u64>), String> {
    let (name, value) = text
        .split_once('=')
        .ok_or("must have the form QUOTA=VALUE")?;
    if value == UNLIMITED {
        return Ok((name.to_owned(), None));
    }
    let (with_unit, example) = match unit_of(name) {
        "bytes" | "bytes per second" => (bytes(value), ", a size such as 512KiB or 100MiB,"),
        "seconds" => (seconds(value).ok(), ", a duration such as 90s or 7d,"),
        _ => (None, ""),
    };
    let limit = value.parse().ok().or(with_unit);
    let limit =
        limit.ok_or_else(|| format!("{value:?} must be a whole number{example} or {UNLIMITED}"))?;
    Ok((name.to_owned(), Some(limit)))
}

/// Empty for a limit that only a newer server knows.
pub(super) fn unit_of(name: &str) -> &'static str {
    LIMITS
        .iter()
        .find(|row| row.name == name)
        .map_or("", |row| row.unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_numbers_or_unlimited() {
        assert_eq!(
            quota_value("connections=5"),
            Ok(("connections".into(), Some(5)))
        );
        assert_eq!(
            quota_value("connections=unlimited"),
            Ok(("connections".into(), None))
        );
        for (text, limit) in [
            ("session_bytes=100MiB", 100 << 20),
            ("session_bytes=2 GiB", 2 << 30),
            ("keep_alive_max_seconds=2m", 120),
        ] {
            assert_eq!(quota_value(text).unwrap().1, Some(limit));
        }
        for bad in [
            "connections=1m",
            "connections=1KiB",
            "session_bytes=1MB",
            "session_bytes=1.000KiB",
            "session_bytes=99999999TiB",
            "connections",
            "connections=",
            "connections=-1",
            "connections=1e3",
        ] {
            assert!(quota_value(bad).is_err(), "{bad}");
        }
    }
}
