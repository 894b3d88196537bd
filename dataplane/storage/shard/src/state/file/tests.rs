use std::path::Path;

use super::*;
use crate::disk::Storage;
use crate::disk::writeback::Writeback;
use crate::runtime::workers::Workers;

const BYTES: usize = 64 * 1024;

fn open(folder: &Path) -> StateFile {
    open_on_node(folder, Arc::default())
}

fn open_on_node(folder: &Path, node_log_bytes: Arc<AtomicU64>) -> StateFile {
    let policy = CheckpointPolicy {
        interval: Duration::from_hours(1),
        bytes: BYTES,
        node_log_bytes,
    };
    let path = folder.join("state");
    let pauses = PauseBudget::default();
    let database = SharedDatabase::open(
        &Storage::files(),
        &path,
        1 << 20,
        Writeback::InSteps(pauses.clone()),
        make_tables,
    )
    .unwrap();
    let writer = WorkQueue::new(Workers::Threads);
    StateFile::new(
        database,
        pauses,
        policy,
        Fence::new(),
        writer,
        Arc::default(),
    )
    .unwrap()
}

fn put(file: &StateFile, key: &[u8], value: &[u8]) {
    let put = |tables: &mut Tables| tables.version.rows.set(key, Some(value));
    file.lock().change("a test", put).unwrap();
}

fn has(file: &StateFile, key: &[u8]) -> bool {
    file.current().unwrap().rows.get(key).unwrap().is_some()
}

#[test]
fn a_checkpoint_has_the_changes_from_before_it_began_and_readers_have_all() {
    let temp = tempfile::tempdir().unwrap();
    let file = open(temp.path());
    put(&file, b"before", &vec![0; BYTES]);
    assert!(file.try_lock().is_none(), "too much is unsaved");
    file.advance_checkpoint().unwrap();
    assert!(file.try_lock().is_some(), "the checkpoint has begun");
    put(&file, b"meanwhile", b"");
    assert!(has(&file, b"before") && has(&file, b"meanwhile"));
    file.advance_checkpoint().unwrap();
    assert!(has(&file, b"before") && has(&file, b"meanwhile"));
    file.close();
    let file = open(temp.path());
    assert!(has(&file, b"before") && !has(&file, b"meanwhile"));
}

#[test]
fn a_change_that_fails_is_neither_seen_nor_followed_by_a_checkpoint() {
    let temp = tempfile::tempdir().unwrap();
    let file = open(temp.path());
    put(&file, b"whole", b"");
    let failed = file.lock().change("a test", |tables| {
        tables.version.rows.set(b"half", Some(b""))?;
        Err::<(), _>(RowError::OutsideScope)
    });
    assert_eq!(failed, Err(RowError::OutsideScope));
    assert!(has(&file, b"whole") && !has(&file, b"half"));
    assert!(file.checkpoint().is_err());
}

#[test]
fn a_checkpoint_frees_the_pages_that_it_replaces() {
    let temp = tempfile::tempdir().unwrap();
    let file = open(temp.path());
    let pages_after = |value: u8| {
        for key in 0..200u8 {
            put(&file, &[key], &[value; 3_000]);
        }
        file.checkpoint().unwrap();
        let txn = file.database.get_open().unwrap().begin_write().unwrap();
        txn.stats().unwrap().allocated_pages()
    };
    let [first, second, third] = [1, 2, 3].map(pages_after);
    assert!(second.max(third) < first + 50, "{first}, {second}, {third}");
}

#[tokio::test(start_paused = true)]
async fn a_checkpoint_may_pause_only_after_an_idle_time_and_while_the_next_one_is_far() {
    let temp = tempfile::tempdir().unwrap();
    let file = open(temp.path());
    for (idle_ms, next_bytes, pauses_ms) in [(800, 1, 400), (0, 1, 0), (800, BYTES / 2, 0)] {
        tokio::time::advance(Duration::from_millis(idle_ms)).await;
        put(&file, b"key", &vec![0; BYTES]);
        file.make_room().unwrap();
        put(&file, b"next", &vec![0; next_bytes]);
        assert_eq!(file.pauses.take(Duration::MAX).as_millis(), pauses_ms);
        file.advance_checkpoint().unwrap();
    }
}

#[test]
fn many_busy_files_make_their_checkpoints_before_the_journal_is_full() {
    const ENTRY_BYTES: usize = BYTES / 16;
    for (busy_files, entries_of_each) in [(1, 16), (2, 16), (4, 8), (8, 4)] {
        let (temp, node_log_bytes) = (tempfile::tempdir().unwrap(), Arc::<AtomicU64>::default());
        let file = open_on_node(temp.path(), Arc::clone(&node_log_bytes));
        let is_due_after_entry = |_: &u32| {
            let apply =
                |tables: &mut Tables| Ok(std::mem::replace(&mut tables.log_bytes, ENTRY_BYTES));
            file.lock().change("a test", apply).unwrap();
            node_log_bytes.fetch_add((busy_files - 1) * ENTRY_BYTES as u64, Ordering::Relaxed);
            file.checkpoint_at().unwrap() <= Instant::now()
        };
        let entries = (1..100).find(is_due_after_entry).unwrap();
        assert!(
            entries.abs_diff(entries_of_each) <= 1,
            "{busy_files} files: {entries}"
        );
    }
}
