//! What a trace may ask for, and how the records of several nodes are put together so that every gap is noticed.

use std::collections::BTreeMap;

use tessera_tenancy::NodeId;
use tessera_tenancy::diagnosis::{NodeTraceRecord, TracePage, TraceSubject};

use crate::clients::check_client_id;
use crate::stored::check_filter;

/// The longest trace.
pub const SECONDS_MAX: u32 = 600;

/// Checks the parameters of a trace. The error names the one that is wrong.
pub fn check(
    client_id: Option<String>,
    filter: Option<String>,
    seconds: u32,
) -> Result<TraceSubject, String> {
    if !(1..=SECONDS_MAX).contains(&seconds) {
        return Err(format!(
            "`seconds` must be 1 to {SECONDS_MAX}, is {seconds}"
        ));
    }
    match (client_id, filter) {
        (Some(id), None) => match check_client_id("", &id) {
            Ok(()) => Ok(TraceSubject::ClientId(id)),
            Err(fault) => Err(format!("`client_id` {}", fault.detail)),
        },
        (None, Some(filter)) => match check_filter(&filter) {
            Ok(()) => Ok(TraceSubject::Filter(filter)),
            Err(fault) => Err(format!("`filter` {fault}")),
        },
        (None, None) | (Some(_), Some(_)) => Err("give either `client_id` or `filter`".to_owned()),
    }
}

/// One item of a trace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TraceItem {
    /// What a node has recorded.
    Record(NodeId, Box<NodeTraceRecord>),
    /// Up to so many records of a node are missing: they came too fast, or a response was lost.
    Skipped(NodeId, u64),
    /// The node has begun the trace only now, or again. Nobody knows how many of its records are missing.
    BeganLate(NodeId),
    /// So many nodes do not respond, which is more than before.
    NodesMissing(u32),
}

/// How far a trace has come on each node.
#[derive(Debug, Default)]
pub struct TraceProgress {
    /// When the trace began there, and how many of its records are accounted for. `None`: no node was asked yet.
    nodes: Option<BTreeMap<NodeId, (u64, u64)>>,
    nodes_missing: u32,
}

impl TraceProgress {
    /// The items of one round of responses. Records are in the order of their nodes' clocks, and gaps follow them.
    pub fn advance(
        &mut self,
        pages: Vec<(NodeId, TracePage)>,
        nodes_missing: u32,
    ) -> Vec<TraceItem> {
        let is_first = self.nodes.is_none();
        let nodes = self.nodes.get_or_insert_default();
        let (mut records, mut gaps) = (Vec::new(), Vec::new());
        for (node, page) in pages {
            let before = nodes.insert(node, (page.began_ms, page.total));
            let known = before.filter(|(began_ms, _)| *began_ms == page.began_ms);
            if known.is_none() && !is_first {
                gaps.push(TraceItem::BeganLate(node));
            }
            let accounted = known.map_or(0, |(_, total)| total);
            let new = page.total.saturating_sub(accounted);
            if let skipped @ 1.. = new.saturating_sub(page.records.len() as u64) {
                gaps.push(TraceItem::Skipped(node, skipped));
            }
            records.extend(page.records.into_iter().map(|record| (node, record)));
        }
        if nodes_missing > std::mem::replace(&mut self.nodes_missing, nodes_missing) {
            gaps.push(TraceItem::NodesMissing(nodes_missing));
        }
        records.sort_by_key(|(_, record)| record.at_ms);
        let records = records.into_iter();
        let records = records.map(|(node, record)| TraceItem::Record(node, Box::new(record)));
        records.chain(gaps).collect()
    }

    /// The items of a round in which no node has responded.
    pub fn advance_without_nodes(&mut self) -> Vec<TraceItem> {
        let known = self.nodes.as_ref().map_or(0, BTreeMap::len);
        self.advance(Vec::new(), u32::try_from(known).unwrap_or(u32::MAX))
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::diagnosis::TraceKind;

    use super::TraceItem::{BeganLate, NodesMissing, Record, Skipped};
    use super::*;

    const ONE: NodeId = NodeId(1);
    const TWO: NodeId = NodeId(2);

    fn record(at_ms: u64) -> NodeTraceRecord {
        NodeTraceRecord {
            at_ms,
            kind: TraceKind::Sent,
            client_id: None,
            packet: None,
            packet_id: None,
            topic: None,
            message: None,
            reason: None,
            detail: String::new(),
        }
    }

    fn page(began_ms: u64, total: u64, times: &[u64]) -> TracePage {
        TracePage {
            began_ms,
            total,
            records: times.iter().copied().map(record).collect(),
        }
    }

    #[test]
    fn records_are_merged_by_time_and_every_gap_is_told_once() {
        let mut progress = TraceProgress::default();
        let shown = |node, at_ms| Record(node, Box::new(record(at_ms)));
        let first = vec![(ONE, page(1, 0, &[])), (TWO, page(2, 0, &[]))];
        assert_eq!(progress.advance(first, 0), []);
        let busy = vec![(ONE, page(1, 2, &[10, 30])), (TWO, page(2, 5, &[20]))];
        let merged = [
            shown(ONE, 10),
            shown(TWO, 20),
            shown(ONE, 30),
            Skipped(TWO, 4),
        ];
        assert_eq!(progress.advance(busy, 0), merged);
        assert_eq!(progress.advance_without_nodes(), [NodesMissing(2)]);
        assert_eq!(progress.advance_without_nodes(), []);
        // A response of the first node with three records was lost. The second one has forgotten the trace.
        let back = vec![(ONE, page(1, 6, &[50])), (TWO, page(60, 0, &[]))];
        let gaps = [shown(ONE, 50), Skipped(ONE, 3), BeganLate(TWO)];
        assert_eq!(progress.advance(back, 0), gaps);
    }
}
