//! The consumers that a worker runs.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use tessera_api_types::worker::{Assignment, ConsumerStatus, STATUSES_MAX};
use tessera_tenancy::{ObjectId, TenantId};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::reporting::Reported;
use crate::consumer::{Budgets, Consumer, Shared, Work};
use crate::pool::Pools;

pub(super) struct Roster {
    shared: Arc<Shared>,
    /// By the `run` of their statuses. One that has stopped stays until its last status is reported.
    entries: HashMap<u64, Entry>,
    budgets: Budgets,
    pools: Pools,
}

struct Entry {
    consumer: Arc<Consumer>,
    /// `None` tells the consumer to stop.
    assignment: Option<watch::Sender<Work>>,
    task: JoinHandle<()>,
    reported: Reported,
}

impl Roster {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self {
            shared,
            entries: HashMap::new(),
            budgets: Budgets::default(),
            pools: Pools::default(),
        }
    }

    /// How many consumers are assigned.
    pub(super) fn assigned(&self) -> usize {
        let entries = self.entries.values();
        entries.filter(|entry| entry.assignment.is_some()).count()
    }

    /// Finds the pools of one page of assignments, which makes them small enough to be kept.
    pub(super) fn prepare(&mut self, assignments: Vec<Assignment>) -> Vec<Work> {
        let work_of = |mut assignment| Work {
            pool: self.pools.join(&mut assignment, &self.shared.targets),
            assignment: Arc::new(assignment),
        };
        assignments.into_iter().map(work_of).collect()
    }

    /// Starts, changes and stops consumers, so that exactly these run: of `only` these tenants, or of all.
    pub(super) fn assign(&mut self, work: Vec<Work>, only: Option<Vec<TenantId>>) {
        let only: Option<HashSet<TenantId>> = only.map(HashSet::from_iter);
        let is_listed = |work: &Work| {
            let tenant = &work.assignment.tenant;
            only.as_ref().is_none_or(|only| only.contains(tenant))
        };
        let mut wanted: HashMap<(ObjectId, u8), Work> = work
            .into_iter()
            .filter(is_listed)
            .map(|new| (consumer_of(&new), new))
            .collect();
        for entry in self.entries.values_mut() {
            let Some(sender) = &entry.assignment else {
                continue;
            };
            let old = sender.borrow().clone();
            match wanted.remove(&consumer_of(&old)) {
                Some(new) if needs_restart(&old, &new) => drop(sender.send_replace(new)),
                None if is_listed(&old) => entry.assignment = None,
                Some(_) | None => {}
            }
        }
        for work in wanted.into_values() {
            self.start(work);
        }
        self.budgets.forget_unused();
        self.pools.forget_unused();
    }

    fn start(&mut self, work: Work) {
        let (shared, allowance) = (
            Arc::clone(&self.shared),
            self.budgets.allowance(&work.assignment),
        );
        let consumer = Arc::new(Consumer::new(shared, &work.assignment, allowance));
        let reported = Reported {
            status: consumer.status(),
            at: Instant::now(),
        };
        let (sender, assignments) = watch::channel(work);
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
        self.assign(Vec::new(), None);
        for entry in self.entries.values_mut() {
            // A panic was logged when it happened.
            (&mut entry.task).await.unwrap_or_default();
        }
    }
}

fn consumer_of(work: &Work) -> (ObjectId, u8) {
    (work.assignment.integration, work.assignment.consumer)
}

/// A restart loses messages of QoS 0. It is not needed if the control plane has only struck off a completed resend,
/// or learnt of the consumer's session.
fn needs_restart(old: &Work, new: &Work) -> bool {
    let [old_pool, new_pool] = [old, new].map(|work| work.pool.as_ref().map(Arc::as_ptr));
    let (old, mut new) = (&*old.assignment, Assignment::clone(&new.assignment));
    new.has_session = old.has_session;
    new.resend = new.resend.or(old.resend);
    new != *old || new_pool != old_pool
}

#[cfg(test)]
mod tests {
    use tessera_api_types::worker::ResendOrder;

    use super::*;
    use crate::status::tests::assignment;

    #[test]
    fn only_new_work_restarts_a_consumer() {
        let work = |assignment| Work {
            assignment: Arc::new(assignment),
            pool: None,
        };
        let plain = work(assignment());
        let resending = work(Assignment {
            resend: Some(ResendOrder {
                number: 1,
                messages: 1,
            }),
            ..assignment()
        });
        assert!(needs_restart(&plain, &resending) && !needs_restart(&resending, &plain));
        let revised = work(Assignment {
            revision: 2,
            ..assignment()
        });
        assert!(needs_restart(&plain, &revised));
    }
}
