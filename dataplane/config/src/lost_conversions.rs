//! Notices a tenant that a restored database has under the id from before it became spread.
//!
//! Its data is under the new id, and its former id is empty. So the node takes the tenant for one that is still being converted,
//! until the control plane has repeated the switch. Otherwise devices would lose their sessions, and that switch would erase
//! what they have stored meanwhile.

use std::borrow::Cow;
use std::ops::ControlFlow;

use tessera_tenancy::{Change, ChangeBody, TenantId, TenantSlug, TenantStatus};

use crate::disk::{Disk, DiskError};
use crate::keys;

/// The same changes, in which each such tenant is suspended.
pub(crate) fn suspend_outdated<'a>(
    disk: &dyn Disk,
    mut changes: Cow<'a, [Change]>,
) -> Result<Cow<'a, [Change]>, DiskError> {
    for at in 0..changes.len() {
        if is_outdated(disk, &changes[at], &changes[..at])?
            && let ChangeBody::Tenant(record) = &mut changes.to_mut()[at].body
        {
            record.is_converting |= record.status == TenantStatus::Active;
            record.status = TenantStatus::Suspended;
        }
    }
    Ok(changes)
}

/// `earlier`: the changes before it that are not on the disk yet.
fn is_outdated(disk: &dyn Disk, change: &Change, earlier: &[Change]) -> Result<bool, DiskError> {
    let (ChangeBody::Tenant(record), false) = (&change.body, change.tenant.is_spread()) else {
        return Ok(false);
    };
    let is_deleted = |spread| {
        let mut of_spread = earlier.iter().filter(|change| change.tenant == spread);
        of_spread.any(|change| change.body == ChangeBody::TenantRemoved)
    };
    let successor = successor(disk, change.tenant, &record.slug)?;
    Ok(successor.is_some_and(|spread| !is_deleted(spread)))
}

/// The slug rules out an id that fits by chance. The id rules out another tenant that has got the slug.
fn successor(
    disk: &dyn Disk,
    ordinary: TenantId,
    slug: &TenantSlug,
) -> Result<Option<TenantId>, DiskError> {
    let mut found = None;
    let candidates = keys::spread(&ordinary.start_of_successors());
    disk.scan(&candidates, &mut |key, value| {
        if value != slug.as_str().as_bytes() {
            return ControlFlow::Continue(());
        }
        found = keys::id_at_end(key).map(TenantId::from_bytes);
        ControlFlow::Break(())
    })?;
    Ok(found)
}
