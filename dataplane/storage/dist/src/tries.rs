//! The tries of the tenants in use. They are only in memory, read from the rows of a shard, and
//! dropped when nobody holds them.
//!
//! ```text
//!            load_step…            last load_step
//!  (absent) ──────────> loading ──────────────────> loaded ──┐ publish: each committed change
//!     ^                    │                           │  <──┘
//!     └─ evict_idle: nobody holds it; publish: its last route was removed and nobody holds it
//! ```
//! - A trie is read in bounded steps. Changes during this time also go into the trie. It does not
//!   matter whether a row is read before or after its change.
//! - [`Tries::publish`] runs when readers can see the rows, and before commands are answered. So
//!   whoever gets an answer finds the route in every later snapshot.
//! - Reading one tenant delays no other tenant: each has its own lock.
//! - A node of a cluster gets rows and changes at different times. `pages` has the rules for that.

mod pages;

use std::collections::HashMap;
use std::mem;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use arc_swap::ArcSwap;
use parking_lot::{Mutex, MutexGuard};
use tessera_shard::{RowError, Rows, Visit};
use tessera_tenancy::TenantId;

use crate::keys::{DecodeError, Identity, parse_route_value, routes_end, routes_start};
use crate::route::RouteOptions;
use crate::trie::Trie;

pub(crate) use pages::NextPage;
use pages::Pages;

/// Rows that one step of loading reads, in some hundred microseconds. Changes of the same tenant
/// wait for it.
const ROWS_PER_LOAD_STEP: usize = 256;
/// Bytes of their keys and values, unless the step has only one row.
const BYTES_PER_LOAD_STEP: usize = 256 * 1024;

/// The generation of routes that are not loaded. Readers never see it.
const NOT_LOADED: u64 = 0;

/// The routes of one tenant, for readers. While you hold it, it shows every change.
#[derive(Debug)]
pub struct TenantRoutes {
    tenant: TenantId,
    /// Larger than that of all earlier tries of this process.
    serial: u64,
    generation: AtomicU64,
    trie: ArcSwap<Trie>,
    /// How far the rows were read; `None` when all were read. Whoever changes the trie locks this.
    loading: Mutex<Option<Loading>>,
    /// Held by the task that reads the rows. So many tasks that ask at the same time need only one
    /// thread.
    turn: tokio::sync::Mutex<()>,
    /// Somebody has asked for it since the last call of `evict_idle`.
    asked_for: AtomicBool,
}

impl TenantRoutes {
    /// Grows with each visible change, and has no value twice in this process. Read the generation,
    /// then take a snapshot and match. The result is valid as long as the generation stays the
    /// same.
    pub fn generation(&self) -> u64 {
        self.generation.load(Ordering::Acquire)
    }

    /// The routes now. Needs no lock.
    pub fn snapshot(&self) -> Arc<Trie> {
        self.trie.load_full()
    }
}

/// A route that was set or removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Change {
    pub(crate) tenant: TenantId,
    pub(crate) identity: Identity,
    /// `None`: the route was removed.
    pub(crate) options: Option<RouteOptions>,
}

/// The tries of all tenants in use, for all shards. So a tenant's trie stays the same when a split
/// moves the tenant to another shard.
#[derive(Debug, Default)]
pub(crate) struct Memory {
    tenants: Mutex<HashMap<TenantId, Arc<TenantRoutes>>>,
    generations: AtomicU64,
}

/// The tries of one shard's tenants.
#[derive(Debug, Default)]
pub(crate) struct Tries {
    /// Applied, but not visible to readers yet. At most the changes between two commits.
    applied: Mutex<Vec<Change>>,
    memory: Arc<Memory>,
}

impl Memory {
    /// The tenant's routes. They may have to be loaded first.
    pub(crate) fn tenant(&self, tenant: TenantId) -> Arc<TenantRoutes> {
        let mut tenants = self.tenants.lock();
        let new = || Arc::new(TenantRoutes::new(tenant, self.next_generation()));
        let routes = tenants.entry(tenant).or_insert_with(new);
        routes.asked_for.store(true, Ordering::Relaxed);
        Arc::clone(routes)
    }

    /// The same if they are in memory.
    pub(crate) fn get(&self, tenant: TenantId) -> Option<Arc<TenantRoutes>> {
        self.tenants.lock().get(&tenant).cloned()
    }

    /// Shows changes to readers. O(changes), whatever the size of the tries. Returns the tenants that have no route left.
    pub(crate) fn show(&self, mut changes: Vec<Change>) -> Vec<TenantId> {
        // A stable sort: changes of the same route keep their order.
        changes.sort_by_key(|change| change.tenant);
        let show_to_tenant = |changes: &[Change]| {
            let routes = self.get(changes.first()?.tenant)?;
            routes.change(changes, || self.next_generation());
            routes.is_loaded_and_empty().then_some(routes.tenant)
        };
        let by_tenant = changes.chunk_by(|a, b| a.tenant == b.tenant);
        by_tenant.filter_map(show_to_tenant).collect()
    }

    /// Removes tries that nobody holds: empty ones, and those that nobody has asked for since the
    /// last call. O(tenants in memory). Returns them, because freeing a large trie takes time.
    pub(crate) fn evict_idle(&self) -> Vec<Arc<TenantRoutes>> {
        let mut tenants = self.tenants.lock();
        let evicted = tenants.extract_if(|_, routes| {
            let asked_for = routes.asked_for.swap(false, Ordering::Relaxed);
            !is_held(routes) && (!asked_for || routes.is_loaded_and_empty())
        });
        let mut evicted = Vec::from_iter(evicted.map(|(_, routes)| routes));
        // So that a simulation can be repeated.
        evicted.sort_by_key(|routes| routes.tenant);
        evicted
    }

    fn evict_if_empty(&self, tenant: TenantId) {
        let mut tenants = self.tenants.lock();
        let is_over = |routes: &Arc<TenantRoutes>| !is_held(routes) && routes.is_loaded_and_empty();
        if tenants.get(&tenant).is_some_and(is_over) {
            tenants.remove(&tenant);
        }
    }

    /// How many tenants are in memory.
    pub(crate) fn len(&self) -> usize {
        self.tenants.lock().len()
    }

    fn next_generation(&self) -> u64 {
        self.generations.fetch_add(1, Ordering::Relaxed) + 1
    }
}

impl Tries {
    pub(crate) fn new(memory: Arc<Memory>) -> Self {
        Self {
            applied: Mutex::default(),
            memory,
        }
    }

    /// See [`Memory::tenant`].
    #[cfg(test)]
    pub(crate) fn tenant(&self, tenant: TenantId) -> Arc<TenantRoutes> {
        self.memory.tenant(tenant)
    }

    /// Reads the next rows with `scan(from, until, visit)`. `true`: all rows are read. Several
    /// callers may take turns. After an error, try again.
    pub(crate) fn load_step<E: From<RowError>>(
        &self,
        routes: &TenantRoutes,
        scan: impl FnOnce(&[u8], &[u8], &mut Visit<'_>) -> Result<(), E>,
    ) -> Result<bool, E> {
        let mut guard = routes.loading.lock();
        let Some(loading) = &mut *guard else {
            return Ok(true);
        };
        if loading.step(routes.tenant, scan)? == More::None {
            let trie = mem::take(&mut loading.trie);
            *guard = None;
            routes.replace(trie, self.memory.next_generation());
            return Ok(true);
        }
        // If the thread that applies commands is waiting, it goes first.
        MutexGuard::unlock_fair(guard);
        Ok(false)
    }

    /// Remembers a change until its rows are visible.
    pub(crate) fn note(&self, change: Change) {
        self.applied.lock().push(change);
    }

    /// Calls `read` with the remembered changes.
    pub(crate) fn read_unpublished<R>(&self, read: impl FnOnce(&[Change]) -> R) -> R {
        read(&self.applied.lock())
    }

    /// Shows the remembered changes to readers.
    pub(crate) fn publish(&self) {
        let changes = mem::take(&mut *self.applied.lock());
        for tenant in self.memory.show(changes) {
            self.memory.evict_if_empty(tenant);
        }
    }

    /// Reads all rows of this shard again, because all rows were replaced or its range has changed.
    /// Tenants that a split has moved away keep their routes until their new shard reads them.
    pub(crate) fn rebuild(&self, rows: &dyn Rows) -> Result<(), RowError> {
        self.applied.lock().clear();
        let tenants: Vec<_> = self.memory.tenants.lock().values().cloned().collect();
        let is_here = |routes: &Arc<TenantRoutes>| rows.covers(&routes_start(routes.tenant));
        for routes in tenants.into_iter().filter(is_here) {
            let mut guard = routes.loading.lock();
            let mut loading = Loading::new(routes.tenant);
            if guard.is_some() {
                *guard = Some(loading);
                continue;
            }
            while loading.step(routes.tenant, |from, until, visit| {
                rows.scan(from, until, visit)
            })? == More::Rows
            {}
            routes.replace(loading.trie, self.memory.next_generation());
        }
        Ok(())
    }
}

impl Trie {
    fn set_all(&mut self, changes: &[Change]) -> bool {
        changes.iter().fold(false, |changed, change| {
            self.set(&change.identity, change.options) | changed
        })
    }
}

/// Whether anybody else than the map holds the routes. While the map is locked, nobody new can take
/// them.
fn is_held(routes: &Arc<TenantRoutes>) -> bool {
    Arc::strong_count(routes) > 1
}

impl TenantRoutes {
    fn new(tenant: TenantId, serial: u64) -> Self {
        Self {
            tenant,
            serial,
            generation: AtomicU64::new(NOT_LOADED),
            trie: ArcSwap::default(),
            loading: Mutex::new(Some(Loading::new(tenant))),
            turn: tokio::sync::Mutex::default(),
            asked_for: AtomicBool::new(true),
        }
    }

    pub(crate) const fn tenant(&self) -> TenantId {
        self.tenant
    }

    pub(crate) const fn serial(&self) -> u64 {
        self.serial
    }

    pub(crate) fn is_loaded(&self) -> bool {
        self.generation() != NOT_LOADED
    }

    /// Waits until no other task reads the rows.
    pub(crate) async fn turn_to_load(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.turn.lock().await
    }

    fn is_loaded_and_empty(&self) -> bool {
        self.is_loaded() && self.trie.load().is_empty()
    }

    fn change(&self, changes: &[Change], next_generation: impl FnOnce() -> u64) {
        let mut loading = self.loading.lock();
        if let Some(loading) = &mut *loading {
            loading.trie.set_all(changes);
            loading.pages.record(changes);
            return;
        }
        let mut trie = Trie::clone(&self.trie.load());
        if trie.set_all(changes) {
            self.replace(trie, next_generation());
        }
    }

    /// Sets the trie first. So whoever reads the new generation finds the new trie.
    fn replace(&self, trie: Trie, generation: u64) {
        self.trie.store(Arc::new(trie));
        self.generation.store(generation, Ordering::Release);
    }
}

/// A trie that has the rows before `next`, and all changes since the first row was read.
#[derive(Debug)]
struct Loading {
    trie: Trie,
    next: Vec<u8>,
    pages: Pages,
}

/// Whether there are more rows to read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum More {
    Rows,
    None,
}

impl Loading {
    fn new(tenant: TenantId) -> Self {
        Self {
            trie: Trie::default(),
            next: routes_start(tenant),
            pages: Pages::default(),
        }
    }

    fn step<E: From<RowError>>(
        &mut self,
        tenant: TenantId,
        scan: impl FnOnce(&[u8], &[u8], &mut Visit<'_>) -> Result<(), E>,
    ) -> Result<More, E> {
        let (mut rows, mut bytes) = (0, 0);
        let mut end = Ok(More::None);
        let (start, from) = (routes_start(tenant), self.next.clone());
        scan(&from, &routes_end(tenant), &mut |key, value| {
            (rows, bytes) = (rows + 1, bytes + key.len() + value.len());
            if rows > 1 && (rows > ROWS_PER_LOAD_STEP || bytes > BYTES_PER_LOAD_STEP) {
                self.next = key.to_vec();
                end = Ok(More::Rows);
                return ControlFlow::Break(());
            }
            match parse_row(&start, key, value) {
                Ok((identity, options)) => {
                    self.trie.set(&identity, Some(options));
                    ControlFlow::Continue(())
                }
                Err(DecodeError(what)) => {
                    end = Err(RowError::undecodable(what));
                    ControlFlow::Break(())
                }
            }
        })?;
        Ok(end?)
    }
}

fn parse_row(
    start: &[u8],
    key: &[u8],
    value: &[u8],
) -> Result<(Identity, RouteOptions), DecodeError> {
    let identity = key
        .strip_prefix(start)
        .ok_or(DecodeError("a route's key"))?;
    let (identity, _) = Identity::parse(identity)?;
    let (options, _owner) = parse_route_value(value)?;
    Ok((identity, options))
}

#[cfg(test)]
mod tests;
