//! The revision counter, and the changes that are sent to nodes.

use tessera_tenancy::{Change, ChangeBody, ChangeId, HistoryPoint, Revision, TenantId, TimelineId};

use crate::convert::{change_id, id_bytes, revision, signed, timeline, to_json_text};
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Store, Tx, View};

/// Changes that are kept. A node that is further behind gets a snapshot.
pub const CHANGES_KEPT: u64 = 100_000;

/// The newest and the oldest change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConfigHeadRow {
    /// The database that the revisions belong to. A restored copy and a standby have the same one.
    pub timeline: TimelineId,
    /// The newest committed change.
    pub newest: HistoryPoint,
    /// The oldest change that is kept.
    pub oldest_change: Option<Revision>,
    /// An operator said that the database is right although it has no tenant.
    pub empty_allowed: bool,
}

/// A committed change, and its id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommittedChange {
    /// Which one.
    pub id: ChangeId,
    /// What it says.
    pub change: Change,
}

impl Tx {
    /// Stores a change for the nodes under the next revision: see [`Tx::record_all`].
    pub(crate) async fn record(
        &mut self,
        tenant: TenantId,
        body: &ChangeBody,
    ) -> Result<Revision, StoreError> {
        self.record_all(tenant, std::slice::from_ref(body)).await
    }

    /// Stores changes for the nodes, at least one, under the next revisions, and returns the first of these. Call it
    /// after every other lock of the transaction: it waits until the transaction with the revision before has ended.
    pub(crate) async fn record_all(
        &mut self,
        tenant: TenantId,
        bodies: &[ChangeBody],
    ) -> Result<Revision, StoreError> {
        let bodies: Vec<String> = bodies.iter().map(to_json_text).collect::<Result<_, _>>()?;
        let count = i64::try_from(bodies.len()).unwrap_or(i64::MAX);
        let row = sqlx::query!(
            r#"with head as (update config_head set revision = revision + $2 returning revision),
                written as (
                    insert into config_changes (revision, tenant_id, body)
                    select head.revision - $2 + new.place, $1, new.body::jsonb
                    from head, unnest($3::text[]) with ordinality as new (body, place)
                    returning revision, change_id)
            select revision, change_id from written order by revision desc limit 1"#,
            tenant.as_bytes(),
            count,
            &bodies
        )
        .fetch_one(&mut *self.sql)
        .await?;
        self.recorded = Some(HistoryPoint {
            revision: revision(row.revision)?,
            change: Some(change_id(&row.change_id)?),
        });
        revision(row.revision - count + 1)
    }

    /// The newest committed revision.
    pub async fn config_revision(&mut self) -> Result<Revision, StoreError> {
        let number = sqlx::query_scalar!("select revision from config_head")
            .fetch_one(&mut *self.sql)
            .await?;
        revision(number)
    }

    /// The newest change. Only a transaction with [`View::Platform`] sees it.
    pub async fn config_head(&mut self) -> Result<ConfigHeadRow, StoreError> {
        let row = sqlx::query!(
            r#"select timeline, revision,
                (select change_id from config_changes c where c.revision = h.revision) as change_id,
                (select min(revision) from config_changes) as oldest,
                coalesce(empty_allowed_at = revision, false) as "empty_allowed!"
            from config_head h"#
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(ConfigHeadRow {
            timeline: timeline(&row.timeline)?,
            newest: HistoryPoint {
                revision: revision(row.revision)?,
                change: row.change_id.as_deref().map(change_id).transpose()?,
            },
            oldest_change: row.oldest.map(revision).transpose()?,
            empty_allowed: row.empty_allowed,
        })
    }

    /// Lets nodes take the configuration although it has no tenant, until it changes.
    pub async fn allow_empty_configuration(&mut self) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update config_head set empty_allowed_at = revision"
        ))
        .await?;
        Ok(())
    }

    /// Deletes some changes beyond [`CHANGES_KEPT`]; returns how many.
    pub async fn prune_changes(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from config_changes where revision = any(array(
                select revision from config_changes
                where revision <= (select revision from config_head) - $1
                order by revision limit $2))"#,
            signed(CHANGES_KEPT)?,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}

impl Store {
    /// The newest change.
    pub async fn config_head(&self) -> Result<ConfigHeadRow, StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let head = tx.config_head().await?;
        tx.commit().await?;
        Ok(head)
    }

    /// The changes with these revisions, as far as they are kept.
    pub async fn changes_at(
        &self,
        revisions: &[Revision],
    ) -> Result<Vec<HistoryPoint>, StoreError> {
        let revisions: Result<Vec<i64>, StoreError> = revisions
            .iter()
            .map(|revision| signed(revision.0))
            .collect();
        let mut tx = self.begin(View::Platform).await?;
        let rows = sqlx::query!(
            "select revision, change_id from config_changes where revision = any($1)",
            &revisions?
        )
        .fetch_all(&mut *tx.sql)
        .await?;
        tx.commit().await?;
        rows.into_iter()
            .map(|row| {
                Ok(HistoryPoint {
                    revision: revision(row.revision)?,
                    change: Some(change_id(&row.change_id)?),
                })
            })
            .collect()
    }

    /// At most `limit` changes after one, in ascending order. `None` if the history does not have that one
    /// (any more).
    pub async fn changes_after(
        &self,
        after: HistoryPoint,
        limit: u32,
    ) -> Result<Option<Vec<CommittedChange>>, StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let rows = sqlx::query!(
            r#"select revision, change_id, tenant_id, body::text as "body!" from config_changes
            where revision >= $1 order by revision limit $2"#,
            signed(after.revision.0)?,
            i64::from(limit) + 1
        )
        .fetch_all(&mut *tx.sql)
        .await?;
        tx.commit().await?;
        let mut rows = rows.into_iter();
        if after != HistoryPoint::START {
            let Some(first) = rows.next() else {
                return Ok(None);
            };
            let found = HistoryPoint {
                revision: revision(first.revision)?,
                change: Some(change_id(&first.change_id)?),
            };
            if found != after {
                return Ok(None);
            }
        }
        let changes: Result<Vec<CommittedChange>, StoreError> = rows
            .map(|row| {
                let change = Change {
                    revision: revision(row.revision)?,
                    tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                    body: serde_json::from_str(&row.body)
                        .map_err(|_| StoreError::Corrupt("pushed change"))?,
                };
                let id = change_id(&row.change_id)?;
                Ok(CommittedChange { id, change })
            })
            .collect();
        changes.map(Some)
    }
}
