//! Syncs a large write of a database in steps.
//!
//! A sync of the log waits for what the disk is writing. If that is a whole checkpoint, every command waits for it.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Bytes that are written between two syncs. Smaller steps would spend much of a slow disk's time on syncs.
const STEP_BYTES: usize = 1024 * 1024;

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
}

impl SyncSteps {
    pub(crate) const fn new(writeback: Writeback) -> Self {
        Self {
            writeback,
            unsynced_bytes: AtomicUsize::new(0),
        }
    }

    /// Calls `sync` if these bytes complete a step.
    pub(crate) fn after_write(
        &self,
        bytes: usize,
        sync: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        let unsynced_bytes = self.unsynced_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        if self.writeback == Writeback::AtCommit || unsynced_bytes < STEP_BYTES {
            return Ok(());
        }
        self.note_sync();
        sync()
    }

    /// Begins a new step.
    pub(crate) fn note_sync(&self) {
        self.unsynced_bytes.store(0, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE_BYTES: usize = 4096;

    /// The syncs while so many bytes are written.
    fn syncs(steps: &SyncSteps, bytes: usize) -> usize {
        let fails = |_: &usize| {
            steps
                .after_write(PAGE_BYTES, || Err(io::Error::other("synced")))
                .is_err()
        };
        (0..bytes / PAGE_BYTES).filter(fails).count()
    }

    #[test]
    fn only_a_large_write_in_steps_is_synced_before_its_commit() {
        let steps = SyncSteps::new(Writeback::InSteps);
        assert_eq!(syncs(&steps, 8 * STEP_BYTES), 8);
        for _ in 0..2 {
            assert_eq!(syncs(&steps, STEP_BYTES - PAGE_BYTES), 0);
            steps.note_sync();
        }
        assert_eq!(
            syncs(&SyncSteps::new(Writeback::AtCommit), 8 * STEP_BYTES),
            0
        );
    }
}
