//! The log of one group, as openraft uses it.

mod alone;
mod checksums;

use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;

use futures_util::{Stream, StreamExt as _, stream};
use openraft::OptionalSend;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use redb::{ReadTransaction, ReadableDatabase as _, ReadableTable as _};
use tokio::sync::oneshot;

use crate::bytes_io::Reader;
use crate::error::{RowError, catch_damage};
use crate::log::memory::{LogMemory, State, payload_bytes};
use crate::log::node_log::NodeLog;
use crate::log::op::Op;
use crate::log::raft_types::{Entry, LogId, Types, Vote};
use crate::log::rows::{
    ENTRIES, META, MetaKind, committed_key, decode_entry, entry_key, meta_key, read_log_id,
    read_meta, read_vote,
};
use crate::log::sizes::Sizes;
use crate::log::written::WrittenBatches;
use crate::range::ShardId;

pub(crate) use self::alone::{LogEnd, write_alone};

/// How many entries are read from disk in one step of a replay.
const REPLAY_ENTRIES: u64 = 256;
/// Approximate bytes of entries that one read for replication returns. A single entry may be
/// larger.
const READ_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The log of one group.
#[derive(Debug)]
pub(crate) struct GroupLog {
    shard: ShardId,
    node_log: NodeLog,
    memory: Arc<LogMemory>,
}

impl GroupLog {
    /// Reads the state of a group's log from the archive, which must have all of it. Blocks.
    pub(crate) fn load(node_log: &NodeLog, shard: ShardId) -> Result<Arc<Self>, RowError> {
        let state = catch_damage(|| load_state(node_log, shard))?;
        let group = Arc::new(Self {
            shard,
            node_log: node_log.clone(),
            memory: Arc::new(LogMemory::new(state)),
        });
        catch_damage(|| group.sweep_leftovers())?;
        Ok(group)
    }

    /// The last index that is on this node's disk.
    pub(crate) fn durable_index(&self) -> u64 {
        self.memory.lock().durable.unwrap_or(0)
    }

    /// The last purged index.
    pub(crate) fn purged(&self) -> Option<u64> {
        self.memory.lock().purged.map(|id| id.index)
    }

    /// Approximate bytes of the entries that were added since the log was opened and are not
    /// purged.
    pub(crate) fn bytes(&self) -> u64 {
        self.memory.lock().sizes.bytes()
    }

    /// The index after which there are at most `bytes` of entries, approximately. 0 if the log is
    /// smaller.
    pub(crate) fn index_before_last(&self, bytes: u64) -> u64 {
        self.memory.lock().sizes.index_before_last(bytes)
    }

    /// Sets the proposer that is told when its batches are on disk. Any other one waits for their commit.
    pub(crate) fn set_proposer(&self, proposer: Arc<WrittenBatches>) {
        self.memory.set_proposer(proposer);
    }

    /// Entries up to `applied` are applied, so they may leave the memory.
    pub(crate) fn release(&self, applied: u64) {
        self.memory.release(applied);
    }

    /// Deletes purged entries that are still in the file because the process ended in between.
    fn sweep_leftovers(&self) -> Result<(), RowError> {
        let Some(upto) = self.memory.lock().purged else {
            return Ok(());
        };
        let range = entry_key(self.shard, 0)..=entry_key(self.shard, upto.index);
        let txn = self
            .node_log
            .database()
            .get_open()?
            .begin_read()
            .map_err(RowError::storage)?;
        let table = txn.open_table(ENTRIES).map_err(RowError::storage)?;
        let mut rows = table
            .range(range.start().as_slice()..=range.end().as_slice())
            .map_err(RowError::storage)?;
        let Some(first) = rows.next() else {
            return Ok(());
        };
        let (key, _) = first.map_err(RowError::storage)?;
        let from = index_of(key.value())?;
        self.node_log.push(Op::Purge {
            shard: self.shard,
            from,
            last: upto.index,
            upto,
        });
        Ok(())
    }

    /// Reads entries from the archive, and stops early after the one that exceeds `bytes_max`. Blocks.
    fn read_archive(&self, range: Range<u64>, bytes_max: usize) -> Result<Vec<Entry>, RowError> {
        let txn = self.node_log.database().get_open()?.begin_read();
        self.read_archive_at(&txn.map_err(RowError::storage)?, range, bytes_max)
    }

    fn read_archive_at(
        &self,
        txn: &ReadTransaction,
        range: Range<u64>,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, RowError> {
        let table = txn.open_table(ENTRIES).map_err(RowError::storage)?;
        let (from, until) = (
            entry_key(self.shard, range.start),
            entry_key(self.shard, range.end),
        );
        let (mut entries, mut bytes) = (Vec::new(), 0);
        for row in table
            .range(from.as_slice()..until.as_slice())
            .map_err(RowError::storage)?
        {
            let (key, value) = row.map_err(RowError::storage)?;
            let entry = decode_entry(key.value(), value.value())?;
            let expected = range.start + u64::try_from(entries.len()).unwrap_or(u64::MAX);
            if entry.log_id.index != expected {
                return Err(RowError::undecodable("log: an entry is missing"));
            }
            bytes += payload_bytes(&entry);
            entries.push(entry);
            if bytes > bytes_max {
                return Ok(entries);
            }
        }
        if range.start + u64::try_from(entries.len()).unwrap_or(u64::MAX) != range.end {
            return Err(RowError::undecodable("log: an entry is missing"));
        }
        Ok(entries)
    }
}

/// The log of a group, as openraft holds it.
#[derive(Debug, Clone)]
pub(crate) struct LogHandle(pub(crate) Arc<GroupLog>);

impl LogHandle {
    /// The result may end early once it has more than `bytes_max`.
    async fn read(&self, start: u64, end: u64, bytes_max: usize) -> io::Result<Vec<Entry>> {
        loop {
            let ((archived, tail), epoch) = {
                let state = self.0.memory.lock();
                (state.plan_read(start, end), state.epoch)
            };
            if archived.is_empty() {
                return Ok(tail);
            }
            let first = archived.start;
            let read = self.read_planned(archived, tail, bytes_max).await;
            // A truncation or a purge may have reached the archive between the plan and the read.
            let state = self.0.memory.lock();
            if state.epoch != epoch || (read.is_err() && state.first > first) {
                continue;
            }
            if let Err(error @ RowError::Corrupt { .. }) = &read {
                self.0.node_log.damage().report(error);
            }
            return read.map_err(io::Error::other);
        }
    }

    async fn read_planned(
        &self,
        archived: Range<u64>,
        tail: Vec<Entry>,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, RowError> {
        let (group, last_archived) = (Arc::clone(&self.0), archived.end - 1);
        let workers = self.0.node_log.workers();
        let read = workers
            .run(move || catch_damage(|| group.read_archive(archived, bytes_max)))
            .await;
        let mut entries =
            read.ok_or_else(|| RowError::Storage("reading the log panicked".into()))??;
        if entries
            .last()
            .is_some_and(|last| last.log_id.index == last_archived)
        {
            entries.extend(tail);
        }
        Ok(entries)
    }
}

impl RaftLogReader<Types> for LogHandle {
    async fn entries_stream<RB>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = io::Result<Entry>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let log = self.clone();
        let (start, end) = bounds(&range);
        let end = end.min(self.0.memory.lock().next_index());
        stream::unfold(start, move |start| {
            let log = log.clone();
            async move {
                if start >= end {
                    return None;
                }
                let until = end.min(start.saturating_add(REPLAY_ENTRIES));
                Some((log.read(start, until, usize::MAX).await, until))
            }
        })
        .flat_map(|step| match step {
            Ok(entries) => stream::iter(entries.into_iter().map(Ok).collect::<Vec<_>>()),
            Err(error) => stream::iter(vec![Err(error)]),
        })
        .boxed()
    }

    async fn try_get_log_entries<RB>(&mut self, range: RB) -> io::Result<Vec<Entry>>
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let (start, end) = bounds(&range);
        self.read(start, end, usize::MAX).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let mut entries = self
            .read(
                start,
                end.min(start.saturating_add(REPLAY_ENTRIES)),
                READ_BYTES_MAX,
            )
            .await?;
        let mut bytes = 0;
        let within = entries.iter().take_while(|entry| {
            let is_within = bytes <= READ_BYTES_MAX;
            bytes += payload_bytes(entry);
            is_within
        });
        let count = within.count();
        entries.truncate(count);
        Ok(entries)
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.0.memory.lock().vote)
    }
}

impl RaftLogStorage<Types> for LogHandle {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let state = self.0.memory.lock();
        Ok(LogState {
            last_purged_log_id: state.purged,
            last_log_id: state.last,
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let (done, answer) = oneshot::channel();
        self.0.node_log.push(Op::Vote {
            shard: self.0.shard,
            vote: *vote,
            done,
        });
        answer.await.map_err(io::Error::other)??;
        // The vote is durable. Only now may readers see it.
        self.0.memory.lock().vote = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.0.memory.lock().committed = committed;
        if let Some(upto) = committed {
            self.0.node_log.push(Op::Committed {
                shard: self.0.shard,
                upto,
            });
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.0.memory.lock().committed)
    }

    async fn append<I>(&mut self, entries: I, done: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let epoch = {
            let mut state = self.0.memory.lock();
            state.append(&entries)?;
            state.epoch
        };
        self.0.node_log.push(Op::Append {
            shard: self.0.shard,
            memory: Arc::clone(&self.0.memory),
            epoch,
            entries,
            done,
        });
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let (from, old_last) = {
            let mut state = self.0.memory.lock();
            let old_last = state.last.map_or(0, |id| id.index);
            state.truncate_after(last);
            (state.next_index(), old_last)
        };
        let (done, answer) = oneshot::channel();
        self.0.node_log.push(Op::Truncate {
            shard: self.0.shard,
            from,
            last: old_last,
            done,
        });
        // Raft applies the entries that replace these before they are durable. A checkpoint of that state beside the
        // former entries could not be opened.
        answer.await.map_err(io::Error::other)?
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let (from, last) = {
            let mut state = self.0.memory.lock();
            let (from, last) = (state.first, state.last.map_or(0, |id| id.index));
            state.purge(upto);
            (from, last.min(upto.index))
        };
        self.0.node_log.push(Op::Purge {
            shard: self.0.shard,
            from,
            last,
            upto,
        });
        Ok(())
    }
}

fn load_state(node_log: &NodeLog, shard: ShardId) -> Result<State, RowError> {
    let txn = node_log
        .database()
        .get_open()?
        .begin_read()
        .map_err(RowError::storage)?;
    let meta = txn.open_table(META).map_err(RowError::storage)?;
    let position = |value: &[u8]| read_log_id(&mut Reader::new(value));
    let vote = read_meta(&meta, &meta_key(MetaKind::Vote, shard), read_vote)?;
    let purged = read_meta(&meta, &meta_key(MetaKind::Purged, shard), position)?;
    let entries = txn.open_table(ENTRIES).map_err(RowError::storage)?;
    let end = committed_key(shard);
    let committed = read_meta(&entries, &end, position)?;
    let start = purged.map_or(0, |id| id.index + 1);
    let from = entry_key(shard, start);
    let mut rows = entries
        .range(from.as_slice()..end.as_slice())
        .map_err(RowError::storage)?;
    let last = rows.next_back().transpose().map_err(RowError::storage)?;
    let last = last
        .map(|(key, value)| decode_entry(key.value(), value.value()))
        .transpose()?;
    let last = last.map(|entry| entry.log_id);
    let first = rows.next().transpose().map_err(RowError::storage)?;
    let first = first.map(|(key, _)| index_of(key.value())).transpose()?;
    // If there is a single entry, it is the first and the last one.
    let first = first.or_else(|| last.map(|id| id.index));
    if let (Some(purged), Some(first)) = (purged, first)
        && first != purged.index + 1
    {
        return Err(RowError::undecodable("log: an entry is missing"));
    }
    Ok(State {
        vote,
        committed,
        purged,
        first: first.unwrap_or(start),
        last: last.or(purged),
        tail: VecDeque::new(),
        durable: last.map(|id| id.index),
        archived: last.map(|id| id.index),
        applied: None,
        sizes: Sizes::default(),
        epoch: 0,
    })
}

fn index_of(entry_key: &[u8]) -> Result<u64, RowError> {
    let index = entry_key.get(8..).and_then(|index| index.try_into().ok());
    index
        .map(u64::from_be_bytes)
        .ok_or(RowError::undecodable("log entry"))
}

fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(end) => end.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    (start, end)
}
