//! Handling the packets that one read brought, without waiting.

use std::time::Duration;

use tessera_limits::Refusal;
use tessera_mqtt::{Packet, ReasonCode, SMALL_PAYLOAD_BYTES_MAX, TopicName};
use tessera_session::{ClientAck, Event, Ticket};

use super::completions::{Completion, PendingPublish, PublishError, PublishOutcome};
use super::qos2::Qos2Steps;
use super::session::Session;
use super::steps::{ReceivedPublish, Step};
use super::{Connection, End};
use crate::clock::expiry_of;
use crate::diagnostics::Affected;
use crate::publish::route::{submit_batches, submit_batches_soon};

impl Connection {
    /// Handles complete packets. Returns a step if one has to wait, and `None` when all are handled.
    pub(super) fn handle_packets(&mut self) -> Result<Option<Box<Step>>, End> {
        let mut qos2 = Qos2Steps::default();
        let step = self.handle_until_step(&mut qos2);
        self.store_qos2_steps(&qos2);
        step
    }

    /// The same for one packet that was taken from the read bytes elsewhere.
    pub(super) fn handle_single_event(&mut self, event: Event) -> Result<Option<Box<Step>>, End> {
        let mut qos2 = Qos2Steps::default();
        let step = self.handle_event(event, &mut qos2);
        self.store_qos2_steps(&qos2);
        step
    }

    fn handle_until_step(&mut self, qos2: &mut Qos2Steps) -> Result<Option<Box<Step>>, End> {
        self.now = self.state.clock.now();
        let traces = self.traces();
        while self.wants_packets() {
            if self.turn.is_over() && !self.unread.is_empty() {
                if self.turn.must_rest() {
                    break;
                }
                return Ok(Some(Box::new(Step::Yield)));
            }
            let unread_before = self.unread.len();
            let Some(packet) = self.decoder.decode(&mut self.unread)? else {
                // The decoder takes a part of a packet only to skip it.
                self.turn
                    .note_refused_bytes(unread_before - self.unread.len());
                if self.unread.len() > SMALL_PAYLOAD_BYTES_MAX {
                    self.pass_on_acknowledgements();
                    return Ok(Some(Box::new(Step::ReadLargePacket)));
                }
                break;
            };
            self.turn.note_work(1);
            if matches!(packet, Packet::PingReq) {
                self.turn.note_ping();
            }
            let event = self.handle_packet(packet, &traces)?;
            self.note_bytes_if_refused(&event, unread_before - self.unread.len());
            if let Some(step) = self.handle_event(event, qos2)? {
                if !step.is_next_turn() {
                    // The step can take long, and another connection may take the session over meanwhile.
                    self.pass_on_acknowledgements();
                }
                return Ok(Some(step));
            }
        }
        self.release_unread();
        self.pass_on_acknowledgements();
        Ok(self.turn.take_rest().map(Step::Rest).map(Box::new))
    }

    /// Counts the bytes of a message that is refused before the tenant's rates see it.
    #[inline]
    pub(super) fn note_bytes_if_refused(&mut self, event: &Event, bytes: usize) {
        if matches!(event, Event::Refused(_) | Event::RefusedRepeat(_)) {
            self.turn.note_refused_bytes(bytes);
        }
    }

    /// Gives the client the acknowledgements that are ready for it, and the inbox those of the client.
    pub(super) fn pass_on_acknowledgements(&mut self) {
        self.inbound.write_acknowledgements(&mut self.unwritten);
        self.store_acknowledged();
    }

    /// Submits the tenant's open batches to the stores, and charges the tenant for all messages.
    pub(super) fn submit_batches(&mut self) {
        if let Some(session) = &self.session {
            submit_batches(&self.state, &session.tenant);
        }
        self.pay();
    }

    /// The same when all packets are handled. See [`submit_batches_soon`].
    pub(super) fn submit_batches_soon(&mut self) {
        if let Some(session) = &self.session {
            submit_batches_soon(&self.state, &session.tenant, self.now);
        }
        self.pay();
    }

    fn pay(&mut self) {
        if let Some(session) = &mut self.session {
            session.pay(&self.state, self.now);
        }
        if let count @ 1.. = self.turn.take_acknowledged() {
            self.count_acknowledgements(count, self.now);
        }
    }

    fn count_acknowledgements(&self, count: u16, since: Duration) {
        let time = self.state.clock.now().saturating_sub(since);
        let times = &self.state.metrics.acknowledgement_times;
        times.add(time, count.into());
    }

    /// Whether the next packet may be handled. Acknowledgements that are ready are written first: they may make room
    /// for it.
    #[inline]
    pub(super) fn wants_packets(&mut self) -> bool {
        let session = self.session.as_deref();
        if session.is_some_and(Session::has_too_much_waiting) {
            return false;
        }
        self.inbound.wants_packets() || {
            self.inbound.write_acknowledgements(&mut self.unwritten);
            self.inbound.wants_packets()
        }
    }

    pub(super) fn handle_event(
        &mut self,
        event: Event,
        qos2: &mut Qos2Steps,
    ) -> Result<Option<Box<Step>>, End> {
        match event {
            Event::Publish(publish) => {
                let expires_at = expiry_of(&publish.message, self.now);
                self.handle_publish(ReceivedPublish {
                    publish,
                    expires_at,
                })
            }
            Event::Acknowledged(ack) => self.handle_ack(ack, qos2).map(|()| None),
            Event::Release(packet_id) => {
                self.release(packet_id, qos2);
                Ok(None)
            }
            Event::Subscribe(request) => Ok(Some(Box::new(Step::Subscribe(request)))),
            Event::Unsubscribe(request) => Ok(Some(Box::new(Step::Unsubscribe(request)))),
            Event::Disconnect(disconnect) => Err(End::Client(disconnect)),
            Event::Refused(reason) => {
                self.turn.note_refusal();
                self.note_refused(reason, None);
                Ok(None)
            }
            Event::RefusedRepeat(repeat) => {
                let outcome = PublishOutcome {
                    code: repeat.fault.reason,
                    detail: Some(Box::new(repeat.fault.detail())),
                };
                self.refuse_publish(&repeat.publish, outcome).map(|()| None)
            }
            Event::Reauthenticated => {
                if let Some(session) = &mut self.session {
                    session.reauthenticate();
                }
                Ok(None)
            }
            // CONNECT is handled elsewhere. A second one is a protocol error.
            Event::Connect(_) | Event::Nothing => Ok(None),
        }
    }

    /// Counts a message or will that was refused.
    pub(super) fn note_refused(&self, reason: ReasonCode, topic: Option<&TopicName>) {
        self.state.metrics.publishes_refused.add(1);
        if let Some(session) = &self.session {
            tracing::debug!(tenant = %session.tenant.id, %reason, "message refused");
            let client = Some(session.outbox.client());
            let affected = Affected { client, topic };
            session.tenant.counts.add_refused(reason, affected);
            self.report_refused_publish(session, reason);
        }
    }

    /// Counts a message that was refused at a rate.
    pub(super) fn note_rate_limited(&self, refusal: &Refusal, topic: &TopicName) {
        self.state.metrics.publishes_refused.add(1);
        self.report_limit(refusal);
        if let Some(session) = &self.session {
            let affected = Affected::new(session.outbox.client(), topic);
            session.tenant.counts.add_rate_limited(refusal, affected);
        }
    }

    /// An acknowledgement of the client makes room for another message.
    fn handle_ack(&mut self, ack: ClientAck, qos2: &mut Qos2Steps) -> Result<(), End> {
        let Some(session) = &self.session else {
            return Ok(());
        };
        let outcome = session.outbox.handle_ack(ack, self.now)?;
        self.note_ack(outcome, qos2);
        Ok(())
    }

    /// Handles what was completed while the connection waited for something else. It must be called before the next
    /// publish: if an earlier one failed and has to be sent again, the next one must not overtake it.
    pub(super) fn complete_ready(&mut self) -> Result<(), End> {
        let session = self.session.as_mut();
        match session.and_then(|session| session.completions.take_ready()) {
            None => Ok(()),
            Some(completion) => self.complete(completion),
        }
    }

    /// Handles a completion, and all others that are ready.
    pub(super) fn complete(&mut self, completion: Completion) -> Result<(), End> {
        let mut next = Some(completion);
        while let Some(completion) = next {
            self.complete_one(completion)?;
            next = self
                .session
                .as_mut()
                .and_then(|session| session.completions.take_ready());
        }
        self.pass_on_acknowledgements();
        Ok(())
    }

    pub(super) fn complete_one(&mut self, completion: Completion) -> Result<(), End> {
        match completion {
            Completion::Stored(publish, stored) => self.complete_stored(publish, stored),
            Completion::Publish(publish, Err(PublishError::NotStored(error)))
                if self.await_room(publish, &error) =>
            {
                Ok(())
            }
            Completion::Publish(publish, outcome) => self.complete_pending(publish, outcome),
            Completion::Released {
                packet_ids,
                outcome,
            } => {
                outcome.map_err(|error| End::unknown_outcome(&error))?;
                for packet_id in packet_ids {
                    self.inbound
                        .complete_release(packet_id, &mut self.unwritten);
                }
                Ok(())
            }
            Completion::Received { sequences, outcome } => {
                outcome.map_err(|error| End::unknown_outcome(&error))?;
                if let Some(session) = &self.session {
                    sequences.iter().for_each(|one| session.write_pubrel(*one));
                }
                Ok(())
            }
            Completion::StoredQos0 { needs_flush } => {
                if let Some(session) = &mut self.session {
                    session.pending_qos0 -= 1;
                    session.needs_flush |= needs_flush;
                }
                Ok(())
            }
            Completion::TookShared { may_have_more } => {
                if let Some(session) = &mut self.session {
                    session.shared_memberships.note_taken(may_have_more);
                }
                Ok(())
            }
            Completion::Fetched(fetch) => {
                if let Some(session) = &mut self.session {
                    session.note_fetched(&self.state, &fetch);
                }
                Ok(())
            }
            Completion::Loaded(payload) => {
                if let Some(session) = &mut self.session {
                    session.note_loaded(&self.state, payload);
                }
                Ok(())
            }
            Completion::SkipPauseOver => {
                if let Some(session) = &mut self.session {
                    session.inbox.is_fetch_suspended = false;
                }
                Ok(())
            }
            Completion::DenialsFinal(below) => {
                if let Some(session) = &mut self.session {
                    session.note_denials_final(below);
                }
                Ok(())
            }
            Completion::Retained(page) => {
                self.note_retained_page(page);
                Ok(())
            }
            Completion::RetainedQueued(failed) => {
                if let Some(session) = &mut self.session {
                    session.note_retained_queued(failed);
                }
                Ok(())
            }
            Completion::Acknowledged { outcome } => {
                if let Some(session) = &mut self.session {
                    session.inbox.note_acknowledged(outcome.is_ok());
                }
                Ok(())
            }
        }
    }

    /// A publish does not wait for stores or receivers any more.
    pub(super) fn complete_pending(
        &mut self,
        publish: PendingPublish,
        outcome: Result<PublishOutcome, PublishError>,
    ) -> Result<(), End> {
        if let Some(session) = &mut self.session {
            session.waiting_bytes -= publish.waiting_bytes;
            session.needs_flush |= outcome.is_err();
        }
        self.count_acknowledgements(1, publish.since);
        match outcome {
            Ok(outcome) => self.complete_publish(publish.ticket, outcome),
            Err(error) => {
                self.inbound.abandon_publish(publish.ticket);
                Err(End::unknown_outcome(&error))
            }
        }
    }

    /// The publish can be acknowledged once all earlier ones are.
    pub(super) fn complete_publish(
        &mut self,
        ticket: Ticket,
        outcome: PublishOutcome,
    ) -> Result<(), End> {
        self.inbound
            .complete_publish(ticket, outcome.code, outcome.detail)?;
        Ok(())
    }
}
