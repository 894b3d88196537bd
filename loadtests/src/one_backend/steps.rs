//! The steps of a run. Each prints its result at once, so that a run which fails later is not wasted.

use std::fmt::Debug;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use tokio::time::sleep;

use super::BackendOptions;
use super::company::{ADDED_TOPICS, Company, FIRST_TOPICS};
use super::customers::{Device, Tenant};
use super::devices::{self, Fleet};
use super::figures::{Figures, Idle, Latencies, Recovery, Rollout};
use super::installation::{Installation, PerProcess, Process};
use super::ledger::{Acknowledged, Ledger};
use super::progress::{LOOK_EVERY, collect, until};
use crate::compare::say;
use crate::report::Latency;
use crate::{cpu, memory};

/// How long the last messages may take to reach the table.
const DRAIN_MAX: Duration = Duration::from_secs(30);
/// Between two messages that the table refuses.
const REFUSED_PERIOD: Duration = Duration::from_millis(50);
const LOGINS_AT_ONCE: usize = 32;

struct Run<'a> {
    installation: &'a mut Installation,
    options: &'a BackendOptions,
    company: Company,
    /// The active ones come first. The last two are those that flood, and are refused.
    tenants: Vec<Tenant>,
    /// Of the devices that have finished, and whose messages the table takes.
    acknowledged: Vec<Acknowledged>,
    /// Messages that the table refuses.
    refused: u64,
    memory_bytes_max: PerProcess<u64>,
    begun: Instant,
}

pub(super) async fn run(
    installation: &mut Installation,
    options: &BackendOptions,
) -> anyhow::Result<Figures> {
    let company = Company::found(installation.platform(), options.tenants, &options.plan).await?;
    company.put_template(&[FIRST_TOPICS]).await?;
    let mut run = Run {
        installation,
        options,
        company,
        tenants: Vec::new(),
        acknowledged: Vec::new(),
        refused: 0,
        memory_bytes_max: PerProcess::default(),
        begun: Instant::now(),
    };
    let creation_seconds = run.step("Creation, s", Run::create_tenants).await?;
    let idle = run.step("Idle", Run::watch_idle).await?;

    let period = Duration::from_secs(1) / options.rate;
    let steady = Fleet::at_rate(Device::Steady, run.active(), period);
    let latencies = run.step("Latencies", Run::measure_latencies).await?;
    let mut recoveries = Vec::new();
    for process in [
        Process::Worker,
        Process::Node,
        Process::Database,
        Process::ControlPlane,
    ] {
        let surviving = async |run: &mut Run<'_>| run.survive(process).await;
        recoveries.push(run.step("Kill", surviving).await?);
    }
    let rollout = run.step("Change of the template", Run::roll_out).await?;
    run.acknowledged.extend(steady.stop().await?);

    let ledger = run.step("Rows", Run::compare_rows).await?;
    let mut violations = Vec::from_iter(ledger.violations());
    violations.extend(run.check_refused().await?);
    violations.extend(run.check_tokens().await?);
    Ok(Figures {
        scenario: "one-backend",
        processor: cpu::description(),
        tenants: options.tenants,
        active: options.active,
        creation_seconds,
        idle,
        latencies,
        recoveries,
        rollout,
        memory_bytes_max: run.memory_bytes_max,
        database_connections_peak: run.installation.database.connections_peak()?,
        ledger,
        violations,
    })
}

impl Run<'_> {
    async fn step<T: Debug>(
        &mut self,
        name: &'static str,
        work: impl AsyncFnOnce(&mut Self) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let done = Box::pin(work(self)).await.context(name)?;
        let now = self.installation.measure(memory::anonymous)?;
        self.memory_bytes_max = self.memory_bytes_max.join(now, u64::max);
        let connections = self.installation.database.connections_peak()?;
        say(&format!(
            "{:4} s  {name}: {done:.1?}\n        node {} MB, worker {} MB, at most {connections} connections to the database",
            self.begun.elapsed().as_secs(),
            now.node / 1_000_000,
            now.worker / 1_000_000,
        ));
        Ok(done)
    }

    async fn create_tenants(&mut self) -> anyhow::Result<f64> {
        let (begun, count) = (Instant::now(), self.options.tenants);
        self.tenants =
            collect("tenants created", count, self.company.create_tenants(count)).await?;
        self.until_subscribed().await?;
        Ok(begun.elapsed().as_secs_f64())
    }

    async fn watch_idle(&mut self) -> anyhow::Result<Idle> {
        let time = self.options.duration();
        // The processes first finish what the last tenants have caused.
        sleep(time / 2).await;
        let used = || self.installation.measure(|pid| cpu::used(&[pid]));
        let before = used()?;
        sleep(time).await;
        let percent =
            |now: Duration, before| 100.0 * now.saturating_sub(before).div_duration_f64(time);
        Ok(Idle {
            memory_bytes: self.installation.measure(memory::anonymous)?,
            percent_of_a_core: used()?.join(before, percent),
        })
    }

    /// The integration of the refused tenant may go on failing during the kills.
    async fn measure_latencies(&mut self) -> anyhow::Result<Latencies> {
        let [flooding, refused] = self.neighbours()?.clone();
        self.until_delivering().await?;
        let alone_us = self.latency("alone").await?;

        let (flood, begun) = (Fleet::flooding(&flooding), Instant::now());
        let beside_flood_us = self.latency("beside a flood").await?;
        let flood = flood.stop().await?;
        let flooded = flood.iter().map(|one| one.messages).sum();
        let flood_messages_per_second = flooded / begun.elapsed().as_secs().max(1);
        self.acknowledged.extend(flood);
        let database = &self.installation.database;
        until("rows of the flood", flooded, async || {
            database.count_rows(Device::Flood)
        })
        .await?;

        let refused = Fleet::at_rate(Device::Refused, &[refused], REFUSED_PERIOD);
        let beside_refused_us = self.latency("beside refused messages").await?;
        self.refused = refused.stop().await?.iter().map(|one| one.messages).sum();
        Ok(Latencies {
            alone_us,
            beside_flood_us,
            beside_refused_us,
            flood_messages_per_second,
        })
    }

    async fn latency(&self, name: &str) -> anyhow::Result<Latency> {
        let (since_us, time) = (now_us()?, self.options.duration());
        sleep(time).await;
        // The slowest messages must count too.
        self.until_delivering().await?;
        let latency = Latency::of(&self.installation.database.latencies(since_us, time)?);
        say(&format!("        {name}, µs: {latency:?}"));
        Ok(latency)
    }

    async fn survive(&mut self, killed: Process) -> anyhow::Result<Recovery> {
        self.keep_down(killed).await?;
        let begun = Instant::now();
        self.installation.restart(killed).await?;
        self.until_delivering().await?;
        let delivering_seconds = begun.elapsed().as_secs_f64();
        self.until_subscribed().await?;
        Ok(Recovery {
            killed,
            delivering_seconds,
            complete_seconds: begun.elapsed().as_secs_f64(),
        })
    }

    async fn keep_down(&mut self, process: Process) -> anyhow::Result<()> {
        say(&format!("        killing: {process:?}"));
        self.installation.kill(process).await?;
        sleep(self.options.outage()).await;
        if process == Process::ControlPlane {
            let delivering = self.until_delivering().await;
            delivering.context("deliveries have stopped without the control plane")?;
        }
        Ok(())
    }

    async fn roll_out(&mut self) -> anyhow::Result<Rollout> {
        let (begun, count) = (Instant::now(), self.options.tenants);
        let changed = [FIRST_TOPICS, ADDED_TOPICS];
        self.company.put_template(&changed).await?;
        self.until_applied(count.div_ceil(20)).await?;
        let killed = Instant::now();
        self.keep_down(Process::ControlPlane).await?;
        self.installation.restart(Process::ControlPlane).await?;
        let outage_seconds = killed.elapsed().as_secs_f64();
        let pending_after_kill = self.company.rollout().await?.pending;
        self.until_applied(count).await?;
        let applied_seconds = begun.elapsed().as_secs_f64();
        let probes = stream::iter(&self.tenants).map(devices::probe);
        let probes = probes.buffer_unordered(LOGINS_AT_ONCE);
        let probes = collect("tenants have used the change", count, probes).await?;
        self.acknowledged.extend(probes);
        Ok(Rollout {
            pending_after_kill,
            outage_seconds,
            applied_seconds,
            proven_seconds: begun.elapsed().as_secs_f64(),
        })
    }

    async fn compare_rows(&mut self) -> anyhow::Result<Ledger> {
        let deadline = Instant::now() + DRAIN_MAX;
        loop {
            sleep(LOOK_EVERY).await;
            let ledger = Ledger::of(&self.acknowledged, &self.installation.database.rows()?);
            if ledger.missing.count == 0 || Instant::now() > deadline {
                return Ok(ledger);
            }
        }
    }

    /// What the table refuses must wait in the backlog, or be a dead letter. A kill may leave it in both.
    async fn check_refused(&self) -> anyhow::Result<Option<String>> {
        let ([_, tenant], sent) = (self.neighbours()?, self.refused);
        let status = self.company.integration(tenant).await?;
        let counts = status.backlog_messages.zip(status.dead_letters);
        let (waiting, dead) =
            counts.context("the node did not tell the refused tenant's backlog")?;
        let words =
            format!("Of {sent} refused messages, {waiting} wait and {dead} are dead letters.");
        say(&words);
        Ok((waiting + dead < sent || status.dropped != Some(0))
            .then(|| format!("{words} {status:?}")))
    }

    /// Each active tenant has accepted its own token. It gets that of the next tenant, and one that names none.
    async fn check_tokens(&self) -> anyhow::Result<Option<String>> {
        let pairs = self.active().iter().zip(self.tenants.iter().skip(1));
        let logins = pairs.flat_map(|(tenant, sibling)| [(tenant, Some(sibling)), (tenant, None)]);
        let logins =
            stream::iter(logins).map(|(tenant, made_for)| devices::is_refused(tenant, made_for));
        let are_refused: Vec<bool> = logins.buffered(LOGINS_AT_ONCE).try_collect().await?;
        let accepted = are_refused
            .iter()
            .filter(|is_refused| !**is_refused)
            .count();
        let words = format!(
            "Of {} tokens that were not made for their tenant, {accepted} were accepted.",
            are_refused.len()
        );
        say(&words);
        Ok((accepted > 0).then_some(words))
    }

    /// Waits until each active tenant has a row of a message that is sent from now on.
    async fn until_delivering(&self) -> anyhow::Result<()> {
        let (database, since_us) = (&self.installation.database, now_us()?);
        let delivering = async || database.tenants_with_rows(Device::Steady, since_us);
        until(
            "active tenants deliver",
            self.options.active.into(),
            delivering,
        )
        .await
    }

    /// The integration of the refused tenant may be failing.
    async fn until_subscribed(&mut self) -> anyhow::Result<()> {
        let goal = u64::from(self.options.tenants) - u64::from(self.refused > 0);
        let active = async || self.installation.active_consumers();
        until("integrations are active", goal, active).await
    }

    async fn until_applied(&self, goal: u32) -> anyhow::Result<()> {
        let applied = async || Ok(self.company.rollout().await?.applied);
        until("tenants have the change", goal.into(), applied).await
    }

    fn active(&self) -> &[Tenant] {
        &self.tenants[..self.options.active as usize]
    }

    fn neighbours(&self) -> anyhow::Result<&[Tenant; 2]> {
        self.tenants.last_chunk().context("too few tenants")
    }
}

fn now_us() -> anyhow::Result<u64> {
    Ok(devices::now().as_micros().try_into()?)
}
