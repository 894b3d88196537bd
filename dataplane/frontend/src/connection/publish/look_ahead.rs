//! Takes the publishes right behind the present one from the bytes that were read, so that they can share its commands.

use tessera_mqtt::Packet;
use tessera_session::{Event, InboundPublish};

use super::{Admission, ReceivedPublish};
use crate::clock::expiry_of;
use crate::connection::session::rate::Pause;
use crate::connection::{End, Serving, Session, Step};
use crate::store_bounds::cost_of;

/// What was taken.
pub(super) struct LookAhead {
    /// The tenant's rates and the client's policy have accepted these.
    pub(crate) publishes: Vec<ReceivedPublish>,
    /// For [`Serving::handle_next`], when all of them are handed to their receivers.
    pub(crate) next: NextPacket,
}

/// The first packet that did not join the others, as far as it was handled.
pub(super) enum NextPacket {
    None,
    Decoded(Packet),
    Checked(Event),
    Paused(ReceivedPublish, Pause),
    Invalid(End),
}

impl LookAhead {
    pub(super) const fn nothing() -> Self {
        Self {
            publishes: Vec::new(),
            next: NextPacket::None,
        }
    }
}

impl Serving {
    /// Takes publishes until `can_join` refuses one, or another packet comes.
    pub(super) fn look_ahead(
        &mut self,
        can_join: impl FnMut(&mut Session, &InboundPublish) -> bool,
    ) -> LookAhead {
        let mut publishes = Vec::new();
        let next = self.take_publishes(&mut publishes, can_join);
        let next = next.unwrap_or_else(NextPacket::Invalid);
        LookAhead { publishes, next }
    }

    /// Goes on with the packet at which a look ahead has stopped. Returns a step if that has to wait for something.
    pub(super) fn handle_next(&mut self, next: NextPacket) -> Result<Option<Box<Step>>, End> {
        // This charges the tenant for the receivers so far, so that the next publish meets its debt.
        self.submit_batches();
        self.complete_ready()?;
        let event = match next {
            NextPacket::None => return Ok(None),
            NextPacket::Decoded(packet) => {
                self.handle_packet(packet, &self.session.outbox.traces())?
            }
            NextPacket::Checked(event) => event,
            NextPacket::Paused(publish, pause) => {
                return Ok(Some(Box::new(Step::Pause { publish, pause })));
            }
            NextPacket::Invalid(end) => return Err(end),
        };
        self.handle_single_event(event)
    }

    fn take_publishes(
        &mut self,
        publishes: &mut Vec<ReceivedPublish>,
        mut can_join: impl FnMut(&mut Session, &InboundPublish) -> bool,
    ) -> Result<NextPacket, End> {
        let traces = self.session.outbox.traces();
        while self.wants_packets()
            && let Some(packet) = self.link.decode()?
        {
            self.turn.note_work(1);
            if !matches!(packet, Packet::Publish(_)) {
                return Ok(NextPacket::Decoded(packet));
            }
            let event = self.handle_packet(packet, &traces)?;
            let Event::Publish(publish) = event else {
                return Ok(NextPacket::Checked(event));
            };
            if !self.has_room(&publish) || !can_join(&mut self.session, &publish) {
                return Ok(NextPacket::Checked(Event::Publish(publish)));
            }
            // Its copies are spent later, and the next message must not find this room again.
            self.session
                .tenant
                .room
                .queues
                .spend(cost_of(&publish.message));
            let received = ReceivedPublish {
                expires_at: expiry_of(&publish.message, self.now),
                publish,
            };
            match self.admit_publish(&received.publish)? {
                Admission::Accepted => publishes.push(received),
                Admission::Refused => break,
                Admission::Paused(pause) => return Ok(NextPacket::Paused(received, pause)),
            }
        }
        Ok(NextPacket::None)
    }
}
