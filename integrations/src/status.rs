//! What a consumer says about itself.

use std::sync::Arc;

use parking_lot::Mutex;
use tessera_api_types::worker::{
    Assignment, ConsumerError, ConsumerState, ConsumerStatus, TEXT_BYTES_MAX,
};
use tokio::sync::Notify;

use crate::failure::Failure;
use crate::metrics::{Metrics, Outcome};
use crate::system::{now_ms, random};

/// The two ends of a consumer, which fail and recover independently.
#[derive(Debug, Clone, Copy)]
pub(crate) enum End {
    Source,
    Target,
}

/// Written by a consumer, and read for each poll.
#[derive(Debug)]
pub(crate) struct Status {
    progress: Mutex<Progress>,
    target_kind: &'static str,
    metrics: Arc<Metrics>,
    /// Asks for an early poll.
    news: Arc<Notify>,
}

#[derive(Debug)]
struct Progress {
    status: ConsumerStatus,
    /// For each [`End`].
    is_failing: [bool; 2],
    notices: [Option<String>; 2],
    /// The state of a consumer that delivers nothing on purpose.
    halted: Option<ConsumerState>,
}

impl Progress {
    fn state(&self) -> ConsumerState {
        match self.halted {
            Some(state) => state,
            None if self.is_failing.contains(&true) => ConsumerState::Failing,
            None if self.status.subscribed => ConsumerState::Active,
            None => ConsumerState::Starting,
        }
    }
}

impl Status {
    pub(crate) fn new(assignment: &Assignment, metrics: Arc<Metrics>, news: Arc<Notify>) -> Self {
        Self {
            progress: Mutex::new(Progress {
                status: ConsumerStatus::starting(assignment, random()),
                is_failing: [false; 2],
                notices: [None, None],
                halted: None,
            }),
            target_kind: assignment.target.kind(),
            metrics,
            news,
        }
    }

    pub(crate) fn read(&self) -> ConsumerStatus {
        self.progress.lock().status.clone()
    }

    /// Begins to follow another assignment. The totals go on.
    pub(crate) fn follow(&self, assignment: &Assignment) {
        self.change(|progress| {
            progress.status.revision = assignment.revision;
            progress.status.subscribed = false;
            progress.status.notice = None;
            progress.notices = [None, None];
            progress.is_failing = [false; 2];
            progress.halted = assignment.paused.then_some(ConsumerState::Paused);
        });
    }

    pub(crate) fn note_subscribed(&self) {
        self.change(|progress| progress.status.subscribed = true);
    }

    pub(crate) fn note_working(&self, end: End) {
        self.change(|progress| progress.is_failing[end as usize] = false);
    }

    pub(crate) fn note_failing(&self, end: End, failure: &Failure) {
        self.note_error(failure);
        self.change(|progress| progress.is_failing[end as usize] = true);
    }

    /// Notes an error after which the consumer goes on.
    pub(crate) fn note_error(&self, failure: &Failure) {
        let error = error_now(&failure.to_string(), &failure.summary);
        self.change(|progress| progress.status.last_error = Some(error));
    }

    pub(crate) fn note_dead_letter(&self) {
        self.change(|progress| progress.status.last_dead_letter_ms = Some(now_ms()));
    }

    pub(crate) fn set_oldest_waiting(&self, published_ms: Option<u64>) {
        self.change(|progress| progress.status.oldest_waiting_ms = published_ms);
    }

    /// Notes that messages may be missing, which nobody can count.
    pub(crate) fn note_possible_loss(&self, text: &str) {
        let loss = error_now(text, text);
        self.change(|progress| progress.status.possible_loss = Some(loss));
    }

    pub(crate) fn count_retained_copies(&self, messages: u64) {
        self.change(|progress| progress.status.retained_copied += messages);
    }

    pub(crate) fn count_taken_back(&self, dead_letters: u64) {
        self.change(|progress| progress.status.taken_back += dead_letters);
    }

    pub(crate) fn note_resent(&self, order: u64) {
        self.change(|progress| progress.status.resent = order);
    }

    pub(crate) fn set_notice(&self, end: End, notice: Option<String>) {
        self.change(|progress| {
            progress.notices[end as usize] = notice;
            let all = progress.notices.iter().flatten().cloned();
            let joined = all.reduce(|first, second| format!("{first} {second}"));
            progress.status.notice = joined.as_deref().map(for_tenant);
        });
    }

    pub(crate) fn halt(&self, state: ConsumerState) {
        self.change(|progress| progress.halted = Some(state));
    }

    pub(crate) fn count(&self, outcome: Outcome, messages: u64) {
        if messages == 0 {
            return;
        }
        self.metrics.count(self.target_kind, outcome, messages);
        self.change(|progress| match outcome {
            Outcome::Delivered => {
                progress.status.delivered += messages;
                progress.status.last_delivered_ms = Some(now_ms());
            }
            Outcome::Dropped => progress.status.dropped += messages,
            Outcome::Looped => progress.status.looped += messages,
            Outcome::DeadLetter => progress.status.set_aside += messages,
            Outcome::Repeated => {}
        });
    }

    fn change(&self, change: impl FnOnce(&mut Progress)) {
        let mut progress = self.progress.lock();
        let before = awaited_part(&progress.status);
        change(&mut progress);
        progress.status.state = progress.state();
        if awaited_part(&progress.status) != before {
            self.news.notify_one();
        }
    }
}

fn error_now(message: &str, summary: &str) -> ConsumerError {
    ConsumerError {
        at_ms: now_ms(),
        message: for_tenant(message),
        summary: Some(for_tenant(summary)),
    }
}

/// The members for whose change a caller of the API may be waiting.
pub(crate) const fn awaited_part(status: &ConsumerStatus) -> (u64, ConsumerState, bool, u64) {
    (
        status.revision,
        status.state,
        status.subscribed,
        status.resent,
    )
}

/// Makes one bounded line of a text, which may quote a target.
pub(crate) fn for_tenant(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES_MAX)].replace(char::is_control, " ")
}

#[cfg(test)]
pub(crate) mod tests {
    use serde_json::json;
    use tessera_tenancy::{ObjectId, TenantId};

    use super::*;

    pub(crate) fn assignment() -> Assignment {
        let assignment = json!({
            "tenant": TenantId::from_bytes([1; 16]), "tenant_slug": "acme",
            "integration": ObjectId::from_bytes([2; 16]), "name": "archive", "revision": 1,
            "consumer": 0, "consumers": 1, "filters": ["a/#"], "former_filters": ["b/#"], "paused": false,
            "target": {"mqtt": {"url": "mqtt://127.0.0.1"}},
            "login": {"username": "u", "password": "p"},
        });
        serde_json::from_value(assignment).unwrap()
    }

    #[test]
    fn a_consumer_is_active_only_while_both_ends_work() {
        let status = Status::new(
            &assignment(),
            Arc::new(Metrics::new().unwrap()),
            Arc::default(),
        );
        assert_eq!(status.read().state, ConsumerState::Starting);
        let failure = Failure::unreached("no\0table").with_response("21.5".to_owned());
        status.note_failing(End::Target, &failure);
        status.note_subscribed();
        assert_eq!(status.read().state, ConsumerState::Failing);
        status.note_working(End::Target);
        assert_eq!(status.read().state, ConsumerState::Active);
        let error = status.read().last_error.unwrap();
        assert_eq!(error.message, "no table. Response: 21.5");
        assert_eq!(error.summary.unwrap(), "no table");
    }

    #[test]
    fn a_long_text_is_cut_between_characters() {
        assert_eq!(
            for_tenant(&"€".repeat(1_000)),
            "€".repeat(TEXT_BYTES_MAX / 3)
        );
    }
}
