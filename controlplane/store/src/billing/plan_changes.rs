//! What a change of plan would cost.
//!
//! Triggers decide which periods a change begins, and which deleted tenant it continues. So the change is made, priced as an
//! invoice is, and taken back. No second calculation could then disagree with the invoice.

use sqlx::Executor as _;
use tessera_domain::billing::{Charges, Money, Month};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId};

use super::previews::{BilledMonth, TenantInvoiceRow};
use super::subject::BillingSubject;
use crate::convert::signed;
use crate::error::StoreError;
use crate::store::Tx;

/// The running month with a change of plan, and without it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlanChangeQuote {
    /// The running month.
    pub month: Month,
    /// The tenant's base prices after the change.
    pub base: Money,
    /// Of the tenant and of those that it would continue, without the change.
    pub before: Charges,
    /// Of the same tenants, with the change.
    pub after: Charges,
}

impl Tx {
    /// Prices a change to this version of a plan, and writes nothing. It needs [`View::Platform`](crate::View::Platform),
    /// because it reads deleted tenants.
    pub async fn quote_plan_change(
        &mut self,
        tenant: TenantId,
        owner: Option<OrganizationId>,
        plan: &PlanSlug,
        version: u64,
    ) -> Result<PlanChangeQuote, StoreError> {
        let billed = BilledMonth::running(self.billing_time().await?);
        self.sql.execute("savepoint before_change").await?;
        self.run(sqlx::query!(
            "update tenants set plan = $2, plan_version = $3 where tenant_id = $1",
            tenant.as_bytes(),
            plan.as_str(),
            signed(version)?
        ))
        .await?;
        let changed = [BillingSubject::Tenant(tenant, owner)];
        let after = self.price_with_lineages(&billed, &changed, tenant).await?;
        self.sql.execute("rollback to before_change").await?;

        let affected: Vec<_> = after.iter().map(TenantInvoiceRow::subject).collect();
        let before = self.price_with_lineages(&billed, &affected, tenant).await?;
        let own = after.iter().find(|row| row.tenant == tenant);
        Ok(PlanChangeQuote {
            month: billed.month,
            base: own.map_or(Money::ZERO, |row| row.charges.base),
            before: sum(&before),
            after: sum(&after),
        })
    }
}

fn sum(rows: &[TenantInvoiceRow]) -> Charges {
    let charges = rows.iter().map(|row| row.charges);
    charges.fold(Charges::default(), Charges::plus)
}
