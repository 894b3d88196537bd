//! Fills one installation, and measures it.

use std::fmt::Debug;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde::Serialize;
use tokio::time::sleep;

use super::billing::{self, Check};
use super::population::{Population, target};
use super::{Idle, IdleOptions};
use crate::client::Client;
use crate::compare::say;
use crate::machines::Machines;
use crate::many_tenants::pages::{self, PageTime};
use crate::{cpu, memory};

/// How often each kind of start is repeated. The median counts.
const STARTS: usize = 3;
/// How long a node may take until it accepts a login, and how much longer for each tenant that it may have to copy.
const START_MAX: Duration = Duration::from_mins(1);
const COPY_MAX: Duration = Duration::from_millis(3);
const LOOK_EVERY: Duration = Duration::from_millis(10);

#[derive(Debug)]
pub(super) struct Installation<'a> {
    pub(super) machines: &'a mut Machines,
    pub(super) population: Population,
    pub(super) options: &'a IdleOptions,
}

#[derive(Debug, Serialize)]
pub(super) struct Figures {
    tenants: u32,
    first_start: Start,
    /// Right after every tenth tenant was connected.
    filled_memory_bytes: u64,
    config_file_bytes: u64,
    pub(super) restart: Start,
    pub(super) idle: Idle,
    /// `None` without dormant tenants.
    pub(super) connack: Option<Connack>,
    pub(super) ephemeral_start: Start,
    ephemeral_connack: Option<Connack>,
    logins_without_control_plane: usize,
    pages: Vec<PageTime>,
    pub(super) billing: Vec<Check>,
}

/// From the start of a process until it has accepted the first login.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Start {
    pub(super) connack_ms: f64,
    cpu_ms: u128,
    memory_bytes: u64,
}

/// Median times of a login: of a tenant with a connected device, and the first one of a dormant tenant.
#[derive(Debug, Serialize)]
pub(super) struct Connack {
    pub(super) active_ms: f64,
    pub(super) dormant_ms: f64,
}

impl Installation<'_> {
    pub(super) async fn measure(&mut self) -> anyhow::Result<Figures> {
        let (population, ephemeral) = (self.population, self.ephemeral_node());
        say(&format!("{} tenants", population.tenants));
        billing::set_prices(&self.machines.api, &self.options.plan).await?;
        step(
            "insert",
            population.insert(self.machines, &self.options.plan),
        )
        .await?;
        let first_start = step("first start", self.start(0)).await?;
        for node in 1..ephemeral {
            step("further node", self.start(node)).await?;
        }
        self.machines.settled().await?;
        step("store", population.store()).await?;
        let filled_memory_bytes = memory::anonymous(self.machines.pid(0)?)?;
        let config_file = self.machines.data_folder(0).join("config.redb");
        let config_file_bytes = config_file.metadata().context("config.redb")?.len();

        let restart = step("restart", self.restart(0)).await?;
        let devices = population.connect_active(0).await?;
        let idle = step("idle", self.options.watch(self.machines.pid(0)?)).await?;
        let connack = step("logins", self.time_logins(0, 1)).await?;
        drop(devices);

        self.start(ephemeral).await?;
        let ephemeral_start = step("ephemeral start", self.restart(ephemeral)).await?;
        let devices = population.connect_active(ephemeral).await?;
        let ephemeral_connack = step("ephemeral logins", self.time_logins(ephemeral, 2)).await?;
        drop(devices);

        let logins_without_control_plane =
            step("logins without the control plane", self.survive_outage()).await?;
        let pages = pages::time_all(&self.machines.api, population.tenants, 1);
        let pages = step("pages", pages).await?;
        let billing = Box::pin(self.bill()).await?;
        Ok(Figures {
            tenants: population.tenants,
            first_start,
            filled_memory_bytes,
            config_file_bytes,
            restart,
            idle,
            connack,
            ephemeral_start,
            ephemeral_connack,
            logins_without_control_plane,
            pages,
            billing,
        })
    }

    /// It follows the permanent ones.
    fn ephemeral_node(&self) -> usize {
        self.options.nodes.into()
    }

    async fn start(&mut self, node: usize) -> anyhow::Result<Start> {
        let begun = Instant::now();
        match node == self.ephemeral_node() {
            true => self.machines.start_ephemeral(node).await?,
            false => self.machines.start(node).await?,
        }
        self.accepts_logins(node).await?;
        let pid = self.machines.pid(node)?;
        Ok(Start {
            connack_ms: 1_000.0 * begun.elapsed().as_secs_f64(),
            cpu_ms: cpu::used(&[pid])?.as_millis(),
            memory_bytes: memory::anonymous(pid)?,
        })
    }

    async fn accepts_logins(&mut self, node: usize) -> anyhow::Result<()> {
        let limit = START_MAX + COPY_MAX * self.population.tenants;
        let deadline = Instant::now() + limit;
        while let Err(error) = time_login(0, node).await {
            self.machines.check_running()?;
            if Instant::now() > deadline {
                return Err(
                    error.context(format!("node {node} accepted no login within {limit:?}"))
                );
            }
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// An ephemeral node keeps nothing, so each of its starts is a first one.
    async fn restart(&mut self, node: usize) -> anyhow::Result<Start> {
        let mut starts = Vec::new();
        for _ in 0..STARTS {
            self.machines.take(node)?.stop().await?;
            starts.push(self.start(node).await?);
            self.machines.settled().await?;
        }
        starts.sort_by(|a, b| a.connack_ms.total_cmp(&b.connack_ms));
        Ok(starts[STARTS / 2])
    }

    /// Both kinds take turns. A login wakes its tenant, so each call needs another `place` of [`Population::dormant`].
    async fn time_logins(&self, node: usize, place: u32) -> anyhow::Result<Option<Connack>> {
        let (mut of_active, mut of_dormant) = (Vec::new(), Vec::new());
        for (active, dormant) in (0..).zip(self.population.dormant(place)) {
            of_active.push(time_login(active, node).await?);
            of_dormant.push(time_login(dormant, node).await?);
        }
        let medians = median_ms(of_active).zip(median_ms(of_dormant));
        Ok(medians.map(|(active_ms, dormant_ms)| Connack {
            active_ms,
            dormant_ms,
        }))
    }

    /// Stops the control plane, restarts all nodes and adds an ephemeral one. Returns how many dormant tenants have logged in
    /// on both kinds of node.
    async fn survive_outage(&mut self) -> anyhow::Result<usize> {
        let ephemeral = self.ephemeral_node();
        self.machines.control_plane.stop().await?;
        self.stop_nodes().await?;
        for node in 0..ephemeral {
            self.machines.start(node).await?;
        }
        self.accepts_logins(0).await?;
        self.start(ephemeral).await?;
        self.population.read_back(ephemeral).await?;
        let logins = self.population.read_back(0).await?;
        let program = &self.machines.version.program;
        self.machines.control_plane.restart_as(program).await?;
        Ok(logins)
    }

    /// Sums can be compared only while the usage stands still. The restart ends a report that is still on its way.
    async fn bill(&mut self) -> anyhow::Result<Vec<Check>> {
        self.stop_nodes().await?;
        let program = &self.machines.version.program;
        self.machines.control_plane.restart_as(program).await?;
        billing::check_all(&self.machines.api, self.population, &self.options.plan).await
    }

    async fn stop_nodes(&mut self) -> anyhow::Result<()> {
        for node in (0..=self.ephemeral_node()).rev() {
            self.machines.take(node)?.stop().await?;
        }
        Ok(())
    }
}

/// Prints the result at once, so that a long run that fails later is not wasted.
async fn step<T: Debug>(
    name: &'static str,
    work: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    let begun = Instant::now();
    let done = work.await.context(name)?;
    say(&format!("  {name}, {:.1?}: {done:.2?}", begun.elapsed()));
    Ok(done)
}

async fn time_login(tenant: u32, node: usize) -> anyhow::Result<Duration> {
    let target = target(tenant, node);
    let begun = Instant::now();
    let client = Client::connect(&target, "visitor").await?;
    let took = begun.elapsed();
    client.disconnect().await?;
    Ok(took)
}

fn median_ms(mut times: Vec<Duration>) -> Option<f64> {
    times.sort_unstable();
    Some(1_000.0 * times.get(times.len() / 2)?.as_secs_f64())
}
