//! Prices, invoices and spend limits.
//!
//! - `prices`: the currency, and the prices of plans' versions.
//! - `previews`: invoices as they follow from the usage so far. `invoices`: reads closed ones and previews alike.
//!   `closing`: the job that writes the closed ones. `invoice_mails`: which of them are still to be mailed.
//! - `summaries`: an invoice by tenant, and the totals of a month. `plan_changes`: what another plan would cost.
//! - `parties`: seller and buyer. `credits`: what the operator has granted, and what is left of it.
//! - `histories`: the plans and the usage that previews are priced from. Triggers record them.
//!   `organization_caps`: each tenant's part of its organization's cap and credit. `former_tenants`: what a restore goes on with.
//! - `spend_limits` and `credit_limits`: setting and removing limits. `spend_checks` and `stops`: the job that enforces them.
//!   `spend_events`: the events of that job that wait for the nodes.
//! - `subject`: whose invoice or limit it is.

mod closing;
mod credit_limits;
mod credits;
mod former_tenants;
mod histories;
mod invoice_mails;
mod invoices;
mod organization_caps;
mod parties;
mod plan_changes;
mod previews;
mod prices;
mod spend_checks;
mod spend_events;
mod spend_limits;
mod stops;
mod subject;
mod summaries;

pub use credits::CreditRow;
pub use former_tenants::FormerTenant;
pub use invoice_mails::InvoiceNotice;
pub use parties::SellerRow;
pub use plan_changes::PlanChangeQuote;
pub use previews::{BilledMonth, InvoiceHead, InvoiceRow, Pricing, TenantInvoiceRow};
pub use spend_checks::{SpendChecks, SpendNotice};
pub use spend_events::ClaimedSpendEvent;
pub use spend_limits::SpendLimitRow;
pub use subject::{BillingSubject, InvoiceRange};

use tessera_domain::billing::{Charges, Money, Month};
use time::OffsetDateTime;

use crate::convert::{signed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// Tenants whose usage one statement, or one step of a job, reads at most.
pub const TENANTS_PER_STEP: u32 = 500;
/// Months in which to look for previews. More than two are open only for a day after a long outage.
const OPEN_MONTHS_MAX: usize = 6;

impl Tx {
    /// The month that is running, by the clock of the database.
    pub async fn running_month(&mut self) -> Result<Month, StoreError> {
        Ok(Month::of(self.billing_time().await?))
    }

    async fn billing_time(&mut self) -> Result<OffsetDateTime, StoreError> {
        let now = sqlx::query_scalar!(r#"select tessera_billing_time() as "now!""#);
        Ok(now.fetch_one(&mut *self.sql).await?)
    }
}

fn money(millionths: i64) -> Result<Money, StoreError> {
    unsigned(millionths).map(Money::from_millionths)
}

fn millionths(money: Money) -> Result<i64, StoreError> {
    signed(money.millionths())
}

fn charges(base: i64, usage: i64, waived: i64) -> Result<Charges, StoreError> {
    Ok(Charges {
        base: money(base)?,
        usage: money(usage)?,
        waived: money(waived)?,
        ..Charges::default()
    })
}
