//! How nodes hear of each other's runs. It stands in for the links and the membership of the crate `cluster`, which need real
//! sockets, and has their intervals.

use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, join};
use tessera_shard::{Engine, WeakEngine};
use tessera_tenancy::NodeId;
use tokio::time::sleep;

use super::{Node, World};
use crate::net::RequestHandler;

const LOOK_EVERY: Duration = Duration::from_millis(250);
const PAUSE_PER_MEMBER: Duration = Duration::from_millis(500);
const COMPARE_EVERY: Duration = Duration::from_secs(1);

/// Passes requests to an engine, unless the run at either end is outdated.
pub(super) struct Guarded {
    pub(super) world: Weak<World>,
    pub(super) node: NodeId,
    pub(super) engine: WeakEngine,
}

impl RequestHandler for Guarded {
    fn answer(&self, from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>> {
        let world = self.world.upgrade()?;
        if !greet(world.node(from)?, world.node(self.node)?) {
            return None;
        }
        self.engine.answer(from, request)
    }
}

fn greet(one: &Node, other: &Node) -> bool {
    one.lives.show(one.id(), &other.lives) && other.lives.show(other.id(), &one.lives)
}

/// The other members that run, and are not cut off from this one.
pub(super) fn neighbours<'w>(world: &'w World, node: &Node) -> Vec<&'w Arc<Node>> {
    let answers = |other: &&Arc<Node>| {
        other.id() != node.id()
            && other.process().is_some()
            && world.net.is_linked(node.id(), other.id())
    };
    world.members().filter(answers).collect()
}

/// A new member gets the list of the others.
pub(super) fn admit(world: &World, node: &Node) {
    for other in world.members() {
        node.lives
            .learn(&other.lives, world.members().map(|one| one.id()));
    }
}

/// Runs beside a process.
pub(super) async fn run(world: &World, node: &Node, engine: &Engine) -> Infallible {
    join(
        announce_writes(world, node, engine),
        compare_lists(world, node),
    )
    .await
    .0
}

async fn announce_writes(world: &World, node: &Node, engine: &Engine) -> Infallible {
    let mut announced = 0;
    loop {
        if engine.appends() == announced {
            sleep(LOOK_EVERY).await;
            continue;
        }
        announced = engine.appends();
        node.lives.advance(Duration::from_millis(super::date_ms(
            &world.journal,
            node.skew_ms,
        )));
        for other in neighbours(world, node) {
            greet(node, other);
        }
        let members = u32::try_from(world.members().count()).unwrap_or(1);
        sleep(PAUSE_PER_MEMBER * members).await;
    }
}

async fn compare_lists(world: &World, node: &Node) {
    for round in 0..usize::MAX {
        let others = neighbours(world, node);
        if let Some(other) = others.get(round % others.len().max(1))
            && greet(node, other)
        {
            node.lives
                .learn(&other.lives, world.members().map(|one| one.id()));
        }
        sleep(COMPARE_EVERY).await;
    }
}
