//! Tenants, and the changes of them that nodes get.

use std::collections::BTreeMap;

use tessera_domain::billing::SpendStop;
use tessera_tenancy::{
    ChangeBody, ObjectId, ObjectName, OrganizationId, PlanSlug, Revision, SettingValues, TenantId,
    TenantRecord, TenantSlug, TenantStatus,
};
use time::OffsetDateTime;

use crate::convert::{
    from_json, id_bytes, id_column, parsed, revision, signed, tenant_ids, to_json, unsigned,
};
use crate::error::StoreError;
use crate::reserved_slugs::is_about_reserved_slug;
use crate::store::Tx;

/// The policy that every tenant starts with, and that its credentials have.
pub(crate) const ALLOW_ALL: &str = "allow-all";
/// Tenants that one step of a job announces. All other changes wait for that step.
const ANNOUNCED_PER_STEP: i64 = 20;

/// A tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantRow {
    /// Its id.
    pub id: TenantId,
    /// Its slug.
    pub slug: TenantSlug,
    /// What the operator lets it do. Nodes and callers get [`effective_status`](Self::effective_status).
    pub status: TenantStatus,
    /// What stops it apart from `status`, if anything does.
    pub stop: Option<SpendStop>,
    /// Whether its organization has suspended it. `stop` may name another cause.
    pub suspended_by_owner: bool,
    /// Its plan.
    pub plan: PlanSlug,
    /// Who owns it.
    pub organization: Option<OrganizationId>,
    /// The caller's own labels.
    pub labels: BTreeMap<String, String>,
    /// The settings that were chosen.
    pub settings: SettingValues,
    /// Its template.
    pub template: Option<TenantTemplate>,
    /// Whether a request to delete it is refused.
    pub deletion_protection: bool,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// The configuration revision of its last change.
    pub config_revision: Revision,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// When it was last changed.
    pub updated_at: OffsetDateTime,
}

/// What a tenant knows of its template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantTemplate {
    /// Its id.
    pub id: ObjectId,
    /// Its name.
    pub name: ObjectName,
    /// The names of the settings that it has set.
    pub settings: Vec<String>,
}

/// A new tenant.
#[derive(Debug, Clone)]
pub struct TenantNew {
    /// Random.
    pub id: TenantId,
    /// Its slug.
    pub slug: TenantSlug,
    /// Its plan.
    pub plan: PlanSlug,
    /// Who owns it; exists.
    pub organization: Option<OrganizationId>,
    /// The caller's own labels.
    pub labels: BTreeMap<String, String>,
    /// Whether a request to delete it is refused.
    pub deletion_protection: bool,
    /// It is restored or adopted, so devices may know its slug already.
    pub is_recovered: bool,
}

/// How a caller names a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TenantRef {
    /// By id.
    Id(TenantId),
    /// By slug.
    Slug(TenantSlug),
}

/// The new state of a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantUpdate {
    /// What it may do.
    pub status: TenantStatus,
    /// Its plan; exists.
    pub plan: PlanSlug,
    /// All its labels.
    pub labels: BTreeMap<String, String>,
    /// All its settings.
    pub settings: SettingValues,
    /// Whether a request to delete it is refused.
    pub deletion_protection: bool,
}

/// Why a tenant was not created.
#[derive(Debug, thiserror::Error)]
pub enum CreateTenantError {
    /// Another has the slug.
    #[error("the slug is taken")]
    SlugTaken,
    /// A deleted tenant of another owner had the slug. The transaction can only be rolled back.
    #[error("the slug is reserved")]
    SlugReserved,
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl TenantRow {
    /// What it may do now.
    pub const fn effective_status(&self) -> TenantStatus {
        effective_status(self.status, self.stop.is_some())
    }

    /// The update that leaves it as it is.
    pub fn as_update(&self) -> TenantUpdate {
        TenantUpdate {
            status: self.status,
            plan: self.plan.clone(),
            labels: self.labels.clone(),
            settings: self.settings.clone(),
            deletion_protection: self.deletion_protection,
        }
    }
}

struct Row {
    tenant_id: Vec<u8>,
    slug: String,
    status: String,
    stopped_by_own_limit: bool,
    stopped_by_organization: bool,
    stopped_by_suspension: bool,
    suspended_by_owner: bool,
    is_at_credit_limit: bool,
    plan: String,
    organization_id: Option<Vec<u8>>,
    labels: serde_json::Value,
    settings: serde_json::Value,
    template_id: Option<Vec<u8>>,
    template_name: Option<String>,
    template_settings: Vec<String>,
    deletion_protection: bool,
    revision: i64,
    config_revision: i64,
    created_at: OffsetDateTime,
    updated_at: OffsetDateTime,
}

impl Tx {
    /// The tenant that `reference` names, among those that this transaction may see.
    pub async fn tenant(&mut self, reference: &TenantRef) -> Result<Option<TenantRow>, StoreError> {
        let (id, slug) = match reference {
            TenantRef::Id(id) => (Some(id.as_bytes().as_slice()), None),
            TenantRef::Slug(slug) => (None, Some(slug.as_str())),
        };
        let row = sqlx::query_as!(
            Row,
            r#"select tenant_id, slug, status, plan, organization_id, labels, settings, revision, stopped_by_suspension,
                template_id, template_name, template_settings,
                deletion_protection, config_revision, created_at, updated_at, stopped_by_own_limit, stopped_by_organization,
                stopped_by_organization and tessera_is_at_credit_limit(organization_id) as "is_at_credit_limit!", suspended_by_owner
            from tenants where tenant_id = $1 or slug = $2"#,
            id,
            slug
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(TenantRow::try_from).transpose()
    }

    /// The tenant, held until the transaction ends.
    pub async fn lock_tenant(&mut self, id: TenantId) -> Result<Option<TenantRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select tenant_id, slug, status, plan, organization_id, labels, settings, revision, stopped_by_suspension,
                template_id, template_name, template_settings,
                deletion_protection, config_revision, created_at, updated_at, stopped_by_own_limit, stopped_by_organization,
                stopped_by_organization and tessera_is_at_credit_limit(organization_id) as "is_at_credit_limit!", suspended_by_owner
            from tenants where tenant_id = $1 for update"#,
            id.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(TenantRow::try_from).transpose()
    }

    /// Those of these tenants that exist, held until the transaction ends.
    pub async fn lock_tenants(
        &mut self,
        ids: &[TenantId],
    ) -> Result<BTreeMap<TenantId, TenantRow>, StoreError> {
        self.run(sqlx::query!(
            "select from tenants where tenant_id = any($1) order by tenant_id for update",
            &id_column(ids)
        ))
        .await?;
        self.tenants_by_id(ids).await
    }

    /// Those of these tenants that exist.
    pub async fn tenants_by_id(
        &mut self,
        ids: &[TenantId],
    ) -> Result<BTreeMap<TenantId, TenantRow>, StoreError> {
        let rows = self.tenants_with_ids(&id_column(ids)).await?;
        Ok(rows.into_iter().map(|row| (row.id, row)).collect())
    }

    /// Those of these tenants that exist, by slug.
    pub(crate) async fn tenants_with_ids(
        &mut self,
        ids: &[Vec<u8>],
    ) -> Result<Vec<TenantRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select tenant_id, slug, status, plan, organization_id, labels, settings, revision, stopped_by_suspension,
                template_id, template_name, template_settings,
                deletion_protection, config_revision, created_at, updated_at, stopped_by_own_limit, stopped_by_organization,
                stopped_by_organization and tessera_is_at_credit_limit(organization_id) as "is_at_credit_limit!", suspended_by_owner
            from tenants where tenant_id = any($1) order by slug"#,
            ids
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(TenantRow::try_from).collect()
    }

    /// Creates a tenant with its policy, and records the change for the nodes. Its plan exists.
    pub async fn create_tenant(&mut self, new: &TenantNew) -> Result<TenantRow, CreateTenantError> {
        let statement = sqlx::query!(
            r#"insert into tenants (tenant_id, slug, plan, organization_id, labels, deletion_protection, had_logins, plan_version)
            values ($1, $2, $3, $4, $5, $6, $7, (select version from plans where slug = $3))
            on conflict (slug) do nothing"#,
            new.id.as_bytes(),
            new.slug.as_str(),
            new.plan.as_str(),
            new.organization.as_ref().map(|id| id.as_bytes().as_slice()),
            to_json(&new.labels)?,
            new.deletion_protection,
            new.is_recovered
        );
        let inserted = match self.run(statement).await {
            Err(error) if is_about_reserved_slug(&error) => {
                return Err(CreateTenantError::SlugReserved);
            }
            result => result?,
        };
        if inserted == 0 {
            return Err(CreateTenantError::SlugTaken);
        }
        self.create_policy(new.id).await?;
        self.store_stops(new.id).await?;
        self.quotas_changed(new.id).await?;
        Ok(self.known_tenant(new.id).await?)
    }

    /// Changes a tenant that this transaction has locked. Records the change for the nodes if it matters to them.
    /// An update that changes nothing writes nothing.
    pub async fn update_tenant(
        &mut self,
        old: &TenantRow,
        update: &TenantUpdate,
    ) -> Result<TenantRow, StoreError> {
        if *update == old.as_update() {
            return Ok(old.clone());
        }
        self.run(sqlx::query!(
            r#"update tenants set status = $2, plan = $3, labels = $4, settings = $5, deletion_protection = $6,
            plan_version = case when plan = $3 then plan_version
                else (select version from plans where slug = $3) end,
                revision = nextval('resource_revisions'), updated_at = now() where tenant_id = $1"#,
            old.id.as_bytes(),
            status_text(update.status),
            update.plan.as_str(),
            to_json(&update.labels)?,
            to_json(&update.settings)?,
            update.deletion_protection
        ))
        .await?;
        if old.plan != update.plan {
            self.quotas_changed(old.id).await?;
        } else if (old.status, &old.settings) != (update.status, &update.settings) {
            self.announce_tenant(old.id).await?;
        }
        self.known_tenant(old.id).await
    }

    /// Gives a tenant that this transaction has locked to an organization, or to none.
    pub async fn move_tenant(
        &mut self,
        old: &TenantRow,
        organization: Option<OrganizationId>,
    ) -> Result<TenantRow, StoreError> {
        self.run(sqlx::query!(
            r#"update tenants set organization_id = $2, revision = nextval('resource_revisions'), updated_at = now()
            where tenant_id = $1 and organization_id is distinct from $2"#,
            old.id.as_bytes(),
            organization.as_ref().map(|id| id.as_bytes().as_slice())
        ))
        .await?;
        if old.organization != organization {
            self.after_tenant_moved(old.id).await?;
            // Integrations share connections only within an organization.
            self.renew_assignments(old.id).await?;
            self.announce_tenant(old.id).await?;
        }
        self.known_tenant(old.id).await
    }

    /// Records for the nodes what the tenant is now.
    pub async fn announce_tenant(&mut self, id: TenantId) -> Result<Revision, StoreError> {
        self.announce_tenants(&[id]).await
    }

    /// The same for several tenants, at least one, in a fixed number of statements. Returns the revision of the first.
    async fn announce_tenants(&mut self, ids: &[TenantId]) -> Result<Revision, StoreError> {
        let (tenants, quotas) = (self.tenants_by_id(ids).await?, self.quotas_of(ids).await?);
        let is_suspended = |tenant: &TenantRow| tenant.status == TenantStatus::Suspended;
        let resuming = match tenants.values().any(is_suspended) {
            true => self.resuming_by_themselves(ids).await?,
            false => Vec::new(),
        };
        let has_organization = |tenant: &TenantRow| tenant.organization.is_some();
        let withholds = tenants.values().any(has_organization) && !self.has_level_7().await?;
        let mut bodies = Vec::new();
        for id in ids {
            let known = tenants.get(id).zip(quotas.get(id));
            let (tenant, quotas) = known.ok_or(StoreError::Corrupt("announced tenant"))?;
            bodies.push([ChangeBody::Tenant(TenantRecord {
                status: tenant.effective_status(),
                slug: tenant.slug.clone(),
                plan: tenant.plan.clone(),
                limits: quotas.effective(),
                settings: tenant.settings.clone().for_nodes(),
                is_converting: is_suspended(tenant) && resuming.contains(id),
                organization: tenant.organization.filter(|_| !withholds),
            })]);
        }
        let changes = ids.iter().zip(&bodies).map(|(id, body)| (*id, &body[..]));
        let first = self.record_for_tenants(&Vec::from_iter(changes)).await?;
        for (id, quotas) in &quotas {
            if quotas.integrations > 0 {
                self.renew_assignments(*id).await?;
            }
        }
        self.run(sqlx::query!(
            "update tenants set config_revision = $2::bigint + array_position($1::bytea[], tenant_id) - 1,
                defaults_revision = $2::bigint + array_position($1::bytea[], tenant_id) - 1,
                is_organization_withheld = $3 and organization_id is not null
            where tenant_id = any($1)",
            &id_column(ids),
            signed(first.0)?,
            withholds
        ))
        .await?;
        Ok(first)
    }

    /// Those of these tenants that become active when their restore or conversion ends.
    async fn resuming_by_themselves(
        &mut self,
        ids: &[TenantId],
    ) -> Result<Vec<TenantId>, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select tenant_id as "id!" from tenant_conversions where tenant_id = any($1) and status_after = 'active'
            union all
            select tenant_id from tenant_restores where tenant_id = any($1) and status_after = 'active' and stage <> 'finished'"#,
            &id_column(ids)
        );
        tenant_ids(&found.fetch_all(&mut *self.sql).await?)
    }

    /// Suspends or resumes tenants that this transaction has locked, and records the changes for the nodes.
    pub async fn set_statuses(
        &mut self,
        wanted: &[(&TenantRow, TenantStatus)],
    ) -> Result<(), StoreError> {
        let changed = wanted
            .iter()
            .filter(|(tenant, status)| tenant.status != *status);
        let (ids, statuses): (Vec<TenantId>, Vec<String>) = changed
            .map(|(tenant, status)| (tenant.id, status_text(*status).to_owned()))
            .unzip();
        if ids.is_empty() {
            return Ok(());
        }
        self.run(sqlx::query!(
            "update tenants set status = ($2::text[])[array_position($1::bytea[], tenant_id)],
                revision = nextval('resource_revisions'), updated_at = now()
            where tenant_id = any($1)",
            &id_column(&ids),
            &statuses
        ))
        .await?;
        self.announce_tenants(&ids).await.map(drop)
    }

    /// Announces some tenants whose record on nodes may lack a default, or their organization. Returns whether there were any.
    ///
    /// Those are the tenants that a migration has marked, and those that a control plane of the release before has announced last.
    pub async fn push_some_defaults(&mut self) -> Result<bool, StoreError> {
        self.prefer_index_scans().await?;
        let ids = sqlx::query_scalar!(
            "select tenant_id from tenants where defaults_revision <> config_revision
            order by tenant_id limit $1 for update skip locked",
            ANNOUNCED_PER_STEP
        );
        let mut ids = tenant_ids(&ids.fetch_all(&mut *self.sql).await?)?;
        if ids.is_empty() {
            let withheld = sqlx::query_scalar!(
                "select tenant_id from tenants where is_organization_withheld and (select tessera_has_login_rules())
                order by tenant_id limit $1 for update skip locked",
                ANNOUNCED_PER_STEP
            );
            ids = tenant_ids(&withheld.fetch_all(&mut *self.sql).await?)?;
        }
        if !ids.is_empty() {
            self.announce_tenants(&ids).await?;
        }
        Ok(!ids.is_empty())
    }

    async fn create_policy(&mut self, tenant: TenantId) -> Result<(), StoreError> {
        let statements = serde_json::json!([{
            "effect": "allow",
            "actions": ["connect", "publish", "publish_retained", "subscribe", "subscribe_shared", "will"],
            "topics": ["#"],
        }]);
        self.run(sqlx::query!(
            "insert into policies (tenant_id, slug, statements) values ($1, $2, $3)",
            tenant.as_bytes(),
            ALLOW_ALL,
            statements
        ))
        .await?;
        Ok(())
    }

    async fn known_tenant(&mut self, id: TenantId) -> Result<TenantRow, StoreError> {
        let tenant = self.tenant(&TenantRef::Id(id)).await?;
        tenant.ok_or(StoreError::Corrupt("tenant that this transaction wrote"))
    }
}

/// A stop by a spend limit suspends a tenant, whatever the operator has set.
pub(crate) const fn effective_status(status: TenantStatus, is_stopped: bool) -> TenantStatus {
    if is_stopped {
        TenantStatus::Suspended
    } else {
        status
    }
}

pub(crate) fn status_of(text: &str) -> Result<TenantStatus, StoreError> {
    match text {
        "active" => Ok(TenantStatus::Active),
        "suspended" => Ok(TenantStatus::Suspended),
        _ => Err(StoreError::Corrupt("status")),
    }
}

pub(crate) const fn status_text(status: TenantStatus) -> &'static str {
    match status {
        TenantStatus::Active => "active",
        TenantStatus::Suspended => "suspended",
    }
}

impl TryFrom<Row> for TenantRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let organization = row.organization_id.map(|id| id_bytes(&id)).transpose()?;
        let template = match row.template_id.zip(row.template_name) {
            Some((id, name)) => Some(TenantTemplate {
                id: ObjectId::from_bytes(id_bytes(&id)?),
                name: parsed(&name, "name of a template")?,
                settings: row.template_settings,
            }),
            None => None,
        };
        Ok(Self {
            id: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
            slug: parsed(&row.slug, "slug")?,
            status: status_of(&row.status)?,
            stop: match (row.stopped_by_own_limit, row.stopped_by_organization) {
                (_, true) if row.stopped_by_suspension => Some(SpendStop::OrganizationSuspended),
                _ if row.suspended_by_owner => Some(SpendStop::OwnerSuspended),
                _ if row.is_at_credit_limit => Some(SpendStop::CreditLimit),
                (true, _) => Some(SpendStop::OwnLimit),
                (false, true) => Some(SpendStop::OrganizationLimit),
                (false, false) => None,
            },
            suspended_by_owner: row.suspended_by_owner,
            plan: parsed(&row.plan, "plan")?,
            organization: organization.map(OrganizationId::from_bytes),
            labels: from_json(row.labels, "labels")?,
            settings: from_json(row.settings, "settings")?,
            template,
            deletion_protection: row.deletion_protection,
            revision: unsigned(row.revision)?,
            config_revision: revision(row.config_revision)?,
            created_at: row.created_at,
            updated_at: row.updated_at,
        })
    }
}
