//! Lets a cluster of three nodes suffer one fault after the other, while clients do everything that MQTT allows.
//!
//! `tessera_sim::contract` checks what these clients have seen. Beside them, `probes` measure for how long publishers wait.
//! `faults` has what is done to the nodes, `damage` what is done to their files, `network` what is done between them.

mod damage;
mod faults;
mod network;
mod probes;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::{Args, ValueEnum as _};
use serde::Serialize;
use tessera_sim::contract::Health;
use tessera_sim::devices::Rng;
use tessera_tenancy::ClusterLevel;
use tokio::time::{Instant, sleep, timeout};

use self::faults::{Fault, NODES, NODES_MAX, Round};
use self::network::{PROXY_PORT, Proxies};
use self::probes::{Probes, Seen};
use crate::contract_rounds::tenants::{self, Access};
use crate::contract_rounds::{Clients, ContractReport};
use crate::machines::{self, Machines, Version, mqtt_address};

/// Tenants of the probes: enough that each range has one in most runs.
const PROBED_TENANTS: usize = 6;
/// The rounds of one history, which is kept in memory. Further rounds get new clients.
const HISTORY_ROUNDS_MAX: usize = 100;
/// A round that takes longer has failed.
const ROUND_MAX: Duration = Duration::from_mins(5);
/// The disk of a node, in memory. In a long run, each replica keeps 64 MiB of its log.
const DISK_SIZE: &str = "size=1g";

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
    /// The program `tessera` of the version from which `upgrade` begins. Default: the current one, held at the level of the last release
    #[arg(long, value_name = "PATH")]
    old_binary: Option<PathBuf>,
    /// One of the tenants whose clients are checked is spread over all nodes, except during the upgrade
    #[arg(long)]
    spread: bool,
}

/// The result of all rounds.
#[derive(Debug, Default, Serialize)]
pub(crate) struct ClusterReport {
    faults: BTreeMap<Fault, FaultReport>,
    /// `None`: there was no upgrade.
    contract_during_upgrade: Option<ContractReport>,
    /// One for each history of the other rounds.
    contracts: Vec<ContractReport>,
    /// The logs and the history, if the run has failed.
    kept: Option<PathBuf>,
}

impl ClusterReport {
    /// Fails if a rule was broken, or a publisher has waited for longer than a fault allows.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        let mut contracts = self.contracts.iter().chain(&self.contract_during_upgrade);
        ensure!(
            contracts.all(ContractReport::is_clean),
            "the contract does not hold"
        );
        for (fault, report) in &self.faults {
            let longest = report.on_other_nodes.max.max(report.on_the_node.max);
            if let Some(bound) = fault.wait_max() {
                ensure!(
                    longest <= bound.as_millis(),
                    "a publisher waited {longest} ms during {fault:?}, and may wait {bound:?}"
                );
            }
        }
        Ok(())
    }
}

#[derive(Debug, Serialize)]
struct FaultReport {
    rounds: usize,
    on_other_nodes: Waits,
    on_the_node: Waits,
}

impl FaultReport {
    fn of(seen: Vec<(Seen, Seen)>) -> Self {
        let rounds = seen.len();
        let (on_others, on_it) = seen.into_iter().unzip();
        Self {
            rounds,
            on_other_nodes: Waits::of(on_others),
            on_the_node: Waits::of(on_it),
        }
    }
}

/// The longest wait of any publisher in each round, in milliseconds.
#[derive(Debug, Serialize)]
struct Waits {
    p50: u128,
    p99: u128,
    max: u128,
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
            max: at(100),
            reconnects,
        }
    }
}

/// Runs all rounds.
pub(crate) async fn run(options: &ClusterOptions) -> anyhow::Result<ClusterReport> {
    let version = options.first_version()?;
    machines::enter_namespaces().await?;
    let folder = tempfile::tempdir()?;
    let mut machines = Machines::new(folder.path(), version).await?;
    let disks: Vec<_> = (0..NODES)
        .map(|node| machines.disk(node).display().to_string())
        .collect();
    for disk in &disks {
        machines::run(
            "mount",
            &["--mkdir", "-t", "tmpfs", "-o", DISK_SIZE, "tessera", disk],
        )
        .await?;
    }
    let report = all_rounds(&mut machines, options, folder.path()).await;
    machines.end().await?;
    for disk in &disks {
        machines::run("umount", &["--lazy", disk]).await?;
    }
    match report {
        Ok(report) if report.check().is_ok() => Ok(report),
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
    folder: &Path,
) -> anyhow::Result<ClusterReport> {
    machines.advertised_port = PROXY_PORT;
    let proxies = Proxies::start(NODES_MAX).await?;
    machines.start_up_to(NODES).await?;
    let ready = machines.control_plane.ready_file();
    let probed = tenants::make(&ready, "probe", PROBED_TENANTS).await?;
    probes::subscribe(&probed).await?;
    let mut rounds = Rounds {
        machines,
        proxies,
        probed,
        seed: options.seed,
        has_spread_tenant: false,
        seen: BTreeMap::new(),
    };
    let mut report = ClusterReport::default();
    // The upgrade has its own history, so that a violation tells whether the old version took part.
    if options.has(Fault::Upgrade) {
        let history = folder.join("history-of-upgrade");
        let contract = rounds.check(&[Fault::Upgrade], &history).await?;
        report.contract_during_upgrade = Some(contract);
    }
    let plan = options.plan();
    let histories = plan.len().div_ceil(HISTORY_ROUNDS_MAX).max(1);
    for (number, part) in (1..).zip(plan.chunks(plan.len().div_ceil(histories).max(1))) {
        let history = folder.join(format!("history-{number}"));
        rounds.has_spread_tenant = options.spread;
        report.contracts.push(rounds.check(part, &history).await?);
    }
    let faults = rounds.seen.into_iter();
    let faults = faults.map(|(fault, seen)| (fault, FaultReport::of(seen)));
    report.faults = faults.collect();
    Ok(report)
}

/// A cluster that is ready for faults.
struct Rounds<'a> {
    machines: &'a mut Machines,
    proxies: Proxies,
    /// The tenants of the probes.
    probed: Vec<Access>,
    seed: u64,
    /// Whether a tenant of the next check is spread.
    has_spread_tenant: bool,
    /// For each round, what the probes have seen on the other nodes, and on the one that was concerned.
    seen: BTreeMap<Fault, Vec<(Seen, Seen)>>,
}

impl Rounds<'_> {
    /// Runs a round for each fault while new clients work, and checks their history.
    async fn check(&mut self, plan: &[Fault], history: &Path) -> anyhow::Result<ContractReport> {
        let (ready, seed) = (self.machines.control_plane.ready_file(), self.seed);
        let has_spread_tenant = self.has_spread_tenant;
        let rounds = async |clients: &Clients| {
            let mut rng = Rng::of_part(seed, 0);
            for (fault, node) in plan.iter().zip((0..NODES).cycle()) {
                let round = self.round(clients, (*fault, node), rng.millis(100, 1_000));
                let done = timeout(ROUND_MAX, round).await;
                done.unwrap_or_else(|late| Err(late.into()))
                    .with_context(|| format!("{fault:?} of node {node}"))?;
            }
            Ok(u32::try_from(plan.len())?)
        };
        let addresses = (0..NODES).map(mqtt_address).collect();
        let checking = Clients::check_during(
            (&ready, addresses),
            (seed, Some(history)),
            has_spread_tenant,
            rounds,
        );
        Box::pin(checking).await
    }

    /// The fault happens `after` the probes have begun.
    async fn round(
        &mut self,
        clients: &Clients,
        (fault, node): (Fault, usize),
        after: Duration,
    ) -> anyhow::Result<()> {
        let begun = Instant::now();
        let ranges_before = self.machines.settled().await?.ranges.len();
        clients.work();
        let number = self.seen.values().map(Vec::len).sum();
        let probes = Probes::start(&self.probed, NODES, number).await?;
        sleep(after).await;
        let round = Round {
            machines: self.machines,
            proxies: &self.proxies,
            clients,
            probes: &probes,
            node,
        };
        clients.set_health(match fault == Fault::FullDisk {
            true => Health::DiskFull,
            false => Health::Faulty,
        });
        round.run(fault).await?;
        let (on_others, on_it) = probes.end(node).await?;
        clients.set_health(Health::Healthy);
        let ranges = self.machines.settled().await?.ranges.len();
        ensure!(
            !fault.only_moves_data() || on_others.reconnects + on_it.reconnects == 0,
            "a connection has ended on a node that stays: {on_it:?}, {on_others:?}"
        );
        ensure!(
            ranges <= ranges_before || !self.seen.contains_key(&fault),
            "{fault:?} has added ranges although it has happened before: {ranges} after {ranges_before}"
        );
        self.seen.entry(fault).or_default().push((on_others, on_it));
        clients.settle().await?;
        note(&format!(
            "{fault:?} of node {node} took {} s, and left {ranges} ranges: on it {on_it:?}, on the others {on_others:?}",
            begun.elapsed().as_secs()
        ));
        Ok(())
    }
}

impl ClusterOptions {
    fn has(&self, fault: Fault) -> bool {
        self.faults.is_empty() || self.faults.contains(&fault)
    }

    /// The version with which the cluster begins.
    fn first_version(&self) -> anyhow::Result<Version> {
        match (self.has(Fault::Upgrade), &self.old_binary) {
            (true, Some(path)) => Ok(Version {
                program: path
                    .canonicalize()
                    .with_context(|| format!("--old-binary {}", path.display()))?,
                options: Vec::new(),
            }),
            (true, None) => Ok(Version {
                options: vec![format!("--cluster-level-max={}", ClusterLevel::FLOOR.0)],
                ..Version::current()?
            }),
            (false, Some(_)) => bail!("--old-binary needs the fault `upgrade`"),
            (false, None) => Version::current(),
        }
    }

    /// The fault of each round after the upgrade.
    fn plan(&self) -> Vec<Fault> {
        let all = Fault::value_variants().iter().copied();
        let wanted = all.filter(|fault| *fault != Fault::Upgrade && self.has(*fault));
        wanted
            .flat_map(|fault| std::iter::repeat_n(fault, self.rounds))
            .collect()
    }
}

#[expect(clippy::print_stderr, reason = "shows the progress")]
fn note(text: &str) {
    eprintln!("{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_long_wait_fails_a_fault_that_has_a_bound() {
        let seen = |millis| Seen {
            longest_wait: Duration::from_millis(millis),
            reconnects: 0,
        };
        for (fault, last, is_passed) in [
            (Fault::CutPair, (seen(3_000), seen(3_000)), true),
            (Fault::CutPair, (seen(3_001), seen(0)), false),
            (Fault::RollingUpdate, (seen(0), seen(3_001)), false),
            (Fault::Pause, (seen(0), seen(9_000)), true),
        ] {
            let mut rounds = vec![(seen(0), seen(0)); 200];
            rounds.push(last);
            let report = ClusterReport {
                faults: BTreeMap::from([(fault, FaultReport::of(rounds))]),
                ..ClusterReport::default()
            };
            assert_eq!(report.check().is_ok(), is_passed, "{report:?}");
        }
    }
}
