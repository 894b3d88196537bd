//! Converts an ordinary tenant into a spread one, which needs a new id.
//!
//! One transaction, the **switch**, moves all that a tenant has a bounded number of. Its credentials follow in steps.
//! To nodes and to the bill, this is the deletion of one tenant and the creation of another that continues it.
//! What changes both ids needs [`View::Platform`](crate::View::Platform), and the lock of the tenant.

use tessera_domain::backup::CREDENTIALS_PER_PAGE;
use tessera_domain::backup_call::Conversion;
use tessera_tenancy::{BackupId, ChangeBody, CredentialId, OperationId, TenantId, TenantStatus};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::integrations::{IntegrationRow, SecretsAtRest};
use crate::purge::credential_ids;
use crate::store::Tx;
use crate::tenants::{TenantRef, TenantRow, status_of, status_text};

/// A conversion that is not finished.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConversionRow {
    /// The present attempt.
    pub conversion: Conversion,
    /// The status that the tenant gets at the end.
    pub status_after: TenantStatus,
}

impl Tx {
    /// The conversion of the tenant that has this id now.
    pub async fn conversion(
        &mut self,
        tenant: TenantId,
    ) -> Result<Option<ConversionRow>, StoreError> {
        let row = sqlx::query!(
            "select from_id, to_id, backup_id, status_after from tenant_conversions where tenant_id = $1",
            tenant.as_bytes()
        );
        let Some(row) = row.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        Ok(Some(ConversionRow {
            conversion: Conversion {
                from: TenantId::from_bytes(id_bytes(&row.from_id)?),
                to: TenantId::from_bytes(id_bytes(&row.to_id)?),
                backup: BackupId::from_bytes(id_bytes(&row.backup_id)?),
            },
            status_after: status_of(&row.status_after)?,
        }))
    }

    /// The new id of an unfinished conversion that names this export.
    pub async fn conversion_target(
        &mut self,
        backup: BackupId,
    ) -> Result<Option<TenantId>, StoreError> {
        let found = sqlx::query_scalar!(
            "select to_id from tenant_conversions where backup_id = $1 limit 1",
            backup.as_bytes()
        );
        let found = found.fetch_optional(&mut *self.sql).await?;
        found
            .map(|id| id_bytes(&id).map(TenantId::from_bytes))
            .transpose()
    }

    /// Whether a conversion copies data to this id, and has not switched to it yet.
    pub async fn is_copy_target(&mut self, id: TenantId) -> Result<bool, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select exists (select from tenant_conversions where to_id = $1 and tenant_id = from_id) as "found!""#,
            id.as_bytes()
        );
        Ok(found.fetch_one(&mut *self.sql).await?)
    }

    /// The tenant that had this id before it became spread.
    pub async fn converted_tenant(
        &mut self,
        former: TenantId,
    ) -> Result<Option<TenantRow>, StoreError> {
        let found = sqlx::query_scalar!(
            "select tenant_id from tenants where former_id = $1",
            former.as_bytes()
        );
        let Some(id) = found.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let id = TenantId::from_bytes(id_bytes(&id)?);
        self.tenant(&TenantRef::Id(id)).await
    }

    /// Stores the conversion of a tenant that has none.
    pub async fn add_conversion(
        &mut self,
        tenant: TenantId,
        row: ConversionRow,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into tenant_conversions (tenant_id, from_id, to_id, backup_id, status_after) values ($1, $2, $3, $4, $5)",
            tenant.as_bytes(),
            row.conversion.from.as_bytes(),
            row.conversion.to.as_bytes(),
            row.conversion.backup.as_bytes(),
            status_text(row.status_after)
        ))
        .await?;
        Ok(())
    }

    /// Forgets a conversion. What is left under the tenant's former id can then be purged.
    pub async fn end_conversion(&mut self, conversion: Conversion) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from tenant_conversions where to_id = $1",
            conversion.to.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// Forgets a conversion that has not switched, and has the nodes erase its copy.
    pub async fn cancel_conversion(
        &mut self,
        conversion: Conversion,
        operation: OperationId,
    ) -> Result<(), StoreError> {
        self.end_conversion(conversion).await?;
        self.record_deletion(conversion.to, None, operation, &[])
            .await?;
        Ok(())
    }

    /// Gives a tenant its new id. `reseal` encrypts the secrets of an integration for that id, unless they are lost.
    pub async fn switch_tenant(
        &mut self,
        row: ConversionRow,
        operation: OperationId,
        reseal: impl Fn(&IntegrationRow) -> Option<SecretsAtRest>,
    ) -> Result<(), StoreError> {
        let Conversion { from, to, .. } = row.conversion;
        let missing = || StoreError::Corrupt("tenant that this transaction has locked");
        let saved = self.saved_tenant(from).await?.ok_or_else(missing)?;
        self.replace_tenant_row(from, to).await?;
        self.add_conversion(to, row).await?;
        self.add_api_keys(to, &saved.api_keys).await?;
        let objects = self.move_objects(from, to).await?;
        let managed = self.move_integrations(from, to, reseal).await?;
        self.store_stops(to).await?;

        // Nodes accept the slug and the key ids under the new id only when the former one is gone.
        self.retire_id(from, None, operation, &[], false).await?;
        self.quotas_changed(to).await?;
        if !objects.is_empty() {
            self.record_all(to, &objects).await?;
        }
        if !managed.is_empty() {
            self.move_credentials(from, to, &managed).await?;
        }
        let tenant = self.lock_tenant(to).await?.ok_or_else(missing)?;
        let former = self.former_tenant(from).await?.ok_or_else(missing)?;
        self.resume_billing(&tenant, &former).await
    }

    /// Moves a page of credentials, or of deleted ones, after the switch. `false`: there were none.
    pub async fn move_some_credentials(
        &mut self,
        Conversion { from, to, .. }: Conversion,
    ) -> Result<bool, StoreError> {
        self.prefer_index_scans().await?;
        let ids = sqlx::query_scalar!(
            "select credential_id from credentials where tenant_id = $1 limit $2 for update",
            from.as_bytes(),
            i64::from(CREDENTIALS_PER_PAGE)
        );
        let ids = credential_ids(&ids.fetch_all(&mut *self.sql).await?)?;
        if !ids.is_empty() {
            self.move_credentials(from, to, &ids).await?;
            return Ok(true);
        }
        let deleted = self.deleted_credentials(from, None).await?;
        let Some(last) = deleted.last() else {
            return Ok(false);
        };
        self.run(sqlx::query!(
            "delete from former_credentials where tenant_id = $1 and credential_id <= $2",
            from.as_bytes(),
            last.id.as_bytes()
        ))
        .await?;
        self.add_deleted_credentials(to, &deleted).await?;
        Ok(true)
    }

    /// Two statements, because the triggers of the insert continue what those of the deletion leave: the slug and the bill.
    async fn replace_tenant_row(&mut self, from: TenantId, to: TenantId) -> Result<(), StoreError> {
        let columns = sqlx::query_scalar!(
            r#"delete from tenants where tenant_id = $1 returning to_jsonb(tenants) as "columns!""#,
            from.as_bytes()
        );
        let columns = columns.fetch_one(&mut *self.sql).await?;
        self.run(sqlx::query!(
            r#"insert into tenants select * from jsonb_populate_record(null::tenants, $1::jsonb || jsonb_build_object(
                'former_id', $2::bytea, 'tenant_id', $3::bytea, 'revision', nextval('resource_revisions'), 'updated_at', now()))"#,
            columns,
            from.as_bytes(),
            to.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// Returns the changes for the nodes. Shared policies are copied, because credentials under both ids refer to them.
    async fn move_objects(
        &mut self,
        from: TenantId,
        to: TenantId,
    ) -> Result<Vec<ChangeBody>, StoreError> {
        self.run(sqlx::query!(
            r#"with built_in as (update policies set tenant_id = $2 where tenant_id = $1),
                moved as (update tenant_objects set tenant_id = $2 where tenant_id = $1 and type <> 'policy')
            insert into tenant_objects (tenant_id, object_id, type, name, body, is_copy, revision, config_revision, created_at, updated_at)
            select $2, object_id, type, name, body, is_copy, revision, config_revision, created_at, updated_at
            from tenant_objects where tenant_id = $1 and type = 'policy'"#,
            from.as_bytes(),
            to.as_bytes()
        ))
        .await?;
        let objects = self.all_objects(to).await?.into_iter();
        Ok(objects
            .map(|row| ChangeBody::Object {
                id: row.id,
                object: row.object,
            })
            .collect())
    }

    /// Returns their credentials. A tenant has at most 1,000 integrations.
    async fn move_integrations(
        &mut self,
        from: TenantId,
        to: TenantId,
        reseal: impl Fn(&IntegrationRow) -> Option<SecretsAtRest>,
    ) -> Result<Vec<CredentialId>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select integration_id from integrations where tenant_id = $1 order by integration_id for update",
            from.as_bytes()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        let rows = self.integrations_at(&ids).await?;
        for row in &rows {
            let (sealed, sealed_under) = reseal(row)
                .map(|new| (new.sealed, new.sealed_under))
                .unzip();
            self.run(sqlx::query!(
                r#"update integrations
                set tenant_id = $2, sealed_secrets = coalesce($3, sealed_secrets), sealed_under = coalesce($4, sealed_under)
                where integration_id = $1"#,
                row.id.as_bytes(),
                to.as_bytes(),
                sealed,
                sealed_under
            ))
            .await?;
        }
        Ok(rows.iter().map(|row| row.credential).collect())
    }

    /// One statement, at whose end the foreign keys hold again. Each row is looked up by its whole key, whatever the
    /// statistics say of the tenant.
    async fn move_credentials(
        &mut self,
        from: TenantId,
        to: TenantId,
        ids: &[CredentialId],
    ) -> Result<(), StoreError> {
        self.plan_for_many_credentials().await?;
        let keys: Vec<Vec<u8>> = ids.iter().map(|id| id.as_bytes().to_vec()).collect();
        self.run(sqlx::query!(
            r#"with page as (select unnest($3::bytea[]) as id),
                secrets as (update credential_secrets set tenant_id = $2 where ctid = any(array(select unnest(array(
                    select ctid from credential_secrets where tenant_id = $1 and credential_id = id)) from page))),
                passwords as (update credential_passwords set tenant_id = $2 where ctid = any(array(select unnest(array(
                    select ctid from credential_passwords where tenant_id = $1 and credential_id = id)) from page))),
                certificates as (update credential_certificates set tenant_id = $2 where ctid = any(array(select unnest(array(
                    select ctid from credential_certificates where tenant_id = $1 and credential_id = id)) from page)))
            update credentials set tenant_id = $2 where ctid = any(array(select (
                select ctid from credentials where tenant_id = $1 and credential_id = id) from page))"#,
            from.as_bytes(),
            to.as_bytes(),
            &keys
        ))
        .await?;
        self.announce_credentials(to, ids).await?;
        Ok(())
    }
}
