//! The closed invoices whose owners are still to be told.
//!
//! Their mail waits until the whole month is closed. Before that, its link would show a preview.

use tessera_domain::billing::{Charges, Money, Month};
use tessera_tenancy::OrganizationId;

use super::{charges, money};
use crate::convert::{id_bytes, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// Invoices that one step takes at most.
const INVOICES_PER_STEP: i64 = 32;

/// An invoice that was closed.
#[derive(Debug, Clone, Copy)]
pub struct InvoiceNotice {
    /// Its number.
    pub number: u64,
    /// Its month.
    pub month: Month,
    /// `None` for a tenant without one.
    pub organization: Option<OrganizationId>,
    /// Its sums.
    pub charges: Charges,
    /// The credit that goes to later invoices.
    pub credit_left: Money,
}

impl Tx {
    /// The next invoices. They count as mailed when the transaction commits. Only the job that closes invoices may call it.
    pub async fn take_invoice_notices(&mut self) -> Result<Vec<InvoiceNotice>, StoreError> {
        let rows = sqlx::query!(
            r#"select number as "number!", month, organization_id, base_charges, usage_charges, waived, credit, credit_left
            from invoices
            where number > (select max(mailed_number) from invoice_runs) and month <= (select tessera_last_invoiced_month())
            order by number limit $1"#,
            INVOICES_PER_STEP
        )
        .fetch_all(&mut *self.sql)
        .await?;
        if let Some(last) = rows.last() {
            self.run(sqlx::query!(
                "update invoice_runs set mailed_number = $2 where month = $1",
                last.month,
                last.number
            ))
            .await?;
        }
        rows.into_iter()
            .map(|row| {
                let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
                let charges = charges(row.base_charges, row.usage_charges, row.waived)?;
                Ok(InvoiceNotice {
                    number: unsigned(row.number)?,
                    month: Month::of(row.month),
                    organization: organization.map(OrganizationId::from_bytes),
                    charges: charges.credited(money(row.credit)?),
                    credit_left: money(row.credit_left)?,
                })
            })
            .collect()
    }
}
