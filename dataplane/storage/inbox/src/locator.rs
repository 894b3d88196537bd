//! Decides which of a tenant's registrations a node without a replica copies.
//!
//! In most fleets, only a few backends get messages of QoS 0 or share a subscription. So the node watches just the clients
//! that its publishers need, and hears nothing of the other connections. If they need many, it copies all registrations,
//! because no publisher should wait for a query for each receiver.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use tessera_mqtt::ClientId;
use tessera_shard::Store;
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::time::sleep;

use crate::apply::Machine;
use crate::directories::{Directories, WatchedDirectory};
use crate::notice::Clients;

/// Clients of a tenant that are watched one by one, at most.
const SINGLE_CLIENTS_MAX: usize = 64;
/// A node without connections of a spread tenant still publishes its wills and events. It must not read all registrations
/// again for each of them.
const ALL_KEPT_MIN: Duration = Duration::from_mins(1);

/// Finds the nodes to which the clients of one tenant are connected. See [`Inbox::locator`](crate::Inbox::locator).
pub struct ClientLocator {
    tenant: TenantId,
    store: Store<Machine>,
    directories: Arc<Directories>,
    watched: RwLock<Watched>,
}

/// Only grows, so a client that is known stays known.
#[derive(Default)]
struct Watched {
    by_client: BTreeMap<Box<[u8]>, Arc<WatchedDirectory>>,
    /// Empty while few clients are needed. A tenant that is not spread is its only partition.
    by_partition: BTreeMap<TenantId, Arc<WatchedDirectory>>,
}

impl ClientLocator {
    pub(crate) fn new(
        tenant: TenantId,
        store: Store<Machine>,
        directories: Arc<Directories>,
    ) -> Self {
        Self {
            tenant,
            store,
            directories,
            watched: RwLock::default(),
        }
    }

    /// Whether [`node_of`](Self::node_of) knows all these clients. If not, this begins to load them. It looks at a bounded
    /// number of them.
    pub fn prepare<'a>(&self, clients: impl Iterator<Item = &'a ClientId> + Clone) -> bool {
        if clients.clone().nth(SINGLE_CLIENTS_MAX).is_some() {
            return self.watch_all();
        }
        let mut are_known = true;
        for client in clients.map(ClientId::as_bytes) {
            let is_known = self.watched.read().find(self.tenant, client).is_some();
            are_known &= is_known || self.watch(client);
        }
        are_known
    }

    /// Returns when all clients are known that were [prepared](Self::prepare) before the call. It has no time limit.
    pub async fn until_prepared(&self) {
        let all = {
            let watched = self.watched.read();
            let all = watched
                .by_client
                .values()
                .chain(watched.by_partition.values());
            Vec::from_iter(all.cloned())
        };
        for directory in all {
            directory.until_loaded().await;
        }
    }

    /// The node that has the connection of a client, as far as this node knows. `None`: the client is not connected, or was
    /// not [prepared](Self::prepare).
    pub fn node_of(&self, client: &ClientId) -> Option<NodeSession> {
        let client = client.as_bytes();
        self.watched.read().find(self.tenant, client)?.get(client)
    }

    /// Returns whether the client is known.
    fn watch(&self, client: &[u8]) -> bool {
        let mut watched = self.watched.write();
        if let Some(directory) = watched.by_client.get(client) {
            return directory.is_loaded();
        }
        if watched.by_client.len() == SINGLE_CLIENTS_MAX {
            drop(watched);
            return self.watch_all();
        }
        let key = (
            self.tenant.partition_of(client),
            Clients::One(client.into()),
        );
        let directory = self.directories.ensure(key, &self.store);
        let is_known = directory.is_loaded();
        watched.by_client.insert(client.into(), directory);
        is_known
    }

    /// Returns whether all clients are known.
    fn watch_all(&self) -> bool {
        let all = &mut self.watched.write().by_partition;
        if all.is_empty() {
            let ensure = |id| (id, self.directories.ensure((id, Clients::All), &self.store));
            all.extend(self.tenant.partitions().map(ensure));
            if self.tenant.is_spread() && !all.values().all(|one| one.is_loaded()) {
                tokio::spawn(keep_for_a_while(all.values().cloned().collect()));
            }
        }
        all.values().all(|directory| directory.is_loaded())
    }
}

impl Watched {
    /// A directory that is loaded, and would have the client.
    fn find(&self, tenant: TenantId, client: &[u8]) -> Option<&Arc<WatchedDirectory>> {
        let is_loaded = |directory: &&Arc<WatchedDirectory>| directory.is_loaded();
        let of_all = self.by_partition.get(&tenant.partition_of(client));
        let of_client = || self.by_client.get(client).filter(is_loaded);
        of_all.filter(is_loaded).or_else(of_client)
    }
}

impl fmt::Debug for ClientLocator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the locator of the clients of {}", self.tenant)
    }
}

async fn keep_for_a_while(_directories: Vec<Arc<WatchedDirectory>>) {
    sleep(ALL_KEPT_MIN).await;
}
