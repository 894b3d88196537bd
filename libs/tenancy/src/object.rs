//! What a tenant has besides its credentials: policies that credentials share, who else may say who a device is,
//! where events go, who is banned, and which host names lead to it.
//!
//! To add a type of object: a variant of [`TenantObject`] with a golden test, and what uses it. Storing, pushing and
//! removing it follow from that. A node that does not know the type refuses the push, so upgrade nodes first.

mod ban;
mod webhook;

use serde::{Deserialize, Serialize};

use crate::login::CertificateFingerprint;
use crate::names::{HostName, ObjectName};
use crate::policy::{Policy, Statements};
use crate::precedence::Precedence;

pub use self::ban::{AddressRange, AddressRangeError, Ban, BanIndex, BanSubject};
pub use self::webhook::{
    DROPPED_EVENT_TYPE, EVENT_TYPES, LOG_EVENT_TYPES, WebhookFormat, WebhookHeaders, WebhookSecret,
};

/// Something that a tenant has besides its credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum TenantObject {
    /// A policy that credentials share.
    Policy(SharedPolicy),
    /// Who issues tokens (JWT) for devices.
    TokenIssuer(TokenIssuer),
    /// Who issues certificates for devices.
    CertificateAuthority(CertificateAuthority),
    /// A web service that decides who may connect.
    LoginWebhook(LoginWebhook),
    /// A web service that gets the tenant's events.
    EventWebhook(EventWebhook),
    /// Clients that may not connect.
    Ban(Ban),
    /// A host name of the customer that leads to the tenant.
    CustomDomain(CustomDomain),
}

/// A host name of the customer. A device that connects to it belongs to the tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CustomDomain {
    /// Unique among the tenant's custom domains.
    pub name: ObjectName,
    /// Unique among all tenants.
    pub host: HostName,
}

/// A policy with a name. Credentials that use it follow its changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SharedPolicy {
    /// Unique among the tenant's policies.
    pub name: ObjectName,
    /// What it says.
    pub statements: Statements,
}

/// Who issues tokens (JWT) for devices. The token is the MQTT password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TokenIssuer {
    /// Unique among the tenant's issuers.
    pub name: ObjectName,
    /// What the claim `iss` must be. Empty: its tokens have none.
    pub issuer: String,
    /// What the claim `aud` must be or contain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// Only without `audience`: whether a token may be made for another application. If not, its `aud` is absent or names
    /// the tenant. `None`: nobody has decided, and it may.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub any_audience: Option<bool>,
    /// The claim that has the audience, if it is not `aud`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience_claim: Option<String>,
    /// The claim that must be the tenant's slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant_claim: Option<String>,
    /// The keys that sign tokens.
    pub keys: TokenKeys,
    /// The algorithms that may be used. At least one.
    pub algorithms: Vec<TokenAlgorithm>,
    /// The claim that is the device's user name.
    pub username_claim: String,
    /// The claim that the client identifier must be equal to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id_claim: Option<String>,
    /// The claim with the statements of a policy. The device may do what both policies allow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy_claim: Option<String>,
    /// The claims that `{claim.NAME}` can name, each as `NAME` or `NAME=CLAIM`. A connection keeps only these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variable_claims: Vec<String>,
    /// What its devices may do.
    pub policy: Policy,
    /// Only nodes get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub precedence: Option<Precedence>,
}

/// Where the keys of an issuer are.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TokenKeys {
    /// A JSON Web Key Set (RFC 7517) as text.
    Inline(String),
    /// The address of one, `https://…`. Nodes read it again from time to time.
    Url(String),
}

/// How a token is signed (RFC 7518, 3.1). There is no `none`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[expect(missing_docs, reason = "they are the names of the standard")]
pub enum TokenAlgorithm {
    HS256,
    HS384,
    HS512,
    RS256,
    RS384,
    RS512,
    PS256,
    PS384,
    PS512,
    ES256,
    ES384,
    EdDSA,
}

/// Who issues certificates for devices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CertificateAuthority {
    /// Unique among the tenant's authorities.
    pub name: ObjectName,
    /// Its own certificate, in PEM form.
    pub certificate: String,
    /// SHA-256 of its subject in DER form. The certificates that it issued name this subject as their issuer.
    pub subject: CertificateFingerprint,
    /// What in a device's certificate is its user name.
    pub username_from: CertificateField,
    /// What its devices may do.
    pub policy: Policy,
    /// Only nodes get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub precedence: Option<Precedence>,
    /// SHA-256 of its subject key identifier, which tells authorities of one name apart. It comes with `precedence`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_id: Option<CertificateFingerprint>,
}

/// A part of a certificate that can be a user name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CertificateField {
    /// The common name of the subject.
    CommonName,
    /// The first DNS name among the alternative names.
    DnsName,
    /// The first URI among them, such as a SPIFFE id: the part behind the last slash.
    Uri,
}

/// A web service that decides who may connect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LoginWebhook {
    /// Unique among the tenant's login webhooks.
    pub name: ObjectName,
    /// Its address, `https://…`.
    pub url: String,
    /// Signs the requests.
    pub secret: WebhookSecret,
    /// How long an answer holds that allows a login.
    pub cache_seconds: u32,
    /// What its devices may do at most.
    pub policy: Policy,
}

/// A web service that gets the tenant's events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EventWebhook {
    /// Unique among the tenant's event webhooks.
    pub name: ObjectName,
    /// Its address, `https://…`.
    pub url: String,
    /// Signs the requests.
    pub secret: WebhookSecret,
    /// The types of events that it gets; all if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<String>,
    /// Sent with each request.
    #[serde(default, skip_serializing_if = "WebhookHeaders::is_empty")]
    pub headers: WebhookHeaders,
    /// How many events a request has.
    #[serde(default, skip_serializing_if = "WebhookFormat::is_batch")]
    pub format: WebhookFormat,
}

/// What an object is, without its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectType {
    /// [`TenantObject::Policy`]
    Policy,
    /// [`TenantObject::TokenIssuer`]
    TokenIssuer,
    /// [`TenantObject::CertificateAuthority`]
    CertificateAuthority,
    /// [`TenantObject::LoginWebhook`]
    LoginWebhook,
    /// [`TenantObject::EventWebhook`]
    EventWebhook,
    /// [`TenantObject::Ban`]
    Ban,
    /// [`TenantObject::CustomDomain`]
    CustomDomain,
}

impl TenantObject {
    /// Bytes of one object as JSON.
    pub const JSON_BYTES_MAX: usize = 16_384;
    /// Objects of each type that a tenant can have, however many it has of other types.
    pub const RESERVED_PER_TYPE: usize = 32;
    /// Further objects of one tenant, of all types together.
    pub const SHARED_MAX: usize = 224;
    /// Objects of one tenant. A node reads them all when a device of the tenant connects.
    pub const COUNT_MAX: usize = ObjectType::ALL.len() * Self::RESERVED_PER_TYPE + Self::SHARED_MAX;

    /// What it is.
    pub const fn object_type(&self) -> ObjectType {
        match self {
            Self::Policy(_) => ObjectType::Policy,
            Self::TokenIssuer(_) => ObjectType::TokenIssuer,
            Self::CertificateAuthority(_) => ObjectType::CertificateAuthority,
            Self::LoginWebhook(_) => ObjectType::LoginWebhook,
            Self::EventWebhook(_) => ObjectType::EventWebhook,
            Self::Ban(_) => ObjectType::Ban,
            Self::CustomDomain(_) => ObjectType::CustomDomain,
        }
    }

    /// Its name, unique among the tenant's objects of its type.
    pub const fn name(&self) -> &ObjectName {
        match self {
            Self::Policy(object) => &object.name,
            Self::TokenIssuer(object) => &object.name,
            Self::CertificateAuthority(object) => &object.name,
            Self::LoginWebhook(object) => &object.name,
            Self::EventWebhook(object) => &object.name,
            Self::Ban(object) => &object.name,
            Self::CustomDomain(object) => &object.name,
        }
    }

    /// What signs the requests to it, if it is a webhook.
    pub const fn webhook_secret_mut(&mut self) -> Option<&mut WebhookSecret> {
        match self {
            Self::Policy(_)
            | Self::TokenIssuer(_)
            | Self::CertificateAuthority(_)
            | Self::Ban(_)
            | Self::CustomDomain(_) => None,
            Self::LoginWebhook(object) => Some(&mut object.secret),
            Self::EventWebhook(object) => Some(&mut object.secret),
        }
    }

    /// Its precedence, if it has one.
    pub const fn precedence(&self) -> Option<Precedence> {
        match self {
            Self::TokenIssuer(object) => object.precedence,
            Self::CertificateAuthority(object) => object.precedence,
            Self::Policy(_)
            | Self::LoginWebhook(_)
            | Self::EventWebhook(_)
            | Self::Ban(_)
            | Self::CustomDomain(_) => None,
        }
    }

    /// Whether it is a custom domain.
    pub const fn is_custom_domain(&self) -> bool {
        matches!(self, Self::CustomDomain(_))
    }

    /// What its devices may do, if devices log in with it.
    pub const fn policy_of_devices(&self) -> Option<&Policy> {
        match self {
            Self::Policy(_) | Self::EventWebhook(_) | Self::Ban(_) | Self::CustomDomain(_) => None,
            Self::TokenIssuer(object) => Some(&object.policy),
            Self::CertificateAuthority(object) => Some(&object.policy),
            Self::LoginWebhook(object) => Some(&object.policy),
        }
    }
}

impl TokenIssuer {
    /// Variable claims of one issuer.
    pub const VARIABLE_CLAIMS_MAX: usize = 8;

    /// Whether a claim is among its variable claims.
    pub fn has_variable_claim(&self, name: &str) -> bool {
        self.variables().any(|(variable, _)| variable == name)
    }

    /// The `NAME` of each `{claim.NAME}` that it fills in, and the claim that has its value.
    pub fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        let entries = self.variable_claims.iter();
        entries.map(|entry| entry.split_once('=').unwrap_or((entry, entry)))
    }

    /// Whether it accepts the tokens that an identity provider makes for other applications, although nobody has said
    /// that it should. Only older versions stored such issuers.
    pub const fn lacks_audience(&self) -> bool {
        self.audience.is_none() && self.any_audience.is_none()
    }
}

impl ObjectType {
    /// Every type.
    pub const ALL: [Self; 7] = [
        Self::Policy,
        Self::TokenIssuer,
        Self::CertificateAuthority,
        Self::LoginWebhook,
        Self::EventWebhook,
        Self::Ban,
        Self::CustomDomain,
    ];

    /// Its name in the database and on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Policy => "policy",
            Self::TokenIssuer => "token_issuer",
            Self::CertificateAuthority => "certificate_authority",
            Self::LoginWebhook => "login_webhook",
            Self::EventWebhook => "event_webhook",
            Self::Ban => "ban",
            Self::CustomDomain => "custom_domain",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn golden(object: &TenantObject, json: &serde_json::Value) {
        assert_eq!(&serde_json::to_value(object).unwrap(), json);
        let read: TenantObject = serde_json::from_value(json.clone()).unwrap();
        assert_eq!(&read, object);
        assert_eq!(json["type"], object.object_type().as_str());
        assert_eq!(json["name"], object.name().as_str());
    }

    #[test]
    fn the_stored_and_pushed_forms_are_golden() {
        let name = || "main".parse().unwrap();
        let policy = Policy::AllowAll;
        golden(
            &TenantObject::Policy(SharedPolicy {
                name: name(),
                statements: Vec::new().try_into().unwrap(),
            }),
            &json!({"type": "policy", "name": "main", "statements": []}),
        );
        golden(
            &TenantObject::TokenIssuer(TokenIssuer {
                name: name(),
                issuer: "https://login.example.com".into(),
                audience: Some("acme".into()),
                any_audience: None,
                keys: TokenKeys::Url("https://login.example.com/keys".into()),
                algorithms: vec![TokenAlgorithm::ES256, TokenAlgorithm::EdDSA],
                username_claim: "sub".into(),
                client_id_claim: None,
                policy_claim: None,
                variable_claims: Vec::new(),
                audience_claim: None,
                tenant_claim: None,
                precedence: None,
                policy: policy.clone(),
            }),
            &json!({"type": "token_issuer", "name": "main", "issuer": "https://login.example.com",
                "audience": "acme", "keys": {"url": "https://login.example.com/keys"},
                "algorithms": ["ES256", "EdDSA"], "username_claim": "sub", "policy": "allow_all"}),
        );
        golden(
            &TenantObject::CertificateAuthority(CertificateAuthority {
                name: name(),
                certificate: "PEM".into(),
                subject: CertificateFingerprint::from_bytes([0xab; 32]),
                username_from: CertificateField::CommonName,
                precedence: None,
                key_id: None,
                policy: policy.clone(),
            }),
            &json!({"type": "certificate_authority", "name": "main", "certificate": "PEM", "subject": "ab".repeat(32),
                "username_from": "common_name", "policy": "allow_all"}),
        );
        let (url, secret) = (
            "https://example.com/",
            WebhookSecret::new("whsec_AA".into()),
        );
        golden(
            &TenantObject::LoginWebhook(LoginWebhook {
                name: name(),
                url: url.into(),
                secret: secret.clone(),
                cache_seconds: 60,
                policy,
            }),
            &json!({"type": "login_webhook", "name": "main", "url": url, "secret": "whsec_AA",
                "cache_seconds": 60, "policy": "allow_all"}),
        );
        golden(
            &TenantObject::EventWebhook(EventWebhook {
                name: name(),
                url: url.into(),
                secret,
                events: Vec::new(),
                headers: WebhookHeaders::default(),
                format: WebhookFormat::Batch,
            }),
            &json!({"type": "event_webhook", "name": "main", "url": url, "secret": "whsec_AA"}),
        );
    }

    #[test]
    fn a_custom_domain_is_golden() {
        let domain = CustomDomain {
            name: "main".parse().unwrap(),
            host: "mqtt.acme.example".parse().unwrap(),
        };
        golden(
            &TenantObject::CustomDomain(domain),
            &json!({"type": "custom_domain", "name": "main", "host": "mqtt.acme.example"}),
        );
    }

    #[test]
    fn the_options_of_an_event_webhook_are_golden_and_debug_shows_no_value() {
        for (option, value) in [
            ("headers", json!({"Authorization": "Bearer x"})),
            ("format", json!("single")),
        ] {
            let mut json =
                json!({"type": "event_webhook", "name": "main", "url": "u", "secret": "s"});
            golden(&TenantObject::deserialize(&json).unwrap(), &json);
            json[option] = value;
            let object = TenantObject::deserialize(&json).unwrap();
            golden(&object, &json);
            assert!(!format!("{object:?}").contains("Bearer"));
        }
    }
}
