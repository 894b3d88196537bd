//! Writes the entries of the audit log.
//!
//! A route says what it has changed with an [`Audit`]. The [`Auditor`] adds who did it, and writes the entry in the
//! transaction of the change. `write` does that for every write: its effect must return the audit with its outcome.

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::Serialize;
use serde_json::{Value, json};
use tessera_api_types::QuotaSource;
use tessera_domain::Actor;
use tessera_domain::audit::{States, stored_resource};
use tessera_domain::write_budget::{BudgetKind, BudgetOwner, IfUsedUp};
use tessera_store::{
    AuditLogs, AuditOrigin, AuditRecord, QuotaRows, StoreError, TenantRow, Tx, UserRow,
};
use tessera_tenancy::{OrganizationId, TenantId};

use crate::access::caller::Caller;
use crate::error::ApiError;
use crate::request::write_budget::Charge;
use crate::shape;
use crate::telemetry::request_log::RequestSubject;

/// What an entry says of a change: the resource, and its states as GET shows them.
#[derive(Debug, Clone)]
#[must_use]
pub(crate) struct Audit {
    resource: String,
    before: Option<Value>,
    after: Option<Value>,
    logs: Option<AuditLogs>,
}

impl Audit {
    /// For a member of a collection. `collection` is as in the path, and `name` is what people call the member.
    pub(crate) fn of(collection: &str, name: impl Display) -> Self {
        Self::named(&format!("{collection}/{name}"))
    }

    /// For a resource that its tenant, its organization or the platform has once.
    pub(crate) fn named(resource: &str) -> Self {
        Self {
            resource: stored_resource(resource),
            before: None,
            after: None,
            logs: None,
        }
    }

    /// For a change of a tenant's quotas. It has only the overridden ones: all would not fit into an entry.
    pub(crate) fn of_quotas(before: &QuotaRows, after: &QuotaRows) -> Self {
        Self::named("quotas")
            .before(&overrides_of(before))
            .after(&overrides_of(after))
    }

    pub(crate) fn before(mut self, shown: &impl Serialize) -> Self {
        self.before = state_of(shown);
        self
    }

    pub(crate) fn after(mut self, shown: &impl Serialize) -> Self {
        self.after = state_of(shown);
        self
    }

    /// Puts the entry into the logs of this tenant and of its organization.
    pub(crate) fn in_tenant(self, tenant: &TenantRow) -> Self {
        self.in_log(AuditLogs::of_tenant(tenant))
    }

    /// Puts the entry into the log of this organization.
    pub(crate) fn in_organization(self, id: OrganizationId) -> Self {
        self.in_log(AuditLogs::of_organization(id))
    }

    pub(crate) fn in_log(mut self, logs: AuditLogs) -> Self {
        self.logs = Some(logs);
        self
    }

    /// The tenant whose log gets the entry.
    pub(crate) fn tenant(&self) -> Option<TenantId> {
        Some(self.logs.as_ref()?.tenant.as_ref()?.0)
    }

    /// The organization whose log gets the entry.
    pub(crate) fn organization(&self) -> Option<OrganizationId> {
        self.logs.as_ref()?.organization
    }

    /// Whether a write has left a resource of a tenant as it was. Their states have a revision, so a new secret shows too.
    pub(crate) fn is_unchanged(&self) -> bool {
        self.tenant().is_some() && self.before.is_some() && self.before == self.after
    }

    /// Puts the entry into these logs, unless the route has named others.
    pub(crate) fn or_in_log(mut self, logs: &AuditLogs) -> Self {
        self.logs.get_or_insert_with(|| logs.clone());
        self
    }
}

/// Who writes entries, and for which operation.
#[derive(Debug, Clone)]
pub(crate) struct Auditor {
    origin: AuditOrigin,
    operation: String,
    /// In its own organizations, a user with a platform role is a member like others, and is shown by name.
    memberships: Vec<OrganizationId>,
}

impl Auditor {
    /// For the request of a caller.
    pub(crate) fn of(caller: &Caller) -> Self {
        let mut auditor = Self::of_request(&caller.about, caller.actor, &caller.name);
        if caller.about.sponsor().is_none() {
            auditor.origin.is_staff = caller.reach.is_platform();
            auditor.memberships = caller.reach.memberships();
        }
        auditor
    }

    /// For what the control plane does by itself.
    pub(crate) fn system(operation: &str) -> Self {
        Self {
            origin: AuditOrigin::default(),
            memberships: Vec::new(),
            operation: operation.to_owned(),
        }
    }

    /// What staff do in the account of a user is theirs, and not the user's.
    pub(crate) fn of_request(about: &RequestSubject, actor: Actor, name: &str) -> Self {
        let request = about.origin();
        let (actor, name) = match about.sponsor() {
            Some(sponsor) => (sponsor.actor, format!("{} as {name}", sponsor.name)),
            None => (actor, name.to_owned()),
        };
        Self {
            origin: AuditOrigin {
                actor: Some(actor),
                actor_name: Some(name),
                is_staff: about.sponsor().is_some(),
                address: request.address.map(|address| address.to_string()),
                request_id: Some(request.id),
            },
            operation: request.operation,
            memberships: Vec::new(),
        }
    }

    /// Names the operation of a request that the API document does not have.
    pub(crate) fn for_operation(&self, operation: &str) -> Self {
        Self {
            operation: operation.to_owned(),
            ..self.clone()
        }
    }

    /// Writes an entry, which is committed with the transaction. No budget pays for it, so a customer must not be able to
    /// cause it at will.
    pub(crate) async fn record(&self, tx: &mut Tx, audit: Audit) -> Result<(), StoreError> {
        tx.add_audit_entry(&self.entry(audit)).await
    }

    /// The same for several entries.
    pub(crate) async fn record_all(
        &self,
        tx: &mut Tx,
        audits: Vec<Audit>,
    ) -> Result<(), StoreError> {
        let entries = audits.into_iter().map(|audit| self.entry(audit));
        tx.add_audit_entries(&Vec::from_iter(entries)).await
    }

    /// Writes an entry, as far as its budget allows.
    pub(crate) async fn record_charged(
        &self,
        tx: &mut Tx,
        audit: Audit,
        charge: Charge,
    ) -> Result<(), ApiError> {
        let entry = self.entry(audit);
        if charge.pay(tx, entry.stored_bytes()).await? {
            tx.add_audit_entry(&entry).await?;
        }
        Ok(())
    }

    fn entry(&self, audit: Audit) -> AuditRecord {
        let (mut origin, logs) = (self.origin.clone(), audit.logs.unwrap_or_default());
        origin.is_staff &= !logs
            .organization
            .is_some_and(|id| self.memberships.contains(&id));
        AuditRecord {
            origin,
            logs,
            operation: self.operation.clone(),
            resource: audit.resource,
            states: States::new(audit.before, audit.after),
        }
    }
}

/// Writes an entry for a request in which a user has only just proved who they are.
pub(crate) async fn record_for_user(
    tx: &mut Tx,
    about: &RequestSubject,
    user: &UserRow,
    audit: Audit,
) -> Result<(), ApiError> {
    let mut auditor = Auditor::of_request(about, Actor::User(user.id), user.email.as_str());
    // In an organization, such a request only ever acts as a member.
    auditor.origin.is_staff |= user.platform_role.is_some() && audit.logs.is_none();
    let charge = Charge {
        owner: user
            .platform_role
            .is_none()
            .then_some(BudgetOwner::User(user.id)),
        kind: BudgetKind::SignIns,
        if_used_up: match auditor.operation.as_str() {
            // Whoever has stolen a password must not be able to keep its owner from setting a new one.
            "use_link" | "sign_out" => IfUsedUp::Overdraw,
            _ => IfUsedUp::Refuse,
        },
    };
    auditor.record_charged(tx, audit, charge).await
}

/// `None` for a resource that is `None` itself. Serialising our own shapes cannot fail: no map has keys that are not text.
fn state_of(shown: &impl Serialize) -> Option<Value> {
    let state = serde_json::to_value(shown).ok();
    state.filter(|state| !state.is_null())
}

/// The quotas as GET shows them, without their descriptions, their usage, and those that the plan decides.
fn overrides_of(rows: &QuotaRows) -> Value {
    let quotas = shape::quotas(rows, &BTreeMap::new());
    let overridden = quotas.data.iter();
    let overridden = overridden.filter(|quota| quota.source == QuotaSource::Override);
    let data = overridden.map(|quota| {
        let shown = json!(quota);
        let limit = if quota.capped {
            quota.uncapped_limit
        } else {
            quota.limit
        };
        json!({"name": quota.name, "limit": limit, "reason": quota.reason, "observe": quota.observe,
            "ends_at": shown["ends_at"]})
    });
    json!({"plan": rows.plan, "plan_version": rows.plan_version, "revision": rows.revision,
        "data": data.collect::<Vec<_>>()})
}
