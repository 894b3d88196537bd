//! The consumers that a worker runs.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use tessera_api_types::worker::{Assignment, ConsumerStatus, STATUSES_MAX};
use tessera_sdk::mqtt::BytePool;
use tessera_tenancy::{ObjectId, TenantId};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::reporting::Reported;
use crate::consumer::{Consumer, Shared, TENANT_BYTES_MAX};

pub(super) struct Roster {
    shared: Arc<Shared>,
    /// By the `run` of their statuses. One that has stopped stays until its last status is reported.
    entries: HashMap<u64, Entry>,
    tenant_bytes: HashMap<TenantId, BytePool>,
}

struct Entry {
    consumer: Arc<Consumer>,
    /// `None` tells the consumer to stop.
    assignment: Option<watch::Sender<Arc<Assignment>>>,
    task: JoinHandle<()>,
    reported: Reported,
}

impl Roster {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self {
            shared,
            entries: HashMap::new(),
            tenant_bytes: HashMap::new(),
        }
    }

    /// Starts, changes and stops consumers, so that exactly these run.
    pub(super) fn assign(&mut self, assignments: Vec<Assignment>) {
        let tenants: HashSet<TenantId> = assignments.iter().map(|new| new.tenant).collect();
        self.tenant_bytes
            .retain(|tenant, _| tenants.contains(tenant));
        let mut wanted: HashMap<(ObjectId, u8), Arc<Assignment>> = assignments
            .into_iter()
            .map(|new| ((new.integration, new.consumer), Arc::new(new)))
            .collect();
        for entry in self.entries.values_mut() {
            let Some(sender) = &entry.assignment else {
                continue;
            };
            let old = Arc::clone(&sender.borrow());
            match wanted.remove(&(old.integration, old.consumer)) {
                Some(new) if needs_restart(&old, &new) => drop(sender.send_replace(new)),
                Some(_) => {}
                None => entry.assignment = None,
            }
        }
        for assignment in wanted.into_values() {
            self.start(assignment);
        }
    }

    fn start(&mut self, assignment: Arc<Assignment>) {
        let bytes = self
            .tenant_bytes
            .entry(assignment.tenant)
            .or_insert_with(|| BytePool::new(TENANT_BYTES_MAX));
        let consumer = Arc::new(Consumer::new(
            Arc::clone(&self.shared),
            &assignment,
            bytes.clone(),
        ));
        let reported = Reported {
            status: consumer.status(),
            at: Instant::now(),
        };
        let (sender, assignments) = watch::channel(assignment);
        let entry = Entry {
            task: tokio::spawn(Arc::clone(&consumer).run(assignments)),
            assignment: Some(sender),
            consumer,
            reported,
        };
        self.entries.insert(entry.reported.status.run, entry);
    }

    /// Restarts consumers that have ended unasked, as when a target's response has made a client library panic.
    pub(super) fn restart_crashed(&mut self) {
        for entry in self.entries.values_mut() {
            if let Some(sender) = &entry.assignment
                && entry.task.is_finished()
            {
                tracing::error!(integration = %entry.reported.status.integration, "a consumer has crashed, and starts again");
                entry.task = tokio::spawn(Arc::clone(&entry.consumer).run(sender.subscribe()));
            }
        }
    }

    /// The statuses for the next poll. Those that have waited longest come first.
    pub(super) fn due_statuses(&mut self, now: Instant) -> Vec<ConsumerStatus> {
        let (mut due, mut states) = (Vec::new(), Vec::new());
        self.entries.retain(|_, entry| {
            let has_stopped = entry.assignment.is_none() && entry.task.is_finished();
            let status = entry.consumer.status();
            states.extend(entry.assignment.is_some().then_some(status.state));
            let Some(next) = entry.reported.next(status, now, has_stopped) else {
                return !has_stopped;
            };
            due.push((entry.reported.at, next));
            true
        });
        self.shared.metrics.set_consumers(&states);
        due.sort_by_key(|(since, _)| *since);
        due.into_iter()
            .take(STATUSES_MAX)
            .map(|(_, status)| status)
            .collect()
    }

    pub(super) fn note_reported(&mut self, statuses: Vec<ConsumerStatus>, at: Instant) {
        for status in statuses {
            if let Some(entry) = self.entries.get_mut(&status.run) {
                entry.reported = Reported { status, at };
            }
        }
    }

    /// Lets all consumers finish their messages, and waits for them.
    pub(super) async fn stop(&mut self) {
        self.assign(Vec::new());
        for entry in self.entries.values_mut() {
            // A panic was logged when it happened.
            (&mut entry.task).await.unwrap_or_default();
        }
    }
}

/// A restart loses messages of QoS 0. It is not needed if the control plane has only struck off a completed resend,
/// or learnt of the consumer's session.
fn needs_restart(old: &Assignment, new: &Assignment) -> bool {
    let mut new = new.clone();
    new.has_session = old.has_session;
    new.resend = new.resend.or(old.resend);
    new != *old
}

#[cfg(test)]
mod tests {
    use tessera_api_types::worker::ResendOrder;

    use super::*;
    use crate::status::tests::assignment;

    #[test]
    fn only_new_work_restarts_a_consumer() {
        let plain = assignment();
        let resending = Assignment {
            resend: Some(ResendOrder {
                number: 1,
                messages: 1,
            }),
            ..assignment()
        };
        assert!(needs_restart(&plain, &resending) && !needs_restart(&resending, &plain));
        assert!(needs_restart(
            &plain,
            &Assignment {
                revision: 2,
                ..assignment()
            }
        ));
    }
}
