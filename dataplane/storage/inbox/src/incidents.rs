//! What has happened to queues that their tenant must learn: they fill up, or lose messages.
//!
//! Only the code that applies a command knows this exactly, and often no connection waits for its reply. So each replica sums
//! it up in memory, and the front end of the leader takes the sums. Nothing of it is stored or sent.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;

use crate::handoff::QueueName;
use crate::keys::is_shared_queue_name;
use crate::queue::QueueBound;

/// Queues that are named for each kind of incident of a tenant. The others are counted together.
const NAMED_QUEUES_MAX: usize = 16;

/// What has happened to a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum QueueIncident {
    /// It has grown to [`Self::NEARLY_FULL_PERCENT`] of this limit.
    NearlyFull(QueueBound),
    /// It has dropped messages at this limit. The [outcome](crate::InsertOutcome::Overflowed) of the insert has them too.
    Overflowed(QueueBound),
    /// Its session or shared subscription has ended, and no other queue has taken over these messages.
    Ended,
    /// Its session has expired with these messages. They count as [`Self::Ended`] too, when they are removed.
    Expired {
        /// The Session Expiry Interval of that session.
        expiry_seconds: u32,
    },
}

impl QueueIncident {
    /// The share of a limit at which a queue is nearly full.
    pub const NEARLY_FULL_PERCENT: u16 = 80;
}

/// Whose queue it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QueueOwner {
    /// The client with this identifier.
    Client(String),
    /// The shared subscription with this filter.
    SharedSubscription(String),
}

/// The incidents of one kind in the queues of one tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IncidentReport {
    /// The tenant.
    pub tenant: TenantId,
    /// What has happened.
    pub incident: QueueIncident,
    /// How many messages each queue has lost, or the usage of one that is nearly full. `None` stands for all queues that are
    /// not named.
    pub amounts: Vec<(Option<QueueOwner>, u64)>,
}

type Amounts = BTreeMap<Option<QueueName>, u64>;

/// The incidents since they were last taken.
#[derive(Debug, Default)]
pub(crate) struct Incidents {
    /// Older commands are applied again after a restart, and must not count twice.
    since_ms: u64,
    sums: Mutex<BTreeMap<(TenantId, QueueIncident), Amounts>>,
}

impl Incidents {
    pub(crate) fn since(since_ms: u64) -> Self {
        Self {
            since_ms,
            sums: Mutex::default(),
        }
    }

    /// Adds the incidents of a command that has the time `at_ms`.
    #[cold]
    pub(crate) fn add(
        &self,
        partition: TenantId,
        at_ms: u64,
        new: Vec<(QueueName, QueueIncident, u64)>,
    ) {
        if at_ms < self.since_ms {
            return;
        }
        let mut sums = self.sums.lock();
        for (name, incident, amount) in new {
            let amounts = sums.entry((partition, incident)).or_default();
            let mut name = Some(name);
            if amounts.len() >= NAMED_QUEUES_MAX && !amounts.contains_key(&name) {
                name = None;
            }
            let sum = amounts.entry(name).or_default();
            *sum = match incident {
                QueueIncident::NearlyFull(_) => amount,
                QueueIncident::Overflowed(_)
                | QueueIncident::Ended
                | QueueIncident::Expired { .. } => sum.saturating_add(amount),
            };
        }
    }

    /// Forgets all incidents, and returns those of the tenants and partitions that are wanted.
    pub(crate) fn take(&self, is_wanted: impl Fn(TenantId) -> bool) -> Vec<IncidentReport> {
        let sums = std::mem::take(&mut *self.sums.lock());
        let wanted = sums.into_iter().filter(|((id, _), _)| is_wanted(*id));
        let reports = wanted.map(|((partition, incident), amounts)| {
            let amounts = amounts
                .into_iter()
                .map(|(name, amount)| (name.as_deref().map(owner_of), amount));
            IncidentReport {
                tenant: partition.whole(),
                incident,
                amounts: amounts.collect(),
            }
        });
        reports.collect()
    }
}

fn owner_of(name: &[u8]) -> QueueOwner {
    let text = String::from_utf8_lossy(name);
    match is_shared_queue_name(name) {
        true => QueueOwner::SharedSubscription(text.replacen('\0', "$", 1)),
        false => QueueOwner::Client(text.into_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_queues_are_counted_but_few_are_named_and_a_replay_does_not_count() {
        let (incidents, tenant) = (Incidents::since(10), TenantId::from_bytes([1; 16]));
        for at_ms in [9, 10, 11] {
            let ended = |name| (QueueName::from([name]), QueueIncident::Ended, 2);
            incidents.add(tenant, at_ms, (1..=100).map(ended).collect());
        }
        let amounts = incidents.take(|_| true).remove(0).amounts;
        assert_eq!(amounts.len(), NAMED_QUEUES_MAX + 1);
        assert_eq!(amounts.iter().map(|(_, lost)| lost).sum::<u64>(), 400);
        assert_eq!(incidents.take(|_| true), []);
    }
}
