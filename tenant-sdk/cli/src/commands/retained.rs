//! `tessera retained`: the retained messages of a tenant, through the REST API.

use std::io::{self, IsTerminal as _, Write as _};

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use tessera_api_types::headers::{PAGE_LIMIT_MAX, etag};
use tessera_api_types::{RetainedMessagePut, RetainedPatch, RetainedPurge, StoredMessage};
use tessera_sdk::rest::{Call, Client, TakesIfMatch};
use tessera_tenancy::encoding::to_utf8;
use tessera_tenancy::stored::ShownBytes;

use super::publish::payload;
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::output::{Format, Table, escape_bytes, note, print, print_text};
use crate::terminal::output_columns;
use crate::units::{count_text, seconds, time_text};

/// The bytes of a payload that a table shows.
const PREVIEW_BYTES_MAX: usize = 40;

#[derive(Debug, clap::Args)]
pub(crate) struct RetainedArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List retained messages with a preview of each payload.
    List {
        /// Tenant ID or slug.
        tenant: String,
        /// A topic filter. '#' leaves out topics that begin with $.
        #[arg(default_value = "#")]
        filter: String,
        /// Maximum number of messages.
        #[arg(long, value_name = "COUNT", default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
        limit: u32,
    },
    /// Print a message's payload: escaped in a terminal, raw in a pipe.
    Get(TopicArgs),
    /// Set a topic's retained message. Subscribers receive it.
    Set(SetArgs),
    /// Merge a JSON object into a topic's retained message. Subscribers receive the result.
    Merge(MergeArgs),
    /// Delete a topic's retained message. Subscribers receive an empty message.
    Delete(WrittenTopic),
    /// Delete all matching messages without notifying subscribers. Without --yes, only count them.
    Purge {
        /// Tenant ID or slug.
        tenant: String,
        /// A topic filter, for example sensors/7/#.
        filter: String,
        /// Confirm the deletion.
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, clap::Args)]
struct TopicArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// The topic.
    topic: String,
}

#[derive(Debug, clap::Args)]
struct WrittenTopic {
    #[command(flatten)]
    name: TopicArgs,
    /// Change nothing unless the message has this version, which `get --output json` shows.
    #[arg(long, value_name = "VERSION")]
    if_version: Option<u64>,
}

#[derive(Debug, clap::Args)]
struct MergeArgs {
    #[command(flatten)]
    target: WrittenTopic,
    /// The members to change; null removes one. If it is absent or -, it is read from standard input.
    json: Option<String>,
}

#[derive(Debug, clap::Args)]
struct SetArgs {
    #[command(flatten)]
    target: WrittenTopic,
    /// Change nothing if the topic has a retained message.
    #[arg(long, conflicts_with = "if_version")]
    if_absent: bool,
    /// The payload. If it is absent or -, it is read from standard input.
    #[arg(allow_negative_numbers = true)]
    payload: Option<String>,
    /// QoS of the message.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(0..=2))]
    qos: u8,
    /// Expire the message after this time, such as 90s or 7d.
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    expires_in: Option<u64>,
    /// Content type, such as application/json.
    #[arg(long, value_name = "TYPE")]
    content_type: Option<String>,
}

impl RetainedArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::List {
                tenant,
                filter,
                limit,
            } => {
                let listing = client.api().list_retained_messages(&tenant).filter(&filter);
                let listing = listing.page_limit(PAGE_LIMIT_MAX.min(limit + 1));
                let found = listing.collect(limit as usize + 1).await;
                print_list(
                    format,
                    found.context("listing retained messages")?,
                    limit as usize,
                )
            }
            Action::Get(target) => {
                let read = target.read(&client).await;
                let (message, payload) =
                    read.with_context(|| format!("reading {}", target.topic))?;
                print_message(format, message, &payload)
            }
            Action::Set(set) => set.run(&client).await,
            Action::Merge(merge) => merge.run(&client).await,
            Action::Delete(target) => {
                let TopicArgs { tenant, topic } = &target.name;
                let call = client.api().delete_retained_message(tenant, topic);
                let deleted = target.condition_on(call).await;
                deleted.with_context(|| format!("removing {topic}"))?;
                note("removed");
                Ok(())
            }
            Action::Purge {
                tenant,
                filter,
                yes,
            } => {
                let count = purge(&client, &tenant, filter, !yes).await?;
                print_purged(format, count, !yes)
            }
        }
    }
}

impl TopicArgs {
    /// The first part of the message, and its whole payload.
    async fn read(&self, client: &Client) -> anyhow::Result<(StoredMessage, Vec<u8>)> {
        let request = || client.api().get_retained_message(&self.tenant, &self.topic);
        let first = request().await?.into_inner();
        let (mut payload, mut next_offset) = (bytes_of(&first)?, first.next_offset);
        while let Some(offset) = next_offset {
            let part = request().offset(offset).await?;
            let is_same = (&part.version, part.size) == (&first.version, first.size);
            ensure!(is_same, "the message was replaced meanwhile: try again");
            payload.extend(bytes_of(&part)?);
            next_offset = part.next_offset;
        }
        Ok((first, payload))
    }
}

impl WrittenTopic {
    fn condition_on<Operation: TakesIfMatch>(
        &self,
        call: Call<(), Operation>,
    ) -> Call<(), Operation> {
        match self.if_version {
            Some(version) => call.if_match(&etag(version)),
            None => call,
        }
    }
}

impl MergeArgs {
    async fn run(self, client: &Client) -> anyhow::Result<()> {
        let patch: RetainedPatch =
            serde_json::from_slice(&to_utf8(&payload(self.json.as_deref())?)).map_err(|error| {
                WrongArgument(format!("the changes must be a JSON object: {error}"))
            })?;
        let TopicArgs { tenant, topic } = &self.target.name;
        let call = client.api().merge_retained_message(tenant, topic, &patch);
        let merged = self.target.condition_on(call).await;
        merged.with_context(|| format!("merging into {topic}"))?;
        note("merged");
        Ok(())
    }
}

impl SetArgs {
    async fn run(self, client: &Client) -> anyhow::Result<()> {
        let too_long = |_| WrongArgument("--expires-in is at most 49710d".to_owned());
        let mut put = RetainedMessagePut::default();
        put.expiry_seconds = self
            .expires_in
            .map(u32::try_from)
            .transpose()
            .map_err(too_long)?;
        (put.payload, put.payload_base64) = text_or_base64(&payload(self.payload.as_deref())?);
        put.qos = Some(self.qos);
        put.content_type = self.content_type;
        let TopicArgs { tenant, topic } = &self.target.name;
        let call = client.api().put_retained_message(tenant, topic, &put);
        let set = match self.if_absent {
            true => call.if_none_match("*").await,
            false => self.target.condition_on(call).await,
        };
        set.with_context(|| format!("setting {topic}"))?;
        note("retained");
        Ok(())
    }
}

/// Makes all calls of a purge, and returns the sum of their counts.
async fn purge(
    client: &Client,
    tenant: &str,
    filter: String,
    dry_run: bool,
) -> anyhow::Result<u64> {
    let (mut request, mut count) = (RetainedPurge::new(filter), 0);
    request.dry_run = dry_run;
    loop {
        let step = client.api().purge_retained_messages(tenant, &request).await;
        let step =
            step.with_context(|| format!("purging {}, after {count} messages", request.filter))?;
        count += u64::from(step.count);
        request.cursor = step.next_cursor;
        if request.cursor.is_none() {
            return Ok(count);
        }
    }
}

fn print_purged(format: Format, count: u64, dry_run: bool) -> anyhow::Result<()> {
    print(format, &json!({"count": count, "dry_run": dry_run}), || {
        let mut table = Table::new(if dry_run { &["matching"] } else { &["removed"] });
        table.row([count_text(count)]);
        table
    })?;
    if dry_run {
        note("Nothing was removed: add --yes to do so.");
    }
    Ok(())
}

fn print_list(
    format: Format,
    mut messages: Vec<StoredMessage>,
    limit: usize,
) -> anyhow::Result<()> {
    let has_more = messages.len() > limit;
    messages.truncate(limit);
    print(format, &messages, || table(&messages))?;
    if has_more {
        note("there are more messages: raise --limit, or give a narrower filter");
    }
    Ok(())
}

fn table(messages: &[StoredMessage]) -> Table {
    let mut table = Table::new(&["topic", "qos", "bytes", "stored (utc)", "payload"])
        .with_optional(&["qos", "stored (utc)"]);
    for message in messages {
        table.row([
            message.topic.clone(),
            message.qos.to_string(),
            count_text(message.size),
            time_text(message.stored_at),
            preview(message),
        ]);
    }
    table
}

fn preview(message: &StoredMessage) -> String {
    let bytes = bytes_of(message).unwrap_or_default();
    let mut len = bytes.len().min(PREVIEW_BYTES_MAX);
    while message
        .payload
        .as_ref()
        .is_some_and(|text| !text.is_char_boundary(len))
    {
        len -= 1;
    }
    let rest = if message.size > len as u64 { "…" } else { "" };
    let text = escape_bytes(&bytes[..len]);
    // Escapes make binary data several times as long.
    if output_columns().is_some() && text.len() > PREVIEW_BYTES_MAX {
        return format!("{}…", &text[..text.floor_char_boundary(PREVIEW_BYTES_MAX)]);
    }
    text + rest
}

fn print_message(format: Format, mut message: StoredMessage, payload: &[u8]) -> anyhow::Result<()> {
    match format {
        Format::Json => {
            (message.payload, message.payload_base64) = text_or_base64(payload);
            message.next_offset = None;
            print(format, &message, || table(&[]))
        }
        Format::Table if io::stdout().is_terminal() => print_text(&for_terminal(payload)),
        Format::Table => Ok(io::stdout().lock().write_all(payload)?),
    }
}

/// Keeps the lines of a payload, and ends the last one.
fn for_terminal(payload: &[u8]) -> String {
    let lines = payload
        .strip_suffix(b"\n")
        .unwrap_or(payload)
        .split(|byte| *byte == b'\n');
    lines.map(|line| escape_bytes(line) + "\n").collect()
}

fn bytes_of(message: &StoredMessage) -> anyhow::Result<Vec<u8>> {
    match &message.payload_base64 {
        Some(text) => STANDARD.decode(text).context("decoding the payload"),
        None => Ok(message.payload.clone().unwrap_or_default().into_bytes()),
    }
}

/// The members `payload` and `payload_base64`.
fn text_or_base64(bytes: &[u8]) -> (Option<String>, Option<String>) {
    match ShownBytes::of(bytes) {
        ShownBytes::Text(text) => (Some(text), None),
        ShownBytes::Base64(text) => (None, Some(text)),
    }
}

#[cfg(test)]
mod tests {
    use time::OffsetDateTime;

    use super::*;

    fn message(topic: &str, payload: &[u8]) -> StoredMessage {
        let mut message = StoredMessage::new(topic.to_owned(), OffsetDateTime::UNIX_EPOCH);
        (message.payload, message.payload_base64) = text_or_base64(payload);
        message.size = payload.len() as u64;
        message
    }

    #[test]
    fn neither_a_topic_nor_a_payload_can_steer_the_terminal() {
        let text = table(&[message("a\u{202e}", b"\x1b[2J\n\xff")]).text();
        let row: Vec<_> = text.lines().nth(1).unwrap().split_whitespace().collect();
        assert_eq!(
            row,
            [
                r"a\u{202e}",
                "0",
                "6",
                "1970-01-01",
                "00:00:00",
                r"\u{1b}[2J\n\xff"
            ]
        );
        assert_eq!(for_terminal(b"a\r\n\x9b\x07\n"), "a\\r\n\\x9b\\u{7}\n");
    }

    #[test]
    fn a_long_preview_ends_after_a_whole_character() {
        assert_eq!(
            preview(&message("t", "水".repeat(14).as_bytes())),
            "水".repeat(13) + "…"
        );
    }
}
