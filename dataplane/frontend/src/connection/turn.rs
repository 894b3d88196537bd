//! How much a connection has done since other tasks could run (protocols/load.md, Fairness).
//!
//! Work is counted in units. A packet of any kind is one, and so is each receiver of a message. The cost of a turn has
//! the same units. It also counts what does not make a turn longer, such as the work of the stores. The throttle uses
//! this cost.

use std::time::Duration;

use tessera_session::Event;

/// How long a connection is not read after [`PINGS_MAX`] or [`REFUSALS_MAX`]. No rate counts such packets, so a client could
/// keep a core busy with them.
const REST: Duration = Duration::from_millis(10);
/// The longest rest, which follows a large refused message.
const REST_MAX: Duration = Duration::from_millis(250);
/// PINGREQ packets in one read.
const PINGS_MAX: u8 = u8::MAX;
/// Refused messages, in any number of reads.
const REFUSALS_MAX: u16 = 255;
/// This many bytes of a refused message count as one refusal more.
const BYTES_PER_REFUSAL: usize = 256;
/// Work after which other tasks may run.
pub(super) const WORK_MAX: u16 = 256;
/// A connection that did this much work in one turn is busy: it needs a permit for its next one.
const BUSY_WORK: u16 = 64;
/// What adding or removing a subscription counts.
const FILTER_WORK: usize = 8;
/// A connection that has read this many bytes is busy too. It is less than an outbox holds, so that the reader of a full
/// outbox can empty it in time.
const BUSY_BYTES: u16 = u16::MAX;
/// The cost of reading or writing once.
const SYSTEM_CALL_COST: usize = 10;
/// This many bytes that are read or written cost one unit more.
pub(super) const BYTES_PER_UNIT: usize = 512;
/// The cost of a stored copy of a message.
const STORED_COST: usize = 20;
/// The cost of a row that is searched with a query. The leader copies and sends it, and this node decodes and searches it again.
const REMOTE_ROW_COST: usize = 8;
/// The cost of a connection's begin and end.
pub(super) const CONNECT_COST: u16 = 100;
/// The same if they need commands, for a will or a stored session.
pub(super) const STORED_CONNECT_COST: u16 = 1_000;
/// What a CONNECT, SUBSCRIBE or UNSUBSCRIBE costs at least in a cluster, where each needs requests to other nodes.
pub(super) const CLUSTER_REQUEST_COST: u16 = 250;
/// What a change of shared subscriptions costs there. Each is stored with the session, whatever its kind, and in the routes.
const CLUSTER_SHARE_COST: u16 = 1_000;

/// Counts the work of a connection since it last let other tasks run.
#[derive(Debug, Default)]
pub(super) struct Turn {
    /// Bytes that were read since the connection last had a permit.
    bytes: u16,
    work: u16,
    /// Units that the tenant was not charged yet.
    cost: u16,
    /// Messages that were acknowledged at once, and are not counted in the metrics yet.
    acknowledged: u16,
    /// Since the connection last rested.
    refusals: u16,
    /// Since the connection last rested or had nothing to do.
    pings: u8,
    /// This turn goes on with the packets for which the last one was too short.
    is_continued: bool,
    /// Some receivers are woken only when all packets that were read are handled.
    is_in_burst: bool,
}

impl Turn {
    /// The connection has got a permit.
    pub(super) const fn begin(&mut self) {
        self.is_continued |= self.work > 0;
        (self.bytes, self.work) = (0, 0);
    }

    pub(super) fn note_read(&mut self, bytes: usize) {
        add(&mut self.bytes, bytes);
        add(&mut self.cost, SYSTEM_CALL_COST + bytes / BYTES_PER_UNIT);
    }

    pub(super) fn note_written(&mut self, bytes: usize) {
        if bytes > 0 {
            add(&mut self.cost, SYSTEM_CALL_COST + bytes / BYTES_PER_UNIT);
        }
    }

    pub(super) fn note_work(&mut self, units: usize) {
        add(&mut self.work, units);
        add(&mut self.cost, units);
    }

    pub(super) fn note_stored(&mut self, copies: usize) {
        add(&mut self.cost, copies.saturating_mul(STORED_COST));
    }

    /// Rows were searched for the client.
    pub(super) fn note_rows(&mut self, rows: usize) {
        add(&mut self.cost, rows);
    }

    /// The same for rows that came with a query.
    pub(super) fn note_remote_rows(&mut self, rows: usize) {
        self.note_rows(rows.saturating_mul(REMOTE_ROW_COST));
    }

    /// A SUBSCRIBE or UNSUBSCRIBE needs other nodes.
    pub(super) fn note_cluster_request(&mut self, has_shared: bool) {
        let cost = match has_shared {
            true => CLUSTER_SHARE_COST,
            false => CLUSTER_REQUEST_COST,
        };
        add(&mut self.cost, cost.into());
    }

    pub(super) fn take_cost(&mut self) -> u16 {
        std::mem::take(&mut self.cost)
    }

    pub(super) fn note_acknowledged(&mut self) {
        add(&mut self.acknowledged, 1);
    }

    pub(super) fn take_acknowledged(&mut self) -> u16 {
        std::mem::take(&mut self.acknowledged)
    }

    pub(super) const fn note_burst(&mut self) {
        self.is_in_burst = true;
    }

    /// Whether a burst has begun since the last call.
    pub(super) fn take_burst(&mut self) -> bool {
        std::mem::take(&mut self.is_in_burst)
    }

    pub(super) fn note_filters(&mut self, count: usize) {
        self.note_work(count.saturating_mul(FILTER_WORK));
    }

    pub(super) const fn note_ping(&mut self) {
        self.pings = self.pings.saturating_add(1);
    }

    pub(super) fn note_refusal(&mut self) {
        add(&mut self.refusals, 1);
    }

    /// Counts bytes of a refused message that no rate has counted.
    pub(super) fn note_refused_bytes(&mut self, bytes: usize) {
        add(&mut self.refusals, bytes / BYTES_PER_REFUSAL);
    }

    /// Counts the bytes of a message that is refused before the tenant's rates see it.
    #[inline]
    pub(super) fn note_bytes_if_refused(&mut self, event: &Event, bytes: usize) {
        if matches!(event, Event::Refused(_) | Event::RefusedRepeat(_)) {
            self.note_refused_bytes(bytes);
        }
    }

    pub(super) const fn must_rest(&self) -> bool {
        self.pings == PINGS_MAX || self.refusals >= REFUSALS_MAX
    }

    /// How long the connection has to rest now, if at all.
    pub(super) fn take_rest(&mut self) -> Option<Duration> {
        if !self.must_rest() {
            return None;
        }
        let rest = REST * u32::from(self.refusals) / u32::from(REFUSALS_MAX);
        (self.pings, self.refusals) = (0, 0);
        Some(rest.clamp(REST, REST_MAX))
    }

    /// The work until the turn [is over](Self::is_over).
    pub(super) fn work_left(&self) -> usize {
        WORK_MAX.saturating_sub(self.work).into()
    }

    /// Whether other tasks must run before the next packet.
    pub(super) const fn is_over(&self) -> bool {
        self.work >= WORK_MAX
    }

    /// The connection has nothing more to do for now. `true`: it is busy.
    pub(super) fn end(&mut self) -> bool {
        let (work, is_continued) = (self.work, self.is_continued);
        (self.work, self.pings, self.is_continued) = (0, 0, false);
        work >= BUSY_WORK || is_continued || self.bytes == BUSY_BYTES
    }
}

fn add(sum: &mut u16, more: usize) {
    *sum = sum.saturating_add(more.try_into().unwrap_or(u16::MAX));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_with_few_packets_is_never_busy() {
        let mut turn = Turn::default();
        for _ in 0..1_000 {
            turn.note_read(20);
            turn.note_work(2);
            turn.note_filters(1);
            assert!(!turn.is_over() && !turn.end());
        }
    }

    #[test]
    fn a_connection_that_needed_two_turns_is_busy_until_it_does_little() {
        let mut turn = Turn::default();
        turn.note_filters(32);
        assert!(turn.is_over());
        turn.begin();
        turn.note_work(1);
        assert!(!turn.is_over() && turn.end());
        turn.begin();
        turn.note_work(1);
        assert!(!turn.end());
    }

    #[test]
    fn only_many_pings_at_once_make_a_connection_rest() {
        let mut turn = Turn::default();
        for _ in 0..1_000 {
            turn.note_ping();
            assert_eq!(turn.take_rest(), None);
            turn.end();
        }
        (0..200).for_each(|_| turn.note_ping());
        turn.begin();
        (0..200).for_each(|_| turn.note_ping());
        assert_eq!([turn.take_rest(), turn.take_rest()], [Some(REST), None]);
    }

    #[test]
    fn a_rest_grows_with_the_refused_bytes_up_to_a_bound() {
        let rests = [1_000, 255 * 1_024, 16 << 20].map(|bytes| {
            let mut turn = Turn::default();
            turn.note_refused_bytes(bytes);
            turn.take_rest()
        });
        assert_eq!(rests, [None, Some(4 * REST), Some(REST_MAX)]);
    }

    #[test]
    fn parts_of_a_large_packet_add_up() {
        let mut turn = Turn::default();
        let busy = [(); 3].map(|()| {
            turn.note_read(32 * 1024);
            turn.end()
        });
        assert_eq!(busy, [false, true, true]);
        turn.begin();
        assert!(!turn.end());
    }
}
