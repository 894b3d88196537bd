//! Moves slots between [peers](crate::NodePlacement::is_peer_of), so that none has much more load or data than the others.
//!
//! Each node asks its peers what their slots weigh, at the beginning and at the end of a window. `plan` decides from that
//! whether it reassigns some of the slots that it owns. The layout then changes, and `placement` moves the ranges. Each
//! change of the layout begins a new window on all nodes, so no decision rests on weights from before the last one.

mod plan;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use tessera_tenancy::{ClusterLevel, NodeId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use self::plan::{Planner, Weight, WeightedNode};
use crate::figures::work::WORK_PER_COMMAND;
use crate::layout::{Layout, NodePlacement, Reassignments};
use crate::network::link::NodeLink;
use crate::options::Rebalancing;
use crate::range::{ShardId, StoreKind};
use crate::running::open_engine::OpenEngine;
use crate::wire::{RemoteRequest, WeightReport};

/// How long a peer may take to answer.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(2);
/// The window of each peer is longer than that of the one before it, by this fraction of a window. So two do not decide at
/// the same moment, and overload the same third one. It is also the pause while no window can begin.
const TURNS_PER_WINDOW: u32 = 30;

/// The rebalancing of one node.
pub(crate) struct Rebalancer {
    engine: Weak<OpenEngine>,
    link: Arc<NodeLink>,
    layouts: watch::Receiver<Arc<Layout>>,
    options: Rebalancing,
}

/// The reports of all peers at one moment.
struct Sample {
    at: Instant,
    layout: Arc<Layout>,
    reports: BTreeMap<NodeId, WeightReport>,
}

impl Rebalancer {
    pub(crate) fn new(engine: &Arc<OpenEngine>, layouts: watch::Receiver<Arc<Layout>>) -> Self {
        Self {
            engine: Arc::downgrade(engine),
            link: Arc::clone(&engine.setup.link),
            layouts,
            options: engine.setup.options.rebalancing,
        }
    }

    /// Runs until the engine is closed.
    pub(crate) async fn run(mut self, announce: impl Fn(Reassignments)) {
        while self.engine.strong_count() > 0 {
            sleep(self.turn()).await;
            if let Some(reassignments) = self.observe_window().await {
                tracing::info!(
                    ?reassignments,
                    "this node changes which of its slots other nodes have"
                );
                announce(reassignments);
            }
        }
    }

    /// This node's next reassignments. `None`: they stay as they are.
    async fn observe_window(&mut self) -> Option<Reassignments> {
        let first = self.sample().await?;
        let earlier_peers = first.reports.range(..self.link.node).count();
        let window = self.options.window + self.turn() * u32::try_from(earlier_peers).ok()?;
        let is_outdated = |layout: &Arc<Layout>| !layout.has_same_rankings(&first.layout);
        timeout(window, self.layouts.wait_for(is_outdated))
            .await
            .err()?;
        let last = self.sample().await?;
        let peers = last.peers_since(&first)?;
        Planner::new(&last.layout, &peers, self.options).next_reassignments(self.link.node)
    }

    /// `None` while a peer does not answer, or does not have all its ranges yet.
    async fn sample(&self) -> Option<Sample> {
        let peers = Vec::from_iter(self.peers(&self.layout())?.map(|peer| peer.node));
        self.prepare().await?;
        let asking = peers.iter().map(|node| self.ask(*node));
        let reports: Option<BTreeMap<_, _>> = join_all(asking).await.into_iter().collect();
        let (reports, layout) = (reports?, self.layout());
        let is_complete = self
            .peers(&layout)?
            .all(|peer| reports.contains_key(&peer.node) && layout.is_ready(peer));
        is_complete.then(|| Sample {
            at: Instant::now(),
            layout,
            reports,
        })
    }

    /// Makes this node able to report. `None`: it must not take part.
    async fn prepare(&self) -> Option<()> {
        let engine = self.engine.upgrade()?;
        // A node of 0.5.0 ignores the reassignments of nodes with devices, and would move their ranges back.
        let is_known_to_all = engine
            .setup
            .options
            .level
            .allows(ClusterLevel::ALL_NODES_REBALANCE);
        if engine.stores.lock().is_stopping || !is_known_to_all {
            return None;
        }
        let replicas = engine.replicas();
        drop(engine);
        for replica in replicas {
            replica.ensure_bytes_counted().await.ok()?;
        }
        Some(())
    }

    async fn ask(&self, node: NodeId) -> Option<(NodeId, WeightReport)> {
        // Each request names a store and a shard. The receiver of this one looks at neither.
        let unused = (StoreKind::Dist, ShardId::from_u64(0));
        let report = self
            .link
            .call_remote(node, unused, RemoteRequest::Weights, ANSWER_WAIT_MAX);
        Some((node, report.await.ok()?))
    }

    /// This node and its peers. `None`: it can have none.
    fn peers<'l>(
        &self,
        layout: &'l Layout,
    ) -> Option<impl Iterator<Item = &'l NodePlacement> + use<'l>> {
        let own = layout.placement(self.link.node)?;
        let peers = layout.placements().iter().filter(|one| own.is_peer_of(one));
        own.is_peer_of(own).then_some(peers)
    }

    fn layout(&self) -> Arc<Layout> {
        Arc::clone(&self.layouts.borrow())
    }

    fn turn(&self) -> Duration {
        self.options.window / TURNS_PER_WINDOW
    }
}

impl Sample {
    /// The weights since an earlier sample. `None`: the layout has changed meanwhile, or a peer was restarted.
    fn peers_since(&self, first: &Self) -> Option<Vec<WeightedNode<'_>>> {
        let millis = u64::try_from((self.at - first.at).as_millis()).ok()?;
        let weight = |((work, before), bytes): ((&u64, &u64), &u64)| Weight {
            load: work.saturating_sub(*before) / WORK_PER_COMMAND * 1_000 / millis.max(1),
            bytes: *bytes,
        };
        let peer = |(node, report): (&NodeId, &WeightReport)| {
            let before = first.reports.get(node);
            let before = before.filter(|before| before.incarnation == report.incarnation)?;
            let slots = report.work.iter().zip(&before.work).zip(&report.bytes);
            let placement = self.layout.placement(*node)?;
            Some(WeightedNode::new(
                &self.layout,
                placement,
                report.has_room,
                slots.map(weight),
            ))
        };
        let peers: Option<Vec<_>> = self.reports.iter().map(peer).collect();
        peers.filter(|_| self.layout.has_same_rankings(&first.layout))
    }
}
