//! Relays the calls between two nodes that cannot reach each other (protocols/replication.md, Relayed calls).
//!
//! - `selector` decides on the path to one peer, without I/O. `peer` shares that between tasks, and logs it.
//! - `wire` has the bytes of pings and of relayed calls.
//! - This module sends calls along their paths, and handles those that arrive.
//!
//! # Decisions
//! - *A relay uses its own path to the called node*, which may lead through another relay. So several cuts need no rule
//!   of their own, and no node has to give up its devices while any chain of nodes leads to it.
//! - *Each node decides for its own calls.* The response returns the way that the call came.
//! - *A relay refuses what it has no room for, and queues nothing.* Callers repeat their calls anyway.

mod peer;
mod selector;
#[cfg(test)]
mod tests;
pub(crate) mod wire;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use tessera_shard::{GoneNodes, Lane, Transport, TransportError};
use tessera_tenancy::NodeId;
use tokio::time::{MissedTickBehavior, interval, timeout};

use self::peer::Peer;
use self::selector::{Path, TICK};
pub use self::wire::Caller;
use self::wire::{Call, RELAYS_MAX, Request, Trail, decode_response, encode_response};
use crate::life::Life;
use crate::limits::LaneLimits;
use crate::window::Window;
use crate::wire::Service;

/// How long a ping waits for its response.
const PING_MAX: Duration = Duration::from_secs(1);

type Response = BoxFuture<'static, Result<Bytes, TransportError>>;

/// The direct calls of one node, on which a [`Relay`] builds.
///
/// Where a direct call arrives, the network asks [`Relay::accepts`]. It gives those for [`Service::Relay`] to
/// [`Relay::handle`].
pub trait Network: fmt::Debug + Send + Sync + 'static {
    /// Calls a service of another node directly.
    fn call(&self, to: NodeId, lane: Lane, service: Service, request: Bytes) -> Response;

    /// See [`Transport::send_one_way`]. Default: the network has only calls.
    fn send_one_way(&self, _to: NodeId, _request: Bytes) -> bool {
        false
    }

    /// See [`Transport::gone_nodes`].
    fn gone_nodes(&self) -> Option<GoneNodes> {
        None
    }

    /// Gives a relayed call to a service of this node, if a direct call of this caller would be admitted. `None`: there
    /// is no response.
    fn deliver(
        &self,
        caller: Caller,
        lane: Lane,
        service: Service,
        request: Bytes,
    ) -> BoxFuture<'static, Option<Bytes>>;

    /// [`Caller::life`] and [`Caller::known_life`] for a call to this node. Default: the network tells no runs apart.
    fn lives(&self, _to: NodeId) -> (Life, Life) {
        Default::default()
    }
}

/// Sends the calls of a node directly, or through other members where that fails. Relays their calls too. Cheap to
/// clone.
#[derive(Debug, Clone)]
pub struct Relay(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    node: NodeId,
    network: Box<dyn Network>,
    /// The other members.
    peers: RwLock<BTreeMap<NodeId, Arc<Peer>>>,
    windows: RelayWindows,
}

impl Relay {
    /// A relay that knows no other members yet. [`run`](Self::run) has to run beside it.
    pub fn new(node: NodeId, network: impl Network) -> Self {
        Self(Arc::new(Shared {
            node,
            network: Box::new(network),
            peers: RwLock::default(),
            windows: RelayWindows::new(),
        }))
    }

    /// Says who the members are. Calls to other nodes are always direct.
    pub fn set_members(&self, members: impl IntoIterator<Item = NodeId>) {
        let mut peers = self.0.peers.write();
        let mut former = std::mem::take(&mut *peers);
        for node in members.into_iter().filter(|node| *node != self.0.node) {
            let known = former.remove(&node);
            peers.insert(node, known.unwrap_or_else(|| Arc::new(Peer::new(node))));
        }
    }

    /// Watches the paths to all members, until it is dropped.
    pub async fn run(self) {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            self.handle_tick();
        }
    }

    /// Calls a service of another node.
    pub fn call(&self, to: NodeId, lane: Lane, service: Service, request: Bytes) -> Response {
        let call = Call {
            to,
            lane,
            service,
            request,
        };
        self.send(call, None)
    }

    /// Whether a service should handle a call that `caller` has made.
    ///
    /// A node that nobody can call must not hold a lease or lead a range, because the others would wait for it without
    /// end. So it is treated as if it were cut off. It may still tell the members its new address.
    pub fn accepts(&self, caller: NodeId, service: Service) -> bool {
        let serves_tenants = matches!(service, Service::Engine | Service::Frontend);
        let peers = self.0.peers.read();
        let Some(peer) = peers.get(&caller).filter(|_| serves_tenants) else {
            return true;
        };
        let mut selector = peer.selector.lock();
        selector.handle_incoming_call();
        !selector.is_one_way()
    }

    /// Handles a request for [`Service::Relay`] that the node `from` has sent to this one.
    pub fn handle(&self, from: NodeId, request: Bytes) -> BoxFuture<'static, Bytes> {
        let response = match Request::decode(request) {
            Some(Request::Ping) => respond(Some(Bytes::new())),
            // The network has checked who `from` is, and each relay before has done the same.
            Some(Request::Call(call, trail)) if trail.sender() == from => {
                match call.to == self.0.node {
                    true => self.deliver(call, trail.caller),
                    false => self.relay(call, trail),
                }
            }
            Some(Request::Call(..)) | None => respond(None),
        };
        response.map(encode_response).boxed()
    }

    /// The members that this node calls through another one, each with that relay.
    pub fn relayed(&self) -> Vec<(NodeId, NodeId)> {
        let peers = self.0.peers.read();
        let relayed = peers
            .iter()
            .filter_map(|(node, peer)| match peer.selector.lock().path() {
                Path::Direct => None,
                Path::Through(relay) => Some((*node, relay)),
            });
        relayed.collect()
    }

    /// Whether this node reaches another one directly, as far as it knows.
    pub fn is_neighbour(&self, node: NodeId) -> bool {
        self.peer(node)
            .is_none_or(|peer| peer.selector.lock().is_neighbour())
    }

    /// Returns when a member is alive, but cannot be reached directly. For connections that cannot be relayed. The
    /// member is pinged meanwhile, so this takes about 2 s even if nobody calls it.
    pub async fn until_cut(&self, node: NodeId) {
        let Some(peer) = self.peer(node) else {
            return std::future::pending().await;
        };
        let (open, _path) = peer.begin_call();
        open.peer().cut.notified().await;
    }

    fn peer(&self, node: NodeId) -> Option<Arc<Peer>> {
        self.0.peers.read().get(&node).cloned()
    }

    fn handle_tick(&self) {
        let peers = self.0.peers.read().clone();
        let neighbours = peers
            .iter()
            .filter(|(_, peer)| peer.selector.lock().is_neighbour());
        let neighbours: Vec<_> = neighbours.map(|(node, _)| *node).collect();
        for (node, peer) in peers {
            let pings = peer.handle_tick(&neighbours).into_iter();
            for path in pings.filter(|path| *path != Path::Through(node)) {
                self.ping(node, Arc::clone(&peer), path);
            }
        }
    }

    fn ping(&self, to: NodeId, peer: Arc<Peer>, path: Path) {
        let lane = peer.selector.lock().ping_lane(path);
        let call = Call {
            to,
            lane,
            service: Service::Relay,
            request: Request::Ping.encode(),
        };
        let response = self.send_on(path, call, None);
        tokio::spawn(async move {
            if let Ok(Ok(_pong)) = timeout(PING_MAX, response).await {
                peer.selector.lock().handle_response(path, lane);
            }
        });
    }

    /// Sends a call on the present path, and again whenever that is switched. `trail` is `None` for this node's own calls.
    fn send(&self, call: Call, trail: Option<Trail>) -> Response {
        let Some(peer) = self.peer(call.to) else {
            return self.send_on(Path::Direct, call, trail);
        };
        // Before the path is read, so that no switch is missed.
        let switched = Arc::clone(&peer.switched).notified_owned();
        let (open, path) = peer.begin_call();
        let (response, this) = (
            self.send_on(path, call.clone(), trail.clone()),
            self.clone(),
        );
        async move {
            tokio::select! {
                biased;
                outcome = response => {
                    open.end(path, call.lane, &outcome);
                    outcome
                }
                () = switched => {
                    drop(open);
                    this.send(call, trail).await
                }
            }
        }
        .boxed()
    }

    fn send_on(&self, path: Path, call: Call, trail: Option<Trail>) -> Response {
        let (network, to, lane) = (&self.0.network, call.to, call.lane);
        let next = match (path, &trail) {
            (Path::Direct, None) => return network.call(to, lane, call.service, call.request),
            (Path::Direct, Some(_)) => to,
            (Path::Through(relay), _) => relay,
        };
        let trail = trail.unwrap_or_else(|| self.new_trail(to));
        let sent = network.call(
            next,
            lane,
            Service::Relay,
            Request::Call(call, trail).encode(),
        );
        let response = sent.map(|sent| sent.ok().and_then(decode_response));
        response
            .map(move |response| response.ok_or(TransportError::Unreachable { to }))
            .boxed()
    }

    fn new_trail(&self, to: NodeId) -> Trail {
        let (life, known_life) = self.0.network.lives(to);
        let caller = Caller {
            node: self.0.node,
            life,
            known_life,
        };
        Trail {
            caller,
            relays: Vec::new(),
        }
    }

    /// Handles a relayed call for this node.
    fn deliver(&self, call: Call, caller: Caller) -> BoxFuture<'static, Option<Bytes>> {
        if call.service == Service::Relay {
            return respond(Some(Bytes::new()));
        }
        if !self.accepts(caller.node, call.service) {
            return respond(None);
        }
        let network = &self.0.network;
        network.deliver(caller, call.lane, call.service, call.request)
    }

    /// Sends another node's call on, unless it runs in a circle or there is no room.
    fn relay(&self, call: Call, mut trail: Trail) -> BoxFuture<'static, Option<Bytes>> {
        let (lane, bytes) = (call.lane, call.request.len());
        let may_pass = !trail.contains(self.0.node) && trail.relays.len() < RELAYS_MAX;
        if !may_pass || !self.0.windows.of(lane).lock().take(bytes) {
            return respond(None);
        }
        let permit = WindowPermit {
            relay: self.clone(),
            lane,
            bytes,
        };
        trail.relays.push(self.0.node);
        let response = self.send(call, Some(trail));
        async move {
            let response = timeout(LaneLimits::of(lane).deadline, response).await;
            drop(permit);
            response.ok()?.ok()
        }
        .boxed()
    }
}

impl Transport for Relay {
    fn call(&self, to: NodeId, lane: Lane, request: Bytes) -> Response {
        self.call(to, lane, Service::Engine, request)
    }

    fn call_frontend(&self, to: NodeId, lane: Lane, request: Bytes) -> Response {
        self.call(to, lane, Service::Frontend, request)
    }

    /// Such requests are not relayed.
    fn send_one_way(&self, to: NodeId, request: Bytes) -> bool {
        let is_direct = |peer: Arc<Peer>| peer.selector.lock().path() == Path::Direct;
        self.peer(to).is_none_or(is_direct) && self.0.network.send_one_way(to, request)
    }

    fn gone_nodes(&self) -> Option<GoneNodes> {
        self.0.network.gone_nodes()
    }
}

fn respond(response: Option<Bytes>) -> BoxFuture<'static, Option<Bytes>> {
    std::future::ready(response).boxed()
}

/// The calls that this node relays for others. They get half of each lane, so that its own calls always have room.
#[derive(Debug)]
struct RelayWindows {
    urgent: Mutex<Window>,
    log: Mutex<Window>,
    messages: Mutex<Window>,
    bulk: Mutex<Window>,
}

impl RelayWindows {
    fn new() -> Self {
        let half_of = |lane| {
            let whole = LaneLimits::of(lane);
            Mutex::new(Window::new(&LaneLimits {
                calls_max: whole.calls_max / 2,
                bytes_max: whole.bytes_max / 2,
                ..whole
            }))
        };
        Self {
            urgent: half_of(Lane::Urgent),
            log: half_of(Lane::Log),
            messages: half_of(Lane::Messages),
            bulk: half_of(Lane::Bulk),
        }
    }

    const fn of(&self, lane: Lane) -> &Mutex<Window> {
        match lane {
            Lane::Urgent => &self.urgent,
            Lane::Log => &self.log,
            Lane::Messages => &self.messages,
            Lane::Bulk => &self.bulk,
        }
    }
}

/// The room of one relayed call in its window.
struct WindowPermit {
    relay: Relay,
    lane: Lane,
    bytes: usize,
}

impl Drop for WindowPermit {
    fn drop(&mut self) {
        let window = self.relay.0.windows.of(self.lane);
        window.lock().give_back(1, self.bytes);
    }
}
