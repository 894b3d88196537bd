//! Short-lived tokens for browsers and apps.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{DeviceUsername, ObjectName};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::Username;
use crate::page::Applied;
use crate::policies::PolicyRule;
use crate::secret::Secret;

/// `POST /v1/tenants/{tenant}/tokens`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"username": "phone-1", "statements": [
    {"effect": "allow", "actions": ["subscribe"], "topics": ["down/{username}/#"]},
]})))]
#[non_exhaustive]
pub struct NewToken {
    /// Who its holder is. It needs no credential.
    #[schema(value_type = Username)]
    pub username: String,
    /// What its holder may do, if the policy of the token issuer allows it too. At most 16, of at most 1,024 bytes together
    /// (JSON without white space). None: nothing is allowed but to connect. They cannot have `{label.NAME}` or `{claim.NAME}`.
    pub statements: Vec<PolicyRule>,
    /// How long it is valid: 60 to 86,400 seconds, 900 unless given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_in_seconds: Option<u32>,
}

impl NewToken {
    /// One that is valid for 15 minutes.
    pub fn new(username: impl Into<String>, statements: Vec<PolicyRule>) -> Self {
        Self {
            username: username.into(),
            statements,
            expires_in_seconds: None,
        }
    }
}

/// A token with which a browser or app connects. It is stored nowhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Token {
    /// What the client sends as MQTT password: a JWT.
    pub token: Secret,
    /// Who its holder is.
    #[schema(value_type = String)]
    pub username: DeviceUsername,
    /// What the client sends as MQTT user name: `<tenant slug>.<username>`.
    pub mqtt_username: String,
    /// When it expires. Clocks differ, so nodes accept it for 30 seconds longer. Then its connections end.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
    /// The name of the token issuer that has signed it. Deleting that issuer ends all its tokens, and keeps its policy.
    #[schema(value_type = String)]
    pub token_issuer: ObjectName,
    /// How many nodes have that issuer, and so accept the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

impl Token {
    /// A token for a user of the tenant with this slug.
    pub fn new(
        token: Secret,
        (tenant, username): (&str, DeviceUsername),
        expires_at: OffsetDateTime,
        token_issuer: ObjectName,
    ) -> Self {
        Self {
            token,
            mqtt_username: format!("{tenant}.{username}"),
            username,
            expires_at,
            token_issuer,
            applied: None,
        }
    }
}
