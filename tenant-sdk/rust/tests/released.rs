//! What programs written for the first release (commit 9e0f034) name of the SDK. They write out its types with
//! all members and tell all cases apart, so a released type gets neither a new member nor a new case. Lines are
//! added here, never changed. The program that e2e runs uses the functions. The modules have what later releases added.

use tessera_sdk::mqtt::{
    Closed, ConnAck, ConnectError, Connected, Message, ProtocolVersion, Qos, Received,
    RequestError, RetainHandling, SubscriptionOptions, Will,
};
use tessera_sdk::rest::{self, ApiError, RetryPolicy, Versioned, Wait};
use tessera_sdk::types::{
    ApiKey, ApiKeyCreate, ApiKeyWithSecret, Applied, AtLimit, ConfigHead, Credential,
    CredentialCreate, CredentialPatch, CredentialWithSecret, ErrorCode, FieldError, Health,
    HealthStatus, LiveSecret, Node, Organization, OrganizationCreate, Page, Plan, PlanLimit,
    Policy, PolicyAction, PolicyEffect, PolicyStatement, Problem, QueueOverflow, Quota,
    QuotaOverride, QuotaSource, Quotas, QuotasPatch, QuotasPut, Role, SharedSubscriptionStrategy,
    Tenant, TenantCreate, TenantEnsure, TenantPatch, TenantSettings, TenantStatus, Whoami,
    WhoamiTenant, WriteAccepted,
};

/// Takes each type apart and puts it together again.
macro_rules! have_only_these_members {
    ($($type:ident $(<$of:ty>)? { $($member:ident),* $(,)? })*) => {
        $(const _: fn($type $(<$of>)?) -> $type $(<$of>)? = |whole| {
            let $type { $($member),* } = whole;
            $type { $($member),* }
        };)*
    };
}

/// For types that are `non_exhaustive`: they may grow, but lose nothing.
macro_rules! have_at_least_these_members {
    ($($type:ident { $($member:ident),* $(,)? })*) => {
        $(const _: fn(&$type) = |whole| {
            $(let _member = &whole.$member;)*
        };)*
    };
}

macro_rules! have_only_these_cases {
    ($($type:path { $($case:ident),* $(,)? })*) => {
        $(const _: fn(&$type) = |value| {
            use $type as Cases;
            match value { $(Cases::$case { .. } => {})* }
        };)*
    };
}

/// For enums that are `non_exhaustive`.
macro_rules! have_at_least_these_cases {
    ($($type:ident { $($case:ident),* $(,)? })*) => {
        $(const _: &[$type] = &[$($type::$case),*];)*
    };
}

#[path = "released/fifth.rs"]
mod fifth;
#[path = "released/fourth.rs"]
mod fourth;
#[path = "released/second.rs"]
mod second;
#[path = "released/third.rs"]
mod third;

have_only_these_members! {
    ApiError { problem, retry_after }
    ApiKey { id, name, role, key_id, tenant, revision, created_at, config_revision }
    ApiKeyCreate { name, role }
    ApiKeyWithSecret { key, secret }
    Applied { nodes, of }
    AtLimit { v5, v3 }
    ConfigHead { timeline, revision, oldest_change }
    ConnAck {
        session_present, reason, session_expiry_seconds, receive_maximum, maximum_qos, retain_available,
        packet_bytes_max, assigned_client_id, topic_alias_maximum, reason_string,
        wildcard_subscription_available, subscription_ids_available, shared_subscription_available,
        server_keep_alive_seconds, response_information, server_reference, authentication_method,
        authentication_data, user_properties,
    }
    Connected { client, messages, acknowledgement }
    Credential {
        id, username, mqtt_username, policy, secrets, revision, config_revision, created_at, updated_at,
        applied,
    }
    CredentialCreate { username, policy }
    CredentialPatch { policy }
    CredentialWithSecret { credential, secret }
    FieldError { pointer, code, detail }
    Health { status, version }
    LiveSecret { key_id, created_at }
    Message { topic, payload, qos, retain, expiry_seconds, properties }
    Node { id, incarnation, applied_revision, live, last_seen_at }
    Organization { id, slug, name, revision, created_at, config_revision }
    OrganizationCreate { slug, name }
    Page<Tenant> { data, next_cursor }
    Plan { slug, limits }
    PlanLimit { name, limit, unit }
    Policy { statements }
    PolicyStatement { effect, actions, topics }
    Problem {
        kind, title, status, detail, instance, code, request_id, errors, current_etag, missing_scope,
    }
    Quota { name, limit, unit, scope, source, plan_limit, reason, at_limit, description }
    QuotaOverride { limit }
    Quotas { data, plan, revision, config_revision, applied }
    QuotasPatch { quotas, reason }
    QuotasPut { quotas, reason }
    Received { message, dup, subscription_ids }
    RetryPolicy { attempts_max, pause_first, pause_max }
    SubscriptionOptions { qos, no_local, retain_as_published, retain_handling }
    Tenant {
        id, slug, status, plan, organization, labels, settings, revision, config_revision, created_at,
        updated_at, applied,
    }
    TenantCreate { slug, plan, organization, labels }
    TenantEnsure { plan, organization, labels }
    TenantPatch { plan, labels, settings }
    Versioned<Tenant> { value, etag }
    Whoami { api_key, name, role, scopes, tenant }
    WhoamiTenant { id, slug }
    Will { message, delay_seconds }
    WriteAccepted { config_revision, applied }
}

have_only_these_cases! {
    Closed { ByClient, ByServer, WithoutWord, Silent, Io, Protocol }
    ConnectError { Username, ClientId, Encode, Io, Timeout, Refused, Protocol }
    HealthStatus { Ok, Unavailable }
    PolicyAction { Publish, Subscribe }
    PolicyEffect { Allow, Deny }
    ProtocolVersion { V31, V311, V5 }
    Qos { AtMostOnce, AtLeastOnce, ExactlyOnce }
    QueueOverflow { DropOldest, DropNewest, RefusePublisher }
    QuotaSource { Plan, Override }
    RequestError { Refused, Closed, Invalid }
    RetainHandling { Send, SendIfNew, DoNotSend }
    Role { PlatformAdmin, PlatformViewer, TenantAdmin, TenantViewer }
    SharedSubscriptionStrategy { Random, RoundRobin, Sticky }
    TenantStatus { Active, Suspended }
    Wait { Committed, Applied }
    rest::Error { Api, Transport, UnexpectedAnswer, Options }
}

/// More settings may come: nobody writes them out, since a request names those that it changes.
const _: fn(TenantSettings) -> (SharedSubscriptionStrategy, QueueOverflow) = |settings| {
    (
        settings.shared_subscription_strategy,
        settings.queue_overflow,
    )
};

/// More codes may come: programs have an arm for others.
#[test]
fn error_codes_keep_their_words_and_their_status() {
    for (code, word, status) in [
        (ErrorCode::MalformedRequest, "malformed_request", 400),
        (ErrorCode::MalformedJson, "malformed_json", 400),
        (ErrorCode::InvalidParameter, "invalid_parameter", 400),
        (ErrorCode::InvalidCursor, "invalid_cursor", 400),
        (ErrorCode::Unauthenticated, "unauthenticated", 401),
        (ErrorCode::Forbidden, "forbidden", 403),
        (ErrorCode::QuotaExceeded, "quota_exceeded", 403),
        (ErrorCode::NotFound, "not_found", 404),
        (ErrorCode::MethodNotAllowed, "method_not_allowed", 405),
        (ErrorCode::RequestTimeout, "request_timeout", 408),
        (ErrorCode::SlugTaken, "slug_taken", 409),
        (ErrorCode::UsernameTaken, "username_taken", 409),
        (
            ErrorCode::IdempotencyInProgress,
            "idempotency_in_progress",
            409,
        ),
        (ErrorCode::HistoryLost, "history_lost", 409),
        (ErrorCode::StaleRevision, "stale_revision", 412),
        (ErrorCode::BodyTooLarge, "body_too_large", 413),
        (
            ErrorCode::UnsupportedMediaType,
            "unsupported_media_type",
            415,
        ),
        (ErrorCode::ValidationFailed, "validation_failed", 422),
        (
            ErrorCode::IdempotencyKeyReused,
            "idempotency_key_reused",
            422,
        ),
        (
            ErrorCode::PreconditionRequired,
            "precondition_required",
            428,
        ),
        (ErrorCode::Internal, "internal", 500),
        (ErrorCode::StoreUnavailable, "store_unavailable", 503),
        (ErrorCode::Overloaded, "overloaded", 503),
    ] {
        assert_eq!((code.as_str(), code.status()), (word, status));
    }
}
