//! Tenants that are not in use stay on the disk.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use parking_lot::Mutex;
use tessera_config::{Config, Disk, DiskError, MemoryDisk, RowWrites, Visit};
use tessera_tenancy::{Revision, TenantId};

use crate::support::*;

/// Counts the rows that are read, and can fail or interrupt a read.
#[derive(Default)]
struct WatchedDisk {
    rows: MemoryDisk,
    read: AtomicUsize,
    is_failing: AtomicBool,
    after_next_get: Mutex<Option<Box<dyn FnOnce() + Send>>>,
}

impl WatchedDisk {
    /// Each of the tenants has one credential, so the revision is twice their number.
    fn with_tenants(count: u32) -> Arc<Self> {
        let disk = Arc::new(Self::default());
        let mut stream = Stream::open(&open(&disk.rows), (2 * count).into());
        for number in 0..count {
            let bodies = vec![
                set_tenant(id(number), &format!("tenant-{number}")),
                set_credential(id(number), 1, "device", &[number]),
            ];
            stream.send(changes((2 * number).into(), bodies)).unwrap();
        }
        disk
    }

    fn open(self: &Arc<Self>) -> Config {
        open_small(Arc::<Self>::clone(self))
    }

    fn take_count(&self) -> usize {
        self.read.swap(0, Ordering::SeqCst)
    }
}

impl Disk for WatchedDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError> {
        if self.is_failing.load(Ordering::SeqCst) {
            return Err(DiskError("injected".to_owned()));
        }
        self.read.fetch_add(1, Ordering::SeqCst);
        let row = self.rows.get(key);
        let interruption = self.after_next_get.lock().take();
        if let Some(interrupt) = interruption {
            interrupt();
        }
        row
    }

    fn scan(&self, prefix: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        self.rows.scan(prefix, &mut |key, value| {
            self.read.fetch_add(1, Ordering::SeqCst);
            visit(key, value)
        })
    }

    fn write(&self, rows: RowWrites) -> Result<(), DiskError> {
        self.rows.write(rows)
    }
}

fn id(number: u32) -> TenantId {
    TenantId::from_bytes((u128::from(number) + 1).to_be_bytes())
}

fn finds_device(config: &Config, number: u32) -> bool {
    let found = config.tenant_by_slug(&format!("tenant-{number}").parse().unwrap());
    found.is_some_and(|(tenant, _)| {
        config
            .credential(tenant, &"device".parse().unwrap())
            .is_some()
    })
}

#[test]
fn a_start_and_logins_read_the_same_rows_among_few_and_many_tenants() {
    #[expect(clippy::disallowed_methods, reason = "the size of the test")]
    let many = std::env::var("TESSERA_TEST_TENANTS").map_or(300, |text| text.parse().unwrap());
    let active = u32::max(2, many / 1_000);
    let read = [many / 100, many].map(|count| {
        let disk = WatchedDisk::with_tenants(count);
        let config = disk.open();
        let at_start = disk.take_count();
        assert!((0..active).all(|at| finds_device(&config, at * (count / active))));
        (at_start, u32::try_from(disk.take_count()).unwrap())
    });
    assert_eq!(read, [(4, 4 * active); 2]);
}

#[test]
fn guessed_names_evict_no_tenant_in_use() {
    let disk = WatchedDisk::with_tenants(5);
    let config = disk.open();
    let reads_after_guesses = || {
        for number in 0..10 {
            assert_eq!(finds_device(&config, number), number < 5);
        }
        disk.take_count();
        assert!(finds_device(&config, 0));
        disk.take_count()
    };
    config.pin(id(0));
    assert_eq!(reads_after_guesses(), 0);
    config.unpin(id(0));
    assert_eq!(reads_after_guesses(), 4);
}

#[test]
fn a_credential_that_was_revoked_while_its_tenant_was_evicted_stays_revoked() {
    let config = WatchedDisk::with_tenants(2).open();
    assert!(finds_device(&config, 0) && finds_device(&config, 1));
    let revocation = changes(4, vec![remove_credential(id(0), 1)]);
    Stream::open(&config, 5).send(revocation).unwrap();
    assert!(!finds_device(&config, 0));
    assert_eq!(config.last_change(id(0)).unwrap().revision, Revision(5));
}

#[test]
fn a_load_that_races_with_a_change_keeps_nothing_outdated() {
    let removal = vec![changes(4, vec![remove_tenant(id(0))])];
    let replacement = snapshot(5, vec![set_tenant(ACME, "acme")]).into();
    for frames in [removal, replacement] {
        let disk = WatchedDisk::with_tenants(2);
        let config = disk.open();
        let mut stream = Stream::open(&config, 5);
        *disk.after_next_get.lock() = Some(Box::new(move || {
            stream.send_all(frames).unwrap();
        }));
        assert_eq!(config.try_tenant(id(0)), Ok(None));
    }
}

#[test]
fn an_unreadable_tenant_is_not_unknown() {
    let disk = WatchedDisk::with_tenants(1);
    let config = disk.open();
    disk.is_failing.store(true, Ordering::SeqCst);
    assert!(config.try_tenant(id(0)).is_err() && config.has_tenant(id(0)).is_err());
    assert!(config.epoch(id(0)).is_err() && config.try_objects(id(0)).is_none());
    disk.is_failing.store(false, Ordering::SeqCst);
    assert!(finds_device(&config, 0));
}

#[test]
fn tenants_are_listed_in_pages() {
    let disk = WatchedDisk::with_tenants(3);
    for config in [disk.open(), open(&disk.rows)] {
        assert_eq!(config.tenant_ids(None, 2).unwrap(), [id(0), id(1)]);
        assert_eq!(config.tenant_ids(Some(id(1)), 2).unwrap(), [id(2)]);
    }
}
