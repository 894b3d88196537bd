//! Organizations, for programs that were written for 0.1.0. New programs use [`organization_details`](crate::organization_details).

use serde::{Deserialize, Serialize};
use tessera_tenancy::OrganizationId;
use time::OffsetDateTime;
use utoipa::ToSchema;

pub use crate::organization_details::OrganizationCreate;
use crate::organization_details::OrganizationDetails;

/// An organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "id": "org_01jd4m8x2k9v7c3n5q6r0t1w2y", "slug": "acme-corp", "name": "Acme Corporation",
    "revision": 41, "created_at": "2027-01-01T00:00:00Z",
})))]
pub struct Organization {
    /// `org_…`
    #[schema(value_type = String)]
    pub id: OrganizationId,
    /// Its name in paths, unique in the installation.
    pub slug: String,
    /// Its name for people.
    pub name: String,
    /// The number in its `ETag`.
    pub revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// In the answer to a write: the newest configuration revision. Nodes are not told of
    /// organizations, so there is nothing to wait for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

impl From<Organization> for OrganizationDetails {
    /// Without an address.
    fn from(organization: Organization) -> Self {
        Self {
            id: organization.id,
            slug: organization.slug,
            name: organization.name,
            billing_address: None,
            suspension_reason: None,
            tax_id: None,
            customer_id: None,
            tax_note: None,
            revision: organization.revision,
            created_at: organization.created_at,
            config_revision: organization.config_revision,
        }
    }
}
