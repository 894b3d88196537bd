//! Invoices as CSV files. They are for spreadsheets, so their money is in whole units, and not in millionths.

use axum::response::Response;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _, stream};
use tessera_api_types::InvoiceLine;
use tessera_domain::Scope;
use tessera_domain::billing::{Money, Party};
use tessera_store::billing::{BillingSubject, InvoiceRange, InvoiceRow, Pricing};
use tessera_store::{Store, View};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::request::csv::{Cell, CsvExport, Row};
use crate::request::read::Read;
use crate::routes::invoices::{CURRENT, Invoices, MonthParams, lines};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// Tenants or payers that one transaction reads.
const PAGE_LEN: u32 = 100;

/// Every row of every file begins with these.
const HEAD_COLUMNS: &[&str] = &[
    "number",
    "month",
    "status",
    "closed_at",
    "slug",
    "seller_name",
    "seller_address",
    "seller_tax_id",
    "buyer_name",
    "buyer_address",
    "buyer_tax_id",
    "customer_id",
    "currency",
];
const LINE_COLUMNS: &[&str] = &[
    "item",
    "tenant",
    "tenant_slug",
    "plan",
    "plan_version",
    "period_start",
    "period_end",
    "unit",
    "used",
    "included",
    "price",
    "per",
    "charge",
];
const SUM_COLUMNS: &[&str] = &["base_charges", "usage_charges", "waived", "credit", "total"];
/// Every row ends with it. Programs may read the other columns by their position.
const LAST_COLUMN: &[&str] = &["tax_note"];

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_tenant_invoice_csv))
        .routes(routes!(get_organization_invoice_csv))
        .routes(routes!(get_platform_invoice_csv))
        .routes(routes!(list_platform_invoices_csv));
    Resource::new(operations)
}

/// Gets a tenant's invoice of a month, as CSV.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{month}/lines.csv", tag = "billing",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("month" = String, Path, description = "Such as `2027-01`, or `current`")),
    responses((status = 200, content_type = "text/csv", body = String, description = "Money is in whole units, such as 12.50")))]
async fn get_tenant_invoice_csv(
    read: Read,
    export: CsvExport,
    At((name, month)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::BillingRead, &name).await?;
    let invoices = Invoices::of(&mut tx, &month, None).await?;
    let subject = BillingSubject::Tenant(tenant.id, tenant.organization);
    let row = invoices
        .find(&mut tx, subject, tenant.slug.to_string())
        .await?;
    tx.commit().await?;
    send_invoice(&read, export, View::Tenant(tenant.id), invoices, &row).await
}

/// Gets an organization's invoice of a month, as CSV.
///
/// What is waived and what credits pay are rows with a negative `charge`, so that column adds up to the total.
#[utoipa::path(get, path = "/v1/organizations/{organization}/invoices/{month}/lines.csv", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("month" = String, Path, description = "Such as `2027-01`, or `current`")),
    responses((status = 200, content_type = "text/csv", body = String, description = "Money is in whole units, such as 12.50")))]
async fn get_organization_invoice_csv(
    read: Read,
    export: CsvExport,
    At((name, month)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    let invoices = Invoices::of(&mut tx, &month, None).await?;
    let subject = BillingSubject::Organization(organization.id);
    let row = invoices.find(&mut tx, subject, organization.slug).await?;
    tx.commit().await?;
    let view = View::organization(organization.id);
    send_invoice(&read, export, view, invoices, &row).await
}

/// Gets a closed invoice by its number, as CSV.
#[utoipa::path(get, path = "/v1/platform/invoices/{number}/lines.csv", tag = "billing",
    params(("number" = String, Path, description = "Its number")),
    responses((status = 200, content_type = "text/csv", body = String, description = "Money is in whole units, such as 12.50")))]
async fn get_platform_invoice_csv(
    read: Read,
    export: CsvExport,
    At(number): At<String>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::BillingRead).await?;
    let (invoices, row) = Invoices::numbered(&mut tx, &number).await?;
    tx.commit().await?;
    send_invoice(&read, export, View::Platform, invoices, &row).await
}

/// Lists the invoices of all payers in a month, as CSV.
#[utoipa::path(get, path = "/v1/platform/invoices.csv", tag = "billing", params(MonthParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "Money is in whole units, such as 12.50")))]
async fn list_platform_invoices_csv(
    read: Read,
    export: CsvExport,
    Params(params): Params<MonthParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::BillingRead).await?;
    let month = params.month.as_deref().unwrap_or(CURRENT);
    let invoices = Invoices::of(&mut tx, month, None).await?;
    tx.commit().await?;
    let name = format!("invoices-{}", invoices.billed.month);
    let table = Table {
        store: read.app.store.clone(),
        view: View::Platform,
        invoices,
        rest: InvoiceRange::ALL,
        rows: Rows::Payers,
    };
    let columns = [HEAD_COLUMNS, SUM_COLUMNS, LAST_COLUMN].concat();
    export.respond(&name, &columns, table.pages()).await
}

async fn send_invoice(
    read: &Read,
    export: CsvExport,
    view: View,
    invoices: Invoices,
    row: &InvoiceRow,
) -> Result<Response, ApiError> {
    let name = match row.head.number {
        Some(number) => format!("invoice-{number}"),
        None => format!("invoice-{}", invoices.billed.month),
    };
    let head = head_cells(&invoices, row);
    let deductions = deduction_rows(&head, row);
    let table = Table {
        store: read.app.store.clone(),
        view,
        invoices,
        rest: InvoiceRange::of(row.subject),
        rows: Rows::Lines { head },
    };
    let tax_note = tax_note_cell(row);
    let pages = table.pages().chain(stream::iter([Ok(deductions)]));
    let pages = pages.map_ok(move |mut page| {
        for cells in &mut page {
            cells.push(tax_note.clone());
        }
        page
    });
    let columns = [HEAD_COLUMNS, LINE_COLUMNS, LAST_COLUMN].concat();
    export.respond(&name, &columns, pages).await
}

/// The part of a file that is still to be read.
struct Table {
    store: Store,
    view: View,
    invoices: Invoices,
    rest: InvoiceRange,
    rows: Rows,
}

/// What a file has a row for.
enum Rows {
    Payers,
    Lines { head: Row },
}

impl Table {
    fn pages(self) -> impl Stream<Item = Result<Vec<Row>, ApiError>> + Send + 'static {
        stream::try_unfold(self, |table| Box::pin(table.next_page()))
    }

    async fn next_page(mut self) -> Result<Option<(Vec<Row>, Self)>, ApiError> {
        let mut tx = self.store.begin(self.view.clone()).await?;
        let billed = &self.invoices.billed;
        let (mut page, mut last) = (Vec::new(), None);
        match &self.rows {
            Rows::Payers => {
                for payer in tx.payer_invoices(billed, &self.rest, PAGE_LEN).await? {
                    page.push(payer_row(&self.invoices, &payer));
                    last = Some(payer.subject);
                }
            }
            Rows::Lines { head } => {
                for tenant in tx.tenant_invoices(billed, &self.rest, PAGE_LEN).await? {
                    page.extend(lines(&tenant).into_iter().map(|line| line_row(head, line)));
                    last = Some(tenant.subject());
                }
            }
        }
        tx.commit().await?;
        let Some(last) = last else {
            return Ok(None);
        };
        self.rest = self.rest.after(last);
        Ok(Some((page, self)))
    }
}

fn head_cells(invoices: &Invoices, row: &InvoiceRow) -> Row {
    let (head, nobody) = (&row.head, Party::default());
    let is_closed = invoices.billed.pricing == Pricing::Closed;
    let mut cells = vec![
        head.number.map_or(Cell::EMPTY, Cell::number),
        Cell::text(invoices.billed.month),
        Cell::text(if is_closed { "closed" } else { "preview" }),
        head.closed_at.map_or(Cell::EMPTY, Cell::time),
        Cell::optional_text(row.slug.as_ref()),
    ];
    let buyer = head.buyer.as_ref().unwrap_or(&nobody);
    for party in [head.seller.as_ref().unwrap_or(&nobody), buyer] {
        cells.push(Cell::text(&party.name));
        cells.push(Cell::optional_text(party.address.as_ref()));
        cells.push(Cell::optional_text(party.tax_id.as_ref()));
    }
    cells.push(Cell::optional_text(buyer.customer_id.as_ref()));
    cells.push(Cell::optional_text(invoices.currency.as_ref()));
    cells
}

fn payer_row(invoices: &Invoices, payer: &InvoiceRow) -> Row {
    let (mut cells, sums) = (head_cells(invoices, payer), payer.charges);
    cells.extend(
        [
            sums.base,
            sums.usage,
            sums.waived,
            sums.credit,
            sums.total(),
        ]
        .map(Cell::number),
    );
    cells.push(tax_note_cell(payer));
    cells
}

fn tax_note_cell(row: &InvoiceRow) -> Cell {
    let buyer = row.head.buyer.as_ref();
    Cell::optional_text(buyer.and_then(|buyer| buyer.tax_note.as_ref()))
}

fn line_row(head: &[Cell], line: InvoiceLine) -> Row {
    let mut cells = head.to_vec();
    cells.extend([
        Cell::text(line.item),
        Cell::text(line.tenant),
        Cell::text(line.tenant_slug),
        Cell::text(line.plan),
        Cell::number(line.plan_version),
        line.period_start.map_or(Cell::EMPTY, Cell::time),
        line.period_end.map_or(Cell::EMPTY, Cell::time),
        Cell::text(line.unit),
        Cell::number(line.used),
        Cell::number(line.included),
        Cell::number(Money::from_millionths(line.price)),
        Cell::number(line.per),
        Cell::number(Money::from_millionths(line.charge)),
    ]);
    cells
}

/// Rows that have only an item and a negative charge.
fn deduction_rows(head: &[Cell], row: &InvoiceRow) -> Vec<Row> {
    let deductions = [
        ("waived", row.charges.waived),
        ("credit", row.charges.credit),
    ];
    deductions
        .into_iter()
        .filter(|(_, amount)| *amount > Money::ZERO)
        .map(|(item, amount)| {
            let mut cells = head.to_vec();
            cells.push(Cell::text(item));
            cells.resize(head.len() + LINE_COLUMNS.len() - 1, Cell::EMPTY);
            cells.push(Cell::number(format!("-{amount}")));
            cells
        })
        .collect()
}
