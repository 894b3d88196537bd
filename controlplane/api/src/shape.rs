//! From rows to the shapes of the API.

pub(crate) mod people;

use std::collections::BTreeMap;

use tessera_api_types as shape;
use tessera_domain::billing::SpendStop;
use tessera_domain::{Role, Scopes};
use tessera_store::{
    ApiKeyRow, CredentialRow, OrganizationRow, PlanRow, QuotaRows, TenantRow, UsageRow,
};
use tessera_tenancy::{
    LIMITS, LimitCode, LimitRow, PasswordHash, Policy, Revision, Statements, TenantSlug,
    TenantStatus,
};
use time::OffsetDateTime;

pub(crate) fn organization(
    row: OrganizationRow,
    config: Option<Revision>,
) -> shape::OrganizationDetails {
    let mut organization =
        shape::OrganizationDetails::new(row.id, row.slug, row.name, row.revision, row.created_at);
    organization.config_revision = config.map(|revision| revision.0);
    organization.suspension_reason = row.suspension_reason;
    organization.billing_address = row.billing_address;
    organization.tax_id = row.tax_id;
    organization.customer_id = row.customer_id;
    organization.tax_note = row.tax_note;
    organization
}

pub(crate) fn organization_limits(
    row: OrganizationRow,
    config: Option<Revision>,
) -> shape::OrganizationLimits {
    let mut limits = shape::OrganizationLimits::default();
    limits.tenants = row.limits.tenants.map(u64::from);
    limits.members = row.limits.members.map(u64::from);
    limits.plans = row.limits.plans;
    limits.revision = row.revision;
    limits.config_revision = config.map(|revision| revision.0);
    limits
}

pub(crate) fn plan(row: PlanRow) -> shape::PlanVersion {
    let limits = LIMITS.iter().map(|limit| shape::PlanLimit {
        name: limit.name.to_owned(),
        limit: row.limits.get(limit.code),
        unit: limit.unit.to_owned(),
    });
    shape::PlanVersion::new(row.slug, row.version, limits.collect())
}

pub(crate) fn tenant(row: TenantRow) -> shape::TenantDetails {
    let status = row.effective_status();
    let mut tenant = shape::TenantDetails::new(
        row.id,
        row.slug,
        row.plan,
        row.revision,
        row.config_revision.0,
        row.created_at,
        row.updated_at,
    );
    tenant.status = match status {
        TenantStatus::Active => shape::TenantStatus::Active,
        TenantStatus::Suspended => shape::TenantStatus::Suspended,
    };
    tenant.organization = row.organization;
    tenant.labels = row.labels;
    tenant.settings = row.settings.effective();
    tenant.deletion_protection = row.deletion_protection;
    if let Some(template) = row.template {
        tenant.template = Some(template.name.to_string());
        tenant.managed_settings = template.settings;
    }
    tenant.suspended_by_owner = row.suspended_by_owner;
    tenant.suspended_for = match (row.status, row.stop) {
        (TenantStatus::Suspended, _) => Some(shape::SuspensionCause::Operator),
        (_, Some(SpendStop::OrganizationSuspended)) => {
            Some(shape::SuspensionCause::OrganizationSuspended)
        }
        (_, Some(SpendStop::OwnerSuspended)) => Some(shape::SuspensionCause::Owner),
        (_, Some(SpendStop::CreditLimit)) => Some(shape::SuspensionCause::CreditLimit),
        (_, Some(SpendStop::OwnLimit)) => Some(shape::SuspensionCause::SpendLimit),
        (_, Some(SpendStop::OrganizationLimit)) => {
            Some(shape::SuspensionCause::OrganizationSpendLimit)
        }
        (_, None) => None,
    };
    tenant
}

pub(crate) fn credential(row: CredentialRow, tenant: &TenantSlug) -> shape::CredentialDetails {
    let policy = policy(&row.resolved_policy());
    let secrets = row.secrets.into_iter().map(|secret| shape::LiveSecret {
        key_id: secret.key_id,
        created_at: secret.created_at,
    });
    let passwords = row.passwords.iter().map(|password| shape::LivePassword {
        method: method_of(&password.hash).to_owned(),
        created_at: password.created_at,
    });
    let certificates = row.certificates.iter();
    let certificates = certificates.map(|certificate| shape::AcceptedCertificate {
        fingerprint: certificate.fingerprint,
        created_at: certificate.created_at,
    });
    let mqtt_username = format!("{tenant}.{}", row.username);
    let mut details = shape::CredentialDetails::new(
        row.id,
        row.username,
        mqtt_username,
        row.revision,
        row.config_revision.0,
        row.created_at,
        row.updated_at,
    );
    details.secrets = secrets.collect();
    details.policy = policy;
    details.policy_name = row.shared_policy.map(|shared| shared.name);
    details.passwords = passwords.collect();
    details.certificates = certificates.collect();
    details.labels = row.labels;
    details.last_used_at = row.last_used_at;
    details
}

/// The first part of a hash, which says how it was made.
fn method_of(hash: &PasswordHash) -> &str {
    hash.as_str().split('$').nth(1).unwrap_or_default()
}

pub(crate) fn api_key(row: ApiKeyRow, config: Option<Revision>) -> shape::ApiKeyDetails {
    let mut key = shape::ApiKeyDetails::new(
        row.id,
        row.name,
        role(row.terms.role),
        row.key_id,
        row.revision,
        row.created_at,
    );
    key.config_revision = config.map(|revision| revision.0);
    key.tenant = row.owner.tenant();
    key.organization = row.owner.organization();
    key.scopes = row.terms.scopes.map(Scopes::names);
    key.expires_at = row.terms.expires_at;
    key.created_by = row.created_by.map(|actor| actor.to_string());
    key.last_used_at = row.last_used_at;
    key
}

pub(crate) fn quotas(rows: &QuotaRows, usage: &BTreeMap<String, UsageRow>) -> shape::TenantQuotas {
    let mut quotas = shape::TenantQuotas::new(
        LIMITS.iter().map(|limit| quota(rows, limit)).collect(),
        rows.plan.clone(),
        rows.plan_version,
        rows.revision,
        rows.config_revision.0,
    );
    quotas.dropped = tessera_store::dropped_by_reason(usage);
    let (uncapped, effective) = (rows.overrides.effective(&rows.granted), rows.effective());
    for (quota, limit) in quotas.data.iter_mut().zip(&LIMITS) {
        if effective.get(limit.code) != uncapped.get(limit.code) {
            (quota.capped, quota.uncapped_limit) = (true, quota.limit);
            quota.limit = effective.get(limit.code);
        }
        if let Some(to) = rows.overrides.get(limit.code) {
            quota.observe = to.observe;
            quota.ends_at = to
                .ends_at
                .and_then(|at| OffsetDateTime::from_unix_timestamp(at.try_into().ok()?).ok());
        }
        let used = usage.get(limit.name);
        if limit.kind.is_measured() {
            quota.usage = Some(used.map_or(0, |used| used.usage));
            quota.peak = Some(used.map_or(0, |used| used.peak));
        } else if limit.code == LimitCode::Credentials {
            quota.usage = Some(rows.credentials);
        } else if limit.code == LimitCode::Integrations {
            quota.usage = Some(rows.integrations);
        }
        if limit.is_counted() || used.is_some_and(|used| used.exceeded > 0) {
            quota.exceeded = Some(used.map_or(0, |used| used.exceeded));
        }
        quota.reported_at = used.map(|used| used.reported_at);
    }
    quotas
}

pub(crate) const fn role(role: Role) -> shape::Role {
    match role {
        Role::PlatformAdmin => shape::Role::PlatformAdmin,
        Role::PlatformViewer => shape::Role::PlatformViewer,
        Role::TenantAdmin => shape::Role::TenantAdmin,
        Role::TenantViewer => shape::Role::TenantViewer,
    }
}

/// A policy whose shared statements are in their place; null is everything.
pub(crate) fn policy(policy: &Policy) -> Option<shape::PolicyRules> {
    let statements = match policy {
        Policy::AllowAll => return None,
        Policy::Statements(statements) => statements_of(statements),
        Policy::Shared(_) => Vec::new(),
    };
    Some(shape::PolicyRules { statements })
}

pub(crate) fn statements_of(statements: &Statements) -> Vec<shape::PolicyRule> {
    let statements = statements.as_slice().iter().cloned();
    statements.map(shape::PolicyRule::from).collect()
}

fn quota(rows: &QuotaRows, limit: &LimitRow) -> shape::QuotaDetails {
    let at_limit = shape::AtLimit {
        v5: limit.at_limit.v5.to_owned(),
        v3: limit.at_limit.v3.to_owned(),
    };
    let mut quota = shape::QuotaDetails::new(
        limit.name.to_owned(),
        limit.unit.to_owned(),
        limit.kind.scope().to_owned(),
        at_limit,
        limit.doc.to_owned(),
    );
    quota.plan_limit = rows.granted.get(limit.code);
    quota.limit = quota.plan_limit;
    if let Some(to) = rows.overrides.get(limit.code) {
        quota.source = shape::QuotaSource::Override;
        quota.limit = to.limit.map(|value| value.min(limit.value_max));
        quota.reason.clone_from(&to.reason);
    }
    quota
}
