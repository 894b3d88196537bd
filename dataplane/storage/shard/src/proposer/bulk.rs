//! When the next batch may have a bulk command: a big message, or a part of a large payload.
//!
//! At full speed, such commands fill the state files faster than checkpoints write them, and then every command on the node
//! waits. So each is followed by a pause, in which no shard of this node sends another. The pause follows from the time that
//! the last one took. That adapts to disk and network, and leaves them to other commands for most of the time.

use std::time::Duration;

use tokio::time::Instant;

use crate::commands::fair::BULK_BYTES_MIN;

/// From one part of a large payload to the next, there is this many times what a batch takes.
const PART_FACTOR: u32 = 3;
/// The same for a message that is stored in one row. A checkpoint writes about four times its bytes, because pages are powers
/// of two, and are written again for the small rows beside it.
const MESSAGE_FACTOR: u32 = 4 * PART_FACTOR;
/// No pause makes a node slower than this. A batch that takes long has mostly waited for the network or a new leader, and has
/// kept nothing busy.
const BYTES_PER_SECOND_MIN: f64 = 16.0 * 1024.0 * 1024.0;
/// If more bytes wait than leave in this time, they are sent faster, so that their callers do not give up.
const WAITING_FOR_MAX: Duration = Duration::from_secs(2);

/// The pauses of one shard.
#[derive(Debug)]
pub(super) struct BulkPauses {
    until: Option<Instant>,
    /// How long the last batch with bulk took.
    took: Duration,
}

impl BulkPauses {
    pub(super) const fn new() -> Self {
        Self {
            until: None,
            took: Duration::MAX,
        }
    }

    /// When to call [`advance`](Self::advance). `None`: the next batch may have a bulk command.
    pub(super) const fn until(&self) -> Option<Instant> {
        self.until
    }

    /// Ends a pause that is over.
    pub(super) fn advance(&mut self) {
        self.until.take_if(|until| *until <= Instant::now());
    }

    pub(super) const fn begin(&mut self, until: Instant) {
        self.until = Some(until);
    }

    /// The time from a bulk command to the next one. `waiting_bytes`: of all bulk commands, with this one.
    pub(super) fn distance_after(
        &self,
        bytes: usize,
        is_part: bool,
        waiting_bytes: usize,
    ) -> Duration {
        let needed_rate = waiting_bytes as f64 / WAITING_FOR_MAX.as_secs_f64();
        let longest = Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND_MIN.max(needed_rate));
        let factor = if is_part { PART_FACTOR } else { MESSAGE_FACTOR };
        self.took.saturating_mul(factor).min(longest)
    }

    pub(super) const fn note_answer(&mut self, bytes: usize, took: Duration) {
        if bytes >= BULK_BYTES_MIN {
            self.took = took;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    #[test]
    fn a_pause_follows_the_last_batch_unless_that_is_slow_or_much_waits() {
        for (took_ms, is_part, waiting_bytes, distance_ms) in [
            (2, true, MIB, 6),
            (2, false, MIB, 24),
            (2_000, true, MIB, 62),
            (2_000, false, 128 * MIB, 15),
        ] {
            let mut pauses = BulkPauses::new();
            pauses.note_answer(MIB, Duration::from_millis(took_ms));
            pauses.note_answer(100, Duration::ZERO);
            let distance = pauses.distance_after(MIB, is_part, waiting_bytes);
            assert_eq!(distance.as_millis(), distance_ms);
        }
    }
}
