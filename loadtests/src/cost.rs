//! Counts what a message costs a node: instructions, allocations and system calls. Noise on the machine hardly changes
//! these counts, so that CI can compare them with bounds.
//!
//! # Contents
//! - [`node`]: a node that runs in valgrind, which counts. [`profile`]: reads the counts.
//! - [`paths`]: what is counted. [`bounds`]: the file with the bounds.
//!
//! # Decisions
//! - The real process is measured, from the socket to the disk. A program around the front end would be simpler, but it
//!   would have other tasks, timers and system calls than customers get.
//! - The node has one worker thread, and a client sends the next burst when the last one is done. So the node always finds
//!   the same work, and how busy the machine is matters little.
//! - What the node does in the background is counted first, and subtracted for the time that a measurement takes.
//! - Each path is counted several times, and the median holds.

mod bounds;
mod node;
mod paths;
mod profile;

use std::fmt;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use clap::builder::PossibleValuesParser;
use serde::Serialize;

use crate::compare::broker::Broker;
use crate::compare::{program_beside_this_one, say};
use crate::report::print_json;
use bounds::Bounds;
use node::{CountedNode, Counter};
use paths::PATHS;
use profile::Counts;

/// How often each path is counted. An odd number has one in the middle.
const SAMPLES: usize = 5;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct CostOptions {
    /// The program `tessera`. Default: the one beside this program
    #[arg(long, value_name = "PATH")]
    tessera: Option<PathBuf>,
    /// A file with the most that a message may cost. If it costs more, this ends with an error
    #[arg(long, value_name = "FILE")]
    bounds: Option<PathBuf>,
    /// Writes this file anew from what was counted
    #[arg(long, requires = "bounds")]
    renew: bool,
    /// What is counted, separated by commas. Default: all paths that have bounds, which are all but stored
    #[arg(long, value_delimiter = ',', conflicts_with = "bounds")]
    #[arg(value_parser = PossibleValuesParser::new(PATHS.map(|path| path.name)))]
    paths: Vec<String>,
    /// A folder for a profile of each path: `callgrind_annotate --threshold=100 FILE` shows what the functions cost
    #[arg(long, value_name = "FOLDER")]
    profiles: Option<PathBuf>,
}

/// What one message, connection or subscription costs.
#[derive(Debug, Serialize)]
struct Cost {
    path: &'static str,
    #[serde(flatten)]
    counts: Counts,
}

impl CostOptions {
    fn selects(&self, path: &paths::Path) -> bool {
        match self.paths.is_empty() {
            true => path.has_bounds,
            false => self.paths.iter().any(|name| name == path.name),
        }
    }
}

/// Counts the selected paths. Returns an error if one costs more than its bounds allow.
pub(crate) async fn run(options: &CostOptions) -> anyhow::Result<()> {
    let tessera = options.tessera.clone().or_else(program_beside_this_one);
    let tessera = tessera.context("the program tessera is not beside this one: use --tessera")?;
    if let Some(profiles) = &options.profiles {
        std::fs::create_dir_all(profiles)
            .with_context(|| format!("creating {}", profiles.display()))?;
    }
    let folder = tempfile::tempdir()?;
    // If this program is interrupted, the kernel ends what it has started.
    let node = CountedNode::start(&tessera, folder.path()).await?;
    let (broker, mut counter) = (node.broker, node.counter);
    let profiles = options.profiles.clone();
    let selected: Vec<_> = PATHS
        .into_iter()
        .filter(|path| options.selects(path))
        .collect();
    let counting = tokio::task::spawn_blocking(move || {
        counter.count_background()?;
        let mut count = |path| Cost::count(path, &broker, &mut counter, profiles.as_deref());
        selected.iter().map(&mut count).collect()
    });
    let costs: anyhow::Result<Vec<Cost>> = counting.await?;
    node.process.stop().await?;
    let costs = costs?;
    print_json(&costs);
    match &options.bounds {
        Some(file) if options.renew => Bounds::new(&costs).write(file),
        Some(file) => Bounds::read(file)?.check(&costs),
        None => Ok(()),
    }
}

impl Cost {
    fn count(
        path: &paths::Path,
        broker: &Broker,
        counter: &mut Counter,
        profiles: Option<&Path>,
    ) -> anyhow::Result<Self> {
        let samples = path.count(broker, counter, SAMPLES);
        let samples = samples.with_context(|| format!("counting {}", path.name))?;
        if let Some(folder) = profiles {
            counter.copy_last(&folder.join(path.name))?;
        }
        let cost = Self {
            path: path.name,
            counts: Counts::median(&samples),
        };
        say(&format!("{cost}"));
        Ok(cost)
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Counts {
            instructions,
            allocations,
            system_calls,
        } = self.counts;
        write!(
            f,
            "{}: {instructions:.0} instructions, {allocations:.2} allocations, {system_calls:.2} system calls",
            self.path
        )
    }
}
