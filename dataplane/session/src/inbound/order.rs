//! Puts acknowledgements into the order of their PUBLISH packets, although the messages are
//! completed in any order.

use std::collections::VecDeque;

use tessera_mqtt::{PacketId, ReasonCode};

use super::event::Ticket;
use crate::refusal::Detail;

/// The answer to a PUBLISH.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Answers {
    /// QoS 1, by PUBACK.
    PubAck,
    /// QoS 2, by PUBREC.
    PubRec,
    /// PUBREC for a QoS 2 message that was sent again.
    Repeat,
    /// A PUBREC that refuses a QoS 2 message, because its packet identifier is used by another one.
    PubRecRefused,
}

/// The next answer in the order, when it is complete.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Ready {
    pub(super) answers: Answers,
    pub(super) packet_id: PacketId,
    pub(super) reason: ReasonCode,
    pub(super) detail: Option<Box<Detail>>,
}

#[derive(Debug)]
struct Place {
    answers: Answers,
    packet_id: PacketId,
    /// The PUBLISH was marked as sent again (DUP).
    dup: bool,
    outcome: Option<(ReasonCode, Option<Box<Detail>>)>,
}

/// The unanswered PUBLISH packets of QoS 1 and 2. Without memory until there is one: many clients
/// only receive.
#[derive(Debug, Default)]
pub(super) struct Order(Option<Box<Places>>);

/// One entry for each of them. Limited by the receive maximum, because the caller then stops
/// reading.
#[derive(Debug, Default)]
struct Places {
    ring: VecDeque<Place>,
    /// The ticket of `ring[0]`.
    first: u64,
}

impl Order {
    pub(super) fn enter(&mut self, answers: Answers, packet_id: PacketId, dup: bool) -> Ticket {
        let places = self.0.get_or_insert_default();
        places.enter(answers, packet_id, dup)
    }

    /// Completes an entry. Does nothing if the ticket is completed already or belongs to another
    /// connection.
    #[inline]
    pub(super) fn complete(
        &mut self,
        ticket: Ticket,
        reason: ReasonCode,
        detail: Option<Box<Detail>>,
    ) {
        if let Some(places) = &mut self.0
            && let Some(at) = places.index(ticket)
            && let Some(place) = places.ring.get_mut(at)
            && place.outcome.is_none()
        {
            place.outcome = Some((reason, detail));
        }
    }

    /// Whether the PUBLISH with this ticket was marked as sent again (DUP).
    pub(super) fn is_dup(&self, ticket: Ticket) -> bool {
        let places = self.0.as_ref();
        let place = places.and_then(|places| places.ring.get(places.index(ticket)?));
        place.is_some_and(|place| place.dup)
    }

    /// Neither the PUBLISH with this ticket nor any later one will be answered.
    pub(super) fn cut(&mut self, ticket: Ticket) {
        if let Some(places) = &mut self.0
            && let Some(at) = places.index(ticket)
        {
            places.ring.truncate(at);
        }
    }

    /// Takes the next answer, if the oldest PUBLISH has one.
    pub(super) fn pop_ready(&mut self) -> Option<Ready> {
        self.0.as_mut()?.pop_ready()
    }

    /// The number of unanswered messages.
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |places| places.ring.len())
    }
}

impl Places {
    fn enter(&mut self, answers: Answers, packet_id: PacketId, dup: bool) -> Ticket {
        let ticket = Ticket(self.first + self.ring.len() as u64);
        self.ring.push_back(Place {
            answers,
            packet_id,
            dup,
            outcome: None,
        });
        ticket
    }

    fn index(&self, ticket: Ticket) -> Option<usize> {
        let index = ticket.0.checked_sub(self.first)?;
        usize::try_from(index).ok()
    }

    fn pop_ready(&mut self) -> Option<Ready> {
        let (reason, detail) = self.ring.front_mut()?.outcome.take()?;
        let place = self.ring.pop_front()?;
        self.first += 1;
        Some(Ready {
            answers: place.answers,
            packet_id: place.packet_id,
            reason,
            detail,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn packet_id(number: u64) -> PacketId {
        PacketId::new(u16::try_from(number).unwrap() + 1).unwrap()
    }

    #[test]
    fn a_ticket_settles_once() {
        let mut order = Order::default();
        let ticket = order.enter(Answers::PubAck, packet_id(0), false);
        order.complete(ticket, ReasonCode::Success, None);
        order.complete(ticket, ReasonCode::QuotaExceeded, None);
        assert_eq!(order.pop_ready().unwrap().reason, ReasonCode::Success);
        order.complete(ticket, ReasonCode::Success, None);
        assert_eq!(order.pop_ready(), None);
    }

    proptest! {
        #[test]
        fn answers_leave_in_publish_order_and_never_early(
            completions in Just((0_u64..40).collect::<Vec<_>>()).prop_shuffle(),
        ) {
            let mut order = Order::default();
            let tickets: Vec<Ticket> = (0..40)
                .map(|n| order.enter(Answers::PubAck, packet_id(n), false))
                .collect();
            let mut completed = std::collections::BTreeSet::new();
            let mut left = 0;
            for n in completions {
                order.complete(tickets[usize::try_from(n).unwrap()], ReasonCode::Success, None);
                completed.insert(n);
                while let Some(ready) = order.pop_ready() {
                    prop_assert_eq!(ready.packet_id, packet_id(left));
                    prop_assert!(completed.contains(&left));
                    left += 1;
                }
                prop_assert!(!completed.contains(&left), "held back though ready");
            }
            prop_assert_eq!(left, 40);
            prop_assert_eq!(order.len(), 0);
        }
    }
}
