//! Spend limits, and the caps that they put on invoices.

use tessera_domain::billing::{LimitKind, Money, Month, SpendAction, SpendLimit, SpendState};
use tessera_tenancy::TenantId;

use super::previews::{BilledMonth, TenantInvoiceRow, rest_after};
use super::subject::{BillingSubject, InvoiceRange};
use super::{TENANTS_PER_STEP, millionths, money};
use crate::convert::unsigned;
use crate::error::StoreError;
use crate::store::Tx;

/// A spend limit or a credit limit in the running month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SpendLimitRow {
    /// Which of the two.
    pub kind: LimitKind,
    /// Whose it is.
    pub subject: BillingSubject,
    /// What was set.
    pub limit: SpendLimit,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// The running month.
    pub month: Month,
    /// What the last check has found in that month.
    pub state: SpendState,
    /// The most that the month is charged for usage.
    pub cap: Option<Money>,
    /// Whether its tenants are to be stopped. In a new month, this stays until the first check.
    pub is_stopping: bool,
}

/// What these tenants of a subject have spent, before the subject's own cap.
pub(super) fn spent_by(
    kind: LimitKind,
    subject: BillingSubject,
    tenants: &[TenantInvoiceRow],
) -> Money {
    let spent = tenants.iter().map(|tenant| match subject {
        BillingSubject::Organization(_) if kind == LimitKind::Credit => tenant.charges.subtotal(),
        BillingSubject::Organization(_) => tenant.charges.spent(),
        BillingSubject::Tenant(..) => tenant.counted,
    });
    spent.fold(Money::ZERO, Money::plus)
}

/// The part of that which the subject's cap bounds.
fn under_cap_of(subject: BillingSubject, tenants: &[TenantInvoiceRow]) -> Money {
    let bounded = tenants.iter().map(|tenant| match subject {
        BillingSubject::Organization(_) => tenant.charges.under_cap(),
        BillingSubject::Tenant(..) => tenant.counted_under_cap,
    });
    bounded.fold(Money::ZERO, Money::plus)
}

impl Tx {
    /// The limit of a subject, if it has one.
    pub async fn spend_limit(
        &mut self,
        subject: BillingSubject,
    ) -> Result<Option<SpendLimitRow>, StoreError> {
        let month = self.running_month().await?;
        self.spend_limit_in(&subject.id(), month).await
    }

    /// Sets the limit of a subject that this transaction has locked. A tenant is stopped or resumed at once, and the tenants
    /// of an organization by the job.
    pub async fn set_spend_limit(
        &mut self,
        subject: BillingSubject,
        limit: SpendLimit,
    ) -> Result<SpendLimitRow, StoreError> {
        self.set_spend_limit_after(subject, limit, None).await
    }

    /// The same for a subject that takes over `former_cap` from a deleted one.
    pub(super) async fn set_spend_limit_after(
        &mut self,
        subject: BillingSubject,
        limit: SpendLimit,
        former_cap: Option<Money>,
    ) -> Result<SpendLimitRow, StoreError> {
        let (id, billed) = (
            subject.id(),
            BilledMonth::running(self.billing_time().await?),
        );
        self.run(sqlx::query!(
            "select from spend_limits where subject_id = $1 for update",
            id.as_slice()
        ))
        .await?;
        let old = self.spend_limit_in(&id, billed.month).await?;
        if let Some(same) = old.filter(|old| old.limit == limit) {
            return Ok(same);
        }
        let (spent, under_cap) = self.spent_so_far(subject, &billed).await?;
        let state = old.map(|old| old.state).unwrap_or_default();
        let state = state.under_new_limit(limit, spent);
        let first_cap = limit.first_cap(under_cap, old.map_or(former_cap, |old| old.cap));
        self.run(sqlx::query!(
            r#"with capped as (
                insert into spend_caps (tenant_id, organization_id, month, first_cap, later_cap)
                values ($1, $2, $3, $9, $10)
                on conflict (subject_id, payer_id, month) do update set first_cap = $9, later_cap = $10)
            insert into spend_limits (tenant_id, organization_id, month, amount, action, spent, notified_percent, is_stopping)
            values ($1, $2, $3, $4, $5, $6, $7, $8)
            on conflict (subject_id) do update set month = $3, amount = $4, action = $5, spent = $6, notified_percent = $7,
                is_stopping = $8, revision = excluded.revision"#,
            subject.tenant_id(),
            subject.organization_id(),
            billed.month.start(),
            millionths(limit.amount)?,
            action_text(limit.action),
            millionths(spent)?,
            i16::from(state.notified_percent),
            limit.is_stopping(spent),
            first_cap.map(millionths).transpose()?,
            limit.cap().map(millionths).transpose()?
        ))
        .await?;
        self.after_limit_changed(subject).await?;
        let row = self.spend_limit_in(&id, billed.month).await?;
        row.ok_or(StoreError::Corrupt("limit that this transaction wrote"))
    }

    /// Removes the limit of a subject that this transaction has locked, and with it the cap of this month and the stop.
    pub async fn delete_spend_limit(&mut self, subject: BillingSubject) -> Result<(), StoreError> {
        let id = subject.id();
        self.run(sqlx::query!(
            "delete from spend_limits where subject_id = $1",
            id.as_slice()
        ))
        .await?;
        self.after_limit_changed(subject).await
    }

    /// Removes the limit that a tenant's former owner has set, and stops or resumes the tenant as its new owner's limit says.
    pub(crate) async fn after_tenant_moved(&mut self, tenant: TenantId) -> Result<(), StoreError> {
        let removed = sqlx::query!(
            "delete from spend_limits where subject_id = $1",
            tenant.as_bytes()
        );
        self.run(removed).await?;
        self.apply_stops(tenant).await
    }

    pub(super) async fn spend_limit_in(
        &mut self,
        subject_id: &[u8],
        month: Month,
    ) -> Result<Option<SpendLimitRow>, StoreError> {
        let row = sqlx::query!(
            r#"select tenant_id, organization_id, amount, action, revision, month, spent, notified_percent, is_stopping,
                (select case when c.month = $2 then first_cap else later_cap end from spend_caps c
                    where c.subject_id = $1 and payer_id = coalesce(l.organization_id, l.tenant_id) and c.month <= $2
                    order by c.month desc limit 1) as "cap?"
            from spend_limits l where subject_id = $1"#,
            subject_id,
            month.start()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(row) = row else {
            return Ok(None);
        };
        let mut state = SpendState::default();
        if row.month == month.start() {
            let percent = row.notified_percent.try_into();
            state.notified_percent = percent.map_err(|_| StoreError::Corrupt("percent"))?;
            state.spent = money(row.spent)?;
        }
        let (tenant, organization) = (row.tenant_id.as_deref(), row.organization_id.as_deref());
        Ok(Some(SpendLimitRow {
            kind: LimitKind::Spend,
            subject: BillingSubject::from_columns(tenant, organization)?,
            limit: SpendLimit {
                amount: money(row.amount)?,
                action: action_of(&row.action)?,
            },
            revision: unsigned(row.revision)?,
            month,
            state,
            cap: row.cap.map(money).transpose()?,
            is_stopping: row.is_stopping,
        }))
    }

    /// The next tenants that a subject's limit counts. A tenant counts also before its first usage, since it may continue another.
    pub(super) async fn counted_tenants(
        &mut self,
        subject: BillingSubject,
        billed: &BilledMonth,
        range: &InvoiceRange,
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        match subject {
            BillingSubject::Tenant(..) => self.price_tenants(billed, &[subject]).await,
            BillingSubject::Organization(_) => {
                self.tenant_previews(billed, range, TENANTS_PER_STEP).await
            }
        }
    }

    /// What a subject has spent, and the part of it that its cap bounds.
    async fn spent_so_far(
        &mut self,
        subject: BillingSubject,
        billed: &BilledMonth,
    ) -> Result<(Money, Money), StoreError> {
        let (mut spent, mut under_cap) = (Money::ZERO, Money::ZERO);
        let mut rest = Some(InvoiceRange::of(subject));
        while let Some(range) = rest {
            let tenants = self.counted_tenants(subject, billed, &range).await?;
            spent = spent.plus(spent_by(LimitKind::Spend, subject, &tenants));
            under_cap = under_cap.plus(under_cap_of(subject, &tenants));
            rest = rest_after(&range, &tenants);
        }
        Ok((spent, under_cap))
    }

    /// The job sends the notices. A tenant's cap also changes what its organization has spent.
    async fn after_limit_changed(&mut self, subject: BillingSubject) -> Result<(), StoreError> {
        self.queue_check(LimitKind::Spend, &subject.id()).await?;
        if subject.payer() != subject {
            self.queue_check(LimitKind::Spend, &subject.payer().id())
                .await?;
        }
        match subject.tenant() {
            Some(tenant) => self.apply_stops(tenant).await,
            None => self.queue_stops(&subject.id()).await,
        }
    }
}

pub(super) fn action_of(text: &str) -> Result<SpendAction, StoreError> {
    match text {
        "notify" => Ok(SpendAction::Notify),
        "stop" => Ok(SpendAction::Stop),
        _ => Err(StoreError::Corrupt("action of a spend limit")),
    }
}

const fn action_text(action: SpendAction) -> &'static str {
    match action {
        SpendAction::Notify => "notify",
        SpendAction::Stop => "stop",
    }
}
