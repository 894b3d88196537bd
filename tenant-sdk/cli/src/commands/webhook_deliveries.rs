//! `tessera event-webhook deliveries` and `test`: what a webhook's receiver has responded.

use anyhow::{Context as _, ensure};
use tessera_api_types::WebhookAttempt;
use tessera_sdk::rest::Client;

use crate::output::{Format, Table, note, print};
use crate::units::time_text;

#[derive(Debug, clap::Args)]
pub(super) struct DeliveryArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Webhook name.
    name: String,
}

impl DeliveryArgs {
    pub(super) async fn list(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let status = client
            .api()
            .get_event_webhook_status(&self.tenant, &self.name)
            .await;
        let status = status.with_context(|| format!("listing deliveries of {}", self.name))?;
        if status.nodes_missing > 0 {
            note("warning: some servers did not respond, so deliveries may be missing");
        }
        print(format, &status, || table(&status.attempts))
    }

    pub(super) async fn test(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let attempt = client
            .api()
            .test_event_webhook(&self.tenant, &self.name)
            .await;
        let attempt = attempt.with_context(|| format!("testing {}", self.name))?;
        print(format, &attempt, || table(std::slice::from_ref(&attempt)))?;
        ensure!(attempt.accepted, "the test event was not delivered");
        Ok(())
    }
}

fn table(attempts: &[WebhookAttempt]) -> Table {
    let mut table = Table::new(&["time (utc)", "events", "status", "duration", "result"]);
    for attempt in attempts {
        table.row([
            time_text(attempt.time),
            attempt.events.to_string(),
            attempt
                .status
                .map_or_else(|| "-".to_owned(), |status| status.to_string()),
            attempt
                .duration_ms
                .map_or_else(|| "-".to_owned(), |millis| format!("{millis} ms")),
            attempt.error.as_ref().map_or_else(
                || "delivered".to_owned(),
                |error| format!("failed: {error}"),
            ),
        ]);
        let body = attempt
            .response
            .as_ref()
            .map_or("", |response| response.body.trim());
        if !attempt.accepted && !body.is_empty() {
            table.details(&[format!("response: {body}")]);
        }
    }
    table
}
