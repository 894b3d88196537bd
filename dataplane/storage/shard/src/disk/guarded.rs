//! A redb database that can be dropped although its file is damaged.

use std::ops::{Deref, DerefMut};
use std::panic::{AssertUnwindSafe, catch_unwind};

use redb::Database;

/// redb commits when it closes a file, and panics on some damaged pages. That would end the task that closes the file in
/// order to repair it. Nothing depends on this commit: without it, the next start recovers the file as after a kill.
#[derive(Debug)]
pub(crate) struct GuardedDatabase(
    /// `None` only while it is dropped.
    Option<Database>,
);

impl From<Database> for GuardedDatabase {
    fn from(database: Database) -> Self {
        Self(Some(database))
    }
}

impl Deref for GuardedDatabase {
    type Target = Database;

    fn deref(&self) -> &Database {
        self.0.as_ref().unwrap_or_else(|| unreachable!("dropped"))
    }
}

impl DerefMut for GuardedDatabase {
    fn deref_mut(&mut self) -> &mut Database {
        self.0.as_mut().unwrap_or_else(|| unreachable!("dropped"))
    }
}

impl Drop for GuardedDatabase {
    fn drop(&mut self) {
        let database = self.0.take();
        if catch_unwind(AssertUnwindSafe(|| drop(database))).is_err() {
            tracing::warn!("a damaged database file was closed without its last commit");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::FileExt as _;
    use std::path::Path;

    use redb::{Builder, TableDefinition};

    use super::*;

    /// An open database in which the names of redb's own types are no longer UTF-8.
    fn damaged(path: &Path) -> Database {
        let database = Builder::new().set_cache_size(0).create(path).unwrap();
        for key in 0..3 {
            let txn = database.begin_write().unwrap();
            let table = txn.open_table(TableDefinition::<u8, u8>::new("rows"));
            table.unwrap().insert(key, key).unwrap();
            txn.commit().unwrap();
        }
        let file = fs::OpenOptions::new().write(true).open(path).unwrap();
        for (at, window) in (0..).zip(fs::read(path).unwrap().windows(6)) {
            if window == b"redb::" {
                file.write_all_at(&[0xff], at).unwrap();
            }
        }
        database
    }

    #[test]
    fn closing_a_damaged_file_does_not_panic_and_frees_its_lock() {
        let folder = tempfile::tempdir().unwrap();
        let bare = damaged(&folder.path().join("bare"));
        assert!(catch_unwind(AssertUnwindSafe(|| drop(bare))).is_err());

        let path = folder.path().join("guarded");
        drop(GuardedDatabase::from(damaged(&path)));
        fs::File::open(path).unwrap().try_lock().unwrap();
    }
}
