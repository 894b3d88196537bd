//! Invoices. Money is in whole millionths of the installation's currency.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::invoice_parties::InvoiceParty;

/// What an organization or a tenant is charged for one month.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Invoice {
    /// A calendar month in UTC, such as `2027-01`.
    pub month: String,
    /// Whether it can still change.
    pub status: InvoiceStatus,
    /// Consecutive in the installation, from 1. Only the closed invoice of a payer has one, unless version 0.3.0 has closed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
    /// When it got its number.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    pub closed_at: Option<OffsetDateTime>,
    /// In the invoice of a payer: who issues it, if the operator has set that. It is kept as it was at the closing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<InvoiceParty>,
    /// In the invoice of a payer: who pays. It is kept as it was at the closing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<InvoiceParty>,
    /// A code of ISO 4217; null while no plan has had prices.
    pub currency: Option<String>,
    /// The organization that pays; null for a tenant without one.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// Null in the invoice of a whole organization.
    #[schema(value_type = Option<String>)]
    pub tenant: Option<TenantId>,
    /// The slug of the tenant, or else of the organization; null only if the organization was deleted under version 0.3.0.
    pub slug: Option<String>,
    /// The sum of the base prices, in millionths.
    pub base_charges: u64,
    /// The sum of all other lines, in millionths.
    pub usage_charges: u64,
    /// The part of `usage_charges` that is not charged, because it lies above a spend limit with `stop`.
    pub waived: u64,
    /// What the organization's credits pay, in millionths.
    #[serde(default)]
    pub credit: u64,
    /// In the invoice of an organization: the credit that is carried over to later months, in millionths.
    #[serde(default)]
    pub credit_left: u64,
    /// What is to be paid, in millionths: `base_charges` + `usage_charges` - `waived` - `credit`.
    pub total: u64,
    /// The total at the end of the month if usage goes on at its average rate; null once the month has ended. A tenant counts
    /// with its usage so far until a day has passed since its first usage of the month.
    pub forecast: Option<u64>,
    /// Whether no tenant has a day of usage yet. Then `forecast` only repeats `total`, and should not be shown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forecast_pending: bool,
    /// The tenants that cost the most, if the parameter `summary` asks for them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<InvoiceSummary>,
    /// Five for each tenant and each period with one plan. Lists of payers and of months leave them out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lines: Option<Vec<InvoiceLine>>,
    /// The `cursor` for the lines of further tenants, if there are any. The sums are always of all tenants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
}

/// An invoice by tenant. What the listed tenants leave of the invoice's sums belongs to the others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct InvoiceSummary {
    /// How many tenants the invoice has.
    pub tenant_count: u64,
    /// Those that cost the most, in that order.
    pub tenants: Vec<InvoiceTenant>,
}

/// The sums of one tenant's lines, before spend limits and credits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct InvoiceTenant {
    /// `ten_…`
    #[schema(value_type = String)]
    pub tenant: TenantId,
    /// Its slug in that month.
    #[schema(value_type = String)]
    pub tenant_slug: TenantSlug,
    /// Its last plan in that month.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// The sum of its base prices, in millionths.
    pub base_charges: u64,
    /// The sum of its other lines, in millionths.
    pub usage_charges: u64,
}

/// The sums of all payers' invoices in one month, in millionths.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct InvoiceTotals {
    /// A calendar month in UTC, such as `2027-01`.
    pub month: String,
    /// A code of ISO 4217; null while no plan has had prices.
    pub currency: Option<String>,
    /// How many payers have an invoice.
    pub invoice_count: u64,
    /// The sum of the base prices.
    pub base_charges: u64,
    /// The sum of all other lines.
    pub usage_charges: u64,
    /// What spend limits waive.
    pub waived: u64,
    /// What credits pay.
    pub credit: u64,
    /// What is to be collected.
    pub total: u64,
}

/// Whether an invoice can still change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum InvoiceStatus {
    /// It is computed from the usage so far.
    #[default]
    Preview,
    /// It never changes.
    Closed,
}

/// What one tenant is charged for one item, in a period with one plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct InvoiceLine {
    /// `ten_…`
    #[schema(value_type = String)]
    pub tenant: TenantId,
    /// Its slug in that month.
    #[schema(value_type = String)]
    pub tenant_slug: TenantSlug,
    /// The plan whose prices apply.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// The version of that plan.
    pub plan_version: u64,
    /// When the period began. Invoices that version 0.3.0 has closed have no periods.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    pub period_start: Option<OffsetDateTime>,
    /// When the next period began, or the end of the month.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    pub period_end: Option<OffsetDateTime>,
    /// `base`, `messages`, `traffic`, `connection_time` or `storage`.
    pub item: String,
    /// What `used`, `included` and `per` count: `months`, `messages`, `bytes`, `seconds` or `byte_days`. A prorated base price is in `seconds`.
    pub unit: String,
    /// What was used.
    pub used: u64,
    /// What is free.
    pub included: u64,
    /// Millionths for `per` further units.
    pub price: u64,
    /// How many units the price is for.
    pub per: u64,
    /// (`used` - `included`) × `price` / `per`, rounded to the nearest millionth; 0 if no more was used than is included.
    pub charge: u64,
}

impl InvoiceTenant {
    /// A tenant without charges.
    pub const fn new(tenant: TenantId, tenant_slug: TenantSlug, plan: PlanSlug) -> Self {
        Self {
            tenant,
            tenant_slug,
            plan,
            base_charges: 0,
            usage_charges: 0,
        }
    }
}

impl InvoiceLine {
    /// A line of this tenant, without an item and its figures.
    pub const fn new(
        tenant: TenantId,
        tenant_slug: TenantSlug,
        plan: PlanSlug,
        plan_version: u64,
    ) -> Self {
        Self {
            tenant,
            tenant_slug,
            plan,
            plan_version,
            period_start: None,
            period_end: None,
            item: String::new(),
            unit: String::new(),
            used: 0,
            included: 0,
            price: 0,
            per: 1,
            charge: 0,
        }
    }
}
