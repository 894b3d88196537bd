//! The session state of a client, which continues on its next connection. Also creates packets and answers them.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use tessera_mqtt::{
    Ack, Message, MqttString, Packet, PacketId, Publish, Qos, SubAck, Subscribe, SubscribeFilter,
    SubscriptionOptions, TopicName, Unsubscribe, UnsubscribeFilter,
};

use super::DeviceError;
use super::recorder::ConnectionLog;
use crate::contract::{self, Act, Connection, Delivery, MessageId, Payload, Subscription};

/// What follows the message number in a large payload.
static PADDING: [u8; 24_000] = [b'.'; 24_000];

/// How long the payload of a message is, unless it is empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PayloadSize {
    /// Only the message number.
    Small,
    /// The message number and [`PADDING`].
    Large,
}

/// The state of a message that the client publishes at QoS 1 or 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// PUBLISH was sent, and not acknowledged.
    Sent,
    /// QoS 2 only: PUBREC came, PUBCOMP did not.
    Received,
}

#[derive(Debug, Clone)]
struct Inflight {
    packet: PacketId,
    publish: contract::Publish,
    size: PayloadSize,
    stage: Stage,
}

/// A SUBSCRIBE or UNSUBSCRIBE that is not acknowledged yet. There is at most one.
#[derive(Debug)]
struct PendingRequest {
    connection: Connection,
    packet: PacketId,
    filters: Vec<Arc<str>>,
    is_permanent: bool,
}

/// A client's side of its session, which continues on its next connection.
#[derive(Debug, Default)]
pub(super) struct Session {
    inflight: Vec<Inflight>,
    /// Packet identifiers of received QoS 2 messages, until their PUBREL comes.
    received: BTreeSet<PacketId>,
    last_packet: u16,
    pending: Option<PendingRequest>,
    /// Whether the client has its permanent subscriptions.
    pub(super) has_permanent: bool,
    /// Filters of its other subscriptions.
    temporary: Vec<Arc<str>>,
}

impl Session {
    /// Whether the client waits for no answer, and has its permanent subscriptions.
    pub(super) fn is_settled(&self) -> bool {
        let is_idle = self.inflight.is_empty() && self.received.is_empty();
        is_idle && self.pending.is_none() && self.has_permanent
    }

    pub(super) fn inflight(&self) -> usize {
        self.inflight.len()
    }

    /// Whether a SUBSCRIBE or UNSUBSCRIBE waits for its answer.
    pub(super) const fn is_asking(&self) -> bool {
        self.pending.is_some()
    }

    /// The connection has ended, so the waiting request gets no answer.
    pub(super) fn disconnected(&mut self) {
        self.pending = None;
    }

    fn next_packet(&mut self) -> PacketId {
        loop {
            self.last_packet = self.last_packet.wrapping_add(1);
            if let Some(packet) = PacketId::new(self.last_packet)
                && !self.inflight.iter().any(|one| one.packet == packet)
            {
                return packet;
            }
        }
    }

    /// The first PUBLISH of a message. Records it before it is sent.
    pub(super) fn publish(
        &mut self,
        log: &ConnectionLog,
        publish: contract::Publish,
    ) -> Result<Packet, DeviceError> {
        self.publish_sized(log, publish, PayloadSize::Small)
    }

    /// The same with a payload of this size.
    pub(super) fn publish_sized(
        &mut self,
        log: &ConnectionLog,
        mut publish: contract::Publish,
        size: PayloadSize,
    ) -> Result<Packet, DeviceError> {
        let id = (publish.qos > Qos::AtMostOnce).then(|| self.next_packet());
        publish.packet = id.map(PacketId::get);
        let packet = packet_of(&publish, size)?;
        if let Some(packet) = id {
            self.inflight.push(Inflight {
                packet,
                publish: publish.clone(),
                size,
                stage: Stage::Sent,
            });
        }
        log.act(Act::Publish(publish));
        Ok(packet)
    }

    /// The SUBSCRIBE for these filters. Records it before it is sent.
    pub(super) fn subscribe(
        &mut self,
        log: &ConnectionLog,
        filters: Vec<Subscription>,
        is_permanent: bool,
    ) -> Result<Packet, DeviceError> {
        let mut sent = Vec::new();
        for filter in &filters {
            let mut options = SubscriptionOptions::new(filter.qos);
            options.no_local = filter.no_local;
            options.retain_as_published = filter.retain_as_published;
            let text = MqttString::try_from(&*filter.filter)?;
            sent.push(SubscribeFilter::new(text, options));
        }
        let names = filters.iter().map(|one| Arc::clone(&one.filter));
        let id = self.begin_request(log, names.collect(), is_permanent);
        let packet = id.get();
        log.act(Act::Subscribe { packet, filters });
        Ok(Packet::Subscribe(Subscribe::new(id, sent)))
    }

    /// The UNSUBSCRIBE for a temporary subscription. `None` if there is none. Records it before it is sent.
    pub(super) fn unsubscribe(
        &mut self,
        log: &ConnectionLog,
    ) -> Result<Option<Packet>, DeviceError> {
        let Some(filter) = self.temporary.pop() else {
            return Ok(None);
        };
        self.temporary.retain(|other| *other != filter);
        let sent = vec![UnsubscribeFilter::new(MqttString::try_from(&*filter)?)];
        let id = self.begin_request(log, Vec::new(), false);
        let (packet, filters) = (id.get(), vec![filter]);
        log.act(Act::Unsubscribe { packet, filters });
        Ok(Some(Packet::Unsubscribe(Unsubscribe::new(id, sent))))
    }

    /// Notes a request that will be sent now. Returns its packet identifier.
    fn begin_request(
        &mut self,
        log: &ConnectionLog,
        filters: Vec<Arc<str>>,
        is_permanent: bool,
    ) -> PacketId {
        let packet = self.next_packet();
        self.pending = Some(PendingRequest {
            connection: log.who.connection,
            packet,
            filters,
            is_permanent,
        });
        packet
    }

    /// The packets that a client must send again on a new connection of its session, in order.
    pub(super) fn resend(&mut self, log: &ConnectionLog) -> Result<Vec<Packet>, DeviceError> {
        let mut packets = Vec::new();
        for one in &self.inflight {
            match one.stage {
                Stage::Sent => {
                    let publish = contract::Publish {
                        dup: true,
                        ..one.publish.clone()
                    };
                    packets.push(packet_of(&publish, one.size)?);
                    log.act(Act::Publish(publish));
                }
                Stage::Received => packets.push(Packet::PubRel(Ack::new(one.packet))),
            }
        }
        Ok(packets)
    }

    /// Handles a packet and records it. Returns the answer, if one is needed.
    pub(super) fn handle_packet(
        &mut self,
        log: &ConnectionLog,
        packet: Packet,
    ) -> Result<Option<Packet>, DeviceError> {
        match packet {
            Packet::Publish(publish) => self.handle_publish(log, publish),
            Packet::PubAck(ack) => {
                self.end_publish(log, &ack);
                Ok(None)
            }
            Packet::PubRec(ack) => Ok(self.handle_pubrec(log, &ack)),
            Packet::PubRel(ack) => {
                self.received.remove(&ack.packet_id);
                Ok(Some(Packet::PubComp(Ack::new(ack.packet_id))))
            }
            Packet::PubComp(ack) => {
                self.inflight.retain(|one| one.packet != ack.packet_id);
                Ok(None)
            }
            Packet::SubAck(suback) => {
                self.handle_suback(log, &suback);
                Ok(None)
            }
            Packet::UnsubAck(unsuback) => {
                // If it was refused, the subscription still exists.
                if !unsuback.codes.iter().any(|code| code.is_failure()) {
                    let packet = unsuback.packet_id.get();
                    log.act(Act::UnsubAck { packet });
                }
                self.answered(log, unsuback.packet_id);
                Ok(None)
            }
            Packet::PingResp | Packet::Disconnect(_) => Ok(None),
            Packet::Connect(_)
            | Packet::ConnAck(_)
            | Packet::RefusedPublish(_)
            | Packet::Subscribe(_)
            | Packet::Unsubscribe(_)
            | Packet::PingReq
            | Packet::Auth(_) => Err(DeviceError::Unexpected(Box::new(packet))),
        }
    }

    /// Records a packet from a connection that was taken over, without an answer. `is_same`: the connection had the
    /// same session.
    pub(super) fn handle_late(
        &mut self,
        log: &ConnectionLog,
        packet: Packet,
        is_same: bool,
    ) -> Result<(), DeviceError> {
        let is_of_session = matches!(packet, Packet::PubAck(_) | Packet::PubRec(_));
        let is_of_connection = matches!(
            packet,
            Packet::Publish(_) | Packet::SubAck(_) | Packet::UnsubAck(_)
        );
        if is_of_connection || (is_of_session && is_same) {
            // No answer is sent, so the server sends these messages again on the new connection: keep the identifiers
            // as they are. Another session has its own packet identifiers.
            let received = self.received.clone();
            if !is_same {
                self.received.clear();
            }
            self.handle_packet(log, packet)?;
            self.received = received;
        }
        Ok(())
    }

    fn handle_publish(
        &mut self,
        log: &ConnectionLog,
        publish: Publish,
    ) -> Result<Option<Packet>, DeviceError> {
        let topic = publish.topic.name().ok_or(DeviceError::Alias)?;
        let id = publish.packet_id;
        let is_new = match (publish.qos, id) {
            (Qos::ExactlyOnce, Some(id)) => self.received.insert(id),
            (Qos::AtMostOnce | Qos::AtLeastOnce | Qos::ExactlyOnce, _) => true,
        };
        if is_new {
            let delivery = Delivery {
                payload: payload_of(&publish.payload),
                topic: topic.as_str().into(),
                qos: publish.qos,
                dup: publish.dup,
                retain: publish.retain,
                packet: id.map(PacketId::get),
                expiry_seconds: publish.expiry_seconds,
            };
            log.act(Act::Deliver(delivery));
        }
        Ok(id.map(|id| match publish.qos {
            Qos::AtMostOnce | Qos::AtLeastOnce => Packet::PubAck(Ack::new(id)),
            Qos::ExactlyOnce => Packet::PubRec(Ack::new(id)),
        }))
    }

    fn handle_pubrec(&mut self, log: &ConnectionLog, ack: &Ack) -> Option<Packet> {
        if ack.reason.is_failure() {
            self.end_publish(log, ack);
            return None;
        }
        let mut inflight = self.inflight.iter_mut();
        let found = inflight.find(|one| one.packet == ack.packet_id);
        if let Some(one) = found
            && one.stage == Stage::Sent
        {
            one.stage = Stage::Received;
            let message = one.publish.message;
            log.act(Act::Published { message });
        }
        Some(Packet::PubRel(Ack::new(ack.packet_id)))
    }

    /// Handles a PUBACK, or a PUBREC with an error.
    fn end_publish(&mut self, log: &ConnectionLog, ack: &Ack) {
        let mut inflight = self.inflight.iter();
        let Some(at) = inflight.position(|one| one.packet == ack.packet_id) else {
            return;
        };
        let message = self.inflight.remove(at).publish.message;
        let act = if ack.reason.is_failure() {
            Act::Refused { message }
        } else {
            Act::Published { message }
        };
        log.act(act);
    }

    fn handle_suback(&mut self, log: &ConnectionLog, suback: &SubAck) {
        let granted = suback.codes.iter();
        let granted = granted.map(|code| Qos::try_from(code.as_u8()).ok());
        let granted: Vec<Option<Qos>> = granted.collect();
        if let Some(pending) = self.answered(log, suback.packet_id) {
            if pending.is_permanent {
                self.has_permanent = granted.iter().all(Option::is_some);
            } else {
                self.temporary.extend(pending.filters);
            }
        }
        let packet = suback.packet_id.get();
        log.act(Act::SubAck { packet, granted });
    }

    /// The request with this packet identifier, which has its answer now.
    fn answered(&mut self, log: &ConnectionLog, packet: PacketId) -> Option<PendingRequest> {
        let answered = (log.who.connection, packet);
        self.pending
            .take_if(|pending| (pending.connection, pending.packet) == answered)
    }
}

/// Reads the message number in a payload.
pub(super) fn payload_of(payload: &[u8]) -> Payload {
    if payload.is_empty() {
        return Payload::Empty;
    }
    // Other payloads get a number that no client uses.
    let number = payload.strip_suffix(&PADDING[..]).unwrap_or(payload);
    let number = number.try_into().map_or(u64::MAX, u64::from_be_bytes);
    Payload::Message(MessageId(number))
}

/// The payload that contains this message number.
pub(super) fn payload(message: MessageId) -> Bytes {
    Bytes::copy_from_slice(&message.0.to_be_bytes())
}

fn packet_of(publish: &contract::Publish, size: PayloadSize) -> Result<Packet, DeviceError> {
    let payload = match size {
        PayloadSize::Small | PayloadSize::Large if publish.is_empty => Bytes::new(),
        PayloadSize::Small => payload(publish.message),
        PayloadSize::Large => [&payload(publish.message)[..], &PADDING[..]]
            .concat()
            .into(),
    };
    let mut message = Message::new(TopicName::try_from(&*publish.topic)?, payload);
    message.qos = publish.qos;
    message.retain = publish.retain;
    message.expiry_seconds = publish.expiry_seconds;
    let id = publish.packet.and_then(PacketId::new);
    let mut packet = Publish::new(message, id);
    packet.dup = publish.dup;
    Ok(Packet::Publish(packet))
}
