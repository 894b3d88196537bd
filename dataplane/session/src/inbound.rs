//! Handles the packets of a client, and writes all answers that are not messages.
//!
//! Each subject has a file: `connect` and `close`, `authenticate`, `publish` (QoS 0 to 2, with
//! `ack_queue`, `receipt`, `waiting_repeats` and `alias`), `subscribe`, `disconnect`. The events for the caller are in
//! `event`.

mod ack_queue;
mod alias;
mod authenticate;
mod close;
mod connect;
mod disconnect;
mod event;
mod publish;
mod receipt;
mod subscribe;
mod waiting_repeats;

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{Packet, ProtocolVersion, ReasonCode, Will};

use crate::auth::AuthMethods;
use crate::client_ack::{AckKind, ClientAck};
use crate::limits::ServerLimits;
use crate::outbound::{Numbering, OutboundBounds, OutboundConfig};
use crate::refusal::Violation;
use crate::wire;
use ack_queue::AckQueue;
use alias::Aliases;
use authenticate::Auth;
use connect::Client;
use receipt::Receipts;

pub use connect::{assign_client_id, is_dot_segment};
pub use event::{
    Accepted, ClientDisconnect, ConnectRequest, Event, InboundPublish, RefusedRepeat, RequestToken,
    SubscribeEntry, SubscribeOutcome, SubscribeRequest, Ticket, UnsubscribeRequest,
};
pub use publish::why_reserved;

/// The state of a connection.
///
/// ```text
///               CONNECT without a method                  accept
///   Opening ──────────────────────────────▶ Deciding ──────────────▶ Online ──┐ AUTH 0x19, 0x18:
///      │                                     ▲   │                     │  ◀────┘ re-authentication
///      │ CONNECT with a method               │   │                     │
///      └──────────▶ Proving ──── proved ─────┘   │ close (CONNACK)     │ close (DISCONNECT 5)
///                   │  ▲ │                       │                     │ DISCONNECT of the client
///                   └──┘ │                       ▼                     ▼
///              AUTH 0x18 └───────────────────▶ Closed ◀────────────────┘
/// ```
///
/// A violation does not change the state by itself: the caller must answer it with
/// [`Inbound::close`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// Waits for CONNECT.
    Opening,
    /// CONNECT named an authentication method, whose exchange is not finished.
    Proving,
    /// The caller decides about the CONNECT.
    Deciding,
    /// CONNACK 0x00 was written.
    Online,
    /// Nothing is handled or written any more.
    Closed,
}

/// Handles everything that one client sends, as long as the connection exists.
#[derive(Debug)]
pub struct Inbound {
    limits: Arc<ServerLimits>,
    methods: Arc<AuthMethods>,
    state: State,
    client: Client,
    auth: Option<Box<Auth>>,
    will: Option<Box<Will>>,
    refused_will: Option<ReasonCode>,
    aliases: Aliases,
    ack_queue: AckQueue,
    receipts: Receipts,
}

impl Inbound {
    /// Creates the state of a new connection. `limits` are those of the listener.
    pub fn new(limits: Arc<ServerLimits>, methods: Arc<AuthMethods>) -> Self {
        Self {
            limits,
            methods,
            state: State::Opening,
            client: Client::default(),
            auth: None,
            will: None,
            refused_will: None,
            aliases: Aliases::default(),
            ack_queue: AckQueue::default(),
            receipts: Receipts::default(),
        }
    }

    /// Offers these authentication methods, instead of those of the listener. Has an effect before CONNECT is handled.
    pub fn offer_methods(&mut self, methods: Arc<AuthMethods>) {
        self.methods = methods;
    }

    /// Handles the client's next packet. Writes the answer to `out`, if the caller does not have to
    /// decide anything.
    ///
    /// # Errors
    /// The client has broken a rule and the connection must end: pass the violation to
    /// [`Self::close`].
    #[inline]
    pub fn handle_packet(
        &mut self,
        packet: Packet,
        out: &mut BytesMut,
    ) -> Result<Event, Violation> {
        match self.state {
            State::Online => self.handle_online(packet, out),
            State::Opening => self.handle_first(packet, out),
            State::Proving => self.handle_proving(packet, out),
            State::Deciding => Err(Violation::protocol("a packet before CONNACK")),
            State::Closed => Ok(Event::Nothing),
        }
    }

    /// Whether the next packet may be handled now. Returns `false` while a CONNECT is being
    /// decided, after the end of the connection, and while as many PUBACKs and PUBRECs are missing
    /// as the receive maximum allows.
    ///
    /// QoS 2 messages that wait for PUBREL do not count, because otherwise the PUBREL could not be
    /// read. There is one exception: if the limit for their identifiers is reached and some are
    /// being released, wait for those. Otherwise a client that sends everything at once would be
    /// closed again and again.
    #[inline]
    pub fn wants_packets(&self) -> bool {
        match self.state {
            State::Opening | State::Proving => true,
            State::Deciding | State::Closed => false,
            State::Online => {
                let is_waited_for = self.receipts.is_full() && self.receipts.are_releasing();
                self.ack_queue.len() < usize::from(self.limits.receive_maximum.max(1))
                    && !is_waited_for
            }
        }
    }

    /// 1.5 times the keep alive that applies: the server's if CONNACK contained one, else the
    /// client's (MQTT-3.1.2-22, MQTT-3.2.2-22). `None`: the client may be silent for ever.
    pub fn keep_alive(&self) -> Option<Duration> {
        let seconds = self.granted_keep_alive_seconds();
        (seconds > 0).then(|| Duration::from_millis(u64::from(seconds) * 1_500))
    }

    /// The client's protocol version; `None` before its CONNECT.
    pub const fn version(&self) -> Option<ProtocolVersion> {
        match self.state {
            State::Opening => None,
            State::Proving | State::Deciding | State::Online | State::Closed => {
                Some(self.client.version)
            }
        }
    }

    /// The will, unless it was taken or dropped.
    pub fn will(&self) -> Option<&Will> {
        self.will.as_deref()
    }

    /// Takes the will, to publish it or to give it to somebody else.
    pub const fn take_will(&mut self) -> Option<Box<Will>> {
        self.will.take()
    }

    /// The configuration of [`Outbound`](crate::Outbound) for this client.
    pub fn outbound_config(
        &self,
        numbering: Numbering,
        bounds: &'static OutboundBounds,
    ) -> OutboundConfig {
        OutboundConfig {
            version: self.client.version,
            numbering,
            receive_maximum: self.client.receive_maximum.min(self.limits.inflight_max),
            packet_bytes_max: self.client.packet_bytes_max,
            topic_alias_maximum: self.client.topic_alias_maximum,
            bounds,
        }
    }

    #[inline]
    fn handle_online(&mut self, packet: Packet, out: &mut BytesMut) -> Result<Event, Violation> {
        match packet {
            Packet::Publish(publish) => self.handle_publish(publish),
            Packet::RefusedPublish(refused) => self.handle_refused(refused),
            Packet::PubAck(ack) => Ok(acknowledged(AckKind::PubAck, &ack)),
            Packet::PubRec(ack) => Ok(acknowledged(AckKind::PubRec, &ack)),
            Packet::PubComp(ack) => Ok(acknowledged(AckKind::PubComp, &ack)),
            Packet::PubRel(ack) => self.handle_pubrel(ack.packet_id, out),
            Packet::Subscribe(subscribe) => self.handle_subscribe(subscribe),
            Packet::Unsubscribe(unsubscribe) => Ok(self.handle_unsubscribe(unsubscribe)),
            Packet::PingReq => {
                self.write(&Packet::PingResp, out);
                Ok(Event::Nothing)
            }
            Packet::Disconnect(disconnect) => self.handle_disconnect(&disconnect),
            Packet::Auth(auth) => self.handle_auth(&auth, out),
            Packet::Connect(_) => Err(Violation::protocol("a second CONNECT")),
            Packet::ConnAck(_) | Packet::SubAck(_) | Packet::UnsubAck(_) | Packet::PingResp => {
                Err(Violation::protocol("a packet that only a server sends"))
            }
        }
    }

    /// Writes an answer. Leaves out texts that are too long for the client. Writes nothing after
    /// the connection has ended (MQTT-3.14.4-1).
    fn write(&self, packet: &Packet, out: &mut BytesMut) {
        if self.state == State::Closed {
            return;
        }
        wire::write(
            packet,
            self.client.version,
            self.client.packet_bytes_max,
            out,
        );
    }
}

#[inline]
fn acknowledged(kind: AckKind, ack: &tessera_mqtt::Ack) -> Event {
    Event::Acknowledged(ClientAck {
        kind,
        packet_id: ack.packet_id,
        reason: ack.reason,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outbound::Outbound;

    #[test]
    fn an_idle_connection_costs_little() {
        assert!(size_of::<Inbound>() <= 80, "{}", size_of::<Inbound>());
        assert!(size_of::<Outbound>() <= 112, "{}", size_of::<Outbound>());
        assert!(size_of::<Event>() <= 192, "{}", size_of::<Event>());
    }
}
