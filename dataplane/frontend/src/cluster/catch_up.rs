//! Waiting until every front end shows a change of routes, before SUBACK and UNSUBACK leave (protocols/messages.md,
//! Subscriptions).
//!
//! ```text
//! subscribers ─> their node ─> the leader of the routes ─> every node that may have them in memory
//! ```
//! At each arrow, all who wait share the requests. So many subscribers at once cost few more requests than one.
//!
//! A retained message that was matched against the former routes does not reach a new subscriber directly. So each node
//! also waits until the store has those that it has begun to publish. The subscriber reads the store after that.

use std::time::Duration;

use tessera_dist::LoadError;
use tessera_shard::ReadError;
use tessera_tenancy::TenantId;
use tokio::time::{sleep, timeout};

use crate::peers::{CALL_TIMEOUT, Peers, Request};
use crate::state::FrontendState;
use crate::tenant::retained_in_flight::Mark;

/// How long a subscription waits for the other front ends: longer than the lease of one that crashed.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause before this node tries again to catch up.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Why a change of subscriptions cannot be acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CatchUpError {
    /// Some front end may not show the change yet.
    #[error("not every node showed the change of routes within {CATCH_UP_TIMEOUT:?}")]
    RoutesNotShown,
    /// This node may not show the latest retained messages.
    #[error(transparent)]
    Retained(#[from] ReadError),
}

impl FrontendState {
    /// Returns once every front end has [caught up](Self::catch_up_here), and this one shows the retained messages that were
    /// stored until then. Those whose node session has ended are left out.
    pub(crate) async fn until_suback_may_leave(
        &self,
        tenant: TenantId,
    ) -> Result<(), CatchUpError> {
        let Some(peers) = &self.peers else {
            return Ok(());
        };
        let round = async {
            self.catch_up_everywhere(peers, tenant).await;
            self.retain.catch_up(tenant).await
        };
        let waiting = Box::pin(self.catch_up_rounds.for_suback.run(tenant, round));
        Ok(within_timeout(waiting).await??)
    }

    /// The same without the retained messages.
    pub(crate) async fn until_unsuback_may_leave(
        &self,
        tenant: TenantId,
    ) -> Result<(), CatchUpError> {
        let Some(peers) = &self.peers else {
            return Ok(());
        };
        let round = self.catch_up_everywhere(peers, tenant);
        let waiting = Box::pin(self.catch_up_rounds.for_unsuback.run(tenant, round));
        within_timeout(waiting).await
    }

    /// Any node can coordinate this. The leader is preferred, so that the subscribers of all nodes share its rounds.
    async fn catch_up_everywhere(&self, peers: &Peers, tenant: TenantId) {
        let leader = self
            .dist
            .leader(tenant)
            .filter(|leader| *leader != self.dist.node());
        let request = Request::CatchUpEverywhere {
            tenant: tenant.into(),
        };
        match leader {
            Some(leader) if peers.is_done(leader, &request).await => {}
            Some(_) | None => self.coordinate_catch_up(peers, tenant).await,
        }
    }

    /// Handles [`Request::CatchUpEverywhere`] for as long as its sender waits. Returns whether every front end has caught up.
    pub(super) async fn coordinate_for_peer(&self, tenant: TenantId) -> bool {
        let Some(peers) = &self.peers else {
            return false;
        };
        let asking = timeout(CALL_TIMEOUT, self.coordinate_catch_up(peers, tenant));
        matches!(
            self.shutdown.run_until_cancelled(asking).await,
            Some(Ok(()))
        )
    }

    /// This node catches up, and then asks all others to.
    async fn coordinate_catch_up(&self, peers: &Peers, tenant: TenantId) {
        let round = async {
            // This node first: then it knows who else has a session.
            let (index, sessions) = loop {
                match (
                    self.dist.catch_up(tenant).await,
                    self.dist.sessions_with_routes(tenant),
                ) {
                    (Ok(index), Some(sessions)) => break (index, sessions),
                    (outcome, _) => {
                        tracing::debug!(?outcome, "this node does not show all routes yet");
                    }
                }
                sleep(RETRY_PAUSE).await;
            };
            self.until_retained_stored(tenant).await;
            peers
                .ask_to_catch_up(&self.dist, tenant, sessions, Some(index))
                .await;
        };
        self.catch_up_rounds.to_all_nodes.run(tenant, round).await;
    }

    /// Returns once this front end shows the tenant's routes up to a log index, and the store has every retained message that it
    /// has matched against earlier routes. `None`: all routes that were committed before the call.
    pub(super) async fn catch_up_here(
        &self,
        tenant: TenantId,
        index: Option<u64>,
    ) -> Result<(), LoadError> {
        match index {
            Some(index) => self.dist.catch_up_to(tenant, index).await?,
            None => self.dist.catch_up(tenant).await.map(drop)?,
        }
        self.until_retained_stored(tenant).await;
        Ok(())
    }

    /// Waits for the retained messages that this node has begun to publish.
    async fn until_retained_stored(&self, tenant: TenantId) {
        if let Some(tenant) = self.tenants.known(tenant) {
            let mark = Mark::now(&tenant.retained_in_flight);
            self.tenants.release(tenant);
            mark.settled().await;
        }
    }
}

async fn within_timeout<T>(waiting: impl Future<Output = T>) -> Result<T, CatchUpError> {
    let waited = timeout(CATCH_UP_TIMEOUT, waiting).await;
    waited.map_err(|_elapsed| CatchUpError::RoutesNotShown)
}
