//! Wakes the connections of this node whose queues have changed, and finds the other nodes that have such connections.

use std::collections::BTreeSet;

use tessera_shard::{RowError, Rows, WaitingNodes};
use tessera_tenancy::TenantId;

use crate::handoff::QueueChange;
use crate::keys::is_shared_queue_name;
use crate::owners::{Owners, Registered, SessionKey};
use crate::query;
use crate::shared_members::SharedMembers;

/// If a commit changes more queues, their readers are probably on all nodes, and are not looked up.
const LOOKUPS_MAX: usize = 8;

/// The nodes that need these changes at once. For a simple message to a connected client, that is only its own.
/// `rows` show the changes.
pub(crate) fn nodes_to_wake(
    rows: &dyn Rows,
    changes: &[(TenantId, Vec<QueueChange>)],
) -> Result<WaitingNodes, RowError> {
    let count: usize = changes.iter().map(|(_, changes)| changes.len()).sum();
    if count > LOOKUPS_MAX {
        return Ok(WaitingNodes::All);
    }
    let mut nodes = Vec::new();
    for (tenant, changes) in changes {
        for QueueChange { name, appended } in changes {
            // Publishers on any node read how full queues are: to evict from offline ones, and to choose a member of a group.
            if appended
                .as_ref()
                .is_none_or(|new| new.delivery.share.is_some())
            {
                return Ok(WaitingNodes::All);
            }
            nodes.extend(query::registration(rows, *tenant, name)?.map(|row| row.owner.node));
        }
    }
    Ok(WaitingNodes::Only(nodes))
}

/// Wakes each owner once, in the order in which the queues grew, and then members of shared subscriptions.
///
/// Owners are looked up only after the commit. One that registers between a command and its commit does not see
/// the new messages in its first fetch, so it must be woken too.
pub(crate) fn wake_readers(
    owners: &Owners,
    shared_members: &SharedMembers,
    changes: impl Iterator<Item = (TenantId, QueueChange)>,
) {
    if owners.is_empty() {
        return;
    }
    let commit = owners.next_commit();
    let (mut to_wake, mut shared_queues) = (Vec::new(), BTreeSet::new());
    for (tenant, QueueChange { name, appended }) in changes {
        if is_shared_queue_name(&name) {
            shared_queues.insert((SessionKey::of_bytes(tenant, &name), tenant.partition()));
        } else {
            let note = |registered: &Registered| registered.note_change(commit, appended);
            to_wake.extend(owners.with(tenant.whole(), &name, note).flatten());
        }
    }
    // Only now, so that each owner writes all of its messages at once.
    to_wake.iter().for_each(|owner| owner.available());
    for (share, partition) in &shared_queues {
        shared_members.notify(share, *partition);
    }
}

/// Any queue of these tenants may have changed. Their owners read the rows again.
pub(crate) fn wake_all(
    owners: &Owners,
    shared_members: &SharedMembers,
    is_meant: impl Fn(TenantId) -> bool,
) {
    for registered in owners.all_of(is_meant) {
        if let Some(progress) = registered.progress {
            progress.close_handoff();
        }
        registered.owner.available();
    }
    shared_members.notify_all();
}
