//! Adds and removes members. Members that are far behind get a snapshot.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use openraft::EntryPayload;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::{VoteRequest, VoteResponse};
use tessera_tenancy::NodeId;

use super::cluster::{Cluster, until};
use super::determinism::simulate;
use super::kit::{Counters, ECHO, ERASE, FILL, count, key_of, tenant};
use crate::log::raft_formats::WireVoteResponse;
use crate::log::raft_types::{Types, log_id};
use crate::raft::Inner;
use crate::state::View;
use crate::{ChangeError, Faults, Members, ProposeError, ReadError, Scope, Shard};

fn ids(numbers: &[u64]) -> Vec<NodeId> {
    numbers.iter().copied().map(NodeId).collect()
}

impl Cluster {
    /// The leader's handle of the shard of tenant 7.
    pub(super) async fn led(&self) -> (u64, Shard<Counters>) {
        let leader = self.leader(*self.nodes.keys().next().unwrap(), 7).await;
        (leader, self.shard(leader, 7).await)
    }

    /// Adds counters until the leader has purged the first ones from its log.
    pub(super) async fn add_until_purged(&self) -> u64 {
        let (leader, shard) = self.led().await;
        let from = shard.replica().state.log.purged();
        let mut added = 0u64;
        while shard.replica().state.log.purged() <= from.max(Some(20)) {
            self.add(leader, 7, &added.to_le_bytes()).await;
            tokio::time::sleep(Duration::from_millis(10)).await;
            added += 1;
        }
        added
    }

    /// Waits until `node` has applied as much as the leader, and compares all counters.
    pub(super) async fn assert_same(&self, node: u64, names: u64) {
        let (leader, _) = self.led().await;
        for name in 0..names {
            let expected = self.count(leader, 7, &name.to_le_bytes()).await;
            let name = name.to_le_bytes();
            until(|| {
                let store = &self.nodes[&node].store;
                let shard = store.find_shard(tenant(7), b"")?;
                let is_installing = shard.replica().state.group.is_installing();
                (!is_installing && count(store, tenant(7), &name) == expected).then_some(())
            })
            .await;
        }
    }
}

#[test]
fn a_learner_gets_a_snapshot_then_votes_leads_and_is_removed() {
    simulate(async {
        let mut cluster = Cluster::simulated(11);
        cluster.begin(&[1, 2], 1).await;
        let names = cluster.add_until_purged().await;
        cluster.start(3).await;
        let (leader, shard) = cluster.led().await;
        let other = 3 - leader;
        shard.add_learner(NodeId(3)).await.unwrap();
        cluster.assert_same(3, names).await;
        let members = Members {
            voters: ids(&[1, 2]),
            learners: ids(&[3]),
        };
        assert_eq!(shard.members(), members);
        shard.promote(NodeId(3)).await.unwrap();
        assert_eq!(shard.members().voters, ids(&[1, 2, 3]));
        shard.transfer_leader(NodeId(3)).await.unwrap();
        let refused = shard.remove(NodeId(other)).await;
        assert_eq!(
            refused,
            Err(ChangeError::NotLeader {
                leader: Some(NodeId(3))
            })
        );

        let shard = cluster.shard(3, 7).await;
        let own = shard.remove(NodeId(3)).await;
        assert_eq!(own, Err(ChangeError::Leads { node: NodeId(3) }));
        let nobody = shard.remove(NodeId(8)).await;
        assert_eq!(nobody, Err(ChangeError::NotMember { node: NodeId(8) }));
        shard.remove(NodeId(other)).await.unwrap();
        assert_eq!(shard.members().voters, ids(&[leader.min(3), leader.max(3)]));
        let store = &cluster.nodes[&other].store;
        assert!(
            store.find_shard(tenant(7), b"").is_none(),
            "its replica is gone"
        );
        cluster.add(3, 7, b"without it").await;
        // The node can be added again. It gets everything that it has missed, and has none of its
        // old data.
        shard.add_learner(NodeId(other)).await.unwrap();
        cluster.assert_same(other, names).await;
        cluster.assert_one_digest(7, b"").await;
        cluster.end().await;
    });
}

#[test]
fn only_one_change_of_members_runs_at_a_time() {
    simulate(async {
        let mut cluster = Cluster::simulated(12);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.add(1, 7, b"a").await;
        let (_, shard) = cluster.led().await;
        cluster.start(4).await;
        cluster.start(5).await;
        let (first, second) =
            tokio::join!(shard.add_learner(NodeId(4)), shard.add_learner(NodeId(5)));
        assert_eq!((first, second), (Ok(()), Err(ChangeError::InProgress)));
        cluster.end().await;
    });
}

#[test]
fn the_installation_of_a_snapshot_continues_after_a_crash_at_any_sync() {
    simulate(async {
        let mut cluster = Cluster::simulated(13);
        cluster.laggard_log_bytes_max = 0;
        cluster.begin(&[1, 2, 3], 1).await;
        // Node 3 has rows that are no longer in the snapshot. It stops while the others continue.
        cluster.add(3, 7, b"old").await;
        let gone = Bytes::from([FILL, b"12345678", b"rest"].concat());
        let shard = cluster.shard(3, 7).await;
        shard.propose(Scope::Tenant(tenant(7)), gone).await.unwrap();
        let key = key_of(tenant(7), b"12345678");
        until(|| shard.read(|rows| rows.get(&key)).unwrap()).await;
        drop(shard);
        let leader = cluster.leader(1, 7).await;
        if leader == 3 {
            let shard = cluster.shard(3, 7).await;
            shard.transfer_leader(NodeId(1)).await.unwrap();
        }
        cluster.stop(3).await;
        let large = Bytes::from([ECHO, &vec![7; 300_000]].concat());
        let (_, shard) = cluster.led().await;
        let erase = Bytes::from([ERASE, b"12345678"].concat());
        let erased = shard.propose(Scope::Tenant(tenant(7)), erase).await;
        erased.unwrap();
        for _ in 0..8 {
            shard
                .propose(Scope::Tenant(tenant(7)), large.clone())
                .await
                .unwrap();
        }
        for name in 0..3000u64 {
            let command = Bytes::copy_from_slice(&name.to_le_bytes());
            drop(shard.submit(Scope::Tenant(tenant(7)), command).unwrap());
        }
        let names = cluster.add_until_purged().await;
        let disk = cluster.disk(3);
        disk.record(5);
        cluster.start(3).await;
        cluster.assert_same(3, names).await;
        let written = disk
            .history()
            .into_iter()
            .any(|asked| asked.starts_with("spool-"));
        assert!(written, "it got a snapshot");
        cluster.assert_one_digest(7, b"").await;
        let images = disk.recorded();
        assert!(images.len() > 6, "{} syncs", images.len());
        for (i, image) in images.into_iter().enumerate() {
            // Use new nodes, because a running leader remembers what node 3 had on its newer disk.
            for node in 1..=3 {
                cluster.stop(node).await;
            }
            cluster.set_disk(3, image);
            for node in 1..=3 {
                cluster.start(node).await;
            }
            cluster.assert_same(3, 1).await;
            assert_eq!(
                cluster.count(3, 7, &2999u64.to_le_bytes()).await,
                1,
                "image {i}"
            );
            assert_eq!(cluster.count(3, 7, b"old").await, 1, "image {i}");
            cluster.assert_one_digest(7, b"").await;
        }
        cluster.end().await;
    });
}

#[test]
fn a_node_that_was_removed_and_added_again_does_not_get_answers_to_its_older_batches() {
    simulate(async {
        let mut cluster = Cluster::simulated(14);
        cluster.begin(&[1, 2, 3], 1).await;
        let (leader, shard) = cluster.led().await;
        let other = leader % 3 + 1;
        for expected in 1..=3 {
            assert_eq!(cluster.add(other, 7, b"a").await, expected);
        }
        for round in 0..2 {
            shard.remove(NodeId(other)).await.unwrap();
            let store = &cluster.nodes[&other].store;
            assert!(store.find_shard(tenant(7), b"").is_none());
            shard.add_learner(NodeId(other)).await.unwrap();
            for expected in 1..=3 {
                let expected = 3 * (round + 1) + expected;
                assert_eq!(cluster.add(other, 7, b"a").await, expected, "round {round}");
            }
        }
        assert_eq!(cluster.count(leader, 7, b"a").await, 9);
        cluster.end().await;
    });
}

#[test]
fn a_removed_replica_answers_not_applied_only_for_commands_that_it_has_not_sent() {
    simulate(async {
        let mut cluster = Cluster::simulated(15);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.add(1, 7, b"warm").await;
        let (leader, led) = cluster.led().await;
        let other = leader % 3 + 1;
        let shard = cluster.shard(other, 7).await;
        cluster.add(other, 7, b"warm").await;
        // Requests of the leader arrive, but the answers are lost.
        cluster.network.cut(NodeId(leader), NodeId(other));
        let submit = |name| {
            let command = Bytes::from_static(name);
            shard.submit(Scope::Tenant(tenant(7)), command).unwrap()
        };
        let sent = submit(b"sent");
        let store = &cluster.nodes[&leader].store;
        until(|| (count(store, tenant(7), b"sent") == 1).then_some(())).await;
        let queued = submit(b"queued");
        let retire = crate::wire::Request::RemoveReplica(log_id(9, 1_000));
        let envelope = crate::wire::Envelope {
            cluster: tessera_tenancy::ClusterId::from_bytes([9; 16]),
            kind: crate::StoreKind::Inbox,
            shard: shard.id(),
            epoch: 1,
        };
        let retire = retire.encode(&envelope).unwrap();
        let engine = &cluster.nodes[&other].engine;
        engine.handle_request(NodeId(leader), retire).await;
        assert_eq!(sent.await, Err(ProposeError::Unavailable));
        let moved = ProposeError::RangeMoved { shard: shard.id() };
        assert_eq!(queued.await, Err(moved));
        assert_eq!(cluster.count(leader, 7, b"queued").await, 0);
        drop(led);
        cluster.end().await;
    });
}

#[test]
fn the_last_part_of_a_snapshot_is_sent_again_soon_if_it_or_its_answer_is_lost() {
    simulate(async {
        for seed in 30..38 {
            let mut cluster = Cluster::simulated(seed);
            cluster.begin(&[1, 2], 1).await;
            let names = cluster.add_until_purged().await;
            cluster.start(3).await;
            let (_, shard) = cluster.led().await;
            cluster.network.set_faults(Faults {
                lost_per_mille: 300,
                ..Faults::default()
            });
            // The result may be reported as unknown although the node was added.
            let added = shard.add_learner(NodeId(3)).await;
            assert!(added.is_ok(), "seed {seed}: {added:?}");
            let began = Duration::from_millis(300);
            tokio::time::sleep(began).await;
            cluster.network.set_faults(Faults::default());
            cluster.assert_same(3, names).await;
            assert_eq!(cluster.add(3, 7, b"after").await, 1, "seed {seed}");
            cluster.end().await;
        }
    });
}

#[test]
fn a_learner_without_all_committed_entries_does_not_become_a_voter() {
    simulate(async {
        let mut cluster = Cluster::simulated(16);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.start(4).await;
        let (leader, shard) = cluster.led().await;
        cluster.add(leader, 7, b"a").await;
        cluster.network.isolate(NodeId(4));
        shard.add_learner(NodeId(4)).await.unwrap();
        let behind = Err(ChangeError::NotCaughtUp { node: NodeId(4) });
        assert_eq!(shard.promote(NodeId(4)).await, behind);
        assert_eq!(shard.members().learners, ids(&[4]));
        cluster.network.heal();
        until(|| shard.status().caught_up.contains(&NodeId(4)).then_some(())).await;
        shard.promote(NodeId(4)).await.unwrap();
        assert_eq!(shard.members().voters, ids(&[1, 2, 3, 4]));
        let nobody = shard.promote(NodeId(8)).await;
        assert_eq!(nobody, Err(ChangeError::NotMember { node: NodeId(8) }));
        cluster.end().await;
    });
}

/// Takes the first step of a change, and nobody takes the second one.
async fn begin_to_remove(shard: &Shard<Counters>, voter: u64) {
    let before = BTreeSet::from_iter(shard.members().voters.iter().map(|node| node.0));
    let after = &before - &BTreeSet::from([voter]);
    let joint = crate::log::raft_types::Membership::new_with_defaults(vec![before, after], []);
    let begin =
        |raft: Inner| async move { raft.append_membership(joint, EntryPayload::Blank, []).await };
    shard.replica().raft.call(begin).await.unwrap();
}

#[test]
fn an_unfinished_change_of_members_is_completed_by_the_leader() {
    simulate(async {
        let mut cluster = Cluster::simulated(17);
        cluster.begin(&[1, 2, 3], 1).await;
        let (leader, shard) = cluster.led().await;
        cluster.add(leader, 7, b"a").await;
        let other = leader % 3 + 1;
        begin_to_remove(&shard, other).await;
        let joint = until(|| {
            let (_, members) = shard.replica().state.group.applied();
            let configs = members.membership().get_joint_config().len();
            (configs == 2).then_some(configs)
        });
        joint.await;
        let store = &cluster.nodes[&other].store;
        until(|| store.find_shard(tenant(7), b"").is_none().then_some(())).await;
        assert_eq!(shard.members().voters.len(), 2);
        cluster.add(leader, 7, b"a").await;
        shard.add_learner(NodeId(other)).await.unwrap();
        cluster.end().await;
    });
}

/// Whoever requests a change has seen both the old and the new voters. If a new change were applied
/// after an unfinished one, the group could lose one more voter than intended.
#[test]
fn a_member_is_not_removed_while_another_removal_is_unfinished() {
    simulate(async {
        let mut cluster = Cluster::simulated(20);
        cluster.begin(&[1, 2, 3, 4], 1).await;
        let (leader, shard) = cluster.led().await;
        cluster.add(leader, 7, b"a").await;
        let (first, second) = (leader % 4 + 1, (leader + 1) % 4 + 1);
        begin_to_remove(&shard, first).await;
        let is_half = || {
            let metrics = shard.replica().raft.metrics();
            let members = metrics.borrow_watched().membership_config.clone();
            let configs = members.membership().get_joint_config().len();
            (configs == 2).then_some(())
        };
        until(is_half).await;
        assert_eq!(shard.members().voters, ids(&[1, 2, 3, 4]));
        let refused = shard.remove(NodeId(second)).await;
        assert_eq!(refused, Err(ChangeError::InProgress));
        until(|| (shard.members().voters.len() == 3).then_some(())).await;
        assert!(shard.members().voters.contains(&NodeId(second)));
        shard.remove(NodeId(second)).await.unwrap();
        assert_eq!(shard.members().voters.len(), 2);
        cluster.end().await;
    });
}

#[test]
fn a_removal_continues_without_its_caller_and_the_replica_is_deleted() {
    simulate(async {
        let mut cluster = Cluster::simulated(18);
        cluster.begin(&[1, 2, 3], 1).await;
        let (leader, shard) = cluster.led().await;
        cluster.add(leader, 7, b"a").await;
        let other = leader % 3 + 1;
        let begun = shard.remove(NodeId(other)).now_or_never();
        assert_eq!(begun, None);
        let store = &cluster.nodes[&other].store;
        until(|| store.find_shard(tenant(7), b"").is_none().then_some(())).await;
        assert_eq!(shard.members().voters.len(), 2);
        cluster.end().await;
    });
}

/// A removed node has deleted its old vote. So it must not elect a leader together with another old
/// member that has not heard of the removal.
#[test]
fn a_node_that_was_removed_and_added_again_does_not_vote_for_a_candidate_that_missed_the_removal() {
    simulate(async {
        let mut cluster = Cluster::simulated(19);
        cluster.begin(&[1, 2, 3], 1).await;
        let (leader, shard) = cluster.led().await;
        cluster.add(leader, 7, b"a").await;
        let (back, third) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        let (before, _) = shard.replica().state.group.applied();
        shard.remove(NodeId(back)).await.unwrap();
        let store = &cluster.nodes[&back].store;
        until(|| store.find_shard(tenant(7), b"").is_none().then_some(())).await;
        shard.add_learner(NodeId(back)).await.unwrap();
        until(|| store.find_shard(tenant(7), b"")).await;
        let (now, _) = shard.replica().state.group.applied();
        // Isolate the leader, so that only the candidate's log counts.
        cluster.network.cut(NodeId(leader), NodeId(back));
        tokio::time::sleep(Duration::from_secs(5)).await;
        let link = cluster.shard(third, 7).await;
        let ask = async |last| {
            let vote = openraft::Vote::new(1_000, third);
            let request = crate::wire::Request::Vote(VoteRequest::new(vote, last));
            let link = &link.replica().link;
            let within = Duration::from_secs(1);
            let answer = link.call(NodeId(back), &request, within).await;
            answer
                .ok()
                .map(|answer: WireVoteResponse| VoteResponse::<Types>::from(answer).vote_granted)
        };
        assert_eq!(ask(before).await, None);
        assert_eq!(ask(now).await, Some(true));
        cluster.end().await;
    });
}

#[test]
fn a_removed_replica_cannot_be_read() {
    simulate(async {
        let mut cluster = Cluster::simulated(16);
        cluster.begin(&[1, 2, 3], 1).await;
        cluster.add(1, 7, b"a").await;
        let (leader, shard) = cluster.led().await;
        let other = leader % 3 + 1;
        let handle = cluster.shard(other, 7).await;
        let key = key_of(tenant(7), b"a");
        until(|| handle.read(|rows| rows.get(&key)).unwrap()).await;
        shard.remove(NodeId(other)).await.unwrap();
        let removed = ReadError::NotLeader { leader: None };
        assert_eq!(handle.read(|rows| rows.get(&key)), Err(removed.clone()));
        let read = handle.read_linearizable(|rows| rows.get(&key)).await;
        assert!(read.is_err(), "{read:?}");
        assert_eq!(handle.digest().await, Err(removed.clone()));
        assert_eq!(handle.log_checksums(0, u64::MAX).await, Err(removed));
        cluster.end().await;
    });
}

#[test]
fn a_read_fails_while_a_snapshot_replaces_the_rows() {
    simulate(async {
        let mut cluster = Cluster::simulated(17);
        cluster.begin(&[1], 1).await;
        cluster.add(1, 7, b"a").await;
        let shard = cluster.shard(1, 7).await;
        let state = &shard.replica().state;
        assert!(state.view(View::new).is_ok());
        let looked = |steps: &[bool]| {
            let view = state.view(|version, extent| {
                for is_installing in steps {
                    state.group.set_installing(*is_installing);
                }
                View::new(version, extent)
            });
            view.map(drop)
        };
        assert_eq!(looked(&[true]), Err(ReadError::Installing), "it began");
        assert_eq!(looked(&[]), Err(ReadError::Installing), "it goes on");
        state.group.set_installing(false);
        let meanwhile = looked(&[true, false]);
        assert_eq!(meanwhile, Err(ReadError::Installing), "it began and ended");
        assert!(state.view(View::new).is_ok());
        cluster.end().await;
    });
}

#[test]
fn a_leader_keeps_little_of_its_log_for_a_learner_that_is_down() {
    simulate(async {
        let mut cluster = Cluster::simulated(21);
        cluster.begin(&[1], 1).await;
        let (_, shard) = cluster.led().await;
        shard.add_learner(NodeId(2)).await.unwrap();
        let large = Bytes::from([ECHO, &vec![7; 8 << 20]].concat());
        for _ in 0..12 {
            let command = large.clone();
            shard
                .propose(Scope::Tenant(tenant(7)), command)
                .await
                .unwrap();
        }
        until(|| shard.replica().state.log.purged()).await;
        assert!(shard.replica().state.log.bytes() < 80 << 20);
        cluster.end().await;
    });
}
