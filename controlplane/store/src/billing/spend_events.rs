//! The events of spend limits that wait for the nodes.

use std::time::Duration;

use tessera_tenancy::TenantId;
use tessera_tenancy::event_request::{SpendLimitOwner, SpendReached};

use super::spend_checks::SpendNotice;
use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

/// An event that no other control plane takes while its claim lasts.
#[derive(Debug, Clone)]
pub struct ClaimedSpendEvent {
    /// Its position in the queue.
    pub position: i64,
    /// The next tenant that is to get it.
    pub tenant: TenantId,
    /// What it says.
    pub event: SpendReached,
}

impl Tx {
    /// Queues an event for each tenant of the notice's subject. It waits for a day at most.
    pub async fn queue_spend_event(&mut self, notice: &SpendNotice) -> Result<(), StoreError> {
        let SpendNotice { row, percent } = notice;
        let subject_id = row.subject.id();
        self.run(sqlx::query!(
            r#"insert into spend_events (subject_id, is_of_organization, month, percent, is_stopping)
            values ($1, $2, $3, $4, $5)"#,
            subject_id.as_slice(),
            row.subject.tenant().is_none(),
            row.month.to_string(),
            i16::from(*percent),
            row.is_stopping
        ))
        .await?;
        Ok(())
    }

    /// Claims the event that has been due for longest, of those that are the first of their subject. If it has expired or has
    /// no tenant left, it is deleted instead.
    pub async fn claim_spend_event(
        &mut self,
        claim_for: Duration,
    ) -> Result<Option<ClaimedSpendEvent>, StoreError> {
        let claimed = sqlx::query!(
            r#"update spend_events claimed set due_at = now() + make_interval(secs => $1)
            where position = (select position from spend_events due where due_at <= now()
                and not exists (select from spend_events where subject_id = due.subject_id and position < due.position)
                order by due_at limit 1 for update skip locked)
            returning position, is_of_organization, month, percent, is_stopping, case when expires_at > now() then coalesce(
                (select tenant_id from tenants where tenant_id = claimed.subject_id and tenant_id > claimed.after_tenant_id),
                (select tenant_id from tenants where organization_id = claimed.subject_id and tenant_id > claimed.after_tenant_id
                    order by tenant_id limit 1)) end as next_tenant_id"#,
            claim_for.as_secs_f64()
        );
        let Some(row) = claimed.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let Some(tenant) = row.next_tenant_id else {
            let deleted =
                sqlx::query!("delete from spend_events where position = $1", row.position);
            self.run(deleted).await?;
            return Ok(None);
        };
        let limit_of = if row.is_of_organization {
            SpendLimitOwner::Organization
        } else {
            SpendLimitOwner::Tenant
        };
        let percent = u8::try_from(row.percent);
        Ok(Some(ClaimedSpendEvent {
            position: row.position,
            tenant: TenantId::from_bytes(id_bytes(&tenant)?),
            event: SpendReached {
                percent: percent.map_err(|_| StoreError::Corrupt("percent of a spend event"))?,
                month: row.month,
                limit_of,
                stopped: row.is_stopping,
            },
        }))
    }

    /// Notes that this tenant has the event, and ends the claim.
    pub async fn advance_spend_event(
        &mut self,
        position: i64,
        tenant: TenantId,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update spend_events set after_tenant_id = $2, due_at = now() where position = $1 and after_tenant_id < $2",
            position,
            tenant.as_bytes()
        ))
        .await?;
        Ok(())
    }
}
