//! How a node leaves its cluster, without a loss and without a rush of devices to the others.

use std::time::Duration;

use tessera_cluster::{MemberChange, Membership};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::info;

use super::serving::Serving;
use super::view::ClusterView;

/// How often the node looks how far it is.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Waits until an operator asks this node to leave, and until it has handed over everything. Then it can be removed.
/// Cancels `ports` on the way.
pub(super) async fn until_left(
    serving: &Serving,
    membership: &Membership,
    notice: Duration,
    ports: &CancellationToken,
) {
    let view = &serving.view;
    until_notice_is_over(view, notice).await;
    info!("this node leaves the cluster: it hands over what it has");
    ports.cancel();
    view.draining.cancel();
    while has_work(serving) {
        if !view.is_leaving() {
            info!("this node cannot stay any more: its ports are closed");
            membership.change(view.node, MemberChange::Leave);
        }
        sleep(LOOK_EVERY).await;
    }
    info!("this node has handed over everything");
}

async fn until_notice_is_over(view: &ClusterView, notice: Duration) {
    let mut leaving_for = Duration::ZERO;
    while leaving_for <= notice {
        sleep(LOOK_EVERY).await;
        // The request may be taken back.
        leaving_for = if view.is_leaving() {
            leaving_for + LOOK_EVERY
        } else {
            Duration::ZERO
        };
    }
}

pub(super) fn has_work(serving: &Serving) -> bool {
    serving.frontend.metrics().connections.get() > 0 || !serving.engine.voting_shards().is_empty()
}
