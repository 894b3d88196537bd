//! Counts what the nodes of a cluster send and commit.

use std::collections::BTreeMap;
use std::io::{Write as _, read_to_string};
use std::net::{SocketAddrV4, TcpStream};
use std::time::Duration;

use anyhow::{Context as _, ensure};

use super::broker::Cluster;

/// What is counted, and Tessera's metric for it. A version without the metric gets no figure.
const METRICS: [(&str, &str); 3] = [
    ("commits", "tessera_raft_commit_seconds_count"),
    ("syncs of the log", "tessera_log_syncs_total"),
    ("frames between nodes", "tessera_cluster_frames_sent_total"),
];
const RESPONSE_MAX: Duration = Duration::from_secs(10);

/// The sums of all nodes so far, by what is counted.
pub(super) fn count(cluster: &Cluster) -> anyhow::Result<BTreeMap<&'static str, u64>> {
    // A cluster has a private network, so all segments belong to it and to its clients.
    let snmp = std::fs::read_to_string("/proc/self/net/snmp")?;
    let segments = segments_sent(&snmp).context("the kernel counts no TCP segments")?;
    let mut counts = BTreeMap::from([("TCP segments", segments)]);
    for &address in &cluster.admin_addresses {
        let page = scrape(address).with_context(|| format!("reading the metrics of {address}"))?;
        for (name, metric) in METRICS {
            for sample in samples(&page, metric) {
                *counts.entry(name).or_default() += sample;
            }
        }
    }
    Ok(counts)
}

/// The page of metrics at an operator's port.
pub(crate) fn scrape(address: SocketAddrV4) -> anyhow::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(RESPONSE_MAX))?;
    write!(stream, "GET /metrics HTTP/1.0\r\nHost: {address}\r\n\r\n")?;
    let response = read_to_string(stream)?;
    ensure!(
        response.split(' ').nth(1) == Some("200"),
        "the response is {response:?}"
    );
    Ok(response)
}

/// The values of a counter, with any labels.
fn samples(page: &str, metric: &str) -> impl Iterator<Item = u64> {
    page.lines()
        .filter(move |line| line.split(['{', ' ']).next() == Some(metric))
        .filter_map(|line| line.rsplit(' ').next()?.parse().ok())
}

/// Each protocol has a line of names, and then a line of values.
fn segments_sent(snmp: &str) -> Option<u64> {
    let mut lines = snmp.lines().filter(|line| line.starts_with("Tcp:"));
    let column = lines
        .next()?
        .split(' ')
        .position(|name| name == "OutSegs")?;
    lines.next()?.split(' ').nth(column)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_are_found_by_their_whole_names() {
        let page = "# HELP sent 9\nsent{to=\"a b\"} 2\nsent 3\nsent_bytes 70\n";
        assert_eq!(Vec::from_iter(samples(page, "sent")), [2, 3]);
        let snmp = "Ip: OutSegs\nIp: 1\nTcp: InSegs OutSegs\nTcp: 5 7\n";
        assert_eq!(segments_sent(snmp), Some(7));
    }
}
