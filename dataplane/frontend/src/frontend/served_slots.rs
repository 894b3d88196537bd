//! Makes a front end follow the layout of its cluster.
//!
//! A slot, or a tenant that is separated from it, moves in this order, and no node waits to be told:
//! 1. The leaders add replicas on the new node. It opens its session there, and says that it is ready.
//! 2. The former node sees that, forwards new connections, and ends the old ones a few at a time.
//! 3. It says that it does not use the slot any more. The leaders remove its replicas.
//!
//! A node that leaves the cluster skips the last step, because it needs its replicas to end its sessions when it stops.
//! Otherwise every SUBACK would wait for it until its leases are over.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU32;
use std::ops::BitOr;
use std::time::Duration;

use tessera_shard::{Engine, Layout, PlacementGroup, PlacementGroups, PlacementState, Slot, Slots};
use tessera_tenancy::TenantId;

use crate::frontend::Frontend;

/// A slot has moved if others have served it for so many rounds. A lease that comes back in this time costs no connection.
const MOVED_AFTER_ROUNDS: usize = 15;
/// Connections that are ended in one round, …
const ENDED_PER_ROUND: u64 = 20;
/// … or more, so that it takes no more rounds than these: a minute.
const ENDING_ROUNDS_MAX: u64 = 300;

/// The slots that a node has served lately. It gives up the connections of all others.
#[derive(Debug)]
pub struct ServedSlots {
    engine: Engine,
    frontend: Frontend,
    /// Those of each of the last rounds.
    lately: VecDeque<PlacementGroups>,
    /// The separated tenants that this node should not have, each with the rounds since it has served them.
    unwanted: BTreeMap<TenantId, usize>,
    round: u64,
}

impl ServedSlots {
    /// Pause between two calls of [`follow`](Self::follow).
    pub const ROUND_PAUSE: Duration = Duration::from_millis(200);

    /// For a node that has just started, and may have served any slot.
    pub fn new(engine: Engine, frontend: Frontend) -> Self {
        Self {
            engine,
            frontend,
            lately: VecDeque::from([PlacementGroups::ALL; MOVED_AFTER_ROUNDS]),
            unwanted: BTreeMap::new(),
            round: 0,
        }
    }

    /// One round: ends some connections of tenants that have moved, and shares limits with the other nodes of a tenant.
    /// `is_draining`: the node leaves, and has closed its ports.
    ///
    /// Returns the groups whose replicas the node [still uses](tessera_shard::NodePlacement::in_use).
    pub fn follow(&mut self, layout: &Layout, is_draining: bool) -> PlacementGroups {
        let node = self.engine.node();
        self.note_unwanted(layout);
        self.lately.pop_front();
        self.lately
            .push_back(layout.groups_where(|group| !is_draining && layout.serves(node, group)));
        let kept = self
            .lately
            .iter()
            .copied()
            .fold(PlacementGroups::NONE, BitOr::bitor);
        self.end_moved_connections(
            layout,
            kept,
            !is_draining && layout.serves_spread_tenants(node),
        );
        self.round += 1;
        self.frontend.share_limits(servers_per_slot(layout));
        self.frontend
            .share_limits_of_spread(servers_of_spread_tenants(layout));
        let state = layout.placement(node).map(|own| own.state);
        if state == Some(PlacementState::Leaving) {
            return PlacementGroups::ALL;
        }
        let mut in_use =
            kept | self.groups_with_connections(layout) | self.groups_with_votes(layout);
        in_use.separated = in_use.separated & !self.released_slots();
        in_use
    }

    fn note_unwanted(&mut self, layout: &Layout) {
        let (node, former) = (self.engine.node(), std::mem::take(&mut self.unwanted));
        let Some(own) = layout.placement(node) else {
            return;
        };
        for tenant in layout.separated_tenants() {
            let group = PlacementGroup::Separated(tenant);
            if !layout.should_have(own, group) {
                let rounds = former.get(&tenant).filter(|_| !layout.serves(node, group));
                self.unwanted
                    .insert(tenant, rounds.map_or(0, |rounds| rounds + 1));
            }
        }
    }

    fn has_moved(&self, tenant: TenantId) -> bool {
        let rounds = self.unwanted.get(&tenant);
        rounds.is_some_and(|rounds| *rounds >= MOVED_AFTER_ROUNDS)
    }

    /// The slots whose unwanted tenants have all gone. The separated tenants of a slot share a bit, so one that stays would
    /// keep the replicas of the others here for ever.
    fn released_slots(&self) -> Slots {
        if self.unwanted.is_empty() {
            return Slots::NONE;
        }
        let (connected, voting) = (
            self.frontend.connected_tenants(),
            self.engine.voting_shards(),
        );
        let is_used = |tenant: &TenantId| {
            !self.has_moved(*tenant)
                || connected.contains(tenant)
                || voting.iter().any(|shard| shard.has(*tenant))
        };
        let unwanted = || self.unwanted.keys().copied();
        let used: Slots = unwanted().filter(is_used).map(Slot::of).collect();
        unwanted().map(Slot::of).collect::<Slots>() & !used
    }

    fn groups_with_connections(&self, layout: &Layout) -> PlacementGroups {
        let connected = self.frontend.connected_tenants().into_iter();
        // Spread tenants need only their routes, which every common node keeps.
        let connected = connected.filter(|tenant| !tenant.is_spread());
        let groups = BTreeSet::from_iter(connected.map(|tenant| layout.group_of(tenant)));
        layout.groups_where(|group| groups.contains(&group))
    }

    fn groups_with_votes(&self, layout: &Layout) -> PlacementGroups {
        let voting = self.engine.voting_shards().into_iter();
        voting
            .map(|shard| layout.groups_in(&shard))
            .fold(PlacementGroups::NONE, BitOr::bitor)
    }

    fn end_moved_connections(&self, layout: &Layout, kept: PlacementGroups, keeps_spread: bool) {
        if kept == PlacementGroups::ALL && self.unwanted.is_empty() {
            return;
        }
        let connections = self.frontend.metrics().connections.get().unsigned_abs();
        let parts = (connections / ENDED_PER_ROUND).clamp(1, ENDING_ROUNDS_MAX);
        for tenant in self.frontend.connected_tenants() {
            let is_kept = kept.contains(layout.group_of(tenant)) && !self.has_moved(tenant);
            if !(is_kept || (keeps_spread && tenant.is_spread())) {
                self.frontend
                    .end_part_of_connections(tenant, self.round % parts, parts);
            }
        }
    }
}

/// The largest number of reachable nodes that should serve one slot.
fn servers_per_slot(layout: &Layout) -> NonZeroU32 {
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
    let ephemeral = layout.placements().iter();
    let ephemeral = ephemeral.filter(|one| one.is_active_ephemeral() && one.is_reachable);
    let nodes = nodes + ephemeral.count();
    let nodes = u32::try_from(nodes).ok().and_then(NonZeroU32::new);
    nodes.unwrap_or(NonZeroU32::MIN)
}

fn servers_of_spread_tenants(layout: &Layout) -> NonZeroU32 {
    let answering = layout.placements().iter().filter(|one| one.is_reachable);
    let nodes = answering
        .filter(|one| layout.serves_spread_tenants(one.node))
        .count();
    u32::try_from(nodes)
        .ok()
        .and_then(NonZeroU32::new)
        .unwrap_or(NonZeroU32::MIN)
}
