//! Reads checksums of log entries, to compare replicas.

use redb::ReadableDatabase as _;

use crate::error::{ReadError, RowError};
use crate::log::group::GroupLog;
use crate::log::position::{LogChecksum, LogPosition};
use crate::log::raft_types::Entry;
use crate::log::rows::encode_entry;

/// How many entries one call reads at most.
pub(crate) const CHECKSUMS_MAX: u64 = 4096;

impl GroupLog {
    /// The entries `from..=upto` that are on disk and not purged, at most [`CHECKSUMS_MAX`]. Each
    /// archived one is verified. Blocks.
    pub(crate) fn checksums(&self, from: u64, upto: u64) -> Result<Vec<LogChecksum>, ReadError> {
        let database = self.node_log.database().get().ok_or(ReadError::Closed)?;
        // The transaction begins under the lock, so that no entry is purged or truncated in between.
        let state = self.memory.lock();
        let from = from.max(state.first);
        let end = state.durable.map_or(0, |durable| durable.min(upto) + 1);
        let end = end.min(from.saturating_add(CHECKSUMS_MAX));
        let archived_end = end.min(state.archived.map_or(0, |last| last + 1)).max(from);
        let (_, newest) = state.plan_read(archived_end, end);
        let txn = database.begin_read().map_err(RowError::storage)?;
        drop(state);
        let mut checksums = Vec::new();
        for index in from..archived_end {
            for entry in self.read_archive_at(&txn, index..index + 1, usize::MAX)? {
                checksums.push(checksum(&entry)?);
            }
        }
        for entry in &newest {
            checksums.push(checksum(entry)?);
        }
        Ok(checksums)
    }
}

fn checksum(entry: &Entry) -> Result<LogChecksum, RowError> {
    let mut hasher = crc32fast::Hasher::new();
    encode_entry(entry, |parts| {
        parts.iter().for_each(|part| hasher.update(part));
    })?;
    Ok(LogChecksum {
        position: LogPosition::of(entry.log_id),
        checksum: hasher.finalize(),
    })
}

#[cfg(test)]
mod tests {
    use std::ops::Range;
    use std::path::Path;

    use openraft::EntryPayload;
    use openraft::storage::{IOFlushed, RaftLogReader as _, RaftLogStorage as _};
    use openraft::type_config::TypeConfigExt as _;

    use super::*;
    use crate::Workers;
    use crate::commands::batch::EncodedBatch;
    use crate::disk::Storage;
    use crate::error::fence::Fence;
    use crate::log::raft_types::{Types, log_id};
    use crate::log::rows::{ENTRIES, entry_key};
    use crate::log::{LogHandle, LogOptions, NodeLog};
    use crate::range::{ShardId, StoreKind};

    const MISSING: RowError = RowError::undecodable("log: an entry is missing");
    const SHARD: ShardId = ShardId::initial(StoreKind::Inbox, 0);

    fn open(folder: &Path) -> (NodeLog, LogHandle) {
        let (files, options) = (Storage::files(), LogOptions::with_bytes(1 << 20));
        let log = NodeLog::open(&files, folder, options, Workers::Threads, Fence::new()).unwrap();
        let group = LogHandle(GroupLog::load(&log, SHARD).unwrap());
        (log, group)
    }

    fn entry(index: u64) -> Entry {
        Entry {
            log_id: log_id(1, index),
            payload: EntryPayload::Blank,
        }
    }

    /// Appends entries. If `is_awaited`, waits until they are on disk.
    async fn append(group: &mut LogHandle, entries: Range<u64>, is_awaited: bool) {
        let entries = entries.map(entry);
        let (done, flushed) = Types::oneshot();
        let done = if is_awaited {
            IOFlushed::signal(done)
        } else {
            IOFlushed::noop()
        };
        group.append(entries, done).await.unwrap();
        if is_awaited {
            flushed.await.unwrap().unwrap();
        }
    }

    fn indexes(group: &LogHandle, from: u64, upto: u64) -> Result<Vec<u64>, ReadError> {
        let read = group.0.checksums(from, upto)?.into_iter();
        Ok(read.map(|entry| entry.position.index).collect())
    }

    #[tokio::test]
    async fn only_entries_that_are_on_disk_and_not_purged_are_returned() {
        let temp = tempfile::tempdir().unwrap();
        let (log, mut group) = open(temp.path());
        assert_eq!(indexes(&group, 0, u64::MAX), Ok(vec![]));
        append(&mut group, 0..5, true).await;
        assert_eq!(indexes(&group, 0, u64::MAX), Ok(vec![0, 1, 2, 3, 4]));
        assert_eq!(indexes(&group, 2, 3), Ok(vec![2, 3]));
        assert_eq!(indexes(&group, 5, 9), Ok(vec![]));
        group.truncate_after(Some(log_id(1, 3))).await.unwrap();
        group.purge(log_id(1, 0)).await.unwrap();
        assert_eq!(indexes(&group, 0, u64::MAX), Ok(vec![1, 2, 3]));
        log.close().await;
        append(&mut group, 4..6, false).await;
        assert_eq!(indexes(&group, 0, u64::MAX), Ok(vec![1, 2, 3]));
        log.database().close();
        assert_eq!(indexes(&group, 0, u64::MAX), Err(ReadError::Closed));
    }

    #[tokio::test]
    async fn a_damaged_or_missing_entry_is_reported() {
        let temp = tempfile::tempdir().unwrap();
        let (log, mut group) = open(temp.path());
        append(&mut group, 0..5, true).await;
        // This archives the entries.
        let other = ShardId::from_u64(u64::MAX);
        log.delete_group(other, Vec::new()).await.unwrap();
        let change = |index, value: Option<&[u8]>| {
            let txn = log.database().get_open().unwrap().begin_write().unwrap();
            let mut table = txn.open_table(ENTRIES).unwrap();
            let key = entry_key(SHARD, index);
            let was = match value {
                Some(value) => table.insert(key.as_slice(), value).unwrap(),
                None => table.remove(key.as_slice()).unwrap(),
            };
            let was = was.unwrap().value().to_vec();
            drop(table);
            txn.commit().unwrap();
            was
        };
        let whole = change(2, Some(b"other"));
        let mut flipped = whole.clone();
        flipped[7] ^= 4;
        change(2, Some(&flipped));
        let damaged = RowError::Corrupt { what: "log entry" }.into();
        assert_eq!(indexes(&group, 0, u64::MAX), Err(damaged));
        change(2, Some(&whole));
        for index in [4, 0, 2] {
            change(index, None);
            assert_eq!(indexes(&group, 0, u64::MAX), Err(MISSING.into()), "{index}");
        }
    }

    #[tokio::test]
    async fn a_read_for_replication_reads_no_more_entries_than_it_returns() {
        let temp = tempfile::tempdir().unwrap();
        let (log, mut group) = open(temp.path());
        // They are larger than the journal, so they go to the archive.
        let large = |index| Entry {
            payload: EntryPayload::Normal(EncodedBatch::from_stored(vec![1; 1 << 20].into())),
            ..entry(index)
        };
        let (entries, (done, flushed)) = (Vec::from_iter((0..8).map(large)), Types::oneshot());
        group
            .append(entries, IOFlushed::signal(done))
            .await
            .unwrap();
        flushed.await.unwrap().unwrap();
        group.0.release(7);
        // A read that reaches this entry fails.
        let txn = log.database().get_open().unwrap().begin_write().unwrap();
        txn.open_table(ENTRIES)
            .unwrap()
            .remove(entry_key(SHARD, 7).as_slice())
            .unwrap();
        txn.commit().unwrap();
        assert!(group.try_get_log_entries(0..8).await.is_err());
        assert_eq!(group.limited_get_log_entries(0, 8).await.unwrap().len(), 3);
        log.close().await;
    }
}
