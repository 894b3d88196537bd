//! Counts what customers make the database keep. [`tessera_domain::write_budget`] has the rules.
//!
//! A transaction holds a budget from spending until it ends, so the count is exact for all control planes together. It is the
//! last lock that a transaction takes.

use std::time::Duration;

use tessera_domain::write_budget::{
    self, BURST, BYTES_PER_DAY_MIN, BudgetKind, BudgetOwner, IfUsedUp,
};
use tessera_tenancy::{LimitCode, OrganizationId, TenantId};

use crate::convert::{signed, unsigned};
use crate::error::StoreError;
use crate::organizations::OrganizationRef;
use crate::store::{STEP_ROWS_MAX, Tx, View};

/// A budget that has nothing left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BudgetUsedUp {
    /// What it gains in a day.
    pub bytes_per_day: u64,
    /// When it has something again.
    pub retry_after: Duration,
}

impl Tx {
    /// Takes bytes from a budget that has any left, or that may be overdrawn. The transaction must see its owner.
    pub async fn spend_budget(
        &mut self,
        owner: BudgetOwner,
        kind: BudgetKind,
        bytes: u64,
        if_used_up: IfUsedUp,
    ) -> Result<Result<(), BudgetUsedUp>, StoreError> {
        let bytes_per_day = self.bytes_per_day(owner).await?;
        // A higher rate shortens the time until the budget is full, so it helps at once. A lower one does not lengthen it.
        let spend = sqlx::query!(
            r#"insert into write_budgets as b (owner_id, kind, bytes_per_day, full_at)
            values ($1, $2, $3::bigint, now() + interval '24 hours' * ($4::bigint::float8 / $3::bigint))
            on conflict (owner_id, kind) do update set bytes_per_day = excluded.bytes_per_day,
                full_at = excluded.full_at + make_interval(secs =>
                    greatest(extract(epoch from b.full_at - now()), 0) * least(b.bytes_per_day / excluded.bytes_per_day, 1))
            where $5 or extract(epoch from b.full_at - now()) * least(b.bytes_per_day / excluded.bytes_per_day, 1) < $6"#,
            owner.as_bytes(),
            kind.as_str(),
            signed(bytes_per_day)?,
            signed(bytes)?,
            if_used_up == IfUsedUp::Overdraw,
            BURST.as_secs_f64()
        );
        if self.run(spend).await? > 0 {
            return Ok(Ok(()));
        }
        let seconds = sqlx::query_scalar!(
            r#"select extract(epoch from full_at - now())::float8 as "seconds!"
            from write_budgets where owner_id = $1 and kind = $2"#,
            owner.as_bytes(),
            kind.as_str()
        );
        let full_in = Duration::try_from_secs_f64(seconds.fetch_one(&mut *self.sql).await?);
        Ok(Err(BudgetUsedUp {
            bytes_per_day,
            retry_after: full_in.unwrap_or_default().saturating_sub(BURST),
        }))
    }

    /// Makes an organization pay for the used share of a deleted tenant's budgets, as if they had been of the smallest size.
    /// Otherwise it could have full budgets as often as it creates a tenant. It needs and leaves the view of the tenant.
    pub async fn pass_budgets_on(
        &mut self,
        tenant: TenantId,
        organization: OrganizationId,
    ) -> Result<(), StoreError> {
        let used = sqlx::query_scalar!(
            r#"select coalesce(sum(extract(epoch from full_at - now())) / 86400 * $2::bigint, 0)::bigint as "bytes!"
            from write_budgets where owner_id = $1 and full_at > now()"#,
            tenant.as_bytes(),
            signed(BYTES_PER_DAY_MIN)?
        );
        let used = unsigned(used.fetch_one(&mut *self.sql).await?)?;
        if used == 0 {
            return Ok(());
        }
        self.set_view(View::organization(organization)).await?;
        let owner = BudgetOwner::Organization(organization);
        let _never_refused = self
            .spend_budget(owner, BudgetKind::Changes, used, IfUsedUp::Overdraw)
            .await?;
        self.set_view(View::Tenant(tenant)).await
    }

    /// Deletes some budgets that are full again; returns how many.
    pub async fn prune_budgets(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from write_budgets where ctid = any(array(
                select ctid from write_budgets where full_at < now() - interval '1 day' order by full_at limit $1
                for update skip locked))"#,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }

    async fn bytes_per_day(&mut self, owner: BudgetOwner) -> Result<u64, StoreError> {
        let own = match owner {
            BudgetOwner::Tenant(id) => {
                let limits = self.find_quotas(id).await?.map(|quotas| quotas.effective());
                limits.map(|limits| write_budget::of_tenant(limits.at_most(LimitCode::Credentials)))
            }
            BudgetOwner::Organization(id) => {
                let row = self.organization(&OrganizationRef::Id(id)).await?;
                row.map(|row| write_budget::of_organization(&row.limits))
            }
            BudgetOwner::User(_) => None,
        };
        Ok(own.unwrap_or(BYTES_PER_DAY_MIN))
    }
}
