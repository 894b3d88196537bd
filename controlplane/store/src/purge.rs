//! Deletes in bounded steps what a tenant may have very many of: credentials, former credentials and stored answers.
//!
//! A deleted tenant loses its own row and its API keys at once, so no request finds the rest, and snapshots leave it out.

use tessera_tenancy::{CredentialId, KeyId, TenantId};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Store, Tx, View};

impl Store {
    /// Purges these secrets ahead of their turn, if they belong to deleted tenants. Key ids are unique in the
    /// installation, and the restore of a deleted tenant brings the same ones again.
    pub async fn purge_secrets(&self, key_ids: &[KeyId]) -> Result<(), StoreError> {
        let key_ids: Vec<String> = key_ids.iter().map(ToString::to_string).collect();
        let mut tx = self.begin(View::Platform).await?;
        tx.run(sqlx::query!(
            r#"delete from credential_secrets where key_id = any($1)
                and tenant_id = any(array(select tenant_id from deleted_tenants where purged_at is null))"#,
            &key_ids
        ))
        .await?;
        tx.commit().await
    }
}

impl Tx {
    /// Takes one step for the tenant that has waited longest. Returns whether there was one. It needs [`View::Platform`],
    /// and leaves the view of that tenant. It skips the former id of a conversion, whose credentials are still needed.
    pub async fn purge_deleted_tenant(&mut self) -> Result<bool, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select tenant_id from deleted_tenants where purged_at is null
                and tenant_id <> all(array(select from_id from tenant_conversions))
            order by deleted_at limit 1 for no key update skip locked"#
        );
        let Some(id) = found.fetch_optional(&mut *self.sql).await? else {
            return Ok(false);
        };
        let tenant = TenantId::from_bytes(id_bytes(&id)?);
        self.set_view(View::Tenant(tenant)).await?;
        if self.purge_step(tenant).await? {
            self.run(sqlx::query!(
                "update deleted_tenants set purged_at = now() where tenant_id = $1",
                id
            ))
            .await?;
        }
        Ok(true)
    }

    /// Deletes some of the rows that a deleted tenant has left. Returns whether these were the last ones.
    pub(crate) async fn purge_step(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        self.prefer_index_scans().await?;
        let step = u64::from(STEP_ROWS_MAX);
        let credentials = self.delete_some_credentials(tenant, STEP_ROWS_MAX).await?;
        if credentials.len() as u64 == step
            || self
                .delete_some_former_credentials(tenant, STEP_ROWS_MAX)
                .await?
                .len() as u64
                == step
            || self.delete_some_answers(tenant).await? == step
            || self.delete_some_repeated_changes(tenant).await? == step
        {
            return Ok(false);
        }
        self.run(sqlx::query!(
            r#"with objects as (delete from tenant_objects where tenant_id = $1)
            delete from policies where tenant_id = $1"#,
            tenant.as_bytes()
        ))
        .await?;
        Ok(true)
    }

    /// The deleted tenants that still have rows.
    pub(crate) async fn unpurged_tenants(&mut self) -> Result<Vec<Vec<u8>>, StoreError> {
        let ids =
            sqlx::query_scalar!("select tenant_id from deleted_tenants where purged_at is null");
        Ok(ids.fetch_all(&mut *self.sql).await?)
    }

    /// Holds until the transaction ends. Only an index scan stops at its `limit` whatever the statistics say: a bitmap
    /// is built of all rows of the tenant first, and a sequential scan also reads those of other tenants.
    pub(crate) async fn prefer_index_scans(&mut self) -> Result<(), StoreError> {
        sqlx::query!(
            r#"select set_config('enable_bitmapscan', 'off', true) as "a",
                set_config('enable_seqscan', 'off', true) as "b", set_config('jit', 'off', true) as "c""#
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(())
    }

    /// Deletes at most `limit` credentials with their secrets, passwords and certificates, and returns their ids.
    pub(crate) async fn delete_some_credentials(
        &mut self,
        tenant: TenantId,
        limit: u32,
    ) -> Result<Vec<CredentialId>, StoreError> {
        let deleted = sqlx::query_scalar!(
            r#"delete from credentials
            where ctid = any(array(select ctid from credentials where tenant_id = $1 limit $2))
            returning credential_id"#,
            tenant.as_bytes(),
            i64::from(limit)
        );
        credential_ids(&deleted.fetch_all(&mut *self.sql).await?)
    }

    /// Deletes at most `limit` records of deleted credentials, and returns their ids.
    pub(crate) async fn delete_some_former_credentials(
        &mut self,
        tenant: TenantId,
        limit: u32,
    ) -> Result<Vec<CredentialId>, StoreError> {
        let deleted = sqlx::query_scalar!(
            r#"delete from former_credentials
            where ctid = any(array(select ctid from former_credentials where tenant_id = $1 limit $2))
            returning credential_id"#,
            tenant.as_bytes(),
            i64::from(limit)
        );
        credential_ids(&deleted.fetch_all(&mut *self.sql).await?)
    }

    /// Returns how many it has deleted.
    pub(crate) async fn delete_some_answers(
        &mut self,
        tenant: TenantId,
    ) -> Result<u64, StoreError> {
        self.run(sqlx::query!(
            r#"delete from idempotent_answers
            where ctid = any(array(select ctid from idempotent_answers where tenant_id = $1 limit $2))"#,
            tenant.as_bytes(),
            i64::from(STEP_ROWS_MAX)
        ))
        .await
    }
}

pub(crate) fn credential_ids(ids: &[Vec<u8>]) -> Result<Vec<CredentialId>, StoreError> {
    let read = |id: &Vec<u8>| id_bytes(id).map(CredentialId::from_bytes);
    ids.iter().map(read).collect()
}
