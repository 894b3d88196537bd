//! Tells the other members which tenants this node can serve, and gives up those that have moved.
//!
//! A slot moves in this order, and no node waits to be told:
//! 1. The leaders add replicas on the new node. It opens its session there, and says that it is ready.
//! 2. The former node sees that, forwards new connections, and ends the old ones a few at a time.
//! 3. It says that it does not use the slot any more. The leaders remove its replicas.

use std::collections::VecDeque;
use std::num::NonZeroU32;
use std::time::Duration;

use tessera_config::Config;
use tessera_frontend::{Frontend, Stores};
use tessera_shard::{DiskState, Engine, Slot, Slots};
use tokio::time::{Instant, sleep, timeout};

use super::member_info::{Disk, OwnMemberInfo};
use super::view::ClusterView;

/// Pause between two rounds.
const ROUND_PAUSE: Duration = Duration::from_millis(200);
/// A slot has moved if others have served it for so many rounds. A lease that comes back in this time costs no connection.
const MOVED_AFTER_ROUNDS: usize = 15;
/// Connections that are ended in one round, …
const ENDED_PER_ROUND: u64 = 20;
/// … or more, so that it takes no more rounds than these: a minute.
const ENDING_ROUNDS_MAX: u64 = 300;
/// A disk is slow if one write takes this long, …
const SLOW_WRITE: Duration = Duration::from_secs(1);
/// … and stays so for this time.
const SLOW_FOR: Duration = Duration::from_secs(20);
/// How long a node that has a part of its data waits for the rest before it opens its ports.
const SETTLE_MAX: Duration = Duration::from_secs(10);

/// Keeps the tenants that this node serves in step with the layout, and tells the other members which they are.
#[derive(Debug, Clone)]
pub(super) struct Serving {
    pub(super) view: ClusterView,
    pub(super) info: OwnMemberInfo,
    pub(super) engine: Engine,
    pub(super) stores: Stores,
    pub(super) config: Config,
    pub(super) frontend: Frontend,
}

impl Serving {
    /// Works until it is dropped.
    pub(super) async fn run(self) {
        let mut served_lately = VecDeque::from([Slots::ALL; MOVED_AFTER_ROUNDS]);
        let mut slow_until = Instant::now();
        for round in 0.. {
            let served: Slots = Slot::all().filter(|slot| self.view.serves(*slot)).collect();
            served_lately.pop_front();
            served_lately.push_back(served);
            let kept = served_lately
                .iter()
                .fold(Slots::NONE, |all, slots| all | *slots);
            self.end_moved_connections(kept, round);
            if self.engine.disk_wait() >= SLOW_WRITE {
                slow_until = Instant::now() + SLOW_FOR;
            }
            self.tell_others(kept, Instant::now() < slow_until);
            self.share_limits();
            self.follow_level();
            sleep(ROUND_PAUSE).await;
        }
    }

    /// Returns when this node should open its ports for devices.
    pub(super) async fn until_ready(&self) {
        while self.view.obstacle().is_some() {
            sleep(ROUND_PAUSE / 4).await;
        }
        let settled = async {
            while !self.is_settled() {
                sleep(ROUND_PAUSE / 4).await;
            }
        };
        // After that, it forwards what it cannot serve yet.
        timeout(SETTLE_MAX, settled).await.unwrap_or_default();
        self.follow_level();
    }

    fn follow_level(&self) {
        self.engine.level().raise(self.info.cluster_level());
    }

    /// The slots in which this node votes or leads, in any store.
    pub(super) fn voting_slots(&self) -> Slots {
        let shards = self.engine.shards().into_iter();
        let voting = shards
            .filter(|shard| shard.is_leader || shard.members.voters.contains(&self.view.node));
        voting.fold(Slots::NONE, |all, shard| all | shard.slots())
    }

    /// Whether this node has all replicas and votes that it should have, and knows a server for every tenant.
    fn is_settled(&self) -> bool {
        let layout = self.view.layout();
        let Some(own) = layout.placement(self.view.node) else {
            return false;
        };
        let is_settled = |slot| {
            (own.ready.contains(slot) || !layout.should_have(own, slot))
                && !layout.servers(slot).is_empty()
        };
        Slot::all().all(is_settled)
            && self
                .engine
                .shards()
                .iter()
                .all(|shard| layout.is_placed(shard))
    }

    fn end_moved_connections(&self, kept: Slots, round: u64) {
        if kept == Slots::ALL {
            return;
        }
        let connections = self.frontend.metrics().connections.get().unsigned_abs();
        let parts = (connections / ENDED_PER_ROUND).clamp(1, ENDING_ROUNDS_MAX);
        for tenant in self.frontend.connected_tenants() {
            if !kept.contains(Slot::of(tenant)) {
                self.frontend
                    .end_part_of_connections(tenant, round % parts, parts);
            }
        }
    }

    fn tell_others(&self, kept: Slots, is_slow: bool) {
        // Without a configuration it would refuse every device, and drop every will.
        let is_configured = self.config.position().0.is_some();
        let ready = if is_configured {
            self.stores.ready_slots()
        } else {
            Slots::NONE
        };
        let connected: Slots = self
            .frontend
            .connected_tenants()
            .into_iter()
            .map(Slot::of)
            .collect();
        let in_use = kept | connected | self.voting_slots();
        let disk = match *self.engine.disk_state().borrow() {
            DiskState::Full => Disk::Full,
            DiskState::Normal | DiskState::High if is_slow => Disk::Slow,
            DiskState::High => Disk::NearlyFull,
            DiskState::Normal => Disk::Ok,
        };
        self.info
            .change(|info| (info.ready, info.in_use, info.disk) = (ready, in_use, disk));
    }

    /// The nodes that serve a tenant share its limits.
    fn share_limits(&self) {
        let layout = self.view.layout();
        let answering = |slot| {
            let placements = layout
                .wanted_servers(slot)
                .iter()
                .filter_map(|node| layout.placement(*node));
            placements
                .filter(|placement| placement.is_reachable)
                .count()
        };
        let nodes = Slot::all().map(answering).max().unwrap_or(0);
        let nodes = u32::try_from(nodes).ok().and_then(NonZeroU32::new);
        self.frontend.share_limits(nodes.unwrap_or(NonZeroU32::MIN));
    }
}
