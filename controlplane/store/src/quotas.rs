//! Quota overrides.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_domain::{Caps, Override, Overrides};
use tessera_tenancy::{LimitValues, PlanSlug, Revision, TenantId};

use crate::convert::{from_json, id_bytes, id_column, parsed, revision, signed, to_json, unsigned};
use crate::error::StoreError;
use crate::store::{Tx, View};
use crate::tenants::TenantRow;

/// The quotas of a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuotaRows {
    /// The tenant's plan.
    pub plan: PlanSlug,
    /// The version of it that the tenant has.
    pub plan_version: u64,
    /// How many credentials it has.
    pub credentials: u64,
    /// How many integrations it has.
    pub integrations: u64,
    /// What that version grants.
    pub granted: LimitValues,
    /// What overrides it.
    pub overrides: Overrides,
    /// The upper bounds that its organization has set for it.
    pub caps: Caps,
    /// Those of its template.
    pub template_caps: Caps,
    /// Their own number.
    pub revision: u64,
    /// The pushed change that made them so.
    pub config_revision: Revision,
}

impl QuotaRows {
    /// What nodes enforce.
    pub fn effective(&self) -> LimitValues {
        self.effective_with(&self.granted)
    }

    /// What they would enforce if the plan granted this.
    pub fn effective_with(&self, granted: &LimitValues) -> LimitValues {
        effective_limits(granted, &self.overrides, [&self.caps, &self.template_caps])
    }
}

/// The quotas of a tenant before and after some of its overrides have ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedOverrides {
    /// Whose they are.
    pub tenant: TenantRow,
    /// With those overrides.
    pub before: QuotaRows,
    /// Without them.
    pub after: QuotaRows,
}

/// An override as it is stored.
#[derive(Serialize, Deserialize)]
struct StoredOverride {
    limit: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    observe: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ends_at: Option<u64>,
}

impl Tx {
    /// Removes the overrides of one tenant that have ended by this time, in Unix seconds. `None`: there were none.
    /// It needs [`View::Platform`], and leaves the view of that tenant.
    pub async fn remove_ended_overrides(
        &mut self,
        now: u64,
    ) -> Result<Option<EndedOverrides>, StoreError> {
        // Without the order, PostgreSQL expects an early match, and reads all tenants instead of the index.
        let found = sqlx::query_scalar!(
            "select tenant_id from tenants where override_ends_at <= $1 order by override_ends_at limit 1 for no key update skip locked",
            signed(now)?
        );
        let Some(id) = found.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let id = TenantId::from_bytes(id_bytes(&id)?);
        self.set_view(View::Tenant(id)).await?;
        let Some(tenant) = self.lock_tenant(id).await? else {
            return Ok(None);
        };
        let before = self.quotas(id).await?;
        let mut overrides = before.overrides.clone();
        overrides.remove_ended(now);
        let after = self.set_overrides(&tenant, &overrides).await?;
        Ok(Some(EndedOverrides {
            tenant,
            before,
            after,
        }))
    }

    /// The quotas of a tenant. To change them, lock the tenant first.
    pub async fn quotas(&mut self, tenant: TenantId) -> Result<QuotaRows, StoreError> {
        self.find_quotas(tenant)
            .await?
            .ok_or(StoreError::Corrupt("tenant of these quotas"))
    }

    /// The same for a tenant that may have been deleted meanwhile.
    pub async fn find_quotas(&mut self, tenant: TenantId) -> Result<Option<QuotaRows>, StoreError> {
        Ok(self.quotas_of(&[tenant]).await?.remove(&tenant))
    }

    /// The quotas of those of these tenants that exist.
    pub(crate) async fn quotas_of(
        &mut self,
        tenants: &[TenantId],
    ) -> Result<BTreeMap<TenantId, QuotaRows>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, t.plan, plan_version, credential_count, quotas_revision, quotas_config_revision,
                (select count(*) from integrations i where i.tenant_id = t.tenant_id) as "integrations!",
                t.limits, t.caps, t.template_caps,
                coalesce((select f.limits from former_plan_versions f where (f.plan, f.version) = (t.plan, t.plan_version)),
                    (select p.limits from plans p where p.slug = t.plan)) as "granted!"
            from tenants t where tenant_id = any($1)"#,
            &id_column(tenants)
        );
        let mut found = BTreeMap::new();
        for row in rows.fetch_all(&mut *self.sql).await? {
            let quotas = QuotaRows {
                plan: parsed(&row.plan, "plan")?,
                plan_version: unsigned(row.plan_version)?,
                credentials: unsigned(row.credential_count)?,
                integrations: unsigned(row.integrations)?,
                granted: from_json(row.granted, "limits of a plan")?,
                overrides: overrides_of(row.limits)?,
                caps: from_json(row.caps, "caps")?,
                template_caps: from_json(row.template_caps, "caps")?,
                revision: unsigned(row.quotas_revision)?,
                config_revision: revision(row.quotas_config_revision)?,
            };
            found.insert(TenantId::from_bytes(id_bytes(&row.tenant_id)?), quotas);
        }
        Ok(found)
    }

    /// Moves a tenant that this transaction has locked to a version of its plan that exists, and records the change for
    /// the nodes.
    pub async fn set_plan_version(
        &mut self,
        tenant: TenantId,
        version: u64,
    ) -> Result<QuotaRows, StoreError> {
        let statement = sqlx::query!(
            "update tenants set plan_version = $2 where tenant_id = $1 and plan_version <> $2",
            tenant.as_bytes(),
            signed(version)?
        );
        if self.run(statement).await? > 0 {
            self.quotas_changed(tenant).await?;
        }
        self.quotas(tenant).await
    }

    /// Replaces all overrides of a tenant that this transaction has locked, and records the change for the nodes.
    pub async fn set_overrides(
        &mut self,
        tenant: &TenantRow,
        overrides: &Overrides,
    ) -> Result<QuotaRows, StoreError> {
        let stored = overrides.iter().map(|(name, to)| {
            let stored = StoredOverride {
                limit: to.limit,
                reason: to.reason.clone(),
                observe: to.observe,
                ends_at: to.ends_at,
            };
            (name, stored)
        });
        self.run(sqlx::query!(
            "update tenants set limits = $2, override_ends_at = $3 where tenant_id = $1",
            tenant.id.as_bytes(),
            to_json(&stored.collect::<BTreeMap<_, _>>())?,
            overrides.first_end().map(signed).transpose()?
        ))
        .await?;
        self.quotas_changed(tenant.id).await?;
        self.quotas(tenant.id).await
    }

    /// Gives a tenant's quotas a new revision, and records for the nodes what the tenant is now.
    pub(crate) async fn quotas_changed(&mut self, id: TenantId) -> Result<(), StoreError> {
        let number = self.announce_tenant(id).await?;
        self.run(sqlx::query!(
            r#"update tenants set quotas_revision = nextval('resource_revisions'),
                quotas_config_revision = $2 where tenant_id = $1"#,
            id.as_bytes(),
            signed(number.0)?
        ))
        .await?;
        Ok(())
    }
}

/// The override where there is one, else the plan's value, unless a cap is lower.
pub(crate) fn effective_limits(
    granted: &LimitValues,
    overrides: &Overrides,
    caps: [&Caps; 2],
) -> LimitValues {
    let uncapped = overrides.effective(granted);
    caps.iter()
        .fold(uncapped, |limits, caps| caps.applied_to(limits))
}

/// The overrides that a row of a tenant holds.
pub(crate) fn overrides_of(stored: serde_json::Value) -> Result<Overrides, StoreError> {
    let stored: BTreeMap<String, StoredOverride> = from_json(stored, "quota overrides")?;
    let overrides = stored.into_iter().map(|(name, to)| {
        let read = Override {
            limit: to.limit,
            reason: to.reason,
            observe: to.observe,
            ends_at: to.ends_at,
        };
        (name, read)
    });
    Ok(overrides.collect())
}
