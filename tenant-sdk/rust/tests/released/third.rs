//! The types, members and error codes that the third release (commit 911f9e46) added.

use tessera_sdk::types::{
    AffectedConnection, ApiKeyDetails, AuditActor, AuditEntry, BatchResults, CheckResult,
    ClientPresence, ClusterMember, CreatedApiKey, CredentialChange, CredentialDetails,
    DeliveryCheck, DeliveryExplanation, DeliveryQuestion, DeliveryVerdict, DroppedMessages,
    Endpoint, ErrorCode, Event, EventData, EventResend, EventWebhookStatus, Identity,
    IdentityProvider, IdentityProviderPut, ImportedCredential, Invitation, InvitationCreate,
    Invoice, InvoiceLine, InvoiceStatus, Link, LinkDescription, LinkKind, LinkNeed, LinkToken,
    LinkUse, Me, MePatch, Member, MemberPatch, MemberRole, Membership, MessageBatch, MessageError,
    NewApiKey, NewCredential, NewMessage, NewPlanVersion, NewRequest, NewTenant, NewToken,
    NodeStatus, OfferedProvider, OidcBegin, OidcFinish, OidcRedirect, OrganizationDetails,
    OrganizationLimits, OrganizationLimitsPut, OrganizationPatch, PasswordResetRequest, PlanPrices,
    PlanVersion, PlatformInvitationCreate, PlatformRole, PolicyPreview, PolicyRename, PolicyTest,
    Price, Prices, PublishResult, PurgeResult, QueuedMessage, ReceivedMessage, Receiver, Receivers,
    RecentDrop, RelayedMember, ResponseMatch, RetainedLevel, RetainedMessagePut, RetainedPurge,
    SecretForm, SignIn, SignInOptions, SignUp, SignUpSettings, SignUpSettingsPut, SpendAction,
    SpendLimit, SpendLimitPut, StoredMessage, SuspensionCause, TenantChange, TenantDefinition,
    TenantDetails, TenantNode, TenantOrganizationPut, TenantPlacement, Token, TraceRecord, Usage,
    User, UserPatch, UserProperty, UserSession, WebhookAttempt, WhoamiDetails, WhoamiOrganization,
};

have_at_least_these_members! {
    AffectedConnection { client_id, username, effect, action, topic }
    ApiKeyDetails {
        id, name, role, scopes, key_id, tenant, organization, revision, created_at, created_by, expires_at,
        last_used_at, config_revision,
    }
    AuditActor { kind, id, name }
    AuditEntry {
        id, time, actor, address, request_id, operation, resource, tenant, tenant_slug, organization, before, after,
    }
    BatchResults { results }
    ClientPresence { client_id, online, since, username, address, cause }
    ClusterMember { zone, is_ephemeral, dedicated_to, is_behind, relayed }
    CreatedApiKey { key, secret }
    CredentialChange { labels }
    CredentialDetails { labels, last_used_at }
    DeliveryCheck { name, result, detail, advice }
    DeliveryExplanation { verdict, summary, cause, advice, as_of, checks, drops, nodes_missing }
    DeliveryQuestion { topic, client_id, qos, retain, publisher, publisher_client_id }
    DroppedMessages { dropped, remaining, more }
    Endpoint { http_url }
    Event { specversion, id, source, kind, time, subject, datacontenttype, data, cursor }
    EventData {
        client_id, username, address, sequence, protocol, session_present, ended_by, cause, reason, explanation,
        expiry_seconds, filter, count, limit, value, usage, percent, month, limit_of, stopped,
    }
    EventResend { after, from_time }
    EventWebhookStatus { event_log, cursor, backlog, attempts, nodes_missing }
    Identity { provider, subject, created_at }
    IdentityProvider {
        name, display_name, issuer, client_id, organization, redirect_uri, revision, created_at, config_revision,
    }
    IdentityProviderPut { issuer, client_id, client_secret, display_name, organization }
    ImportedCredential { labels }
    Invitation { id, email, role, mailed, revision, created_at, expires_at, link }
    InvitationCreate { email, role, show_link }
    Invoice {
        month, status, currency, organization, tenant, slug, base_charges, usage_charges, waived, total, forecast,
        lines, next_cursor,
    }
    InvoiceLine { tenant, tenant_slug, plan, plan_version, item, unit, used, included, price, per, charge }
    Link { token, url, expires_at }
    LinkDescription { kind, email, organization_name, role, account_exists, needs, expires_at }
    LinkToken { token }
    LinkUse { token, password, name }
    Me { user, platform_scopes, memberships }
    MePatch { name, password, current_password }
    Member { user, email, email_verified, name, role, revision, created_at }
    MemberPatch { role }
    Membership { organization, slug, name, role, scopes }
    MessageBatch { messages }
    MessageError { status, code, detail, limit, retry_after_seconds }
    NewApiKey { name, role, scopes, expires_at }
    NewCredential { labels }
    NewMessage {
        topic, payload, payload_base64, qos, retain, expiry_seconds, content_type, response_topic, correlation_data,
        correlation_data_base64, payload_is_utf8, user_properties,
    }
    NewPlanVersion { quotas, prices }
    NewRequest {
        topic, payload, payload_base64, response_topic, timeout_seconds, matching, qos, content_type,
        payload_is_utf8, user_properties,
    }
    NewTenant { slug, plan, organization, labels, deletion_protection, spread }
    NewToken { username, statements, expires_in_seconds }
    NodeStatus { cluster, server_key_fingerprints, push_key_fingerprints, gone }
    OfferedProvider { name, display_name }
    OidcBegin { provider, organization }
    OidcFinish { provider, code, state }
    OidcRedirect { authorization_url }
    OrganizationDetails { id, slug, name, billing_address, revision, created_at, config_revision }
    OrganizationLimits { tenants, members, plans, revision, config_revision }
    OrganizationLimitsPut { tenants, members, plans }
    OrganizationPatch { name, billing_address }
    PasswordResetRequest { email }
    PlanPrices { plan, version, prices }
    PlanVersion { prices }
    PlatformInvitationCreate { email, role, show_link }
    PolicyPreview { examined, disconnected, refused, filtered, not_examined, nodes_missing, examples }
    PolicyRename { name }
    PolicyTest { policy }
    Price { included, price, per }
    Prices { currency, base, messages, traffic_gib, connection_minutes, storage_gib_days }
    PublishResult { outcome, error }
    PurgeResult { count, more, next_cursor }
    QueuedMessage { sequence, message }
    ReceivedMessage { topic, payload, payload_base64, content_type, user_properties }
    Receiver { client_id, online, qos, direct, groups }
    Receivers { clients, online, offline, groups, complete, nodes_missing, data }
    RecentDrop { at, node, refused, client_id, topic, reason, detail }
    RelayedMember { node, relay }
    RetainedLevel { name, topic, has_message, has_children }
    RetainedMessagePut {
        payload, payload_base64, qos, expiry_seconds, content_type, response_topic, correlation_data,
        correlation_data_base64, payload_is_utf8, user_properties,
    }
    RetainedPurge { filter, dry_run, cursor }
    SignIn { email, password }
    SignInOptions { providers, sign_up, mail, public_url }
    SignUp { email, organization }
    SignUpSettings { enabled, plan, mail_domains, sign_ups_per_day, revision, config_revision }
    SignUpSettingsPut { enabled, plan, mail_domains, sign_ups_per_day }
    SpendLimit { amount, action, currency, month, spent, reached, cap, revision, config_revision, applied }
    SpendLimitPut { amount, action }
    StoredMessage {
        topic, qos, size, payload, payload_base64, next_offset, version, stored_at, expires_at, content_type,
        response_topic, correlation_data, correlation_data_base64, payload_is_utf8, user_properties,
        properties_omitted,
    }
    TenantChange { plan, labels, settings, deletion_protection }
    TenantDefinition { plan, organization, labels, deletion_protection, spread }
    TenantDetails {
        id, slug, status, suspended_for, plan, organization, labels, settings, deletion_protection, spread,
        revision, config_revision, created_at, updated_at, applied,
    }
    TenantNode {
        node, address, zone, is_reachable, serves_devices, connections, received_per_second, delivered_per_second,
        queued_bytes, retained_bytes,
    }
    TenantOrganizationPut { organization }
    TenantPlacement { nodes, ranges }
    Token { token, username, mqtt_username, expires_at, token_issuer, applied }
    TraceRecord {
        kind, at, detail, node, client_id, packet, packet_id, topic, qos, retain, payload, payload_base64,
        payload_bytes, reason, count,
    }
    Usage {
        start, end, tenant, tenant_slug, messages_in, messages_out, messages_dropped, bytes_in, bytes_out,
        connection_seconds, connections_peak, stored_bytes_peak,
    }
    User { id, email, email_verified, name, has_password, platform_role, blocked, revision, created_at }
    UserPatch { blocked, platform_role }
    UserProperty { name, value }
    UserSession { id, current, address, user_agent, created_at, last_used_at, expires_at }
    WebhookAttempt { time, events, accepted, status, error }
    WhoamiDetails { api_key, name, role, scopes, tenant, organization, expires_at }
    WhoamiOrganization { id, slug }
}

have_only_these_cases! {
    MemberRole { Viewer, Developer, Admin, Owner }
    PlatformRole { Admin, Viewer }
}

have_at_least_these_cases! {
    CheckResult { Passed, Failed, Unknown }
    DeliveryVerdict { Delivered, Queued, Shared, NotDelivered, Unknown }
    InvoiceStatus { Preview, Closed }
    LinkKind { Invitation, PasswordReset, SignUp, SignIn, Unknown }
    LinkNeed { Nothing, NewPassword, CurrentPassword, Unknown }
    ResponseMatch { Correlation, Any }
    SecretForm { Short }
    SpendAction { Notify, Stop }
    SuspensionCause { Operator, SpendLimit, OrganizationSpendLimit, Unknown }
}

#[test]
fn error_codes_keep_their_words_and_their_status() {
    for (code, word, status) in [
        (ErrorCode::CrossOrigin, "cross_origin", 403),
        (ErrorCode::SignUpClosed, "sign_up_closed", 403),
        (ErrorCode::DeletionProtected, "deletion_protected", 409),
        (
            ErrorCode::OrganizationNotEmpty,
            "organization_not_empty",
            409,
        ),
        (ErrorCode::LastOwner, "last_owner", 409),
        (ErrorCode::EmailTaken, "email_taken", 409),
        (ErrorCode::IdentityTaken, "identity_taken", 409),
        (
            ErrorCode::MailOrProviderNeeded,
            "mail_or_provider_needed",
            409,
        ),
        (ErrorCode::PublicUrlNeeded, "public_url_needed", 409),
        (ErrorCode::CurrencyMismatch, "currency_mismatch", 409),
        (ErrorCode::NoReceivers, "no_receivers", 409),
        (ErrorCode::UpgradeNeeded, "upgrade_needed", 409),
        (ErrorCode::EventLogOff, "event_log_off", 409),
        (ErrorCode::EventsGone, "events_gone", 410),
        (ErrorCode::LinkExpired, "link_expired", 410),
        (ErrorCode::LimitReached, "limit_reached", 429),
        (ErrorCode::OutcomeUnknown, "outcome_unknown", 504),
        (ErrorCode::NoResponse, "no_response", 504),
    ] {
        assert_eq!((code.as_str(), code.status()), (word, status));
    }
}
