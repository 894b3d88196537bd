//! Credits that the operator has granted, and what invoices have left of them.
//!
//! A credit counts from the month of its grant. So nothing changes the credit of a month while that is closed in steps.

use std::collections::BTreeMap;

use tessera_domain::billing::{Money, Month};
use tessera_tenancy::OrganizationId;
use time::OffsetDateTime;

use super::previews::{BilledMonth, InvoiceRow, Pricing};
use super::subject::{BillingSubject, InvoiceRange};
use super::{OPEN_MONTHS_MAX, millionths, money};
use crate::error::StoreError;
use crate::store::Tx;

/// One grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreditRow {
    /// A later one has a higher id.
    pub id: i64,
    /// What was granted.
    pub amount: Money,
    /// What it is for.
    pub description: String,
    /// The first month whose invoice can use it.
    pub month: Month,
    /// When it was granted.
    pub created_at: OffsetDateTime,
}

struct Row {
    credit_id: i64,
    amount: i64,
    description: String,
    month: OffsetDateTime,
    created_at: OffsetDateTime,
}

impl Tx {
    /// Grants a credit from the running month on.
    pub async fn grant_credit(
        &mut self,
        organization: OrganizationId,
        amount: Money,
        description: &str,
    ) -> Result<CreditRow, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"insert into credits (organization_id, amount, description) values ($1, $2, $3)
            returning credit_id, amount, description, month, created_at"#,
            organization.as_bytes(),
            millionths(amount)?,
            description
        );
        row.fetch_one(&mut *self.sql).await?.try_into()
    }

    /// At most `limit` credits with an id below `before`, the newest first.
    pub async fn credits(
        &mut self,
        organization: OrganizationId,
        before: i64,
        limit: u32,
    ) -> Result<Vec<CreditRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select credit_id, amount, description, month, created_at from credits
            where organization_id = $1 and credit_id < $2 order by credit_id desc limit $3"#,
            organization.as_bytes(),
            before,
            i64::from(limit)
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        rows.into_iter().map(CreditRow::try_from).collect()
    }

    /// One credit of an organization.
    pub async fn credit(
        &mut self,
        organization: OrganizationId,
        id: i64,
    ) -> Result<Option<CreditRow>, StoreError> {
        let mut found = self.credits(organization, id.saturating_add(1), 1).await?;
        Ok(found.pop().filter(|row| row.id == id))
    }

    /// Deletes a credit, unless its first month has ended. Returns whether it did.
    pub async fn withdraw_credit(&mut self, id: i64) -> Result<bool, StoreError> {
        let deleted = self.run(sqlx::query!(
            r#"delete from credits where credit_id = $1 and month >= tessera_running_month()
                and month > coalesce(tessera_last_invoiced_month(), '-infinity')"#,
            id
        ));
        Ok(deleted.await? > 0)
    }

    /// Pays these previews of payers from their credits.
    pub(super) async fn apply_credits(
        &mut self,
        billed: &BilledMonth,
        payers: &mut [InvoiceRow],
    ) -> Result<(), StoreError> {
        let subjects: Vec<_> = payers.iter().map(|row| row.subject).collect();
        let credits = self.available_credits(billed, &subjects).await?;
        for (payer, available) in payers.iter_mut().zip(credits) {
            payer.charges = payer.charges.credited(available);
            payer.forecast = payer.forecast.credited(available);
            payer.credit_left = available.minus(payer.charges.credit);
        }
        Ok(())
    }

    /// For each payer, the credit that earlier months leave to this one. Those that are not closed yet take theirs too.
    pub(super) async fn available_credits(
        &mut self,
        billed: &BilledMonth,
        payers: &[BillingSubject],
    ) -> Result<Vec<Money>, StoreError> {
        if billed.pricing != Pricing::OwnPlans {
            return Ok(vec![Money::ZERO; payers.len()]);
        }
        let balances = self.open_balances(billed.month, payers).await?;
        let mut credits = Vec::with_capacity(payers.len());
        for (payer, balances) in payers.iter().zip(balances) {
            let (mut available, mut taken) = (Money::ZERO, Money::ZERO);
            for (month, balance) in balances {
                available = balance.minus(taken);
                if month < billed.month {
                    let (earlier, range) = (
                        BilledMonth {
                            month,
                            ..billed.clone()
                        },
                        InvoiceRange::of(*payer),
                    );
                    let preview = self.payer_previews(&earlier, &range, 1).await?.pop();
                    let charges = preview.map(|row| row.charges).unwrap_or_default();
                    taken = taken.plus(charges.credited(available).credit);
                }
            }
            credits.push(available);
        }
        Ok(credits)
    }

    /// For each payer, what closed invoices have left of the credits up to `last` and up to each open month before it. The
    /// oldest month is first, and those with nothing left are missing.
    async fn open_balances(
        &mut self,
        last: Month,
        payers: &[BillingSubject],
    ) -> Result<Vec<Vec<(Month, Money)>>, StoreError> {
        let ids: Vec<Vec<u8>> = payers.iter().map(|payer| payer.id().to_vec()).collect();
        let months: Vec<OffsetDateTime> =
            std::iter::successors(Some(last), |month| Some(month.previous()))
                .take(OPEN_MONTHS_MAX)
                .map(Month::start)
                .collect();
        let rows = sqlx::query!(
            r#"with closed as materialized (select coalesce(tessera_last_invoiced_month(), '-infinity') as month)
            select c.organization_id as "payer_id!", open.month as "month!",
                least(greatest(sum(c.amount) - (select coalesce(sum(credit), 0) from invoices i
                    where payer_id = c.organization_id and i.month < $3 and i.month <= (select month from closed)), 0),
                    9223372036854775807)::bigint as "balance!"
            from credits c join unnest($2::timestamptz[]) as open (month) on c.month <= open.month
            where c.organization_id = any($1) and (open.month = $3 or open.month > (select month from closed))
            group by c.organization_id, open.month order by open.month"#,
            &ids,
            &months,
            last.start()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let mut by_payer = BTreeMap::<Vec<u8>, Vec<_>>::new();
        for row in rows.into_iter().filter(|row| row.balance > 0) {
            let balance = (Month::of(row.month), money(row.balance)?);
            by_payer.entry(row.payer_id).or_default().push(balance);
        }
        Ok(ids
            .iter()
            .map(|id| by_payer.remove(id).unwrap_or_default())
            .collect())
    }
}

impl TryFrom<Row> for CreditRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        Ok(Self {
            id: row.credit_id,
            amount: money(row.amount)?,
            description: row.description,
            month: Month::of(row.month),
            created_at: row.created_at,
        })
    }
}
