//! Counts the work of applying commands, for each slot.
//!
//! Queries are not counted. Only a leader answers them, so their share would go wherever a range's leader goes, and each
//! node in turn would seem to be the one with too much.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::range::slots::{SLOTS, Slot};

/// Work is counted in bytes of commands. Each command counts as so many more.
pub(crate) const WORK_PER_COMMAND: u64 = 1_024;

/// The work of one replica since it was opened.
pub(crate) struct WorkCounters(Box<[AtomicU64; SLOTS]>);

impl WorkCounters {
    pub(crate) fn new() -> Self {
        Self(Box::new([const { AtomicU64::new(0) }; SLOTS]))
    }

    pub(crate) fn note_command(&self, slot: Slot, command: &[u8]) {
        let work = WORK_PER_COMMAND + command.len() as u64;
        self.0[usize::from(slot.0)].fetch_add(work, Ordering::Relaxed);
    }

    pub(crate) fn of(&self, slot: Slot) -> u64 {
        self.0[usize::from(slot.0)].load(Ordering::Relaxed)
    }
}
