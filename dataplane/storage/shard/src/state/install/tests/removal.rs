//! The removal of a replica, beside its entries, splits and snapshots.

use openraft::EntryPayload;
use tokio::sync::oneshot;

use super::*;
use crate::error::ReadError;
use crate::log::raft_types::Entry;
use crate::runtime::workers::Work as _;
use crate::state::SplitCommand;
use crate::state::applier::Applier;
use crate::state::jobs::Job;

fn has(stripe: &Stripe, key: &[u8]) -> bool {
    let view = View::new(stripe.current().unwrap(), extent(1, 1, b"", None));
    view.get(key).unwrap().is_some()
}

#[tokio::test]
async fn an_entry_that_is_applied_after_its_replica_was_removed_leaves_no_position_for_the_next_one()
 {
    let (folder, whole) = (tempfile::tempdir().unwrap(), extent(1, 2, b"", None));
    let stripe = open(folder.path());
    let removed = load(&stripe, &whole);
    removed.set_removed();
    stripe.clear(whole.clone()).await.unwrap();
    let late = Entry {
        log_id: log_id(1, 9),
        payload: EntryPayload::Blank,
    };
    stripe.apply(&removed, vec![(late, None)]).await.unwrap();
    let next = load(&stripe, &whole);
    assert_eq!(next.applied().0, None);
    assert_eq!(
        next.check_readable(),
        Err(ReadError::Installing),
        "it is empty"
    );
    stripe.close().await;
}

#[tokio::test]
async fn removing_a_replica_during_its_split_keeps_the_rows_of_the_new_shard() {
    let (folder, whole) = (tempfile::tempdir().unwrap(), extent(1, 1, b"", None));
    let stripe = open(folder.path());
    for key in [b"a", b"x"] {
        put(&stripe.shared.file, &whole, key);
    }
    let split = SplitCommand {
        epoch: 1,
        at: b"m".to_vec(),
    };
    let split = Entry {
        log_id: log_id(1, 9),
        payload: EntryPayload::Normal(split.encode()),
    };
    stripe
        .apply(&load(&stripe, &whole), vec![(split, None)])
        .await
        .unwrap();
    stripe.clear(whole).await.unwrap();
    assert_eq!([b"a", b"x"].map(|key| has(&stripe, key)), [false, true]);
    stripe.close().await;
}

#[tokio::test]
async fn removing_a_replica_ends_the_installation_of_its_snapshot() {
    let (folder, whole) = (tempfile::tempdir().unwrap(), extent(1, 1, b"", None));
    let stripe = open(folder.path());
    put(&stripe.shared.file, &whole, b"a");
    let (group, mut applier) = (
        load(&stripe, &whole),
        Applier::new(Arc::clone(&stripe.shared)),
    );
    applier.work(vec![Job::Install {
        group: Arc::clone(&group),
        meta: snapshot_meta(),
        snapshot_file: snapshot_of(&stripe, &whole),
        done: oneshot::channel().0,
    }]);
    group.set_removed();
    let (extent, done) = (whole.clone(), oneshot::channel().0);
    applier.work(vec![Job::Clear { extent, done }]);
    while applier.due_at().is_some() {
        applier.work(Vec::new());
    }
    assert_eq!(load(&stripe, &whole).applied().0, None);
    assert!(!has(&stripe, b"a"));
    let (done, answer) = oneshot::channel();
    applier.work(vec![Job::Install {
        group,
        meta: snapshot_meta(),
        snapshot_file: snapshot_of(&stripe, &whole),
        done,
    }]);
    assert!(answer.await.unwrap().is_err(), "a late one is refused");
    stripe.close().await;
}
