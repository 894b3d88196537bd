//! Clients that connect at a fixed rate and stay, as in the Open MQTT Benchmark Suite.

use std::time::{Duration, Instant};

use hdrhistogram::Histogram;

use super::workload::{LATENCY_MAX_US, wait_until};
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals;
use crate::compare::clients::connections::Connections;
use crate::compare::clients::packets::Session;
use crate::compare::figure::{Figure, MemoryMeter, Unit, wait_until_idle};
use crate::compare::footprint::Counters;

const CONNECTIONS_MAX: u32 = 10_000;
/// 100 connections per second.
const INTERVAL: Duration = Duration::from_millis(10);

/// All clients need 100 seconds. With less time there are fewer.
#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
pub(crate) fn run(broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let mut connections = Connections::new()?;
    let mut latency = Histogram::<u64>::new_with_bounds(1, LATENCY_MAX_US, 3)?;
    wait_until_idle(&mut connections, broker.pid)?;
    let (memory, counters) = (
        MemoryMeter::start(broker.pid)?,
        Counters::read(broker.pids())?,
    );
    let begin = Instant::now();
    for number in (0..CONNECTIONS_MAX).take_while(|number| INTERVAL * *number < time) {
        let (due, name) = (begin + INTERVAL * number, format!("ramp-{number}"));
        wait_until(due);
        arrivals::connect(&mut connections, broker, Session::Clean, &name, 1)?;
        latency.saturating_record(u64::try_from(due.elapsed().as_micros())?.max(1));
    }
    let used = Counters::read(broker.pids())?.since(&counters);
    wait_until_idle(&mut connections, broker.pid)?;
    let figure = |what: &str, unit, value| Figure {
        name: format!("Suite, connections: {what}"),
        unit,
        value,
    };
    let [median, p99] = [0.5, 0.99].map(|at| latency.value_at_quantile(at) as f64);
    Ok(vec![
        figure("clients", Unit::Count, latency.len() as f64),
        figure("median time to CONNACK", Unit::Microseconds, median),
        figure("99th percentile of that time", Unit::Microseconds, p99),
        figure("CPU", Unit::PercentOfCore, 100.0 * used.cores),
        memory.figure("Suite, connections: memory of each", latency.len())?,
    ])
}
