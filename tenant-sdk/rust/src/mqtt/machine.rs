//! The client's state machine for one connection after CONNACK. It uses no sockets and no clock.
//!
//! ```text
//! sending   QoS 1:  Publish ─PUBACK─> answered
//!           QoS 2:  Publish ─PUBREC─> Released (PUBREL sent) ─PUBCOMP─> answered
//! receiving QoS 1:  PUBLISH ─acknowledge─> PUBACK
//!           QoS 2:  PUBLISH ─acknowledge─> PUBREC ─PUBREL─> forgotten (PUBCOMP)
//! ```

use std::collections::HashMap;

use bytes::BytesMut;
use tessera_mqtt::{
    Ack, Disconnect, EncodeError, Message, MqttString, Packet, PacketId, ProtocolVersion, Publish,
    PublishTopic, Qos, ReasonCode, Subscribe, SubscribeFilter, SubscriptionId, Unsubscribe,
    UnsubscribeFilter, encode,
};

use super::error::Closed;

/// What the server allows, as it said in CONNACK.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ServerLimits {
    pub(crate) version: ProtocolVersion,
    /// `QoS` 1 and 2 messages that may be unacknowledged at once.
    pub(crate) receive_maximum: u16,
    /// The size of the largest packet that the server accepts, in bytes.
    pub(crate) packet_bytes_max: u32,
}

/// The server's response to a request: one reason code for each message or filter in it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Response {
    pub(crate) codes: Vec<ReasonCode>,
    pub(crate) text: Option<String>,
}

/// A received message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Received {
    /// The message; its `qos` and `retain` are those of this delivery.
    pub message: Message,
    /// Whether the server may have sent it before.
    pub dup: bool,
    /// The identifiers of the subscriptions that match it.
    pub subscription_ids: Vec<SubscriptionId>,
}

/// A message for the application, and what is needed to acknowledge it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Delivery {
    pub(crate) received: Received,
    /// `None` for `QoS` 0.
    pub(crate) unacknowledged: Option<PendingAck>,
}

/// A message of `QoS` 1 or 2 that the server keeps until it is acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PendingAck {
    packet_id: PacketId,
    qos: Qos,
}

/// The state of a `QoS` 2 message that was received on this connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ReceivedQos2 {
    Delivered,
    Acknowledged,
}

/// What the driver must do after a packet. `R` identifies who made the request: a channel, or a number in
/// tests.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Effect<R> {
    Nothing,
    Deliver(Delivery),
    Responded(R, Response),
    PingResponse,
    Ended(Closed),
}

/// A request that the server has not answered completely. There is one for each packet identifier in use.
#[derive(Debug)]
enum InFlight<R> {
    /// A `QoS` 1 PUBLISH was sent.
    PublishQos1(R),
    /// A `QoS` 2 PUBLISH was sent.
    PublishQos2(R),
    /// PUBREL was sent. The response from PUBREC is kept until PUBCOMP.
    Released(R, Response),
    Subscribe(R),
    Unsubscribe(R),
}

/// The state machine. The module's documentation shows its steps.
#[derive(Debug)]
pub(crate) struct Machine<R> {
    server_limits: ServerLimits,
    last_id: u16,
    in_flight: HashMap<PacketId, InFlight<R>>,
    /// The number of `QoS` 1 and 2 messages in `in_flight`.
    publishing: u16,
    /// `QoS` 2 messages that were received and whose PUBREL has not come yet.
    received_qos2: HashMap<PacketId, ReceivedQos2>,
}

impl<R> Machine<R> {
    pub(crate) fn new(server_limits: ServerLimits) -> Self {
        Self {
            server_limits,
            last_id: 0,
            in_flight: HashMap::new(),
            publishing: 0,
            received_qos2: HashMap::new(),
        }
    }

    /// Whether another message may be published now: fewer than Receive Maximum are unacknowledged.
    pub(crate) const fn has_room(&self) -> bool {
        self.publishing < self.server_limits.receive_maximum
    }

    /// Writes a PUBLISH. Returns `reply` if the server will not answer: for `QoS` 0, or after an error.
    pub(crate) fn publish(
        &mut self,
        message: Message,
        reply: R,
        out: &mut BytesMut,
    ) -> Result<Option<R>, (R, EncodeError)> {
        let qos = message.qos;
        let packet_id = match qos {
            Qos::AtMostOnce => None,
            Qos::AtLeastOnce | Qos::ExactlyOnce => Some(self.next_id()),
        };
        let packet = Packet::Publish(Publish::new(message, packet_id));
        if let Err(error) = self.write(&packet, out) {
            return Err((reply, error));
        }
        let Some(packet_id) = packet_id else {
            return Ok(Some(reply));
        };
        self.publishing += 1;
        let waiting = match qos {
            Qos::AtMostOnce | Qos::AtLeastOnce => InFlight::PublishQos1(reply),
            Qos::ExactlyOnce => InFlight::PublishQos2(reply),
        };
        self.in_flight.insert(packet_id, waiting);
        Ok(None)
    }

    pub(crate) fn subscribe(
        &mut self,
        filters: Vec<SubscribeFilter>,
        reply: R,
        out: &mut BytesMut,
    ) -> Result<(), (R, EncodeError)> {
        let packet_id = self.next_id();
        let packet = Packet::Subscribe(Subscribe::new(packet_id, filters));
        self.request(&packet, packet_id, InFlight::Subscribe(reply), out)
    }

    pub(crate) fn unsubscribe(
        &mut self,
        filters: Vec<UnsubscribeFilter>,
        reply: R,
        out: &mut BytesMut,
    ) -> Result<(), (R, EncodeError)> {
        let packet_id = self.next_id();
        let packet = Packet::Unsubscribe(Unsubscribe::new(packet_id, filters));
        self.request(&packet, packet_id, InFlight::Unsubscribe(reply), out)
    }

    pub(crate) fn ping(&self, out: &mut BytesMut) -> Result<(), EncodeError> {
        self.write(&Packet::PingReq, out)
    }

    pub(crate) fn disconnect(&self, out: &mut BytesMut) -> Result<(), EncodeError> {
        self.write(
            &Packet::Disconnect(Disconnect::new(ReasonCode::Success)),
            out,
        )
    }

    /// Handles a packet from the server and writes the packet that answers it, if any, to `out`.
    pub(crate) fn handle_packet(
        &mut self,
        packet: Packet,
        out: &mut BytesMut,
    ) -> Result<Effect<R>, Closed> {
        match packet {
            Packet::Publish(publish) => self.handle_publish(publish, out),
            Packet::PubAck(ack) => self.handle_puback(ack),
            Packet::PubRec(ack) => self.handle_pubrec(ack, out),
            Packet::PubComp(ack) => self.handle_pubcomp(&ack),
            Packet::PubRel(ack) => self.handle_pubrel(&ack, out),
            Packet::SubAck(ack) => match self.in_flight.remove(&ack.packet_id) {
                Some(InFlight::Subscribe(reply)) => Ok(Effect::Responded(
                    reply,
                    response(ack.codes, ack.reason_string),
                )),
                other => Err(unexpected("SUBACK", other.is_some())),
            },
            Packet::UnsubAck(ack) => match self.in_flight.remove(&ack.packet_id) {
                Some(InFlight::Unsubscribe(reply)) => Ok(Effect::Responded(
                    reply,
                    response(ack.codes, ack.reason_string),
                )),
                other => Err(unexpected("UNSUBACK", other.is_some())),
            },
            Packet::PingResp => Ok(Effect::PingResponse),
            Packet::Disconnect(disconnect) => Ok(Effect::Ended(Closed::ByServer {
                reason: disconnect.reason,
                text: disconnect
                    .reason_string
                    .map(|text| text.as_str().to_owned()),
            })),
            Packet::ConnAck(_) | Packet::Auth(_) => Err(Closed::Protocol(
                "the server sent a second CONNACK or an unexpected AUTH".to_owned(),
            )),
            Packet::Connect(_)
            | Packet::RefusedPublish(_)
            | Packet::Subscribe(_)
            | Packet::Unsubscribe(_)
            | Packet::PingReq => Err(Closed::Protocol(
                "the server sent a packet that only clients may send".to_owned(),
            )),
        }
    }

    fn handle_publish(
        &mut self,
        publish: Publish,
        out: &mut BytesMut,
    ) -> Result<Effect<R>, Closed> {
        let (qos, dup, packet_id) = (publish.qos, publish.dup, publish.packet_id);
        let subscription_ids = publish.subscription_ids.to_vec();
        let message = publish.into_message(|topic| match topic {
            PublishTopic::Name(name) => Ok(name),
            // CONNECT did not allow any topic alias.
            PublishTopic::Define { .. } | PublishTopic::Alias(_) => Err(Closed::Protocol(
                "the server used a topic alias, which CONNECT did not allow".to_owned(),
            )),
        })?;
        let delivery = Delivery {
            received: Received {
                message,
                dup,
                subscription_ids,
            },
            unacknowledged: packet_id.map(|packet_id| PendingAck { packet_id, qos }),
        };
        if let (Qos::ExactlyOnce, Some(id)) = (qos, packet_id) {
            match self.received_qos2.get(&id) {
                None => {
                    self.received_qos2.insert(id, ReceivedQos2::Delivered);
                }
                Some(ReceivedQos2::Delivered) => return Ok(Effect::Nothing),
                Some(ReceivedQos2::Acknowledged) => {
                    self.write_acknowledgement(Packet::PubRec(Ack::new(id)), out)?;
                    return Ok(Effect::Nothing);
                }
            }
        }
        Ok(Effect::Deliver(delivery))
    }

    /// Writes the acknowledgement of a message that the application has taken.
    pub(crate) fn acknowledge(
        &mut self,
        message: PendingAck,
        out: &mut BytesMut,
    ) -> Result<(), Closed> {
        let ack = Ack::new(message.packet_id);
        let packet = match message.qos {
            Qos::AtMostOnce | Qos::AtLeastOnce => Packet::PubAck(ack),
            Qos::ExactlyOnce => {
                self.received_qos2
                    .insert(message.packet_id, ReceivedQos2::Acknowledged);
                Packet::PubRec(ack)
            }
        };
        self.write_acknowledgement(packet, out)
    }

    fn handle_puback(&mut self, ack: Ack) -> Result<Effect<R>, Closed> {
        match self.in_flight.remove(&ack.packet_id) {
            Some(InFlight::PublishQos1(reply)) => {
                self.publishing -= 1;
                Ok(Effect::Responded(
                    reply,
                    response(vec![ack.reason], ack.reason_string),
                ))
            }
            other => Err(unexpected("PUBACK", other.is_some())),
        }
    }

    fn handle_pubrec(&mut self, ack: Ack, out: &mut BytesMut) -> Result<Effect<R>, Closed> {
        let id = ack.packet_id;
        match self.in_flight.remove(&id) {
            // A refusal ends the exchange (MQTT 5, 4.3.3).
            Some(InFlight::PublishQos2(reply)) if ack.reason.is_failure() => {
                self.publishing -= 1;
                Ok(Effect::Responded(
                    reply,
                    response(vec![ack.reason], ack.reason_string),
                ))
            }
            Some(InFlight::PublishQos2(reply)) => {
                let kept = response(vec![ack.reason], ack.reason_string);
                self.in_flight.insert(id, InFlight::Released(reply, kept));
                self.write_acknowledgement(Packet::PubRel(Ack::new(id)), out)?;
                Ok(Effect::Nothing)
            }
            Some(released @ InFlight::Released(..)) => {
                self.in_flight.insert(id, released);
                self.write_acknowledgement(Packet::PubRel(Ack::new(id)), out)?;
                Ok(Effect::Nothing)
            }
            other => Err(unexpected("PUBREC", other.is_some())),
        }
    }

    fn handle_pubcomp(&mut self, ack: &Ack) -> Result<Effect<R>, Closed> {
        match self.in_flight.remove(&ack.packet_id) {
            Some(InFlight::Released(reply, kept)) => {
                self.publishing -= 1;
                Ok(Effect::Responded(reply, kept))
            }
            other => Err(unexpected("PUBCOMP", other.is_some())),
        }
    }

    fn handle_pubrel(&mut self, ack: &Ack, out: &mut BytesMut) -> Result<Effect<R>, Closed> {
        // An unknown identifier belongs to a message from an earlier connection. It is completed too.
        let known = self.received_qos2.remove(&ack.packet_id).is_some();
        let reason = if known || !self.server_limits.version.is_v5() {
            ReasonCode::Success
        } else {
            ReasonCode::PacketIdentifierNotFound
        };
        self.write_acknowledgement(
            Packet::PubComp(Ack {
                reason,
                ..Ack::new(ack.packet_id)
            }),
            out,
        )?;
        Ok(Effect::Nothing)
    }

    fn request(
        &mut self,
        packet: &Packet,
        packet_id: PacketId,
        waiting: InFlight<R>,
        out: &mut BytesMut,
    ) -> Result<(), (R, EncodeError)> {
        match (self.write(packet, out), waiting) {
            (Ok(()), waiting) => {
                self.in_flight.insert(packet_id, waiting);
                Ok(())
            }
            (
                Err(error),
                InFlight::Subscribe(reply)
                | InFlight::Unsubscribe(reply)
                | InFlight::PublishQos1(reply)
                | InFlight::PublishQos2(reply)
                | InFlight::Released(reply, _),
            ) => Err((reply, error)),
        }
    }

    fn write_acknowledgement(&self, packet: Packet, out: &mut BytesMut) -> Result<(), Closed> {
        self.write(&packet, out)
            .map_err(|error| Closed::Protocol(error.to_string()))
    }

    fn write(&self, packet: &Packet, out: &mut BytesMut) -> Result<(), EncodeError> {
        let start = out.len();
        encode(packet, self.server_limits.version, out)?;
        let len = out.len() - start;
        let len_max = usize::try_from(self.server_limits.packet_bytes_max).unwrap_or(usize::MAX);
        if len > len_max {
            out.truncate(start);
            return Err(EncodeError::PacketTooLong { len });
        }
        Ok(())
    }

    /// Returns the next free packet identifier. There always is one, because the driver limits how many requests
    /// are in flight.
    fn next_id(&mut self) -> PacketId {
        loop {
            self.last_id = self.last_id.wrapping_add(1);
            if let Some(id) = PacketId::new(self.last_id)
                && !self.in_flight.contains_key(&id)
            {
                return id;
            }
        }
    }
}

fn response(codes: Vec<ReasonCode>, text: Option<MqttString>) -> Response {
    Response {
        codes,
        text: text.map(|text| text.as_str().to_owned()),
    }
}

fn unexpected(packet: &str, is_in_use: bool) -> Closed {
    let what = if is_in_use {
        "of a request of another kind"
    } else {
        "that is not in use"
    };
    Closed::Protocol(format!("{packet} has a packet identifier {what}"))
}

#[cfg(test)]
mod tests;
