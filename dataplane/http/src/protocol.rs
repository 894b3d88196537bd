//! The MQTT 5 of an inner connection, without I/O: which bytes the front end reads, and what its bytes complete.

use std::collections::VecDeque;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use tessera_mqtt::{
    Ack, ConnAck, Connect, DecodeLimits, Decoder, Disconnect, Message, MqttString, Packet,
    PacketId, ProtocolVersion::V5, Publish, PublishHeader, Qos, ReasonCode, encode,
    encode_publish_head,
};
use tessera_tenancy::{MessageError, MessageErrorCode, PublishOutcome, PublishResult};
use tokio::sync::oneshot;

use crate::refusal;
use crate::subscriptions::{FIRST_SUBSCRIBE_ID, Subscriptions};

/// While so many packets other than PUBLISH are not read, no further subscription is added.
const CONTROL_PACKETS_MAX: usize = 4_096;

/// A message that waits to be read by the front end.
#[derive(Debug)]
pub(crate) struct Outgoing {
    /// The same for all messages of one request.
    pub(crate) request: u64,
    pub(crate) message: Message,
    /// Set for QoS 2: a repeat must have the same one.
    pub(crate) packet_id: Option<PacketId>,
    pub(crate) reply: oneshot::Sender<PublishResult>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    Open,
    /// DISCONNECT is the last packet to send.
    Closing,
    /// With its cause.
    Ended(String),
}

/// The client's side of one connection.
#[derive(Debug)]
pub(crate) struct Protocol {
    phase: Phase,
    decoder: Decoder,
    received: BytesMut,
    /// The rest of the packet that is being read: `head`, and then `payload`.
    head: BytesMut,
    payload: Bytes,
    /// Packets other than PUBLISH. They go first.
    control: VecDeque<Packet>,
    queued: VecDeque<Outgoing>,
    /// In the order of their PUBLISH, which is that of their acknowledgements.
    unacknowledged: VecDeque<oneshot::Sender<PublishResult>>,
    receive_maximum: usize,
    /// The session is resumed, so it may know the messages.
    is_repeat: bool,
    last_id: u16,
    pub(crate) subscriptions: Subscriptions,
}

impl Protocol {
    pub(crate) fn new(connect: Connect) -> Self {
        Self {
            phase: Phase::Open,
            decoder: Decoder::client(V5, DecodeLimits::UNLIMITED),
            received: BytesMut::new(),
            head: BytesMut::new(),
            payload: Bytes::new(),
            control: VecDeque::from([Packet::Connect(Box::new(connect))]),
            queued: VecDeque::new(),
            unacknowledged: VecDeque::new(),
            receive_maximum: 0,
            is_repeat: false,
            last_id: 0,
            subscriptions: Subscriptions::default(),
        }
    }

    /// Why the connection has ended, if it has.
    pub(crate) fn end_cause(&self) -> Option<&str> {
        match &self.phase {
            Phase::Ended(cause) => Some(cause),
            Phase::Open | Phase::Closing => None,
        }
    }

    /// Whether no bytes follow those that can be read now.
    pub(crate) fn is_closed(&self) -> bool {
        self.phase != Phase::Open
    }

    /// Messages that have no result yet.
    pub(crate) fn backlog(&self) -> usize {
        self.queued.len() + self.unacknowledged.len()
    }

    /// Whether a further message would be sent at once.
    pub(crate) fn has_room(&self) -> bool {
        self.backlog() < self.receive_maximum
    }

    /// Whether the front end keeps up with subscriptions.
    pub(crate) fn may_subscribe(&self) -> bool {
        self.control.len() < CONTROL_PACKETS_MAX
    }

    /// Whether [`read`](Self::read) returns bytes, or the end of the stream.
    pub(crate) fn is_readable(&self) -> bool {
        let is_within_packet = !self.head.is_empty() || !self.payload.is_empty();
        is_within_packet || !self.control.is_empty() || self.may_publish() || self.is_closed()
    }

    /// Queues a packet other than PUBLISH.
    pub(crate) fn send(&mut self, packet: Packet) {
        if !self.is_closed() {
            self.control.push_back(packet);
        }
    }

    pub(crate) fn publish(&mut self, outgoing: Outgoing) {
        match self.end_cause() {
            None => self.queued.push_back(outgoing),
            Some(cause) => drop(outgoing.reply.send(Err(refusal::not_sent(cause)))),
        }
    }

    /// Takes back those messages of a request that the front end has not read.
    pub(crate) fn withdraw(&mut self, request: u64) {
        let queued = std::mem::take(&mut self.queued).into_iter();
        let (withdrawn, kept): (VecDeque<_>, _) = queued.partition(|one| one.request == request);
        self.queued = kept;
        let detail = "nothing was published: earlier messages of this login are still waiting";
        for Outgoing { reply, .. } in withdrawn {
            drop(reply.send(Err(MessageError::new(MessageErrorCode::Overloaded, detail))));
        }
    }

    /// Ends the connection with DISCONNECT.
    pub(crate) fn close(&mut self) {
        if !self.is_closed() {
            self.send(Packet::Disconnect(Disconnect::new(ReasonCode::Success)));
            self.phase = Phase::Closing;
        }
    }

    /// The front end takes nothing more. All requests get their result.
    pub(crate) fn end(&mut self, cause: &str) {
        if self.end_cause().is_some() {
            return;
        }
        self.phase = Phase::Ended(cause.to_owned());
        (self.head, self.payload) = Default::default();
        self.control.clear();
        for reply in self.unacknowledged.drain(..) {
            drop(reply.send(Err(refusal::outcome_unknown(cause))));
        }
        for Outgoing { reply, .. } in self.queued.drain(..) {
            drop(reply.send(Err(refusal::not_sent(cause))));
        }
        self.subscriptions.end(cause);
    }

    /// Gives the front end as many bytes as there are, and as fit.
    pub(crate) fn read(&mut self, into: &mut impl BufMut) {
        while into.has_remaining_mut() {
            if !self.head.is_empty() {
                move_bytes(&mut self.head, into);
            } else if !self.payload.is_empty() {
                move_bytes(&mut self.payload, into);
            } else if !self.encode_next() {
                // An empty slice would keep its whole request in memory.
                self.payload = Bytes::new();
                return;
            }
        }
    }

    /// Takes bytes of the front end. Returns CONNACK if it is among them.
    pub(crate) fn write(&mut self, bytes: &[u8]) -> Option<Box<ConnAck>> {
        self.received.extend_from_slice(bytes);
        let mut connack = None;
        loop {
            match self.decoder.decode(&mut self.received) {
                Ok(Some(Packet::ConnAck(received))) => {
                    self.receive_maximum = received.receive_maximum.get().into();
                    self.is_repeat = received.session_present;
                    connack = Some(received);
                }
                Ok(Some(packet)) => self.handle(packet),
                Ok(None) => return connack,
                Err(error) => {
                    self.received.clear();
                    self.end(&error.to_string());
                    return connack;
                }
            }
        }
    }

    fn handle(&mut self, packet: Packet) {
        match packet {
            // PUBREL never follows: so the session remembers the message until it expires.
            Packet::PubAck(ack) | Packet::PubRec(ack) => {
                if let Some(reply) = self.unacknowledged.pop_front() {
                    drop(reply.send(result_of(&ack)));
                }
            }
            Packet::Publish(publish) => self.deliver(publish),
            Packet::SubAck(suback) => self.subscriptions.answer(&suback),
            Packet::Disconnect(Disconnect {
                reason,
                reason_string,
                ..
            }) => {
                self.end(
                    reason_string
                        .as_ref()
                        .map_or_else(|| reason.name(), MqttString::as_str),
                );
            }
            Packet::Connect(_)
            | Packet::ConnAck(_)
            | Packet::RefusedPublish(_)
            | Packet::PubRel(_)
            | Packet::PubComp(_)
            | Packet::Subscribe(_)
            | Packet::Unsubscribe(_)
            | Packet::UnsubAck(_)
            | Packet::PingReq
            | Packet::PingResp
            | Packet::Auth(_) => {}
        }
    }

    fn deliver(&mut self, publish: Publish) {
        if let Some(id) = publish.packet_id {
            self.send(Packet::PubAck(Ack::new(id)));
        }
        // CONNECT allows no topic aliases.
        if let Ok(message) = publish.into_message(|topic| topic.name().cloned().ok_or(())) {
            self.subscriptions.deliver(&message);
        }
    }

    fn may_publish(&self) -> bool {
        self.queued.front().is_some_and(|next| {
            next.message.qos == Qos::AtMostOnce || self.unacknowledged.len() < self.receive_maximum
        })
    }

    /// Begins the next packet. `false`: there is none.
    fn encode_next(&mut self) -> bool {
        let encoded = if let Some(packet) = self.control.pop_front() {
            encode(&packet, V5, &mut self.head)
        } else if self.may_publish()
            && let Some(outgoing) = self.queued.pop_front()
        {
            let header = self.header_of(&outgoing);
            let Outgoing { message, reply, .. } = outgoing;
            match header.packet_id {
                Some(_) => self.unacknowledged.push_back(reply),
                None => drop(reply.send(Ok(PublishOutcome::Accepted))),
            }
            let encoded = encode_publish_head(&mut self.head, V5, &message, &header);
            self.payload = message.payload;
            encoded
        } else {
            return false;
        };
        encoded
            .inspect_err(|error| self.end(&error.to_string()))
            .is_ok()
    }

    fn header_of(&mut self, outgoing: &Outgoing) -> PublishHeader<'static> {
        self.last_id = self.last_id % (FIRST_SUBSCRIBE_ID - 1) + 1;
        let packet_id = outgoing.packet_id.or_else(|| PacketId::new(self.last_id));
        PublishHeader {
            dup: self.is_repeat,
            ..header(&outgoing.message, packet_id)
        }
    }
}

/// The options with which a message is sent for the first time.
pub(crate) fn header(message: &Message, packet_id: Option<PacketId>) -> PublishHeader<'static> {
    PublishHeader {
        qos: message.qos,
        retain: message.retain,
        packet_id: packet_id.filter(|_| message.qos != Qos::AtMostOnce),
        expiry_seconds: message.expiry_seconds,
        ..PublishHeader::default()
    }
}

fn result_of(ack: &Ack) -> PublishResult {
    if ack.reason.is_failure() {
        let (text, otherwise) = (ack.reason_string.as_ref(), MessageErrorCode::OutcomeUnknown);
        Err(refusal::of_reason(
            ack.reason,
            text,
            &ack.user_properties,
            otherwise,
        ))
    } else if ack.reason == ReasonCode::NoMatchingSubscribers {
        Ok(PublishOutcome::NoReceivers)
    } else {
        Ok(PublishOutcome::Accepted)
    }
}

fn move_bytes(from: &mut impl Buf, into: &mut impl BufMut) {
    let len = from.chunk().len().min(into.remaining_mut());
    into.put_slice(&from.chunk()[..len]);
    from.advance(len);
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU16;

    use tessera_mqtt::TopicName;

    use super::*;

    /// An accepted connection whose server takes two messages at a time, and the decoder of that server.
    fn open() -> (Protocol, Decoder) {
        let mut protocol = Protocol::new(Connect::new(V5, None));
        let mut server = Decoder::server(DecodeLimits::DEFAULT);
        assert!(matches!(
            read_all(&mut protocol, &mut server)[..],
            [Packet::Connect(_)]
        ));
        let mut connack = ConnAck::new(ReasonCode::Success);
        connack.receive_maximum = NonZeroU16::new(2).unwrap();
        write(&mut protocol, &Packet::ConnAck(Box::new(connack)));
        (protocol, server)
    }

    /// Reads in pieces that end within packets.
    fn read_all(protocol: &mut Protocol, server: &mut Decoder) -> Vec<Packet> {
        let mut bytes = BytesMut::new();
        while protocol.is_readable() {
            protocol.read(&mut (&mut bytes).limit(5));
        }
        std::iter::from_fn(|| server.decode(&mut bytes).unwrap()).collect()
    }

    fn write(protocol: &mut Protocol, packet: &Packet) {
        let mut bytes = BytesMut::new();
        encode(packet, V5, &mut bytes).unwrap();
        for byte in bytes {
            protocol.write(&[byte]);
        }
    }

    fn publish(protocol: &mut Protocol, request: u64) -> oneshot::Receiver<PublishResult> {
        let (reply, result) = oneshot::channel();
        let mut message = Message::new(TopicName::try_from("t").unwrap(), "a payload");
        message.qos = Qos::AtLeastOnce;
        protocol.publish(Outgoing {
            request,
            message,
            packet_id: None,
            reply,
        });
        result
    }

    #[test]
    fn each_message_learns_whether_the_front_end_has_seen_it() {
        let (mut protocol, mut server) = open();
        let results = [1, 1, 2, 2, 3].map(|request| publish(&mut protocol, request));
        assert_eq!(read_all(&mut protocol, &mut server).len(), 2);
        write(
            &mut protocol,
            &Packet::PubAck(Ack::new(PacketId::new(1).unwrap())),
        );
        assert_eq!(read_all(&mut protocol, &mut server).len(), 1);
        protocol.withdraw(2);
        write(
            &mut protocol,
            &Packet::Disconnect(Disconnect::new(ReasonCode::ServerBusy)),
        );
        let late = publish(&mut protocol, 4);
        let statuses = results.into_iter().chain([late]).map(|mut result| {
            let result = result.try_recv().unwrap();
            result.map_or_else(|error| error.code.as_str(), |_| "accepted")
        });
        assert_eq!(
            statuses.collect::<Vec<_>>(),
            [
                "accepted",
                "outcome_unknown",
                "outcome_unknown",
                "overloaded",
                "nodes_unavailable",
                "nodes_unavailable"
            ]
        );
    }

    #[test]
    fn packet_identifiers_of_messages_start_again_below_those_of_subscriptions() {
        let (mut protocol, mut server) = open();
        protocol.last_id = FIRST_SUBSCRIBE_ID - 2;
        let _results = [1, 2].map(|request| publish(&mut protocol, request));
        let ids = read_all(&mut protocol, &mut server)
            .into_iter()
            .map(|packet| {
                let Packet::Publish(publish) = packet else {
                    panic!("{packet:?}")
                };
                publish.packet_id.unwrap().get()
            });
        assert_eq!(ids.collect::<Vec<_>>(), [FIRST_SUBSCRIBE_ID - 1, 1]);
    }
}
