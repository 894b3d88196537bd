//! Organizations: the customers that own tenants.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{OrganizationId, PlanSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{DisplayName, OrganizationName, PlanName, PostalAddress, Reason, Slug};
use crate::nulls::not_null;

/// An organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "id": "org_01jd4m8x2k9v7c3n5q6r0t1w2y", "slug": "acme-corp", "name": "Acme Corporation",
    "billing_address": null, "revision": 41, "created_at": "2027-01-01T00:00:00Z",
})))]
#[schema(as = Organization)]
#[non_exhaustive]
pub struct OrganizationDetails {
    /// `org_…`
    #[schema(value_type = String)]
    pub id: OrganizationId,
    /// Its name in paths, unique in the installation.
    pub slug: String,
    /// Its name for people.
    pub name: String,
    /// Its postal address for bills.
    #[serde(default)]
    pub billing_address: Option<String>,
    /// Why the operator has suspended it; absent while it is active.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspension_reason: Option<String>,
    /// Its tax id for invoices, such as a VAT number.
    #[serde(default)]
    pub tax_id: Option<String>,
    /// Its id in the operator's books. Only the platform sets it.
    #[serde(default)]
    pub customer_id: Option<String>,
    /// What its invoices say about tax. Only the platform sets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_note: Option<String>,
    /// The number in its `ETag`.
    pub revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// In the answer to a write: the newest configuration revision. Nodes are not told of
    /// organizations, so only a suspension and its end have something to wait for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

impl OrganizationDetails {
    /// An active organization without billing details.
    pub const fn new(
        id: OrganizationId,
        slug: String,
        name: String,
        revision: u64,
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            slug,
            name,
            billing_address: None,
            suspension_reason: None,
            tax_id: None,
            customer_id: None,
            tax_note: None,
            revision,
            created_at,
            config_revision: None,
        }
    }
}

/// `PATCH /v1/organizations/{organization}`, a merge patch: what is absent stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"name": "Acme Corporation", "billing_address": "1 Main Street\nSpringfield"})))]
#[non_exhaustive]
pub struct OrganizationPatch {
    /// Its name for people.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = DisplayName, required = false)]
    pub name: Option<String>,
    /// Its postal address for bills; null removes it.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<PostalAddress>)]
    pub billing_address: Option<Option<String>>,
    /// Its tax id for invoices, such as a VAT number; null removes it.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<DisplayName>)]
    pub tax_id: Option<Option<String>>,
}

/// What the members and keys of an organization may create. These limits do not bind the platform.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrganizationLimits {
    /// Tenants at most; null is unlimited.
    pub tenants: Option<u64>,
    /// Members at most; null is unlimited.
    pub members: Option<u64>,
    /// The plans that it may choose for its tenants.
    #[schema(value_type = Vec<String>)]
    pub plans: Vec<PlanSlug>,
    /// The number in its `ETag`, which is that of the organization.
    pub revision: u64,
    /// In the answer to a write: the newest configuration revision. Nodes are not told of these limits, so there is
    /// nothing to wait for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/platform/organizations/{organization}/limits`. What is absent becomes as in a new organization.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"tenants": 100, "members": 10, "plans": ["free", "pro"]})))]
#[non_exhaustive]
pub struct OrganizationLimitsPut {
    /// Tenants at most: 3 unless given; null is unlimited.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<u64>)]
    pub tenants: Option<Option<u64>>,
    /// Members at most: 10 unless given; null is unlimited.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<u64>)]
    pub members: Option<Option<u64>>,
    /// The plans that it may choose for its tenants: only `free` unless given.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Vec<PlanName>, required = false)]
    pub plans: Option<Vec<String>>,
}

/// `PATCH /v1/platform/organizations/{organization}/limits`. What is absent stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"tenants": 100})))]
#[non_exhaustive]
pub struct OrganizationLimitsPatch {
    /// Tenants at most; null is unlimited.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<u64>)]
    pub tenants: Option<Option<u64>>,
    /// Members at most; null is unlimited.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<u64>)]
    pub members: Option<Option<u64>>,
    /// The plans that it may choose for its tenants.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Vec<PlanName>, required = false)]
    pub plans: Option<Vec<String>>,
}

/// `POST /v1/platform/organizations/{organization}/suspend`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"reason": "The invoice for March is overdue."})))]
#[non_exhaustive]
pub struct OrganizationSuspend {
    /// Why, in words for the customer. 1 to 256 characters.
    #[schema(value_type = Reason)]
    pub reason: String,
}

/// `PUT /v1/platform/tenants/{tenant}/organization`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"organization": "acme-corp"})))]
#[non_exhaustive]
pub struct TenantOrganizationPut {
    /// The id or slug of the organization that is to own the tenant; null for none.
    #[schema(value_type = Option<OrganizationName>, required = true)]
    pub organization: Option<String>,
}

/// `POST /v1/organizations`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"slug": "acme-corp", "name": "Acme Corporation"})))]
pub struct OrganizationCreate {
    /// A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last.
    #[schema(value_type = Slug)]
    pub slug: String,
    /// For people; the slug unless given. 1 to 128 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DisplayName>)]
    pub name: Option<String>,
}
