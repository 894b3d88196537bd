//! A salvage keeps all rows of a damaged state file, except those of the tenants that it names.

use std::fs;

use redb::{Database, ReadableDatabase as _, ReadableTable as _};

use super::kit::{Counters, add, count, open, tenant};
use crate::disk::checksum::{Definition, Tag, insert_sealed, unseal};
use crate::{Engine, LostRoutes, LostTenants, StateSalvage, Store, StoreKind};

const ROWS: Definition = Definition::new("rows");
const PAGE: usize = 4096;

fn rows_of(tenants: impl Iterator<Item = u8>) -> Vec<(Vec<u8>, Vec<u8>)> {
    let row = |id, number: u8| {
        let key = [&tenant(id).as_bytes()[..], &[number]].concat();
        (
            key,
            format!("{:300}", format!("row {number} of {id};")).into_bytes(),
        )
    };
    tenants
        .flat_map(|id| (0..60).map(move |number| row(id, number)))
        .collect()
}

/// Damages rows of five tenants, and returns the tenants that are given up. `damage` gets the file and the offset of a value.
async fn salvage(marks: &[&str], damage: fn(&mut [u8], usize)) -> Vec<u8> {
    let temp = tempfile::tempdir().unwrap();
    open(temp.path(), 1).await.0.shutdown().await;
    let path = temp.path().join("state-inbox-0.redb");
    let database = Database::open(&path).unwrap();
    let txn = database.begin_write().unwrap();
    for (key, value) in rows_of(1..=5) {
        insert_sealed(
            &mut txn.open_table(ROWS).unwrap(),
            Tag::Rows,
            &key,
            &[&value],
        )
        .unwrap();
    }
    txn.commit().unwrap();
    drop(database);
    let mut bytes = fs::read(&path).unwrap();
    for at in 0..bytes.len() {
        if bytes[at] == b'r'
            && marks
                .iter()
                .any(|mark| bytes[at..].starts_with(mark.as_bytes()))
        {
            damage(&mut bytes, at);
        }
    }
    fs::write(&path, bytes).unwrap();

    StateSalvage::examine(temp.path())
        .unwrap()
        .rewrite()
        .unwrap();
    assert!(path.with_extension("redb.damaged").exists());
    assert!(StateSalvage::examine(temp.path()).unwrap().files.is_empty());
    open(temp.path(), 2).await.0.shutdown().await;
    let noted = LostTenants::read(temp.path()).unwrap();
    let is_lost = |id: &u8| {
        noted
            .iter()
            .any(|lost| lost.contains(StoreKind::Inbox, tenant(*id)))
    };
    let database = Database::open(&path).unwrap();
    let table = database.begin_read().unwrap().open_table(ROWS).unwrap();
    let kept = table
        .iter()
        .unwrap()
        .map(Result::unwrap)
        .map(|(key, stored)| {
            let value = unseal(Tag::Rows, key.value(), stored.value()).unwrap();
            (key.value().to_vec(), value.to_vec())
        });
    assert!(kept.eq(rows_of((1..=5).filter(|id| !is_lost(id)))));
    (1..=5).filter(is_lost).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn flipped_bits_cost_nothing() {
    let lost = salvage(&["row 0 of 1;", "row 7 of 3;"], |file, at| file[at] ^= 4).await;
    assert!(lost.is_empty(), "{lost:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_overwritten_row_costs_only_its_tenant() {
    let lost = salvage(&["row 0 of 2;", "row 59 of 4;"], |file, at| {
        file[at..at + 9].fill(0);
    })
    .await;
    assert_eq!(lost, [2, 4]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rows_between_and_behind_spoiled_pages_are_kept() {
    // The header stays, because a debug build of redb reads that of each page when it opens the file.
    let spoil = |file: &mut [u8], at: usize| file[at / PAGE * PAGE..][4..PAGE].fill(0xa5);
    assert_eq!(
        salvage(&["row 30 of 2;", "row 30 of 4;"], spoil).await,
        [2, 4]
    );
}

async fn open_routes(engine: &Engine) -> Store<Counters> {
    let opening = engine.open_store(StoreKind::Dist, 2, |_| Counters::default());
    opening.await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_routes_begin_anew_if_a_file_of_them_does_not_open_and_the_sessions_stay() {
    let temp = tempfile::tempdir().unwrap();
    let (engine, sessions) = open(temp.path(), 1).await;
    add(&sessions, tenant(7), b"a").await;
    add(&open_routes(&engine).await, tenant(7), b"a").await;
    engine.shutdown().await;
    drop((engine, sessions));
    let examine = || StateSalvage::examine(temp.path()).unwrap();
    assert!(examine().lost_routes.is_none());
    let path = temp.path().join("state-dist-0.redb");
    let mut bytes = fs::read(&path).unwrap();
    bytes[..PAGE].fill(0);
    fs::write(&path, bytes).unwrap();

    examine().rewrite().unwrap();
    assert!(examine().lost_routes.is_none());
    assert!(LostRoutes::is_noted(temp.path()).unwrap());
    assert!(path.with_extension("redb.damaged").exists());
    let (engine, sessions) = open(temp.path(), 2).await;
    assert_eq!(count(&sessions, tenant(7), b"a"), 1);
    assert_eq!(add(&open_routes(&engine).await, tenant(7), b"a").await, 1);
    engine.shutdown().await;
}
