//! The types, members and error codes that the fourth release (commit d0131bd2) added.

use tessera_sdk::types::{
    Branding, BrandingPut, BrowserSignIn, BrowserSignInCodes, BrowserSignInFinish, ClientActivity,
    ClientConnection, ClientDisconnect, ClientPage, ClientWill, Cluster, ClusterMember, Credit,
    CreditCreate, CreditLimit, CreditLimitPut, CustomerIdPut, DeadLetter, DeadLetterResend,
    DropCount, DropReport, EmailChange, EmailChangeRequest, ErrorCode, HttpFormat, HttpTarget,
    IdentityProvider, IdentityProviderPut, Integration, IntegrationBatch, IntegrationDirection,
    IntegrationError, IntegrationMessage, IntegrationPut, IntegrationState, IntegrationStatus,
    IntegrationTarget, IntegrationTest, IntegrationWorker, Invoice, InvoiceLine, InvoiceParty,
    KafkaTarget, LinkKind, LinkUse, LoweredQuota, Me, Member, MqttTarget, NodeResources,
    NodeStatus, OlderSecrets, OrganizationDetails, OrganizationPatch, OrganizationSuspend,
    PlanPreview, PostgresqlTarget, RecoveryCodes, ReservedSlug, ResourceUsage, SaslMechanism,
    SecondFactor, SecondFactorBegin, SecondFactorProof, SecondFactorRequirement,
    SecondFactorRequirementPut, SecondFactorSettings, SecondFactorSettingsPut, SecondFactorSetup,
    Seller, SellerPut, SignIn, SignInRequirement, SignUpSettings, SignUpSettingsPut, SingleSignOn,
    SingleSignOnPut, SuspensionCause, TenantQuotas, UnmetRequirement, User, WebhookAttempt,
    WebhookAttemptRequest, WebhookAttemptResponse, WebhookFormat,
};

have_at_least_these_members! {
    Branding { product_name, documentation_url, support_url, terms_url, privacy_url, revision, config_revision }
    BrandingPut { product_name, documentation_url, support_url, terms_url, privacy_url }
    BrowserSignIn { user_code, address, user_agent, expires_at }
    BrowserSignInCodes { token, user_code, verification_url, expires_in_seconds, interval_seconds }
    BrowserSignInFinish { token }
    ClientActivity { connection, will, last_disconnect, drops, nodes_missing }
    ClientConnection {
        connected_at, keep_alive_seconds, messages_published, last_published_at, messages_delivered,
        last_delivered_at,
    }
    ClientDisconnect { at, cause, detail, connection }
    ClientPage { total, as_of }
    ClientWill { topic, qos, retain, delay_seconds, size, payload, payload_base64 }
    Cluster { ranges_at_risk }
    ClusterMember { is_dispensable }
    Credit { id, amount, description, month, created_at }
    CreditCreate { amount, description }
    CreditLimit { amount, currency, month, spent, reached, revision, config_revision }
    CreditLimitPut { amount }
    CustomerIdPut { customer_id }
    DeadLetter { id, sequence, time, topic, error, size, payload, payload_base64, client_id, username }
    DeadLetterResend { messages }
    DropCount { kind, reason, detail, count, first_at, last_at, client_id, topic }
    DropReport { drops, truncated, as_of, nodes_missing }
    EmailChange { email, expires_at }
    EmailChangeRequest { email, current_password, second_factor_code }
    HttpTarget { url, format, headers }
    IdentityProvider { hosted_domains, trust_email }
    IdentityProviderPut { hosted_domains, trust_email }
    Integration {
        info, filters, consumers, paused, paused_reason, state, target, stored_secrets, missing_secrets, header_names,
        signing_secret, former_secret_expires_at, create_table_sql,
    }
    IntegrationBatch { tenant, integration, messages }
    IntegrationError { at, message }
    IntegrationMessage {
        id, time, topic, qos, retain, client_id, username, payload, payload_base64, content_type, response_topic,
        correlation_data_base64, user_properties,
    }
    IntegrationPut { filters, consumers, paused, target }
    IntegrationStatus {
        state, backlog_messages, backlog_bytes, oldest_message_at, dropped, dead_letters, delivered,
        messages_per_second, last_delivered_at, last_error, notice,
    }
    IntegrationTarget { http, postgresql, kafka, mqtt }
    IntegrationTest { ok, message, duration_ms }
    IntegrationWorker { id, name, consumers, started_at, last_seen_at }
    Invoice { number, closed_at, seller, buyer, credit, credit_left }
    InvoiceLine { period_start, period_end }
    InvoiceParty { name, address, tax_id, customer_id, note }
    KafkaTarget { brokers, topic, tls, ca_certificate, sasl_mechanism, username, password }
    LinkUse { second_factor_code }
    LoweredQuota { name, unit, limit, new_limit, usage, peak, would_exceed }
    Me { unmet_requirements }
    Member { has_second_factor }
    MqttTarget {
        url, direction, version, client_id, username, password, ca_certificate, client_certificate, client_key,
    }
    NodeResources { cpu_millicores, memory_bytes, disk_bytes }
    NodeStatus { resources }
    OlderSecrets { second_factors }
    OrganizationDetails { suspension_reason, tax_id, customer_id }
    OrganizationPatch { tax_id }
    OrganizationSuspend { reason }
    PlanPreview { plan, version, prices, lowered_quotas, reversible }
    PostgresqlTarget { host, port, database, username, password, table, tls, ca_certificate }
    RecoveryCodes { recovery_codes }
    ReservedSlug { slug, tenant, organization, reserved_at }
    ResourceUsage { used, total }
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
    SignIn { second_factor_code }
    SignUpSettings { other_plans }
    SignUpSettingsPut { other_plans }
    SingleSignOn { required, providers, revision, config_revision }
    SingleSignOnPut { required }
    TenantQuotas { dropped }
    UnmetRequirement { requirement, organization, slug, name, provider, detail }
    User { has_second_factor }
    WebhookAttempt { duration_ms, request, response }
    WebhookAttemptRequest { headers, body, truncated }
    WebhookAttemptResponse { body, truncated }
}

have_at_least_these_cases! {
    HttpFormat { Batch, Single }
    IntegrationDirection { Out, In }
    IntegrationState { Starting, Active, Failing, Paused, NoWorker }
    LinkKind { EmailChange }
    SaslMechanism { Plain, ScramSha256, ScramSha512 }
    SignInRequirement { IdentityProvider, SecondFactor }
    SuspensionCause { OrganizationSuspended, CreditLimit }
    WebhookFormat { Batch, Single }
}

#[test]
fn error_codes_keep_their_words_and_their_status() {
    for (code, word, status) in [
        (ErrorCode::SecondFactorNeeded, "second_factor_needed", 401),
        (
            ErrorCode::SignInRequirementUnmet,
            "sign_in_requirement_unmet",
            403,
        ),
        (ErrorCode::Suspended, "suspended", 403),
        (ErrorCode::ApprovalPending, "approval_pending", 409),
        (ErrorCode::CreditFinal, "credit_final", 409),
        (ErrorCode::DomainTaken, "domain_taken", 409),
        (ErrorCode::IntegrationConflict, "integration_conflict", 409),
        (ErrorCode::MailNeeded, "mail_needed", 409),
        (ErrorCode::ProviderNeeded, "provider_needed", 409),
        (ErrorCode::SecondFactorEnabled, "second_factor_enabled", 409),
        (ErrorCode::TooManyClients, "too_many_clients", 409),
        (ErrorCode::AlreadyExists, "already_exists", 412),
        (ErrorCode::ListNotReady, "list_not_ready", 503),
        (ErrorCode::NoWorker, "no_worker", 503),
    ] {
        assert_eq!((code.as_str(), code.status()), (word, status));
    }
}
