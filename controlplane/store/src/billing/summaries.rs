//! An invoice by tenant, and the totals of a month. Both are read in steps, and keep a bounded number of rows.

use tessera_domain::billing::{Charges, TenantSummary, TenantSums};

use super::TENANTS_PER_STEP;
use super::previews::{
    BilledMonth, InvoiceRow, Pricing, TenantInvoiceRow, add_to_payers, rest_after,
};
use super::subject::{BillingSubject, InvoiceRange};
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// A payer's invoice, if it has one, and at most `tenants_max` of its tenants. A preview is priced once for both, so they agree.
    pub async fn summarized_invoice(
        &mut self,
        billed: &BilledMonth,
        payer: BillingSubject,
        tenants_max: u32,
    ) -> Result<(Option<InvoiceRow>, TenantSummary), StoreError> {
        let (mut payers, mut summary) = (Vec::new(), TenantSummary::new(tenants_max as usize));
        let whole = InvoiceRange::of(payer);
        let mut rest = Some(whole.clone());
        while let Some(range) = rest {
            let tenants = self
                .tenant_invoices(billed, &range, TENANTS_PER_STEP)
                .await?;
            add_to_payers(&mut payers, &tenants);
            rest = rest_after(&range, &tenants);
            summary.add(tenants.into_iter().map(summed));
        }
        if billed.pricing == Pricing::Closed {
            payers = self.payer_invoices(billed, &whole, 1).await?;
        } else {
            self.complete_organizations(billed, &mut payers).await?;
            self.complete_payers(billed, &mut payers).await?;
        }
        Ok((payers.pop(), summary))
    }

    /// How many payers have an invoice, and the sums of those invoices.
    pub async fn invoice_totals(
        &mut self,
        billed: &BilledMonth,
    ) -> Result<(u64, Charges), StoreError> {
        let (mut count, mut sums) = (0, Charges::default());
        let mut rest = Some(InvoiceRange::ALL);
        while let Some(range) = rest {
            let payers = self
                .payer_invoices(billed, &range, TENANTS_PER_STEP)
                .await?;
            count += payers.len() as u64;
            sums = payers
                .iter()
                .map(|payer| payer.charges)
                .fold(sums, Charges::plus);
            let last = payers.get(TENANTS_PER_STEP as usize - 1);
            rest = last.map(|last| range.after(last.subject));
        }
        Ok((count, sums))
    }
}

fn summed(mut row: TenantInvoiceRow) -> TenantSums {
    let last_period = row.lines.pop().and_then(|line| line.period);
    TenantSums {
        tenant: row.tenant,
        slug: row.slug,
        plan: last_period.map_or(row.plan, |period| period.plan),
        charges: row.charges,
    }
}
