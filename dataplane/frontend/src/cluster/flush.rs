//! Flushing: waiting until the commands and messages of a closed connection have taken effect, or never will.
//!
//! Only then may the client go on through another node (protocols/cluster.md, Late commands). Stores and streams keep the order of
//! a client's commands, so it is enough to wait for one more behind them. A node that is alone needs none of this: the
//! client's next connection uses the same queues.

use std::time::Duration;

use futures_util::future::join_all;
use tessera_inbox::Registration;
use tessera_mqtt::ClientId;
use tessera_tenancy::TenantId;
use tokio::time::{sleep, timeout};

use crate::peers::Publisher;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// How long the answer to another node waits for a flush. After that the other node asks again.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(1);
/// Pause before a flush is tried again.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// How long a flush may go on while the node shuts down.
const AFTER_SHUTDOWN_MAX: Duration = Duration::from_millis(500);

/// How waiting for a flush has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FlushOutcome {
    Flushed,
    /// A later connection on this node has the client's registration, and flushes for both.
    Replaced,
    /// The node stops. The registration must stay until the node's session is fenced.
    ShuttingDown,
}

impl FrontendState {
    /// Waits for everything that was submitted or sent for the client before the call, for as long as `is_owner`.
    pub(crate) async fn flush(
        &self,
        tenant: &Tenant,
        client: &ClientId,
        is_owner: impl Fn() -> bool,
    ) -> FlushOutcome {
        let flushing = async {
            while is_owner() {
                if self.try_flush(tenant, client).await {
                    return FlushOutcome::Flushed;
                }
                sleep(RETRY_PAUSE).await;
            }
            FlushOutcome::Replaced
        };
        let shut_down = async {
            self.shutdown.cancelled().await;
            sleep(AFTER_SHUTDOWN_MAX).await;
        };
        tokio::select! {
            biased;
            outcome = flushing => outcome,
            () = shut_down => FlushOutcome::ShuttingDown,
        }
    }

    async fn try_flush(&self, tenant: &Tenant, client: &ClientId) -> bool {
        if self.peers.is_none() {
            return true;
        }
        let (streams, publisher) = (tenant.peer_streams(), Publisher::of(client));
        let mut sending = Vec::new();
        for stream in &streams {
            sending.push(stream.flush(&publisher));
        }
        let (routes, queues, retained, sent) = tokio::join!(
            self.dist.fences().flush(tenant.id),
            self.inbox.fences().flush(tenant.id),
            self.retain.fences().flush(tenant.id),
            join_all(sending),
        );
        if routes.and(queues).and(retained).is_err() {
            return false;
        }
        // A stream ends with this node's session. Its last batch may still be in the network.
        let own = self.dist.node_session(tenant.id);
        sent.iter().all(Result::is_ok)
            || (!tenant.is_live(own) && self.inbox.fence_session(tenant.id, own).await)
    }
}

/// Closes the connection of a client that has attached to another node. `true`: nothing of it can take effect any more.
pub(super) async fn close_connection(
    state: &FrontendState,
    tenant: TenantId,
    client: &ClientId,
    registration: Registration,
) -> bool {
    state
        .inbox
        .handle_arrived(tenant, client, registration)
        .await;
    let former = state.inbox.close_connection(tenant, client, registration);
    let flushed = async {
        let Some(former) = former else {
            // The connection was flushed before it left, unless it belonged to an earlier session of this node.
            return !state.inbox.is_dropping_will(tenant, client)
                && state.inbox.fence_former_sessions(tenant).await;
        };
        former.flushed().await;
        true
    };
    timeout(ANSWER_WAIT_MAX, flushed).await == Ok(true)
}
