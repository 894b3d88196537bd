//! The figures of an [`Exchange`].

use std::time::Duration;

use anyhow::ensure;

use super::exchange::Exchange;
use super::shapes::{Figures, Shape};
use crate::compare::broker::Broker;
use crate::compare::clients::connections::Connections;
use crate::compare::coordination;
use crate::compare::figure::{Figure, Unit};
use crate::compare::footprint::Counters;
use crate::compare::rows::workload::{self, WARM_UP, Workload as _};

/// Measures for this time, after a warm-up. Returns an error unless all messages arrive.
#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
pub(super) fn take(
    shape: Shape,
    broker: &Broker,
    connections: &mut Connections,
    exchange: &mut Exchange,
    time: Duration,
) -> anyhow::Result<Vec<Figure>> {
    let (Figures::Details(load) | Figures::Both(load)) = shape.figures else {
        let figure = workload::measure(shape.name, broker, connections, exchange, time)?;
        return Ok(vec![figure]);
    };
    // Reading metrics stops the clients and costs the nodes CPU time. So these counts span the warm-up too.
    let count = || broker.cluster.as_ref().map(coordination::count).transpose();
    let counts_before = count()?.unwrap_or_default();
    workload::work_for(connections, exchange, WARM_UP)?;
    exchange.is_timed = true;
    let (counters, before) = (Counters::read(broker.pids())?, exchange.done());
    workload::work_for(connections, exchange, time)?;
    let messages = exchange.done() - before;
    ensure!(messages > 0, "no message has arrived within {time:?}");
    let used = Counters::read(broker.pids())?.since(&counters);
    workload::finish(connections, exchange)?;

    let mut figures = Vec::new();
    if matches!(shape.figures, Figures::Both(_)) {
        figures.push(Figure::per_cpu_second(shape.name, messages, used.cpu)?);
    }
    let mut add = |what: &str, unit, value| {
        let name = format!("{load}: {what}");
        figures.push(Figure { name, unit, value });
    };
    let [median, p99] = [0.5, 0.99].map(|at| exchange.latency.value_at_quantile(at) as f64);
    let [written, switches] =
        [used.written_bytes, used.context_switches].map(|all| all as f64 / messages as f64);
    add("median latency", Unit::Microseconds, median);
    add("99th percentile of latency", Unit::Microseconds, p99);
    add("CPU", Unit::PercentOfCore, 100.0 * used.cores);
    add("written to disk for each message", Unit::Bytes, written);
    add("context switches for each message", Unit::Count, switches);
    for (what, after) in count()?.unwrap_or_default() {
        let added = after.saturating_sub(counts_before.get(what).copied().unwrap_or(0));
        let each = added as f64 / exchange.done() as f64;
        add(&format!("{what} for each message"), Unit::Count, each);
    }
    Ok(figures)
}
