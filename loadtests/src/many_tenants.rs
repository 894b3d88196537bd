//! Measures the control plane with many tenants, a tenth of them active: how long pages of usage, audit log and tenants take,
//! and what PostgreSQL writes and computes in a minute.

pub(crate) mod database;
pub(crate) mod pages;
pub(crate) mod population;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::Args;
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use self::pages::PageTime;
use self::population::Population;
use crate::client::Client;
use crate::compare::raise_open_files;
use crate::contract_rounds::tenants::Access;
use crate::machines::{self, Machines, mqtt_address};
use crate::{cpu, report};

/// The time in which a node reports once.
const MINUTE: Duration = Duration::from_mins(1);
/// PostgreSQL publishes its counts of rows up to ten seconds late. After this time, the first count lags behind the same kind
/// of work as the second.
const STEADY_AFTER: Duration = Duration::from_secs(12);
/// How often each device publishes.
const PUBLISH_EVERY: Duration = Duration::from_secs(10);

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct ManyTenantsOptions {
    /// Numbers of tenants. Each gets an installation of its own
    #[arg(long, value_delimiter = ',', default_value = "2000,20000", value_parser = clap::value_parser!(u32).range(20..=200_000))]
    tenants: Vec<u32>,
    /// Days of usage and audit log that are put into the database
    #[arg(long, default_value_t = 31, value_parser = clap::value_parser!(u32).range(1..=400))]
    history_days: u32,
}

#[derive(Debug, Serialize)]
struct Figures {
    scenario: &'static str,
    tenants: u32,
    active_tenants: usize,
    usage_rows: u64,
    audit_rows: u64,
    minute: Minute,
    pages: Vec<PageTime>,
}

/// What happens in a minute without requests to the API.
#[derive(Debug, Serialize)]
struct Minute {
    rows_written: u64,
    rows_written_by_table: BTreeMap<String, u64>,
    postgres_cpu_ms: u128,
}

impl ManyTenantsOptions {
    /// Prints one line of JSON for each size.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        machines::enter_namespaces().await?;
        raise_open_files()?;
        for tenants in &self.tenants {
            let figures =
                Machines::with_new(async |machines| self.measure(machines, *tenants).await).await;
            report::print_json(&figures?);
        }
        Ok(())
    }

    async fn measure(&self, machines: &mut Machines, tenants: u32) -> anyhow::Result<Figures> {
        machines.start_up_to(1).await?;
        let population = Population::create(&machines.api, tenants)
            .await
            .context("creating tenants")?;
        let (usage_rows, audit_rows) = database::add_history(self.history_days).await?;
        let mut devices = connect(&population.devices).await?;
        let steady_at = Instant::now() + STEADY_AFTER;
        let pages = pages::time_all(&machines.api, population.tenants, self.history_days).await?;
        sleep_until(steady_at).await;
        let minute = watch_a_minute(machines.control_plane.database_pid()?).await?;
        if let Some(ended) = devices.try_join_next() {
            ended?.context("a device has lost its connection")?;
        }
        let active_tenants = population.devices.len();
        let metered = database::tenants_metered().await?;
        ensure!(
            metered == active_tenants as u64,
            "{metered} tenants were metered, but {active_tenants} are active"
        );
        Ok(Figures {
            scenario: "many-tenants",
            tenants,
            active_tenants,
            usage_rows,
            audit_rows,
            minute,
            pages,
        })
    }
}

/// The devices publish until the result is dropped.
async fn connect(devices: &[Access]) -> anyhow::Result<JoinSet<anyhow::Result<()>>> {
    let mut tasks = JoinSet::new();
    for device in devices {
        let mut client = Client::connect(&device.at(mqtt_address(0)), "device").await?;
        tasks.spawn(async move {
            loop {
                client.publish_acknowledged("temperature", "21.5").await?;
                sleep(PUBLISH_EVERY).await;
            }
        });
    }
    Ok(tasks)
}

async fn watch_a_minute(postgres: u32) -> anyhow::Result<Minute> {
    let end = Instant::now() + MINUTE;
    let rows_before = database::rows_written().await?;
    let cpu_before = cpu::used_with_children(postgres)?;
    sleep_until(end).await;
    let cpu = cpu::used_with_children(postgres)?.saturating_sub(cpu_before);
    let mut rows = database::rows_written().await?;
    for (table, count) in &mut rows {
        *count = count.saturating_sub(rows_before.get(table).copied().unwrap_or(0));
    }
    rows.retain(|_, count| *count > 0);
    Ok(Minute {
        rows_written: rows.values().sum(),
        rows_written_by_table: rows,
        postgres_cpu_ms: cpu.as_millis(),
    })
}
