//! The tenants whose retained messages have to be searched for those of purged credentials.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::sync::Notify;

/// Each tenant is here at most once.
#[derive(Debug, Default)]
pub(crate) struct DuePurges {
    tenants: Mutex<BTreeSet<TenantId>>,
    added: Notify,
}

impl DuePurges {
    pub(crate) fn add(&self, tenant: TenantId) {
        self.tenants.lock().insert(tenant);
        self.added.notify_one();
    }

    /// Waits until there is a tenant.
    pub(crate) async fn until_any(&self) {
        while self.tenants.lock().is_empty() {
            self.added.notified().await;
        }
    }

    /// Takes the tenants for which `can_begin` holds.
    pub(crate) fn take(&self, can_begin: impl Fn(&TenantId) -> bool) -> Vec<TenantId> {
        self.tenants.lock().extract_if(.., can_begin).collect()
    }
}
