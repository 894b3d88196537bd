//! Three engines that speak over sockets keep every write that they have acknowledged, although their
//! connections are cut again and again.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use tempfile::TempDir;
use tessera_cluster::{ClusterKey, Handler, Link, Service};
use tessera_shard::{
    ApplyContext, Engine, EngineOptions, RaftTiming, ReadError, RowError, RowsMut, Scope,
    StateMachine, Store, StoreKind, WeakEngine,
};
use tessera_tenancy::{Incarnation, NodeId, TenantId};
use tokio::task::JoinSet;

use crate::nodes::{CLUSTER, listening, options, serve};
use crate::proxy::Proxy;

const NODES: [u64; 3] = [1, 2, 3];
const TENANT: TenantId = TenantId::from_bytes([3; 16]);
const WRITES: u32 = 200;
/// How often all connections are cut.
const CUTS: u32 = 10;

/// Stores each command as a key.
struct Keys;

impl StateMachine for Keys {
    fn apply(
        &self,
        _cx: &ApplyContext,
        rows: &mut dyn RowsMut,
        _scope: Scope,
        command: &[u8],
    ) -> Result<Bytes, RowError> {
        rows.put(&[TENANT.as_bytes(), command].concat(), b"")?;
        Ok(Bytes::new())
    }
}

struct Node {
    link: Link,
    engine: Engine,
    store: Store<Keys>,
}

struct Cluster {
    nodes: Vec<Node>,
    proxies: Vec<Proxy>,
    _folder: TempDir,
}

fn engine_options(folder: &TempDir, node: u64, link: &Link) -> EngineOptions {
    let folder = folder.path().join(node.to_string());
    let clock = Arc::new(|| 1_000);
    let mut options = EngineOptions::new(folder, NodeId(node), CLUSTER, Incarnation(1), clock);
    options.transport = Some(link.transport());
    options.timing = RaftTiming {
        heartbeat: Duration::from_millis(100),
        election_min: Duration::from_millis(400),
        election_max: Duration::from_millis(800),
    };
    options.stripes = 1;
    options
}

fn answering(engine: WeakEngine) -> Handler {
    Arc::new(move |from, request| {
        let engine = engine.upgrade();
        async move {
            match engine {
                Some(engine) => engine.handle_request(from, request).await,
                None => Bytes::new(),
            }
        }
        .boxed()
    })
}

impl Cluster {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let key = Arc::new(ClusterKey::generate().unwrap());
        let mut links = Vec::new();
        for node in NODES {
            links.push(listening(options(node, &key)).await);
        }
        let proxies = connect_all(&links).await;
        let mut nodes = Vec::new();
        for (node, (link, _)) in NODES.into_iter().zip(links) {
            let engine = Engine::open(engine_options(&folder, node, &link)).unwrap();
            serve(&link, Service::Engine, answering(engine.downgrade()));
            if node == 1 {
                let members = NODES.map(NodeId);
                let founded = engine.init_store(StoreKind::Inbox, 2, &members).await;
                founded.unwrap();
            }
            let store = engine.join_store(StoreKind::Inbox, |_| Keys).await.unwrap();
            nodes.push(Node {
                link,
                engine,
                store,
            });
        }
        Self {
            nodes,
            proxies,
            _folder: folder,
        }
    }

    async fn end(self) {
        for node in self.nodes {
            drop(node.store);
            node.engine.shutdown().await;
            node.link.shutdown().await;
        }
    }
}

/// Tells every node where the others are: behind proxies.
async fn connect_all(links: &[(Link, SocketAddr)]) -> Vec<Proxy> {
    let mut proxies = Vec::new();
    for (link, own) in links {
        for (to, (_, address)) in NODES.into_iter().zip(links) {
            if own != address {
                let proxy = Proxy::to(*address).await;
                link.set_address(NodeId(to), &proxy.address.to_string());
                proxies.push(proxy);
            }
        }
    }
    proxies
}

/// Writes a key through a node until it is acknowledged.
async fn write(store: Store<Keys>, key: u32) {
    let command = Bytes::copy_from_slice(&key.to_be_bytes());
    loop {
        if let Some(shard) = store.find_shard(TENANT, b"") {
            let written = shard.propose(Scope::Tenant(TENANT), command.clone()).await;
            if written.is_ok() {
                return;
            }
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Counts the keys that a node shows.
async fn count(store: &Store<Keys>) -> usize {
    loop {
        let shard = store.find_shard(TENANT, b"").expect("a replica");
        let counted = shard.read_linearizable(|rows| {
            let mut count = 0;
            rows.scan(TENANT.as_bytes(), &[], &mut |_, _| {
                count += 1;
                std::ops::ControlFlow::Continue(())
            })?;
            Ok(count)
        });
        match counted.await {
            Ok(count) => return count,
            Err(ReadError::NotLeader { .. } | ReadError::Installing) => {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            Err(error) => panic!("{error}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn engines_on_sockets_keep_what_they_acknowledge_while_connections_are_cut() {
    let cluster = Cluster::start().await;
    for turn in 0..CUTS {
        let mut writes = JoinSet::new();
        for key in turn * WRITES / CUTS..(turn + 1) * WRITES / CUTS {
            let node = &cluster.nodes[key as usize % NODES.len()];
            writes.spawn(write(node.store.clone(), key));
        }
        // Cut while the others are on their way.
        writes.join_next().await;
        cluster.proxies.iter().for_each(Proxy::cut);
        writes.join_all().await;
    }
    for node in &cluster.nodes {
        assert_eq!(count(&node.store).await, WRITES as usize);
    }
    cluster.end().await;
}
