//! Tries targets for tenants who have asked for a test.

use std::sync::Arc;

use parking_lot::Mutex;
use tessera_api_types::IntegrationTest;
use tessera_api_types::worker::{STATUSES_MAX, TestOrder, TestResult};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::consumer::Shared;
use crate::status::for_tenant;
use crate::targets::Target;

#[derive(Default)]
pub(super) struct TargetTests {
    running: JoinSet<()>,
    results: Arc<Mutex<Vec<TestResult>>>,
}

impl TargetTests {
    /// Starts no more tests than one poll can report. The control plane tells the callers of others that no worker responded.
    pub(super) fn start(&mut self, orders: Vec<TestOrder>, shared: &Shared) {
        while self.running.try_join_next().is_some() {}
        let room = STATUSES_MAX.saturating_sub(self.running.len() + self.results.lock().len());
        for TestOrder { id, assignment } in orders.into_iter().take(room) {
            let mut target = Target::new(&assignment, &shared.targets);
            let (results, news) = (Arc::clone(&self.results), Arc::clone(&shared.news));
            self.running.spawn(async move {
                let started = Instant::now();
                let outcome = target.test().await;
                let duration_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
                let ok = outcome.is_ok();
                let (message, summary) = match outcome {
                    Ok(worked) => (worked.clone(), worked),
                    Err(failure) => (failure.to_string(), failure.summary),
                };
                results.lock().push(TestResult {
                    id,
                    result: IntegrationTest::new(ok, for_tenant(&message), duration_ms),
                    summary: Some(for_tenant(&summary)),
                });
                news.notify_one();
            });
        }
    }

    pub(super) fn results(&self) -> Vec<TestResult> {
        self.results.lock().clone()
    }

    pub(super) fn note_reported(&self, reported: &[TestResult]) {
        self.results
            .lock()
            .retain(|result| !reported.contains(result));
    }
}
