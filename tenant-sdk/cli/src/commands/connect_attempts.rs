//! `tessera connect-attempts`: why devices could not connect.

use anyhow::Context as _;
use tessera_api_types::ConnectAttempt;

use crate::access::ApiArgs;
use crate::output::{Table, print};

/// The most attempts that are listed. The control plane keeps fewer.
const ATTEMPTS_MAX: usize = 10_000;

#[derive(Debug, clap::Args)]
pub(crate) struct ConnectAttemptsArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Tenant ID or slug.
    tenant: String,
}

impl ConnectAttemptsArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let tenant = &self.tenant;
        let attempts = client.api().list_connect_attempts(tenant);
        let attempts = attempts.collect(ATTEMPTS_MAX).await;
        let attempts =
            attempts.with_context(|| format!("listing refused connections of {tenant}"))?;
        print(self.api.output, &attempts, || table(&attempts))
    }
}

fn table(attempts: &[ConnectAttempt]) -> Table {
    let mut table = Table::new(&["last", "count", "address", "username", "why"])
        .with_optional(&["count", "address"]);
    for attempt in attempts {
        let at = attempt.last_at;
        table.row([
            format!(
                "{} {:02}:{:02}:{:02} UTC",
                at.date(),
                at.hour(),
                at.minute(),
                at.second()
            ),
            attempt.count.to_string(),
            attempt.address.clone(),
            attempt.username.clone(),
            attempt.explanation.clone(),
        ]);
    }
    table
}
