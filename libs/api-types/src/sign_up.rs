//! Sign-up: a newcomer gets a user and an organization without an invitation.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::named::{DisplayName, EmailAddress, MailDomain, PlanName};

/// `POST /v1/sign-up`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"email": "ada@example.com", "organization": "Acme Corporation"})))]
#[non_exhaustive]
pub struct SignUp {
    /// Where the link is mailed to.
    #[schema(value_type = EmailAddress)]
    pub email: String,
    /// The name of the new organization. Unless given, it is made from the address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DisplayName>)]
    pub organization: Option<String>,
}

/// Who may sign up, and what they get.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SignUpSettings {
    /// Whether sign-up is open.
    pub enabled: bool,
    /// The first plan that a new organization may choose for its tenants.
    pub plan: String,
    /// The other plans that it may choose, or change to.
    #[serde(default)]
    pub other_plans: Vec<String>,
    /// The domains that email addresses may have. If there is none, every domain is allowed.
    pub mail_domains: Vec<String>,
    /// The most sign-ups in 24 hours.
    pub sign_ups_per_day: u32,
    /// The number in its `ETag`.
    pub revision: u64,
    /// In the response to a write: the newest configuration revision. Nodes are not told of sign-up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/platform/sign-up`. A field that is absent or null keeps what it had.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"enabled": false, "plan": "free", "mail_domains": ["example.com"], "sign_ups_per_day": 100})))]
#[non_exhaustive]
pub struct SignUpSettingsPut {
    /// Whether sign-up is open. That needs `--public-url`, and mail or a provider that is bound to no organization.
    pub enabled: bool,
    /// The first plan that a new organization may choose for its tenants; `free` at first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<PlanName>)]
    pub plan: Option<String>,
    /// The other plans that it may choose, or change to. Organizations that exist keep their own list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<PlanName>>, max_items = 19)]
    pub other_plans: Option<Vec<String>>,
    /// The domains that email addresses may have, without their subdomains. If there is none, every domain is allowed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<MailDomain>>, max_items = 100)]
    pub mail_domains: Option<Vec<String>>,
    /// The most sign-ups in 24 hours; 100 at first. One by mail counts when its mail is sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1000)]
    pub sign_ups_per_day: Option<u32>,
}
