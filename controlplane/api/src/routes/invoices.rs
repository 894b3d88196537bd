//! `…/invoices` of tenants, of organizations and of the platform.

use axum::response::{IntoResponse, Json, Response};
use serde::Deserialize;
use tessera_api_types::{ErrorCode, Invoice, InvoiceLine, InvoiceStatus, Page};
use tessera_domain::Scope;
use tessera_domain::billing::{Charges, Month, PeriodLine};
use tessera_store::Tx;
use tessera_store::billing::{
    BilledMonth, BillingSubject, InvoiceRange, InvoiceRow, Pricing, TenantInvoiceRow,
};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::extract::{At, Params};
use crate::handler::routes;
use crate::list::{ListParams, Paging};
use crate::quote::shortened;
use crate::read::Read;
use crate::resource::{Resource, text_schema};
use crate::routes::prices::offered_plan;

/// Stands for the running month.
const CURRENT: &str = "current";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_tenant_invoice))
        .routes(routes!(list_organization_invoices))
        .routes(routes!(get_organization_invoice))
        .routes(routes!(list_platform_invoices));
    let pattern = format!("{}|{CURRENT}", Month::PATTERN);
    Resource::new(operations).with_path_part("month", text_schema(&pattern, CURRENT.len(), CURRENT))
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
struct Invoices {
    billed: BilledMonth,
    currency: Option<String>,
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
    let range = InvoiceRange::of(subject);
    let found = tx.tenant_invoices(&invoices.billed, &range, 1).await?.pop();
    tx.commit().await?;
    let invoice = match found {
        Some(row) => invoices.with_lines(&row),
        None => invoices.without_usage(subject, tenant.slug.to_string())?,
    };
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
    } = params;
    let pricing = other_pricing(&read, plan.as_deref()).await?;
    let (mut tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    let invoices = Invoices::of(&mut tx, &month, pricing).await?;
    let (billed, subject) = (
        &invoices.billed,
        BillingSubject::Organization(organization.id),
    );
    let list = format!("lines of {subject} in {}", billed.month);
    let paging = Paging::new(&read.app, list, ListParams { limit, cursor })?;
    let range = InvoiceRange::of(subject);
    let mut invoice = match tx.payer_invoices(billed, &range, 1).await?.pop() {
        Some(row) => invoices.sums(row),
        None => invoices.without_usage(subject, organization.slug)?,
    };
    let range = rest_of(range, &paging);
    let tenants = tx.tenant_invoices(billed, &range, paging.rows()).await?;
    tx.commit().await?;
    let page = paging.page(tenants, |row| row.subject().to_string(), |row| lines(&row));
    (invoice.lines, invoice.next_cursor) = (Some(page.data.concat()), page.next_cursor);
    Ok(Json(invoice).into_response())
}

/// Lists the invoices of all payers in a month, without their lines.
///
/// A payer is an organization, or a tenant that has none. Deleted ones are listed too.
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

/// The part of a range that comes after the page before.
fn rest_of(range: InvoiceRange, paging: &Paging<'_>) -> InvoiceRange {
    match BillingSubject::parse(&paging.after) {
        Some(last) => range.after(last),
        None => range,
    }
}

impl Invoices {
    async fn of(tx: &mut Tx, month: &str, pricing: Option<Pricing>) -> Result<Self, ApiError> {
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
        invoice.base_charges = row.charges.base.millionths();
        invoice.usage_charges = row.charges.usage.millionths();
        invoice.waived = row.charges.waived.millionths();
        invoice.total = row.charges.total().millionths();
        let forecast = row.forecast.total().millionths();
        invoice.forecast = self.billed.is_running().then_some(forecast);
        invoice
    }

    fn with_lines(&self, row: &TenantInvoiceRow) -> Invoice {
        let mut invoice = self.sums(row.sums());
        invoice.lines = Some(lines(row));
        invoice
    }

    /// The running month has a preview also before its first usage.
    fn without_usage(&self, subject: BillingSubject, slug: String) -> Result<Invoice, ApiError> {
        if !self.billed.is_running() {
            let detail = format!("{slug} has no invoice for {}", self.billed.month);
            return Err(ApiError::new(ErrorCode::NotFound, detail));
        }
        let mut invoice = self.sums(InvoiceRow {
            subject,
            slug: Some(slug),
            charges: Charges::default(),
            forecast: Charges::default(),
        });
        invoice.lines = Some(Vec::new());
        Ok(invoice)
    }
}

fn lines(row: &TenantInvoiceRow) -> Vec<InvoiceLine> {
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
