//! Organizations.

use tessera_domain::OrganizationLimits;
use tessera_tenancy::{OrganizationId, TenantSlug};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, unsigned};
use crate::credential_search::EXAMINED_MAX;
use crate::error::StoreError;
use crate::store::Tx;

/// An organization.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OrganizationRow {
    /// Its id.
    pub id: OrganizationId,
    /// Its slug.
    pub slug: String,
    /// Its name for people.
    pub name: String,
    /// Its postal address for bills.
    pub billing_address: Option<String>,
    /// Its tax id for invoices.
    pub tax_id: Option<String>,
    /// Its id in the operator's books.
    pub customer_id: Option<String>,
    /// What its invoices say about tax.
    pub tax_note: Option<String>,
    /// What the platform allows it.
    pub limits: OrganizationLimits,
    /// Why the operator has suspended it; `None` if it is active.
    pub suspension_reason: Option<String>,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When it was created.
    pub created_at: OffsetDateTime,
}

/// A new organization.
#[derive(Debug, Clone)]
pub struct OrganizationNew {
    /// Random.
    pub id: OrganizationId,
    /// Its slug, of the same form as a tenant's.
    pub slug: TenantSlug,
    /// Its name for people.
    pub name: String,
    /// What the platform allows it. Its plans exist.
    pub limits: OrganizationLimits,
}

/// How a caller names an organization.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OrganizationRef {
    /// By id.
    Id(OrganizationId),
    /// By slug.
    Slug(String),
}

/// Why an organization was not created.
#[derive(Debug, thiserror::Error)]
pub enum CreateOrganizationError {
    /// Another has the slug.
    #[error("the slug is taken")]
    SlugTaken,
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

struct Row {
    organization_id: Vec<u8>,
    slug: String,
    name: String,
    billing_address: Option<String>,
    tax_id: Option<String>,
    customer_id: Option<String>,
    tax_note: Option<String>,
    tenants_max: Option<i32>,
    members_max: Option<i32>,
    plans: Vec<String>,
    suspension_reason: Option<String>,
    revision: i64,
    created_at: OffsetDateTime,
}

impl Tx {
    /// Creates an organization.
    pub async fn create_organization(
        &mut self,
        new: &OrganizationNew,
    ) -> Result<OrganizationRow, CreateOrganizationError> {
        let row = sqlx::query_as!(
            Row,
            r#"insert into organizations (organization_id, slug, name, tenants_max, members_max, plans)
            values ($1, $2, $3, $4::bigint, $5::bigint, $6) on conflict (slug) do nothing
            returning organization_id, slug, name, billing_address, tenants_max, members_max, plans, revision, created_at,
                suspension_reason, tax_id, customer_id, tax_note"#,
            new.id.as_bytes(),
            new.slug.as_str(),
            new.name,
            new.limits.tenants.map(i64::from),
            new.limits.members.map(i64::from),
            &plan_names(&new.limits)
        )
        .fetch_optional(&mut *self.sql)
        .await
        .map_err(StoreError::from)?;
        let row = row.ok_or(CreateOrganizationError::SlugTaken)?;
        Ok(row.try_into()?)
    }

    /// The organization that `reference` names, among those that this transaction may see.
    pub async fn organization(
        &mut self,
        reference: &OrganizationRef,
    ) -> Result<Option<OrganizationRow>, StoreError> {
        let (id, slug) = match reference {
            OrganizationRef::Id(id) => (Some(id.as_bytes().as_slice()), None),
            OrganizationRef::Slug(slug) => (None, Some(slug.as_str())),
        };
        let row = sqlx::query_as!(
            Row,
            r#"select organization_id, slug, name, billing_address, tenants_max, members_max, plans, revision, created_at,
                suspension_reason, tax_id, customer_id, tax_note
            from organizations where organization_id = $1 or slug = $2"#,
            id,
            slug
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(OrganizationRow::try_from).transpose()
    }

    /// The organization, held until the transaction ends. Rows that refer to it can still be inserted meanwhile.
    pub async fn lock_organization(
        &mut self,
        id: OrganizationId,
    ) -> Result<Option<OrganizationRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select organization_id, slug, name, billing_address, tenants_max, members_max, plans, revision, created_at,
                suspension_reason, tax_id, customer_id, tax_note
            from organizations where organization_id = $1 for no key update"#,
            id.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(OrganizationRow::try_from).transpose()
    }

    /// At most `limit` organizations whose slug comes after `after`, by slug; only those of `among`, if it is given. Their
    /// slug or name contains `text`, in upper or lower case.
    pub async fn organizations(
        &mut self,
        after: &str,
        limit: u32,
        among: Option<&[OrganizationId]>,
        text: &str,
    ) -> Result<Vec<OrganizationRow>, StoreError> {
        self.plan_for_given_values().await?;
        let may_pass_many = among.is_none() && !text.is_empty();
        let (mut found, mut next) = (Vec::new(), Some(after.to_owned()));
        while let Some(after) = next.take().filter(|_| found.len() < limit as usize) {
            if may_pass_many {
                next = self.last_organization_of_step(&after).await?;
            }
            let slugs = (after.as_str(), next.as_deref());
            found.extend(self.organizations_in(slugs, limit, among, text).await?);
        }
        found.truncate(limit as usize);
        Ok(found)
    }

    /// The last slug that one statement of a search may examine; `None` if it may examine all that are left.
    async fn last_organization_of_step(
        &mut self,
        after: &str,
    ) -> Result<Option<String>, StoreError> {
        let slug = sqlx::query_scalar!(
            r#"select slug as "slug!" from organizations where slug > $1 order by slug offset $2 limit 1"#,
            after,
            i64::from(EXAMINED_MAX - 1)
        );
        Ok(slug.fetch_optional(&mut *self.sql).await?)
    }

    async fn organizations_in(
        &mut self,
        (after, last): (&str, Option<&str>),
        limit: u32,
        among: Option<&[OrganizationId]>,
        text: &str,
    ) -> Result<Vec<OrganizationRow>, StoreError> {
        let among = among.map(id_list);
        let rows = sqlx::query_as!(
            Row,
            r#"select organization_id, slug, name, billing_address, tenants_max, members_max, plans, revision, created_at,
                suspension_reason, tax_id, customer_id, tax_note
            from organizations where slug > $1 and ($5::text is null or slug <= $5)
                and ($3::bytea[] is null or organization_id = any($3))
                and (strpos(slug, lower($4)) > 0 or strpos(lower(name), lower($4)) > 0)
            order by slug limit $2"#,
            after,
            i64::from(limit),
            among.as_deref(),
            text,
            last
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(OrganizationRow::try_from).collect()
    }

    /// Gives an organization that this transaction has locked the name, billing details and limits of `new`. An update that
    /// changes nothing writes nothing.
    pub async fn update_organization(
        &mut self,
        old: &OrganizationRow,
        new: OrganizationRow,
    ) -> Result<OrganizationRow, StoreError> {
        if new == *old {
            return Ok(new);
        }
        let revision = sqlx::query_scalar!(
            r#"update organizations set name = $2, billing_address = $3, tenants_max = $4::bigint, members_max = $5::bigint,
                plans = $6, tax_id = $7, customer_id = $8, tax_note = $9, revision = nextval('resource_revisions')
            where organization_id = $1 returning revision"#,
            old.id.as_bytes(),
            new.name,
            new.billing_address,
            new.limits.tenants.map(i64::from),
            new.limits.members.map(i64::from),
            &plan_names(&new.limits),
            new.tax_id,
            new.customer_id,
            new.tax_note
        );
        let revision = unsigned(revision.fetch_one(&mut *self.sql).await?)?;
        Ok(OrganizationRow { revision, ..new })
    }

    /// Whether the organization has `count` tenants or more.
    pub async fn has_tenants(
        &mut self,
        id: OrganizationId,
        count: u32,
    ) -> Result<bool, StoreError> {
        let has = sqlx::query_scalar!(
            r#"select count(*) = $2 as "has!" from (select from tenants where organization_id = $1 limit $2) counted"#,
            id.as_bytes(),
            i64::from(count)
        );
        Ok(has.fetch_one(&mut *self.sql).await?)
    }

    /// Deletes an organization that has no tenants, with its API keys and all else that belongs to it.
    pub async fn delete_organization(&mut self, id: OrganizationId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from organizations where organization_id = $1",
            id.as_bytes()
        ))
        .await?;
        Ok(())
    }
}

/// A parameter of the type `bytea[]`.
pub(crate) fn id_list(ids: &[OrganizationId]) -> Vec<Vec<u8>> {
    ids.iter().map(|id| id.as_bytes().to_vec()).collect()
}

fn plan_names(limits: &OrganizationLimits) -> Vec<String> {
    limits.plans.iter().map(ToString::to_string).collect()
}

impl TryFrom<Row> for OrganizationRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let plans = row.plans.iter().map(|plan| parsed(plan, "plan"));
        Ok(Self {
            id: OrganizationId::from_bytes(id_bytes(&row.organization_id)?),
            slug: row.slug,
            name: row.name,
            billing_address: row.billing_address,
            tax_id: row.tax_id,
            customer_id: row.customer_id,
            tax_note: row.tax_note,
            limits: OrganizationLimits {
                tenants: row.tenants_max.map(i32::unsigned_abs),
                members: row.members_max.map(i32::unsigned_abs),
                plans: plans.collect::<Result<_, _>>()?,
            },
            suspension_reason: row.suspension_reason,
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
        })
    }
}
