//! Which integrations have filters that nodes may lack. Such an integration is **unsubscribed**.

use std::time::Duration;

use tessera_tenancy::{ObjectId, TenantId};

use crate::convert::{id_bytes, signed};
use crate::error::StoreError;
use crate::integrations::IntegrationRow;
use crate::store::Tx;

/// A failed attempt is repeated after as many seconds as the integration has been waiting, but no sooner than this.
const RETRY_SECONDS_MIN: f64 = 0.05;
/// And no later than this.
const RETRY_SECONDS_MAX: f64 = 10.0;

impl Tx {
    /// The unsubscribed integrations of a tenant, which has at most 1,000. The transaction has the view of the platform.
    ///
    /// There are none before the first node has checked in: no device can publish, and nothing may wait for a node.
    pub async fn unsubscribed_integrations(
        &mut self,
        tenant: TenantId,
    ) -> Result<Vec<UnsubscribedIntegration>, StoreError> {
        let rows = sqlx::query!(
            r#"select integration_id, template_id is not null as "is_copy!" from integrations
            where tenant_id = $1 and subscribe_at is not null and exists (select from cluster_roster where roster is not null)"#,
            tenant.as_bytes()
        );
        let rows = rows.fetch_all(&mut *self.sql).await?.into_iter();
        rows.map(|row| {
            Ok(UnsubscribedIntegration {
                id: ObjectId::from_bytes(id_bytes(&row.integration_id)?),
                is_copy: row.is_copy,
            })
        })
        .collect()
    }

    /// Whether any of those is a copy from the tenant's template.
    pub async fn has_unsubscribed_copies(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        let unsubscribed = self.unsubscribed_integrations(tenant).await?;
        Ok(unsubscribed.iter().any(|one| one.is_copy))
    }

    /// Takes at most `limit` that are due for an attempt. No control plane takes them again for `claim`.
    pub async fn claim_unsubscribed(
        &mut self,
        limit: usize,
        claim: Duration,
    ) -> Result<Vec<IntegrationRow>, StoreError> {
        let ids = sqlx::query_scalar!(
            r#"update integrations set subscribe_at = now() + make_interval(secs => $2)
            where integration_id = any(array(select integration_id from integrations
                where subscribe_at <= now() and exists (select from cluster_roster where roster is not null)
                order by subscribe_at limit $1 for update skip locked))
            returning integration_id"#,
            signed(limit as u64)?,
            claim.as_secs_f64()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        self.integrations_at(&ids).await
    }

    /// Notes that nodes have the filters of this row. If the integration has changed since, it is due again.
    pub async fn note_subscribed(&mut self, row: &IntegrationRow) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"update integrations set subscribe_at = case when tenant_id = $2 and revision = $3 then null else now() end
            where integration_id = $1 and subscribe_at is not null"#,
            row.id.as_bytes(),
            row.tenant.as_bytes(),
            signed(row.revision)?
        ))
        .await?;
        Ok(())
    }

    /// Ends the claim of an attempt that has failed.
    pub async fn postpone_subscribing(&mut self, id: ObjectId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"update integrations
            set subscribe_at = now() + make_interval(secs => least(greatest(extract(epoch from now() - updated_at)::float8, $2), $3))
            where integration_id = $1 and subscribe_at > now()"#,
            id.as_bytes(),
            RETRY_SECONDS_MIN,
            RETRY_SECONDS_MAX
        ))
        .await?;
        Ok(())
    }

    /// Notes that an integration has other filters now.
    pub async fn order_subscribing(&mut self, id: ObjectId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integrations set subscribe_at = now() where integration_id = $1",
            id.as_bytes()
        ))
        .await?;
        Ok(())
    }
}

/// An integration whose filters nodes may lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnsubscribedIntegration {
    /// Which one.
    pub id: ObjectId,
    /// Whether it comes from its tenant's template.
    pub is_copy: bool,
}
