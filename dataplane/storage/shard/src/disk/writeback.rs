//! Syncs a large write of a database in steps.
//!
//! A sync of the log waits for what the disk is writing. If that is a whole checkpoint, every command waits for it. And all
//! replicas begin their checkpoints at the same entry, so no faster majority hides that. Therefore steps keep a distance while
//! the checkpoint has time to spare.

use std::fs::File;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The bytes that are written between two syncs, on the fastest disks and on the slowest.
const STEP_BYTES_MIN: usize = 256 * 1024;
const STEP_BYTES_MAX: usize = 1024 * 1024;
/// In between, a step has so many bytes for each microsecond of the file's fastest sync. With smaller steps, a slow disk
/// would spend much of its time on syncs.
const STEP_BYTES_PER_MICROSECOND: u128 = 512;
/// The pause after a step is this many times as long as its sync took.
const PAUSE_FACTOR: u32 = 8;
/// The longest pause. Somebody who begins to wait for the commit has to wait for this too.
const PAUSE_MAX: Duration = Duration::from_millis(15);

/// When the writes of a database go to the disk. Either way, only its commits make anything durable.
#[derive(Debug, Clone)]
pub(crate) enum Writeback {
    /// All at once. This is faster, and for a file whose commits somebody waits for.
    AtCommit,
    /// In steps, so that syncs of other files can come in between.
    InSteps(PauseBudget),
}

/// The time for which the current write may still pause between its steps. All clones show the same.
#[derive(Debug, Clone, Default)]
pub(crate) struct PauseBudget(Arc<Mutex<Duration>>);

impl PauseBudget {
    pub(crate) fn set(&self, time: Duration) {
        *self.0.lock() = time;
    }

    /// Takes up to this much.
    pub(crate) fn take(&self, wanted: Duration) -> Duration {
        let mut left = self.0.lock();
        let taken = wanted.min(*left);
        *left = left.saturating_sub(taken);
        taken
    }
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

    /// Whether others' syncs are to come in between.
    pub(crate) const fn has_steps(&self) -> bool {
        matches!(self.writeback, Writeback::InSteps(_))
    }

    /// Has `write` write the data, and syncs and pauses whenever a step is complete. A page can be larger than a step. Blocks.
    pub(crate) fn write(
        &self,
        file: &File,
        (mut offset, data): (u64, &[u8]),
        write: impl Fn(u64, &[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        let part_bytes = match self.has_steps() {
            true => self.step_bytes.load(Ordering::Relaxed),
            false => usize::MAX,
        };
        for part in data.chunks(part_bytes) {
            write(offset, part)?;
            offset += part.len() as u64;
            if self.note_write(part.len()) {
                self.pause(self.sync(file)?);
            }
        }
        Ok(())
    }

    /// Returns how long it took. Blocks.
    pub(crate) fn sync(&self, file: &File) -> io::Result<Duration> {
        let began = Instant::now();
        file.sync_data()?;
        let took = began.elapsed();
        self.note_sync(took);
        Ok(took)
    }

    /// Leaves the disk to others after a step that took this long. Blocks.
    pub(crate) fn pause(&self, step_took: Duration) {
        #[cfg(test)]
        AT_PAUSE.with_borrow(|look| look());
        #[expect(
            clippy::disallowed_methods,
            reason = "only the thread that writes a real file pauses"
        )]
        std::thread::sleep(self.take_pause(step_took));
    }

    /// Counts a write. Returns whether it completes a step, so that the file has to be synced.
    fn note_write(&self, bytes: usize) -> bool {
        let unsynced_bytes = self.unsynced_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        self.has_steps() && unsynced_bytes >= self.step_bytes.load(Ordering::Relaxed)
    }

    /// How long to pause after a step whose sync took this long.
    fn take_pause(&self, sync_took: Duration) -> Duration {
        let wanted = sync_took.saturating_mul(PAUSE_FACTOR).min(PAUSE_MAX);
        match &self.writeback {
            Writeback::InSteps(budget) => budget.take(wanted),
            Writeback::AtCommit => Duration::ZERO,
        }
    }

    /// Begins a new step.
    fn note_sync(&self, took: Duration) {
        // A sync with nothing to write may not reach the disk.
        if self.unsynced_bytes.swap(0, Ordering::Relaxed) > 0 {
            let bytes = usize::try_from(took.as_micros() * STEP_BYTES_PER_MICROSECOND);
            let bytes = bytes.unwrap_or(usize::MAX).max(STEP_BYTES_MIN);
            self.step_bytes.fetch_min(bytes, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
thread_local! {
    static AT_PAUSE: std::cell::RefCell<Box<dyn Fn()>> = std::cell::RefCell::new(Box::new(|| ()));
}

/// Lets a test look at its files between two steps of this thread.
#[cfg(test)]
pub(super) fn at_each_pause(look: impl Fn() + 'static) {
    AT_PAUSE.set(Box::new(look));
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
        let steps = SyncSteps::new(Writeback::InSteps(PauseBudget::default()));
        assert_eq!(syncs(&steps, 8 * MIB), 8);
        for _ in 0..2 {
            assert_eq!(syncs(&steps, MIB - PAGE_BYTES), 0);
            steps.note_sync(SLOW);
        }
        assert_eq!(syncs(&SyncSteps::new(Writeback::AtCommit), 8 * MIB), 0);
    }

    #[test]
    fn a_page_that_is_larger_than_a_step_is_written_in_parts() {
        let steps = SyncSteps::new(Writeback::InSteps(PauseBudget::default()));
        steps.step_bytes.store(STEP_BYTES_MIN, Ordering::Relaxed);
        let (file, parts) = (tempfile::tempfile().unwrap(), Mutex::new(Vec::new()));
        let write = |offset, part: &[u8]| {
            parts.lock().push((offset, part.len()));
            Ok(())
        };
        steps.write(&file, (7, &vec![0; MIB]), write).unwrap();
        let expected = [0, 1, 2, 3].map(|step| (7 + step * STEP_BYTES_MIN as u64, STEP_BYTES_MIN));
        assert_eq!(*parts.lock(), expected);
    }

    #[test]
    fn steps_pause_until_the_budget_is_used_up() {
        let budget = PauseBudget::default();
        let steps = SyncSteps::new(Writeback::InSteps(budget.clone()));
        budget.set(Duration::from_millis(25));
        let pause_ms = |sync_ms| steps.take_pause(Duration::from_millis(sync_ms)).as_millis();
        assert_eq!([1, 100, 1, 1].map(pause_ms), [8, 15, 2, 0]);
    }

    #[test]
    fn the_fastest_sync_that_has_written_something_decides_the_size_of_steps() {
        for (written, micros, expected) in [(1, 100, 32), (1, 1_024, 16), (1, 8_000, 8), (0, 1, 8)]
        {
            let steps = SyncSteps::new(Writeback::InSteps(PauseBudget::default()));
            steps.note_write(written);
            steps.note_sync(Duration::from_micros(micros));
            assert_eq!(syncs(&steps, 8 * MIB), expected, "{micros} µs");
        }
    }
}
