//! A node without replicas proposes, queries and watches.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{join, join_all};
use parking_lot::Mutex;
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::cluster::{Cluster, until};
use super::delayed::LOST;
use super::determinism::simulate;
use super::kit::{Counters, FILL, LARGE_NOTICE, key_of, tenant};
use crate::wire::{RemoteRequest, Request};
use crate::{
    Capacity, DiskState, DiskUse, Engine, Faults, Freshness, KeyRange, Layout, NodePlacement,
    PlacementGroups, ProposeError, Query, ReadError, Rows, Store, StoreKind, Subject, Submission,
    Watcher,
};

const NODES: [u64; 3] = [1, 2, 3];
const REMOTE: u64 = 9;

/// The first key of a range, and the one after it.
type Span = (Vec<u8>, Option<Vec<u8>>);

/// What a node was told.
#[derive(Debug, Default)]
struct Told {
    keys: Mutex<BTreeSet<Bytes>>,
    lost: Mutex<Vec<Span>>,
}

impl Watcher for Told {
    fn notify(&self, _keys: &KeyRange, notices: &[Bytes]) {
        self.keys.lock().extend(notices.iter().cloned());
    }

    fn note_lost(&self, keys: &KeyRange, _summary: Option<&[u8]>) {
        let end = keys.end().map(<[u8]>::to_vec);
        self.lost.lock().push((keys.start().to_vec(), end));
    }
}

/// Three nodes with replicas, and one without.
struct WithRemote {
    cluster: Cluster,
    layout: watch::Sender<Arc<Layout>>,
    store: Store<Counters>,
    told: Arc<Told>,
}

fn layout(has_remote: bool) -> Arc<Layout> {
    let permanent = NODES.map(NodeId).map(NodePlacement::active);
    let remote = has_remote.then(|| NodePlacement::ephemeral(NodeId(REMOTE)));
    let all = permanent.into_iter().chain(remote).collect();
    Arc::new(Layout::new(all))
}

impl WithRemote {
    async fn begin(mut cluster: Cluster) -> Self {
        cluster.begin(&NODES, 1).await;
        let (layout, told) = (watch::Sender::new(layout(true)), Arc::<Told>::default());
        for node in cluster.nodes.values() {
            node.engine.keep_placed(layout.subscribe());
        }
        cluster.prepare(REMOTE);
        let engine = Engine::open(cluster.options(REMOTE)).unwrap();
        let (make, watcher) = (|_| Counters::default(), Arc::<Told>::clone(&told));
        engine.keep_placed(layout.subscribe());
        let store = engine
            .open_or_join_store(StoreKind::Inbox, 1, make)
            .await
            .unwrap();
        store.watch_with(watcher);
        cluster.network.connect(NodeId(REMOTE), engine.downgrade());
        until(|| (!told.lost.lock().is_empty()).then_some(())).await;
        assert_eq!(store.ready_groups(&Layout::default()), PlacementGroups::ALL);
        Self {
            cluster,
            layout,
            store,
            told,
        }
    }

    async fn add(&self, number: u8, name: &[u8]) -> Result<u64, ProposeError> {
        let command = Bytes::copy_from_slice(name);
        let answer = self.store.propose(tenant(number), &[], command).await?;
        Ok(u64::from_le_bytes(answer[..].try_into().unwrap()))
    }

    async fn count(&self, number: u8, name: &[u8], freshness: Freshness) -> Result<u64, ReadError> {
        let key = key_of(tenant(number), name);
        let (query, read) = (|| Query::key(key.clone()), |rows: &dyn Rows| rows.get(&key));
        let row = self
            .store
            .query(tenant(number), freshness, query, read)
            .await?;
        Ok(row.map_or(0, |row| u64::from_le_bytes(row[..].try_into().unwrap())))
    }

    async fn until_told(&self, number: u8, name: &[u8]) {
        let key = key_of(tenant(number), name);
        until(|| self.told.keys.lock().contains(&key[..]).then_some(())).await;
    }

    /// Splits the range of a tenant before it. A split that loses its leader is repeated.
    async fn split_before(&self, number: u8) {
        let at = tenant(number);
        let is_split = |store: &Store<Counters>| {
            store
                .shards()
                .any(|one| one.status().start == at.as_bytes()[..])
        };
        while !self
            .cluster
            .nodes
            .values()
            .any(|node| is_split(&node.store))
        {
            let leader = self.cluster.leader(1, number).await;
            let shard = self.cluster.shard(leader, number).await;
            drop(shard.split(at.as_bytes()).await);
            sleep(Duration::from_millis(10)).await;
        }
    }
}

#[test]
fn commands_are_applied_once_and_in_order_while_ranges_are_split_and_calls_are_lost() {
    for seed in 0..4 {
        simulate(async {
            let nodes = WithRemote::begin(Cluster::simulated(seed)).await;
            nodes.cluster.network.set_faults(Faults {
                lost_per_mille: 5,
                doubled_per_mille: 100,
                delay_max: Duration::from_millis(10),
            });
            // No command waits for the answer of the one before.
            let stream = async |number| {
                let each = (0..40).map(async |at| {
                    sleep(Duration::from_millis(10 * at)).await;
                    let count = nodes.add(number, b"a").await.unwrap();
                    let read = nodes.count(number, b"a", Freshness::Seen).await;
                    assert!(read.unwrap() >= count, "it reads its own writes");
                    count
                });
                assert_eq!(join_all(each).await, Vec::from_iter(1..=40), "seed {seed}");
            };
            let splits = async {
                for number in [100, 200, 50] {
                    sleep(Duration::from_millis(30)).await;
                    nodes.split_before(number).await;
                }
            };
            join(join_all([10, 60, 150, 250].map(stream)), splits).await;
            // Each new range is watched too.
            for number in [10, 60, 150, 250] {
                let start =
                    [&tenant(200), &tenant(100), &tenant(50)].map(|at| at.as_bytes().to_vec());
                let start = start
                    .into_iter()
                    .find(|at| at[0] < number)
                    .unwrap_or_default();
                let lost = || {
                    nodes
                        .told
                        .lost
                        .lock()
                        .iter()
                        .any(|(from, _)| *from == start)
                };
                until(|| lost().then_some(())).await;
                assert_eq!(
                    nodes.count(number, b"a", Freshness::Committed).await,
                    Ok(40)
                );
            }
        });
    }
}

#[test]
fn a_new_leader_has_the_notices_that_the_former_one_has_not_sent() {
    simulate(async {
        let mut nodes = WithRemote::begin(Cluster::simulated(1)).await;
        // From their first look at the layout on, all replicas keep notices.
        sleep(Duration::from_secs(2)).await;
        nodes.cluster.add(1, 7, b"first").await;
        nodes.until_told(7, b"first").await;
        let lost = nodes.told.lost.lock().len();

        let leader = nodes.cluster.leader(1, 7).await;
        nodes.cluster.network.isolate(NodeId(REMOTE));
        nodes.cluster.add(leader, 7, b"unheard").await;
        nodes.cluster.stop(leader).await;
        nodes.cluster.network.heal();
        nodes.until_told(7, b"unheard").await;
        assert_eq!(nodes.count(7, b"unheard", Freshness::Seen).await, Ok(1));
        assert_eq!(nodes.add(7, b"unheard").await, Ok(2));
        assert_eq!(nodes.told.lost.lock().len(), lost);
        assert_eq!(
            nodes.store.read(tenant(7), |_| Ok(())),
            Err(ReadError::NoReplica)
        );
    });
}

#[test]
fn a_flood_of_notices_for_other_nodes_does_not_delay_a_node_that_catches_up() {
    simulate(async {
        let nodes = WithRemote::begin(Cluster::simulated(1)).await;
        // The next request of the watch begins after this notice.
        nodes.add(7, b"first").await.unwrap();
        nodes.until_told(7, b"first").await;
        let lost = nodes.told.lost.lock().len();
        for _ in 0..4 {
            nodes.add(8, LARGE_NOTICE).await.unwrap();
        }
        let begun = Instant::now();
        nodes.store.catch_up_for_index(tenant(7)).await.unwrap();
        let simulated = begun.elapsed();
        assert!(simulated < Duration::from_millis(100), "{simulated:?}");
        assert_eq!(nodes.told.lost.lock().len(), lost);
    });
}

#[test]
fn a_node_gets_the_notices_about_a_subject_only_while_it_has_an_interest() {
    simulate(async {
        let nodes = WithRemote::begin(Cluster::simulated(1)).await;
        let is_told = async |number, name: &[u8]| {
            nodes.told.keys.lock().clear();
            nodes.cluster.add(1, number, name).await;
            nodes.cluster.add(1, number, b"for all").await;
            nodes.until_told(number, b"for all").await;
            nodes.told.keys.lock().len() == 2
        };
        assert!(!is_told(7, b"a?").await);

        let interest = nodes.store.declare_interest(Subject::new(tenant(7), b"a?"));
        let begun = Instant::now();
        nodes.store.until_in_force(tenant(7), &interest).await;
        assert_eq!(
            begun.elapsed(),
            Duration::ZERO,
            "the open request is replaced"
        );
        assert!(is_told(7, b"a?").await);
        drop(interest);
        // The request that is open now still has the interest.
        assert!(!is_told(7, b"b?").await && !is_told(8, b"a?").await);
        assert!(!is_told(7, b"a?").await);
    });
}

#[test]
fn a_commit_beside_a_new_interest_is_read_or_told_however_often_interests_change() {
    simulate(async {
        let nodes = WithRemote::begin(Cluster::simulated(1)).await;
        nodes.cluster.network.set_faults(Faults {
            lost_per_mille: 0,
            doubled_per_mille: 0,
            delay_max: Duration::from_millis(20),
        });
        let declare = async |name: &[u8]| {
            let interest = nodes.store.declare_interest(Subject::new(tenant(7), name));
            nodes.store.until_in_force(tenant(7), &interest).await;
            interest
        };
        let race = async |number: u64| {
            let name = format!("{number}?").into_bytes();
            sleep(Duration::from_millis(7 * number)).await;
            let reading = async {
                sleep(Duration::from_millis(number % 40)).await;
                let _interest = declare(&name).await;
                let is_read = nodes.count(7, &name, Freshness::Seen).await == Ok(1);
                if !is_read {
                    nodes.until_told(7, &name).await;
                }
                is_read
            };
            join(reading, nodes.cluster.add(1, 7, &name)).await.0
        };
        let changing = async {
            for number in 0..u64::MAX {
                drop(declare(&number.to_le_bytes()).await);
            }
        };
        tokio::select! {
            biased;
            are_read = join_all((0..80).map(race)) => assert_eq!(BTreeSet::from_iter(are_read).len(), 2),
            () = changing => {}
        }
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_more_is_stored_when_the_disks_of_the_replicas_are_full() {
    let mut cluster = Cluster::new(1);
    cluster.capacity = Capacity::Bytes(16 << 20);
    let nodes = WithRemote::begin(cluster).await;
    let mut stored = Ok(Bytes::new());
    // A disk is measured every two seconds. At full speed, all commands could be stored before that.
    let mut pace = tokio::time::interval(Duration::from_millis(20));
    for number in 0_u64..2_000 {
        pace.tick().await;
        let command = [FILL, &number.to_be_bytes(), &[0; 200_000]].concat();
        stored = nodes
            .store
            .propose(tenant(7), &[], Bytes::from(command))
            .await;
        if stored == Err(ProposeError::DiskFull) {
            break;
        }
    }
    assert_eq!(stored, Err(ProposeError::DiskFull));
    let mut disk = nodes.store.disk_state();
    disk.wait_for(|disk| *disk == DiskState::Full)
        .await
        .unwrap();
    let frees = Submission::new(Bytes::from_static(b"a"), DiskUse::Frees);
    nodes.store.propose(tenant(7), &[], frees).await.unwrap();
    nodes.cluster.end().await;
}

#[test]
fn a_group_forgets_a_node_that_has_been_missing_from_the_members_for_long() {
    simulate(async {
        let mut cluster = Cluster::simulated(1);
        // Each heartbeat of ten minutes takes time to simulate.
        cluster.timing.heartbeat *= 50;
        cluster.timing.election_min *= 50;
        cluster.timing.election_max *= 50;
        let mut nodes = WithRemote::begin(cluster).await;
        nodes.add(7, b"a").await.unwrap();
        let remembers = async |cluster: &Cluster, node| {
            let shard = cluster.shard(node, 7).await;
            let remembered = shard.replica().state.group.proposing_nodes();
            remembered.contains(&NodeId(REMOTE))
        };
        nodes.layout.send_replace(layout(false));
        for (minutes, expected) in [(9, true), (2, false)] {
            sleep(Duration::from_mins(minutes)).await;
            for node in NODES {
                assert_eq!(remembers(&nodes.cluster, node).await, expected);
            }
        }
        nodes.cluster.assert_one_digest(7, b"a").await;
        nodes.cluster.stop(2).await;
        nodes.cluster.start(2).await;
        assert!(!remembers(&nodes.cluster, 2).await, "its rows are deleted");
    });
}

/// A follower that uses a partition, of which it has a replica.
struct WithPartition {
    nodes: WithRemote,
    follower: u64,
    partition: TenantId,
    told: Arc<Told>,
}

impl WithPartition {
    /// Once it has a first row, the chosen requests from and to the follower are lost.
    async fn losing(is_lost: fn(&Request) -> bool) -> Self {
        let (mut cluster, cut) = (Cluster::simulated(1), Arc::new(OnceLock::<u64>::new()));
        let affected = Arc::clone(&cut);
        cluster.has_gateways = true;
        cluster.delay = Some(Arc::new(move |from: u64, to: u64, request: &Request| {
            let is_affected = affected.get().is_some_and(|node| [from, to].contains(node));
            match is_affected && is_lost(request) {
                true => LOST,
                false => Duration::ZERO,
            }
        }));
        let nodes = WithRemote::begin(cluster).await;
        // The layout may want another leader.
        sleep(Duration::from_secs(3)).await;
        let begun = Self {
            follower: nodes.cluster.leader(1, 7).await % 3 + 1,
            nodes,
            partition: TenantId::new([7; 16], true).partition_of(b"a"),
            told: Arc::default(),
        };
        begun.store().watch_with(Arc::<Told>::clone(&begun.told));
        begun.add(b"first").await;
        sleep(Duration::from_secs(3)).await;
        cut.set(begun.follower).unwrap();
        begun
    }

    fn store(&self) -> &Store<Counters> {
        &self.nodes.cluster.nodes[&self.follower].store
    }

    async fn add(&self, name: &'static [u8]) {
        let command = Bytes::from_static(name);
        self.store()
            .propose(self.partition, &[], command)
            .await
            .unwrap();
    }

    async fn has(&self, name: &[u8], freshness: Freshness) -> Result<bool, ReadError> {
        let key = key_of(self.partition, name);
        let (query, read) = (|| Query::key(key.clone()), |rows: &dyn Rows| rows.get(&key));
        let row = self.store().query(self.partition, freshness, query, read);
        Ok(row.await?.is_some())
    }

    async fn until_told(&self, name: &[u8]) {
        let key = key_of(self.partition, name);
        until(|| self.told.keys.lock().contains(&key[..]).then_some(())).await;
    }
}

#[test]
fn a_current_replica_answers_the_watch_of_its_node_and_its_queries() {
    simulate(async {
        let used = WithPartition::losing(|request| {
            matches!(
                request,
                Request::Remote(RemoteRequest::Query { .. } | RemoteRequest::Watch { .. })
            )
        })
        .await;
        for name in [b"a", b"b", b"c"] {
            used.add(name).await;
            used.until_told(name).await;
            assert_eq!(used.has(name, Freshness::Seen).await, Ok(true));
        }
        assert_eq!(used.has(b"first", Freshness::Committed).await, Ok(true));
    });
}

#[test]
fn the_leader_answers_queries_and_the_watch_when_the_replica_of_a_node_stands_still() {
    simulate(async {
        let used = WithPartition::losing(|request| matches!(request, Request::Append(_))).await;
        let lost = used.told.lost.lock().len();
        used.add(b"second").await;
        assert_eq!(used.has(b"second", Freshness::Seen).await, Ok(true));
        used.until_told(b"second").await;
        assert_eq!(used.told.lost.lock().len(), lost);
    });
}
