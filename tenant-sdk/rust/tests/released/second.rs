//! The types and error codes that the second release (commit 3d58365) added.

use tessera_sdk::mqtt::{Carrier, InvalidServerUrl};
use tessera_sdk::rest::Deletion;
use tessera_sdk::types::{
    AcceptedCertificate, CertificateAuthority, CertificateAuthorityPut, ClientPage, ClientStatus,
    ClientSubscription, Cluster, ClusterLevelPut, ClusterMember, ClusterRange, ConfigStatus,
    ConnectAttempt, CreatedCredential, CredentialChange, CredentialDetails, CredentialImport,
    DeviceAction, Endpoint, Endpoints, ErrorCode, EventWebhook, EventWebhookPut, ImportResult,
    ImportedCredential, ImportedCredentials, LivePassword, LoginWebhook, LoginWebhookPut,
    MaximumQos, MemberState, MemberStatePut, NearLimit, NewCredential, NewOverride, NodeData,
    NodeStatus, ObjectInfo, OlderSecrets, Operation, OperationKind, OperationNode, OperationState,
    OverRate, OverridesPatch, OverridesPut, PlanChange, PlanMove, PlanVersion, PolicyDecision,
    PolicyPut, PolicyRule, PolicyRules, PolicyTest, ProtocolVersions, QuotaDetails, RangeLeaderPut,
    RetainAvailable, SecretForm, SharedPolicy, SharedSubscriptionsAvailable,
    SubscriptionIdsAvailable, SubscriptionPut, TenantQuotas, TokenIssuer, TokenIssuerPut,
    UnknownTenant, UnknownTenantAdopt, VerificationCode, WildcardSubscriptionsAvailable,
};

have_only_these_members! {
    AcceptedCertificate { fingerprint, created_at }
    ClusterLevelPut { level }
    CredentialImport { credentials }
    Deletion { operation, accepted }
    ImportResult { id, errors }
    ImportedCredentials { results, created, applied }
    LivePassword { method, created_at }
    MemberStatePut { state }
    NodeData { node, sessions, queued_messages, retained_messages, reported_at }
    Operation { id, kind, tenant, state, nodes, created_at, finished_at }
    OperationNode { id, state, rows_removed, updated_at, finished_at }
    OverridesPatch { quotas, reason }
    OverridesPut { quotas, reason }
    PlanChange { quotas }
    PlanMove { version }
    PolicyRule { effect, actions, topics }
    PolicyRules { statements }
    RangeLeaderPut { node }
    SubscriptionPut { qos }
    UnknownTenant { id, nodes }
    UnknownTenantAdopt { slug, plan }
    VerificationCode { code, expires_at }
}

have_at_least_these_members! {
    CertificateAuthority { info, certificate, username_from, policy, policy_name }
    CertificateAuthorityPut { certificate, username_from, policy, policy_name, verification }
    ClientPage { data, next_cursor, nodes_missing }
    ClientStatus {
        client_id, username, online, since, node, address, protocol, subscriptions, queued_messages,
        session_expiry_seconds, expires_at,
    }
    ClientSubscription { filter, qos }
    Cluster { level, is_settled, members, ranges }
    ClusterMember {
        node, address, state, is_reachable, version, level_max, roles, disk, connections,
        connections_passed_on, replicas, bytes, entries_behind,
    }
    ClusterRange { id, store, first_key, leader, voters, learners, bytes, is_placed }
    ConfigStatus { timeline, revision, oldest_change, empty_allowed }
    ConnectAttempt { first_at, last_at, count, client_id, username, address, cause, explanation }
    CreatedCredential { credential, secret }
    CredentialChange { policy, policy_name, password, password_hash, certificates, secret }
    CredentialDetails {
        id, username, mqtt_username, policy, policy_name, secrets, passwords, certificates, revision,
        config_revision, created_at, updated_at, applied,
    }
    Endpoint { url, scheme, host, port }
    Endpoints { data }
    EventWebhook { info, url, events, secret }
    EventWebhookPut { url, events }
    ImportedCredential { username, password_hash, policy, policy_name }
    LoginWebhook { info, url, cache_seconds, policy, policy_name, secret }
    LoginWebhookPut { url, cache_seconds, policy, policy_name }
    NearLimit { tenant, name, usage, percent }
    NewCredential {
        username, policy, policy_name, password, password_hash, certificates, secret, secret_form,
    }
    NewOverride { limit, observe, ends_after_seconds }
    NodeStatus { id, incarnation, applied_revision, problem, live, last_seen_at }
    ObjectInfo { id, name, revision, config_revision, created_at, updated_at, applied }
    OlderSecrets { credential_secrets, api_keys }
    PlanVersion { slug, version, limits }
    PolicyDecision { allowed, reason, statement, nearest, applied }
    PolicyPut { statements }
    PolicyTest { credential, policy_name, username, client_id, action, topic }
    QuotaDetails {
        name, limit, unit, scope, source, plan_limit, reason, at_limit, description, observe, ends_at, usage,
        peak, exceeded, reported_at,
    }
    SharedPolicy { info, statements }
    TenantQuotas { data, plan, plan_version, revision, config_revision, applied }
    TokenIssuer {
        info, issuer, audience, keys, keys_url, algorithms, username_claim, client_id_claim, policy_claim,
        policy, policy_name,
    }
    TokenIssuerPut {
        issuer, audience, keys, keys_url, algorithms, username_claim, client_id_claim, policy_claim, policy,
        policy_name,
    }
}

have_only_these_cases! {
    Carrier { Tcp, Tls, WebSocket, SecureWebSocket }
    InvalidServerUrl { Form, HasLogin }
    MaximumQos { AtMostOnce, AtLeastOnce, ExactlyOnce }
    MemberState { Active, Leaving, Removed }
    OperationKind { DeleteTenant }
    OperationState { Running, Finished }
    OverRate { Refuse, Wait }
    ProtocolVersions { All, Only3, From311, Only5 }
    RetainAvailable { Yes, No }
    SharedSubscriptionsAvailable { Yes, No }
    SubscriptionIdsAvailable { Yes, No }
    WildcardSubscriptionsAvailable { Yes, No }
}

// These may get more cases.
const _: &[DeviceAction] = &[
    DeviceAction::Publish,
    DeviceAction::PublishRetained,
    DeviceAction::Will,
    DeviceAction::Subscribe,
    DeviceAction::SubscribeShared,
    DeviceAction::Connect,
];
const _: &[SecretForm] = &[SecretForm::Long, SecretForm::Short];

#[test]
fn error_codes_keep_their_words_and_their_status() {
    for (code, word, status) in [
        (ErrorCode::CertificateTaken, "certificate_taken", 409),
        (ErrorCode::PolicyInUse, "policy_in_use", 409),
        (ErrorCode::LastPlatformKey, "last_platform_key", 409),
        (ErrorCode::ClientOffline, "client_offline", 409),
        (ErrorCode::SubscriptionRefused, "subscription_refused", 409),
        (ErrorCode::ClusterRefuses, "cluster_refuses", 409),
        (ErrorCode::RestoreInProgress, "restore_in_progress", 409),
        (ErrorCode::RateLimited, "rate_limited", 429),
        (ErrorCode::NodesUnavailable, "nodes_unavailable", 503),
    ] {
        assert_eq!((code.as_str(), code.status()), (word, status));
    }
}
