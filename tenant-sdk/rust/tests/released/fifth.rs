//! The types, members and error codes that the fifth release (commit d90abe7f) added.

use tessera_sdk::types::{
    CapsPatch, CapsPut, ErrorCode, EventData, HealthProblem, HealthProblemKind, HealthState,
    IntegrationMessage, IntegrationStatus, Invoice, InvoiceParty, InvoiceSummary, InvoiceTenant,
    InvoiceTotals, KafkaTarget, MessageOrigin, MqttTarget, NewTenant, ObjectInfo,
    OrganizationDetails, OrganizationLimitsPatch, PlanChangeCharges, PlanPreview, PolicyDecision,
    PolicyTest, PolicyVariable, PostgresqlTarget, Queue, QueueKind, QueuedMessage, QuotaDetails,
    SuspensionCause, TaxNotePut, Template, TemplateFailure, TemplatePut, TemplateStatus,
    TenantCaps, TenantChange, TenantDefinition, TenantDetails, TenantHealth, TokenIssuer,
    TokenIssuerPut, UndeliveredMessages,
};

have_at_least_these_members! {
    CapsPatch { caps }
    CapsPut { caps }
    EventData { integration, integration_id, alert_number }
    HealthProblem { kind, detail }
    IntegrationMessage { tenant, tenant_id }
    IntegrationStatus { looped, retained_copied, possible_loss }
    Invoice { forecast_pending, summary }
    InvoiceParty { tax_note }
    InvoiceSummary { tenant_count, tenants }
    InvoiceTenant { tenant, tenant_slug, plan, base_charges, usage_charges }
    InvoiceTotals { month, currency, invoice_count, base_charges, usage_charges, waived, credit, total }
    KafkaTarget { verify_ca_only, client_certificate, client_key }
    MessageOrigin { id, time, client_id, username }
    MqttTarget { verify_ca_only }
    NewTenant { template, settings }
    ObjectInfo { managed_by }
    OrganizationDetails { tax_note }
    OrganizationLimitsPatch { tenants, members, plans }
    PlanChangeCharges { month, currency, base_charges, increase, decrease, charged_back }
    PlanPreview { charges }
    PolicyDecision { variables }
    PolicyTest { labels, claims }
    PolicyVariable { name, value }
    PostgresqlTarget { verify_ca_only }
    Queue { id, kind, client_id, filter, integration, messages, bytes, last_sequence }
    QueuedMessage { retain, origin, error }
    QuotaDetails { capped, uncapped_limit }
    TaxNotePut { tax_note }
    Template { info, settings, caps, policies, token_issuers, event_webhooks, integrations, adopt }
    TemplateFailure { tenant, tenant_id, reason, failed_at, retry_at }
    TemplatePut { settings, caps, policies, token_issuers, event_webhooks, integrations, adopt }
    TemplateStatus { revision, applied, pending, failed, failures }
    TenantCaps { caps, template_caps, revision, config_revision, applied }
    TenantChange { template }
    TenantDefinition { template, settings }
    TenantDetails { suspended_by_owner, health, template, managed_settings }
    TenantHealth { id, slug, state, problems, connections, integrations, active_integrations }
    TokenIssuer { variable_claims }
    TokenIssuerPut { variable_claims }
    UndeliveredMessages { messages, bytes }
}

have_at_least_these_cases! {
    HealthProblemKind {
        Suspended, NoReports, NoQuorum, NoWorker, IntegrationFailing, Dropping, TemplateError, LimitExceeded,
        MessagesRefused, DeadLetters, IntegrationBehind, IntegrationPaused, IntegrationUnconfirmed, NearLimit, Unknown,
    }
    HealthState { Failing, Warning, Healthy, Unknown }
    QueueKind { Session, SharedSubscription, Backlog, DeadLetters, Unknown }
    SuspensionCause { Owner }
}

#[test]
fn error_codes_keep_their_words_and_their_status() {
    for (code, word, status) in [
        (ErrorCode::ManagedByTemplate, "managed_by_template", 409),
        (ErrorCode::NotDrained, "not_drained", 409),
        (ErrorCode::TemplateConflict, "template_conflict", 409),
    ] {
        assert_eq!((code.as_str(), code.status()), (word, status));
    }
}
