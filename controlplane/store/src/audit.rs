//! The entries of the audit log: adding them, and deleting those that have expired. [`crate::audit_pages`] reads them.

use tessera_domain::Actor;
use tessera_domain::audit::States;
use tessera_domain::write_budget::ROW_BYTES;
use tessera_tenancy::{OrganizationId, TenantId, TenantSlug};

use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};
use crate::tenants::TenantRow;

/// What the column `actor` has for a job.
pub(crate) const SYSTEM: &str = "system";

/// The logs that have an entry. That of the platform has every entry.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AuditLogs {
    /// The tenant in which it happened.
    pub tenant: Option<(TenantId, TenantSlug)>,
    /// The organization in which it happened, or that owns the tenant now.
    pub organization: Option<OrganizationId>,
}

impl AuditLogs {
    /// The logs of a tenant and of its organization.
    pub fn of_tenant(tenant: &TenantRow) -> Self {
        Self {
            tenant: Some((tenant.id, tenant.slug.clone())),
            organization: tenant.organization,
        }
    }

    /// The log of an organization.
    pub const fn of_organization(id: OrganizationId) -> Self {
        Self {
            tenant: None,
            organization: Some(id),
        }
    }
}

/// Who did something, and by which request. The default is a job.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AuditOrigin {
    /// The key or the user.
    pub actor: Option<Actor>,
    /// The name of the key, or the mail address of the user.
    pub actor_name: Option<String>,
    /// Whether the actor has a role of the platform.
    pub is_staff: bool,
    /// The IP address from which the request came.
    pub address: Option<String>,
    /// The id of the request.
    pub request_id: Option<String>,
}

/// What an entry says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditRecord {
    /// Who did it.
    pub origin: AuditOrigin,
    /// Where it happened.
    pub logs: AuditLogs,
    /// What was done.
    pub operation: String,
    /// What it was done to.
    pub resource: String,
    /// The resource before and after.
    pub states: States,
}

impl AuditRecord {
    /// About how many bytes the database needs for it.
    pub fn stored_bytes(&self) -> u64 {
        let texts = [
            &self.states.before,
            &self.states.after,
            &self.origin.actor_name,
            &self.origin.request_id,
        ];
        let texts: usize = texts.into_iter().flatten().map(String::len).sum();
        // The resource is also in an index of each of the three logs.
        (ROW_BYTES + texts + 4 * self.resource.len()) as u64
    }
}

impl Tx {
    /// Adds an entry. The database gives it its time. The view of a tenant can add only entries of that tenant.
    pub async fn add_audit_entry(&mut self, record: &AuditRecord) -> Result<(), StoreError> {
        self.add_audit_entries(std::slice::from_ref(record)).await
    }

    /// The same for several entries, in one statement.
    pub async fn add_audit_entries(&mut self, records: &[AuditRecord]) -> Result<(), StoreError> {
        fn column<'a, T>(records: &'a [AuditRecord], of: impl Fn(&'a AuditRecord) -> T) -> Vec<T> {
            records.iter().map(of).collect()
        }
        self.run(sqlx::query!(
            r#"insert into audit_entries (tenant_id, tenant_slug, organization_id, actor, actor_name, is_staff,
                address, request_id, operation, resource, before, after)
            select * from unnest($1::bytea[], $2::text[], $3::bytea[], $4::text[], $5::text[], $6::boolean[],
                $7::text[], $8::text[], $9::text[], $10::text[], $11::text[], $12::text[])"#,
            column(records, |one| one.logs.tenant.as_ref().map(|(id, _)| &id.as_bytes()[..])) as _,
            column(records, |one| one.logs.tenant.as_ref().map(|(_, slug)| slug.as_str())) as _,
            column(records, |one| one.logs.organization.as_ref().map(|id| &id.as_bytes()[..])) as _,
            &column(records, |one| one.origin.actor.map_or_else(|| SYSTEM.to_owned(), |actor| actor.to_string())),
            column(records, |one| one.origin.actor_name.as_deref()) as _,
            &column(records, |one| one.origin.is_staff),
            column(records, |one| one.origin.address.as_deref()) as _,
            column(records, |one| one.origin.request_id.as_deref()) as _,
            column(records, |one| one.operation.as_str()) as _,
            column(records, |one| one.resource.as_str()) as _,
            column(records, |one| one.states.before.as_deref()) as _,
            column(records, |one| one.states.after.as_deref()) as _
        ))
        .await?;
        self.has_audit_entry |= !records.is_empty();
        Ok(())
    }

    /// Whether this transaction has added an entry.
    pub const fn has_audit_entry(&self) -> bool {
        self.has_audit_entry
    }

    /// Deletes some of the entries that are older than 400 days. Row security refuses to delete younger ones.
    pub async fn prune_audit_entries(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from audit_entries where ctid = any(array(
                select ctid from audit_entries where at < now() - interval '400 days' order by at limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}
