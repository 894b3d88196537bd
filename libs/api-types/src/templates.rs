//! Templates: what an organization defines once, and each of its tenants gets a copy of.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{TenantId, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::integrations::{Integration, IntegrationPut};
use crate::named;
use crate::objects::{
    EventWebhook, EventWebhookPut, ObjectInfo, PolicyPut, SharedPolicy, TokenIssuer, TokenIssuerPut,
};

/// `PUT /v1/organizations/{organization}/templates/{template}`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({
    "settings": {"queue_overflow": "drop_newest"},
    "policies": {"device": {"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["sensors/{username}/#"]}]}},
    "integrations": {"history": {"filters": ["sensors/#"], "target": {"http": {"url": "https://example.com/messages"}}}},
})))]
#[non_exhaustive]
pub struct TemplatePut {
    /// Settings that its tenants have and cannot change, by name. One that is removed keeps its value in each tenant.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = named::SettingChoices, required = false)]
    pub settings: BTreeMap<String, String>,
    /// Upper bounds on the quotas of each tenant, by name of the quota.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = named::Caps, required = false)]
    pub caps: BTreeMap<String, u64>,
    /// At most 32 shared policies, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub policies: BTreeMap<String, PolicyPut>,
    /// At most 8 token issuers, by name. Each copy gets the audience `tessera:` and the slug of its tenant, so a token opens
    /// only the tenant that its `aud` names. Leave out `audience` and `any_audience`. `policy_name` names one of `policies`.
    /// An issuer keeps the fields that it leaves out. If there are `policies`, a new one needs a policy or `everything`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub token_issuers: BTreeMap<String, TokenIssuerPut>,
    /// At most 8 event webhooks, by name. All copies sign with the same secret. An event's `source` names its tenant.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub event_webhooks: BTreeMap<String, EventWebhookPut>,
    /// At most 8 integrations, by name, each with one consumer and no MQTT target. If `paused` is given, each change of the
    /// template pauses or resumes all copies.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub integrations: BTreeMap<String, IntegrationPut>,
    /// Whether a copy takes over what a tenant has under the same name, with its backlog. Otherwise that tenant fails,
    /// unless it has a policy, token issuer or event webhook that equals the copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adopt: bool,
}

/// What each tenant with this template gets a copy of.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Template {
    /// Its id, name and revisions.
    #[serde(flatten)]
    pub info: ObjectInfo,
    /// Settings that its tenants have and cannot change, by name.
    pub settings: BTreeMap<String, String>,
    /// Upper bounds on the quotas of each tenant, by name of the quota.
    pub caps: BTreeMap<String, u64>,
    /// Its shared policies, by name.
    pub policies: BTreeMap<String, SharedPolicy>,
    /// Its token issuers, by name. Their `audience` is `tessera:{tenant}`; a copy has the slug of its tenant there.
    pub token_issuers: BTreeMap<String, TokenIssuer>,
    /// Its event webhooks, by name. Each has its `secret` only when that is new.
    pub event_webhooks: BTreeMap<String, EventWebhook>,
    /// Its integrations, by name. Each has its `signing_secret` only when that is new.
    pub integrations: BTreeMap<String, Integration>,
    /// Whether a copy takes over what a tenant has under the same name.
    pub adopt: bool,
}

impl Template {
    /// One without contents.
    pub const fn new(info: ObjectInfo) -> Self {
        Self {
            info,
            settings: BTreeMap::new(),
            caps: BTreeMap::new(),
            policies: BTreeMap::new(),
            token_issuers: BTreeMap::new(),
            event_webhooks: BTreeMap::new(),
            integrations: BTreeMap::new(),
            adopt: false,
        }
    }
}

/// How far the last change of a template has reached its tenants.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TemplateStatus {
    /// The revision of the template that the counts are about.
    pub revision: u64,
    /// How many tenants have it.
    pub applied: u64,
    /// How many tenants have not had their turn yet.
    pub pending: u64,
    /// How many tenants could not take it. They are unchanged, and are tried again.
    pub failed: u64,
    /// The first 20 of those, by slug. `…/failures` lists all.
    pub failures: Vec<TemplateFailure>,
}

/// A tenant that could not take the last change of its template.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TemplateFailure {
    /// The slug of the tenant.
    #[schema(value_type = String)]
    pub tenant: TenantSlug,
    /// Its id.
    #[schema(value_type = String)]
    pub tenant_id: TenantId,
    /// What is in the way, and what to do. For people.
    pub reason: String,
    /// Since when it fails.
    #[serde(with = "time::serde::rfc3339")]
    pub failed_at: OffsetDateTime,
    /// When it is tried again.
    #[serde(with = "time::serde::rfc3339")]
    pub retry_at: OffsetDateTime,
}

impl TemplateFailure {
    /// One that is due to be tried again.
    pub const fn new(
        tenant: TenantSlug,
        tenant_id: TenantId,
        reason: String,
        failed_at: OffsetDateTime,
    ) -> Self {
        Self {
            tenant,
            tenant_id,
            reason,
            failed_at,
            retry_at: failed_at,
        }
    }
}
