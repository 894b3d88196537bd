//! Messages from publishers to subscribers. All rows that count such messages use it, and so do `growth` and `pairs`.
//!
//! # Contents
//! - [`shapes`]: who sends how much to whom in each row. [`placement`]: where they connect.
//! - [`exchange`]: the clients, which check that each message arrives once. [`measurement`]: their figures.

mod exchange;
mod measurement;
mod placement;
pub(crate) mod shapes;

use std::num::NonZeroU64;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{anyhow, ensure};
use mio::Waker;
use rustix::thread::set_current_timer_slack;

use super::workload::{Workload as _, wait_until};
use crate::compare::broker::Broker;
use crate::compare::clients::connections::Connections;
use crate::compare::figure::Figure;
use exchange::Exchange;
pub(crate) use placement::Placement;
use shapes::{Pace, Rate, Shape};

pub(crate) fn run(shape: Shape, broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let placement = Placement::on_nodes(broker);
    with_clients(shape, &placement, |connections, exchange| {
        let Pace::Rate(rate) = shape.pace else {
            return measurement::take(shape, broker, connections, exchange, time);
        };
        with_timer(rate, &connections.waker()?, exchange.begin, || {
            measurement::take(shape, broker, connections, exchange, time)
        })
    })
}

/// Connects the clients of a shape, and lets `work` serve them. Then it ends their sessions.
pub(crate) fn with_clients<T>(
    shape: Shape,
    placement: &Placement,
    work: impl FnOnce(&mut Connections, &mut Exchange) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let done = placement.connect(shape).and_then(|mut connections| {
        let mut exchange = Exchange::start(shape, &mut connections.out)?;
        work(&mut connections, &mut exchange)
    });
    // Tessera keeps its data from row to row. So the sessions must end, also after a failure.
    let ended = placement.end_sessions(shape);
    done.and_then(|done| ended.map(|()| done))
}

/// Sends as much as the broker takes, until `is_over`.
pub(crate) fn flood(broker: &Broker, is_over: &AtomicBool) -> anyhow::Result<()> {
    let placement = Placement::on_nodes(broker);
    with_clients(shapes::PAIRS_QOS_0, &placement, |connections, exchange| {
        while !is_over.load(Ordering::Relaxed) {
            connections.turn(exchange)?;
        }
        ensure!(exchange.done() > 0, "the flood has sent nothing");
        Ok(())
    })
}

fn with_timer(
    rate: Rate,
    waker: &Waker,
    begin: Instant,
    measure: impl FnOnce() -> anyhow::Result<Vec<Figure>>,
) -> anyhow::Result<Vec<Figure>> {
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let waking = scope.spawn(|| wake_when_due(waker, begin, rate, &is_over));
        let figures = measure();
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
