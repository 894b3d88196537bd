//! The tenants that a restore or a conversion suspends, or did a moment ago.
//!
//! A CONNECT that overlaps with such an **interruption** may meet a missing credential, a missing tenant or a suspension. All of
//! that passes, so it gets no refusal, after which some client libraries would never try again.

use std::collections::{BTreeSet, VecDeque};

use parking_lot::Mutex;
use tessera_tenancy::TenantId;

/// Ends that are remembered. One matters only to the CONNECTs that were under way at its time.
const ENDS_MAX: usize = 1_024;

#[derive(Debug, Default)]
pub(crate) struct Interruptions(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// Only operators interrupt tenants, a few at a time.
    ongoing: BTreeSet<TenantId>,
    /// Each with its time, the newest first.
    ends: VecDeque<(u64, TenantId)>,
}

impl Interruptions {
    pub(crate) fn begin(&self, tenant: TenantId) {
        self.0.lock().ongoing.insert(tenant);
    }

    /// Does nothing if the tenant is not interrupted.
    pub(crate) fn end(&self, tenant: TenantId, now_ms: u64) {
        let mut known = self.0.lock();
        if known.ongoing.remove(&tenant) {
            known.ends.push_front((now_ms, tenant));
            known.ends.truncate(ENDS_MAX);
        }
    }

    /// Whether this tenant, or any if none is given, was interrupted at some moment from `since_ms` on.
    pub(crate) fn has_any(&self, tenant: Option<TenantId>, since_ms: u64) -> bool {
        let known = self.0.lock();
        let mut ends = known
            .ends
            .iter()
            .take_while(|(at_ms, _)| *at_ms >= since_ms);
        match tenant {
            Some(tenant) => known.ongoing.contains(&tenant) || ends.any(|(_, of)| *of == tenant),
            None => !known.ongoing.is_empty() || ends.next().is_some(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interruption_counts_for_what_began_before_its_end() {
        let [acme, beta] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        let known = Interruptions::default();
        let seen = |since_ms| [Some(acme), Some(beta), None].map(|of| known.has_any(of, since_ms));
        known.begin(acme);
        known.end(beta, 5);
        assert_eq!(seen(0), [true, false, true]);
        known.end(acme, 7);
        assert_eq!((seen(7), seen(8)), ([true, false, true], [false; 3]));
    }
}
