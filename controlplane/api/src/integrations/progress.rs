//! What the consumers of an integration have reported.

use serde::{Deserialize, Serialize};
use tessera_api_types::IntegrationTest;
use tessera_api_types::worker::{ConsumerError, ConsumerStatus, ResendOrder};

/// Runs of one consumer that are remembered. During a takeover, the former worker still reports.
const RUNS_MAX: usize = 3;

/// Its JSON is stored.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    pub(crate) delivered: u64,
    /// By workers. Nodes count what they drop themselves.
    pub(crate) dropped: u64,
    pub(crate) last_delivered_ms: Option<u64>,
    pub(crate) last_error: Option<ConsumerError>,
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

impl Progress {
    /// Takes a status. One that is repeated or late changes no count.
    pub(crate) fn take(&mut self, worker: u64, mut status: ConsumerStatus) {
        self.last_delivered_ms = self.last_delivered_ms.max(status.last_delivered_ms);
        let errors = self
            .last_error
            .take()
            .into_iter()
            .chain(status.last_error.take());
        self.last_error = errors.max_by_key(|error| error.at_ms);
        self.resend.take_if(|order| order.number == status.resent);
        let key = (worker, status.consumer, status.run);
        let known = self
            .runs
            .iter_mut()
            .find(|run| (run.worker, run.status.consumer, run.status.run) == key);
        let counts = |run: &&mut Run| (run.status.delivered, run.status.dropped);
        let (delivered, dropped) = known.as_ref().map(counts).unwrap_or_default();
        let is_late = status.delivered < delivered || status.dropped < dropped;
        if is_late {
            return;
        }
        self.delivered = self.delivered.saturating_add(status.delivered - delivered);
        self.dropped = self.dropped.saturating_add(status.dropped - dropped);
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

    /// Takes the result of a test. While no messages come, nothing else shows that a target is wrong.
    pub(crate) fn take_test(&mut self, revision: u64, result: &IntegrationTest, at_ms: u64) {
        self.failed_test = (!result.ok).then_some(FailedTest { revision, at_ms });
        if !result.ok {
            let message = result.message.clone();
            self.last_error = Some(ConsumerError { at_ms, message });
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
