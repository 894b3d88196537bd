//! Syncs a large write of a database in steps.
//!
//! A sync of the log waits for what the disk is writing. If that is a whole checkpoint, every command waits for it.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// The bytes that are written between two syncs, on the fastest disks and on the slowest.
const STEP_BYTES_MIN: usize = 256 * 1024;
const STEP_BYTES_MAX: usize = 1024 * 1024;
/// In between, a step has so many bytes for each microsecond of the file's fastest sync. With smaller steps, a slow disk
/// would spend much of its time on syncs.
const STEP_BYTES_PER_MICROSECOND: u128 = 512;

/// When the writes of a database go to the disk. Either way, only its commits make anything durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Writeback {
    /// All at once. This is faster, and for a file whose commits somebody waits for.
    AtCommit,
    /// In steps, so that syncs of other files can come in between.
    InSteps,
}

/// Decides which writes of a file are followed by a sync.
#[derive(Debug)]
pub(crate) struct SyncSteps {
    writeback: Writeback,
    unsynced_bytes: AtomicUsize,
    step_bytes: AtomicUsize,
}

impl SyncSteps {
    pub(crate) const fn new(writeback: Writeback) -> Self {
        Self {
            writeback,
            unsynced_bytes: AtomicUsize::new(0),
            step_bytes: AtomicUsize::new(STEP_BYTES_MAX),
        }
    }

    /// Counts a write. Returns whether it completes a step, so that the file has to be synced.
    pub(crate) fn note_write(&self, bytes: usize) -> bool {
        let unsynced_bytes = self.unsynced_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        self.writeback == Writeback::InSteps
            && unsynced_bytes >= self.step_bytes.load(Ordering::Relaxed)
    }

    /// Begins a new step.
    pub(crate) fn note_sync(&self, took: Duration) {
        // A sync with nothing to write may not reach the disk.
        if self.unsynced_bytes.swap(0, Ordering::Relaxed) > 0 {
            let bytes = usize::try_from(took.as_micros() * STEP_BYTES_PER_MICROSECOND);
            let bytes = bytes.unwrap_or(usize::MAX).max(STEP_BYTES_MIN);
            self.step_bytes.fetch_min(bytes, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE_BYTES: usize = 4096;
    const MIB: usize = 1024 * 1024;
    const SLOW: Duration = Duration::from_millis(8);

    /// The syncs while so many bytes are written.
    fn syncs(steps: &SyncSteps, bytes: usize) -> usize {
        let writes = (0..bytes / PAGE_BYTES).filter(|_| steps.note_write(PAGE_BYTES));
        writes.inspect(|_| steps.note_sync(SLOW)).count()
    }

    #[test]
    fn only_a_large_write_in_steps_is_synced_before_its_commit() {
        let steps = SyncSteps::new(Writeback::InSteps);
        assert_eq!(syncs(&steps, 8 * MIB), 8);
        for _ in 0..2 {
            assert_eq!(syncs(&steps, MIB - PAGE_BYTES), 0);
            steps.note_sync(SLOW);
        }
        assert_eq!(syncs(&SyncSteps::new(Writeback::AtCommit), 8 * MIB), 0);
    }

    #[test]
    fn the_fastest_sync_that_has_written_something_decides_the_size_of_steps() {
        for (written, micros, expected) in [(1, 100, 32), (1, 1_024, 16), (1, 8_000, 8), (0, 1, 8)]
        {
            let steps = SyncSteps::new(Writeback::InSteps);
            steps.note_write(written);
            steps.note_sync(Duration::from_micros(micros));
            assert_eq!(syncs(&steps, 8 * MIB), expected, "{micros} µs");
        }
    }
}
