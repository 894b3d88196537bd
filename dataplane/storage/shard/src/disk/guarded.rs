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
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use redb::backends::InMemoryBackend;
    use redb::{BackendError, StorageBackend};

    use super::*;

    /// Stands for a damaged page. Whether a commit meets a real one depends on what redb has cached.
    #[derive(Debug)]
    struct Panicking(InMemoryBackend, Arc<AtomicBool>);

    impl StorageBackend for Panicking {
        fn len(&self) -> Result<u64, BackendError> {
            self.0.len()
        }

        fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
            self.0.read(offset, out)
        }

        fn set_len(&self, len: u64) -> Result<(), BackendError> {
            self.0.set_len(len)
        }

        fn sync_data(&self) -> Result<(), BackendError> {
            assert!(!self.1.swap(false, Ordering::Relaxed), "damaged");
            Ok(())
        }

        fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
            self.0.write(offset, data)
        }
    }

    #[test]
    fn a_panic_in_the_last_commit_does_not_reach_the_task_that_closes() {
        let will_panic = Arc::new(AtomicBool::new(false));
        let backend = Panicking(InMemoryBackend::new(), Arc::clone(&will_panic));
        let database = Database::builder().create_with_backend(backend).unwrap();
        will_panic.store(true, Ordering::Relaxed);
        drop(GuardedDatabase::from(database));
        assert!(!will_panic.load(Ordering::Relaxed), "it has not committed");
    }
}
