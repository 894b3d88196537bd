//! Bounds the memory that the large payloads of each tenant take on one node.

use std::sync::Arc;

use bytes::Bytes;
use tessera_tenancy::TenantId;
use tokio::sync::Semaphore;

use crate::weak_map::{Entry, WeakMap};

/// The same number of bytes for each tenant. A tenant that uses none of them takes no memory here.
#[derive(Debug)]
pub struct MemoryBudgets {
    bytes_max: u32,
    tenants: WeakMap<TenantId, Semaphore>,
}

/// Bytes of a tenant's budget. They are free again when it is dropped.
#[derive(Debug)]
pub struct MemoryPermit {
    budget: Arc<Entry<TenantId, Semaphore>>,
    bytes: usize,
}

impl MemoryBudgets {
    /// Each tenant has `bytes_max` bytes.
    pub fn new(bytes_max: u32) -> Self {
        Self {
            bytes_max,
            tenants: WeakMap::new(),
        }
    }

    /// Waits until the tenant has so many bytes free, in the order of the calls. Cancel safe.
    pub async fn acquire(&self, tenant: TenantId, bytes: usize) -> MemoryPermit {
        let create = || Semaphore::new(self.bytes_max as usize);
        let budget = self.tenants.get_or_insert_with(tenant, create);
        let wanted = u32::try_from(bytes).unwrap_or(u32::MAX).min(self.bytes_max);
        // The semaphore is never closed, so this does not fail.
        let acquired = budget.value.acquire_many(wanted).await;
        let bytes = acquired.map_or(0, |permit| {
            permit.forget();
            wanted as usize
        });
        MemoryPermit { budget, bytes }
    }
}

impl MemoryPermit {
    /// The same bytes. They keep the permit until their last clone or slice is dropped.
    pub fn attach_to(self, bytes: Bytes) -> Bytes {
        Bytes::from_owner(WithPermit {
            bytes,
            _permit: self,
        })
    }
}

impl Drop for MemoryPermit {
    fn drop(&mut self) {
        self.budget.value.add_permits(self.bytes);
    }
}

struct WithPermit {
    bytes: Bytes,
    _permit: MemoryPermit,
}

impl AsRef<[u8]> for WithPermit {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_tenant_waits_for_its_own_payloads_until_their_last_slice_is_dropped() {
        let [own, other] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        let budgets = MemoryBudgets::new(100);
        let acquire = |tenant, bytes| budgets.acquire(tenant, bytes).now_or_never();
        let slice = acquire(own, 60)
            .unwrap()
            .attach_to("payload".into())
            .slice(1..2);
        assert!(acquire(own, 41).is_none());
        assert!(acquire(own, 40).is_some() && acquire(other, 100).is_some());
        drop(slice);
        assert!(acquire(own, 100).is_some());
    }
}
