//! The types, members, cases and error codes that the SDK of the fifth release (commit d90abe7f) has.

use tessera_sdk::mqtt::{
    Carrier, Closed, ConnAck, ConnectError, Connected, InvalidServerUrl, Message, ProtocolVersion,
    Qos, Received, RequestError, RetainHandling, SubscriptionOptions, Will,
};
use tessera_sdk::rest::{self, ApiError, Deletion, RetryPolicy, Versioned, Wait};
use tessera_sdk::types::*;

have_only_these_members! {
    AcceptedCertificate { fingerprint, created_at }
    ApiError { problem, retry_after }
    Applied { nodes, of }
    AtLimit { v5, v3 }
    ClusterLevelPut { level }
    ConnAck {
        session_present, reason, session_expiry_seconds, receive_maximum, maximum_qos, retain_available,
        packet_bytes_max, assigned_client_id, topic_alias_maximum, reason_string, wildcard_subscription_available,
        subscription_ids_available, shared_subscription_available, server_keep_alive_seconds, response_information,
        server_reference, authentication_method, authentication_data, user_properties,
    }
    Connected { client, messages, acknowledgement }
    CredentialImport { credentials }
    Deletion { operation, accepted }
    FieldError { pointer, code, detail }
    Health { status, version }
    ImportResult { id, errors }
    ImportedCredentials { results, created, applied }
    LivePassword { method, created_at }
    LiveSecret { key_id, created_at }
    MemberStatePut { state }
    Message { topic, payload, qos, retain, expiry_seconds, properties }
    NodeData { node, sessions, queued_messages, retained_messages, reported_at }
    Operation { id, kind, tenant, state, nodes, created_at, finished_at }
    OperationNode { id, state, rows_removed, updated_at, finished_at }
    OrganizationCreate { slug, name }
    OverridesPatch { quotas, reason }
    OverridesPut { quotas, reason }
    Page<TenantDetails> { data, next_cursor }
    PlanLimit { name, limit, unit }
    PlanMove { version }
    PolicyRule { effect, actions, topics }
    PolicyRules { statements }
    Problem { kind, title, status, detail, instance, code, request_id, errors, current_etag, missing_scope }
    QuotaOverride { limit }
    RangeLeaderPut { node }
    Received { message, dup, subscription_ids }
    RetryPolicy { attempts_max, pause_first, pause_max }
    SubscriptionOptions { qos, no_local, retain_as_published, retain_handling }
    SubscriptionPut { qos }
    UnknownTenant { id, nodes }
    UnknownTenantAdopt { slug, plan }
    VerificationCode { code, expires_at }
    Versioned<TenantDetails> { value, etag }
    WhoamiTenant { id, slug }
    Will { message, delay_seconds }
    WriteAccepted { config_revision, applied }
}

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
    Branding { product_name, documentation_url, support_url, terms_url, privacy_url, revision, config_revision }
    BrandingPut { product_name, documentation_url, support_url, terms_url, privacy_url }
    BrowserSignIn { user_code, address, user_agent, expires_at }
    BrowserSignInCodes { token, user_code, verification_url, expires_in_seconds, interval_seconds }
    BrowserSignInFinish { token }
    CapsPatch { caps }
    CapsPut { caps }
    CertificateAuthority { info, certificate, username_from, policy, policy_name }
    CertificateAuthorityPut { certificate, username_from, policy, policy_name, verification }
    ClientActivity { connection, will, last_disconnect, drops, nodes_missing }
    ClientConnection {
        connected_at, keep_alive_seconds, messages_published, last_published_at, messages_delivered, last_delivered_at,
    }
    ClientDisconnect { at, cause, detail, connection }
    ClientPage { data, next_cursor, nodes_missing, total, as_of }
    ClientPresence { client_id, online, since, username, address, cause }
    ClientStatus {
        client_id, username, online, since, node, address, protocol, subscriptions, queued_messages,
        session_expiry_seconds, expires_at,
    }
    ClientSubscription { filter, qos }
    ClientWill { topic, qos, retain, delay_seconds, size, payload, payload_base64 }
    Cluster { level, is_settled, members, ranges, ranges_at_risk }
    ClusterMember {
        node, address, state, is_reachable, version, level_max, roles, disk, connections, connections_passed_on,
        replicas, bytes, entries_behind, zone, is_ephemeral, dedicated_to, is_behind, relayed, is_dispensable,
    }
    ClusterRange { id, store, first_key, leader, voters, learners, bytes, is_placed }
    ConfigStatus { timeline, revision, oldest_change, empty_allowed }
    ConnectAttempt { first_at, last_at, count, client_id, username, address, cause, explanation }
    CreatedApiKey { key, secret }
    CreatedCredential { credential, secret }
    CredentialChange { policy, policy_name, password, password_hash, certificates, secret, labels }
    CredentialDetails {
        id, username, mqtt_username, policy, policy_name, secrets, passwords, certificates, revision, config_revision,
        created_at, updated_at, applied, labels, last_used_at,
    }
    Credit { id, amount, description, month, created_at }
    CreditCreate { amount, description }
    CreditLimit { amount, currency, month, spent, reached, revision, config_revision }
    CreditLimitPut { amount }
    CustomerIdPut { customer_id }
    DeadLetter { id, sequence, time, topic, error, size, payload, payload_base64, client_id, username }
    DeadLetterResend { messages }
    DeliveryCheck { name, result, detail, advice }
    DeliveryExplanation { verdict, summary, cause, advice, as_of, checks, drops, nodes_missing }
    DeliveryQuestion { topic, client_id, qos, retain, publisher, publisher_client_id }
    DropCount { kind, reason, detail, count, first_at, last_at, client_id, topic }
    DropReport { drops, truncated, as_of, nodes_missing }
    DroppedMessages { dropped, remaining, more }
    EmailChange { email, expires_at }
    EmailChangeRequest { email, current_password, second_factor_code }
    Endpoint { url, scheme, host, port, http_url }
    Endpoints { data }
    Event { specversion, id, source, kind, time, subject, datacontenttype, data, cursor }
    EventData {
        client_id, username, address, sequence, protocol, session_present, ended_by, cause, reason, explanation,
        expiry_seconds, filter, count, limit, value, usage, percent, month, limit_of, stopped, integration,
        integration_id, alert_number,
    }
    EventResend { after, from_time }
    EventWebhook { info, url, events, secret }
    EventWebhookPut { url, events }
    EventWebhookStatus { event_log, cursor, backlog, attempts, nodes_missing }
    HealthProblem { kind, detail }
    HttpTarget { url, format, headers }
    Identity { provider, subject, created_at }
    IdentityProvider {
        name, display_name, issuer, client_id, organization, redirect_uri, revision, created_at, config_revision,
        hosted_domains, trust_email,
    }
    IdentityProviderPut { issuer, client_id, client_secret, display_name, organization, hosted_domains, trust_email }
    ImportedCredential { username, password_hash, policy, policy_name, labels }
    Integration {
        info, filters, consumers, paused, paused_reason, state, target, stored_secrets, missing_secrets, header_names,
        signing_secret, former_secret_expires_at, create_table_sql,
    }
    IntegrationBatch { tenant, integration, messages }
    IntegrationError { at, message }
    IntegrationMessage {
        id, time, topic, qos, retain, client_id, username, payload, payload_base64, content_type, response_topic,
        correlation_data_base64, user_properties, tenant, tenant_id,
    }
    IntegrationPut { filters, consumers, paused, target }
    IntegrationStatus {
        state, backlog_messages, backlog_bytes, oldest_message_at, dropped, dead_letters, delivered,
        messages_per_second, last_delivered_at, last_error, notice, looped, retained_copied, possible_loss,
    }
    IntegrationTarget { http, postgresql, kafka, mqtt }
    IntegrationTest { ok, message, duration_ms }
    IntegrationWorker { id, name, consumers, started_at, last_seen_at }
    Invitation { id, email, role, mailed, revision, created_at, expires_at, link }
    InvitationCreate { email, role, show_link }
    Invoice {
        month, status, currency, organization, tenant, slug, base_charges, usage_charges, waived, total, forecast,
        lines, next_cursor, number, closed_at, seller, buyer, credit, credit_left, forecast_pending, summary,
    }
    InvoiceLine {
        tenant, tenant_slug, plan, plan_version, item, unit, used, included, price, per, charge, period_start,
        period_end,
    }
    InvoiceParty { name, address, tax_id, customer_id, note, tax_note }
    InvoiceSummary { tenant_count, tenants }
    InvoiceTenant { tenant, tenant_slug, plan, base_charges, usage_charges }
    InvoiceTotals { month, currency, invoice_count, base_charges, usage_charges, waived, credit, total }
    KafkaTarget {
        brokers, topic, tls, ca_certificate, sasl_mechanism, username, password, verify_ca_only, client_certificate,
        client_key,
    }
    Link { token, url, expires_at }
    LinkDescription { kind, email, organization_name, role, account_exists, needs, expires_at }
    LinkToken { token }
    LinkUse { token, password, name, second_factor_code }
    LoginWebhook { info, url, cache_seconds, policy, policy_name, secret }
    LoginWebhookPut { url, cache_seconds, policy, policy_name }
    LoweredQuota { name, unit, limit, new_limit, usage, peak, would_exceed }
    Me { user, platform_scopes, memberships, unmet_requirements }
    MePatch { name, password, current_password }
    Member { user, email, email_verified, name, role, revision, created_at, has_second_factor }
    MemberPatch { role }
    Membership { organization, slug, name, role, scopes }
    MessageBatch { messages }
    MessageError { status, code, detail, limit, retry_after_seconds }
    MessageOrigin { id, time, client_id, username }
    MqttTarget {
        url, direction, version, client_id, username, password, ca_certificate, client_certificate, client_key,
        verify_ca_only,
    }
    NearLimit { tenant, name, usage, percent }
    NewApiKey { name, role, scopes, expires_at }
    NewCredential { username, policy, policy_name, password, password_hash, certificates, secret, secret_form, labels }
    NewMessage {
        topic, payload, payload_base64, qos, retain, expiry_seconds, content_type, response_topic, correlation_data,
        correlation_data_base64, payload_is_utf8, user_properties,
    }
    NewOverride { limit, observe, ends_after_seconds }
    NewPlanVersion { quotas, prices }
    NewRequest {
        topic, payload, payload_base64, response_topic, timeout_seconds, matching, qos, content_type, payload_is_utf8,
        user_properties,
    }
    NewTenant { slug, plan, organization, labels, deletion_protection, spread, template, settings }
    NewToken { username, statements, expires_in_seconds }
    NodeResources { cpu_millicores, memory_bytes, disk_bytes }
    NodeStatus {
        id, incarnation, applied_revision, problem, live, last_seen_at, cluster, server_key_fingerprints,
        push_key_fingerprints, gone, resources,
    }
    ObjectInfo { id, name, revision, config_revision, created_at, updated_at, applied, managed_by }
    OfferedProvider { name, display_name }
    OidcBegin { provider, organization }
    OidcFinish { provider, code, state }
    OidcRedirect { authorization_url }
    OlderSecrets { credential_secrets, api_keys, second_factors }
    OrganizationDetails {
        id, slug, name, billing_address, revision, created_at, config_revision, suspension_reason, tax_id, customer_id,
        tax_note,
    }
    OrganizationLimits { tenants, members, plans, revision, config_revision }
    OrganizationLimitsPatch { tenants, members, plans }
    OrganizationLimitsPut { tenants, members, plans }
    OrganizationPatch { name, billing_address, tax_id }
    OrganizationSuspend { reason }
    PasswordResetRequest { email }
    PlanChangeCharges { month, currency, base_charges, increase, decrease, charged_back }
    PlanPreview { plan, version, prices, lowered_quotas, reversible, charges }
    PlanPrices { plan, version, prices }
    PlanVersion { slug, version, limits, prices }
    PlatformInvitationCreate { email, role, show_link }
    PolicyDecision { allowed, reason, statement, nearest, applied, variables }
    PolicyPreview { examined, disconnected, refused, filtered, not_examined, nodes_missing, examples }
    PolicyPut { statements }
    PolicyRename { name }
    PolicyTest { credential, policy_name, username, client_id, action, topic, policy, labels, claims }
    PolicyVariable { name, value }
    PostgresqlTarget { host, port, database, username, password, table, tls, ca_certificate, verify_ca_only }
    Price { included, price, per }
    Prices { currency, base, messages, traffic_gib, connection_minutes, storage_gib_days }
    PublishResult { outcome, error }
    PurgeResult { count, more, next_cursor }
    Queue { id, kind, client_id, filter, integration, messages, bytes, last_sequence }
    QueuedMessage { sequence, message, retain, origin, error }
    QuotaDetails {
        name, limit, unit, scope, source, plan_limit, reason, at_limit, description, observe, ends_at, usage, peak,
        exceeded, reported_at, capped, uncapped_limit,
    }
    ReceivedMessage { topic, payload, payload_base64, content_type, user_properties }
    Receiver { client_id, online, qos, direct, groups }
    Receivers { clients, online, offline, groups, complete, nodes_missing, data }
    RecentDrop { at, node, refused, client_id, topic, reason, detail }
    RecoveryCodes { recovery_codes }
    RelayedMember { node, relay }
    ReservedSlug { slug, tenant, organization, reserved_at }
    ResourceUsage { used, total }
    RetainedLevel { name, topic, has_message, has_children }
    RetainedMessagePut {
        payload, payload_base64, qos, expiry_seconds, content_type, response_topic, correlation_data,
        correlation_data_base64, payload_is_utf8, user_properties,
    }
    RetainedPurge { filter, dry_run, cursor }
    SecondFactor { enabled, recovery_codes_left }
    SecondFactorBegin { current_password }
    SecondFactorProof { second_factor_code }
    SecondFactorRequirement { required, revision }
    SecondFactorRequirementPut { required }
    SecondFactorSettings { required_for_staff, required_for_members, revision }
    SecondFactorSettingsPut { required_for_staff, required_for_members }
    SecondFactorSetup { secret, uri }
    Seller { name, address, tax_id, note, revision, config_revision }
    SellerPut { name, address, tax_id, note }
    SharedPolicy { info, statements }
    SignIn { email, password, second_factor_code }
    SignInOptions { providers, sign_up, mail, public_url }
    SignUp { email, organization }
    SignUpSettings { enabled, plan, mail_domains, sign_ups_per_day, revision, config_revision, other_plans }
    SignUpSettingsPut { enabled, plan, mail_domains, sign_ups_per_day, other_plans }
    SingleSignOn { required, providers, revision, config_revision }
    SingleSignOnPut { required }
    SpendLimit { amount, action, currency, month, spent, reached, cap, revision, config_revision, applied }
    SpendLimitPut { amount, action }
    StoredMessage {
        topic, qos, size, payload, payload_base64, next_offset, version, stored_at, expires_at, content_type,
        response_topic, correlation_data, correlation_data_base64, payload_is_utf8, user_properties, properties_omitted,
    }
    TaxNotePut { tax_note }
    Template { info, settings, caps, policies, token_issuers, event_webhooks, integrations, adopt }
    TemplateFailure { tenant, tenant_id, reason, failed_at, retry_at }
    TemplatePut { settings, caps, policies, token_issuers, event_webhooks, integrations, adopt }
    TemplateStatus { revision, applied, pending, failed, failures }
    TenantCaps { caps, template_caps, revision, config_revision, applied }
    TenantChange { plan, labels, settings, deletion_protection, template }
    TenantDefinition { plan, organization, labels, deletion_protection, spread, template, settings }
    TenantDetails {
        id, slug, status, suspended_for, plan, organization, labels, settings, deletion_protection, spread, revision,
        config_revision, created_at, updated_at, applied, suspended_by_owner, health, template, managed_settings,
    }
    TenantHealth { id, slug, state, problems, connections, integrations, active_integrations }
    TenantNode {
        node, address, zone, is_reachable, serves_devices, connections, received_per_second, delivered_per_second,
        queued_bytes, retained_bytes,
    }
    TenantOrganizationPut { organization }
    TenantPlacement { nodes, ranges }
    TenantQuotas { data, plan, plan_version, revision, config_revision, applied, dropped }
    TenantSettings { shared_subscription_strategy, queue_overflow }
    Token { token, username, mqtt_username, expires_at, token_issuer, applied }
    TokenIssuer {
        info, issuer, audience, keys, keys_url, algorithms, username_claim, client_id_claim, policy_claim, policy,
        policy_name, variable_claims,
    }
    TokenIssuerPut {
        issuer, audience, keys, keys_url, algorithms, username_claim, client_id_claim, policy_claim, policy,
        policy_name, variable_claims,
    }
    TraceRecord {
        kind, at, detail, node, client_id, packet, packet_id, topic, qos, retain, payload, payload_base64,
        payload_bytes, reason, count,
    }
    UndeliveredMessages { messages, bytes }
    UnmetRequirement { requirement, organization, slug, name, provider, detail }
    Usage {
        start, end, tenant, tenant_slug, messages_in, messages_out, messages_dropped, bytes_in, bytes_out,
        connection_seconds, connections_peak, stored_bytes_peak,
    }
    User {
        id, email, email_verified, name, has_password, platform_role, blocked, revision, created_at, has_second_factor,
    }
    UserPatch { blocked, platform_role }
    UserProperty { name, value }
    UserSession { id, current, address, user_agent, created_at, last_used_at, expires_at }
    WebhookAttempt { time, events, accepted, status, error, duration_ms, request, response }
    WebhookAttemptRequest { headers, body, truncated }
    WebhookAttemptResponse { body, truncated }
    WhoamiDetails { api_key, name, role, scopes, tenant, organization, expires_at }
    WhoamiOrganization { id, slug }
}

have_only_these_cases! {
    Carrier { Tcp, Tls, WebSocket, SecureWebSocket }
    Closed { ByClient, ByServer, WithoutWord, Silent, Io, Protocol }
    ConnectError { Username, ClientId, Encode, Io, Timeout, Refused, Protocol }
    HealthStatus { Ok, Unavailable }
    InvalidServerUrl { Form, HasLogin }
    MaximumQos { AtMostOnce, AtLeastOnce, ExactlyOnce }
    MemberRole { Viewer, Developer, Admin, Owner }
    MemberState { Active, Leaving, Removed }
    OperationKind { DeleteTenant }
    OperationState { Running, Finished }
    OverRate { Refuse, Wait }
    PlatformRole { Admin, Viewer }
    PolicyEffect { Allow, Deny }
    ProtocolVersion { V31, V311, V5 }
    ProtocolVersions { All, Only3, From311, Only5 }
    Qos { AtMostOnce, AtLeastOnce, ExactlyOnce }
    // `Wait` is newer, and has an upgrade step in the changelog.
    QueueOverflow { Wait, DropOldest, DropNewest, RefusePublisher }
    QuotaSource { Plan, Override }
    RequestError { Refused, Closed, Invalid }
    RetainAvailable { Yes, No }
    RetainHandling { Send, SendIfNew, DoNotSend }
    Role { PlatformAdmin, PlatformViewer, TenantAdmin, TenantViewer }
    SharedSubscriptionStrategy { Random, RoundRobin, Sticky }
    SharedSubscriptionsAvailable { Yes, No }
    SubscriptionIdsAvailable { Yes, No }
    TenantStatus { Active, Suspended }
    Wait { Committed, Applied }
    WildcardSubscriptionsAvailable { Yes, No }
    rest::Error { Api, Transport, UnexpectedAnswer, Options }
}

have_at_least_these_cases! {
    CheckResult { Passed, Failed, Unknown }
    DeliveryVerdict { Delivered, Queued, Shared, NotDelivered, Unknown }
    DeviceAction { Publish, PublishRetained, Will, Subscribe, SubscribeShared, Connect }
    HealthProblemKind {
        Suspended, NoReports, NoQuorum, NoWorker, IntegrationFailing, Dropping, TemplateError, LimitExceeded,
        MessagesRefused, DeadLetters, IntegrationBehind, IntegrationPaused, IntegrationUnconfirmed, NearLimit, Unknown,
    }
    HealthState { Failing, Warning, Healthy, Unknown }
    HttpFormat { Batch, Single }
    IntegrationDirection { Out, In }
    IntegrationState { Starting, Active, Failing, Paused, NoWorker }
    InvoiceStatus { Preview, Closed }
    LinkKind { Invitation, PasswordReset, SignUp, SignIn, Unknown, EmailChange }
    LinkNeed { Nothing, NewPassword, CurrentPassword, Unknown }
    QueueKind { Session, SharedSubscription, Backlog, DeadLetters, Unknown }
    ResponseMatch { Correlation, Any }
    SaslMechanism { Plain, ScramSha256, ScramSha512 }
    SecretForm { Long, Short }
    SignInRequirement { IdentityProvider, SecondFactor }
    SpendAction { Notify, Stop }
    SuspensionCause { Operator, SpendLimit, OrganizationSpendLimit, Unknown, OrganizationSuspended, CreditLimit, Owner }
    WebhookFormat { Batch, Single }
}

have_these_error_codes! {
    InvalidCursor "invalid_cursor" 400
    InvalidParameter "invalid_parameter" 400
    MalformedJson "malformed_json" 400
    MalformedRequest "malformed_request" 400
    SecondFactorNeeded "second_factor_needed" 401
    Unauthenticated "unauthenticated" 401
    CrossOrigin "cross_origin" 403
    Forbidden "forbidden" 403
    QuotaExceeded "quota_exceeded" 403
    SignInRequirementUnmet "sign_in_requirement_unmet" 403
    SignUpClosed "sign_up_closed" 403
    Suspended "suspended" 403
    NotFound "not_found" 404
    MethodNotAllowed "method_not_allowed" 405
    RequestTimeout "request_timeout" 408
    ApprovalPending "approval_pending" 409
    CertificateTaken "certificate_taken" 409
    ClientOffline "client_offline" 409
    ClusterRefuses "cluster_refuses" 409
    CreditFinal "credit_final" 409
    CurrencyMismatch "currency_mismatch" 409
    DeletionProtected "deletion_protected" 409
    DomainTaken "domain_taken" 409
    EmailTaken "email_taken" 409
    EventLogOff "event_log_off" 409
    HistoryLost "history_lost" 409
    IdempotencyInProgress "idempotency_in_progress" 409
    IdentityTaken "identity_taken" 409
    IntegrationConflict "integration_conflict" 409
    LastOwner "last_owner" 409
    LastPlatformKey "last_platform_key" 409
    MailNeeded "mail_needed" 409
    MailOrProviderNeeded "mail_or_provider_needed" 409
    ManagedByTemplate "managed_by_template" 409
    NoReceivers "no_receivers" 409
    NotDrained "not_drained" 409
    OrganizationNotEmpty "organization_not_empty" 409
    PolicyInUse "policy_in_use" 409
    ProviderNeeded "provider_needed" 409
    PublicUrlNeeded "public_url_needed" 409
    RestoreInProgress "restore_in_progress" 409
    SecondFactorEnabled "second_factor_enabled" 409
    SlugTaken "slug_taken" 409
    SubscriptionRefused "subscription_refused" 409
    TemplateConflict "template_conflict" 409
    TooManyClients "too_many_clients" 409
    UpgradeNeeded "upgrade_needed" 409
    UsernameTaken "username_taken" 409
    EventsGone "events_gone" 410
    LinkExpired "link_expired" 410
    AlreadyExists "already_exists" 412
    StaleRevision "stale_revision" 412
    BodyTooLarge "body_too_large" 413
    UnsupportedMediaType "unsupported_media_type" 415
    IdempotencyKeyReused "idempotency_key_reused" 422
    ValidationFailed "validation_failed" 422
    PreconditionRequired "precondition_required" 428
    LimitReached "limit_reached" 429
    RateLimited "rate_limited" 429
    Internal "internal" 500
    ListNotReady "list_not_ready" 503
    NoWorker "no_worker" 503
    NodesUnavailable "nodes_unavailable" 503
    Overloaded "overloaded" 503
    StoreUnavailable "store_unavailable" 503
    NoResponse "no_response" 504
    OutcomeUnknown "outcome_unknown" 504
}
