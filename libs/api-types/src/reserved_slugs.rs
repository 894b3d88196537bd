//! The slugs of deleted tenants, which devices may still use.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{OrganizationId, TenantId};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// The slug of a deleted tenant. Only the former owner can use it again, until the platform releases it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReservedSlug {
    /// The slug.
    pub slug: String,
    /// The id of the deleted tenant.
    #[schema(value_type = String)]
    pub tenant: TenantId,
    /// The id of the organization that may use it. If it is null, only a tenant without an organization may.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// When the tenant was deleted.
    #[serde(with = "time::serde::rfc3339")]
    pub reserved_at: OffsetDateTime,
}

impl ReservedSlug {
    /// A reservation with all its fields.
    pub const fn new(
        slug: String,
        tenant: TenantId,
        organization: Option<OrganizationId>,
        reserved_at: OffsetDateTime,
    ) -> Self {
        Self {
            slug,
            tenant,
            organization,
            reserved_at,
        }
    }
}
