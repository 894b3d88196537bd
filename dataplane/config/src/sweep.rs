//! Removes rows that are not in use any more, in bounded steps.

use std::ops::ControlFlow;

use tessera_tenancy::{CredentialId, TenantId};

use crate::config::{Config, Writer};
use crate::disk::{Disk, DiskError, RowWrites};
use crate::draft::{Draft, Purpose};
use crate::keys::{self, Bank, Kind, NOBODY};
use crate::refused::PushRefused;
use crate::rows;

type Row = (Vec<u8>, Vec<u8>);

/// Rows that one step looks for. A credential takes up to four.
const STEP_ROWS: usize = 1_024;

impl Config {
    /// One step: rows of removed tenants, then of the bank that is neither in force nor staged.
    /// Costs one durable write while there is something to sweep, otherwise some empty scans.
    pub(crate) fn sweep_step(&self) -> Result<(), PushRefused> {
        let mut writer = self.writer()?;
        let bank = self.memory().read().view().bank;
        let mut writes = removed_tenants(self.disk(), bank).map_err(|error| writer.fail(error))?;
        if writes.is_empty() && writer.staging.is_none() {
            writes = unused_bank(self.disk(), bank.other()).map_err(|error| writer.fail(error))?;
        }
        if writes.is_empty() {
            return Ok(());
        }
        self.write(&mut writer, writes)
    }

    /// Empties a bank that is not in force.
    pub(crate) fn clear(&self, writer: &mut Writer, bank: Bank) -> Result<(), PushRefused> {
        loop {
            let writes = unused_bank(self.disk(), bank).map_err(|error| writer.fail(error))?;
            if writes.is_empty() {
                return Ok(());
            }
            self.write(writer, writes)?;
        }
    }
}

/// The writes that remove some credentials of a removed tenant.
fn removed_tenants(disk: &dyn Disk, bank: Bank) -> Result<RowWrites, DiskError> {
    let orphans = first_rows(disk, &keys::kind(NOBODY, bank, Kind::Orphan), 1)?;
    let Some((orphan, _)) = orphans.into_iter().next() else {
        return Ok(RowWrites::new());
    };
    let tenant = id_of("tenant", &orphan).map(TenantId::from_bytes)?;
    let credentials = keys::kind(tenant, bank, Kind::Credential);
    let credentials = first_rows(disk, &credentials, STEP_ROWS)?;
    if credentials.is_empty() {
        let former = keys::kind(tenant, bank, Kind::Former);
        let former = first_rows(disk, &former, STEP_ROWS)?;
        if former.is_empty() {
            let mut draft = Draft::new(disk, bank, Purpose::Changes);
            draft.forget_objects(tenant)?;
            let mut writes = draft.into_writes();
            writes.push((orphan, None));
            return Ok(writes);
        }
        return Ok(removals(former));
    }
    let mut draft = Draft::new(disk, bank, Purpose::Changes);
    for (key, value) in credentials {
        let id = id_of("credential", &key).map(CredentialId::from_bytes)?;
        draft.forget(tenant, id, &rows::decode_credential(&value)?)?;
    }
    Ok(draft.into_writes())
}

/// The writes that remove some rows of a bank. A tenant's own rows go before the row that finds
/// them, so that an interrupted sweep is taken up again.
fn unused_bank(disk: &dyn Disk, bank: Bank) -> Result<RowWrites, DiskError> {
    let mut unused = Vec::new();
    for kind in [Kind::Tenant, Kind::Orphan] {
        for (finder, _) in first_rows(disk, &keys::kind(NOBODY, bank, kind), STEP_ROWS)? {
            let tenant = id_of("tenant", &finder).map(TenantId::from_bytes)?;
            let left = STEP_ROWS - unused.len();
            unused.extend(first_rows(disk, &keys::owned(tenant, bank), left)?);
            if unused.len() >= STEP_ROWS {
                return Ok(removals(unused));
            }
            unused.push((finder, Vec::new()));
        }
    }
    if unused.is_empty() {
        unused = first_rows(disk, &keys::owned(NOBODY, bank), STEP_ROWS)?;
    }
    Ok(removals(unused))
}

fn removals(rows: Vec<Row>) -> RowWrites {
    rows.into_iter().map(|(key, _)| (key, None)).collect()
}

/// The first rows of a prefix, at most `max`.
fn first_rows(disk: &dyn Disk, prefix: &[u8], max: usize) -> Result<Vec<Row>, DiskError> {
    let mut rows = Vec::new();
    disk.scan(prefix, &mut |key, value| {
        if rows.len() == max {
            return ControlFlow::Break(());
        }
        rows.push((key.to_vec(), value.to_vec()));
        ControlFlow::Continue(())
    })?;
    Ok(rows)
}

fn id_of(row: &str, key: &[u8]) -> Result<[u8; 16], DiskError> {
    keys::id_at_end(key).ok_or_else(|| rows::damaged(row))
}
