//! Finds data that is not used any more: of tenants that the configuration does not know, and routes without a
//! session.
//!
//! It removes only the routes. It reports the tenants: the control plane knows which of them were deleted or have become spread, and an
//! operator decides about the others.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::{join3, try_join_all};
use tessera_config::{Config, DiskError};
use tessera_dist::{PersistentRoute, Receiver, RouteCursor};
use tessera_frontend::Stores;
use tessera_shard::ReadError;
use tessera_tenancy::{Report, TenantId, UnknownTenant};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use crate::control_plane::Reporter;

/// How often to check whether a round is due.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// How often tenants are compared with the configuration. This also happens after each snapshot of it.
const TENANTS_EVERY: Duration = Duration::from_secs(10 * 60);
/// How often routes are compared with sessions.
const ROUTES_EVERY: Duration = Duration::from_secs(24 * 60 * 60);
/// Most tenants that one step reads and reports.
const TENANTS_PER_STEP: usize = Report::UNKNOWN_TENANTS_MAX;
/// Pause after a step, so that a round does not slow down other work.
const STEP_PAUSE: Duration = Duration::from_millis(20);
/// Pause before the next tenants. Most are idle, so more of them make a round longer, but not the node busier.
const TENANTS_PAUSE: Duration = Duration::from_millis(500);

/// The task that reports data of unknown tenants, and removes routes without a session.
#[derive(Debug, Clone)]
pub(crate) struct UnusedData {
    pub(crate) config: Config,
    pub(crate) stores: Stores,
    pub(crate) reporter: Reporter,
}

impl UnusedData {
    /// Works until `shutdown`.
    pub(crate) async fn run(self, shutdown: CancellationToken) {
        let rounds = join3(
            self.after_snapshots("tenants", || self.compare_tenants()),
            self.after_snapshots("conversions", || self.report_lost_conversions()),
            self.route_rounds(),
        );
        shutdown.run_until_cancelled(rounds).await;
    }

    /// Each kind has its own rounds, because one through all tenants can take hours.
    async fn after_snapshots<F>(&self, what: &str, round: impl Fn() -> F)
    where
        F: Future<Output = Result<(), ReadError>>,
    {
        let (mut tenants_at, mut snapshots) = (None::<Instant>, 0);
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            if self.config.position().0.is_none() {
                continue;
            }
            let now = self.config.snapshots();
            if snapshots != now || is_due(tenants_at, TENANTS_EVERY) {
                (tenants_at, snapshots) = (Some(Instant::now()), now);
                finish(round().await, what);
            }
        }
    }

    async fn route_rounds(&self) {
        let mut routes_at = None::<Instant>;
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            if self.config.position().0.is_some() && is_due(routes_at, ROUTES_EVERY) {
                routes_at = Some(Instant::now());
                finish(self.compare_routes().await, "routes");
            }
        }
    }

    /// Reports the spread tenants that the configuration has under their former ids. Their devices wait for that.
    async fn report_lost_conversions(&self) -> Result<(), ReadError> {
        let mut after = None;
        loop {
            let config = self.config.clone();
            let looking = tokio::task::spawn_blocking(move || lost_conversions(&config, after));
            let Ok(Ok((lost, last))) = looking.await else {
                return Err(ReadError::Closed);
            };
            for (from, to) in lost {
                warn!(tenant = %to, former_id = %from, "the database is older than the conversion of a tenant, whose devices wait until the control plane has repeated it");
                let report = Report::LostConversion { from, to };
                if let Err(error) = self.reporter.deliver(report).await {
                    debug!(%error, "a lost conversion is reported later");
                }
            }
            if last.is_none() {
                return Ok(());
            }
            after = last;
            tokio::time::sleep(STEP_PAUSE).await;
        }
    }

    /// Reports the tenants with data here that the configuration does not know.
    async fn compare_tenants(&self) -> Result<(), ReadError> {
        let applied = self.config.position().1;
        let mut after = None;
        loop {
            let this = self.clone();
            let looking = tokio::task::spawn_blocking(move || this.unknown_tenants(after));
            let (unknown, last) = looking.await.map_err(|_panicked| ReadError::Closed)??;
            let tenants =
                try_join_all(unknown.into_iter().map(|tenant| self.describe(tenant))).await?;
            if !tenants.is_empty() {
                let report = Report::UnknownTenants { applied, tenants };
                if let Err(error) = self.reporter.deliver(report).await {
                    debug!(%error, "unknown tenants not reported");
                }
            }
            if last.is_none() {
                return Ok(());
            }
            after = last;
            tokio::time::sleep(TENANTS_PAUSE).await;
        }
    }

    /// Reads the next tenants that have data in any store. Returns the unknown ones among them, and the last
    /// tenant that was read; `None` at the end.
    fn unknown_tenants(
        &self,
        after: Option<TenantId>,
    ) -> Result<(BTreeSet<TenantId>, Option<TenantId>), ReadError> {
        let pages = [
            self.stores.dist.tenants(after, TENANTS_PER_STEP)?,
            self.stores.inbox.tenants(after, TENANTS_PER_STEP)?,
            self.stores.retain.tenants(after, TENANTS_PER_STEP)?,
        ];
        let all: BTreeSet<TenantId> = pages.into_iter().flatten().collect();
        // Each store listed its first tenants up to the same number: so this list has no gap.
        let next: Vec<TenantId> = all.into_iter().take(TENANTS_PER_STEP).collect();
        let is_unknown = |tenant: &TenantId| {
            self.config.has_tenant(*tenant) == Ok(false)
                && !self.config.is_being_erased(*tenant)
                && (!tenant.is_spread() || self.config.outdated_id_of(*tenant) == Ok(None))
        };
        let unknown = next.iter().map(|id| id.whole()).filter(is_unknown);
        Ok((unknown.collect(), next.get(TENANTS_PER_STEP - 1).copied()))
    }

    async fn describe(&self, tenant: TenantId) -> Result<UnknownTenant, ReadError> {
        self.stores.inbox.refresh_figures(tenant).await;
        self.stores.retain.refresh_figures(tenant).await;
        let inbox = self.stores.inbox.figures(tenant)?;
        Ok(UnknownTenant {
            tenant,
            sessions: inbox.sessions,
            queued_messages: inbox.queue_messages,
            retained_messages: self.stores.retain.figures(tenant)?.messages,
        })
    }

    /// Removes the routes without a session.
    async fn compare_routes(&self) -> Result<(), ReadError> {
        let mut after = None;
        while let Some(tenant) = self.stores.dist.tenants(after, 1)?.first().copied() {
            if after.replace(tenant).is_some() {
                tokio::time::sleep(TENANTS_PAUSE).await;
            }
            let mut removed = 0;
            let mut from = None;
            loop {
                let (unused, next) = self.routes_without_session(tenant, from).await?;
                for route in unused {
                    removed += u64::from(self.remove(tenant, route).await);
                }
                from = next;
                if from.is_none() {
                    break;
                }
                tokio::time::sleep(STEP_PAUSE).await;
            }
            if removed > 0 {
                info!(%tenant, removed, "removed routes without a session");
            }
        }
        Ok(())
    }

    /// One page of the routes whose session has ended. A session exists before its first route, and its number is
    /// never used again. So it is safe to read the routes first and the sessions after them.
    async fn routes_without_session(
        &self,
        tenant: TenantId,
        from: Option<RouteCursor>,
    ) -> Result<(Vec<PersistentRoute>, Option<RouteCursor>), ReadError> {
        let page = self.stores.dist.persistent_routes(tenant, from).await?;
        let clients = page.routes.iter().map(|route| route.client.clone());
        let sessions = self
            .stores
            .inbox
            .clients()
            .incarnations(tenant, clients.collect())
            .await?;
        let unused = page.routes.into_iter().zip(sessions);
        let unused = unused.filter(|(route, session)| {
            session.is_none_or(|session| session.0 != route.incarnation.0)
        });
        Ok((unused.map(|(route, _)| route).collect(), page.next))
    }

    async fn remove(&self, tenant: TenantId, route: PersistentRoute) -> bool {
        let receiver = Receiver::Persistent {
            client: route.client,
            incarnation: route.incarnation,
        };
        let removed = self
            .stores
            .dist
            .remove_route(tenant, &route.filter, &receiver);
        removed.await.is_ok()
    }
}

/// The former and the present id of a tenant.
type IdPair = (TenantId, TenantId);

/// Those among the next spread tenants, and the last tenant that was read; `None` at the end.
fn lost_conversions(
    config: &Config,
    after: Option<TenantId>,
) -> Result<(Vec<IdPair>, Option<TenantId>), DiskError> {
    let (page, mut lost) = (config.spread_tenants(after, TENANTS_PER_STEP)?, Vec::new());
    for to in &page {
        lost.extend(config.outdated_id_of(*to)?.map(|from| (from, *to)));
    }
    Ok((lost, page.get(TENANTS_PER_STEP - 1).copied()))
}

fn finish(outcome: Result<(), ReadError>, what: &str) {
    if let Err(error) = outcome {
        debug!(%error, "{what} not compared completely");
    }
}

fn is_due(last: Option<Instant>, every: Duration) -> bool {
    last.is_none_or(|last| last.elapsed() >= every)
}

#[cfg(test)]
mod tests;
