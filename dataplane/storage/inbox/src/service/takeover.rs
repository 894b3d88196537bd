//! A client moves from one node to another: its old connection is closed before the new one gets the
//! session.
//!
//! The rules are in `dataplane/protocols/devices.md, Taking a session over`.

use std::time::Duration;

use tessera_mqtt::ClientId;
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::Inbox;
use crate::error::AttachError;
use crate::owners::SessionKey;
use crate::registration::Registration;
use crate::session::{AttachRequest, FormerOwner};

/// How long an attach waits until other nodes have closed their connection of the client. Longer
/// than the lease of a failed node.
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause before a node that did not answer is asked again.
const ASK_PAUSE: Duration = Duration::from_millis(250);
/// Pause before a fence that is not in force everywhere is tried again.
const FENCE_PAUSE: Duration = Duration::from_millis(100);

impl Inbox {
    /// Asks another node to close its connection of the client. When this returns, that connection
    /// writes and acknowledges nothing, and none of its commands can take effect. If the node does not
    /// answer, this waits until the node's session has ended, and fences it. Returns whether the node
    /// answered.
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
        let (tenant, client) = (request.tenant, &*request.client);
        let asking = async {
            if !request.owner.is_connection() {
                nodes.interrupt(former, tenant, client).await;
            }
            let ask = || nodes.close_connection(former, tenant, client.clone(), registration);
            while !ask().await {
                sleep(ASK_PAUSE).await;
            }
        };
        let closing = async {
            tokio::select! {
                biased;
                () = nodes.until_ended(tenant, former) => {}
                () = asking => return true,
            }
            while !nodes.fence(tenant, former, &self.inner.fences).await {
                sleep(FENCE_PAUSE).await;
            }
            false
        };
        let has_answered = timeout_at(deadline, Box::pin(closing)).await;
        has_answered.map_err(|_elapsed| AttachError::FormerOwner { node: former.node })
    }

    /// Makes all stores and nodes refuse what a node session that has ended still has under way for
    /// the tenant. `false`: not all of them refuse it yet.
    pub async fn fence_session(&self, tenant: TenantId, ended: NodeSession) -> bool {
        match &self.inner.nodes {
            None => true,
            Some(nodes) => nodes.fence(tenant, ended, &self.inner.fences).await,
        }
    }

    /// The same for all sessions that this node had before its present one. Registrations of theirs
    /// look like those of the present session to an attach, and to a node that takes a client over.
    pub async fn fence_former_sessions(&self, tenant: TenantId) -> bool {
        let Some(NodeSession { node, number }) = self.own_session(tenant) else {
            return true;
        };
        match number.checked_sub(1) {
            // This process has no session yet, so the last one of the process before may be open.
            None => false,
            Some(0) => true,
            Some(number) => {
                self.fence_session(tenant, NodeSession { node, number })
                    .await
            }
        }
    }

    /// Waits for [`fence_former_sessions`](Self::fence_former_sessions) before an attach.
    pub(super) async fn fence_before_attach(&self, tenant: TenantId) -> Result<(), AttachError> {
        let Some(own) = self.own_session(tenant) else {
            return Ok(());
        };
        let fencing = Box::pin(async {
            while !self.fence_former_sessions(tenant).await {
                sleep(FENCE_PAUSE).await;
            }
        });
        let fenced = timeout(CLOSE_TIMEOUT, fencing).await;
        fenced.map_err(|_elapsed| AttachError::FormerOwner { node: own.node })
    }

    /// `None`: this node is alone.
    pub(super) fn own_session(&self, tenant: TenantId) -> Option<NodeSession> {
        self.inner.nodes.as_ref().map(|nodes| nodes.own(tenant))
    }

    /// Lets the client's connection here [handle what has arrived](crate::Owner::handle_arrived), if it has this registration
    /// or an earlier one. Call it before that connection is taken over.
    pub async fn handle_arrived(&self, tenant: TenantId, client: &ClientId, up_to: Registration) {
        let key = SessionKey::new(tenant, client);
        if let Some(owner) = self.inner.owners.owner_up_to(&key, up_to) {
            owner.handle_arrived().await;
        }
    }

    /// Another node is about to change the client's session: [interrupts](crate::Owner::interrupt) its connection here.
    pub async fn interrupt(&self, tenant: TenantId, client: &ClientId) {
        let key = SessionKey::new(tenant, client);
        // A connection that is still attaching becomes the owner first.
        let _lock = self.inner.client_locks.lock(&key).await;
        self.interrupt_owner(&key);
    }

    pub(super) fn interrupt_owner(&self, key: &SessionKey) {
        if let Some(owner) = self.inner.owners.owner_up_to(key, Registration(u64::MAX)) {
            owner.interrupt();
        }
    }

    /// The client has attached to another node: closes its connection here, if it has this
    /// registration or an earlier one. When this returns, the connection writes and acknowledges
    /// nothing. This also works if the client is still attaching here. The connection then detaches
    /// from the session as usual. The other node must not go on before the returned connection is
    /// [flushed](FormerOwner::flushed).
    pub fn close_connection(
        &self,
        tenant: TenantId,
        client: &ClientId,
        registration: Registration,
    ) -> Option<FormerOwner> {
        let key = SessionKey::new(tenant, client);
        // Noted before the owners are read: an attach that ends in between finds the note.
        if self.inner.client_locks.is_held(&key) {
            let mut taken = self.inner.taken_elsewhere.lock();
            let latest = taken.entry(key.clone()).or_insert(registration);
            *latest = registration.max(*latest);
        }
        let owner = self.inner.owners.owner_up_to(&key, registration)?;
        owner.taken_over();
        Some(FormerOwner(owner))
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
