//! Which tenants have an event log. The logs themselves are on the nodes.

use tessera_tenancy::{OrganizationId, TenantId};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// At most `limit` tenants of the organization that have not switched their event log off.
    pub async fn tenants_with_event_log(
        &mut self,
        organization: OrganizationId,
        limit: u32,
    ) -> Result<Vec<TenantId>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select tenant_id from tenants where organization_id = $1 and settings ->> 'event_log' is distinct from 'off' limit $2",
            organization.as_bytes(),
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        ids.iter()
            .map(|id| id_bytes(id).map(TenantId::from_bytes))
            .collect()
    }
}
