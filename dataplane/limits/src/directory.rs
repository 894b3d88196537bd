//! The tenants that this process has in use.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::sync::{Arc, Weak};
use std::time::Instant;

use parking_lot::RwLock;
use tessera_tenancy::{Payer, TenantId, TenantRecord};

use crate::tenant::TenantLimits;

/// Removed tenants that are kept before those without connections are dropped.
const REMOVED_SWEEP_MIN: usize = 64;

/// The tenants in use, with their limits.
#[derive(Debug, Default)]
pub struct Directory {
    tenants: RwLock<Tenants>,
}

#[derive(Debug, Default)]
struct Tenants {
    known: HashMap<TenantId, Arc<TenantLimits>>,
    /// Removed tenants that still have connections. If such a tenant returns, its connections still count, and so
    /// does what it used of its burst.
    removed: HashMap<TenantId, Weak<TenantLimits>>,
    /// With so many removed tenants, those without connections are dropped: twice as many as were left the last
    /// time, so that the cost per removal stays constant.
    sweep_at: usize,
    /// How many nodes share the limits; 0 is 1.
    nodes: u32,
}

impl Directory {
    /// A directory without tenants.
    pub fn new() -> Self {
        Self::default()
    }

    /// A tenant's limits. `None`: they were not set, or were removed or released.
    pub fn tenant(&self, tenant: TenantId) -> Option<Arc<TenantLimits>> {
        self.tenants.read().known.get(&tenant).map(Arc::clone)
    }

    /// Who owns a tenant. One that is not in use counts by itself.
    pub fn payer(&self, tenant: TenantId) -> Payer {
        let tenants = self.tenants.read();
        let limits = tenants.known.get(&tenant);
        limits.map_or(Payer::Tenant(tenant), |limits| limits.payer())
    }

    /// Adds a tenant, or changes what a known one may do. In force when this returns. Connections stay, and so
    /// does what was used of the burst.
    pub fn set(&self, tenant: TenantId, record: &TenantRecord) {
        let mut tenants = self.tenants.write();
        let nodes = tenants.nodes();
        let former = match tenants.known.get(&tenant) {
            Some(known) => Some(Arc::clone(known)),
            None => tenants
                .removed
                .remove(&tenant)
                .and_then(|held| held.upgrade()),
        };
        let limits = match former {
            Some(former) => {
                former.change(record, nodes);
                former
            }
            None => Arc::new(TenantLimits::new(tenant, record, nodes)),
        };
        tenants.known.insert(tenant, limits);
    }

    /// Removes a tenant. Its remaining connections are refused everything from now on.
    pub fn remove(&self, tenant: TenantId) {
        let mut tenants = self.tenants.write();
        if let Some(limits) = tenants.known.remove(&tenant) {
            limits.close();
            tenants.removed.insert(tenant, Arc::downgrade(&limits));
        }
        tenants.sweep();
    }

    /// Forgets the limits of a tenant if it owes nothing at `now`, so that new ones would allow no more. `is_unused` must
    /// confirm that nobody holds them: no lookup finds them meanwhile. Returns whether they were forgotten.
    pub fn release(
        &self,
        tenant: TenantId,
        now: Instant,
        is_unused: impl FnOnce(&Arc<TenantLimits>) -> bool,
    ) -> bool {
        let mut tenants = self.tenants.write();
        let limits = tenants.known.get(&tenant);
        limits.is_some_and(|limits| limits.owes_nothing(now) && is_unused(limits))
            && tenants.known.remove(&tenant).is_some()
    }

    /// Says how many nodes share the rates of each tenant. Each may always spend an equal part. Only a new number
    /// makes it visit the tenants, so it can be called often.
    pub fn share(&self, nodes: NonZeroU32) {
        if self.tenants.read().nodes() == nodes {
            return;
        }
        let mut tenants = self.tenants.write();
        tenants.nodes = nodes.get();
        tenants
            .known
            .values()
            .for_each(|limits| limits.share(nodes));
    }

    /// Every known tenant, in no order: for counters and metrics. Costs a pointer each.
    pub fn tenants(&self) -> Vec<Arc<TenantLimits>> {
        self.tenants.read().known.values().map(Arc::clone).collect()
    }
}

impl Tenants {
    fn nodes(&self) -> NonZeroU32 {
        NonZeroU32::new(self.nodes).unwrap_or(NonZeroU32::MIN)
    }

    fn sweep(&mut self) {
        if self.removed.len() >= self.sweep_at.max(REMOVED_SWEEP_MIN) {
            self.removed.retain(|_, held| held.strong_count() > 0);
            self.sweep_at = 2 * self.removed.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::{LimitValues, SettingValues, TenantStatus};

    use super::*;

    #[test]
    fn tenants_are_visited_only_when_the_number_of_nodes_changes() {
        let (directory, id) = (Directory::new(), TenantId::from_bytes([7; 16]));
        let record = TenantRecord {
            slug: "acme".parse().unwrap(),
            status: TenantStatus::Active,
            plan: "free".parse().unwrap(),
            limits: LimitValues::UNSET,
            settings: SettingValues::default(),
            is_converting: false,
            organization: None,
        };
        directory.set(id, &record);
        let limits = directory.tenant(id).unwrap();
        let [two, three, five] = [2, 3, 5].map(|nodes| NonZeroU32::new(nodes).unwrap());
        directory.share(three);
        // The tenant gets another number than the directory has, so that a visit shows as a new generation.
        limits.share(five);
        let generation = limits.generation();
        directory.share(three);
        assert_eq!(limits.generation(), generation);
        directory.share(two);
        assert!(limits.generation() > generation);
    }
}
