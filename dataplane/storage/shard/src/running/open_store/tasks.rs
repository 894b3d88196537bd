//! The background tasks of an open store.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use crate::error::fence::Fence;
use crate::running::open_store::OpenStore;
use crate::running::replicas::Replicas;
use crate::transport::gone::GoneReports;

/// How often the leader looks for unfinished changes of members.
const FINISH_INTERVAL: Duration = Duration::from_secs(1);
/// How often it is checked that Raft still runs.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// How often the sizes of ranges are checked.
const SPLIT_INTERVAL: Duration = Duration::from_secs(2);

/// Starts the tasks. They end when the store is closed, when the node is fenced, or when they are
/// aborted.
pub(super) fn start(store: &Arc<OpenStore>) -> Vec<JoinHandle<()>> {
    let (weak, replicas) = (Arc::downgrade(store), &store.replicas);
    let (checkpointed, fence) = (Arc::clone(&store.checkpointed), &store.setup.fence);
    let options = &store.setup.options;
    let mut background = vec![
        tokio::spawn(after_checkpoints(
            weak.clone(),
            Arc::clone(replicas),
            checkpointed,
            fence.clone(),
        )),
        tokio::spawn(finish_changes(
            weak.clone(),
            Arc::clone(replicas),
            fence.clone(),
        )),
        tokio::spawn(watch_raft(
            weak.clone(),
            Arc::clone(replicas),
            fence.clone(),
        )),
        tokio::spawn(Arc::clone(replicas).reroute()),
    ];
    if let Some(gateway) = replicas.gateway() {
        background.push(tokio::spawn(Arc::clone(gateway).reroute()));
        background.push(tokio::spawn(keep_gateway_told(
            weak.clone(),
            Arc::clone(replicas),
        )));
    }
    if let Some(gone) = options.transport.as_ref().and_then(|one| one.gone_nodes()) {
        let replacing = replace_gone_leaders(gone.reports(), Arc::clone(replicas), fence.clone());
        background.push(tokio::spawn(replacing));
    }
    if let Some(bytes_max) = options.range_bytes_max {
        let (replicas, ranges_max) = (Arc::clone(replicas), options.ranges_max);
        let splitting = split_grown(weak, replicas, fence.clone(), bytes_max, ranges_max);
        background.push(tokio::spawn(splitting));
    }
    background
}

/// After each checkpoint, starts the shards that splits have created, and purges logs. When the
/// node is fenced, stops Raft, so that no proposal waits for ever.
async fn after_checkpoints(
    store: Weak<OpenStore>,
    replicas: Arc<Replicas>,
    checkpointed: Arc<Notify>,
    fence: Fence,
) {
    loop {
        tokio::select! {
            biased;
            () = fence.tripped() => break,
            () = checkpointed.notified() => {}
        }
        let Some(store) = store.upgrade() else {
            return;
        };
        store.start_children().await;
        drop(store);
        for replica in replicas.all() {
            replica.purge().await;
        }
    }
    for replica in replicas.all() {
        replica.stop().await;
    }
}

/// Tells this node's gateway of each change of its replicas.
async fn keep_gateway_told(store: Weak<OpenStore>, replicas: Arc<Replicas>) {
    let mut disk = store.upgrade().map(|store| store.gauge().subscribe());
    loop {
        let elected = replicas.rerouting().new_leader.notified();
        let Some((open, disk)) = store.upgrade().zip(disk.as_mut()) else {
            return;
        };
        open.tell_gateway();
        drop(open);
        tokio::select! {
            biased;
            () = elected => {}
            () = replicas.changed.notified() => {}
            Ok(()) = disk.changed() => {}
            // Nothing tells of a new term of the same leader.
            () = tokio::time::sleep(WATCH_INTERVAL) => {}
        }
    }
}

/// Starts elections in the shards whose leader is reported as gone. No shard waits for another one.
async fn replace_gone_leaders(mut reports: GoneReports, replicas: Arc<Replicas>, fence: Fence) {
    // Each ends within a second, and each run of a node is reported once.
    let mut elections = FuturesUnordered::new();
    loop {
        let gone = tokio::select! {
            biased;
            () = fence.tripped() => return,
            Some(()) = elections.next() => continue,
            gone = reports.next() => gone,
        };
        let Some(gone) = gone else { return };
        for node in gone {
            for replica in replicas.all() {
                elections.push(async move { replica.replace_leader(node).await });
            }
        }
    }
}

/// Fences the node if Raft has stopped unexpectedly in a replica. The shard would not answer any
/// more, and only a restart repairs that. Also releases pinned views, because this task waits for nothing.
async fn watch_raft(store: Weak<OpenStore>, replicas: Arc<Replicas>, fence: Fence) {
    loop {
        tokio::select! {
            biased;
            () = fence.tripped() => return,
            () = tokio::time::sleep(WATCH_INTERVAL) => {}
        }
        if store.strong_count() == 0 {
            return;
        }
        for replica in replicas.all() {
            replica.state.group.pinned.release_if_old();
            if let Some(why) = replica.ended_by_itself() {
                let what = format!("shard {} has stopped: {why}", replica.shard());
                fence.trip("running Raft", &what);
            }
        }
    }
}

/// Completes unfinished changes of members, purges logs that new members cannot use, ends stalled
/// snapshots, and lets nodes that were added again take part in elections.
async fn finish_changes(store: Weak<OpenStore>, replicas: Arc<Replicas>, fence: Fence) {
    loop {
        tokio::select! {
            biased;
            () = fence.tripped() => return,
            () = tokio::time::sleep(FINISH_INTERVAL) => {}
        }
        let Some(is_placed) = store.upgrade().map(|store| store.is_placed()) else {
            return;
        };
        let replicas = replicas.all();
        replicas
            .iter()
            .for_each(|replica| replica.allow_elections());
        for replica in replicas {
            replica.finish_change(is_placed).await;
            replica.purge_for_new_members().await;
            replica.receiver.end_if_stalled().await;
        }
    }
}

/// Splits ranges that have more than `bytes_max`, one in each interval, while there are fewer than
/// `ranges_max`.
async fn split_grown(
    store: Weak<OpenStore>,
    replicas: Arc<Replicas>,
    fence: Fence,
    bytes_max: u64,
    ranges_max: usize,
) {
    loop {
        tokio::select! {
            biased;
            () = fence.tripped() => return,
            () = tokio::time::sleep(SPLIT_INTERVAL) => {}
        }
        if store.strong_count() == 0 {
            return;
        }
        for replica in replicas.all() {
            if replicas.count() >= ranges_max || !replica.may_be_too_large(bytes_max) {
                continue;
            }
            let shard = replica.shard();
            match replica.split_if_larger(bytes_max).await {
                Ok(Some(child)) => {
                    tracing::info!(%shard, %child, "a range was split because of its size");
                    // The new range is counted only after it was started.
                    break;
                }
                Ok(None) => {}
                Err(error) => tracing::info!(%shard, %error, "a large range was not split"),
            }
        }
    }
}
