//! Makes a process follow the members of its cluster, as the crate `node` does with the same parts.

use std::sync::Arc;
use std::time::Duration;

use tessera_frontend::{Drain, Frontend, Stores};
use tessera_shard::{DiskState, Engine, Layout, PlacementState};
use tessera_tenancy::NodeId;
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::service::environment::Environment;

/// How often a node compares its list of members with those of its neighbours.
const GOSSIP_EVERY: Duration = Duration::from_millis(100);

/// The layout of the cluster as one process sees it. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct View {
    pub(crate) node: NodeId,
    layouts: watch::Receiver<Arc<Layout>>,
    /// Cancelled when the node leaves and takes no more devices.
    pub(crate) draining: CancellationToken,
}

impl View {
    /// Lets the engine place its ranges by the node's list of members. The future keeps layout and level up to date.
    pub(crate) fn start(
        env: &Arc<Environment>,
        engine: &Engine,
        draining: CancellationToken,
    ) -> (Self, impl Future<Output = ()> + Send + use<>) {
        let (env, node, level) = (Arc::clone(env), engine.node(), engine.level().clone());
        let (layout, layouts) = watch::channel(Arc::<Layout>::default());
        engine.keep_placed(layouts.clone());
        env.members.start(node);
        let gossip = async move {
            loop {
                let placements = env.members.gossip(node, |a, b| env.is_linked(a, b));
                let is_new = layout.borrow().placements() != placements;
                if is_new {
                    layout.send_replace(Arc::new(Layout::new(placements)));
                }
                level.raise(env.members.level(node));
                sleep(GOSSIP_EVERY).await;
            }
        };
        let view = Self {
            node,
            layouts,
            draining,
        };
        (view, gossip)
    }

    pub(crate) fn layout(&self) -> Arc<Layout> {
        Arc::clone(&self.layouts.borrow())
    }

    /// Gives up the devices of a node that leaves, and tells the other members which ones the node can serve. Never returns.
    pub(crate) async fn follow(
        self,
        env: Arc<Environment>,
        (engine, stores, frontend): (Engine, Stores, Frontend),
    ) {
        let mut drain = Drain::new(frontend.clone());
        loop {
            if self.draining.is_cancelled() && !frontend.connected_tenants().is_empty() {
                // For its clients that is like a cut: the server ends their connections, and their wills wait for them.
                env.recorder.cut_off_for(Drain::ROUND_PAUSE * 2);
            }
            drain.run_round();
            frontend.share_limits(self.layout().count_device_nodes());
            let ready = stores.ready_groups(&self.layout());
            let may_lead = *engine.disk_state().borrow() != DiskState::Full && !engine.is_slow();
            env.members.change(self.node, |own| {
                (own.ready, own.may_lead) = (ready, may_lead);
            });
            sleep(Drain::ROUND_PAUSE).await;
        }
    }

    /// What is not yet as the layout wants it, as text. `None` if nothing is.
    pub(crate) fn unsettled(&self, engine: &Engine) -> Option<String> {
        let layout = self.layout();
        for member in layout.placements() {
            let is_settled = match member.state {
                PlacementState::Active => member.is_reachable && layout.is_ready(member),
                PlacementState::Leaving => false,
                PlacementState::Removed => true,
            };
            if !is_settled {
                return Some(format!("node {} sees {member:?}", self.node));
            }
        }
        let mut shards = engine.shards().into_iter();
        let misplaced =
            shards.find(|shard| !shard.members.contains(self.node) || !layout.is_placed(shard))?;
        Some(format!(
            "node {} has the misplaced {misplaced:?}",
            self.node
        ))
    }
}
