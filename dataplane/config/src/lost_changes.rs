//! Reads from the [log](crate::change_log) the changes that a restored database may have lost.

use std::ops::ControlFlow;

use tessera_tenancy::lost_changes::{AppliedWrite, LogEntry, LogEvent, LostChange};
use tessera_tenancy::{ChangeBody, CredentialId, ObjectId, TenantId, TenantStatus};

use crate::change_log::{decode, encode, writes_after};
use crate::config::Config;
use crate::disk::{Disk, DiskError, RowWrites};
use crate::keys::{self, Bank};
use crate::refused::PushRefused;
use crate::rows;

impl Config {
    /// The next writes in the log, the oldest first. Blocks for the disk.
    pub fn logged_writes(
        &self,
        after: Option<AppliedWrite>,
        max: usize,
    ) -> Result<Vec<AppliedWrite>, DiskError> {
        writes_after(self.disk(), after, max)
    }

    /// Adds the writes of the database that are part of a snapshot in force. Blocks for the disk.
    pub fn complete_log(
        &self,
        history: &[(AppliedWrite, Vec<LogEntry>)],
    ) -> Result<(), PushRefused> {
        let (mut writer, mut writes) = (self.writer()?, RowWrites::new());
        for (write, entries) in history {
            if let Some(key) = keys::logged_write(*write)
                && write.revision <= self.position().1
                && !entries.is_empty()
                && (self.disk().get(&key).map_err(|error| writer.fail(error))?).is_none()
            {
                writes.push((key, Some(encode(entries))));
            }
        }
        match writes.is_empty() {
            true => Ok(()),
            false => self.write(&mut writer, writes),
        }
    }

    /// The changes of a logged write, as far as no later one has undone them. Blocks for the disk.
    pub fn logged_changes(&self, write: AppliedWrite) -> Result<Vec<LostChange>, DiskError> {
        let (Some(key), Some(recorded_at_ms)) =
            (keys::logged_write(write), write.change.recorded_at_ms())
        else {
            return Ok(Vec::new());
        };
        let value = self.disk().get(&key)?.unwrap_or_default();
        let mut changes = Vec::new();
        for entry in decode(&value) {
            let body = self.read_stable(|bank| present_state(self.disk(), bank, entry))?;
            changes.extend(body.map(|body| LostChange {
                tenant: entry.tenant,
                recorded_at_ms,
                is_creation: matches!(
                    entry.event,
                    LogEvent::CredentialCreated | LogEvent::ObjectCreated
                ),
                body,
            }));
        }
        Ok(changes)
    }
}

/// The change that gives the subject its present state. `None`: what the entry says does not hold any more.
fn present_state(
    disk: &dyn Disk,
    bank: Bank,
    entry: LogEntry,
) -> Result<Option<ChangeBody>, DiskError> {
    let LogEntry {
        tenant,
        event,
        subject,
    } = entry;
    let (id, object_id) = (
        CredentialId::from_bytes(subject),
        ObjectId::from_bytes(subject),
    );
    let record = |key: Vec<u8>| {
        disk.get(&key)?
            .as_deref()
            .map(rows::decode_credential)
            .transpose()
    };
    let object = || disk.get(&keys::object(tenant, bank, object_id));
    Ok(match event {
        LogEvent::TenantSuspended => {
            let row = disk.get(&keys::tenant(bank, tenant))?;
            let record = row.as_deref().map(rows::decode_tenant).transpose()?;
            let record =
                record.filter(|one| one.status == TenantStatus::Suspended && !one.is_converting);
            record.map(ChangeBody::Tenant)
        }
        // A conversion removes the former id of a tenant that goes on.
        LogEvent::TenantRemoved => {
            (!has_become_spread(disk, tenant)?).then_some(ChangeBody::TenantRemoved)
        }
        LogEvent::CredentialCreated | LogEvent::CredentialChanged => {
            let record = record(keys::credential(tenant, bank, id))?;
            record.map(|record| ChangeBody::Credential { id, record })
        }
        LogEvent::CredentialRemoved => {
            let is_back = disk.get(&keys::credential(tenant, bank, id))?.is_some();
            let former = record(keys::former(tenant, bank, id))?;
            (!is_back).then_some(ChangeBody::CredentialRemoved { id, former })
        }
        LogEvent::ObjectCreated | LogEvent::ObjectChanged => {
            let object = object()?.as_deref().map(rows::decode_object).transpose()?;
            object.map(|object| ChangeBody::Object {
                id: object_id,
                object,
            })
        }
        LogEvent::ObjectRemoved => {
            (object()?.is_none()).then_some(ChangeBody::ObjectRemoved { id: object_id })
        }
    })
}

fn has_become_spread(disk: &dyn Disk, tenant: TenantId) -> Result<bool, DiskError> {
    let mut is_found = false;
    disk.scan(&keys::spread(&tenant.start_of_successors()), &mut |_, _| {
        is_found = true;
        ControlFlow::Break(())
    })?;
    Ok(is_found && !tenant.is_spread())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::json;
    use tessera_tenancy::{Change, ChangeId, CredentialRecord, Policy, Revision, TimelineId};

    use super::*;
    use crate::disk::MemoryDisk;

    const ACME: TenantId = TenantId::from_bytes([0x10; 16]);
    const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

    fn apply(config: &Config, day: u64, tenant: TenantId, body: ChangeBody) {
        let id = ChangeId::from_hex(&format!("{:012x}7000{:016x}", day * DAY_MS, 1_u64 << 63));
        let revision = Revision(config.position().1.0 + 1);
        let changes = [Change {
            revision,
            tenant,
            body,
        }];
        config
            .apply(TimelineId::from_bytes([1; 16]), &changes, id)
            .unwrap();
    }

    fn tenant(status: &str) -> ChangeBody {
        let record = json!({"slug": "acme", "status": status, "plan": "free", "limits": {}});
        ChangeBody::Tenant(serde_json::from_value(record).unwrap())
    }

    fn credential(number: u8, name: &str) -> ChangeBody {
        ChangeBody::Credential {
            id: CredentialId::from_bytes([number; 16]),
            record: CredentialRecord::new(name.parse().unwrap(), Policy::AllowAll),
        }
    }

    fn removal(number: u8) -> ChangeBody {
        let id = CredentialId::from_bytes([number; 16]);
        ChangeBody::CredentialRemoved { id, former: None }
    }

    /// Read one write at a time, after a restart.
    fn logged(disk: &MemoryDisk) -> Vec<(u64, bool, ChangeBody)> {
        let config = Config::open(Arc::new(disk.clone())).unwrap();
        let (mut after, mut all) = (None, Vec::new());
        while let Some(write) = config.logged_writes(after, 1).unwrap().pop() {
            let changes = config.logged_changes(write).unwrap().into_iter();
            all.extend(changes.map(|one| (one.recorded_at_ms / DAY_MS, one.is_creation, one.body)));
            after = Some(write);
        }
        all
    }

    #[test]
    fn the_log_tells_the_present_state_of_what_has_changed_and_forgets_by_age() {
        let disk = MemoryDisk::new();
        let config = Config::open(Arc::new(disk.clone())).unwrap();
        let bodies = [
            tenant("active"),
            credential(1, "stolen"),
            credential(2, "first"),
            removal(1),
            credential(2, "second"),
            tenant("suspended"),
            removal(2),
            credential(2, "restored"),
            tenant("active"),
        ];
        for (day, body) in (0..).zip(bodies) {
            apply(&config, day, ACME, body);
        }
        let restored = || credential(2, "restored");
        let expected = [
            (2, true, restored()),
            (3, false, removal(1)),
            (4, false, restored()),
            (7, true, restored()),
        ];
        assert_eq!(logged(&disk), expected);
        apply(&config, 94, ACME, tenant("active"));
        assert_eq!(logged(&disk), expected[2..]);
    }

    #[test]
    fn a_conversion_is_no_deletion() {
        let disk = MemoryDisk::new();
        let config = Config::open(Arc::new(disk.clone())).unwrap();
        let (ordinary, spread) = (
            TenantId::new([3; 16], false),
            TenantId::new([3; 16], false).spread_successor([4; 16]),
        );
        apply(&config, 1, ordinary, tenant("active"));
        apply(&config, 2, ordinary, ChangeBody::TenantRemoved);
        assert_eq!(logged(&disk), [(2, false, ChangeBody::TenantRemoved)]);
        apply(&config, 3, spread, tenant("active"));
        assert_eq!(logged(&disk), []);
    }
}
