//! Messages for stored sessions whose clients are not connected. Afterwards the clients come back and get them.

use std::time::Duration;

use anyhow::Context as _;

use super::traffic::shapes::OFFLINE;
use super::traffic::{self, Placement};
use super::workload::{self, Workload as _};
use crate::compare::broker::Broker;
use crate::compare::figure::{CpuMeter, Figure};

const DELIVERED: &str = "Queued messages to 50 clients that have come back, QoS 1, 256 B";
/// How long the clients may take to get everything. That may be more than a million messages.
const FETCH_MAX: Duration = Duration::from_secs(120);

/// Which part is measured.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Phase {
    Storing,
    Delivering,
}

pub(crate) fn run(phase: Phase, broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let placement = Placement::on_nodes(broker);
    traffic::with_clients(OFFLINE, &placement, |connections, exchange| {
        let stored = workload::measure(OFFLINE.name, broker, connections, exchange, time)?;
        let meter = CpuMeter::start(broker.pid)?;
        placement.resume(OFFLINE, connections)?;
        connections
            .serve_until(exchange, FETCH_MAX, |exchange| exchange.is_delivered())
            .context("messages are missing")?;
        Ok(vec![match phase {
            Phase::Storing => stored,
            Phase::Delivering => meter.figure(DELIVERED, exchange.done())?,
        }])
    })
}
