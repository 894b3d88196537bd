//! How healthy a tenant is, by what nodes and workers have last reported of it.

use std::time::Duration;

use serde::Deserialize;

/// From this share of a limit on, in percent, a tenant is near it.
pub const NEAR_PERCENT: i32 = 80;
/// How long dropped messages, dead letters and exceeded limits count as a problem.
pub const COUNTS_FOR: Duration = Duration::from_hours(1);
/// An active integration is behind if a message has waited for longer.
const BEHIND_AFTER: Duration = Duration::from_mins(1);
/// The last check of an integration proves nothing once the next one is so late.
const OVERDUE_AFTER: Duration = Duration::from_secs(15);
/// Drops that are no problem: a client chooses when its messages and its session expire.
const CHOSEN_DROPS: [&str; 2] = ["expired", "session_ended"];
/// Drops of messages that were invalid, or that the tenant's policies deny. Nothing was lost against its will.
const REFUSALS: [&str; 2] = ["refused", "not_authorized"];

/// Who reports at present.
#[derive(Debug, Clone, Copy)]
pub struct Reporters {
    /// The fingerprint of the integration workers that are alive, if any is.
    pub workers: Option<u64>,
    /// Whether any node reports, and can serve devices.
    pub has_nodes: bool,
    /// Whether a node reports a range without a quorum. Only nodes know which tenants have data there.
    pub lacks_quorum: bool,
}

/// How bad the problems of a tenant are. Cursors have the numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    /// Messages do not arrive.
    Failing = 2,
    /// Something needs attention.
    Warning = 1,
    /// There are none.
    Healthy = 0,
}

impl Severity {
    /// The worst first.
    pub const ALL: [Self; 3] = [Self::Failing, Self::Warning, Self::Healthy];
}

/// The state of an integration, as if its tenant were active.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckedState {
    /// It delivers.
    Active,
    /// It tries again after an error.
    Failing,
    /// Somebody has paused it.
    Paused,
    /// No worker is alive.
    NoWorker,
    /// It is not known to deliver.
    #[serde(other)]
    Starting,
}

/// What the last check of an integration has found. An age is negative if a worker's clock is ahead.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct IntegrationCheck {
    state: CheckedState,
    /// The fingerprint of the workers that were alive then, as the database stores it.
    workers: i64,
    /// How late the next check is.
    overdue_ms: f64,
    /// It has lost messages, and has not recovered yet.
    is_dropping: bool,
    dead_letter_age_ms: Option<f64>,
    /// The age of the oldest message that it is trying to deliver.
    waiting_age_ms: Option<f64>,
}

impl IntegrationCheck {
    fn present_state(&self, reporters: Reporters) -> CheckedState {
        // A check that is overdue, or that other workers have passed, proves nothing.
        let is_current = reporters.workers == Some(self.workers.cast_unsigned())
            && self.overdue_ms <= millis(OVERDUE_AFTER);
        if self.state == CheckedState::Paused {
            CheckedState::Paused
        } else if reporters.workers.is_none() {
            CheckedState::NoWorker
        } else if is_current || self.state == CheckedState::Failing {
            self.state
        } else {
            CheckedState::Starting
        }
    }
}

/// What is known of one tenant.
#[derive(Debug, Clone, Default)]
pub struct Reports {
    /// The operator has suspended it or its organization, or a limit of the organization stops it.
    pub is_stopped_by_operator: bool,
    /// Its organization has suspended it.
    pub is_suspended_by_owner: bool,
    /// Its own spend limit stops it.
    pub is_at_own_limit: bool,
    /// Why its template cannot be applied.
    pub template_error: Option<String>,
    /// Its connections at the last report.
    pub connections: u64,
    /// The limits of which it uses [`NEAR_PERCENT`] or more.
    pub near_limits: Vec<String>,
    /// The limits that it has exceeded within [`COUNTS_FOR`].
    pub exceeded_limits: Vec<String>,
    /// All reasons for which nodes have dropped its messages within [`COUNTS_FOR`].
    pub drop_reasons: Vec<String>,
    /// One for each of its integrations.
    pub integrations: Vec<IntegrationCheck>,
}

impl Reports {
    /// What all of it amounts to.
    pub fn severity(&self, reporters: Reporters) -> Severity {
        if self.is_stopped_by_operator {
            Severity::Failing
        } else if self.is_suspended_by_owner {
            // The owner wants no messages to arrive.
            Severity::Warning
        } else if self.is_failing(reporters) {
            Severity::Failing
        } else if self.needs_attention(reporters) {
            Severity::Warning
        } else {
            Severity::Healthy
        }
    }

    fn is_failing(&self, reporters: Reporters) -> bool {
        self.is_at_own_limit
            || !reporters.has_nodes
            || reporters.lacks_quorum
            || self.template_error.is_some()
            || self.count(CheckedState::Failing, reporters) > 0
            || self.count(CheckedState::NoWorker, reporters) > 0
            || self.is_integration_dropping()
            || self.losses().next().is_some()
    }

    fn needs_attention(&self, reporters: Reporters) -> bool {
        self.count(CheckedState::Active, reporters) < self.integrations.len()
            || self.is_integration_behind(reporters)
            || self.has_dead_letters()
            || !self.near_limits.is_empty()
            || !self.exceeded_limits.is_empty()
            || self.refusals().next().is_some()
    }

    /// How many integrations have this state.
    pub fn count(&self, state: CheckedState, reporters: Reporters) -> usize {
        let all = self.integrations.iter();
        all.filter(|one| one.present_state(reporters) == state)
            .count()
    }

    /// The reasons for which messages were lost against the tenant's will.
    pub fn losses(&self) -> impl Iterator<Item = &str> {
        let all = self.drop_reasons.iter().map(String::as_str);
        all.filter(|reason| !CHOSEN_DROPS.contains(reason) && !REFUSALS.contains(reason))
    }

    /// The reasons for which invalid or denied messages were dropped.
    pub fn refusals(&self) -> impl Iterator<Item = &str> {
        let all = self.drop_reasons.iter().map(String::as_str);
        all.filter(|reason| REFUSALS.contains(reason))
    }

    /// Whether an integration has lost messages, and has not recovered yet.
    pub fn is_integration_dropping(&self) -> bool {
        self.integrations.iter().any(|one| one.is_dropping)
    }

    /// Whether an integration has made a dead letter within [`COUNTS_FOR`].
    pub fn has_dead_letters(&self) -> bool {
        let all = self.integrations.iter();
        all.filter_map(|one| one.dead_letter_age_ms)
            .any(|age| age < millis(COUNTS_FOR))
    }

    /// Whether an active integration has a message that has waited for more than a minute.
    pub fn is_integration_behind(&self, reporters: Reporters) -> bool {
        let all = self.integrations.iter();
        all.filter(|one| one.present_state(reporters) == CheckedState::Active)
            .any(|one| one.waiting_age_ms > Some(millis(BEHIND_AFTER)))
    }
}

fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1_000.0
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::Severity::{Failing, Healthy, Warning};
    use super::*;

    const SERVING: Reporters = Reporters {
        workers: Some(7),
        has_nodes: true,
        lacks_quorum: false,
    };

    fn with_integration(member: &str, value: Value) -> Reports {
        let mut check =
            json!({"state": "active", "workers": 7, "overdue_ms": -900.5, "is_dropping": false});
        check[member] = value;
        Reports {
            integrations: vec![serde_json::from_value(check).unwrap()],
            ..Reports::default()
        }
    }

    #[test]
    fn an_integration_is_healthy_only_while_a_current_check_shows_that_it_delivers() {
        for (member, value, expected) in [
            ("state", json!("active"), Healthy),
            ("state", json!("failing"), Failing),
            ("state", json!("paused"), Warning),
            ("state", json!("of_a_later_version"), Warning),
            ("workers", json!(8), Warning),
            ("overdue_ms", json!(15_000), Healthy),
            ("overdue_ms", json!(15_001), Warning),
            ("is_dropping", json!(true), Failing),
            ("dead_letter_age_ms", json!(3_599_999), Warning),
            ("dead_letter_age_ms", json!(3_600_000), Healthy),
            ("waiting_age_ms", json!(60_000), Healthy),
            ("waiting_age_ms", json!(60_001), Warning),
        ] {
            let reports = with_integration(member, value.clone());
            assert_eq!(reports.severity(SERVING), expected, "{member}: {value}");
        }
    }

    #[test]
    fn only_a_paused_integration_needs_no_worker() {
        let no_workers = Reporters {
            workers: None,
            ..SERVING
        };
        let severity = |state| with_integration("state", json!(state)).severity(no_workers);
        assert_eq!(["active", "paused"].map(severity), [Failing, Warning]);
    }

    #[test]
    fn a_drop_is_as_bad_as_its_reason_and_the_owners_suspension_hides_it() {
        for (reason, expected) in [
            ("expired", Healthy),
            ("not_authorized", Warning),
            ("queue_full", Failing),
        ] {
            let mut reports = Reports {
                drop_reasons: vec![reason.to_owned()],
                ..Reports::default()
            };
            assert_eq!(reports.severity(SERVING), expected, "{reason}");
            reports.is_suspended_by_owner = true;
            assert_eq!(reports.severity(SERVING), Warning, "{reason}");
        }
    }
}
