//! Asking what a policy says, without a device.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::page::Applied;
use crate::policies::{DeviceAction, PolicyRule, PolicyRules};

/// `POST /v1/tenants/{tenant}/policies/test`: may a device do this?
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"credential": "sensor-7", "action": "publish", "topic": "v1/sensor-7/up/temperature"})))]
#[non_exhaustive]
pub struct PolicyTest {
    /// The id or user name of a credential.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credential: Option<String>,
    /// The name of a shared policy, in place of that of the credential. Without a credential, `username` says who asks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy_name: Option<String>,
    /// Statements that are not saved, in place of `policy_name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<PolicyRules>,
    /// The name or id of the certificate authority, token issuer or login webhook that confirms `username`, in place of a policy.
    /// Then it is also decided whether a credential of that name gives the rights.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<String>,
    /// The user name of the device, if no credential is named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The client identifier of the device; its user name if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// What `{label.NAME}` stands for. These take precedence over the labels of the credential.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = crate::named::Labels)]
    pub labels: BTreeMap<String, String>,
    /// What `{claim.NAME}` stands for.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub claims: BTreeMap<String, String>,
    /// What it wants to do.
    pub action: DeviceAction,
    /// The topic or, to subscribe, the topic filter. Absent for `connect`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
}

impl PolicyTest {
    /// Asks whether a device may do something. Then set who it is.
    pub const fn new(action: DeviceAction, topic: Option<String>) -> Self {
        Self {
            credential: None,
            policy_name: None,
            policy: None,
            login: None,
            username: None,
            client_id: None,
            labels: BTreeMap::new(),
            claims: BTreeMap::new(),
            action,
            topic,
        }
    }
}

/// What a policy says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PolicyDecision {
    /// Whether the device may do it.
    pub allowed: bool,
    /// Why, in a sentence.
    pub reason: String,
    /// The statement that decides; absent if none does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub statement: Option<PolicyRule>,
    /// If nothing allows it: the statement that comes nearest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub nearest: Option<PolicyRule>,
    /// The labels and claims that the policy uses; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variables: Vec<PolicyVariable>,
    /// After a request with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

impl PolicyDecision {
    /// A decision by no statement.
    pub const fn new(allowed: bool, reason: String) -> Self {
        Self {
            allowed,
            reason,
            statement: None,
            nearest: None,
            variables: Vec::new(),
            applied: None,
        }
    }
}

/// A label or claim in a policy, and what it stands for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PolicyVariable {
    /// As it stands in the policy, such as `{label.site}`.
    pub name: String,
    /// Null if the device has none, or one that cannot be a topic level.
    #[schema(required)]
    pub value: Option<String>,
}

impl PolicyVariable {
    /// A variable with its value.
    pub const fn new(name: String, value: Option<String>) -> Self {
        Self { name, value }
    }
}
