//! Measures how much CPU time a broker needs for what clients do again and again.

use std::time::{Duration, Instant};

use anyhow::Context as _;

use crate::compare::broker::Broker;
use crate::compare::clients::connections::{Clients, Connections, Outboxes};
use crate::compare::figure::{CpuMeter, Figure};

/// Load before a measurement begins.
pub(crate) const WARM_UP: Duration = Duration::from_secs(1);
/// Histograms count longer latencies as this one.
pub(super) const LATENCY_MAX_US: u64 = 60_000_000;
/// How long the clients may take to finish.
const FINISH_MAX: Duration = Duration::from_secs(15);

/// What clients do again and again.
pub(crate) trait Workload: Clients {
    /// How often they have done it.
    fn done(&self) -> u64;

    /// From now on they only finish what they have begun.
    fn stop(&mut self);

    /// Whether they have finished.
    fn is_finished(&self) -> bool;

    /// Opens connections again that have ended.
    fn reconnect(&mut self, _connections: &mut Connections) -> anyhow::Result<()> {
        Ok(())
    }

    /// Sends what is due by the clock.
    fn send_due(&mut self, _out: &mut Outboxes) -> anyhow::Result<()> {
        Ok(())
    }
}

/// Measures for this time, after a warm-up. Returns an error if the clients cannot finish afterwards: then the broker has
/// not done all the work.
pub(crate) fn measure(
    name: &'static str,
    broker: &Broker,
    connections: &mut Connections,
    workload: &mut impl Workload,
    time: Duration,
) -> anyhow::Result<Figure> {
    work_for(connections, workload, WARM_UP)?;
    let (meter, before) = (CpuMeter::start(broker.pid)?, workload.done());
    work_for(connections, workload, time)?;
    let figure = meter.figure(name, workload.done() - before)?;
    finish(connections, workload)?;
    Ok(figure)
}

/// Lets the clients finish what they have begun. Returns an error if they cannot.
pub(crate) fn finish(
    connections: &mut Connections,
    workload: &mut impl Workload,
) -> anyhow::Result<()> {
    workload.stop();
    connections
        .serve_until(workload, FINISH_MAX, Workload::is_finished)
        .context("messages, acknowledgements or ends of connections are missing")
}

pub(crate) fn work_for(
    connections: &mut Connections,
    workload: &mut impl Workload,
    time: Duration,
) -> anyhow::Result<()> {
    let end = Instant::now() + time;
    while Instant::now() < end {
        workload.reconnect(connections)?;
        workload.send_due(&mut connections.out)?;
        connections.turn(workload)?;
    }
    Ok(())
}

#[expect(
    clippy::disallowed_methods,
    reason = "this thread has nothing else to do, and timers of tokio are late by up to 1 ms"
)]
pub(super) fn wait_until(then: Instant) {
    std::thread::sleep(then.saturating_duration_since(Instant::now()));
}
