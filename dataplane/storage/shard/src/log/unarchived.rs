//! The entries and committed positions that the archive does not have yet.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::disk::checksum::{SealedTable, Tag, insert_sealed};
use crate::error::RowError;
use crate::log::memory::LogMemory;
use crate::log::raft_types::{Entry, LogId};
use crate::log::rows::{committed_key, encode_log_id, insert_entry};
use crate::range::ShardId;

/// Bounded by the size of the journal.
#[derive(Debug, Default)]
pub(super) struct Unarchived {
    groups: BTreeMap<ShardId, GroupEntries>,
    committed: BTreeMap<ShardId, LogId>,
}

/// The last entries of a group, without gaps.
#[derive(Debug)]
struct GroupEntries {
    memory: Arc<LogMemory>,
    /// That of the last append.
    epoch: u64,
    /// Each with the number of its record in the journal.
    entries: VecDeque<(u32, Entry)>,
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
    pub(super) fn is_empty(&self) -> bool {
        self.first_record().is_none() && self.committed.is_empty()
    }

    /// The oldest record of the journal that has one of the entries.
    pub(super) fn first_record(&self) -> Option<u32> {
        let oldest = self
            .groups
            .values()
            .filter_map(|group| group.entries.front());
        oldest.map(|(record, _)| *record).min()
    }

    /// `record`: the number of the record that will have the entries.
    pub(super) fn append(
        &mut self,
        shard: ShardId,
        (memory, epoch): (&Arc<LogMemory>, u64),
        record: u32,
        entries: &[Entry],
    ) {
        let group = self.groups.entry(shard).or_insert_with(|| GroupEntries {
            memory: Arc::clone(memory),
            epoch,
            entries: VecDeque::new(),
        });
        group.epoch = epoch;
        let in_record = |entry: &Entry| (record, entry.clone());
        group.entries.extend(entries.iter().map(in_record));
    }

    pub(super) fn commit(&mut self, shard: ShardId, upto: LogId) {
        self.committed.insert(shard, upto);
    }

    /// The index of a group's first entry that is not archived.
    pub(super) fn first_index(&self, shard: ShardId) -> Option<u64> {
        Some(self.groups.get(&shard)?.entries.front()?.1.log_id.index)
    }

    /// Forgets the entries of a group whose index is not kept.
    pub(super) fn retain(&mut self, shard: ShardId, is_kept: impl Fn(u64) -> bool) {
        let Some(group) = self.groups.get_mut(&shard) else {
            return;
        };
        group
            .entries
            .retain(|(_, entry)| is_kept(entry.log_id.index));
    }

    pub(super) fn delete_group(&mut self, shard: ShardId) {
        self.groups.remove(&shard);
        self.committed.remove(&shard);
    }

    /// Moves the entries of the oldest records to the archive: those for whose number `is_moved` holds.
    pub(super) fn archive_entries(
        &mut self,
        table: &mut SealedTable<'_>,
        is_moved: impl Fn(u32) -> bool,
    ) -> Result<Vec<Archived>, RowError> {
        let mut archived = Vec::new();
        for (shard, group) in &mut self.groups {
            let mut last = None;
            while let Some((_, entry)) = group.entries.pop_front_if(|(record, _)| is_moved(*record))
            {
                insert_entry(table, *shard, &entry)?;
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
