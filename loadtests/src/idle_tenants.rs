//! Measures what a tenant without connections costs a node.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use serde::Serialize;
use tessera_sdk::rest::Wait;
use tessera_sdk::types::TenantEnsure;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::contract_rounds::tenants;
use crate::target::TargetOptions;
use crate::{cpu, memory, report};

/// Requests at the same time. More would only wait: the database commits one change after the other.
const AT_ONCE: u64 = 2;
/// How long the idle node is watched: it measures the usage of all tenants three times.
const IDLE: Duration = Duration::from_secs(15);

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct IdleOptions {
    /// Tenants to create. They stay in the installation
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    tenants: u64,
    /// Their plan
    #[arg(long, default_value = "free")]
    plan: String,
}

#[derive(Debug, Serialize)]
struct Cost {
    scenario: &'static str,
    tenants: u64,
    before: Idle,
    after: Idle,
    bytes_per_tenant: u64,
}

/// The first node while nothing happens.
#[derive(Debug, Serialize)]
struct Idle {
    memory_bytes: u64,
    cpu_ms_per_second: u128,
}

impl IdleOptions {
    /// Prints one line of JSON.
    pub(crate) async fn run(&self, ready: Option<PathBuf>) -> anyhow::Result<()> {
        let ready = ready.context("idle-tenants needs --ready-file")?;
        let pids = TargetOptions::from_ready_file(&ready)?.pids;
        let pid = *pids.first().context("the ready file names no node")?;
        let before = Idle::measure(pid).await?;
        self.create(&ready).await?;
        let after = Idle::measure(pid).await?;
        report::print_json(&Cost {
            scenario: "idle-tenants",
            tenants: self.tenants,
            bytes_per_tenant: after.memory_bytes.saturating_sub(before.memory_bytes) / self.tenants,
            before,
            after,
        });
        Ok(())
    }

    /// Returns when the nodes have them all.
    async fn create(&self, ready: &Path) -> anyhow::Result<()> {
        let api = tenants::api(ready)?;
        let ensure = TenantEnsure {
            plan: self.plan.clone(),
            organization: Some("demo".to_owned()),
            labels: BTreeMap::new(),
        };
        let (count, mut tasks) = (self.tenants, JoinSet::new());
        for first in 0..AT_ONCE {
            let (api, ensure) = (api.clone(), ensure.clone());
            tasks.spawn(async move {
                for number in (first..count).step_by(usize::try_from(AT_ONCE)?) {
                    let slug = format!("idle-{}-{number}", std::process::id());
                    // Nodes apply changes in order, so waiting for the last one is enough.
                    let is_last = number + AT_ONCE >= count;
                    let wait = if is_last {
                        Wait::Applied
                    } else {
                        Wait::Committed
                    };
                    api.ensure_tenant(&slug, &ensure, wait).await?;
                }
                anyhow::Ok(())
            });
        }
        tasks.join_all().await.into_iter().collect()
    }
}

impl Idle {
    async fn measure(pid: u32) -> anyhow::Result<Self> {
        // The first round of measuring usage takes its memory.
        sleep(IDLE).await;
        let before = cpu::used(&[pid])?;
        sleep(IDLE).await;
        let used = cpu::used(&[pid])?.saturating_sub(before);
        Ok(Self {
            memory_bytes: memory::anonymous(pid)?,
            cpu_ms_per_second: used.as_millis() / u128::from(IDLE.as_secs()),
        })
    }
}
