//! Reaches a member whose name still leads to its former IP address, as after the restart of a pod while DNS is cached.
//!
//! Such a member calls from its new IP address, so that is tried too. The handshake proves who answers there.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select_ok};
use parking_lot::Mutex;
use tessera_shard::Lane;
use tessera_tenancy::NodeId;
use tokio::time::timeout;

use super::Shared;

/// How long only the name is tried.
const NAME_ALONE_FOR: Duration = Duration::from_millis(200);

/// From where each member has called last.
#[derive(Debug, Default)]
pub(super) struct Callers(Mutex<HashMap<NodeId, IpAddr>>);

impl Callers {
    /// The caller has proved that it is this node.
    pub(super) fn note(&self, node: NodeId, source: IpAddr) {
        self.0.lock().insert(node, source.to_canonical());
    }

    /// The node is no member any more.
    pub(super) fn forget(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }

    /// `None` if the advertised address has no name that could be out of date.
    fn in_place_of(&self, node: NodeId, advertised: &str) -> Option<SocketAddr> {
        if advertised.parse::<SocketAddr>().is_ok() {
            return None;
        }
        let port = advertised.rsplit_once(':')?.1.parse().ok()?;
        Some(SocketAddr::new(*self.0.lock().get(&node)?, port))
    }
}

impl Shared {
    /// Calls `open` with the advertised address. If that fails or takes long, also with the one from which the node calls.
    pub(super) async fn reach<T, E, F: Future<Output = Result<T, E>>>(
        &self,
        to: NodeId,
        advertised: &str,
        open: impl Fn(String) -> F,
    ) -> Result<T, E> {
        let mut by_name = pin!(open(advertised.to_owned()));
        let is_calling = self.incoming.lock().contains_key(&(to, Lane::Urgent));
        let source = self.callers.in_place_of(to, advertised);
        let Some(source) = source.filter(|_| is_calling) else {
            return by_name.await;
        };
        let by_source = open(source.to_string());
        match timeout(NAME_ALONE_FOR, &mut by_name).await {
            Ok(Ok(opened)) => Ok(opened),
            Ok(Err(error)) => by_source.await.or(Err(error)),
            Err(_elapsed) => {
                let both = [Either::Left(by_name), Either::Right(Box::pin(by_source))];
                select_ok(both).await.map(|(opened, _other)| opened)
            }
        }
    }
}
