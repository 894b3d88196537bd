//! The entries and committed positions that the archive does not have yet.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::checksum::{SealedTable, Tag, insert_sealed};
use crate::error::RowError;
use crate::log::memory::{LogMemory, payload_bytes};
use crate::log::rows::{committed_key, encode_log_id, insert_entry};
use crate::raft_types::{Entry, LogId};
use crate::range::ShardId;

/// What an entry costs in addition to its commands: in the journal, and as a row of the archive.
const ENTRY_COST: usize = 64;

/// Bounded by the size of the journal.
#[derive(Debug, Default)]
pub(super) struct Unarchived {
    groups: BTreeMap<ShardId, GroupEntries>,
    committed: BTreeMap<ShardId, LogId>,
    bytes: usize,
}

/// The last entries of a group, without gaps.
#[derive(Debug)]
struct GroupEntries {
    memory: Arc<LogMemory>,
    /// That of the last append.
    epoch: u64,
    entries: VecDeque<Entry>,
}

/// Entries that a transaction has written to the archive.
#[must_use = "the group keeps the entries in memory until it is told"]
pub(super) struct Archived {
    memory: Arc<LogMemory>,
    epoch: u64,
    last: u64,
}

impl Archived {
    /// Call this after the commit.
    pub(super) fn tell_group(self) {
        self.memory.archived(self.epoch, self.last);
    }
}

impl Unarchived {
    /// Approximate bytes of the entries.
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes == 0 && self.committed.is_empty()
    }

    pub(super) fn append(
        &mut self,
        shard: ShardId,
        (memory, epoch): (&Arc<LogMemory>, u64),
        entries: &[Entry],
    ) {
        let group = self.groups.entry(shard).or_insert_with(|| GroupEntries {
            memory: Arc::clone(memory),
            epoch,
            entries: VecDeque::new(),
        });
        group.epoch = epoch;
        group.entries.extend(entries.iter().cloned());
        self.bytes += entries.iter().map(cost).sum::<usize>();
    }

    pub(super) fn commit(&mut self, shard: ShardId, upto: LogId) {
        self.committed.insert(shard, upto);
    }

    /// The index of a group's first entry that is not archived.
    pub(super) fn first_index(&self, shard: ShardId) -> Option<u64> {
        Some(self.groups.get(&shard)?.entries.front()?.log_id.index)
    }

    /// Forgets the entries of a group whose index is not kept.
    pub(super) fn retain(&mut self, shard: ShardId, is_kept: impl Fn(u64) -> bool) {
        let Some(group) = self.groups.get_mut(&shard) else {
            return;
        };
        group.entries.retain(|entry| {
            let is_kept = is_kept(entry.log_id.index);
            self.bytes -= if is_kept { 0 } else { cost(entry) };
            is_kept
        });
    }

    pub(super) fn delete_group(&mut self, shard: ShardId) {
        self.retain(shard, |_| false);
        self.groups.remove(&shard);
        self.committed.remove(&shard);
    }

    /// Moves about `bytes` of entries to the archive, the oldest of each group first.
    pub(super) fn archive_entries(
        &mut self,
        table: &mut SealedTable<'_>,
        bytes: usize,
    ) -> Result<Vec<Archived>, RowError> {
        let (goal, mut archived) = (self.bytes.saturating_sub(bytes), Vec::new());
        for (shard, group) in &mut self.groups {
            let mut last = None;
            while let Some(entry) = group.entries.pop_front_if(|_| self.bytes > goal) {
                insert_entry(table, *shard, &entry)?;
                self.bytes -= cost(&entry);
                last = Some(entry.log_id.index);
            }
            archived.extend(last.map(|last| Archived {
                memory: Arc::clone(&group.memory),
                epoch: group.epoch,
                last,
            }));
        }
        self.groups.retain(|_, group| !group.entries.is_empty());
        Ok(archived)
    }

    /// Moves the committed positions to the archive, which must have all entries.
    pub(super) fn archive_committed(
        &mut self,
        table: &mut SealedTable<'_>,
    ) -> Result<(), RowError> {
        for (shard, upto) in std::mem::take(&mut self.committed) {
            let (key, value) = (committed_key(shard), encode_log_id(&upto));
            insert_sealed(table, Tag::Meta, &key, &[&value]).map_err(RowError::storage)?;
        }
        Ok(())
    }
}

/// Approximate bytes that an entry needs in the journal or the archive.
pub(super) fn cost(entry: &Entry) -> usize {
    ENTRY_COST + payload_bytes(entry)
}
