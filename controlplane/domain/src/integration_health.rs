//! Decides when a customer gets an alert about an integration.
//!
//! An **episode** begins with an alert that the integration is failing or dropping, has each of these once, and ends with
//! the alert that it has recovered. Time in which it fails adds up, and time in which it works takes only a part of that
//! back. So a target that works now and then, or a worker that restarts, neither hides a failure nor causes more alerts.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tessera_tenancy::event_request::AlertKind;

/// How long an integration fails before its alert.
const FAILING_MS: u64 = 5 * 60 * 1_000;
/// How long it must work to have recovered.
const RECOVERY_MS: u64 = 5 * 60 * 1_000;
/// So many seconds of work take back one second of failure.
const WORK_PER_FAILURE: u64 = 4;
/// Changes order a check at once. This interval is for the few that nothing reports, such as the loss of a server key.
const CHECK_INTERVAL_MS: u64 = 60 * 60 * 1_000;

/// What an integration does, as far as alerts are concerned.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Condition {
    /// It delivers what there is.
    #[default]
    Working,
    /// It should deliver, and does not.
    Failing,
    /// Its customer has paused it, or its tenant is suspended.
    Paused,
}

/// What is remembered of an integration between two checks. Its JSON is stored.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Health {
    /// At the last check.
    condition: Condition,
    /// The time of failure that work has not taken back yet.
    failed_ms: u64,
    /// How long it has worked without an interruption.
    worked_ms: u64,
    /// How long it must still work after a loss or a pause.
    probation_ms: u64,
    episode: Option<Episode>,
    /// How many alerts it has had.
    alerts: u64,
    /// The time of the last possible loss that a check has seen.
    possible_loss_ms: Option<u64>,
}

/// Which alerts an episode has had.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Episode {
    is_failing: bool,
    is_dropping: bool,
}

/// What a check finds.
#[derive(Debug, Clone, Copy, Default)]
pub struct Observation {
    /// Since the last check.
    pub elapsed: Duration,
    /// From now on.
    pub condition: Condition,
    /// Messages that were dropped since the last check.
    pub dropped: u64,
    /// When messages were last possibly lost, in Unix milliseconds.
    pub possible_loss_ms: Option<u64>,
}

impl Health {
    /// Returns the alerts that are due, each with its number.
    pub fn check(&mut self, found: Observation) -> Vec<(AlertKind, u64)> {
        self.pass(u64::try_from(found.elapsed.as_millis()).unwrap_or(u64::MAX));
        self.enter(found.condition);
        let has_lost = found.dropped > 0 || found.possible_loss_ms > self.possible_loss_ms;
        self.possible_loss_ms = found.possible_loss_ms;
        let mut kinds = Vec::new();
        if self.condition == Condition::Failing && self.failed_ms >= FAILING_MS {
            let episode = self.episode.get_or_insert_default();
            let is_new = !std::mem::replace(&mut episode.is_failing, true);
            kinds.extend(is_new.then_some(AlertKind::Failing));
        }
        if has_lost {
            self.probation_ms = RECOVERY_MS;
            let episode = self.episode.get_or_insert_default();
            let is_new = !std::mem::replace(&mut episode.is_dropping, true);
            kinds.extend(is_new.then_some(AlertKind::Dropping));
        }
        if self.condition == Condition::Working && self.recovers_in_ms() == 0 {
            kinds.extend(self.episode.take().map(|_| AlertKind::Recovered));
        }
        let numbered = kinds.into_iter().map(|kind| {
            self.alerts += 1;
            (kind, self.alerts)
        });
        numbered.collect()
    }

    /// When to check again if nothing changes.
    pub fn next_check_in(&self) -> Duration {
        let is_failure_known = self.episode.is_some_and(|episode| episode.is_failing);
        Duration::from_millis(match self.condition {
            Condition::Failing if is_failure_known => RECOVERY_MS,
            Condition::Failing => FAILING_MS.saturating_sub(self.failed_ms),
            Condition::Working if self.episode.is_some() => self.recovers_in_ms(),
            Condition::Working | Condition::Paused => CHECK_INTERVAL_MS,
        })
    }

    /// Lets time pass in the condition of the last check.
    fn pass(&mut self, ms: u64) {
        match self.condition {
            Condition::Failing => {
                self.failed_ms = self.failed_ms.saturating_add(ms).min(FAILING_MS);
            }
            Condition::Working => {
                self.worked_ms = self.worked_ms.saturating_add(ms).min(RECOVERY_MS);
                self.probation_ms = self.probation_ms.saturating_sub(ms);
                self.failed_ms = match self.worked_ms {
                    RECOVERY_MS => 0,
                    _ => self.failed_ms.saturating_sub(ms / WORK_PER_FAILURE),
                };
            }
            Condition::Paused => {}
        }
    }

    fn enter(&mut self, condition: Condition) {
        self.condition = condition;
        if condition != Condition::Working {
            self.worked_ms = 0;
        }
        if condition == Condition::Paused {
            self.failed_ms = 0;
            // Who resumes expects that it works, and must hear again if it does not.
            if let Some(episode) = &mut self.episode {
                episode.is_failing = false;
                self.probation_ms = RECOVERY_MS;
            }
        }
    }

    /// How long it must work from now on to have recovered.
    fn recovers_in_ms(&self) -> u64 {
        let taken_back_ms = self.failed_ms.saturating_mul(WORK_PER_FAILURE);
        let uninterrupted_ms = RECOVERY_MS.saturating_sub(self.worked_ms);
        taken_back_ms.min(uninterrupted_ms).max(self.probation_ms)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A condition, the messages that are dropped at its beginning, and its length in seconds.
    type Phase = (Condition, u64, u64);

    const fn failing(seconds: u64) -> Phase {
        (Condition::Failing, 0, seconds)
    }

    const fn working(seconds: u64) -> Phase {
        (Condition::Working, 0, seconds)
    }

    /// Checks at the beginning of each phase, and whenever [`Health::next_check_in`] says. Returns each alert with its second.
    fn alerts(phases: &[Phase]) -> Vec<(AlertKind, u64)> {
        let (mut health, mut alerts) = (Health::default(), Vec::new());
        let (mut checked_at, mut now) = (Duration::ZERO, Duration::ZERO);
        for &(condition, mut dropped, seconds) in phases {
            let end = now + Duration::from_secs(seconds);
            while now < end {
                let found = Observation {
                    elapsed: now - checked_at,
                    condition,
                    dropped: std::mem::take(&mut dropped),
                    possible_loss_ms: None,
                };
                for (kind, number) in health.check(found) {
                    alerts.push((kind, now.as_secs()));
                    assert_eq!(number, alerts.len() as u64);
                }
                assert!(!health.next_check_in().is_zero());
                checked_at = now;
                now = end.min(now + health.next_check_in());
            }
        }
        alerts
    }

    #[test]
    fn a_failure_has_one_alert_after_five_minutes_and_one_at_its_end() {
        assert_eq!(alerts(&[failing(299), working(9_000), failing(299)]), []);
        assert_eq!(
            alerts(&[failing(9_000), working(9_000)]),
            [(AlertKind::Failing, 300), (AlertKind::Recovered, 9_300)]
        );
    }

    #[test]
    fn a_target_that_flaps_has_one_alert() {
        let flapping = [failing(30), working(30)].repeat(500);
        assert_eq!(alerts(&flapping), [(AlertKind::Failing, 787)]);
    }

    #[test]
    fn short_failures_neither_add_up_nor_prevent_a_recovery() {
        let mut phases = [failing(2), working(118)].repeat(500);
        assert_eq!(alerts(&phases), []);
        phases.insert(0, failing(600));
        let kinds: Vec<AlertKind> = alerts(&phases).iter().map(|(kind, _)| *kind).collect();
        assert_eq!(kinds, [AlertKind::Failing, AlertKind::Recovered]);
    }

    #[test]
    fn a_pause_is_neither_a_failure_nor_a_recovery() {
        let paused = |dropped| (Condition::Paused, dropped, 9_000);
        assert_eq!(
            alerts(&[failing(200), paused(0), paused(7), paused(7), working(301)]),
            [(AlertKind::Dropping, 9_200), (AlertKind::Recovered, 27_500)]
        );
        assert_eq!(
            alerts(&[failing(400), paused(0), working(1), failing(400)]),
            [(AlertKind::Failing, 300), (AlertKind::Failing, 9_701)]
        );
    }

    #[test]
    fn its_stored_form_is_golden() {
        let golden = concat!(
            r#"{"condition":"failing","failed_ms":1,"worked_ms":2,"probation_ms":3,"#,
            r#""episode":{"is_failing":true,"is_dropping":false},"alerts":4,"possible_loss_ms":5}"#
        );
        let health: Health = serde_json::from_str(golden).unwrap();
        assert_eq!(serde_json::to_string(&health).unwrap(), golden);
    }

    fn phase() -> impl Strategy<Value = Phase> {
        let condition = prop_oneof![Just(Condition::Working), Just(Condition::Failing)];
        let dropped = prop_oneof![5 => Just(0_u64), 1 => Just(1_u64)];
        (condition, dropped, prop_oneof![1..20_u64, 1..700_u64])
    }

    proptest! {
        #[test]
        fn all_trouble_is_in_an_episode_that_lasts_five_minutes_and_repeats_no_alert(
            phases in prop::collection::vec(phase(), 1..60),
        ) {
            let alerts = alerts(&[&phases[..], &[working(301)]].concat());
            let episodes = || alerts.split_inclusive(|(kind, _)| *kind == AlertKind::Recovered);
            for episode in episodes() {
                let (first, last) = (episode[0], episode[episode.len() - 1]);
                prop_assert!(last.0 == AlertKind::Recovered && last.1 >= first.1 + 300);
                prop_assert!(episode.len() == 2 || (episode.len() == 3 && first.0 != episode[1].0));
            }
            let is_known = |wanted: AlertKind, second: u64| episodes().any(|episode| {
                episode.iter().any(|(kind, at)| *kind == wanted && *at <= second) && episode[episode.len() - 1].1 >= second
            });
            let mut begin = 0;
            for (condition, dropped, seconds) in phases {
                prop_assert!(dropped == 0 || is_known(AlertKind::Dropping, begin));
                prop_assert!(condition != Condition::Failing || seconds <= 300 || is_known(AlertKind::Failing, begin + 300));
                begin += seconds;
            }
        }
    }
}
