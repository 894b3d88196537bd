//! Handles the client's acknowledgements, and writes PUBREL.

use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{Ack, Packet, PacketId, ReasonCode};

use super::window::DeliveryState;
use super::{Numbering, Outbound, Sequence};
use crate::client_ack::{AckKind, ClientAck};
use crate::refusal::Violation;
use crate::wire;

/// The result of an acknowledgement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AckOutcome {
    /// Nothing that the session has to store.
    Nothing,
    /// More deliveries are acknowledged: the inbox may delete all messages below this number.
    Progress {
        /// The first delivery that is not acknowledged.
        acknowledged_below: Sequence,
    },
    /// PUBREC with [`Numbering::Inbox`]: make it durable, then call [`Outbound::release`].
    Received(Sequence),
}

impl Outbound {
    /// Handles an acknowledgement. Writes waiting messages if the window allows it.
    ///
    /// # Errors
    /// The acknowledgement has the wrong type for its message (0x82). If no message has the packet
    /// identifier, it is ignored.
    pub fn handle_ack(
        &mut self,
        ack: ClientAck,
        now: Duration,
        out: &mut BytesMut,
    ) -> Result<AckOutcome, Violation> {
        if self.is_closed() {
            return Ok(AckOutcome::Nothing);
        }
        let before = self.window.acknowledged_below();
        let received = match ack.kind {
            AckKind::PubAck => self.handle_puback(ack.packet_id)?,
            AckKind::PubRec => self.handle_pubrec(ack, out)?,
            AckKind::PubComp => self.handle_pubcomp(ack.packet_id)?,
        };
        if !self.queue.is_empty() {
            self.flush(now, out);
        }
        let acknowledged_below = self.window.acknowledged_below();
        Ok(match received {
            Some(sequence) => AckOutcome::Received(sequence),
            None if acknowledged_below > before => AckOutcome::Progress { acknowledged_below },
            None => AckOutcome::Nothing,
        })
    }

    /// The PUBREC of this delivery is durable: writes PUBREL. The message is never sent again
    /// (MQTT-4.3.3-6).
    pub fn release(&mut self, sequence: Sequence, out: &mut BytesMut) {
        if self.window.state(sequence) == Some(DeliveryState::Received) {
            self.window.set_released(sequence);
            self.write_pubrel(sequence.packet_id(), ReasonCode::Success, out);
        }
    }

    fn handle_puback(&mut self, packet_id: PacketId) -> Result<Option<Sequence>, Violation> {
        let Some((sequence, state)) = self.window.find(packet_id) else {
            return Ok(None);
        };
        match state {
            DeliveryState::PubAckDue => {
                self.window.set_done(sequence);
                self.loans.acknowledged(sequence);
            }
            DeliveryState::Unsent | DeliveryState::Done => {}
            DeliveryState::PubRecDue | DeliveryState::Received | DeliveryState::PubCompDue => {
                return Err(Violation::protocol("PUBACK for a QoS 2 message"));
            }
        }
        Ok(None)
    }

    fn handle_pubrec(
        &mut self,
        ack: ClientAck,
        out: &mut BytesMut,
    ) -> Result<Option<Sequence>, Violation> {
        let found = self.window.find(ack.packet_id);
        match found {
            Some((sequence, DeliveryState::PubRecDue)) if ack.reason.is_failure() => {
                self.window.set_done(sequence);
                Ok(None)
            }
            Some((sequence, DeliveryState::PubRecDue)) => {
                self.window.set_received(sequence);
                Ok(self.receive(sequence, out))
            }
            Some((_, DeliveryState::PubAckDue)) => {
                Err(Violation::protocol("PUBREC for a QoS 1 message"))
            }
            // It is already being made durable.
            Some((_, DeliveryState::Received)) => Ok(None),
            Some((_, DeliveryState::PubCompDue)) => {
                self.write_pubrel(ack.packet_id, ReasonCode::Success, out);
                Ok(None)
            }
            Some((_, DeliveryState::Unsent | DeliveryState::Done)) | None => {
                // After a PUBREL, the client would take the repeated message for a new one. It answers that again.
                if !ack.reason.is_failure() && !self.window.awaits_resend(ack.packet_id) {
                    let reason = ReasonCode::PacketIdentifierNotFound;
                    self.write_pubrel(ack.packet_id, reason, out);
                }
                Ok(None)
            }
        }
    }

    fn handle_pubcomp(&mut self, packet_id: PacketId) -> Result<Option<Sequence>, Violation> {
        let Some((sequence, state)) = self.window.find(packet_id) else {
            return Ok(None);
        };
        match state {
            DeliveryState::PubCompDue => self.window.set_done(sequence),
            DeliveryState::Unsent | DeliveryState::Done => {}
            DeliveryState::PubAckDue => {
                return Err(Violation::protocol("PUBCOMP for a QoS 1 message"));
            }
            DeliveryState::PubRecDue | DeliveryState::Received => {
                return Err(Violation::protocol("PUBCOMP before PUBREL"));
            }
        }
        Ok(None)
    }

    /// Returns what the caller has to make durable before PUBREL, if anything.
    fn receive(&mut self, sequence: Sequence, out: &mut BytesMut) -> Option<Sequence> {
        match self.numbering {
            Numbering::Inbox => Some(sequence),
            Numbering::Own => {
                self.release(sequence, out);
                None
            }
        }
    }

    pub(super) fn write_pubrel(&self, packet_id: PacketId, reason: ReasonCode, out: &mut BytesMut) {
        if self.is_closed() {
            return;
        }
        let ack = Ack::with_reason(packet_id, reason);
        wire::write(
            &Packet::PubRel(ack),
            self.version,
            self.packet_bytes_max,
            out,
        );
    }
}
