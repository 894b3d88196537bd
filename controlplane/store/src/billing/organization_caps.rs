//! Divides what an organization's cap waives and its credits pay among its tenants, so that their invoices add up to its own.
//!
//! Tenants are charged in the order of their ids until the cap is reached, and get credit in that order. That needs only the
//! sum of the earlier ones, so it works in pages and in steps.

use tessera_domain::billing::{Charges, PayerTerms};

use super::TENANTS_PER_STEP;
use super::previews::{BilledMonth, Pricing, TenantInvoiceRow, rest_after};
use super::subject::{BillingSubject, InvoiceRange};
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// Like [`tenant_invoices`](Self::tenant_invoices), but also under the caps and with the credits of organizations.
    pub async fn owed_by_tenants(
        &mut self,
        billed: &BilledMonth,
        range: &InvoiceRange,
        limit: u32,
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        let mut tenants = self.tenant_invoices(billed, range, limit).await?;
        if billed.pricing != Pricing::Closed
            && let Some(first) = tenants.first()
        {
            let earlier = self.charges_before(billed, first.subject()).await?;
            self.divide_organization_caps(billed, &mut tenants, earlier)
                .await?;
        }
        for tenant in &mut tenants {
            tenant.charges.waived = tenant.charges.waived.plus(tenant.organization_waived);
            tenant.charges.credit = tenant.organization_credit;
        }
        Ok(tenants)
    }

    /// Sets `organization_waived` and `organization_credit`, and lowers the forecasts. `earlier`: the charges and the forecast of
    /// the first payer's tenants before these.
    pub(super) async fn divide_organization_caps(
        &mut self,
        billed: &BilledMonth,
        tenants: &mut [TenantInvoiceRow],
        mut earlier: (Charges, Charges),
    ) -> Result<(), StoreError> {
        let mut payers: Vec<_> = tenants.iter().map(|row| row.subject().payer()).collect();
        payers.dedup();
        let terms = self.payer_terms(billed, &payers).await?;
        let by_payer = tenants.chunk_by_mut(|a, b| a.subject().payer() == b.subject().payer());
        for (tenants, terms) in by_payer.zip(terms) {
            let (mut charges, mut forecast) = std::mem::take(&mut earlier);
            for tenant in tenants {
                let owed = terms.owed_after(charges, tenant.charges);
                let expected = terms.owed_after(forecast, tenant.forecast);
                (charges, forecast) =
                    (charges.plus(tenant.charges), forecast.plus(tenant.forecast));
                tenant.organization_waived = owed.waived.minus(tenant.charges.waived);
                tenant.organization_credit = owed.credit;
                tenant.forecast = expected;
            }
        }
        Ok(())
    }

    /// One for each of these payers.
    async fn payer_terms(
        &mut self,
        billed: &BilledMonth,
        payers: &[BillingSubject],
    ) -> Result<Vec<PayerTerms>, StoreError> {
        let organizations = self.billed_organizations(billed, payers).await?;
        let credits = self.available_credits(billed, payers).await?;
        let both = organizations.iter().map(|found| found.cap).zip(credits);
        Ok(both
            .map(|(cap, credit)| PayerTerms { cap, credit })
            .collect())
    }

    /// The charges and the forecast of the payer's tenants before this one. They are read only if a cap or a credit needs them.
    async fn charges_before(
        &mut self,
        billed: &BilledMonth,
        tenant: BillingSubject,
    ) -> Result<(Charges, Charges), StoreError> {
        let (mut charges, mut forecast) = (Charges::default(), Charges::default());
        let terms = self.payer_terms(billed, &[tenant.payer()]).await?.pop();
        let mut rest = terms
            .filter(|terms| *terms != PayerTerms::default())
            .map(|_| InvoiceRange::of(tenant.payer()));
        while let Some(range) = rest {
            let mut rows = self
                .tenant_previews(billed, &range, TENANTS_PER_STEP)
                .await?;
            rows.retain(|row| row.subject().id() < tenant.id());
            for row in &rows {
                (charges, forecast) = (charges.plus(row.charges), forecast.plus(row.forecast));
            }
            rest = rest_after(&range, &rows);
        }
        Ok((charges, forecast))
    }
}
