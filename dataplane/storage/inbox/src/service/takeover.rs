//! A client moves from one node to another: its old connection is closed before the new one gets the
//! session.
//!
//! The rules are in `dataplane/PROTOCOLS.md, Taking a session over`.

use std::time::Duration;

use tessera_mqtt::ClientId;
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::time::Instant;

use super::Inbox;
use crate::error::AttachError;
use crate::owners::SessionKey;
use crate::registration::Registration;
use crate::session::AttachRequest;

/// How long an attach waits until other nodes have closed their connection of the client. Longer
/// than the lease of a failed node.
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause before a node that did not answer is asked again.
const CLOSE_PAUSE: Duration = Duration::from_millis(100);

impl Inbox {
    /// Asks another node to close its connection of the client. When this returns, that connection
    /// writes and acknowledges nothing. If the node does not answer, this waits until the node's
    /// session has ended. Returns whether the node answered.
    pub(super) async fn close_former(
        &self,
        request: &AttachRequest,
        former: NodeSession,
        registration: Registration,
        deadline: Instant,
    ) -> Result<bool, AttachError> {
        let Some(nodes) = &self.inner.nodes else {
            return Ok(false);
        };
        while nodes.is_live(request.tenant, former) {
            let asked = nodes.close_connection(
                former,
                request.tenant,
                ClientId::clone(&request.client),
                registration,
            );
            if let Ok(true) = tokio::time::timeout_at(deadline, asked).await {
                return Ok(true);
            }
            if Instant::now() + CLOSE_PAUSE >= deadline {
                return Err(AttachError::FormerOwner { node: former.node });
            }
            tokio::time::sleep(CLOSE_PAUSE).await;
        }
        Ok(false)
    }

    /// The client has attached to another node: closes its connection here, if it has this
    /// registration or an earlier one. When this returns, the connection writes and acknowledges
    /// nothing. This also works if the client is still attaching here. The connection then detaches
    /// from the session as usual.
    pub fn close_connection(
        &self,
        tenant: TenantId,
        client: &ClientId,
        registration: Registration,
    ) {
        let key = SessionKey::new(tenant, client);
        // Noted before the owners are read: an attach that ends in between finds the note.
        if self.inner.client_locks.is_held(&key) {
            let mut taken = self.inner.taken_elsewhere.lock();
            let latest = taken.entry(key.clone()).or_insert(registration);
            *latest = registration.max(*latest);
        }
        if let Some(owner) = self.inner.owners.owner_up_to(&key, registration) {
            owner.taken_over();
        }
    }

    /// Called at the end of an attach. Closes the connection if the client has meanwhile attached
    /// to another node.
    pub(super) fn check_taken_elsewhere(&self, key: &SessionKey) {
        let Some(registration) = self.inner.taken_elsewhere.lock().remove(key) else {
            return;
        };
        if let Some(owner) = self.inner.owners.owner_up_to(key, registration) {
            owner.taken_over();
        }
    }
}
