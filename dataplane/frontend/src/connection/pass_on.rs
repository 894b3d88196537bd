//! Hands a connection to another node, if this one does not serve its tenant.
//!
//! The other node gets all bytes from the first one on, and logs the device in again. A device with a wrong secret is
//! refused here, so that the time of the answer tells nothing.

use std::sync::Arc;

use tessera_mqtt::ReasonCode;
use tessera_session::Refusal;
use tessera_tenancy::TenantId;

use super::{Connection, End};
use crate::peers::forward::Forwarder;

/// Which node serves a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Served {
    Here,
    /// One that has this tenant.
    Elsewhere(TenantId),
}

impl Connection {
    /// `None`: this connection cannot be passed on. None is passed on twice.
    pub(super) fn other_servers(&self) -> Option<&Arc<dyn Forwarder>> {
        self.shared
            .other_servers
            .get()
            .filter(|_| !self.peer.is_passed_on())
    }

    pub(super) fn is_served_elsewhere(&self, tenant: TenantId) -> bool {
        self.other_servers()
            .is_some_and(|others| !others.is_served_here(tenant))
    }

    /// Passes the connection on, until it ends. `received` has its CONNECT.
    pub(super) async fn pass_on(
        &mut self,
        tenant: TenantId,
        mut received: Vec<u8>,
    ) -> Result<(), End> {
        // The other node sends a challenge of its own.
        self.unwritten.clear();
        let others = self.other_servers().cloned().ok_or(End::Lost)?;
        let passage = others
            .connect(tenant, self.peer.clone())
            .await
            .map_err(|error| {
                tracing::debug!(%tenant, %error, "no other node takes a connection");
                let text = "no node that serves this tenant can be reached";
                Refusal::new(ReasonCode::ServerUnavailable, text)
            })?;
        received.extend_from_slice(&std::mem::take(&mut self.unread));
        let (metrics, shutdown) = (&self.shared.metrics, &self.shared.shutdown);
        metrics.connections_passed_on.add(1);
        shutdown
            .run_until_cancelled(passage.run(&mut self.stream, &received))
            .await;
        metrics.connections_passed_on.add(-1);
        Ok(())
    }
}
