//! Remembers what the changes of the last weeks were about, so that a restored database gets them back.
//!
//! An entry only names its subject. What the subject is now comes from the rows in force, so the log holds no secret.

use std::ops::ControlFlow;

use tessera_tenancy::lost_changes::{AppliedWrite, LogEntry, LogEvent};
use tessera_tenancy::{Change, CredentialId, HistoryPoint, ObjectId, TenantId};

use crate::disk::{Disk, DiskError, RowWrites};
use crate::keys::{self, Bank};

/// For how long before its newest entry the log reaches back. It is no count, or one tenant's import would push out the
/// revocations of the others.
const KEPT_FOR_MS: u64 = 90 * 24 * 60 * 60 * 1_000;
/// Old rows that one write removes. It adds only one, so the log shrinks.
const PRUNED_PER_WRITE: usize = 4;
const ENTRY_BYTES: usize = 33;

/// The rows that log a write. Call it before the changes are on the disk.
pub(crate) fn rows_for(
    disk: &dyn Disk,
    bank: Bank,
    changes: &[Change],
    end: HistoryPoint,
) -> Result<RowWrites, DiskError> {
    let write = end.change.map(|change| AppliedWrite {
        revision: end.revision,
        change,
    });
    let Some((write, key)) = write.zip(write.and_then(keys::logged_write)) else {
        return Ok(RowWrites::new());
    };
    let entries = changes
        .iter()
        .filter_map(|change| LogEntry::of(change.tenant, &change.body));
    let entries = entries.map(|entry| noting_creation(disk, bank, entry));
    let value = encode(&entries.collect::<Result<Vec<_>, _>>()?);
    let is_old = |old: &AppliedWrite| {
        let expires_at = old.change.recorded_at_ms().map(|at| at + KEPT_FOR_MS);
        expires_at < write.change.recorded_at_ms()
    };
    let old = writes_after(disk, None, PRUNED_PER_WRITE)?.into_iter();
    let old = old.filter(is_old).filter_map(keys::logged_write);
    let new = (!value.is_empty()).then_some((key, Some(value)));
    Ok(old.map(|key| (key, None)).chain(new).collect())
}

pub(crate) fn writes_after(
    disk: &dyn Disk,
    after: Option<AppliedWrite>,
    max: usize,
) -> Result<Vec<AppliedWrite>, DiskError> {
    let (all, mut writes) = (keys::change_log(), Vec::new());
    let from = after.and_then(keys::logged_write);
    disk.scan_from(&all, from.as_ref().unwrap_or(&all), &mut |key, _| {
        writes.extend(keys::write_of(key).filter(|write| Some(*write) != after));
        match writes.len() < max {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(()),
        }
    })?;
    Ok(writes)
}

fn noting_creation(disk: &dyn Disk, bank: Bank, entry: LogEntry) -> Result<LogEntry, DiskError> {
    let LogEntry {
        tenant, subject, ..
    } = entry;
    let (key, event) = if entry.event == LogEvent::CredentialChanged {
        (
            keys::credential(tenant, bank, CredentialId::from_bytes(subject)),
            LogEvent::CredentialCreated,
        )
    } else if entry.event == LogEvent::ObjectChanged {
        (
            keys::object(tenant, bank, ObjectId::from_bytes(subject)),
            LogEvent::ObjectCreated,
        )
    } else {
        return Ok(entry);
    };
    Ok(disk
        .get(&key)?
        .map_or(LogEntry { event, ..entry }, |_| entry))
}

pub(crate) fn encode(entries: &[LogEntry]) -> Vec<u8> {
    let mut value = Vec::with_capacity(entries.len() * ENTRY_BYTES);
    for entry in entries {
        value.extend(entry.tenant.as_bytes());
        value.push(entry.event as u8);
        value.extend(entry.subject);
    }
    value
}

/// Leaves out what a later version has written.
pub(crate) fn decode(value: &[u8]) -> impl Iterator<Item = LogEntry> {
    value.chunks(ENTRY_BYTES).filter_map(decode_entry)
}

fn decode_entry(bytes: &[u8]) -> Option<LogEntry> {
    let (tenant, rest) = bytes.split_first_chunk()?;
    let (event, subject) = rest.split_first()?;
    Some(LogEntry {
        tenant: TenantId::from_bytes(*tenant),
        event: LogEvent::ALL.into_iter().find(|one| *one as u8 == *event)?,
        subject: subject.try_into().ok()?,
    })
}
