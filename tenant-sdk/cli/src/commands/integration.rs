//! `tessera integration`: messages to a web service, PostgreSQL, Kafka or another broker.

mod dead_letters;
mod set;
mod show;
mod targets;

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use tessera_api_types::{Integration, IntegrationState, IntegrationStatus};
use tessera_sdk::rest::{Client, Versioned};
use tokio::time::{Instant, sleep};

use super::webhook::note_former_secret;
use super::{WaitArgs, note_applied};
use crate::access::ApiArgs;
use crate::output::{Format, escape, json_text, note, print_prose, print_text};
use crate::units::seconds;

/// The pause between two reads of a status that is waited for.
const POLL_PAUSE: Duration = Duration::from_millis(500);

#[derive(Debug, clap::Args)]
pub(crate) struct IntegrationArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Create an integration, or change the settings that you give.
    #[command(subcommand)]
    Set(Box<set::Set>),
    /// List the integrations of a tenant.
    List {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Show the status and the settings of an integration.
    #[command(visible_alias = "status")]
    Get(Named),
    /// Print the SQL that creates the table of a PostgreSQL integration.
    Sql(Named),
    /// Try the target, and say what is wrong. The exit code is 0 only if it works.
    Test(Named),
    /// Stop delivery. Messages wait in the backlog.
    Pause(Named),
    /// Continue delivery, beginning with the backlog.
    Resume(Named),
    /// Wait until an integration is active and its backlog is empty.
    Wait {
        #[command(flatten)]
        named: Named,
        /// Fail after this time, such as 90s or 2h.
        #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = seconds)]
        timeout: u64,
    },
    /// List, resend or delete the messages that the target has refused.
    #[command(subcommand)]
    DeadLetters(dead_letters::Action),
    /// Create a new signing secret for an HTTP integration, and show it.
    Rotate {
        #[command(flatten)]
        named: Named,
        /// For how long requests are also signed with the previous secret; 0 if it has leaked. Default: a day.
        #[arg(long, value_name = "SECONDS")]
        overlap_seconds: Option<u64>,
    },
    /// Delete an integration with its backlog and its dead letters.
    Delete {
        #[command(flatten)]
        named: Named,
        /// Confirm the deletion.
        #[arg(long, required = true)]
        yes: bool,
        #[command(flatten)]
        wait: WaitArgs,
    },
}

#[derive(Debug, clap::Args)]
struct Named {
    /// Tenant ID or slug.
    tenant: String,
    /// Integration name: lowercase letters, digits and hyphens.
    name: String,
}

impl IntegrationArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (&self.api.client()?, self.api.output);
        match self.action {
            Action::Set(set) => set.run(client, format).await,
            Action::List { tenant } => show::list(client, format, &tenant).await,
            Action::Get(named) => {
                let integration = named.read(client).await?;
                show::with_status(format, &integration, &named.status(client).await?)
            }
            Action::Sql(named) => {
                let sql = named.read(client).await?.value.create_table_sql;
                print_text(&(sql.context("only a PostgreSQL integration has a table")? + "\n"))
            }
            Action::Test(named) => named.test(client, format).await,
            Action::Pause(Named { tenant, name }) => {
                let paused = client.api().pause_integration(&tenant, &name).await;
                let paused = paused.with_context(|| format!("pausing {name}"))?;
                report(
                    format,
                    &paused.value,
                    "Paused. Messages wait in the backlog.",
                )
            }
            Action::Resume(Named { tenant, name }) => {
                let resumed = client.api().resume_integration(&tenant, &name).await;
                let resumed = resumed.with_context(|| format!("resuming {name}"))?;
                report(format, &resumed.value, "Resumed.")
            }
            Action::Wait { named, timeout } => named.wait(client, format, timeout).await,
            Action::DeadLetters(action) => action.run(client, format).await,
            Action::Rotate {
                named: Named { tenant, name },
                overlap_seconds,
            } => {
                let mut call = client.api().rotate_integration_secret(&tenant, &name);
                if let Some(seconds) = overlap_seconds {
                    call = call.overlap_seconds(seconds);
                }
                let rotated = call.await.with_context(|| format!("rotating {name}"))?;
                note_former_secret(rotated.former_secret_expires_at);
                show::written(format, &rotated)
            }
            Action::Delete {
                named: Named { tenant, name },
                yes: _,
                wait,
            } => {
                let call = client.api().delete_integration(&tenant, &name);
                let done = call.wait(wait.wait()).await;
                let done = done.with_context(|| format!("deleting integration {name}"))?;
                note_applied("deleted", done.map(|accepted| accepted.applied));
                Ok(())
            }
        }
    }
}

impl Named {
    async fn read(&self, client: &Client) -> anyhow::Result<Versioned<Integration>> {
        let found = client.api().get_integration(&self.tenant, &self.name).await;
        found.with_context(|| format!("reading integration {}", self.name))
    }

    async fn status(&self, client: &Client) -> anyhow::Result<IntegrationStatus> {
        let call = client
            .api()
            .get_integration_status(&self.tenant, &self.name);
        call.await
            .with_context(|| format!("reading the status of {}", self.name))
    }

    /// The first status that is awaited, or the one at the end of the time.
    async fn status_when(
        &self,
        client: &Client,
        timeout: Duration,
        is_awaited: fn(&IntegrationStatus) -> bool,
    ) -> anyhow::Result<IntegrationStatus> {
        let start = Instant::now();
        loop {
            let status = self.status(client).await?;
            if is_awaited(&status) || start.elapsed() >= timeout {
                return Ok(status);
            }
            sleep(POLL_PAUSE).await;
        }
    }

    async fn wait(&self, client: &Client, format: Format, seconds: u64) -> anyhow::Result<()> {
        let integration = self.read(client).await?;
        ensure!(
            !integration.target.is_inward(),
            "the backlog of an inbound bridge is at the other broker: look for it there"
        );
        let (start, timeout) = (Instant::now(), Duration::from_secs(seconds));
        let has_news =
            |status: &IntegrationStatus| has_caught_up(status) || obstacle(status).is_some();
        let mut status = self.status_when(client, timeout, has_news).await?;
        // Somebody may be about to remove the obstacle, so the wait goes on.
        if let Some(obstacle) = obstacle(&status) {
            note(&format!("Waiting for {}. {obstacle}", self.name));
            let left = timeout.saturating_sub(start.elapsed());
            status = self.status_when(client, left, has_caught_up).await?;
        }
        if has_caught_up(&status) {
            return report(format, &status, "The backlog is empty.");
        }
        show::with_status(format, &integration, &status)?;
        bail!("{} has not caught up within {seconds} s", self.name)
    }

    async fn test(&self, client: &Client, format: Format) -> anyhow::Result<()> {
        let test = client
            .api()
            .test_integration(&self.tenant, &self.name)
            .await;
        let test = test.with_context(|| format!("testing {}", self.name))?;
        if test.ok || format == Format::Json {
            report(format, &test, &format!("Test passed: {}", test.message))?;
        }
        ensure!(test.ok, "test failed: {}", test.message);
        Ok(())
    }
}

fn has_caught_up(status: &IntegrationStatus) -> bool {
    status.state == IntegrationState::Active && status.backlog_messages == Some(0)
}

/// Why nothing is delivered, if that is so.
fn obstacle(status: &IntegrationStatus) -> Option<String> {
    let general = match (status.state, &status.last_error) {
        (IntegrationState::Paused, _) => "It is paused.".to_owned(),
        (IntegrationState::NoWorker, _) => "No integration worker is running.".to_owned(),
        (IntegrationState::Failing, Some(error)) => format!("It is failing: {}", error.message),
        (IntegrationState::Failing, None) => "It is failing.".to_owned(),
        (IntegrationState::Starting | IntegrationState::Active | _, _) => return None,
    };
    Some(status.notice.clone().unwrap_or(general))
}

/// Prints a result for programs, or a sentence about it for people.
fn report(format: Format, result: &impl serde::Serialize, sentence: &str) -> anyhow::Result<()> {
    match format {
        Format::Table => print_prose(&(escape(sentence) + "\n")),
        Format::Json => print_text(&(json_text(result)? + "\n")),
    }
}
