//! Puts acknowledgements into the order of their PUBLISH packets, although the messages are
//! completed in any order.

use std::collections::VecDeque;

use tessera_mqtt::{PacketId, ReasonCode};

use super::event::Ticket;
use super::waiting_repeats::WaitingRepeats;
use crate::refusal::Detail;

/// Among how many of the oldest unacknowledged messages a repeated one is looked for. Clients repeat their oldest.
const REPEAT_SEARCH_MAX: usize = 64;

/// The acknowledgement that the server owes for a PUBLISH.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OwedAck {
    /// QoS 1, by PUBACK.
    PubAck,
    /// QoS 2, by PUBREC.
    PubRec,
    /// PUBREC for a QoS 2 message that was sent again.
    Repeat,
    /// A PUBREC that refuses a QoS 2 message, because its packet identifier is used by another one.
    PubRecRefused,
}

/// An acknowledgement that may be written now.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ReadyAck {
    pub(super) owed: OwedAck,
    pub(super) packet_id: PacketId,
    pub(super) reason: ReasonCode,
    pub(super) detail: Option<Box<Detail>>,
}

#[derive(Debug)]
struct Entry {
    owed: OwedAck,
    packet_id: PacketId,
    /// The PUBLISH was marked as sent again (DUP).
    dup: bool,
    outcome: Option<(ReasonCode, Option<Box<Detail>>)>,
}

/// The acknowledgements that are owed for PUBLISH packets of QoS 1 and 2, in the order of these
/// packets. It allocates nothing until there is one: many clients only receive.
#[derive(Debug, Default)]
pub(super) struct AckQueue(Option<Box<Entries>>);

/// One entry for each unacknowledged PUBLISH. Their number is bounded by the receive maximum,
/// because the caller then stops reading.
#[derive(Debug, Default)]
struct Entries {
    ring: VecDeque<Entry>,
    /// The ticket of `ring[0]`.
    first: u64,
    repeats: Option<Box<WaitingRepeats>>,
}

impl AckQueue {
    pub(super) fn enter(&mut self, owed: OwedAck, packet_id: PacketId, dup: bool) -> Ticket {
        let entries = self.0.get_or_insert_default();
        entries.enter(owed, packet_id, dup)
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
        if let Some(entries) = &mut self.0
            && let Some(at) = entries.index(ticket)
            && let Some(entry) = entries.ring.get_mut(at)
            && entry.outcome.is_none()
        {
            entry.outcome = Some((reason, detail));
        }
    }

    /// Whether the PUBLISH with this ticket was marked as sent again (DUP).
    pub(super) fn is_dup(&self, ticket: Ticket) -> bool {
        let entries = self.0.as_ref();
        let entry = entries.and_then(|entries| entries.ring.get(entries.index(ticket)?));
        entry.is_some_and(|entry| entry.dup)
    }

    pub(super) fn waiting_repeats(&mut self) -> &mut WaitingRepeats {
        self.0
            .get_or_insert_default()
            .repeats
            .get_or_insert_default()
    }

    /// Takes the next PUBLISH of QoS 1. Returns whether it has arrived before the PUBACK of an earlier copy.
    #[inline]
    pub(super) fn take_is_copy(&mut self, packet_id: PacketId, dup: bool) -> bool {
        let Some(entries) = self.0.as_deref_mut() else {
            return false;
        };
        let repeats = entries.repeats.as_mut();
        let is_acknowledged = repeats.is_some_and(|repeats| repeats.take(packet_id, dup));
        let is_same = |entry: &Entry| entry.owed == OwedAck::PubAck && entry.packet_id == packet_id;
        is_acknowledged || (dup && entries.ring.iter().take(REPEAT_SEARCH_MAX).any(is_same))
    }

    /// Neither the PUBLISH with this ticket nor any later one will be acknowledged.
    pub(super) fn cut(&mut self, ticket: Ticket) {
        if let Some(entries) = &mut self.0
            && let Some(at) = entries.index(ticket)
        {
            entries.ring.truncate(at);
        }
    }

    /// Takes the acknowledgement of the oldest PUBLISH, if that is complete.
    pub(super) fn pop_ready(&mut self) -> Option<ReadyAck> {
        self.0.as_mut()?.pop_ready()
    }

    /// The number of unacknowledged messages.
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |entries| entries.ring.len())
    }
}

impl Entries {
    fn enter(&mut self, owed: OwedAck, packet_id: PacketId, dup: bool) -> Ticket {
        let ticket = Ticket(self.first + self.ring.len() as u64);
        self.ring.push_back(Entry {
            owed,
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

    fn pop_ready(&mut self) -> Option<ReadyAck> {
        let (reason, detail) = self.ring.front_mut()?.outcome.take()?;
        let entry = self.ring.pop_front()?;
        self.first += 1;
        if let Some(repeats) = &mut self.repeats
            && entry.owed == OwedAck::PubAck
        {
            repeats.note_acknowledged(entry.packet_id);
        }
        Some(ReadyAck {
            owed: entry.owed,
            packet_id: entry.packet_id,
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
        let mut queue = AckQueue::default();
        let ticket = queue.enter(OwedAck::PubAck, packet_id(0), false);
        queue.complete(ticket, ReasonCode::Success, None);
        queue.complete(ticket, ReasonCode::QuotaExceeded, None);
        assert_eq!(queue.pop_ready().unwrap().reason, ReasonCode::Success);
        queue.complete(ticket, ReasonCode::Success, None);
        assert_eq!(queue.pop_ready(), None);
    }

    proptest! {
        #[test]
        fn acknowledgements_leave_in_publish_order_and_never_early(
            completions in Just((0_u64..40).collect::<Vec<_>>()).prop_shuffle(),
        ) {
            let mut queue = AckQueue::default();
            let tickets: Vec<Ticket> = (0..40)
                .map(|n| queue.enter(OwedAck::PubAck, packet_id(n), false))
                .collect();
            let mut completed = std::collections::BTreeSet::new();
            let mut left = 0;
            for n in completions {
                queue.complete(tickets[usize::try_from(n).unwrap()], ReasonCode::Success, None);
                completed.insert(n);
                while let Some(ready) = queue.pop_ready() {
                    prop_assert_eq!(ready.packet_id, packet_id(left));
                    prop_assert!(completed.contains(&left));
                    left += 1;
                }
                prop_assert!(!completed.contains(&left), "held back though ready");
            }
            prop_assert_eq!(left, 40);
            prop_assert_eq!(queue.len(), 0);
        }
    }
}
