//! Compares Tessera with the other brokers that are installed.
//!
//! # Contents
//! - [`rows`]: what is measured. [`figure`]: CPU time and memory of a broker. [`table`]: the result.
//! - [`footprint`]: what else a broker takes from the machine.
//! - [`growth`]: another scenario, which repeats a measurement with more and more tenants and connections.
//! - [`pairs`]: another one, which sends the traffic that its options describe to any running broker.
//! - [`clients`]: clients that cost little CPU. [`tls`]: how they use TLS.
//! - [`programs`]: finds, starts and ends the brokers. [`broker`]: a running one.
//!
//! # Decisions
//! - Each measurement begins with a new process of the broker. So no row profits or suffers from what an earlier one
//!   left in its memory or in its background work.
//! - The brokers take turns at each row, so that a change of the machine's speed concerns all of them.
//! - A broker is judged by its CPU time, not by the time on the clock: others may use the machine, too.

pub(crate) mod broker;
pub(crate) mod clients;
mod figure;
mod footprint;
pub(crate) mod growth;
pub(crate) mod pairs;
pub(crate) mod programs;
mod rows;
mod table;
mod tls;

use std::io::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum as _};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::interruption;
use figure::Figure;
use programs::{Program, ProgramPaths, Source};
use rows::Row;
use table::{Cannot, Comparison, Failure, Measured};

/// Options of the scenario. It uses the running `tessera dev` of the ready file, if there is one.
#[derive(Debug, Clone, Args)]
pub(crate) struct CompareOptions {
    /// The program `tessera`, which is started if no ready file is given. Default: the one beside this program, or in
    /// the search path
    #[arg(long, value_name = "PATH")]
    tessera: Option<PathBuf>,
    /// What is measured, separated by commas. Default: everything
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

/// Measures all brokers. Every process that it starts has ended when it returns.
pub(crate) async fn run(
    ready_file: Option<PathBuf>,
    options: &CompareOptions,
) -> anyhow::Result<Comparison> {
    raise_open_files()?;
    let folder = tempfile::tempdir()?;
    let tessera = source(ready_file, options.tessera.clone());
    let mut found = programs::find(tessera, &options.paths, folder.path());
    let mut comparison = Comparison::new(options.rounds, options.seconds, found.absent);
    let measuring = measure(&mut found.programs, options, &mut comparison);
    let outcome = interruption::watch(measuring).await;
    for program in found.programs {
        let name = program.name();
        if let Err(error) = program.end().await {
            say(&format!("ending {name}: {error:#}"));
        }
    }
    drop(folder);
    outcome.or_exit()?;
    Ok(comparison)
}

async fn measure(
    programs: &mut [Program],
    options: &CompareOptions,
    comparison: &mut Comparison,
) -> anyhow::Result<()> {
    let rows = match options.rows.is_empty() {
        true => Row::value_variants(),
        false => &options.rows,
    };
    let time = Duration::from_secs(options.seconds);
    for round in 1..=options.rounds {
        for &row in rows {
            for program in &mut *programs {
                let (broker, name) = (program.name(), name_of(row));
                if let Some(reason) = program.cannot(row) {
                    comparison.pass_over(Cannot {
                        row: name,
                        broker,
                        reason,
                    });
                    continue;
                }
                let outcome = measure_once(program, row, time).await;
                program.rest().await?;
                note(comparison, (round, broker, name), outcome);
            }
        }
    }
    Ok(())
}

/// Adds what was measured, or why it was not.
fn note(
    comparison: &mut Comparison,
    (round, broker, row): (u32, &'static str, String),
    outcome: anyhow::Result<Vec<Figure>>,
) {
    match outcome {
        Ok(figures) => {
            for figure in figures {
                let measured = Measured {
                    row: row.clone(),
                    broker,
                    figure,
                };
                say(&format!("round {round}, {measured}"));
                comparison.add(measured);
            }
        }
        Err(error) => {
            let error = format!("{error:#}");
            say(&format!("round {round}, {broker}, {row}: failed: {error}"));
            comparison.fail(Failure {
                row,
                broker,
                round,
                error,
            });
        }
    }
}

async fn measure_once(
    program: &mut Program,
    row: Row,
    time: Duration,
) -> anyhow::Result<Vec<Figure>> {
    let broker = program.start_for(row).await?;
    tokio::task::spawn_blocking(move || row.measure(&broker, time)).await?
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
