//! The results of one seed of the whole data plane, and the sum of many.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use crate::journal::{FaultKind, Violation};
use crate::outcome::Course;
use crate::service::plan::Plan;
use crate::service::run::{Counts, Ran, run};

/// The result of one seed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceOutcome {
    /// The seed.
    pub seed: u64,
    /// How many nodes took part.
    pub nodes: usize,
    /// The first clause of the contract or other invariant that was broken.
    pub violation: Option<Violation>,
    /// A hash over everything that happened, with the times.
    pub trace_hash: u64,
    /// How many events that were.
    pub events: u64,
    /// A line for each event, if they were asked for.
    pub lines: Vec<String>,
    /// What happened to clients.
    pub counts: Counts,
    /// Faults that happened.
    pub faults: BTreeMap<FaultKind, u64>,
    /// Ranges that were split.
    pub splits: u64,
    /// Simulated time.
    pub simulated: Duration,
}

/// The part of a seed that checks C1 to C10.
pub(crate) fn run_with_faults(
    seed: u64,
    course: Course,
    is_traced: bool,
) -> io::Result<ServiceOutcome> {
    let plan = Plan::of(seed);
    let plan = match course {
        Course::Full | Course::FullWithAnyRollback => plan,
        Course::FullWithIdleTenants => Plan {
            has_idle_tenants: true,
            ..plan
        },
        Course::Brief => plan.briefly(),
        Course::BriefWithoutFaults => plan.briefly().without_faults(),
    };
    let nodes = plan.topology.0.len();
    run(plan, is_traced).map(|ran| ServiceOutcome::of(seed, nodes, ran))
}

impl ServiceOutcome {
    fn of(seed: u64, nodes: usize, ran: Ran) -> Self {
        Self {
            seed,
            nodes,
            violation: ran.record.violation,
            trace_hash: ran.record.hash,
            events: ran.record.events,
            lines: ran.record.lines,
            counts: ran.counts,
            faults: ran.record.faults,
            splits: ran.record.splits,
            simulated: ran.simulated,
        }
    }
}

/// The sum of many outcomes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ServiceTally {
    /// Seeds that passed.
    pub passed: u64,
    /// Seeds that failed.
    pub failed: Vec<u64>,
    /// How many seeds had each number of nodes.
    pub seeds_by_nodes: BTreeMap<usize, u64>,
    /// See [`ServiceOutcome::counts`].
    pub counts: Counts,
    /// See [`ServiceOutcome::events`].
    pub events: u64,
    /// See [`ServiceOutcome::faults`].
    pub faults: BTreeMap<FaultKind, u64>,
    /// See [`ServiceOutcome::splits`].
    pub splits: u64,
    /// See [`ServiceOutcome::simulated`].
    pub simulated: Duration,
}

impl ServiceTally {
    /// Adds a seed's outcome.
    pub fn add(&mut self, outcome: &ServiceOutcome) {
        if outcome.violation.is_some() {
            self.failed.push(outcome.seed);
        } else {
            self.passed += 1;
        }
        *self.seeds_by_nodes.entry(outcome.nodes).or_default() += 1;
        self.counts.add(&outcome.counts);
        self.events += outcome.events;
        self.splits += outcome.splits;
        self.simulated += outcome.simulated;
        for (fault, times) in &outcome.faults {
            *self.faults.entry(*fault).or_default() += times;
        }
    }
}
