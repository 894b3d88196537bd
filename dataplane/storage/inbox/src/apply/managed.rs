//! What other commands do differently for the sessions and shared queues of an [integration](crate::integration).
//!
//! For any other name, these functions read no row.

use tessera_shard::RowError;
use tessera_tenancy::ObjectId;

use super::change::{Change, decoded};
use crate::bounds::REMOVED_BYTES_MAX;
use crate::integration::{IntegrationRow, MANAGED_ROWS_MAX, ManagedRow, managed_name};
use crate::keys::{Row, integration_of, is_shared_queue_name, managed_of};
use crate::rows::SessionRow;

/// The key and the value of a name's managed row, if it has one.
pub(super) fn row_of<'a>(
    change: &Change<'_>,
    name: &'a [u8],
) -> Result<Option<(Row<'a>, ManagedRow)>, RowError> {
    let Some(integration) = integration_of(name) else {
        return Ok(None);
    };
    let key = Row::Managed { integration, name };
    let Some(value) = change.get(key)? else {
        return Ok(None);
    };
    Ok(Some((
        key,
        decoded(ManagedRow::decode(&value), "managed queue")?,
    )))
}

pub(super) fn is_managed(change: &Change<'_>, name: &[u8]) -> Result<bool, RowError> {
    row_of(change, name).map(|row| row.is_some())
}

/// What a connection, session or subscription of this client adds to its tenant's figures. Integrations take no place from devices.
pub(super) fn weight(change: &Change<'_>, client: &[u8]) -> Result<u64, RowError> {
    is_managed(change, client).map(|is_managed| u64::from(!is_managed))
}

pub(super) fn integration_row(
    change: &Change<'_>,
    integration: ObjectId,
) -> Result<Option<IntegrationRow>, RowError> {
    let value = change.get(Row::Integration(integration))?;
    let row = value.map(|value| decoded(IntegrationRow::decode(&value), "integration"));
    row.transpose()
}

/// Makes a name managed, if it is reserved for an integration.
pub(super) fn manage(change: &mut Change<'_>, name: &[u8]) -> Result<(), RowError> {
    let Some(integration) = integration_of(name) else {
        return Ok(());
    };
    if is_managed(change, name)? {
        return Ok(());
    }
    if integration_row(change, integration)?.is_none() {
        change.put(
            Row::Integration(integration),
            &IntegrationRow::default().encode(),
        )?;
        // The leader checks that the integration still exists: this command may have come late.
        change.note_due(0);
    }
    change.figures.has_had_integrations = true;
    change.put(
        Row::Managed { integration, name },
        &ManagedRow::default().encode(),
    )
}

/// Counts messages that the queue of this name has lost for certain.
pub(super) fn count_dropped(
    change: &mut Change<'_>,
    name: &[u8],
    count: u64,
) -> Result<(), RowError> {
    match integration_of(name) {
        Some(integration) if count > 0 => add_dropped(change, integration, count),
        Some(_) | None => Ok(()),
    }
}

/// Does nothing if the integration is deleted.
pub(super) fn add_dropped(
    change: &mut Change<'_>,
    integration: ObjectId,
    count: u64,
) -> Result<(), RowError> {
    if let Some(mut row) = integration_row(change, integration)? {
        row.dropped = row.dropped.saturating_add(count);
        change.put(Row::Integration(integration), &row.encode())?;
    }
    Ok(())
}

/// A session or shared queue ends. A client stays managed, because it may still have a connection.
pub(super) fn end(
    change: &mut Change<'_>,
    name: &[u8],
    queue: &SessionRow,
) -> Result<(), RowError> {
    let Some((key, row)) = row_of(change, name)? else {
        return Ok(());
    };
    if is_shared_queue_name(name) {
        return change.delete(key);
    }
    count_dropped(change, name, row.unsettled(name, queue))?;
    change.put(key, &ManagedRow::default().encode())
}

/// A queue that can take the messages of an ended queue of an integration's group. Any of the group's will do, because
/// each consumer subscribes to all filters.
pub(super) fn successor(
    change: &mut Change<'_>,
    ended: &[u8],
) -> Result<Option<(Vec<u8>, SessionRow)>, RowError> {
    let Some(integration) = integration_of(ended).filter(|_| is_shared_queue_name(ended)) else {
        return Ok(None);
    };
    let span = managed_of(change.tenant(), integration);
    let page = change.page(&span, MANAGED_ROWS_MAX, REMOVED_BYTES_MAX)?;
    let mut names = page.rows.iter().filter_map(|(key, _)| managed_name(key));
    let Some(name) = names.find(|name| is_shared_queue_name(name)) else {
        return Ok(None);
    };
    Ok(change.session(name)?.map(|queue| (name.to_vec(), queue)))
}
