//! How healthy a tenant is, by what nodes and workers have last reported of it.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;
use tessera_tenancy::LimitCode;
use tessera_tenancy::findings::{
    DeadLetters, EndingSessions, Fill, Finding, OldBacklog, Storage, WhenFull,
};

/// From this share of a limit on, in percent, a tenant is near it.
pub const NEAR_PERCENT: i32 = 80;
/// How long dropped messages and exceeded limits count as a problem.
pub const COUNTS_FOR: Duration = Duration::from_hours(1);
/// The limits near which owners get a mail.
pub const MAILED_LIMITS: [LimitCode; 2] = [LimitCode::SessionBytes, LimitCode::RetainedBytes];
/// If usage falls and rises again, the next mail about that limit waits for so long after the last one.
pub const MAIL_AGAIN_AFTER: Duration = Duration::from_hours(1);
/// Messages find no room now if the limit was exceeded within this time. Nodes report that every five seconds.
const FULL_FOR: Duration = Duration::from_secs(15);
/// How long a session that has expired with messages is named. That outlasts a weekend.
const EXPIRED_FOR: Duration = Duration::from_hours(3 * 24);
/// How long a failed request of a webhook counts. While events wait, the next one comes within an hour.
const WEBHOOK_FAILS_FOR: Duration = Duration::from_hours(2);
/// An active integration is behind if a message has waited for longer.
const BEHIND_AFTER: Duration = Duration::from_mins(1);
/// The last check of an integration proves nothing once the next one is so late.
const OVERDUE_AFTER: Duration = Duration::from_secs(15);
/// Drops that a client has chosen. Nodes tell the sessions that end against its will apart: [`Reports::expired`].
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

/// A finding of a node.
#[derive(Debug, Clone, Deserialize)]
pub struct AgedFinding {
    finding: Finding,
    /// Since it was reported.
    age_ms: f64,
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
    /// The limits that it has exceeded within [`COUNTS_FOR`], each with the milliseconds since the last time.
    pub exceeded_limits: BTreeMap<String, f64>,
    /// The limits of which it uses anything.
    pub used_limits: Vec<String>,
    /// The last finding about each thing that is wrong.
    pub findings: Vec<AgedFinding>,
    /// When all this was read, in Unix milliseconds.
    pub now_ms: u64,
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
            || self.full().is_some()
            || self.expired_within(COUNTS_FOR).is_some()
    }

    fn needs_attention(&self, reporters: Reporters) -> bool {
        self.count(CheckedState::Active, reporters) < self.integrations.len()
            || self.is_integration_behind(reporters)
            || self.old_backlog().is_some()
            || self.dead_letters().is_some()
            || self.filling().next().is_some()
            || self.expiring().is_some()
            || self.expired().is_some()
            || self.failing_webhooks().next().is_some()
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

    /// The limits on stored messages of which much is used, the fullest first.
    pub fn fills(&self) -> impl Iterator<Item = &Fill> {
        let all = self.storage().into_iter().flat_map(|of| &of.fills);
        all.filter(|fill| match fill.is_of_retained() {
            true => self.uses(LimitCode::RetainedBytes),
            false => self.uses(LimitCode::SessionBytes),
        })
    }

    /// The one at which messages find no room now.
    pub fn full(&self) -> Option<&Fill> {
        self.fills().find(|fill| {
            let age_ms = self.exceeded_limits.get(&fill.limit);
            age_ms.is_some_and(|age_ms| *age_ms < millis(FULL_FOR))
        })
    }

    /// Whether publishers wait or are refused at that one.
    pub fn holds_publishers(&self) -> bool {
        self.full()
            .is_some_and(|fill| fill.when_full != WhenFull::Drops)
    }

    /// The other ones of which [`NEAR_PERCENT`] or more is used.
    pub fn filling(&self) -> impl Iterator<Item = &Fill> {
        let (full, percent_min) = (self.full(), u64::from(NEAR_PERCENT.unsigned_abs()));
        self.fills()
            .filter(move |fill| fill.percent() >= percent_min && Some(*fill) != full)
    }

    /// The dead letters that remain, however old they are.
    pub fn dead_letters(&self) -> Option<&DeadLetters> {
        self.queues()?.dead_letters.as_ref()
    }

    /// A backlog whose oldest message has waited for more than a minute, whatever its worker says.
    pub fn old_backlog(&self) -> Option<&OldBacklog> {
        let backlog = self.queues()?.oldest_backlog.as_ref()?;
        let age = Duration::from_millis(self.now_ms.saturating_sub(backlog.since_ms));
        (age > BEHIND_AFTER).then_some(backlog)
    }

    /// The offline sessions with messages that expire within a day.
    pub fn expiring(&self) -> Option<&EndingSessions> {
        self.queues()?.expiring.as_ref()
    }

    /// The sessions that have last expired with messages, if that was lately.
    pub fn expired(&self) -> Option<&EndingSessions> {
        self.expired_within(EXPIRED_FOR)
    }

    /// The names of the event webhooks whose last request has failed.
    pub fn failing_webhooks(&self) -> impl Iterator<Item = &str> {
        self.findings_within(WEBHOOK_FAILS_FOR)
            .filter_map(|finding| {
                let Finding::Webhook {
                    name,
                    is_failing: true,
                    ..
                } = finding
                else {
                    return None;
                };
                Some(name.as_str())
            })
    }

    fn expired_within(&self, time: Duration) -> Option<&EndingSessions> {
        self.findings_within(time).find_map(|finding| {
            let Finding::Expired(sessions) = finding else {
                return None;
            };
            Some(sessions)
        })
    }

    fn storage(&self) -> Option<&Storage> {
        self.findings.iter().find_map(|aged| {
            let Finding::Storage(storage) = &aged.finding else {
                return None;
            };
            Some(storage)
        })
    }

    /// A new leader reports no findings of a tenant that stores nothing, so those of the former one end with the usage.
    fn queues(&self) -> Option<&Storage> {
        self.storage()
            .filter(|_| self.uses(LimitCode::SessionBytes))
    }

    fn uses(&self, limit: LimitCode) -> bool {
        self.used_limits.iter().any(|name| name == limit.name())
    }

    fn findings_within(&self, time: Duration) -> impl Iterator<Item = &Finding> {
        let recent = self
            .findings
            .iter()
            .filter(move |aged| aged.age_ms < millis(time));
        recent.map(|aged| &aged.finding)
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
            ("waiting_age_ms", json!(60_000), Healthy),
            ("waiting_age_ms", json!(60_001), Warning),
        ] {
            let reports = with_integration(member, value.clone());
            assert_eq!(reports.severity(SERVING), expected, "{member}: {value}");
        }
    }

    const HOUR_MS: u64 = 3_600_000;

    fn with_finding(finding: &Value, age_ms: u64) -> Reports {
        let aged = json!({"finding": finding, "age_ms": age_ms});
        Reports {
            findings: vec![serde_json::from_value(aged).unwrap()],
            used_limits: vec!["session_bytes".to_owned()],
            now_ms: 100_000,
            ..Reports::default()
        }
    }

    #[test]
    fn a_tenant_is_not_healthy_while_messages_are_missing() {
        let session = json!({"client_id": "c", "messages": 1, "at_ms": 2, "others": 0});
        let mut expired = session.clone();
        expired["of"] = json!("expired");
        let letters = json!({"of": "storage", "dead_letters": {"integration": "db", "messages": 1, "others": 0}});
        let backlog = |since_ms| json!({"of": "storage", "oldest_backlog": {"integration": "db", "since_ms": since_ms}});
        let id = tessera_tenancy::ObjectId::from_bytes([1; 16]);
        let webhook = json!({"of": "webhook", "id": id, "name": "w", "is_failing": true});
        for (finding, age_ms, expected) in [
            (&letters, 1_000 * HOUR_MS, Warning),
            (&backlog(40_000), 0, Healthy),
            (&backlog(39_999), 0, Warning),
            (&json!({"of": "storage", "expiring": session}), 0, Warning),
            (&expired, 0, Failing),
            (&expired, 62 * HOUR_MS, Warning),
            (&expired, 72 * HOUR_MS, Healthy),
            (&webhook, HOUR_MS, Warning),
            (&webhook, 2 * HOUR_MS, Healthy),
            (&json!({"of": "a later kind"}), 0, Healthy),
        ] {
            let severity = with_finding(finding, age_ms).severity(SERVING);
            assert_eq!(severity, expected, "{finding} {age_ms}");
        }
        let mut emptied = with_finding(&letters, 0);
        emptied.used_limits.clear();
        assert_eq!(emptied.severity(SERVING), Healthy);
    }

    #[test]
    fn publishers_wait_only_while_nodes_keep_reporting_the_limit() {
        for (usage, when_full, exceeded_ms, expected) in [
            (79, "waits", None, (Healthy, false)),
            (80, "waits", None, (Warning, false)),
            (99, "waits", Some(14_999.0), (Failing, true)),
            (99, "waits", Some(15_000.0), (Warning, false)),
            (99, "drops", Some(0.0), (Failing, false)),
        ] {
            let fill = json!({"limit": "session_bytes", "value": 100, "usage": usage, "when_full": when_full});
            let mut reports = with_finding(&json!({"of": "storage", "fills": [fill]}), 0);
            let exceeded = exceeded_ms.map(|age_ms| ("session_bytes".to_owned(), age_ms));
            reports.exceeded_limits.extend(exceeded);
            let found = (reports.severity(SERVING), reports.holds_publishers());
            assert_eq!(found, expected, "{fill} {exceeded_ms:?}");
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
