//! Heartbeats, and a node that does not answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::error::RPCError;
use openraft::impls::EmptyNode;
use openraft::network::RPCOption;
use openraft::raft::VoteRequest;
use openraft::{RaftNetworkFactory as _, RaftNetworkV2 as _};
use tessera_tenancy::NodeId;
use tokio::time::Instant;

use super::cluster::Cluster;
use super::determinism::simulate;
use crate::wire::Request;

/// Raft waits for as long as the call takes. Without an end, it would not know that the node did not answer.
#[test]
fn a_call_to_a_silent_node_ends_with_a_timeout() {
    simulate(async {
        let mut cluster = Cluster::simulated(71);
        cluster.begin(&[1], 1).await;
        cluster.leader(1, 7).await;
        let shard = cluster.shard(1, 7).await;
        cluster.network.cut(NodeId(1), NodeId(2));
        let mut link = shard.replica().link.clone();
        let mut silent = link.new_client(2, &EmptyNode {}).await;
        let vote = shard.replica().raft.metrics().borrow_watched().vote;
        let (option, asked_at) = (RPCOption::new(Duration::from_secs(4)), Instant::now());
        let limit = link.node_link.timing.answer_max();
        let answered = silent.vote(VoteRequest::new(vote, None), option).await;
        assert!(
            matches!(answered, Err(RPCError::Timeout(_))),
            "{answered:?}"
        );
        assert!(limit < Duration::from_secs(4));
        assert_eq!(asked_at.elapsed(), limit);
        cluster.end().await;
    });
}

#[test]
fn the_pause_after_a_failed_call_counts_from_the_failure() {
    simulate(async {
        let mut cluster = Cluster::simulated(73);
        cluster.begin(&[1], 1).await;
        cluster.leader(1, 7).await;
        let shard = cluster.shard(1, 7).await;
        let mut link = shard.replica().link.clone();
        let mut absent = link.new_client(2, &EmptyNode {}).await;
        let vote = shard.replica().raft.metrics().borrow_watched().vote;
        let option = RPCOption::new(Duration::from_secs(4));
        assert!(
            absent
                .vote(VoteRequest::new(vote, None), option)
                .await
                .is_err()
        );
        let mut pauses = absent.backoff().unwrap().map(|pause| pause.as_millis());
        assert_eq!(
            Vec::from_iter(pauses.by_ref().take(5)),
            [30, 60, 120, 240, 250]
        );
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(pauses.next(), Some(0));
        cluster.end().await;
    });
}

#[test]
fn the_others_count_a_new_leader_and_the_time_of_their_commits() {
    simulate(async {
        let mut cluster = Cluster::simulated(72);
        cluster.begin(&[1, 2, 3], 1).await;
        let leader = cluster.leader(1, 7).await;
        let other = leader % 3 + 1;
        cluster.add(other, 7, b"a").await;
        let kind = cluster.shard(other, 7).await.status().kind;
        let counts = |cluster: &Cluster| {
            let figures = cluster.nodes[&other].engine.figures(kind);
            (figures.leader_changes(), figures.commits.so_far().count)
        };
        assert_eq!(counts(&cluster), (0, 1));
        cluster.stop(leader).await;
        cluster.add(other, 7, b"a").await;
        assert_eq!(counts(&cluster), (1, 2));
        cluster.end().await;
    });
}

#[test]
fn linearizable_reads_cause_few_heartbeats_for_a_learner_until_it_votes() {
    simulate(async {
        let (mut cluster, appends) = (Cluster::simulated(74), Arc::new(AtomicU64::new(0)));
        let counted = Arc::clone(&appends);
        cluster.delay = Some(Arc::new(move |_, to, request| {
            let is_counted = to == 3 && matches!(request, Request::Append(_));
            counted.fetch_add(is_counted.into(), Ordering::Relaxed);
            Duration::ZERO
        }));
        cluster.begin(&[1, 2], 1).await;
        cluster.start(3).await;
        let (leader, shard) = cluster.led().await;
        // A new leader changes no members before it has committed an entry.
        cluster.add(leader, 7, b"a").await;
        shard.add_learner(NodeId(3)).await.unwrap();
        assert_eq!(
            cluster.add(leader, 7, b"a").await,
            cluster.count(3, 7, b"a").await
        );
        let appends_during_300_reads = async || {
            appends.store(0, Ordering::Relaxed);
            for _ in 0..300 {
                shard.read_linearizable(|_rows| Ok(())).await.unwrap();
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            appends.load(Ordering::Relaxed)
        };
        let as_learner = appends_during_300_reads().await;
        assert!((5..=25).contains(&as_learner), "{as_learner}");
        shard.promote(NodeId(3)).await.unwrap();
        let as_voter = appends_during_300_reads().await;
        assert!(as_voter > 250, "{as_voter}");
        cluster.end().await;
    });
}
