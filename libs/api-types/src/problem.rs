//! Refusals: `application/problem+json` (RFC 9457) with a stable code.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
#[cfg(feature = "openapi")]
use utoipa::openapi::{ObjectBuilder, RefOr, Schema, Type};

/// Why a request was refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(examples(json!({
    "type": "/errors/validation_failed", "title": "Validation failed", "status": 422,
    "detail": "slug: is required", "instance": "/v1/tenants", "code": "validation_failed",
    "request_id": "req_0f8c2a",
    "errors": [{"pointer": "/slug", "code": "missing", "detail": "is required"}],
})))]
pub struct Problem {
    /// A page about the code, relative to the API's address.
    #[serde(rename = "type")]
    pub kind: String,
    /// The code in words.
    pub title: String,
    /// The HTTP status again.
    pub status: u16,
    /// What is wrong with this request, and what would be right.
    pub detail: String,
    /// The path that was asked for.
    pub instance: String,
    /// A fixed code for programs.
    pub code: ErrorCode,
    /// The id of the request. Name it when you ask for help.
    pub request_id: String,
    /// Each wrong field of the body; empty for other refusals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
    /// With `stale_revision` and `already_exists`: the `ETag` that is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current_etag: Option<String>,
    /// With `forbidden`: the scope that the caller lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_scope: Option<String>,
}

/// One wrong field of a body.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FieldError {
    /// Where it stands (RFC 6901). The empty text is the whole body.
    pub pointer: String,
    /// A fixed code.
    pub code: String,
    /// What is wrong with it.
    pub detail: String,
}

macro_rules! error_codes {
    ($($(#[$doc:meta])* $name:ident = $code:literal, $status:literal, $title:literal, $advice:literal;)*) => {
        /// The fixed code of a refusal. More codes may come in v1.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
        pub enum ErrorCode {
            $($(#[$doc])* #[doc = $advice] #[serde(rename = $code)] $name,)*
            /// A code that this version of the library does not know. The server never sends it.
            #[serde(other, rename = "unknown")]
            Unknown,
        }

        impl ErrorCode {
            /// Every code that the server sends.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The word as it stands in JSON.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$name => $code,)* Self::Unknown => "unknown" }
            }

            /// The HTTP status it comes with.
            pub const fn status(self) -> u16 {
                match self { $(Self::$name => $status,)* Self::Unknown => 500 }
            }

            /// The code in words.
            pub const fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)* Self::Unknown => "Unknown" }
            }

            /// What to do about it: one or two sentences.
            pub const fn advice(self) -> &'static str {
                match self { $(Self::$name => $advice,)* Self::Unknown => "Update the library." }
            }
        }
    };
}

error_codes! {
    MalformedRequest = "malformed_request", 400, "Malformed request",
        "A header or the path is malformed. See `detail`.";
    MalformedJson = "malformed_json", 400, "Malformed JSON",
        "The body must be valid JSON in UTF-8, without duplicate keys.";
    InvalidParameter = "invalid_parameter", 400, "Invalid parameter",
        "A query parameter is unknown, repeated or out of its range.";
    InvalidCursor = "invalid_cursor", 400, "Invalid cursor",
        "The cursor is invalid, has expired or belongs to another list. Start again without a cursor.";
    Unauthenticated = "unauthenticated", 401, "Unauthenticated",
        "Send `Authorization: Bearer tsk_…` with a key that exists and has not expired, or sign in.";
    SecondFactorNeeded = "second_factor_needed", 401, "Second factor needed",
        "Send `second_factor_code`: the 6 digits from the authenticator app, or a recovery code.";
    Forbidden = "forbidden", 403, "Forbidden",
        "The caller lacks the scope in `missing_scope`, or tried to grant permissions that it does not have.";
    CrossOrigin = "cross_origin", 403, "Cross origin",
        "Send the header `Origin` with the public URL of the installation; the detail names it.";
    SignInRequirementUnmet = "sign_in_requirement_unmet", 403, "Sign-in requirement unmet",
        "This needs a sign-in through an identity provider, or with a second factor; the detail says which.";
    SignUpClosed = "sign_up_closed", 403, "Sign-up closed",
        "The operator has not opened sign-up, or not to this domain. Ask for an invitation.";
    QuotaExceeded = "quota_exceeded", 403, "Quota exceeded",
        "The limit is reached. Delete some, or ask for a higher limit.";
    Suspended = "suspended", 403, "Suspended",
        "The operator has suspended the organization or the tenant. Ask the operator to resume it.";
    NotFound = "not_found", 404, "Not found",
        "The resource does not exist, or you do not have access to it.";
    MethodNotAllowed = "method_not_allowed", 405, "Method not allowed",
        "The path exists, but not with this method; see the `Allow` header.";
    RequestTimeout = "request_timeout", 408, "Request timeout",
        "The complete request did not arrive in time.";
    SlugTaken = "slug_taken", 409, "Slug taken",
        "Slugs are unique in the installation: choose another.";
    UsernameTaken = "username_taken", 409, "Username taken",
        "Usernames are unique in their tenant: choose another, or rotate the existing credential.";
    CertificateTaken = "certificate_taken", 409, "Certificate taken",
        "A client certificate belongs to one credential of a tenant: remove it from the other first.";
    DomainTaken = "domain_taken", 409, "Domain taken",
        "This host name is already in use. Delete the other custom domain first.";
    PolicyInUse = "policy_in_use", 409, "Policy in use",
        "Give the credentials that use it another policy first.";
    DeletionProtected = "deletion_protected", 409, "Deletion protected",
        "To delete this tenant, set its `deletion_protection` to false first.";
    NotDrained = "not_drained", 409, "Not drained",
        "The tenant has undelivered messages. Let them be delivered, or export them and delete it without `if_drained`.";
    OrganizationNotEmpty = "organization_not_empty", 409, "Organization not empty",
        "Delete the organization's tenants first, or have them moved to another one.";
    LastPlatformKey = "last_platform_key", 409, "Last platform key",
        "Nobody could administer the platform without it: create another key with the role \
         `platform-admin` first, without scopes and expiry.";
    LastOwner = "last_owner", 409, "Last owner",
        "An organization needs at least one owner. Give another member the role `owner` first, or delete the \
         organization.";
    EmailTaken = "email_taken", 409, "Email address taken",
        "An account or a member already uses this email address. See `detail`.";
    IdentityTaken = "identity_taken", 409, "Identity taken",
        "An account at an identity provider belongs to one user, and a user has one there. Remove the other one first.";
    ApprovalPending = "approval_pending", 409, "Approval pending",
        "The user has not approved this sign-in in the browser yet. Repeat the request after `interval_seconds`.";
    SecondFactorEnabled = "second_factor_enabled", 409, "Second factor enabled",
        "An account has one second factor. Disable it before you set up another.";
    MailNeeded = "mail_needed", 409, "Mail needed",
        "This requires a confirmation email. The operator must start the control plane with `--smtp-url`.";
    MailOrProviderNeeded = "mail_or_provider_needed", 409, "Mail or provider needed",
        "Email addresses cannot be verified. Start the control plane with `--smtp-url`, or add an identity provider.";
    ProviderNeeded = "provider_needed", 409, "Identity provider needed",
        "Ask the operator to bind an identity provider to the organization first.";
    PublicUrlNeeded = "public_url_needed", 409, "Public URL needed",
        "Links require a public URL. The operator must start the control plane with `--public-url`.";
    IdempotencyInProgress = "idempotency_in_progress", 409, "Still running",
        "The first request with this `Idempotency-Key` is still running. Retry in a second.";
    HistoryLost = "history_lost", 409, "History lost",
        "A node has applied revisions that this database does not have: it was set back. Begin a new \
         timeline, knowing what is lost.";
    CurrencyMismatch = "currency_mismatch", 409, "Currency mismatch",
        "An installation has one currency, that of its first prices; the detail names it.";
    CreditFinal = "credit_final", 409, "Credit final",
        "A credit can be withdrawn only in the month in which it was granted.";
    ClientOffline = "client_offline", 409, "Client offline",
        "Try again when the device is connected.";
    TooManyClients = "too_many_clients", 409, "Too many clients",
        "List the clients without `sort` and `q`. The filters `prefix`, `username` and `online` work at any size.";
    SubscriptionRefused = "subscription_refused", 409, "Subscription refused",
        "Change the topic filter or the policy of the credential; the detail says which rule it breaks.";
    ClusterRefuses = "cluster_refuses", 409, "Cluster refuses",
        "The cluster cannot perform this operation in its current state. See `detail`.";
    RestoreInProgress = "restore_in_progress", 409, "Restore in progress",
        "The tenant is being restored from a backup. If `tessera restore` was interrupted, run it again.";
    NoReceivers = "no_receivers", 409, "No receivers",
        "The request topic has no subscribers. Try again when the device has subscribed.";
    UpgradeNeeded = "upgrade_needed", 409, "Upgrade needed",
        "This feature is not available until the operator has upgraded all nodes.";
    IntegrationConflict = "integration_conflict", 409, "Integration conflict",
        "The integration does not allow this in its current state. `detail` says what to do.";
    ManagedByTemplate = "managed_by_template", 409, "Managed by a template",
        "This is a copy from the tenant's template. The organization changes it there.";
    TemplateConflict = "template_conflict", 409, "Template conflict",
        "The template or one of its tenants does not allow this in its current state. `detail` says what to do.";
    EventLogOff = "event_log_off", 409, "Event log off",
        "Set the tenant's setting `event_log` to `on`. The log has the events from then on.";
    EventsGone = "events_gone", 410, "Events gone",
        "Some of these events have expired. Start from the oldest available event.";
    LinkExpired = "link_expired", 410, "Link expired",
        "The link has expired, was revoked or was already used. Request a new one.";
    StaleRevision = "stale_revision", 412, "Stale revision",
        "The resource has changed since you read it. Read it again and retry with its current `ETag`.";
    AlreadyExists = "already_exists", 412, "Already exists",
        "With `If-None-Match: *`, a PUT only creates. Choose another name, or leave the header out.";
    BodyTooLarge = "body_too_large", 413, "Body too large",
        "The request body exceeds the maximum size.";
    UnsupportedMediaType = "unsupported_media_type", 415, "Unsupported media type",
        "Send `Content-Type: application/json` in UTF-8, uncompressed.";
    ValidationFailed = "validation_failed", 422, "Validation failed",
        "`errors` lists each invalid field with its JSON pointer.";
    IdempotencyKeyReused = "idempotency_key_reused", 422, "Idempotency key reused",
        "This `Idempotency-Key` was already used for a different request. Use a new key.";
    PreconditionRequired = "precondition_required", 428, "Precondition required",
        "Send `If-Match` with the `ETag` that you read, to avoid overwriting other changes.";
    RateLimited = "rate_limited", 429, "Rate limited",
        "The tenant has exceeded `api_requests_per_second`, or another rate limit named in `detail`. Retry after \
         `Retry-After`.";
    LimitReached = "limit_reached", 429, "Limit reached",
        "The tenant has reached the limit named in `detail`. If a queue was full, other subscribers may have received the message.";
    Internal = "internal", 500, "Internal error",
        "Something went wrong on our side. Try again, and contact support with the `request_id` if the error persists.";
    StoreUnavailable = "store_unavailable", 503, "Store unavailable",
        "The database is unavailable. Devices are not affected. A write may still have been applied: after \
         `Retry-After`, check its result, or retry if that is safe.";
    NodesUnavailable = "nodes_unavailable", 503, "Nodes unavailable",
        "The broker did not respond in time. A write may still have been applied: after `Retry-After`, check its \
         result, or retry if that is safe.";
    ListNotReady = "list_not_ready", 503, "List not ready",
        "A large list takes a few seconds to prepare. Retry after `Retry-After`.";
    NoWorker = "no_worker", 503, "No worker",
        "No integration worker is available. Try again later. The operator starts one with `tessera integrate`.";
    Overloaded = "overloaded", 503, "Overloaded",
        "Too many concurrent requests. Nothing was changed. Retry after `Retry-After`.";
    OutcomeUnknown = "outcome_unknown", 504, "Outcome unknown",
        "The message may have been published. With QoS 2, repeat the request with the same `Idempotency-Key`.";
    NoResponse = "no_response", 504, "No response",
        "The request was published, and no response came in time.";
}

// A text and not an enumeration: generated clients refuse values that they do not know, and more
// may come.
#[cfg(feature = "openapi")]
impl utoipa::PartialSchema for ErrorCode {
    fn schema() -> RefOr<Schema> {
        let known: Vec<_> = Self::ALL
            .iter()
            .map(|code| format!("`{}`", code.as_str()))
            .collect();
        let description = format!(
            "The fixed code of a refusal. More codes may come in v1. Known: {}.",
            known.join(", ")
        );
        let text = ObjectBuilder::new()
            .schema_type(Type::String)
            .description(Some(description));
        RefOr::T(text.into())
    }
}

#[cfg(feature = "openapi")]
impl ToSchema for ErrorCode {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_of_a_newer_server_is_tolerated() {
        let code: ErrorCode = serde_json::from_str(r#""from_the_future""#).unwrap();
        assert_eq!(code, ErrorCode::Unknown);
    }

    #[test]
    fn codes_read_back_and_fit_their_status() {
        for code in ErrorCode::ALL {
            let text = serde_json::to_string(code).unwrap();
            assert_eq!(text, format!("\"{}\"", code.as_str()));
            assert_eq!(&serde_json::from_str::<ErrorCode>(&text).unwrap(), code);
            assert!((400..600).contains(&code.status()), "{text}");
        }
    }
}
