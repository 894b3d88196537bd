//! Loads a trie on a node without a replica, page by page.
//!
//! - A page is at least as new as the notices that came before it was requested, but later ones may be newer than the page. So
//!   those are recorded, and applied once more after its rows.
//! - If notices are lost, the trie is **outdated**, and loading begins again. Readers keep the former trie until the new one is
//!   complete. That is safe, because the node confirms no change of routes meanwhile.

use std::mem;
use std::sync::Arc;

use tessera_shard::{KeyRange, Query, RowError, Rows};

use super::{
    BYTES_PER_LOAD_STEP, Change, Loading, Memory, More, ROWS_PER_LOAD_STEP, TenantRoutes, is_held,
};
use crate::keys::{routes_end, routes_start};
use crate::trie::Trie;

/// If more changes arrive while one page is requested, it is requested again.
const RECORDED_MAX: usize = 16 * 1024;

/// What loading by pages adds to a [`Loading`].
#[derive(Debug, Default)]
pub(super) struct Pages {
    /// Changed when loading begins again, and when a page is requested or added. So a step that comes too late has no effect.
    version: u64,
    /// The changes since the next page was requested. `None`: it was not, or they were too many.
    recorded: Option<Vec<Change>>,
}

impl Pages {
    pub(super) fn record(&mut self, changes: &[Change]) {
        match &mut self.recorded {
            Some(recorded) if recorded.len() + changes.len() <= RECORDED_MAX => {
                recorded.extend_from_slice(changes);
            }
            Some(_) | None => self.recorded = None,
        }
    }
}

/// The page that a trie needs next.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NextPage {
    version: u64,
    /// Before the first one is requested, the node must watch the tenant, and have had all notices up to that command.
    pub(crate) is_first: bool,
}

/// A page whose rows may be added.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RequestedPage {
    version: u64,
}

impl TenantRoutes {
    /// `None`: the trie is complete, and no notice was lost since.
    pub(crate) fn next_page(&self) -> Option<NextPage> {
        self.loading.lock().as_ref().map(|loading| NextPage {
            version: loading.pages.version,
            is_first: loading.next == routes_start(self.tenant),
        })
    }

    /// Whether readers see a trie that may lack changes.
    pub(crate) fn is_outdated(&self) -> bool {
        self.loading.lock().is_some() && self.is_loaded()
    }
}

impl Memory {
    /// Begins to record changes, and returns the query of the page. `None`: another page is next meanwhile.
    pub(crate) fn request_page(
        &self,
        routes: &TenantRoutes,
        page: NextPage,
    ) -> Option<(RequestedPage, Query)> {
        let mut guard = routes.loading.lock();
        let loading = guard
            .as_mut()
            .filter(|one| one.pages.version == page.version)?;
        if page.is_first {
            // The changes so far may be followed by a gap, in which the node did not watch the tenant.
            loading.trie = Trie::default();
        }
        let (version, recorded) = (self.next_generation(), Some(Vec::new()));
        loading.pages = Pages { version, recorded };
        let query = Query::First {
            from: loading.next.clone().into(),
            until: routes_end(routes.tenant).into(),
            rows_max: ROWS_PER_LOAD_STEP,
            bytes_max: BYTES_PER_LOAD_STEP,
        };
        Some((RequestedPage { version }, query))
    }

    /// Adds the rows of a page, unless they may be too old. After the last page, readers see the trie.
    pub(crate) fn add_page(
        &self,
        routes: &TenantRoutes,
        page: RequestedPage,
        rows: &dyn Rows,
    ) -> Result<(), RowError> {
        // Freeing a large trie takes long. Notices must not wait for the lock meanwhile.
        let _former = routes.snapshot();
        let mut guard = routes.loading.lock();
        let Some(loading) = guard
            .as_mut()
            .filter(|one| one.pages.version == page.version)
        else {
            return Ok(());
        };
        loading.pages.version = self.next_generation();
        let Some(recorded) = loading.pages.recorded.take() else {
            return Ok(());
        };
        let more = loading.step(routes.tenant, |from, until, visit| {
            rows.scan(from, until, visit)
        });
        loading.trie.set_all(&recorded);
        if more? == More::None {
            let trie = mem::take(&mut loading.trie);
            *guard = None;
            routes.replace(trie, self.next_generation());
        }
        Ok(())
    }

    /// Makes the tries of these keys begin to load again. O(tenants in memory).
    pub(crate) fn note_outdated(&self, keys: &KeyRange) {
        for routes in self.select(|routes| keys.contains(routes.tenant.as_bytes())) {
            let mut loading = Loading::new(routes.tenant);
            loading.pages.version = self.next_generation();
            *routes.loading.lock() = Some(loading);
        }
    }

    /// The outdated tries of these keys that somebody holds. The others are loaded when they are needed.
    pub(crate) fn outdated_in_use(&self, keys: &KeyRange) -> Vec<Arc<TenantRoutes>> {
        let mut in_use =
            self.select(|routes| is_held(routes) && keys.contains(routes.tenant.as_bytes()));
        in_use.retain(|routes| routes.is_outdated());
        in_use
    }

    /// In the order of the tenants, so that a simulation can be repeated.
    fn select(&self, is_wanted: impl Fn(&Arc<TenantRoutes>) -> bool) -> Vec<Arc<TenantRoutes>> {
        let mut selected = Vec::from_iter(
            self.tenants
                .lock()
                .values()
                .filter(|one| is_wanted(one))
                .cloned(),
        );
        selected.sort_by_key(|routes| routes.tenant);
        selected
    }
}
