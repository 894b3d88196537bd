//! Messages for clients that are connected to other nodes.

use tessera_dist::NodeSession;
use tessera_inbox::PublishOrigin;
use tessera_mqtt::{ClientId, Qos};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::RecvError;

use super::Walk;
use crate::diagnostics::{Affected, Loss};
use crate::metrics::DropReason;
use crate::peers::{Item, PeerStreamError};
use crate::publish::targets::InboxTarget;
use crate::tenant::store_future::{StoreFuture, within_deadline};

impl Walk<'_> {
    /// Sends a QoS 0 message to a persistent session that is connected to another node. `false`: it is not connected.
    pub(super) fn owner_elsewhere(
        &mut self,
        target: &InboxTarget,
        retain: bool,
        origin: Option<&PublishOrigin>,
    ) -> bool {
        let Some(session) = self.elsewhere(&target.client) else {
            return false;
        };
        let item = Item::Owner {
            message: self.publication.encoded(),
            origin: origin.map(Into::into),
            client: target.client.as_bytes().to_vec(),
            incarnation: target.incarnation.0,
            retain,
            subscription_ids: target
                .terms
                .subscription_ids
                .iter()
                .map(|id| id.get())
                .collect(),
        };
        let Ok(delivered) = self.send_to_node(session, item) else {
            return false;
        };
        if self.publication.will().is_some() {
            self.wait_for_node(delivered);
        }
        true
    }

    /// The node session of the other node that the client is connected to.
    pub(super) fn elsewhere(&self, client: &ClientId) -> Option<NodeSession> {
        let owner = self.state.inbox.owner_node(self.tenant.id, client);
        let session = owner.ok()??;
        (!self.tenant.is_own(session) && self.tenant.is_live(session)).then_some(session)
    }

    /// Sends the message to the transient sessions of another node.
    pub(super) fn node(&mut self, session: NodeSession) {
        let item = Item::Everybody {
            message: self.publication.encoded(),
            origin: self.publication.origin.as_ref().map(Into::into),
        };
        match self.send_to_node(session, item) {
            // A will is forgotten after this wait. At QoS 0 too, the client's next message must not overtake it then.
            Ok(delivered)
                if self.publication.message.qos > Qos::AtMostOnce
                    || self.publication.will().is_some() =>
            {
                self.wait_for_node(delivered);
            }
            Ok(_) => {}
            Err(error) => self.note_not_sent(error),
        }
    }

    /// Tells traces why a persistent session has not got a message of QoS 0.
    pub(super) fn trace_not_sent(&self, target: &InboxTarget) {
        let diagnostics = &self.tenant.counts.diagnostics;
        if diagnostics.is_tracing() {
            let loss = match self.elsewhere(&target.client) {
                Some(_) => Loss::Dropped(DropReason::OutboxFull),
                None => Loss::Offline,
            };
            let affected = Affected::new(&target.client, &self.publication.message.topic);
            diagnostics.trace_loss(loss, 1, affected);
        }
    }

    /// The publish is complete only when the other node has delivered it.
    fn wait_for_node(&mut self, delivered: oneshot::Receiver<()>) {
        let ended = |_: RecvError| PeerStreamError::Ended;
        let delivered = async move { delivered.await.map_err(ended) };
        self.wait_for(StoreFuture::boxed(within_deadline(delivered)));
    }

    fn note_not_sent(&mut self, error: PeerStreamError) {
        if self.publication.message.qos == Qos::AtMostOnce {
            let affected = Affected::topic(&self.publication.message.topic);
            self.tenant
                .counts
                .add_dropped(DropReason::OutboxFull, 1, affected);
        } else if error == PeerStreamError::Full && self.fan_out.can_wait {
            self.fan_out.is_blocked = true;
        } else {
            self.wait_for(StoreFuture::failed(error));
        }
    }

    fn send_to_node(
        &self,
        to: NodeSession,
        item: Item,
    ) -> Result<oneshot::Receiver<()>, PeerStreamError> {
        let begin = || self.state.open_peer_stream(self.tenant.id, to);
        let stream = self
            .tenant
            .peer_stream(to, begin)
            .ok_or(PeerStreamError::Ended)?;
        stream.send(item)
    }
}
