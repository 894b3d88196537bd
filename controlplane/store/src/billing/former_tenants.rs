//! How a deleted tenant was billed, so that its restore goes on from there.

use tessera_domain::billing::{Money, SpendLimit};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId};

use super::money;
use super::spend_limits::action_of;
use super::subject::BillingSubject;
use crate::convert::{id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;
use crate::tenants::TenantRow;

/// A tenant as it was at its deletion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FormerTenant {
    organization: Option<OrganizationId>,
    /// Its plan.
    pub plan: PlanSlug,
    plan_version: u64,
    limit: Option<SpendLimit>,
    /// In the running month.
    cap: Option<Money>,
}

impl Tx {
    /// `None`: this database has not seen the tenant's deletion.
    pub async fn former_tenant(
        &mut self,
        tenant: TenantId,
    ) -> Result<Option<FormerTenant>, StoreError> {
        let row = sqlx::query!(
            r#"select organization_id, plan, plan_version, spend_amount, spend_action,
                (select case when month = tessera_running_month() then first_cap else later_cap end from spend_caps
                    where subject_id = $1 and payer_id = coalesce(f.organization_id, $1) and month <= tessera_running_month()
                    order by month desc limit 1) as "cap?"
            from former_tenants f where tenant_id = $1"#,
            tenant.as_bytes()
        );
        let Some(row) = row.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
        let amount = row.spend_amount.map(money).transpose()?;
        let action = row.spend_action.as_deref().map(action_of).transpose()?;
        Ok(Some(FormerTenant {
            organization: organization.map(OrganizationId::from_bytes),
            plan: parsed(&row.plan, "plan")?,
            plan_version: unsigned(row.plan_version)?,
            limit: amount
                .zip(action)
                .map(|(amount, action)| SpendLimit { amount, action }),
            cap: row.cap.map(money).transpose()?,
        }))
    }

    /// Gives a tenant that this transaction has created on the former one's plan also its prices and, under the same owner,
    /// its spend limit.
    pub async fn resume_billing(
        &mut self,
        tenant: &TenantRow,
        former: &FormerTenant,
    ) -> Result<(), StoreError> {
        self.set_plan_version(tenant.id, former.plan_version)
            .await?;
        if let Some(limit) = former.limit
            && tenant.organization == former.organization
        {
            let subject = BillingSubject::Tenant(tenant.id, tenant.organization);
            self.set_spend_limit_after(subject, limit, former.cap)
                .await?;
        }
        Ok(())
    }
}
