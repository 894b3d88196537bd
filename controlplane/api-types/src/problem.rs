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
    /// Each wrong member of the body; empty for other refusals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
    /// With `stale_revision` and `already_exists`: the `ETag` that is current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current_etag: Option<String>,
    /// With `forbidden`: the scope that the caller lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_scope: Option<String>,
}

/// One wrong member of a body.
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
        "A header or the path is not well formed; the detail names it.";
    MalformedJson = "malformed_json", 400, "Malformed JSON",
        "The body is not one JSON text in UTF-8 without repeated keys.";
    InvalidParameter = "invalid_parameter", 400, "Invalid parameter",
        "A query parameter is unknown, repeated or out of its range.";
    InvalidCursor = "invalid_cursor", 400, "Invalid cursor",
        "Start the list again without a cursor: this one is altered, too old, or of another list.";
    Unauthenticated = "unauthenticated", 401, "Unauthenticated",
        "Send `Authorization: Bearer tsk_…` with a key that exists and has not expired, or sign in.";
    SecondFactorNeeded = "second_factor_needed", 401, "Second factor needed",
        "Send `second_factor_code`: the 6 digits from the authenticator app, or a recovery code.";
    Forbidden = "forbidden", 403, "Forbidden",
        "The caller lacks the scope that `missing_scope` names, or would give more than it has.";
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
        "Nothing that the caller may see has that name.";
    MethodNotAllowed = "method_not_allowed", 405, "Method not allowed",
        "The path exists, but not with this method; see the `Allow` header.";
    RequestTimeout = "request_timeout", 408, "Request timeout",
        "The request did not arrive whole in time.";
    SlugTaken = "slug_taken", 409, "Slug taken",
        "Slugs are unique in the installation: choose another.";
    UsernameTaken = "username_taken", 409, "User name taken",
        "User names are unique in their tenant: choose another, or rotate the existing credential.";
    CertificateTaken = "certificate_taken", 409, "Certificate taken",
        "A client certificate belongs to one credential of a tenant: remove it from the other first.";
    DomainTaken = "domain_taken", 409, "Domain taken",
        "A host name leads to one tenant: delete the other custom domain first.";
    PolicyInUse = "policy_in_use", 409, "Policy in use",
        "Give the credentials that use it another policy first.";
    DeletionProtected = "deletion_protected", 409, "Deletion protected",
        "If this tenant is really to be deleted, set its `deletion_protection` to false first.";
    OrganizationNotEmpty = "organization_not_empty", 409, "Organization not empty",
        "Delete the organization's tenants first, or have them moved to another one.";
    LastPlatformKey = "last_platform_key", 409, "Last platform key",
        "Nobody could administer the platform without it: create another key with the role \
         `platform-admin` first, without scopes and expiry.";
    LastOwner = "last_owner", 409, "Last owner",
        "An organization keeps one owner: give another member the role `owner` first, or delete the organization.";
    EmailTaken = "email_taken", 409, "Mail address taken",
        "An account or a member has this mail address already; the detail says what to do.";
    IdentityTaken = "identity_taken", 409, "Identity taken",
        "An account at an identity provider belongs to one user, and a user has one there. Remove the other one first.";
    ApprovalPending = "approval_pending", 409, "Approval pending",
        "The user has not approved this sign-in in the browser yet. Repeat the request after `interval_seconds`.";
    SecondFactorEnabled = "second_factor_enabled", 409, "Second factor enabled",
        "An account has one second factor. Disable it before you set up another.";
    MailNeeded = "mail_needed", 409, "Mail needed",
        "Only a mail can confirm this. The operator has to start the control plane with `--smtp-url`.";
    MailOrProviderNeeded = "mail_or_provider_needed", 409, "Mail or provider needed",
        "Nobody could prove a mail address. Start the control plane with `--smtp-url`, or add an identity provider.";
    ProviderNeeded = "provider_needed", 409, "Identity provider needed",
        "Ask the operator to bind an identity provider to the organization first.";
    PublicUrlNeeded = "public_url_needed", 409, "Public URL needed",
        "Nobody could use the link. The operator has to start the control plane with `--public-url`.";
    IdempotencyInProgress = "idempotency_in_progress", 409, "Still running",
        "The first request with this `Idempotency-Key` is still running: repeat it in a second.";
    HistoryLost = "history_lost", 409, "History lost",
        "A node has applied revisions that this database does not have: it was set back. Begin a new \
         timeline, knowing what is lost.";
    CurrencyMismatch = "currency_mismatch", 409, "Currency mismatch",
        "An installation has one currency, that of its first prices; the detail names it.";
    CreditFinal = "credit_final", 409, "Credit final",
        "A credit can be withdrawn only in the month in which it was granted.";
    ClientOffline = "client_offline", 409, "Client offline",
        "Repeat it when the device is connected.";
    SubscriptionRefused = "subscription_refused", 409, "Subscription refused",
        "Change the topic filter or the policy of the credential; the detail says which rule it breaks.";
    ClusterRefuses = "cluster_refuses", 409, "Cluster refuses",
        "The cluster cannot carry out this order as it is now; the detail says why.";
    RestoreInProgress = "restore_in_progress", 409, "Restore in progress",
        "The tenant is being restored from a backup. If `tessera restore` was interrupted, run it again.";
    NoReceivers = "no_receivers", 409, "No receivers",
        "Nobody subscribes to the topic of the request. Repeat it when the device has subscribed.";
    UpgradeNeeded = "upgrade_needed", 409, "Upgrade needed",
        "A node runs a version that could not read this. Repeat it when the operator has upgraded all nodes.";
    EventLogOff = "event_log_off", 409, "Event log off",
        "Set the tenant's setting `event_log` to `on`. The log has the events from then on.";
    EventsGone = "events_gone", 410, "Events gone",
        "Some of these events have left the log. Begin with the oldest one that it still has.";
    LinkExpired = "link_expired", 410, "Link expired",
        "The link was used, was withdrawn or is too old. Ask for a new one.";
    StaleRevision = "stale_revision", 412, "Stale revision",
        "It changed since you read it. Read it again and repeat with the `ETag` that is current.";
    AlreadyExists = "already_exists", 412, "Already exists",
        "With `If-None-Match: *`, a PUT only creates. Choose another name, or leave the header out.";
    BodyTooLarge = "body_too_large", 413, "Body too large",
        "No request of this API needs so large a body.";
    UnsupportedMediaType = "unsupported_media_type", 415, "Unsupported media type",
        "Send `Content-Type: application/json` in UTF-8, uncompressed.";
    ValidationFailed = "validation_failed", 422, "Validation failed",
        "`errors` names each wrong member by its pointer.";
    IdempotencyKeyReused = "idempotency_key_reused", 422, "Idempotency key reused",
        "This `Idempotency-Key` came with another request before: take a new one.";
    PreconditionRequired = "precondition_required", 428, "Precondition required",
        "Send `If-Match` with the `ETag` that you read, so that nobody's edit is lost.";
    RateLimited = "rate_limited", 429, "Rate limited",
        "The tenant is over its quota `api_requests_per_second`, or over another rate that the detail names. Repeat \
         after `Retry-After`.";
    LimitReached = "limit_reached", 429, "Limit reached",
        "The tenant has reached the limit that the detail names. If a queue was full, other receivers may have the message.";
    Internal = "internal", 500, "Internal error",
        "A defect on our side. Repeat the request, and name its `request_id` to us if it stays.";
    StoreUnavailable = "store_unavailable", 503, "Store unavailable",
        "The database does not answer; devices go on. A write may have been done all the same. After \
         `Retry-After`, read what it would change, or repeat it if that is harmless.";
    NodesUnavailable = "nodes_unavailable", 503, "Nodes unavailable",
        "No node has answered in time, and only they know what is asked. A write may have been done all the \
         same. After `Retry-After`, read what it would change, or repeat it if that is harmless.";
    Overloaded = "overloaded", 503, "Overloaded",
        "Too many requests at once; nothing was done. Repeat after `Retry-After`.";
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
