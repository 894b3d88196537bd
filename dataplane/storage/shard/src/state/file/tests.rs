use std::path::Path;

use super::*;
use crate::disk::Storage;
use crate::disk::writeback::Writeback;
use crate::runtime::workers::Workers;

const POLICY: CheckpointPolicy = CheckpointPolicy {
    interval: Duration::from_hours(1),
    bytes: 64 * 1024,
};

fn open(folder: &Path) -> StateFile {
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
        POLICY,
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
    put(&file, b"before", &vec![0; POLICY.bytes]);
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
    for (idle_ms, next_bytes, pauses_ms) in [(800, 1, 400), (0, 1, 0), (800, POLICY.bytes / 2, 0)] {
        tokio::time::advance(Duration::from_millis(idle_ms)).await;
        put(&file, b"key", &vec![0; POLICY.bytes]);
        file.make_room().unwrap();
        put(&file, b"next", &vec![0; next_bytes]);
        assert_eq!(file.pauses.take(Duration::MAX).as_millis(), pauses_ms);
        file.advance_checkpoint().unwrap();
    }
}
