//! Compares spend limits and credit limits with the usage, whenever either has changed.

use tessera_domain::billing::{LimitKind, Money, Month};
use time::OffsetDateTime;

use super::previews::{BilledMonth, rest_after};
use super::spend_limits::{SpendLimitRow, spent_by};
use super::subject::InvoiceRange;
use super::{TENANTS_PER_STEP, millionths, money};
use crate::convert::signed;
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

/// Limits that one step checks at most.
const CHECKS_PER_STEP: usize = 16;

/// What one step of checks has found.
#[derive(Debug, Default)]
pub struct SpendChecks {
    /// They count as sent when the transaction commits.
    pub notices: Vec<SpendNotice>,
    /// Whether more checks may be waiting.
    pub has_more: bool,
}

/// A limit has reached a share of which its owners were not notified yet.
#[derive(Debug, Clone, Copy)]
pub struct SpendNotice {
    /// The limit after the check.
    pub row: SpendLimitRow,
    /// 50, 80 or 100.
    pub percent: u8,
}

/// The first entry of the queue.
struct Check {
    position: i64,
    subject_id: Vec<u8>,
    is_of_credit_limit: bool,
    limit_revision: Option<i64>,
    month: Option<OffsetDateTime>,
    next_tenant_id: Vec<u8>,
    spent: i64,
}

impl Check {
    const fn kind(&self) -> LimitKind {
        if self.is_of_credit_limit {
            LimitKind::Credit
        } else {
            LimitKind::Spend
        }
    }
}

impl Tx {
    /// Takes one step. Only the job may call it, with [`View::Platform`](crate::View::Platform).
    pub async fn check_spend_limits(&mut self) -> Result<SpendChecks, StoreError> {
        let billed = BilledMonth::running(self.billing_time().await?);
        let mut found = SpendChecks {
            notices: Vec::new(),
            has_more: self.begin_month(billed.month).await?
                || self.begin_month_of_credit_limits(billed.month).await?,
        };
        let mut tenants_read = 0;
        for _ in 0..CHECKS_PER_STEP {
            let first = sqlx::query_as!(
                Check,
                r#"select position, subject_id, is_of_credit_limit, limit_revision, month, next_tenant_id, spent
                from spend_checks order by position limit 1"#
            );
            let Some(check) = first.fetch_optional(&mut *self.sql).await? else {
                return Ok(found);
            };
            tenants_read += self
                .advance_check(check, &billed, &mut found.notices)
                .await?;
            if tenants_read >= TENANTS_PER_STEP as usize {
                break;
            }
        }
        found.has_more = true;
        Ok(found)
    }

    /// Queues the limits of these tenants and of their organizations, after their usage has changed.
    pub(crate) async fn queue_spend_checks(
        &mut self,
        tenant_ids: &[Vec<u8>],
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"with owners as (select organization_id from tenants where tenant_id = any($1::bytea[])
                union select organization_id from former_tenants where tenant_id = any($1))
            insert into spend_checks (subject_id, is_of_credit_limit)
            select subject_id, false from spend_limits where subject_id = any($1 || array(select * from owners))
            union all select organization_id, true from credit_limits where organization_id = any(array(select * from owners))"#,
            tenant_ids
        ))
        .await?;
        Ok(())
    }

    pub(super) async fn queue_check(
        &mut self,
        kind: LimitKind,
        subject_id: &[u8],
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into spend_checks (subject_id, is_of_credit_limit) values ($1, $2)",
            subject_id,
            kind == LimitKind::Credit
        ))
        .await?;
        Ok(())
    }

    /// Moves some limits to the running month, and queues their checks: after a wrong date, that month has usage already.
    /// Returns whether it has moved any.
    async fn begin_month(&mut self, month: Month) -> Result<bool, StoreError> {
        let moved = sqlx::query_scalar!(
            r#"with moved as (
                    update spend_limits set month = $1, spent = 0, notified_percent = 0
                    where subject_id = any(array(
                        select subject_id from spend_limits where month < $1 or month > $1 limit $2 for update skip locked))
                    returning subject_id, is_stopping),
                queued as (insert into spend_checks (subject_id) select subject_id from moved order by is_stopping desc)
            select exists (select from moved) as "moved!""#,
            month.start(),
            i64::from(STEP_ROWS_MAX)
        );
        Ok(moved.fetch_one(&mut *self.sql).await?)
    }

    /// Adds the next tenants to a check, and ends it if they are the last ones. Returns how many it has read.
    async fn advance_check(
        &mut self,
        check: Check,
        billed: &BilledMonth,
        notices: &mut Vec<SpendNotice>,
    ) -> Result<usize, StoreError> {
        let (id, kind) = (&check.subject_id, check.kind());
        let is_locked = self.try_lock_limit(kind, id).await?;
        let found = match kind {
            LimitKind::Spend => self.spend_limit_in(id, billed.month).await?,
            LimitKind::Credit => self.credit_limit_in(id, billed.month).await?,
        };
        let Some(row) = found else {
            self.remove_check(check.position).await?;
            return Ok(0);
        };
        let (revision, month) = (signed(row.revision)?, billed.month.start());
        let begun_with = check.limit_revision.zip(check.month);
        let must_wait = match begun_with {
            Some(begun_with) => begun_with != (revision, month),
            None => self.merge_waiting_checks(&check).await?,
        };
        if !is_locked || must_wait {
            // It begins anew at the end of the queue, so that a limit that keeps changing holds up no other one.
            self.remove_check(check.position).await?;
            self.queue_check(kind, id).await?;
            return Ok(0);
        }
        let (mut range, mut spent) = (InvoiceRange::of(row.subject), Money::ZERO);
        if begun_with.is_some() {
            (range.first_tenant, spent) = (check.next_tenant_id, money(check.spent)?);
        }
        let tenants = self.counted_tenants(row.subject, billed, &range).await?;
        let spent = spent.plus(spent_by(kind, row.subject, &tenants));
        if let Some(rest) = rest_after(&range, &tenants) {
            // It goes on at the end of the queue, so that a large organization delays no other customer's stop.
            self.run(sqlx::query!(
                r#"update spend_checks set position = default, limit_revision = $2, month = $3, next_tenant_id = $4, spent = $5
                where position = $1"#,
                check.position,
                revision,
                month,
                rest.first_tenant,
                millionths(spent)?
            ))
            .await?;
        } else {
            self.remove_check(check.position).await?;
            notices.extend(self.note_spent(row, spent).await?);
        }
        Ok(tenants.len())
    }

    /// Removes the limit's other checks that have not begun, since this one will see all usage for which they were queued.
    /// Returns whether one has begun. That must end first, or steady usage would keep any from ending.
    async fn merge_waiting_checks(&mut self, check: &Check) -> Result<bool, StoreError> {
        let has_begun = sqlx::query_scalar!(
            r#"with merged as (
                delete from spend_checks where subject_id = $1 and is_of_credit_limit = $2 and month is null and position <> $3)
            select exists (select from spend_checks where subject_id = $1 and is_of_credit_limit = $2 and month is not null
                and position <> $3) as "has_begun!""#,
            check.subject_id,
            check.is_of_credit_limit,
            check.position
        );
        Ok(has_begun.fetch_one(&mut *self.sql).await?)
    }

    /// Returns whether the limit exists, and nobody else has locked it.
    async fn try_lock_limit(&mut self, kind: LimitKind, id: &[u8]) -> Result<bool, StoreError> {
        let lock = match kind {
            LimitKind::Spend => sqlx::query!(
                "select from spend_limits where subject_id = $1 for update skip locked",
                id
            ),
            LimitKind::Credit => sqlx::query!(
                "select from credit_limits where organization_id = $1 for update skip locked",
                id
            ),
        };
        Ok(self.run(lock).await? > 0)
    }

    async fn remove_check(&mut self, position: i64) -> Result<(), StoreError> {
        let removed = sqlx::query!("delete from spend_checks where position = $1", position);
        self.run(removed).await?;
        Ok(())
    }

    async fn note_spent(
        &mut self,
        old: SpendLimitRow,
        spent: Money,
    ) -> Result<Option<SpendNotice>, StoreError> {
        let (state, percent) = old.state.checked(old.limit, spent);
        let (id, is_stopping) = (old.subject.id(), old.limit.is_stopping(spent));
        self.run(sqlx::query!(
            r#"with of_credit as (update credit_limits set month = $2, spent = $3, notified_percent = $4, is_stopping = $5
                where organization_id = $1 and $6)
            update spend_limits set month = $2, spent = $3, notified_percent = $4, is_stopping = $5
            where subject_id = $1 and not $6"#,
            id.as_slice(),
            old.month.start(),
            millionths(spent)?,
            i16::from(state.notified_percent),
            is_stopping,
            old.kind == LimitKind::Credit
        ))
        .await?;
        // Also if it was stopping before: a control plane of an older version creates tenants that are not stopped.
        if is_stopping || old.is_stopping {
            self.queue_stops(&id).await?;
        }
        let row = SpendLimitRow {
            state,
            is_stopping,
            ..old
        };
        Ok(percent.map(|percent| SpendNotice { row, percent }))
    }
}
