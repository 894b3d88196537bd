//! The latency of a client that sends at a fixed rate: alone, and while another user sends as much as the broker takes.
//!
//! The latency counts from the moment when a message was due, not from when it was sent. So a broker or a machine that
//! stops for a while delays all messages that were due in this time.

use std::num::NonZeroU64;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use hdrhistogram::Histogram;
use rustix::thread::set_current_timer_slack;
use tessera_mqtt::Qos;

use super::traffic;
use super::workload::{LATENCY_MAX_US, WARM_UP, wait_until};
use crate::compare::broker::Broker;
use crate::compare::clients::blocking::BlockingClient;
use crate::compare::clients::packets::{PublishTemplate, number_of};
use crate::compare::figure::{Figure, Unit};

/// A message is due in each interval.
const INTERVAL: Duration = Duration::from_millis(10);
const PAYLOAD_BYTES: usize = 64;
const TOPIC: &str = "compare/latency/data";

pub(crate) fn run(broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let alone = measure(broker, time).context("alone")?;
    let neighbour = broker.neighbour();
    let is_over = AtomicBool::new(false);
    let (beside, flood) = std::thread::scope(|scope| {
        let flood = scope.spawn(|| traffic::flood(&neighbour, &is_over));
        let beside = measure(broker, time);
        is_over.store(true, Ordering::Relaxed);
        (beside, flood.join())
    });
    flood.map_err(|_panic| anyhow!("the flood has panicked"))??;
    let beside = beside.context("beside a flood")?;
    let figures = [
        (
            "Median latency, 100 messages per second, QoS 0",
            (&alone, 0.5),
        ),
        (
            "99th percentile of latency, 100 messages per second, QoS 0",
            (&alone, 0.99),
        ),
        (
            "Median latency while another user floods the broker",
            (&beside, 0.5),
        ),
        (
            "99th percentile of latency while another user floods the broker",
            (&beside, 0.99),
        ),
    ];
    Ok(figures.map(figure).into())
}

/// `at` is the part of the messages that were not slower.
#[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
fn figure((name, (latency, at)): (&'static str, (&Histogram<u64>, f64))) -> Figure {
    Figure {
        name: name.to_owned(),
        unit: Unit::Microseconds,
        value: latency.value_at_quantile(at) as f64,
    }
}

/// Returns latencies in microseconds.
fn measure(broker: &Broker, time: Duration) -> anyhow::Result<Histogram<u64>> {
    let mut subscriber = BlockingClient::connect(broker, "light-subscriber")?;
    subscriber.subscribe(TOPIC)?;
    let publisher = BlockingClient::connect(broker, "light-publisher")?;
    let messages = u32::try_from((WARM_UP + time).as_nanos() / INTERVAL.as_nanos())?;
    let begin = Instant::now();
    std::thread::scope(|scope| {
        let sending = scope.spawn(|| send(publisher, begin, messages));
        let latency = receive(&mut subscriber, begin, messages);
        let sent = sending.join();
        sent.map_err(|_panic| anyhow!("the publisher has panicked"))??;
        latency
    })
}

/// When a message is due, counted from the first one.
fn due(number: u32) -> Duration {
    INTERVAL.saturating_mul(number)
}

fn send(mut publisher: BlockingClient, begin: Instant, messages: u32) -> anyhow::Result<()> {
    // Otherwise the system may wake this thread 50 µs too late, which would count as the broker's latency.
    set_current_timer_slack(Some(NonZeroU64::MIN))?;
    let message = PublishTemplate::new(TOPIC, Qos::AtMostOnce, false, PAYLOAD_BYTES)?;
    let mut out = Vec::new();
    for number in 0..messages {
        wait_until(begin + due(number));
        out.clear();
        message.write(number.into(), &mut out);
        publisher.send(&out)?;
    }
    Ok(())
}

fn receive(
    subscriber: &mut BlockingClient,
    begin: Instant,
    messages: u32,
) -> anyhow::Result<Histogram<u64>> {
    let mut latency = Histogram::new_with_bounds(1, LATENCY_MAX_US, 3)?;
    for expected in 0..messages {
        let number = subscriber.receive(|packet| packet.tail(PAYLOAD_BYTES).and_then(number_of))?;
        let arrived = begin.elapsed();
        ensure!(
            number == Some(expected.into()),
            "message {number:?} came instead of {expected}"
        );
        if due(expected) >= WARM_UP {
            let took = arrived.saturating_sub(due(expected)).as_micros();
            latency.saturating_record(u64::try_from(took)?.max(1));
        }
    }
    Ok(latency)
}
