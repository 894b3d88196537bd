//! `tessera integration set`: lays the options that were given over the stored integration.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use tessera_api_types::{Integration, IntegrationPut, IntegrationState, IntegrationTarget};
use tessera_sdk::rest::Client;

use super::targets::{HttpArgs, KafkaArgs, MqttArgs, PostgresqlArgs, TargetChange};
use super::{Named, show};
use crate::commands::WaitArgs;
use crate::exit::{Code, WrongArgument, code_of};
use crate::output::{Format, note};

/// How long the command waits for the subscription. Messages that are published before it are not delivered.
const START_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, clap::Subcommand)]
pub(super) enum Set {
    /// Post messages to a web service. Creating it shows the signing secret.
    Http {
        #[command(flatten)]
        common: Common,
        #[command(flatten)]
        target: HttpArgs,
    },
    /// Insert messages into a table in PostgreSQL.
    #[command(alias = "postgres")]
    Postgresql {
        #[command(flatten)]
        common: Common,
        #[command(flatten)]
        target: PostgresqlArgs,
    },
    /// Write messages to a Kafka topic.
    Kafka {
        #[command(flatten)]
        common: Common,
        #[command(flatten)]
        target: KafkaArgs,
    },
    /// Bridge messages to or from another MQTT broker.
    Mqtt {
        #[command(flatten)]
        common: Common,
        #[command(flatten)]
        target: MqttArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(super) struct Common {
    #[command(flatten)]
    named: Named,
    /// A topic filter, such as 'sensors/#'. Repeatable. Replaces all previous filters.
    #[arg(long = "filter", value_name = "FILTER")]
    filters: Vec<String>,
    /// How many consumers share the messages: 1 to 16. Only a single one keeps their order. Default: 1.
    #[arg(long, value_name = "COUNT")]
    consumers: Option<u8>,
    /// Collect messages in the backlog, and deliver none until you resume it.
    #[arg(long)]
    paused: bool,
    /// Remove a setting of the target, such as ca-certificate or password. Repeatable.
    #[arg(long, value_name = "SETTING")]
    unset: Vec<String>,
    #[command(flatten)]
    wait: WaitArgs,
}

impl Set {
    pub(super) async fn run(&self, client: &Client, format: Format) -> anyhow::Result<()> {
        let (common, change) = match self {
            Self::Http { common, target } => (common, target.change()?),
            Self::Postgresql { common, target } => (common, target.change()?),
            Self::Kafka { common, target } => (common, target.change()?),
            Self::Mqtt { common, target } => (common, target.change()?),
        };
        let stored = match common.named.read(client).await {
            Err(error) if code_of(&error) == Code::NotFound => None,
            found => Some(found?),
        };
        let Named { tenant, name } = &common.named;
        let put = common.request(stored.as_deref(), &change)?;
        let call = client.api().put_integration(tenant, name, &put);
        let call = match &stored {
            Some(stored) => call.if_match(&stored.etag),
            None => call.if_none_match("*"),
        };
        let written = call.wait(common.wait.wait()).await;
        let written = written.with_context(|| format!("writing integration {name}"))?;
        show::written(format, &written)?;
        if !common.wait.no_wait {
            note_start(client, &common.named).await?;
        }
        if stored.is_none() && written.create_table_sql.is_some() {
            note(&format!(
                "Create its table: tessera integration sql {tenant} {name} | psql"
            ));
        }
        note(&format!(
            "Test it: tessera integration test {tenant} {name}"
        ));
        Ok(())
    }
}

impl Common {
    fn request(
        &self,
        stored: Option<&Integration>,
        change: &TargetChange,
    ) -> anyhow::Result<IntegrationPut> {
        let mut put = IntegrationPut::default();
        put.filters = match stored {
            Some(stored) if self.filters.is_empty() => stored.filters.clone(),
            Some(_) | None => self.filters.clone(),
        };
        ensure!(
            !put.filters.is_empty(),
            WrongArgument("a new integration needs --filter".to_owned())
        );
        put.consumers = self
            .consumers
            .or_else(|| stored.map(|stored| stored.consumers));
        put.paused = self.paused.then_some(true);
        put.target = changed_target(stored.map(|stored| &stored.target), change, &self.unset)?;
        Ok(put)
    }
}

fn changed_target(
    stored: Option<&IntegrationTarget>,
    change: &TargetChange,
    unset: &[String],
) -> anyhow::Result<IntegrationTarget> {
    let kind = change.kind;
    let stored_kind = stored.map_or(kind, IntegrationTarget::kind);
    ensure!(
        stored_kind == kind,
        WrongArgument(format!(
            "its target is {stored_kind}, and cannot become {kind}: choose another name"
        ))
    );
    let mut target = serde_json::to_value(stored)?;
    for setting in unset {
        let member = setting.trim_start_matches("mqtt-").replace('-', "_");
        ensure!(
            change.members.get(&member).is_some(),
            WrongArgument(format!(
                "--unset: the target {kind} has no setting `{setting}`"
            ))
        );
        // The API keeps a secret that is absent, and removes one that is empty.
        target[kind][&member] = match member.as_str() {
            "password" | "client_key" => json!(""),
            "headers" => json!({}),
            _ => Value::Null,
        };
    }
    let members = change.members.as_object().into_iter().flatten();
    for (member, value) in members.filter(|(_, value)| !value.is_null()) {
        target[kind][member] = value.clone();
    }
    let missing = change
        .required
        .iter()
        .filter(|(member, _)| target[kind][member].is_null());
    let missing: Vec<&str> = missing.map(|(_, option)| *option).collect();
    ensure!(
        missing.is_empty(),
        WrongArgument(format!("the target {kind} needs {}", missing.join(", ")))
    );
    Ok(serde_json::from_value(target)?)
}

async fn note_start(client: &Client, named: &Named) -> anyhow::Result<()> {
    let started = named.status_when(client, START_TIMEOUT, |status| {
        status.state != IntegrationState::Starting
    });
    let status = started
        .await
        .context("the integration is saved, but its state is unknown")?;
    if status.state == IntegrationState::Active {
        // "Active" would read as if the target had been tried.
        note("Saved and subscribed.");
    } else {
        note(&format!(
            "Saved. State: {}.",
            show::state_text(status.state)
        ));
    }
    let error = status
        .last_error
        .filter(|_| status.state == IntegrationState::Failing);
    for line in error
        .map(|error| error.message)
        .iter()
        .chain(&status.notice)
    {
        note(line);
    }
    Ok(())
}
