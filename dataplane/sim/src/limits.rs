//! The limits and settings of tenants, on whole nodes and in simulated time: so each figure is exact, and the same in each
//! run.
//!
//! # Contents
//! - [`Check`]: what can be checked. [`Findings`]: the result.
//! - `matrix`: every row of the registry in every situation, with MQTT 3.1.1 and 5. `probes`: the probe of each row.
//!   `amounts`, `traffic`, `settings`: what the probes do.
//! - `accuracy`: how exact rates are. `memory`: how exact `memory_bytes` is. `races`: many clients for the last place.
//! - `nodes`: the nodes and their tenants. `device`: a client that also sends what CONNACK has forbidden.

mod accuracy;
mod amounts;
pub(crate) mod device;
mod matrix;
mod memory;
pub(crate) mod nodes;
mod probes;
mod races;
mod settings;
mod traffic;

use std::fmt;

use self::device::Failure;
use self::nodes::Nodes;
use crate::invariants::no_panic;
use crate::journal::Journal;
use crate::service::plan::Plan;
use crate::service::world::World;

/// What can be checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Check {
    /// Every limit and setting that nodes enforce, in every situation.
    Matrix,
    /// Every rate under three times its value, and how soon a higher value helps.
    Rates {
        /// The limits, in packets of a client.
        per_second: u32,
    },
    /// What waits for clients that read nothing.
    Memory,
    /// 64 clients race for the last place of each total, also while nodes die.
    Races {
        /// How often. Four rounds have each kind of fault once.
        rounds: u32,
    },
}

/// The result of a check.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    /// What was measured, a line each.
    pub figures: Vec<String>,
    /// What does not hold.
    pub failures: Vec<String>,
}

impl Check {
    /// Runs it on so many nodes, on this thread.
    pub fn run(self, seed: u64, nodes: u64) -> std::io::Result<Findings> {
        no_panic::watch();
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_time().start_paused(true).build()?;
        let mut findings = Findings::default();
        runtime.block_on(async {
            let journal = Journal::new(false);
            let world = World::new(Plan::plain(seed, nodes), journal.clone());
            let checked = Box::pin(self.run_on(&world, &mut findings)).await;
            findings.note("the run", checked);
            world.end();
            let violation = journal.record().violation;
            findings.failures.extend(violation.map(|it| it.to_string()));
        });
        drop(runtime);
        findings.failures.extend(no_panic::end().err());
        Ok(findings)
    }

    async fn run_on(
        self,
        world: &std::sync::Arc<World>,
        findings: &mut Findings,
    ) -> Result<(), Failure> {
        world.start();
        let nodes = Nodes::serving(world).await?;
        match self {
            Self::Matrix => matrix::check(&nodes, findings).await,
            Self::Rates { per_second } => accuracy::check(&nodes, per_second, findings).await,
            Self::Memory => memory::check(&nodes, findings).await,
            Self::Races { rounds } => races::check(&nodes, rounds, findings).await,
        }
    }
}

impl Findings {
    fn note(&mut self, what: impl fmt::Display, outcome: Result<(), Failure>) {
        match outcome {
            Ok(()) => {}
            Err(Failure::Wrong(why)) => self.failures.push(format!("{what}: {why}")),
            Err(Failure::Stopped(how)) => self.failures.push(format!("{what}: {how:?}")),
        }
    }
}

impl fmt::Display for Findings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for figure in &self.figures {
            writeln!(f, "  {figure}")?;
        }
        for failure in &self.failures {
            writeln!(f, "  FAILED {failure}")?;
        }
        Ok(())
    }
}
