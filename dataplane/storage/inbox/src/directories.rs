//! Loads [directories](crate::directory), and keeps them current for as long as they are used.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use tessera_shard::{Freshness, Interest, Query, ReadError, Rows, Store};
use tessera_store_base::NodeSession;
use tessera_tenancy::TenantId;
use tokio::sync::SetOnce;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::apply::Machine;
use crate::directory::{Directory, Scan};
use crate::keys::Row;
use crate::lookup::{Lookup, registrations};
use crate::notice::{Clients, registration_subject};
use crate::query;

/// Pause before registrations are read again after an error.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A tenant or a partition, and those of its clients that a directory has.
type Key = (TenantId, Clients);

/// All directories of this node.
#[derive(Default)]
pub(crate) struct Directories(RwLock<BTreeMap<Key, Weak<WatchedDirectory>>>);

/// A directory that notices keep current.
pub(crate) struct WatchedDirectory {
    content: Arc<Content>,
    /// Has the task that reads rows, which ends when this is dropped.
    loading: Mutex<JoinSet<()>>,
    all: Arc<Directories>,
}

/// What a directory shares with that task.
struct Content {
    key: Key,
    store: Store<Machine>,
    interest: Interest,
    directory: Mutex<Directory>,
    loaded: SetOnce<()>,
}

impl Directories {
    /// Begins to load the directory, unless this node has it.
    pub(crate) fn ensure(
        self: &Arc<Self>,
        key: Key,
        store: &Store<Machine>,
    ) -> Arc<WatchedDirectory> {
        let mut all = self.0.write();
        all.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let content = Content {
                interest: store.declare_interest(registration_subject(key.0, &key.1)),
                key: key.clone(),
                store: store.clone(),
                directory: Mutex::default(),
                loaded: SetOnce::new(),
            };
            let new = Arc::new(WatchedDirectory {
                content: Arc::new(content),
                loading: Mutex::default(),
                all: Arc::clone(self),
            });
            new.load();
            all.insert(key, Arc::downgrade(&new));
            new
        })
    }

    /// A notice says where a client is.
    pub(crate) fn set(&self, tenant: TenantId, client: &[u8], session: Option<NodeSession>) {
        for clients in [Clients::All, Clients::One(client.into())] {
            let watched = self
                .0
                .read()
                .get(&(tenant, clients))
                .and_then(Weak::upgrade);
            if let Some(watched) = watched {
                watched.content.directory.lock().set(client, session);
            }
        }
    }

    /// Loads the directories of these tenants and partitions again, because notices are lost.
    pub(crate) fn reload(&self, is_meant: impl Fn(TenantId) -> bool) {
        let all = self.0.read();
        let meant = all.iter().filter(|((tenant, _), _)| is_meant(*tenant));
        let meant = Vec::from_iter(meant.filter_map(|(_, watched)| watched.upgrade()));
        // Dropping the last reference to a directory needs the lock.
        drop(all);
        meant.iter().for_each(|watched| watched.load());
    }
}

impl WatchedDirectory {
    pub(crate) fn get(&self, client: &[u8]) -> Option<NodeSession> {
        self.content.directory.lock().get(client)
    }

    pub(crate) fn is_loaded(&self) -> bool {
        self.content.loaded.initialized()
    }

    pub(crate) async fn until_loaded(&self) {
        self.content.loaded.wait().await;
    }

    /// An earlier scan goes on, so that frequent losses of notices cannot keep the first one from ending.
    fn load(&self) {
        let scan = self.content.directory.lock().begin_scan();
        let mut loading = self.loading.lock();
        while loading.try_join_next().is_some() {}
        loading.spawn(Arc::clone(&self.content).load(scan));
    }
}

impl Drop for WatchedDirectory {
    fn drop(&mut self) {
        let (mut all, key) = (self.all.0.write(), &self.content.key);
        if all.get(key).is_some_and(|one| one.strong_count() == 0) {
            all.remove(key);
        }
    }
}

impl Content {
    /// Reads the registrations until that succeeds, or a later scan has begun.
    async fn load(self: Arc<Self>, scan: Scan) {
        while self.directory.lock().is_latest(scan) {
            match self.read(scan).await {
                Ok(()) => return self.loaded.set(()).unwrap_or_default(),
                Err(ReadError::Closed) => return,
                Err(_) => sleep(RETRY_PAUSE).await,
            }
        }
    }

    async fn read(&self, scan: Scan) -> Result<(), ReadError> {
        let (tenant, clients) = &self.key;
        self.store.until_in_force(*tenant, &self.interest).await;
        match clients {
            Clients::All => self.read_all(*tenant, scan).await?,
            Clients::One(client) => self.read_one(*tenant, client, scan).await?,
        }
        while self.directory.lock().end_scan(scan) {
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    async fn read_one(&self, tenant: TenantId, client: &[u8], scan: Scan) -> Result<(), ReadError> {
        let query = || Query::key(Row::Registration { client }.key(tenant));
        let read = |rows: &dyn Rows| query::registration(rows, tenant, client);
        let row = self
            .store
            .query(tenant, Freshness::Seen, query, read)
            .await?;
        let page = Vec::from_iter(row.map(|row| (client.into(), row.owner)));
        self.directory.lock().add_page(scan, page);
        Ok(())
    }

    async fn read_all(&self, tenant: TenantId, scan: Scan) -> Result<(), ReadError> {
        let mut last: Option<Box<[u8]>> = None;
        loop {
            let after = last.as_deref();
            let query = Lookup::Registrations { after }.encode();
            let rows = self.store.extract(tenant, Freshness::Seen, query).await?;
            let page = registrations(&rows, tenant, after)?;
            last = page.clients.last().map(|(client, _)| client.clone());
            self.directory.lock().add_page(scan, page.clients);
            if !page.has_more {
                return Ok(());
            }
        }
    }
}
