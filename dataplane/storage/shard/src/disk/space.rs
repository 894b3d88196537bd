//! Decides whether the disk has space for a command.
//!
//! The length of a file does not say how much disk space it uses: redb doubles the length of a full
//! file, and parts that were never written use no space. So the engine counts blocks. Space of
//! deleted rows inside a file is used again before the file grows, so it counts as free. How much
//! that is can only be estimated, from the bytes of the remaining rows, which the groups count
//! while they write.
//!
//! Because an estimate may be wrong, the engine also keeps some blocks free on a real disk: for
//! accepted commands that are not written yet, and for commands that free space. If fewer than an
//! eighth of those blocks are free, the space of deleted rows no longer counts. Between two
//! measurements, no more is accepted than fits into the other free blocks.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, watch};

use crate::commands::submission::DiskUse;

/// If the disk is this full, in percent, and at most 2 gibibytes are left, operators are warned.
pub const DISK_HIGH_PERCENT: u64 = 90;
/// If the disk is this full, in percent, and at most one gibibyte is left, nothing more is stored.
pub const DISK_FULL_PERCENT: u64 = 95;
/// See [`DISK_HIGH_PERCENT`].
const HIGH_LEFT_MAX: u64 = 2 * GIB;
/// See [`DISK_FULL_PERCENT`].
const FULL_LEFT_MAX: u64 = GIB;
const GIB: u64 = 1024 * 1024 * 1024;

/// How often the disk is measured at least, because other programs may fill it too.
pub(crate) const MEASURE_INTERVAL: Duration = Duration::from_secs(2);
/// Shortest time between two measurements.
pub(crate) const MEASURE_PAUSE: Duration = Duration::from_millis(50);

/// Disk space that a command may need, in bytes for each of its own. redb stores a large value in a
/// power of two of pages, and the command is written to the log and to the state.
const SPACE_PER_COMMAND_BYTE: u64 = 4;
/// At most one part in this many of the disk is kept free.
const KEPT_PART: u64 = 16;
/// At least this is kept free if the disk is large enough.
const KEPT_MIN: u64 = 16 * 1024 * 1024;
/// Smallest value for the bytes that a state file may have in the log only. With less, it would
/// sync all the time.
const UNWRITTEN_MIN: u64 = 64 * 1024;

/// The journal has room for this many times [`KeptFree::unwritten`]. Then the entries of two busy state files are
/// purged before they would be archived.
pub(crate) const JOURNAL_CHECKPOINTS: usize = 4;

/// How much the engine may store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Capacity {
    /// As much as the file system can hold. No limit on a simulated disk.
    #[default]
    Measured,
    /// This many bytes for all files of the engine.
    Bytes(u64),
}

/// How full the disk is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DiskState {
    /// There is enough space.
    #[default]
    Normal,
    /// [`DISK_HIGH_PERCENT`] is reached.
    High,
    /// [`DISK_FULL_PERCENT`] is reached: nothing more is stored.
    Full,
}

/// Which commands a node's disk has room for. It is sent to nodes that propose without a replica.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum DiskRoom {
    #[default]
    All,
    /// For all but [`DiskUse::Stores`].
    Serving,
    /// Only for [`DiskUse::Frees`].
    Freeing,
}

impl DiskRoom {
    pub(crate) fn allows(self, disk_use: DiskUse) -> bool {
        match disk_use {
            DiskUse::Stores => self == Self::All,
            DiskUse::Serves => self != Self::Freeing,
            DiskUse::Frees => true,
        }
    }
}

/// What the engine keeps free on a real disk, in bytes. 0 if only [`Capacity::Bytes`] limits it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct KeptFree {
    /// Blocks that stay free.
    pub(crate) free: u64,
    /// What each state file may have in the log only, so that it can still be written when the disk
    /// is full.
    pub(crate) unwritten: u64,
}

impl KeptFree {
    /// Computes the values for a disk of `total` bytes with `files` state files, which may each
    /// have `unwritten` bytes in the log only. Twice as much is needed, because pages are written
    /// before the old ones are free. The journal may still have to grow too. On a small disk the values are smaller.
    pub(crate) fn on(total: u64, files: u64, unwritten: u64) -> Self {
        let needed = (2 * files + JOURNAL_CHECKPOINTS as u64) * unwritten + KEPT_MIN;
        let free = needed.min(total / KEPT_PART);
        let less = (unwritten * free / needed).max(UNWRITTEN_MIN);
        Self {
            free,
            unwritten: unwritten.min(less),
        }
    }
}

/// The result of a measurement, in bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DiskSpace {
    /// The whole disk.
    pub(crate) total: u64,
    /// Space that no file uses.
    pub(crate) free: u64,
    /// Estimated space of deleted rows in the engine's files.
    pub(crate) reusable: u64,
    /// See [`KeptFree::free`].
    pub(crate) kept: u64,
}

impl DiskSpace {
    /// The state after this measurement. A full disk stays full until there is a quarter more space
    /// than the limit.
    fn state(&self, before: DiskState) -> DiskState {
        let left = self.free.saturating_add(self.reusable);
        let mark = |percent: u64, most: u64| (self.total / 100 * (100 - percent)).min(most);
        let full = mark(DISK_FULL_PERCENT, FULL_LEFT_MAX).max(self.kept);
        let (full, free_min) = match before {
            DiskState::Full => (full + full / 4, self.free_min() + self.free_min() / 4),
            DiskState::Normal | DiskState::High => (full, self.free_min()),
        };
        if left <= full || (self.kept > 0 && self.free <= free_min) {
            DiskState::Full
        } else if left <= mark(DISK_HIGH_PERCENT, HIGH_LEFT_MAX) {
            DiskState::High
        } else {
            DiskState::Normal
        }
    }

    /// If fewer bytes are free, nothing more is stored, however much space deleted rows have left.
    const fn free_min(&self) -> u64 {
        self.kept / 8
    }

    /// Whether even the space for [`DiskUse::Serves`] is almost used up.
    fn is_exhausted(&self) -> bool {
        let quota = self.total / 100 * (100 - DISK_FULL_PERCENT);
        match self.kept {
            0 => self.free + self.reusable <= quota / 4,
            kept => self.free <= kept / 16,
        }
    }

    /// Bytes of commands that may be accepted until the next measurement. [`Capacity::Bytes`] may
    /// be exceeded for a short time, but a real disk cannot.
    fn acceptable_bytes(&self, pending: u64) -> u64 {
        if self.kept == 0 {
            return u64::MAX;
        }
        let writable = self.free.saturating_sub(self.free_min());
        (writable / SPACE_PER_COMMAND_BYTE).saturating_sub(pending)
    }
}

/// The state of the disk, which proposers check for each command.
#[derive(Debug)]
pub(crate) struct DiskGauge {
    state: watch::Sender<DiskState>,
    is_exhausted: AtomicBool,
    /// Bytes of all commands that store data, since the start of the process.
    taken: AtomicU64,
    /// The limit for `taken` until the next measurement.
    taken_max: AtomicU64,
    /// When `taken` reaches this value, the disk is measured again.
    measure_at: AtomicU64,
    measure: Notify,
}

impl Default for DiskGauge {
    fn default() -> Self {
        Self {
            state: watch::Sender::default(),
            is_exhausted: AtomicBool::new(false),
            taken: AtomicU64::new(0),
            taken_max: AtomicU64::new(u64::MAX),
            measure_at: AtomicU64::new(u64::MAX),
            measure: Notify::new(),
        }
    }
}

impl DiskGauge {
    /// Whether a command may be accepted. If so, its bytes are counted.
    pub(crate) fn take(&self, disk_use: DiskUse, bytes: usize) -> bool {
        match disk_use {
            DiskUse::Frees => true,
            DiskUse::Serves => !self.is_exhausted.load(Ordering::Relaxed),
            DiskUse::Stores => self.store(u64::try_from(bytes).unwrap_or(u64::MAX)),
        }
    }

    /// The result of the last measurement.
    pub(crate) fn room(&self) -> DiskRoom {
        match *self.state.borrow() {
            _ if self.is_exhausted.load(Ordering::Relaxed) => DiskRoom::Freeing,
            DiskState::Full => DiskRoom::Serving,
            DiskState::Normal | DiskState::High => DiskRoom::All,
        }
    }

    fn store(&self, bytes: u64) -> bool {
        let before = self.taken.fetch_add(bytes, Ordering::Relaxed);
        let after = before.saturating_add(bytes);
        let (measure_at, taken_max) = (
            self.measure_at.load(Ordering::Relaxed),
            self.taken_max.load(Ordering::Relaxed),
        );
        if after <= taken_max {
            if before < measure_at && after >= measure_at {
                self.measure.notify_one();
            }
            return true;
        }
        self.taken.fetch_sub(bytes, Ordering::Relaxed);
        if taken_max > 0 {
            self.measure.notify_one();
        }
        false
    }

    /// A write has failed because the disk is full: nothing more is stored until the next
    /// measurement, which starts soon.
    pub(crate) fn set_full(&self) {
        self.taken_max.store(0, Ordering::Relaxed);
        self.state.send_replace(DiskState::Full);
        self.measure.notify_one();
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<DiskState> {
        self.state.subscribe()
    }

    /// Returns when the disk must be measured again because much was accepted.
    pub(crate) async fn measure_due(&self) {
        self.measure.notified().await;
    }

    /// Bytes accepted so far. Read it before a measurement.
    pub(crate) fn taken(&self) -> u64 {
        self.taken.load(Ordering::Relaxed)
    }

    /// Sets the result of a measurement. `taken` is the value before it; `pending` bytes of that
    /// were not written yet.
    pub(crate) fn set(&self, room: &DiskSpace, taken: u64, pending: u64) {
        let before = *self.state.borrow();
        let state = room.state(before);
        let more = match state {
            DiskState::Full => None,
            DiskState::Normal | DiskState::High => Some(room.acceptable_bytes(pending)),
        };
        let taken_max = more.map_or(0, |more| taken.saturating_add(more));
        let measure_at = more.map_or(u64::MAX, |more| taken.saturating_add(more / 2));
        self.measure_at.store(measure_at, Ordering::Relaxed);
        self.taken_max.store(taken_max, Ordering::Relaxed);
        self.is_exhausted
            .store(room.is_exhausted(), Ordering::Relaxed);
        if state != before {
            self.state.send_replace(state);
            let (free, reusable) = (room.free, room.reusable);
            tracing::warn!(?state, free, reusable, "the state of the disk has changed");
        }
    }
}

/// Shared by all proposers.
pub(crate) type SharedDiskGauge = Arc<DiskGauge>;

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1024 * 1024;

    fn state_of(total: u64, free: u64, reusable: u64, kept: u64) -> DiskState {
        let room = DiskSpace {
            total,
            free,
            reusable,
            kept,
        };
        room.state(DiskState::Normal)
    }

    #[test]
    fn the_limits_are_90_and_95_percent_unless_gigabytes_are_free() {
        for (free, expected) in [
            (1000, DiskState::Normal),
            (101, DiskState::Normal),
            (100, DiskState::High),
            (51, DiskState::High),
            (50, DiskState::Full),
            (0, DiskState::Full),
        ] {
            assert_eq!(state_of(1000, free, 0, 0), expected, "{free}");
        }
        assert_eq!(state_of(1000 * GIB, 3 * GIB, 0, 0), DiskState::Normal);
        assert_eq!(state_of(1000 * GIB, GIB, 0, 0), DiskState::Full);
    }

    #[test]
    fn the_space_of_deleted_rows_counts_only_while_some_blocks_are_free() {
        assert_eq!(state_of(1000, 20, 0, 10), DiskState::Full);
        assert_eq!(state_of(1000, 20, 500, 10), DiskState::Normal);
        assert_eq!(state_of(1000, 1, 500, 10), DiskState::Full);
    }

    #[test]
    fn a_small_disk_keeps_a_sixteenth_free_and_makes_checkpoints_earlier() {
        let large = KeptFree::on(1000 * GIB, 6, 4 * MIB);
        assert_eq!((large.free, large.unwritten), (80 * MIB, 4 * MIB));
        let small = KeptFree::on(96 * MIB, 6, 4 * MIB);
        assert_eq!((small.free, small.unwritten), (6 * MIB, MIB * 3 / 10));
    }

    #[test]
    fn between_two_measurements_no_more_is_accepted_than_fits_into_the_free_blocks() {
        let gauge = DiskGauge::default();
        let room = DiskSpace {
            total: 1000,
            free: 500,
            reusable: 0,
            kept: 100,
        };
        gauge.set(&room, 0, 10);
        assert!(gauge.take(DiskUse::Stores, 112));
        assert!(!gauge.take(DiskUse::Stores, 1), "488 / 4 - 10");
        assert!(gauge.take(DiskUse::Serves, 1) && gauge.take(DiskUse::Frees, 1));
        gauge.set(&DiskSpace { free: 100, ..room }, gauge.taken(), 0);
        assert_eq!(*gauge.subscribe().borrow(), DiskState::Full);
        assert!(!gauge.take(DiskUse::Stores, 0));
        assert!(gauge.take(DiskUse::Serves, 1));
        gauge.set(&DiskSpace { free: 6, ..room }, gauge.taken(), 0);
        assert!(!gauge.take(DiskUse::Serves, 1) && gauge.take(DiskUse::Frees, 1));
        gauge.set(
            &DiskSpace {
                free: 15,
                reusable: 300,
                ..room
            },
            gauge.taken(),
            0,
        );
        assert!(
            !gauge.take(DiskUse::Stores, 1),
            "what rows left is not enough"
        );
        gauge.set(
            &DiskSpace {
                free: 30,
                reusable: 300,
                ..room
            },
            gauge.taken(),
            0,
        );
        assert!(gauge.take(DiskUse::Stores, 1));
    }
}
