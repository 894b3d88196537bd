//! Restores from a backup that have begun.

use tessera_domain::backup_call::RestoreScope;
use tessera_tenancy::{AttemptId, BackupId, NodeId, TenantId, TenantStatus};

use crate::convert::{id_bytes, parsed};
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
        let row = sqlx::query!(
            r#"select backup_id, scope, node_id, attempt_id, stage, status_after
            from tenant_restores where tenant_id = $1"#,
            tenant.as_bytes()
        );
        let Some(row) = row.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let (mut scopes, mut stages) =
            (RestoreScope::ALL.into_iter(), RestoreStage::ALL.into_iter());
        let scope = scopes.find(|scope| scope.as_str() == row.scope);
        let stage = stages.find(|stage| stage.as_str() == row.stage);
        Ok(Some(RestoreRow {
            backup: BackupId::from_bytes(id_bytes(&row.backup_id)?),
            scope: scope.ok_or(StoreError::Corrupt("scope of a restore"))?,
            node: NodeId(parsed(&row.node_id, "node id")?),
            attempt: AttemptId::from_bytes(id_bytes(&row.attempt_id)?),
            stage: stage.ok_or(StoreError::Corrupt("stage of a restore"))?,
            status_after: status_of(&row.status_after)?,
        }))
    }

    /// The restore of a tenant, if it is not finished.
    pub async fn unfinished_restore(
        &mut self,
        tenant: TenantId,
    ) -> Result<Option<RestoreRow>, StoreError> {
        let row = self.restore(tenant).await?;
        Ok(row.filter(|row| row.stage != RestoreStage::Finished))
    }

    /// Whether nodes are told that only a restore suspends this tenant.
    pub(crate) async fn resumes_after_restore(
        &mut self,
        tenant: TenantId,
    ) -> Result<bool, StoreError> {
        let row = self.unfinished_restore(tenant).await?;
        Ok(row.is_some_and(|row| row.status_after == TenantStatus::Active))
    }

    /// All such tenants. A command restores only a few at a time.
    pub(crate) async fn all_resuming_after_restore(&mut self) -> Result<Vec<Vec<u8>>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select tenant_id from tenant_restores where stage <> 'finished' and status_after = 'active'"
        );
        Ok(ids.fetch_all(&mut *self.sql).await?)
    }

    /// Stores the restore of a tenant that this transaction has locked.
    pub async fn set_restore(
        &mut self,
        tenant: TenantId,
        row: RestoreRow,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into tenant_restores (tenant_id, backup_id, scope, node_id, attempt_id, stage, status_after)
            values ($1, $2, $3, $4, $5, $6, $7)
            on conflict (tenant_id) do update set
                backup_id = $2, scope = $3, node_id = $4, attempt_id = $5, stage = $6, status_after = $7"#,
            tenant.as_bytes(),
            row.backup.as_bytes(),
            row.scope.as_str(),
            row.node.to_string(),
            row.attempt.as_bytes(),
            row.stage.as_str(),
            status_text(row.status_after)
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
