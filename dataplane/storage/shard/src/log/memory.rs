//! The part of a group's log that is in memory: its positions and newest entries.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::Arc;

use openraft::EntryPayload;
use parking_lot::{Mutex, MutexGuard};

use crate::log::raft_types::{Entry, LogId, Vote};
use crate::log::sizes::Sizes;
use crate::log::written::WrittenBatches;

/// The part of a group's log that is in memory.
#[derive(Debug)]
pub(super) struct LogMemory {
    state: Mutex<State>,
    /// The proposer that is told when its batches are on disk.
    proposer: Mutex<Option<Arc<WrittenBatches>>>,
}

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) vote: Option<Vote>,
    pub(super) committed: Option<LogId>,
    pub(super) purged: Option<LogId>,
    /// The index of the first entry. Not valid while the log is empty.
    pub(super) first: u64,
    /// The last entry, or the last purged one if the log is empty.
    pub(super) last: Option<LogId>,
    /// The newest entries up to `last`, without gaps. Entries are removed when they are archived and
    /// applied.
    pub(super) tail: VecDeque<Entry>,
    /// The last index that is known to be on disk.
    pub(super) durable: Option<u64>,
    /// The last index that is known to be in the archive.
    pub(super) archived: Option<u64>,
    pub(super) applied: Option<u64>,
    pub(super) sizes: Sizes,
    /// Increased by each truncation, so that an older append does not count as durable.
    pub(super) epoch: u64,
}

impl LogMemory {
    pub(super) const fn new(state: State) -> Self {
        Self {
            state: Mutex::new(state),
            proposer: Mutex::new(None),
        }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Sets the proposer that is told when its batches are on disk.
    pub(super) fn set_proposer(&self, proposer: Arc<WrittenBatches>) {
        *self.proposer.lock() = Some(proposer);
    }

    /// The writer calls this when entries that were queued in `epoch` are on disk.
    pub(super) fn flushed(&self, epoch: u64, entries: &[Entry]) {
        let Some(last) = entries.last() else { return };
        {
            let mut state = self.state.lock();
            if state.epoch == epoch {
                state.durable = state.durable.max(Some(last.log_id.index));
                state.check_invariants();
            }
        }
        if let Some(proposer) = &*self.proposer.lock() {
            proposer.note_written(entries);
        }
    }

    /// The writer calls this when the archive has the entries up to `last` that were queued in `epoch`.
    pub(super) fn archived(&self, epoch: u64, last: u64) {
        let mut state = self.state.lock();
        if state.epoch == epoch {
            state.archived = state.archived.max(Some(last));
            state.trim();
        }
    }

    /// The entries up to `applied` are not needed in memory any more, once they are archived.
    pub(super) fn release(&self, applied: u64) {
        let mut state = self.state.lock();
        state.applied = Some(applied);
        state.trim();
    }
}

impl State {
    fn trim(&mut self) {
        let upto = self.archived.min(self.applied);
        let is_released = |entry: &mut Entry| Some(entry.log_id.index) <= upto;
        while self.tail.pop_front_if(is_released).is_some() {}
    }

    /// How to read the entries `start..end`: the range that must be read from the archive, and the entries that are in
    /// memory.
    pub(super) fn plan_read(&self, start: u64, end: u64) -> (Range<u64>, Vec<Entry>) {
        let (start, end) = (start.max(self.first), end.min(self.next_index()));
        if start >= end {
            return (0..0, Vec::new());
        }
        let tail_start = self.tail.front().map_or(end, |entry| entry.log_id.index);
        let skip = usize::try_from(start.saturating_sub(tail_start)).unwrap_or(usize::MAX);
        let count = usize::try_from(end.saturating_sub(tail_start.max(start))).unwrap_or(0);
        let tail = self.tail.iter().skip(skip).take(count).cloned().collect();
        (start..end.min(tail_start.max(start)), tail)
    }

    pub(super) fn next_index(&self) -> u64 {
        self.last.map_or(0, |id| id.index + 1)
    }

    pub(super) fn has_entries(&self) -> bool {
        self.last
            .is_some_and(|last| self.purged.is_none_or(|purged| purged.index < last.index))
    }

    pub(super) fn append(&mut self, entries: &[Entry]) -> io::Result<()> {
        for entry in entries {
            let index = entry.log_id.index;
            if !self.has_entries() {
                self.first = index;
            } else if index != self.next_index() {
                return Err(io::Error::other("an append would leave a gap in the log"));
            }
            self.last = Some(entry.log_id);
            self.sizes.add(index, payload_bytes(entry));
            self.tail.push_back(entry.clone());
        }
        self.check_invariants();
        Ok(())
    }

    /// Removes the entries after `last`. Does not change what is purged.
    pub(super) fn truncate_after(&mut self, last: Option<LogId>) {
        let keep = last.or(self.purged);
        if keep.map(|id| id.index) >= self.last.map(|id| id.index) {
            return;
        }
        let next = keep.map_or(0, |id| id.index + 1);
        while self
            .tail
            .back()
            .is_some_and(|entry| entry.log_id.index >= next)
        {
            self.tail.pop_back();
        }
        self.sizes.truncate(next);
        self.last = keep;
        self.durable = self.durable.min(keep.map(|id| id.index));
        self.archived = self.archived.min(keep.map(|id| id.index));
        self.epoch += 1;
        self.check_invariants();
    }

    pub(super) fn purge(&mut self, upto: LogId) {
        while self
            .tail
            .front()
            .is_some_and(|entry| entry.log_id.index <= upto.index)
        {
            self.tail.pop_front();
        }
        self.sizes.purge(upto.index);
        self.purged = Some(upto);
        self.first = upto.index + 1;
        if self.last.is_none_or(|last| last.index < upto.index) {
            self.last = Some(upto);
        }
        self.check_invariants();
    }

    #[inline]
    fn check_invariants(&self) {
        let last = self.last.map(|id| id.index);
        debug_assert!(self.durable <= last, "a removed entry is not durable");
        if let (Some(front), Some(back)) = (self.tail.front(), self.tail.back()) {
            let (from, to) = (front.log_id.index, back.log_id.index);
            debug_assert_eq!(Some(to), last, "the tail ends with the log");
            debug_assert_eq!(to - from + 1, self.tail.len() as u64, "and has no gaps");
        }
    }
}

/// The length of the commands in an entry.
pub(crate) fn payload_bytes(entry: &Entry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(batch) => batch.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}
