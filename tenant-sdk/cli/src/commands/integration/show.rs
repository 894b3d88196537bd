//! Prints integrations and their status.

use anyhow::Context as _;
use serde_json::{Value, json};
use tessera_api_types::{Integration, IntegrationState, IntegrationStatus};
use tessera_sdk::rest::Client;
use time::OffsetDateTime;

use crate::commands::objects::{MANAGED_BY, managed_by};
use crate::output::{Format, Table, escape, json_text, note, print, print_text, word, yes_or_no};
use crate::terminal::{COLUMNS_DEFAULT, wrap};
use crate::units::{bytes_text, count_text, duration_text, time_text};

/// The most integrations that are listed.
const INTEGRATIONS_MAX: usize = 10_000;
/// The columns of a fact's name.
const NAME_COLUMNS: usize = 20;

/// The members of all targets that are shown, with their names for people.
const SETTINGS: [(&str, &str); 15] = [
    ("direction", "Direction"),
    ("url", "URL"),
    ("format", "Format"),
    ("host", "Host"),
    ("port", "Port"),
    ("database", "Database"),
    ("table", "Table"),
    ("brokers", "Brokers"),
    ("topic", "Kafka topic"),
    ("version", "MQTT version"),
    ("tls", "TLS"),
    ("verify_ca_only", "Verify only the CA"),
    ("sasl_mechanism", "SASL mechanism"),
    ("client_id", "Client ID"),
    ("username", "Username"),
];

/// Lines with a name and a value.
#[derive(Default)]
struct Facts(String);

pub(super) async fn list(client: &Client, format: Format, tenant: &str) -> anyhow::Result<()> {
    let listing = client.api().list_integrations(tenant);
    let found = listing.collect(INTEGRATIONS_MAX).await;
    let found = found.with_context(|| format!("listing the integrations of {tenant}"))?;
    print(format, &found, || {
        let mut table = Table::new(&["name", "state", "target", "filters", MANAGED_BY])
            .with_terminal_only(&[MANAGED_BY]);
        for integration in &found {
            let target = &integration.target;
            let direction = if target.is_inward() { " (in)" } else { "" };
            table.row([
                integration.info.name.to_string(),
                integration.state.map(state_text).unwrap_or_default(),
                format!("{}{direction}", target.kind()),
                integration.filters.join(", "),
                managed_by(&integration.info),
            ]);
        }
        table
    })
}

/// Prints an integration that was just written. People need only its new secret.
pub(super) fn written(format: Format, integration: &Integration) -> anyhow::Result<()> {
    if format == Format::Json {
        print_text(&(json_text(integration)? + "\n"))?;
    } else if let Some(secret) = &integration.signing_secret {
        print_text(&format!("{}\n", secret.expose()))?;
        note("Store the signing secret now: it cannot be shown again.");
    }
    Ok(())
}

pub(super) fn with_status(
    format: Format,
    integration: &Integration,
    status: &IntegrationStatus,
) -> anyhow::Result<()> {
    if format == Format::Json {
        let mut both = json!(integration);
        both["status"] = json!(status);
        return print_text(&(json_text(&both)? + "\n"));
    }
    let status = status_facts(status, integration.target.is_inward());
    print_text(&format!("{}\n{}", status.0, settings_facts(integration).0))
}

pub(super) fn state_text(state: IntegrationState) -> String {
    word(state).replace('_', " ")
}

fn status_facts(status: &IntegrationStatus, is_inward: bool) -> Facts {
    let known = |count: Option<u64>| count.map_or_else(|| "unknown".to_owned(), count_text);
    let backlog = match status.backlog_messages.zip(status.backlog_bytes) {
        _ if is_inward => "kept by the other broker".to_owned(),
        Some((count, bytes)) => format!("{} ({})", count_text(count), bytes_text(bytes)),
        None => "unknown: the broker is not responding".to_owned(),
    };
    let mut facts = Facts::default();
    facts.add("State", &state_text(status.state));
    if status.state == IntegrationState::NoWorker {
        facts.add(
            "",
            "Nothing is delivered until the operator starts an integration worker.",
        );
    }
    facts.add("Notice", status.notice.as_deref().unwrap_or_default());
    if let Some(error) = &status.last_error {
        let is_current = status.state == IntegrationState::Failing;
        facts.add(
            if is_current { "Error" } else { "Last error" },
            &error.message,
        );
        facts.add("", &moment_text(error.at));
    }
    if let Some(loss) = &status.possible_loss {
        facts.add("Possible loss", &loss.message);
        facts.add("", &moment_text(loss.at));
    }
    facts.add("Backlog", &backlog);
    if let Some(at) = status.oldest_message_at {
        facts.add("Oldest message", &moment_text(at));
    }
    facts.add(
        "Rate",
        &format!("{:.1} messages/s", status.messages_per_second),
    );
    facts.add("Delivered", &count_text(status.delivered));
    if let Some(at) = status.last_delivered_at {
        facts.add("Last delivery", &moment_text(at));
    }
    for (name, count) in [
        ("Retained copied", status.retained_copied),
        ("Loops stopped", status.looped),
    ] {
        facts.add(name, &count.map(count_text).unwrap_or_default());
    }
    facts.add("Dropped", &known(status.dropped));
    facts.add("Dead letters", &known(status.dead_letters));
    facts
}

fn settings_facts(integration: &Integration) -> Facts {
    let kind = integration.target.kind();
    let target = json!(integration.target);
    let mut facts = Facts::default();
    facts.add("Managed by", &managed_by(&integration.info));
    facts.add("Filters", &integration.filters.join(", "));
    facts.add("Consumers", &integration.consumers.to_string());
    facts.add("Target", kind);
    for (member, name) in SETTINGS {
        facts.add(name, &value_text(&target[kind][member]));
    }
    for (member, name) in [
        ("ca_certificate", "CA certificate"),
        ("client_certificate", "Client certificate"),
    ] {
        if target[kind][member].is_string() {
            facts.add(name, "yes");
        }
    }
    facts.add("Headers", &integration.header_names.join(", "));
    facts.add("Stored secrets", &integration.stored_secrets.join(", "));
    facts
}

fn value_text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Bool(holds) => yes_or_no(*holds),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(value_text).collect::<Vec<_>>().join(", "),
        Value::Number(_) | Value::Object(_) => value.to_string(),
    }
}

fn moment_text(at: OffsetDateTime) -> String {
    let age = u64::try_from((OffsetDateTime::now_utc() - at).whole_seconds()).unwrap_or(0);
    format!("{} ago ({} UTC)", duration_text(age), time_text(at))
}

impl Facts {
    /// Adds nothing if the value is empty.
    fn add(&mut self, mut name: &str, value: &str) {
        if value.is_empty() {
            return;
        }
        for line in wrap(&escape(value), COLUMNS_DEFAULT - NAME_COLUMNS) {
            self.0 += &format!("{name:NAME_COLUMNS$}{line}\n");
            name = "";
        }
    }
}
