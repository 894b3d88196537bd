//! `…/invoices` of tenants, of organizations and of the platform.

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::headers::PAGE_LIMIT_MAX;
use tessera_api_types::{
    ErrorCode, Invoice, InvoiceLine, InvoiceParty, InvoiceStatus, InvoiceSummary, InvoiceTenant,
    InvoiceTotals, Page,
};
use tessera_domain::Scope;
use tessera_domain::billing::{Month, Party, PeriodLine, TenantSummary, TenantSums};
use tessera_store::Tx;
use tessera_store::billing::{
    BilledMonth, BillingSubject, InvoiceRange, InvoiceRow, Pricing, TenantInvoiceRow,
};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::quote::shortened;
use crate::request::read::Read;
use crate::routes::prices::offered_plan;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, serial_schema, text_schema};

/// Stands for the running month.
pub(super) const CURRENT: &str = "current";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_tenant_invoice))
        .routes(routes!(list_organization_invoices))
        .routes(routes!(get_organization_invoice))
        .routes(routes!(list_platform_invoices))
        .routes(routes!(get_platform_invoice_totals))
        .routes(routes!(get_platform_invoice));
    let pattern = format!("{}|{CURRENT}", Month::PATTERN);
    Resource::new(operations)
        .with_path_part("month", text_schema(&pattern, CURRENT.len(), CURRENT))
        .with_path_part("number", serial_schema())
}

/// How to price the usage of a tenant.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct TenantInvoiceParams {
    /// Previews the same usage at the newest prices of this plan, without spend limits.
    plan: Option<String>,
}

/// How to price the usage of an organization, and whose lines to show.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct OrganizationInvoiceParams {
    /// Previews the same usage at the newest prices of this plan, without spend limits.
    plan: Option<String>,
    /// The lines of so many tenants at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the response before.
    cursor: Option<String>,
    /// Adds a `summary` with so many of the tenants that cost the most: 1 to 500.
    #[param(minimum = 1, maximum = 500)]
    summary: Option<u32>,
}

/// Whose lines to show.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct NumberedInvoiceParams {
    /// The lines of so many tenants at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the response before.
    cursor: Option<String>,
    /// Adds a `summary` with so many of the tenants that cost the most: 1 to 500.
    #[param(minimum = 1, maximum = 500)]
    summary: Option<u32>,
}

/// Which invoices.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct MonthParams {
    /// Such as `2027-01`; the running one unless given.
    pub(super) month: Option<String>,
}

/// Which invoices.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct PlatformInvoiceParams {
    /// Such as `2027-01`; the running one unless given.
    month: Option<String>,
    /// `tenant` lists the invoice of each tenant with its lines, instead of that of each payer. Both lists have the same sum.
    #[param(inline)]
    by: Option<By>,
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
}

#[derive(Debug, Clone, Copy, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
enum By {
    Tenant,
}

/// What the invoices of one response have in common.
pub(super) struct Invoices {
    pub(super) billed: BilledMonth,
    pub(super) currency: Option<String>,
}

/// Gets a tenant's invoice of a month.
///
/// It has the usage under the tenant's present owner. A past month without usage has no invoice.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{month}", tag = "billing",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("month" = String, Path, description = "Such as `2027-01`, or `current`"), TenantInvoiceParams),
    responses((status = 200, body = Invoice, description = "The invoice, or its preview")))]
async fn get_tenant_invoice(
    read: Read,
    At((name, month)): At<(String, String)>,
    Params(params): Params<TenantInvoiceParams>,
) -> Result<Response, ApiError> {
    let pricing = other_pricing(&read, params.plan.as_deref()).await?;
    let (mut tx, tenant) = read.begin_tenant(Scope::BillingRead, &name).await?;
    let invoices = Invoices::of(&mut tx, &month, pricing).await?;
    let subject = BillingSubject::Tenant(tenant.id, tenant.organization);
    let mut sums = invoices
        .find(&mut tx, subject, tenant.slug.to_string())
        .await?;
    let range = InvoiceRange::of(subject);
    let found = tx.tenant_invoices(&invoices.billed, &range, 1).await?.pop();
    tx.commit().await?;
    if let Some(row) = &found {
        // Usage may have arrived between the two reads, and the lines must add up.
        (sums.charges, sums.forecast) = (row.charges, row.forecast);
        sums.has_forecast = row.has_forecast;
    }
    let mut invoice = invoices.sums(sums);
    invoice.lines = Some(found.as_ref().map(lines).unwrap_or_default());
    Ok(Json(invoice).into_response())
}

/// Lists the invoices of an organization, the newest first and without their lines.
#[utoipa::path(get, path = "/v1/organizations/{organization}/invoices", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Invoice>, description = "A page")))]
async fn list_organization_invoices(
    read: Read,
    At(name): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    let paging = Paging::new(
        &read.app,
        format!("invoices of {}", organization.id),
        params,
    )?;
    let before = paging.after.parse().ok();
    let rows = tx.organization_invoices(organization.id, before, paging.rows());
    let rows = rows.await?;
    let currency = tx.currency().await?;
    tx.commit().await?;
    let page = paging.page(
        rows,
        |(billed, _)| billed.month.to_string(),
        |(billed, row)| {
            let currency = currency.clone();
            Invoices { billed, currency }.sums(row)
        },
    );
    Ok(Json(page).into_response())
}

/// Gets an organization's invoice of a month.
///
/// The sums are of all its tenants, also of deleted ones. The lines come in pages. A past month without usage has no invoice.
///
/// A preview prices every tenant anew for each page. To get all lines of a large organization, take the CSV file.
#[utoipa::path(get, path = "/v1/organizations/{organization}/invoices/{month}", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("month" = String, Path, description = "Such as `2027-01`, or `current`"), OrganizationInvoiceParams),
    responses((status = 200, body = Invoice, description = "The invoice, or its preview")))]
async fn get_organization_invoice(
    read: Read,
    At((name, month)): At<(String, String)>,
    Params(params): Params<OrganizationInvoiceParams>,
) -> Result<Response, ApiError> {
    let OrganizationInvoiceParams {
        plan,
        limit,
        cursor,
        summary,
    } = params;
    let pricing = other_pricing(&read, plan.as_deref()).await?;
    let (mut tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    let invoices = Invoices::of(&mut tx, &month, pricing).await?;
    let subject = BillingSubject::Organization(organization.id);
    let (row, summary) = match summary_len(summary)? {
        Some(len) => {
            let (found, summary) = tx
                .summarized_invoice(&invoices.billed, subject, len)
                .await?;
            let row = invoices.or_empty(&mut tx, found, subject, organization.slug);
            (row.await?, Some(summary))
        }
        None => (
            invoices.find(&mut tx, subject, organization.slug).await?,
            None,
        ),
    };
    invoices
        .page(&read, tx, row, summary, ListParams { limit, cursor })
        .await
}

/// Gets a closed invoice by its number.
///
/// Its payer may have been deleted. The lines come in pages, and `limit` counts their tenants.
#[utoipa::path(get, path = "/v1/platform/invoices/{number}", tag = "billing",
    params(("number" = String, Path, description = "Its number"), NumberedInvoiceParams),
    responses((status = 200, body = Invoice, description = "The invoice")))]
async fn get_platform_invoice(
    read: Read,
    At(number): At<String>,
    Params(params): Params<NumberedInvoiceParams>,
) -> Result<Response, ApiError> {
    let NumberedInvoiceParams {
        limit,
        cursor,
        summary,
    } = params;
    let mut tx = read.begin(Scope::BillingRead).await?;
    let (invoices, row) = Invoices::numbered(&mut tx, &number).await?;
    let summary = match summary_len(summary)? {
        Some(len) => Some(
            tx.summarized_invoice(&invoices.billed, row.subject, len)
                .await?
                .1,
        ),
        None => None,
    };
    invoices
        .page(&read, tx, row, summary, ListParams { limit, cursor })
        .await
}

/// Gets the sums of all payers' invoices in a month.
#[utoipa::path(get, path = "/v1/platform/invoice-totals", tag = "billing", params(MonthParams),
    responses((status = 200, body = InvoiceTotals, description = "The sums")))]
async fn get_platform_invoice_totals(
    read: Read,
    Params(params): Params<MonthParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::BillingRead).await?;
    let month = params.month.as_deref().unwrap_or(CURRENT);
    let Invoices { billed, currency } = Invoices::of(&mut tx, month, None).await?;
    let (count, sums) = tx.invoice_totals(&billed).await?;
    tx.commit().await?;
    let mut totals = InvoiceTotals::default();
    (totals.month, totals.currency) = (billed.month.to_string(), currency);
    totals.invoice_count = count;
    totals.base_charges = sums.base.millionths();
    totals.usage_charges = sums.usage.millionths();
    totals.waived = sums.waived.millionths();
    totals.credit = sums.credit.millionths();
    totals.total = sums.total().millionths();
    Ok(Json(totals).into_response())
}

/// Lists the invoices of all payers in a month, without their lines.
///
/// A payer is an organization, or a tenant that has none. Deleted ones are listed too.
///
/// With `by=tenant`, an organization's tenants are charged up to its spend limit, and get its credit, in the order of their
/// ids.
#[utoipa::path(get, path = "/v1/platform/invoices", tag = "billing", params(PlatformInvoiceParams),
    responses((status = 200, body = Page<Invoice>, description = "A page")))]
async fn list_platform_invoices(
    read: Read,
    Params(params): Params<PlatformInvoiceParams>,
) -> Result<Response, ApiError> {
    let PlatformInvoiceParams {
        month,
        by,
        limit,
        cursor,
    } = params;
    let mut tx = read.begin(Scope::BillingRead).await?;
    let invoices = Invoices::of(&mut tx, month.as_deref().unwrap_or(CURRENT), None).await?;
    let billed = &invoices.billed;
    let list = format!("invoices in {} by {by:?}", billed.month);
    let paging = Paging::new(&read.app, list, ListParams { limit, cursor })?;
    let range = rest_of(InvoiceRange::ALL, &paging);
    let page = if by.is_some() {
        let rows = tx.owed_by_tenants(billed, &range, paging.rows()).await?;
        paging.page(
            rows,
            |row| row.subject().to_string(),
            |row| invoices.with_lines(&row),
        )
    } else {
        let rows = tx.payer_invoices(billed, &range, paging.rows()).await?;
        paging.page(
            rows,
            |row| row.subject.to_string(),
            |row| invoices.sums(row),
        )
    };
    tx.commit().await?;
    Ok(Json(page).into_response())
}

/// What the parameter `plan` asks for. It takes a transaction of its own, because a tenant's does not see which plans the
/// tenant's organization may choose.
async fn other_pricing(read: &Read, plan: Option<&str>) -> Result<Option<Pricing>, ApiError> {
    let Some(name) = plan else {
        return Ok(None);
    };
    let mut tx = read.begin_visible(Scope::PlansRead).await?;
    let plan = offered_plan(&mut tx, name).await?;
    tx.commit().await?;
    Ok(Some(Pricing::Plan(plan.slug, plan.version)))
}

/// Checks the parameter `summary`.
fn summary_len(given: Option<u32>) -> Result<Option<u32>, ApiError> {
    match given {
        Some(len) if !(1..=PAGE_LIMIT_MAX).contains(&len) => {
            let detail =
                format!("`summary` must be a whole number from 1 to {PAGE_LIMIT_MAX}; is {len}");
            Err(ApiError::new(ErrorCode::InvalidParameter, detail))
        }
        Some(_) | None => Ok(given),
    }
}

/// The part of a range that comes after the page before.
fn rest_of(range: InvoiceRange, paging: &Paging<'_>) -> InvoiceRange {
    match BillingSubject::parse(&paging.after) {
        Some(last) => range.after(last),
        None => range,
    }
}

impl Invoices {
    pub(super) async fn of(
        tx: &mut Tx,
        month: &str,
        pricing: Option<Pricing>,
    ) -> Result<Self, ApiError> {
        let named = (month != CURRENT).then(|| month.parse::<Month>());
        let named = named.transpose().map_err(|error| {
            let detail = format!(
                "`month` is {:?}, but {error}, or as `{CURRENT}`",
                shortened(month)
            );
            ApiError::new(ErrorCode::InvalidParameter, detail)
        })?;
        let mut billed = tx.billed_month(named).await?;
        if let Some(pricing) = pricing {
            billed.pricing = pricing;
        }
        let currency = tx.currency().await?;
        Ok(Self { billed, currency })
    }

    fn sums(&self, row: InvoiceRow) -> Invoice {
        let mut invoice = Invoice::default();
        invoice.month = self.billed.month.to_string();
        if self.billed.pricing == Pricing::Closed {
            invoice.status = InvoiceStatus::Closed;
        }
        invoice.currency.clone_from(&self.currency);
        invoice.organization = row.subject.organization();
        invoice.tenant = row.subject.tenant();
        invoice.slug = row.slug;
        (invoice.number, invoice.closed_at) = (row.head.number, row.head.closed_at);
        (invoice.seller, invoice.buyer) = (row.head.seller.map(party), row.head.buyer.map(party));
        invoice.base_charges = row.charges.base.millionths();
        invoice.usage_charges = row.charges.usage.millionths();
        invoice.waived = row.charges.waived.millionths();
        invoice.credit = row.charges.credit.millionths();
        invoice.credit_left = row.credit_left.millionths();
        invoice.total = row.charges.total().millionths();
        let forecast = row.forecast.total().millionths();
        invoice.forecast = self.billed.is_running().then_some(forecast);
        invoice.forecast_pending = self.billed.is_running() && !row.has_forecast;
        invoice
    }

    fn with_lines(&self, row: &TenantInvoiceRow) -> Invoice {
        let mut invoice = self.sums(row.sums());
        invoice.lines = Some(lines(row));
        invoice
    }

    /// The sums of a subject.
    pub(super) async fn find(
        &self,
        tx: &mut Tx,
        subject: BillingSubject,
        slug: String,
    ) -> Result<InvoiceRow, ApiError> {
        let (billed, range) = (&self.billed, InvoiceRange::of(subject));
        let found = if subject.payer() == subject {
            tx.payer_invoices(billed, &range, 1).await?.pop()
        } else {
            let tenants = tx.tenant_invoices(billed, &range, 1).await?;
            tenants.first().map(TenantInvoiceRow::sums)
        };
        self.or_empty(tx, found, subject, slug).await
    }

    /// The running month has a preview also before its first usage.
    async fn or_empty(
        &self,
        tx: &mut Tx,
        found: Option<InvoiceRow>,
        subject: BillingSubject,
        slug: String,
    ) -> Result<InvoiceRow, ApiError> {
        let billed = &self.billed;
        match found {
            Some(row) => Ok(row),
            None if billed.is_running() => Ok(tx.empty_preview(billed, subject, slug).await?),
            None => {
                let detail = format!("{slug} has no invoice for {}", billed.month);
                Err(ApiError::new(ErrorCode::NotFound, detail))
            }
        }
    }

    pub(super) async fn numbered(
        tx: &mut Tx,
        number: &str,
    ) -> Result<(Self, InvoiceRow), ApiError> {
        let unknown = || {
            let detail = format!("no invoice has the number {:?}", shortened(number));
            ApiError::new(ErrorCode::NotFound, detail)
        };
        let parsed: i64 = number.parse().map_err(|_| unknown())?;
        let (billed, row) = tx.numbered_invoice(parsed).await?.ok_or_else(unknown)?;
        let currency = tx.currency().await?;
        Ok((Self { billed, currency }, row))
    }

    /// Responds with a payer's sums, and a page of its lines.
    async fn page(
        &self,
        read: &Read,
        mut tx: Tx,
        row: InvoiceRow,
        summary: Option<TenantSummary>,
        params: ListParams,
    ) -> Result<Response, ApiError> {
        let list = format!("lines of {} in {}", row.subject, self.billed.month);
        let paging = Paging::new(&read.app, list, params)?;
        let range = rest_of(InvoiceRange::of(row.subject), &paging);
        let tenants = tx
            .tenant_invoices(&self.billed, &range, paging.rows())
            .await?;
        tx.commit().await?;
        let page = paging.page(tenants, |row| row.subject().to_string(), |row| lines(&row));
        let mut invoice = self.sums(row);
        (invoice.lines, invoice.next_cursor) = (Some(page.data.concat()), page.next_cursor);
        invoice.summary = summary.map(shown_summary);
        Ok(Json(invoice).into_response())
    }
}

fn party(party: Party) -> InvoiceParty {
    let mut shown = InvoiceParty::default();
    (shown.name, shown.address, shown.tax_id) = (party.name, party.address, party.tax_id);
    (shown.customer_id, shown.note) = (party.customer_id, party.note);
    shown.tax_note = party.tax_note;
    shown
}

fn shown_summary(summary: TenantSummary) -> InvoiceSummary {
    let tenant = |sums: TenantSums| {
        let mut shown = InvoiceTenant::new(sums.tenant, sums.slug, sums.plan);
        shown.base_charges = sums.charges.base.millionths();
        shown.usage_charges = sums.charges.usage.millionths();
        shown
    };
    let mut shown = InvoiceSummary::default();
    shown.tenant_count = summary.tenant_count;
    shown.tenants = summary.tenants.into_iter().map(tenant).collect();
    shown
}

pub(super) fn lines(row: &TenantInvoiceRow) -> Vec<InvoiceLine> {
    let shown = |PeriodLine { line, period }: &PeriodLine| {
        let (slug, plan) = (row.slug.clone(), row.plan.clone());
        let mut shown = InvoiceLine::new(row.tenant, slug, plan, row.plan_version);
        if let Some(period) = period {
            (shown.plan, shown.plan_version) = (period.plan.clone(), period.plan_version);
            (shown.period_start, shown.period_end) = (Some(period.start), Some(period.end));
        }
        line.item.name().clone_into(&mut shown.item);
        line.unit().clone_into(&mut shown.unit);
        (shown.used, shown.included) = (line.used, line.included);
        (shown.price, shown.per) = (line.price.millionths(), line.per);
        shown.charge = line.charge.millionths();
        shown
    };
    row.lines.iter().map(shown).collect()
}
