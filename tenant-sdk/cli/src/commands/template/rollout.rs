//! `tessera template status`: how far a change has reached the tenants.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use tessera_api_types::TemplateStatus;
use tessera_sdk::rest::Client;
use tokio::time::{Instant, sleep};

use crate::output::{Format, Table, for_terminal, note, print};
use crate::units::seconds;

/// The pause between two reads of a status that is waited for.
const POLL_PAUSE: Duration = Duration::from_secs(1);
/// How often a person who waits is told the progress.
const PROGRESS_PAUSE: Duration = Duration::from_secs(10);
/// The most failed tenants that are listed.
const FAILURES_MAX: usize = 100_000;

#[derive(Debug, Clone, Copy, clap::Args)]
pub(super) struct RolloutArgs {
    /// Wait until each tenant has the change, or has failed.
    #[arg(long)]
    wait: bool,
    /// With --wait: fail after this time, such as 90s or 2h.
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = seconds, requires = "wait")]
    timeout: u64,
}

impl RolloutArgs {
    pub(super) async fn run(
        self,
        client: &Client,
        format: Format,
        organization: &str,
        name: &str,
    ) -> anyhow::Result<()> {
        let mut status = self.last_status(client, organization, name).await?;
        if status.failed > status.failures.len() as u64 {
            let listing = client.api().list_template_failures(organization, name);
            let all = listing.collect(FAILURES_MAX).await;
            status.failures = all.context("listing the failed tenants")?;
        }
        print(format, &status, || table(&status))?;
        self.verdict(&status)
    }

    async fn last_status(
        self,
        client: &Client,
        organization: &str,
        name: &str,
    ) -> anyhow::Result<TemplateStatus> {
        let start = Instant::now();
        let mut last_told = start;
        loop {
            let status = client.api().get_template_status(organization, name).await;
            let status = status.with_context(|| format!("reading the status of {name}"))?;
            if !self.wait || status.pending == 0 || start.elapsed().as_secs() >= self.timeout {
                return Ok(status);
            }
            if for_terminal() && last_told.elapsed() >= PROGRESS_PAUSE {
                note(&format!("tenants pending: {}", status.pending));
                last_told = Instant::now();
            }
            sleep(POLL_PAUSE).await;
        }
    }

    fn verdict(self, status: &TemplateStatus) -> anyhow::Result<()> {
        let all = status.applied + status.pending + status.failed;
        ensure!(
            status.failed == 0,
            "the change has failed in {} of {all} tenants, and is tried again there",
            status.failed
        );
        ensure!(
            !self.wait || status.pending == 0,
            "the change has not reached {} of {all} tenants within {} s, and goes on",
            status.pending,
            self.timeout
        );
        Ok(())
    }
}

fn table(status: &TemplateStatus) -> Table {
    let mut table = Table::new(&["revision", "applied", "pending", "failed"]);
    let counts = [
        status.revision,
        status.applied,
        status.pending,
        status.failed,
    ];
    table.row(counts.map(|count| count.to_string()));
    for failure in &status.failures {
        table.details(&[format!("{}: {}", failure.tenant, failure.reason)]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_tenants_are_an_error_and_pending_ones_only_after_waiting() {
        for (wait, pending, failed, is_ok) in [
            (false, 3, 0, true),
            (false, 3, 1, false),
            (true, 0, 0, true),
            (true, 3, 0, false),
            (true, 0, 1, false),
        ] {
            let mut status = TemplateStatus::default();
            (status.pending, status.failed) = (pending, failed);
            let verdict = RolloutArgs { wait, timeout: 1 }.verdict(&status);
            assert_eq!(verdict.is_ok(), is_ok, "{wait} {pending} {failed}");
        }
    }
}
