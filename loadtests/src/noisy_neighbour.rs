//! Measures a quiet tenant alone, and beside each kind of load of another tenant. Other brokers have no tenants: there the
//! quiet clients only use other topics.
//!
//! # Contents
//! - [`quiet`]: what is measured. [`noise`]: the load. [`tenant`]: the tenants of a run. [`table`]: the result.

mod noise;
mod quiet;
mod table;
pub(crate) mod tenant;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use clap::{Args, ValueEnum as _};
use futures_util::future::try_join_all;

use self::noise::{Noise, Shape};
use self::quiet::Latencies;
use self::table::{Measurement, Table};
use self::tenant::{Installation, User};
use crate::compare::broker::Transport;
use crate::compare::programs::{self, Peers, Program, ProgramPaths};
use crate::compare::{say, source};
use crate::interruption;
use crate::machines::{self, Machines};
use crate::report::print_json;

/// How long the load runs before a measurement, so that all its clients are connected.
const LEAD: Duration = Duration::from_millis(500);
/// Those of the cluster of `--ephemeral`, and so the number of its ephemeral node.
const PERMANENT_NODES: usize = 3;

#[derive(Debug, Args)]
pub(crate) struct NeighbourOptions {
    /// The program `tessera`, which is started if no ready file is given. Default: the one beside this program
    #[arg(long, value_name = "PATH")]
    tessera: Option<PathBuf>,
    /// The plans of the noisy tenant, separated by commas; dev has no limits on rates
    #[arg(long, value_delimiter = ',', default_value = "free,dev")]
    plans: Vec<String>,
    /// The kinds of load, separated by commas. Default: all
    #[arg(long, value_delimiter = ',')]
    shapes: Vec<Shape>,
    /// Seconds of each measurement
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
    /// How often everything is measured. The median counts, because one pause of the machine decides a high percentile
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    rounds: u8,
    /// The percentile that is compared. Short runs have too few samples for the 99th
    #[arg(long, default_value_t = 99, value_parser = clap::value_parser!(u8).range(1..=100))]
    percentile: u8,
    /// Both tenants connect to an ephemeral node of a cluster with three permanent ones. Measures no other broker. Needs root
    #[arg(long, conflicts_with = "tessera")]
    ephemeral: bool,
    #[command(flatten)]
    paths: ProgramPaths,
}

impl NeighbourOptions {
    /// Every process that it starts has ended when it returns.
    pub(crate) async fn run(&self, ready_file: Option<PathBuf>) -> anyhow::Result<()> {
        let mut table = Table::default();
        match self.ephemeral {
            true => self.measure_ephemeral(&mut table).await?,
            false => self.measure_programs(ready_file, &mut table).await?,
        }
        say(&table.to_string());
        print_json(&table);
        let felt = table.felt_in_tessera();
        ensure!(felt.is_empty(), "the quiet tenant was slowed by {felt:?}");
        Ok(())
    }

    async fn measure_programs(
        &self,
        ready_file: Option<PathBuf>,
        table: &mut Table,
    ) -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let tessera = source(ready_file, self.tessera.clone());
        for mut program in
            programs::find(tessera, Peers::InMemory, &self.paths, folder.path()).programs
        {
            let outcome = interruption::watch(self.measure(&mut program, table)).await;
            program.end().await?;
            outcome.or_exit()?;
        }
        Ok(())
    }

    async fn measure_ephemeral(&self, table: &mut Table) -> anyhow::Result<()> {
        machines::enter_namespaces().await?;
        Machines::with_new(async |machines| {
            machines.start_up_to(PERMANENT_NODES).await?;
            machines.start_ephemeral(PERMANENT_NODES).await?;
            machines.serves(PERMANENT_NODES).await?;
            // A new cluster still moves its leaders, which would disturb the first measurements.
            machines.settled().await?;
            let installation = Installation::on_ephemeral_node(machines, PERMANENT_NODES);
            self.measure_tessera(&installation, table).await
        })
        .await
    }

    async fn measure(&self, program: &mut Program, table: &mut Table) -> anyhow::Result<()> {
        match program {
            Program::Tessera(tessera) => {
                tessera.start(Transport::Tcp).await?;
                let installation = Installation::open(tessera.ready_file())?;
                self.measure_tessera(&installation, table).await
            }
            Program::Peer(_) => self.measure_peer(program, table).await,
        }
    }

    async fn measure_tessera(
        &self,
        installation: &Installation,
        table: &mut Table,
    ) -> anyhow::Result<()> {
        let quiet = installation.create_tenant("quiet", "dev").await?;
        for round in 0..self.rounds {
            for plan in &self.plans {
                let column = table.column(programs::TESSERA, Some(plan));
                column.add_alone(self.quiet(&quiet.user).await?);
                for (at, &shape) in self.shapes().iter().enumerate() {
                    let name = format!("noisy-{plan}-{at}-{round}");
                    let noisy = installation
                        .create_company(&name, plan, shape.tenants())
                        .await?;
                    if shape == Shape::LargeStoredMessages {
                        installation.allow_largest_packets(&noisy[0]).await?;
                    }
                    let users = Vec::from_iter(noisy.iter().map(|tenant| &tenant.user));
                    let measured = self.beside(shape, &quiet.user, &users).await;
                    try_join_all(
                        noisy
                            .into_iter()
                            .map(|tenant| installation.delete_tenant(tenant)),
                    )
                    .await?;
                    column.add(measured?);
                }
            }
        }
        installation.delete_tenant(quiet).await
    }

    /// Each measurement has a new process, because the load leaves messages and sessions behind.
    async fn measure_peer(&self, peer: &mut Program, table: &mut Table) -> anyhow::Result<()> {
        let column = table.column(peer.name(), None);
        for _ in 0..self.rounds {
            let anybody = User::anybody(&peer.start(Transport::Tcp).await?);
            column.add_alone(self.quiet(&anybody).await?);
            for &shape in self.shapes().iter().filter(|shape| shape.is_mqtt()) {
                let anybody = User::anybody(&peer.start(Transport::Tcp).await?);
                match self.beside(shape, &anybody, &[&anybody]).await {
                    Ok(measured) => column.add(measured),
                    Err(error) => column.fail(shape, &error),
                }
            }
        }
        Ok(())
    }

    async fn beside(
        &self,
        shape: Shape,
        quiet: &User,
        noisy: &[&User],
    ) -> anyhow::Result<Measurement> {
        shape.prepare(noisy).await?;
        let before = self.quiet(quiet).await?;
        let noise = Noise::start(shape, noisy)?;
        tokio::time::sleep(LEAD).await;
        let latencies = self.quiet(quiet).await;
        let noise_rounds = noise.stop();
        ensure!(noise_rounds > 0, "the load {shape:?} did nothing");
        Ok(Measurement {
            shape,
            noise_rounds,
            before,
            latencies: latencies?,
        })
    }

    async fn quiet(&self, user: &User) -> anyhow::Result<Latencies> {
        quiet::measure(user, Duration::from_secs(self.seconds), self.percentile).await
    }

    fn shapes(&self) -> &[Shape] {
        match self.shapes.is_empty() {
            true => Shape::value_variants(),
            false => &self.shapes,
        }
    }
}
