//! `tessera invoice`: what tenants and organizations are charged.

use std::collections::HashSet;

use anyhow::{Context as _, bail, ensure};
use tessera_api_types::{Invoice, InvoiceLine, InvoiceSummary};
use tessera_sdk::rest::Client;

use super::owner::{Owner, OwnerArgs, with_options};
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::output::{Format, Table, note, print, print_text, word};
use crate::units::{bytes_text, count_text, duration_text, money_text};

/// The most invoices that are listed, and the most lines of one.
const ITEMS_MAX: usize = 1_000_000;
/// The most tenants whose lines the API returns at once.
const PAGE_TENANTS_MAX: u64 = tessera_api_types::headers::PAGE_LIMIT_MAX as u64;
/// With fewer tenants, the lines are as quick to read as a summary.
const SUMMARY_TENANTS_MIN: u64 = 4;

#[derive(Debug, clap::Args)]
pub(crate) struct InvoiceArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    owner: OwnerArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List an organization's invoices. With a platform key, list all invoices of a month.
    List {
        /// Month to list with a platform key, such as 2027-01. Default: the current month.
        #[arg(long)]
        month: Option<String>,
    },
    /// Show an invoice with its line items.
    Get {
        /// Month, such as 2027-01. The current month is a preview.
        #[arg(default_value = "current")]
        month: String,
        /// Show what the same usage would cost on this plan.
        #[arg(long)]
        plan: Option<String>,
        /// Show only the sums of an organization's 500 most expensive tenants, and of the rest.
        #[arg(long)]
        summary: bool,
    },
}

impl InvoiceArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        let owner = self.owner.owner(&client).await?;
        match self.action {
            Action::List { month } => {
                let invoices = list(&client, &owner, month.as_deref())
                    .await
                    .context("listing invoices")?;
                print(format, &invoices, || sums(&invoices))?;
                if matches!((&owner, format), (Owner::Platform, Format::Table)) {
                    note_total(&invoices);
                }
                Ok(())
            }
            Action::Get {
                month,
                plan,
                summary,
            } => {
                let invoice = get(&client, &owner, &month, plan.as_deref(), summary)
                    .await
                    .context("reading the invoice")?;
                show(format, &invoice, summary)
            }
        }
    }
}

fn show(format: Format, invoice: &Invoice, only_summary: bool) -> anyhow::Result<()> {
    match (&invoice.summary, format) {
        (Some(summary), _) if only_summary => {
            print(format, invoice, || by_tenant(invoice, summary))?;
        }
        (Some(summary), Format::Table) if summary.tenant_count >= SUMMARY_TENANTS_MIN => {
            print(format, invoice, || by_tenant(invoice, summary))?;
            print_text("\n")?;
            print(format, invoice, || lines(invoice))?;
        }
        _ => print(format, invoice, || lines(invoice))?,
    }
    note(&heading(invoice));
    let tax_note = invoice
        .buyer
        .as_ref()
        .and_then(|buyer| buyer.tax_note.as_deref());
    tax_note
        .unwrap_or("This invoice includes no tax.")
        .lines()
        .for_each(note);
    Ok(())
}

fn note_total(invoices: &[Invoice]) {
    if let Some(currency) = invoices.first().and_then(|first| first.currency.as_ref()) {
        let total = invoices
            .iter()
            .map(|invoice| invoice.total)
            .fold(0, u64::saturating_add);
        note(&format!("total {} {currency}", money_text(total)));
    }
}

async fn list(client: &Client, owner: &Owner, month: Option<&str>) -> anyhow::Result<Vec<Invoice>> {
    let api = client.api();
    Ok(match (owner, month) {
        (Owner::Platform, _) => {
            with_options!(api.list_platform_invoices(), month: month)
                .collect(ITEMS_MAX)
                .await?
        }
        (Owner::Organization(name), None) => {
            api.list_organization_invoices(name)
                .collect(ITEMS_MAX)
                .await?
        }
        (Owner::Organization(_), Some(_)) | (Owner::Tenant(_), _) => bail!(WrongArgument(
            "`tessera invoice get MONTH` shows one month of a tenant or an organization".to_owned()
        )),
    })
}

async fn get(
    client: &Client,
    owner: &Owner,
    month: &str,
    plan: Option<&str>,
    only_summary: bool,
) -> anyhow::Result<Invoice> {
    let api = client.api();
    let organization = match owner {
        Owner::Platform => bail!(WrongArgument("give --tenant or --organization".to_owned())),
        Owner::Tenant(_) if only_summary => {
            bail!(WrongArgument("--summary needs --organization".to_owned()))
        }
        Owner::Tenant(name) => {
            return Ok(with_options!(api.get_tenant_invoice(name, month), plan: plan).await?);
        }
        Owner::Organization(name) => name,
    };
    let page = |month: &str| {
        with_options!(api.get_organization_invoice(organization, month), plan: plan)
            .limit(PAGE_TENANTS_MAX)
    };
    let mut invoice = page(month).summary(PAGE_TENANTS_MAX).await?;
    if only_summary {
        (invoice.lines, invoice.next_cursor) = (None, None);
    }
    while let Some(cursor) = invoice.next_cursor.take() {
        // `current` may name another month by now.
        let next = page(&invoice.month).cursor(&cursor).await?;
        let lines = invoice.lines.get_or_insert_default();
        lines.extend(next.lines.into_iter().flatten());
        ensure!(
            lines.len() <= ITEMS_MAX,
            "it has more than {ITEMS_MAX} lines"
        );
        invoice.next_cursor = next.next_cursor;
    }
    Ok(invoice)
}

fn sums(invoices: &[Invoice]) -> Table {
    let headings = &[
        "month", "payer", "name", "status", "currency", "base", "usage", "waived", "total",
        "forecast",
    ];
    let mut table = Table::new(headings)
        .with_numbers_from(5)
        .with_optional(&["waived", "base", "usage", "name"]);
    for invoice in invoices {
        let deleted = || invoice.organization.map(|id| id.to_string());
        table.row([
            invoice.month.clone(),
            invoice.slug.clone().or_else(deleted).unwrap_or_default(),
            invoice
                .buyer
                .as_ref()
                .map(|buyer| buyer.name.clone())
                .unwrap_or_default(),
            word(invoice.status),
            invoice.currency.clone().unwrap_or_default(),
            money_text(invoice.base_charges),
            money_text(invoice.usage_charges),
            money_text(invoice.waived),
            money_text(invoice.total),
            forecast(invoice).map(money_text).unwrap_or_default(),
        ]);
    }
    table
}

fn forecast(invoice: &Invoice) -> Option<u64> {
    invoice.forecast.filter(|_| !invoice.forecast_pending)
}

fn by_tenant(invoice: &Invoice, summary: &InvoiceSummary) -> Table {
    let mut table = Table::new(&["tenant", "plan", "base", "usage", "charge"]).with_numbers_from(2);
    let mut row = |name: String, plan: String, base: u64, usage: u64| {
        let [base, usage, charge] = [base, usage, base.saturating_add(usage)].map(money_text);
        table.row([name, plan, base, usage, charge]);
    };
    let (mut base_left, mut usage_left) = (invoice.base_charges, invoice.usage_charges);
    for tenant in &summary.tenants {
        let (base, usage) = (tenant.base_charges, tenant.usage_charges);
        row(
            tenant.tenant_slug.to_string(),
            tenant.plan.to_string(),
            base,
            usage,
        );
        (base_left, usage_left) = (
            base_left.saturating_sub(base),
            usage_left.saturating_sub(usage),
        );
    }
    let others = summary
        .tenant_count
        .saturating_sub(summary.tenants.len() as u64);
    if others > 0 {
        row(
            format!("{} more", count_text(others)),
            String::new(),
            base_left,
            usage_left,
        );
    }
    add_sums::<5>(&mut table, invoice);
    table
}

/// Leaves out the items that were not used.
fn lines(invoice: &Invoice) -> Table {
    let mut table = Table::new(&[
        "tenant", "plan", "item", "used", "included", "price", "charge",
    ])
    .with_numbers_from(3)
    .with_optional(&["plan", "included"]);
    let lines = invoice.lines.as_deref().unwrap_or_default();
    let divided: HashSet<_> = lines
        .iter()
        .filter(|line| line.item == "base" && line.used != line.per)
        .map(|line| line.tenant)
        .collect();
    for line in lines.iter().filter(|line| line.used > 0) {
        table.row([
            line.tenant_slug.to_string(),
            plan_text(line, divided.contains(&line.tenant)),
            line.item.clone(),
            amount_text(line, line.used),
            amount_text(line, line.included),
            format!(
                "{} / {}",
                money_text(line.price),
                amount_text(line, line.per)
            ),
            money_text(line.charge),
        ]);
    }
    add_sums::<7>(&mut table, invoice);
    table
}

/// Ends a table with what is deducted, and with the total.
fn add_sums<const COLUMNS: usize>(table: &mut Table, invoice: &Invoice) {
    let mut sum = |name: &str, money: String| {
        let mut row = [const { String::new() }; COLUMNS];
        (row[0], row[COLUMNS - 1]) = (name.to_owned(), money);
        table.row(row);
    };
    for (name, amount) in [
        ("above the spend limit", invoice.waived),
        ("credit", invoice.credit),
    ] {
        if amount > 0 {
            sum(name, format!("-{}", money_text(amount)));
        }
    }
    sum("total", money_text(invoice.total));
}

/// If a tenant's month is prorated, each plan has the beginning of its period, in UTC.
fn plan_text(line: &InvoiceLine, is_divided: bool) -> String {
    let plan = format!("{} v{}", line.plan, line.plan_version);
    match line.period_start.filter(|_| is_divided) {
        Some(start) => format!(
            "{plan} from {} {:02}:{:02}",
            start.date(),
            start.hour(),
            start.minute()
        ),
        None => plan,
    }
}

fn amount_text(line: &InvoiceLine, amount: u64) -> String {
    match line.unit.as_str() {
        "bytes" => bytes_text(amount),
        "byte_days" => bytes_text(amount) + "-days",
        "seconds" => duration_text(amount),
        _ => count_text(amount),
    }
}

fn heading(invoice: &Invoice) -> String {
    let currency = invoice
        .currency
        .iter()
        .map(|currency| format!("in {currency}"));
    let forecast =
        forecast(invoice).map(|money| format!("forecast for the month {}", money_text(money)));
    let parts = [invoice.month.clone(), word(invoice.status)].into_iter();
    parts
        .chain(currency)
        .chain(forecast)
        .collect::<Vec<_>>()
        .join(", ")
}
