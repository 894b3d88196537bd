//! A node without a replica has the routes of the tenants that it uses, and no others.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use tempfile::TempDir;
use tessera_dist::{Dist, OwnerEpoch, RENEW_EVERY, Receiver, SessionIncarnation};
use tessera_mqtt::{ClientId, FilterSpec};
use tessera_shard::{Engine, Layout, LocalNetwork, NodePlacement};
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::cluster::{NODES, OPTIONS, PAUSE, TENANT, entered, len, open_engine, start};

const REMOTE: NodeId = NodeId(4);
const NEIGHBOUR: TenantId = TenantId::from_bytes([0x05; 16]);

struct Cluster {
    nodes: Vec<(Engine, Dist)>,
    remote: Dist,
    board: LocalNetwork,
    _folder: TempDir,
}

impl Cluster {
    async fn start() -> Self {
        let (folder, board) = (TempDir::new().unwrap(), LocalNetwork::new(Arc::new(|| 0)));
        let mut nodes = start(folder.path(), &board, &Arc::default()).await;
        let permanent = NODES.map(|node| NodePlacement {
            may_lead: false,
            ..NodePlacement::active(node)
        });
        let placements = permanent
            .into_iter()
            .chain([NodePlacement::ephemeral(REMOTE)]);
        let (_, layout) = watch::channel(Arc::new(Layout::new(placements.collect())));
        for (engine, _) in &nodes {
            engine.keep_placed(layout.clone());
        }
        let engine = open_engine(folder.path(), REMOTE, board.transport_of(REMOTE));
        board.connect(REMOTE, engine.downgrade());
        engine.keep_placed(layout);
        let remote = Dist::open(&engine, 1).await.unwrap();
        nodes.push((engine, remote.clone()));
        while remote.shards_to_enter().is_empty() {
            sleep(PAUSE).await;
        }
        entered(&remote).await;
        // By then the replicas have heard how many notices they keep.
        sleep(Duration::from_secs(2)).await;
        Self {
            nodes,
            remote,
            board,
            _folder: folder,
        }
    }

    fn leader(&self, tenant: TenantId) -> &Dist {
        let leads = |dist: &&Dist| dist.leader(tenant) == Some(dist.node());
        self.nodes.iter().map(|(_, dist)| dist).find(leads).unwrap()
    }

    /// Adds or removes routes on a permanent node. Returns the log index that shows them.
    async fn change(&self, tenant: TenantId, numbers: Range<u32>, add: bool) -> u64 {
        let receiver = Receiver::Persistent {
            client: ClientId::try_from("c").unwrap(),
            incarnation: SessionIncarnation(1),
        };
        let filters = Vec::from_iter(
            numbers.map(|number| FilterSpec::try_from(&*format!("f/{number}")).unwrap()),
        );
        let routes = Vec::from_iter(filters.iter().map(|filter| (filter, OPTIONS)));
        let (_, dist) = &self.nodes[0];
        match add {
            true => {
                dist.add_routes(tenant, &receiver, &routes, OwnerEpoch::NONE)
                    .await
            }
            false => {
                dist.remove_routes(tenant, &receiver, &filters, OwnerEpoch::LAST)
                    .await
            }
        }
        .unwrap();
        dist.catch_up(tenant).await.unwrap()
    }

    async fn renew(&self) {
        let sent = Instant::now();
        for (leader, renewals) in self.remote.begin_renewals() {
            let (_, dist) = self
                .nodes
                .iter()
                .find(|(_, dist)| dist.node() == leader)
                .unwrap();
            // A leader grants leases once it has noticed its term.
            dist.end_overdue().await.unwrap();
            for (renewal, outcome) in renewals.iter().zip(dist.grant_renewals(&renewals).await) {
                self.remote.note_renewal(*renewal, outcome, sent);
            }
        }
    }

    async fn is_awaited(&self, tenant: TenantId) -> bool {
        let leader = self.leader(tenant);
        leader.catch_up(tenant).await.unwrap();
        leader
            .sessions_with_routes(tenant)
            .unwrap()
            .iter()
            .any(|session| session.node == REMOTE)
    }

    async fn stop(self) {
        assert_eq!(self.remote.shards(), [], "it never gets a replica");
        for (engine, _) in self.nodes {
            engine.shutdown().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn it_shows_every_change_after_catching_up_also_if_notices_are_lost() {
    let cluster = Cluster::start().await;
    cluster.change(TENANT, 0..700, true).await;
    let routes = cluster.remote.tenant(TENANT).await.unwrap();
    assert_eq!(len(&routes), 700);
    // The notices of the large changes do not fit into what a replica keeps.
    for (numbers, add, expected) in [
        (700..701, true, 701),
        (0..600, false, 101),
        (600..602, false, 99),
        (0..300, true, 399),
    ] {
        let index = cluster.change(TENANT, numbers, add).await;
        cluster.remote.catch_up_to(TENANT, index).await.unwrap();
        assert_eq!(len(&routes), expected);
    }
    let (generation, index) = (
        routes.generation(),
        cluster.change(NEIGHBOUR, 0..700, true).await,
    );
    let began = Instant::now();
    cluster.remote.catch_up_to(TENANT, index).await.unwrap();
    assert!(
        began.elapsed() < PAUSE,
        "it does not wait for a notice that never comes"
    );
    assert_eq!(
        routes.generation(),
        generation,
        "a neighbour costs it no reload"
    );
    assert_eq!(cluster.remote.tenants_loaded(), 1);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn others_wait_for_it_only_while_it_has_the_routes_of_their_tenant() {
    let cluster = Cluster::start().await;
    assert!(!cluster.is_awaited(TENANT).await);
    let mut routes = Some(cluster.remote.tenant(TENANT).await.unwrap());
    assert!(!cluster.is_awaited(NEIGHBOUR).await);
    for is_held in [true, false] {
        routes = routes.filter(|_| is_held);
        sleep(Duration::from_secs(10)).await;
        cluster.remote.evict_idle().await;
        sleep(PAUSE).await;
        assert_eq!(cluster.is_awaited(TENANT).await, is_held);
    }
    cluster.change(TENANT, 0..3, true).await;
    assert_eq!(len(&cluster.remote.tenant(TENANT).await.unwrap()), 3);
    assert!(cluster.is_awaited(TENANT).await);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn it_keeps_its_session_and_gets_all_changes_in_both_parts_of_a_split() {
    let cluster = Cluster::start().await;
    let (remote, tenants) = (&cluster.remote, [NEIGHBOUR, TENANT]);
    let held = [
        remote.tenant(NEIGHBOUR).await.unwrap(),
        remote.tenant(TENANT).await.unwrap(),
    ];
    let session = remote.node_session(TENANT);
    cluster.leader(TENANT).split_before(TENANT).await.unwrap();
    for (tenant, routes) in tenants.into_iter().zip(held) {
        let index = cluster.change(tenant, 0..2, true).await;
        remote.catch_up_to(tenant, index).await.unwrap();
        assert_eq!(len(&routes), 2);
    }
    sleep(Duration::from_secs(5)).await;
    cluster.renew().await;
    assert_eq!(remote.shards_in_contact().len(), 2);
    assert!(
        tenants
            .iter()
            .all(|tenant| remote.node_session(*tenant) == session)
    );
    remote.end_own_sessions().await.unwrap();
    for tenant in tenants {
        assert!(!cluster.leader(tenant).is_live(tenant, session));
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn its_next_session_begins_with_the_routes_that_nobody_has_told_it_of() {
    let cluster = Cluster::start().await;
    let (remote, leader) = (&cluster.remote, cluster.leader(TENANT));
    let (routes, session) = (
        remote.tenant(TENANT).await.unwrap(),
        remote.node_session(TENANT),
    );
    cluster.board.isolate(REMOTE);
    while leader.is_live(TENANT, session) {
        leader.end_overdue().await.unwrap();
        sleep(RENEW_EVERY).await;
    }
    cluster.change(TENANT, 0..2, true).await;
    cluster.board.heal();
    cluster.renew().await;
    assert!(remote.has_lost_session(TENANT) && len(&routes) == 0);
    entered(remote).await;
    assert_eq!(len(&routes), 2);
    cluster.renew().await;
    assert!(remote.holds_lease(TENANT) && !remote.is_live(TENANT, session));
    assert!(cluster.is_awaited(TENANT).await);
    cluster.stop().await;
}
