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
    /// The total at the end of the month if usage goes on at its average rate; null once the month has ended.
    pub forecast: Option<u64>,
    /// Five for each tenant and each period with one plan. Lists of payers and of months leave them out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lines: Option<Vec<InvoiceLine>>,
    /// The `cursor` for the lines of further tenants, if there are any. The sums are always of all tenants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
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
    /// What `used`, `included` and `per` count: `months`, `messages`, `bytes`, `seconds` or `byte_days`. A part of a base price is in `seconds`.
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
