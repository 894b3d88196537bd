//! Measures how soon a changed limit is in force on all nodes, as devices see it.
//!
//! A tenant has one connection. Its limit `connections` is set to 1 and removed again, in turns. The time runs from the
//! start of the REST request until each node has refused a CONNECT, or has accepted one again.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Args;
use hdrhistogram::Histogram;
use serde::Serialize;
use tessera_sdk::types::{NewOverride, OverridesPatch};
use tokio::time::{sleep, timeout};

use crate::client::Client;
use crate::contract_rounds::tenants;
use crate::report;
use crate::target::{Target, TargetOptions};

/// The promise.
const IN_FORCE_WITHIN: Duration = Duration::from_secs(1);
const WAIT_MAX: Duration = Duration::from_secs(30);
const TRY_PAUSE: Duration = Duration::from_millis(2);

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct LiveOptions {
    /// How often the limit is changed
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    changes: u32,
}

#[derive(Debug, Serialize)]
struct Times {
    scenario: &'static str,
    nodes: usize,
    changes: u32,
    p50_ms: u64,
    p99_ms: u64,
    max_ms: u64,
}

impl LiveOptions {
    /// Prints one line of JSON. Fails if a change took longer than is promised.
    pub(crate) async fn run(&self, ready: Option<PathBuf>) -> anyhow::Result<()> {
        let ready = ready.context("live-change needs --ready-file")?;
        let times = self.measure(&ready).await?;
        report::print_json(&times);
        ensure!(
            Duration::from_millis(times.max_ms) <= IN_FORCE_WITHIN,
            "a change took more than {IN_FORCE_WITHIN:?}"
        );
        Ok(())
    }

    async fn measure(&self, ready: &Path) -> anyhow::Result<Times> {
        let api = tenants::api(ready)?;
        let access = tenants::make(ready, "live", 1)
            .await?
            .pop()
            .context("no tenant")?;
        let (slug, _) = access
            .username
            .split_once('.')
            .context("a user name without its tenant")?;
        let addresses = TargetOptions::from_ready_file(ready)?.addresses;
        let nodes: Vec<_> = addresses.into_iter().map(|at| access.at(at)).collect();
        let first = nodes.first().context("the ready file names no node")?;
        let mut connected = Client::connect(first, "stays").await?;
        let mut times = Histogram::<u64>::new(3)?;
        for change in 0..self.changes {
            // For its keep alive.
            connected.ping().await?;
            let closed = (change % 2 == 0).then_some(NewOverride::new(Some(1)));
            let (accepts, begun) = (closed.is_none(), Instant::now());
            let patch = OverridesPatch {
                quotas: [("connections".to_owned(), closed)].into(),
                reason: None,
            };
            api.api().patch_quotas(slug, "*", &patch).await?;
            let in_force = timeout(WAIT_MAX, until_all(&nodes, accepts, change)).await;
            in_force.context("the change does not come into force")?;
            times.record(begun.elapsed().as_millis().try_into()?)?;
        }
        Ok(Times {
            scenario: "live-change",
            nodes: nodes.len(),
            changes: self.changes,
            p50_ms: times.value_at_quantile(0.5),
            p99_ms: times.value_at_quantile(0.99),
            max_ms: times.max(),
        })
    }
}

/// Waits until each node accepts a new client, or refuses one.
async fn until_all(nodes: &[Target], accept: bool, change: u32) {
    // Always another identifier: a client may take over its own connection, also above the limit.
    let mut tries = 0_u64;
    for node in nodes {
        loop {
            tries += 1;
            if Client::connect(node, &format!("{change}-{tries}"))
                .await
                .is_ok()
                == accept
            {
                break;
            }
            sleep(TRY_PAUSE).await;
        }
    }
}
