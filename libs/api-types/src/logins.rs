//! Credentials: how a device says who it is, and what it may do.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{CertificateFingerprint, CredentialId, DeviceUsername, KeyId, ObjectName};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{Labels, LabelsPatch, Password, Username};
use crate::nulls::{null_is_default, present};
use crate::page::Applied;
use crate::policies::{DeviceAction, PolicyEffect, PolicyRule, PolicyRules};
use crate::problem::FieldError;
use crate::secret::Secret;

/// A credential without its secrets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Credential, examples(json!({
    "id": "crd_01jd4m8x2k9v7c3n5q6r0t1w2y", "username": "sensor-7", "mqtt_username": "acme.sensor-7",
    "policy": null, "secrets": [{"key_id": "Kx2mQ81s", "created_at": "2027-01-01T00:00:00Z"}],
    "passwords": [], "certificates": [], "labels": {"site": "north"}, "last_used_at": null,
    "revision": 43, "config_revision": 18,
    "created_at": "2027-01-01T00:00:00Z", "updated_at": "2027-01-01T00:00:00Z",
})))]
#[non_exhaustive]
pub struct CredentialDetails {
    /// `crd_…`
    #[schema(value_type = String)]
    pub id: CredentialId,
    /// Its name inside the tenant.
    #[schema(value_type = String)]
    pub username: DeviceUsername,
    /// What the device sends as MQTT user name: `<tenant slug>.<username>`.
    pub mqtt_username: String,
    /// What its devices may do; null is everything in their tenant.
    pub policy: Option<PolicyRules>,
    /// The shared policy that `policy` comes from; absent if the credential has its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub policy_name: Option<ObjectName>,
    /// Its valid generated secrets, the newest first: one, or two after a rotation.
    pub secrets: Vec<LiveSecret>,
    /// Its password that was chosen or imported. One that was changed in version 0.5.0 or before may have two, the
    /// newest first.
    #[serde(default)]
    pub passwords: Vec<LivePassword>,
    /// The client certificates that it accepts: at most two.
    #[serde(default)]
    pub certificates: Vec<AcceptedCertificate>,
    /// Labels that the caller chose, by name.
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    /// When a device last logged in with it; null if none is known to have. It advances at most once an hour, and once a
    /// day for a device that stays connected. It does not change the `ETag`.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub last_used_at: Option<OffsetDateTime>,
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
    /// After a write: another organization has registered one of its certificates earlier, and comes first at an address that
    /// names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME` as their user name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_server_name: bool,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

impl CredentialDetails {
    /// A credential that may do everything, and has nothing to log in with.
    pub const fn new(
        id: CredentialId,
        username: DeviceUsername,
        mqtt_username: String,
        revision: u64,
        config_revision: u64,
        created_at: OffsetDateTime,
        updated_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            username,
            mqtt_username,
            policy: None,
            policy_name: None,
            secrets: Vec::new(),
            passwords: Vec::new(),
            certificates: Vec::new(),
            labels: BTreeMap::new(),
            last_used_at: None,
            revision,
            config_revision,
            created_at,
            updated_at,
            needs_server_name: false,
            applied: None,
        }
    }
}

/// A valid secret, without its secret part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LiveSecret {
    /// The public part of its text: `tsd_<key id>_…`.
    #[schema(value_type = String)]
    pub key_id: KeyId,
    /// When it was generated.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// A valid password, without anything that it could be found by.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LivePassword {
    /// How it is hashed, such as `argon2id`.
    pub method: String,
    /// When it was set.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// A client certificate that is accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AcceptedCertificate {
    /// SHA-256 of it: 64 hexadecimal digits.
    #[schema(value_type = String)]
    pub fingerprint: CertificateFingerprint,
    /// When it was added.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// A credential, with its newest generated secret if it just got one. Shown once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = CredentialWithSecret)]
#[non_exhaustive]
pub struct CreatedCredential {
    /// The credential.
    #[serde(flatten)]
    pub credential: CredentialDetails,
    /// What the device sends as MQTT password: `tsd_…`. Absent if none was generated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<Secret>,
}

impl CreatedCredential {
    /// A credential with what is shown of it once.
    pub const fn new(credential: CredentialDetails, secret: Option<Secret>) -> Self {
        Self { credential, secret }
    }
}

/// `POST /v1/tenants/{tenant}/credentials`. Make one with [`NewCredential::new`], then set what it needs besides.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CredentialCreate, examples(json!({"username": "sensor-7"})))]
#[non_exhaustive]
pub struct NewCredential {
    /// 1 to 256 characters, none of them invisible; unique in the tenant.
    #[schema(value_type = Username)]
    pub username: String,
    /// What its devices may do. Once the tenant has a policy, one of `policy`, `policy_name` and `everything` is required.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<PolicyRules>,
    /// The name of a shared policy, in place of `policy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy_name: Option<String>,
    /// In place of `policy`: its devices may do everything in their tenant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub everything: bool,
    /// A password of your choice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Password>)]
    pub password: Option<Secret>,
    /// The hash of a password, in place of `password`: `$argon2id$…`, `$2b$…`, `$pbkdf2-sha512$…` or
    /// `$salted-sha512$…`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_hash: Option<Secret>,
    /// At most two client certificates: each in PEM form, or its SHA-256 fingerprint.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<String>,
    /// Whether it gets a generated secret. If this is absent, it gets one unless it has a password or a certificate.
    /// A credential with none of these gives its policy and labels to whoever proves its name to a certificate authority, a
    /// token issuer or a login webhook.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<bool>,
    /// How long the generated secret is.
    #[serde(default)]
    pub secret_form: SecretForm,
    /// At most 32 labels, with at most 2,048 bytes of names and values together.
    #[serde(
        default,
        skip_serializing_if = "BTreeMap::is_empty",
        deserialize_with = "null_is_default"
    )]
    #[schema(value_type = Option<Labels>)]
    pub labels: BTreeMap<String, String>,
}

impl NewCredential {
    /// One with a generated secret. Give it a policy next.
    pub fn new(username: impl Into<String>) -> Self {
        Self {
            username: username.into(),
            ..Self::default()
        }
    }

    /// Adds a statement to its own policy, which allows this action for the topics of this filter.
    #[must_use]
    pub fn allow(mut self, action: DeviceAction, filter: impl Into<String>) -> Self {
        self.policy
            .get_or_insert_default()
            .statements
            .push(PolicyRule {
                effect: PolicyEffect::Allow,
                actions: vec![action],
                topics: vec![filter.into()],
            });
        self
    }
}

/// How long a generated secret is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SecretForm {
    /// 62 characters.
    #[default]
    Long,
    /// 32 characters, for small devices.
    Short,
}

/// `PATCH /v1/tenants/{tenant}/credentials/{credential}`, a merge patch: what is absent stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CredentialPatch, examples(json!({"everything": true})))]
#[non_exhaustive]
pub struct CredentialChange {
    /// Another policy, whole. Null says the same as `everything`.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<PolicyRules>)]
    pub policy: Option<Option<PolicyRules>>,
    /// The name of a shared policy, in place of `policy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub policy_name: Option<String>,
    /// In place of `policy`: its devices may do everything in their tenant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub everything: bool,
    /// A new password. It ends the former one and its connections. Null only ends that.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<Password>)]
    pub password: Option<Option<Secret>>,
    /// The hash of a new password, in place of `password`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub password_hash: Option<Secret>,
    /// All client certificates that it accepts from now on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub certificates: Option<Vec<String>>,
    /// `false` ends all generated secrets. To get a new one, rotate the credential.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<bool>,
    /// Labels to set, by name; one that is null is removed. Null removes all.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<LabelsPatch>)]
    pub labels: Option<Option<BTreeMap<String, Option<String>>>>,
}

/// `POST /v1/tenants/{tenant}/credentials/import`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"credentials": [
    {"username": "sensor-7", "password_hash": "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy"},
]})))]
pub struct CredentialImport {
    /// 1 to 1,000.
    pub credentials: Vec<ImportedCredential>,
}

/// One credential of an import. It gets no generated secret.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ImportedCredential {
    /// As for a new credential.
    pub username: String,
    /// The hash of its password, as for a new credential.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_hash: Option<Secret>,
    /// As for a new credential.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<String>,
    /// What its devices may do. Once the tenant has a policy, one of `policy`, `policy_name` and `everything` is required.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<PolicyRules>,
    /// The name of a shared policy, in place of `policy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy_name: Option<String>,
    /// In place of `policy`: its devices may do everything in their tenant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub everything: bool,
    /// As for a new credential.
    #[serde(
        default,
        skip_serializing_if = "BTreeMap::is_empty",
        deserialize_with = "null_is_default"
    )]
    #[schema(nullable)]
    pub labels: BTreeMap<String, String>,
}

impl ImportedCredential {
    /// One with a password. Give it a policy next.
    pub fn new(username: impl Into<String>, password_hash: Secret) -> Self {
        Self {
            password_hash: Some(password_hash),
            ..Self::without_secret(username)
        }
    }

    /// One for a device that has only a certificate or a token.
    pub fn without_secret(username: impl Into<String>) -> Self {
        Self {
            username: username.into(),
            ..Self::default()
        }
    }
}

/// What became of an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportedCredentials {
    /// One for each credential of the request, in its order.
    pub results: Vec<ImportResult>,
    /// How many were created.
    pub created: u64,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

/// What became of one credential of an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportResult {
    /// The new credential: `crd_…`. Absent if it was not created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false)]
    pub id: Option<CredentialId>,
    /// Why it was not created.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
}
