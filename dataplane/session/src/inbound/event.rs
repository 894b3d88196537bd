//! What `Inbound` returns to its caller.

use tessera_mqtt::{
    ClientId, Connect, FilterSpec, Message, MqttString, PacketId, Qos, ReasonCode, SubscriptionId,
    SubscriptionOptions,
};

use crate::auth::Identity;
use crate::client_ack::ClientAck;
use crate::refusal::{Detail, Violation};

/// What the caller has to do because of a packet. Answers that need no decision are written
/// already.
#[derive(Debug)]
pub enum Event {
    /// A client wants a session: call [`Inbound::accept`](crate::Inbound::accept) or
    /// [`Inbound::close`](crate::Inbound::close). Nothing else is handled before that.
    Connect(Box<ConnectRequest>),
    /// A message to route.
    Publish(InboundPublish),
    /// A message was refused. It is already answered, or dropped if its QoS is 0. The caller should
    /// count it.
    Refused(ReasonCode),
    /// A QoS 2 message of version 5 is refused that an earlier connection may have begun to route. The refusal frees its
    /// packet identifier: make that durable, then call [`Inbound::complete_publish`](crate::Inbound::complete_publish).
    RefusedRepeat(Box<RefusedRepeat>),
    /// PUBREL for a received QoS 2 message: make the removal of the identifier durable, then call
    /// [`Inbound::complete_release`](crate::Inbound::complete_release).
    Release(PacketId),
    /// Pass it to [`Outbound::handle_ack`](crate::Outbound::handle_ack).
    Acknowledged(ClientAck),
    /// Answer with [`Inbound::write_suback`](crate::Inbound::write_suback).
    Subscribe(SubscribeRequest),
    /// Answer with [`Inbound::write_unsuback`](crate::Inbound::write_unsuback).
    Unsubscribe(UnsubscribeRequest),
    /// The client disconnects. Close the connection and write nothing more.
    Disconnect(ClientDisconnect),
    /// The client has proved the same identity again.
    Reauthenticated,
    /// Nothing to do, except to flush the buffer.
    Nothing,
}

/// A CONNECT that is correct as far as the protocol is concerned.
#[derive(Debug)]
pub struct ConnectRequest {
    /// The decoded packet, with user name, password, will and properties.
    pub connect: Box<Connect>,
    /// The client's identifier. `None`: create one with
    /// [`assign_client_id`](crate::assign_client_id), and set [`Accepted::assigned_client_id`].
    pub client_id: Option<ClientId>,
    /// Whether to delete the old session.
    pub clean_start: bool,
    /// The identity that the client has proved with an authentication method.
    pub identity: Option<Identity>,
    /// Why the client's will can never be published. The will was dropped; the caller should count
    /// it.
    pub refused_will: Option<ReasonCode>,
}

/// The caller's decision to accept a CONNECT.
#[derive(Debug, Clone, Default)]
pub struct Accepted {
    /// Whether the session existed. Must be false after clean start.
    pub session_present: bool,
    /// Set only if the client has sent no identifier.
    pub assigned_client_id: Option<ClientId>,
    /// The session expiry, if it is shorter than
    /// [`Inbound::session_expiry_seconds`](crate::Inbound::session_expiry_seconds).
    pub session_expiry_seconds: Option<u32>,
    /// Received QoS 2 identifiers of the session that wait for PUBREL.
    pub unreleased: Vec<PacketId>,
    /// Response Information, sent only if the client asked for it.
    pub response_information: Option<String>,
    /// Texts for the client.
    pub detail: Detail,
}

/// A message that the client published.
#[derive(Debug)]
pub struct InboundPublish {
    /// The message. A topic alias is replaced by the topic.
    pub message: Message,
    /// For [`Inbound::complete_publish`](crate::Inbound::complete_publish); `None` for QoS 0.
    pub ticket: Option<Ticket>,
    /// The client's packet identifier; `None` for QoS 0. A QoS 2 message is returned only once,
    /// also if the client sends it again before PUBREL.
    pub packet_id: Option<PacketId>,
    /// Whether the client has marked it as sent again (DUP).
    pub dup: bool,
}

/// See [`Event::RefusedRepeat`].
#[derive(Debug)]
pub struct RefusedRepeat {
    /// The message, which must not be routed.
    pub publish: InboundPublish,
    /// Why it is refused.
    pub fault: Violation,
}

/// The position of a PUBLISH in the order of acknowledgements.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(pub(crate) u64);

/// What the answer to a SUBSCRIBE or UNSUBSCRIBE needs: the packet identifier and the number of
/// codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestToken {
    pub(super) packet_id: PacketId,
    /// Number of entries that the caller gets.
    pub(super) entries: usize,
    /// Number of further filters, which exceed the decoder's limit. All are refused.
    pub(super) excess: usize,
}

/// A SUBSCRIBE whose format is correct.
#[derive(Debug)]
pub struct SubscribeRequest {
    /// For [`Inbound::write_suback`](crate::Inbound::write_suback).
    pub token: RequestToken,
    /// Belongs to all its filters.
    pub subscription_id: Option<SubscriptionId>,
    /// In the client's order. There is at least one.
    pub entries: Vec<SubscribeEntry>,
    /// Why the first entry is refused that a limit or setting does not allow.
    pub refusal: Option<Box<Detail>>,
}

/// One filter of a SUBSCRIBE.
#[derive(Debug)]
pub struct SubscribeEntry {
    /// As the client wrote it.
    pub text: MqttString,
    /// The filter, or the reason code if it is refused in any case: then use that code as the
    /// outcome.
    pub target: Result<FilterSpec, ReasonCode>,
    /// As the client asked, but with at most the server's maximum QoS.
    pub options: SubscriptionOptions,
}

/// The result for one filter: the granted QoS, or why it is refused.
pub type SubscribeOutcome = Result<Qos, ReasonCode>;

/// An UNSUBSCRIBE whose format is correct.
#[derive(Debug)]
pub struct UnsubscribeRequest {
    /// For [`Inbound::write_unsuback`](crate::Inbound::write_unsuback).
    pub token: RequestToken,
    /// In the client's order. There is at least one. `Err` is the code to return for an invalid
    /// filter.
    pub entries: Vec<Result<FilterSpec, ReasonCode>>,
}

/// How the client has disconnected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClientDisconnect {
    /// 0x00 drops the will. With all other codes it is published.
    pub reason: ReasonCode,
    /// The new session expiry, within the limits; `None`: unchanged.
    pub session_expiry_seconds: Option<u32>,
}
