//! Forwards a connection to another node, if this one does not serve its tenant.
//!
//! The other node gets all bytes from the first one on, and logs the device in again. A device with a wrong secret is
//! refused here, so that the time of the answer tells nothing.

use std::sync::Arc;

use tessera_mqtt::ReasonCode;
use tessera_session::Refusal;
use tessera_tenancy::TenantId;

use super::Connecting;
use crate::connection::End;
use crate::peers::forward::Forwarder;

impl Connecting {
    /// The forwarder, if this connection may be forwarded. A connection that another node has forwarded is not
    /// forwarded again.
    pub(super) fn forwarder(&self) -> Option<&Arc<dyn Forwarder>> {
        self.state
            .forwarder
            .get()
            .filter(|_| !self.peer.is_passed_on())
    }

    pub(super) fn is_served_elsewhere(&self, tenant: TenantId) -> bool {
        // Any node may serve a spread tenant, but a new node gets its routes a moment later.
        let lacks_routes = || tenant.is_spread() && !self.state.dist.is_in_contact(tenant);
        self.forwarder()
            .is_some_and(|forwarder| !forwarder.is_served_here(tenant) || lacks_routes())
    }

    /// Forwards the connection until it ends. `received` holds the bytes of its CONNECT.
    pub(super) async fn forward(
        &mut self,
        tenant: TenantId,
        mut received: Vec<u8>,
    ) -> Result<(), End> {
        // The other node sends a challenge of its own.
        self.link.unwritten.clear();
        let forwarder = self.forwarder().cloned().ok_or(End::Lost)?;
        let forwarded = forwarder
            .connect(tenant, self.peer.clone())
            .await
            .map_err(|error| {
                tracing::debug!(%tenant, %error, "no other node takes a connection");
                let text = "no node that serves this tenant can be reached";
                self.for_retry(tenant, Refusal::new(ReasonCode::ServerUnavailable, text))
            })?;
        received.extend_from_slice(&std::mem::take(&mut self.link.unread));
        let (metrics, shutdown) = (&self.state.metrics, &self.state.shutdown);
        metrics.connections_forwarded.add(1);
        shutdown
            .run_until_cancelled(forwarded.run(&mut self.link.stream, &received))
            .await;
        metrics.connections_forwarded.add(-1);
        Ok(())
    }
}
