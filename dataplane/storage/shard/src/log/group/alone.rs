//! Makes this node the only member of its groups, by writing to their logs while the engine is
//! closed.

use std::collections::BTreeSet;

use openraft::EntryPayload;
use redb::Database;
use tessera_tenancy::NodeId;

use crate::disk::checksum::{Tag, insert_sealed};
use crate::error::RowError;
use crate::log::archive::remove_entries;
use crate::log::group::{GroupLog, REPLAY_ENTRIES};
use crate::log::raft_types::{Entry, LogId, Membership, Vote, log_id};
use crate::log::rows::{
    ENTRIES, META, MetaKind, encode_log_id, encode_vote, insert_entry, meta_key,
};
use crate::range::ShardId;

/// The new term is the next multiple of this. The lost nodes may have reached later terms than this
/// node knows, but not so many.
const TERM_STEP: u64 = 1 << 32;

/// Where the log of a group ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LogEnd {
    pub(crate) shard: ShardId,
    /// The last entry.
    pub(crate) last: LogId,
    /// The latest term that this node knows.
    pub(crate) term: u64,
    /// The last entry is in the state, but not in the log.
    pub(crate) is_only_in_state: bool,
}

impl LogEnd {
    /// The log of a shard that a split will create. Its state will begin at `first`.
    pub(crate) const fn of_child(shard: ShardId, first: LogId) -> Self {
        Self {
            shard,
            last: first,
            term: 0,
            is_only_in_state: true,
        }
    }
}

impl GroupLog {
    /// Where the log ends, if the state contains the entries up to `applied`. `None`: there are no
    /// entries in either.
    pub(crate) fn end(&self, applied: Option<LogId>) -> Option<LogEnd> {
        let memory = self.memory.lock();
        let index = |id: Option<LogId>| id.map(|id| id.index);
        let is_only_in_state = index(applied) > index(memory.last);
        let last = if is_only_in_state {
            applied?
        } else {
            memory.last?
        };
        let voted = memory.vote.map_or(0, |vote| vote.leader_id.term);
        Some(LogEnd {
            shard: self.shard,
            last,
            term: voted.max(last.leader_id.term),
            is_only_in_state,
        })
    }

    /// Visits the entries after `applied`. Blocks.
    pub(crate) fn visit_after(
        &self,
        applied: Option<LogId>,
        mut visit: impl FnMut(Entry),
    ) -> Result<(), RowError> {
        let (first, end) = {
            let memory = self.memory.lock();
            (memory.first, memory.next_index())
        };
        let mut from = applied.map_or(0, |id| id.index + 1).max(first);
        while from < end {
            let until = end.min(from + REPLAY_ENTRIES);
            self.read_archive(from..until, usize::MAX)?
                .into_iter()
                .for_each(&mut visit);
            from = until;
        }
        Ok(())
    }
}

/// Makes `node` the only member of these groups, in a new term. Everything is durable when this
/// returns; after an error nothing has changed. Blocks.
pub(crate) fn write_alone(
    database: &Database,
    node: NodeId,
    ends: &[LogEnd],
) -> Result<(), RowError> {
    let txn = database.begin_write().map_err(RowError::storage)?;
    let mut entries = txn.open_table(ENTRIES).map_err(RowError::storage)?;
    let mut meta = txn.open_table(META).map_err(RowError::storage)?;
    for end in ends {
        let (shard, last) = (end.shard, end.last);
        let mut put = |kind, value: &[u8]| {
            insert_sealed(&mut meta, Tag::Meta, &meta_key(kind, shard), &[value])
                .map_err(RowError::storage)
        };
        if end.is_only_in_state {
            // A log has no gaps, so it must begin after the last entry.
            remove_entries(&mut entries, shard, 0, last.index)?;
            put(MetaKind::Purged, &encode_log_id(&last))?;
        }
        let term = (end.term / TERM_STEP + 1) * TERM_STEP;
        put(
            MetaKind::Vote,
            &encode_vote(&Vote::new_committed(term, node.0)),
        )?;
        let alone = Membership::new_with_defaults(vec![BTreeSet::from([node.0])], []);
        let entry = Entry {
            log_id: log_id(term, last.index + 1),
            payload: EntryPayload::Membership(alone),
        };
        insert_entry(&mut entries, shard, &entry)?;
    }
    drop((entries, meta));
    txn.commit().map_err(RowError::storage)
}
