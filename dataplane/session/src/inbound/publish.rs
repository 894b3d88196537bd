//! Handles PUBLISH and PUBREL, and writes the acknowledgements.

use std::borrow::Cow;

use bytes::BytesMut;
use tessera_mqtt::{Message, PacketId, Publish, Qos, ReasonCode, RefusedPublish, TopicName};

use super::ack_queue::{OwedAck, ReadyAck};
use super::alias::AliasError;
use super::event::{Event, InboundPublish, RefusedRepeat, Ticket};
use super::receipt::Stage;
use super::{Inbound, State};
use crate::client_ack::AckKind;
use crate::limits::{UNANSWERED_MAX, UNRELEASED_IDENTIFIERS_MAX};
use crate::refusal::{Detail, Violation};
use crate::wire;

/// The tenant itself has forbidden such a message, with a policy or a setting. Version 3 acknowledges and drops it.
pub(super) const FORBIDDEN_BY_TENANT: [ReasonCode; 3] = [
    ReasonCode::NotAuthorized,
    ReasonCode::QosNotSupported,
    ReasonCode::RetainNotSupported,
];

/// How a PUBLISH was sent.
#[derive(Debug, Clone, Copy)]
struct Sent {
    qos: Qos,
    packet_id: Option<PacketId>,
    dup: bool,
}

/// How a PUBLISH relates to the earlier ones of the session.
#[derive(Debug, Clone, Copy)]
enum Received {
    /// A new message. QoS 0 has no ticket.
    New(Option<Ticket>),
    /// The client has sent it before. It is answered, or will be.
    Known,
    /// Its packet identifier is used by another message. The refusal is queued already.
    IdentifierInUse,
}

impl Inbound {
    /// The message with this ticket is complete: it is durable where it must be, or it was refused.
    /// [`Self::write_acknowledgements`] sends its acknowledgement when its turn comes. If PUBACK
    /// does not allow the reason code, 0x80 is sent.
    ///
    /// Version 3 has no code for a refusal. A message that the tenant has forbidden is acknowledged
    /// (MQTT 3.1.1, 3.3.5-2 allows it). After any other refusal the connection ends, however often
    /// the client has sent the message.
    ///
    /// # Errors
    /// Neither this message nor any later one will be acknowledged: the version 3 connection must
    /// end.
    #[inline]
    pub fn complete_publish(
        &mut self,
        ticket: Ticket,
        reason: ReasonCode,
        detail: Option<Box<Detail>>,
    ) -> Result<(), Violation> {
        let said = wire::puback_reason(reason);
        if said.is_failure() && !self.client.version.is_v5() {
            if FORBIDDEN_BY_TENANT.contains(&reason) {
                self.ack_queue.complete(ticket, ReasonCode::Success, None);
                return Ok(());
            }
            self.ack_queue.cut(ticket);
            let text = detail.and_then(|detail| detail.text);
            return Err(Violation::new(
                reason,
                text.unwrap_or_else(|| "a message was refused".into()),
            ));
        }
        let detail = detail.filter(|_| self.client.problem_information);
        self.ack_queue.complete(ticket, said, detail);
        Ok(())
    }

    /// Neither the message with this ticket nor any later one will be acknowledged: the connection
    /// must end.
    pub fn abandon_publish(&mut self, ticket: Ticket) {
        self.ack_queue.cut(ticket);
    }

    /// Whether the client has marked the message with this ticket as sent again (DUP).
    pub fn is_dup(&self, ticket: Ticket) -> bool {
        self.ack_queue.is_dup(ticket)
    }

    /// The caller begins to read ahead, and counts all waiting packets anew for [`Self::note_waiting_repeats`].
    pub fn forget_waiting_repeats(&mut self) {
        self.ack_queue.waiting_repeats().forget_arrivals();
    }

    /// So many more PUBLISH packets of QoS 1 with DUP have arrived, and will be handled later. Such a packet is no new message if it
    /// has arrived before the PUBACK of its packet identifier.
    pub fn note_waiting_repeats(&mut self, count: u64) {
        self.ack_queue.waiting_repeats().note_arrived(count);
    }

    /// The message of a PUBLISH that this connection will not handle, with its whole topic. `None`: its topic alias is invalid.
    pub fn resolve_alias(&mut self, publish: Publish) -> Option<Message> {
        let (aliases, maximum) = (&mut self.aliases, self.limits.topic_alias_maximum);
        publish
            .into_message(|topic| aliases.resolve(topic, maximum))
            .ok()
    }

    /// Whether a PUBACK, PUBREC or PUBCOMP is still missing for an accepted message.
    pub fn owes_acknowledgements(&self) -> bool {
        self.state == State::Online && self.has_unanswered_publishes()
    }

    /// The same, but also after a DISCONNECT: no answer is written then, but the work for these
    /// messages goes on.
    pub fn has_unanswered_publishes(&self) -> bool {
        self.ack_queue.len() > 0 || self.receipts.are_releasing()
    }

    /// How many messages have no PUBACK or PUBREC yet.
    pub fn unacknowledged_publishes(&self) -> usize {
        self.ack_queue.len()
    }

    /// Writes each PUBACK and PUBREC whose turn has come, in the order of the PUBLISH packets.
    /// Returns how many.
    pub fn write_acknowledgements(&mut self, out: &mut BytesMut) -> usize {
        let mut written = 0;
        while let Some(ready) = self.ack_queue.pop_ready() {
            written += usize::from(self.write_acknowledgement(ready, out));
        }
        written
    }

    /// The removal of the packet identifier is durable: writes PUBCOMP. From now on the identifier
    /// stands for a new message (MQTT-4.3.3-12).
    pub fn complete_release(&mut self, packet_id: PacketId, out: &mut BytesMut) {
        if self.receipts.stage(packet_id) == Some(Stage::Releasing) {
            self.receipts.remove(packet_id);
            self.write_ack(AckKind::PubComp, packet_id, ReasonCode::Success, None, out);
        }
    }

    #[inline]
    pub(super) fn handle_publish(&mut self, publish: Publish) -> Result<Event, Violation> {
        let sent = Sent {
            qos: publish.qos,
            packet_id: publish.packet_id,
            dup: publish.dup,
        };
        let beyond_grants = self.check_grants(&publish)?;
        let maximum = self.limits.topic_alias_maximum;
        let aliases = &mut self.aliases;
        let mut message = match publish.into_message(|topic| aliases.resolve(topic, maximum)) {
            Ok(message) => message,
            Err(AliasError::Violated(violation)) => {
                self.limits.refusals.count(&violation);
                return Err(violation);
            }
            Err(AliasError::Refused) => {
                let text = "the topic alias stands for a topic that is refused";
                return self.refuse(sent, &Violation::fixed(ReasonCode::TopicNameInvalid, text));
            }
        };
        let fault = beyond_grants.or_else(|| self.check_message(&message));
        if let Some(fault) = fault {
            return self.refuse_message(sent, message, fault);
        }
        self.limits.shorten_expiry(&mut message);
        self.accept_message(sent, message)
    }

    /// A limit may have been lowered since an earlier connection began to route the message.
    #[cold]
    fn refuse_message(
        &mut self,
        sent: Sent,
        message: Message,
        fault: Violation,
    ) -> Result<Event, Violation> {
        self.limits.refusals.count(&fault);
        // A bridge with default settings could never get past its own notification.
        if !self.client.version.is_v5() && is_bridge_notification(&message.topic) {
            return self.drop_message(sent, fault.reason, (ReasonCode::Success, None));
        }
        if !(sent.dup && sent.qos == Qos::ExactlyOnce && self.client.version.is_v5()) {
            return self.refuse(sent, &fault);
        }
        let event = self.accept_message(sent, message)?;
        let Event::Publish(publish) = event else {
            return Ok(event);
        };
        let repeat = RefusedRepeat { publish, fault };
        Ok(Event::RefusedRepeat(Box::new(repeat)))
    }

    /// Gives a message to the caller, unless its packet identifier is in use.
    #[inline]
    fn accept_message(&mut self, sent: Sent, message: Message) -> Result<Event, Violation> {
        Ok(match self.receive(sent)? {
            Received::New(ticket) => Event::Publish(InboundPublish {
                message,
                ticket,
                packet_id: sent.packet_id,
                dup: sent.dup,
            }),
            Received::Known => Event::Nothing,
            Received::IdentifierInUse => Event::Refused(ReasonCode::PacketIdentifierInUse),
        })
    }

    /// Handles a PUBLISH that the decoder has refused.
    pub(super) fn handle_refused(&mut self, refused: RefusedPublish) -> Result<Event, Violation> {
        if let Some(alias) = refused.topic_alias {
            let maximum = self.limits.topic_alias_maximum;
            let noted = self.aliases.note_refused(alias, maximum);
            noted.inspect_err(|violation| self.limits.refusals.count(violation))?;
        }
        let sent = Sent {
            qos: refused.qos,
            packet_id: refused.packet_id,
            dup: false,
        };
        let text: Cow<'_, str> = match refused.bound {
            Some(bound) => format!("{}, the bound is {bound}", refused.text).into(),
            None => refused.text.into(),
        };
        let mut violation = Violation::new(refused.reason, text);
        // The only bound that the decoder has for a topic's form is that of its levels.
        if refused.reason == ReasonCode::TopicNameInvalid && refused.bound.is_some() {
            violation = violation.of_limit("topic_levels_max", self.limits.topic_levels_max);
            self.limits.refusals.count(&violation);
        }
        self.refuse(sent, &violation)
    }

    pub(super) fn handle_pubrel(
        &mut self,
        packet_id: PacketId,
        out: &mut BytesMut,
    ) -> Result<Event, Violation> {
        match self.receipts.stage(packet_id) {
            Some(Stage::Held { .. }) => {
                self.receipts.set(packet_id, Stage::Releasing);
                Ok(Event::Release(packet_id))
            }
            // Its PUBCOMP will follow.
            Some(Stage::Releasing) => Ok(Event::Nothing),
            Some(Stage::Routing) => Err(Violation::protocol("PUBREL before PUBREC")),
            None => {
                let reason = ReasonCode::PacketIdentifierNotFound;
                self.write_ack(AckKind::PubComp, packet_id, reason, None, out);
                Ok(Event::Nothing)
            }
        }
    }

    /// Refuses a message that the caller does not get. A version 3 client can only learn of that by the end of its connection.
    fn refuse(&mut self, sent: Sent, fault: &Violation) -> Result<Event, Violation> {
        let reason = fault.reason;
        if self.client.version.is_v5() || FORBIDDEN_BY_TENANT.contains(&reason) {
            return self.drop_message(sent, reason, (reason, Some(Box::new(fault.detail()))));
        }
        // An earlier connection has delivered it, before a limit was lowered.
        let is_known = |id| sent.qos == Qos::ExactlyOnce && self.receipts.stage(id).is_some();
        match sent.packet_id.is_some_and(is_known) {
            true => self.drop_message(sent, reason, (reason, None)),
            false => Err(fault.clone()),
        }
    }

    /// Drops a message for a reason, and answers it unless its QoS is 0.
    fn drop_message(
        &mut self,
        sent: Sent,
        reason: ReasonCode,
        (answer, detail): (ReasonCode, Option<Box<Detail>>),
    ) -> Result<Event, Violation> {
        match self.receive(sent)? {
            Received::New(None) | Received::IdentifierInUse => {}
            Received::New(Some(ticket)) => self.complete_publish(ticket, answer, detail)?,
            Received::Known => return Ok(Event::Nothing),
        }
        Ok(Event::Refused(reason))
    }

    /// Adds a PUBLISH to the queue of acknowledgements, if its QoS needs one.
    #[inline]
    fn receive(&mut self, sent: Sent) -> Result<Received, Violation> {
        match (sent.qos, sent.packet_id) {
            (Qos::AtMostOnce, _) => Ok(Received::New(None)),
            (Qos::AtLeastOnce, Some(packet_id)) => self.receive_qos1(packet_id, sent.dup),
            (Qos::ExactlyOnce, Some(packet_id)) => self.receive_qos2(packet_id, sent.dup),
            (Qos::AtLeastOnce | Qos::ExactlyOnce, None) => {
                Err(Violation::protocol("no packet identifier"))
            }
        }
    }

    /// A version 3 client that has lost its state may use an identifier that it has never released.
    /// There is no code to tell it, and otherwise it would send the same message for ever.
    fn receive_qos1(&mut self, packet_id: PacketId, dup: bool) -> Result<Received, Violation> {
        if self.ack_queue.take_is_copy(packet_id, dup) {
            return Ok(Received::Known);
        }
        if self.client.version.is_v5() && self.receipts.stage(packet_id).is_some() {
            return self.refuse_identifier(OwedAck::PubAck, packet_id);
        }
        self.enter(OwedAck::PubAck, packet_id, dup)
            .map(|ticket| Received::New(Some(ticket)))
    }

    fn receive_qos2(&mut self, packet_id: PacketId, dup: bool) -> Result<Received, Violation> {
        match self.receipts.stage(packet_id) {
            None => {}
            // The PUBREC that will follow answers both.
            Some(Stage::Routing | Stage::Held { repeat: true }) => return Ok(Received::Known),
            Some(Stage::Held { repeat: false }) => return self.receive_again(packet_id),
            Some(Stage::Releasing) => {
                return self.refuse_identifier(OwedAck::PubRecRefused, packet_id);
            }
        }
        if self.receipts.is_full() {
            let text = format!("{UNRELEASED_IDENTIFIERS_MAX} messages wait for their PUBREL");
            return Err(Violation::new(ReasonCode::ReceiveMaximumExceeded, text));
        }
        let ticket = self.enter(OwedAck::PubRec, packet_id, dup)?;
        self.receipts.insert(packet_id);
        Ok(Received::New(Some(ticket)))
    }

    /// A QoS 2 message that is known already. It is acknowledged, but not routed again
    /// (MQTT-4.3.3-10).
    fn receive_again(&mut self, packet_id: PacketId) -> Result<Received, Violation> {
        let ticket = self.enter(OwedAck::Repeat, packet_id, true)?;
        self.receipts.set(packet_id, Stage::Held { repeat: true });
        self.ack_queue.complete(ticket, ReasonCode::Success, None);
        Ok(Received::Known)
    }

    /// The identifier is used by another message.
    fn refuse_identifier(
        &mut self,
        owed: OwedAck,
        packet_id: PacketId,
    ) -> Result<Received, Violation> {
        let ticket = self.enter(owed, packet_id, false)?;
        self.complete_publish(ticket, ReasonCode::PacketIdentifierInUse, None)?;
        Ok(Received::IdentifierInUse)
    }

    /// Adds a message that has to be answered.
    fn enter(
        &mut self,
        owed: OwedAck,
        packet_id: PacketId,
        dup: bool,
    ) -> Result<Ticket, Violation> {
        if self.ack_queue.len() >= UNANSWERED_MAX {
            let text = format!("more than {UNANSWERED_MAX} messages unanswered");
            return Err(Violation::new(ReasonCode::ReceiveMaximumExceeded, text));
        }
        Ok(self.ack_queue.enter(owed, packet_id, dup))
    }

    /// Checks what CONNACK has forbidden. A version 3 client does not know it, so only the message
    /// is refused.
    #[inline]
    fn check_grants(&self, publish: &Publish) -> Result<Option<Violation>, Violation> {
        if !publish.subscription_ids.is_empty() {
            let text = "a client sent a subscription identifier in PUBLISH";
            return Err(Violation::protocol(text));
        }
        let limits = &self.limits;
        let fault = if publish.qos > limits.maximum_qos {
            let text = format!("the maximum QoS is {}", limits.maximum_qos.as_u8());
            Violation::new(ReasonCode::QosNotSupported, text)
                .of_limit("maximum_qos", limits.maximum_qos.as_u8())
        } else if publish.retain && !limits.retain_available {
            let text = "retained messages are not available";
            Violation::fixed(ReasonCode::RetainNotSupported, text)
                .of_limit("retain_available", "no")
        } else {
            return Ok(None);
        };
        if self.client.version.is_v5() {
            return Err(fault);
        }
        Ok(Some(fault))
    }

    /// Why this message is refused, while the connection may continue.
    #[inline]
    pub(super) fn check_message(&self, message: &Message) -> Option<Violation> {
        let topic = &message.topic;
        let invalid = ReasonCode::TopicNameInvalid;
        if topic.is_dollar()
            && let Some(reason) = why_reserved(topic)
        {
            return Some(Violation::fixed(invalid, reason));
        }
        let bytes_max = self.limits.topic_bytes_max;
        if topic.as_bytes().len() > bytes_max {
            let text = format!("the topic has more than {bytes_max} bytes");
            return Some(Violation::new(invalid, text).of_limit("topic_bytes_max", bytes_max));
        }
        let levels_max = self.limits.topic_levels_max;
        // A topic has at most one level more than it has bytes.
        if topic.as_bytes().len() >= levels_max && level_count(topic) > levels_max {
            let text = format!("the topic has more than {levels_max} levels");
            return Some(Violation::new(invalid, text).of_limit("topic_levels_max", levels_max));
        }
        if !message.properties.is_empty() && !message.payload_fits_format() {
            let text = "the payload is not valid UTF-8, although its format indicator says so";
            return Some(Violation::fixed(ReasonCode::PayloadFormatInvalid, text));
        }
        None
    }

    /// Returns whether something was written. If PUBREL came before the PUBREC of a repeated
    /// message, nothing is needed.
    fn write_acknowledgement(&mut self, ready: ReadyAck, out: &mut BytesMut) -> bool {
        let packet_id = ready.packet_id;
        let kind = match ready.owed {
            OwedAck::PubAck => AckKind::PubAck,
            OwedAck::PubRecRefused => AckKind::PubRec,
            OwedAck::PubRec if ready.reason.is_failure() => {
                self.receipts.remove(packet_id);
                AckKind::PubRec
            }
            OwedAck::PubRec => {
                self.receipts.set(packet_id, Stage::Held { repeat: false });
                AckKind::PubRec
            }
            OwedAck::Repeat => {
                if self.receipts.stage(packet_id) != Some(Stage::Held { repeat: true }) {
                    return false;
                }
                self.receipts.set(packet_id, Stage::Held { repeat: false });
                AckKind::PubRec
            }
        };
        self.write_ack(kind, packet_id, ready.reason, ready.detail.as_deref(), out);
        true
    }
}

/// Whether bridges publish their state here by default. They use a will for it too.
pub(super) fn is_bridge_notification(topic: &TopicName) -> bool {
    topic.as_bytes().starts_with(b"$SYS/broker/connection/")
}

fn level_count(topic: &TopicName) -> usize {
    1 + topic
        .as_bytes()
        .iter()
        .filter(|byte| **byte == b'/')
        .count()
}

/// Why no client may publish to a topic: it belongs to the server, or it asks for a feature of another broker. There, an
/// acknowledgement would promise something that does not happen here.
pub fn why_reserved(topic: &TopicName) -> Option<&'static str> {
    match topic.levels().next()? {
        b"$SYS" | b"$queue" => Some("the topic is reserved for the server"),
        b"$delayed" => Some("delayed publishing ($delayed) is not supported"),
        b"$exclusive" => Some("exclusive subscriptions ($exclusive) are not supported"),
        b"$file" | b"$file-async" => Some("file transfer ($file) is not supported"),
        b"$CONTROL" => Some("control topics ($CONTROL) are not supported; use the REST API"),
        _ => None,
    }
}
