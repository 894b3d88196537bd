//! Repeats a measurement with more and more tenants and connections, to see whether a message still costs the same.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use serde::Serialize;

use super::broker::{Broker, Transport};
use super::figure::{Figure, Unit};
use super::programs::Tessera;
use super::rows::traffic::shapes::{self, Shape};
use super::rows::traffic::{self, Placement};
use super::rows::workload;
use super::table::{Values, with_commas};
use super::{raise_open_files, say, source};
use crate::interruption;
use crate::report::print_json;

/// Connections while the number of tenants grows.
const CONNECTIONS_OF_TENANTS: usize = 2_000;
/// Each tenant has at least one pair of clients.
const TENANTS_MAX: u64 = 1_000;
const CONNECTIONS_MAX: u64 = 20_000;
const LOADS: [Shape; 2] = [shapes::PAIRS_QOS_0, shapes::PAIRS_QOS_1];

/// Options of the scenario. It uses the running `tessera dev` of the ready file, if there is one.
#[derive(Debug, Clone, Args)]
pub(crate) struct GrowthOptions {
    /// The program `tessera`, which is started if no ready file is given. Default: the one beside this program
    #[arg(long, value_name = "PATH")]
    tessera: Option<PathBuf>,
    /// Numbers of tenants, which share 2,000 connections
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',', default_value = "1,10,100,1000",
        value_parser = clap::value_parser!(u64).range(1..=TENANTS_MAX))]
    tenants: Vec<u64>,
    /// Numbers of connections, all of one tenant
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',', default_value = "100,1000,10000",
        value_parser = clap::value_parser!(u64).range(2..=CONNECTIONS_MAX))]
    connections: Vec<u64>,
    /// How often everything is measured
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    rounds: u32,
    /// Time of one measurement, without its preparation
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
}

/// What a message costs with different numbers of tenants and connections.
#[derive(Debug, Serialize)]
pub(crate) struct Growth {
    scenario: &'static str,
    steps: Vec<Step>,
}

/// One line of the table.
#[derive(Debug, Serialize)]
struct Step {
    tenants: usize,
    connections: usize,
    /// CPU time of the node for one message of each of [`LOADS`].
    nanoseconds: [Values; LOADS.len()],
}

/// Measures everything. Every process that it starts has ended when it returns.
pub(crate) async fn run(
    ready_file: Option<PathBuf>,
    options: &GrowthOptions,
) -> anyhow::Result<Growth> {
    raise_open_files()?;
    let mut growth = Growth::new(options)?;
    let folder = tempfile::tempdir()?;
    let tessera = source(ready_file, options.tessera.clone())
        .context("the program tessera is not beside this one: use --tessera")?;
    let tenants = growth.steps.iter().map(|step| step.tenants).max();
    let mut tessera = Tessera::new(tessera, folder.path(), tenants.unwrap_or(1));
    let measuring = growth.measure(&mut tessera, options);
    let outcome = interruption::watch(measuring).await;
    tessera.end().await?;
    drop(folder);
    outcome.or_exit()?;
    Ok(growth)
}

impl Growth {
    fn new(options: &GrowthOptions) -> anyhow::Result<Self> {
        let tenants = options.tenants.iter().map(|tenants| {
            let tenants = usize::try_from(*tenants)?;
            Ok(Step::new(tenants, CONNECTIONS_OF_TENANTS))
        });
        let connections = options.connections.iter().map(|connections| {
            let connections = usize::try_from(*connections)?;
            Ok(Step::new(1, connections))
        });
        Ok(Self {
            scenario: "growth",
            steps: tenants.chain(connections).collect::<anyhow::Result<_>>()?,
        })
    }

    async fn measure(
        &mut self,
        tessera: &mut Tessera,
        options: &GrowthOptions,
    ) -> anyhow::Result<()> {
        let time = Duration::from_secs(options.seconds);
        for round in 1..=options.rounds {
            for step in &mut self.steps {
                for (values, load) in step.nanoseconds.iter_mut().zip(LOADS) {
                    let mut users = tessera.start(Transport::Tcp).await?.users();
                    users.truncate(step.tenants);
                    let shape = Shape {
                        publishers: step.connections / 2,
                        ..load
                    };
                    let measuring = move || throughput(shape, &users, time);
                    let figure = tokio::task::spawn_blocking(measuring).await??;
                    values.add(1e9 / figure.value);
                }
                say(&format!("round {round}, {step}"));
            }
        }
        Ok(())
    }

    /// Prints the table on standard error, and one line of JSON on standard output.
    pub(crate) fn print(&self) {
        say(&format!("\n{self}"));
        print_json(self);
    }
}

/// The pairs are divided equally among these users of one broker.
fn throughput(shape: Shape, users: &[Broker], time: Duration) -> anyhow::Result<Figure> {
    let broker = users.first().context("there is no user")?;
    traffic::with_clients(shape, &Placement::among(users), |connections, exchange| {
        workload::measure(shape.name, broker, connections, exchange, time)
    })
}

impl Step {
    fn new(tenants: usize, connections: usize) -> Self {
        Self {
            tenants,
            connections,
            nanoseconds: LOADS.map(|_load| Values::default()),
        }
    }

    /// Its tenants and connections, as people read them.
    fn size(&self) -> [String; 2] {
        [self.tenants, self.connections].map(|count| with_commas(&count.to_string()))
    }
}

impl fmt::Display for Growth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let loads = LOADS.map(|load| load.name).join(" | ");
        writeln!(f, "CPU time of the node for a message:\n")?;
        writeln!(f, "| tenants | connections | {loads} |")?;
        writeln!(f, "|---|---|{}", "---|".repeat(LOADS.len()))?;
        self.steps.iter().try_for_each(|step| {
            let cells = step.nanoseconds.iter();
            let cells = cells.map(|values| format!(" {} ns |", values.cell(Unit::Nanoseconds)));
            let cells = cells.collect::<String>();
            let [tenants, connections] = step.size();
            writeln!(f, "| {tenants} | {connections} |{cells}")
        })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [tenants, connections] = self.size();
        write!(f, "tenants: {tenants}, connections: {connections}")?;
        let mut costs = LOADS.iter().zip(&self.nanoseconds);
        costs.try_for_each(|(load, values)| {
            let cost = values.cell(Unit::Nanoseconds);
            write!(f, "; {}: {cost} ns", load.name)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_has_a_line_for_each_size() {
        let mut step = Step::new(10, 2_000);
        step.nanoseconds[0].add(1_234.0);
        step.nanoseconds[1].add(987.0);
        let growth = Growth {
            scenario: "growth",
            steps: vec![step],
        };
        let table = growth.to_string();
        assert!(
            table.ends_with("\n| 10 | 2,000 | 1,230 ns | 987 ns |\n"),
            "{table}"
        );
    }
}
