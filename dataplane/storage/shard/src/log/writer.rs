//! Writes the queued operations of all groups together, and decides what goes to the journal and what to the archive.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use redb::Durability;
use tokio::time::Instant;

use crate::disk::checksum::SealedTable;
use crate::disk::database::SharedDatabase;
use crate::error::RowError;
use crate::error::fence::Fence;
use crate::log::archive::{remove_entries, write_meta, write_start};
use crate::log::journal::{Journal, JournalStart, Record};
use crate::log::memory::payload_bytes;
use crate::log::op::Op;
use crate::log::rows::{ENTRIES, committed_key, encode_entry, encode_log_id, entry_key};
use crate::log::unarchived::{Archived, Unarchived};
use crate::range::ShardId;
use crate::runtime::workers::Work;

/// How many purged entries are deleted in one transaction. Deleting costs as much as inserting, so
/// a large purge is divided, to keep appends fast.
const SWEEP_ROWS: u64 = 1024;
/// For the same reason, the oldest records of an almost full journal are archived in steps of this fraction of it.
const ARCHIVE_STEPS: usize = 128;
/// Steps are made between appends if more than so many eighths of the journal are used.
const IDLE_EIGHTHS_MAX: usize = 6;
/// An append makes a step itself if it would use more than so many. So none has to wait until all is archived.
const BUSY_EIGHTHS_MAX: usize = 7;
/// What an entry usually needs in a record besides its commands.
const ENTRY_BYTES: usize = 64;

/// When the write in progress began.
pub(super) type WritingSince = Arc<Mutex<Option<Instant>>>;

/// How many entries a transaction moves to the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Archiving {
    /// None. The transaction only purges.
    Nothing,
    /// Those of the records before this one, because the journal is almost full.
    Before(u32),
    /// All, with those of the current operations. The journal is empty afterwards.
    Everything,
}

pub(super) struct Writer {
    writing_since: WritingSince,
    syncs: Arc<AtomicU64>,
    database: SharedDatabase,
    journal: Journal,
    fence: Fence,
    unarchived: Unarchived,
    /// Purged entries that still have to be deleted: shard, next index, last index.
    sweeps: VecDeque<(ShardId, u64, u64)>,
}

impl Work for Writer {
    type Item = Op;
    /// The operations, and the error if they failed.
    type Done = (Vec<Op>, Result<(), String>);

    fn due_at(&self) -> Option<Instant> {
        let has_work = !self.sweeps.is_empty() || self.bytes_over(IDLE_EIGHTHS_MAX, 0) > 0;
        (has_work && !self.fence.is_tripped()).then(Instant::now)
    }

    fn work(&mut self, ops: Vec<Op>) -> Self::Done {
        let written = self.guarded(|writer| writer.write(&ops));
        (ops, written)
    }

    fn finish(&mut self, (ops, written): Self::Done) {
        match written {
            Ok(()) => ops.into_iter().for_each(Op::complete),
            Err(text) => ops.into_iter().for_each(|op| op.fail(&text)),
        }
    }

    /// Empties the journal, so that the version before can be started on this folder.
    fn end(&mut self) {
        // An engine that failed to open has closed the archive already.
        if self.database.get().is_none() {
            return;
        }
        // An error has fenced the node. The next start replays the journal.
        drop(self.guarded(|writer| {
            if !writer.unarchived.is_empty() || !writer.journal.is_empty() {
                writer.write_archive(&[], Archiving::Everything)?;
            }
            writer.expect_end_marker(false)?;
            writer.journal.close().map_err(RowError::storage)
        }));
    }
}

impl Writer {
    pub(super) fn new(database: SharedDatabase, journal: Journal, fence: Fence) -> Self {
        Self {
            writing_since: WritingSince::default(),
            syncs: Arc::default(),
            database,
            journal,
            fence,
            unarchived: Unarchived::default(),
            sweeps: VecDeque::new(),
        }
    }

    pub(super) fn writing_since(&self) -> WritingSince {
        Arc::clone(&self.writing_since)
    }

    /// Counts the records of the journal and the transactions of the archive. Each takes one sync.
    pub(super) fn syncs(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.syncs)
    }

    /// Runs a write. An error or a panic fences the node. Fails if the node is fenced already.
    fn guarded(
        &mut self,
        write: impl FnOnce(&mut Self) -> Result<(), RowError>,
    ) -> Result<(), String> {
        if self.fence.is_tripped() {
            return Err("the node is fenced".into());
        }
        *self.writing_since.lock() = Some(Instant::now());
        let written = self.fence.damage().clone().guard(|| write(self));
        *self.writing_since.lock() = None;
        let written = written.map_err(|error| error.to_string());
        written.inspect_err(|error| self.fence.trip("writing the log", error))
    }

    fn write(&mut self, ops: &[Op]) -> Result<(), RowError> {
        for op in ops {
            self.note(op);
        }
        if ops.iter().any(Op::needs_whole_archive) {
            return self.write_archive(ops, Archiving::Everything);
        }
        self.write_record(ops)?;
        self.write_votes(ops)
    }

    /// The archive is written first, because an append may follow a purge beyond the end of its log.
    fn write_record(&mut self, ops: &[Op]) -> Result<(), RowError> {
        let record = record_of(ops)?;
        if let Some(archiving) = self.plan(ops, record.as_ref()) {
            self.write_archive(ops, archiving)?;
        }
        match record {
            None => Ok(()),
            Some(record) if self.journal.has_room(&record) => {
                self.journal.mark().map_err(RowError::storage)?;
                self.expect_end_marker(true)?;
                self.syncs.fetch_add(1, Ordering::Relaxed);
                self.journal.append(record).map_err(RowError::storage)
            }
            Some(_too_large) => self.write_archive(&[], Archiving::Everything),
        }
    }

    /// Writes votes and other rows of the meta table. It moves no entry, because an election waits for it.
    fn write_votes(&self, ops: &[Op]) -> Result<(), RowError> {
        if !ops.iter().any(Op::follows_record) {
            return Ok(());
        }
        let database = self.database.get_open()?;
        let txn = database.begin_write().map_err(RowError::storage)?;
        write_meta(&txn, ops.iter().filter(|op| op.follows_record()))?;
        txn.commit().map_err(RowError::storage)?;
        self.syncs.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Stores whether the next start must find the journal's end marker.
    fn expect_end_marker(&mut self, is_marked: bool) -> Result<(), RowError> {
        let start = self.journal.start().marked(is_marked);
        if start != self.journal.start() {
            let txn = self
                .database
                .get_open()?
                .begin_write()
                .map_err(RowError::storage)?;
            write_start(&txn, start)?;
            txn.commit().map_err(RowError::storage)?;
            self.journal.release(start);
        }
        Ok(())
    }

    /// Notes what the archive will have to get for an operation.
    fn note(&mut self, op: &Op) {
        match op {
            Op::Append {
                shard,
                memory,
                epoch,
                entries,
                ..
            } => {
                let record = self.journal.next_number();
                self.unarchived
                    .append(*shard, (memory, *epoch), record, entries);
            }
            Op::Committed { shard, upto } => self.unarchived.commit(*shard, *upto),
            Op::Truncate { shard, from, .. } => {
                self.unarchived.retain(*shard, |index| index < *from);
            }
            Op::Purge {
                shard, from, last, ..
            } => self.note_purge(*shard, *from, *last),
            Op::DeleteGroup { shard, .. } => {
                self.sweeps.retain(|(swept, ..)| swept != shard);
                self.unarchived.delete_group(*shard);
            }
            Op::Vote { .. } | Op::Meta { .. } => {}
        }
    }

    fn note_purge(&mut self, shard: ShardId, from: u64, last: u64) {
        let unarchived = self.unarchived.first_index(shard).unwrap_or(u64::MAX);
        if from < unarchived {
            self.sweeps
                .push_back((shard, from, last.min(unarchived - 1)));
        }
        self.unarchived.retain(shard, |index| index > last);
    }

    /// `None`: the archive is not written.
    fn plan(&self, ops: &[Op], record: Option<&Record>) -> Option<Archiving> {
        let excess = match record {
            Some(record) => self.bytes_over(BUSY_EIGHTHS_MAX, record.len()),
            // The append that comes next must not wait for more than one step.
            None => self.bytes_over(IDLE_EIGHTHS_MAX, 0).min(1),
        };
        if excess > 0 {
            let step = self.journal.capacity().div_ceil(ARCHIVE_STEPS);
            return Some(Archiving::Before(
                self.journal.number_after(step.max(excess)),
            ));
        }
        let is_purge = |op: &Op| matches!(op, Op::Purge { .. });
        let must_purge = !self.sweeps.is_empty() || ops.iter().any(is_purge);
        must_purge.then_some(Archiving::Nothing)
    }

    /// How much more than these eighths the journal would use with `added` bytes.
    fn bytes_over(&self, eighths: usize, added: usize) -> usize {
        (self.journal.used() + added).saturating_sub(self.journal.capacity() / 8 * eighths)
    }

    /// Each transaction also releases the records whose entries are purged or archived.
    fn write_archive(&mut self, ops: &[Op], archiving: Archiving) -> Result<(), RowError> {
        let database = self.database.get_open()?;
        let mut txn = database.begin_write().map_err(RowError::storage)?;
        txn.set_durability(Durability::Immediate)
            .map_err(RowError::storage)?;
        let mut table = txn.open_table(ENTRIES).map_err(RowError::storage)?;
        let archived = self.write_entries(&mut table, ops, archiving)?;
        drop(table);
        let is_due =
            |op: &&Op| op.is_meta() && (archiving == Archiving::Everything || !op.follows_record());
        if ops.iter().any(|op| is_due(&op)) {
            write_meta(&txn, ops.iter().filter(is_due))?;
        }
        let start = self.start_after(archiving);
        if start != self.journal.start() {
            write_start(&txn, start)?;
        }
        txn.commit().map_err(RowError::storage)?;
        self.syncs.fetch_add(1, Ordering::Relaxed);
        self.journal.release(start);
        archived.into_iter().for_each(Archived::tell_group);
        Ok(())
    }

    /// The start of the journal when the entries are archived.
    fn start_after(&self, archiving: Archiving) -> JournalStart {
        let (start, next) = (self.journal.start(), self.journal.next_number());
        if archiving == Archiving::Everything && next > 0 {
            return start.anew();
        }
        let first = self.unarchived.first_record().unwrap_or(next);
        JournalStart { first, ..start }
    }

    fn write_entries(
        &mut self,
        table: &mut SealedTable<'_>,
        ops: &[Op],
        archiving: Archiving,
    ) -> Result<Vec<Archived>, RowError> {
        for op in ops {
            if let Op::Truncate {
                shard, from, last, ..
            } = op
            {
                remove_entries(table, *shard, *from, *last)?;
            } else if let Op::DeleteGroup { shard, .. } = op {
                remove_entries(table, *shard, 0, u64::MAX)?;
            }
        }
        self.sweep(table)?;
        match archiving {
            Archiving::Nothing => Ok(Vec::new()),
            Archiving::Before(first) => self
                .unarchived
                .archive_entries(table, |record| record < first),
            Archiving::Everything => {
                self.unarchived.archive_committed(table)?;
                self.unarchived.archive_entries(table, |_| true)
            }
        }
    }

    fn sweep(&mut self, table: &mut SealedTable<'_>) -> Result<(), RowError> {
        let Some((shard, from, last)) = self.sweeps.pop_front() else {
            return Ok(());
        };
        let upto = last.min(from.saturating_add(SWEEP_ROWS - 1));
        remove_entries(table, shard, from, upto)?;
        if upto < last {
            self.sweeps.push_front((shard, upto + 1, last));
        }
        Ok(())
    }
}

/// The entries and committed positions of these operations. `None`: they have no entries.
fn record_of(ops: &[Op]) -> Result<Option<Record>, RowError> {
    let entries = ops.iter().flat_map(Op::entries);
    let bytes = entries
        .map(|entry| ENTRY_BYTES + payload_bytes(entry))
        .sum();
    if bytes == 0 {
        return Ok(None);
    }
    let mut record = Record::with_capacity(bytes);
    for op in ops {
        if let Op::Append { shard, entries, .. } = op {
            for entry in entries {
                let key = entry_key(*shard, entry.log_id.index);
                encode_entry(entry, |parts| record.add(&key, parts))?;
            }
        } else if let Op::Committed { shard, upto } = op {
            record.add(&committed_key(*shard), &[&encode_log_id(upto)]);
        }
    }
    Ok(Some(record))
}
