//! The revision counter, and the changes that are sent to nodes.
//!
//! A row holds a batch: one change, or as many changes of one statement as fit into a frame. Its revision is that of the last one.

use tessera_tenancy::{
    Change, ChangeBatch, ChangeBody, EncodedBody, FrameUse, HistoryPoint, Revision, ServerKey,
    TenantId, TimelineId, divide_into_frames,
};

use crate::convert::{change_id, id_bytes, revision, signed, timeline};
use crate::error::StoreError;
use crate::sealing::read_change;
use crate::store::{STEP_ROWS_MAX, Store, Tx, View};

/// Changes that are kept however old they are. Those of the last day are all kept. A node that is further behind gets a snapshot.
pub const CHANGES_KEPT: u64 = 100_000;

/// The newest and the oldest change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConfigHeadRow {
    /// The database that the revisions belong to. A restored copy and a standby have the same one.
    pub timeline: TimelineId,
    /// The newest committed change.
    pub newest: HistoryPoint,
    /// The last change of the oldest batch that is kept.
    pub oldest_change: Option<Revision>,
    /// An operator said that the database is right, whatever the nodes have. A restore says so too: new nodes may have followed a
    /// new installation until its database was replaced.
    pub empty_allowed: bool,
}

/// Batches to insert, column by column.
#[derive(Default)]
struct NewBatches {
    tenants: Vec<Vec<u8>>,
    /// How many changes there are up to the end of each.
    ends: Vec<i64>,
    earlier_bodies: Vec<String>,
    last_bodies: Vec<String>,
}

struct BatchRow {
    revision: i64,
    change_id: Vec<u8>,
    tenant_id: Vec<u8>,
    earlier_bodies: String,
    body: String,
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
        self.record_for_tenants(&[(tenant, bodies)]).await
    }

    /// The same for several tenants, in their order and in one statement.
    pub(crate) async fn record_for_tenants(
        &mut self,
        changes: &[(TenantId, &[ChangeBody])],
    ) -> Result<Revision, StoreError> {
        let (mut batches, mut sealed_under) = (NewBatches::default(), None);
        for (tenant, bodies) in changes {
            let bodies = self.for_nodes(*tenant, bodies).await?;
            let (stored, key) = self.stored_changes(&bodies)?;
            sealed_under = sealed_under.or(key);
            batches.add(*tenant, stored);
        }
        let count = batches.count();
        let row = sqlx::query!(
            r#"with head as (update config_head set revision = revision + $2 returning revision),
                written as (
                    insert into config_changes (revision, tenant_id, earlier_bodies, body, sealed_under)
                    select head.revision - $2 + unnest($3::bigint[]), unnest($1::bytea[]), unnest($4::text[]), unnest($5::text[])::jsonb, $6
                    from head
                    returning revision, change_id)
            select revision, change_id from written order by revision desc limit 1"#,
            &batches.tenants,
            count,
            &batches.ends,
            &batches.earlier_bodies,
            &batches.last_bodies,
            sealed_under
        )
        .fetch_one(&mut *self.sql)
        .await?;
        self.recorded = Some(HistoryPoint {
            revision: revision(row.revision)?,
            change: Some(change_id(&row.change_id)?),
        });
        revision(row.revision - count + 1)
    }

    /// Takes the lock that the first change would take, for a transaction that may need a later lock before that.
    pub async fn lock_revision_counter(&mut self) -> Result<(), StoreError> {
        self.run(sqlx::query!("select from config_head for no key update"))
            .await?;
        Ok(())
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
                coalesce(empty_allowed_at = revision, false)
                    or exists (select from cluster_roster where roster -> 'accepted' ? 'awaits_restore') as "empty_allowed!"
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

    /// Deletes some changes beyond [`CHANGES_KEPT`], and returns whether more may be left. A step is bounded by revisions,
    /// because a row may hold hundreds.
    ///
    /// A row stays until the next one is a day old: a node resumes from its last change, which may be much older than its absence.
    /// A date far in the future comes from a wrong clock, and keeps nothing.
    pub async fn prune_changes(&mut self) -> Result<bool, StoreError> {
        let has_more = sqlx::query_scalar!(
            r#"with oldest as (
                    select revision, lead(created_at) over (order by revision) as followed_at
                    from config_changes order by revision limit $2),
                up_to as (
                    select (select min(revision) from oldest) + $2 - 1 as step,
                        least(revision - $1, (select min(revision) - 1 from oldest
                            where followed_at between now() - interval '24 hours' and now() + interval '24 hours')) as expired
                    from config_head),
                deleted as (delete from config_changes where revision = any(array(
                    select revision from config_changes where revision <= (select least(expired, step) from up_to)
                    order by revision limit $2)))
            select coalesce(step < expired, false) as "has_more!" from up_to"#,
            signed(CHANGES_KEPT)?,
            i64::from(STEP_ROWS_MAX)
        );
        Ok(has_more.fetch_one(&mut *self.sql).await?)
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
            r#"select asked as "revision!", batch.change_id from unnest($1::bigint[]) as asked,
                lateral (select change_id from config_changes where revision >= asked order by revision limit 1) as batch
            where asked >= (select min(revision) from config_changes)"#,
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

    /// The next batch after a change, and those that end less than `revisions` after that batch, in ascending order. `None` if
    /// the history does not have the change (any more).
    pub async fn changes_after(
        &self,
        after: HistoryPoint,
        revisions: u32,
    ) -> Result<Option<Vec<ChangeBatch>>, StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let rows = sqlx::query_as!(
            BatchRow,
            r#"select revision, change_id, tenant_id, body::text as "body!",
                case when revision > $1 then earlier_bodies else '' end as "earlier_bodies!"
            from config_changes
            where revision >= $1
                and revision < coalesce((select min(revision) from config_changes where revision > $1), $1) + $2
            order by revision limit $2 + 1"#,
            signed(after.revision.0)?,
            i64::from(revisions)
        )
        .fetch_all(&mut *tx.sql)
        .await?;
        tx.commit().await?;
        let mut rows = rows.iter();
        if after != HistoryPoint::START
            && rows.next().map(BatchRow::end).transpose()? != Some(after)
        {
            return Ok(None);
        }
        rows.map(|row| row.batch(&self.server_key))
            .collect::<Result<_, _>>()
            .map(Some)
    }
}

impl NewBatches {
    /// Adds as few batches as these changes need.
    fn add(&mut self, tenant: TenantId, bodies: Vec<EncodedBody>) {
        for batch in divide_into_frames(bodies, |body| FrameUse::of([body])) {
            let end = self.count() + i64::try_from(batch.len()).unwrap_or_default();
            let mut lines = Vec::from_iter(batch.iter().map(EncodedBody::as_json));
            self.tenants.push(tenant.as_bytes().to_vec());
            self.ends.push(end);
            self.last_bodies.extend(lines.pop().map(str::to_owned));
            self.earlier_bodies.push(lines.join("\n"));
        }
    }

    /// How many changes all batches have.
    fn count(&self) -> i64 {
        self.ends.last().copied().unwrap_or_default()
    }
}

impl BatchRow {
    fn end(&self) -> Result<HistoryPoint, StoreError> {
        Ok(HistoryPoint {
            revision: revision(self.revision)?,
            change: Some(change_id(&self.change_id)?),
        })
    }

    fn batch(&self, server: &ServerKey) -> Result<ChangeBatch, StoreError> {
        let tenant = TenantId::from_bytes(id_bytes(&self.tenant_id)?);
        let change = |(number, json)| {
            Ok(Change {
                revision: revision(number)?,
                tenant,
                body: read_change(server, json)?,
            })
        };
        let earlier = Vec::from_iter(self.earlier_bodies.lines());
        let first = self.revision - i64::try_from(earlier.len()).unwrap_or_default();
        let bodies = earlier.into_iter().chain([self.body.as_str()]);
        Ok(ChangeBatch {
            id: change_id(&self.change_id)?,
            changes: (first..)
                .zip(bodies)
                .map(change)
                .collect::<Result<_, StoreError>>()?,
        })
    }
}
