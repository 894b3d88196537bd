//! The steps of QoS 2 handshakes that a persistent session has to store (protocols/messages.md, Exactly once).
//!
//! Each step waits for a commit. So the steps of one kind that arrive with one read share a command.

use std::sync::Arc;

use tessera_inbox::QOS2_STEPS_MAX;
use tessera_inbox::{PublishOrigin, SessionError};
use tessera_mqtt::{PacketId, Qos, ReasonCode};
use tessera_session::{AckOutcome, InboundPublish};

use super::delivery_recorder::DeliveryRecorder;
use super::look_ahead::LookAhead;
use super::{Qos2Publish, ReceivedPublish};
use crate::connection::session::completions::{Completion, PublishOutcome};
use crate::connection::turn::WORK_MAX;
use crate::connection::{End, Link, Serving, Session, Step};
use crate::state::FrontendState;

/// The steps that were read, and are not submitted yet.
#[derive(Debug, Default)]
pub(crate) struct Qos2Steps {
    /// The sequence numbers of messages for the client whose PUBREC has arrived.
    received: Vec<u64>,
    /// The messages of the client whose PUBREL has arrived.
    released: Vec<PacketId>,
}

impl Qos2Steps {
    /// Follows up an acknowledgement of the client.
    pub(crate) fn note_ack(&mut self, session: &Session, outcome: AckOutcome) {
        if let AckOutcome::Received(sequence) = outcome {
            match session.inbox.is_persistent() {
                true => self.received.push(sequence.0),
                false => session.write_pubrel(sequence.0),
            }
        }
    }

    /// The client sent PUBREL: its packet identifier is freed, then PUBCOMP is written.
    pub(crate) fn note_release(&mut self, session: &Session, link: &mut Link, id: PacketId) {
        match session.inbox.is_persistent() {
            true => self.released.push(id),
            false => link.complete_release(id),
        }
    }

    /// Has the inbox store the steps. Their answers are written afterwards.
    #[inline]
    pub(crate) fn store(&self, state: &FrontendState, session: &mut Session) {
        if self.received.is_empty() && self.released.is_empty() {
            return;
        }
        let handles = || (state.inbox.clone(), session.inbox.session.clone());
        for sequences in self.received.chunks(QOS2_STEPS_MAX).map(Box::from) {
            let (inbox, stored) = handles();
            session.completions.push(async move {
                let outcome = inbox.received(&stored, &sequences).await;
                Completion::Received { sequences, outcome }
            });
        }
        for packet_ids in self.released.chunks(QOS2_STEPS_MAX).map(Box::from) {
            let (inbox, stored) = handles();
            session.completions.push(async move {
                let outcome = inbox.qos2_released(&stored, &packet_ids).await;
                Completion::Released {
                    packet_ids,
                    outcome,
                }
            });
        }
    }
}

impl Serving {
    /// Gives a QoS 2 publish of a persistent session its stored number, and so those right behind it. Then hands them to their
    /// receivers. Returns the step of the next packet.
    pub(crate) async fn publish_qos2(
        &mut self,
        first: ReceivedPublish,
    ) -> Result<Option<Box<Step>>, End> {
        let session = &self.session;
        let (inbox, stored) = (self.state.inbox.clone(), session.inbox.session.clone());
        let tenant = Arc::clone(&session.tenant);
        let repeated = session.inbox.repeated_qos2(&self.state, &first.publish);
        let LookAhead {
            mut publishes,
            next,
        } = match repeated {
            Some(_) => LookAhead::nothing(),
            None => self.new_qos2_behind(&first.publish),
        };
        publishes.insert(0, first);
        let numbering = async {
            if let Some(id) = repeated {
                let message = &publishes[0].publish.message;
                return vec![inbox.qos2_publishing_again(&stored, id, message).await];
            }
            let ids = publishes.iter().filter_map(|one| one.publish.packet_id);
            inbox
                .qos2_publishing_all(&stored, &Vec::from_iter(ids))
                .await
        };
        let numbers = self.write_during(numbering).await;
        self.now = self.state.clock.now();
        let recorder = DeliveryRecorder::start(&self.state, tenant, stored, publishes.len());
        for (received, number) in publishes.into_iter().zip(numbers) {
            self.complete_ready()?;
            self.publish_numbered(received, number, repeated.is_some(), &recorder)
                .await?;
        }
        self.handle_next(next)
    }

    /// Takes the new messages of QoS 2 that follow one. Their receivers are charged later, so they have no more than fit into a turn.
    fn new_qos2_behind(&mut self, first: &InboundPublish) -> LookAhead {
        if self.link.unread.is_empty() {
            return LookAhead::nothing();
        }
        let mut room = QOS2_STEPS_MAX;
        let targets = self.session.known_targets(&first.message);
        let mut receivers = targets.map(|all| all.len());
        self.look_ahead(|session, next| {
            room -= 1;
            let before = receivers.filter(|count| *count < WORK_MAX.into());
            let is_new = next.message.qos == Qos::ExactlyOnce && !next.dup;
            receivers = before
                .filter(|_| is_new && room > 0)
                .and_then(|before| Some(before + session.known_targets(&next.message)?.len()));
            receivers.is_some()
        })
    }

    async fn publish_numbered(
        &mut self,
        received: ReceivedPublish,
        number: Result<PublishOrigin, SessionError>,
        is_repeated: bool,
        recorder: &DeliveryRecorder,
    ) -> Result<(), End> {
        match (number, received.publish.ticket) {
            (Ok(origin), _) => {
                let qos2 = received.publish.packet_id.map(|id| Qos2Publish {
                    id,
                    origin,
                    is_repeated,
                    recorder: recorder.clone(),
                });
                match self.fan_out(received, qos2)? {
                    Some(large) => self.fan_out_in_turns(*large).await,
                    None => Ok(()),
                }
            }
            // After a refusal the client might send it again behind later messages. So the connection ends, and the
            // client sends all of them again in order. MQTT 3 cannot be told of a refusal, and a repeated message would keep
            // its number, which the next message with this packet identifier would get.
            (Err(error), _)
                if is_repeated || !(error.is_refusal() && self.is_told_of_full_disk()) =>
            {
                Err(End::unknown_outcome(&error))
            }
            (Err(error), Some(ticket)) => {
                let outcome = PublishOutcome::refused(ReasonCode::QuotaExceeded, error.to_string());
                self.link.complete_publish(ticket, outcome)
            }
            (Err(_), None) => Ok(()),
        }
    }
}
