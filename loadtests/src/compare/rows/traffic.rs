//! The traffic of fleets: many devices with few messages each, mostly to persistent sessions that are connected.
//!
//! # Contents
//! - [`shapes`]: who sends how much to whom in each row.
//! - [`exchange`]: the clients, which check that each message arrives once.

mod exchange;
pub(super) mod shapes;

use std::num::NonZeroU64;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{anyhow, ensure};
use mio::Waker;
use rustix::thread::set_current_timer_slack;

use super::latency::wait_until;
use super::workload::{self, WARM_UP, Workload as _};
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals;
use crate::compare::clients::connections::Connections;
use crate::compare::clients::packets::Session;
use crate::compare::figure::{CpuMeter, Figure, Unit};
use crate::compare::footprint::Counters;
use exchange::Exchange;
use shapes::{Pace, Rate, Shape};

pub(crate) fn run(shape: Shape, broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let figures = measure(shape, broker, time);
    // Tessera keeps its data from row to row. So the sessions must end, also after a failure.
    let ended = end_sessions(shape, broker);
    figures.and_then(|figures| ended.map(|()| figures))
}

fn measure(shape: Shape, broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let mut connections = Connections::new()?;
    for role in roles(shape) {
        role.connect(&mut connections, broker)?;
    }
    let filters = (shape.publishers..).zip(shape.filters());
    arrivals::subscribe(&mut connections, filters, shape.qos)?;

    let mut exchange = Exchange::start(shape, &mut connections.out)?;
    let rate = match shape.pace {
        Pace::InFlight { name, .. } => {
            let figure = workload::measure(name, broker, &mut connections, &mut exchange, time)?;
            return Ok(vec![figure]);
        }
        Pace::Rate(rate) => rate,
    };
    let (waker, begin) = (connections.waker()?, exchange.begin);
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let waking = scope.spawn(|| wake_when_due(&waker, begin, rate, &is_over));
        let figures = measure_at_rate(rate, broker, &mut connections, &mut exchange, time);
        is_over.store(true, Ordering::Relaxed);
        let woken = waking.join();
        woken.map_err(|_panic| anyhow!("the timer has panicked"))??;
        figures
    })
}

/// A wait for sockets can only end after whole milliseconds. Without this thread, messages would leave late and in bursts.
fn wake_when_due(
    waker: &Waker,
    begin: Instant,
    rate: Rate,
    is_over: &AtomicBool,
) -> anyhow::Result<()> {
    set_current_timer_slack(Some(NonZeroU64::MIN))?;
    for number in (0..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
        wait_until(begin + rate.due(number));
        waker.wake()?;
    }
    Ok(())
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
fn measure_at_rate(
    rate: Rate,
    broker: &Broker,
    connections: &mut Connections,
    exchange: &mut Exchange,
    time: Duration,
) -> anyhow::Result<Vec<Figure>> {
    let pids: Vec<u32> = broker.nodes().iter().map(|node| node.pid).collect();
    workload::work_for(connections, exchange, WARM_UP)?;
    let (meter, counters) = (CpuMeter::start(broker.pid)?, Counters::read(&pids)?);
    let before = exchange.done();
    workload::work_for(connections, exchange, time)?;
    let messages = exchange.done() - before;
    ensure!(messages > 0, "no message has arrived within {time:?}");
    let used = Counters::read(&pids)?.since(&counters);
    let names = rate.names;
    let throughput = names.throughput.map(|name| meter.figure(name, messages));
    let throughput = throughput.transpose()?;
    workload::finish(connections, exchange)?;

    let each = |count: u64| count as f64 / messages as f64;
    let latency = exchange.latency.value_at_quantile(0.99) as f64;
    let figures = [
        (names.latency, Unit::Microseconds, latency),
        (names.cpu, Unit::PercentOfCore, 100.0 * used.cores),
        (names.written, Unit::Bytes, each(used.written_bytes)),
        (names.switches, Unit::Count, each(used.context_switches)),
    ];
    let figures = figures.map(|(name, unit, value)| Figure { name, unit, value });
    Ok(throughput.into_iter().chain(figures).collect())
}

/// Connects each persistent session once more, as one that ends with its connection.
fn end_sessions(shape: Shape, broker: &Broker) -> anyhow::Result<()> {
    let mut connections = Connections::new()?;
    for mut role in roles(shape) {
        if role.session == Session::Stored {
            role.session = Session::Clean;
            role.connect(&mut connections, broker)?;
        }
    }
    let all = 0..connections.len();
    arrivals::disconnect(&mut connections, all)
}

/// The publishers or the subscribers of a row.
#[derive(Debug, Clone, Copy)]
struct Role {
    name: &'static str,
    session: Session,
    clients: usize,
    /// The node of a cluster that its first clients use.
    first_node: usize,
}

/// The publishers are the first clients. In a cluster, the two clients of a pair use different nodes.
const fn roles(shape: Shape) -> [Role; 2] {
    [
        Role {
            name: "sender",
            session: shape.publisher_session,
            clients: shape.publishers,
            first_node: 0,
        },
        Role {
            name: "receiver",
            session: shape.subscriber_session,
            clients: shape.subscribers(),
            first_node: 1,
        },
    ]
}

impl Role {
    /// Divides the clients equally among the nodes.
    fn connect(self, connections: &mut Connections, broker: &Broker) -> anyhow::Result<()> {
        let nodes = broker.nodes();
        let clients_before = |part: usize| self.clients * part / nodes.len();
        for part in 0..nodes.len() {
            let node = &nodes[(self.first_node + part) % nodes.len()];
            let count = clients_before(part + 1) - clients_before(part);
            let name = format!("{}-{part}", self.name);
            arrivals::connect(connections, node, self.session, &name, count)?;
        }
        Ok(())
    }
}
