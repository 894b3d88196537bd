//! How the engine finds out who owns a tenant.

use std::fmt;
use std::sync::{Arc, OnceLock};

use tessera_tenancy::{Payer, TenantId};

type Find = Box<dyn Fn(TenantId) -> Payer + Send + Sync>;

/// Finds the payers of tenants, for the queues in which these take turns. All clones find the same.
#[derive(Clone, Default)]
pub struct Payers(Arc<OnceLock<Find>>);

impl Payers {
    /// Says how to find them. Until then each tenant counts by itself. The first call counts.
    ///
    /// `find` is called while a queue is locked, so it must not wait for a disk.
    pub fn find_with(&self, find: impl Fn(TenantId) -> Payer + Send + Sync + 'static) {
        self.0.get_or_init(|| Box::new(find));
    }

    pub(crate) fn of(&self, tenant: TenantId) -> Payer {
        let find = self.0.get();
        find.map_or(Payer::Tenant(tenant), |find| find(tenant))
    }
}

impl fmt::Debug for Payers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Payers")
    }
}
