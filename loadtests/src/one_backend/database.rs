//! The company's PostgreSQL, with the one table for all tenants.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use hdrhistogram::Histogram;
use rustix::process::Signal;
use serde_json::{Value, json};
use tessera_sdk::types::PostgresqlTarget;
use tessera_test_postgres::{Folder, Server, ServerOptions, Tcp};
use tokio::task::block_in_place;

use super::customers::Device;
use super::ledger::Row;
use crate::child::signal;

const PORT: u16 = 5433;
const TCP: Tcp = Tcp::Plain { port: PORT };
/// The role of the integrations.
const WRITER: &str = "writer";
/// The log has each connection, so none is missed between two looks. A row's latency ends at its commit.
const SETTINGS: [&str; 3] = [
    "log_connections = on",
    "log_disconnections = on",
    "track_commit_timestamp = on",
];
const SENT_US: &str = "(payload_json->>'sent_us')::bigint";

#[derive(Debug)]
pub(super) struct Database {
    folder: Folder,
    /// `None` while it is down.
    server: Option<Server>,
    /// Before its last start, which begins a new log.
    earlier_connections_peak: usize,
}

/// The target of the template's integration.
pub(super) fn target() -> Value {
    json!({"host": "127.0.0.1", "port": PORT, "database": "postgres", "username": WRITER, "tls": false})
}

impl Database {
    pub(super) fn create(parent: &Path, connections: u32) -> anyhow::Result<Self> {
        let folder = Folder::create(parent.join("company"))?;
        let server = Server::start(ServerOptions {
            tcp: TCP,
            folder: Some(folder.clone()),
        })?;
        let table = serde_json::from_value::<PostgresqlTarget>(target())?.create_table_sql();
        server.sql(&format!(
            "create role {WRITER} login; {table}
            alter table mqtt_messages add position bigint generated always as identity,
                add constraint refuses_one_device check (client_id <> '{}');
            create index on mqtt_messages (client_id, time);
            alter table mqtt_messages owner to {WRITER}",
            Device::Refused.name()
        ))?;
        let limit = format!("max_connections = {connections}");
        for setting in SETTINGS.into_iter().chain([limit.as_str()]) {
            server.sql(&format!("alter system set {setting}"))?;
        }
        drop(server);
        let mut database = Self {
            folder,
            server: None,
            earlier_connections_peak: 0,
        };
        database.start()?;
        Ok(database)
    }

    pub(super) fn start(&mut self) -> anyhow::Result<()> {
        self.server = Some(block_in_place(|| {
            Server::start_again(self.folder.clone(), &TCP)
        })?);
        Ok(())
    }

    /// At SIGQUIT, all its processes end at once and write nothing more. The next start recovers as after any crash.
    pub(super) fn kill(&mut self) -> anyhow::Result<()> {
        let server = self.server.take().context("the database is down")?;
        signal(server.pid()?, Signal::QUIT)?;
        block_in_place(|| drop(server));
        self.earlier_connections_peak = self.connections_peak()?;
        Ok(())
    }

    /// The most connections that integrations have had at one moment.
    pub(super) fn connections_peak(&self) -> anyhow::Result<usize> {
        let log = std::fs::read_to_string(self.folder.path().join("log"))?;
        Ok(connections_peak_in(&log).max(self.earlier_connections_peak))
    }

    /// How many tenants have a row of a message that this device has sent since then.
    pub(super) fn tenants_with_rows(&self, device: Device, since_us: u64) -> anyhow::Result<u64> {
        let rows = rows_since(device, since_us);
        Ok(self
            .sql(&format!("select count(distinct tenant) {rows}"))?
            .trim()
            .parse()?)
    }

    pub(super) fn count_rows(&self, device: Device) -> anyhow::Result<u64> {
        let rows = rows_since(device, 0);
        Ok(self
            .sql(&format!("select count(*) {rows}"))?
            .trim()
            .parse()?)
    }

    /// Microseconds from publish to commit, of the steady devices' messages in this time.
    pub(super) fn latencies(
        &self,
        since_us: u64,
        time: Duration,
    ) -> anyhow::Result<Histogram<u64>> {
        let committed_us = "(extract(epoch from pg_xact_commit_timestamp(xmin)) * 1e6)::bigint";
        let rows = rows_since(Device::Steady, since_us);
        let until_us = u128::from(since_us) + time.as_micros();
        let query = format!("select {committed_us} - {SENT_US} {rows} and {SENT_US} < {until_us}");
        let mut latencies = Histogram::new(3)?;
        for line in self.sql(&query)?.lines() {
            latencies.record(
                line.parse()
                    .with_context(|| format!("a latency of {line:?}"))?,
            )?;
        }
        Ok(latencies)
    }

    /// In the order in which they were inserted.
    pub(super) fn rows(&self) -> anyhow::Result<Vec<Row>> {
        let text = self.sql(
            "select json_build_object('tenant', tenant, 'tenant_id', tenant_id, 'device', client_id,
                'sender', payload_json->'sender', 'number', payload_json->'number')
            from mqtt_messages order by position",
        )?;
        let row = |line| serde_json::from_str(line).with_context(|| format!("the row {line}"));
        text.lines().map(row).collect()
    }

    fn sql(&self, query: &str) -> anyhow::Result<String> {
        let server = self.server.as_ref().context("the database is down")?;
        block_in_place(|| server.sql(query))
    }
}

/// A message's `time` follows the moment at which it was due, so the index finds its row.
fn rows_since(device: Device, since_us: u64) -> String {
    let (device, seconds) = (device.name(), since_us / 1_000_000);
    format!(
        "from mqtt_messages where client_id = '{device}' and time >= to_timestamp({seconds}) and {SENT_US} >= {since_us}"
    )
}

fn connections_peak_in(log: &str) -> usize {
    let (user, mut open, mut peak) = (format!(" user={WRITER} "), 0_usize, 0);
    for line in log.lines().filter(|line| line.contains(&user)) {
        if line.contains("connection authorized:") {
            open += 1;
            peak = peak.max(open);
        } else if line.contains("disconnection:") {
            open = open.saturating_sub(1);
        }
    }
    peak
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_connections_of_the_writer_that_overlap_add_up() {
        let begin = "LOG:  connection authorized: user=writer database=postgres";
        let end = "LOG:  disconnection: session time: 0:00:01.002 user=writer database=postgres";
        let other = "LOG:  connection authorized: user=tessera database=postgres";
        let log = [begin, other, begin, end, begin, end, end, begin].join("\n");
        assert_eq!(connections_peak_in(&log), 2);
    }
}
