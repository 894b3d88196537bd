//! The limits of the tenants that are in use. They are made from the configuration at the first use, and `usage` releases
//! them when the tenant is idle. In between, the tenant is pinned in the configuration.

use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use tessera_config::Config;
use tessera_limits::{Directory, TenantLimits};
use tessera_tenancy::{TenantId, TenantRecord};

/// Keeps a directory of limits in step with the configuration.
#[derive(Debug)]
pub(crate) struct ActiveLimits {
    config: Config,
    directory: Arc<Directory>,
    /// Held while limits are made, changed or released. So a change either finds them, or they are made from it.
    changing: Mutex<()>,
}

impl ActiveLimits {
    pub(crate) fn new(config: Config) -> Self {
        Self {
            config,
            directory: Arc::default(),
            changing: Mutex::default(),
        }
    }

    /// The limits that exist now.
    pub(crate) const fn directory(&self) -> &Arc<Directory> {
        &self.directory
    }

    /// The limits of a tenant, which is in use from now on. `None`: it does not exist, or cannot be read. So the caller
    /// must neither drop nor refuse anything for good.
    pub(crate) fn tenant(&self, tenant: TenantId) -> Option<Arc<TenantLimits>> {
        self.directory.tenant(tenant).or_else(|| self.make(tenant))
    }

    /// The same only to read their values now. An idle tenant stays idle.
    pub(crate) fn peek(&self, tenant: TenantId) -> Option<Arc<TenantLimits>> {
        self.directory.tenant(tenant).or_else(|| {
            let record = self.config.tenant(tenant)?;
            Some(Arc::new(TenantLimits::detached(tenant, &record)))
        })
    }

    /// The configuration has a new record of a tenant.
    pub(crate) fn change(&self, tenant: TenantId, record: &TenantRecord) {
        let _changing = self.changing.lock();
        if self.directory.tenant(tenant).is_some() {
            self.directory.set(tenant, record);
        }
    }

    /// The configuration does not have a tenant any more.
    pub(crate) fn remove(&self, tenant: TenantId) {
        let _changing = self.changing.lock();
        self.directory.remove(tenant);
        self.config.unpin(tenant);
    }

    /// See [`Directory::release`].
    pub(crate) fn release(
        &self,
        tenant: TenantId,
        now: Instant,
        is_unused: impl FnOnce(&Arc<TenantLimits>) -> bool,
    ) -> bool {
        let _changing = self.changing.lock();
        let is_released = self.directory.release(tenant, now, is_unused);
        if is_released {
            self.config.unpin(tenant);
        }
        is_released
    }

    #[cold]
    fn make(&self, tenant: TenantId) -> Option<Arc<TenantLimits>> {
        // Loaded before the lock is taken, so that other tenants do not wait for the disk.
        self.config.tenant(tenant)?;
        let _changing = self.changing.lock();
        if self.directory.tenant(tenant).is_none() {
            self.config.pin(tenant);
            match self.config.tenant(tenant) {
                Some(record) => self.directory.set(tenant, &record),
                None => self.config.unpin(tenant),
            }
        }
        self.directory.tenant(tenant)
    }
}
