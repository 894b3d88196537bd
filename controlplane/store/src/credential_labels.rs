//! Brings the labels of credentials to the nodes, for the variables of policies.
//!
//! Releases before 0.5.0 did not push labels, nor did 0.5.0 below level 6. So each credential notes whether its labels were
//! pushed, and a snapshot follows that note. A job pushes the others.

use tessera_domain::backup::CREDENTIALS_PER_PAGE;
use tessera_tenancy::{CredentialId, TenantId};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// A tenant with a credential whose labels the nodes lack. It needs [`View::Platform`](crate::View::Platform).
    pub async fn tenant_with_unpushed_labels(&mut self) -> Result<Option<TenantId>, StoreError> {
        let found = sqlx::query_scalar!(
            "select tenant_id from credentials where not pushed_labels and labels <> '{}' order by tenant_id limit 1"
        );
        let found = found.fetch_optional(&mut *self.sql).await?;
        found
            .map(|id| id_bytes(&id).map(TenantId::from_bytes))
            .transpose()
    }

    /// Pushes the labels of some credentials of one tenant. Returns whether there was such a tenant.
    pub async fn push_some_labels(&mut self) -> Result<bool, StoreError> {
        let Some(tenant) = self.tenant_with_unpushed_labels().await? else {
            return Ok(false);
        };
        let exists = self.lock_tenant(tenant).await?.is_some();
        self.prefer_index_scans().await?;
        let ids = sqlx::query_scalar!(
            r#"update credentials set pushed_labels = true where ctid = any(array(
                select ctid from credentials where tenant_id = $1 and not pushed_labels and labels <> '{}'
                order by credential_id limit $2 for update skip locked))
            returning credential_id"#,
            tenant.as_bytes(),
            i64::from(CREDENTIALS_PER_PAGE)
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        let ids = ids
            .iter()
            .map(|id| id_bytes(id).map(CredentialId::from_bytes));
        let ids: Vec<CredentialId> = ids.collect::<Result<_, _>>()?;
        // The credentials of a deleted tenant are purged, or pushed when they move to its new id.
        if exists && !ids.is_empty() {
            self.announce_credentials(tenant, &ids).await?;
        }
        Ok(true)
    }
}
