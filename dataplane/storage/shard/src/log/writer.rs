//! Writes the queued operations of all groups together, and decides what goes to the journal and what to the archive.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use parking_lot::Mutex;
use redb::Durability;
use tessera_tenancy::ClusterLevel;
use tokio::time::Instant;

use crate::checksum::SealedTable;
use crate::database::SharedDatabase;
use crate::error::RowError;
use crate::fence::Fence;
use crate::level::KnownLevel;
use crate::log::archive::{remove_entries, write_meta, write_nonce};
use crate::log::journal::{Journal, Record};
use crate::log::op::Op;
use crate::log::rows::{ENTRIES, committed_key, encode_entry, encode_log_id, entry_key};
use crate::log::unarchived::{Archived, Unarchived, cost};
use crate::range::ShardId;
use crate::workers::Work;

/// How many purged entries are deleted in one transaction. Deleting costs as much as inserting, so
/// a large purge is divided, to keep appends fast.
const SWEEP_ROWS: u64 = 1024;
/// For the same reason, the entries of an almost full journal are archived in steps of this fraction of it.
const ARCHIVE_STEPS: usize = 64;
/// Steps are made between appends. An append makes one itself only if the unarchived entries are more than this many times the
/// room that is left. So none has to wait for all of them when the journal is full.
const UNARCHIVED_PER_ROOM: usize = 3;

/// When the write in progress began.
pub(super) type WritingSince = Arc<Mutex<Option<Instant>>>;

/// How many entries a transaction moves to the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Archiving {
    /// None. The transaction only purges.
    Nothing,
    /// About this many bytes, because the journal is almost full.
    Step(usize),
    /// All, with those of the current operations. The journal starts again.
    Everything,
}

pub(super) struct Writer {
    writing_since: WritingSince,
    database: SharedDatabase,
    journal: Journal,
    level: KnownLevel,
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
        let has_work = !self.sweeps.is_empty() || self.journal.is_almost_full();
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
            writer.journal.close().map_err(RowError::storage)
        }));
    }
}

impl Writer {
    pub(super) fn new(
        database: SharedDatabase,
        journal: Journal,
        level: KnownLevel,
        fence: Fence,
    ) -> Self {
        Self {
            writing_since: WritingSince::default(),
            database,
            journal,
            level,
            fence,
            unarchived: Unarchived::default(),
            sweeps: VecDeque::new(),
        }
    }

    pub(super) fn writing_since(&self) -> WritingSince {
        Arc::clone(&self.writing_since)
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
        let written = catch_unwind(AssertUnwindSafe(|| write(self)));
        *self.writing_since.lock() = None;
        let written = match written {
            Ok(written) => written.map_err(|error| error.to_string()),
            Err(_panic) => Err("a panic".into()),
        };
        written.inspect_err(|error| self.fence.trip("writing the log", error))
    }

    /// The archive is written first, because an append may follow a purge beyond the end of its log.
    fn write(&mut self, ops: &[Op]) -> Result<(), RowError> {
        let bytes = ops.iter().map(|op| self.note(op)).sum();
        let archiving = self.plan(ops, bytes);
        if let Some(archiving) = archiving {
            self.write_archive(ops, archiving)?;
        }
        if archiving != Some(Archiving::Everything) && bytes > 0 {
            let record = record_of(ops, bytes)?;
            self.journal.append(record).map_err(RowError::storage)?;
        }
        Ok(())
    }

    /// Notes what the archive will have to get for an operation. Returns the bytes that it appends.
    fn note(&mut self, op: &Op) -> usize {
        match op {
            Op::Append {
                shard,
                memory,
                epoch,
                entries,
                ..
            } => {
                self.unarchived.append(*shard, (memory, *epoch), entries);
                return entries.iter().map(cost).sum();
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
        0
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
    fn plan(&self, ops: &[Op], bytes: usize) -> Option<Archiving> {
        if !self.level.allows(ClusterLevel::JOURNAL)
            || bytes >= self.journal.room()
            || ops.iter().any(Op::needs_whole_archive)
        {
            return Some(Archiving::Everything);
        }
        let must_purge = !self.sweeps.is_empty() || ops.iter().any(Op::is_meta);
        let step = self.journal.capacity().div_ceil(ARCHIVE_STEPS);
        let allowed = UNARCHIVED_PER_ROOM * (self.journal.room() - bytes);
        let excess = self.unarchived.bytes().saturating_sub(allowed);
        let is_step_due = excess > 0 || (bytes == 0 && self.journal.is_almost_full());
        // This costs little more than the transaction itself, and keeps the journal short.
        let is_little = self.unarchived.bytes() <= 2 * step + (UNARCHIVED_PER_ROOM + 1) * bytes;
        match (is_step_due, must_purge) {
            (false, false) => None,
            _ if is_little => Some(Archiving::Everything),
            (true, _) => Some(Archiving::Step(step.max(excess))),
            (false, true) => Some(Archiving::Nothing),
        }
    }

    fn write_archive(&mut self, ops: &[Op], archiving: Archiving) -> Result<(), RowError> {
        let database = self.database.get_open()?;
        let mut txn = database.begin_write().map_err(RowError::storage)?;
        txn.set_durability(Durability::Immediate)
            .map_err(RowError::storage)?;
        let mut table = txn.open_table(ENTRIES).map_err(RowError::storage)?;
        let archived = self.write_entries(&mut table, ops, archiving)?;
        drop(table);
        if ops.iter().any(Op::is_meta) {
            write_meta(&txn, ops)?;
        }
        let must_restart = archiving == Archiving::Everything && !self.journal.is_empty();
        if must_restart {
            write_nonce(&txn, self.journal.next_nonce())?;
        }
        txn.commit().map_err(RowError::storage)?;
        if must_restart {
            self.journal.restart();
        }
        archived.into_iter().for_each(Archived::tell_group);
        Ok(())
    }

    fn write_entries(
        &mut self,
        table: &mut SealedTable<'_>,
        ops: &[Op],
        archiving: Archiving,
    ) -> Result<Vec<Archived>, RowError> {
        for op in ops {
            if let Op::Truncate { shard, from, last } = op {
                remove_entries(table, *shard, *from, *last)?;
            } else if let Op::DeleteGroup { shard, .. } = op {
                remove_entries(table, *shard, 0, u64::MAX)?;
            }
        }
        self.sweep(table)?;
        match archiving {
            Archiving::Nothing => Ok(Vec::new()),
            Archiving::Step(bytes) => self.unarchived.archive_entries(table, bytes),
            Archiving::Everything => {
                self.unarchived.archive_committed(table)?;
                self.unarchived.archive_entries(table, usize::MAX)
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

/// The entries and committed positions of these operations. The entries have about `bytes`.
fn record_of(ops: &[Op], bytes: usize) -> Result<Record, RowError> {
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
    Ok(record)
}
