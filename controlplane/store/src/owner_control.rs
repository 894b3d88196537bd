//! What an organization imposes on its own tenant: a suspension, and caps.

use tessera_domain::Caps;
use tessera_tenancy::TenantId;

use crate::convert::to_json;
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// Sets or lifts the owner's suspension of a tenant that this transaction has locked, and records the change for the nodes.
    pub async fn set_owner_suspension(
        &mut self,
        tenant: TenantId,
        is_suspended: bool,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"update tenants set suspended_by_owner = $2, revision = nextval('resource_revisions'), updated_at = now()
            where tenant_id = $1 and suspended_by_owner <> $2"#,
            tenant.as_bytes(),
            is_suspended
        ))
        .await?;
        self.apply_stops(tenant).await
    }

    /// Replaces the own caps of a tenant that this transaction has locked. If they differ, it records the change for the nodes
    /// and returns true.
    pub async fn set_caps(&mut self, tenant: TenantId, caps: &Caps) -> Result<bool, StoreError> {
        let changed = self.run(sqlx::query!(
            "update tenants set caps = $2 where tenant_id = $1 and caps <> $2",
            tenant.as_bytes(),
            to_json(caps)?
        ));
        let has_changed = changed.await? > 0;
        if has_changed {
            self.quotas_changed(tenant).await?;
        }
        Ok(has_changed)
    }

    /// The same for the caps that it has from its template.
    pub async fn set_template_caps(
        &mut self,
        tenant: TenantId,
        caps: &Caps,
    ) -> Result<bool, StoreError> {
        let changed = self.run(sqlx::query!(
            "update tenants set template_caps = $2 where tenant_id = $1 and template_caps <> $2",
            tenant.as_bytes(),
            to_json(caps)?
        ));
        let has_changed = changed.await? > 0;
        if has_changed {
            self.quotas_changed(tenant).await?;
        }
        Ok(has_changed)
    }
}
