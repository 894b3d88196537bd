//! `tessera events`: a tenant's event log.

use std::io::{self, Write as _};

use anyhow::Context as _;
use tessera_api_types::headers::PAGE_LIMIT_MAX;
use tessera_api_types::{Event, EventData};
use tessera_sdk::rest::{Client, EventStream};
use tessera_tenancy::EventCursor;
use tessera_tenancy::object::LOG_EVENT_TYPES;

use super::owner::with_options;
use crate::access::ApiArgs;
use crate::output::{Format, Table, escape, json_line, note, print};
use crate::units::time_text;

#[derive(Debug, clap::Args)]
pub(crate) struct EventsArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List recent events, or those after a cursor, oldest first.
    List {
        /// Tenant ID or slug.
        tenant: String,
        #[command(flatten)]
        wanted: Wanted,
        /// Maximum number of events.
        #[arg(long, value_name = "COUNT", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=100_000))]
        limit: u32,
    },
    /// Stream events live. Reconnects without missing any.
    Follow {
        /// Tenant ID or slug.
        #[arg(required_unless_present = "organization")]
        tenant: Option<String>,
        /// Follow all tenants of the organization with this ID or slug. Each line then begins with the ID of its tenant.
        #[arg(long, conflicts_with = "tenant")]
        organization: Option<String>,
        #[command(flatten)]
        wanted: Wanted,
        /// Start from the oldest event in the log.
        #[arg(long, conflicts_with = "after")]
        all: bool,
        /// Exit after this many events.
        #[arg(long, value_name = "EVENTS")]
        count: Option<u64>,
    },
}

#[derive(Debug, clap::Args)]
struct Wanted {
    /// Start after this cursor. `-o json` shows cursors.
    #[arg(long, value_name = "CURSOR")]
    after: Option<String>,
    /// Filter by type, such as client.connected.
    #[arg(long = "type", value_name = "TYPE", value_parser = full_type)]
    event_type: Option<&'static str>,
    /// Filter by client ID.
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
}

/// Gives a request for events the filters of the command.
macro_rules! filtered {
    ($request:expr, $wanted:expr) => {
        with_options!(
            $request,
            after: $wanted.after.as_deref(),
            r#type: $wanted.event_type,
            client_id: $wanted.client_id.as_deref(),
        )
    };
}

impl EventsArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::List {
                tenant,
                wanted,
                limit,
            } => list(&client, format, &tenant, &wanted, limit).await,
            Action::Follow {
                tenant,
                organization,
                mut wanted,
                all,
                count,
            } => {
                if all {
                    wanted.after = Some(EventCursor::START.to_string());
                }
                if let Some(name) = organization {
                    let stream = filtered!(client.api().stream_organization_events(&name), wanted);
                    return follow(stream, &name, format, count, line_with_tenant).await;
                }
                let name = tenant.context("name a tenant, or give --organization")?;
                let stream = filtered!(client.api().stream_events(&name), wanted);
                follow(stream, &name, format, count, line).await
            }
        }
    }
}

async fn list(
    client: &Client,
    format: Format,
    tenant: &str,
    wanted: &Wanted,
    limit: u32,
) -> anyhow::Result<()> {
    let is_last = wanted.after.is_none();
    let listing = filtered!(client.api().list_events(tenant), wanted)
        .order(if is_last { "newest" } else { "oldest" })
        .page_limit(limit.min(PAGE_LIMIT_MAX));
    let events = listing.collect(limit as usize).await;
    let mut events = events.with_context(|| format!("listing events of {tenant}"))?;
    if is_last {
        events.reverse();
    }
    print(format, &events, || {
        let mut table = Table::new(&["time (utc)", "type", "client", "details"]);
        for event in &events {
            table.row(cells(event));
        }
        table
    })
}

async fn follow<O>(
    mut stream: EventStream<Event, O>,
    name: &str,
    format: Format,
    count: Option<u64>,
    line_of: fn(&Event) -> String,
) -> anyhow::Result<()> {
    let doing = || format!("following events of {name}");
    stream.open().await.with_context(doing)?;
    note(&doing());
    for _ in 0..count.unwrap_or(u64::MAX) {
        let next = tokio::select! {
            next = stream.next() => next.with_context(doing)?,
            interrupted = tokio::signal::ctrl_c() => return interrupted.context("listening for Ctrl-C"),
        };
        let Some(event) = next else { break };
        let line = match format {
            Format::Json => json_line(&event)?,
            Format::Table => escape(&line_of(&event)),
        };
        writeln!(io::stdout(), "{line}")?;
    }
    Ok(())
}

fn line(event: &Event) -> String {
    cells(event).join("  ")
}

fn line_with_tenant(event: &Event) -> String {
    let tenant = event.source.trim_start_matches("/tenants/");
    format!("{tenant}  {}", line(event))
}

fn cells(event: &Event) -> [String; 4] {
    [
        time_text(event.time),
        short_type(&event.kind).to_owned(),
        event.subject.clone().unwrap_or_default(),
        details(&event.data).unwrap_or_default(),
    ]
}

/// What matters most in an event.
fn details(data: &EventData) -> Option<String> {
    let connection = || {
        Some(format!(
            "{} from {}",
            data.protocol.as_ref()?,
            data.address.as_ref()?
        ))
    };
    let share = || {
        let spend_limit = data
            .limit_of
            .as_ref()
            .map(|owner| format!("the spend limit of the {owner}"));
        Some(format!(
            "{}% of {}",
            data.percent?,
            data.limit.clone().or(spend_limit)?
        ))
    };
    let alert = || {
        let (name, explanation) = data.integration.as_ref().zip(data.explanation.as_ref())?;
        Some(format!("{name}: {explanation}"))
    };
    let filling = || Some(format!("{}. {}", share()?, data.explanation.as_ref()?));
    let expiry = || {
        let (client, count) = data
            .client_id
            .as_ref()
            .zip(data.count.filter(|_| data.reason.is_none()))?;
        Some(match data.expiry_seconds {
            Some(seconds) => format!("{client} loses {count} messages in {seconds} s"),
            None => format!("{client} has lost {count} messages"),
        })
    };
    connection()
        .or_else(filling)
        .or_else(expiry)
        .or_else(alert)
        .or_else(|| data.cause.clone())
        .or_else(|| data.reason.clone())
        .or_else(share)
        .or_else(|| {
            Some(format!(
                "expires {} s after its connection",
                data.expiry_seconds?
            ))
        })
        .or_else(|| Some(format!("{} events", data.count?)))
}

fn short_type(full: &str) -> &str {
    let short = full
        .strip_prefix("tessera.")
        .and_then(|rest| rest.strip_suffix(".v1"));
    short.unwrap_or(full)
}

fn full_type(given: &str) -> Result<&'static str, String> {
    let known = LOG_EVENT_TYPES
        .into_iter()
        .find(|full| short_type(full) == short_type(given));
    known.ok_or_else(|| {
        format!(
            "the log has these types: {}",
            LOG_EVENT_TYPES.map(short_type).join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_type_may_be_short_or_whole() {
        let full = "tessera.client.connected.v1";
        assert_eq!(
            (full_type("client.connected"), full_type(full)),
            (Ok(full), Ok(full))
        );
        assert!(
            full_type("connected")
                .unwrap_err()
                .contains("client.connected, ")
        );
    }

    #[test]
    fn each_type_has_its_details() {
        for (data, expected) in [
            (
                json!({"protocol": "MQTT 5", "address": "::1"}),
                "MQTT 5 from ::1",
            ),
            (
                json!({"address": "::1", "cause": "taken_over", "reason": "r"}),
                "taken_over",
            ),
            (json!({"reason": "expired"}), "expired"),
            (
                json!({"expiry_seconds": 60}),
                "expires 60 s after its connection",
            ),
            (
                json!({"limit": "connections", "percent": 80}),
                "80% of connections",
            ),
            (
                json!({"limit_of": "tenant", "percent": 50}),
                "50% of the spend limit of the tenant",
            ),
            (
                json!({"integration": "db", "cause": "no_worker", "explanation": "It waits."}),
                "db: It waits.",
            ),
            (
                json!({"limit": "session_bytes", "percent": 80, "integration": "db", "explanation": "They wait."}),
                "80% of session_bytes. They wait.",
            ),
            (
                json!({"client_id": "c", "count": 7, "expiry_seconds": 9}),
                "c loses 7 messages in 9 s",
            ),
            (
                json!({"client_id": "c", "count": 7}),
                "c has lost 7 messages",
            ),
            (json!({"count": 7}), "7 events"),
        ] {
            assert_eq!(
                details(&serde_json::from_value(data).unwrap()).unwrap(),
                expected
            );
        }
    }
}
