//! The store over a real engine: what is on disk, what readers see and when, and what a restart
//! keeps.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tempfile::TempDir;
use tessera_dist::{
    Dist, NodeSession, OwnerEpoch, Receiver, Refusal, Renewal, RenewalOutcome, Route, RouteError,
    RouteOptions, SessionIncarnation, TenantRoutes,
};
use tessera_mqtt::{ClientId, FilterSpec, Qos, SubscriptionId, TopicName};
use tessera_shard::{
    Capacity, DiskState, Engine, EngineOptions, LocalNetwork, ProposeError, StoreKind,
};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, TenantId};
use tokio::time::Instant;

const NODE: NodeId = NodeId(7);

struct Node {
    engine: Engine,
    dist: Dist,
}

impl Node {
    async fn start(folder: &Path, incarnation: u64) -> Self {
        Self::start_with(engine_options(folder, incarnation)).await
    }

    async fn start_with(options: EngineOptions) -> Self {
        let engine = Engine::open(options).unwrap();
        let dist = Dist::open(&engine, 2).await.unwrap();
        Self { engine, dist }
    }

    async fn stop(self) {
        drop(self.dist);
        self.engine.shutdown().await;
    }

    fn transient(&self) -> Receiver {
        Receiver::Transient(self.dist.node_session(tenants()[0]))
    }

    async fn add(&self, tenant: TenantId, filter: &str, receiver: &Receiver) {
        let filter = filter.try_into().unwrap();
        let added = self
            .dist
            .add_routes(tenant, receiver, &[(&filter, OPTIONS)], OwnerEpoch::NONE);
        added.await.unwrap();
    }

    async fn remove(&self, tenant: TenantId, filter: &str, receiver: &Receiver) {
        let filter = filter.try_into().unwrap();
        let removed = self.dist.remove_route(tenant, &filter, receiver);
        removed.await.unwrap();
    }

    async fn routes(&self, tenant: TenantId) -> Arc<TenantRoutes> {
        self.dist.tenant(tenant).await.unwrap()
    }

    /// Filters and receivers that get a message, as seen by who asks now.
    async fn matches(&self, tenant: TenantId, topic: &str) -> Vec<(String, Receiver)> {
        found(&self.routes(tenant).await, topic)
            .into_iter()
            .map(|route| (route.filter.to_string(), route.receiver))
            .collect()
    }
}

fn engine_options(folder: &Path, incarnation: u64) -> EngineOptions {
    let time = AtomicU64::new(1);
    EngineOptions::new(
        folder,
        NODE,
        ClusterId::from_bytes([3; 16]),
        Incarnation(incarnation),
        Arc::new(move || time.fetch_add(1, Ordering::Relaxed)),
    )
}

const OPTIONS: RouteOptions = RouteOptions {
    qos: Qos::ExactlyOnce,
    no_local: true,
    retain_as_published: false,
    subscription_id: SubscriptionId::new(9),
};

fn found(routes: &Arc<TenantRoutes>, topic: &str) -> Vec<Route> {
    let topic = TopicName::try_from(topic).unwrap();
    let mut found = Vec::new();
    routes
        .snapshot()
        .for_each_match(&topic, &mut |route| found.push(route.clone()));
    found.sort();
    found
}

fn persistent(client: &str, incarnation: u64) -> Receiver {
    Receiver::Persistent {
        client: ClientId::try_from(client).unwrap(),
        incarnation: SessionIncarnation(incarnation),
    }
}

/// Tenants on both sides of the cut between the ranges.
fn tenants() -> [TenantId; 2] {
    [0x11, 0xee].map(|byte| TenantId::from_bytes([byte; 16]))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_route_is_in_every_snapshot_that_is_taken_after_it_was_added() {
    const ROUNDS: usize = 200;
    let folder = TempDir::new().unwrap();
    let node = Arc::new(Node::start(folder.path(), 1).await);
    let tasks = tenants().into_iter().flat_map(|tenant| {
        let node = Arc::clone(&node);
        (0..4).map(move |writer| {
            let node = Arc::clone(&node);
            tokio::spawn(async move {
                let held = node.routes(tenant).await;
                for round in 0..ROUNDS / 4 {
                    let topic = format!("w/{writer}/{round}");
                    let receiver = persistent(&topic, 1);
                    let before = held.generation();
                    node.add(tenant, &topic, &receiver).await;
                    assert!(held.generation() > before);
                    assert_eq!(found(&held, &topic).len(), 1, "through a held handle");
                    assert_eq!(node.matches(tenant, &topic).await.len(), 1);
                    if round % 3 == 0 {
                        let before = held.generation();
                        node.remove(tenant, &topic, &receiver).await;
                        assert!(held.generation() > before);
                        assert_eq!(found(&held, &topic).len(), 0, "removed");
                    }
                }
            })
        })
    });
    for task in tasks.collect::<Vec<_>>() {
        task.await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_that_is_read_while_routes_come_and_go_misses_none() {
    let folder = TempDir::new().unwrap();
    let node = Arc::new(Node::start(folder.path(), 1).await);
    let [tenant, _] = tenants();
    let session = node.transient();
    let mut adding = Vec::new();
    for number in 0..2_500 {
        let filter = format!("d/{number}").as_str().try_into().unwrap();
        adding.push(node.dist.add_routes(
            tenant,
            &session,
            &[(&filter, OPTIONS)],
            OwnerEpoch::NONE,
        ));
    }
    for added in adding {
        added.await.unwrap();
    }
    for round in 0..20 {
        node.dist.evict_idle().await;
        node.dist.evict_idle().await;
        assert_eq!(node.dist.tenants_loaded(), 0, "read again in each round");
        let reader = tokio::spawn({
            let node = Arc::clone(&node);
            async move { node.routes(tenant).await }
        });
        let filter = format!("d/{round}/new");
        node.add(tenant, &filter, &session).await;
        node.remove(tenant, &format!("d/{round}"), &session).await;
        assert_eq!(node.matches(tenant, &filter).await.len(), 1);
        let read = reader.await.unwrap();
        assert_eq!(found(&read, &filter).len(), 1);
        assert_eq!(found(&read, &format!("d/{round}")).len(), 0);
        assert_eq!(read.snapshot().len(), 2_500);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_readers_at_once_get_the_same_routes() {
    let folder = TempDir::new().unwrap();
    let node = Arc::new(Node::start(folder.path(), 1).await);
    let [tenant, _] = tenants();
    node.add(tenant, "a", &node.transient()).await;
    let asking: Vec<_> = (0..200)
        .map(|_| {
            let node = Arc::clone(&node);
            tokio::spawn(async move { node.routes(tenant).await })
        })
        .collect();
    let first = node.routes(tenant).await;
    assert_eq!(first.snapshot().len(), 1);
    for asked in asking {
        assert!(Arc::ptr_eq(&asked.await.unwrap(), &first));
    }
    assert_eq!(node.dist.tenants_loaded(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restart_keeps_persistent_routes_and_drops_the_transient_ones_of_the_former_life() {
    const TRANSIENT: usize = 1_200;
    let folder = TempDir::new().unwrap();
    let former = {
        let node = Node::start(folder.path(), 1).await;
        let session = node.transient();
        for tenant in tenants() {
            node.add(tenant, "a/+", &persistent("c", 4)).await;
            node.add(tenant, "gone", &persistent("c", 4)).await;
            node.remove(tenant, "gone", &persistent("c", 4)).await;
            node.add(tenant, "$share/g/a/b", &session).await;
            let adding: Vec<_> = (0..TRANSIENT)
                .map(|number| {
                    let filter = format!("t/{number}").as_str().try_into().unwrap();
                    node.dist
                        .add_routes(tenant, &session, &[(&filter, OPTIONS)], OwnerEpoch::NONE)
                })
                .collect();
            for added in adding {
                added.await.unwrap();
            }
            assert_eq!(node.routes(tenant).await.snapshot().len(), TRANSIENT + 2);
        }
        node.stop().await;
        session
    };

    let node = Node::start(folder.path(), 2).await;
    for tenant in tenants() {
        assert_eq!(node.routes(tenant).await.snapshot().len(), 1);
        let route = Route {
            filter: "a/+".try_into().unwrap(),
            receiver: persistent("c", 4),
            options: OPTIONS,
        };
        assert_eq!(found(&node.routes(tenant).await, "a/b"), [route]);

        let filter = FilterSpec::try_from("a/b").unwrap();
        let late = node
            .dist
            .add_routes(tenant, &former, &[(&filter, OPTIONS)], OwnerEpoch::NONE)
            .await;
        assert_eq!(late, Err(RouteError::Refused(Refusal::SessionEnded)));
        node.add(tenant, "a/b", &node.transient()).await;
        assert_eq!(node.matches(tenant, "a/b").await.len(), 2);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_life_of_a_node_has_a_larger_session() {
    let folder = TempDir::new().unwrap();
    let mut last = 0;
    for incarnation in [1, 2, 9] {
        let node = Node::start(folder.path(), incarnation).await;
        let NodeSession { node: of, number } = node.dist.node_session(tenants()[0]);
        assert_eq!(of, NODE);
        assert!(number > last);
        last = number;
        node.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tenants_never_see_each_other() {
    let folder = TempDir::new().unwrap();
    let node = Node::start(folder.path(), 1).await;
    let close = |last| {
        let mut bytes = [0x11; 16];
        bytes[15] = last;
        TenantId::from_bytes(bytes)
    };
    // Neighbours in the key space, and one in the other range.
    let all = [
        close(0x10),
        close(0x11),
        close(0x12),
        TenantId::from_bytes([0xee; 16]),
    ];
    let filters = ["#", "+/#", "a", "+", "a/#", "$share/g/#"];
    for (at, tenant) in all.into_iter().enumerate() {
        let mine = persistent(&format!("owner-{at}"), 1);
        for filter in filters {
            node.add(tenant, filter, &mine).await;
            node.add(tenant, filter, &node.transient()).await;
        }
    }
    for (at, tenant) in all.into_iter().enumerate() {
        let found = node.matches(tenant, "a").await;
        assert_eq!(found.len(), 2 * filters.len());
        let mine = persistent(&format!("owner-{at}"), 1);
        let own = |receiver: &Receiver| *receiver == mine || *receiver == node.transient();
        assert!(found.iter().all(|(_, receiver)| own(receiver)));
    }
    for filter in filters {
        node.remove(all[1], filter, &persistent("owner-1", 1)).await;
        node.remove(all[1], filter, &persistent("owner-2", 1)).await;
    }
    assert_eq!(node.matches(all[1], "a").await.len(), filters.len());
    for tenant in [all[0], all[2], all[3]] {
        assert_eq!(node.matches(tenant, "a").await.len(), 2 * filters.len());
    }
    let stranger = close(0x13);
    assert_eq!(node.routes(stranger).await.snapshot().len(), 0);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_options_of_a_route_hold_and_come_in_the_order_of_the_calls() {
    let folder = TempDir::new().unwrap();
    let node = Node::start(folder.path(), 1).await;
    let [tenant, _] = tenants();
    let filter = FilterSpec::try_from("a").unwrap();
    let receiver = persistent("c", 1);
    let with_id = |number| RouteOptions {
        subscription_id: SubscriptionId::new(number),
        ..OPTIONS
    };
    let mut calls = Vec::new();
    for number in 1..=50 {
        calls.push(node.dist.add_routes(
            tenant,
            &receiver,
            &[(&filter, with_id(number))],
            OwnerEpoch::NONE,
        ));
    }
    for call in calls {
        call.await.unwrap();
    }
    let routes = node.routes(tenant).await;
    let options: Vec<_> = found(&routes, "a")
        .iter()
        .map(|route| route.options)
        .collect();
    assert_eq!((options, routes.snapshot().len()), (vec![with_id(50)], 1));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routes_are_removed_though_the_disk_is_full_and_added_again_soon_after() {
    let folder = TempDir::new().unwrap();
    let mut options = engine_options(folder.path(), 1);
    options.capacity = Capacity::Bytes(6 << 20);
    options.checkpoint_interval = Duration::from_millis(200);
    let node = Node::start_with(options).await;
    let [tenant, _] = tenants();
    let receiver = persistent("c", 1);
    let level = "x".repeat(20_000);
    let filter = |number: usize| FilterSpec::try_from(format!("{number}/{level}").as_str());
    let mut added = 0;
    let refused = loop {
        let filter = filter(added).unwrap();
        let adding =
            node.dist
                .add_routes(tenant, &receiver, &[(&filter, OPTIONS)], OwnerEpoch::NONE);
        match adding.await {
            Ok(()) => added += 1,
            Err(error) => break error,
        }
    };
    assert_eq!(refused, RouteError::Propose(ProposeError::DiskFull));
    let mut state = node.engine.disk_state();
    assert_eq!(*state.borrow(), DiskState::Full);
    for number in 0..added {
        let filter = filter(number).unwrap();
        let removed = node.dist.remove_route(tenant, &filter, &receiver);
        removed.await.unwrap();
    }
    let roomy = state.wait_for(|state| *state == DiskState::Normal);
    let waited = tokio::time::timeout(Duration::from_secs(10), roomy).await;
    assert!(waited.is_ok_and(|state| state.is_ok()));
    node.add(tenant, "a/b", &receiver).await;
    node.stop().await;
}

/// The engine of one of several nodes, though the others are not there.
fn open_member(folder: &Path, incarnation: u64) -> Engine {
    let mut options = engine_options(folder, incarnation);
    options.transport = Some(LocalNetwork::new(Arc::new(|| 0)).transport_of(NODE));
    Engine::open(options).unwrap()
}

async fn enter(dist: &Dist) {
    while dist.enter().await.is_err() {
        tokio::task::yield_now().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_acts_only_once_it_shows_its_own_session_and_so_all_routes_of_before() {
    let folder = TempDir::new().unwrap();
    let engine = open_member(folder.path(), 1);
    let founded = engine.init_store(StoreKind::Dist, 2, &[NODE]).await;
    founded.unwrap();
    let dist = Dist::open(&engine, 2).await.unwrap();
    enter(&dist).await;
    // It takes notice of leading, then grants.
    dist.end_overdue().await.unwrap();
    let former = renewals_of(&dist);
    let granted = RenewalOutcome::Granted { epoch: 1 };
    assert_eq!(dist.grant_renewals(&former).await, [granted; 2]);
    drop(dist);
    engine.shutdown().await;
    drop(engine);

    let engine = open_member(folder.path(), 2);
    let dist = Dist::open(&engine, 2).await.unwrap();
    let holds = || tenants().map(|tenant| dist.holds_lease(tenant));
    let note = |renewals: &[Renewal], outcome| {
        for renewal in renewals {
            dist.note_renewal(*renewal, outcome, Instant::now());
        }
    };
    note(&former, granted);
    assert_eq!(holds(), [false; 2]);
    // A replica that has just been opened is offered for entering only once it has caught up.
    while dist.shards_to_enter().len() < 2 {
        tokio::task::yield_now().await;
    }
    enter(&dist).await;
    note(&former, granted);
    assert_eq!(holds(), [false; 2], "the grant was for another session");
    let present = renewals_of(&dist);
    note(&present, granted);
    assert_eq!(holds(), [true; 2]);
    // The end of one session concerns the tenants of its shard only, and a late grant does not bring it back.
    note(&present[..1], RenewalOutcome::Ended);
    note(&present, granted);
    assert_eq!(holds(), [false, true]);
    assert_eq!(dist.shards_to_enter().len(), 1);
    dist.end_own_sessions().await.unwrap();
    assert_eq!(
        tenants().map(|tenant| dist.live_sessions(tenant).unwrap().len()),
        [0; 2]
    );
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_tenant_is_erased_over_a_restart_and_readers_see_it() {
    /// More than one step removes.
    const FILTERS: usize = 450;
    let folder = TempDir::new().unwrap();
    let tenants = [1, 2, 3].map(|byte| TenantId::from_bytes([byte; 16]));
    let node = Node::start(folder.path(), 1).await;
    let kept = Receiver::Persistent {
        client: ClientId::try_from("c").unwrap(),
        incarnation: SessionIncarnation(4),
    };
    for tenant in tenants {
        node.add(tenant, "a", &kept).await;
        node.add(tenant, "a", &node.transient()).await;
    }
    for number in 0..FILTERS {
        node.add(tenants[1], &format!("many/{number}"), &kept).await;
    }
    assert!(node.dist.erase(tenants[1]).await.unwrap().more);
    node.stop().await;

    let node = Node::start(folder.path(), 2).await;
    let routes = node.routes(tenants[1]).await;
    assert!(!routes.snapshot().is_empty());
    while node.dist.erase(tenants[1]).await.unwrap().more {}
    assert!(routes.snapshot().is_empty());
    assert!(!node.dist.has_data(tenants[1]).unwrap());
    assert_eq!(
        node.dist.tenants(None, 9).unwrap(),
        [tenants[0], tenants[2]]
    );
    let page = node.dist.persistent_routes(tenants[0], None);
    let page = page.await.unwrap();
    assert_eq!(page.next, None);
    let [route] = &page.routes[..] else {
        panic!("one route is left: {page:?}")
    };
    assert_eq!(
        (route.filter.to_string(), route.incarnation),
        ("a".to_owned(), SessionIncarnation(4))
    );
    node.stop().await;
}

fn renewals_of(dist: &Dist) -> Vec<Renewal> {
    let requests = dist.begin_renewals().into_iter();
    requests.flat_map(|(_, renewals)| renewals).collect()
}

#[tokio::test]
async fn a_lease_lapses_long_before_the_contact_and_a_late_shard_is_asked_alone() {
    let folder = tempfile::tempdir().unwrap();
    let engine = open_member(folder.path(), 1);
    let founded = engine.init_store(StoreKind::Dist, 2, &[NODE]).await;
    founded.unwrap();
    let dist = Dist::open(&engine, 2).await.unwrap();
    enter(&dist).await;
    tokio::time::pause();
    let granted = RenewalOutcome::Granted { epoch: 1 };
    let renewals = renewals_of(&dist);
    let note = |renewal: &Renewal| _ = dist.note_renewal(*renewal, granted, Instant::now());
    renewals.iter().for_each(note);
    let advance = |ms| tokio::time::advance(Duration::from_millis(ms));
    advance(250).await;
    assert_eq!(dist.begin_renewals(), [(NODE, renewals.clone())]);
    note(&renewals[1]);
    advance(250).await;
    let apart = [(NODE, vec![renewals[1]]), (NODE, vec![renewals[0]])];
    assert_eq!(dist.begin_renewals(), apart);

    let [tenant, _] = tenants();
    let state = || (dist.holds_lease(tenant), dist.is_in_contact(tenant));
    advance(299).await;
    assert_eq!(state(), (true, true));
    advance(1).await;
    assert_eq!(state(), (false, true));
    advance(2_200).await;
    assert_eq!(state(), (false, false));
    tokio::time::resume();
    drop(dist);
    engine.shutdown().await;
}
