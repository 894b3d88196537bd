//! Credentials, for programs that were written for 0.1.0. New programs use [`logins`](crate::logins).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{CredentialId, DeviceUsername};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::logins::CredentialDetails;
pub use crate::logins::LiveSecret;
use crate::named::Username;
use crate::nulls::present;
use crate::page::Applied;
use crate::policies::Policy;
use crate::secret::Secret;

/// A credential without its secrets. [`CredentialDetails`](crate::CredentialDetails) tells more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "id": "crd_01jd4m8x2k9v7c3n5q6r0t1w2y", "username": "sensor-7", "mqtt_username": "acme.sensor-7",
    "policy": null, "secrets": [{"key_id": "Kx2mQ81s", "created_at": "2027-01-01T00:00:00Z"}],
    "revision": 43, "config_revision": 18,
    "created_at": "2027-01-01T00:00:00Z", "updated_at": "2027-01-01T00:00:00Z",
})))]
pub struct Credential {
    /// `crd_…`
    #[schema(value_type = String)]
    pub id: CredentialId,
    /// Its name inside the tenant.
    #[schema(value_type = String)]
    pub username: DeviceUsername,
    /// What the device sends as MQTT user name: `<tenant slug>.<username>`.
    pub mqtt_username: String,
    /// What its devices may do; null is everything in their tenant.
    pub policy: Option<Policy>,
    /// Its valid secrets, the newest first: one, or two after a rotation.
    pub secrets: Vec<LiveSecret>,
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

/// A credential with its newest secret: the answer to creating and to rotating. Shown once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CredentialWithSecret {
    /// The credential.
    #[serde(flatten)]
    pub credential: Credential,
    /// What the device sends as MQTT password: `tsd_…`.
    pub secret: Secret,
}

/// `POST /v1/tenants/{tenant}/credentials`. [`NewCredential`](crate::NewCredential) says more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"username": "sensor-7"})))]
pub struct CredentialCreate {
    /// 1 to 256 characters, none of them invisible; unique in the tenant.
    #[schema(value_type = Username)]
    pub username: String,
    /// What its devices may do; everything in their tenant if it is null or absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<Policy>,
}

/// `PATCH /v1/tenants/{tenant}/credentials/{credential}`, a merge patch: what is absent stays.
/// [`CredentialChange`](crate::CredentialChange) says more.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"policy": null})))]
pub struct CredentialPatch {
    /// Another policy, whole; null is everything in their tenant.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<Policy>)]
    pub policy: Option<Option<Policy>>,
}

impl From<Credential> for CredentialDetails {
    /// Its policy is left out: the server has more to say about it.
    fn from(credential: Credential) -> Self {
        Self {
            id: credential.id,
            username: credential.username,
            mqtt_username: credential.mqtt_username,
            policy: None,
            policy_name: None,
            secrets: credential.secrets,
            passwords: Vec::new(),
            certificates: Vec::new(),
            labels: BTreeMap::new(),
            last_used_at: None,
            revision: credential.revision,
            config_revision: credential.config_revision,
            created_at: credential.created_at,
            updated_at: credential.updated_at,
            applied: credential.applied,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_tells_absent_from_null() {
        let read = |text| serde_json::from_str::<CredentialPatch>(text).unwrap();
        assert_eq!(read("{}").policy, None);
        assert_eq!(read(r#"{"policy":null}"#).policy, Some(None));
        let nothing = Policy {
            statements: Vec::new(),
        };
        let patch = read(r#"{"policy":{"statements":[]}}"#);
        assert_eq!(patch.policy, Some(Some(nothing)));
    }
}
