//! What a tenant has besides its credentials: shared policies, token issuers, certificate authorities, webhooks, bans.
//!
//! Each has a name, which stands in its path. `PUT` creates or replaces it. What a request may say is `…Put`; the answer
//! has the same fields.
//!
//! Leaving something out never widens access. So a `PUT` of a login or a ban keeps each field that is absent or null, and only
//! an empty text or list removes one.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tessera_tenancy::object::{CertificateField, TokenAlgorithm};
use tessera_tenancy::{ObjectId, ObjectName};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named;
use crate::page::Applied;
use crate::policies::{PolicyRule, PolicyRules};
use crate::secret::Secret;

/// What each of them has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ObjectInfo {
    /// `obj_…`
    #[schema(value_type = String)]
    pub id: ObjectId,
    /// Its name, unique among the tenant's objects of its type.
    #[schema(value_type = String)]
    pub name: ObjectName,
    /// The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant sees
    /// neither its address, its keys, nor what its receiver responds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub managed_by: Option<String>,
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
    /// After a write: another organization has registered this authority or issuer earlier, and comes first at an address that
    /// names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME` as their user name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_server_name: bool,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

impl ObjectInfo {
    /// What an object has that is as it was when it was created. `revisions` are its own and the configuration's.
    pub const fn new(
        id: ObjectId,
        name: ObjectName,
        revisions: (u64, u64),
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            name,
            managed_by: None,
            revision: revisions.0,
            config_revision: revisions.1,
            created_at,
            updated_at: created_at,
            needs_server_name: false,
            applied: None,
        }
    }
}

/// The types of one kind of object. The answer has the fields of the request, but for those marked `request`, and
/// those marked `answer` besides.
macro_rules! object {
    (
        $(#[$($put_doc:tt)*])* $put:ident => $(#[$($doc:tt)*])* $name:ident {
            $($(#[$($field_doc:tt)*])* $field:ident: $type:ty,)*
        }
        $(request { $($(#[$($request_doc:tt)*])* $request_field:ident: $request_type:ty,)* })?
        $(answer { $($(#[$($answer_doc:tt)*])* $answer_field:ident: $answer_type:ty,)* })?
    ) => {
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        $(#[$($put_doc)*])*
        #[serde(deny_unknown_fields)]
        #[non_exhaustive]
        pub struct $put {
            $($(#[$($field_doc)*])* pub $field: $type,)*
            $($($(#[$($request_doc)*])* pub $request_field: $request_type,)*)?
        }

        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        $(#[$($doc)*])*
        #[non_exhaustive]
        pub struct $name {
            /// What each object has.
            #[serde(flatten)]
            pub info: ObjectInfo,
            $($(#[$($field_doc)*])* pub $field: $type,)*
            $($($(#[$($answer_doc)*])* pub $answer_field: $answer_type,)*)?
        }

        impl $name {
            /// What the server shows of an object.
            pub fn new(info: ObjectInfo, put: $put) -> Self {
                Self {
                    info,
                    $($field: put.$field,)*
                    $($($answer_field: Default::default(),)*)?
                }
            }
        }
    };
}

object! {
    /// `PUT /v1/tenants/{tenant}/policies/{policy}`
    #[schema(examples(json!({"statements": [
        {"effect": "allow", "actions": ["publish"], "topics": ["v1/{username}/up/#"]},
    ]})))]
    PolicyPut =>
    /// A policy that credentials share.
    SharedPolicy {
        /// At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
        /// connect.
        statements: Vec<PolicyRule>,
    }
}

object! {
    /// `PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}`
    ///
    /// A field that is absent or null keeps what it had. Its default is only for a new one.
    #[schema(examples(json!({"issuer": "https://login.example.com", "audience": "mqtt.example.com",
        "keys_url": "https://login.example.com/.well-known/jwks.json"})))]
    TokenIssuerPut =>
    /// Who issues tokens (JWT) for devices. The token is the MQTT password. It holds until 30 seconds after its `exp`.
    ///
    /// A claim is named as it stands in the token. A nested one has a path, such as `firebase.tenant`, or a JSON pointer. A list of
    /// one value counts as that value.
    TokenIssuer {
        /// What the claim `iss` must be. If this is empty, its tokens have none, and their devices must name their tenant.
        issuer: String,
        /// What the claim `aud` must be or contain. With `tessera:` and the tenant's slug in that claim, a token names its
        /// tenant, whoever else registers the same issuer. An empty text removes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        audience: Option<String>,
        /// In place of `audience`: whether a token may be made for any application. If not, its `aud` must be absent, or
        /// name the tenant. Default: false. An issuer that has a warning about its audience keeps its behaviour until one of
        /// the two is given.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        any_audience: Option<bool>,
        /// The claim that has the audience, such as `client_id`. Default: `aud`. An empty text removes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        audience_claim: Option<String>,
        /// The claim that must be the tenant's slug. With it, the issuer of a template may have any `audience`. An empty text
        /// removes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tenant_claim: Option<String>,
        /// The keys that sign tokens: a JSON Web Key Set (RFC 7517). A shared key that comes without `k` keeps the value
        /// that the issuer has under its `kid`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<named::JsonWebKeySet>)]
        keys: Option<Value>,
        /// Where that key set is, in place of `keys`: `https://…`. Nodes read it again from time to time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        keys_url: Option<String>,
        /// The algorithms that may be used. An empty list says the same as none. Default: RS256 and ES256.
        #[serde(default)]
        #[schema(value_type = Vec<named::TokenAlgorithm>)]
        algorithms: Vec<TokenAlgorithm>,
        /// The claim that is the device's user name. Default: `sub`.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        #[schema(value_type = named::TokenText)]
        username_claim: String,
        /// The claim that the client identifier must be equal to. An empty text removes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        client_id_claim: Option<String>,
        /// The claim with the statements of a policy. The device may do what both policies allow. An empty text removes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        policy_claim: Option<String>,
        /// What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy, a
        /// new one needs `policy`, `policy_name` or `everything`.
        #[serde(default)]
        policy: Option<PolicyRules>,
        /// The name of a shared policy, in place of `policy`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        policy_name: Option<String>,
    }
    request {
        /// In place of `policy`: its devices may do everything in their tenant.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        everything: bool,
        /// At most 8 claims that its policy can use as `{claim.NAME}`, each as `NAME` or `NAME=CLAIM`. Their values are strings or whole numbers. If the
        /// policy uses a claim that is added here or removed, connected devices have to connect again.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<Vec<named::VariableClaim>>)]
        variable_claims: Option<Vec<String>>,
    }
    answer {
        /// The claims that its policy can use as `{claim.NAME}`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schema(value_type = Vec<named::VariableClaim>)]
        variable_claims: Vec<String>,
        /// What is unsafe about it, and what to do. For people.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        warnings: Vec<String>,
    }
}

object! {
    /// `PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
    ///
    /// A field that is absent or null keeps what it had. Its default is only for a new one.
    #[schema(examples(json!({"certificate": "-----BEGIN CERTIFICATE-----\n…\n-----END CERTIFICATE-----",
        "verification": "-----BEGIN CERTIFICATE-----\n…\n-----END CERTIFICATE-----"})))]
    CertificateAuthorityPut =>
    /// Who issues certificates for devices.
    CertificateAuthority {
        /// Its own certificate, in PEM form.
        certificate: String,
        /// What in a device's certificate is its user name. Default: `common_name`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<named::CertificateField>)]
        username_from: Option<CertificateField>,
        /// What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy, a
        /// new one needs `policy`, `policy_name` or `everything`.
        #[serde(default)]
        policy: Option<PolicyRules>,
        /// The name of a shared policy, in place of `policy`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        policy_name: Option<String>,
    }
    request {
        /// In place of `policy`: its devices may do everything in their tenant.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        everything: bool,
        /// A certificate that the authority issued, whose common name is a verification code: it shows that the
        /// authority is yours. Needed whenever `certificate` is new.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        verification: Option<String>,
    }
}

object! {
    /// `PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
    ///
    /// A field that is absent or null keeps what it had. Its default is only for a new one.
    #[schema(examples(json!({"url": "https://example.com/login"})))]
    LoginWebhookPut =>
    /// A web service that decides who may connect.
    LoginWebhook {
        /// Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path and the
        /// query. Writing that form back keeps the address.
        url: String,
        /// How long an answer holds that allows a login: up to 86,400. Default: 60.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        cache_seconds: Option<u32>,
        /// What its devices may do at most. A response has null for everything in their tenant. Once the tenant has a policy, a
        /// new one needs `policy`, `policy_name` or `everything`.
        #[serde(default)]
        policy: Option<PolicyRules>,
        /// The name of a shared policy, in place of `policy`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        policy_name: Option<String>,
    }
    request {
        /// In place of `policy`: its devices may do everything in their tenant.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        everything: bool,
    }
    answer {
        /// Signs the requests: `whsec_…`. Shown only when it is new.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(nullable = false)]
        secret: Option<Secret>,
        /// After a rotation: until when requests are also signed with the former secret.
        #[serde(default, skip_serializing_if = "Option::is_none", with = "time::serde::rfc3339::option")]
        #[schema(nullable = false)]
        former_secret_expires_at: Option<OffsetDateTime>,
    }
}

object! {
    /// `PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
    #[schema(examples(json!({"url": "https://example.com/events"})))]
    EventWebhookPut =>
    /// A web service that gets the tenant's events.
    EventWebhook {
        /// Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path and the
        /// query. Writing that form back keeps the address.
        url: String,
        /// The types of events that it gets; all if there are none.
        #[serde(default)]
        #[schema(value_type = Vec<named::EventType>)]
        events: Vec<String>,
        /// How many events a request has; `batch` if it is absent.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        format: Option<WebhookFormat>,
    }
    request {
        /// Headers for each request, such as `Authorization`: at most 16, with 8,192 bytes together. Their values are never
        /// shown. `{}` removes all. If this is null or absent, the webhook keeps its headers; then `url` must keep its
        /// scheme, host and port. Headers of the connection, such as `Host`, cannot be set, nor can `Content-*`, `Proxy-*`,
        /// `Webhook-*` and `X-Forwarded-*`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        headers: Option<BTreeMap<String, Secret>>,
    }
    answer {
        /// The names of the headers that were given in `headers`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        header_names: Vec<String>,
        /// Whether the tenant's setting `event_log` is on. Without the log, events of clients and sessions can be lost.
        #[serde(default)]
        event_log: bool,
        /// Signs the requests: `whsec_…`. Shown only when it is new.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(nullable = false)]
        secret: Option<Secret>,
        /// After a rotation: until when requests are also signed with the former secret.
        #[serde(default, skip_serializing_if = "Option::is_none", with = "time::serde::rfc3339::option")]
        #[schema(nullable = false)]
        former_secret_expires_at: Option<OffsetDateTime>,
    }
}

/// The body of a request to an event webhook. `batch` is a list of events, as `application/cloudevents-batch+json`.
/// `single` is one event, as `application/json`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WebhookFormat {
    /// A list of events.
    Batch,
    /// One event.
    Single,
}

object! {
    /// `PUT /v1/tenants/{tenant}/bans/{ban}`. One of the three lists must have a value. A list that is absent or null keeps
    /// its values, and an empty one removes them.
    #[schema(examples(json!({"client_ids": ["sensor-7"], "reason": "publishes in a loop"})))]
    BanPut =>
    /// Keeps out the clients that match any one of its values, although their login is right.
    Ban {
        /// Why, for people; at most 256 characters. Devices are not told.
        #[serde(default)]
        reason: String,
        /// When it ends, to the second; never if it is null or absent. A ban that has ended stays until it is deleted.
        #[serde(default, with = "time::serde::rfc3339::option")]
        expires_at: Option<OffsetDateTime>,
    }
    request {
        /// Whole client identifiers; at most 50.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        client_ids: Option<Vec<String>>,
        /// Whole user names, without the tenant; at most 50.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<Vec<named::Username>>)]
        usernames: Option<Vec<String>>,
        /// IP addresses, or networks such as `192.0.2.0/24`; at most 50.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        addresses: Option<Vec<String>>,
    }
    answer {
        /// Whole client identifiers.
        #[serde(default)]
        client_ids: Vec<String>,
        /// Whole user names, without the tenant.
        #[serde(default)]
        #[schema(value_type = Vec<named::Username>)]
        usernames: Vec<String>,
        /// IP addresses, or networks such as `192.0.2.0/24`.
        #[serde(default)]
        addresses: Vec<String>,
    }
}

object! {
    /// `PUT /v1/tenants/{tenant}/domains/{domain}`
    #[schema(examples(json!({"host": "mqtt.acme.example"})))]
    CustomDomainPut =>
    /// A host name of the customer. Devices that connect to it need no tenant in their user names.
    CustomDomain {
        /// The host name. It is unique among all tenants, and cannot be changed.
        #[schema(value_type = named::HostName)]
        host: String,
    }
}

/// `POST /v1/tenants/{tenant}/certificate-authorities/verification-code`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct VerificationCode {
    /// The common name of the certificate that shows who the authority belongs to.
    pub code: String,
    /// Until when it is accepted.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}
