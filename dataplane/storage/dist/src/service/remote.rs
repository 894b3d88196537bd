//! How a node of a cluster gets a tenant's routes, and gives them up (`dataplane/protocols/scale-out.md, Routes`).

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;
use tessera_shard::{Freshness, KeyRange, ReadError, StepBudget, Submission};
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep};

use super::{Dist, LoadError, RouteError, done};
use crate::command::{Command, TenantWatcher};
use crate::mirror::Mirror;
use crate::nodes::Generation;
use crate::tries::{Memory, NextPage, TenantRoutes};

/// How often idle tries are dropped. Loading one again costs a commit and queries, so a device that reconnects should find it.
const EVICT_EVERY: Duration = Duration::from_secs(10);
/// Outdated tries that are loaded at the same time.
const RELOADS_AT_ONCE: usize = 32;
/// Pause before loading them is tried again.
const RELOAD_PAUSE: Duration = Duration::from_millis(100);

/// What only a node of a cluster has.
#[derive(Debug)]
pub(super) struct Remote {
    pub(super) mirror: Arc<Mirror>,
    evicted_at: Mutex<Instant>,
}

impl Remote {
    pub(super) fn new(generation: &Arc<Generation>, memory: &Arc<Memory>) -> Self {
        Self {
            mirror: Arc::new(Mirror::new(Arc::clone(generation), Arc::clone(memory))),
            evicted_at: Mutex::new(Instant::now()),
        }
    }

    /// Whether it is time to drop idle tries. If so, the next period begins.
    pub(super) fn begin_eviction(&self) -> bool {
        let mut evicted_at = self.evicted_at.lock();
        let is_due = evicted_at.elapsed() >= EVICT_EVERY;
        if is_due {
            *evicted_at = Instant::now();
        }
        is_due
    }
}

impl Dist {
    /// Loads the routes in use again whenever notices about them were lost. Run it for as long as the node serves. It returns at
    /// once if the node is alone.
    pub async fn keep_routes_current(&self) {
        let Some(remote) = &self.remote else { return };
        let all = KeyRange::new(&[], None);
        loop {
            remote.mirror.outdated.notified().await;
            while let Err(error) = self.reload_in_use(&all).await {
                tracing::debug!(%error, "some routes are not read again yet");
                sleep(RELOAD_PAUSE).await;
            }
        }
    }

    /// Loads the outdated tries of these keys that somebody holds. One that fails does not hinder the others.
    pub(super) async fn reload_in_use(&self, keys: &KeyRange) -> Result<(), LoadError> {
        let reload = |routes: Arc<TenantRoutes>| {
            let dist = self.clone();
            async move { dist.load_pages(&routes).await }
        };
        let reloading = Vec::from_iter(self.memory.outdated_in_use(keys).into_iter().map(reload));
        let outcomes = stream::iter(reloading).buffer_unordered(RELOADS_AT_ONCE);
        outcomes.collect::<Vec<_>>().await.into_iter().collect()
    }

    /// Returns when the trie that readers see, if there is one, has all changes whose notices this node has had or lost.
    pub(super) async fn reload_if_outdated(&self, tenant: TenantId) -> Result<(), LoadError> {
        let routes = self.remote.as_ref().and_then(|_| self.memory.get(tenant));
        match routes.filter(|routes| routes.is_outdated()) {
            Some(routes) => Box::pin(self.load_pages(&routes)).await,
            None => Ok(()),
        }
    }

    /// If the caller gives up, the next one goes on with the same page.
    pub(super) async fn load_pages(&self, routes: &Arc<TenantRoutes>) -> Result<(), LoadError> {
        let _turn = routes.turn_to_load().await;
        while let Some(page) = routes.next_page() {
            if page.is_first {
                self.watch(routes).await?;
            }
            self.load_page(routes, page).await?;
        }
        Ok(())
    }

    /// Returns when the node gets notices of the tenant's changes, and has had all that are older.
    async fn watch(&self, routes: &TenantRoutes) -> Result<(), LoadError> {
        let (tenant, command) = (routes.tenant(), Command::Watch(self.watcher(routes)));
        let answer = self
            .store
            .submit(tenant, Vec::new(), Submission::from(&command))
            .await;
        done(&answer.map_err(RouteError::from)?)?;
        self.store.catch_up_for_index(tenant).await?;
        Ok(())
    }

    async fn load_page(&self, routes: &Arc<TenantRoutes>, page: NextPage) -> Result<(), LoadError> {
        let Some((page, query)) = self.memory.request_page(routes, page) else {
            return Ok(());
        };
        let tenant = routes.tenant();
        let rows = self.store.extract(tenant, Freshness::Seen, query).await?;
        // On another thread, because the last page frees the former trie.
        let (memory, added_to) = (Arc::clone(&self.memory), Arc::clone(routes));
        let step =
            move |_: &mut StepBudget| ControlFlow::Break(memory.add_page(&added_to, page, &rows));
        let added = self
            .walks()
            .run(tenant, step)
            .await
            .ok_or(LoadError::Stopped)?;
        Ok(added.map_err(ReadError::from)?)
    }

    /// Nobody waits for the answer. If the command fails, the node only gets needless notices until its session ends.
    pub(super) fn unwatch(&self, routes: &TenantRoutes) {
        let command = Command::Unwatch(self.watcher(routes));
        drop(
            self.store
                .submit(routes.tenant(), Vec::new(), Submission::from(&command)),
        );
    }

    const fn watcher(&self, routes: &TenantRoutes) -> TenantWatcher {
        TenantWatcher {
            node: self.node,
            token: routes.serial(),
        }
    }
}
