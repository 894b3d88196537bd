//! Snapshots that are slow, that stall, and that are many.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep};

use super::cluster::{Cluster, until};
use super::delayed::LOST;
use super::determinism::simulate;
use super::kit::{FILL, tenant};
use crate::network::snapshot::{STALL_MAX, TRANSFERS_MAX};
use crate::wire::{Request, SnapshotPart};
use crate::{Disk as _, RaftTiming, Scope};

/// A part with bytes that a node has sent.
#[derive(Debug, Clone, Copy)]
struct Sent {
    at: Instant,
    from: u64,
    to: u64,
    transfer: u64,
}

type SentParts = Arc<Mutex<Vec<Sent>>>;

/// A cluster in which `delay` says how long each part of a snapshot travels.
fn cluster_with(
    seed: u64,
    delay: impl Fn(&SnapshotPart) -> Duration + Send + Sync + 'static,
) -> (Cluster, SentParts) {
    let (mut cluster, sent) = (Cluster::simulated(seed), SentParts::default());
    let record = Arc::clone(&sent);
    cluster.delay = Some(Arc::new(move |from, to, request| {
        let Request::Snapshot(part) = request else {
            return Duration::ZERO;
        };
        if !part.bytes.is_empty() {
            let (at, transfer) = (Instant::now(), part.transfer);
            record.lock().push(Sent {
                at,
                from,
                to,
                transfer,
            });
        }
        delay(part)
    }));
    (cluster, sent)
}

fn transfers(sent: &SentParts) -> usize {
    let numbers: BTreeSet<_> = sent.lock().iter().map(|part| part.transfer).collect();
    numbers.len()
}

/// Node 1 has a row of this size, and adds node 2, which needs a snapshot. Returns the number of counters.
async fn add_second_node(cluster: &mut Cluster, row_bytes: usize) -> u64 {
    cluster.begin(&[1], 1).await;
    let (_, shard) = cluster.led().await;
    let fill = Bytes::from([FILL, b"one name", &vec![1; row_bytes]].concat());
    shard.propose(Scope::Tenant(tenant(7)), fill).await.unwrap();
    let names = cluster.add_until_purged().await;
    cluster.start(2).await;
    shard.add_learner(NodeId(2)).await.unwrap();
    names
}

#[test]
fn a_snapshot_that_makes_progress_on_a_slow_network_is_finished_in_one_transfer() {
    simulate(async {
        // At 20 KB/s, a part of the usual size would never arrive in time.
        let (mut cluster, sent) = cluster_with(91, |part| {
            Duration::from_micros(50 * part.bytes.len() as u64)
        });
        let names = add_second_node(&mut cluster, 600_000).await;
        cluster.assert_same(2, names).await;
        assert_eq!(transfers(&sent), 1);
        cluster.end().await;
    });
}

#[test]
fn a_snapshot_is_not_sent_again_however_long_its_installation_is_unconfirmed() {
    simulate(async {
        let confirmed_at = Instant::now() + Duration::from_mins(12);
        let (mut cluster, sent) = cluster_with(92, move |part| match part.last {
            Some(_) if Instant::now() < confirmed_at => LOST,
            Some(_) | None => Duration::ZERO,
        });
        // Rare heartbeats make the long time cheap.
        cluster.timing = RaftTiming {
            heartbeat: Duration::from_secs(2),
            election_min: Duration::from_secs(5),
            election_max: Duration::from_secs(10),
        };
        add_second_node(&mut cluster, 0).await;
        tokio::time::sleep_until(confirmed_at).await;
        assert_eq!(transfers(&sent), 1);
        cluster.end().await;
    });
}

#[test]
fn both_ends_give_up_a_transfer_without_progress_and_the_next_one_succeeds() {
    simulate(async {
        let is_broken = Arc::new(AtomicBool::new(true));
        let (breaks, has_begun) = (Arc::clone(&is_broken), AtomicBool::new(false));
        let (mut cluster, sent) = cluster_with(93, move |part| {
            has_begun.fetch_or(part.offset > 0, Ordering::Relaxed);
            if has_begun.load(Ordering::Relaxed) && breaks.load(Ordering::Relaxed) {
                LOST
            } else {
                Duration::ZERO
            }
        });
        let names = add_second_node(&mut cluster, 600_000).await;
        let (sender, receiver) = (cluster.shard(1, 7).await, cluster.shard(2, 7).await);
        let file = cluster
            .options(2)
            .folder
            .join(format!("spool-{}", sender.id()));
        let disk = cluster.disk(2);
        let held = || {
            let sending = &sender.replica().link.node_link.send_permits;
            let receiving = &receiver.replica().link.node_link.receive_permits;
            let permits =
                [sending, receiving].map(|permits| TRANSFERS_MAX - permits.available_permits());
            (permits, disk.exists(&file).unwrap())
        };
        sleep(STALL_MAX / 2).await;
        assert_eq!(held(), ([1, 1], true));
        sleep(STALL_MAX).await;
        assert_eq!(held(), ([0, 0], false));
        is_broken.store(false, Ordering::Relaxed);
        cluster.assert_same(2, names).await;
        assert_eq!(transfers(&sent), 2);
        cluster.end().await;
    });
}

#[test]
fn a_node_sends_and_receives_a_bounded_number_of_snapshots_at_once_and_all_arrive() {
    const PART_TIME: Duration = Duration::from_secs(1);
    const RANGES: u8 = 16;
    simulate(async {
        let (mut cluster, sent) =
            cluster_with(94, |part| PART_TIME * u32::from(!part.bytes.is_empty()));
        cluster.begin(&[1, 2], RANGES.into()).await;
        let mut led = Vec::new();
        for range in 0..RANGES {
            let (number, leader) = (range * 16, u64::from(range % 2) + 1);
            cluster.add(leader, number, b"a").await;
            let former = cluster.leader(leader, number).await;
            if former != leader {
                let shard = cluster.shard(former, number).await;
                shard.transfer_leader(NodeId(leader)).await.unwrap();
            }
            let shard = cluster.shard(leader, number).await;
            while shard.status().purged.is_none() {
                cluster.add(leader, number, b"a").await;
                sleep(Duration::from_millis(60)).await;
            }
            led.push(shard);
        }
        for learner in [3, 4] {
            cluster.start(learner).await;
            for shard in &led {
                shard.add_learner(NodeId(learner)).await.unwrap();
            }
        }
        until(|| {
            led.iter()
                .all(|shard| shard.status().caught_up.len() == 3)
                .then_some(())
        })
        .await;

        // Each snapshot has one part with bytes.
        let sent = sent.lock().clone();
        let most_at_once = |node: fn(&Sent) -> u64| {
            let beside = |part: &Sent| {
                let others = sent.iter().filter(|other| node(other) == node(part));
                others
                    .filter(|other| (part.at..part.at + PART_TIME).contains(&other.at))
                    .count()
            };
            sent.iter().map(beside).max()
        };
        assert_eq!(sent.len(), 2 * led.len());
        assert_eq!(most_at_once(|part| part.from), Some(TRANSFERS_MAX));
        assert_eq!(most_at_once(|part| part.to), Some(TRANSFERS_MAX));
        cluster.end().await;
    });
}
