//! The log is the same after a power failure, whichever entries were in the journal and which in the archive.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::storage::{IOFlushed, RaftLogReader as _, RaftLogStorage as _};
use openraft::type_config::TypeConfigExt as _;
use proptest::collection::vec;
use proptest::prelude::*;

use super::disk::TestDisk;
use super::kit::{add, count, open, open_store, options, tenant};
use crate::commands::batch::EncodedBatch;
use crate::disk::Storage;
use crate::disk::folder::{ARCHIVE_FILE, JOURNAL_FILE};
use crate::error::fence::Fence;
use crate::log::raft_types::{Entry, Types, Vote, log_id};
use crate::log::{GroupLog, LogHandle, LogOptions, NodeLog};
use crate::{Engine, ShardId, Workers};

const JOURNAL_BYTES: usize = 32 * 1024;
/// The first append stores in the archive that the journal has an end marker.
const FIRST_APPEND_SYNCS: u64 = 1;

/// A log with two groups, and the entries that each must have.
struct Logs {
    log: NodeLog,
    groups: [(LogHandle, Vec<Entry>); 2],
    term: u64,
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Append {
        bytes: usize,
    },
    /// So many entries are removed, and one is appended.
    Truncate(usize),
    Purge(usize),
    /// A purge beyond the last entry, as after a snapshot.
    Skip,
    Vote,
    PowerFailure,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        40 => (0..2_500usize).prop_map(|bytes| Step::Append { bytes }),
        1 => Just(Step::Append { bytes: JOURNAL_BYTES }),
        1 => (1..6usize).prop_map(Step::Truncate),
        5 => (1..12usize).prop_map(Step::Purge),
        1 => Just(Step::Skip),
        3 => Just(Step::Vote),
        1 => Just(Step::PowerFailure),
    ]
}

impl Logs {
    fn open(disk: &TestDisk) -> Self {
        let storage = Storage::Other(Arc::new(disk.clone()));
        let (folder, mut options) = (Path::new("folder"), LogOptions::with_bytes(JOURNAL_BYTES));
        // So that the small journal has room for many records.
        options.block_bytes_min = 512;
        let log = NodeLog::open(&storage, folder, options, Workers::Tasks, Fence::new()).unwrap();
        let group = |id| GroupLog::load(&log, ShardId::from_u64(id)).unwrap();
        let groups = [1, 2].map(|id| (LogHandle(group(id)), Vec::new()));
        Self {
            log,
            groups,
            term: 1,
        }
    }

    /// The log after a power failure now.
    async fn after_power_failure(self, disk: &mut TestDisk) -> Self {
        *disk = disk.after_power_cut();
        self.log.close().await;
        let mut next = Self::open(disk);
        next.term = self.term;
        for (next, (_, entries)) in next.groups.iter_mut().zip(self.groups) {
            next.1 = entries;
        }
        next
    }

    /// Each step ends with an append, whose sync covers the operations before it.
    async fn take(&mut self, group: usize, step: Step) {
        let (log, entries) = &mut self.groups[group];
        let mut bytes = 10;
        match step {
            Step::Append { bytes: wanted } => bytes = wanted,
            Step::Truncate(count) if count < entries.len() => {
                entries.truncate(entries.len() - count);
                let last = entries.last().map(|entry| entry.log_id);
                log.truncate_after(last).await.unwrap();
                self.term += 1;
            }
            Step::Purge(count) if count <= entries.len() => {
                let last = entries.drain(..count).next_back().unwrap();
                log.purge(last.log_id).await.unwrap();
            }
            Step::Skip => {
                entries.clear();
                let upto = log_id(self.term, next_index(log).await + 5);
                log.purge(upto).await.unwrap();
            }
            Step::Vote => {
                self.term += 1;
                log.save_vote(&Vote::new(self.term, 1)).await.unwrap();
            }
            Step::Truncate(_) | Step::Purge(_) | Step::PowerFailure => {}
        }
        let index = next_index(log).await;
        let batch = Bytes::from(vec![index.to_le_bytes()[0]; bytes]);
        let entry = Entry {
            log_id: log_id(self.term, index),
            payload: EntryPayload::Normal(EncodedBatch::from_stored(batch)),
        };
        let (done, flushed) = Types::oneshot();
        let appended = log.append([entry.clone()], IOFlushed::signal(done));
        appended.await.unwrap();
        flushed.await.unwrap().unwrap();
        log.0.release(index.saturating_sub(8));
        entries.push(entry);
    }

    async fn assert_complete(&mut self) {
        for (log, entries) in &mut self.groups {
            assert_eq!(&log.try_get_log_entries(..).await.unwrap(), entries);
        }
    }
}

async fn next_index(log: &mut LogHandle) -> u64 {
    let last = log.get_log_state().await.unwrap().last_log_id;
    last.map_or(0, |id| id.index + 1)
}

#[tokio::test]
async fn a_truncation_is_durable_before_the_entries_that_replace_it_can_be_applied() {
    let disk = TestDisk::new();
    let mut logs = Logs::open(&disk);
    for _ in 0..2 {
        logs.take(0, Step::Append { bytes: 10 }).await;
    }
    let (log, entries) = &mut logs.groups[0];
    log.truncate_after(Some(entries[0].log_id)).await.unwrap();
    let mut reopened = Logs::open(&disk.after_power_cut());
    assert_eq!(next_index(&mut reopened.groups[0].0).await, 1);
    for logs in [logs, reopened] {
        logs.log.close().await;
    }
}

#[tokio::test]
async fn a_vote_survives_a_power_failure_with_the_entries_before_it_and_archives_none() {
    let mut disk = TestDisk::new();
    let mut logs = Logs::open(&disk);
    for _ in 0..7 {
        logs.take(0, Step::Append { bytes: 1_000 }).await;
    }
    let ((log, entries), vote) = (&mut logs.groups[0], Vote::new(2, 3));
    // The writer gets this append together with the vote.
    let batch = EncodedBatch::from_stored(Bytes::from(vec![7; 1_000]));
    entries.push(Entry {
        log_id: log_id(1, 7),
        payload: EntryPayload::Normal(batch),
    });
    let (done, _flushed) = Types::oneshot();
    let appended = log.append(entries.last().cloned(), IOFlushed::signal(done));
    appended.await.unwrap();
    log.save_vote(&vote).await.unwrap();
    logs.log.write_meta(Vec::new()).await.unwrap();
    let temp = tempfile::tempdir().unwrap();
    disk.cut(temp.path(), || true);
    let archive = std::fs::read(temp.path().join(ARCHIVE_FILE)).unwrap();
    let mut runs = archive.chunk_by(|a, b| a == b);
    assert!(!runs.any(|run| run.len() >= 1_000 && (1..=7).contains(&run[0])));
    let mut logs = logs.after_power_failure(&mut disk).await;
    assert_eq!(logs.groups[0].0.read_vote().await.unwrap(), Some(vote));
    logs.assert_complete().await;
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn every_synced_entry_is_read_before_and_after_a_power_failure(steps in vec((0..2usize, step()), 1..120)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
        runtime.unwrap().block_on(async {
            let mut disk = TestDisk::new();
            let mut logs = Logs::open(&disk);
            for (group, step) in steps {
                if matches!(step, Step::PowerFailure) {
                    logs = logs.after_power_failure(&mut disk).await;
                }
                logs.take(group, step).await;
                logs.assert_complete().await;
            }
            logs.after_power_failure(&mut disk).await.assert_complete().await;
        });
    }
}

#[tokio::test]
async fn entries_that_are_purged_soon_never_reach_the_archive() {
    let disk = TestDisk::new();
    let mut logs = Logs::open(&disk);
    let before = disk.syncs(ARCHIVE_FILE) + FIRST_APPEND_SYNCS;
    for _ in 0..10 {
        logs.take(0, Step::Append { bytes: 1_000 }).await;
    }
    assert_eq!(disk.syncs(ARCHIVE_FILE), before);
    logs.take(0, Step::Purge(10)).await;
    logs.log.close().await;
    let temp = tempfile::tempdir().unwrap();
    disk.cut(temp.path(), || true);
    let has_entry = |name| {
        let file = std::fs::read(temp.path().join(name)).unwrap();
        file.windows(1_000).any(|bytes| bytes == [7; 1_000])
    };
    assert_eq!([JOURNAL_FILE, ARCHIVE_FILE].map(has_entry), [true, false]);
}

#[tokio::test]
async fn a_journal_that_is_always_in_use_goes_round_without_archiving_an_entry() {
    let mut disk = TestDisk::new();
    let mut logs = Logs::open(&disk);
    let (bytes, before) = (900, disk.syncs(ARCHIVE_FILE) + FIRST_APPEND_SYNCS);
    for _ in 0..12 {
        logs.take(0, Step::Append { bytes }).await;
    }
    // More than four times the journal is written, and at least a third of it is always needed.
    for _ in 0..16 {
        for _ in 0..8 {
            logs.take(0, Step::Append { bytes }).await;
        }
        logs.take(0, Step::Purge(9)).await;
    }
    assert_eq!(disk.syncs(ARCHIVE_FILE), before + 16, "one for each purge");
    let temp = tempfile::tempdir().unwrap();
    disk.cut(temp.path(), || true);
    let archive = std::fs::read(temp.path().join(ARCHIVE_FILE)).unwrap();
    let mut runs = archive.chunk_by(|a, b| a == b);
    assert!(!runs.any(|run| run.len() >= bytes && (1..=160).contains(&run[0])));
    let mut logs = logs.after_power_failure(&mut disk).await;
    logs.assert_complete().await;
}

#[tokio::test]
async fn large_appends_do_not_wait_until_a_full_journal_is_archived_at_once() {
    let disk = TestDisk::new();
    let mut logs = Logs::open(&disk);
    let (bytes, temp) = (JOURNAL_BYTES / 16 - 128, tempfile::tempdir().unwrap());
    let mut archived = 0;
    for count in 1..=40 {
        logs.take(0, Step::Append { bytes }).await;
        disk.cut(temp.path(), || true);
        let file = std::fs::read(temp.path().join(ARCHIVE_FILE)).unwrap();
        let runs = || file.chunk_by(|a, b| a == b);
        let is_archived = |index: &u8| runs().any(|run| run[0] == *index && run.len() >= bytes);
        let more = (archived + 1..count).take_while(is_archived).count();
        assert!(more <= 6, "{more} entries with append {count}");
        archived += u8::try_from(more).unwrap();
    }
    assert!(archived > 16, "{archived}");
}

#[tokio::test]
async fn the_oldest_records_of_an_almost_full_journal_are_archived_while_nothing_is_appended() {
    let mut disk = TestDisk::new();
    let mut logs = Logs::open(&disk);
    let before = disk.syncs(ARCHIVE_FILE) + FIRST_APPEND_SYNCS;
    // Each record takes 1 KiB, so the last one begins the last quarter.
    for _ in 0..=JOURNAL_BYTES / 1024 * 3 / 4 {
        logs.take(0, Step::Append { bytes: 900 }).await;
    }
    for _ in 0..200 {
        tokio::task::yield_now().await;
    }
    assert_eq!(disk.syncs(ARCHIVE_FILE), before + 1);
    logs.after_power_failure(&mut disk)
        .await
        .assert_complete()
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_format_without_a_journal_returns_with_a_shutdown() {
    let temp = tempfile::tempdir().unwrap();
    let format = || std::fs::read_to_string(temp.path().join("format")).unwrap();
    let journal = temp.path().join(JOURNAL_FILE);
    let engine = Engine::open(options(temp.path(), 1)).unwrap();
    let store = open_store(&engine).await;
    add(&store, tenant(1), b"a").await;
    add(&store, tenant(1), b"a").await;
    assert!(format().ends_with(" 5\n") && journal.exists());
    engine.shutdown().await;
    assert!(format().ends_with(" 4\n"));
    std::fs::remove_file(journal).unwrap();
    let (engine, store) = open(temp.path(), 2).await;
    assert_eq!(count(&store, tenant(1), b"a"), 2);
    engine.shutdown().await;
}
