//! Compares Tessera with the other brokers that are installed.
//!
//! # Contents
//! - [`rows`]: what is measured. [`figure`]: CPU time and memory of a broker. [`table`]: the result.
//! - [`footprint`]: what else a broker takes from the machine. [`disk_probe`]: how long the disk stalls meanwhile.
//! - [`deployment`]: the clusters that are measured. [`coordination`]: what their nodes send and commit.
//! - [`growth`]: another scenario, which repeats a measurement with more and more tenants and connections.
//! - [`pairs`]: another one, which sends the traffic that its options describe to any running broker.
//! - [`clients`]: clients that cost little CPU. [`tls`]: how they use TLS.
//! - [`programs`]: finds, starts and ends the brokers. [`broker`]: a running one.
//!
//! # Decisions
//! - Each measurement begins with a new process of the broker. So no row profits or suffers from what an earlier one
//!   left in its memory or in its background work. Only the rows of one cluster share a start, because it takes long.
//! - The brokers take turns at each row, so that a change of the machine's speed concerns all of them.
//! - A broker is judged by its CPU time, not by the time on the clock: others may use the machine, too.

pub(crate) mod broker;
pub(crate) mod clients;
pub(crate) mod coordination;
mod deployment;
mod disk_probe;
mod figure;
mod footprint;
pub(crate) mod growth;
pub(crate) mod pairs;
pub(crate) mod programs;
pub(crate) mod rows;
mod table;
mod tls;

use std::io::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum as _};
use rustix::process::{Resource, Rlimit, geteuid, getrlimit, setrlimit};

use crate::{interruption, machines};
use broker::Broker;
use deployment::Deployment;
use disk_probe::DiskProbe;
use figure::Figure;
use programs::{Peers, Program, ProgramPaths, Source};
use rows::Row;
use table::{Cannot, Case, Comparison, Failure, Measured};

/// A broker that needs a warm-up gets the time of so many measurements for it.
const WARM_UP_FACTOR: u32 = 6;

/// Options of the scenario. It uses the running `tessera dev` of the ready file, if there is one.
#[derive(Debug, Clone, Args)]
pub(crate) struct CompareOptions {
    /// The program `tessera`, which is started if no ready file is given. Default: the one beside this program, or in
    /// the search path
    #[arg(long, value_name = "PATH")]
    tessera: Option<PathBuf>,
    /// Another version of `tessera`, which gets a column of its own
    #[arg(long, value_name = "PATH")]
    old_binary: Option<PathBuf>,
    /// The other brokers are those that sync a message to disk before they acknowledge it
    #[arg(long)]
    durable: bool,
    /// The clusters of the rows that need one, separated by commas: 3 is three nodes, 6-spread is six with a spread tenant,
    /// and 3+2 has the clients on two ephemeral nodes. Needs root. Default: 3
    #[arg(long, value_delimiter = ',')]
    clusters: Vec<Deployment>,
    /// A file for the results as JSON. It is written after each measurement
    #[arg(long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// What is measured, separated by commas. Default: the rows of clusters if --clusters is given, and else everything
    #[arg(long, value_delimiter = ',')]
    rows: Vec<Row>,
    /// How often everything is measured
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    rounds: u32,
    /// Longest time of one measurement, without its preparation
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
    #[command(flatten)]
    paths: ProgramPaths,
}

/// The rows that are measured with one start of a broker.
#[derive(Debug)]
enum Batch {
    Single(Row),
    Cluster(Deployment, Vec<Row>),
}

/// A comparison in progress.
#[derive(Debug)]
struct Run<'a> {
    options: &'a CompareOptions,
    /// Clusters need one, because their ports are fixed.
    has_private_network: bool,
    comparison: Comparison,
}

/// Measures all brokers. Every process that it starts has ended when it returns.
pub(crate) async fn run(
    ready_file: Option<PathBuf>,
    options: &CompareOptions,
) -> anyhow::Result<Comparison> {
    let batches = options.batches();
    let has_clusters = batches.iter().any(|batch| batch.deployment().is_some());
    let has_private_network = has_clusters && ready_file.is_none() && geteuid().is_root();
    if has_private_network {
        machines::enter_namespaces().await?;
    }
    raise_open_files()?;
    let folder = tempfile::tempdir()?;
    let tessera = source(ready_file, options.tessera.clone());
    let peers = if options.durable {
        Peers::Durable
    } else {
        Peers::InMemory
    };
    let mut found = programs::find(tessera, peers, &options.paths, folder.path());
    if let Some(old) = &options.old_binary {
        found
            .programs
            .push(Program::old_tessera(old, folder.path())?);
    }
    let mut run = Run {
        options,
        has_private_network,
        comparison: Comparison::new(options.rounds, options.seconds, found.absent),
    };
    let measuring = run.measure_all(&mut found.programs, &batches);
    let outcome = interruption::watch(measuring).await;
    for program in found.programs {
        let name = program.name();
        if let Err(error) = program.end().await {
            say(&format!("ending {name}: {error:#}"));
        }
    }
    drop(folder);
    outcome.or_exit()?;
    Ok(run.comparison)
}

impl CompareOptions {
    fn batches(&self) -> Vec<Batch> {
        let mut rows = self.rows.clone();
        if rows.is_empty() {
            rows.extend(Row::value_variants());
            rows.retain(|row| self.clusters.is_empty() || row.needs_cluster());
        }
        let (mut on_clusters, single): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|row| row.needs_cluster());
        let mut batches = Vec::from_iter(single.into_iter().map(Batch::Single));
        // A cluster that has lost a node serves no other row.
        let failover = Vec::from_iter(
            on_clusters
                .contains(&Row::Failover)
                .then_some(Row::Failover),
        );
        on_clusters.retain(|row| *row != Row::Failover);
        let default = self.clusters.is_empty().then(Deployment::default);
        for cluster in self.clusters.iter().copied().chain(default) {
            let with_rows = [&on_clusters, &failover]
                .into_iter()
                .filter(|rows| !rows.is_empty());
            batches.extend(with_rows.map(|rows| Batch::Cluster(cluster, rows.clone())));
        }
        batches
    }
}

impl Batch {
    fn rows(&self) -> &[Row] {
        match self {
            Self::Single(row) => std::slice::from_ref(row),
            Self::Cluster(_, rows) => rows,
        }
    }

    const fn deployment(&self) -> Option<Deployment> {
        match self {
            Self::Single(_) => None,
            Self::Cluster(deployment, _) => Some(*deployment),
        }
    }
}

impl Run<'_> {
    async fn measure_all(
        &mut self,
        programs: &mut [Program],
        batches: &[Batch],
    ) -> anyhow::Result<()> {
        self.save()?;
        for round in 1..=self.options.rounds {
            let mut probes = vec![DiskProbe::default(); programs.len()];
            for batch in batches {
                for (program, probe) in programs.iter_mut().zip(&mut probes) {
                    self.measure_batch(program, batch, round, probe).await?;
                    program.rest().await?;
                }
            }
            for (program, probe) in programs.iter().zip(probes) {
                let (row, cluster) = ("disk".to_owned(), None);
                let what = (round, program.name(), Case { row, cluster });
                note(
                    &mut self.comparison,
                    what,
                    Ok(Vec::from_iter(probe.figure())),
                );
            }
            self.save()?;
        }
        Ok(())
    }

    async fn measure_batch(
        &mut self,
        program: &mut Program,
        batch: &Batch,
        round: u32,
        probe: &mut DiskProbe,
    ) -> anyhow::Result<()> {
        let (broker, mut running) = (program.name(), None);
        let time = Duration::from_secs(self.options.seconds);
        for &row in batch.rows() {
            let case = Case {
                row: name_of(row),
                cluster: batch.deployment().map(|cluster| cluster.to_string()),
            };
            if let Some(reason) = self.cannot(program, batch) {
                self.comparison.pass_over(Cannot {
                    case,
                    broker,
                    reason,
                });
            } else {
                // After a failure the broker starts anew, because it may still be busy.
                let measuring = async {
                    let started = match running.take() {
                        Some(started) => started,
                        None => start(program, batch, time).await?,
                    };
                    let figures = probe.beside(measure(row, &started, time, round)).await?;
                    running = Some(started);
                    Ok(figures)
                };
                note(&mut self.comparison, (round, broker, case), measuring.await);
            }
            self.save()?;
        }
        Ok(())
    }

    fn cannot(&self, program: &Program, batch: &Batch) -> Option<&'static str> {
        match batch {
            Batch::Single(row) => program.cannot(*row),
            Batch::Cluster(deployment, rows)
                if *rows == [Row::Failover] && !deployment.can_lose_a_node() =>
            {
                Some("this row needs three permanent nodes, and two for clients")
            }
            Batch::Cluster(deployment, _) if self.has_private_network => {
                program.cannot_form(*deployment)
            }
            Batch::Cluster(..) => {
                Some("this row starts a cluster of its own: run it as root, without a ready file")
            }
        }
    }

    fn save(&self) -> anyhow::Result<()> {
        let output = self.options.output.as_ref();
        output.map_or(Ok(()), |path| self.comparison.save(path))
    }
}

/// Adds what was measured, or why it was not.
fn note(
    comparison: &mut Comparison,
    (round, broker, case): (u32, &'static str, Case),
    outcome: anyhow::Result<Vec<Figure>>,
) {
    match outcome {
        Ok(figures) => {
            for figure in figures {
                let measured = Measured {
                    case: case.clone(),
                    broker,
                    figure,
                };
                say(&format!("round {round}, {measured}"));
                comparison.add(measured);
            }
        }
        Err(error) => {
            let error = format!("{error:#}");
            say(&format!("round {round}, {broker}, {case}: failed: {error}"));
            comparison.fail(Failure {
                case,
                broker,
                round,
                error,
            });
        }
    }
}

async fn start(program: &mut Program, batch: &Batch, time: Duration) -> anyhow::Result<Broker> {
    let broker = match batch {
        Batch::Single(row) => program.start(row.transport()).await?,
        Batch::Cluster(deployment, _) => program.start_cluster(*deployment).await?,
    };
    if program.needs_warm_up() {
        measure(Row::DevicesCluster, &broker, WARM_UP_FACTOR * time, 1).await?;
    }
    Ok(broker)
}

async fn measure(
    row: Row,
    broker: &Broker,
    time: Duration,
    round: u32,
) -> anyhow::Result<Vec<Figure>> {
    let broker = broker.clone();
    tokio::task::spawn_blocking(move || row.measure(&broker, time, round)).await?
}

/// Where Tessera comes from. `None`: its program is not beside this one.
pub(crate) fn source(ready_file: Option<PathBuf>, program: Option<PathBuf>) -> Option<Source> {
    let program = || program.or_else(program_beside_this_one);
    let ready_file = ready_file.map(Source::ReadyFile);
    ready_file.or_else(|| program().map(Source::Program))
}

/// Each connection is an open file. The brokers that are started here inherit the limit.
pub(crate) fn raise_open_files() -> anyhow::Result<()> {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: limit.maximum,
        maximum: limit.maximum,
    };
    Ok(setrlimit(Resource::Nofile, raised)?)
}

pub(crate) fn program_beside_this_one() -> Option<PathBuf> {
    let this = std::env::current_exe().ok()?;
    let program = this.parent().map(|folder| folder.join("tessera"))?;
    program.is_file().then_some(program)
}

fn name_of(row: Row) -> String {
    let value = row.to_possible_value();
    value.map_or_else(String::new, |value| value.get_name().to_owned())
}

/// Prints a line on standard error.
pub(crate) fn say(line: &str) {
    // Ignore errors: the reader may have closed the pipe.
    writeln!(std::io::stderr(), "{line}").unwrap_or_default();
}
