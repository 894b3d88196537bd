//! Readers keep old pages in use, so their time is limited. Long reads are done in steps.

use std::ops::ControlFlow;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures_util::future::join_all;

use super::cluster::Cluster;
use super::determinism::simulate;
use super::kit::{add, key_of, open, tenant};
use crate::{ReadError, RowError};

/// Lets simulated time pass inside of a function that is not async.
fn pass(time: Duration) {
    let mut advance = Box::pin(tokio::time::advance(time));
    let mut cx = Context::from_waker(Waker::noop());
    // The time has advanced after the first poll. The rest only yields.
    let _yielding: Poll<()> = advance.as_mut().poll(&mut cx);
}

#[test]
fn a_scan_fails_if_it_takes_too_long() {
    simulate(async {
        let mut cluster = Cluster::simulated(41);
        cluster.begin(&[1], 1).await;
        for name in 0..600u64 {
            cluster.add(1, 7, &name.to_be_bytes()).await;
        }
        let shard = cluster.shard(1, 7).await;
        for (per_row, expected) in [
            (Duration::from_millis(1), Ok(600)),
            (
                Duration::from_secs(1),
                Err(ReadError::Rows(RowError::TooSlow)),
            ),
        ] {
            let mut seen = 0;
            let read = shard.read(|rows| {
                rows.scan(&[], &[], &mut |_, _| {
                    pass(per_row);
                    seen += 1;
                    ControlFlow::Continue(())
                })
            });
            assert_eq!(read.map(|()| seen), expected);
            assert!(seen == 600 || seen < 300, "{seen} rows were read");
        }
        cluster.end().await;
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_long_read_returns_all_rows_of_its_tenant_in_several_steps() {
    let folder = tempfile::tempdir().unwrap();
    let (engine, store) = open(folder.path(), 1).await;
    let names: Vec<_> = (0..1_200u64).map(u64::to_be_bytes).collect();
    join_all(names.iter().map(|name| add(&store, tenant(2), name))).await;
    add(&store, tenant(3), b"another's").await;
    let (mut next, mut found, mut steps) = (key_of(tenant(2), &[]), Vec::new(), 0);
    let walk = store.walk(tenant(2), move |rows, budget| {
        steps += 1;
        let mut is_over = true;
        rows.scan(&next.clone(), &key_of(tenant(3), &[]), &mut |key, _| {
            if budget.take_row() {
                found.push(key[16..].to_vec());
                return ControlFlow::Continue(());
            }
            next = key.to_vec();
            is_over = false;
            ControlFlow::Break(())
        })?;
        Ok(if is_over {
            ControlFlow::Break((std::mem::take(&mut found), steps))
        } else {
            ControlFlow::Continue(())
        })
    });
    let (found, steps) = walk.await.unwrap();
    assert_eq!(found, names);
    assert!(steps >= 3, "{steps} steps for 1,200 rows");
    engine.shutdown().await;
    let refused = store.walk(tenant(2), |_, _| Ok(ControlFlow::Break(())));
    assert_eq!(refused.await, Err(ReadError::Closed));
}
