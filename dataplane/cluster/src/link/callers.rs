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
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::Shared;

/// How long only the name is tried.
const NAME_ALONE_FOR: Duration = Duration::from_millis(200);

/// From where each member has called last.
#[derive(Debug, Default)]
pub(super) struct Callers(Mutex<HashMap<NodeId, watch::Sender<Option<IpAddr>>>>);

impl Callers {
    /// The caller has proved that it is this node.
    pub(super) fn note(&self, node: NodeId, source: IpAddr) {
        let mut sources = self.0.lock();
        let latest = sources.entry(node).or_default();
        latest.send_replace(Some(source.to_canonical()));
    }

    /// Changes whenever the node opens a connection.
    fn watch(&self, node: NodeId) -> watch::Receiver<Option<IpAddr>> {
        self.0.lock().entry(node).or_default().subscribe()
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
        let source = (*self.0.lock().get(&node)?.borrow())?;
        Some(SocketAddr::new(source, port))
    }
}

impl Shared {
    /// Calls `open` with the addresses of a node, and once more if the node connects while that takes long.
    ///
    /// An attempt that began before the node came back would hang until its timeout. By then the node would be refused as
    /// one that calls but cannot be called.
    pub(super) async fn reach<T, E, F: Future<Output = Result<T, E>>>(
        &self,
        to: NodeId,
        advertised: &str,
        open: impl Fn(String) -> F,
    ) -> Result<T, E> {
        let mut connections = self.callers.watch(to);
        let after_return = async {
            sleep(NAME_ALONE_FOR).await;
            connections.changed().await.ok()?;
            let source = self.callers.in_place_of(to, advertised);
            let address = source.map_or_else(|| advertised.to_owned(), |at| at.to_string());
            open(address).await.ok()
        };
        tokio::select! {
            biased;
            outcome = self.open_by_name_or_source(to, advertised, &open) => outcome,
            Some(opened) = after_return => Ok(opened),
        }
    }

    /// Calls `open` with the advertised address. If that fails or takes long, also with the one from which the node calls.
    async fn open_by_name_or_source<T, E, F: Future<Output = Result<T, E>>>(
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tessera_tenancy::ClusterId;
    use tokio::time::Instant;

    use super::*;
    use crate::limits::CONNECT_MAX;
    use crate::{ClusterKey, Life, Link, LinkOptions};

    #[tokio::test(start_paused = true)]
    async fn a_member_that_returns_during_an_attempt_is_reached_by_that_attempt() {
        let (member, away) = (NodeId(2), CONNECT_MAX / 2);
        for advertised in ["node-2:7882", "10.0.0.6:7882"] {
            let link = Link::start(LinkOptions {
                node: NodeId(1),
                cluster: ClusterId::from_bytes([9; 16]),
                life: Life::default(),
                keys: Arc::new(ClusterKey::generate().unwrap()).into(),
            })
            .unwrap();
            let back_at = Instant::now() + away;
            // Nothing answers at the former address, or before the member is back.
            let open = |address: String| async move {
                if address != "10.0.0.6:7882" || Instant::now() < back_at {
                    std::future::pending::<()>().await;
                }
                Ok::<_, ()>(Instant::now())
            };
            let attempt = timeout(CONNECT_MAX, link.0.reach(member, advertised, open));
            let (reached, ()) = tokio::join!(attempt, async {
                sleep(away).await;
                link.0.callers.note(member, [10, 0, 0, 6].into());
            });
            assert_eq!(reached, Ok(Ok(back_at)), "{advertised}");
        }
    }
}
