//! Times previews, metrics and the closing of a month, and compares their results with sums that SQL takes of the usage.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde::Serialize;
use tessera_sdk::rest::Client;
use tessera_sdk::types::{
    InvoiceStatus, NewApiKey, NewPlanVersion, Price, Prices, Role, SpendAction, SpendLimitPut,
};
use tokio::time::sleep;

use super::population::{GROUP, Population};
use crate::compare::say;
use crate::machines::sql;
use crate::many_tenants::database::count;
use crate::many_tenants::pages::client_with;
use crate::many_tenants::population::{LARGE, organization, slug};

/// The base price, in millionths.
const BASE: u64 = 1_000;
/// What a row of usage costs beyond that, at the prices of [`set_prices`]. Nothing needs rounding.
const SPENT: &str = "messages_in + messages_out + stored_byte_days";
/// How long the job that closes invoices may take, and how much longer for each tenant.
const JOB_MAX: Duration = Duration::from_mins(1);
const TENANT_MAX: Duration = Duration::from_micros(300);
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// Lets the billed tenants begin with the month, so that none has a prorated base price.
const BACKDATE: &str = "update plan_periods set began_at = least(began_at, tessera_running_month())
    where tenant_id in (select tenant_id from usage where step = '1mo' and start = tessera_running_month())";

/// One timed step. Its failure does not end the run, which would lose the other figures.
#[derive(Debug, Serialize)]
pub(super) struct Check {
    name: &'static str,
    seconds: f64,
    pub(super) error: Option<String>,
}

/// What some tenants must be charged.
#[derive(Debug, Clone, Copy)]
struct Expected {
    tenants: u64,
    spent: u64,
}

struct Billing {
    platform: Client,
    /// With a key of the large organization.
    customer: Client,
    population: Population,
    month: String,
}

/// Tenants that are created afterwards pay [`BASE`], and one millionth for each message and for each stored byte and day.
pub(super) async fn set_prices(platform: &Client, plan: &str) -> anyhow::Result<()> {
    let api = platform.api();
    api.get_plan(plan).await.context("--plan")?;
    let mut prices = Prices::default();
    (prices.currency, prices.base) = ("EUR".to_owned(), BASE);
    prices.messages = Price::new(0, 1, 1);
    prices.storage_gib_days = Price::new(0, 1 << 30, 1);
    let mut version = NewPlanVersion::default();
    version.prices = Some(Some(prices));
    api.create_plan_version(plan, &version).await?;
    Ok(())
}

/// No usage may arrive meanwhile. It leaves the date of billing in the next month.
pub(super) async fn check_all(
    platform: &Client,
    population: Population,
    plan: &str,
) -> anyhow::Result<Vec<Check>> {
    let billing = Billing::new(platform, population).await?;
    sql(BACKDATE).await?;
    // This tenant belongs to the large organization. It has usage only in a small run.
    let idle = slug((population.tenants - 1) / 2 * 2);
    let is_large = format!("organization_id = decode(md5('{LARGE}'), 'hex')");
    let of_idle = Expected::of(&format!("slug = '{idle}'")).await?;
    let of_large = Expected::of(&is_large).await?;
    let of_all = Expected::of("true").await?;
    let sessions =
        count("select coalesce(sum(usage), 0) from quota_usage where name = 'sessions'").await?;
    say(&format!(
        "  to be billed: {of_all:?}, of which in one organization: {of_large:?}"
    ));
    Ok(vec![
        check("platform metrics", billing.metrics(sessions)).await,
        check("list and search of organizations", billing.organizations()).await,
        check("plans of the large organization", billing.plans(plan)).await,
        check("preview of an idle tenant", billing.tenant(&idle, of_idle)).await,
        check("preview of the large organization", billing.large(of_large)).await,
        check(
            "previews of all payers",
            billing.payers(InvoiceStatus::Preview, of_all),
        )
        .await,
        check("spend limit", billing.set_spend_limit(of_large)).await,
        check("closing of the month", billing.close(of_all)).await,
        check(
            "invoices of all payers",
            billing.payers(InvoiceStatus::Closed, of_all),
        )
        .await,
    ])
}

async fn check(name: &'static str, work: impl Future<Output = anyhow::Result<()>>) -> Check {
    let begun = Instant::now();
    let error = work.await.err().map(|error| format!("{error:#}"));
    let (took, result) = (begun.elapsed(), error.as_deref().unwrap_or("correct"));
    say(&format!("  {name}, {took:.1?}: {result}"));
    Check {
        name,
        seconds: took.as_secs_f64(),
        error,
    }
}

fn require(what: &str, found: u64, expected: u64) -> anyhow::Result<()> {
    ensure!(found == expected, "{what} is {found}, not {expected}");
    Ok(())
}

impl Expected {
    /// Of the tenants whose usage in the running month meets a condition.
    async fn of(condition: &str) -> anyhow::Result<Self> {
        let rows = format!(
            "from usage where step = '1mo' and start = tessera_running_month() and {condition}"
        );
        Ok(Self {
            tenants: count(&format!("select count(*) {rows}")).await?,
            spent: count(&format!("select coalesce(sum({SPENT}), 0) {rows}")).await?,
        })
    }

    const fn total(self) -> u64 {
        self.tenants * BASE + self.spent
    }
}

impl Billing {
    async fn new(platform: &Client, population: Population) -> anyhow::Result<Self> {
        let (api, key) = (platform.api(), |role| NewApiKey::new("billing", role));
        let of_platform = api
            .create_platform_api_key(&key(Role::PlatformAdmin))
            .await?;
        let of_customer = api
            .create_organization_api_key(LARGE, &key(Role::TenantAdmin))
            .await?;
        let month = sql("select to_char(now() at time zone 'UTC', 'YYYY-MM')").await?;
        Ok(Self {
            platform: client_with(platform, &of_platform)?,
            customer: client_with(platform, &of_customer)?,
            population,
            month: month.trim().to_owned(),
        })
    }

    async fn metrics(&self, sessions: u64) -> anyhow::Result<()> {
        let page = self.platform.api().get_platform_metrics().text().await?;
        let value = page
            .lines()
            .find_map(|line| line.strip_prefix("tessera_inbox_sessions "));
        let value = value.context("tessera_inbox_sessions is missing")?;
        require("the number of sessions", value.parse()?, sessions)
    }

    async fn organizations(&self) -> anyhow::Result<()> {
        let list = || self.platform.api().list_organizations();
        ensure!(list().next().await?.is_some(), "the list is empty");
        let last = organization(self.population.tenants - 1);
        let found = list().q(&last).collect(2).await?;
        ensure!(
            matches!(&found[..], [only] if only.slug == last),
            "a search for {last} finds {found:?}"
        );
        Ok(())
    }

    async fn plans(&self, plan: &str) -> anyhow::Result<()> {
        let plans = self.customer.api().list_plans().collect(usize::MAX).await?;
        ensure!(
            plans.iter().any(|offered| offered.slug.as_str() == plan),
            "the plan {plan} is missing"
        );
        Ok(())
    }

    async fn tenant(&self, tenant: &str, expected: Expected) -> anyhow::Result<()> {
        let invoice = self.platform.api().get_tenant_invoice(tenant, &self.month);
        require("the total", invoice.await?.total, expected.total())
    }

    /// All tenants that store something belong to it.
    async fn large(&self, expected: Expected) -> anyhow::Result<()> {
        let api = self.platform.api();
        let invoice = api.get_organization_invoice(LARGE, &self.month).await?;
        let (billed, storing) = (expected.tenants, self.population.tenants.div_ceil(GROUP));
        ensure!(
            billed >= u64::from(storing),
            "{storing} tenants store data, but only {billed} have usage"
        );
        require("the total", invoice.total, expected.total())
    }

    async fn payers(&self, status: InvoiceStatus, expected: Expected) -> anyhow::Result<()> {
        let list = self.platform.api().list_platform_invoices();
        let invoices = list.month(&self.month).collect(usize::MAX).await?;
        ensure!(
            invoices.iter().all(|invoice| invoice.status == status),
            "not all invoices have the status {status:?}"
        );
        let total = invoices.iter().map(|invoice| invoice.total).sum();
        require("the sum of the totals", total, expected.total())
    }

    /// Less than half of the limit is spent, so nobody is notified.
    async fn set_spend_limit(&self, expected: Expected) -> anyhow::Result<()> {
        let limit = SpendLimitPut::new(3 * expected.total(), SpendAction::Stop);
        let api = self.platform.api();
        let set = api.put_organization_spend_limit(LARGE, &limit).await?;
        require("the spent amount", set.value.spent, expected.spent)
    }

    /// The control plane's own job does it, one day after it has seen the month end.
    async fn close(&self, expected: Expected) -> anyhow::Result<()> {
        let month = format!("'{}-01Z'", self.month);
        let end = format!("tessera_month_end({month})");
        let scheduled = format!("select count(*) from invoice_runs where month = {month}");
        self.run_job(&end, &scheduled).await?;
        let finished = format!("{scheduled} and finished_at is not null");
        self.run_job(&format!("{end} + interval '24 hours'"), &finished)
            .await?;
        let total = format!(
            "select sum(base_charges + usage_charges) from tenant_invoices where month = {month}"
        );
        require(
            "the sum over tenants",
            count(&total).await?,
            expected.total(),
        )
    }

    /// Sets the date of billing, wakes the job, and waits until the query `done` counts a row.
    async fn run_job(&self, date: &str, done: &str) -> anyhow::Result<()> {
        sql(&format!(
            "create or replace function tessera_billing_time() returns timestamptz language sql stable return {date}"
        ))
        .await?;
        sql("update jobs set due_at = now() where name = 'close_invoices'").await?;
        let limit = JOB_MAX + TENANT_MAX * self.population.tenants;
        let deadline = Instant::now() + limit;
        while count(done).await? == 0 {
            ensure!(Instant::now() < deadline, "still 0 after {limit:?}: {done}");
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }
}
