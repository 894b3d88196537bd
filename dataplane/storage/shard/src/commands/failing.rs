//! The tenants whose commands are about to fail, or have just failed.
//!
//! A failed command may never be applied, so its caller must not send the next one. But the error takes a moment to reach
//! the caller. A caller that finds its tenant here waits for the outcome of its earlier commands before it submits more.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::time::Instant;

/// How long a tenant stays noted. This is longer than the time between two checks of a stalled proposer, and much longer
/// than an error takes to reach its caller.
const NOTED_FOR: Duration = Duration::from_secs(5);
/// For so long after a failure, a caller that has checked just before it may still submit its next command.
pub(crate) const FAILURE_UNSEEN_MAX: Duration = Duration::from_secs(1);

/// The partitions of a spread tenant count as one, because a client's messages go to several of them.
#[derive(Debug, Default)]
pub(crate) struct FailingTenants {
    /// Usually `false`, and then no lock is needed.
    has_any: AtomicBool,
    notes: Mutex<Notes>,
}

#[derive(Debug, Default)]
struct Notes {
    by_tenant: BTreeMap<TenantId, Instant>,
    /// When a proposer last failed commands of each tenant.
    failures: BTreeMap<TenantId, Instant>,
    latest: Option<Instant>,
}

impl FailingTenants {
    pub(crate) fn note(&self, tenant: TenantId) {
        let (mut notes, now) = (self.notes.lock(), Instant::now());
        notes.by_tenant.insert(tenant.whole(), now);
        notes.latest = Some(now);
        self.has_any.store(true, Ordering::Release);
    }

    /// Notes the tenant, and that its commands fail now.
    pub(crate) fn note_failure(&self, tenant: TenantId) {
        self.note(tenant);
        let failures = &mut self.notes.lock().failures;
        failures.insert(tenant.whole(), Instant::now());
    }

    /// Whether a command that the tenant submits now may follow a failed one, although its caller has checked.
    pub(crate) fn has_just_failed(&self, tenant: TenantId) -> bool {
        let failed_at = self.notes.lock().failures.get(&tenant.whole()).copied();
        failed_at.is_some_and(|at| at.elapsed() < FAILURE_UNSEEN_MAX)
    }

    #[inline]
    pub(crate) fn has(&self, tenant: TenantId) -> bool {
        self.has_any.load(Ordering::Acquire) && self.is_noted(tenant)
    }

    #[cold]
    fn is_noted(&self, tenant: TenantId) -> bool {
        let is_recent = |at: &Instant| at.elapsed() < NOTED_FOR;
        let mut notes = self.notes.lock();
        if !notes.latest.as_ref().is_some_and(is_recent) {
            *notes = Notes::default();
            self.has_any.store(false, Ordering::Release);
        }
        notes.by_tenant.get(&tenant.whole()).is_some_and(is_recent)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_note_concerns_only_its_tenant_and_is_then_forgotten() {
        let [first, second] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        let failing = FailingTenants::default();
        failing.note(first);
        assert!(failing.has(first) && !failing.has(second));
        advance(NOTED_FOR / 2).await;
        failing.note(second);
        advance(NOTED_FOR / 2).await;
        assert!(!failing.has(first) && failing.has(second));
        advance(NOTED_FOR / 2).await;
        assert!(!failing.has(second));
        assert!(failing.notes.lock().by_tenant.is_empty());
    }
}
