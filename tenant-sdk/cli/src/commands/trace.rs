//! `tessera trace`: what happens to one client, or to the messages of a topic filter, as it happens.

use anyhow::Context as _;
use tessera_api_types::TraceRecord;

use crate::access::ApiArgs;
use crate::output::{Format, escape, json_line, note, print_text};

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("subject").args(["client_id", "filter"]).required(true))]
pub(crate) struct TraceArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Tenant ID or slug.
    tenant: String,
    /// Trace this client ID.
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    /// Trace messages that match this topic filter.
    #[arg(long)]
    filter: Option<String>,
    /// Exit after this many seconds. Default and maximum: 600.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: Option<u64>,
    /// Exit after this many trace records.
    #[arg(long, value_name = "RECORDS")]
    count: Option<u64>,
}

impl TraceArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, tenant) = (self.api.client()?, &self.tenant);
        let mut records = client.api().stream_trace(tenant);
        if let Some(client_id) = &self.client_id {
            records = records.client_id(client_id);
        }
        if let Some(filter) = &self.filter {
            records = records.filter(filter);
        }
        if let Some(seconds) = self.seconds {
            records = records.seconds(seconds);
        }
        let mut remaining = self.count;
        while remaining != Some(0) {
            let next = records.next().await;
            let Some(record) = next.with_context(|| format!("tracing in {tenant}"))? else {
                note("the trace has ended");
                break;
            };
            let is_about_trace = matches!(record.kind.as_str(), "started" | "skipped");
            match self.api.output {
                Format::Json => print_text(&(json_line(&record)? + "\n"))?,
                Format::Table if is_about_trace => note(&record.detail),
                Format::Table => print_text(&(escape(&line(&record)) + "\n"))?,
            }
            remaining = remaining.map(|count| count - u64::from(!is_about_trace));
        }
        Ok(())
    }
}

/// The time in UTC, what happened and to whom, and then the parts that the record has.
fn line(record: &TraceRecord) -> String {
    let (hour, minute, second, milli) = record.at.to_hms_milli();
    let shown = match (&record.payload, &record.payload_base64) {
        (Some(text), _) => Some(format!("{text:?}")),
        (None, encoded) => encoded.as_ref().map(|text| format!("base64:{text}")),
    };
    let parts = [
        Some(record.client_id.as_deref().unwrap_or("-").to_owned()),
        record.packet.clone(),
        record.packet_id.map(|id| format!("id={id}")),
        record.qos.map(|qos| format!("qos={qos}")),
        (record.retain == Some(true)).then(|| "retain".to_owned()),
        record.payload_bytes.map(|bytes| format!("bytes={bytes}")),
        record.topic.clone(),
        shown,
        record.reason.as_ref().map(|reason| format!("[{reason}]")),
        Some(record.detail.clone()).filter(|detail| !detail.is_empty()),
    ];
    let parts: Vec<_> = parts.into_iter().flatten().collect();
    let (kind, parts) = (&record.kind, parts.join(" "));
    format!("{hour:02}:{minute:02}:{second:02}.{milli:03} {kind:<8} {parts}")
}
