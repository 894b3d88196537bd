//! Kills nodes again and again while clients do everything that the MQTT standard allows.
//! `tessera_sim::contract` checks what the clients received.
//!
//! In each round, the clients of two tenants do random actions, and a node is killed with SIGKILL at a random
//! moment: the only one, or one of a cluster, whose clients go on with the others. In a cluster, a node may also be
//! stopped for some seconds instead, and continue. The clients reconnect, send again what was not acknowledged, and continue. Then they wait until they are
//! idle. At the end, the whole history is checked. The clients are those of [`tessera_sim::devices`], as in the
//! simulation. Both tenants have clients and topics with the same names.
//!
//! The command `kill-rounds` is a preset, which adds `bursts` and always kills their node.

mod bursts;
mod tcp;
pub(crate) mod tenants;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, bail};
use clap::Args;
use rustix::process::Signal;
use serde::Serialize;
use tessera_sim::Counts;
use tessera_sim::contract::{
    Clause, Event, Health, History, Micros, Node, Rules, Tenant, Verdict, check,
};
use tessera_sim::devices::{self, DeviceError, Dialed, IdleState, Phase, Phases, Recorder, Rng};
use tokio::task::JoinSet;

use bursts::{BurstOptions, BurstReport, Bursts};
use tcp::Tcp;
use tenants::Access;

use crate::target::{TargetOptions, kill, send_signal};

/// Longest wait for the supervisor to start the node again.
const RESTART_MAX: Duration = Duration::from_secs(60);
/// Longest wait for a node to serve a new tenant.
const SERVE_MAX: Duration = Duration::from_secs(60);
/// If nothing happens for this long, all messages have arrived.
const QUIET: Duration = Duration::from_millis(1_000);
/// If a node ran for at least this long, its supervisor starts it again without a delay.
const STABLE_AFTER: Duration = Duration::from_millis(5_100);
/// Clients of each tenant.
const DEVICES: u32 = 7;
/// Number of tenants.
const TENANTS: usize = 2;
/// Mean pause of a client between two actions.
const PAUSE_MS: u64 = 10;
/// How long nodes need until they speak to each other again: TCP waits longer and longer before it sends again.
const REUNITED_AFTER: Duration = Duration::from_secs(5);
/// In so many of 1,000 rounds, a node of a cluster is stopped for a while instead of killed.
const PAUSES_PER_MILLE: u64 = 300;
/// The rule that a lost retained message breaks.
const RETAINED: Clause = Clause::RetainedIsARegister;
/// The rules that a run is checked with. They allow for the delays of a busy machine.
const RULES: Rules = Rules {
    clock_slack: Micros(750_000),
    session_expiry_late: Micros::from_seconds(60),
    will_grace: Micros::from_seconds(6),
    will_late: Micros::from_seconds(5),
    takeover_flush: Micros(1_000_000),
    held_back: Micros(0),
};

/// For a cluster, in which wills wait for elections, and a node without its lease writes nothing.
const CLUSTER_RULES: Rules = Rules {
    will_late: Micros::from_seconds(30),
    held_back: Micros::from_seconds(5),
    ..RULES
};

/// Options of the scenario. It needs a ready file: it kills the node that is named there, and uses the API key in it to
/// create tenants.
#[derive(Debug, Clone, Args)]
pub(crate) struct ContractOptions {
    /// Number of rounds, each with one kill
    #[arg(long, default_value_t = 20)]
    rounds: u32,
    /// Seed for the actions of the clients and the times of the kills
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Write the history to this file, one entry per line
    #[arg(long)]
    history: Option<PathBuf>,
}

/// Options of the preset with bursts.
#[derive(Debug, Clone, Args)]
pub(crate) struct KillOptions {
    #[command(flatten)]
    contract: ContractOptions,
    #[command(flatten)]
    bursts: BurstOptions,
}

/// The result of the preset with bursts.
#[derive(Debug, Serialize)]
pub(crate) struct KillReport {
    #[serde(flatten)]
    bursts: BurstReport,
    /// How many things the rule for retained messages has checked.
    retained: u64,
    /// The offences against that rule.
    retained_missing: usize,
    contract: ContractReport,
}

impl KillReport {
    fn new(bursts: BurstReport, contract: ContractReport) -> Self {
        let judged = contract
            .judged
            .iter()
            .find(|(name, _)| name == RETAINED.name());
        let offences = contract.offences.iter();
        Self {
            bursts,
            retained: judged.map_or(0, |(_, count)| *count),
            retained_missing: offences
                .filter(|one| one.starts_with(RETAINED.name()))
                .count(),
            contract,
        }
    }

    /// Whether nothing was lost or invented, and no rule was broken. A short run need not give every rule something to check,
    /// except that for retained messages.
    pub(crate) fn is_clean(&self) -> bool {
        let mut unchecked = self.contract.judged_nothing.iter();
        self.bursts.is_clean()
            && self.contract.offences.is_empty()
            && !unchecked.any(|name| name == RETAINED.name())
    }
}

/// The result of all rounds.
#[derive(Debug, Default, Serialize)]
pub(crate) struct ContractReport {
    seed: u64,
    rounds: u32,
    kills: usize,
    connections: u64,
    published: u64,
    acknowledged: u64,
    /// Messages that were acknowledged only after they had been sent again.
    sent_again: u64,
    deliveries: u64,
    retained_reads: u64,
    verdict: String,
    /// How many things each rule checked.
    judged: Vec<(String, u64)>,
    /// Rules that could not be checked, though they should be.
    judged_nothing: Vec<String>,
    offences: Vec<String>,
    check_seconds: f64,
}

impl ContractReport {
    /// Whether no rule was broken, and every rule was checked.
    pub(crate) const fn is_clean(&self) -> bool {
        self.offences.is_empty() && self.judged_nothing.is_empty()
    }
}

/// Shared by all clients of the run.
#[derive(Debug)]
struct World {
    seed: u64,
    /// Of each node.
    addresses: Vec<String>,
    tenants: BTreeMap<Tenant, Access>,
    recorder: Recorder,
    phases: Phases,
}

impl devices::World for World {
    type Wire = Tcp;

    fn seed(&self) -> u64 {
        self.seed
    }

    fn pause_ms(&self) -> u64 {
        PAUSE_MS
    }

    fn recorder(&self) -> &Recorder {
        &self.recorder
    }

    fn phases(&self) -> &Phases {
        &self.phases
    }

    async fn dial(&self, rng: &mut Rng, tenant: Tenant) -> Option<Dialed<Tcp>> {
        let access = self.tenants.get(&tenant)?;
        let node = rng.index(self.addresses.len());
        Some(Dialed {
            wire: Tcp::connect(self.addresses.get(node)?).await.ok()?,
            node: self.name(node),
            username: access.username.clone(),
            password: access.password.clone(),
        })
    }
}

impl World {
    /// How the history names a node. The only one has no name.
    fn name(&self, node: usize) -> Option<Node> {
        let number = u16::try_from(node).ok().map(Node);
        number.filter(|_| self.addresses.len() > 1)
    }

    const fn rules(&self) -> Rules {
        if self.addresses.len() > 1 {
            CLUSTER_RULES
        } else {
            RULES
        }
    }
}

/// The clients of a run, and what they have seen.
#[derive(Debug)]
pub(crate) struct Clients {
    world: Arc<World>,
    idle_states: Vec<Arc<IdleState>>,
}

impl Clients {
    /// Starts clients on the nodes at these addresses, runs `rounds` beside them, and checks what they have seen. `rounds`
    /// returns their number.
    pub(crate) async fn check_during(
        (ready, addresses): (&Path, Vec<String>),
        (seed, history_file): (u64, Option<&Path>),
        has_spread_tenant: bool,
        rounds: impl AsyncFnOnce(&Self) -> anyhow::Result<u32>,
    ) -> anyhow::Result<ContractReport> {
        let tenants = (1..)
            .map(Tenant)
            .zip(
                tenants::make_with_spread(ready, "contract", TENANTS, has_spread_tenant.into())
                    .await?,
            )
            .collect();
        let world = World {
            seed,
            addresses,
            tenants,
            recorder: Recorder::default(),
            phases: Phases::default(),
        };
        let mut tasks = JoinSet::new();
        let clients = Self::start(Arc::new(world), &mut tasks).await?;
        let all_rounds = async {
            let count = rounds(&clients).await?;
            clients.end().await.map(|()| count)
        };
        let done = tokio::select! {
            done = all_rounds => done,
            ended = tasks.join_next() => Err(anyhow!("a client ended too early: {ended:?}")),
        };
        let history = clients.world.recorder.take();
        if let Some(path) = history_file {
            write_history(path, &history)?;
        }
        let rounds = done?;
        while let Some(ended) = tasks.join_next().await {
            ended??;
        }
        Ok(ContractReport {
            seed,
            rounds,
            ..judge(&history, clients.world.rules())
        })
    }

    async fn start(
        world: Arc<World>,
        tasks: &mut JoinSet<Result<(), DeviceError>>,
    ) -> anyhow::Result<Self> {
        let mut idle_states = Vec::new();
        for tenant in world.tenants.keys() {
            tokio::time::timeout(SERVE_MAX, devices::set_sentinel(&world, *tenant))
                .await
                .context("the node does not accept clients of the new tenants")??;
            idle_states.extend(devices::start(&world, *tenant, DEVICES, |task| {
                tasks.spawn(task);
            }));
        }
        Ok(Self { world, idle_states })
    }

    /// Lets the clients do random actions.
    pub(crate) fn work(&self) {
        self.world.phases.set(Phase::Work);
    }

    /// The slug of the last tenant, which is never spread.
    pub(crate) fn last_tenant(&self) -> Option<&str> {
        let access = self.world.tenants.values().next_back()?;
        access.username.split('.').next()
    }

    /// Call it right before a node is killed. A client that connects in between would seem to belong to the next process.
    pub(crate) fn node_ends(&self, node: usize) {
        self.world.recorder.node_ends(self.world.name(node));
    }

    /// Some nodes do not hear each other for this time.
    pub(crate) fn cut_off_for(&self, lasts: Duration) {
        self.world.recorder.cut_off_for(lasts + REUNITED_AFTER);
    }

    /// Records which faults the service may suffer from now on.
    pub(crate) fn set_health(&self, health: Health) {
        self.world.recorder.event(Event::Health(health));
    }

    /// Waits until the clients are idle.
    pub(crate) async fn settle(&self) -> anyhow::Result<()> {
        Ok(devices::settle(&*self.world, &self.idle_states, QUIET).await?)
    }

    /// Waits until the last wills are published, then ends the clients.
    async fn end(&self) -> anyhow::Result<()> {
        self.settle().await?;
        let rules = self.world.rules();
        let wills = rules.will_grace.0 + rules.will_late.0 + 2_000_000;
        tokio::time::sleep(Duration::from_micros(wills)).await;
        self.settle().await?;
        self.world.phases.set(Phase::Over);
        Ok(())
    }
}

/// Runs all rounds.
pub(crate) async fn run(ready: &Path, options: &ContractOptions) -> anyhow::Result<ContractReport> {
    run_rounds(ready, options, None).await
}

/// The same, with a burst before each kill.
pub(crate) async fn run_with_bursts(
    ready: &Path,
    options: &KillOptions,
) -> anyhow::Result<KillReport> {
    let mut bursts = Bursts::new(TargetOptions::from_ready_file(ready)?, options.bursts).await?;
    let contract = run_rounds(ready, &options.contract, Some(&mut bursts)).await?;
    Ok(KillReport::new(bursts.report, contract))
}

async fn run_rounds(
    ready: &Path,
    options: &ContractOptions,
    mut bursts: Option<&mut Bursts>,
) -> anyhow::Result<ContractReport> {
    let addresses = TargetOptions::from_ready_file(ready)?.addresses;
    let rounds = async |clients: &Clients| {
        let mut rounds = Rounds {
            clients,
            ready,
            rng: Rng::of_part(options.seed, 0),
            started: Instant::now(),
        };
        for round in 0..options.rounds {
            rounds
                .round(bursts.as_deref_mut())
                .await
                .with_context(|| format!("round {round}"))?;
        }
        Ok(options.rounds)
    };
    Clients::check_during(
        (ready, addresses),
        (options.seed, options.history.as_deref()),
        false,
        rounds,
    )
    .await
}

struct Rounds<'a> {
    clients: &'a Clients,
    ready: &'a Path,
    rng: Rng,
    /// When the node started, or when this was noticed.
    started: Instant,
}

impl Rounds<'_> {
    async fn round(&mut self, bursts: Option<&mut Bursts>) -> anyhow::Result<()> {
        self.clients.work();
        let work = self.rng.millis(300, 2_000);
        tokio::time::sleep(work).await;
        // Sometimes the node is killed while the clients finish their work, when it only delivers messages.
        if self.rng.chance(250) {
            self.clients.world.phases.set(Phase::Settle);
            let work = self.rng.millis(0, 100);
            tokio::time::sleep(work).await;
        }
        let uptime = self.started.elapsed();
        if uptime < STABLE_AFTER {
            tokio::time::sleep(STABLE_AFTER.saturating_sub(uptime)).await;
        }
        let nodes = self.clients.world.addresses.len();
        let mut burst = None;
        if let Some(bursts) = &bursts {
            burst = Some(bursts.begin(&mut self.rng).await?);
            self.kill(0).await?;
        } else if nodes > 1 && self.rng.chance(PAUSES_PER_MILLE) {
            self.pause().await?;
        } else {
            let node = self.rng.index(nodes);
            self.kill(node).await?;
        }
        self.clients.work();
        let work = self.rng.millis(100, 1_000);
        tokio::time::sleep(work).await;
        self.clients.settle().await?;
        // This takes seconds, in which working clients would make the history several times as long.
        if let Some((bursts, burst)) = bursts.zip(burst) {
            bursts.check(burst).await?;
        }
        Ok(())
    }

    /// Stops a node for longer than its lease lasts.
    async fn pause(&mut self) -> anyhow::Result<()> {
        let pids = TargetOptions::from_ready_file(self.ready)?.pids;
        let pid = pids.get(self.rng.index(pids.len())).copied();
        let pid = pid.context("the ready file names no node")?;
        let lasts = self.rng.millis(1_000, 8_000);
        self.clients.cut_off_for(lasts);
        send_signal(pid, Signal::STOP)?;
        tokio::time::sleep(lasts).await;
        send_signal(pid, Signal::CONT)
    }

    async fn kill(&mut self, node: usize) -> anyhow::Result<()> {
        let pids = TargetOptions::from_ready_file(self.ready)?.pids;
        let pid = *pids.get(node).context("the ready file names no node")?;
        self.clients.node_ends(node);
        kill(pid)?;
        let deadline = Instant::now() + RESTART_MAX;
        while Instant::now() < deadline {
            if TargetOptions::from_ready_file(self.ready)
                .is_ok_and(|target| !target.pids.contains(&pid))
            {
                self.started = Instant::now();
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        bail!("the node did not start again within {RESTART_MAX:?}")
    }
}

fn judge(history: &History, rules: Rules) -> ContractReport {
    let begun = Instant::now();
    let found = check(history, &rules);
    let counts = Counts::of(history);
    let events = history.entries().iter().map(|entry| &entry.event);
    let kills = events.filter(|event| matches!(event, Event::NodeEnded { .. }));
    let mut report = ContractReport {
        kills: kills.count(),
        connections: counts.connections,
        published: counts.published,
        acknowledged: counts.acknowledged,
        sent_again: counts.sent_again,
        deliveries: counts.deliveries,
        retained_reads: counts.retained_reads,
        check_seconds: begun.elapsed().as_secs_f64(),
        verdict: match found.verdict() {
            Verdict::Holds => "holds".to_owned(),
            Verdict::Broken => "broken".to_owned(),
            Verdict::Inconclusive => format!("inconclusive: {found}"),
        },
        ..ContractReport::default()
    };
    for judged in &found.clauses {
        let name = judged.clause.name().to_owned();
        // This scenario does not read the counters of the server.
        let must_check = judged.clause != Clause::CountersAgree;
        if must_check && (judged.judged == 0 || judged.undecided.is_some()) {
            report.judged_nothing.push(name.clone());
        }
        report.judged.push((name, judged.judged));
    }
    report.judged_nothing.extend(found.inconclusive.clone());
    report.offences = found.offences().map(ToString::to_string).collect();
    report
}

fn write_history(path: &Path, history: &History) -> anyhow::Result<()> {
    use std::io::Write as _;
    let file =
        std::fs::File::create(path).with_context(|| format!("writing {}", path.display()))?;
    let mut file = std::io::BufWriter::new(file);
    for (at, entry) in history.entries().iter().enumerate() {
        writeln!(file, "#{at} {entry}")?;
    }
    file.flush()?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preset_fails_if_retained_messages_are_lost_or_not_checked() {
        let report = |offences: &[&str], unchecked: Clause| {
            let contract = ContractReport {
                offences: offences
                    .iter()
                    .map(|what| format!("{RETAINED}: {what}"))
                    .collect(),
                judged_nothing: vec![unchecked.name().to_owned()],
                ..ContractReport::default()
            };
            KillReport::new(BurstReport::default(), contract)
        };
        assert!(report(&[], Clause::OneOwner).is_clean());
        assert!(!report(&[], RETAINED).is_clean());
        let lost = report(&["a subscriber has missed it"], Clause::OneOwner);
        assert_eq!((lost.is_clean(), lost.retained_missing), (false, 1));
    }
}
