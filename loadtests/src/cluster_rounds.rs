//! Lets a cluster of three nodes suffer one fault after the other, while clients do everything that MQTT allows.
//!
//! `tessera_sim::contract` checks what these clients have seen. Beside them, `probes` measure for how long publishers wait.
//! `faults` has what is done to the nodes, `network` what is done between them.

mod faults;
mod network;
mod probes;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use clap::{Args, ValueEnum as _};
use serde::Serialize;
use tessera_sim::devices::Rng;
use tokio::time::sleep;

use self::faults::{Fault, NODES, NODES_MAX, OLD_VERSION, Round};
use self::network::{RELAY_PORT, Relays};
use self::probes::{Probes, Seen};
use crate::contract_rounds::{Clients, ContractReport, tenants};
use crate::machines::{self, Machines, mqtt_address};

/// Tenants of the probes: enough that each range has one in most runs.
const PROBED_TENANTS: usize = 6;
/// A round that takes longer has failed.
const ROUND_MAX: Duration = Duration::from_mins(5);

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct ClusterOptions {
    /// What happens, separated by commas. Default: everything
    #[arg(long, value_delimiter = ',')]
    faults: Vec<Fault>,
    /// How often each of them happens; the nodes take turns. There is one upgrade at most
    #[arg(long, default_value_t = 3)]
    rounds: usize,
    /// Seed for the actions of the clients and the times of the faults
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// The result of all rounds.
#[derive(Debug, Serialize)]
pub(crate) struct ClusterReport {
    faults: BTreeMap<Fault, FaultReport>,
    pub(crate) contract: ContractReport,
    /// The logs and the history, if a rule was broken.
    kept: Option<PathBuf>,
}

#[derive(Debug, Serialize)]
struct FaultReport {
    rounds: usize,
    on_other_nodes: Waits,
    on_the_node: Waits,
}

/// The longest wait of any publisher in each round, in milliseconds.
#[derive(Debug, Serialize)]
struct Waits {
    p50: u128,
    p99: u128,
    /// The most connections that one publisher has lost in one round.
    reconnects: u32,
}

impl Waits {
    fn of(mut rounds: Vec<Seen>) -> Self {
        rounds.sort_by_key(|seen| seen.longest_wait);
        let at = |per_cent: usize| {
            let rank = (rounds.len() * per_cent).div_ceil(100);
            rounds
                .get(rank.saturating_sub(1))
                .map_or(0, |seen| seen.longest_wait.as_millis())
        };
        let reconnects = rounds.iter().map(|seen| seen.reconnects).max().unwrap_or(0);
        Self {
            p50: at(50),
            p99: at(99),
            reconnects,
        }
    }
}

/// Runs all rounds.
pub(crate) async fn run(options: &ClusterOptions) -> anyhow::Result<ClusterReport> {
    machines::enter_namespaces().await?;
    let folder = tempfile::tempdir()?;
    let mut machines = Machines::new(folder.path()).await?;
    let disks: Vec<_> = (0..NODES)
        .map(|node| machines.disk(node).display().to_string())
        .collect();
    for disk in &disks {
        machines::run(
            "mount",
            &["--mkdir", "-t", "tmpfs", "-o", "size=384m", "tessera", disk],
        )
        .await?;
    }
    let report = all_rounds(&mut machines, options, &folder.path().join("history")).await;
    machines.end().await?;
    for disk in &disks {
        machines::run("umount", &["--lazy", disk]).await?;
    }
    match report {
        Ok(report) if report.contract.is_clean() => Ok(report),
        Ok(report) => Ok(ClusterReport {
            kept: Some(folder.keep()),
            ..report
        }),
        Err(error) => Err(error.context(format!("the logs are in {}", folder.keep().display()))),
    }
}

async fn all_rounds(
    machines: &mut Machines,
    options: &ClusterOptions,
    history: &Path,
) -> anyhow::Result<ClusterReport> {
    let plan = options.plan();
    let relays = Relays::start(NODES_MAX).await?;
    machines.advertised_port = RELAY_PORT;
    if plan.contains(&Fault::Upgrade) {
        machines.options = OLD_VERSION;
    }
    machines.start_up_to(NODES).await?;
    let ready = machines.ready_file().to_owned();
    let probed = tenants::make(&ready, "probe", PROBED_TENANTS).await?;
    probes::subscribe(&probed).await?;
    let mut seen: BTreeMap<Fault, Vec<(Seen, Seen)>> = BTreeMap::new();
    let rounds = async |clients: &Clients| {
        let mut rng = Rng::of_part(options.seed, 0);
        for (fault, node) in plan.iter().zip((0..NODES).cycle()) {
            clients.work();
            let probes = Probes::start(&probed, NODES).await?;
            sleep(rng.millis(100, 1_000)).await;
            let round = Round {
                machines,
                relays: &relays,
                clients,
                probes: &probes,
                node,
            };
            let done = tokio::time::timeout(ROUND_MAX, round.run(*fault)).await;
            done.unwrap_or_else(|late| Err(late.into()))
                .with_context(|| format!("{fault:?} of node {node}"))?;
            let (on_others, on_it) = probes.end(node).await?;
            note(&format!(
                "{fault:?} of node {node}: on it {on_it:?}, on the others {on_others:?}"
            ));
            seen.entry(*fault).or_default().push((on_others, on_it));
            clients.settle().await?;
        }
        Ok(u32::try_from(plan.len())?)
    };
    let addresses = (0..NODES).map(mqtt_address).collect();
    let checking =
        Clients::check_during((&ready, addresses), (options.seed, Some(history)), rounds);
    let contract = Box::pin(checking).await?;
    let faults = seen.into_iter().map(|(fault, seen)| {
        let rounds = seen.len();
        let (on_others, on_it) = seen.into_iter().unzip();
        (
            fault,
            FaultReport {
                rounds,
                on_other_nodes: Waits::of(on_others),
                on_the_node: Waits::of(on_it),
            },
        )
    });
    Ok(ClusterReport {
        faults: faults.collect(),
        contract,
        kept: None,
    })
}

impl ClusterOptions {
    /// The fault of each round.
    fn plan(&self) -> Vec<Fault> {
        let is_wanted = |fault: &Fault| self.faults.is_empty() || self.faults.contains(fault);
        let times = |fault| {
            if fault == Fault::Upgrade {
                1
            } else {
                self.rounds
            }
        };
        let wanted = Fault::value_variants().iter().copied().filter(is_wanted);
        wanted
            .flat_map(|fault| std::iter::repeat_n(fault, times(fault)))
            .collect()
    }
}

#[expect(clippy::print_stderr, reason = "shows the progress")]
fn note(text: &str) {
    eprintln!("{text}");
}
