//! Messages for clients that are connected to other nodes.

use tessera_dist::NodeSession;
use tessera_inbox::PublishOrigin;
use tessera_mqtt::{ClientId, Qos};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::RecvError;

use super::Walk;
use crate::diagnostics::{Affected, Loss};
use crate::metrics::DropReason;
use crate::outbox::STALL_MAX;
use crate::peers::{Item, PeerStreamError};
use crate::publish::targets::InboxTarget;
use crate::tenant::store_future::{StoreFuture, within_deadline};

/// Why a persistent session has not got a message of QoS 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NotSent {
    Offline,
    /// Too much waits for the node that its client is connected to.
    StreamFull,
}

impl Walk<'_> {
    /// Sends a QoS 0 message to a persistent session that is connected to another node.
    pub(super) fn owner_elsewhere(
        &mut self,
        target: &InboxTarget,
        retain: bool,
        origin: Option<&PublishOrigin>,
    ) -> Result<(), NotSent> {
        let session = self.elsewhere(&target.client).ok_or(NotSent::Offline)?;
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
        let delivered = match self.send_to_node(session, item) {
            Ok(delivered) => delivered,
            Err(PeerStreamError::Full) => return Err(NotSent::StreamFull),
            Err(PeerStreamError::Ended) => return Err(NotSent::Offline),
        };
        if self.publication.will().is_some() {
            self.wait_for_node(delivered);
        }
        Ok(())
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

    /// Each persistent session on another node needs a copy of its own, so a single message for many of them can fill the
    /// stream. Such a message waits for room, for [`STALL_MAX`] in all. Further copies are dropped.
    pub(super) fn note_unsent_copy(&mut self, target: &InboxTarget, why: NotSent) {
        let counts = &self.tenant.counts;
        let affected = Affected::new(&target.client, &self.publication.message.topic);
        if why == NotSent::Offline {
            return counts.diagnostics.trace_loss(Loss::Offline, 1, affected);
        }
        let since = *self.fan_out.stream_full_since.get_or_insert(self.now);
        if self.fan_out.can_wait && self.has_several_queues && self.now < since + STALL_MAX {
            self.fan_out.is_blocked = true;
        } else {
            counts.add_dropped(DropReason::OutboxFull, 1, affected);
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
