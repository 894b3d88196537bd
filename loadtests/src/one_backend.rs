//! One company gives each of its customers a tenant from one template, and gets all their messages into one small database.
//!
//! # Contents
//! - [`installation`]: the processes, and their kills. [`database`]: the company's PostgreSQL.
//! - [`company`]: its template, tenants and tokens. [`customers`]: whose they are. [`devices`]: what those publish.
//! - [`steps`]: what is measured, in its order. [`progress`]: how they wait. [`figures`]: the results and their aims.
//! - [`ledger`]: compares the table with what was acknowledged.

mod company;
mod customers;
mod database;
mod devices;
mod figures;
mod installation;
mod ledger;
mod progress;
mod steps;

use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::{Args, value_parser};
use rustix::process::{Resource, getrlimit};

use self::figures::Figures;
use self::installation::Installation;
use crate::compare::{raise_open_files, say};
use crate::{machines, report};

/// Files that a server opens besides its connections for tenants.
const OTHER_FILES: u64 = 500;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct BackendOptions {
    /// Tenants of the template. Each has one integration
    #[arg(long, default_value_t = 10_000, value_parser = value_parser!(u32).range(3..=100_000))]
    tenants: u32,
    /// How many of them have a device that publishes all the time. Two further ones flood, and send what the table refuses
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(1..=10_000))]
    active: u32,
    /// Messages per second of each such device
    #[arg(long, default_value_t = 2, value_parser = value_parser!(u32).range(1..=1_000))]
    rate: u32,
    /// The plan of all tenants. Its limits bound the flood, and its queues must hold it
    #[arg(long, default_value = "pro")]
    plan: String,
    /// `max_connections` of the company's database
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(5..=1_000))]
    connections: u32,
    /// How long the idle processes are watched, and how long each latency is measured
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(1..=3_600))]
    seconds: u32,
    /// How long a killed process stays down at least
    #[arg(long, default_value_t = 5, value_parser = value_parser!(u32).range(1..=600))]
    outage_seconds: u32,
}

impl BackendOptions {
    /// Prints one line of JSON. Fails at a violation, but not if an aim is missed. A run that fails keeps its logs.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        ensure!(
            self.tenants >= self.active + 2,
            "--tenants must exceed --active by at least 2"
        );
        machines::enter_namespaces().await?;
        self.allow_open_files()?;
        let folder = tempfile::tempdir()?;
        let outcome = async {
            let mut installation = Installation::start(folder.path(), self.connections).await?;
            let figures = Box::pin(steps::run(&mut installation, self)).await;
            let ended = installation.end().await;
            print_and_judge(&figures?).and(ended)
        };
        let outcome = outcome.await;
        outcome.with_context(|| format!("the logs are in {}", folder.keep().display()))
    }

    /// The servers inherit the limit.
    fn allow_open_files(&self) -> anyhow::Result<()> {
        raise_open_files()?;
        let needed = u64::from(self.tenants + self.active) + OTHER_FILES;
        let allowed = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        ensure!(
            allowed >= needed,
            "the node needs {needed} open files, but `ulimit -Hn` allows {allowed}"
        );
        Ok(())
    }

    fn duration(&self) -> Duration {
        Duration::from_secs(self.seconds.into())
    }

    fn outage(&self) -> Duration {
        Duration::from_secs(self.outage_seconds.into())
    }
}

fn print_and_judge(figures: &Figures) -> anyhow::Result<()> {
    say(&figures.table_of_aims());
    report::print_json(figures);
    ensure!(
        figures.violations.is_empty(),
        "{}",
        figures.violations.join("\n")
    );
    say("No violation.");
    Ok(())
}
