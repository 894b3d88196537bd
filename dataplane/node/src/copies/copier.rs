//! Asks the permanent nodes for tenants, and stores their pages.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use tessera_cluster::Link;
use tessera_config::{Config, CopyCursor, TenantName};
use tessera_frontend::TenantCopier;
use tessera_outage::{Outage, Pauses};
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

use super::call::{StepError, ask};
use super::wire::Request;
use crate::cluster::ClusterView;

/// How long a login waits for its tenants, and for how long a step is repeated. It is longer than a call to a dead node takes.
const WAIT_MAX: Duration = Duration::from_secs(4);
/// The first pause before a step is repeated. Most often, a push has reached only one of the two nodes yet.
const FIRST_PAUSE: Duration = Duration::from_millis(5);
/// The longest such pause.
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// Tenants that are being copied.
const COPIES_MAX: usize = 4_096;
/// Pages that are on their way. Tenants take turns page by page, so a small one does not wait for a large one.
const PAGES_AT_ONCE: usize = 4;
/// Lookups of names that are on their way.
const LOOKUPS_AT_ONCE: usize = 64;
/// Points in a request. Nodes group changes into writes differently, so the other one may have skipped the newest.
const REQUEST_POINTS: usize = 8;
/// A tenant is dropped if it was not used between two sweeps.
const SWEEP_EVERY: Duration = Duration::from_mins(10);

/// Fills the partial configuration of an ephemeral node. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Copier {
    pub(super) node: NodeId,
    pub(super) config: Config,
    pub(super) view: ClusterView,
    pub(super) link: Link,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    /// Each token is cancelled when its copy has ended.
    running: Mutex<HashMap<TenantId, CancellationToken>>,
    pages: Semaphore,
    lookups: Semaphore,
    /// Chooses the permanent node that is asked first: the last one that was of use.
    source: AtomicUsize,
    outage: Outage,
}

impl TenantCopier for Copier {
    fn copy(&self, mut names: Vec<TenantName>) -> BoxFuture<'_, bool> {
        names.retain(|name| !self.config.use_copy(name));
        let copying = async move {
            if names.is_empty() {
                return true;
            }
            let Some(tenants) = self
                .with_any_source(|node| self.resolve(node, &names))
                .await
            else {
                return false;
            };
            let copies = tenants.into_iter().map(|tenant| self.copy_tenant(tenant));
            !join_all(copies).await.contains(&false)
        };
        timeout(WAIT_MAX, copying)
            .map(Result::unwrap_or_default)
            .boxed()
    }
}

impl Copier {
    /// Makes the empty configuration of the new node `node` a partial one.
    pub(crate) fn new(node: NodeId, config: Config, link: Link, view: ClusterView) -> Self {
        config.make_partial();
        let shared = Shared {
            running: Mutex::default(),
            pages: Semaphore::new(PAGES_AT_ONCE),
            lookups: Semaphore::new(LOOKUPS_AT_ONCE),
            // Ids are random, so new nodes ask different ones.
            source: AtomicUsize::new(node.0.to_le_bytes()[0].into()),
            outage: Outage::after(WAIT_MAX / 2),
        };
        Self {
            node,
            config,
            view,
            link,
            shared: Arc::new(shared),
        }
    }

    /// Drops unused tenants, until it is dropped itself.
    pub(crate) async fn keep_sweeping(self) {
        loop {
            sleep(SWEEP_EVERY).await;
            for tenant in self.config.begin_sweep_of_copies() {
                let config = self.config.clone();
                if let Ok(Err(error)) =
                    spawn_blocking(move || config.drop_unused_copy(tenant)).await
                {
                    warn!(%tenant, %error, "the copy of an unused tenant was not removed");
                    break;
                }
            }
        }
    }

    /// Returns whether the tenant is complete. The copy goes on if the caller gives up.
    pub(super) async fn copy_tenant(&self, tenant: TenantId) -> bool {
        let is_complete = || self.config.use_copy(&TenantName::Id(tenant));
        if !is_complete()
            && let Some(ended) = self.begin_copy(tenant)
        {
            ended.cancelled().await;
        }
        is_complete()
    }

    /// Joins the copy that runs, if there is one. `None`: too many others run.
    fn begin_copy(&self, tenant: TenantId) -> Option<CancellationToken> {
        let mut running = self.shared.running.lock();
        if running.len() < COPIES_MAX && !running.contains_key(&tenant) {
            running.insert(tenant, CancellationToken::new());
            tokio::spawn(self.clone().copy_pages(tenant));
        }
        running.get(&tenant).cloned()
    }

    /// After a failure, the next copy continues with the missing page.
    async fn copy_pages(self, tenant: TenantId) {
        while let Some(start) = self.config.missing_page(tenant) {
            let stored = self.with_any_source(|node| self.copy_page(node, tenant, start));
            if stored.await.is_none() {
                break;
            }
        }
        if let Some(ended) = self.shared.running.lock().remove(&tenant) {
            ended.cancel();
        }
    }

    async fn copy_page(
        &self,
        node: NodeId,
        tenant: TenantId,
        start: CopyCursor,
    ) -> Result<(), StepError> {
        let _turn = self.shared.pages.acquire().await;
        let points = self.config.recent_points(REQUEST_POINTS);
        let request = Request::Page {
            tenant,
            start,
            points,
        };
        let page = ask(&self.link, node, &request).await?;
        let config = self.config.clone();
        Ok(spawn_blocking(move || config.store_page(page)).await??)
    }

    async fn resolve(
        &self,
        node: NodeId,
        names: &[TenantName],
    ) -> Result<BTreeSet<TenantId>, StepError> {
        let _turn = self.shared.lookups.acquire().await;
        let request = Request::Resolve {
            names: names.to_vec(),
            points: self.config.recent_points(REQUEST_POINTS),
        };
        let resolved = ask(&self.link, node, &request).await?;
        Ok(self.config.tenants_to_copy(names, resolved)?)
    }

    /// Tries a step with one permanent node after the other, for [`WAIT_MAX`].
    async fn with_any_source<T, Step>(&self, step: impl Fn(NodeId) -> Step) -> Option<T>
    where
        Step: Future<Output = Result<T, StepError>>,
    {
        let Shared { source, outage, .. } = &*self.shared;
        let (began, mut turn) = (Instant::now(), source.load(Ordering::Relaxed));
        let mut pauses = Pauses::new(FIRST_PAUSE, PAUSE_MAX);
        while began.elapsed() < WAIT_MAX {
            let outcome = match self.source_at(turn) {
                Some(node) => step(node).await,
                None => Err(StepError::NoSource),
            };
            match outcome {
                Ok(done) => {
                    source.store(turn, Ordering::Relaxed);
                    if let Some(lasted) = outage.note_success() {
                        warn!(?lasted, "tenants can be copied again");
                    }
                    return Some(done);
                }
                Err(error) if outage.note_failure() => {
                    warn!(%error, "tenants cannot be copied from the permanent nodes");
                }
                Err(error) => debug!(%error, "a step of a copy is repeated"),
            }
            sleep(pauses.next_pause()).await;
            turn = turn.wrapping_add(1);
        }
        None
    }

    fn source_at(&self, turn: usize) -> Option<NodeId> {
        let layout = self.view.layout();
        let sources = Vec::from_iter(layout.permanent_members().filter(|one| one.is_reachable));
        Some(sources.get(turn.checked_rem(sources.len())?)?.node)
    }
}
