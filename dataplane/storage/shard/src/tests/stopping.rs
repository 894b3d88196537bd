//! What callers are told when Raft stops.

use std::time::Duration;

use futures_util::FutureExt as _;

use super::kit::{open, tenant};
use crate::ReadError;

/// Stops only Raft, as if it had failed by itself.
#[tokio::test]
async fn a_node_is_fenced_if_raft_stops_unexpectedly() {
    let temp = tempfile::tempdir().unwrap();
    let (engine, store) = open(temp.path(), 1).await;
    let replica_of = store.shard_for(tenant(1), b"");
    let raft = &replica_of.replica().raft;
    let ended = raft.call(|raft| async move { raft.shutdown().await });
    ended.await.unwrap();
    let mut fenced = engine.fenced();
    let fenced = fenced.wait_for(Option::is_some);
    let cause = tokio::time::timeout(Duration::from_secs(10), fenced).await;
    let cause = cause.unwrap().unwrap().clone().unwrap();
    assert_eq!(cause.during, "running Raft");
    let shard = replica_of.id().to_string();
    assert!(cause.error.contains(&shard), "{cause}");
    engine.shutdown().await;
}

/// If one caller gives up while Raft stops, the others must still get an answer.
#[tokio::test]
async fn a_call_that_is_dropped_while_raft_stops_does_not_affect_later_calls() {
    let temp = tempfile::tempdir().unwrap();
    let (engine, store) = open(temp.path(), 1).await;
    let shard = store.shard_for(tenant(1), b"");
    let ended = shard.replica().stop().now_or_never();
    assert!(ended.is_none(), "it ended at once, so nothing was dropped");
    for _ in 0..2 {
        let read = shard.read_linearizable(|_rows| Ok(())).await;
        assert!(matches!(read, Err(ReadError::Closed)), "{read:?}");
    }
    engine.shutdown().await;
}
