//! Moves connections from an overloaded ephemeral node to one that has room.
//!
//! A load balancer gives a new node only new connections, and devices may stay connected for months. So an autoscaler alone would
//! lower the average load, and leave the full nodes as full as they are.

use std::sync::Arc;

use futures_util::future::join_all;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use super::requests::OperatorRequests;
use crate::load::MEASURED_OVER;

/// Above this [load](crate::load::DevicesLoad), a node is overloaded.
const OVERLOADED_ABOVE: f64 = 0.9;
/// Below this one, a node has room. The gap keeps two nodes from sending connections back and forth.
const HAS_ROOM_BELOW: f64 = 0.5;
/// A round ends one of so many parts of the connections. The parts take turns.
const PARTS: u64 = 100;

/// Runs until it is dropped. A permanent node never sheds connections, because no load balancer need be in front of it.
pub(super) async fn shed_connections(requests: Arc<OperatorRequests>) {
    let serving = &requests.serving;
    let mut part = 0;
    loop {
        sleep(MEASURED_OVER).await;
        let load = serving.load.get();
        if should_shed(load, loads_of_others(&requests)).await {
            tracing::info!(
                load,
                "this node is overloaded, and ends 1 % of its connections"
            );
            let frontend = serving.frontend.clone();
            // The panic hook logs an error, and the next round goes on.
            drop(spawn_blocking(move || frontend.shed_connections(part, PARTS)).await);
            part = (part + 1) % PARTS;
        }
    }
}

/// Only an overloaded node asks the others.
async fn should_shed(own: f64, others: impl Future<Output = Vec<f64>>) -> bool {
    own > OVERLOADED_ABOVE && others.await.iter().any(|load| *load < HAS_ROOM_BELOW)
}

/// The loads of the other ephemeral nodes that take devices. There are none if this node is not one of them.
async fn loads_of_others(requests: &Arc<OperatorRequests>) -> Vec<f64> {
    let (layout, own) = (requests.serving.view.layout(), requests.serving.view.node);
    let ephemeral = layout.placements().iter();
    let ephemeral = ephemeral.filter(|one| one.is_active_ephemeral() && one.is_reachable);
    let mut nodes = Vec::from_iter(ephemeral.map(|one| one.node));
    let is_ephemeral = nodes.contains(&own);
    nodes.retain(|node| is_ephemeral && *node != own);
    let asking = Vec::from_iter(nodes.into_iter().map(|node| requests.report_of(node)));
    let reports = join_all(asking).await.into_iter().flatten();
    reports.filter_map(|report| report.devices_load).collect()
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_node_sheds_connections_only_while_it_is_overloaded_and_another_has_room() {
        for (own, others, sheds) in [
            (0.91, vec![0.95, 0.49], true),
            (0.91, vec![0.95, 0.5], false),
            (1.0, vec![], false),
        ] {
            assert_eq!(should_shed(own, ready(others)).now_or_never(), Some(sheds));
        }
        assert_eq!(should_shed(0.9, pending()).now_or_never(), Some(false));
    }
}
