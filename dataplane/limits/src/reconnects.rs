//! How often each client of a tenant has connected within a minute.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, Hash};
use std::time::{Duration, Instant};

const MINUTE: Duration = Duration::from_secs(60);
/// Clients that are counted in one minute. Further ones pass. One that connects all the time is among the first.
const CLIENTS_MAX: usize = 8_192;

/// The counts of one minute, which begins with the first connection after the minute before.
#[derive(Debug, Default)]
pub(crate) struct Reconnects {
    since: Option<Instant>,
    /// By a hash, so that long identifiers take no more memory.
    counts: HashMap<u64, u64>,
}

impl Reconnects {
    /// How long the client has to wait, if it has connected `max` times.
    pub(crate) fn wait(&mut self, client: &impl Hash, max: u64, now: Instant) -> Option<Duration> {
        self.forget_old(now);
        let count = self.counts.get(&self.counts.hasher().hash_one(client));
        (count.copied().unwrap_or(0) >= max).then(|| MINUTE.saturating_sub(self.age(now)))
    }

    pub(crate) fn add(&mut self, client: &impl Hash, now: Instant) {
        self.since.get_or_insert(now);
        let key = self.counts.hasher().hash_one(client);
        if self.counts.len() < CLIENTS_MAX || self.counts.contains_key(&key) {
            *self.counts.entry(key).or_default() += 1;
        }
    }

    pub(crate) fn forget_old(&mut self, now: Instant) {
        if self.age(now) >= MINUTE {
            *self = Self::default();
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }

    fn age(&self, now: Instant) -> Duration {
        now.saturating_duration_since(self.since.unwrap_or(now))
    }
}
