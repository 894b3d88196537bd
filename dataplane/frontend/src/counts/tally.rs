//! Turns a tenant's counters, which only grow, into what was used since the last reading. It also times the connections.

use std::time::Duration;

use tessera_tenancy::Meters;

/// The state of one tenant's meters. Times are monotonic.
#[derive(Debug, Clone, Default)]
pub(super) struct Tally {
    open: u32,
    /// The most connections since the last reading.
    peak: u64,
    /// The time of all connections until `timed_until` that no reading has had.
    connected: Duration,
    timed_until: Duration,
    /// The counters at the last reading.
    read: Meters,
}

impl Tally {
    /// Begins with time that an earlier tally of the tenant has left.
    pub(super) fn with_rest(connected: Duration) -> Self {
        Self {
            connected,
            ..Self::default()
        }
    }

    /// The rest of a second, if the readings have had everything else.
    pub(super) fn rest(&self, now: Duration, counters: Meters) -> Option<Duration> {
        let is_read = self.open == 0 && self.clone().read(now, 0, counters).is_zero();
        is_read.then_some(self.connected)
    }

    /// A connection has begun. `permits` is the tenant's count for its limit, in which a connection and the one that takes it
    /// over are one.
    pub(super) fn connect(&mut self, now: Duration, permits: u64) {
        self.advance(now);
        self.open = self.open.saturating_add(1);
        self.peak = self.peak.max(permits.min(self.open.into()));
    }

    /// A connection has ended.
    pub(super) fn disconnect(&mut self, now: Duration) {
        self.advance(now);
        self.open = self.open.saturating_sub(1);
    }

    /// What was used since the last reading. The rest of a second is kept for the next one.
    pub(super) fn read(&mut self, now: Duration, permits: u64, counters: Meters) -> Meters {
        self.advance(now);
        let connection_seconds = self.connected.as_secs();
        self.connected -= Duration::from_secs(connection_seconds);
        let read = &mut self.read;
        Meters {
            messages_in: increase(&mut read.messages_in, counters.messages_in),
            messages_out: increase(&mut read.messages_out, counters.messages_out),
            messages_dropped: increase(&mut read.messages_dropped, counters.messages_dropped),
            bytes_in: increase(&mut read.bytes_in, counters.bytes_in),
            bytes_out: increase(&mut read.bytes_out, counters.bytes_out),
            connection_seconds,
            connections_peak: std::mem::replace(&mut self.peak, permits.min(self.open.into())),
            stored_bytes_peak: 0,
        }
    }

    fn advance(&mut self, now: Duration) {
        let passed = now.saturating_sub(self.timed_until);
        self.timed_until += passed;
        self.connected = self
            .connected
            .saturating_add(passed.saturating_mul(self.open));
    }
}

/// A counter that is the difference of two others can be too low for a moment. That must not count anything again.
fn increase(read: &mut u64, counter: u64) -> u64 {
    let more = counter.saturating_sub(*read);
    *read += more;
    more
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(milliseconds: u64) -> Duration {
        Duration::from_millis(milliseconds)
    }

    fn connections(tally: &mut Tally, now: Duration, permits: u64) -> (u64, u64) {
        let read = tally.read(now, permits, Meters::default());
        (read.connection_seconds, read.connections_peak)
    }

    #[test]
    fn connections_are_timed_from_their_start_to_their_end_and_no_fraction_is_lost() {
        let mut tally = Tally::default();
        tally.connect(ms(1_000), 1);
        tally.connect(ms(2_000), 2);
        tally.disconnect(ms(2_700));
        assert_eq!(connections(&mut tally, ms(10_000), 1), (9, 2));
        tally.disconnect(ms(10_300));
        assert_eq!(connections(&mut tally, ms(20_000), 0), (1, 1));
        assert!(tally.read(ms(30_000), 0, Meters::default()).is_zero());
    }

    #[test]
    fn the_next_tally_gets_the_rest_of_a_second_once_all_else_is_read() {
        let (mut tally, mut seconds) = (Tally::default(), 0);
        for _ in 0..5 {
            tally.connect(ms(0), 1);
            tally.disconnect(ms(400));
            assert_eq!(tally.rest(ms(500), Meters::default()), None);
            seconds += connections(&mut tally, ms(500), 0).0;
            tally = Tally::with_rest(tally.rest(ms(600), Meters::default()).unwrap());
        }
        assert_eq!(seconds, 2);
    }

    #[test]
    fn a_takeover_is_no_second_connection() {
        let mut tally = Tally::default();
        tally.connect(ms(0), 1);
        tally.connect(ms(4_000), 1);
        tally.disconnect(ms(4_001));
        assert_eq!(connections(&mut tally, ms(10_000), 1), (10, 1));
    }

    #[test]
    fn a_counter_that_dips_counts_nothing_again() {
        let mut tally = Tally::default();
        let read = [5, 3, 5, 9].map(|messages_in| {
            let counters = Meters {
                messages_in,
                ..Meters::default()
            };
            tally.read(ms(0), 0, counters).messages_in
        });
        assert_eq!(read, [5, 0, 0, 4]);
    }
}
