//! Keeps what the next process of this node needs to continue its [`ClusterClock`], in two small files.

use std::fmt::Display;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use tessera_frontend::Environment;
use tessera_outage::Outage;
use tessera_shard::{ClusterClock, SavedClock};
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// Release 3d58365 reads this file too, and accepts no second line in it.
const AHEAD: NumberFile = NumberFile {
    name: "clock",
    words: "tessera clock, milliseconds ahead of the system's:",
};
const TIME: NumberFile = NumberFile {
    name: "clock-time",
    words: "tessera clock, milliseconds when it was last saved:",
};
/// How often the system's clock is read.
const LOOK_PAUSE: Duration = Duration::from_secs(1);
/// A smaller difference does not mean that the system's clock was set.
const DRIFT_MS: u64 = 500;
/// How often the time is saved. After a crash, the outage seems longer by up to this time.
const SAVE_EVERY_MS: u64 = 30_000;

/// Continues the clock of the last process in this folder.
pub(crate) fn open(folder: &Path) -> ClusterClock {
    ClusterClock::new(Arc::new(|| Environment::default().now_ms()), read(folder))
}

/// Saves the clock whenever it is due, and a last time at `stop`.
pub(crate) async fn keep_saved(folder: PathBuf, clock: ClusterClock, stop: CancellationToken) {
    let (mut saved, outage) = (read(&folder), Outage::default());
    loop {
        let (current, is_last) = (clock.to_save(), stop.is_cancelled());
        if is_due(saved, current) || (is_last && current != saved) {
            let folder = folder.clone();
            let written = tokio::task::spawn_blocking(move || write(&folder, current)).await;
            match written.unwrap_or_else(|panic| Err(io::Error::other(panic))) {
                Ok(()) => {
                    saved = current;
                    if outage.note_success().is_some() {
                        warn!("the clock is saved again");
                    }
                }
                Err(error) if outage.note_failure() => warn!(%error, "the clock cannot be saved"),
                Err(_) => {}
            }
        }
        if is_last {
            return;
        }
        stop.run_until_cancelled(tokio::time::sleep(LOOK_PAUSE))
            .await;
    }
}

const fn is_due(saved: SavedClock, current: SavedClock) -> bool {
    current.ahead_ms.abs_diff(saved.ahead_ms) >= DRIFT_MS
        || current.time_ms.abs_diff(saved.time_ms) >= SAVE_EVERY_MS
}

/// A file that is missing or damaged counts as that of a new node.
fn read(folder: &Path) -> SavedClock {
    SavedClock {
        ahead_ms: AHEAD.read(folder).unwrap_or(0),
        time_ms: TIME.read(folder).unwrap_or(0),
    }
}

fn write(folder: &Path, saved: SavedClock) -> io::Result<()> {
    AHEAD.write(folder, saved.ahead_ms)?;
    TIME.write(folder, saved.time_ms)
}

/// A file with one line: some words and a number.
struct NumberFile {
    name: &'static str,
    words: &'static str,
}

impl NumberFile {
    fn read<N: FromStr>(&self, folder: &Path) -> Option<N> {
        let text = fs::read_to_string(folder.join(self.name)).ok()?;
        text.strip_prefix(self.words)?.trim().parse().ok()
    }

    fn write(&self, folder: &Path, number: impl Display) -> io::Result<()> {
        let file = folder.join(self.name);
        let new = file.with_extension("new");
        fs::write(&new, format!("{} {number}\n", self.words))?;
        fs::File::open(&new)?.sync_all()?;
        fs::rename(&new, &file)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAVED: SavedClock = SavedClock {
        ahead_ms: -3_600_000,
        time_ms: 1_000_000,
    };

    #[test]
    fn a_clock_reads_back_and_the_released_file_keeps_its_form() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), SAVED).unwrap();
        assert_eq!(read(folder.path()), SAVED);
        assert_eq!(
            fs::read_to_string(folder.path().join("clock")).unwrap(),
            "tessera clock, milliseconds ahead of the system's: -3600000\n"
        );
    }

    #[test]
    fn a_damaged_or_missing_file_says_nothing() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(AHEAD.name), "tessera clock").unwrap();
        assert_eq!(read(folder.path()), SavedClock::default());
    }

    #[test]
    fn a_clock_is_saved_when_the_system_clock_is_set_and_twice_a_minute() {
        let later = |set_ms: i64, passed_ms: u64| SavedClock {
            ahead_ms: SAVED.ahead_ms + set_ms,
            time_ms: SAVED.time_ms + passed_ms,
        };
        let changes = [(499, 29_999), (-500, 0), (0, 30_000)];
        let due = changes.map(|(set_ms, passed_ms)| is_due(SAVED, later(set_ms, passed_ms)));
        assert_eq!(due, [false, true, true]);
    }
}
