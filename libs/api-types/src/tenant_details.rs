//! Tenants: MQTT namespaces.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};
use tessera_tenancy::{
    OrganizationId, PlanSlug, QueueOverflow, SETTINGS, TenantId, TenantSettings, TenantSlug,
};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{
    Labels, LabelsPatch, OrganizationName, PlanName, SettingChoices, Slug, TenantSettingsPatch,
};
use crate::nulls::{not_null, null_is_default, present};
use crate::page::Applied;
use crate::tenant_health::TenantHealth;

/// A tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "id": "ten_01jd4m8x2k9v7c3n5q6r0t1w2y", "slug": "acme", "status": "active", "plan": "free",
    "organization": null, "labels": {"env": "prod"}, "revision": 42, "config_revision": 17,
    "settings": {"shared_subscription_strategy": "round_robin", "queue_overflow": "drop_oldest"},
    "deletion_protection": false, "created_at": "2027-01-01T00:00:00Z", "updated_at": "2027-01-01T00:00:00Z",
})))]
#[schema(as = Tenant)]
#[non_exhaustive]
pub struct TenantDetails {
    /// `ten_…`
    #[schema(value_type = String)]
    pub id: TenantId,
    /// Its name in paths and in MQTT user names, unique in the installation.
    #[schema(value_type = String)]
    pub slug: TenantSlug,
    /// Whether it serves devices.
    pub status: TenantStatus,
    /// Why it is suspended; absent while it is active. If there are several causes, this is the first that its type lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspended_for: Option<SuspensionCause>,
    /// Whether its own organization has suspended it, whatever else has.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspended_by_owner: bool,
    /// In a list with `?health=true`, for callers with the scope `quotas:read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub health: Option<TenantHealth>,
    /// The plan that grants its quotas.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// The organization that owns it.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// Labels that the caller chose, by name.
    pub labels: BTreeMap<String, String>,
    /// How it behaves.
    #[serde(default, serialize_with = "without_wait")]
    #[schema(value_type = crate::named::TenantSettings)]
    pub settings: TenantSettings,
    /// The name of its template, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub template: Option<String>,
    /// The names of the settings that it has from its template, and that can be changed only there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub managed_settings: Vec<String>,
    /// While it is true, a request to delete the tenant is refused.
    #[serde(default)]
    pub deletion_protection: bool,
    /// Whether its connections, sessions and retained messages are spread over all nodes.
    #[serde(default)]
    pub spread: bool,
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

impl TenantDetails {
    /// An active tenant without an organization, and with the default settings.
    pub fn new(
        id: TenantId,
        slug: TenantSlug,
        plan: PlanSlug,
        revision: u64,
        config_revision: u64,
        created_at: OffsetDateTime,
        updated_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            slug,
            status: TenantStatus::Active,
            suspended_for: None,
            suspended_by_owner: false,
            health: None,
            plan,
            organization: None,
            labels: BTreeMap::new(),
            settings: TenantSettings::default(),
            template: None,
            managed_settings: Vec::new(),
            deletion_protection: false,
            spread: id.is_spread(),
            revision,
            config_revision,
            created_at,
            updated_at,
            applied: None,
        }
    }
}

/// Why a tenant is suspended. More causes may come in v1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SuspensionCause {
    /// An operator has suspended it, or is restoring it.
    Operator,
    /// An operator has suspended its organization, whose `suspension_reason` says why.
    OrganizationSuspended,
    /// Its own organization has suspended it.
    Owner,
    /// It has reached its own spend limit.
    SpendLimit,
    /// Its organization has reached its spend limit.
    OrganizationSpendLimit,
    /// Its organization has reached the credit limit that the operator has set.
    CreditLimit,
    /// A cause that this version of the library does not know. The server never sends it.
    #[serde(other)]
    Unknown,
}

/// `POST /v1/tenants`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"slug": "acme", "plan": "free", "labels": {"env": "prod"}})))]
#[schema(as = TenantCreate)]
#[non_exhaustive]
pub struct NewTenant {
    /// A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last.
    #[schema(value_type = Slug)]
    pub slug: String,
    /// The slug of a plan.
    #[schema(value_type = PlanName)]
    pub plan: String,
    /// The id or slug of the organization that owns it. A caller with only one organization may leave it out. If the platform
    /// does, the tenant has none.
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
    /// The name of a template of its organization. The tenant has its copies from the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<String>,
    /// Settings to choose, by name; the others follow their defaults. They must not contradict its template.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = SettingChoices, required = false)]
    pub settings: BTreeMap<String, String>,
    /// Refuses requests to delete the tenant until it is set to false again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deletion_protection: bool,
    /// Spreads its connections, sessions and retained messages over all nodes. Only the platform may set it, and it cannot be
    /// undone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub spread: bool,
}

/// `PUT /v1/tenants/{slug}`: creates the tenant, or returns the one that has the slug, unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"plan": "free"})))]
#[schema(as = TenantEnsure)]
#[non_exhaustive]
pub struct TenantDefinition {
    /// The slug of a plan.
    #[schema(value_type = PlanName)]
    pub plan: String,
    /// The id or slug of the organization that owns it. A caller with only one organization may leave it out. If the platform
    /// does, the tenant has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<OrganizationName>)]
    pub organization: Option<String>,
    /// As in `POST /v1/tenants`.
    #[serde(
        default,
        skip_serializing_if = "BTreeMap::is_empty",
        deserialize_with = "null_is_default"
    )]
    #[schema(value_type = Option<Labels>)]
    pub labels: BTreeMap<String, String>,
    /// The name of a template of its organization. The tenant has its copies from the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<String>,
    /// Settings to choose, by name; the others follow their defaults. They must not contradict its template.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = SettingChoices, required = false)]
    pub settings: BTreeMap<String, String>,
    /// Refuses requests to delete the tenant until it is set to false again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deletion_protection: bool,
    /// Spreads its connections, sessions and retained messages over all nodes. Only the platform may set it, and it cannot be
    /// undone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub spread: bool,
}

/// `PATCH /v1/tenants/{tenant}`, a merge patch: what is absent stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"labels": {"env": "test"}, "settings": {"queue_overflow": "drop_newest"}})))]
#[schema(as = TenantPatch)]
#[non_exhaustive]
pub struct TenantChange {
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
    /// The name of a template of its organization, or null to leave the one that it has. A key of the tenant cannot set it.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<String>)]
    pub template: Option<Option<String>>,
    /// Whether requests to delete the tenant are refused. Needs the scope `tenants:delete`, as deleting does.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = bool, required = false)]
    pub deletion_protection: Option<bool>,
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

impl TenantDefinition {
    /// A tenant on this plan, without an organization.
    pub fn new(plan: impl Into<String>) -> Self {
        Self {
            plan: plan.into(),
            ..Self::default()
        }
    }
}

impl TenantChange {
    /// Also changes this setting.
    #[must_use]
    pub fn with_setting(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.settings
            .get_or_insert_default()
            .insert(name.into(), Some(value.into()));
        self
    }
}

impl NewTenant {
    /// A tenant on this plan, without organization, labels and protection.
    pub fn new(slug: impl Into<String>, plan: impl Into<String>) -> Self {
        Self {
            slug: slug.into(),
            plan: plan.into(),
            organization: None,
            labels: BTreeMap::new(),
            template: None,
            settings: BTreeMap::new(),
            deletion_protection: false,
            spread: false,
        }
    }

    /// Its slug, and all else.
    pub fn into_parts(self) -> (String, TenantDefinition) {
        let definition = TenantDefinition {
            plan: self.plan,
            organization: self.organization,
            labels: self.labels,
            template: self.template,
            settings: self.settings,
            deletion_protection: self.deletion_protection,
            spread: self.spread,
        };
        (self.slug, definition)
    }
}

/// Leaves `queue_overflow` out while it has its default, which a missing setting stands for. The Rust SDK of 0.5.0 could not
/// read a tenant with that value.
fn without_wait<S: Serializer>(settings: &TenantSettings, out: S) -> Result<S::Ok, S::Error> {
    let wait = ("queue_overflow", QueueOverflow::Wait.as_str());
    let all = SETTINGS.iter().map(|row| row.name).zip(settings.words());
    out.collect_map(all.filter(|setting| *setting != wait))
}
