//! The link of a node to all others.

mod callers;
mod dial;
mod direct;
mod gone;
mod listen;
mod outages;
mod own_address;

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use arc_swap::{ArcSwap, ArcSwapOption};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use tessera_shard::{GoneNodes, KnownLevel, Lane, Transport, TransportError};
use tessera_tenancy::{ClusterId, ClusterLevel, NodeId};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::callers::Callers;
use self::direct::DirectCalls;
use self::gone::OpenConnections;
use self::outages::PeerOutages;
use self::own_address::OwnAddress;
use crate::calls::{CallError, Request};
use crate::guest;
use crate::incoming::IncomingLane;
use crate::join_secret::JoinSecret;
use crate::join_token::JoinToken;
use crate::keys::ClusterKeys;
use crate::life::{KnownLives, Life, Outdated};
use crate::limits::{CHECK_EVERY, LaneLimits};
use crate::outgoing::{Begun, OutgoingLane};
use crate::pump::FrameCounter;
use crate::relay::{Caller, Relay};
use crate::served::CutOff;
use crate::services::{Handler, Runtimes, Services};
use crate::tls::{TlsConfigs, TlsError};
use crate::wire::{Hello, HelloError, PROTOCOLS, Service};

/// How often a node checks whether it needs a new certificate. It does at once when a wrong clock is corrected.
const CHECK_CERTIFICATE_EVERY: Duration = Duration::from_secs(2);

/// How long connections stay after their key was dropped. The response to the request that dropped it
/// still has to leave.
const OLD_KEY_GRACE: Duration = Duration::from_secs(5);

/// How long an operator's request may take.
const OPERATE_MAX: Duration = Duration::from_secs(8);

/// Who this node is.
#[derive(Debug, Clone)]
pub struct LinkOptions {
    /// The id of this node.
    pub node: NodeId,
    /// Its cluster. Nodes of other clusters are refused.
    pub cluster: ClusterId,
    /// This run of the process.
    pub life: Life,
    /// The keys that all members have.
    pub keys: ClusterKeys,
}

/// Calls other nodes, and answers their calls. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Link(Arc<Shared>);

#[derive(Debug)]
pub(crate) struct Shared {
    node: NodeId,
    cluster: ClusterId,
    life: Mutex<Life>,
    pub(crate) tls: ArcSwap<TlsConfigs>,
    pub(crate) services: Arc<Services>,
    level: KnownLevel,
    /// Every call passes it, and comes back here as a direct call.
    relay: Relay,
    /// Where this node listens. Its calls leave from the same address, so that firewalls can tell members by it.
    source: OnceLock<IpAddr>,
    /// `HOST:PORT` of other nodes.
    addresses: RwLock<HashMap<NodeId, Arc<str>>>,
    callers: Callers,
    outgoing: RwLock<HashMap<(NodeId, Lane), Arc<OutgoingLane>>>,
    /// One for each caller and lane: the newest.
    pub(crate) incoming: Mutex<HashMap<(NodeId, Lane), Arc<IncomingLane>>>,
    lives: KnownLives,
    connections: OpenConnections,
    gone: GoneNodes,
    outages: PeerOutages,
    own_address: OwnAddress,
    frames_sent: FrameCounter,
    /// The encoded list of members for nodes that join. `None`: there is none yet.
    members: ArcSwapOption<Vec<u8>>,
    join_secret: ArcSwapOption<JoinSecret>,
    /// Whether others know a later run of this node, or have removed it.
    outdated: watch::Sender<Option<Outdated>>,
    runtime: Handle,
    started: Instant,
    pub(crate) tasks: TaskTracker,
    pub(crate) stop: CancellationToken,
}

impl Link {
    /// Starts on the current runtime. Give it one on which nothing runs for long: heartbeats wait for
    /// it.
    pub fn start(options: LinkOptions) -> Result<Self, TlsError> {
        let tls = TlsConfigs::new(options.keys, options.node)?;
        let shared = Arc::new_cyclic(|shared| Shared {
            node: options.node,
            cluster: options.cluster,
            life: Mutex::new(options.life),
            tls: ArcSwap::from_pointee(tls),
            services: Arc::default(),
            relay: Relay::new(options.node, DirectCalls(Weak::clone(shared))),
            level: KnownLevel::new(ClusterLevel::FLOOR),
            source: OnceLock::new(),
            addresses: RwLock::default(),
            callers: Callers::default(),
            outgoing: RwLock::default(),
            incoming: Mutex::default(),
            lives: KnownLives::default(),
            connections: OpenConnections::default(),
            gone: GoneNodes::default(),
            outages: PeerOutages::default(),
            own_address: OwnAddress::default(),
            frames_sent: FrameCounter::default(),
            members: ArcSwapOption::empty(),
            join_secret: ArcSwapOption::empty(),
            outdated: watch::Sender::new(None),
            runtime: Handle::current(),
            started: Instant::now(),
            tasks: TaskTracker::new(),
            stop: CancellationToken::new(),
        });
        shared.spawn(check_deadlines(Arc::clone(&shared)));
        shared.spawn(renew_certificate(Arc::clone(&shared)));
        shared.spawn(shared.relay.clone().run());
        let relay = shared.relay.clone();
        let handler = Arc::new(move |from, request| relay.handle(from, request));
        shared
            .services
            .start(Service::Relay, Handle::current().into(), handler);
        Ok(Self(shared))
    }

    /// The level of the cluster. It begins at the floor, and the owner of the link raises it.
    pub fn level(&self) -> &KnownLevel {
        &self.0.level
    }

    /// Knows which members this node reaches directly.
    pub fn relay(&self) -> &Relay {
        &self.0.relay
    }

    /// Counts the frames on all lanes to other nodes.
    pub fn frames_sent(&self) -> FrameCounter {
        self.0.frames_sent.clone()
    }

    /// Answers the calls of other nodes that arrive at this port.
    pub fn listen(&self, listener: TcpListener) {
        if let Ok(own) = listener.local_addr() {
            self.connect_from(own.ip());
        }
        self.0.spawn(listen::accept(Arc::clone(&self.0), listener));
    }

    /// Warns from now on if other nodes cannot reach this one at the `HOST:PORT` that it advertises.
    pub fn check_address(&self, address: String) {
        self.spawn(own_address::keep_checking(Arc::clone(&self.0), address));
    }

    /// That warning, while it holds.
    pub fn address_problem(&self) -> Option<String> {
        self.0.own_address.problem.lock().clone()
    }

    /// Opens connections from this address from now on, so that firewalls can tell members by it. Only the first specific
    /// address counts. [`listen`](Self::listen) does this too.
    pub fn connect_from(&self, source: IpAddr) {
        if !source.is_unspecified() {
            self.0.source.get_or_init(|| source);
        }
    }

    /// Gives all calls for a service to `handler`, which runs on one of `runtimes`. Until then they are
    /// refused.
    pub fn serve(&self, service: Service, runtimes: impl Into<Runtimes>, handler: Handler) {
        self.0.services.start(service, runtimes.into(), handler);
    }

    /// Says where a node is reached: `HOST:PORT`. Connections that exist stay.
    pub fn set_address(&self, node: NodeId, address: &str) {
        self.0.addresses.write().insert(node, address.into());
    }

    /// Admits the nodes that have this secret from now on, and none with a former one.
    pub fn set_join_secret(&self, secret: Option<JoinSecret>) {
        self.0.join_secret.store(secret.map(Arc::new));
    }

    /// The keys that this node accepts.
    pub fn keys(&self) -> ClusterKeys {
        self.0.tls.load().keys.clone()
    }

    /// Uses these keys from now on. If there are fewer than before, all callers have to show again who they are.
    pub fn set_keys(&self, keys: ClusterKeys) -> Result<(), TlsError> {
        let count = keys.accepted().count();
        let former = self
            .0
            .tls
            .swap(Arc::new(TlsConfigs::new(keys, self.0.node)?));
        if count < former.keys.accepted().count() {
            let lanes: Vec<_> = self.0.incoming.lock().values().cloned().collect();
            self.spawn(async move {
                tokio::time::sleep(OLD_KEY_GRACE).await;
                lanes.iter().for_each(|lane| lane.cut_off(CutOff::OldKey));
            });
        }
        Ok(())
    }

    /// Is set when others know a later run of this node, or have removed it from the cluster.
    pub(crate) fn outdated(&self) -> watch::Receiver<Option<Outdated>> {
        self.0.outdated.subscribe()
    }

    /// For the engine and the front end of this node.
    pub fn transport(&self) -> Arc<dyn Transport> {
        Arc::new(self.clone())
    }

    /// Closes all connections. Calls that others have made are still carried out, but not answered.
    pub async fn shutdown(&self) {
        self.0.stop.cancel();
        self.0.tasks.close();
        self.0.tasks.wait().await;
    }

    pub(crate) fn set_outdated(&self, why: Outdated) {
        self.0.outdated.send_replace(Some(why));
    }

    /// Lets nodes join, and tells them these members.
    pub(crate) fn admit_newcomers(&self, members: Vec<u8>) {
        self.0.members.store(Some(Arc::new(members)));
    }

    /// The id of this node.
    pub fn node(&self) -> NodeId {
        self.0.node
    }

    pub(crate) fn life(&self) -> Life {
        *self.0.life.lock()
    }

    pub(crate) fn set_life(&self, life: Life) {
        *self.0.life.lock() = life;
    }

    pub(crate) fn runtime(&self) -> &Handle {
        &self.0.runtime
    }

    /// Runs a task until it ends or the link is shut down.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.0.spawn(task);
    }

    /// Such work cannot be cancelled, so [`shutdown`](Self::shutdown) waits for it.
    pub(crate) fn spawn_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> tokio::task::JoinHandle<T> {
        self.0.tasks.spawn_blocking(work)
    }

    /// Notes the newest run of a node. Older ones are refused from now on.
    pub(crate) fn note_life(&self, node: NodeId, life: Life) {
        // An older one changes nothing.
        let _is_newest = self.0.lives.admit(node, life);
    }

    /// Never talks to this node again.
    pub(crate) fn remove(&self, node: NodeId) {
        self.0.lives.remove(node);
        self.0.addresses.write().remove(&node);
        self.0.callers.forget(node);
        self.0.outages.forget(node);
        self.0.connections.forget(node);
        self.0.gone.forget(node);
        let all = self.0.incoming.lock();
        let lanes = all.iter().filter(|((from, _), _)| *from == node);
        lanes.for_each(|(_, lane)| lane.cut_off(CutOff::Removed));
    }

    /// Calls a service of another node: directly, or through other members.
    pub fn call(
        &self,
        to: NodeId,
        lane: Lane,
        service: Service,
        body: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        self.0.relay.call(to, lane, service, body)
    }
}

impl Transport for Link {
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        self.call(to, lane, Service::Engine, request)
    }

    fn call_frontend(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        self.call(to, lane, Service::Frontend, request)
    }

    fn send_one_way(&self, to: NodeId, request: Bytes) -> bool {
        self.0.relay.send_one_way(to, request)
    }

    fn gone_nodes(&self) -> Option<GoneNodes> {
        Some(self.0.gone.clone())
    }
}

fn transport_error(to: NodeId, error: CallError) -> TransportError {
    match error {
        CallError::TooLate => TransportError::Timeout { to },
        CallError::TooLong { .. } => {
            // It can never succeed, so somebody must see it.
            tracing::error!(%to, %error, "a request to another node was not sent");
            TransportError::Unreachable { to }
        }
        CallError::Full | CallError::Disconnected | CallError::Unavailable => {
            TransportError::Unreachable { to }
        }
    }
}

impl Shared {
    fn begin(
        self: &Arc<Self>,
        to: NodeId,
        lane: Lane,
        request: Request,
    ) -> Result<crate::outgoing::ResponseFuture, CallError> {
        if self.stop.is_cancelled() {
            return Err(CallError::Disconnected);
        }
        let outgoing = self.outgoing(to, lane);
        let (begun, answer) = outgoing.call(request, || self.now())?;
        if begun == Begun::MustConnect {
            self.spawn(dial::connect(Arc::clone(self), to, lane, outgoing));
        }
        Ok(answer)
    }

    fn outgoing(&self, to: NodeId, lane: Lane) -> Arc<OutgoingLane> {
        if let Some(outgoing) = self.outgoing.read().get(&(to, lane)) {
            return Arc::clone(outgoing);
        }
        let mut all = self.outgoing.write();
        let outgoing = all
            .entry((to, lane))
            .or_insert_with(|| Arc::new(OutgoingLane::new(LaneLimits::of(lane), self.now())));
        Arc::clone(outgoing)
    }

    /// Drops the lanes to removed nodes, which have no address, once no call or connection has them. Each start of an
    /// ephemeral node has a new id.
    fn drop_unused_lanes(&self) {
        let mut lanes = self.outgoing.write();
        lanes
            .retain(|(node, _), lane| Arc::strong_count(lane) > 1 || self.address(*node).is_some());
    }

    pub(crate) fn source(&self) -> Option<IpAddr> {
        self.source.get().copied()
    }

    pub(crate) fn address(&self, node: NodeId) -> Option<Arc<str>> {
        self.addresses.read().get(&node).cloned()
    }

    /// The time since the link was started.
    pub(crate) fn now(&self) -> Duration {
        self.started.elapsed()
    }

    pub(crate) fn hello(&self, to: NodeId, lane: Lane) -> Hello {
        Hello {
            protocols: PROTOCOLS,
            cluster: self.cluster,
            node: self.node,
            life: *self.life.lock(),
            known_life: self.lives.get(to),
            lane,
        }
    }

    pub(crate) fn admits(&self, token: &JoinToken) -> bool {
        let secret = self.join_secret.load();
        self.tls.load().keys.accepted().any(|key| {
            token.admits(key) || (secret.as_ref()).is_some_and(|secret| secret.admits(token, key))
        })
    }

    /// Answers a guest with a valid token.
    pub(crate) async fn answer_guest(&self, request: guest::Request) -> guest::Response {
        let keys = self.tls.load().keys.clone();
        match request {
            // The node would miss the next steps towards the new key.
            guest::Request::Join if keys.is_changing() => guest::Response::NotReady,
            guest::Request::Join => match &*self.members.load() {
                Some(members) => guest::Response::Admitted {
                    cluster: self.cluster,
                    key: keys.to_pem(),
                    members: members.to_vec(),
                },
                None => guest::Response::NotReady,
            },
            guest::Request::Operate(request) => {
                let (done, answer) = oneshot::channel();
                // Nobody waits if the guest has gone.
                let done = move |answer| drop(done.send(answer));
                let (from, within) = (self.node, OPERATE_MAX);
                self.services
                    .answer(Service::Operators, from, request.into(), within, done);
                let answer = answer.await.ok().flatten();
                answer.map_or(guest::Response::NotReady, |answer| {
                    guest::Response::Operated(answer.into())
                })
            }
        }
    }

    /// Whether this node talks to the one that has sent this.
    pub(crate) fn agree(&self, theirs: &Hello) -> Result<(), HelloError> {
        theirs.common_protocol(self.cluster)?;
        self.check_lives(Caller {
            node: theirs.node,
            life: theirs.life,
            known_life: theirs.known_life,
        })
    }

    /// Refuses a run that is outdated, at either end.
    fn check_lives(&self, theirs: Caller) -> Result<(), HelloError> {
        if !self.life.lock().continues(theirs.known_life) {
            let why = match theirs.known_life {
                Life::REMOVED => Outdated::Removed,
                _ => Outdated::Restored,
            };
            self.outdated.send_replace(Some(why));
            return Err(HelloError::OutdatedHere);
        }
        if !self.lives.admit(theirs.node, theirs.life) {
            return Err(HelloError::Outdated);
        }
        Ok(())
    }

    /// Runs a task until it ends or the link is shut down.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let stop = self.stop.clone();
        let task = async move {
            stop.run_until_cancelled(task).await;
        };
        self.tasks.spawn_on(task, &self.runtime);
    }
}

/// One timer for all connections.
async fn check_deadlines(shared: Arc<Shared>) {
    let mut interval = tokio::time::interval(CHECK_EVERY);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        interval.tick().await;
        shared.drop_unused_lanes();
        let now = shared.now();
        let outgoing: Vec<_> = shared.outgoing.read().values().cloned().collect();
        outgoing.iter().for_each(|lane| lane.handle_timeout(now));
        let incoming: Vec<_> = shared.incoming.lock().values().cloned().collect();
        incoming.iter().for_each(|lane| lane.handle_timeout(now));
        shared.outages.handle_timeout();
    }
}

async fn renew_certificate(shared: Arc<Shared>) {
    loop {
        tokio::time::sleep(CHECK_CERTIFICATE_EVERY).await;
        let former = shared.tls.load_full();
        if !former.needs_renewal(time::OffsetDateTime::now_utc()) {
            continue;
        }
        match TlsConfigs::new(former.keys.clone(), shared.node) {
            // If the keys have changed meanwhile, the certificate is new already.
            Ok(tls) => drop(shared.tls.compare_and_swap(&former, Arc::new(tls))),
            Err(error) => tracing::error!(%error, "this node's certificate was not renewed"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ClusterKey;

    #[tokio::test(start_paused = true)]
    async fn a_removed_node_leaves_no_lane_behind() {
        let link = Link::start(LinkOptions {
            node: NodeId(1),
            cluster: ClusterId::from_bytes([9; 16]),
            life: Life::default(),
            keys: Arc::new(ClusterKey::generate().unwrap()).into(),
        })
        .unwrap();
        for node in [NodeId(2), NodeId(3)] {
            link.set_address(node, "127.0.0.1:1");
            link.0.outgoing(node, Lane::Urgent);
        }
        link.remove(NodeId(2));
        // The time is simulated.
        tokio::time::sleep(2 * CHECK_EVERY).await;
        assert!(
            link.0
                .outgoing
                .read()
                .keys()
                .eq(&[(NodeId(3), Lane::Urgent)])
        );
    }
}
