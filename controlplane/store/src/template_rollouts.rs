//! Which revision of its template each tenant has, and whose turn it is to get a newer one.
//!
//! A tenant is **pending** if it was last tried with an older revision, or if it **waits** for nodes to subscribe its copies of
//! integrations. Otherwise it is **applied**, or **failed** if that try has left an error.
//!
//! An organization has a rollout for as long as it may have tenants that are pending or failed.

use std::time::Duration;

use tessera_tenancy::{ObjectId, OrganizationId, TenantId, TenantSlug};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, signed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;
use crate::templates::TemplateRow;
use crate::tenants::TenantRow;

/// A failed tenant is tried again after as many seconds as it has been failing, but no sooner than this.
const RETRY_SECONDS_MIN: f64 = 2.0;
/// And no later than this.
const RETRY_SECONDS_MAX: f64 = 900.0;
/// Tenants of which a turn takes a random one, so that one that is locked or slow holds up no other.
const CANDIDATES_MAX: i64 = 8;

/// How many tenants of a template are in each state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RolloutCounts {
    /// They have its revision.
    pub applied: u64,
    /// They have not been tried with it.
    pub pending: u64,
    /// They could not take it.
    pub failed: u64,
}

/// A tenant that could not take the revision of its template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TemplateFailureRow {
    /// Its id.
    pub tenant: TenantId,
    /// Its slug.
    pub slug: TenantSlug,
    /// Why, for people.
    pub reason: String,
    /// Its first try with this revision.
    pub failed_at: OffsetDateTime,
    /// Its next one.
    pub retry_at: OffsetDateTime,
}

impl RolloutCounts {
    /// All tenants of the template.
    pub const fn total(&self) -> u64 {
        self.applied + self.pending + self.failed
    }
}

impl Tx {
    /// Makes the rollout of an organization due. It waits for a turn that is running, which therefore cannot miss the reason.
    pub async fn start_rollout(&mut self, organization: OrganizationId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into template_rollouts as r (organization_id) values ($1)
            on conflict (organization_id) do update set due_at = least(r.due_at, excluded.due_at)"#,
            organization.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// Locks the rollout that has been due for longest, and puts it behind all others.
    pub async fn take_rollout_turn(&mut self) -> Result<Option<OrganizationId>, StoreError> {
        let id = sqlx::query_scalar!(
            r#"update template_rollouts set due_at = clock_timestamp()
            where organization_id = (select organization_id from template_rollouts where due_at <= now()
                order by due_at limit 1 for update skip locked)
            returning organization_id"#
        );
        let id = id.fetch_optional(&mut *self.sql).await?;
        id.map(|id| id_bytes(&id).map(OrganizationId::from_bytes))
            .transpose()
    }

    /// Locks a tenant of a locked rollout that is pending, or else one that is due to be tried again. If there is none, the
    /// rollout rests until there is, or ends.
    pub async fn lock_outdated_tenant(
        &mut self,
        organization: OrganizationId,
    ) -> Result<Option<TenantRow>, StoreError> {
        self.prefer_index_scans().await?;
        let candidates = self.rollout_candidates(organization).await?;
        if candidates.is_empty() {
            self.rest_rollout(organization).await?;
            return Ok(None);
        }
        let free = sqlx::query_scalar!(
            "select tenant_id from tenants where tenant_id = any($1) order by random() limit 1 for update skip locked",
            &candidates
        );
        let Some(id) = free.fetch_optional(&mut *self.sql).await? else {
            self.delay_rollout(organization, Duration::from_secs(1))
                .await?;
            return Ok(None);
        };
        self.lock_tenant(TenantId::from_bytes(id_bytes(&id)?)).await
    }

    async fn rollout_candidates(
        &mut self,
        organization: OrganizationId,
    ) -> Result<Vec<Vec<u8>>, StoreError> {
        let pending = sqlx::query_scalar!(
            r#"select t.tenant_id as "tenant_id!" from templates p, lateral (select tenant_id from tenants
                where template_id = p.template_id and template_revision < p.revision order by template_revision limit $2) t
            where p.organization_id = $1"#,
            organization.as_bytes(),
            CANDIDATES_MAX
        );
        let pending = pending.fetch_all(&mut *self.sql).await?;
        if !pending.is_empty() {
            return Ok(pending);
        }
        let failed = sqlx::query_scalar!(
            r#"select tenant_id from tenants where organization_id = $1 and template_error is not null and template_retry_at <= now()
            order by template_retry_at limit $2"#,
            organization.as_bytes(),
            CANDIDATES_MAX
        );
        Ok(failed.fetch_all(&mut *self.sql).await?)
    }

    async fn rest_rollout(&mut self, organization: OrganizationId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"with next as (select min(template_retry_at) as at from tenants where organization_id = $1 and template_error is not null),
                ended as (delete from template_rollouts where organization_id = $1 and (select at from next) is null)
            update template_rollouts set due_at = next.at from next where organization_id = $1 and next.at is not null"#,
            organization.as_bytes()
        ))
        .await?;
        Ok(())
    }

    async fn delay_rollout(
        &mut self,
        organization: OrganizationId,
        delay: Duration,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update template_rollouts set due_at = now() + make_interval(secs => $2) where organization_id = $1",
            organization.as_bytes(),
            delay.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Notes that a locked tenant has the present revision of this template, or no template.
    pub async fn set_tenant_template(
        &mut self,
        tenant: TenantId,
        template: Option<&TemplateRow>,
    ) -> Result<(), StoreError> {
        let revision = template.map_or(0, |row| row.revision);
        self.note_template(tenant, template, revision).await
    }

    /// The same for a restored tenant, which is pending.
    pub async fn set_restored_template(
        &mut self,
        tenant: TenantId,
        template: Option<&TemplateRow>,
    ) -> Result<(), StoreError> {
        self.note_template(tenant, template, 0).await
    }

    /// Notes that a locked tenant has only a part of its template so far. It gets no turn until that wait ends.
    pub async fn begin_template_wait(&mut self, tenant: TenantId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update tenants set template_waits = true where tenant_id = $1",
            tenant.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// Gives a locked tenant its next turn, if it waits. The transaction sees its organization.
    pub async fn end_template_wait(&mut self, tenant: &TenantRow) -> Result<(), StoreError> {
        let ended = sqlx::query_scalar!(
            "update tenants set template_waits = false, template_revision = 0 where tenant_id = $1 and template_waits returning tenant_id",
            tenant.id.as_bytes()
        );
        let ended = ended.fetch_optional(&mut *self.sql).await?;
        match tenant.organization.filter(|_| ended.is_some()) {
            Some(organization) => self.start_rollout(organization).await,
            None => Ok(()),
        }
    }

    /// Whether a tenant waits, or is still to get the turn after that.
    pub async fn has_part_of_template(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select exists (select from tenants
                where tenant_id = $1 and template_id is not null and (template_waits or template_revision = 0)) as "found!""#,
            tenant.as_bytes()
        );
        Ok(found.fetch_one(&mut *self.sql).await?)
    }

    /// The tenant's `ETag` changes only with what REST shows, so that a rollout fails no conditional write.
    async fn note_template(
        &mut self,
        tenant: TenantId,
        template: Option<&TemplateRow>,
        revision: u64,
    ) -> Result<(), StoreError> {
        let settings = template.iter().flat_map(|row| row.contents.settings.keys());
        let settings: Vec<String> = settings.cloned().collect();
        self.run(sqlx::query!(
            r#"update tenants set template_id = $2, template_name = $3, template_settings = $4, template_revision = $5,
                template_error = null, template_failed_at = null, template_retry_at = null, template_waits = false,
                revision = case when template_id is not distinct from $2 and template_settings = $4 then revision
                    else nextval('resource_revisions') end
            where tenant_id = $1"#,
            tenant.as_bytes(),
            template.map(|row| row.id.as_bytes().as_slice()),
            template.map(|row| row.name.as_str()),
            &settings,
            signed(revision)?
        ))
        .await?;
        Ok(())
    }

    /// Notes that a locked tenant could not take this revision of its template.
    pub async fn set_template_error(
        &mut self,
        tenant: TenantId,
        revision: u64,
        reason: &str,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"update tenants set template_revision = $2, template_error = $3, template_failed_at = since.at, template_waits = false,
                template_retry_at = now() + make_interval(secs => least(greatest(extract(epoch from now() - since.at)::float8, $4), $5))
            from (select coalesce(case when template_revision = $2 then template_failed_at end, now()) as at
                from tenants where tenant_id = $1) since
            where tenant_id = $1"#,
            tenant.as_bytes(),
            signed(revision)?,
            reason,
            RETRY_SECONDS_MIN,
            RETRY_SECONDS_MAX
        ))
        .await?;
        Ok(())
    }

    /// Counts the tenants of a template.
    pub async fn rollout_counts(
        &mut self,
        template: &TemplateRow,
    ) -> Result<RolloutCounts, StoreError> {
        let counts = sqlx::query!(
            r#"select count(*) filter (where template_revision >= $2 and template_error is null and not template_waits) as "applied!",
                count(*) filter (where template_revision < $2 or template_waits) as "pending!",
                count(*) filter (where template_revision >= $2 and template_error is not null) as "failed!"
            from tenants where template_id = $1"#,
            template.id.as_bytes(),
            signed(template.revision)?
        );
        let counts = counts.fetch_one(&mut *self.sql).await?;
        Ok(RolloutCounts {
            applied: unsigned(counts.applied)?,
            pending: unsigned(counts.pending)?,
            failed: unsigned(counts.failed)?,
        })
    }

    /// At most `limit` failed tenants of a template whose slug comes after `after`, by slug.
    pub async fn template_failures(
        &mut self,
        template: &TemplateRow,
        after: &str,
        limit: u32,
    ) -> Result<Vec<TemplateFailureRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, slug, template_error as "reason!", template_failed_at as "failed_at!", template_retry_at as "retry_at!"
            from tenants where template_id = $1 and template_error is not null and template_revision >= $2 and slug > $3
            order by slug limit $4"#,
            template.id.as_bytes(),
            signed(template.revision)?,
            after,
            i64::from(limit)
        );
        let rows = rows.fetch_all(&mut *self.sql).await?.into_iter();
        rows.map(|row| {
            Ok(TemplateFailureRow {
                tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                slug: parsed(&row.slug, "slug")?,
                reason: row.reason,
                failed_at: row.failed_at,
                retry_at: row.retry_at,
            })
        })
        .collect()
    }

    /// Makes exactly these objects of a locked tenant copies.
    pub async fn mark_copies(
        &mut self,
        tenant: TenantId,
        copies: impl IntoIterator<Item = ObjectId>,
    ) -> Result<(), StoreError> {
        let ids = Vec::from_iter(copies.into_iter().map(|id| id.as_bytes().to_vec()));
        self.run(sqlx::query!(
            r#"update tenant_objects set is_copy = not is_copy, revision = nextval('resource_revisions')
            where tenant_id = $1 and is_copy <> (object_id = any($2))"#,
            tenant.as_bytes(),
            &ids
        ))
        .await?;
        Ok(())
    }
}
