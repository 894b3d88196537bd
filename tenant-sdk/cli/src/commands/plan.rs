//! `tessera plan`: plans and their quotas.

use anyhow::Context as _;
use tessera_api_types::{NewPlanVersion, PlanLimit, PlanMove, PlanVersion, QuotaOverride};
use tessera_sdk::rest::Client;
use tessera_tenancy::LIMITS;

use super::plan_prices::{note_prices_of, note_version_prices};
use super::quota::{UNLIMITED, quota_value, quotas_help, show};
use super::{WaitArgs, note_applied};
use crate::access::ApiArgs;
use crate::output::{Format, Table, print};
use crate::units::{amount_cell, unit_cell};

/// The most plans that are listed.
const PLANS_MAX: usize = 10_000;

#[derive(Debug, clap::Args)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List plans with their limits and prices.
    List,
    /// Show a plan.
    Get {
        /// Plan slug.
        plan: String,
    },
    /// List the versions of a plan. Requires a platform key.
    Versions {
        /// Plan slug.
        plan: String,
    },
    /// Create a plan, or a new version of it. Existing tenants keep their version. Requires a platform key.
    #[command(after_long_help = quotas_help())]
    Set {
        /// Plan slug.
        plan: String,
        /// Limit and value: a number, a size such as 100MiB, a duration such as 7d, or unlimited.
        #[arg(required_unless_present = "like", value_name = "QUOTA=VALUE", value_parser = quota_value)]
        quotas: Vec<(String, Option<u64>)>,
        /// Copy all other limits from this plan.
        #[arg(long, value_name = "PLAN")]
        like: Option<String>,
    },
    /// Add a version with the plan's default limits. Requires a platform key.
    Reset {
        /// Plan slug.
        plan: BuiltIn,
    },
    /// Move a tenant to the newest version of its plan. Requires a platform key.
    Move {
        /// Tenant ID or slug.
        tenant: String,
        /// Target version. Default: the latest.
        #[arg(long, value_name = "VERSION")]
        to: Option<u16>,
        #[command(flatten)]
        wait: WaitArgs,
    },
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum BuiltIn {
    Free,
    Pro,
    Enterprise,
}

impl PlanArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::List => {
                let listing = client.api().list_plans().collect(PLANS_MAX).await;
                let found = listing.context("listing plans")?;
                print(format, &found, || table(&found))?;
                note_prices_of(format, &found);
                Ok(())
            }
            Action::Get { plan } => {
                let found = client.api().get_plan(&plan).await;
                let found = found.with_context(|| format!("reading plan {plan}"))?;
                print(format, &found, || table(std::slice::from_ref(&found)))?;
                note_prices_of(format, &[found]);
                Ok(())
            }
            Action::Versions { plan } => {
                let listing = client.api().list_plan_versions(&plan);
                let found = listing.collect(PLANS_MAX).await;
                let found = found.with_context(|| format!("listing versions of plan {plan}"))?;
                print(format, &found, || versions_table(&found))?;
                note_prices_of(format, &found);
                Ok(())
            }
            Action::Set { plan, quotas, like } => {
                let mut others = Vec::new();
                if let Some(like) = like {
                    let found = client.api().get_plan(&like).await;
                    others = found
                        .with_context(|| format!("reading plan {like}"))?
                        .limits;
                }
                let others = others.into_iter().map(|row| (row.name, row.limit));
                change(&client, format, &plan, others.chain(quotas)).await
            }
            Action::Reset { plan } => {
                let (slug, defaults) = match plan {
                    BuiltIn::Free => ("free", LIMITS.each_ref().map(|row| row.defaults.free)),
                    BuiltIn::Pro => ("pro", LIMITS.each_ref().map(|row| row.defaults.pro)),
                    BuiltIn::Enterprise => (
                        "enterprise",
                        LIMITS.each_ref().map(|row| row.defaults.enterprise),
                    ),
                };
                let names = LIMITS.iter().map(|row| row.name.to_owned());
                change(&client, format, slug, names.zip(defaults)).await
            }
            Action::Move { tenant, to, wait } => {
                let to = PlanMove { version: to };
                let call = client.api().put_plan_version(&tenant, &to);
                let moved = call.wait(wait.wait()).await;
                let quotas = moved.with_context(|| format!("moving {tenant}"))?.value;
                show(format, &quotas)?;
                note_version_prices(&client, quotas.plan.as_str(), to.version).await;
                note_applied("moved", quotas.applied);
                Ok(())
            }
        }
    }
}

async fn change(
    client: &Client,
    format: Format,
    plan: &str,
    quotas: impl Iterator<Item = (String, Option<u64>)>,
) -> anyhow::Result<()> {
    let mut version = NewPlanVersion::default();
    version.quotas = quotas
        .map(|(name, limit)| (name, QuotaOverride { limit }))
        .collect();
    let newest = client.api().create_plan_version(plan, &version).await;
    let newest = newest.with_context(|| format!("changing plan {plan}"))?;
    print(format, &newest, || {
        versions_table(std::slice::from_ref(&newest))
    })
}

fn versions_table(versions: &[PlanVersion]) -> Table {
    let mut table = Table::new(&["version", "quota", "limit", "unit"]);
    for plan in versions {
        add_rows(&mut table, &plan.version.to_string(), &plan.limits);
    }
    table
}

fn table(plans: &[PlanVersion]) -> Table {
    let mut table = Table::new(&["plan", "quota", "limit", "unit"]);
    for plan in plans {
        add_rows(&mut table, plan.slug.as_str(), &plan.limits);
    }
    table
}

fn add_rows(table: &mut Table, first: &str, limits: &[PlanLimit]) {
    for row in limits {
        let limit = row.limit.map(|limit| amount_cell(limit, &row.unit));
        table.row([
            first.to_owned(),
            row.name.clone(),
            limit.unwrap_or_else(|| UNLIMITED.to_owned()),
            unit_cell(&row.unit),
        ]);
    }
}
