//! Damaged bytes in files are reported, and never returned as data.

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;

use super::kit::{Counters, ECHO, add, copy_folder, key_of, open, options, tenant};
use crate::disk::Storage;
use crate::error::fence::Fence;
use crate::log::{LogOptions, NodeLog};
use crate::{Engine, OpenError, ReadError, RowError, Scope, StoreKind, Workers, salvage_journal};

/// A value and a command that can be found in a file.
const MARK: [u8; 48] = *b"0123456789-marked-for-damage-9876543210-abcdefgh";

/// Flips a bit in every copy of `what` in the file. Returns the number of copies.
fn flip(path: &Path, what: &[u8]) -> usize {
    let mut bytes = std::fs::read(path).unwrap();
    let found = bytes
        .windows(what.len())
        .enumerate()
        .filter(|(_, window)| *window == what);
    let offsets: Vec<usize> = found.map(|(at, _)| at).collect();
    for at in &offsets {
        bytes[at + what.len() / 2] ^= 0x10;
    }
    std::fs::write(path, bytes).unwrap();
    offsets.len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flipped_bit_in_a_stored_value_is_detected_by_get_and_scan() {
    let temp = tempfile::tempdir().unwrap();
    let (engine, store) = open(temp.path(), 1).await;
    // The value of a counter is short, so search for its key. The flipped bit is in the key or the
    // value.
    let value = 7u64;
    for _ in 0..value {
        add(&store, tenant(1), &MARK).await;
    }
    add(&store, tenant(1), b"whole").await;
    engine.shutdown().await;
    let stored = |folder: &Path| {
        let mut flipped = 0;
        for stripe in ["state-inbox-0.redb", "state-inbox-1.redb"] {
            let path = folder.join(stripe);
            if path.exists() {
                flipped += flip_value(&path, &key_of(tenant(1), &MARK), &value.to_le_bytes());
            }
        }
        flipped
    };
    assert!(stored(temp.path()) > 0);
    let engine = Engine::open(options(temp.path(), 2)).unwrap();
    let opened = engine
        .open_store(StoreKind::Inbox, 4, |_| Counters::default())
        .await;
    // The state machine reads its rows when it is opened.
    let damaged = RowError::Corrupt { what: "row" };
    match opened {
        Err(OpenError::Rows(error)) => assert_eq!(error, damaged),
        other => panic!("{other:?}"),
    }
    engine.shutdown().await;

    let engine = Engine::open(options(temp.path(), 3)).unwrap();
    let store = engine
        .open_store(StoreKind::Inbox, 4, |_| super::kit::Blind)
        .await
        .unwrap();
    assert_eq!(engine.damage().found(), None);
    engine.keep_scrubbing();
    let found = engine.damage().until_found().await;
    assert!(found.contains(&tenant(1).to_string()), "{found}");
    let shard = store.shard_for(tenant(1), &MARK);
    let read = shard.read(|rows| rows.get(&key_of(tenant(1), &MARK)));
    assert_eq!(read, Err(ReadError::Rows(damaged)));
    let whole = shard.read(|rows| rows.get(&key_of(tenant(1), b"whole")));
    assert!(whole.unwrap().is_some());
    engine.shutdown().await;
}

/// Flips a bit of `value` where it is stored with its checksum, in a page that also contains `key`.
fn flip_value(path: &Path, key: &[u8], value: &[u8]) -> usize {
    let mut bytes = std::fs::read(path).unwrap();
    let mut flipped = 0;
    for page in bytes.chunks_mut(4096) {
        if !page.windows(key.len()).any(|window| window == key) {
            continue;
        }
        for at in 0..page.len() - value.len() {
            if page[at..].starts_with(value) {
                page[at] ^= 0x10;
                flipped += 1;
            }
        }
    }
    std::fs::write(path, bytes).unwrap();
    flipped
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flipped_bit_in_a_log_entry_stops_the_replay() {
    let temp = tempfile::tempdir().unwrap();
    let live = temp.path().join("live");
    let mut long = options(&live, 1);
    long.checkpoint_interval = Duration::from_secs(3600);
    let engine = Engine::open(long).unwrap();
    let store = super::kit::open_store(&engine).await;
    let shard = store.shard_for(tenant(1), b"");
    let marked = Bytes::from([ECHO, &MARK].concat());
    shard
        .propose(Scope::Tenant(tenant(1)), marked)
        .await
        .unwrap();
    add(&store, tenant(1), b"after").await;
    let (damaged, whole) = (temp.path().join("damaged"), temp.path().join("whole"));
    copy_folder(&live, &damaged);
    copy_folder(&live, &whole);
    engine.shutdown().await;

    // redb verifies all pages of a file that was not closed. So close it first: then only the
    // checksum of the entry can detect the damage.
    let path = damaged.join("log.redb");
    let log = NodeLog::open(
        &Storage::files(),
        &damaged,
        LogOptions::with_bytes(1 << 20),
        Workers::Threads,
        Fence::new(),
    )
    .unwrap();
    log.close().await;
    log.database().close();
    assert!(flip(&path, &MARK) > 0);
    let engine = Engine::open(options(&damaged, 2)).unwrap();
    let opened = engine
        .open_store(StoreKind::Inbox, 4, |_| Counters::default())
        .await;
    let error = opened.unwrap_err();
    assert!(error.to_string().contains("log entry"), "{error}");
    assert!(engine.damage().found().is_some());
    engine.shutdown().await;
    let (engine, store) = open(&whole, 2).await;
    assert_eq!(super::kit::count(&store, tenant(1), b"after"), 1);
    engine.shutdown().await;
}

/// Whether a folder opens, and whether damage was reported.
async fn try_open(folder: &Path) -> (bool, bool) {
    let options = options(folder, 2);
    let (damage, mut opens) = (options.damage.clone(), false);
    if let Ok(engine) = Engine::open(options) {
        opens = engine
            .open_store(StoreKind::Inbox, 4, |_| Counters::default())
            .await
            .is_ok();
        engine.shutdown().await;
    }
    (opens, damage.found().is_some())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shortened_file_is_reported_and_a_journal_can_be_salvaged() {
    let temp = tempfile::tempdir().unwrap();
    let live = temp.path().join("live");
    let mut long = options(&live, 1);
    long.checkpoint_interval = Duration::from_secs(3600);
    let engine = Engine::open(long).unwrap();
    let store = super::kit::open_store(&engine).await;
    for name in [&b"kept"[..], &MARK] {
        add(&store, tenant(1), name).await;
    }
    for name in ["log.journal", "log.redb", "state-inbox-0.redb"] {
        let folder = temp.path().join(name);
        copy_folder(&live, &folder);
        let file = std::fs::read(folder.join(name)).unwrap();
        let len = file
            .windows(MARK.len())
            .position(|found| found == MARK)
            .unwrap_or(4096);
        std::fs::write(folder.join(name), &file[..len]).unwrap();
        assert_eq!(try_open(&folder).await, (false, true), "{name}");
    }
    assert!(matches!(
        salvage_journal(&live),
        Err(OpenError::Locked { .. })
    ));
    engine.shutdown().await;
    assert_eq!(salvage_journal(&live).unwrap(), None);

    let folder = temp.path().join("log.journal");
    let salvaged = salvage_journal(&folder).unwrap().unwrap();
    assert!(salvaged.is_cut && salvaged.copy.exists());
    let (engine, store) = open(&folder, 3).await;
    let counts = [&b"kept"[..], &MARK].map(|name| super::kit::count(&store, tenant(1), name));
    assert_eq!(counts, [1, 0]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_page_on_which_redb_panics_is_reported_as_damage() {
    let temp = tempfile::tempdir().unwrap();
    let (engine, store) = open(temp.path(), 1).await;
    add(&store, tenant(1), &MARK).await;
    engine.shutdown().await;
    let path = temp.path().join("state-inbox-0.redb");
    let mut bytes = std::fs::read(&path).unwrap();
    for page in bytes.chunks_mut(4096) {
        if page.windows(MARK.len()).any(|window| window == MARK) {
            // The offsets of its rows follow the header.
            page[4..12].fill(0xa5);
        }
    }
    std::fs::write(&path, bytes).unwrap();

    let engine = Engine::open(options(temp.path(), 2)).unwrap();
    let opened = engine
        .open_store(StoreKind::Inbox, 4, |_| Counters::default())
        .await;
    assert!(
        matches!(opened, Err(OpenError::Rows(RowError::Corrupt { .. }))),
        "{opened:?}"
    );
    assert!(engine.damage().found().is_some());
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_scrub_finds_a_row_whose_damaged_key_has_left_its_range() {
    let temp = tempfile::tempdir().unwrap();
    let (engine, store) = open(temp.path(), 1).await;
    add(&store, tenant(1), &MARK).await;
    engine.shutdown().await;
    let (path, key) = (
        temp.path().join("state-inbox-0.redb"),
        key_of(tenant(1), &MARK),
    );
    let mut bytes = std::fs::read(&path).unwrap();
    while let Some(at) = bytes
        .windows(key.len())
        .position(|window| *window == key[..])
    {
        // It now belongs to the second range, which is in another file.
        bytes[at] ^= 0x40;
    }
    std::fs::write(&path, bytes).unwrap();

    let (engine, _store) = open(temp.path(), 2).await;
    assert_eq!(engine.damage().found(), None);
    engine.keep_scrubbing();
    let found = tokio::time::timeout(Duration::from_mins(1), engine.damage().until_found()).await;
    assert!(found.unwrap().contains("wrong checksum"));
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flipped_bit_in_the_name_or_the_type_of_a_table_is_reported() {
    for what in [&b"rows"[..], b"&[u8]"] {
        let temp = tempfile::tempdir().unwrap();
        let (engine, store) = open(temp.path(), 1).await;
        add(&store, tenant(1), b"kept").await;
        engine.shutdown().await;
        assert!(flip(&temp.path().join("state-inbox-0.redb"), what) > 0);

        let engine = Engine::open(options(temp.path(), 2)).unwrap();
        let opened = engine
            .open_store(StoreKind::Inbox, 4, |_| Counters::default())
            .await;
        assert!(
            opened.is_err() && engine.damage().found().is_some(),
            "{opened:?}"
        );
        engine.shutdown().await;
    }
}
