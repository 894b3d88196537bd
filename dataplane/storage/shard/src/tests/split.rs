//! Splits ranges, on request and because of their size, under load, and while replicas are missing.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tessera_tenancy::{Incarnation, NodeId};

use super::cluster::{Cluster, until};
use super::delayed::LOST;
use super::determinism::simulate;
use super::kit::{Counters, ECHO, count, key_of, tenant};
use crate::commands::batch::{BatchHeader, EncodedBatch, ProposerId};
use crate::log::raft_types::BatchReply;
use crate::wire::Request;
use crate::{ChangeError, ProposeError, Scope, Shard};

/// The tests split the range at this key, inside of tenant 7.
fn middle() -> Vec<u8> {
    key_of(tenant(7), b"m")
}

/// The shard that has a tenant's name on `node`, which must have a replica.
fn find(cluster: &Cluster, node: u64, name: &[u8]) -> Option<Shard<Counters>> {
    cluster.nodes[&node].store.find_shard(tenant(7), name)
}

/// Adds one to a counter of tenant 7 through `node`, whichever shard has it.
async fn add(cluster: &Cluster, node: u64, name: &[u8]) -> u64 {
    let store = &cluster.nodes[&node].store;
    let command = Bytes::copy_from_slice(name);
    let count = store.propose(tenant(7), name, command).await.unwrap();
    u64::from_le_bytes(count[..].try_into().unwrap())
}

/// Waits until `node` has a replica for the name that has applied `expected` commands.
async fn assert_count(cluster: &Cluster, node: u64, name: &[u8], expected: u64) {
    until(|| {
        let shard = find(cluster, node, name)?;
        let is_readable = shard.read(|_rows| Ok(())).is_ok();
        let store = &cluster.nodes[&node].store;
        (is_readable && count(store, tenant(7), name) == expected).then_some(())
    })
    .await;
}

/// Splits at [`middle`], on the node that leads.
async fn split(cluster: &Cluster) {
    loop {
        let (_, shard) = cluster.led().await;
        match shard.split(&middle()).await {
            Ok(_child) => return,
            Err(ChangeError::NotLeader { .. }) => {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            Err(error) => panic!("{error}"),
        }
    }
}

#[test]
fn a_split_gives_the_later_keys_to_a_new_shard_which_survives_a_restart() {
    simulate(async {
        let mut cluster = Cluster::simulated(21);
        cluster.begin(&[1, 2, 3], 1).await;
        for node in 1..=3 {
            add(&cluster, node, b"a").await;
            add(&cluster, node, b"z").await;
        }
        let old = find(&cluster, 1, b"z").unwrap();
        split(&cluster).await;
        let moved = until(|| {
            let shard = find(&cluster, 1, b"z")?;
            (shard.id() != old.id()).then_some(shard)
        })
        .await;
        assert_eq!(find(&cluster, 1, b"a").unwrap().id(), old.id());
        assert_eq!(
            find(&cluster, 1, b"m").unwrap().id(),
            moved.id(),
            "the key itself moved"
        );
        let late = old
            .submit(Scope::Tenant(tenant(7)), Bytes::from_static(b"z"))
            .err();
        assert_eq!(late, Some(ProposeError::RangeMoved { shard: old.id() }));
        for node in 1..=3 {
            assert_eq!(add(&cluster, node, b"a").await, 3 + node);
            assert_eq!(add(&cluster, node, b"z").await, 3 + node);
        }
        for node in 1..=3 {
            cluster.stop(node).await;
        }
        for node in 1..=3 {
            cluster.start(node).await;
        }
        for node in 1..=3 {
            assert_eq!(find(&cluster, node, b"z").unwrap().id(), moved.id());
            assert_eq!(add(&cluster, node, b"a").await, 6 + node);
            assert_eq!(add(&cluster, node, b"z").await, 6 + node);
        }
        cluster.end().await;
    });
}

#[test]
fn a_tenant_does_not_look_empty_until_the_new_shard_of_a_split_has_started() {
    simulate(async {
        let mut cluster = Cluster::simulated(22);
        cluster.begin(&[1], 1).await;
        let store = &cluster.nodes[&1].store;
        let reading = async {
            for step in 1..1_000_000 {
                match store.read(tenant(9), |rows| Ok(rows.covers(tenant(9).as_bytes()))) {
                    Ok(is_covered) => assert!(is_covered),
                    Err(error) => return error,
                }
                // Simulated time passes only while all tasks wait.
                match step % 200 {
                    0 => tokio::time::sleep(Duration::from_millis(1)).await,
                    _ => tokio::task::yield_now().await,
                }
            }
            panic!("no read came between the split and the start of the new shard");
        };
        let ((), error) = tokio::join!(split(&cluster), reading);
        assert!(error.is_temporary());
        until(|| store.read(tenant(9), |_| Ok(())).ok()).await;
    });
}

#[test]
fn the_log_indexes_of_a_new_shard_continue_those_of_the_old_one() {
    simulate(async {
        let mut cluster = Cluster::simulated(27);
        cluster.begin(&[1, 2, 3], 1).await;
        for _ in 0..5 {
            add(&cluster, 1, b"z").await;
        }
        let old = find(&cluster, 1, b"z").unwrap();
        let applied = |shard: &Shard<Counters>| shard.replica().state.group.applied().0;
        let before = applied(&old).unwrap().index;
        split(&cluster).await;
        let new = until(|| find(&cluster, 1, b"z").filter(|shard| shard.id() != old.id())).await;
        assert!(applied(&new).unwrap().index > before);
        assert_eq!(add(&cluster, 1, b"z").await, 6);
        cluster.end().await;
    });
}

/// Adds to a counter of tenant 7 through `node` without waiting for the answers, until some time
/// after the split. Returns the values in the order of the calls.
async fn add_until_split(cluster: &Cluster, node: u64, name: &[u8]) -> Vec<u64> {
    let store = &cluster.nodes[&node].store;
    let epoch = || find(cluster, node, name).map(|shard| (shard.id(), shard.status().epoch));
    let (before, mut since, mut answers) = (epoch(), 0, Vec::new());
    while since < 200 {
        since += u64::from(epoch().is_some_and(|epoch| Some(epoch) != before));
        let command = Bytes::copy_from_slice(name);
        answers.push(store.submit(tenant(7), name.to_vec(), command.into()));
        tokio::time::sleep(Duration::from_micros(100)).await;
    }
    let counts = join_all(answers).await.into_iter();
    let counts = counts.map(|count| u64::from_le_bytes(count.unwrap()[..].try_into().unwrap()));
    counts.collect()
}

#[test]
fn commands_are_rerouted_in_order_when_their_range_moves() {
    simulate(async {
        let mut cluster = Cluster::simulated(29);
        cluster.begin(&[1, 2, 3], 1).await;
        let names = [b"a1", b"a2", b"a3", b"z1", b"z2", b"z3"];
        for (node, name) in [1, 2, 3, 1, 2, 3].into_iter().zip(names) {
            add(&cluster, node, name).await;
        }
        let adding = [1, 2, 3, 1, 2, 3].into_iter().zip(names);
        let adding = adding.map(|(node, name)| add_until_split(&cluster, node, name));
        let (counts, ()) = tokio::join!(join_all(adding), split(&cluster));
        for (counts, name) in counts.into_iter().zip(names) {
            let expected = 2..2 + u64::try_from(counts.len()).unwrap();
            assert_eq!(counts, expected.collect::<Vec<_>>(), "{name:?}");
        }
        cluster.end().await;
    });
}

#[test]
fn a_command_that_waits_behind_one_for_the_former_range_fails_with_it() {
    simulate(async {
        let (mut cluster, is_losing) = (Cluster::simulated(30), Arc::new(AtomicBool::new(false)));
        let loses = Arc::clone(&is_losing);
        cluster.delay = Some(Arc::new(move |_, _, request| {
            match matches!(request, Request::Forward(_)) && loses.load(Ordering::Relaxed) {
                true => LOST,
                false => Duration::ZERO,
            }
        }));
        cluster.begin(&[1, 2, 3], 1).await;
        let follower = cluster.leader(1, 7).await % 3 + 1;
        add(&cluster, follower, b"z").await;
        let store = &cluster.nodes[&follower].store;
        let submit = || store.submit(tenant(7), b"z".to_vec(), Bytes::from_static(b"z").into());
        let old = find(&cluster, follower, b"z").unwrap().id();

        is_losing.store(true, Ordering::Relaxed);
        let first = submit();
        split(&cluster).await;
        until(|| find(&cluster, follower, b"z").filter(|shard| shard.id() != old)).await;
        let second = submit();
        assert_eq!(first.await, Err(ProposeError::Unavailable));
        is_losing.store(false, Ordering::Relaxed);

        assert_eq!(second.await, Err(ProposeError::Unavailable));
        assert_eq!(add(&cluster, follower, b"z").await, 2, "neither is applied");
        cluster.end().await;
    });
}

#[test]
fn a_split_under_load_neither_loses_nor_repeats_commands() {
    simulate(async {
        let mut cluster = Cluster::simulated(22);
        cluster.begin(&[1, 2, 3], 1).await;
        add(&cluster, 1, b"warm").await;
        let names = (0..600u64).map(|i| (i % 3 + 1, i.wrapping_mul(0x9e37_79b9_7f4a_7c15)));
        let names: Vec<_> = names
            .map(|(node, name)| (node, name.to_be_bytes()))
            .collect();
        let adding = async {
            for some in names.chunks(60) {
                let adds = some.iter().map(|(node, name)| add(&cluster, *node, name));
                for (count, (_, name)) in join_all(adds).await.into_iter().zip(some) {
                    assert_eq!(count, 1, "{name:?} was applied once");
                }
            }
        };
        let splitting = async {
            tokio::time::sleep(Duration::from_millis(30)).await;
            split(&cluster).await;
        };
        tokio::join!(adding, splitting);
        for (_, name) in &names {
            assert_count(&cluster, 2, name, 1).await;
        }
        cluster.assert_one_digest(7, b"a").await;
        cluster.assert_one_digest(7, b"z").await;
        cluster.end().await;
    });
}

#[test]
fn a_batch_for_an_older_epoch_is_refused_each_time_it_is_sent() {
    simulate(async {
        let mut cluster = Cluster::simulated(26);
        cluster.begin(&[1, 2, 3], 1).await;
        add(&cluster, 1, b"z").await;
        split(&cluster).await;
        let (leader, parent) = cluster.led().await;
        let batch = |epoch, number| {
            let header = BatchHeader {
                proposer: ProposerId {
                    node: NodeId(9),
                    incarnation: Incarnation(1),
                    generation: 1,
                },
                number,
                time_ms: 0,
                epoch,
            };
            let scope = Scope::Tenant(tenant(7));
            EncodedBatch::new(&header, std::iter::once((scope, &b"a"[..])), 1)
        };
        let moved = |number| (batch(1, number), BatchReply::Moved);
        let one = Bytes::copy_from_slice(&1u64.to_le_bytes());
        let applied = (batch(2, 3), BatchReply::Answers(vec![one]));
        for (batch, expected) in [moved(1), moved(1), moved(2), applied, moved(2)] {
            let written = parent
                .replica()
                .raft
                .call(|raft| async move { raft.client_write(batch).await })
                .await
                .unwrap();
            assert_eq!(written.data, expected);
        }
        assert!(cluster.nodes[&leader].engine.fenced().borrow().is_none());
        cluster.end().await;
    });
}

#[test]
fn a_replica_that_missed_a_split_creates_the_new_shard_from_the_log() {
    simulate(async {
        let mut cluster = Cluster::simulated(23);
        cluster.begin(&[1, 2, 3], 1).await;
        add(&cluster, 3, b"z").await;
        let (leader, _) = cluster.led().await;
        let missing = leader % 3 + 1;
        // The missing node hears of the new shard, but not of the split. Both shards have the same
        // leader.
        cluster.network.isolate(NodeId(missing));
        split(&cluster).await;
        until(|| find(&cluster, leader, b"z").filter(|shard| shard.id().as_u64() & (1 << 55) != 0))
            .await;
        let child = find(&cluster, leader, b"z").unwrap();
        assert_eq!(add(&cluster, leader, b"z").await, 2);
        let early = Request::CreateReplica(
            crate::range::RangeRecord {
                shard: child.id(),
                epoch: 2,
                stripe: 0,
                range: (*child.replica().state.group.extent().range).clone(),
                initial_members: Vec::new(),
            },
            1,
        );
        let envelope = crate::wire::Envelope {
            cluster: tessera_tenancy::ClusterId::from_bytes([9; 16]),
            kind: crate::StoreKind::Inbox,
            shard: child.id(),
            epoch: 2,
        };
        let early = early.encode(&envelope).unwrap();
        let engine = &cluster.nodes[&missing].engine;
        let answer = engine.handle_request(NodeId(leader), early).await;
        let refused: Result<(), _> = crate::wire::read_answer(&answer);
        assert_eq!(refused, Err(crate::wire::Refusal::Overlap));
        cluster.network.heal();
        assert_count(&cluster, missing, b"z", 2).await;
        assert_eq!(find(&cluster, missing, b"z").unwrap().id(), child.id());
        assert_eq!(add(&cluster, missing, b"z").await, 3);
        assert_eq!(add(&cluster, missing, b"a").await, 1);
        cluster.end().await;
    });
}

#[test]
fn no_empty_replica_is_created_for_the_keys_of_a_new_shard_that_is_not_started_yet() {
    simulate(async {
        let mut cluster = Cluster::simulated(23);
        cluster.begin(&[1], 1).await;
        add(&cluster, 1, b"z").await;
        let parent = find(&cluster, 1, b"z").unwrap();
        let store = Arc::clone(&cluster.nodes[&1].engine.0.stores.lock().open[0]);
        let record = crate::range::RangeRecord {
            shard: crate::ShardId::child(parent.id(), 1_000),
            epoch: 3,
            stripe: 0,
            range: crate::KeyRange::new(&middle(), None),
            initial_members: Vec::new(),
        };
        // The request gets the lock before the task that starts the new shard.
        let held = store.creating.lock().await;
        let mut creating = Box::pin(store.create_replica(record, 1));
        assert!(futures_util::poll!(&mut creating).is_pending());
        let refusing = async {
            until(|| (parent.status().epoch == 2).then_some(())).await;
            drop(held);
            creating.await
        };
        let (refused, _) = tokio::join!(biased; refusing, split(&cluster));
        assert_eq!(refused, Err(crate::wire::Refusal::Overlap));
        assert_eq!(add(&cluster, 1, b"z").await, 2);
        drop(store);
        cluster.end().await;
    });
}

#[test]
fn a_new_shard_that_is_started_only_after_a_restart_gets_its_record() {
    simulate(async {
        let mut cluster = Cluster::simulated(23);
        cluster.begin(&[1], 1).await;
        add(&cluster, 1, b"z").await;
        let (parent, disk) = (find(&cluster, 1, b"z").unwrap(), cluster.disk(1));
        let store = Arc::clone(&cluster.nodes[&1].engine.0.stores.lock().open[0]);
        let held = store.creating.lock().await;
        let cutting = async {
            until(|| (parent.status().epoch == 2).then_some(())).await;
            let cut = disk.after_power_cut();
            drop(held);
            cut
        };
        let (cut, _) = tokio::join!(biased; cutting, split(&cluster));
        drop((store, parent));
        cluster.stop(1).await;
        cluster.set_disk(1, cut);
        cluster.start(1).await;
        let setup = &cluster.nodes[&1].engine.0.setup;
        let records = crate::running::open_store::recorded(setup, crate::StoreKind::Inbox).unwrap();
        assert_eq!(records.len(), 2);
        assert_count(&cluster, 1, b"z", 1).await;
        cluster.end().await;
    });
}

#[test]
fn a_replica_that_gets_a_later_snapshot_gets_the_new_shard_from_its_leader() {
    simulate(async {
        let mut cluster = Cluster::simulated(24);
        cluster.laggard_log_bytes_max = 0;
        cluster.begin(&[1, 2, 3], 1).await;
        add(&cluster, 3, b"a").await;
        add(&cluster, 3, b"z").await;
        let (leader, _) = cluster.led().await;
        let missing = leader % 3 + 1;
        cluster.stop(missing).await;
        split(&cluster).await;
        add(&cluster, leader, b"z").await;
        // Larger than one part of the log's counted sizes.
        let large = Bytes::from([ECHO, &vec![7; 300_000]].concat());
        for _ in 0..8 {
            let store = &cluster.nodes[&leader].store;
            store.propose(tenant(7), b"a", large.clone()).await.unwrap();
        }
        let parent = find(&cluster, leader, b"a").unwrap();
        let split_at = parent.replica().state.log.purged();
        let mut added = 1;
        while parent.replica().state.log.purged() <= split_at.max(Some(12)) {
            added = add(&cluster, leader, b"a").await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        cluster.start(missing).await;
        assert_count(&cluster, missing, b"a", added).await;
        assert_count(&cluster, missing, b"z", 2).await;
        assert_eq!(add(&cluster, missing, b"z").await, 3);
        cluster.assert_one_digest(7, b"a").await;
        cluster.assert_one_digest(7, b"z").await;
        cluster.end().await;
    });
}

#[test]
fn a_range_is_not_split_during_a_change_of_members_or_at_a_key_outside_of_it() {
    simulate(async {
        let mut cluster = Cluster::simulated(25);
        cluster.begin(&[1, 2, 3], 1).await;
        for name in 0..100u8 {
            add(&cluster, 1, &[name]).await;
        }
        cluster.start(4).await;
        let (leader, shard) = cluster.led().await;
        let at = middle();
        let (added, refused) = tokio::join!(shard.add_learner(NodeId(4)), shard.split(&at));
        assert_eq!((added, refused), (Ok(()), Err(ChangeError::InProgress)));
        assert_eq!(
            shard.split(&[]).await,
            Err(ChangeError::NotSplit),
            "nothing comes before it"
        );
        let other = cluster.shard(leader % 3 + 1, 7).await;
        let elsewhere = other.split(&at).await;
        assert_eq!(
            elsewhere,
            Err(ChangeError::NotLeader {
                leader: Some(NodeId(leader))
            })
        );

        assert_eq!(shard.split_if_larger(100_000).await, Ok(None));
        let child = shard.split_if_larger(1000).await.unwrap().unwrap();
        let halves = [40u8, 60].map(|name| [name]);
        let later =
            until(|| find(&cluster, leader, &halves[1]).filter(|shard| shard.id() == child));
        later.await;
        assert_eq!(find(&cluster, leader, &halves[0]).unwrap().id(), shard.id());
        for name in halves {
            assert_eq!(add(&cluster, leader, &name).await, 2);
        }
        // This key belongs to the new shard now.
        assert_eq!(shard.split(&at).await, Err(ChangeError::NotSplit));
        cluster.end().await;
    });
}
