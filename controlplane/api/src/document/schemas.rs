//! Adds the rules of request bodies to the schemas of the API document, from the same constants and
//! registries that the checks read.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Map, Value, json};
use tessera_api_types::headers::PAGE_LIMIT_MAX;
use tessera_domain::api_key::{BACKEND_ROLE, organization_key_scopes};
use tessera_domain::billing::{INCLUDED_MAX, Money, PER_MAX};
use tessera_domain::cursor::CURSOR_LEN_MAX;
use tessera_domain::login::IMPORT_MAX;
use tessera_domain::object::{CACHE_SECONDS_MAX, EVENTS_MAX};
use tessera_domain::organization::{LIMIT_MAX, PLANS_MAX};
use tessera_domain::quota::ENDS_AFTER_SECONDS_MAX;
use tessera_domain::stored::TOPIC_LEN_MAX;
use tessera_domain::template::{ENTRIES_MAX, POLICIES_MAX};
use tessera_domain::text::{LABELS_MAX, REASON_LEN_MAX};
use tessera_domain::token::{LIFETIME_SECONDS_MAX, LIFETIME_SECONDS_MIN};
use tessera_domain::{Role, Scopes, TextRule, text_rules};
use tessera_login_methods::certificate::PEM_BYTES_MAX;
use tessera_tenancy::object::{Ban, CertificateField, EVENT_TYPES, TokenAlgorithm};
use tessera_tenancy::{
    CLIENT_ID_LEN_MAX, CredentialRecord, LIMITS, SETTINGS, SettingRow, Statements,
};

use crate::integrations::target::MQTT_VERSIONS;
use crate::routes::objects::name_schema;
use crate::routing::resource::named_schema;

/// The name of a page's schema begins with this; the name of its items follows.
const PAGE_OF: &str = "Page_";
/// The schema of an override.
const OVERRIDE: &str = "QuotaOverride";
/// What a certificate in PEM form contains.
const PEM: &str = "-----BEGIN CERTIFICATE-----";

const TOKEN_ALGORITHMS: [TokenAlgorithm; 12] = [
    TokenAlgorithm::HS256,
    TokenAlgorithm::HS384,
    TokenAlgorithm::HS512,
    TokenAlgorithm::RS256,
    TokenAlgorithm::RS384,
    TokenAlgorithm::RS512,
    TokenAlgorithm::PS256,
    TokenAlgorithm::PS384,
    TokenAlgorithm::PS512,
    TokenAlgorithm::ES256,
    TokenAlgorithm::ES384,
    TokenAlgorithm::EdDSA,
];
const CERTIFICATE_FIELDS: [CertificateField; 3] = [
    CertificateField::CommonName,
    CertificateField::DnsName,
    CertificateField::Uri,
];

pub(super) fn complete(schemas: &mut Map<String, Value>) {
    for rule in text_rules() {
        schemas.insert(rule.name.to_owned(), text(&rule));
    }
    for (name, schema) in [
        (
            "Labels",
            labels(&named_schema("LabelValue"), Some(LABELS_MAX)),
        ),
        (
            "LabelsPatch",
            labels(&or_null(&named_schema("LabelValue")), None),
        ),
        ("TenantSettings", settings()),
        ("TenantSettingsPatch", settings_patch()),
        ("SettingChoices", setting_choices()),
        ("QuotaOverrides", quotas(OVERRIDE, Clone::clone)),
        ("PlanQuotas", quotas("PlanQuota", Clone::clone)),
        ("PlanQuota", plan_quota()),
        ("Caps", caps(Clone::clone)),
        ("CapsChanges", caps(or_null)),
        ("JsonWebKeySet", key_set()),
        ("JsonWebKey", key()),
        ("QuotaOverridesPatch", quotas(OVERRIDE, or_null)),
        (
            "TokenAlgorithm",
            words("How a token is signed (RFC 7518, 3.1).", &TOKEN_ALGORITHMS),
        ),
        (
            "CertificateField",
            words(
                "A part of a certificate that can be a user name.",
                &CERTIFICATE_FIELDS,
            ),
        ),
    ] {
        schemas.insert(name.to_owned(), schema);
    }
    for row in &SETTINGS {
        let schema = json!({"type": "string", "description": row.doc, "enum": row.values});
        schemas.insert(row.type_name.to_owned(), schema);
    }
    add_bounds(schemas);
    add_bounds_of_removable_texts(schemas);
    add_bounds_of_bans(schemas);
    add_bounds_of_integrations(schemas);
    add_bounds_of_money(schemas);
    add_bounds_of_questions(schemas);
    add_bounds_of_templates(schemas);
    name_items_of_pages(schemas);
    owners_of_keys(schemas);
}

/// Generated clients drop what a schema does not allow, so this and [`key`] say that there may be more members.
fn key_set() -> Value {
    json!({"type": "object", "description": "A JSON Web Key Set (RFC 7517, 5).", "additionalProperties": true,
        "properties": {"keys": {"type": "array", "items": named_schema("JsonWebKey")}}})
}

fn key() -> Value {
    let members = [
        ("kty", "The kind of key: `RSA`, `EC`, `OKP` or `oct`."),
        ("kid", "The name by which a token selects it."),
        (
            "use",
            "What it is for. Keys with another use than `sig` are ignored.",
        ),
        ("alg", "The only algorithm that it is used with."),
        ("n", "`RSA`: the modulus."),
        ("e", "`RSA`: the exponent."),
        ("crv", "`EC` and `OKP`: the curve."),
        ("x", "`EC`: the x coordinate. `OKP`: the public key."),
        ("y", "`EC`: the y coordinate."),
        ("k", "`oct`: the shared key. Answers leave it out."),
    ];
    let text = |(name, description): (&str, &str)| {
        (
            name.to_owned(),
            json!({"type": "string", "description": description}),
        )
    };
    let properties: Map<String, Value> = members.into_iter().map(text).collect();
    json!({"type": "object", "description": "A JSON Web Key (RFC 7517, 4). Numbers and keys are in Base64 URL form.",
        "additionalProperties": true, "properties": properties})
}

fn add_bounds(schemas: &mut Map<String, Value>) {
    bound(
        schemas,
        "Policy",
        "statements",
        &json!({"maxItems": Statements::COUNT_MAX}),
    );
    bound(
        schemas,
        "PolicyStatement",
        "actions",
        &json!({"minItems": 1}),
    );
    let topics = json!({"maxItems": Statements::TOPICS_MAX});
    bound(schemas, "PolicyStatement", "topics", &topics);
    let statements = json!({"maxItems": Statements::COUNT_MAX});
    bound(schemas, "PolicyPut", "statements", &statements);
    bound(schemas, "NewToken", "statements", &statements);
    let lifetime = json!({"minimum": LIFETIME_SECONDS_MIN, "maximum": LIFETIME_SECONDS_MAX});
    bound(schemas, "NewToken", "expires_in_seconds", &lifetime);
    let imported = json!({"minItems": 1, "maxItems": IMPORT_MAX});
    bound(schemas, "CredentialImport", "credentials", &imported);
    let certificates = json!({"maxItems": CredentialRecord::CERTIFICATES_MAX,
        "items": {"type": "string", "maxLength": PEM_BYTES_MAX}});
    for request in ["CredentialCreate", "CredentialPatch", "ImportedCredential"] {
        bound(schemas, request, "certificates", &certificates);
    }
    bound(schemas, OVERRIDE, "limit", &json!({"minimum": 1}));
    let seconds = json!({"minimum": 1, "maximum": ENDS_AFTER_SECONDS_MAX});
    bound(schemas, OVERRIDE, "ends_after_seconds", &seconds);
    // Only requests are held to the list: answers may have types of earlier and later versions.
    let events = json!({"maxItems": EVENTS_MAX, "items": {"type": "string", "enum": EVENT_TYPES}});
    bound(schemas, "EventWebhookPut", "events", &events);
    bound(schemas, "EventResend", "after", &event_cursor_schema());
    schemas["EventResend"]["maxProperties"] = 1.into();
    let claims = json!({"maxItems": tessera_tenancy::object::TokenIssuer::VARIABLE_CLAIMS_MAX});
    bound(schemas, "TokenIssuerPut", "variable_claims", &claims);
    let cache_seconds = json!({"maximum": CACHE_SECONDS_MAX});
    bound(schemas, "LoginWebhookPut", "cache_seconds", &cache_seconds);
    for request in ["OrganizationLimitsPut", "OrganizationLimitsPatch"] {
        for limit in ["tenants", "members"] {
            bound(schemas, request, limit, &json!({"maximum": LIMIT_MAX}));
        }
        bound(schemas, request, "plans", &json!({"maxItems": PLANS_MAX}));
    }
    let pem = json!({"maxLength": PEM_BYTES_MAX, "pattern": PEM});
    for certificate in ["certificate", "verification"] {
        bound(schemas, "CertificateAuthorityPut", certificate, &pem);
    }
}

/// These follow a rule for texts, but may also be empty, which removes them.
fn add_bounds_of_removable_texts(schemas: &mut Map<String, Value>) {
    for (schema, member, rule) in [
        ("TokenIssuerPut", "issuer", "TokenText"),
        ("TokenIssuerPut", "audience", "TokenText"),
        ("TokenIssuerPut", "audience_claim", "TokenText"),
        ("TokenIssuerPut", "tenant_claim", "TokenText"),
        ("TokenIssuerPut", "client_id_claim", "TokenText"),
        ("TokenIssuerPut", "policy_claim", "TokenText"),
        ("IdentityProviderPut", "organization", "OrganizationName"),
    ] {
        let rule = &schemas[rule];
        let pattern = format!("^$|{}", rule["pattern"].as_str().unwrap_or_default());
        let bounds = json!({"maxLength": rule["maxLength"], "pattern": pattern});
        bound(schemas, schema, member, &bounds);
    }
}

fn add_bounds_of_bans(schemas: &mut Map<String, Value>) {
    for list in ["client_ids", "usernames", "addresses"] {
        bound(
            schemas,
            "BanPut",
            list,
            &json!({"maxItems": Ban::VALUES_MAX}),
        );
    }
    let client_id = json!({"type": "string", "minLength": 1, "maxLength": CLIENT_ID_LEN_MAX});
    bound(
        schemas,
        "BanPut",
        "client_ids",
        &json!({"items": client_id}),
    );
    bound(
        schemas,
        "BanPut",
        "reason",
        &json!({"maxLength": REASON_LEN_MAX}),
    );
}

fn add_bounds_of_integrations(schemas: &mut Map<String, Value>) {
    bound(
        schemas,
        "MqttTarget",
        "version",
        &json!({"type": "string", "enum": MQTT_VERSIONS}),
    );
    // Their types also read responses, and so ignore unknown members. A request must not have any.
    for schema in [
        "IntegrationTarget",
        "HttpTarget",
        "PostgresqlTarget",
        "KafkaTarget",
        "MqttTarget",
    ] {
        schemas[schema]["additionalProperties"] = false.into();
    }
}

fn add_bounds_of_questions(schemas: &mut Map<String, Value>) {
    for (member, pattern, len_max) in [
        ("topic", r"^[^+#\u0000]+$", TOPIC_LEN_MAX),
        ("client_id", r"^[^\u0000]+$", CLIENT_ID_LEN_MAX),
        ("publisher_client_id", r"^[^\u0000]+$", CLIENT_ID_LEN_MAX),
    ] {
        let text = json!({"minLength": 1, "maxLength": len_max, "pattern": pattern});
        bound(schemas, "DeliveryQuestion", member, &text);
    }
}

fn add_bounds_of_money(schemas: &mut Map<String, Value>) {
    for (schema, member, least, most) in [
        ("Prices", "base", 0, Money::INPUT_MAX),
        ("Price", "price", 0, Money::INPUT_MAX),
        ("Price", "included", 0, INCLUDED_MAX),
        ("Price", "per", 1, PER_MAX),
        ("CreditCreate", "amount", 1, Money::INPUT_MAX),
        ("CreditLimitPut", "amount", 0, Money::INPUT_MAX),
        ("SpendLimitPut", "amount", 0, Money::INPUT_MAX),
    ] {
        bound(
            schemas,
            schema,
            member,
            &json!({"minimum": least, "maximum": most}),
        );
    }
    // Their types also read responses, and so ignore unknown members. In a request, a misspelt price would make usage free.
    for schema in ["Prices", "Price"] {
        schemas[schema]["additionalProperties"] = false.into();
    }
}

/// The schemas of answers with an `ETag`: those that have a revision of their own beside that of
/// the configuration.
pub(super) fn versioned(schemas: &Value) -> BTreeSet<String> {
    let has_revisions = |schema: &Value| {
        let has = |member| schema["properties"][member].is_object();
        has("revision") && has("config_revision")
    };
    let is_versioned = |schema: &Value| {
        let mut bases = schema["allOf"].as_array().into_iter().flatten();
        let base = |part: &Value| schemas.get(part["$ref"].as_str()?.rsplit('/').next()?);
        has_revisions(schema) || bases.any(|part| base(part).is_some_and(has_revisions))
    };
    let schemas = schemas.as_object().into_iter().flatten();
    let versioned = schemas.filter(|(_, schema)| is_versioned(schema));
    versioned.map(|(name, _)| name.clone()).collect()
}

/// It leaves room for the longer cursors of later versions.
pub(super) fn event_cursor_schema() -> Value {
    json!({"type": "string", "pattern": "^[0-9a-z]+$", "maxLength": CURSOR_LEN_MAX})
}

fn words<T: Serialize>(description: &str, words: &[T]) -> Value {
    json!({"type": "string", "description": description, "enum": words})
}

fn or_null(schema: &Value) -> Value {
    json!({"oneOf": [{"type": "null"}, schema]})
}

fn text(rule: &TextRule) -> Value {
    let mut schema = json!({
        "type": "string",
        "description": rule.description,
        "examples": [rule.example],
        "minLength": rule.len_min,
        "pattern": rule.pattern,
    });
    if let Some(max) = rule.len_max {
        schema["maxLength"] = max.into();
    }
    if let Some(except) = &rule.except {
        schema["not"] = json!({"pattern": except});
    }
    schema
}

fn labels(value: &Value, count_max: Option<usize>) -> Value {
    let mut schema = json!({
        "type": "object",
        "description": "The caller's own marks, by name.",
        "propertyNames": named_schema("LabelName"),
        "additionalProperties": value,
    });
    if let Some(max) = count_max {
        schema["maxProperties"] = max.into();
    }
    schema
}

/// The value of every setting, each of a type that has a name.
fn settings() -> Value {
    let setting = |row: &SettingRow| {
        let mut schema = named_schema(row.type_name);
        schema["description"] = row.doc.into();
        schema["default"] = row.default.into();
        (row.name.to_owned(), schema)
    };
    json!({
        "type": "object",
        "description": "How a tenant behaves, as its owner wants it.",
        "properties": SETTINGS.iter().map(setting).collect::<Map<_, _>>(),
    })
}

/// One of its words for each setting, or null for its default.
fn settings_patch() -> Value {
    let setting = |row: &SettingRow| {
        let mut words: Vec<Value> = row.values.iter().copied().map(Value::from).collect();
        words.push(Value::Null);
        (row.name.to_owned(), json!({"enum": words}))
    };
    json!({
        "type": "object",
        "description": "Settings to change, by name. One that is null goes back to its default.",
        "propertyNames": {"enum": SETTINGS.each_ref().map(|row| row.name)},
        "properties": SETTINGS.iter().map(setting).collect::<Map<_, _>>(),
    })
}

/// One of its words for each setting.
fn setting_choices() -> Value {
    let setting = |row: &SettingRow| (row.name.to_owned(), json!({"enum": row.values}));
    json!({
        "type": "object",
        "description": "Values for some settings, by name.",
        "propertyNames": {"enum": SETTINGS.each_ref().map(|row| row.name)},
        "properties": SETTINGS.iter().map(setting).collect::<Map<_, _>>(),
    })
}

fn add_bounds_of_templates(schemas: &mut Map<String, Value>) {
    for (entries, max) in [
        ("policies", POLICIES_MAX),
        ("token_issuers", ENTRIES_MAX),
        ("event_webhooks", ENTRIES_MAX),
        ("integrations", ENTRIES_MAX),
    ] {
        let bounds = json!({"maxProperties": max, "propertyNames": name_schema()});
        bound(schemas, "TemplatePut", entries, &bounds);
    }
}

fn plan_quota() -> Value {
    json!({
        "type": "object",
        "description": "What a plan grants of one quota; null is unlimited.",
        "required": ["limit"],
        "properties": {"limit": {"type": ["integer", "null"], "format": "int64", "minimum": 1}},
        "additionalProperties": false,
    })
}

/// A value of the named schema for each quota, with the maximum of its own.
fn quotas(schema: &str, value: fn(&Value) -> Value) -> Value {
    let quota = LIMITS.iter().map(|row| {
        let mut to = named_schema(schema);
        to["properties"] = json!({"limit": {"maximum": row.value_max}});
        if schema != OVERRIDE {
            to["description"] = row.doc.into();
        }
        if schema == OVERRIDE && !row.kind.is_measured() {
            to["properties"]["observe"] = json!({"enum": [false]});
        }
        (row.name.to_owned(), value(&to))
    });
    by_quota_name(&quota.collect())
}

fn caps(value: fn(&Value) -> Value) -> Value {
    let caps = LIMITS.iter().map(|row| {
        let cap =
            json!({"type": "integer", "format": "int64", "minimum": 1, "maximum": row.value_max});
        (row.name.to_owned(), value(&cap))
    });
    by_quota_name(&caps.collect())
}

fn by_quota_name(members: &Map<String, Value>) -> Value {
    json!({
        "type": "object",
        "description": "By name of the quota.",
        "propertyNames": {"enum": LIMITS.iter().map(|row| row.name).collect::<Vec<_>>()},
        "properties": members,
    })
}

/// Adds bounds to a member of a schema.
fn bound(schemas: &mut Map<String, Value>, schema: &str, member: &str, bounds: &Value) {
    let member = schemas
        .get_mut(schema)
        .and_then(|schema| schema["properties"][member].as_object_mut());
    if let (Some(member), Some(bounds)) = (member, bounds.as_object()) {
        member.extend(bounds.clone());
    }
}

/// Keys of tenants, of organizations and of the platform are created alike, but for their roles and scopes.
fn owners_of_keys(schemas: &mut Map<String, Value>) {
    let of_tenants = [Role::TenantAdmin, Role::TenantViewer];
    let of_platform = [Role::PlatformAdmin, Role::PlatformViewer];
    let common = schemas["ApiKeyCreate"].clone();
    let kinds: [(&str, [Role; 2], Scopes); 3] = [
        ("ApiKeyCreate", of_tenants, Role::TenantAdmin.scopes()),
        (
            "OrganizationKeyCreate",
            of_tenants,
            organization_key_scopes(Role::TenantAdmin),
        ),
        (
            "PlatformKeyCreate",
            of_platform,
            Role::PlatformAdmin.scopes(),
        ),
    ];
    for (name, roles, scopes) in kinds {
        let roles = roles.map(Role::as_str);
        schemas.insert(name.to_owned(), common.clone());
        schemas[name]["examples"][0]["role"] = roles[0].into();
        bound(schemas, name, "role", &json!({"enum": roles}));
        let scopes = json!({"minItems": 1, "items": {"type": "string", "enum": scopes.names()}});
        bound(schemas, name, "scopes", &scopes);
    }
    for (schema, inner) in [
        ("Role", "/enum"),
        ("OrganizationKeyCreate", "/properties/role/enum"),
    ] {
        if let Some(Value::Array(roles)) = schemas[schema].pointer_mut(inner) {
            roles.push(BACKEND_ROLE.into());
        }
    }
}

/// The items of a page are written out where it is generic: refer to them by name.
fn name_items_of_pages(schemas: &mut Map<String, Value>) {
    for (name, schema) in schemas {
        if let Some(item) = name.strip_prefix(PAGE_OF) {
            let data = &mut schema["properties"]["data"];
            data["items"] = named_schema(item);
            data["maxItems"] = PAGE_LIMIT_MAX.into();
        }
    }
}
