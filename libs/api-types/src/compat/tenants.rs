//! Tenants, for programs that were written for 0.1.0. New programs use [`tenant_details`](crate::tenant_details).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId, TenantSettings, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{Labels, LabelsPatch, OrganizationName, PlanName, Slug, TenantSettingsPatch};
use crate::nulls::{not_null, null_is_default};
use crate::page::Applied;
pub use crate::tenant_details::TenantStatus;
use crate::tenant_details::{NewTenant, TenantDetails};

/// A tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "id": "ten_01jd4m8x2k9v7c3n5q6r0t1w2y", "slug": "acme", "status": "active", "plan": "free",
    "organization": null, "labels": {"env": "prod"}, "revision": 42, "config_revision": 17,
    "settings": {"shared_subscription_strategy": "round_robin", "queue_overflow": "drop_oldest"},
    "created_at": "2027-01-01T00:00:00Z", "updated_at": "2027-01-01T00:00:00Z",
})))]
pub struct Tenant {
    /// `ten_…`
    #[schema(value_type = String)]
    pub id: TenantId,
    /// Its name in paths and in MQTT user names, unique in the installation.
    #[schema(value_type = String)]
    pub slug: TenantSlug,
    /// Whether it serves devices.
    pub status: TenantStatus,
    /// The plan that grants its quotas.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// The organization that owns it.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// Labels that the caller chose, by name.
    pub labels: BTreeMap<String, String>,
    /// How it behaves.
    #[serde(default)]
    #[schema(value_type = crate::named::TenantSettings)]
    pub settings: TenantSettings,
    /// The number in its `ETag`.
    pub revision: u64,
    /// The number of the configuration change that nodes get for it.
    pub config_revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When it was last changed.
    #[serde(with = "time::serde::rfc3339")]
    pub updated_at: OffsetDateTime,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

/// `POST /v1/tenants`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"slug": "acme", "plan": "free", "labels": {"env": "prod"}})))]
pub struct TenantCreate {
    /// A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last.
    #[schema(value_type = Slug)]
    pub slug: String,
    /// The slug of a plan.
    #[schema(value_type = PlanName)]
    pub plan: String,
    /// The id or slug of the organization that owns it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<OrganizationName>)]
    pub organization: Option<String>,
    /// At most 32; a key is 1 to 63 of `a-z 0-9 . _ -`, a letter first; a value has at most 256
    /// characters.
    #[serde(
        default,
        skip_serializing_if = "BTreeMap::is_empty",
        deserialize_with = "null_is_default"
    )]
    #[schema(value_type = Option<Labels>)]
    pub labels: BTreeMap<String, String>,
}

/// `PUT /v1/tenants/{slug}`: creates the tenant, or returns the one that has the slug, unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"plan": "free"})))]
pub struct TenantEnsure {
    /// The slug of a plan.
    #[schema(value_type = PlanName)]
    pub plan: String,
    /// The id or slug of the organization that owns it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<OrganizationName>)]
    pub organization: Option<String>,
    /// As in [`TenantCreate::labels`].
    #[serde(
        default,
        skip_serializing_if = "BTreeMap::is_empty",
        deserialize_with = "null_is_default"
    )]
    #[schema(value_type = Option<Labels>)]
    pub labels: BTreeMap<String, String>,
}

/// `PATCH /v1/tenants/{tenant}`, a merge patch: what is absent stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"labels": {"env": "test"}, "settings": {"queue_overflow": "drop_newest"}})))]
pub struct TenantPatch {
    /// The slug of another plan. Needs the scope `plans:assign`.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = PlanName, required = false)]
    pub plan: Option<String>,
    /// Labels to set; a label that is null is removed. Null in place of them all removes all.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = Option<LabelsPatch>)]
    pub labels: Option<BTreeMap<String, Option<String>>>,
    /// Settings to change, by name; one that is null goes back to its default.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = TenantSettingsPatch, required = false)]
    pub settings: Option<BTreeMap<String, Option<String>>>,
}

impl From<Tenant> for TenantDetails {
    /// Without protection.
    fn from(tenant: Tenant) -> Self {
        Self {
            id: tenant.id,
            slug: tenant.slug,
            status: tenant.status,
            suspended_for: None,
            suspended_by_owner: false,
            health: None,
            plan: tenant.plan,
            organization: tenant.organization,
            labels: tenant.labels,
            settings: tenant.settings,
            template: None,
            managed_settings: Vec::new(),
            deletion_protection: false,
            spread: tenant.id.is_spread(),
            revision: tenant.revision,
            config_revision: tenant.config_revision,
            created_at: tenant.created_at,
            updated_at: tenant.updated_at,
            applied: tenant.applied,
        }
    }
}

impl From<TenantCreate> for NewTenant {
    /// Without protection.
    fn from(create: TenantCreate) -> Self {
        Self {
            slug: create.slug,
            plan: create.plan,
            organization: create.organization,
            labels: create.labels,
            template: None,
            settings: BTreeMap::new(),
            deletion_protection: false,
            spread: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_labels_may_be_said_as_null() {
        let absent: TenantCreate = serde_json::from_str(r#"{"slug":"a","plan":"free"}"#).unwrap();
        let null = r#"{"slug":"a","plan":"free","labels":null}"#;
        assert_eq!(serde_json::from_str::<TenantCreate>(null).unwrap(), absent);
    }

    #[test]
    fn a_patch_tells_absent_from_null() {
        let patch: TenantPatch = serde_json::from_str(r#"{"labels":{"a":null,"b":"c"}}"#).unwrap();
        assert_eq!(patch.plan, None);
        let labels = patch.labels.unwrap();
        assert_eq!((&labels["a"], &labels["b"]), (&None, &Some("c".into())));
        for refused in [
            r#"{"plan":null}"#,
            r#"{"labels":null}"#,
            r#"{"settings":null}"#,
            r#"{"slug":"x"}"#,
        ] {
            assert!(
                serde_json::from_str::<TenantPatch>(refused).is_err(),
                "{refused}"
            );
        }
    }
}
