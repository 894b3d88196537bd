//! Shows one client with its message counts, will, denials and drops, and why it last disconnected.

use anyhow::Context as _;
use tessera_api_types::{ClientActivity, ClientConnection, ClientStatus, ClientWill, DropCount};
use tessera_sdk::rest::Api;
use time::OffsetDateTime;

use super::{end_of, time_text};
use crate::output::{Format, Table, note, print, yes_or_no};

const HEADINGS: &[&str] = &["field", "value"];

#[derive(Debug, clap::Args)]
pub(super) struct ActivityArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Client ID.
    client: String,
    /// Include the payload of the will. Requires the scope messages:read.
    #[arg(long)]
    will_payload: bool,
}

impl ActivityArgs {
    pub(super) async fn run(self, api: Api<'_>, format: Format) -> anyhow::Result<()> {
        let call = api.get_client_activity_by_query(&self.tenant, &self.client);
        let read = call.will_payload(self.will_payload).await;
        let activity = read.with_context(|| format!("reading the activity of {}", self.client))?;
        let mut table = Table::new(HEADINGS);
        add_activity(&mut table, &activity);
        print(format, &activity, || table)
    }
}

/// All that is known of a client. Its status is of use alone, if the server cannot report its activity.
pub(super) async fn details(api: Api<'_>, tenant: &str, client: &ClientStatus) -> Table {
    let mut table = Table::new(HEADINGS);
    for (field, value) in [
        ("Client ID", Some(client.client_id.clone())),
        ("Username", client.username.clone()),
        ("Online", Some(yes_or_no(client.online))),
        ("Since", client.since.map(time_text)),
        ("IP address", client.address.clone()),
        ("MQTT version", client.protocol.clone()),
        ("Session ends", Some(end_of(client))),
        ("Subscriptions", Some(client.subscriptions.to_string())),
        ("Queued", Some(client.queued_messages.to_string())),
    ] {
        if let Some(value) = value {
            table.row([field.to_owned(), value]);
        }
    }
    match api
        .get_client_activity_by_query(tenant, &client.client_id)
        .await
    {
        Ok(activity) => add_activity(&mut table, &activity),
        Err(error) => note(&format!("message counts are unavailable: {error}")),
    }
    table
}

fn add_activity(table: &mut Table, activity: &ClientActivity) {
    if activity.nodes_missing > 0 {
        note("part of the broker did not respond, so this may be incomplete");
    }
    let disconnect = activity.last_disconnect.as_ref();
    let former = disconnect.and_then(|last| last.connection.as_ref());
    if let Some(connection) = activity.connection.as_ref().or(former) {
        add_connection(table, connection);
    }
    if let Some(will) = &activity.will {
        add_will(table, will);
    }
    let when = disconnect.map(|last| last.at.map_or_else(|| "time unknown".to_owned(), time_text));
    table.row([
        "Last disconnect".to_owned(),
        when.unwrap_or_else(|| "none recorded".to_owned()),
    ]);
    table.details(disconnect.map(|last| last.detail.clone()).as_slice());
    for count in &activity.drops {
        add_drops(table, count);
    }
}

fn add_connection(table: &mut Table, of: &ClientConnection) {
    let keep_alive = match of.keep_alive_seconds {
        0 => "off".to_owned(),
        seconds => format!("{seconds} s"),
    };
    table.row(["Keep-alive".to_owned(), keep_alive]);
    table.row([
        "Published".to_owned(),
        count_text(of.messages_published, of.last_published_at),
    ]);
    table.row([
        "Received".to_owned(),
        count_text(of.messages_delivered, of.last_delivered_at),
    ]);
}

fn add_will(table: &mut Table, will: &ClientWill) {
    let retained = if will.retain { ", retained" } else { "" };
    let (qos, size, delay) = (will.qos, will.size, will.delay_seconds);
    table.row(["Last will".to_owned(), will.topic.clone()]);
    table.details(&[format!(
        "QoS {qos}, {size} bytes, delay {delay} s{retained}"
    )]);
    table.details(will.payload.as_slice());
    let base64 = will.payload_base64.as_ref();
    table.details(base64.map(|text| format!("Base64: {text}")).as_slice());
}

fn add_drops(table: &mut Table, of: &DropCount) {
    let field = match of.kind.as_str() {
        "publish" => "Denied publishes",
        "subscribe" => "Denied subscriptions",
        _ => "Dropped messages",
    };
    table.row([field.to_owned(), count_text(of.count, Some(of.last_at))]);
    table.details(std::slice::from_ref(&of.detail));
    table.details(
        of.topic
            .as_ref()
            .map(|topic| format!("last topic: {topic}"))
            .as_slice(),
    );
}

fn count_text(count: u64, last_at: Option<OffsetDateTime>) -> String {
    match last_at {
        None => count.to_string(),
        Some(at) => format!("{count}, last at {}", time_text(at)),
    }
}
