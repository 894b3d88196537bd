//! Decides which of an actor's frequent requests get an entry in the audit log: the first ones of each hour.
//!
//! Each process decides by itself, so several control planes write more entries, and never fewer.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tessera_domain::Actor;
use tessera_tenancy::TenantId;

/// The count of entries begins anew after this time.
const WINDOW: Duration = Duration::from_secs(60 * 60);
/// Sources that are remembered. With one more, all are forgotten.
const SOURCES_MAX: usize = 10_000;

/// What devices do without an entry, and what programs may do as often through the API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Activity {
    ReadPayloads,
    Publish,
    Retain,
    Subscribe,
}

impl Activity {
    /// What a person changes by hand has all its entries.
    const fn entries_per_window(self) -> u32 {
        match self {
            Self::ReadPayloads => 1,
            Self::Publish | Self::Retain | Self::Subscribe => 10,
        }
    }
}

/// Who does what in which tenant.
type Source = (Actor, Activity, TenantId);

#[derive(Debug, Clone, Copy)]
struct Window {
    ends_at: Instant,
    entries: u32,
}

/// How many entries each source has got lately.
#[derive(Debug, Default)]
pub(crate) struct AuditSampling(Mutex<HashMap<Source, Window>>);

impl AuditSampling {
    pub(crate) fn needs_entry(&self, source: Source, now: Instant) -> bool {
        let (_, activity, _) = source;
        let window = self.windows().get(&source).copied();
        window.is_none_or(|window| {
            window.ends_at <= now || window.entries < activity.entries_per_window()
        })
    }

    /// Call it only after the entry was committed.
    pub(crate) fn note_entry(&self, source: Source, now: Instant) {
        let mut windows = self.windows();
        if windows.len() >= SOURCES_MAX {
            windows.clear();
        }
        let new = Window {
            ends_at: now + WINDOW,
            entries: 0,
        };
        let window = windows.entry(source).or_insert(new);
        if window.ends_at <= now {
            *window = new;
        }
        window.entries += 1;
    }

    fn windows(&self) -> MutexGuard<'_, HashMap<Source, Window>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::ApiKeyId;

    use super::*;

    #[test]
    fn entries_cover_one_activity_of_one_actor_in_one_tenant_for_an_hour() {
        let (sampling, first) = (AuditSampling::default(), Instant::now());
        for (activity, entries) in [(Activity::Publish, 10), (Activity::ReadPayloads, 1)] {
            let source = |key, tenant| {
                (
                    Actor::Key(ApiKeyId::from_bytes([key; 16])),
                    activity,
                    TenantId::from_bytes([tenant; 16]),
                )
            };
            for begin in [first, first + WINDOW] {
                for _ in 0..entries {
                    assert!(sampling.needs_entry(source(1, 1), begin));
                    sampling.note_entry(source(1, 1), begin);
                }
                assert!(!sampling.needs_entry(source(1, 1), begin + WINDOW / 2));
                assert!(sampling.needs_entry(source(2, 1), begin));
                assert!(sampling.needs_entry(source(1, 2), begin));
            }
        }
    }
}
