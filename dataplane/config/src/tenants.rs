//! Lookups of tenants. One that is not in memory is loaded from the disk, so each of them may block for a few reads.

use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_tenancy::{TenantId, TenantRecord, TenantSlug};

use crate::config::Config;
use crate::disk::DiskError;
use crate::keys::{self, Kind, NOBODY};
use crate::tenant_cache::KnownTenant;
use crate::{rows, tenant_rows};

impl Config {
    /// A tenant. `None`: it does not exist. An error does not say whether it does.
    pub fn try_tenant(&self, tenant: TenantId) -> Result<Option<Arc<TenantRecord>>, DiskError> {
        Ok(self.known(tenant)?.map(|known| known.record))
    }

    /// The same, but also `None` if the disk cannot be read. Nothing may be dropped for good because of this answer.
    pub fn tenant(&self, tenant: TenantId) -> Option<Arc<TenantRecord>> {
        self.try_tenant(tenant).ok()?
    }

    /// The tenant that a slug names. If the disk cannot be read, it is not found, and
    /// [`failed_lookups`](Self::failed_lookups) counts it.
    pub fn tenant_by_slug(&self, slug: &TenantSlug) -> Option<(TenantId, Arc<TenantRecord>)> {
        let cached = self.memory().read().tenants.owner_of(slug);
        let tenant = cached.or_else(|| self.answered(self.read_slug(slug))?)?;
        // Between the two lookups it may have got another slug.
        let record = self.tenant(tenant).filter(|record| record.slug == *slug)?;
        Some((tenant, record))
    }

    /// A number that changes with the tenant, its credentials and its objects, and when the tenant is loaded again. What was
    /// read after this call is valid while the number stays. `None`: the tenant does not exist.
    pub fn epoch(&self, tenant: TenantId) -> Result<Option<u64>, DiskError> {
        let known = self.known(tenant)?;
        Ok(known.map(|known| known.epoch.max(known.objects_epoch)))
    }

    /// Whether the disk has a tenant. It is not loaded.
    pub fn has_tenant(&self, tenant: TenantId) -> Result<bool, DiskError> {
        self.read_stable(|bank| Ok(self.disk().get(&keys::tenant(bank, tenant))?.is_some()))
    }

    /// The next tenants on the disk after the id `after`, sorted by id; at most `max`. They are not loaded.
    pub fn tenant_ids(
        &self,
        after: Option<TenantId>,
        max: usize,
    ) -> Result<Vec<TenantId>, DiskError> {
        self.read_stable(|bank| tenant_rows::ids(self.disk(), bank, after, max))
    }

    /// The next spread tenants that this node has ever known and that were not deleted, after the id `after`; at most `max`.
    pub fn spread_tenants(
        &self,
        after: Option<TenantId>,
        max: usize,
    ) -> Result<Vec<TenantId>, DiskError> {
        tenant_rows::ids_under(self.disk(), &keys::spread(&[]), after, max)
    }

    /// The ordinary id under which the configuration has one of these, if it does.
    pub fn outdated_id_of(&self, spread: TenantId) -> Result<Option<TenantId>, DiskError> {
        let row = self.disk().get(&keys::spread(spread.as_bytes()))?;
        let Some(slug) = row.and_then(|row| String::from_utf8(row).ok()?.parse().ok()) else {
            return Ok(None);
        };
        Ok(self.read_slug(&slug)?.filter(|id| spread.may_succeed(*id)))
    }

    /// How many tenants the disk has. It reads all of their rows.
    pub fn tenant_count(&self) -> Result<usize, DiskError> {
        self.read_stable(|bank| {
            let (tenants, mut count) = (keys::kind(NOBODY, bank, Kind::Tenant), 0);
            self.disk().scan(&tenants, &mut |_, _| {
                count += 1;
                ControlFlow::Continue(())
            })?;
            Ok(count)
        })
    }

    /// Says that a tenant is in use, so that it is not evicted from memory. Pins are not counted.
    pub fn pin(&self, tenant: TenantId) {
        self.memory().write().tenants.pin(tenant);
    }

    /// Says that it is not in use any more.
    pub fn unpin(&self, tenant: TenantId) {
        self.memory().write().tenants.unpin(tenant);
    }

    /// If a write took effect while the tenant was read, the rows may be outdated, and they are read again. A write that
    /// takes effect later finds the tenant in the cache. Writes are far slower than reads, so there are few repetitions.
    pub(crate) fn known(&self, tenant: TenantId) -> Result<Option<KnownTenant>, DiskError> {
        loop {
            let (bank, version) = {
                let memory = self.memory().read();
                if memory.coverage.missing_page(tenant).is_some() {
                    return Err(DiskError(format!(
                        "tenant {tenant} is not copied to this node"
                    )));
                }
                if let Some(known) = memory.tenants.get(tenant) {
                    return Ok(Some(known.clone()));
                }
                (memory.view().bank, memory.version())
            };
            let record = self.counting_failure(tenant_rows::read(self.disk(), bank, tenant))?;
            let mut memory = self.memory().write();
            if memory.version() == version && memory.tenants.get(tenant).is_none() {
                return Ok(record.map(|record| memory.tenants.set(tenant, record)));
            }
        }
    }

    fn read_slug(&self, slug: &TenantSlug) -> Result<Option<TenantId>, DiskError> {
        let row = self.read_stable(|bank| self.disk().get(&keys::slug(bank, slug)))?;
        row.map(|owner| rows::decode_slug_owner(&owner)).transpose()
    }
}
