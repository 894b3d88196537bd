//! Measures what dormant tenants cost: one installation has only the active tenants, and another has them among many.
//!
//! # Contents
//! - [`population`]: the tenants, and what they store. [`installation`]: what is measured with them.
//! - [`aims`]: how much more the many may cost. [`billing`]: the last steps, which end with the closing of a month.
//! - [`running`]: a smaller measurement for a `tessera dev` that runs already.

mod aims;
mod billing;
mod installation;
mod population;
mod running;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use serde::Serialize;
use tokio::time::sleep;

use self::aims::Aim;
use self::installation::{Figures, Installation};
use self::population::{GROUP, Population};
use crate::compare::{raise_open_files, say};
use crate::machines::{self, Machines};
use crate::{cpu, memory, report};

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct IdleOptions {
    /// Tenants, each with a credential. Every tenth has a persistent session and a retained message
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    tenants: u32,
    /// How many of them have a connected device. Up to as many dormant ones are asked to log in
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    active: u32,
    /// Their plan
    #[arg(long, default_value = "free")]
    plan: String,
    /// Permanent nodes. The first one is measured
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=3))]
    nodes: u8,
    /// How long the idle node is watched. A node reports usage once a minute
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    seconds: u32,
    /// The option of this name for the nodes of both installations
    #[arg(long)]
    cache_mib: Option<u16>,
}

#[derive(Debug, Serialize)]
struct Outcome {
    scenario: &'static str,
    processor: Option<String>,
    active: u32,
    nodes: u8,
    cache_mib: Option<u16>,
    aims: Vec<Aim>,
    alone: Figures,
    among_many: Figures,
}

/// A node while no client sends anything.
#[derive(Debug, Serialize)]
struct Idle {
    memory_bytes: u64,
    cpu_ms_per_second: f64,
}

impl IdleOptions {
    /// Prints one line of JSON. Fails if an aim is missed, or a step of billing fails.
    pub(crate) async fn run(&self, ready: Option<PathBuf>) -> anyhow::Result<()> {
        if let Some(ready) = ready {
            return self.measure_running(&ready).await;
        }
        ensure!(
            self.tenants >= self.active + GROUP,
            "--tenants must exceed --active by at least {GROUP}"
        );
        machines::enter_namespaces().await?;
        raise_open_files()?;
        let alone = self.measure(self.active).await?;
        let among_many = self.measure(self.tenants).await?;
        let outcome = Outcome {
            scenario: "idle-tenants",
            processor: cpu::description(),
            active: self.active,
            nodes: self.nodes,
            cache_mib: self.cache_mib,
            aims: aims::compare(&alone, &among_many),
            alone,
            among_many,
        };
        say(&aims::table(&outcome.aims));
        report::print_json(&outcome);
        ensure!(
            outcome.aims.iter().all(Aim::is_met),
            "dormant tenants cost more than the table allows"
        );
        for check in outcome
            .alone
            .billing
            .iter()
            .chain(&outcome.among_many.billing)
        {
            ensure!(check.error.is_none(), "a step has failed: {check:?}");
        }
        Ok(())
    }

    async fn measure(&self, tenants: u32) -> anyhow::Result<Figures> {
        let population = Population {
            tenants,
            active: self.active,
        };
        Machines::with_new(async |machines| {
            let cache = self.cache_mib.map(|mib| format!("--cache-mib={mib}"));
            machines.version.options.extend(cache);
            let mut installation = Installation {
                machines,
                population,
                options: self,
            };
            installation.measure().await
        })
        .await
    }

    async fn watch(&self, pid: u32) -> anyhow::Result<Idle> {
        let time = Duration::from_secs(self.seconds.into());
        // The node first finishes what the last clients have caused.
        sleep(time / 4).await;
        let before = cpu::used(&[pid])?;
        sleep(time).await;
        let used = cpu::used(&[pid])?.saturating_sub(before);
        Ok(Idle {
            memory_bytes: memory::anonymous(pid)?,
            cpu_ms_per_second: 1_000.0 * used.div_duration_f64(time),
        })
    }
}
