//! A worker that only speaks the protocol.

use std::cell::Cell;

use futures_util::FutureExt as _;
use reqwest::Method;
use serde_json::json;
use tessera_api_types::IntegrationTest;
use tessera_api_types::worker::{
    Assignment, ConsumerState, ConsumerStatus, IntegrationKey, POLL_PATH, PollRequest,
    PollResponse, TestOrder, TestResult,
};

use crate::rig::{INTEGRATION_KEY, Rig};

/// Keeps workers alive however slow the test is, until it sets `seen_at` itself.
const KEEP_ALIVE: &str = "
    create or replace function keep_alive() returns trigger language plpgsql as $$ begin
        if tg_op = 'DELETE' then return case when old.seen_at <= now() then old end; end if;
        new.seen_at = clock_timestamp() + interval '1 day';
        if tg_op = 'INSERT' then new.started_at = new.seen_at; end if;
        return new;
    end $$;
    create or replace trigger keep_alive before insert or update or delete on integration_workers
        for each row when (current_user = 'tessera_app') execute function keep_alive()";

#[derive(Default)]
pub(crate) struct MockWorker {
    /// The next one.
    pub(super) request: PollRequest,
    pub(crate) assignments: Vec<Assignment>,
    /// The tenants to which the last list was limited.
    pub(super) changed: Option<Vec<tessera_tenancy::TenantId>>,
    tests: Vec<TestOrder>,
}

impl MockWorker {
    pub(crate) async fn join(rig: &Rig, id: u64) -> Self {
        rig.execute(KEEP_ALIVE).await;
        let mut worker = Self::default();
        (worker.request.worker, worker.request.name) = (id, format!("worker-{id}"));
        worker.request.accepts_copies = true;
        worker.poll(rig).await;
        worker
    }

    /// Returns how many pages it has got.
    pub(super) async fn poll(&mut self, rig: &Rig) -> usize {
        let (token, mut pages) = (
            IntegrationKey::from_bytes(INTEGRATION_KEY).token(),
            Vec::new(),
        );
        loop {
            let call = rig.call(Method::POST, POLL_PATH).by(token.expose());
            let response = call.json(&json!(self.request)).expect(200).await;
            let response: PollResponse = serde_json::from_str(&response.text).unwrap();
            (self.request.statuses, self.request.test_results) = (Vec::new(), Vec::new());
            self.request.after = response.page.as_ref().and_then(|page| page.next);
            self.tests.extend(response.tests);
            pages.extend(response.page);
            if self.request.after.is_none() {
                break;
            }
        }
        if let Some(first) = pages.first() {
            self.request.version = Some(first.version.clone());
            self.changed.clone_from(&first.only);
            self.assignments = pages
                .iter()
                .flat_map(|page| page.assignments.clone())
                .collect();
        }
        pages.len()
    }

    /// Its first assignment after a poll.
    pub(crate) async fn first(&mut self, rig: &Rig) -> Assignment {
        self.poll(rig).await;
        self.assignments[0].clone()
    }

    /// Reports the consumers that it knows as active, with this change.
    pub(crate) async fn report(&mut self, rig: &Rig, change: impl Fn(&mut ConsumerStatus)) {
        for assignment in &self.assignments {
            let mut status = ConsumerStatus::starting(assignment, u64::MAX);
            (status.state, status.subscribed) = (ConsumerState::Active, true);
            change(&mut status);
            self.request.statuses.push(status);
        }
        self.poll(rig).await;
    }

    /// Subscribes to everything, and passes each test with `message`, until `work` is done.
    pub(crate) async fn serve_during<T>(
        &mut self,
        rig: &Rig,
        message: &str,
        work: impl Future<Output = T>,
    ) -> T {
        // A poll that was cancelled could still claim the next test.
        let is_done = Cell::new(false);
        let serving = async {
            while !is_done.get() {
                self.pass_tests(message);
                self.report(rig, |_| ()).await;
            }
        };
        tokio::join!(work.inspect(|_| is_done.set(true)), serving).0
    }

    /// Returns whether it had any. The next poll has the results.
    pub(super) fn pass_tests(&mut self, message: &str) -> bool {
        let pass = |order: TestOrder| TestResult {
            id: order.id,
            result: IntegrationTest::new(true, message.to_owned(), 7),
            summary: None,
        };
        self.request.test_results = self.tests.drain(..).map(pass).collect();
        !self.request.test_results.is_empty()
    }

    pub(crate) async fn be_silent_for(&self, rig: &Rig, seconds: u32) {
        let id = self.request.worker;
        rig.execute(&format!("update integration_workers set seen_at = now() - interval '{seconds} s' where worker_id = {id}")).await;
    }
}
