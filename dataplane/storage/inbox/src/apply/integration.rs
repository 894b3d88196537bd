//! The commands about [integrations](crate::integration).

use tessera_shard::RowError;
use tessera_tenancy::ObjectId;

use super::change::{Change, decoded};
use super::{acknowledge, attach, managed, registration, remove};
use crate::bounds::REMOVED_BYTES_MAX;
use crate::command::{Attach, Fence, IntegrationCommand};
use crate::integration::{ManagedRow, managed_name};
use crate::keys::{Row, integration_of, managed_of};
use crate::reply::Reply;
use crate::rows::Presence;
use crate::settlement::Settlement;
use crate::tenant_bounds::TenantBounds;

pub(super) fn apply(
    change: &mut Change<'_>,
    command: &IntegrationCommand<'_>,
) -> Result<Reply, RowError> {
    match command {
        IntegrationCommand::Attach(request) => attach_managed(change, request),
        IntegrationCommand::Settle(fence, settlement) => settle(change, *fence, *settlement),
        IntegrationCommand::Remove(integration) => remove_step(change, *integration),
        IntegrationCommand::CountDropped(integration, count) => {
            managed::add_dropped(change, *integration, *count).map(|()| Reply::Done)
        }
    }
}

fn attach_managed(change: &mut Change<'_>, request: &Attach<'_>) -> Result<Reply, RowError> {
    let Some(integration) = integration_of(request.client) else {
        return Ok(Reply::Malformed);
    };
    managed::manage(change, request.client)?;
    let mut row = managed::integration_row(change, integration)?.unwrap_or_default();
    if row.principal.replace(request.principal) != Some(request.principal) {
        change.put(Row::Integration(integration), &row.encode())?;
    }
    change.bounds = TenantBounds::default();
    attach::attach(change, request)
}

fn settle(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    Settlement {
        from,
        below,
        unsent,
        is_counted,
    }: Settlement,
) -> Result<Reply, RowError> {
    if change.owned(fence)?.is_some()
        && let Some((key, row)) = managed::row_of(change, fence.client)?
        && below >= row.settled_below
    {
        let dropped = match row.epoch == fence.epoch {
            true => unsent.saturating_sub(row.unsent),
            // What was dropped before this owner began can no longer be acknowledged.
            false => unsent.saturating_add(from.saturating_sub(row.settled_below)),
        };
        if is_counted {
            let acknowledged = (below - row.settled_below).saturating_sub(dropped);
            count_acknowledged(change, fence.client, row, acknowledged)?;
        }
        managed::count_dropped(change, fence.client, dropped)?;
        let settled = ManagedRow {
            settled_below: below,
            epoch: fence.epoch,
            unsent,
        };
        change.put(key, &settled.encode())?;
    }
    acknowledge::acknowledge(change, fence, below)
}

/// `before` is how far the consumer's queue was settled without these messages.
fn count_acknowledged(
    change: &mut Change<'_>,
    consumer: &[u8],
    before: ManagedRow,
    count: u64,
) -> Result<(), RowError> {
    let Some(integration) = integration_of(consumer).filter(|_| count > 0) else {
        return Ok(());
    };
    let Some(mut row) = managed::integration_row(change, integration)? else {
        return Ok(());
    };
    // At least so many were acknowledged before the count began. A partition may not know its queue's former drops.
    let uncounted = match change.tenant().is_spread() {
        true => 0,
        false => before.settled_below.saturating_sub(row.dropped),
    };
    row.acknowledged = Some(row.acknowledged.unwrap_or(uncounted).saturating_add(count));
    change.put(Row::Integration(integration), &row.encode())
}

/// [`Reply::Busy`]: the next client still has a connection.
fn remove_step(change: &mut Change<'_>, integration: ObjectId) -> Result<Reply, RowError> {
    let span = managed_of(change.tenant(), integration);
    let Some((key, _)) = change.page(&span, 1, REMOVED_BYTES_MAX)?.rows.pop() else {
        change.delete(Row::Integration(integration))?;
        return Ok(Reply::Done);
    };
    let name = decoded(managed_name(&key), "key")?;
    let queue = change.session(name)?;
    if queue.is_some_and(|queue| queue.presence == Presence::Online)
        || registration::number(change, name)?.is_some()
    {
        return Ok(Reply::Busy);
    }
    if let Some(queue) = queue {
        change.delete(Row::Transfer { queue: name })?;
        remove::end(change, name, queue)?;
    }
    change.delete_key(&key)?;
    Ok(Reply::More)
}
