//! The operations with the tag `billing`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::download::Download;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Gets the credit limit of an organization.
    ///
    /// `GET /v1/organizations/{organization}/credit-limit`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_credit_limit(
        self,
        organization: &str,
    ) -> Call<Versioned<types::CreditLimit>, GetCreditLimit> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "credit-limit"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Lists the credits of an organization, the newest first.
    ///
    /// What is left of them is `credit_left` in the invoice of the running month.
    ///
    /// `GET /v1/organizations/{organization}/credits`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_credits(self, organization: &str) -> Listing<types::Credit, ListCredits> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "credits"]);
        Listing::new(self.client, path)
    }

    /// Lists the invoices of an organization, the newest first and without their lines.
    ///
    /// `GET /v1/organizations/{organization}/invoices`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_organization_invoices(
        self,
        organization: &str,
    ) -> Listing<types::Invoice, ListOrganizationInvoices> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "invoices"]);
        Listing::new(self.client, path)
    }

    /// Gets an organization's invoice of a month.
    ///
    /// The sums are of all its tenants, also of deleted ones. The lines come in pages. A past month without usage has no
    /// invoice.
    ///
    /// A preview prices every tenant anew for each page. To get all lines of a large organization, take the CSV file.
    ///
    /// `GET /v1/organizations/{organization}/invoices/{month}`
    ///
    /// - `organization`: Its id or slug.
    /// - `month`: Such as `2027-01`, or `current`.
    pub fn get_organization_invoice(
        self,
        organization: &str,
        month: &str,
    ) -> Call<types::Invoice, GetOrganizationInvoice> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "invoices", month]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Gets an organization's invoice of a month, as CSV.
    ///
    /// What is waived and what credits pay are rows with a negative `charge`, so that column adds up to the total.
    ///
    /// `GET /v1/organizations/{organization}/invoices/{month}/lines.csv`
    ///
    /// - `organization`: Its id or slug.
    /// - `month`: Such as `2027-01`, or `current`.
    pub fn get_organization_invoice_csv(
        self,
        organization: &str,
        month: &str,
    ) -> Download<GetOrganizationInvoiceCsv> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "invoices",
            month,
            "lines.csv",
        ]);
        Download::new(self.client, path)
    }

    /// Removes the spend limit of an organization.
    ///
    /// That ends its stop, and all usage of the running month is charged.
    ///
    /// `DELETE /v1/organizations/{organization}/spend-limit`
    ///
    /// - `organization`: Its id or slug.
    pub fn delete_organization_spend_limit(
        self,
        organization: &str,
    ) -> Call<(), DeleteOrganizationSpendLimit> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "spend-limit"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets the spend limit of an organization.
    ///
    /// `GET /v1/organizations/{organization}/spend-limit`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_organization_spend_limit(
        self,
        organization: &str,
    ) -> Call<Versioned<types::SpendLimit>, GetOrganizationSpendLimit> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "spend-limit"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets the spend limit for all tenants of an organization together.
    ///
    /// If the limit stops the tenants or ends their stop, that follows the response, in steps. A limit never lowers what
    /// the month has cost so far.
    ///
    /// It counts what the tenants are charged under their own limits. A stop also covers tenants that the organization gets
    /// later.
    ///
    /// `PUT /v1/organizations/{organization}/spend-limit`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_organization_spend_limit(
        self,
        organization: &str,
        body: &types::SpendLimitPut,
    ) -> Call<Versioned<types::SpendLimit>, PutOrganizationSpendLimit> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "spend-limit"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets the sums of all payers' invoices in a month.
    ///
    /// `GET /v1/platform/invoice-totals`
    pub fn get_platform_invoice_totals(
        self,
    ) -> Call<types::InvoiceTotals, GetPlatformInvoiceTotals> {
        let path = PathAndQuery::new(&["v1", "platform", "invoice-totals"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Lists the invoices of all payers in a month, without their lines.
    ///
    /// A payer is an organization, or a tenant that has none. Deleted ones are listed too.
    ///
    /// With `by=tenant`, an organization's tenants are charged up to its spend limit, and get its credit, in the order of
    /// their ids.
    ///
    /// `GET /v1/platform/invoices`
    pub fn list_platform_invoices(self) -> Listing<types::Invoice, ListPlatformInvoices> {
        let path = PathAndQuery::new(&["v1", "platform", "invoices"]);
        Listing::new(self.client, path)
    }

    /// Lists the invoices of all payers in a month, as CSV.
    ///
    /// `GET /v1/platform/invoices.csv`
    pub fn list_platform_invoices_csv(self) -> Download<ListPlatformInvoicesCsv> {
        let path = PathAndQuery::new(&["v1", "platform", "invoices.csv"]);
        Download::new(self.client, path)
    }

    /// Gets a closed invoice by its number.
    ///
    /// Its payer may have been deleted. The lines come in pages, and `limit` counts their tenants.
    ///
    /// `GET /v1/platform/invoices/{number}`
    ///
    /// - `number`: Its number.
    pub fn get_platform_invoice(self, number: &str) -> Call<types::Invoice, GetPlatformInvoice> {
        let path = PathAndQuery::new(&["v1", "platform", "invoices", number]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Gets a closed invoice by its number, as CSV.
    ///
    /// `GET /v1/platform/invoices/{number}/lines.csv`
    ///
    /// - `number`: Its number.
    pub fn get_platform_invoice_csv(self, number: &str) -> Download<GetPlatformInvoiceCsv> {
        let path = PathAndQuery::new(&["v1", "platform", "invoices", number, "lines.csv"]);
        Download::new(self.client, path)
    }

    /// Removes the credit limit of an organization, and ends its stop.
    ///
    /// `DELETE /v1/platform/organizations/{organization}/credit-limit`
    ///
    /// - `organization`: Its id or slug.
    pub fn delete_credit_limit(self, organization: &str) -> Call<(), DeleteCreditLimit> {
        let path = PathAndQuery::new(&[
            "v1",
            "platform",
            "organizations",
            organization,
            "credit-limit",
        ]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Sets the credit limit of an organization.
    ///
    /// If the limit stops the tenants or ends their stop, that follows the response, in steps. It waives nothing.
    ///
    /// `PUT /v1/platform/organizations/{organization}/credit-limit`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_credit_limit(
        self,
        organization: &str,
        body: &types::CreditLimitPut,
    ) -> Call<Versioned<types::CreditLimit>, PutCreditLimit> {
        let path = PathAndQuery::new(&[
            "v1",
            "platform",
            "organizations",
            organization,
            "credit-limit",
        ]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Grants an organization a credit.
    ///
    /// It pays the invoice of the running month, and what is left pays later ones.
    ///
    /// `POST /v1/platform/organizations/{organization}/credits`
    ///
    /// - `organization`: Its id or slug.
    pub fn create_credit(
        self,
        organization: &str,
        body: &types::CreditCreate,
    ) -> Call<types::Credit, CreateCredit> {
        let path = PathAndQuery::new(&["v1", "platform", "organizations", organization, "credits"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Withdraws a credit that was granted in the running month.
    ///
    /// 409 `credit_final` once that month has ended.
    ///
    /// `DELETE /v1/platform/organizations/{organization}/credits/{credit}`
    ///
    /// - `organization`: Its id or slug.
    /// - `credit`: Its id.
    pub fn delete_credit(self, organization: &str, credit: &str) -> Call<(), DeleteCredit> {
        let path = PathAndQuery::new(&[
            "v1",
            "platform",
            "organizations",
            organization,
            "credits",
            credit,
        ]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Sets the id that an organization has in the operator's books.
    ///
    /// The organization sees it, and its next invoices have it.
    ///
    /// `PUT /v1/platform/organizations/{organization}/customer-id`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_customer_id(
        self,
        organization: &str,
        body: &types::CustomerIdPut,
    ) -> Call<Versioned<types::OrganizationDetails>, PutCustomerId> {
        let path = PathAndQuery::new(&[
            "v1",
            "platform",
            "organizations",
            organization,
            "customer-id",
        ]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Sets what the invoices of an organization say about tax.
    ///
    /// Tessera computes no tax, so the note changes no amount. Without one, an invoice says that it includes no tax. Closed
    /// invoices keep the note that they have.
    ///
    /// `PUT /v1/platform/organizations/{organization}/tax-note`
    ///
    /// - `organization`: Its id or slug.
    pub fn put_tax_note(
        self,
        organization: &str,
        body: &types::TaxNotePut,
    ) -> Call<Versioned<types::OrganizationDetails>, PutTaxNote> {
        let path =
            PathAndQuery::new(&["v1", "platform", "organizations", organization, "tax-note"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets who issues the invoices.
    ///
    /// `GET /v1/platform/seller`
    pub fn get_seller(self) -> Call<Versioned<types::Seller>, GetSeller> {
        let path = PathAndQuery::new(&["v1", "platform", "seller"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets who issues the invoices.
    ///
    /// Closed invoices keep the seller that they have.
    ///
    /// `PUT /v1/platform/seller`
    pub fn put_seller(self, body: &types::SellerPut) -> Call<Versioned<types::Seller>, PutSeller> {
        let path = PathAndQuery::new(&["v1", "platform", "seller"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets a tenant's invoice of a month.
    ///
    /// It has the usage under the tenant's present owner. A past month without usage has no invoice.
    ///
    /// `GET /v1/tenants/{tenant}/invoices/{month}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `month`: Such as `2027-01`, or `current`.
    pub fn get_tenant_invoice(
        self,
        tenant: &str,
        month: &str,
    ) -> Call<types::Invoice, GetTenantInvoice> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "invoices", month]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Gets a tenant's invoice of a month, as CSV.
    ///
    /// `GET /v1/tenants/{tenant}/invoices/{month}/lines.csv`
    ///
    /// - `tenant`: Its id or slug.
    /// - `month`: Such as `2027-01`, or `current`.
    pub fn get_tenant_invoice_csv(
        self,
        tenant: &str,
        month: &str,
    ) -> Download<GetTenantInvoiceCsv> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "invoices", month, "lines.csv"]);
        Download::new(self.client, path)
    }

    /// Removes the spend limit of a tenant.
    ///
    /// That ends its stop, and all usage of the running month is charged.
    ///
    /// `DELETE /v1/tenants/{tenant}/spend-limit`
    ///
    /// - `tenant`: Its id or slug.
    pub fn delete_tenant_spend_limit(
        self,
        tenant: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteTenantSpendLimit> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "spend-limit"]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets the spend limit of a tenant.
    ///
    /// `GET /v1/tenants/{tenant}/spend-limit`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant_spend_limit(
        self,
        tenant: &str,
    ) -> Call<Versioned<types::SpendLimit>, GetTenantSpendLimit> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "spend-limit"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets the spend limit of a tenant.
    ///
    /// If the limit stops the tenant or ends its stop, that happens at once. A limit never lowers what the month has cost
    /// so far.
    ///
    /// Each of 50, 80 and 100 percent is notified once a month, and again after the limit was raised. At most ten notices
    /// of a limit are emailed in a day.
    ///
    /// `PUT /v1/tenants/{tenant}/spend-limit`
    ///
    /// - `tenant`: Its id or slug.
    pub fn put_tenant_spend_limit(
        self,
        tenant: &str,
        body: &types::SpendLimitPut,
    ) -> Call<Versioned<types::SpendLimit>, PutTenantSpendLimit> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "spend-limit"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::get_credit_limit`].
#[derive(Debug)]
pub enum GetCreditLimit {}

/// The operation [`Api::list_credits`].
#[derive(Debug)]
pub enum ListCredits {}

/// The operation [`Api::list_organization_invoices`].
#[derive(Debug)]
pub enum ListOrganizationInvoices {}

/// The operation [`Api::get_organization_invoice`].
#[derive(Debug)]
pub enum GetOrganizationInvoice {}

impl Call<types::Invoice, GetOrganizationInvoice> {
    /// Previews the same usage at the newest prices of this plan, without spend limits.
    pub fn plan(self, plan: &str) -> Self {
        self.with("plan", plan)
    }

    /// The lines of so many tenants at most: 1 to 500, 50 unless given.
    pub fn limit(self, limit: u64) -> Self {
        self.with("limit", &query_text(limit))
    }

    /// The `next_cursor` of the response before.
    pub fn cursor(self, cursor: &str) -> Self {
        self.with("cursor", cursor)
    }

    /// Adds a `summary` with so many of the tenants that cost the most: 1 to 500.
    pub fn summary(self, summary: u64) -> Self {
        self.with("summary", &query_text(summary))
    }
}

/// The operation [`Api::get_organization_invoice_csv`].
#[derive(Debug)]
pub enum GetOrganizationInvoiceCsv {}

/// The operation [`Api::delete_organization_spend_limit`].
#[derive(Debug)]
pub enum DeleteOrganizationSpendLimit {}

impl TakesIfMatch for DeleteOrganizationSpendLimit {}

/// The operation [`Api::get_organization_spend_limit`].
#[derive(Debug)]
pub enum GetOrganizationSpendLimit {}

/// The operation [`Api::put_organization_spend_limit`].
#[derive(Debug)]
pub enum PutOrganizationSpendLimit {}

impl TakesIfMatch for PutOrganizationSpendLimit {}
impl TakesIfNoneMatch for PutOrganizationSpendLimit {}

/// The operation [`Api::get_platform_invoice_totals`].
#[derive(Debug)]
pub enum GetPlatformInvoiceTotals {}

impl Call<types::InvoiceTotals, GetPlatformInvoiceTotals> {
    /// Such as `2027-01`; the running one unless given.
    pub fn month(self, month: &str) -> Self {
        self.with("month", month)
    }
}

/// The operation [`Api::list_platform_invoices`].
#[derive(Debug)]
pub enum ListPlatformInvoices {}

impl Listing<types::Invoice, ListPlatformInvoices> {
    /// Such as `2027-01`; the running one unless given.
    pub fn month(self, month: &str) -> Self {
        self.with("month", month)
    }

    /// `tenant` lists the invoice of each tenant with its lines, instead of that of each payer. Both lists have the same
    /// sum.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }
}

/// The operation [`Api::list_platform_invoices_csv`].
#[derive(Debug)]
pub enum ListPlatformInvoicesCsv {}

impl Download<ListPlatformInvoicesCsv> {
    /// Such as `2027-01`; the running one unless given.
    pub fn month(self, month: &str) -> Self {
        self.with("month", month)
    }
}

/// The operation [`Api::get_platform_invoice`].
#[derive(Debug)]
pub enum GetPlatformInvoice {}

impl Call<types::Invoice, GetPlatformInvoice> {
    /// The lines of so many tenants at most: 1 to 500, 50 unless given.
    pub fn limit(self, limit: u64) -> Self {
        self.with("limit", &query_text(limit))
    }

    /// The `next_cursor` of the response before.
    pub fn cursor(self, cursor: &str) -> Self {
        self.with("cursor", cursor)
    }

    /// Adds a `summary` with so many of the tenants that cost the most: 1 to 500.
    pub fn summary(self, summary: u64) -> Self {
        self.with("summary", &query_text(summary))
    }
}

/// The operation [`Api::get_platform_invoice_csv`].
#[derive(Debug)]
pub enum GetPlatformInvoiceCsv {}

/// The operation [`Api::delete_credit_limit`].
#[derive(Debug)]
pub enum DeleteCreditLimit {}

impl TakesIfMatch for DeleteCreditLimit {}

/// The operation [`Api::put_credit_limit`].
#[derive(Debug)]
pub enum PutCreditLimit {}

impl TakesIfMatch for PutCreditLimit {}
impl TakesIfNoneMatch for PutCreditLimit {}

/// The operation [`Api::create_credit`].
#[derive(Debug)]
pub enum CreateCredit {}

impl TakesIdempotencyKey for CreateCredit {}

/// The operation [`Api::delete_credit`].
#[derive(Debug)]
pub enum DeleteCredit {}

/// The operation [`Api::put_customer_id`].
#[derive(Debug)]
pub enum PutCustomerId {}

impl TakesIfMatch for PutCustomerId {}

/// The operation [`Api::put_tax_note`].
#[derive(Debug)]
pub enum PutTaxNote {}

impl TakesIfMatch for PutTaxNote {}

/// The operation [`Api::get_seller`].
#[derive(Debug)]
pub enum GetSeller {}

/// The operation [`Api::put_seller`].
#[derive(Debug)]
pub enum PutSeller {}

impl TakesIfMatch for PutSeller {}

/// The operation [`Api::get_tenant_invoice`].
#[derive(Debug)]
pub enum GetTenantInvoice {}

impl Call<types::Invoice, GetTenantInvoice> {
    /// Previews the same usage at the newest prices of this plan, without spend limits.
    pub fn plan(self, plan: &str) -> Self {
        self.with("plan", plan)
    }
}

/// The operation [`Api::get_tenant_invoice_csv`].
#[derive(Debug)]
pub enum GetTenantInvoiceCsv {}

/// The operation [`Api::delete_tenant_spend_limit`].
#[derive(Debug)]
pub enum DeleteTenantSpendLimit {}

impl TakesWait for DeleteTenantSpendLimit {}
impl TakesIfMatch for DeleteTenantSpendLimit {}

/// The operation [`Api::get_tenant_spend_limit`].
#[derive(Debug)]
pub enum GetTenantSpendLimit {}

/// The operation [`Api::put_tenant_spend_limit`].
#[derive(Debug)]
pub enum PutTenantSpendLimit {}

impl TakesWait for PutTenantSpendLimit {}
impl TakesIfMatch for PutTenantSpendLimit {}
impl TakesIfNoneMatch for PutTenantSpendLimit {}
