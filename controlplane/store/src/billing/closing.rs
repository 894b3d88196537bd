//! Writes the invoices of months that have ended, the oldest month first.
//!
//! A month is closed one day after the job has first seen that it is over. That is usually one day after its end. After an
//! outage, it leaves the nodes a day to deliver the usage that they have kept.

use serde_json::{Value, json};
use tessera_domain::billing::{Charges, Month};

use super::previews::{BilledMonth, InvoiceRow, Pricing, TenantInvoiceRow, add_to_payers};
use super::subject::{BillingSubject, InvoiceRange};
use super::{TENANTS_PER_STEP, charges, millionths, money};
use crate::error::StoreError;
use crate::store::Tx;

/// Names the rules by which an invoice is priced. Version 1 did not prorate a tenant's first month.
const PRICING_VERSION: i16 = 2;

/// How far the invoices of a month are written.
struct Run {
    billed: BilledMonth,
    rest: InvoiceRange,
    /// What the earlier tenants of the first payer in `rest` add up to.
    carried: Charges,
}

impl Tx {
    /// Takes one step. Returns whether more may be left to do. It needs [`View::Platform`](crate::View::Platform).
    pub async fn close_invoices(&mut self) -> Result<bool, StoreError> {
        self.withdraw_untimely_runs().await?;
        if self.schedule_run().await? {
            return Ok(true);
        }
        let Some(run) = self.due_run().await? else {
            return Ok(false);
        };
        let (billed, limit) = (&run.billed, TENANTS_PER_STEP + 1);
        let mut tenants = self.tenant_previews(billed, &run.rest, limit).await?;
        let has_more = tenants.len() == limit as usize;
        let next = tenants.pop_if(|_| has_more).map(|row| row.subject());

        let mut payers = Vec::new();
        add_to_payers(&mut payers, &tenants);
        if let Some(first) = payers.first_mut() {
            first.charges = first.charges.plus(run.carried);
        }
        let unfinished =
            payers.pop_if(|last| next.map(BillingSubject::payer) == Some(last.subject));
        self.complete_organizations(billed, &mut payers).await?;
        self.complete_payers(billed, &mut payers).await?;

        self.divide_organization_caps(billed, &mut tenants, (run.carried, run.carried))
            .await?;
        self.insert_tenant_invoices(billed.month, &tenants).await?;
        self.insert_invoices(billed.month, &payers).await?;
        let carried = unfinished.map(|payer| payer.charges).unwrap_or_default();
        self.advance_run(billed.month, next, carried).await?;
        Ok(true)
    }

    /// The seconds since the end of the oldest month that has usage and is not closed; 0 if no such month has ended.
    pub async fn invoice_delay(&mut self) -> Result<f64, StoreError> {
        let delay = sqlx::query_scalar!(
            r#"select greatest(extract(epoch from tessera_billing_time() - tessera_month_end(min(start)))::float8, 0) as "delay!"
            from usage where step = '1mo' and start > (select coalesce(tessera_last_invoiced_month(), '-infinity'))"#
        );
        Ok(delay.fetch_one(&mut *self.sql).await?)
    }

    /// A run that was scheduled in what is now the future comes from a wrong date, and would hold up all later months. Unless it
    /// has begun, it is scheduled anew with those after it.
    async fn withdraw_untimely_runs(&mut self) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"delete from invoice_runs where finished_at is null and month >= (select min(month) from invoice_runs
                where finished_at is null and next_payer_id = '' and due_at > tessera_billing_time() + interval '24 hours')"#
        ))
        .await?;
        Ok(())
    }

    /// Schedules the next month that has usage and is over. Returns whether there was one.
    async fn schedule_run(&mut self) -> Result<bool, StoreError> {
        let scheduled = self.run(sqlx::query!(
            r#"insert into invoice_runs (month, due_at)
            select start, tessera_billing_time() + interval '24 hours' from usage
            where step = '1mo' and start > (select coalesce(max(month), '-infinity') from invoice_runs)
                and start < date_trunc('month', tessera_billing_time(), 'UTC')
            order by start limit 1"#
        ));
        Ok(scheduled.await? > 0)
    }

    async fn due_run(&mut self) -> Result<Option<Run>, StoreError> {
        let now = self.billing_time().await?;
        let oldest = sqlx::query!(
            r#"select month, due_at, next_payer_id, next_tenant_id, base_charges, usage_charges, waived, charged_back
            from invoice_runs where finished_at is null order by month limit 1"#
        );
        let oldest = oldest.fetch_optional(&mut *self.sql).await?;
        let Some(row) = oldest.filter(|row| row.due_at <= now || !row.next_payer_id.is_empty())
        else {
            return Ok(None);
        };
        Ok(Some(Run {
            billed: BilledMonth {
                month: Month::of(row.month),
                now,
                pricing: Pricing::OwnPlans,
            },
            rest: InvoiceRange {
                first_payer: row.next_payer_id,
                first_tenant: row.next_tenant_id,
                ..InvoiceRange::ALL
            },
            carried: Charges {
                charged_back: money(row.charged_back)?,
                ..charges(row.base_charges, row.usage_charges, row.waived)?
            },
        }))
    }

    /// Without a `next` tenant, the month is closed.
    async fn advance_run(
        &mut self,
        month: Month,
        next: Option<BillingSubject>,
        carried: Charges,
    ) -> Result<(), StoreError> {
        let rest = next.map_or(InvoiceRange::ALL, InvoiceRange::of);
        self.run(sqlx::query!(
            r#"update invoice_runs set next_payer_id = $2, next_tenant_id = $3, base_charges = $4, usage_charges = $5,
                waived = $6, charged_back = $8, finished_at = case when $7 then tessera_billing_time() end
            where month = $1"#,
            month.start(),
            rest.first_payer,
            rest.first_tenant,
            millionths(carried.base)?,
            millionths(carried.usage)?,
            millionths(carried.waived)?,
            next.is_none(),
            millionths(carried.charged_back)?
        ))
        .await?;
        Ok(())
    }

    async fn insert_tenant_invoices(
        &mut self,
        month: Month,
        tenants: &[TenantInvoiceRow],
    ) -> Result<(), StoreError> {
        let rows = tenants.iter().map(|tenant| {
            let mut row = columns(&tenant.sums());
            row["plan"] = json!(tenant.plan);
            row["plan_version"] = json!(tenant.plan_version);
            row["lines"] = json!(tenant.lines);
            row["organization_waived"] = json!(tenant.organization_waived);
            row["organization_credit"] = json!(tenant.organization_credit);
            row
        });
        self.run(sqlx::query!(
            r#"insert into tenant_invoices (month, payer_id, tenant_id, organization_id, slug, plan, plan_version, lines,
                base_charges, usage_charges, waived, organization_waived, organization_credit, pricing_version)
            select $1, coalesce(organization_id, tenant_id), tenant_id, organization_id, slug, plan, plan_version, lines,
                base_charges, usage_charges, waived, organization_waived, organization_credit, $3
            from jsonb_populate_recordset(null::tenant_invoices, $2)"#,
            month.start(),
            rows.collect::<Value>(),
            PRICING_VERSION
        ))
        .await?;
        Ok(())
    }

    /// Their numbers go on from the highest stored one. Steps never overlap, and one that is undone leaves no number taken.
    async fn insert_invoices(
        &mut self,
        month: Month,
        payers: &[InvoiceRow],
    ) -> Result<(), StoreError> {
        let rows = payers.iter().map(|payer| {
            let mut row = columns(payer);
            row["credit"] = json!(payer.charges.credit);
            row["credit_left"] = json!(payer.credit_left);
            row["seller"] = json!(payer.head.seller);
            row["buyer"] = json!(payer.head.buyer);
            row
        });
        self.run(sqlx::query!(
            r#"insert into invoices (month, tenant_id, organization_id, slug, base_charges, usage_charges, waived, credit,
                credit_left, seller, buyer, closed_at, number)
            select $1, tenant_id, organization_id, slug, base_charges, usage_charges, waived, credit,
                credit_left, seller, buyer, tessera_billing_time(), (select coalesce(max(number), 0) from invoices) + ordinality
            from jsonb_populate_recordset(null::invoices, $2) with ordinality"#,
            month.start(),
            rows.collect::<Value>()
        ))
        .await?;
        Ok(())
    }
}

/// The columns that both tables of invoices have.
fn columns(row: &InvoiceRow) -> Value {
    let bytea = |id: Vec<u8>| format!("\\x{}", tessera_tenancy::encode_hex(&id));
    json!({
        "tenant_id": row.subject.tenant_id().map(bytea),
        "organization_id": row.subject.organization_id().map(bytea),
        "slug": row.slug,
        "base_charges": row.charges.base,
        "usage_charges": row.charges.usage,
        "waived": row.charges.waived,
    })
}
