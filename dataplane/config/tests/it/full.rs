//! A disk that has no room for what is pushed.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tessera_config::{Config, Disk, DiskError, MemoryDisk, PushRefused, RowWrites, Visit};

use crate::support::*;

#[derive(Default)]
struct FullDisk {
    disk: MemoryDisk,
    is_full: AtomicBool,
}

impl Disk for FullDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError> {
        self.disk.get(key)
    }

    fn scan(&self, prefix: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        self.disk.scan(prefix, visit)
    }

    fn has_room(&self, bytes: usize) -> Result<bool, DiskError> {
        Ok(bytes == 0 || !self.is_full.load(Ordering::Relaxed))
    }

    fn write(&self, rows: RowWrites) -> Result<(), DiskError> {
        self.disk.write(rows)
    }
}

#[test]
fn what_does_not_fit_is_refused_and_taken_when_it_comes_again_later() {
    let disk = Arc::new(FullDisk::default());
    let config = Config::open(Arc::<FullDisk>::clone(&disk)).unwrap();
    let mut stream = Stream::open(&config, 1);
    stream
        .send(changes(0, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    disk.is_full.store(true, Ordering::Relaxed);
    let more = || changes(1, vec![set_tenant(GLOBEX, "globex")]);
    let refused = stream.send(more()).unwrap_err();
    assert!(matches!(refused, PushRefused::DiskFull { bytes: 1.. }));
    assert!(!refused.is_fatal(), "the node goes on with what it has");
    assert_eq!(
        (config.position().1.0, config.tenant_count().unwrap()),
        (1, 1)
    );
    disk.is_full.store(false, Ordering::Relaxed);
    Stream::open(&config, 2).send(more()).unwrap();
    assert_eq!(
        (config.position().1.0, config.tenant_count().unwrap()),
        (2, 2)
    );
}
