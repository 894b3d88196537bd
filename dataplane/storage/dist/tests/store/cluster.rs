//! Several nodes: what a node must have applied before it has a session.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tempfile::TempDir;
use tessera_dist::{Dist, OwnerEpoch, Receiver, RouteOptions, SessionIncarnation, TenantRoutes};
use tessera_mqtt::{ClientId, FilterSpec, Qos};
use tessera_shard::{
    Engine, EngineOptions, Lane, LocalNetwork, StoreKind, Transport, TransportError, Workers,
};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, TenantId};

pub(super) const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
pub(super) const TENANT: TenantId = TenantId::from_bytes([0x11; 16]);
/// Enough for the notices of a few dozen routes.
const NOTICE_BYTES_MAX: usize = 8_000;
/// Time passes when everybody waits.
pub(super) const PAUSE: Duration = Duration::from_millis(50);
pub(super) const OPTIONS: RouteOptions = RouteOptions {
    qos: Qos::AtLeastOnce,
    no_local: false,
    retain_as_published: false,
    subscription_id: None,
};

#[tokio::test(start_paused = true)]
async fn a_node_with_a_session_shows_what_was_known_without_it_even_if_its_replica_is_behind() {
    let folder = TempDir::new().unwrap();
    let late = Arc::<AtomicU64>::default();
    let board = LocalNetwork::new(Arc::new(|| 0));
    let nodes = start(folder.path(), &board, &late).await;
    let leads = |dist: &Dist| dist.shards()[0].is_leader;
    let (_, leader) = nodes.iter().find(|(_, dist)| leads(dist)).unwrap();
    let (_, last) = nodes.iter().find(|(_, dist)| !leads(dist)).unwrap();
    let held = last.tenant(TENANT).await.unwrap();
    late.store(last.node_session(TENANT).node.0, Ordering::SeqCst);
    let receiver = Receiver::Persistent {
        client: ClientId::try_from("c").unwrap(),
        incarnation: SessionIncarnation(1),
    };
    let filter = FilterSpec::try_from("a").unwrap();
    let added = leader.add_routes(TENANT, &receiver, &[(&filter, OPTIONS)], OwnerEpoch::NONE);
    added.await.unwrap();
    entered(last).await;
    assert_eq!(len(&held), 1);
    for (engine, dist) in nodes {
        drop(dist);
        engine.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_stops_ends_its_session_also_if_the_leader_changes_meanwhile() {
    let folder = TempDir::new().unwrap();
    let board = LocalNetwork::new(Arc::new(|| 0));
    let nodes = start(folder.path(), &board, &Arc::default()).await;
    let leads = |dist: &Dist| dist.shards()[0].is_leader;
    let (leader, _) = nodes.iter().find(|(_, dist)| leads(dist)).unwrap();
    let (_, stopping) = nodes.iter().find(|(_, dist)| !leads(dist)).unwrap();
    let session = stopping.node_session(TENANT);
    assert!(stopping.is_live(TENANT, session));
    board.isolate(leader.node());
    stopping.end_own_sessions().await.unwrap();
    assert!(!stopping.is_live(TENANT, session));
    for (engine, dist) in nodes {
        drop(dist);
        engine.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_stops_ends_its_session_also_in_a_shard_that_is_split_off_meanwhile() {
    let folder = TempDir::new().unwrap();
    let board = LocalNetwork::new(Arc::new(|| 0));
    let nodes = start(folder.path(), &board, &Arc::default()).await;
    let leads = |dist: &Dist| dist.shards()[0].is_leader;
    let (_, leader) = nodes.iter().find(|(_, dist)| leads(dist)).unwrap();
    let (_, stopping) = nodes.iter().find(|(_, dist)| !leads(dist)).unwrap();
    let session = stopping.node_session(TENANT);
    let (split, ended) =
        tokio::join!(biased; leader.split_before(TENANT), stopping.end_own_sessions());
    split.unwrap();
    ended.unwrap();
    assert_eq!(stopping.shards().len(), 2);
    assert!(!stopping.is_live(TENANT, session));
    for (engine, dist) in nodes {
        drop(dist);
        engine.shutdown().await;
    }
}

pub(super) fn len(routes: &TenantRoutes) -> usize {
    routes.snapshot().len()
}

/// Tries until the node has its session: a group may have no leader yet.
pub(super) async fn entered(dist: &Dist) {
    while dist.enter().await.is_err() {
        tokio::time::sleep(PAUSE).await;
    }
}

/// Nodes with their sessions. The one that is `late` gets no requests; its own are answered.
pub(super) async fn start(
    folder: &Path,
    board: &LocalNetwork,
    late: &Arc<AtomicU64>,
) -> Vec<(Engine, Dist)> {
    let mut nodes = Vec::new();
    for node in NODES {
        let line = Line {
            inner: board.transport_of(node),
            late: Arc::clone(late),
        };
        let engine = open_engine(folder, node, Arc::new(line));
        board.connect(node, engine.downgrade());
        if node == NODES[0] {
            let made = engine.init_store(StoreKind::Dist, 1, &NODES);
            made.await.unwrap();
        }
        let dist = Dist::open(&engine, 1).await.unwrap();
        nodes.push((engine, dist));
    }
    for (_, dist) in &nodes {
        while dist.shards().is_empty() {
            tokio::time::sleep(PAUSE).await;
        }
        entered(dist).await;
    }
    nodes
}

pub(super) fn open_engine(folder: &Path, node: NodeId, transport: Arc<dyn Transport>) -> Engine {
    let mut options = EngineOptions::new(
        folder.join(node.0.to_string()),
        node,
        ClusterId::from_bytes([3; 16]),
        Incarnation(1),
        Arc::new(|| 1),
    );
    options.transport = Some(transport);
    options.environment.workers = Workers::Tasks;
    options.notice_bytes_max = NOTICE_BYTES_MAX;
    Engine::open(options).unwrap()
}

#[derive(Debug)]
struct Line {
    inner: Arc<dyn Transport>,
    late: Arc<AtomicU64>,
}

impl Transport for Line {
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        if to.0 == self.late.load(Ordering::SeqCst) {
            return Box::pin(std::future::ready(Err(TransportError::Unreachable { to })));
        }
        self.inner.call(to, lane, request)
    }
}
