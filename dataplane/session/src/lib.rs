//! The server side of one MQTT connection (3.1, 3.1.1 and 5) as two state machines without I/O.
//!
//! # Contents
//! - [`inbound`]: [`Inbound`] belongs to the connection's task. It takes packets and returns
//!   [`Event`]s. It writes its answers (CONNACK, PUBACK, PUBREC, PUBCOMP, SUBACK, UNSUBACK,
//!   PINGRESP, AUTH, DISCONNECT) to the caller's buffer. A diagram of its states is in that file.
//! - [`outbound`]: [`Outbound`] is protected by the lock of the client's outbox and called by the
//!   tasks of publishers. It writes PUBLISH and PUBREL to the client, and manages packet
//!   identifiers, the window of unacknowledged messages, topic aliases, size limits and a bounded
//!   queue.
//! - [`limits`]: what the server allows one connection.
//! - [`refusal`]: why and how a connection ends: [`Violation`] and [`Refusal`].
//! - [`auth`]: the interface of methods for enhanced authentication.
//! - [`subscription`]: how a subscription changes a message (QoS, RETAIN), and when it gets
//!   retained messages.
//!
//! Start reading at [`Inbound::handle_packet`] and [`Outbound::deliver`].
//!
//! # How to use them
//! 1. Decode a packet and call [`Inbound::handle_packet`]. On `Err(violation)`, first wait a
//!    limited time for the messages that were already accepted
//!    ([`Inbound::owes_acknowledgements`]). Then call [`Inbound::close`], flush the buffer and
//!    close the connection.
//! 2. [`Event::Connect`]: authenticate the client, attach its session, and call [`Inbound::accept`]
//!    or [`Inbound::close`]. Then create [`Outbound`] from [`Inbound::outbound_config`] and, for a
//!    persistent session, call [`Outbound::resume`].
//! 3. [`Event::Publish`]: route the message. When everything that must be durable is durable, call
//!    [`Inbound::complete_publish`] with its ticket. The order of these calls does not matter. Then
//!    call [`Inbound::write_acknowledgements`].
//! 4. [`Event::Acknowledged`]: lock the outbox and call [`Outbound::handle_ack`].
//! 5. Flush the buffers once for all packets that were read together. If a buffer was full, call
//!    [`Outbound::flush`] after that.
//! 6. Handle no packet while [`Inbound::wants_packets`] is false.
//!
//! # Invariants
//! - No I/O, no clock, no randomness: time and random bytes are arguments.
//! - Every queue and table has a named limit.
//! - No packet is larger than the client's Maximum Packet Size. First texts are left out. If the
//!   packet is still too large, it is dropped and counts as delivered (MQTT-3.1.2-24, -25).
//! - Nothing is written after [`Inbound::close`] (MQTT-3.14.4-1).
//!
//! # Decisions
//! - **Both machines write to the caller's `BytesMut`** and do not return packets. So no answer can
//!   be sent without the checks of its size and of the client's wish for problem information.
//! - **MQTT 3 has no way to refuse a message**, except by closing the connection. So that happens,
//!   although the client may send the message again for ever: an acknowledgement would hide the
//!   loss. Only what the tenant has forbidden with a policy or a setting is acknowledged, dropped
//!   and counted (MQTT 3.1.1, 3.3.5-2), and so is the notification of a bridge. A refused
//!   subscription gets 0x80 also in MQTT 3.1, which does not define this code.
//! - **`$queue/FILTER` is the shared subscription `$share/$queue/FILTER`**, as in EMQX. It is
//!   rewritten here, so stores and other nodes see only the second form.
//! - **If a client sends more messages than the receive maximum, the server stops reading.** It
//!   does not answer with 0x93, in MQTT 5 either, because clients that come back after an outage
//!   send everything they have.
//! - **A PUBACK or PUBCOMP for an unknown packet identifier is ignored**, because after a resumed
//!   session it can be a late answer. An acknowledgement of the wrong type is a protocol error.
//! - **If a QoS 2 message is sent again before its PUBREL**, and its PUBREC was not sent yet, one
//!   PUBREC answers both.
//! - **A topic alias is recorded when the packet that defines it is in the buffer.** So a dropped
//!   packet cannot leave the client without the alias.
//! - **Skipping a sequence number does not change others.** Delivering one skips all lower numbers
//!   that were not delivered yet, because the inbox delivers in order.
//! - **QoS 0 messages may overtake QoS 1 and 2 messages** that wait for the client's window. MQTT
//!   promises the order only per topic and QoS (MQTT-4.6.0-5).

pub mod auth;
pub mod inbound;
pub mod limits;
pub mod outbound;
pub mod refusal;
pub mod subscription;

mod client_ack;
mod wire;

pub use auth::{AuthExchange, AuthMethod, AuthMethods, AuthStep, Identity};
pub use client_ack::{AckKind, ClientAck};
pub use inbound::{
    Accepted, ClientDisconnect, ConnectRequest, Event, Inbound, InboundPublish, RefusedRepeat,
    RequestToken, SubscribeEntry, SubscribeOutcome, SubscribeRequest, Ticket, UnsubscribeRequest,
    assign_client_id, is_dot_segment, why_reserved,
};
pub use limits::{RefusalCounter, ServerLimits};
pub use outbound::{
    AckOutcome, Delivery, Grant, LeftQueue, Loan, LoanTerms, Numbering, Outbound, OutboundBounds,
    OutboundConfig, QueuePosition, Sequence,
};
pub use refusal::{Detail, Refusal, Violation};
pub use subscription::{QUEUE_PREFIX, delivered_qos, delivered_retain, sends_retained};
