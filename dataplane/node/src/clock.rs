//! The time of the node's stores: Unix milliseconds that nobody can set.
//!
//! Wills, sessions and messages end after a duration, and a system's clock may be set back or forward by any
//! amount meanwhile. So this clock takes the system's time once, when the node starts, and goes on by itself.
//! The system's time is trusted for one thing only: how long the node was off. That must not count a change of
//! the system's clock, so the node keeps, in its folder, how far the two clocks are apart.

use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use tessera_shard::{Clock, Engine};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

const FILE: &str = "clock";
const WORDS: &str = "tessera clock, milliseconds ahead of the system's:";
/// How often the system's clock is read.
const LOOK_PAUSE: Duration = Duration::from_secs(1);
/// A smaller difference does not mean that the system's clock was set.
const DRIFT_MS: u64 = 500;

/// The clock of the stores: the system's time at the start, plus the time that has passed since.
pub(crate) struct StoreClock {
    system: Clock,
    file: PathBuf,
    began: Instant,
    /// What the clock said at `began`.
    began_ms: AtomicU64,
    /// What the file says.
    ahead_ms: AtomicI64,
}

impl StoreClock {
    /// Continues the clock of the last process in this folder.
    pub(crate) fn start(folder: &std::path::Path, system: Clock) -> Self {
        let file = folder.join(FILE);
        let ahead_ms = read(&file).unwrap_or(0);
        Self {
            began: Instant::now(),
            began_ms: AtomicU64::new(system().saturating_add_signed(ahead_ms)),
            ahead_ms: AtomicI64::new(ahead_ms),
            system,
            file,
        }
    }

    /// Unix milliseconds.
    pub(crate) fn now_ms(&self) -> u64 {
        self.began_ms.load(Ordering::Relaxed) + self.elapsed_ms()
    }

    /// A function that reads this clock.
    pub(crate) fn shared(self: &Arc<Self>) -> Clock {
        let clock = Arc::clone(self);
        Arc::new(move || clock.now_ms())
    }

    /// The stores' time never goes back. If they are ahead, the system's clock was set back while the node was
    /// off, and nobody knows for how long it was: their time goes on from where it is.
    pub(crate) fn catch_up(&self, engine: &Engine) {
        let time_ms = engine.time_ms();
        let at_start = time_ms.saturating_sub(self.elapsed_ms());
        self.began_ms.fetch_max(at_start, Ordering::Relaxed);
    }

    /// Updates the file when the system's clock is set, until `stop`.
    pub(crate) async fn keep(self: Arc<Self>, stop: CancellationToken) {
        loop {
            if let Err(error) = self.note() {
                tracing::warn!(%error, "the difference between the clocks could not be saved");
            }
            tokio::select! {
                biased;
                () = stop.cancelled() => return,
                () = tokio::time::sleep(LOOK_PAUSE) => {}
            }
        }
    }

    /// Notes how far the two clocks are apart, if that has changed.
    fn note(&self) -> io::Result<()> {
        let ahead_ms = self.now_ms().cast_signed() - (self.system)().cast_signed();
        if ahead_ms.abs_diff(self.ahead_ms.load(Ordering::Relaxed)) < DRIFT_MS {
            return Ok(());
        }
        tracing::info!(
            ahead_ms,
            "the system's clock was set; the time of the stores is not changed"
        );
        let new = self.file.with_extension("new");
        fs::write(&new, format!("{WORDS} {ahead_ms}\n"))?;
        fs::File::open(&new)?.sync_all()?;
        fs::rename(&new, &self.file)?;
        self.ahead_ms.store(ahead_ms, Ordering::Relaxed);
        Ok(())
    }

    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

/// `None` if the file is missing or damaged: then the system's time is used as it is.
fn read(file: &std::path::Path) -> Option<i64> {
    let text = fs::read_to_string(file).ok()?;
    text.strip_prefix(WORDS)?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: u64 = 3_600_000;
    const BEGUN_MS: u64 = 1_000 * HOUR_MS;

    /// A system's clock that is set by hand.
    struct System(Arc<AtomicU64>);

    impl System {
        fn clock(&self) -> Clock {
            let ms = Arc::clone(&self.0);
            Arc::new(move || ms.load(Ordering::Relaxed))
        }

        fn set(&self, ms: u64) {
            self.0.store(ms, Ordering::Relaxed);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_system_clock_that_is_set_changes_nothing_not_even_over_a_restart() {
        for set_ms in [0, BEGUN_MS - HOUR_MS, BEGUN_MS + HOUR_MS] {
            let folder = tempfile::tempdir().unwrap();
            let system = System(Arc::new(AtomicU64::new(BEGUN_MS)));
            let clock = StoreClock::start(folder.path(), system.clock());
            system.set(set_ms);
            tokio::time::advance(Duration::from_secs(3)).await;
            assert_eq!(clock.now_ms(), BEGUN_MS + 3_000);
            clock.note().unwrap();
            // Off for a minute.
            system.set(set_ms + 60_000);
            let clock = StoreClock::start(folder.path(), system.clock());
            assert_eq!(clock.now_ms(), BEGUN_MS + 63_000, "set to {set_ms}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_damaged_file_says_nothing() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(FILE), "tessera clock").unwrap();
        let system = System(Arc::new(AtomicU64::new(BEGUN_MS)));
        let clock = StoreClock::start(folder.path(), system.clock());
        assert_eq!(clock.now_ms(), BEGUN_MS);
    }
}
