//! Makes a process catch up with the configurations of its peers, as the crate `node` does with the same parts.

use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join_all};
use tessera_cluster::{Relay, Service};
use tessera_config::{
    Admission, Comparison, Config, ConfigVersion, Peer, PeerSnapshot, PeerStatus,
};
use tessera_shard::Lane;
use tessera_tenancy::NodeId;
use tokio::time::sleep;

use crate::net::RequestHandler;
use crate::service::environment::Environment;
use crate::service::tenants::Refused;

/// Pause before the peers are asked again.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Answers an empty request with the status, and any other with a page.
pub(crate) struct ConfigHandler(pub(crate) Config);

impl RequestHandler for ConfigHandler {
    fn answer(&self, _from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>> {
        let response = if request.is_empty() {
            serde_json::to_vec(&PeerStatus {
                version: self.0.version(),
                is_control_plane_down: true,
            })
        } else {
            let request = serde_json::from_slice(&request).ok()?;
            serde_json::to_vec(&self.0.read_snapshot_page(request).ok()?)
        };
        Some(std::future::ready(Bytes::from(response.ok()?)).boxed())
    }
}

/// Returns when no peer has a newer configuration.
pub(crate) async fn with_peers(
    env: &Environment,
    own: NodeId,
    relay: &Relay,
    config: &Config,
) -> Result<(), Refused> {
    loop {
        let others = env.members.present(own).into_iter();
        let asking = others.filter(|node| *node != own).map(|node| async move {
            let answer = relay.call(node, Lane::Messages, Service::Config, Bytes::new());
            let answer = answer.await.ok();
            Peer {
                node,
                // A node without peers has no ranges, and the product does not compare until it has.
                is_reachable: true,
                status: answer.and_then(|answer| serde_json::from_slice(&answer).ok()),
            }
        });
        let peers = join_all(Vec::from_iter(asking)).await;
        match config.compare(&peers, Admission::Closed)? {
            Comparison::Current => return Ok(()),
            Comparison::Behind(node, version) => drop(copy(relay, node, config, version).await),
            Comparison::Undecided => {}
        }
        sleep(RETRY_PAUSE).await;
    }
}

async fn copy(
    relay: &Relay,
    node: NodeId,
    config: &Config,
    version: ConfigVersion,
) -> Result<(), Refused> {
    let mut next = Some(PeerSnapshot::begin(config, version)?);
    while let Some(snapshot) = next {
        let request = serde_json::to_vec(&snapshot.request())?;
        let page = relay.call(node, Lane::Bulk, Service::Config, request.into());
        next = snapshot.store(serde_json::from_slice(&page.await?)?)?;
    }
    Ok(())
}
