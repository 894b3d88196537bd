//! The responses and audit entries of writes to a tenant.

use tessera_store::TenantRow;

use crate::request::audit::Audit;
use crate::request::outcome::{Audited, Outcome};
use crate::shape;

pub(super) fn created(row: TenantRow) -> Audited {
    let (location, audit) = (format!("/v1/tenants/{}", row.id), audit_of(&row));
    let (revision, config) = (row.revision, row.config_revision);
    let shown = shape::tenant(row);
    Outcome::created(location, revision, &shown, config).audited(audit.after(&shown))
}

pub(super) fn changed(old: TenantRow, row: TenantRow) -> Audited {
    with_state_after(audit_of(&row).before(&shape::tenant(old)), row)
}

pub(super) fn unchanged(row: TenantRow) -> Audited {
    changed(row.clone(), row)
}

/// Both organizations get an entry, and neither learns of the other.
pub(super) fn moved(old: TenantRow, row: TenantRow) -> Audited {
    if old.organization.is_none() || old.organization == row.organization {
        return changed(old, row);
    }
    let left = audit_of(&old).before(&shape::tenant(old));
    let mut audited = with_state_after(audit_of(&row), row);
    audited.audits.insert(0, left);
    audited
}

fn with_state_after(audit: Audit, row: TenantRow) -> Audited {
    let (revision, config) = (row.revision, row.config_revision);
    let shown = shape::tenant(row);
    Outcome::ok(revision, &shown, config).audited(audit.after(&shown))
}

pub(super) fn audit_of(row: &TenantRow) -> Audit {
    Audit::of("tenants", &row.slug).in_tenant(row)
}
