//! The slugs of deleted tenants, which stay with their owners. Triggers on `tenants` reserve them, and refuse other owners.

use tessera_tenancy::{OrganizationId, TenantId, TenantSlug};
use time::OffsetDateTime;

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

/// The slug of a deleted tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReservedSlugRow {
    /// The slug.
    pub slug: String,
    /// The tenant that had it last.
    pub tenant: TenantId,
    /// The owner of that tenant. It may be deleted too.
    pub organization: Option<OrganizationId>,
    /// When the tenant was deleted.
    pub reserved_at: OffsetDateTime,
}

struct Row {
    slug: String,
    former_tenant_id: Vec<u8>,
    organization_id: Option<Vec<u8>>,
    reserved_at: OffsetDateTime,
}

impl Tx {
    /// At most `limit` reserved slugs that come after `after`, in their order.
    pub async fn reserved_slugs(
        &mut self,
        after: &str,
        limit: u32,
    ) -> Result<Vec<ReservedSlugRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select slug, former_tenant_id, organization_id, reserved_at
            from reserved_slugs where slug > $1 order by slug limit $2"#,
            after,
            i64::from(limit)
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        rows.into_iter().map(ReservedSlugRow::try_from).collect()
    }

    /// Lets anybody have a slug. Returns its reservation, if it had one.
    pub async fn release_slug(
        &mut self,
        slug: &TenantSlug,
    ) -> Result<Option<ReservedSlugRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            "delete from reserved_slugs where slug = $1 returning slug, former_tenant_id, organization_id, reserved_at",
            slug.as_str()
        );
        let row = row.fetch_optional(&mut *self.sql).await?;
        row.map(ReservedSlugRow::try_from).transpose()
    }

    /// Whether a slug is reserved for this organization.
    pub async fn is_slug_reserved_for(
        &mut self,
        slug: &TenantSlug,
        organization: OrganizationId,
    ) -> Result<bool, StoreError> {
        let is_reserved = sqlx::query_scalar!(
            r#"select exists (select from reserved_slugs where slug = $1 and organization_id = $2) as "is_reserved!""#,
            slug.as_str(),
            organization.as_bytes()
        );
        Ok(is_reserved.fetch_one(&mut *self.sql).await?)
    }

    /// Whether `count` slugs or more count toward the bound of this organization.
    pub async fn has_reserved_slugs(
        &mut self,
        organization: OrganizationId,
        count: u32,
    ) -> Result<bool, StoreError> {
        let has = sqlx::query_scalar!(
            r#"select count(*) = $2 as "has!"
            from (select from reserved_slugs where organization_id = $1 and is_counted limit $2) counted"#,
            organization.as_bytes(),
            i64::from(count)
        );
        Ok(has.fetch_one(&mut *self.sql).await?)
    }
}

/// Whether the trigger `claim_slug` has refused a new tenant.
pub(crate) fn is_about_reserved_slug(error: &StoreError) -> bool {
    matches!(error, StoreError::Conflict(sqlx::Error::Database(cause)) if cause.constraint() == Some("reserved_slugs_pkey"))
}

impl TryFrom<Row> for ReservedSlugRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let organization = row.organization_id.map(|id| id_bytes(&id)).transpose()?;
        Ok(Self {
            slug: row.slug,
            tenant: TenantId::from_bytes(id_bytes(&row.former_tenant_id)?),
            organization: organization.map(OrganizationId::from_bytes),
            reserved_at: row.reserved_at,
        })
    }
}
