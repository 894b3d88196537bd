//! Nodes with a replica of every shard each, in one process: engines on a local network, front ends
//! over another.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use tempfile::TempDir;
use tessera_config::MemoryDisk;
use tessera_frontend::{Background, Events, Frontend, Stores};
use tessera_inbox::Inbox;
use tessera_mqtt::ReasonCode;
use tessera_shard::{
    Engine, Lane, Layout, LocalNetwork, NodePlacement, RaftTiming, StoreKind, Transport,
    TransportError,
};
use tessera_tenancy::{ChangeBody, Incarnation, LimitCode, NodeId, Policy, TenantId};
use tessera_test_support::push::Push;
use tokio::sync::watch;

use crate::client::{Device, Hello};
use crate::clock::{unix_ms, until};
use crate::events::Told;
use crate::harness::{ACME, WIDE, credential, first_tenants, free_but, remove_left, set_tenant};
use crate::machine::{Machine, start_frontend};

/// Fast, so that elections do not take long.
const TIMING: RaftTiming = RaftTiming {
    heartbeat: Duration::from_millis(60),
    election_min: Duration::from_millis(250),
    election_max: Duration::from_millis(500),
};
/// The nodes of every test.
pub(super) const NODES: [u64; 3] = [1, 2, 3];

/// The nodes that [`Cluster::with_ephemeral`] adds.
pub(super) const EPHEMERAL: [u64; 2] = [4, 5];

/// Three nodes.
pub(super) struct Cluster {
    nodes: BTreeMap<u64, Node>,
    engines: LocalNetwork,
    peers: PeerBoard,
    /// The events of all nodes.
    pub(super) told: Arc<Told>,
    folder: TempDir,
}

/// One of them.
struct Node {
    engine: Engine,
    stores: Stores,
    frontend: Frontend,
    push: Mutex<Push>,
    background: tokio::task::JoinHandle<()>,
}

impl Cluster {
    /// Three nodes that hold their leases; tenant `acme` may publish as fast as it can.
    pub(super) async fn start() -> Self {
        let folder = TempDir::new().unwrap();
        let engines = LocalNetwork::new(Arc::new(|| 0));
        let peers = PeerBoard::default();
        let members: Vec<NodeId> = NODES.map(NodeId).into();
        let mut opened = BTreeMap::new();
        for node in NODES {
            let transport = peers.transport_of(NodeId(node), &engines);
            let engine = open_engine(folder.path(), node, transport);
            engines.connect(NodeId(node), engine.downgrade());
            if node == NODES[0] {
                for kind in [StoreKind::Dist, StoreKind::Inbox, StoreKind::Retain] {
                    engine.init_store(kind, 2, &members).await.unwrap();
                }
            }
            opened.insert(node, engine);
        }
        let told = Arc::<Told>::default();
        let started = opened.into_iter().map(async |(node, engine)| {
            let stores = Stores::open(&engine, 2).await.unwrap();
            (node, Node::start(engine, stores, &peers, &told))
        });
        let nodes = join_all(started).await.into_iter().collect();
        let cluster = Self {
            nodes,
            engines,
            peers,
            told,
            folder,
        };
        // A connection of `acme` shows only the lease of one shard. Another tenant may be in the other one.
        let holds_both = |node: &Node| node.stores.dist.shards_in_contact().len() == 2;
        cluster
            .until(|| cluster.nodes.values().all(holds_both))
            .await;
        for node in NODES {
            cluster.connected(node, &Hello::new(ACME, "first")).await;
        }
        cluster
    }

    /// The same, with two ephemeral nodes.
    pub(super) async fn with_ephemeral() -> Self {
        let mut cluster = Self::start().await;
        let layout = cluster.keep_placed(&EPHEMERAL);
        for node in EPHEMERAL {
            let transport = cluster.peers.transport_of(NodeId(node), &cluster.engines);
            let engine = open_engine(cluster.folder.path(), node, transport);
            cluster.engines.connect(NodeId(node), engine.downgrade());
            engine.keep_placed(layout.clone());
            let stores = Stores::open(&engine, 2).await.unwrap();
            let started = Node::start(engine, stores, &cluster.peers, &cluster.told);
            cluster.nodes.insert(node, started);
        }
        for node in EPHEMERAL {
            cluster.connected(node, &Hello::new(ACME, "first")).await;
        }
        cluster
    }

    /// The same, with the spread tenant `wide`.
    pub(super) async fn with_spread_tenant() -> Self {
        let cluster = Self::with_ephemeral().await;
        cluster.change(&set_tenant(
            WIDE,
            free_but(LimitCode::PublishesPerSecond, 1_000_000),
        ));
        cluster.change(&credential(WIDE, "one", Policy::AllowAll));
        cluster
    }

    fn keep_placed(&self, ephemeral: &[u64]) -> watch::Receiver<Arc<Layout>> {
        // No leader is changed for the sake of balance, so that no request meets a hand-over.
        let permanent = NODES.map(|node| NodePlacement {
            may_lead: false,
            ..NodePlacement::active(NodeId(node))
        });
        let ephemeral = ephemeral
            .iter()
            .copied()
            .map(NodeId)
            .map(NodePlacement::ephemeral);
        let all = permanent.into_iter().chain(ephemeral).collect();
        let (_, layout) = watch::channel(Arc::new(Layout::new(all)));
        for node in self.nodes.values() {
            node.engine.keep_placed(layout.clone());
        }
        layout
    }

    /// A connection to a node, as soon as that takes any.
    pub(super) async fn connected(&self, node: u64, hello: &Hello) -> Device {
        loop {
            let mut device = self.device(node).await;
            let answer = device.hello(hello).await;
            match answer.reason {
                ReasonCode::Success => return device,
                ReasonCode::ServerUnavailable => {
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
                refused => panic!("{refused:?}"),
            }
        }
    }

    /// A connection that has said nothing yet.
    pub(super) async fn device(&self, node: u64) -> Device {
        Device::new(Machine::Simulated.connect(self.frontend(node)).await)
    }

    /// One more change of the configuration, on every node.
    pub(super) fn change(&self, change: &(TenantId, ChangeBody)) {
        for node in self.nodes.values() {
            node.push.lock().change(change.clone());
        }
    }

    /// The same on some nodes only. The others must get it before the next one.
    pub(super) fn change_on(&self, nodes: &[u64], change: &(TenantId, ChangeBody)) {
        for node in nodes {
            self.nodes[node].push.lock().change(change.clone());
        }
    }

    pub(super) fn frontend(&self, node: u64) -> &Frontend {
        &self.nodes[&node].frontend
    }

    pub(super) fn stores(&self, node: u64) -> &Stores {
        &self.nodes[&node].stores
    }

    /// Waits until something is so.
    pub(super) async fn until(&self, is_so: impl Fn() -> bool) {
        until(is_so).await;
    }

    /// Until [`heal`](Self::heal), those requests of a node do not arrive whose bytes match.
    pub(super) fn block(&self, node: u64, matches: fn(&[u8]) -> bool) {
        self.peers.0.lock().blocking = Some((NodeId(node), matches));
    }

    /// Waits until so many more requests were blocked. Their senders repeat them after a few tens of milliseconds.
    pub(super) async fn until_blocked(&self, count: usize) {
        let blocked = || self.peers.0.lock().blocked;
        let before = blocked();
        self.until(|| blocked() >= before + count).await;
    }

    /// The last blocked request to a front end arrives after all. Returns its response.
    pub(super) async fn deliver_blocked(&self) -> Bytes {
        let (to, request) = self.peers.0.lock().last_blocked.take().unwrap();
        self.frontend(to.0).handle_peer(request).await
    }

    /// Whether a request to a front end was blocked.
    pub(super) fn has_blocked_frontend_call(&self) -> bool {
        self.peers.0.lock().last_blocked.is_some()
    }

    /// For each request to a front end since the last call: its receiver, and its first byte, which names its kind.
    pub(super) fn take_request_kinds(&self) -> Vec<(u64, u8)> {
        std::mem::take(&mut self.peers.0.lock().request_kinds)
    }

    /// Cuts a node off from the others; its devices still reach it.
    pub(super) fn isolate(&self, node: u64) {
        self.engines.isolate(NodeId(node));
        self.peers.isolate(NodeId(node));
    }

    /// From now on calls between front ends are lost and doubled.
    pub(super) fn disturb(&self) {
        self.peers.0.lock().is_faulty = true;
    }

    /// The front end of a node hears no answer of the others any more; they do what it asks.
    pub(super) fn deafen(&self, node: u64) {
        self.peers.0.lock().deaf.insert(NodeId(node));
    }

    pub(super) fn heal(&self) {
        self.engines.heal();
        self.peers.heal();
    }

    pub(super) async fn stop(self) {
        for node in self.nodes.values() {
            node.background.abort();
        }
        join_all(self.nodes.values().map(|node| node.frontend.shutdown())).await;
        join_all(self.nodes.values().map(|node| node.engine.shutdown())).await;
    }
}

impl Node {
    fn start(engine: Engine, stores: Stores, peers: &PeerBoard, told: &Arc<Told>) -> Self {
        let inbox = stores.inbox.clone();
        let events = Events::new(vec![Arc::<Told>::clone(told)]);
        let (frontend, mut push) =
            start_frontend(stores.clone(), Arc::new(MemoryDisk::new()), events);
        peers.connect(engine.node(), frontend.clone());
        push.snapshot(first_tenants());
        push.change(set_tenant(
            ACME,
            free_but(LimitCode::PublishesPerSecond, 1_000_000),
        ));
        let left = remove_left(frontend.background());
        let expiring = expire(inbox, frontend.background());
        let background = tokio::spawn(async {
            tokio::join!(expiring, left);
        });
        Self {
            engine,
            stores,
            frontend,
            push: Mutex::new(push),
            background,
        }
    }
}

/// Whether a request has this text in it.
pub(super) fn contains(request: &[u8], text: &str) -> bool {
    request
        .windows(text.len())
        .any(|part| part == text.as_bytes())
}

fn open_engine(folder: &Path, node: u64, transport: Arc<dyn Transport>) -> Engine {
    let folder = folder.join(node.to_string());
    let mut options = Machine::Simulated.engine_options(&folder, NodeId(node), Incarnation(1));
    options.transport = Some(transport);
    options.timing = TIMING;
    Engine::open(options).unwrap()
}

/// The background work that a node does.
async fn expire(inbox: Inbox, facts: Background) {
    loop {
        // While a shard has no leader, nothing is done.
        drop(inbox.upkeep().expire(unix_ms(), &facts).await);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Connects the front ends of one process.
#[derive(Clone, Default)]
struct PeerBoard(Arc<Mutex<Board>>);

#[derive(Default)]
struct Board {
    frontends: BTreeMap<NodeId, Frontend>,
    isolated: BTreeSet<NodeId>,
    deaf: BTreeSet<NodeId>,
    /// Of three answers one is lost, and of three requests one comes twice.
    is_faulty: bool,
    calls: u64,
    blocking: Option<(NodeId, Matches)>,
    blocked: usize,
    last_blocked: Option<(NodeId, Bytes)>,
    request_kinds: Vec<(u64, u8)>,
}

type Matches = fn(&[u8]) -> bool;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Carried,
    Doubled,
    AnswerLost,
}

#[derive(Clone)]
struct Line {
    from: NodeId,
    engines: Arc<dyn Transport>,
    board: PeerBoard,
}

impl std::fmt::Debug for Line {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Line")
    }
}

impl PeerBoard {
    /// To the front ends of this board and the engines of another.
    fn transport_of(&self, from: NodeId, engines: &LocalNetwork) -> Arc<dyn Transport> {
        Arc::new(Line {
            from,
            engines: engines.transport_of(from),
            board: self.clone(),
        })
    }

    fn connect(&self, node: NodeId, frontend: Frontend) {
        self.0.lock().frontends.insert(node, frontend);
    }

    fn isolate(&self, node: NodeId) {
        self.0.lock().isolated.insert(node);
    }

    fn heal(&self) {
        let mut board = self.0.lock();
        board.isolated.clear();
        board.deaf.clear();
        board.blocking = None;
    }

    /// Whether this request does not arrive. It is counted then.
    fn blocks(&self, from: NodeId, request: &[u8]) -> bool {
        let mut board = self.0.lock();
        let blocking = board.blocking;
        let is_blocked = blocking.is_some_and(|(node, matches)| node == from && matches(request));
        board.blocked += usize::from(is_blocked);
        is_blocked
    }

    /// What happens to the next call.
    fn fate(&self) -> Fate {
        let mut board = self.0.lock();
        board.calls += 1;
        match board.calls % 3 {
            0 if board.is_faulty => Fate::AnswerLost,
            1 if board.is_faulty => Fate::Doubled,
            _ => Fate::Carried,
        }
    }

    fn reach(&self, from: NodeId, to: NodeId) -> Option<Frontend> {
        let board = self.0.lock();
        let is_cut = board.isolated.contains(&from) || board.isolated.contains(&to);
        board.frontends.get(&to).filter(|_| !is_cut).cloned()
    }
}

impl Transport for Line {
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        if self.board.blocks(self.from, &request) {
            return Box::pin(std::future::ready(Err(TransportError::Timeout { to })));
        }
        self.engines.call(to, lane, request)
    }

    fn call_frontend(
        &self,
        to: NodeId,
        _lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        let line = self.clone();
        Box::pin(async move {
            if line.board.blocks(line.from, &request) {
                line.board.0.lock().last_blocked = Some((to, request));
                return Err(TransportError::Timeout { to });
            }
            let frontend = line.board.reach(line.from, to);
            let frontend = frontend.ok_or(TransportError::Unreachable { to })?;
            line.board.0.lock().request_kinds.push((to.0, request[0]));
            let fate = line.board.fate();
            if fate == Fate::Doubled {
                frontend.handle_peer(request.clone()).await;
            }
            let answer = frontend.handle_peer(request).await;
            let is_deaf = line.board.0.lock().deaf.contains(&line.from);
            if is_deaf || fate == Fate::AnswerLost {
                return Err(TransportError::Timeout { to });
            }
            // The way back may be cut meanwhile.
            let way_back = line.board.reach(to, line.from);
            way_back
                .map(|_| answer)
                .ok_or(TransportError::Timeout { to })
        })
    }
}
