//! Handling the packets that one read brought, without waiting.

use std::sync::Arc;

use bytes::Buf as _;
use tessera_mqtt::{Packet, SMALL_PAYLOAD_BYTES_MAX, packet_len};
use tessera_session::{ClientAck, Event, Violation};

use crate::clock::expiry_of;
use crate::connection::publish::ReceivedPublish;
use crate::connection::publish::qos2::Qos2Steps;
use crate::connection::session::completions::PublishOutcome;
use crate::connection::traces::handle_traced;
use crate::connection::{End, Serving, Step};
use crate::diagnostics::Trace;
use crate::publish::route::{submit_batches, submit_batches_soon};

/// PUBACKs that are handled while publishers wait for the lock of the outbox.
const PUBACKS_AT_ONCE: usize = 32;

impl Serving {
    /// Handles complete packets, then gives their messages to the stores. Returns a step if a packet has to wait.
    pub(super) fn handle_and_submit(&mut self) -> Result<Option<Box<Step>>, End> {
        let mut qos2 = Qos2Steps::default();
        let step = self.handle_until_step(&mut qos2);
        qos2.store(&self.state, &mut self.session);
        let (state, tenant) = (&self.state, &self.session.tenant);
        match step {
            Ok(None) => submit_batches_soon(state, tenant, self.now),
            Ok(Some(_)) | Err(_) => submit_batches(state, tenant),
        }
        self.pay();
        let goes_on = matches!(&step, Ok(Some(step)) if step.is_next_turn());
        if !goes_on && self.turn.take_burst() {
            self.session.tenant.deferred_wakeups.end_burst();
        }
        step
    }

    /// Handles one packet that was taken from the read bytes elsewhere.
    pub(crate) fn handle_single_event(&mut self, event: Event) -> Result<Option<Box<Step>>, End> {
        let mut qos2 = Qos2Steps::default();
        let step = self.handle_event(event, &mut qos2);
        qos2.store(&self.state, &mut self.session);
        step
    }

    fn handle_until_step(&mut self, qos2: &mut Qos2Steps) -> Result<Option<Box<Step>>, End> {
        self.now = self.state.clock.now();
        let traces = self.session.outbox.traces();
        while self.wants_packets() {
            if self.turn.is_over() && !self.link.unread.is_empty() {
                if self.turn.must_rest() {
                    break;
                }
                return Ok(Some(Box::new(Step::Yield)));
            }
            let unread_before = self.link.unread.len();
            let Some(packet) = self.link.decode()? else {
                if packet_len(&self.link.unread).is_some_and(|len| len > SMALL_PAYLOAD_BYTES_MAX) {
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
            self.turn
                .note_bytes_if_refused(&event, unread_before - self.link.unread.len());
            let is_ack = matches!(event, Event::Acknowledged(_));
            if let Some(step) = self.handle_event(event, qos2)? {
                if !step.is_next_turn() {
                    // The step can take long, and another connection may take the session over meanwhile.
                    self.pass_on_acknowledgements();
                }
                return Ok(Some(step));
            }
            if is_ack && traces.is_empty() {
                self.handle_following_pubacks();
            }
        }
        self.link.release_unread();
        self.pass_on_acknowledgements();
        Ok(self.turn.take_rest().map(Step::Rest).map(Box::new))
    }

    /// Handles the PUBACKs after an acknowledgement together, without the decoder and under one lock.
    fn handle_following_pubacks(&mut self) {
        let (unread, count_max) = (
            &mut self.link.unread,
            PUBACKS_AT_ONCE.min(self.turn.work_left()),
        );
        let mut acks = ClientAck::plain_pubacks(unread).take(count_max).peekable();
        if acks.peek().is_none() {
            return;
        }
        let handled = self.session.outbox.handle_pubacks(acks, self.now);
        unread.advance(handled * ClientAck::PLAIN_PUBACK_BYTES);
        self.turn.note_work(handled);
    }

    /// Whether the next packet may be handled.
    #[inline]
    pub(crate) fn wants_packets(&mut self) -> bool {
        !self.session.has_too_much_waiting() && self.link.wants_packets()
    }

    /// Has the session layer handle a packet, and records it for these traces.
    #[inline]
    pub(crate) fn handle_packet(
        &mut self,
        packet: Packet,
        traces: &[Arc<Trace>],
    ) -> Result<Event, Violation> {
        match traces {
            [] => self.link.handle_packet(packet),
            [_, ..] => {
                let client = self.session.outbox.client().as_bytes();
                handle_traced(&mut self.link, packet, client, traces)
            }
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
            Event::Acknowledged(ack) => {
                let outcome = self.session.outbox.handle_ack(ack, self.now)?;
                qos2.note_ack(&self.session, outcome);
                Ok(None)
            }
            Event::Release(packet_id) => {
                qos2.note_release(&self.session, &mut self.link, packet_id);
                Ok(None)
            }
            Event::Subscribe(request) => Ok(Some(Box::new(Step::Subscribe(request)))),
            Event::Unsubscribe(request) => Ok(Some(Box::new(Step::Unsubscribe(request)))),
            Event::Disconnect(disconnect) => Err(End::Client(disconnect)),
            Event::Refused(reason) => {
                self.turn.note_refusal();
                self.reporter().note_refused(reason, None);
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
                self.session.reauthenticate();
                Ok(None)
            }
            // CONNECT is handled elsewhere. A second one is a protocol error.
            Event::Connect(_) | Event::Nothing => Ok(None),
        }
    }

    /// Gives the client the acknowledgements that are ready for it, and the inbox those of the client.
    pub(crate) fn pass_on_acknowledgements(&mut self) {
        self.link.write_acknowledgements();
        self.session.store_acknowledged(&self.state);
    }

    /// Submits the tenant's open batches to the stores, and charges the tenant for all messages.
    pub(crate) fn submit_batches(&mut self) {
        submit_batches(&self.state, &self.session.tenant);
        self.pay();
    }

    fn pay(&mut self) {
        self.session.pay(&self.state, self.now);
        if let count @ 1.. = self.turn.take_acknowledged() {
            self.reporter().count_acknowledgements(count, self.now);
        }
    }
}
