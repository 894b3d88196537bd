//! Messages for clients that are connected to other nodes.

use tessera_dist::NodeSession;
use tessera_mqtt::{ClientId, Qos};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::RecvError;

use super::{DeliveryError, Walk};
use crate::metrics::DropReason;
use crate::peers::{Item, PeerStreamError};
use crate::publish::targets::InboxTarget;
use crate::tenant::store_future::within_deadline;

impl Walk<'_> {
    /// Sends a QoS 0 message to a persistent session that is connected to another node. `false`: it is not connected.
    pub(super) fn owner_elsewhere(&self, target: &InboxTarget, retain: bool) -> bool {
        let Some(session) = self.elsewhere(&target.client) else {
            return false;
        };
        let item = Item::Owner {
            message: self.publication.encoded(),
            origin: self.publication.origin.as_ref().map(Into::into),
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
        self.send_to_node(session, item).is_ok()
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
            Ok(delivered) if self.publication.message.qos > Qos::AtMostOnce => {
                // The stream ends only when this node shuts down.
                let ended = |error: RecvError| DeliveryError::Store(error.to_string());
                let delivered = async move { delivered.await.map_err(ended) };
                self.fan_out
                    .routed
                    .store_futures
                    .push(Box::pin(within_deadline(delivered)));
            }
            Ok(_) => {}
            Err(error) => self.note_not_sent(error),
        }
    }

    fn note_not_sent(&mut self, error: PeerStreamError) {
        if self.publication.message.qos > Qos::AtMostOnce {
            let refused = std::future::ready(Err(error.into()));
            self.fan_out.routed.store_futures.push(Box::pin(refused));
        } else {
            self.tenant.counts.add_dropped(DropReason::OutboxFull, 1);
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
