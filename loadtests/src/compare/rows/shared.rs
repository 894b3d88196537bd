//! Many publishers whose messages are divided among the members of a shared subscription.

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use tessera_mqtt::Qos;

use super::workload::{self, Workload};
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals;
use crate::compare::clients::connections::{Clients, Connections, Outboxes};
use crate::compare::clients::frames::{Frame, Kind};
use crate::compare::clients::packets::{self, PublishTemplate, Session, number_of};
use crate::compare::figure::Figure;

/// Each has one message on its way.
const PUBLISHERS: usize = 500;
const MEMBERS: usize = 5;
const PAYLOAD_BYTES: usize = 256;
const FILTER: &str = "$share/compare/compare/shared/+";
/// The number of a message is the publisher's, shifted by this, and how many the publisher has sent before.
const PUBLISHER_SHIFT: u32 = 32;

pub(crate) fn run(broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let mut connections = Connections::new()?;
    let clean = Session::Clean;
    arrivals::connect(&mut connections, broker, clean, "publisher", PUBLISHERS)?;
    let members = arrivals::connect(&mut connections, broker, clean, "member", MEMBERS)?;
    let filters = members.map(|member| (member, FILTER.to_owned()));
    arrivals::subscribe(&mut connections, filters, Qos::AtLeastOnce)?;

    let mut group = Group::new()?;
    for publisher in 0..PUBLISHERS {
        group.publish(publisher, &mut connections.out);
    }
    let name = "Messages of 500 publishers to a shared subscription with 5 members, QoS 1, 256 B";
    let figure = workload::measure(name, broker, &mut connections, &mut group, time)?;
    Ok(vec![figure])
}

#[derive(Debug)]
struct Publisher {
    message: PublishTemplate,
    sent: u64,
    received: u64,
    acknowledged: u64,
}

impl Publisher {
    const fn is_done(&self) -> bool {
        self.received == self.sent && self.acknowledged == self.sent
    }
}

#[derive(Debug)]
struct Group {
    publishers: Vec<Publisher>,
    received: u64,
    is_stopping: bool,
}

impl Group {
    fn new() -> anyhow::Result<Self> {
        let publisher = |number| {
            let topic = format!("compare/shared/{number}");
            Ok(Publisher {
                message: PublishTemplate::new(&topic, Qos::AtLeastOnce, false, PAYLOAD_BYTES)?,
                sent: 0,
                received: 0,
                acknowledged: 0,
            })
        };
        Ok(Self {
            publishers: (0..PUBLISHERS)
                .map(publisher)
                .collect::<anyhow::Result<_>>()?,
            received: 0,
            is_stopping: false,
        })
    }

    /// Sends the next message if the last one was received and acknowledged.
    fn publish(&mut self, at: usize, out: &mut Outboxes) {
        let publisher = &mut self.publishers[at];
        if !self.is_stopping && publisher.is_done() {
            let number = ((at as u64) << PUBLISHER_SHIFT) | publisher.sent;
            publisher.message.write(number, out.of(at));
            publisher.sent += 1;
        }
    }

    /// Returns the publisher of the message.
    fn receive(&mut self, packet: Frame<'_>) -> anyhow::Result<usize> {
        let number = packet.tail(PAYLOAD_BYTES).and_then(number_of);
        let number = number.context("a message has another length")?;
        let at = usize::try_from(number >> PUBLISHER_SHIFT)?;
        let publisher = self.publishers.get_mut(at);
        let publisher = publisher.context("a message has an unknown publisher")?;
        let position = number & u64::from(u32::MAX);
        ensure!(
            position == publisher.received && position < publisher.sent,
            "message {position} of publisher {at} came instead of {}",
            publisher.received
        );
        publisher.received += 1;
        self.received += 1;
        Ok(at)
    }
}

impl Workload for Group {
    fn done(&self) -> u64 {
        self.received
    }

    fn stop(&mut self) {
        self.is_stopping = true;
    }

    fn is_finished(&self) -> bool {
        self.publishers.iter().all(Publisher::is_done)
    }
}

impl Clients for Group {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        let publisher = match packet.kind() {
            Kind::Publish => {
                if let Some(id) = packet.packet_id() {
                    out.of(client).extend_from_slice(&packets::puback(id));
                }
                self.receive(packet)?
            }
            Kind::PubAck => {
                self.publishers[client].acknowledged += 1;
                client
            }
            Kind::ConnAck
            | Kind::SubAck
            | Kind::PubRec
            | Kind::PubRel
            | Kind::PubComp
            | Kind::PingResp
            | Kind::Other(_) => {
                bail!("client {client} received {packet:?}")
            }
        };
        self.publish(publisher, out);
        Ok(())
    }
}
