//! How many bytes of batches may be in flight.
//!
//! A new command waits for all batches in flight, whoever sent them. So the window is as small as keeps disk and network
//! busy: it halves when a batch takes much longer than the fastest one of late, and grows slowly while it is too small.

use std::time::Duration;

use tokio::time::Instant;

/// Bytes of one batch. A larger command gets a batch of its own.
const BATCH_BYTES_MAX: usize = 512 * 1024;
/// The window does not shrink below this.
const BYTES_MIN: usize = 64 * 1024;
/// What it grows by, for each batch that was fast.
const GROWTH_BYTES: usize = 16 * 1024;
/// A batch is slow if it takes this much longer than the fastest one.
const DELAY_MAX: Duration = Duration::from_millis(10);
/// The fastest batch is that of this period or the one before it, because disks and networks change.
const PERIOD: Duration = Duration::from_secs(10);

/// Limits the bytes of batches in flight, and adapts that limit to how long batches take.
#[derive(Debug)]
pub(super) struct Window {
    bytes: usize,
    bytes_max: usize,
    /// Of the present period, and of the one before it.
    fastest: [Duration; 2],
    period_began: Instant,
    /// Batches from before this time were sent with a larger window, so they say nothing about the present one.
    shrunk_at: Instant,
}

impl Window {
    pub(super) fn new(bytes_max: usize, now: Instant) -> Self {
        Self {
            bytes: BYTES_MIN.min(bytes_max),
            bytes_max,
            fastest: [Duration::MAX; 2],
            period_began: now,
            shrunk_at: now,
        }
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Half of the window, so that one batch is written while another is applied.
    pub(super) fn batch_bytes(&self) -> usize {
        (self.bytes / 2).clamp(BYTES_MIN / 2, BATCH_BYTES_MAX)
    }

    /// A batch was answered. `wanted_bytes`: of the commands that wait or are in flight, with this batch.
    pub(super) fn note_answer(&mut self, formed_at: Instant, now: Instant, wanted_bytes: usize) {
        let took = now - formed_at;
        if took - self.fastest_with(took, now) <= DELAY_MAX {
            if wanted_bytes > self.batch_bytes() {
                self.bytes = (self.bytes + GROWTH_BYTES).min(self.bytes_max);
            }
        } else if formed_at >= self.shrunk_at {
            self.bytes = (self.bytes / 2).max(BYTES_MIN).min(self.bytes_max);
            self.shrunk_at = now;
        }
    }

    fn fastest_with(&mut self, took: Duration, now: Instant) -> Duration {
        if now - self.period_began >= PERIOD {
            self.fastest = [Duration::MAX, self.fastest[0]];
            self.period_began = now;
        }
        self.fastest[0] = self.fastest[0].min(took);
        self.fastest[0].min(self.fastest[1])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BYTES_MAX: usize = 4 * 1024 * 1024;
    const MILLISECOND: Duration = Duration::from_millis(1);

    /// The longest time of a batch, and the window at the end, after a minute in which this many bytes always wait.
    fn after_a_minute(wanted: usize, time_of: impl Fn(usize) -> Duration) -> (Duration, usize) {
        let begin = Instant::now();
        let (mut window, mut now) = (Window::new(BYTES_MAX, begin), begin);
        let mut longest = Duration::ZERO;
        while now - begin < Duration::from_secs(60) {
            let took = time_of(window.bytes().min(wanted));
            window.note_answer(now, now + took, wanted);
            (now, longest) = (now + took, longest.max(took));
        }
        (longest, window.bytes())
    }

    #[test]
    fn a_flood_of_expensive_commands_delays_a_new_one_little() {
        // A full window would take a quarter of a second.
        let time_of = |bytes| MILLISECOND * u32::try_from(1 + bytes / (16 * 1024)).unwrap();
        let (longest, _) = after_a_minute(usize::MAX, time_of);
        assert!(longest <= 25 * MILLISECOND, "{longest:?}");
    }

    #[test]
    fn a_slow_network_gets_the_whole_window() {
        let (_, bytes) = after_a_minute(usize::MAX, |_| 80 * MILLISECOND);
        assert_eq!(bytes, BYTES_MAX);
    }

    #[test]
    fn a_window_that_is_not_used_does_not_grow() {
        let (_, bytes) = after_a_minute(100, |_| MILLISECOND);
        assert_eq!(bytes, BYTES_MIN);
    }
}
