//! The tenants in memory: all that are in use, and a bounded number of others.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::Arc;

use tessera_tenancy::{Revision, TenantId, TenantRecord, TenantSlug};

/// One for each last byte of an id.
const STRIPES: usize = 256;

/// One tenant.
#[derive(Debug, Clone)]
pub(crate) struct KnownTenant {
    /// What holds: the pushed record, with the values that the node's provider of settings gives instead.
    pub(crate) record: Arc<TenantRecord>,
    /// Changes with the tenant's objects only.
    pub(crate) objects_epoch: u64,
    /// The disk was read in this epoch of the objects, and had none.
    pub(crate) has_no_objects: bool,
    /// Another one after every change of the tenant's or of its credentials.
    pub(crate) epoch: u64,
    /// No change of the tenant, its credentials or its objects has a later revision. The disk does not have the exact one.
    last_change: Revision,
    /// The epoch with which it came into the cache.
    first_epoch: u64,
}

/// Only tenants that exist are cached, and pinned ones stay. So no guessed name evicts a tenant in use.
#[derive(Debug)]
pub(crate) struct TenantCache {
    tenants: HashMap<TenantId, KnownTenant, BuildHasherDefault<IdHasher>>,
    slugs: HashMap<TenantSlug, TenantId>,
    pinned: HashSet<TenantId>,
    /// The cached tenants that are not pinned, by their first epoch. The oldest is evicted first.
    evictable: BTreeMap<u64, TenantId>,
    evictable_max: usize,
    /// The newest epoch of any tenant. No epoch is used twice, not even for a tenant that is loaded again. So an outdated
    /// credential in another cache never becomes valid.
    epoch: u64,
    /// No change of a tenant outside the cache has a later revision than that of its stripe. With stripes, a tenant that
    /// changes all the time makes few others look changed.
    uncached_changes: Vec<Revision>,
}

impl TenantCache {
    pub(crate) fn new(evictable_max: usize, revision: Revision) -> Self {
        Self {
            tenants: HashMap::default(),
            slugs: HashMap::new(),
            pinned: HashSet::new(),
            evictable: BTreeMap::new(),
            evictable_max,
            epoch: 0,
            uncached_changes: vec![revision; STRIPES],
        }
    }

    pub(crate) fn get(&self, tenant: TenantId) -> Option<&KnownTenant> {
        self.tenants.get(&tenant)
    }

    pub(crate) fn owner_of(&self, slug: &TenantSlug) -> Option<TenantId> {
        self.slugs.get(slug).copied()
    }

    /// Adds a tenant, or replaces its record.
    pub(crate) fn set(&mut self, tenant: TenantId, record: Arc<TenantRecord>) -> KnownTenant {
        self.epoch += 1;
        let epoch = self.epoch;
        let known = match self.take(tenant) {
            Some(former) => KnownTenant {
                record,
                epoch,
                ..former
            },
            None => KnownTenant {
                record,
                objects_epoch: epoch,
                has_no_objects: false,
                epoch,
                last_change: self.last_change(tenant),
                first_epoch: epoch,
            },
        };
        self.slugs.insert(known.record.slug.clone(), tenant);
        self.tenants.insert(tenant, known.clone());
        if !self.is_pinned(tenant) {
            self.make_evictable(tenant);
        }
        known
    }

    /// Outdates the cached credentials of a tenant.
    pub(crate) fn renew_epoch(&mut self, tenant: TenantId) {
        self.epoch += 1;
        if let Some(known) = self.tenants.get_mut(&tenant) {
            known.epoch = self.epoch;
        }
    }

    /// Outdates its cached objects.
    pub(crate) fn renew_objects_epoch(&mut self, tenant: TenantId) {
        self.epoch += 1;
        if let Some(known) = self.tenants.get_mut(&tenant) {
            (known.objects_epoch, known.has_no_objects) = (self.epoch, false);
        }
    }

    /// The tenant had no objects in this epoch of them, which may be over.
    pub(crate) fn note_no_objects(&mut self, tenant: TenantId, objects_epoch: u64) {
        if let Some(known) = self.tenants.get_mut(&tenant) {
            known.has_no_objects |= known.objects_epoch == objects_epoch;
        }
    }

    pub(crate) fn last_change(&self, tenant: TenantId) -> Revision {
        let uncached = self.uncached_changes[stripe_of(tenant)];
        self.get(tenant).map_or(uncached, |known| known.last_change)
    }

    /// The newest change is one of this tenant.
    pub(crate) fn note_change(&mut self, tenant: TenantId, revision: Revision) {
        match self.tenants.get_mut(&tenant) {
            Some(known) => known.last_change = revision,
            None => self.uncached_changes[stripe_of(tenant)] = revision,
        }
    }

    pub(crate) fn forget(&mut self, tenant: TenantId) {
        if let Some(known) = self.take(tenant) {
            let uncached = &mut self.uncached_changes[stripe_of(tenant)];
            *uncached = known.last_change.max(*uncached);
        }
    }

    /// A snapshot at this revision has replaced all tenants. The pins stay.
    pub(crate) fn forget_all(&mut self, revision: Revision) {
        self.tenants.clear();
        self.slugs.clear();
        self.evictable.clear();
        self.uncached_changes.fill(revision);
    }

    pub(crate) fn is_pinned(&self, tenant: TenantId) -> bool {
        self.pinned.contains(&tenant)
    }

    pub(crate) fn pin(&mut self, tenant: TenantId) {
        self.pinned.insert(tenant);
        if let Some(known) = self.tenants.get(&tenant) {
            self.evictable.remove(&known.first_epoch);
        }
    }

    pub(crate) fn unpin(&mut self, tenant: TenantId) {
        self.pinned.remove(&tenant);
        self.make_evictable(tenant);
    }

    fn make_evictable(&mut self, tenant: TenantId) {
        if let Some(known) = self.tenants.get(&tenant) {
            self.evictable.insert(known.first_epoch, tenant);
        }
        if self.evictable.len() > self.evictable_max
            && let Some((_, oldest)) = self.evictable.pop_first()
        {
            self.forget(oldest);
        }
    }

    fn take(&mut self, tenant: TenantId) -> Option<KnownTenant> {
        let known = self.tenants.remove(&tenant)?;
        self.evictable.remove(&known.first_epoch);
        // The next owner of the slug may have been loaded already.
        if self.owner_of(&known.record.slug) == Some(tenant) {
            self.slugs.remove(&known.record.slug);
        }
        Some(known)
    }
}

/// A fast hash, because a login looks its tenant up several times. It needs no secret key: no user chooses an id.
#[derive(Debug, Default)]
struct IdHasher(u64);

impl Hasher for IdHasher {
    fn write(&mut self, bytes: &[u8]) {
        /// 2^64 divided by the golden ratio.
        const FACTOR: u64 = 0x9E37_79B9_7F4A_7C15;
        for part in bytes.chunks(size_of::<u64>()) {
            let mut word = [0; size_of::<u64>()];
            word[..part.len()].copy_from_slice(part);
            let product = (self.0 ^ u64::from_le_bytes(word)).wrapping_mul(FACTOR);
            self.0 = product ^ (product >> 32);
        }
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

fn stripe_of(tenant: TenantId) -> usize {
    let [.., last] = *tenant.as_bytes();
    last.into()
}
