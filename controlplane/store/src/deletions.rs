//! Deleted tenants, and how far each node is with removing their data.

use tessera_tenancy::{ChangeBody, NodeId, OperationId, Revision, TenantId};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, signed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// The deletion of a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeletionRow {
    /// Names it.
    pub operation: OperationId,
    /// Which tenant.
    pub tenant: TenantId,
    /// When it was deleted.
    pub deleted_at: OffsetDateTime,
    /// When the last of its rows was purged from the database; `None` until then.
    pub purged_at: Option<OffsetDateTime>,
    /// The nodes that have or had data of it, by id.
    pub nodes: Vec<ErasureRow>,
}

/// How much one node has removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ErasureRow {
    /// Which one.
    pub node: NodeId,
    /// Rows that it removed.
    pub rows_removed: u64,
    /// When it last reported; `None` before that.
    pub updated_at: Option<OffsetDateTime>,
    /// When it said that nothing is left.
    pub finished_at: Option<OffsetDateTime>,
}

impl Tx {
    /// Deletes a tenant with its API keys, and records the change for the nodes. Each of `nodes` is expected to
    /// report when it has removed the tenant's data. Of a large tenant, rows are left for
    /// [`Tx::purge_deleted_tenant`].
    pub async fn delete_tenant(
        &mut self,
        tenant: TenantId,
        operation: OperationId,
        nodes: &[NodeId],
    ) -> Result<Revision, StoreError> {
        let organization = sqlx::query_scalar!(
            "delete from tenants where tenant_id = $1 returning organization_id",
            tenant.as_bytes()
        );
        let organization = organization.fetch_one(&mut *self.sql).await?;
        self.record_deletion(tenant, organization, operation, nodes)
            .await
    }

    /// The deletion that an operation is. The view of an organization sees those of its former tenants, without their nodes.
    pub async fn deletion(
        &mut self,
        operation: OperationId,
    ) -> Result<Option<DeletionRow>, StoreError> {
        let row = sqlx::query!(
            "select tenant_id, deleted_at, purged_at from deleted_tenants where operation_id = $1",
            operation.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(row) = row else {
            return Ok(None);
        };
        Ok(Some(DeletionRow {
            operation,
            tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
            deleted_at: row.deleted_at,
            purged_at: row.purged_at,
            nodes: self.erasures(&row.tenant_id).await?,
        }))
    }

    /// Records for ever that a tenant was deleted, and records the change for the nodes.
    pub(crate) async fn record_deletion(
        &mut self,
        tenant: TenantId,
        organization: Option<Vec<u8>>,
        operation: OperationId,
        nodes: &[NodeId],
    ) -> Result<Revision, StoreError> {
        // Its host names are free at once, however long the purge takes.
        self.run(sqlx::query!(
            "delete from tenant_objects where tenant_id = $1 and type = 'custom_domain'",
            tenant.as_bytes()
        ))
        .await?;
        // Their secrets go at once too, and a restore may need their ids.
        let had_integrations = !self.delete_integrations(tenant).await?.is_empty();
        // For most tenants, the first step is also the last.
        let is_purged = self.purge_step(tenant).await?;
        let number = self
            .retire_id(tenant, organization, operation, nodes, is_purged)
            .await?;
        if had_integrations {
            self.renew_assignments(tenant).await?;
        }
        Ok(number)
    }

    /// Has the nodes erase what they have under an id, which is never used again.
    pub(crate) async fn retire_id(
        &mut self,
        tenant: TenantId,
        organization: Option<Vec<u8>>,
        operation: OperationId,
        nodes: &[NodeId],
        is_purged: bool,
    ) -> Result<Revision, StoreError> {
        let number = self.record(tenant, &ChangeBody::TenantRemoved).await?;
        self.run(sqlx::query!(
            r#"insert into deleted_tenants (tenant_id, operation_id, config_revision, purged_at, organization_id)
            values ($1, $2, $3, case when $4 then now() end, $5)"#,
            tenant.as_bytes(),
            operation.as_bytes(),
            signed(number.0)?,
            is_purged,
            organization
        ))
        .await?;
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        self.run(sqlx::query!(
            r#"insert into tenant_erasures (tenant_id, node_id)
            select $1, node_id from unnest($2::text[]) as node_id"#,
            tenant.as_bytes(),
            &nodes
        ))
        .await?;
        Ok(number)
    }

    /// Takes a node's report of its progress. A node that was not expected to report is taken too: it was new, or
    /// was away for long.
    pub(crate) async fn note_erasure(
        &mut self,
        node: NodeId,
        tenant: TenantId,
        rows_removed: u64,
        finished: bool,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into tenant_erasures (tenant_id, node_id, rows_removed, updated_at, finished_at)
            select tenant_id, $2, $3, now(), case when $4 then now() end
            from deleted_tenants where tenant_id = $1
            on conflict (tenant_id, node_id) do update set
                rows_removed = tenant_erasures.rows_removed + excluded.rows_removed,
                updated_at = excluded.updated_at,
                finished_at = excluded.finished_at"#,
            tenant.as_bytes(),
            node.to_string(),
            signed(rows_removed)?,
            finished
        ))
        .await?;
        Ok(())
    }

    async fn erasures(&mut self, tenant: &[u8]) -> Result<Vec<ErasureRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select node_id, rows_removed, updated_at, finished_at
            from tenant_erasures where tenant_id = $1 order by node_id"#,
            tenant
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(ErasureRow {
                    node: NodeId(parsed(&row.node_id, "node id")?),
                    rows_removed: unsigned(row.rows_removed)?,
                    updated_at: row.updated_at,
                    finished_at: row.finished_at,
                })
            })
            .collect()
    }
}
