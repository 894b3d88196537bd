//! Plans and what they grant.

use tessera_domain::billing::Prices;
use tessera_domain::{PLANS, SeedPlan};
use tessera_tenancy::{LimitCode, LimitValues, PlanSlug};

use crate::convert::{from_json, parsed, signed, to_json, unsigned};
use crate::error::StoreError;
use crate::store::{Store, Tx, View};

/// One version of a plan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlanRow {
    /// Its name.
    pub slug: PlanSlug,
    /// 1, 2, 3, …
    pub version: u64,
    /// What it grants.
    pub limits: LimitValues,
}

struct Row {
    slug: String,
    version: i64,
    limits: serde_json::Value,
}

impl Store {
    /// Makes sure that the built-in plans exist, and that they follow the registry unless the operator has changed their limits.
    ///
    /// A value that has risen is written into the existing versions, so their tenants get it, and no billing period ends. A value
    /// that has fallen needs a new version, so an upgrade restricts nobody.
    pub async fn seed_plans(&self) -> Result<(), StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        for plan in &PLANS {
            tx.seed_plan(plan).await?;
        }
        tx.commit().await
    }
}

impl Tx {
    async fn seed_plan(&mut self, plan: &SeedPlan) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into plans (slug, limits, built_in_version) values ($1, $2, 1) on conflict do nothing",
            plan.slug,
            to_json(&plan.limits())?
        ))
        .await?;
        self.raise_built_in_versions(plan).await?;
        self.add_built_in_version(plan).await
    }

    /// Raises the versions that a control plane has written, and later ones with the same limits, as after a change of prices.
    async fn raise_built_in_versions(&mut self, plan: &SeedPlan) -> Result<(), StoreError> {
        let written = sqlx::query_scalar!(
            "select built_in_version from plans where slug = $1 for no key update",
            plan.slug
        );
        let written = unsigned(written.fetch_one(&mut *self.sql).await?.unwrap_or(0))?;
        let slug = parsed(plan.slug, "plan")?;
        let versions = self.plan_versions(&slug, 1, u32::MAX).await?;
        let last_own = versions.iter().find(|row| row.version == written);
        let is_built_in = |row: &&PlanRow| {
            last_own.is_some_and(|own| row.version <= own.version || row.limits == own.limits)
        };
        for row in versions.iter().filter(is_built_in) {
            let raised = plan.raise(&row.limits);
            if raised == row.limits {
                continue;
            }
            self.run(sqlx::query!(
                r#"with former as (update former_plan_versions set limits = $3 where plan = $1 and version = $2)
                update plans set limits = $3 where slug = $1 and version = $2"#,
                plan.slug,
                signed(row.version)?,
                to_json(&raised)?
            ))
            .await?;
            tracing::info!(
                plan = plan.slug,
                version = row.version,
                "a built-in plan has higher limits"
            );
        }
        Ok(())
    }

    async fn add_built_in_version(&mut self, plan: &SeedPlan) -> Result<(), StoreError> {
        let unchanged = sqlx::query_as!(
            Row,
            "select slug, version, limits from plans where slug = $1 and version = built_in_version for no key update",
            plan.slug
        );
        let Some(stored) = unchanged.fetch_optional(&mut *self.sql).await? else {
            return Ok(());
        };
        let stored = PlanRow::try_from(stored)?;
        let changes = plan.changes_from(&stored.limits);
        if changes.is_empty() {
            return Ok(());
        }
        let added = self.add_plan_version(&stored.slug, &changes, None).await?;
        self.run(sqlx::query!(
            "update plans set built_in_version = version where slug = $1",
            plan.slug
        ))
        .await?;
        tracing::info!(
            plan = plan.slug,
            version = added.version,
            "a built-in plan has a new version for new tenants"
        );
        Ok(())
    }

    /// At most `limit` plans whose slug comes after `after`, by slug, of those that the caller may know.
    pub async fn offered_plans(
        &mut self,
        after: &str,
        limit: u32,
    ) -> Result<Vec<PlanRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            "select slug, version, limits from plans where slug > $1 and tessera_is_plan_offered(slug) order by slug limit $2",
            after,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(PlanRow::try_from).collect()
    }

    /// Whether this transaction is the platform's, or sees a tenant that has the plan or an organization that may choose it.
    pub async fn is_plan_offered(&mut self, plan: &PlanSlug) -> Result<bool, StoreError> {
        let is_offered = sqlx::query_scalar!(
            r#"select tessera_is_plan_offered($1) as "is_offered!""#,
            plan.as_str()
        );
        Ok(is_offered.fetch_one(&mut *self.sql).await?)
    }

    /// Every plan, by slug. Only the platform may learn of them all.
    pub async fn plans(&mut self) -> Result<Vec<PlanRow>, StoreError> {
        let rows = sqlx::query_as!(Row, "select slug, version, limits from plans order by slug")
            .fetch_all(&mut *self.sql)
            .await?;
        rows.into_iter().map(PlanRow::try_from).collect()
    }

    /// At most `limit` versions of a plan, from the version `from` on.
    pub async fn plan_versions(
        &mut self,
        slug: &PlanSlug,
        from: u64,
        limit: u32,
    ) -> Result<Vec<PlanRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select slug as "slug!", version as "version!", limits as "limits!"
            from (select slug, version, limits from plans
                union all select plan, version, limits from former_plan_versions) versions
            where slug = $1 and version >= $2 order by version limit $3"#,
            slug.as_str(),
            signed(from)?,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(PlanRow::try_from).collect()
    }

    /// Adds a version that differs from the newest by these values, or creates the plan with them. If nothing differs, the
    /// newest version stays. No tenant is changed. With `None` for `prices` they stay, and `Some(None)` removes them.
    pub async fn add_plan_version(
        &mut self,
        slug: &PlanSlug,
        changes: &[(LimitCode, Option<u64>)],
        prices: Option<Option<Prices>>,
    ) -> Result<PlanRow, StoreError> {
        let changed = |limits: LimitValues| {
            changes
                .iter()
                .fold(limits, |limits, (code, to)| limits.with(*code, *to))
        };
        let create = sqlx::query!(
            "insert into plans (slug, limits) values ($1, $2) on conflict do nothing",
            slug.as_str(),
            to_json(&changed(LimitValues::UNSET))?
        );
        if self.run(create).await? > 0 {
            self.set_prices(slug, 1, prices.flatten().as_ref()).await?;
        }
        let newest = sqlx::query_as!(
            Row,
            "select slug, version, limits from plans where slug = $1 for no key update",
            slug.as_str()
        );
        let newest = PlanRow::try_from(newest.fetch_one(&mut *self.sql).await?)?;
        let limits = changed(newest.limits.clone());
        let old_prices = self.prices(slug, newest.version).await?;
        let prices = prices.unwrap_or(old_prices);
        if limits == newest.limits && prices == old_prices {
            return Ok(newest);
        }
        self.set_prices(slug, newest.version + 1, prices.as_ref())
            .await?;
        self.run(sqlx::query!(
            r#"with kept as (
                insert into former_plan_versions select slug, version, limits from plans where slug = $1)
            update plans set version = version + 1, limits = $2 where slug = $1"#,
            slug.as_str(),
            to_json(&limits)?
        ))
.await?;
        Ok(PlanRow {
            version: newest.version + 1,
            limits,
            ..newest
        })
    }

    /// The newest version of one plan.
    pub async fn plan(&mut self, slug: &PlanSlug) -> Result<Option<PlanRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            "select slug, version, limits from plans where slug = $1",
            slug.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(PlanRow::try_from).transpose()
    }
}

impl TryFrom<Row> for PlanRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        Ok(Self {
            slug: parsed(&row.slug, "plan")?,
            version: unsigned(row.version)?,
            limits: from_json(row.limits, "limits of a plan")?,
        })
    }
}
