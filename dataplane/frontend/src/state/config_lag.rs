//! Confirms a denial with the other nodes, because this one may lack a change that lifts it (protocols/devices.md, Rights of stored messages).
//!
//! The control plane pushes to each node on its own. So one node may store a message, a subscription or a will under a
//! configuration that another node does not have yet. Before a node drops such a thing, it asks the others for their last
//! changes of the tenant, and judges again once it has them. Without a denial, no node is asked.

use std::sync::Arc;
use std::time::Duration;

use tessera_config::LastChange;
use tessera_tenancy::TenantId;
use tokio::time::{sleep, timeout};

use crate::state::FrontendState;

/// How long the other nodes have to respond: longer than the lease of one that crashed.
const RESPONSE_WAIT_MAX: Duration = Duration::from_secs(8);
/// How long a connection waits for the changes: longer than a node pauses between two attempts to reach the control plane.
const CHANGE_WAIT_MAX: Duration = Duration::from_secs(3);
/// Pause between two checks whether the changes have arrived.
const CHECK_PAUSE: Duration = Duration::from_millis(10);

/// Why a denial by this node's configuration may be outdated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ConfigLag {
    #[error("another node has a change of the tenant's configuration that this node lacks")]
    Behind,
    #[error(
        "not every node named its last change of the configuration within {RESPONSE_WAIT_MAX:?}"
    )]
    NoResponse,
}

impl FrontendState {
    /// Whether a denial has to be confirmed with other nodes.
    pub(crate) const fn confirms_denials(&self) -> bool {
        self.peers.is_some()
    }

    /// Succeeds if this node has every change of the tenant that another live node had before the call.
    pub(crate) async fn check_config(&self, tenant: TenantId) -> Result<(), ConfigLag> {
        let changes = self.last_changes_elsewhere(tenant).await?;
        self.includes_all(&changes)
            .then_some(())
            .ok_or(ConfigLag::Behind)
    }

    /// The same, but it waits for changes that this node lacks.
    pub(crate) async fn catch_up_config(&self, tenant: TenantId) -> Result<(), ConfigLag> {
        let changes = self.last_changes_elsewhere(tenant).await?;
        let arriving = async {
            while !self.includes_all(&changes) {
                sleep(CHECK_PAUSE).await;
            }
        };
        let arrived = timeout(CHANGE_WAIT_MAX, arriving).await;
        arrived.map_err(|_elapsed| ConfigLag::Behind)
    }

    fn includes_all(&self, changes: &[LastChange]) -> bool {
        changes.iter().all(|change| self.config.includes(*change))
    }

    async fn last_changes_elsewhere(
        &self,
        tenant: TenantId,
    ) -> Result<Arc<[LastChange]>, ConfigLag> {
        let Some(peers) = &self.peers else {
            return Ok(Arc::default());
        };
        let round = peers.last_changes(&self.dist, tenant);
        let asking = Box::pin(self.catch_up_rounds.for_config.run(tenant, round));
        let asked = timeout(RESPONSE_WAIT_MAX, asking).await;
        asked.map_err(|_elapsed| ConfigLag::NoResponse)
    }
}
