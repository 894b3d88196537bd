//! Tenants: MQTT namespaces.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId, TenantSettings, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{Labels, LabelsPatch, OrganizationName, PlanName, Slug, TenantSettingsPatch};
use crate::page::Applied;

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

/// Whether a tenant serves devices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TenantStatus {
    /// It does.
    Active,
    /// Devices are refused and disconnected; what it stored is kept.
    Suspended,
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

/// A member that may be absent or null, which says the same.
pub(crate) fn null_is_default<'de, T: Default + Deserialize<'de>, D: Deserializer<'de>>(
    from: D,
) -> Result<T, D::Error> {
    Option::deserialize(from).map(Option::unwrap_or_default)
}

/// A member that may be absent, and is null only if `T` itself can be.
pub(crate) fn not_null<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(from).map(Some)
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
