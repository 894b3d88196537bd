//! The requests and responses of front ends as they are encoded. Variants may be added at the end only.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tessera_config::LastChange;
use tessera_dist::RenewalOutcome;
use tessera_inbox::{PublishOrigin, SessionIncarnation};
use tessera_limits::{Demand, PerRate};
use tessera_mqtt::{ClientId, ForwardedProperties, Message, Qos, SubscriptionId, TopicName};
use tessera_shard::Lane;
use tessera_tenancy::TenantId;
use tessera_tenancy::integration::owner_of;

/// What one front end asks of another.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// To a leader: renew these node sessions of the sender, each a shard and a number.
    Renew {
        node: u64,
        sessions: Vec<(u64, u64)>,
    },
    /// Answer when you show every route that was committed before this request.
    CatchUp { tenant: TenantBytes },
    /// The client has connected elsewhere, under this number: close its earlier connections. Answer when nothing of
    /// them can take effect any more.
    Fence {
        tenant: TenantBytes,
        client: Vec<u8>,
        registration: u64,
    },
    /// Messages for connections of the receiving node.
    Deliver(Batch),
    /// What tenants have spent of their rates on the sender.
    Spent {
        node: u64,
        round: u64,
        tenants: Vec<TenantDemand>,
    },
    /// Like `CatchUp`, for the routes up to a log index.
    CatchUpTo { tenant: TenantBytes, index: u64 },
    /// To the leader of the tenant's routes: answer when every front end has caught up, also the sender.
    CatchUpEverywhere { tenant: TenantBytes },
    /// Name the last change of the tenant's configuration that you have.
    LastChange { tenant: TenantBytes },
    /// Name what you count for the tenant.
    Figures { tenant: TenantBytes },
    /// Answer [`Response::Done`] if none of your connections has this response lock.
    CheckUnlocked { tenant: TenantBytes, lock: Vec<u8> },
    /// Like `Deliver`, but only directly after the batch before it, and without a response.
    DeliverOneWay(Batch),
    /// The batch after those. Its response stands for them too.
    DeliverAndConfirm(Batch),
    /// Never sent. It keeps its number from a new request, which 0.5.0 would take for one of its own.
    Reserved,
    /// After `Fence`: give up the next waiting messages of the connection that you have closed.
    TakeLeftovers {
        tenant: TenantBytes,
        client: Vec<u8>,
        principal: [u8; 16],
        is_v5: bool,
    },
    /// Before `Fence`, if no connection wants the session: end the client's connection so that it comes back.
    Interrupt {
        tenant: TenantBytes,
        client: Vec<u8>,
    },
}

impl Request {
    /// Whether these bytes are a [`Renew`](Self::Renew). They begin with the number of their variant.
    pub(crate) fn is_renewal(encoded: &[u8]) -> bool {
        encoded.first() == Some(&0)
    }

    pub(crate) fn lane(&self) -> Lane {
        match self {
            Self::Renew { .. }
            | Self::CatchUp { .. }
            | Self::CatchUpTo { .. }
            | Self::CatchUpEverywhere { .. }
            | Self::Fence { .. } => Lane::Urgent,
            Self::Deliver(_)
            | Self::DeliverOneWay(_)
            | Self::DeliverAndConfirm(_)
            | Self::Spent { .. }
            | Self::LastChange { .. }
            | Self::Figures { .. }
            | Self::Reserved
            | Self::TakeLeftovers { .. }
            | Self::Interrupt { .. }
            | Self::CheckUnlocked { .. } => Lane::Messages,
        }
    }
}

/// The response to a [`Request`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Response {
    /// In the order of the sessions.
    Renewed(Vec<Renewed>),
    Done,
    /// The batch was delivered, and no message of its stream is held.
    Delivered(Copies),
    /// The batch belongs to an old stream, or is for a node session that has ended.
    Gone,
    /// The request failed: repeat it.
    Unavailable,
    /// The batch was delivered, and messages of its stream are or were held. Only an [`Item::Refusable`] leads to this.
    Holding(Copies, HeldReport),
    /// The batch, or an earlier one, is still being delivered: repeat it, for as long as that takes.
    Delivering,
    /// `None`: the node does not know the tenant.
    LastChange(Option<LastChange>),
    Figures(NodeFigures),
    /// The batch was not delivered, because a one-way batch before it is missing.
    Gap,
    /// Whole PUBLISH packets. `None`: there are no more.
    Leftovers(Option<Bytes>),
}

/// What one node counts for a tenant. Messages and bytes count from the start of its process.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct NodeFigures {
    pub(crate) connected: u64,
    /// Those of the connected clients that have a stored session.
    pub(crate) stored_online: u64,
    pub(crate) transient_subscriptions: u64,
    pub(crate) messages_received: u64,
    pub(crate) messages_sent: u64,
    pub(crate) messages_dropped: u64,
    pub(crate) bytes_received: u64,
    pub(crate) bytes_sent: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Renewed {
    Granted { epoch: u64 },
    Ended,
    NotGranted,
}

/// The sender counts a node as one receiver of each message. These are the further ones. It charges them, because it
/// has the publishers that have to wait.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Copies {
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
}

impl Copies {
    pub(crate) const fn add_all(&mut self, other: Self) {
        self.messages = self.messages.saturating_add(other.messages);
        self.bytes = self.bytes.saturating_add(other.bytes);
    }

    /// Adds those of a message with so many receivers.
    pub(crate) fn add_further(&mut self, message: &Message, receivers: usize) {
        let further = receivers.saturating_sub(1) as u64;
        self.messages += further;
        self.bytes += further * message.body_bytes() as u64;
    }
}

/// What has changed about the held messages of a stream since the batch before.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeldReport {
    /// The positions of those that this batch has brought, in order.
    pub(crate) new: Vec<usize>,
    /// Those that are not held any more, each with the reason if its publisher is refused.
    pub(crate) settled: Vec<(ItemId, Option<WireFull>)>,
    /// No message of an earlier batch is held. A node forgets them with the tenant's last connection.
    pub(crate) first_batch: u64,
}

/// An item of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct ItemId {
    pub(crate) batch: u64,
    pub(crate) position: usize,
}

/// The name and the value of the bound that a queue has reached.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireFull {
    pub(crate) limit: String,
    pub(crate) max: u64,
}

/// A tenant, and its [`Demand`] for each rate.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TenantDemand(TenantBytes, PerRate<(u64, u64, bool)>);

impl TenantDemand {
    pub(crate) fn new(tenant: TenantId, demands: &PerRate<Demand>) -> Self {
        Self(
            tenant.into(),
            demands.map(|demand| (demand.spent, demand.per_second, demand.wants_more)),
        )
    }

    pub(crate) fn read(&self) -> (TenantId, PerRate<Demand>) {
        let demand = |(spent, per_second, wants_more)| Demand {
            spent,
            per_second,
            wants_more,
        };
        (self.0.into(), self.1.map(demand))
    }
}

/// A tenant's id.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct TenantBytes([u8; 16]);

/// Messages of one tenant, in order. It may be the last batch again. One without items asks for a [`HeldReport`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Batch {
    pub(crate) tenant: TenantBytes,
    /// The sender: its node and the number of its node session.
    pub(crate) from: (u64, u64),
    /// The number of the receiver's node session.
    pub(crate) to: u64,
    /// The sender's stream. A later one has a larger number.
    pub(crate) stream: u64,
    /// The number of the batch in its stream, from 1 on.
    pub(crate) sequence: u64,
    /// When it was sent, on the sender's clock. With it the receiver computes when messages expire.
    pub(crate) sent_at: Duration,
    pub(crate) items: Vec<Item>,
}

/// One message, and who receives it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Item {
    /// For every transient session whose filter matches, unless this publish came before.
    Everybody {
        message: WireMessage,
        /// Identifies a publish that may come again: a QoS 2 message or a will.
        origin: Option<WireOrigin>,
    },
    /// QoS 0, for one connected persistent session.
    Owner {
        message: WireMessage,
        /// As above.
        origin: Option<WireOrigin>,
        owner: WireOwner,
    },
    /// A part of a large payload. The last one is followed, in its batch, by the message, which lacks the payload.
    Part(PayloadPart),
    /// Like `Everybody`, from a publisher that waits while a receiver's queue is full, and can be refused.
    Refusable {
        message: WireMessage,
        /// As above.
        origin: Option<WireOrigin>,
    },
    /// Like `Owner`, for several sessions.
    Owners {
        message: WireMessage,
        /// As above.
        origin: Option<WireOrigin>,
        owners: Vec<WireOwner>,
    },
}

/// A connected persistent session, and how it gets a message.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct WireOwner {
    pub(crate) client: Vec<u8>,
    pub(crate) incarnation: u64,
    pub(crate) retain: bool,
    pub(crate) subscription_ids: Vec<u32>,
}

impl WireOwner {
    /// Its client, if that belongs to an integration.
    pub(crate) fn of_integration(&self) -> Option<ClientId> {
        owner_of(&self.client).and_then(|_| client_id(&self.client))
    }

    /// Bytes that it holds.
    pub(crate) fn bytes(&self) -> usize {
        size_of::<Self>() + self.client.len() + size_of_val(&self.subscription_ids[..])
    }
}

/// Bytes of a large payload, from `offset` on.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PayloadPart {
    pub(crate) payload_len: usize,
    pub(crate) offset: usize,
    pub(crate) bytes: Bytes,
}

/// Identifies a publish that may come again.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct WireOrigin {
    client: Vec<u8>,
    incarnation: u64,
    number: u64,
    floor: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct WireMessage {
    topic: Bytes,
    payload: Bytes,
    qos: u8,
    retain: bool,
    expiry_seconds: Option<u32>,
    properties: Bytes,
    /// When it expires, on the sender's clock.
    expires_at: Option<Duration>,
}

/// The time at which a batch was sent, on the sender's clock, and at which it arrived, on the receiver's.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Clocks {
    pub(crate) sent_at: Duration,
    pub(crate) here: Duration,
}

impl WireMessage {
    pub(crate) fn new(message: &Message, expires_at: Option<Duration>) -> Self {
        Self {
            topic: Bytes::copy_from_slice(message.topic.as_bytes()),
            payload: message.payload.clone(),
            qos: message.qos.as_u8(),
            retain: message.retain,
            expiry_seconds: message.expiry_seconds,
            properties: Bytes::copy_from_slice(message.properties.as_bytes()),
            expires_at,
        }
    }

    /// Bytes that it holds.
    pub(crate) fn bytes(&self) -> usize {
        self.topic.len() + self.payload.len() + self.properties.len()
    }

    /// When it expires, on this front end's clock.
    pub(crate) fn expires_at(&self, clocks: Clocks) -> Option<Duration> {
        let Clocks { sent_at, here } = clocks;
        self.expires_at
            .map(|at| here.saturating_add(at).saturating_sub(sent_at))
    }

    /// `None`: it is not a valid MQTT message.
    pub(crate) fn read(self) -> Option<Message> {
        Some(Message {
            topic: TopicName::try_from(self.topic).ok()?,
            payload: self.payload,
            qos: Qos::try_from(self.qos).ok()?,
            retain: self.retain,
            expiry_seconds: self.expiry_seconds,
            properties: ForwardedProperties::from_stored(self.properties).ok()?,
        })
    }
}

impl From<&PublishOrigin> for WireOrigin {
    fn from(origin: &PublishOrigin) -> Self {
        Self {
            client: origin.client.as_bytes().to_vec(),
            incarnation: origin.incarnation.0,
            number: origin.number,
            floor: origin.floor,
        }
    }
}

impl WireOrigin {
    /// `None`: the client identifier is not valid.
    pub(crate) fn read(&self) -> Option<PublishOrigin> {
        Some(PublishOrigin {
            client: client_id(&self.client)?,
            incarnation: SessionIncarnation(self.incarnation),
            number: self.number,
            floor: self.floor,
        })
    }
}

impl Item {
    /// The payload of its message. A part has none.
    pub(crate) fn payload_mut(&mut self) -> Option<&mut Bytes> {
        match self {
            Self::Everybody { message, .. }
            | Self::Refusable { message, .. }
            | Self::Owner { message, .. }
            | Self::Owners { message, .. } => Some(&mut message.payload),
            Self::Part(_) => None,
        }
    }

    /// Bytes that it holds.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Everybody { message, .. } | Self::Refusable { message, .. } => message.bytes(),
            Self::Owner { message, owner, .. } => message.bytes() + owner.bytes(),
            Self::Owners {
                message, owners, ..
            } => message.bytes() + owners.iter().map(WireOwner::bytes).sum::<usize>(),
            Self::Part(part) => part.bytes.len(),
        }
    }
}

impl From<TenantId> for TenantBytes {
    fn from(tenant: TenantId) -> Self {
        Self(*tenant.as_bytes())
    }
}

impl From<TenantBytes> for TenantId {
    fn from(TenantBytes(bytes): TenantBytes) -> Self {
        Self::from_bytes(bytes)
    }
}

impl From<RenewalOutcome> for Renewed {
    fn from(outcome: RenewalOutcome) -> Self {
        match outcome {
            RenewalOutcome::Granted { epoch } => Self::Granted { epoch },
            RenewalOutcome::Ended => Self::Ended,
            RenewalOutcome::NotGranted => Self::NotGranted,
        }
    }
}

impl From<Renewed> for RenewalOutcome {
    fn from(outcome: Renewed) -> Self {
        match outcome {
            Renewed::Granted { epoch } => Self::Granted { epoch },
            Renewed::Ended => Self::Ended,
            Renewed::NotGranted => Self::NotGranted,
        }
    }
}

pub(crate) fn client_id(bytes: &[u8]) -> Option<ClientId> {
    ClientId::try_from(Bytes::copy_from_slice(bytes)).ok()
}

pub(crate) fn subscription_ids(ids: &[u32]) -> Vec<SubscriptionId> {
    ids.iter()
        .copied()
        .filter_map(SubscriptionId::new)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_that_a_message_waited_counts_for_its_expiry() {
        let topic = TopicName::try_from("t").unwrap_or_else(|error| panic!("{error}"));
        let message = Message::new(topic, "m");
        let second = Duration::from_secs;
        let expires_at = |sent_at, here| {
            let wire = WireMessage::new(&message, Some(second(100)));
            wire.expires_at(Clocks { sent_at, here })
        };
        assert_eq!(expires_at(second(97), second(5)), Some(second(8)));
        assert_eq!(expires_at(second(97), second(5_000)), Some(second(5_003)));
        assert_eq!(
            expires_at(second(101), second(5)),
            Some(second(4)),
            "too late"
        );
        assert_eq!(expires_at(second(200), second(5)), Some(second(0)));
        let never = WireMessage::new(&message, None);
        let clocks = Clocks {
            sent_at: second(1),
            here: second(2),
        };
        assert_eq!(never.expires_at(clocks), None);
        let latest = WireMessage::new(&message, Some(Duration::MAX));
        assert_eq!(latest.expires_at(clocks), Some(Duration::MAX - second(1)));
    }
}
