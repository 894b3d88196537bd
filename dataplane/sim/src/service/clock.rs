//! The system clock of a simulated machine, which may be wrong, and what its node has saved of its own clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_shard::{ClusterClock, NODES_PER_SLICE, SavedClock};
use tessera_tenancy::NodeId;
use tokio::time::Instant;

use crate::invariants::time_never_jumps;
use crate::rng::Rng;
use crate::service::environment::Environment;

/// The date at which every run begins, in Unix milliseconds.
const BEGUN_MS: u64 = 1_700_000_000_000;
/// How many minutes a wrong clock is ahead. 0: somebody has corrected it.
const ERROR_MINUTES: [i64; 6] = [0, 10, 180, 1_200, -10, -180];
/// Without a majority, a wrong clock makes an outage not count. One outage of this length is within the contract's slack.
const UNCOUNTED_OUTAGE_MAX: Duration = Duration::from_millis(300);

/// The clock of one machine. It outlives the processes of its node.
#[derive(Debug)]
pub(crate) struct MachineClock {
    node: NodeId,
    /// How far it is ahead, even when it is right.
    skew_ms: u64,
    /// How far it was set away from that.
    ahead_ms: Arc<AtomicI64>,
    ahead_at_next_start_ms: Mutex<Option<i64>>,
    stopped: Mutex<Option<(SavedClock, Instant)>>,
}

impl MachineClock {
    pub(crate) fn new(node: NodeId, skew_ms: u64) -> Self {
        Self {
            node,
            skew_ms,
            ahead_ms: Arc::default(),
            ahead_at_next_start_ms: Mutex::default(),
            stopped: Mutex::default(),
        }
    }

    /// Sets the clock so far ahead of the true date.
    pub(crate) fn set_ahead(&self, ahead_ms: i64) {
        self.ahead_ms.store(ahead_ms, Ordering::Relaxed);
    }

    /// The same while the node is off, so that it cannot notice.
    pub(crate) fn set_ahead_at_next_start(&self, ahead_ms: i64) {
        *self.ahead_at_next_start_ms.lock() = Some(ahead_ms);
    }

    /// The clock of a new process. If the plan says so, the machine has a wrong clock now.
    pub(crate) fn start(&self, env: &Environment, mut rng: Rng) -> ClusterClock {
        if let Some(ahead_ms) = self.ahead_at_next_start_ms.lock().take() {
            self.set_ahead(ahead_ms);
        }
        let stopped = *self.stopped.lock();
        if env.plan.wrong_clocks.contains(&self.node)
            && self.may_change(env, stopped.map(|(_, at)| at))
        {
            let minutes = rng.pick(&ERROR_MINUTES);
            env.journal
                .trace(|| format!("the clock of node {} is {minutes} minutes ahead", self.node));
            self.set_ahead(minutes * 60_000);
        }
        let (journal, begun_ms) = (env.journal.clone(), BEGUN_MS + self.skew_ms);
        let ahead_ms = Arc::clone(&self.ahead_ms);
        let system = move || {
            let elapsed_ms = u64::try_from(journal.elapsed().as_millis()).unwrap_or(u64::MAX);
            (begun_ms + elapsed_ms).saturating_add_signed(ahead_ms.load(Ordering::Relaxed))
        };
        ClusterClock::new(
            Arc::new(system),
            stopped.map(|(saved, _)| saved).unwrap_or_default(),
        )
    }

    /// The process ends.
    pub(crate) fn stop(&self, env: &Environment, clock: &ClusterClock) {
        let held = env
            .time
            .check(self.node.0, clock.now_ms(), env.journal.elapsed());
        env.journal.check(time_never_jumps::NAME, held);
        *self.stopped.lock() = Some((clock.to_save(), Instant::now()));
    }

    fn may_change(&self, env: &Environment, stopped_at: Option<Instant>) -> bool {
        let can_be_outvoted = env.members.present(self.node).len() >= NODES_PER_SLICE;
        let is_right = self.ahead_ms.load(Ordering::Relaxed) == 0;
        can_be_outvoted
            || (is_right && stopped_at.is_some_and(|at| at.elapsed() <= UNCOUNTED_OUTAGE_MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service::plan::{Fault, Plan};
    use crate::service::run::run;

    /// The rule that is broken if these nodes of three have wrong clocks, and all lose power again and again.
    fn broken_rule(seed: u64, nodes: &[u64]) -> Option<&'static str> {
        let plan = Plan {
            wrong_clocks: nodes.iter().copied().map(NodeId).collect(),
            faults: vec![Fault::CutPowerEverywhere],
            fault_gap: Duration::from_secs(1),
            work_for: Duration::from_secs(8),
            pause: Duration::from_millis(150),
            ..Plan::plain(seed, 3)
        };
        let violation = run(plan, false).unwrap().record.violation;
        violation.map(|violation| violation.invariant)
    }

    #[test]
    fn one_wrong_clock_of_three_does_no_harm_and_a_wrong_majority_is_noticed() {
        let seed =
            (1..=8).find(|seed| broken_rule(*seed, &[1, 2, 3]) == Some(time_never_jumps::NAME));
        assert_eq!(broken_rule(seed.unwrap(), &[1]), None);
    }
}
