//! Tenants that nodes have data of, and that this database does not know: it was restored, or its tenant was
//! deleted while the node was away.

use tessera_tenancy::{
    ChangeBody, NodeId, OperationId, Revision, TenantId, UnknownTenant as Reported,
};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, signed, unsigned};
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

/// How long a node's word is believed: it repeats itself sooner while it has the data.
const BELIEVED_FOR_SECONDS: f64 = 3_600.0;

/// What a node has of a tenant that is not known here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownTenantRow {
    /// Which tenant.
    pub tenant: TenantId,
    /// Which node.
    pub node: NodeId,
    /// Stored sessions.
    pub sessions: u64,
    /// Messages in their queues.
    pub queued_messages: u64,
    /// Retained messages.
    pub retained_messages: u64,
    /// When the node last said so.
    pub reported_at: OffsetDateTime,
}

impl Tx {
    /// What nodes have of at most `limit` unknown tenants behind `after`, by tenant and node.
    pub async fn unknown_tenants(
        &mut self,
        after: Option<TenantId>,
        limit: u32,
    ) -> Result<Vec<UnknownTenantRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, node_id, sessions, queued_messages, retained_messages, reported_at
            from unknown_tenants where tenant_id in (
                select distinct tenant_id from unknown_tenants u
                where tenant_id > $1 and reported_at > now() - make_interval(secs => $3)
                    and not exists (select from tenants t where t.tenant_id = u.tenant_id)
                    and not exists (select from deleted_tenants d where d.tenant_id = u.tenant_id)
                order by tenant_id limit $2)
            order by tenant_id, node_id"#,
            after.as_ref().map_or(&[][..], |id| &id.as_bytes()[..]),
            i64::from(limit),
            BELIEVED_FOR_SECONDS
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(UnknownTenantRow {
                    tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                    node: NodeId(parsed(&row.node_id, "node id")?),
                    sessions: unsigned(row.sessions)?,
                    queued_messages: unsigned(row.queued_messages)?,
                    retained_messages: unsigned(row.retained_messages)?,
                    reported_at: row.reported_at,
                })
            })
            .collect()
    }

    /// Whether a node has data of a tenant that is neither known nor deleted here.
    pub async fn is_unknown_tenant(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select exists (select from unknown_tenants where tenant_id = $1)
                and not exists (select from tenants where tenant_id = $1)
                and not exists (select from deleted_tenants where tenant_id = $1) as "found!""#,
            tenant.as_bytes()
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(found)
    }

    /// Has the nodes remove the data of an unknown tenant.
    pub async fn delete_unknown_tenant(
        &mut self,
        tenant: TenantId,
        operation: OperationId,
    ) -> Result<Revision, StoreError> {
        let nodes = sqlx::query_scalar!(
            "delete from unknown_tenants where tenant_id = $1 returning node_id",
            tenant.as_bytes()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let nodes = nodes.iter().map(|node| parsed(node, "node id").map(NodeId));
        let nodes: Vec<NodeId> = nodes.collect::<Result<_, _>>()?;
        self.record_deletion(tenant, None, operation, &nodes).await
    }

    /// Takes a node's word on tenants that its configuration does not know. Returns those that were
    /// deleted before the node looked: it was away, or has data from before deletions removed any.
    pub(crate) async fn note_unknown_tenants(
        &mut self,
        node: NodeId,
        applied: Revision,
        reported: &[Reported],
    ) -> Result<Vec<TenantId>, StoreError> {
        for unknown in reported {
            self.run(sqlx::query!(
                r#"insert into unknown_tenants
                    (tenant_id, node_id, sessions, queued_messages, retained_messages)
                select $1, $2, $3, $4, $5
                where not exists (select from tenants where tenant_id = $1)
                    and not exists (select from deleted_tenants where tenant_id = $1)
                    and not exists (select from tenant_conversions where to_id = $1)
                on conflict (tenant_id, node_id) do update set
                    sessions = excluded.sessions,
                    queued_messages = excluded.queued_messages,
                    retained_messages = excluded.retained_messages,
                    reported_at = now()"#,
                unknown.tenant.as_bytes(),
                node.to_string(),
                signed(unknown.sessions)?,
                signed(unknown.queued_messages)?,
                signed(unknown.retained_messages)?
            ))
            .await?;
        }
        let ids: Vec<Vec<u8>> = reported
            .iter()
            .map(|unknown| unknown.tenant.as_bytes().to_vec())
            .collect();
        let deleted = sqlx::query_scalar!(
            r#"select tenant_id from deleted_tenants
            where tenant_id = any($1) and config_revision <= $2"#,
            &ids,
            signed(applied.0)?
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let deleted = deleted.iter();
        deleted
            .map(|id| id_bytes(id).map(TenantId::from_bytes))
            .collect()
    }

    /// Tells the nodes once more that a tenant was deleted: this one has data of it.
    pub(crate) async fn delete_again(
        &mut self,
        node: NodeId,
        tenant: TenantId,
    ) -> Result<Revision, StoreError> {
        let number = self.record(tenant, &ChangeBody::TenantRemoved).await?;
        self.run(sqlx::query!(
            "update deleted_tenants set config_revision = $2 where tenant_id = $1",
            tenant.as_bytes(),
            signed(number.0)?
        ))
        .await?;
        self.note_erasure(node, tenant, 0, false).await?;
        Ok(number)
    }

    /// Forgets some of what nodes said of unknown tenants and do not say any more. Returns how many rows.
    pub async fn prune_unknown_tenants(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from unknown_tenants where ctid = any(array(
                select ctid from unknown_tenants where reported_at < now() - make_interval(secs => $1) limit $2))"#,
            BELIEVED_FOR_SECONDS,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}
