//! Measures a backup and a restore of many small tenants, and what another tenant feels of them.
//!
//! Each tenant has a credential, an offline session with one message, and a retained message. Between backup and restore the
//! retained message is replaced, so the final check sees that every tenant was restored.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Args;
use hdrhistogram::Histogram;
use serde::Serialize;
use tessera_mqtt::Qos;
use tokio::process::Command;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::client::{Client, KEEPER};
use crate::compare::program_beside_this_one;
use crate::contract_rounds::tenants;
use crate::report;
use crate::target::{Target, TargetOptions};

/// Tenants that are filled or checked at the same time.
const AT_ONCE: usize = 8;
/// Time between two messages of the quiet tenant.
const PUBLISH_EVERY: Duration = Duration::from_millis(10);
/// How long the quiet tenant is measured alone.
const ALONE: Duration = Duration::from_secs(5);
/// Longest wait for all messages of one tenant.
const TENANT_TIME_MAX: Duration = Duration::from_secs(30);
const TOPIC: &str = "state";
const SAVED: &str = "in the backup";

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct BackupOptions {
    /// Tenants to create. They stay in the installation
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    tenants: u32,
}

#[derive(Debug, Serialize)]
struct Times {
    scenario: &'static str,
    nodes: usize,
    tenants: u32,
    alone: Phase,
    backup: Phase,
    restore: Phase,
    /// Files and folders at the top of the backup.
    files: usize,
}

/// How long something took, and how long the quiet tenant waited meanwhile for the PUBACK of a stored message.
#[derive(Debug, Serialize)]
struct Phase {
    milliseconds: u128,
    neighbour_p50_us: u64,
    neighbour_p99_us: u64,
}

impl BackupOptions {
    /// Prints one line of JSON. Fails if a tenant is not as it was at the backup.
    pub(crate) async fn run(&self, ready: Option<PathBuf>) -> anyhow::Result<()> {
        let ready = ready.context("backups needs --ready-file")?;
        let folder = tempfile::tempdir()?;
        let place = folder
            .path()
            .to_str()
            .context("the temporary folder has no name in UTF-8")?;
        let tenants = create(&ready, "small", self.tenants.try_into()?).await?;
        for_each(&tenants, fill).await?;
        let idle = async {
            sleep(ALONE).await;
            Ok(())
        };
        let alone = measure(&ready, idle).await?;
        let backup = measure(&ready, tessera(&ready, &["backup", "node", "--to", place])).await?;
        for_each(&tenants, change).await?;
        let restore = ["restore", "node", "--from", place, "--yes"];
        let restore = measure(&ready, tessera(&ready, &restore)).await?;
        for_each(&tenants, check).await?;
        report::print_json(&Times {
            scenario: "backups",
            nodes: TargetOptions::from_ready_file(&ready)?.pids.len(),
            tenants: self.tenants,
            alone,
            backup,
            restore,
            files: std::fs::read_dir(place)?.count(),
        });
        Ok(())
    }
}

async fn create(ready: &Path, name: &str, count: usize) -> anyhow::Result<Vec<Target>> {
    let address = TargetOptions::from_ready_file(ready)?.address;
    let made = tenants::make(ready, name, count).await?.into_iter();
    Ok(made.map(|access| access.at(address.clone())).collect())
}

async fn for_each<Job>(tenants: &[Target], job: fn(Target) -> Job) -> anyhow::Result<()>
where
    Job: Future<Output = anyhow::Result<()>> + Send + 'static,
{
    for some in tenants.chunks(AT_ONCE) {
        let jobs: JoinSet<_> = some.iter().cloned().map(job).collect();
        let results = tokio::time::timeout(TENANT_TIME_MAX, jobs.join_all()).await;
        let results = results.context("a tenant lacks a message, or its node does not answer")?;
        results.into_iter().collect::<anyhow::Result<()>>()?;
    }
    Ok(())
}

async fn fill(tenant: Target) -> anyhow::Result<()> {
    Client::leave_subscription(&tenant, TOPIC).await?;
    retain(&tenant, SAVED).await
}

async fn change(tenant: Target) -> anyhow::Result<()> {
    retain(&tenant, "after the backup").await
}

async fn retain(tenant: &Target, payload: &str) -> anyhow::Result<()> {
    let mut writer = Client::connect(tenant, "writer").await?;
    writer.retain(TOPIC, payload).await?;
    writer.disconnect().await
}

async fn check(tenant: Target) -> anyhow::Result<()> {
    let (mut keeper, _) = Client::resume(&tenant, KEEPER).await?;
    let mut reader = Client::connect(&tenant, "reader").await?;
    reader.subscribe(TOPIC, Qos::AtMostOnce).await?;
    for client in [&mut keeper, &mut reader] {
        let payload = client.take_publish().await?.payload;
        ensure!(
            payload == SAVED,
            "{:?} has got {payload:?}",
            tenant.username
        );
    }
    keeper.disconnect().await?;
    reader.disconnect().await
}

/// The quiet tenant is a new one, because a restore suspends those of the backup.
async fn measure(
    ready: &Path,
    work: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<Phase> {
    let quiet = create(ready, "quiet", 1)
        .await?
        .pop()
        .context("no tenant")?;
    Client::leave_subscription(&quiet, TOPIC).await?;
    let mut publisher = Client::connect(&quiet, "publisher").await?;
    let (mut waits, begun) = (Histogram::new(3)?, Instant::now());
    tokio::select! {
        done = work => done?,
        failed = keep_publishing(&mut publisher, &mut waits) => failed?,
    }
    Ok(Phase {
        milliseconds: begun.elapsed().as_millis(),
        neighbour_p50_us: waits.value_at_quantile(0.5),
        neighbour_p99_us: waits.value_at_quantile(0.99),
    })
}

/// Returns only with an error.
async fn keep_publishing(publisher: &mut Client, waits: &mut Histogram<u64>) -> anyhow::Result<()> {
    loop {
        let sent = Instant::now();
        publisher.publish_acknowledged(TOPIC, "quiet").await?;
        waits.record(sent.elapsed().as_micros().try_into()?)?;
        sleep(PUBLISH_EVERY).await;
    }
}

/// Runs a command, whose lines of progress stay visible.
async fn tessera(ready: &Path, arguments: &[&str]) -> anyhow::Result<()> {
    let program =
        program_beside_this_one().context("the program tessera is not beside this one")?;
    let (url, key) = tenants::api_url_and_key(ready)?;
    let mut command = Command::new(program);
    command
        .args(arguments)
        .stdout(Stdio::null())
        .kill_on_drop(true);
    command
        .env("TESSERA_API_URL", url)
        .env("TESSERA_API_KEY", key);
    let status = command.status().await?;
    ensure!(
        status.success(),
        "tessera {arguments:?} ended with {status}"
    );
    Ok(())
}
