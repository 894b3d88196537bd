//! Invoices as they follow from the usage so far. Closed invoices and spend limits are computed here too.

use tessera_domain::billing::{Charges, Money, Month, Party, PeriodLine};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId, TenantSlug};
use time::OffsetDateTime;

use super::subject::{BillingSubject, InvoiceRange};
use super::{TENANTS_PER_STEP, money};
use crate::error::StoreError;
use crate::store::Tx;

/// A month, and where the charges of its invoices come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BilledMonth {
    /// Which one.
    pub month: Month,
    /// The time for forecasts.
    pub now: OffsetDateTime,
    /// Where its charges come from.
    pub pricing: Pricing,
}

/// Where the charges of an invoice come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Pricing {
    /// They were stored when the month was closed.
    Closed,
    /// From the usage, at the prices of the plans that were in force, and capped by spend limits.
    OwnPlans,
    /// From the usage, at the prices of this version of a plan, and without caps.
    Plan(PlanSlug, u64),
}

/// What one tenant is charged under one payer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantInvoiceRow {
    /// Which one.
    pub tenant: TenantId,
    /// Its owner during this usage.
    pub organization: Option<OrganizationId>,
    /// Its slug.
    pub slug: TenantSlug,
    /// Its plan at its last report. It holds for lines without a period.
    pub plan: PlanSlug,
    /// The version of that plan.
    pub plan_version: u64,
    /// One for each item and period.
    pub lines: Vec<PeriodLine>,
    /// Their sums, under the tenant's own cap.
    pub charges: Charges,
    /// The same at the end of the month.
    pub forecast: Charges,
    /// Whether a day of usage supports that.
    pub has_forecast: bool,
    /// What its own spend limit counts. Only a preview has it.
    pub(super) counted: Money,
    /// The part of that which its cap bounds.
    pub(super) counted_under_cap: Money,
    /// Its part of what its organization's cap waives.
    pub(super) organization_waived: Money,
    /// Its part of what its organization's credits pay.
    pub(super) organization_credit: Money,
}

/// The sums of an invoice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvoiceRow {
    /// Whose it is.
    pub subject: BillingSubject,
    /// The subject's slug; `None` for an organization that was deleted under version 0.3.0.
    pub slug: Option<String>,
    /// Under the caps of the subject and of its tenants.
    pub charges: Charges,
    /// The same at the end of the month.
    pub forecast: Charges,
    /// Whether a day of usage supports that for any of its tenants.
    pub has_forecast: bool,
    /// The credit that goes to later invoices.
    pub credit_left: Money,
    /// Its number and its parties.
    pub head: InvoiceHead,
}

/// What only the invoice of a payer has. One that version 0.3.0 has closed has none of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct InvoiceHead {
    /// `None` in a preview.
    pub number: Option<u64>,
    /// `None` in a preview.
    pub closed_at: Option<OffsetDateTime>,
    /// `None` if the operator had set none.
    pub seller: Option<Party>,
    /// Who pays.
    pub buyer: Option<Party>,
}

/// What an invoice needs of its payer. A payer that is a tenant has neither.
pub(super) struct BilledOrganization {
    slug: Option<String>,
    pub(super) cap: Option<Money>,
}

impl BilledMonth {
    /// The month of this moment.
    pub(super) fn running(now: OffsetDateTime) -> Self {
        Self {
            month: Month::of(now),
            now,
            pricing: Pricing::OwnPlans,
        }
    }

    /// Whether it has begun and not ended.
    pub fn is_running(&self) -> bool {
        self.month == Month::of(self.now)
    }

    fn cap(&self, stored: Option<i64>) -> Result<Option<Money>, StoreError> {
        let applies = self.pricing == Pricing::OwnPlans;
        stored.filter(|_| applies).map(money).transpose()
    }
}

impl TenantInvoiceRow {
    /// The tenant under its payer.
    pub const fn subject(&self) -> BillingSubject {
        BillingSubject::Tenant(self.tenant, self.organization)
    }

    /// Without its lines.
    pub fn sums(&self) -> InvoiceRow {
        InvoiceRow {
            subject: self.subject(),
            slug: Some(self.slug.to_string()),
            charges: self.charges,
            forecast: self.forecast,
            has_forecast: self.has_forecast,
            credit_left: Money::ZERO,
            head: InvoiceHead::default(),
        }
    }
}

/// Adds each tenant to its payer's invoice, which is the last one or a new one.
pub(super) fn add_to_payers(payers: &mut Vec<InvoiceRow>, tenants: &[TenantInvoiceRow]) {
    for tenant in tenants {
        let subject = tenant.subject().payer();
        if let Some(payer) = payers.last_mut().filter(|payer| payer.subject == subject) {
            payer.charges = payer.charges.plus(tenant.charges);
            payer.forecast = payer.forecast.plus(tenant.forecast);
            payer.has_forecast |= tenant.has_forecast;
        } else {
            payers.push(InvoiceRow {
                subject,
                ..tenant.sums()
            });
        }
    }
}

/// Where to read on after these rows; `None` if they are fewer than were asked for.
pub(super) fn rest_after(range: &InvoiceRange, rows: &[TenantInvoiceRow]) -> Option<InvoiceRange> {
    let last = rows.get(TENANTS_PER_STEP as usize - 1)?;
    Some(range.after(last.subject()))
}

impl Tx {
    /// At most `limit` tenants that have usage in the month.
    pub(super) async fn tenant_previews(
        &mut self,
        billed: &BilledMonth,
        range: &InvoiceRange,
        limit: u32,
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        if let Some(tenant) = range.only_tenant()? {
            // For a tenant without usage, the scan below would go on to the end of its payer.
            let mut rows = self.price_tenants(billed, &[tenant]).await?;
            rows.retain(|row| !row.lines.is_empty());
            return Ok(rows);
        }
        self.prefer_index_order().await?;
        let rows = sqlx::query!(
            r#"select tenant_id, organization_id from usage
            where step = '1mo' and start = $1
                and (payer_id, tenant_id) >= ($2, $3) and payer_id <= $4 and tenant_id <= $5
            order by payer_id, tenant_id limit $6"#,
            billed.month.start(),
            range.first_payer,
            range.first_tenant,
            range.last_payer.as_slice(),
            range.last_tenant.as_slice(),
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let tenants: Vec<_> = rows
            .iter()
            .map(|row| {
                BillingSubject::from_columns(Some(&row.tenant_id), row.organization_id.as_deref())
            })
            .collect::<Result<_, _>>()?;
        self.price_tenants(billed, &tenants).await
    }

    /// At most `limit` payers that have usage in the month, without credits and parties. The range must begin at a payer's first tenant.
    pub(super) async fn payer_previews(
        &mut self,
        billed: &BilledMonth,
        range: &InvoiceRange,
        limit: u32,
    ) -> Result<Vec<InvoiceRow>, StoreError> {
        let (mut payers, mut rest) = (Vec::new(), Some(range.clone()));
        // A payer is complete only when the next one has begun.
        while let Some(range) = rest.filter(|_| payers.len() <= limit as usize) {
            let tenants = self
                .tenant_previews(billed, &range, TENANTS_PER_STEP)
                .await?;
            add_to_payers(&mut payers, &tenants);
            rest = rest_after(&range, &tenants);
        }
        payers.truncate(limit as usize);
        self.complete_organizations(billed, &mut payers).await?;
        Ok(payers)
    }

    /// Gives the organizations among these payers their own slugs, and applies their caps.
    pub(super) async fn complete_organizations(
        &mut self,
        billed: &BilledMonth,
        payers: &mut [InvoiceRow],
    ) -> Result<(), StoreError> {
        let subjects: Vec<_> = payers.iter().map(|row| row.subject).collect();
        let organizations = self.billed_organizations(billed, &subjects).await?;
        for (payer, organization) in payers.iter_mut().zip(organizations) {
            if payer.subject.tenant().is_none() {
                payer.slug = organization.slug;
                payer.charges = payer.charges.capped(organization.cap);
                payer.forecast = payer.forecast.capped(organization.cap);
            }
        }
        Ok(())
    }

    /// One for each of these payers.
    pub(super) async fn billed_organizations(
        &mut self,
        billed: &BilledMonth,
        payers: &[BillingSubject],
    ) -> Result<Vec<BilledOrganization>, StoreError> {
        let ids: Vec<Vec<u8>> = payers
            .iter()
            .map(|payer| payer.organization_id().unwrap_or_default())
            .collect();
        let rows = sqlx::query!(
            r#"select coalesce((select slug from organizations where organization_id = payer.id),
                    (select slug from former_organizations where organization_id = payer.id)) as "slug?",
                (select case when month = $2 then first_cap else later_cap end from spend_caps
                    where subject_id = payer.id and payer_id = payer.id and month <= $2
                    order by month desc limit 1) as "cap?"
            from unnest($1::bytea[]) with ordinality as payer (id, place) order by place"#,
            &ids,
            billed.month.start()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(BilledOrganization {
                    slug: row.slug,
                    cap: billed.cap(row.cap)?,
                })
            })
            .collect()
    }

    /// Holds until the transaction ends. The statistics know no rows of a new month, so PostgreSQL could choose to read and
    /// sort the whole month for each page.
    pub(super) async fn prefer_index_order(&mut self) -> Result<(), StoreError> {
        sqlx::query!(
            r#"select set_config('enable_sort', 'off', true) as "a", set_config('jit', 'off', true) as "b""#
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(())
    }
}
