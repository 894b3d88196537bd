//! Decides which of a tenant's registrations a node without a replica copies.
//!
//! In most fleets, only a few backends get messages of QoS 0 or share a subscription. So the node watches just the clients
//! that its publishers need, and hears nothing of the other connections. If they need many, it copies all registrations,
//! because no publisher should wait for a query for each receiver. That can take seconds, so it goes on watching single
//! clients meanwhile.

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

/// If more clients of a tenant are needed, the node begins to copy all registrations.
const FEW_CLIENTS_MAX: usize = 64;
/// Clients that are watched one by one until it has them, at most.
const SINGLE_CLIENTS_MAX: usize = 1_024;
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

/// A client that is known stays known.
#[derive(Default)]
struct Watched {
    full_copy: FullCopy,
    /// Empty when the full copy is loaded.
    by_client: BTreeMap<Box<[u8]>, Arc<WatchedDirectory>>,
    /// The full copy. A tenant that is not spread is its only partition.
    by_partition: BTreeMap<TenantId, Arc<WatchedDirectory>>,
}

/// How far the copy of all registrations is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum FullCopy {
    #[default]
    NotNeeded,
    Loading,
    /// It is loading, and some clients that are needed are not watched one by one.
    Awaited,
    Loaded,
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
    pub fn prepare<'a>(&self, clients: impl Iterator<Item = &'a ClientId>) -> bool {
        let mut clients = clients.map(ClientId::as_bytes).peekable();
        if clients.peek().is_none() || self.has_full_copy() {
            return true;
        }
        let mut are_known = true;
        for client in clients.by_ref().take(SINGLE_CLIENTS_MAX) {
            let is_loaded = self
                .watched
                .read()
                .by_client
                .get(client)
                .map(|one| one.is_loaded());
            if is_loaded.is_none() {
                self.watch(client);
            }
            are_known &= is_loaded == Some(true);
        }
        if clients.next().is_some() {
            self.advance(&mut self.watched.write(), FullCopy::Awaited);
            are_known = false;
        }
        are_known || self.has_full_copy()
    }

    /// Returns when all clients are known that were [prepared](Self::prepare) before the call. It has no time limit.
    pub async fn until_prepared(&self) {
        let awaited = self.watched.read().awaited();
        for directory in awaited {
            directory.until_loaded().await;
        }
    }

    /// The node that has the connection of a client, as far as this node knows. `None`: the client is not connected, or was
    /// not [prepared](Self::prepare).
    pub fn node_of(&self, client: &ClientId) -> Option<NodeSession> {
        let (watched, client) = (self.watched.read(), client.as_bytes());
        let single = watched.by_client.get(client).filter(|one| one.is_loaded());
        let of_partition = || watched.by_partition.get(&self.tenant.partition_of(client));
        single.or_else(of_partition)?.get(client)
    }

    /// Whether all clients are known. When that becomes so, none is watched by itself any more.
    fn has_full_copy(&self) -> bool {
        let watched = self.watched.read();
        if matches!(watched.full_copy, FullCopy::NotNeeded | FullCopy::Loaded) {
            return watched.full_copy == FullCopy::Loaded;
        }
        let is_loaded = watched.are_partitions_loaded();
        drop(watched);
        if is_loaded {
            self.watched.write().use_full_copy();
        }
        is_loaded
    }

    fn watch(&self, client: &[u8]) {
        let watched = &mut *self.watched.write();
        match watched.by_client.len() {
            ..FEW_CLIENTS_MAX => {}
            FEW_CLIENTS_MAX..SINGLE_CLIENTS_MAX => self.advance(watched, FullCopy::Loading),
            _ => self.advance(watched, FullCopy::Awaited),
        }
        if watched.full_copy < FullCopy::Awaited {
            let key = (
                self.tenant.partition_of(client),
                Clients::One(client.into()),
            );
            let directory = self.directories.ensure(key, &self.store);
            watched.by_client.insert(client.into(), directory);
        }
    }

    /// Takes the full copy to this state, unless it is further.
    fn advance(&self, watched: &mut Watched, to: FullCopy) {
        if watched.full_copy == FullCopy::NotNeeded {
            let ensure = |id| (id, self.directories.ensure((id, Clients::All), &self.store));
            watched.by_partition = self.tenant.partitions().map(ensure).collect();
            if watched.are_partitions_loaded() {
                // This node still has it, so further single clients would only cost queries.
                watched.use_full_copy();
            } else if self.tenant.is_spread() {
                tokio::spawn(keep_for_a_while(
                    watched.by_partition.values().cloned().collect(),
                ));
            }
        }
        watched.full_copy = watched.full_copy.max(to);
    }
}

impl Watched {
    fn are_partitions_loaded(&self) -> bool {
        self.by_partition.values().all(|one| one.is_loaded())
    }

    /// Stops watching single clients, because the full copy is loaded.
    fn use_full_copy(&mut self) {
        self.full_copy = FullCopy::Loaded;
        self.by_client.clear();
    }

    /// The directories that have all clients that are needed.
    fn awaited(&self) -> Vec<Arc<WatchedDirectory>> {
        match self.full_copy {
            FullCopy::NotNeeded | FullCopy::Loading => self.by_client.values().cloned().collect(),
            FullCopy::Awaited | FullCopy::Loaded => self.by_partition.values().cloned().collect(),
        }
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
