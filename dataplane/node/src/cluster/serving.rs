//! Tells the other members which tenants this node is ready for, and whether it is fit to lead.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tessera_config::Config;
use tessera_frontend::{Drain, Frontend, Stores};
use tessera_shard::{DiskState, Engine, PlacementGroups};
use tessera_tenancy::NodeId;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::catch_up::{CatchUp, Ports};
use super::member_info::{Disk, OwnMemberInfo, REPLACED_MAX};
use super::slow_disk::{DiskProbe, DiskSpeed, SlowDiskDetector, is_dispensable};
use super::view::ClusterView;
use crate::acceptance::Acceptance;
use crate::config_gate::ConfigGate;
use crate::load::DevicesLoad;

/// Pause between two rounds.
const ROUND_PAUSE: Duration = Drain::ROUND_PAUSE;
/// How long a node that has a part of its data waits for the rest before it opens its ports.
const SETTLE_MAX: Duration = Duration::from_secs(10);

/// What this node can serve, and how it tells the other members.
#[derive(Debug, Clone)]
pub(super) struct Serving {
    pub(super) view: ClusterView,
    pub(super) info: OwnMemberInfo,
    pub(super) engine: Engine,
    pub(super) stores: Stores,
    pub(super) config: Config,
    pub(super) frontend: Frontend,
    pub(super) acceptance: Acceptance,
    pub(super) gate: ConfigGate,
    pub(super) load: DevicesLoad,
    pub(super) probe: DiskProbe,
    /// Cancelled when the node begins to stop.
    pub(super) withdrawn: CancellationToken,
}

impl Serving {
    /// Works until it is dropped.
    pub(super) async fn run(self) {
        // Nobody waits for the disk of an ephemeral node.
        if self.info.get().is_ephemeral {
            return self.follow_layout().await;
        }
        tokio::join!(self.follow_layout(), self.probe.run());
    }

    async fn follow_layout(&self) {
        let mut drain = Drain::new(self.frontend.clone());
        let (mut detector, mut speed) = (SlowDiskDetector::default(), DiskSpeed::Normal);
        loop {
            let layout = self.view.layout();
            drain.run_round();
            self.frontend.share_limits(layout.count_device_nodes());
            let latency = self.probe.latency().max(self.engine.disk_wait());
            let former = std::mem::replace(&mut speed, detector.note(latency));
            if former == DiskSpeed::Normal && speed != former {
                let folder = self.probe.data_dir.display();
                tracing::warn!(%folder, ?latency, "the disk of this node's data folder is slow, so the node lets others lead");
            }
            self.set_quarantined(
                speed == DiskSpeed::TooSlowToServe && is_dispensable(self.view.node, &layout),
            );
            self.tell_others(speed != DiskSpeed::Normal);
            sleep(ROUND_PAUSE).await;
        }
    }

    fn set_quarantined(&self, is_quarantined: bool) {
        self.frontend.set_quarantined(is_quarantined);
        match (
            self.view
                .is_quarantined
                .swap(is_quarantined, Ordering::Relaxed),
            is_quarantined,
        ) {
            (false, true) => tracing::warn!(
                "this node goes into quarantine, because its disk stays slow: other nodes take its devices"
            ),
            (true, false) => tracing::warn!("the quarantine of this node has ended"),
            (true, true) | (false, false) => {}
        }
    }

    /// Returns when this node should open its ports for devices.
    pub(super) async fn until_ready(&self) {
        self.until_caught_up().await;
        let settled = async {
            while !self.is_settled() {
                sleep(ROUND_PAUSE / 4).await;
            }
        };
        // After that, it serves what it can.
        timeout(SETTLE_MAX, settled).await.unwrap_or_default();
        // It may have got further replicas meanwhile.
        self.until_caught_up().await;
    }

    async fn until_caught_up(&self) {
        let catch_up = CatchUp {
            view: self.view.clone(),
            engine: self.engine.clone(),
        };
        while self.view.obstacle().is_some() || catch_up.obstacle(Ports::Closed).is_some() {
            sleep(ROUND_PAUSE / 4).await;
        }
    }

    /// Tells the others that this node is ready for no tenant, and hands over what it leads.
    pub(super) async fn withdraw(&self) {
        self.withdrawn.cancel();
        self.info
            .change(|info| info.set_ready(PlacementGroups::NONE));
        self.engine.hand_over().await;
    }

    /// Whether this node has all replicas and votes that it should have, and can serve every tenant.
    fn is_settled(&self) -> bool {
        let layout = self.view.layout();
        let Some(own) = layout.placement(self.view.node) else {
            return false;
        };
        layout.is_ready(own)
            && layout.groups().all(|group| own.ready.contains(group))
            && self
                .engine
                .shards()
                .iter()
                .all(|shard| layout.is_placed(shard))
    }

    /// Whether a device that is sent to this node would be served.
    pub(super) fn takes_devices(&self) -> bool {
        self.may_serve() && self.view.obstacle().is_none()
    }

    fn may_serve(&self) -> bool {
        // Without a configuration it would refuse every device, and drop every will.
        let is_configured = self.config.position().0.is_some();
        // A node that does not belong must not lead.
        let belongs = self.acceptance.verdict().opens_ports();
        !self.withdrawn.is_cancelled() && is_configured && belongs
    }

    fn ready_groups(&self) -> PlacementGroups {
        let ready = match self.may_serve() {
            true => self.stores.ready_groups(&self.view.layout()),
            false => PlacementGroups::NONE,
        };
        let has_ranges = ready != PlacementGroups::NONE;
        match self.gate.admits(has_ranges) {
            true => ready,
            false => PlacementGroups::NONE,
        }
    }

    fn tell_others(&self, has_slow_disk: bool) {
        let ready = self.ready_groups();
        let is_damaged = self.engine.damage().found().is_some();
        let disk = match *self.engine.disk_state().borrow() {
            _ if is_damaged => Disk::Damaged,
            DiskState::Full => Disk::Full,
            DiskState::Normal | DiskState::High if has_slow_disk => Disk::Slow,
            DiskState::High => Disk::NearlyFull,
            DiskState::Normal => Disk::Ok,
        };
        let (replaced, is_slow) = (self.replaced_members(), self.engine.is_slow());
        match (self.info.get().is_slow, is_slow) {
            (false, true) => tracing::warn!(
                "this node is slow to reach the others, so it lets them lead: check its network and its share of the processor"
            ),
            (true, false) => tracing::warn!("this node is not slow any more"),
            (true, true) | (false, false) => {}
        }
        self.info.change(|info| {
            info.set_ready(ready);
            (info.disk, info.is_slow, info.replaced) = (disk, is_slow, replaced);
        });
    }

    /// The members that have lost their roles, because they are down for long.
    fn replaced_members(&self) -> Vec<NodeId> {
        let layout = self.view.layout();
        let members = layout.permanent_members();
        let replaced = members.filter(|one| !one.is_reachable && one.roles.is_empty());
        replaced.map(|one| one.node).take(REPLACED_MAX).collect()
    }
}
