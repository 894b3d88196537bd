//! A node without a replica finds out where some receivers are connected before it routes a message to them.
//!
//! These are the persistent sessions that get it at QoS 0, and the members of shared subscriptions.

use std::ops::Range;

use tessera_mqtt::Qos;
use tessera_session::delivered_qos;
use tokio::time::timeout;

use super::RECEIVERS_PER_TURN;
use crate::publish::targets::{InboxTarget, Targets};
use crate::tenant::Tenant;
use crate::tenant::store_batch::STORE_TIMEOUT;
use crate::tenant::store_future::Transient;

/// Whether a message with this QoS can be routed to the receivers at these positions. If not, this begins to locate them.
#[inline]
pub(crate) fn locate(tenant: &Tenant, qos: Qos, targets: &Targets, span: Range<usize>) -> bool {
    locate_except_backlogs(tenant, (qos, false), targets, span)
}

/// The same, but it leaves integrations out if they [queue QoS 0](super::backlog): the publisher of such a message must not
/// wait for the inbox. A group has the message in its own queue then.
#[inline(always)]
pub(super) fn locate_except_backlogs(
    tenant: &Tenant,
    (qos, queues_qos0): (Qos, bool),
    targets: &Targets,
    span: Range<usize>,
) -> bool {
    tenant.locator.as_ref().is_none_or(|locator| {
        let receivers = receivers_to_locate(qos, targets, &span);
        let needed = receivers.filter(|target| !(queues_qos0 && target.is_integration()));
        locator.prepare(needed.map(|target| &target.client))
    })
}

/// Returns when [`locate`] succeeds for all receivers that it was called for.
pub(crate) async fn until_located(tenant: &Tenant) -> Result<(), Transient> {
    let Some(locator) = &tenant.locator else {
        return Ok(());
    };
    let located = timeout(STORE_TIMEOUT, locator.until_prepared()).await;
    located.map_err(|_elapsed| Transient::Timeout)
}

/// Returns when all receivers are located. It lets other tasks run while it looks at many.
pub(super) async fn locate_in_turns(
    tenant: &Tenant,
    qos: Qos,
    targets: &Targets,
) -> Result<(), Transient> {
    if tenant.locator.is_none() {
        return Ok(());
    }
    let mut are_located = true;
    for first in (0..targets.len()).step_by(RECEIVERS_PER_TURN) {
        if first > 0 {
            tokio::task::yield_now().await;
        }
        are_located &= locate(tenant, qos, targets, first..first + RECEIVERS_PER_TURN);
    }
    match are_located {
        true => Ok(()),
        false => until_located(tenant).await,
    }
}

fn receivers_to_locate<'a>(
    qos: Qos,
    targets: &'a Targets,
    span: &Range<usize>,
) -> impl Iterator<Item = &'a InboxTarget> + use<'a> {
    let inboxes = within(&targets.inboxes, targets.local.len(), span).iter();
    let direct = inboxes.filter(move |one| delivered_qos(qos, one.terms.qos) == Qos::AtMostOnce);
    let groups = within(&targets.groups, targets.len() - targets.groups.len(), span);
    let members = groups.iter().flat_map(|group| &group.stored);
    direct.chain(members)
}

/// Those of the receivers whose positions are in the span. The first one has the position `first`.
fn within<'a, T>(receivers: &'a [T], first: usize, span: &Range<usize>) -> &'a [T] {
    let index = |position: usize| position.saturating_sub(first).min(receivers.len());
    let indexes = index(span.start)..index(span.end);
    receivers.get(indexes).unwrap_or_default()
}
