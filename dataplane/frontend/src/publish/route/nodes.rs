//! Messages for clients that are connected to other nodes.

use std::collections::BTreeMap;

use tessera_dist::NodeSession;
use tessera_inbox::PublishOrigin;
use tessera_mqtt::{ClientId, Qos};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::RecvError;

use super::Walk;
use super::local::answer_for;
use crate::diagnostics::Affected;
use crate::metrics::DropReason;
use crate::peers::{Arrival, Item, PeerStreamError, WireOwner};
use crate::publish::targets::InboxTarget;
use crate::tenant::store_future::StoreFuture;

/// Bytes of the sessions that share the items of a message. That is about 4,000 with short client identifiers.
const OWNERS_BYTES_MAX: usize = 256 * 1024;

/// The persistent sessions that get a message at QoS 0, by the node that they are connected to.
#[derive(Debug, Default)]
pub(super) struct RemoteOwners {
    by_node: BTreeMap<NodeSession, Vec<WireOwner>>,
    bytes: usize,
}

impl Walk<'_> {
    /// Collects a persistent session of another node for [`send_to_owners`](Self::send_to_owners). `false`: its client is
    /// not connected.
    pub(super) fn owner_elsewhere(&mut self, target: &InboxTarget, retain: bool) -> bool {
        let Some(node) = self.elsewhere(&target.client) else {
            return false;
        };
        let owner = owner_of(target, retain);
        let owners = self.fan_out.owners.get_or_insert_default();
        owners.bytes += owner.bytes();
        owners.by_node.entry(node).or_default().push(owner);
        if owners.bytes >= OWNERS_BYTES_MAX {
            self.send_to_owners();
        }
        true
    }

    /// Sends the message at QoS 0 to the sessions that were collected, once to each node.
    #[inline]
    pub(super) fn send_to_owners(&mut self) {
        if let Some(collected) = self.fan_out.owners.take() {
            self.send_collected(*collected);
        }
    }

    #[inline(never)]
    fn send_collected(&mut self, collected: RemoteOwners) {
        let publication = self.publication;
        for (node, owners) in collected.by_node {
            let copies = owners.len() as u64;
            // The copy for an integration is always alone.
            let consumer = owners.first().and_then(WireOwner::of_integration);
            if !self.send_at_qos0(node, owners, publication.origin.as_ref()) {
                self.note_dropped(copies);
                if let Some(consumer) = consumer {
                    self.tenant.counts.add_to_backlog_drops(&consumer, 1);
                }
            }
        }
    }

    /// Sends the message at QoS 0 to a member of a shared subscription on another node. `false`: another one has to get it.
    pub(super) fn member_elsewhere(
        &mut self,
        target: &InboxTarget,
        retain: bool,
        origin: Option<&PublishOrigin>,
    ) -> bool {
        let node = self.elsewhere(&target.client);
        node.is_some_and(|node| self.send_at_qos0(node, vec![owner_of(target, retain)], origin))
    }

    /// `false`: the stream to the node is full or has ended.
    fn send_at_qos0(
        &mut self,
        node: NodeSession,
        owners: Vec<WireOwner>,
        origin: Option<&PublishOrigin>,
    ) -> bool {
        let (message, origin) = (self.publication.encoded(), origin.map(Into::into));
        let item = match <[WireOwner; 1]>::try_from(owners) {
            Ok([owner]) => Item::Owner {
                message,
                origin,
                owner,
            },
            Err(owners) => Item::Owners {
                message,
                origin,
                owners,
            },
        };
        let Ok(arrival) = self.send_to_node(node, item) else {
            return false;
        };
        if self.publication.will().is_some() {
            self.wait_for_node(arrival);
        }
        true
    }

    /// The node session of the other node that the client is connected to.
    pub(super) fn elsewhere(&self, client: &ClientId) -> Option<NodeSession> {
        let session = self.tenant.locator.as_ref()?.node_of(client)?;
        (!self.tenant.is_own(session) && self.tenant.is_live(session)).then_some(session)
    }

    /// Sends the message to the transient sessions of another node.
    pub(super) fn node(&mut self, session: NodeSession) {
        let publication = self.publication;
        let is_acknowledged = publication.message.qos > Qos::AtMostOnce;
        let message = publication.encoded();
        let origin = publication.origin.as_ref().map(Into::into);
        let item = match is_acknowledged && publication.refusable {
            true => Item::Refusable { message, origin },
            false => Item::Everybody { message, origin },
        };
        match self.send_to_node(session, item) {
            // A will is forgotten after this wait. At QoS 0 too, the client's next message must not overtake it then.
            Ok(arrival) if is_acknowledged || publication.will().is_some() => {
                self.wait_for_node(arrival);
            }
            Ok(_) => {}
            Err(_) if !is_acknowledged => self.note_dropped(1),
            Err(PeerStreamError::Full) if self.fan_out.can_wait => self.fan_out.is_blocked = true,
            Err(error) => self.wait_for(StoreFuture::failed(error)),
        }
    }

    /// The publish is complete only when the other node has delivered it. A large fan-out or a slow receiver may take any
    /// time, as on this node. The stream fails if that node does not answer.
    fn wait_for_node(&mut self, arrival: oneshot::Receiver<Arrival>) {
        let ended = |_: RecvError| PeerStreamError::Ended;
        self.wait_for(StoreFuture::boxed(async move {
            match arrival.await.map_err(ended)? {
                Arrival::Delivered => Ok(()),
                Arrival::Held(outcome) => answer_for(outcome.await.map_err(ended)?),
            }
        }));
    }

    fn note_dropped(&self, copies: u64) {
        let affected = Affected::topic(&self.publication.message.topic);
        let counts = &self.tenant.counts;
        counts.add_dropped(DropReason::OutboxFull, copies, affected);
    }

    fn send_to_node(
        &self,
        to: NodeSession,
        item: Item,
    ) -> Result<oneshot::Receiver<Arrival>, PeerStreamError> {
        let begin = || self.state.open_peer_stream(self.tenant.id, to);
        let stream = self
            .tenant
            .peer_stream(to, begin)
            .ok_or(PeerStreamError::Ended)?;
        stream.send(self.publisher, item)
    }
}

fn owner_of(target: &InboxTarget, retain: bool) -> WireOwner {
    let ids = target.terms.subscription_ids.iter();
    WireOwner {
        client: target.client.as_bytes().to_vec(),
        incarnation: target.incarnation.0,
        retain,
        subscription_ids: ids.map(|id| id.get()).collect(),
    }
}
