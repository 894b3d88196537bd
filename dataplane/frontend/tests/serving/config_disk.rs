//! A disk for the configuration that counts its reads, and can fail them.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use tessera_config::{Disk, DiskError, MemoryDisk, RowWrites, Visit};

pub(crate) struct ConfigDisk {
    rows: MemoryDisk,
    reads: AtomicUsize,
    is_failing: AtomicBool,
}

impl ConfigDisk {
    pub(crate) const fn new(rows: MemoryDisk) -> Self {
        Self {
            rows,
            reads: AtomicUsize::new(0),
            is_failing: AtomicBool::new(false),
        }
    }

    pub(crate) fn reads(&self) -> usize {
        self.reads.load(Ordering::SeqCst)
    }

    pub(crate) fn fail_reads(&self, is_failing: bool) {
        self.is_failing.store(is_failing, Ordering::SeqCst);
    }

    fn read(&self) -> Result<&MemoryDisk, DiskError> {
        let is_failing = self.is_failing.load(Ordering::SeqCst);
        self.reads.fetch_add(1, Ordering::SeqCst);
        match is_failing {
            true => Err(DiskError("the test fails it".to_owned())),
            false => Ok(&self.rows),
        }
    }
}

impl Disk for ConfigDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError> {
        self.read()?.get(key)
    }

    fn scan(&self, prefix: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        self.read()?.scan(prefix, visit)
    }

    fn write(&self, rows: RowWrites) -> Result<(), DiskError> {
        self.rows.write(rows)
    }
}
