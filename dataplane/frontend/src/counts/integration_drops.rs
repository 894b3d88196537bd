//! The messages for integrations that this node has dropped outside of their queues, until the inbox has their number.
//!
//! A queue counts its own drops. These are collected here, so that a flood of them costs one command a second.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tessera_tenancy::{ObjectId, TenantId};
use tokio::sync::Notify;

/// An integration, after the tenant or partition in which its drops are stored.
pub(crate) type DropsKey = (TenantId, ObjectId);

/// The counts of all tenants. They outlast a tenant's other counts, because the inbox may not take them for long.
#[derive(Debug, Default)]
pub(crate) struct IntegrationDrops {
    unstored: Mutex<BTreeMap<DropsKey, u64>>,
    added: Notify,
}

impl IntegrationDrops {
    pub(crate) fn add(&self, key: DropsKey, more: u64) {
        let mut unstored = self.unstored.lock();
        if unstored.is_empty() {
            self.added.notify_one();
        }
        let count = unstored.entry(key).or_default();
        *count = count.saturating_add(more);
    }

    /// Waits until there are counts. For one waiter.
    pub(crate) async fn until_any(&self) {
        while self.unstored.lock().is_empty() {
            self.added.notified().await;
        }
    }

    /// The caller must store the counts, or add them again.
    pub(crate) fn take(&self) -> BTreeMap<DropsKey, u64> {
        std::mem::take(&mut self.unstored.lock())
    }
}
