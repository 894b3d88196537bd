//! Bounds work that lasts, such as streams: for each tenant, and for the process.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tessera_tenancy::TenantId;

use crate::error::ApiError;

/// The permits for one kind of work.
#[derive(Debug)]
pub(crate) struct TenantPermits {
    /// What a refusal calls the work: "event streams".
    what: &'static str,
    of_tenant_max: usize,
    of_all_max: usize,
    held: Held,
}

/// Is given back when it is dropped.
#[derive(Debug)]
pub(crate) struct TenantPermit {
    tenant: TenantId,
    held: Held,
}

/// How many permits each tenant holds. A tenant without any has no entry.
#[derive(Debug, Clone, Default)]
struct Held(Arc<Mutex<HashMap<TenantId, usize>>>);

impl TenantPermits {
    pub(crate) fn new(what: &'static str, of_tenant_max: usize, of_all_max: usize) -> Self {
        Self {
            what,
            of_tenant_max,
            of_all_max,
            held: Held::default(),
        }
    }

    /// Refuses with 429 if the tenant or the process has no permit left.
    pub(crate) fn try_acquire(&self, tenant: TenantId) -> Result<TenantPermit, ApiError> {
        let refusal = |whose: &str, max: usize| {
            let detail = format!(
                "{whose} has as many {} as it may have at once: {max}",
                self.what
            );
            ApiError::rate_limited(detail, Duration::ZERO)
        };
        let mut held = self.held.lock();
        if held.get(&tenant).copied().unwrap_or(0) >= self.of_tenant_max {
            return Err(refusal("this tenant", self.of_tenant_max));
        }
        if held.values().sum::<usize>() >= self.of_all_max {
            return Err(refusal("this control plane", self.of_all_max));
        }
        *held.entry(tenant).or_default() += 1;
        Ok(TenantPermit {
            tenant,
            held: self.held.clone(),
        })
    }
}

impl Drop for TenantPermit {
    fn drop(&mut self) {
        let mut held = self.held.lock();
        if let Some(count @ 2..) = held.remove(&self.tenant) {
            held.insert(self.tenant, count - 1);
        }
    }
}

impl Held {
    fn lock(&self) -> MutexGuard<'_, HashMap<TenantId, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_and_the_process_each_have_a_bound() {
        let permits = TenantPermits::new("streams", 2, 3);
        let acquire = |number| permits.try_acquire(TenantId::from_bytes([number; 16]));
        let refusal = |number| acquire(number).unwrap_err().refusal().detail.clone();
        let (first, second) = (acquire(1).unwrap(), acquire(1).unwrap());
        assert!(refusal(1).starts_with("this tenant has as many streams"));
        let of_another = acquire(2).unwrap();
        assert!(refusal(2).starts_with("this control plane"));
        drop(first);
        drop((acquire(1).unwrap(), second, of_another));
        assert!(permits.held.lock().is_empty());
    }
}
