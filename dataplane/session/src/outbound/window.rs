//! The deliveries of QoS 1 and 2 that the client has not acknowledged.

use std::collections::VecDeque;
use std::ops::Range;

use tessera_mqtt::{PacketId, Qos};

/// The number of packet identifiers.
const IDENTIFIERS: u64 = 65_535;

/// Largest distance between the first unacknowledged delivery and the next one. Within it, all
/// packet identifiers are different.
pub const SPAN_MAX: u64 = IDENTIFIERS - 1;

/// An empty window keeps memory for so many deliveries.
const KEPT_SLOTS_MAX: usize = 256;

/// The number of a QoS 1 or 2 delivery in its session. It starts at 0 and has no gaps, as long as
/// the session exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Sequence(pub u64);

impl Sequence {
    /// 1 + (sequence mod 65,535). So every node computes the same packet identifier, without
    /// storing it.
    pub fn packet_id(self) -> PacketId {
        let number = u16::try_from(self.0 % IDENTIFIERS).map_or(0, |remainder| remainder + 1);
        PacketId::new(number).unwrap_or(FIRST_IDENTIFIER)
    }

    /// The delivery after this one.
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

const FIRST_IDENTIFIER: PacketId = match PacketId::new(1) {
    Some(first) => first,
    None => panic!("1 is not 0"),
};

/// The state of one delivery.
///
/// ```text
///            write QoS 1               PUBACK
///   Unsent ───────────────▶ PubAckDue ─────────────────────────────────────────────▶ Done
///      │     write QoS 2               PUBREC < 0x80            release      PUBCOMP   ▲
///      ├──────────────────▶ PubRecDue ────────────▶ Received ────────▶ PubCompDue ─────┤
///      │                        └──── PUBREC ≥ 0x80 ───────────────────────────────────┤
///      └── skipped: expired, dropped, too large ───────────────────────────────────────┘
/// ```
///
/// A resumed session may have released or skipped deliveries after unsent ones. Those start as
/// `PubCompDue` or `Done`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DeliveryState {
    Unsent,
    PubAckDue,
    PubRecDue,
    Received,
    PubCompDue,
    Done,
}

impl DeliveryState {
    /// Whether the delivery counts against the client's receive maximum.
    const fn is_open(self) -> bool {
        match self {
            Self::PubAckDue | Self::PubRecDue | Self::Received | Self::PubCompDue => true,
            Self::Unsent | Self::Done => false,
        }
    }

    /// The state after a delivery with this QoS was written.
    const fn written(qos: Qos) -> Self {
        match qos {
            Qos::AtMostOnce => Self::Done,
            Qos::AtLeastOnce => Self::PubAckDue,
            Qos::ExactlyOnce => Self::PubRecDue,
        }
    }
}

/// One delivery in the window.
#[derive(Debug, Clone, Copy)]
struct Slot {
    state: DeliveryState,
    /// What it adds to [`Window::open_kib`].
    kib: u16,
}

impl Slot {
    const fn empty(state: DeliveryState) -> Self {
        Self { state, kib: 0 }
    }
}

/// Whether a delivery may be written now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Admission {
    /// It may be written.
    Open,
    /// It has to wait for an acknowledgement.
    Closed,
    /// It was already written, released or skipped.
    Known,
}

/// All deliveries from the first unacknowledged one on.
///
/// Invariants: `slots[0]` is neither done nor missing, unless it is unsent. `next` is the first
/// delivery that was not written on this connection. `open` is the number of open deliveries.
#[derive(Debug)]
pub(super) struct Window {
    base: u64,
    next: u64,
    slots: VecDeque<Slot>,
    /// An earlier connection may have sent this many deliveries from `base` on.
    sent_earlier: u16,
    open: u16,
    /// The size of the open deliveries that this connection has written.
    open_kib: u16,
    receive_maximum: u16,
}

impl Window {
    pub(super) fn new(receive_maximum: u16) -> Self {
        Self {
            base: 0,
            next: 0,
            slots: VecDeque::new(),
            sent_earlier: 0,
            open: 0,
            open_kib: 0,
            receive_maximum,
        }
    }

    /// Continues an earlier session, which may have sent the deliveries of `sent`. `released` are those whose PUBREC was
    /// committed.
    pub(super) fn resume(&mut self, sent: Range<Sequence>, released: &[Sequence]) {
        self.base = sent.start.0;
        self.next = sent.start.0;
        self.sent_earlier = self.distance_to(sent.end.0);
        self.slots.clear();
        (self.open, self.open_kib) = (0, 0);
        for sequence in released {
            self.extend_to(*sequence);
            self.set(*sequence, DeliveryState::PubCompDue);
        }
    }

    /// The first delivery that is not acknowledged.
    pub(super) const fn acknowledged_below(&self) -> Sequence {
        Sequence(self.base)
    }

    /// The number of the next delivery, if the connection numbers them itself.
    pub(super) const fn next(&self) -> Sequence {
        Sequence(self.next)
    }

    /// How many deliveries are not acknowledged.
    pub(super) const fn open(&self) -> u16 {
        self.open
    }

    /// How many more deliveries may be written, if they are small.
    pub(super) fn room(&self, kib_max: u16) -> usize {
        let span = SPAN_MAX.saturating_sub(self.next - self.base);
        let span = usize::try_from(span).unwrap_or(usize::MAX);
        let by_count = self.receive_maximum.saturating_sub(self.open);
        let by_size = kib_max.saturating_sub(self.open_kib);
        span.min(by_count.min(by_size).into())
    }

    /// The last delivery may exceed `kib_max`, so that a message of any size can be written.
    pub(super) fn admit(&self, sequence: Sequence, kib_max: u16) -> Admission {
        // If a delivery from `next` on is not unsent, it was skipped, or released on an earlier
        // connection.
        let ahead = self.state(sequence);
        if sequence.0 < self.next || ahead.is_some_and(|state| state != DeliveryState::Unsent) {
            return Admission::Known;
        }
        // If nothing is open, the window moves to this delivery, however far it is.
        let spans = self.open > 0 && !self.is_within_span(sequence);
        if self.open >= self.receive_maximum || self.open_kib >= kib_max || spans {
            return Admission::Closed;
        }
        Admission::Open
    }

    /// The delivery was written, with so many bytes. Lower numbers that were not written count as done.
    pub(super) fn written(&mut self, sequence: Sequence, qos: Qos, bytes: usize) {
        debug_assert!(sequence.0 >= self.next, "deliveries are written in order");
        let state = DeliveryState::written(qos);
        let kib = u16::try_from(bytes.div_ceil(1024)).unwrap_or(u16::MAX);
        let kib = kib.min(u16::MAX - self.open_kib);
        let is_next = sequence.0 == self.next && self.next == self.base + self.slots.len() as u64;
        if is_next && state.is_open() {
            // The usual case, with the same result as below.
            self.slots.push_back(Slot { state, kib });
            (self.open, self.next) = (self.open + 1, self.next + 1);
            self.open_kib += kib;
            return self.check_invariants();
        }
        self.pass_to(sequence);
        self.extend_to(sequence);
        self.set(sequence, state);
        if let Some(slot) = self.slot_mut(sequence).filter(|_| state.is_open()) {
            slot.kib = kib;
            self.open_kib += kib;
        }
        self.next = sequence.0 + 1;
        self.advance();
    }

    /// Neither the delivery nor lower unsent ones will be written.
    pub(super) fn pass_over(&mut self, sequence: Sequence) {
        self.written(sequence, Qos::AtMostOnce, 0);
    }

    /// This delivery will not be written. Returns `false` if its number is too far ahead.
    pub(super) fn skip(&mut self, sequence: Sequence) -> bool {
        if sequence.0 < self.next
            || self
                .state(sequence)
                .is_some_and(|state| state != DeliveryState::Unsent)
        {
            return true;
        }
        if !self.is_within_span(sequence) {
            return false;
        }
        self.extend_to(sequence);
        self.set_done(sequence);
        true
    }

    pub(super) fn state(&self, sequence: Sequence) -> Option<DeliveryState> {
        let index = usize::try_from(sequence.0.checked_sub(self.base)?).ok()?;
        self.slots.get(index).map(|slot| slot.state)
    }

    /// The delivery that has this packet identifier now, if there is one.
    pub(super) fn find(&self, packet_id: PacketId) -> Option<(Sequence, DeliveryState)> {
        let sequence = self.sequence_of(packet_id);
        self.state(sequence).map(|state| (sequence, state))
    }

    /// Whether an earlier connection may have sent the delivery with this packet identifier, and this one has not yet.
    pub(super) fn awaits_resend(&self, packet_id: PacketId) -> bool {
        let sequence = self.sequence_of(packet_id);
        let is_unsent = self
            .state(sequence)
            .is_none_or(|state| state == DeliveryState::Unsent);
        is_unsent && self.distance_to(sequence.0) < self.sent_earlier
    }

    fn sequence_of(&self, packet_id: PacketId) -> Sequence {
        let wanted = u64::from(packet_id.get()) - 1;
        Sequence(self.base + (wanted + IDENTIFIERS - self.base % IDENTIFIERS) % IDENTIFIERS)
    }

    pub(super) fn set_received(&mut self, sequence: Sequence) {
        self.set(sequence, DeliveryState::Received);
    }

    pub(super) fn set_released(&mut self, sequence: Sequence) {
        self.set(sequence, DeliveryState::PubCompDue);
    }

    pub(super) fn set_done(&mut self, sequence: Sequence) {
        self.set(sequence, DeliveryState::Done);
        self.advance();
    }

    /// Everything unsent before `sequence` was dropped by the session's inbox.
    fn pass_to(&mut self, sequence: Sequence) {
        let passed = usize::try_from(self.next.saturating_sub(self.base)).unwrap_or(usize::MAX);
        let until = usize::try_from(sequence.0.saturating_sub(self.base)).unwrap_or(usize::MAX);
        for Slot { state, .. } in self.slots.iter_mut().take(until).skip(passed) {
            if *state == DeliveryState::Unsent {
                *state = DeliveryState::Done;
            }
        }
        self.advance();
        if self.slots.is_empty() {
            self.move_base_to(self.base.max(sequence.0));
        } else {
            while self.base + self.slots.len() as u64 <= sequence.0.saturating_sub(1) {
                self.slots.push_back(Slot::empty(DeliveryState::Done));
            }
        }
    }

    const fn is_within_span(&self, sequence: Sequence) -> bool {
        sequence.0.saturating_sub(self.base) < SPAN_MAX
    }

    fn extend_to(&mut self, sequence: Sequence) {
        while self.base + self.slots.len() as u64 <= sequence.0 {
            self.slots.push_back(Slot::empty(DeliveryState::Unsent));
        }
    }

    fn slot_mut(&mut self, sequence: Sequence) -> Option<&mut Slot> {
        let index = usize::try_from(sequence.0.checked_sub(self.base)?).ok()?;
        self.slots.get_mut(index)
    }

    fn set(&mut self, sequence: Sequence, to: DeliveryState) {
        let Some(slot) = self.slot_mut(sequence) else {
            return;
        };
        let from = std::mem::replace(&mut slot.state, to);
        if !to.is_open() {
            let freed = std::mem::take(&mut slot.kib);
            self.open_kib -= freed;
        }
        self.open -= u16::from(from.is_open());
        self.open += u16::from(to.is_open());
    }

    /// At most the number of packet identifiers.
    fn distance_to(&self, sequence: u64) -> u16 {
        u16::try_from(sequence.saturating_sub(self.base)).unwrap_or(u16::MAX)
    }

    fn move_base_to(&mut self, sequence: u64) {
        self.sent_earlier = self.sent_earlier.saturating_sub(self.distance_to(sequence));
        self.base = sequence;
    }

    fn advance(&mut self) {
        while self
            .slots
            .front()
            .is_some_and(|slot| slot.state == DeliveryState::Done)
        {
            self.slots.pop_front();
            self.move_base_to(self.base + 1);
        }
        self.next = self.next.max(self.base);
        if self.slots.capacity() > KEPT_SLOTS_MAX && self.slots.is_empty() {
            self.slots = VecDeque::new();
        }
        self.check_invariants();
    }

    #[inline]
    fn check_invariants(&self) {
        let len = self.slots.len() as u64;
        debug_assert!(len <= SPAN_MAX, "packet identifiers are not used twice");
        debug_assert!((self.base..=self.base + len).contains(&self.next));
        debug_assert!(u64::from(self.open) <= len);
        debug_assert!(self.open > 0 || self.open_kib == 0);
    }
}

#[cfg(test)]
mod tests;
