//! Clients that subscribe to many different filters with wildcards.

use std::time::{Duration, Instant};

use anyhow::ensure;
use tessera_mqtt::Qos;

use super::ANSWER_MAX;
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals::{self, check_suback};
use crate::compare::clients::connections::{Clients, Connections, Outboxes};
use crate::compare::clients::frames::Frame;
use crate::compare::clients::packets::{self, Session};
use crate::compare::figure::{CpuMeter, Figure, MemoryMeter, wait_until_idle};

const CONNECTIONS: usize = 40;
/// With fewer, a fast broker uses too little CPU time to measure.
const FILTERS: usize = 400_000;
pub(crate) const FILTERS_PER_PACKET: usize = 100;
/// The same number for each client: brokers limit how many filters a client may have.
const FILTERS_PER_CLIENT: usize = FILTERS / CONNECTIONS;

/// Subscribes until all filters are there or the time is over.
pub(crate) fn run(broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let mut connections = Connections::new()?;
    let clean = Session::Clean;
    arrivals::connect(&mut connections, broker, clean, "subscriber", CONNECTIONS)?;
    wait_until_idle(&mut connections, broker.pid)?;

    let (cpu, memory) = (
        CpuMeter::start(broker.pid)?,
        MemoryMeter::start(broker.pid)?,
    );
    let mut subscribers = Subscribers::new(Instant::now() + time);
    for client in 0..CONNECTIONS {
        subscribers.subscribe(client, &mut connections.out)?;
    }
    connections.serve_until(&mut subscribers, time + ANSWER_MAX, |subscribers| {
        subscribers.unanswered == 0
    })?;
    let granted = subscribers.granted as u64;
    let rate = cpu.figure("Subscriptions with a wildcard", granted)?;
    wait_until_idle(&mut connections, broker.pid)?;
    let bytes = memory.figure("Memory of a subscription with a wildcard", granted)?;
    Ok(vec![rate, bytes])
}

/// Each client sends its next SUBSCRIBE when the last one was answered.
#[derive(Debug)]
struct Subscribers {
    end: Instant,
    /// How many filters each client has sent.
    sent: [usize; CONNECTIONS],
    granted: usize,
    unanswered: usize,
}

impl Subscribers {
    const fn new(end: Instant) -> Self {
        Self {
            end,
            sent: [0; CONNECTIONS],
            granted: 0,
            unanswered: 0,
        }
    }

    fn subscribe(&mut self, client: usize, out: &mut Outboxes) -> anyhow::Result<()> {
        let sent = &mut self.sent[client];
        if *sent >= FILTERS_PER_CLIENT || Instant::now() >= self.end {
            return Ok(());
        }
        let first = client * FILTERS_PER_CLIENT + *sent;
        *sent += FILTERS_PER_PACKET;
        self.unanswered += 1;
        out.of(client).extend_from_slice(&packet_from(first)?);
        Ok(())
    }
}

/// The SUBSCRIBE that begins with the filter of this number.
pub(crate) fn packet_from(first: usize) -> anyhow::Result<Vec<u8>> {
    let filters = Vec::from_iter((first..first + FILTERS_PER_PACKET).map(filter));
    packets::subscribe(1, filters.iter().map(String::as_str), Qos::AtMostOnce)
}

/// Places with 100 filters each.
fn filter(number: usize) -> String {
    format!("compare/{}/+/{}/#", number / 100, number % 100)
}

impl Clients for Subscribers {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        check_suback(client, packet)?;
        let codes = packet.body.len() - 2;
        ensure!(
            codes == FILTERS_PER_PACKET,
            "a SUBACK has {codes} codes for {FILTERS_PER_PACKET} filters"
        );
        self.granted += codes;
        self.unanswered -= 1;
        self.subscribe(client, out)
    }
}
