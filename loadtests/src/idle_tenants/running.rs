//! Adds tenants to a running `tessera dev` through its API, and measures what they cost its node. They stay there.

use std::path::Path;

use anyhow::Context as _;
use serde::Serialize;
use tessera_sdk::rest::Wait;
use tessera_sdk::types::TenantDefinition;
use tokio::task::JoinSet;

use super::{Idle, IdleOptions};
use crate::contract_rounds::tenants;
use crate::report;
use crate::target::TargetOptions;

/// Requests at the same time. More would only wait: the database commits one change after the other.
const AT_ONCE: u32 = 2;

#[derive(Debug, Serialize)]
struct Cost {
    scenario: &'static str,
    tenants: u32,
    before: Idle,
    after: Idle,
    bytes_per_tenant: u64,
}

impl IdleOptions {
    /// Prints one line of JSON.
    pub(super) async fn measure_running(&self, ready: &Path) -> anyhow::Result<()> {
        let pids = TargetOptions::from_ready_file(ready)?.pids;
        let pid = *pids.first().context("the ready file names no node")?;
        let before = self.watch(pid).await?;
        self.create(ready).await?;
        let after = self.watch(pid).await?;
        report::print_json(&Cost {
            scenario: "idle-tenants",
            tenants: self.tenants,
            bytes_per_tenant: after.memory_bytes.saturating_sub(before.memory_bytes)
                / u64::from(self.tenants),
            before,
            after,
        });
        Ok(())
    }

    /// Returns when the nodes have them all.
    async fn create(&self, ready: &Path) -> anyhow::Result<()> {
        let api = tenants::api(ready)?;
        let mut definition = TenantDefinition::new(&self.plan);
        definition.organization = Some("demo".to_owned());
        let (count, mut tasks) = (self.tenants, JoinSet::new());
        for first in 0..AT_ONCE {
            let (api, definition) = (api.clone(), definition.clone());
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
                    api.api()
                        .ensure_tenant(&slug, &definition)
                        .wait(wait)
                        .await?;
                }
                anyhow::Ok(())
            });
        }
        tasks.join_all().await.into_iter().collect()
    }
}
