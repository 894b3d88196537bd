//! Registers clients with the node that has their connection.

use tessera_shard::RowError;
use tessera_tenancy::is_http_client;

use super::change::{Change, decoded};
use super::managed;
use crate::command::Attach;
use crate::keys::Row;
use crate::registration::RegistrationRow;
use crate::reply::{AttachOutcome, Reply};

/// Whether a connection to another node has the client identifier for another principal.
pub(super) fn is_of_other_principal(
    change: &Change<'_>,
    attach: &Attach<'_>,
) -> Result<bool, RowError> {
    if attach.owner.is_none() {
        return Ok(false);
    }
    let present = registration(change, attach.client)?;
    Ok(present.is_some_and(|row| row.principal != attach.principal))
}

/// Another node that may have an open connection of the client. If the old connection is on the
/// same node, that node closes it itself.
pub(super) fn elsewhere(
    change: &Change<'_>,
    attach: &Attach<'_>,
) -> Result<Option<AttachOutcome>, RowError> {
    let Some(owner) = attach.owner else {
        return Ok(None);
    };
    let is_open = |row: &RegistrationRow| {
        row.owner.node != owner.node && attach.closed != Some(row.registration)
    };
    let open = registration(change, attach.client)?.filter(is_open);
    Ok(open.map(|row| AttachOutcome::Elsewhere {
        owner: row.owner,
        registration: row.registration,
    }))
}

/// Registers the client with the node that sent the attach, if there are several nodes. Returns the
/// number of the registration.
pub(super) fn register(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
) -> Result<Option<u64>, RowError> {
    let Some(owner) = attach.owner else {
        return Ok(None);
    };
    let client = attach.client;
    if registration(change, client)?.is_none() {
        change.figures.registrations += managed::weight(change, client)?;
    }
    change.figures.last_incarnation += 1;
    let row = RegistrationRow {
        principal: attach.principal,
        owner,
        registration: change.figures.last_incarnation,
    };
    change.put(Row::Registration { client }, &row.encode())?;
    change.note_registered(client);
    Ok(Some(row.registration))
}

/// The connection with this registration is gone.
pub(super) fn unregister(
    change: &mut Change<'_>,
    client: &[u8],
    number: u64,
) -> Result<Reply, RowError> {
    if !is_registered(change, client, number)? {
        return Ok(Reply::Stale);
    }
    remove(change, client)?;
    Ok(Reply::Done)
}

/// Whether the client has this registration.
pub(super) fn is_registered(
    change: &Change<'_>,
    client: &[u8],
    number: u64,
) -> Result<bool, RowError> {
    Ok(self::number(change, client)? == Some(number))
}

/// The number of the client's registration, if it has one.
pub(super) fn number(change: &Change<'_>, client: &[u8]) -> Result<Option<u64>, RowError> {
    let present = registration(change, client)?;
    Ok(present.map(|row| row.registration))
}

/// The client is not connected to any node.
pub(super) fn remove(change: &mut Change<'_>, client: &[u8]) -> Result<(), RowError> {
    if registration(change, client)?.is_some() {
        change.delete(Row::Registration { client })?;
        change.note_registered(client);
        let weight = managed::weight(change, client)?;
        change.figures.registrations = change.figures.registrations.saturating_sub(weight);
        if is_http_client(client) {
            change.figures.http_registrations = change.figures.http_registrations.saturating_sub(1);
        }
    }
    Ok(())
}

fn registration(change: &Change<'_>, client: &[u8]) -> Result<Option<RegistrationRow>, RowError> {
    match change.get(Row::Registration { client })? {
        None => Ok(None),
        Some(value) => decoded(RegistrationRow::decode(&value), "registration").map(Some),
    }
}
