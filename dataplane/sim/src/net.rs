//! A simulated network between the nodes, with the faults of real ones.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, OptionFuture};
use parking_lot::Mutex;
use tessera_shard::{GoneNodes, Lane, Transport, TransportError, WeakEngine};
use tessera_tenancy::NodeId;
use tokio::sync::oneshot;

use crate::journal::{FaultKind, Journal};
use crate::observer::Observer;
use crate::rng::{Rng, hash_bytes};

/// A message that takes longer than this counts as delayed.
const DELAYED: Duration = Duration::from_millis(20);
/// A process that ends closes its sockets one by one, so the others notice it within this time.
const NOTICED_WITHIN_MS: u64 = 40;

/// What the network does to messages.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NetFaults {
    pub(crate) lost_per_mille: u64,
    pub(crate) doubled_per_mille: u64,
    /// Messages that take up to `delay_max` instead of up to `usual_max`.
    pub(crate) delayed_per_mille: u64,
    pub(crate) usual_max: Duration,
    pub(crate) delay_max: Duration,
}

impl NetFaults {
    /// No faults: messages only take some time.
    pub(crate) const fn none(usual_max: Duration) -> Self {
        Self {
            lost_per_mille: 0,
            doubled_per_mille: 0,
            delayed_per_mille: 0,
            usual_max,
            delay_max: usual_max,
        }
    }
}

/// Answers the requests that arrive at a node.
pub(crate) trait RequestHandler: Send + Sync {
    /// The answer to a request. `None`: the node does not run any more.
    fn answer(&self, from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>>;
}

impl RequestHandler for WeakEngine {
    fn answer(&self, from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>> {
        let engine = self.upgrade()?;
        Some(async move { engine.handle_request(from, request).await }.boxed())
    }
}

/// Connects the nodes. Cheap to clone.
#[derive(Clone)]
pub(crate) struct SimNet(Arc<Shared>);

struct Shared {
    journal: Journal,
    /// Reads what leaders send.
    observer: Option<Arc<Observer>>,
    state: Mutex<State>,
}

struct State {
    rng: Rng,
    faults: NetFaults,
    /// The number of each node's present process.
    alive: BTreeMap<NodeId, u64>,
    /// What the last process of each node has found out about the others.
    gone: BTreeMap<NodeId, GoneNodes>,
    /// Those that can be reached.
    up: BTreeMap<NodeId, (u64, Arc<dyn RequestHandler>)>,
    /// Messages from the first node do not reach the second.
    cut: BTreeSet<(NodeId, NodeId)>,
    /// Requests from the first node to the second, on this lane, take so much longer.
    slow_lanes: Vec<((NodeId, NodeId, Lane), Duration)>,
    /// All messages from and to these nodes take so much longer. Between two of them, the longer time counts.
    slow_nodes: BTreeMap<NodeId, Duration>,
    sent: u64,
    answered: u64,
    /// The latest sent of the requests that arrived, by sender and receiver.
    arrived: BTreeMap<(NodeId, NodeId), u64>,
}

impl fmt::Debug for SimNet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SimNet")
    }
}

impl SimNet {
    pub(crate) fn new(
        faults: NetFaults,
        rng: Rng,
        journal: Journal,
        observer: Option<Arc<Observer>>,
    ) -> Self {
        let state = State {
            rng,
            faults,
            alive: BTreeMap::new(),
            gone: BTreeMap::new(),
            up: BTreeMap::new(),
            cut: BTreeSet::new(),
            slow_lanes: Vec::new(),
            slow_nodes: BTreeMap::new(),
            sent: 0,
            answered: 0,
            arrived: BTreeMap::new(),
        };
        Self(Arc::new(Shared {
            journal,
            observer,
            state: Mutex::new(state),
        }))
    }

    /// The connection to other nodes for the `life`th process of `node`.
    pub(crate) fn line(&self, node: NodeId, life: u64) -> Arc<dyn Transport> {
        let (mut state, gone) = (self.0.state.lock(), GoneNodes::default());
        state.alive.insert(node, life);
        state.gone.insert(node, gone.clone());
        Arc::new(Line {
            node,
            life,
            gone,
            net: self.clone(),
        })
    }

    /// A process can be reached from now on.
    pub(crate) fn connect(&self, node: NodeId, life: u64, who: Arc<dyn RequestHandler>) {
        self.0.state.lock().up.insert(node, (life, who));
    }

    /// Who answers for the `life`th process of `node`, if that can be reached.
    pub(crate) fn handler(&self, node: NodeId, life: u64) -> Option<Arc<dyn RequestHandler>> {
        let (up, who) = self.0.state.lock().up.get(&node).cloned()?;
        (up == life).then_some(who)
    }

    /// The process of the node has ended: it sends and receives nothing any more.
    pub(crate) fn disconnect(&self, node: NodeId) {
        let mut state = self.0.state.lock();
        state.alive.remove(&node);
        state.up.remove(&node);
    }

    /// The chosen nodes soon find that the present process of `node` is gone, whether that is true or not.
    pub(crate) fn report_gone(&self, node: NodeId, mut is_told: impl FnMut(NodeId) -> bool) {
        let (life, others) = {
            let state = self.0.state.lock();
            (state.alive.get(&node).copied(), state.gone.clone())
        };
        let Some(life) = life else { return };
        for (other, gone) in others {
            if other != node && is_told(other) {
                let after = self.0.state.lock().rng.millis(0, NOTICED_WITHIN_MS);
                self.0.journal.note("gone", &[node.0, other.0]);
                tokio::spawn(async move {
                    tokio::time::sleep(after).await;
                    gone.report(node, life);
                });
            }
        }
    }

    /// The process of the node is about to end on a machine that goes on. Those who reach that machine are refused.
    pub(crate) fn close_port(&self, node: NodeId) {
        self.report_gone(node, |other| self.is_linked(node, other));
    }

    pub(crate) fn set_faults(&self, faults: NetFaults) {
        self.0.state.lock().faults = faults;
    }

    pub(crate) fn cut(&self, from: NodeId, to: NodeId) {
        self.0.state.lock().cut.insert((from, to));
    }

    pub(crate) fn mend(&self, from: NodeId, to: NodeId) {
        self.0.state.lock().cut.remove(&(from, to));
    }

    /// Whether messages pass in both directions.
    pub(crate) fn is_linked(&self, one: NodeId, other: NodeId) -> bool {
        let state = self.0.state.lock();
        !state.cut.contains(&(one, other)) && !state.cut.contains(&(other, one))
    }

    pub(crate) fn mend_all(&self) {
        self.0.state.lock().cut.clear();
    }

    /// From now on, a round trip between this node and any other takes so much longer.
    pub(crate) fn slow_down(&self, node: NodeId, round_trip: Duration) {
        self.0.state.lock().slow_nodes.insert(node, round_trip / 2);
    }

    /// From now on only the requests on these lanes take longer, each from one node to another.
    #[cfg(test)]
    pub(crate) fn set_slow_lanes(
        &self,
        lanes: impl IntoIterator<Item = (NodeId, NodeId, Lane)>,
        by: Duration,
    ) {
        self.0.state.lock().slow_lanes = lanes.into_iter().map(|lane| (lane, by)).collect();
    }

    /// The requests and answers so far. Each is one frame of a real link.
    #[cfg(test)]
    pub(crate) fn frames(&self) -> u64 {
        let state = self.0.state.lock();
        state.sent + state.answered
    }

    fn lane_delay(&self, way: &Way, lane: Lane) -> Duration {
        let state = self.0.state.lock();
        let slow = state
            .slow_lanes
            .iter()
            .find(|(slow, _)| *slow == (way.from, way.to, lane));
        slow.map_or(Duration::ZERO, |(_, by)| *by)
    }

    /// Carries one copy of a request, and its answer. `None`: there will be no answer.
    async fn carry(self, way: Way, request: Bytes, number: u64, delay: Duration) -> CallOutcome {
        tokio::time::sleep(delay).await;
        let (life, who) = match self.arrive(&way, number) {
            Arrival::Lost => return None,
            Arrival::Nobody => return Some(Err(TransportError::Unreachable { to: way.to })),
            Arrival::At(life, who) => (life, who),
        };
        let Some(answering) = who.answer(way.from, request) else {
            return Some(Err(TransportError::Unreachable { to: way.to }));
        };
        drop(who);
        let answer = answering.await;
        let back = self.answer(&way, life, number, &answer)?;
        tokio::time::sleep(back).await;
        Some(Ok(answer))
    }

    /// Carries one copy of a request that gets no answer.
    async fn carry_one_way(self, way: Way, request: Bytes, number: u64, delay: Duration) {
        tokio::time::sleep(delay).await;
        let handling = match self.arrive(&way, number) {
            Arrival::At(_life, who) => who.answer(way.from, request),
            Arrival::Lost | Arrival::Nobody => None,
        };
        OptionFuture::from(handling).await;
    }

    /// What happens when a request arrives.
    fn arrive(&self, way: &Way, number: u64) -> Arrival {
        let mut state = self.0.state.lock();
        if state.cut.contains(&(way.from, way.to)) {
            return Arrival::Lost;
        }
        let last = state.arrived.entry((way.from, way.to)).or_default();
        if *last > number {
            self.0.journal.count(FaultKind::MessageReordered);
        }
        *last = (*last).max(number);
        let numbers = [way.from.0, way.to.0, number];
        self.0.journal.note("arrive", &numbers);
        match state.up.get(&way.to) {
            Some((life, who)) => Arrival::At(*life, Arc::clone(who)),
            None => Arrival::Nobody,
        }
    }

    /// How long an answer takes; `None` if it is lost.
    fn answer(&self, way: &Way, life: u64, number: u64, answer: &[u8]) -> Option<Duration> {
        let mut state = self.0.state.lock();
        state.answered += 1;
        let is_same = state.up.get(&way.to).is_some_and(|(up, _)| *up == life);
        if !is_same || state.cut.contains(&(way.to, way.from)) {
            return None;
        }
        let numbers = [way.to.0, way.from.0, number, hash_bytes(answer)];
        self.0.journal.note("answer", &numbers);
        state.delay(way, &self.0.journal)
    }

    /// Sends a request. Returns the delay of each copy that will arrive.
    fn send(&self, way: &Way, life: u64, request: &[u8]) -> (u64, Vec<Duration>) {
        let mut state = self.0.state.lock();
        state.sent += 1;
        let number = state.sent;
        let is_alive = state.alive.get(&way.from) == Some(&life);
        if !is_alive || state.cut.contains(&(way.from, way.to)) {
            return (number, Vec::new());
        }
        let numbers = [way.from.0, way.to.0, number, hash_bytes(request)];
        self.0.journal.note("send", &numbers);
        if let Some(observer) = &self.0.observer {
            observer.sent(request);
        }
        let mut copies: Vec<_> = state.delay(way, &self.0.journal).into_iter().collect();
        let doubled_per_mille = state.faults.doubled_per_mille;
        if !copies.is_empty() && state.rng.chance(doubled_per_mille) {
            self.0.journal.count(FaultKind::MessageDoubled);
            copies.extend(state.delay(way, &self.0.journal));
        }
        (number, copies)
    }
}

type CallOutcome = Option<Result<Bytes, TransportError>>;

enum Arrival {
    Lost,
    Nobody,
    At(u64, Arc<dyn RequestHandler>),
}

#[derive(Debug, Clone, Copy)]
struct Way {
    from: NodeId,
    to: NodeId,
}

impl State {
    /// How long the next message takes; `None` if it is lost.
    fn delay(&mut self, way: &Way, journal: &Journal) -> Option<Duration> {
        let faults = self.faults;
        if self.rng.chance(faults.lost_per_mille) {
            journal.count(FaultKind::MessageLost);
            return None;
        }
        let is_delayed = self.rng.chance(faults.delayed_per_mille);
        let max = if is_delayed {
            faults.delay_max
        } else {
            faults.usual_max
        };
        let max = u64::try_from(max.as_micros()).unwrap_or(u64::MAX);
        let delay = self.rng.micros(50, max.max(51));
        if delay >= DELAYED {
            journal.count(FaultKind::MessageDelayed);
        }
        let [from, to] = [way.from, way.to].map(|node| self.slow_nodes.get(&node).copied());
        Some(delay + from.max(to).unwrap_or_default())
    }
}

/// The connection of one process to the network.
struct Line {
    node: NodeId,
    life: u64,
    gone: GoneNodes,
    net: SimNet,
}

impl fmt::Debug for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line of node {}", self.node)
    }
}

impl Transport for Line {
    fn gone_nodes(&self) -> Option<GoneNodes> {
        Some(self.gone.clone())
    }

    fn send_one_way(&self, to: NodeId, request: Bytes) -> bool {
        let way = Way {
            from: self.node,
            to,
        };
        let (number, copies) = self.net.send(&way, self.life, &request);
        for delay in copies {
            let delay = delay + self.net.lane_delay(&way, Lane::Messages);
            tokio::spawn(
                self.net
                    .clone()
                    .carry_one_way(way, request.clone(), number, delay),
            );
        }
        true
    }

    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        let way = Way {
            from: self.node,
            to,
        };
        let (net, life) = (self.net.clone(), self.life);
        async move {
            let (number, copies) = net.send(&way, life, &request);
            let (answer, answered) = oneshot::channel();
            let answer = Arc::new(Mutex::new(Some(answer)));
            for delay in copies {
                let (answer, net) = (Arc::clone(&answer), net.clone());
                let (request, delay) = (request.clone(), delay + net.lane_delay(&way, lane));
                // A task of its own: the message arrives although its sender may stop waiting, or
                // end.
                tokio::spawn(async move {
                    if let Some(answered) = net.carry(way, request, number, delay).await
                        && let Some(answer) = answer.lock().take()
                    {
                        // Nobody waits any more: the answer is dropped.
                        drop(answer.send(answered));
                    }
                });
            }
            drop(answer);
            match answered.await {
                Ok(answered) => answered,
                // Lost: the caller waits until it gives up.
                Err(_lost) => std::future::pending().await,
            }
        }
        .boxed()
    }
}
