//! The configuration's disk: a local store of the shard engine, under `config`'s trait.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};

use tessera_config::{Disk, DiskError, RowWrites, Visit};
use tessera_shard::{DamageMonitor, LocalStore, LocalStoreError};

/// How redb says that a file is wrong or too short, as opposed to a full disk or a missing permission. The local store passes on
/// only the text.
const SIGNS_OF_DAMAGE: [&str; 3] = [
    "DB corrupted",
    "Not a redb database",
    "failed to fill whole buffer",
];

/// A local store as the disk of the configuration.
#[derive(Debug)]
pub(crate) struct ConfigDisk {
    store: LocalStore,
    damage: DamageMonitor,
}

impl ConfigDisk {
    /// Tells `damage` if the file turns out to be damaged, now or later.
    pub(crate) fn open(
        open: impl FnOnce() -> Result<LocalStore, LocalStoreError>,
        damage: DamageMonitor,
    ) -> Result<Self, DiskError> {
        let store = noting_damage(&damage, open)?;
        Ok(Self { store, damage })
    }
}

impl Disk for ConfigDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError> {
        noting_damage(&self.damage, || self.store.get(key))
    }

    fn scan(
        &self,
        prefix: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), DiskError> {
        noting_damage(&self.damage, || self.store.scan(prefix, visit))
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        noting_damage(&self.damage, || self.store.scan_from(prefix, from, visit))
    }

    fn has_room(&self, bytes: usize) -> Result<bool, DiskError> {
        noting_damage(&self.damage, || self.store.has_room(bytes))
    }

    fn write(&self, rows: RowWrites) -> Result<(), DiskError> {
        noting_damage(&self.damage, || self.store.write(rows))
    }
}

fn noting_damage<T>(
    damage: &DamageMonitor,
    call: impl FnOnce() -> Result<T, LocalStoreError>,
) -> Result<T, DiskError> {
    // redb panics on some damaged pages.
    let outcome = catch_unwind(AssertUnwindSafe(call)).unwrap_or(Err(LocalStoreError::Corrupt));
    outcome.map_err(|cause| {
        let error = DiskError(cause.to_string());
        if shows_damage(&cause) {
            damage.report(&error);
        }
        error
    })
}

fn shows_damage(error: &LocalStoreError) -> bool {
    match error {
        LocalStoreError::Corrupt => true,
        LocalStoreError::Locked => false,
        LocalStoreError::Storage(text) => SIGNS_OF_DAMAGE.iter().any(|sign| text.contains(sign)),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    fn fails_as_damaged(path: &Path) -> bool {
        let damage = DamageMonitor::default();
        let disk = ConfigDisk::open(|| LocalStore::open(path), damage.clone());
        disk.and_then(|disk| disk.get(b"key")).unwrap_err();
        damage.found().is_some()
    }

    #[test]
    fn a_spoiled_file_is_damaged_but_one_that_cannot_be_used_now_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config.redb");
        let store = LocalStore::open(&path).unwrap();
        store
            .write(vec![(b"key".into(), Some(b"a value".into()))])
            .unwrap();
        assert!(!fails_as_damaged(&path), "it is locked");
        assert!(!fails_as_damaged(&folder.path().join("no/folder")));
        drop(store);
        let intact = fs::read(&path).unwrap();
        let faults: [fn(&mut Vec<u8>); 6] = [
            |file| file[..4096].fill(7),
            |file| file[16..4096].fill(7),
            |file| file[4096..].fill(7),
            |file| file.truncate(100),
            |file| file.truncate(8192),
            |file| {
                let at = file.windows(7).position(|bytes| bytes == b"a value");
                file[at.unwrap()] ^= 1;
            },
        ];
        for (number, fault) in faults.into_iter().enumerate() {
            let mut file = intact.clone();
            fault(&mut file);
            fs::write(&path, file).unwrap();
            assert!(fails_as_damaged(&path), "fault {number}");
        }
    }
}
