//! Decides when reading payloads gets an entry in the audit log: once an hour for each actor and tenant.
//!
//! Each process decides by itself, so several control planes write more entries, and never fewer.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tessera_domain::Actor;
use tessera_tenancy::TenantId;

/// For this time, an entry also stands for further reads.
const COVERED_FOR: Duration = Duration::from_secs(60 * 60);
/// Readers that are remembered. With one more, all are forgotten.
const READERS_MAX: usize = 10_000;

/// Who reads whose payloads.
type Reader = (Actor, TenantId);

/// When each reader got its last entry.
#[derive(Debug, Default)]
pub(crate) struct PayloadReads(Mutex<HashMap<Reader, Instant>>);

impl PayloadReads {
    pub(crate) fn needs_entry(&self, reader: Reader, now: Instant) -> bool {
        let recorded = self.recorded().get(&reader).copied();
        recorded.is_none_or(|at| now.saturating_duration_since(at) >= COVERED_FOR)
    }

    /// Call it only after the entry was committed.
    pub(crate) fn note_entry(&self, reader: Reader, now: Instant) {
        let mut recorded = self.recorded();
        if recorded.len() >= READERS_MAX {
            recorded.clear();
        }
        recorded.insert(reader, now);
    }

    fn recorded(&self) -> MutexGuard<'_, HashMap<Reader, Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::ApiKeyId;

    use super::*;

    #[test]
    fn an_entry_covers_one_actor_in_one_tenant_for_an_hour() {
        let reader = |key, tenant| {
            (
                Actor::Key(ApiKeyId::from_bytes([key; 16])),
                TenantId::from_bytes([tenant; 16]),
            )
        };
        let (reads, begin) = (PayloadReads::default(), Instant::now());
        reads.note_entry(reader(1, 1), begin);
        assert!(!reads.needs_entry(reader(1, 1), begin + COVERED_FOR / 2));
        assert!(reads.needs_entry(reader(1, 1), begin + COVERED_FOR));
        assert!(reads.needs_entry(reader(2, 1), begin));
        assert!(reads.needs_entry(reader(1, 2), begin));
    }
}
