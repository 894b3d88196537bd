//! The owners of sessions that are connected to this process. Transient sessions exist only here.
//! Persistent sessions also have their owner's epoch in the shard.

use std::collections::hash_map::RandomState;
use std::fmt;
use std::hash::{BuildHasher as _, Hasher as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use hashbrown::HashTable;
use parking_lot::RwLock;
use tessera_mqtt::ClientId;
use tessera_tenancy::{PrincipalId, TenantId};

use crate::handoff::Appended;
use crate::progress::OwnerProgress;
use crate::registration::Registration;
use crate::session::{Owner, Ownership};

/// [`Owners`] is divided into this many parts, each with its own lock. A power of two.
const PARTS: usize = 64;

/// A client of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct SessionKey {
    tenant: TenantId,
    client: Arc<[u8]>,
}

impl SessionKey {
    pub(crate) fn new(tenant: TenantId, client: &ClientId) -> Self {
        Self::of_bytes(tenant, client.as_bytes())
    }

    /// `tenant` may be one of its partitions.
    pub(crate) fn of_bytes(tenant: TenantId, client: &[u8]) -> Self {
        Self {
            tenant: tenant.whole(),
            client: client.into(),
        }
    }

    /// The id under which the client's rows are stored.
    pub(crate) fn partition(&self) -> TenantId {
        self.tenant.partition_of(&self.client)
    }

    pub(crate) fn tenant(&self) -> TenantId {
        self.tenant
    }

    pub(crate) fn client(&self) -> &[u8] {
        &self.client
    }
}

/// The id has a fixed length, so the lengths that `Hash` would add are not needed. They would take a third of the time.
pub(crate) fn hash_of_client(keys: &RandomState, tenant: TenantId, client: &[u8]) -> u64 {
    let mut hasher = keys.build_hasher();
    hasher.write(tenant.as_bytes());
    hasher.write(client);
    hasher.finish()
}

/// The owner of a session.
#[derive(Clone)]
pub(crate) struct Registered {
    pub(crate) owner: Arc<dyn Owner>,
    pub(crate) principal: PrincipalId,
    pub(crate) ownership: Ownership,
    /// `None` for a transient session.
    pub(crate) progress: Option<Arc<OwnerProgress>>,
    /// `None` if this node has no other nodes beside it.
    pub(crate) registration: Option<Registration>,
}

impl Registered {
    /// Notes that a commit has changed the session's queue. Returns the owner, unless the same commit has returned it before.
    pub(crate) fn note_change(
        &self,
        commit: u64,
        appended: Option<Appended>,
    ) -> Option<Arc<dyn Owner>> {
        let appended = appended.filter(|message| message.ownership == self.ownership);
        let progress = self.progress.as_ref();
        let is_first = progress.is_none_or(|progress| progress.note_change(commit, appended));
        is_first.then(|| Arc::clone(&self.owner))
    }
}

impl fmt::Debug for Registered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Registered")
            .field("ownership", &self.ownership)
            .finish_non_exhaustive()
    }
}

/// Boxed, because a table has room for up to twice as many entries as it holds.
type Part = RwLock<HashTable<Box<Entry>>>;

#[derive(Debug)]
struct Entry {
    tenant: TenantId,
    /// Shared with the connection.
    client: Arc<ClientId>,
    registered: Registered,
}

impl Entry {
    fn is_of(&self, tenant: TenantId, client: &[u8]) -> bool {
        self.tenant == tenant && self.client.as_bytes() == client
    }

    /// The owner has its progress without a lookup, so it has to be told when it loses its entry.
    fn end_progress(&self) {
        if let Some(progress) = &self.registered.progress {
            progress.end();
        }
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.end_progress();
    }
}

/// All owners that are connected to this process.
#[derive(Debug)]
pub(crate) struct Owners {
    hasher: RandomState,
    parts: Box<[Part]>,
    len: AtomicUsize,
    commits: AtomicU64,
}

impl Default for Owners {
    fn default() -> Self {
        Self::new()
    }
}

impl Owners {
    pub(crate) fn new() -> Self {
        Self {
            hasher: RandomState::new(),
            parts: std::iter::repeat_with(Part::default).take(PARTS).collect(),
            len: AtomicUsize::new(0),
            commits: AtomicU64::new(1),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len.load(Ordering::Relaxed) == 0
    }

    /// A number for a commit of any shard that no other commit has. It is never 0.
    pub(crate) fn next_commit(&self) -> u64 {
        self.commits.fetch_add(1, Ordering::Relaxed)
    }

    /// Sets the owner. Returns the former one.
    pub(crate) fn insert(
        &self,
        tenant: TenantId,
        client: Arc<ClientId>,
        registered: Registered,
    ) -> Option<Registered> {
        let hash = self.hash(tenant, client.as_bytes());
        let mut part = self.part(hash).write();
        let known = part.find_mut(hash, |entry| entry.is_of(tenant, client.as_bytes()));
        if let Some(entry) = known {
            entry.end_progress();
            return Some(std::mem::replace(&mut entry.registered, registered));
        }
        let entry = Box::new(Entry {
            tenant,
            client,
            registered,
        });
        part.insert_unique(hash, entry, |entry| {
            self.hash(entry.tenant, entry.client.as_bytes())
        });
        self.len.fetch_add(1, Ordering::Relaxed);
        None
    }

    /// Notes that the owner has a stored session from now on. `false`: it is not the owner any
    /// more.
    pub(crate) fn set_stored(
        &self,
        key: &SessionKey,
        before: Ownership,
        ownership: Ownership,
        progress: Arc<OwnerProgress>,
    ) -> bool {
        let hash = self.hash(key.tenant, &key.client);
        let mut part = self.part(hash).write();
        let found = part.find_mut(hash, |entry| entry.is_of(key.tenant, &key.client));
        let Some(entry) = found.filter(|entry| entry.registered.ownership == before) else {
            return false;
        };
        entry.registered.ownership = ownership;
        entry.registered.progress = Some(progress);
        true
    }

    /// Removes the owner, if it is still this one.
    pub(crate) fn remove(&self, key: &SessionKey, ownership: Ownership) -> bool {
        let hash = self.hash(key.tenant, &key.client);
        let mut part = self.part(hash).write();
        let ours = part.find_entry(hash, |entry| {
            entry.is_of(key.tenant, &key.client) && entry.registered.ownership == ownership
        });
        let Ok(ours) = ours else { return false };
        ours.remove();
        self.len.fetch_sub(1, Ordering::Relaxed);
        true
    }

    /// Calls `read` with the owner's entry. `None`: there is no owner.
    pub(crate) fn with<R>(
        &self,
        tenant: TenantId,
        client: &[u8],
        read: impl FnOnce(&Registered) -> R,
    ) -> Option<R> {
        let hash = self.hash(tenant, client);
        let part = self.part(hash).read();
        let found = part.find(hash, |entry| entry.is_of(tenant, client))?;
        Some(read(&found.registered))
    }

    /// All owners of some tenants, in the order of their clients.
    pub(crate) fn all_of(&self, is_meant: impl Fn(TenantId) -> bool) -> Vec<Registered> {
        let mut all = Vec::new();
        for part in &self.parts {
            let part = part.read();
            let meant = part.iter().filter(|entry| is_meant(entry.tenant));
            all.extend(meant.map(|entry| {
                let client = (entry.tenant, Arc::clone(&entry.client));
                (client, entry.registered.clone())
            }));
        }
        all.sort_by(|(a, _), (b, _)| a.cmp(b));
        all.into_iter().map(|(_, registered)| registered).collect()
    }

    /// The owner, if it has this registration or an earlier one.
    pub(crate) fn owner_up_to(
        &self,
        key: &SessionKey,
        registration: Registration,
    ) -> Option<Arc<dyn Owner>> {
        let found = self.with(key.tenant, &key.client, |found| {
            let is_older = found.registration.is_none_or(|own| own <= registration);
            is_older.then(|| Arc::clone(&found.owner))
        });
        found.flatten()
    }

    fn hash(&self, tenant: TenantId, client: &[u8]) -> u64 {
        hash_of_client(&self.hasher, tenant, client)
    }

    fn part(&self, hash: u64) -> &Part {
        // The table inside uses the lowest and the highest bits of the hash.
        let at = usize::try_from((hash >> 40) % 64).unwrap_or_default();
        &self.parts[at % self.parts.len()]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::LiveGrant;
    use tessera_mqtt::Message;
    use tessera_store_base::{OwnerEpoch, SessionIncarnation};

    struct Nobody;

    impl Owner for Nobody {
        fn taken_over(&self) {}
        fn available(&self) {}
        fn room(&self) -> usize {
            1
        }
        fn notify_shared(&self) -> bool {
            true
        }
        fn deliver_live(&self, _: &Message, _: &LiveGrant<'_>) -> bool {
            false
        }
    }

    fn registered(epoch: u64) -> Registered {
        Registered {
            owner: Arc::new(Nobody),
            principal: PrincipalId::from_bytes([1; 16]),
            ownership: ownership(epoch),
            progress: None,
            registration: None,
        }
    }

    fn ownership(epoch: u64) -> Ownership {
        Ownership {
            incarnation: SessionIncarnation(1),
            epoch: OwnerEpoch(epoch),
        }
    }

    #[test]
    fn the_same_client_of_two_tenants_has_two_owners() {
        let owners = Owners::new();
        let client = ClientId::try_from("c").unwrap();
        let [a, b] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        for (tenant, epoch) in [(a, 1), (b, 2)] {
            let former = owners.insert(tenant, client.clone().into(), registered(epoch));
            assert!(former.is_none());
        }
        let owner = |tenant| owners.with(tenant, b"c", |found| found.ownership);
        assert_eq!(
            (owner(a), owner(b)),
            (Some(ownership(1)), Some(ownership(2)))
        );
    }

    #[test]
    fn a_former_owner_does_not_remove_the_new_one() {
        let owners = Owners::new();
        let tenant = TenantId::from_bytes([1; 16]);
        let client = Arc::new(ClientId::try_from("c").unwrap());
        let key = SessionKey::new(tenant, &client);
        owners.insert(tenant, Arc::clone(&client), registered(1));
        let old = owners.insert(tenant, client, registered(2));
        assert_eq!(old.unwrap().ownership, ownership(1));
        assert!(!owners.remove(&key, ownership(1)));
        assert!(!owners.is_empty());
        assert!(owners.remove(&key, ownership(2)));
        assert!(owners.is_empty());
    }
}
