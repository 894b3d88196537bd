//! A transport between engines in one process, with simulated network faults.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::time::sleep;

use crate::engine::WeakEngine;
use crate::runtime::Random;
use crate::transport::gone::GoneNodes;
use crate::transport::{Lane, Transport, TransportError};

/// Connects engines in one process. Cheap to clone.
///
/// Messages are lost, delayed (and so reordered) and repeated, as [`Faults`] says. The given random
/// numbers decide about each message, in the order of the calls.
#[derive(Clone)]
pub struct LocalNetwork(Arc<Shared>);

struct Shared {
    random: Random,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    engines: BTreeMap<NodeId, WeakEngine>,
    faults: Faults,
    /// Messages from the first to the second node are lost.
    cut: BTreeSet<(NodeId, NodeId)>,
}

/// The faults for messages in both directions. The default is none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Faults {
    /// How many of 1,000 messages are lost.
    pub lost_per_mille: u64,
    /// How many of 1,000 requests are delivered twice.
    pub doubled_per_mille: u64,
    /// The longest delay of a message. Later messages can overtake it.
    pub delay_max: Duration,
}

impl fmt::Debug for LocalNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LocalNetwork")
    }
}

impl LocalNetwork {
    /// A network without faults. `random` is used when faults are set later.
    pub fn new(random: Random) -> Self {
        Self(Arc::new(Shared {
            random,
            state: Mutex::default(),
        }))
    }

    /// The transport for the engine of `node`.
    pub fn transport_of(&self, node: NodeId) -> Arc<dyn Transport> {
        Arc::new(NodeTransport {
            from: node,
            shared: Arc::downgrade(&self.0),
            gone: GoneNodes::default(),
        })
    }

    /// Sends requests for `node` to this engine from now on.
    pub fn connect(&self, node: NodeId, engine: WeakEngine) {
        self.0.state.lock().engines.insert(node, engine);
    }

    /// Makes `node` unreachable, as if its process had ended.
    pub fn disconnect(&self, node: NodeId) {
        self.0.state.lock().engines.remove(&node);
    }

    /// Sets the faults for all following messages.
    pub fn set_faults(&self, faults: Faults) {
        self.0.state.lock().faults = faults;
    }

    /// Loses all messages from `from` to `to`. Call it for both directions to simulate a partition.
    pub fn cut(&self, from: NodeId, to: NodeId) {
        self.0.state.lock().cut.insert((from, to));
    }

    /// Loses all messages between `node` and the other connected nodes.
    pub fn isolate(&self, node: NodeId) {
        let mut state = self.0.state.lock();
        let others: Vec<_> = state.engines.keys().copied().collect();
        for other in others {
            state.cut.insert((node, other));
            state.cut.insert((other, node));
        }
    }

    /// Removes all partitions.
    pub fn heal(&self) {
        self.0.state.lock().cut.clear();
    }
}

/// What happens to a message.
enum Delivery {
    Lost,
    Delivered { after: Duration, twice: bool },
}

impl Shared {
    fn delivery(&self, from: NodeId, to: NodeId) -> Delivery {
        let (faults, is_cut) = {
            let state = self.state.lock();
            (state.faults, state.cut.contains(&(from, to)))
        };
        let is_one_of = |per_mille: u64| per_mille > 0 && (self.random)() % 1000 < per_mille;
        if is_cut || is_one_of(faults.lost_per_mille) {
            return Delivery::Lost;
        }
        let delay_us = u64::try_from(faults.delay_max.as_micros()).unwrap_or(u64::MAX);
        let after = match delay_us {
            0 => Duration::ZERO,
            delay_us => Duration::from_micros((self.random)() % delay_us),
        };
        Delivery::Delivered {
            after,
            twice: is_one_of(faults.doubled_per_mille),
        }
    }

    async fn carry(
        self: Arc<Self>,
        from: NodeId,
        to: NodeId,
        request: Bytes,
    ) -> Result<Bytes, TransportError> {
        let Delivery::Delivered { after, twice } = self.delivery(from, to) else {
            return lost().await;
        };
        pause(after).await;
        let engine = self.state.lock().engines.get(&to).cloned();
        let engine = engine.and_then(|engine| engine.upgrade());
        let Some(engine) = engine else {
            return Err(TransportError::Unreachable { to });
        };
        // Run it as a task of its own, so that a request that has arrived is handled even if the
        // caller gives up.
        let (served, again) = (engine.clone(), request.clone());
        let answer = tokio::spawn(async move { served.handle_request(from, request).await });
        if twice {
            tokio::spawn(async move { engine.handle_request(from, again).await });
        }
        let answer = answer.await;
        let Delivery::Delivered { after, .. } = self.delivery(to, from) else {
            return lost().await;
        };
        pause(after).await;
        answer.map_err(|_panicked| TransportError::Unreachable { to })
    }
}

/// For a lost message: the caller waits until its timeout.
async fn lost() -> Result<Bytes, TransportError> {
    std::future::pending().await
}

async fn pause(after: Duration) {
    if !after.is_zero() {
        sleep(after).await;
    }
}

/// The transport of one node.
#[derive(Debug)]
struct NodeTransport {
    from: NodeId,
    shared: Weak<Shared>,
    /// Only its user makes reports.
    gone: GoneNodes,
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Shared")
    }
}

impl Transport for NodeTransport {
    fn call(
        &self,
        to: NodeId,
        _lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        match self.shared.upgrade() {
            Some(shared) => shared.carry(self.from, to, request).boxed(),
            None => std::future::ready(Err(TransportError::Unreachable { to })).boxed(),
        }
    }

    fn gone_nodes(&self) -> Option<GoneNodes> {
        Some(self.gone.clone())
    }
}
