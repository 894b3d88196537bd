//! Waiting until every front end shows a change of routes, before SUBACK and UNSUBACK leave (PROTOCOLS.md,
//! Subscriptions).

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_dist::NodeSession;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep, timeout_at};

use crate::peers::{Peers, Request, Response};
use crate::state::FrontendState;

/// How long a subscription waits for the other front ends: longer than the lease of one that crashed.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause before a front end that did not answer is asked again.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Some front end may not show a change of routes yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not every node showed the change of routes within {CATCH_UP_TIMEOUT:?}")]
pub(crate) struct RoutesNotShown;

impl FrontendState {
    /// Returns once every front end shows the routes that were committed for the tenant before the call. Those
    /// whose node session has ended are left out.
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
        };
        timeout_at(deadline, own)
            .await
            .map_err(|_elapsed| RoutesNotShown)?;
        let own = self.dist.node_session(tenant);
        let others = self.dist.live_sessions(tenant).into_iter();
        let asked = others
            .filter(|session| *session != own)
            .map(|session| self.catch_up_there(peers, tenant, session));
        timeout_at(deadline, join_all(asked))
            .await
            .map(drop)
            .map_err(|_elapsed| RoutesNotShown)
    }

    async fn catch_up_there(&self, peers: &Peers, tenant: TenantId, session: NodeSession) {
        let tenant_bytes = tenant.into();
        while self.dist.is_live(tenant, session) {
            let request = Request::CatchUp {
                tenant: tenant_bytes,
            };
            match peers.call(session.node, &request).await {
                Some(Response::Done) => return,
                Some(
                    Response::Renewed(_)
                    | Response::Delivered(_)
                    | Response::Gone
                    | Response::Unavailable,
                )
                | None => sleep(RETRY_PAUSE).await,
            }
        }
    }
}
