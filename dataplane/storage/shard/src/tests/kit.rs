//! A small state machine for tests, and functions to open an engine with it.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_tenancy::{ClusterId, Incarnation, NodeId, TenantId};

use super::disk::TestDisk;
use crate::machine::notices::KEPT_BYTES_MAX;
use crate::{
    ApplyContext, Engine, EngineOptions, NewNotices, OpenError, RowError, Rows, RowsMut, Scope,
    ShardId, StateMachine, Store, StoreKind, Subject,
};

/// Adds one to named counters. A command contains the key. Its answer is the new value in eight
/// bytes.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    /// Number of commands that this process has applied.
    pub(super) applied: AtomicU64,
    /// Number of calls of `committed`.
    pub(super) commits: AtomicU64,
    /// The group time of the last command.
    pub(super) time_ms: AtomicU64,
    /// Number of rows when the machine was opened.
    pub(super) rows_at_opening: AtomicU64,
    /// Makes this replica differ from the others: it skips that many commands.
    pub(super) skips: AtomicU64,
    /// The keys of the counters that have changed since the last commit. Each becomes a notice.
    changed: Mutex<Vec<Bytes>>,
}

/// A command that writes to a fixed key, whatever its scope is.
pub(super) const FOREIGN: &[u8] = b"write another tenant's row";
/// A command that panics.
pub(super) const PANIC: &[u8] = b"panic";
/// A command that returns the rest of its bytes.
pub(super) const ECHO: &[u8] = b"echo";

/// A command that stores the bytes after a name of eight bytes.
pub(super) const FILL: &[u8] = b"fill";
/// A change of this counter leaves a large notice for a node that does not watch.
pub(super) const LARGE_NOTICE: &[u8] = b"large notice";
/// A change of a counter whose name ends with this leaves a notice about its name.
pub(super) const ON_DEMAND: &[u8] = b"?";
/// A command that removes what was stored under a name.
pub(super) const ERASE: &[u8] = b"erase";

impl StateMachine for Counters {
    fn apply(
        &self,
        cx: &ApplyContext,
        rows: &mut dyn RowsMut,
        scope: Scope,
        command: &[u8],
    ) -> Result<Bytes, RowError> {
        self.applied.fetch_add(1, Ordering::Relaxed);
        self.time_ms.store(cx.time_ms, Ordering::Relaxed);
        if self.skips.load(Ordering::Relaxed) > 0 {
            self.skips.fetch_sub(1, Ordering::Relaxed);
            return Ok(add_one(None));
        }
        if command == FOREIGN {
            rows.put(tenant(77).as_bytes(), b"x")?;
        }
        assert!(command != PANIC, "told to panic");
        if command.starts_with(ECHO) {
            return Ok(Bytes::copy_from_slice(command));
        }
        if let Scope::Tenant(tenant) = scope {
            if let Some(rest) = command.strip_prefix(FILL) {
                let (name, value) = rest.split_at(8);
                rows.put(&key_of(tenant, name), value)?;
                return Ok(Bytes::new());
            }
            if let Some(name) = command.strip_prefix(ERASE) {
                rows.delete(&key_of(tenant, name))?;
                return Ok(Bytes::new());
            }
        }
        match scope {
            Scope::Group => {
                let count = add_one(rows.get_local(command)?.as_deref());
                rows.put_local(command, &count)?;
                Ok(count)
            }
            Scope::Tenant(tenant) => {
                let key = key_of(tenant, command);
                let count = add_one(rows.get(&key)?.as_deref());
                rows.put(&key, &count)?;
                self.changed.lock().push(key.into());
                Ok(count)
            }
        }
    }

    /// A range may be split between any two counters, also of the same tenant.
    fn split_boundary<'k>(&self, key: &'k [u8]) -> &'k [u8] {
        key
    }

    fn leave_notices(&self, _rows: &dyn Rows, notices: &mut NewNotices) -> Result<(), RowError> {
        for key in self.changed.lock().iter() {
            match key.ends_with(LARGE_NOTICE) {
                true => notices.add_for(NodeId(u64::MAX), vec![0; KEPT_BYTES_MAX / 3].into()),
                false if key.ends_with(ON_DEMAND) => {
                    let (tenant, name) = key.split_first_chunk().unwrap();
                    let subject = Subject::new(TenantId::from_bytes(*tenant), name);
                    notices.add_about(&[subject], key.clone());
                }
                false => notices.add_for_all(key.clone()),
            }
        }
        Ok(())
    }

    fn committed(&self) {
        self.changed.lock().clear();
        self.commits.fetch_add(1, Ordering::Relaxed);
    }

    fn opened(&self, rows: &dyn Rows) -> Result<(), RowError> {
        let mut count = 0;
        rows.scan(&[], &[], &mut |_, _| {
            count += 1;
            std::ops::ControlFlow::Continue(())
        })?;
        self.rows_at_opening.store(count, Ordering::Relaxed);
        Ok(())
    }
}

fn add_one(count: Option<&[u8]>) -> Bytes {
    let count = count.map_or(0, |count| u64::from_le_bytes(count.try_into().unwrap()));
    Bytes::copy_from_slice(&(count + 1).to_le_bytes())
}

pub(crate) fn tenant(number: u8) -> TenantId {
    TenantId::from_bytes([number; 16])
}

pub(crate) fn key_of(tenant: TenantId, rest: &[u8]) -> Vec<u8> {
    [tenant.as_bytes(), rest].concat()
}

/// Options for node 1, with a clock that does not move.
pub(crate) fn options(folder: &Path, incarnation: u64) -> EngineOptions {
    let cluster = ClusterId::from_bytes([9; 16]);
    let clock = Arc::new(|| 1_000);
    EngineOptions::new(folder, NodeId(1), cluster, Incarnation(incarnation), clock)
}

/// Opens an engine on a simulated disk.
pub(super) fn open_on(mut options: EngineOptions, disk: &TestDisk) -> Result<Engine, OpenError> {
    options.environment.disk = Some(Arc::new(disk.clone()));
    Engine::open(options)
}

pub(super) async fn open_store(engine: &Engine) -> Store<Counters> {
    engine
        .open_store(StoreKind::Inbox, 4, |_: ShardId| Counters::default())
        .await
        .unwrap()
}

/// Opens the folder in a new incarnation, with the store of counters.
pub(super) async fn open(folder: &Path, incarnation: u64) -> (Engine, Store<Counters>) {
    let engine = Engine::open(options(folder, incarnation)).unwrap();
    let store = open_store(&engine).await;
    (engine, store)
}

/// Adds one to a tenant's counter, and returns its new value.
pub(super) async fn add(store: &Store<Counters>, tenant: TenantId, name: &[u8]) -> u64 {
    let shard = store.shard_for(tenant, name);
    let answer = shard
        .propose(Scope::Tenant(tenant), Bytes::copy_from_slice(name))
        .await;
    u64::from_le_bytes(answer.unwrap()[..].try_into().unwrap())
}

/// The value of a tenant's counter; 0 if it does not exist.
pub(super) fn count(store: &Store<Counters>, tenant: TenantId, name: &[u8]) -> u64 {
    let row = store
        .shard_for(tenant, name)
        .read(|rows| rows.get(&key_of(tenant, name)))
        .unwrap();
    row.map_or(0, |count| u64::from_le_bytes(count[..].try_into().unwrap()))
}

pub(super) fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        if entry.path().is_dir() {
            continue;
        }
        std::fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
    }
}

/// A state machine that keeps nothing in memory.
#[derive(Debug)]
pub(crate) struct Blind;

impl StateMachine for Blind {
    fn apply(
        &self,
        _cx: &ApplyContext,
        _rows: &mut dyn RowsMut,
        _scope: Scope,
        _command: &[u8],
    ) -> Result<Bytes, RowError> {
        Ok(Bytes::new())
    }
}
