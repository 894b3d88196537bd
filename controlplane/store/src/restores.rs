//! Restores from a backup that have begun.

use std::collections::BTreeMap;

use tessera_domain::backup_call::RestoreScope;
use tessera_tenancy::{AttemptId, BackupId, NodeId, TenantId, TenantStatus};

use crate::convert::{id_bytes, id_column, parsed, tenant_ids};
use crate::error::StoreError;
use crate::store::Tx;
use crate::tenants::{status_of, status_text};

/// The restore of a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RestoreRow {
    /// From which backup.
    pub backup: BackupId,
    /// By which command.
    pub scope: RestoreScope,
    /// The node that loads the data.
    pub node: NodeId,
    /// Another one whenever the backup or the node changes.
    pub attempt: AttemptId,
    /// How far it is.
    pub stage: RestoreStage,
    /// The status that the tenant gets at the end.
    pub status_after: TenantStatus,
}

/// ```text
/// Clearing ─> Loading ─> Finished ─> (the command ends, and the row is deleted)
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RestoreStage {
    /// The tenant's configuration is being deleted. A restore of data alone begins after this.
    Clearing,
    /// Credentials and data are being loaded.
    Loading,
    /// The tenant serves again.
    Finished,
}

impl RestoreRow {
    /// Whether the tenant serves again.
    pub fn is_finished(&self) -> bool {
        self.stage == RestoreStage::Finished
    }
}

impl RestoreStage {
    const ALL: [Self; 3] = [Self::Clearing, Self::Loading, Self::Finished];

    const fn as_str(self) -> &'static str {
        match self {
            Self::Clearing => "clearing",
            Self::Loading => "loading",
            Self::Finished => "finished",
        }
    }
}

impl Tx {
    /// The restore of a tenant, if one has begun and its command has not ended.
    pub async fn restore(&mut self, tenant: TenantId) -> Result<Option<RestoreRow>, StoreError> {
        Ok(self.restores(&[tenant]).await?.remove(&tenant))
    }

    /// The same for several tenants.
    pub async fn restores(
        &mut self,
        tenants: &[TenantId],
    ) -> Result<BTreeMap<TenantId, RestoreRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, backup_id, scope, node_id, attempt_id, stage, status_after
            from tenant_restores where tenant_id = any($1)"#,
            &id_column(tenants)
        );
        let mut found = BTreeMap::new();
        for row in rows.fetch_all(&mut *self.sql).await? {
            let (mut scopes, mut stages) =
                (RestoreScope::ALL.into_iter(), RestoreStage::ALL.into_iter());
            let scope = scopes.find(|scope| scope.as_str() == row.scope);
            let stage = stages.find(|stage| stage.as_str() == row.stage);
            let restore = RestoreRow {
                backup: BackupId::from_bytes(id_bytes(&row.backup_id)?),
                scope: scope.ok_or(StoreError::Corrupt("scope of a restore"))?,
                node: NodeId(parsed(&row.node_id, "node id")?),
                attempt: AttemptId::from_bytes(id_bytes(&row.attempt_id)?),
                stage: stage.ok_or(StoreError::Corrupt("stage of a restore"))?,
                status_after: status_of(&row.status_after)?,
            };
            found.insert(TenantId::from_bytes(id_bytes(&row.tenant_id)?), restore);
        }
        Ok(found)
    }

    /// The restore of a tenant, if it is not finished.
    pub async fn unfinished_restore(
        &mut self,
        tenant: TenantId,
    ) -> Result<Option<RestoreRow>, StoreError> {
        let row = self.restore(tenant).await?;
        Ok(row.filter(|row| !row.is_finished()))
    }

    /// Those of these tenants that have a restore, a conversion or an integration.
    pub async fn needing_single_steps(
        &mut self,
        tenants: &[TenantId],
    ) -> Result<Vec<TenantId>, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select tenant_id as "id!" from tenant_restores where tenant_id = any($1)
            union select tenant_id from tenant_conversions where tenant_id = any($1)
            union select tenant_id from integrations where tenant_id = any($1)"#,
            &id_column(tenants)
        );
        tenant_ids(&found.fetch_all(&mut *self.sql).await?)
    }

    /// The tenants that only a restore suspends. A command restores only a few at a time.
    pub(crate) async fn all_resuming_after_restore(&mut self) -> Result<Vec<Vec<u8>>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select tenant_id from tenant_restores where stage <> 'finished' and status_after = 'active'"
        );
        Ok(ids.fetch_all(&mut *self.sql).await?)
    }

    /// Stores the restores of tenants that this transaction has locked.
    pub async fn set_restores(
        &mut self,
        restores: &[(TenantId, RestoreRow)],
    ) -> Result<(), StoreError> {
        let rows = || restores.iter().map(|(_, row)| row);
        self.run(sqlx::query!(
            r#"insert into tenant_restores (tenant_id, backup_id, scope, node_id, attempt_id, stage, status_after)
            select * from unnest($1::bytea[], $2::bytea[], $3::text[], $4::text[], $5::bytea[], $6::text[], $7::text[])
            on conflict (tenant_id) do update set (backup_id, scope, node_id, attempt_id, stage, status_after) =
                (excluded.backup_id, excluded.scope, excluded.node_id, excluded.attempt_id, excluded.stage, excluded.status_after)"#,
            &Vec::from_iter(restores.iter().map(|(tenant, _)| tenant.as_bytes().to_vec())),
            &Vec::from_iter(rows().map(|row| row.backup.as_bytes().to_vec())),
            &Vec::from_iter(rows().map(|row| row.scope.as_str().to_owned())),
            &Vec::from_iter(rows().map(|row| row.node.to_string())),
            &Vec::from_iter(rows().map(|row| row.attempt.as_bytes().to_vec())),
            &Vec::from_iter(rows().map(|row| row.stage.as_str().to_owned())),
            &Vec::from_iter(rows().map(|row| status_text(row.status_after).to_owned()))
        ))
        .await?;
        Ok(())
    }

    /// Forgets the finished restores of a command, so that the same command restores again.
    pub async fn forget_restores(
        &mut self,
        backup: BackupId,
        scope: RestoreScope,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from tenant_restores where backup_id = $1 and scope = $2 and stage = 'finished'",
            backup.as_bytes(),
            scope.as_str()
        ))
        .await?;
        Ok(())
    }

    /// Whether a tenant with this id was ever deleted.
    pub async fn was_deleted(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select exists (select from deleted_tenants where tenant_id = $1) as "found!""#,
            tenant.as_bytes()
        );
        Ok(found.fetch_one(&mut *self.sql).await?)
    }
}
