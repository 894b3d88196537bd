//! What the consumers of an integration have reported.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tessera_api_types::worker::{ConsumerError, ConsumerState, ConsumerStatus, ResendOrder};
use tessera_tenancy::integration::Backlog;

use super::quotes::TestOutcome;

/// Runs of one consumer that are remembered. During a takeover, the former worker still reports.
const RUNS_MAX: usize = 3;

/// Its JSON is stored.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    pub(crate) delivered: u64,
    /// By workers. Nodes count what they drop themselves.
    pub(crate) dropped: u64,
    pub(crate) looped: u64,
    pub(crate) retained_copied: u64,
    set_aside: u64,
    taken_back: u64,
    pub(crate) last_delivered_ms: Option<u64>,
    /// The control planes of 0.5.0 read it.
    last_dead_letter_ms: Option<u64>,
    /// When the oldest message that a consumer is trying to deliver was published. `tessera_tenant_reports` reads it.
    oldest_waiting_ms: Option<u64>,
    pub(crate) last_error: Option<ConsumerError>,
    pub(crate) possible_loss: Option<ConsumerError>,
    /// The order that is not completed yet.
    pub(crate) resend: Option<ResendOrder>,
    resends_ordered: u64,
    failed_test: Option<FailedTest>,
    /// The one that began last comes first.
    runs: Vec<Run>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Run {
    worker: u64,
    status: ConsumerStatus,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct FailedTest {
    revision: u64,
    at_ms: u64,
}

#[derive(Debug, PartialEq, Eq)]
struct AlertFacts {
    /// Its revision, its state, and whether it has subscribed.
    consumer: Option<(u64, ConsumerState, bool)>,
    dropped: u64,
    possible_loss_ms: Option<u64>,
    has_failed_test: bool,
}

impl Progress {
    /// Takes a status. One that is repeated or late changes no count. Returns whether it may cause or end an alert.
    pub(crate) fn take(&mut self, worker: u64, mut status: ConsumerStatus) -> bool {
        let before = self.alert_facts(worker, &status);
        self.last_delivered_ms = self.last_delivered_ms.max(status.last_delivered_ms);
        self.last_dead_letter_ms = self.last_dead_letter_ms.max(status.last_dead_letter_ms);
        keep_latest(&mut self.last_error, status.last_error.take());
        keep_latest(&mut self.possible_loss, status.possible_loss.take());
        self.resend.take_if(|order| order.number == status.resent);
        self.take_run(worker, &status);
        self.oldest_waiting_ms = self.oldest_waiting_ms();
        self.alert_facts(worker, &status) != before
    }

    /// Only the latest run of a consumer counts: the worker of a former one may have ended without a word.
    fn oldest_waiting_ms(&self) -> Option<u64> {
        let mut consumers = BTreeSet::new();
        let statuses = self.runs.iter().map(|run| &run.status);
        let latest = statuses.filter(|status| consumers.insert(status.consumer));
        latest.filter_map(|status| status.oldest_waiting_ms).min()
    }

    /// What alerts depend on, of the consumer that this status is about.
    fn alert_facts(&self, worker: u64, about: &ConsumerStatus) -> AlertFacts {
        let known = self.status_from(worker, about.consumer);
        AlertFacts {
            consumer: known.map(|status| (status.revision, status.state, status.subscribed)),
            dropped: self.dropped,
            possible_loss_ms: self.possible_loss.as_ref().map(|loss| loss.at_ms),
            has_failed_test: self.has_failed_test(about.revision),
        }
    }

    fn take_run(&mut self, worker: u64, status: &ConsumerStatus) {
        let key = (worker, status.consumer, status.run);
        let known = self
            .runs
            .iter_mut()
            .find(|run| (run.worker, run.status.consumer, run.status.run) == key);
        let former = known.as_ref().map_or([0; 6], |run| counts_of(&run.status));
        let counts = || counts_of(status).into_iter().zip(former);
        let is_late = counts().any(|(new, former)| new < former);
        if is_late {
            return;
        }
        let totals = [
            &mut self.delivered,
            &mut self.dropped,
            &mut self.looped,
            &mut self.retained_copied,
            &mut self.set_aside,
            &mut self.taken_back,
        ];
        for (total, (new, former)) in totals.into_iter().zip(counts()) {
            *total = total.saturating_add(new - former);
        }
        let status = status.clone();
        match known {
            Some(run) => run.status = status,
            None => self.begin(Run { worker, status }),
        }
    }

    fn begin(&mut self, new: Run) {
        let (consumer, mut count) = (new.status.consumer, 0);
        self.runs.insert(0, new);
        self.runs.retain(|run| {
            count += usize::from(run.status.consumer == consumer);
            run.status.consumer != consumer || count <= RUNS_MAX
        });
    }

    /// How many messages the target has acknowledged.
    ///
    /// Nodes count each message that leaves the backlog, so they have what a killed worker has not reported. Workers also count
    /// what was never in a backlog, or left it before nodes counted. Each count can lack messages, so the higher one holds.
    pub(crate) fn delivered_with(&self, backlog: &Backlog) -> u64 {
        // Nodes cannot tell these from delivered messages, and they may be half of all.
        if self.looped > 0 {
            return self.delivered;
        }
        let taken = backlog.acknowledged.saturating_add(self.taken_back);
        let set_aside = backlog.set_aside.max(self.set_aside);
        let undelivered = set_aside.saturating_add(self.dropped);
        self.delivered.max(taken.saturating_sub(undelivered))
    }

    /// What a worker has last said of a consumer.
    pub(crate) fn status_from(&self, worker: u64, consumer: u8) -> Option<&ConsumerStatus> {
        let found = self
            .runs
            .iter()
            .find(|run| (run.worker, run.status.consumer) == (worker, consumer));
        found.map(|run| &run.status)
    }

    /// Whether the session of a consumer has the filters of this revision. It keeps them when its worker goes.
    pub(crate) fn has_subscribed(&self, consumer: u8, revision: u64) -> bool {
        let mut statuses = self.runs.iter().map(|run| &run.status);
        statuses.any(|status| {
            status.subscribed && (status.consumer, status.revision) == (consumer, revision)
        })
    }

    /// Whether a consumer has created its session, under any revision.
    pub(crate) fn has_session(&self, consumer: u8) -> bool {
        let mut statuses = self.runs.iter().map(|run| &run.status);
        statuses.any(|status| {
            status.consumer == consumer && (status.subscribed || status.delivered > 0)
        })
    }

    /// Takes the result of a test. While no messages come, nothing else shows that a target is wrong.
    pub(crate) fn take_test(&mut self, revision: u64, outcome: &TestOutcome, at_ms: u64) {
        let TestOutcome { result, summary } = outcome;
        self.failed_test = (!result.ok).then_some(FailedTest { revision, at_ms });
        if !result.ok {
            self.last_error = Some(ConsumerError {
                at_ms,
                message: result.message.clone(),
                summary: summary.clone(),
            });
        }
    }

    /// Whether the last test of this revision has failed, and nothing was delivered since.
    pub(crate) fn has_failed_test(&self, revision: u64) -> bool {
        self.failed_test.is_some_and(|test| {
            test.revision == revision && self.last_delivered_ms < Some(test.at_ms)
        })
    }

    /// Replaces the order that may be open.
    pub(crate) fn order_resend(&mut self, messages: u64) {
        self.resends_ordered += 1;
        self.resend = Some(ResendOrder {
            number: self.resends_ordered,
            messages,
        });
    }
}

/// The totals of a run, which only grow.
const fn counts_of(status: &ConsumerStatus) -> [u64; 6] {
    [
        status.delivered,
        status.dropped,
        status.looped,
        status.retained_copied,
        status.set_aside,
        status.taken_back,
    ]
}

fn keep_latest(kept: &mut Option<ConsumerError>, new: Option<ConsumerError>) {
    let both = kept.take().into_iter().chain(new);
    *kept = both.max_by_key(|error| error.at_ms);
}
