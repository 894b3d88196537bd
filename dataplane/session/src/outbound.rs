//! Sends messages to one client. Protected by the lock of the client's outbox, and called by the
//! tasks of publishers.
//!
//! There are three cases:
//! - A QoS 0 message is written, or dropped if the buffer is full.
//! - A QoS 1 or 2 message is written with the next packet identifier if the client's window allows
//!   it.
//! - Otherwise a QoS 1 or 2 message waits in a bounded queue, and an acknowledgement writes it. If
//!   the queue is full ([`Delivery::WouldOverflow`]), the caller can let the message wait behind
//!   the queue ([`Outbound::hold`]) and its publisher with it. This is the back-pressure on
//!   publishers. If the client accepts nothing any more, the caller drops the oldest message or
//!   those behind the queue.
//!
//! A large payload is not copied into the buffer: the caller sends it from [`Outbound::large_packet`].
//!
//! A transient session numbers its deliveries itself, and its messages are stored nowhere else. The
//! exception are messages of shared subscriptions, which an inbox keeps until
//! [`Outbound::kept_below`] is above them. The deliveries of a persistent session are numbered by
//! its inbox, which keeps the messages until [`Outbound::acknowledged_below`] is above them.

mod acknowledge;
mod alias;
mod config;
mod delivery;
mod kept;
mod large;
mod loan;
mod queue;
mod window;
mod write;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tessera_mqtt::{Message, ProtocolVersion, Qos, ReasonCode, TopicAlias};

use alias::{AliasLimit, Aliases};
use kept::Kept;
use loan::Loans;
use queue::{Queue, Queued};
use window::{Admission, Window};

pub use acknowledge::AckOutcome;
pub use config::{Numbering, OutboundBounds, OutboundConfig};
pub use delivery::{Delivery, Grant, LeftQueue};
pub use loan::{Loan, LoanTerms};
pub use queue::{QUEUED_MESSAGE_BYTES, QueuePosition};
pub use window::{SPAN_MAX, Sequence};

/// Sends messages to one client.
#[derive(Debug)]
pub struct Outbound {
    version: ProtocolVersion,
    numbering: Numbering,
    packet_bytes_max: u32,
    window: Window,
    aliases: Aliases,
    alias_limit: AliasLimit,
    queue: Queue,
    loans: Loans,
    kept: Kept,
    sending: Sending,
}

/// Which messages are sent. Two flags would cost each connection eight bytes more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sending {
    Unexpired,
    All,
    Closed,
}

impl Outbound {
    /// For a connection whose CONNACK has been written.
    pub fn new(config: OutboundConfig) -> Self {
        let bounds = config.bounds;
        Self {
            version: config.version,
            numbering: config.numbering,
            packet_bytes_max: config.packet_bytes_max,
            window: Window::new(config.receive_maximum.max(1)),
            aliases: Aliases::default(),
            alias_limit: AliasLimit::new(config.topic_alias_maximum),
            queue: Queue::new(bounds),
            loans: Loans::default(),
            kept: Kept::default(),
            sending: Sending::Unexpired,
        }
    }

    /// Resumes a persistent session. Call it before the first delivery. `sent` begins with the first
    /// unacknowledged sequence number, the cursor. An earlier connection may have sent these deliveries, so
    /// the client may acknowledge them before they are sent again. `released` are the later ones whose PUBREC was committed:
    /// this writes a PUBREL for each of them (MQTT-4.4.0-1). The caller must deliver the other
    /// unacknowledged messages again, in order. A released number outside of the [`SPAN_MAX`]
    /// numbers after the cursor is impossible, and is ignored.
    pub fn resume(&mut self, sent: Range<Sequence>, released: &[Sequence], out: &mut BytesMut) {
        let span = sent.start..Sequence(sent.start.0.saturating_add(SPAN_MAX));
        let mut owed: Vec<Sequence> = released.to_vec();
        owed.retain(|sequence| span.contains(sequence));
        owed.sort_unstable();
        owed.dedup();
        self.window.resume(sent, &owed);
        for sequence in owed {
            self.write_pubrel(sequence.packet_id(), ReasonCode::Success, out);
        }
    }

    /// Sends a message. `now` is the time since any fixed moment that the caller chooses.
    ///
    /// With [`Numbering::Inbox`], sequence numbers must increase. A delivery skips all lower
    /// numbers that were not delivered yet: the inbox has dropped them. So after
    /// [`Delivery::WouldOverflow`] do not deliver a higher number before that one.
    #[inline]
    pub fn deliver(
        &mut self,
        message: &Message,
        grant: &Grant<'_>,
        now: Duration,
        out: &mut BytesMut,
    ) -> Delivery {
        self.deliver_within(self.bounds().window_kib_max, (message, grant), now, out)
    }

    /// `kib_max`: see [`Window::admit`].
    fn deliver_within(
        &mut self,
        kib_max: u16,
        (message, grant): (&Message, &Grant<'_>),
        now: Duration,
        out: &mut BytesMut,
    ) -> Delivery {
        if self.is_closed() {
            return Delivery::Closed;
        }
        match grant.qos {
            Qos::AtMostOnce if self.is_full(out) => self.deliver_behind_large(message, grant, now),
            Qos::AtMostOnce => self.write_publish(message, grant, None, now, out),
            Qos::AtLeastOnce | Qos::ExactlyOnce => {
                self.deliver_numbered(kib_max, (message, grant), now, out)
            }
        }
    }

    /// As [`deliver`](Self::deliver), for a message of a shared subscription to a session that ends
    /// with its connection. If the client does not acknowledge the message,
    /// [`take_loans`](Self::take_loans) returns it.
    pub fn lend(
        &mut self,
        message: &Message,
        grant: &Grant<'_>,
        terms: &Arc<LoanTerms>,
        now: Duration,
        out: &mut BytesMut,
    ) -> Delivery {
        let sequence = self.window.next();
        let kib_max = self.window_for_loan(grant.qos);
        let delivery = self.deliver_within(kib_max, (message, grant), now, out);
        match delivery {
            Delivery::Written => self.note_lent(sequence, grant, terms, message, now),
            Delivery::Queued => self.queue.lend_last(terms),
            Delivery::DroppedTooLarge
            | Delivery::DroppedFull
            | Delivery::Expired
            | Delivery::WouldOverflow
            | Delivery::Known
            | Delivery::Closed => {}
        }
        delivery
    }

    /// Returns the messages of shared subscriptions that the client did not acknowledge. Call it
    /// when the connection and its session have ended. Messages that were sent come first, then
    /// those that waited. QoS 2 messages are returned only if they were not sent.
    pub fn take_loans(&mut self) -> Vec<Loan> {
        let mut loans = self.loans.take_open();
        loans.extend(self.queue.loans());
        self.queue.clear();
        loans
    }

    /// Like [`deliver`](Self::deliver), for a message that an inbox keeps under `inbox_sequence`,
    /// although this machine numbers the deliveries. These numbers must increase. The message does
    /// not wait here: if there is no room, deliver it again later, before any message with a higher
    /// number.
    pub fn deliver_kept(
        &mut self,
        inbox_sequence: u64,
        message: &Message,
        grant: &Grant<'_>,
        now: Duration,
        out: &mut BytesMut,
    ) -> Delivery {
        if self.window_room() == 0 || !self.queue.is_empty() || self.is_full(out) {
            return Delivery::WouldOverflow;
        }
        let sequence = self.window.next();
        let delivery = self.deliver(message, grant, now, out);
        if delivery == Delivery::Written {
            self.kept.written(sequence, inbox_sequence, &self.window);
        }
        delivery
    }

    /// The inbox's number of the first kept message that is not acknowledged; `next` if all of them
    /// are.
    pub fn kept_below(&self, next: u64) -> u64 {
        self.kept.first_open(&self.window).unwrap_or(next)
    }

    /// Marks a message of the inbox that will never be delivered, because it has expired, was
    /// dropped or is no longer allowed. It counts as acknowledged. The order of these calls does
    /// not matter. Returns `false` if nothing was done, because the connection has ended or the
    /// number is too far ahead ([`SPAN_MAX`]). A later delivery will then skip it.
    pub fn skip(&mut self, sequence: Sequence) -> bool {
        !self.is_closed() && self.window.skip(sequence)
    }

    /// Writes waiting messages, as far as window and buffer allow. Call it when the buffer was
    /// flushed. Returns how many messages were written.
    pub fn flush(&mut self, now: Duration, out: &mut BytesMut) -> usize {
        let mut written = 0;
        while !self.is_closed() && !self.is_full(out) && !self.has_lent_enough() {
            let Some(front) = self.queue.front() else {
                break;
            };
            let sequence = self.sequence(front.sequence);
            let kib_max = match front.loan {
                Some(_) => self.window_for_loan(front.qos),
                None => self.bounds().window_kib_max,
            };
            let admission = self.window.admit(sequence, kib_max);
            if admission == Admission::Closed {
                break;
            }
            let Some(queued) = self.queue.pop() else {
                break;
            };
            // Otherwise it was skipped in the meantime.
            if admission == Admission::Open {
                written += usize::from(self.write_queued(&queued, sequence, now, out));
            }
        }
        written
    }

    /// How many small QoS 1 and 2 messages could be written now without waiting.
    pub fn window_room(&self) -> usize {
        match self.queue.large() {
            None if !self.has_lent_enough() => self
                .window
                .room(self.bounds().window_kib_max)
                .saturating_sub(self.queue.len()),
            None | Some(_) => 0,
        }
    }

    /// How many of those could be written before the client is [busy](OutboundBounds::busy_at).
    pub fn room_until_busy(&self) -> usize {
        let unacknowledged = usize::from(self.window.open()) + self.queue.len();
        let room = usize::from(self.bounds().busy_at).saturating_sub(unacknowledged);
        room.min(self.window_room())
    }

    /// Whether the client stays [busy](OutboundBounds::busy_at) until it acknowledges messages, whatever else happens.
    pub const fn is_busy_until_ack(&self) -> bool {
        self.window.open() >= self.bounds().busy_at
    }

    /// What is still to be sent of the next large packet: of its head, and of its payload. It follows the PUBLISH packets
    /// in the buffer.
    #[inline]
    pub fn large_packet(&self) -> Option<[&Bytes; 2]> {
        self.queue.large()?.first()
    }

    /// So many bytes of [`large_packet`](Self::large_packet) were sent. Returns `true` if that was all of it: then `out`
    /// has the QoS 0 messages that came meanwhile.
    pub fn advance_large_packet(&mut self, sent: usize, out: &mut BytesMut) -> bool {
        self.queue.large_mut().advance(sent, out)
    }

    /// The first delivery that is not acknowledged.
    pub fn acknowledged_below(&self) -> Sequence {
        self.window.acknowledged_below()
    }

    /// The topic that an alias stands for after all packets that were encoded.
    pub fn topic_of(&self, alias: TopicAlias) -> Option<&Bytes> {
        self.aliases.topic_of(alias)
    }

    /// Whether all aliases are in use, so that one of them may have been given another topic.
    pub fn replaces_aliases(&self) -> bool {
        self.aliases.are_all_used(self.alias_limit)
    }

    /// The client's protocol version.
    pub const fn version(&self) -> ProtocolVersion {
        self.version
    }

    /// The client's Maximum Packet Size.
    pub const fn packet_bytes_max(&self) -> u32 {
        self.packet_bytes_max
    }

    /// From now on expired messages are sent too. For a caller that must know of each dropped message, and so drops them itself.
    pub const fn send_expired(&mut self) {
        if !self.is_closed() {
            self.sending = Sending::All;
        }
    }

    const fn sends_expired(&self) -> bool {
        matches!(self.sending, Sending::All)
    }

    const fn is_closed(&self) -> bool {
        matches!(self.sending, Sending::Closed)
    }

    /// The limits that hold now.
    pub const fn bounds(&self) -> &'static OutboundBounds {
        self.queue.bounds()
    }

    /// Changes the limits. No message is dropped. Held
    /// messages that have room now are accepted.
    pub fn set_bounds(&mut self, bounds: &'static OutboundBounds) {
        self.queue.set_bounds(bounds);
    }

    /// How many messages wait.
    #[inline]
    pub fn queued_messages(&self) -> usize {
        self.queue.len()
    }

    /// Bytes of the waiting messages, with the additional cost of each, and of large packets that are not sent.
    #[inline]
    pub fn queued_bytes(&self) -> usize {
        self.queue.bytes()
    }

    /// Bytes of the messages that are kept until their PUBACK.
    #[inline]
    pub fn lent_bytes(&self) -> usize {
        self.loans.bytes()
    }

    fn has_lent_enough(&self) -> bool {
        self.lent_bytes() >= self.bounds().lent_bytes_max
    }

    /// What happened to waiting messages since the last call.
    pub fn take_left_queue(&mut self) -> LeftQueue {
        self.queue.take_left()
    }

    /// Call it after [`Delivery::WouldOverflow`] to let the message wait behind the full queue. Its
    /// publisher should wait until [`accepted_below`](Self::accepted_below) is above the returned
    /// position. Returns `None` if no more messages may wait there; the message was not accepted
    /// then.
    pub fn hold(
        &mut self,
        message: &Message,
        grant: &Grant<'_>,
        terms: Option<&Arc<LoanTerms>>,
    ) -> Option<QueuePosition> {
        let may_hold = !self.is_closed() && self.queue.may_hold(message);
        may_hold.then(|| self.queue.push(queued_of(message, grant, terms)))
    }

    /// Publishers of messages below this position do not have to wait any more.
    pub fn accepted_below(&self) -> QueuePosition {
        self.queue.accepted_below()
    }

    /// Whether messages are held behind a full queue.
    pub fn is_holding(&self) -> bool {
        self.queue.held() > 0
    }

    /// Drops the first waiting message, because the client accepts nothing. Returns `false` if none
    /// waits.
    pub fn drop_first(&mut self) -> bool {
        self.queue.pop().is_some()
    }

    /// Drops the messages behind the full queue, because the client accepts nothing. Returns how
    /// many were dropped.
    pub fn drop_held(&mut self) -> u64 {
        self.queue.drop_held()
    }

    /// The connection has ended, or its DISCONNECT was written. Drops what waits, and writes
    /// nothing more.
    pub fn close(&mut self) {
        self.sending = Sending::Closed;
        self.queue.clear();
    }

    /// A QoS 0 message cannot be written into the buffer. It is dropped, unless that is only because of a large packet.
    #[cold]
    fn deliver_behind_large(
        &mut self,
        message: &Message,
        grant: &Grant<'_>,
        now: Duration,
    ) -> Delivery {
        let (Some(large), bounds) = (self.queue.large(), self.bounds()) else {
            return Delivery::DroppedFull;
        };
        // Messages in the queue go first: a stream of large packets would keep them waiting for ever.
        let has_room_for_payload = !message.is_large()
            || (self.queue.is_empty()
                && large.bytes() + message.payload.len() <= bounds.held_bytes_max);
        if !has_room_for_payload || large.behind_bytes() >= bounds.buffer_bytes_max {
            return Delivery::DroppedFull;
        }
        let mut packet = BytesMut::new();
        let delivery = self.write_publish(message, grant, None, now, &mut packet);
        self.queue.large_mut().push_behind(&packet);
        delivery
    }

    fn deliver_numbered(
        &mut self,
        kib_max: u16,
        (message, grant): (&Message, &Grant<'_>),
        now: Duration,
        out: &mut BytesMut,
    ) -> Delivery {
        let sequence = self.sequence(grant.sequence);
        let admission = self.window.admit(sequence, kib_max);
        if admission == Admission::Known || self.is_queued(grant.sequence) {
            return Delivery::Known;
        }
        let waits = admission == Admission::Closed || !self.queue.is_empty() || self.is_full(out);
        if waits || self.has_lent_enough() {
            return self.enqueue(message, grant);
        }
        self.write_publish(message, grant, Some(sequence), now, out)
    }

    fn enqueue(&mut self, message: &Message, grant: &Grant<'_>) -> Delivery {
        if !self.queue.has_room(message) {
            return Delivery::WouldOverflow;
        }
        self.queue.push(queued_of(message, grant, None));
        Delivery::Queued
    }

    /// Returns whether the message was written. Otherwise it was dropped.
    fn write_queued(
        &mut self,
        queued: &Queued,
        sequence: Sequence,
        now: Duration,
        out: &mut BytesMut,
    ) -> bool {
        let grant = queued.grant();
        let delivery = self.write_publish(&queued.message, &grant, Some(sequence), now, out);
        let is_written = delivery == Delivery::Written;
        self.queue.note_left(delivery);
        if is_written && let Some(terms) = &queued.loan {
            self.note_lent(sequence, &grant, terms, &queued.message, now);
        }
        is_written
    }

    /// The window for a message of a shared subscription. A busy client gets none of QoS 2, because no other member may get
    /// such a message once it is written.
    fn window_for_loan(&self, qos: Qos) -> u16 {
        match qos == Qos::ExactlyOnce && self.is_busy_until_ack() {
            true => 0,
            false => self.bounds().window_kib_max,
        }
    }

    fn note_lent(
        &mut self,
        sequence: Sequence,
        grant: &Grant<'_>,
        terms: &Arc<LoanTerms>,
        message: &Message,
        now: Duration,
    ) {
        let loan = Loan {
            terms: Arc::clone(terms),
            message: message.clone(),
            expires_at: grant.expires_at,
        };
        self.loans.written(sequence, grant.qos, loan, now);
    }

    fn sequence(&self, given: Option<Sequence>) -> Sequence {
        given.unwrap_or_else(|| self.window.next())
    }

    /// Deliveries are in order, so every number up to the last queued one is queued.
    fn is_queued(&self, sequence: Option<Sequence>) -> bool {
        sequence.is_some() && sequence <= self.queue.last_sequence()
    }

    fn is_full(&self, out: &BytesMut) -> bool {
        out.len() >= self.queue.bounds().buffer_bytes_max || self.queue.large().is_some()
    }
}

fn queued_of(message: &Message, grant: &Grant<'_>, terms: Option<&Arc<LoanTerms>>) -> Queued {
    Queued {
        message: message.clone(),
        qos: grant.qos,
        retain: grant.retain,
        dup: grant.dup,
        sequence: grant.sequence,
        subscription_ids: grant.subscription_ids.into(),
        expires_at: grant.expires_at,
        loan: terms.cloned(),
    }
}
