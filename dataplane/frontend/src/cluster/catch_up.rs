//! Waiting until every front end shows a change of routes, before SUBACK and UNSUBACK leave (PROTOCOLS.md,
//! Subscriptions).
//!
//! A retained message that was matched against the former routes does not reach a new subscriber directly. So each node
//! also waits until the store has those that it has begun to publish. The subscriber reads the store after that.

use std::sync::Arc;
use std::time::Duration;

use tessera_shard::ReadError;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep, timeout_at};

use crate::state::FrontendState;
use crate::tenant::retained_in_flight::Mark;

/// How long a subscription waits for the other front ends: longer than the lease of one that crashed.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause before this node tries again to catch up.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Some front end may not show a change of routes yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not every node showed the change of routes within {CATCH_UP_TIMEOUT:?}")]
pub(crate) struct RoutesNotShown;

impl FrontendState {
    /// Returns once every front end has [caught up](Self::catch_up_here). Those whose node session has ended are left out.
    pub(crate) async fn catch_up_everywhere(
        self: &Arc<Self>,
        tenant: TenantId,
    ) -> Result<(), RoutesNotShown> {
        let Some(peers) = &self.peers else {
            return Ok(());
        };
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        // This node first: then it knows who else has a session.
        let own = async {
            while let Err(error) = self.dist.catch_up(tenant).await {
                tracing::debug!(%error, "this node does not show all routes yet");
                sleep(RETRY_PAUSE).await;
            }
            self.until_retained_stored(tenant).await;
        };
        timeout_at(deadline, own)
            .await
            .map_err(|_elapsed| RoutesNotShown)?;
        timeout_at(deadline, peers.catch_up(&self.dist, tenant))
            .await
            .map_err(|_elapsed| RoutesNotShown)
    }

    /// Returns once this front end shows the routes that were committed for the tenant before the call, and the store has
    /// every retained message that it has matched against earlier routes.
    pub(super) async fn catch_up_here(&self, tenant: TenantId) -> Result<(), ReadError> {
        if !self.dist.has_given_up(tenant) {
            self.dist.catch_up(tenant).await?;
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
