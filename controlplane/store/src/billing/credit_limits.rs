//! The operator's limits for organizations. `spend_checks` and `stops` enforce them as they do spend limits.

use tessera_domain::billing::{LimitKind, Money, Month, SpendAction, SpendLimit, SpendState};
use tessera_tenancy::OrganizationId;

use super::previews::BilledMonth;
use super::spend_limits::SpendLimitRow;
use super::subject::{BillingSubject, InvoiceRange};
use super::{millionths, money};
use crate::convert::unsigned;
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

const fn stopping_at(amount: Money) -> SpendLimit {
    SpendLimit {
        amount,
        action: SpendAction::Stop,
    }
}

impl Tx {
    /// The credit limit of an organization, if it has one.
    pub async fn credit_limit(
        &mut self,
        organization: OrganizationId,
    ) -> Result<Option<SpendLimitRow>, StoreError> {
        let month = self.running_month().await?;
        self.credit_limit_in(organization.as_bytes(), month).await
    }

    /// Sets the credit limit of an organization that this transaction has locked. The job stops or resumes its tenants.
    pub async fn set_credit_limit(
        &mut self,
        organization: OrganizationId,
        amount: Money,
    ) -> Result<SpendLimitRow, StoreError> {
        let (id, limit) = (organization.as_bytes().as_slice(), stopping_at(amount));
        let billed = BilledMonth::running(self.billing_time().await?);
        self.run(sqlx::query!(
            "select from credit_limits where organization_id = $1 for update",
            id
        ))
        .await?;
        let old = self.credit_limit_in(id, billed.month).await?;
        if let Some(same) = old.filter(|old| old.limit == limit) {
            return Ok(same);
        }
        let range = InvoiceRange::of(BillingSubject::Organization(organization));
        let preview = self.payer_previews(&billed, &range, 1).await?.pop();
        let spent = preview.map_or(Money::ZERO, |row| row.charges.subtotal());
        let state = old.map(|old| old.state).unwrap_or_default();
        self.run(sqlx::query!(
            r#"insert into credit_limits (organization_id, amount, month, spent, notified_percent, is_stopping)
            values ($1, $2, $3, $4, $5, $6)
            on conflict (organization_id) do update set amount = $2, month = $3, spent = $4, notified_percent = $5,
                is_stopping = $6, revision = excluded.revision"#,
            id,
            millionths(amount)?,
            billed.month.start(),
            millionths(spent)?,
            i16::from(state.under_new_limit(limit, spent).notified_percent),
            limit.is_stopping(spent)
        ))
        .await?;
        self.queue_check(LimitKind::Credit, id).await?;
        self.queue_stops(id).await?;
        let row = self.credit_limit_in(id, billed.month).await?;
        row.ok_or(StoreError::Corrupt("limit that this transaction wrote"))
    }

    /// Removes the credit limit of an organization that this transaction has locked, and with it the stop.
    pub async fn delete_credit_limit(
        &mut self,
        organization: OrganizationId,
    ) -> Result<(), StoreError> {
        let id = organization.as_bytes().as_slice();
        self.run(sqlx::query!(
            "delete from credit_limits where organization_id = $1",
            id
        ))
        .await?;
        self.queue_stops(id).await
    }

    pub(super) async fn credit_limit_in(
        &mut self,
        organization_id: &[u8],
        month: Month,
    ) -> Result<Option<SpendLimitRow>, StoreError> {
        let row = sqlx::query!(
            "select amount, revision, month, spent, notified_percent, is_stopping from credit_limits where organization_id = $1",
            organization_id
        );
        let Some(row) = row.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let mut state = SpendState::default();
        if row.month == month.start() {
            let percent = row.notified_percent.try_into();
            state.notified_percent = percent.map_err(|_| StoreError::Corrupt("percent"))?;
            state.spent = money(row.spent)?;
        }
        Ok(Some(SpendLimitRow {
            kind: LimitKind::Credit,
            subject: BillingSubject::from_columns(None, Some(organization_id))?,
            limit: stopping_at(money(row.amount)?),
            revision: unsigned(row.revision)?,
            month,
            state,
            cap: None,
            is_stopping: row.is_stopping,
        }))
    }

    /// Moves some credit limits to the running month, and queues their checks. Returns whether it has moved any.
    pub(super) async fn begin_month_of_credit_limits(
        &mut self,
        month: Month,
    ) -> Result<bool, StoreError> {
        let queued = self.run(sqlx::query!(
            r#"with moved as (
                update credit_limits set month = $1, spent = 0, notified_percent = 0
                where organization_id = any(array(
                    select organization_id from credit_limits where month < $1 or month > $1 limit $2 for update skip locked))
                returning organization_id, is_stopping)
            insert into spend_checks (subject_id, is_of_credit_limit) select organization_id, true from moved order by is_stopping desc"#,
            month.start(),
            i64::from(STEP_ROWS_MAX)
        ));
        Ok(queued.await? > 0)
    }
}
