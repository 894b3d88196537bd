//! Messages for stored sessions whose clients are not connected. Afterwards the clients come back and get them.

use std::time::Duration;

use anyhow::Context as _;
use tessera_mqtt::Qos;

use super::pairs::{Load, PAIRS, Pairs, Subscribers};
use super::workload::{self, Workload as _};
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals::{self, hellos};
use crate::compare::clients::connections::Connections;
use crate::compare::clients::packets::Session;
use crate::compare::figure::{CpuMeter, Figure};

const LOAD: Load = Load {
    name: "Messages to one offline session each, QoS 1, 256 B",
    qos: Qos::AtLeastOnce,
    payload_bytes: 256,
    subscribers: Subscribers::Offline,
};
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
    let mut connections = Connections::new()?;
    // Three clients belong to each pair: the publisher, the session, and the session when it comes back.
    let (clean, stored) = (Session::Clean, Session::Stored);
    arrivals::connect(&mut connections, broker, clean, "publisher", PAIRS)?;
    let sessions = arrivals::connect(&mut connections, broker, stored, "session", PAIRS)?;
    let filters = sessions.clone().zip(LOAD.topics(PAIRS));
    arrivals::subscribe(&mut connections, filters, LOAD.qos)?;
    arrivals::disconnect(&mut connections, sessions)?;

    let mut pairs = Pairs::start(LOAD, PAIRS, &mut connections.out)?;
    let stored_figure = workload::measure(LOAD.name, broker, &mut connections, &mut pairs, time)?;

    let meter = CpuMeter::start(broker.pid)?;
    let back = 2 * PAIRS..3 * PAIRS;
    for hello in hellos(broker, stored, "session", PAIRS) {
        connections.open(&broker.port, &hello?)?;
    }
    connections
        .serve_until(&mut pairs, FETCH_MAX, Pairs::is_received)
        .context("messages are missing")?;
    let figure = match phase {
        Phase::Storing => stored_figure,
        Phase::Delivering => meter.figure(DELIVERED, pairs.done())?,
    };
    arrivals::disconnect(&mut connections, back)?;
    end_sessions(&mut connections, broker)?;
    Ok(vec![figure])
}

/// Connects each session once more, as one that ends with its connection.
fn end_sessions(connections: &mut Connections, broker: &Broker) -> anyhow::Result<()> {
    let sessions = arrivals::connect(connections, broker, Session::Clean, "session", PAIRS)?;
    arrivals::disconnect(connections, sessions)
}
