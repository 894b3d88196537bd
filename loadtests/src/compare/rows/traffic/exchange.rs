//! The publishers and subscribers of a [`Shape`]. They check that each message arrives once, and is acknowledged.
//!
//! A message has a position among those of its publisher. Its number counts the messages of all publishers as if they took
//! turns, so it tells the publisher, the position, and at a fixed rate when the message was due.

use std::collections::VecDeque;
use std::time::Instant;

use anyhow::{Context as _, bail, ensure};
use hdrhistogram::Histogram;
use tessera_mqtt::Qos;

use super::shapes::{Audience, Pace, Shape, topic};
use crate::compare::clients::connections::{Clients, Outboxes};
use crate::compare::clients::frames::{Frame, Kind};
use crate::compare::clients::packets::{self, PublishTemplate, number_of};
use crate::compare::rows::latency::LATENCY_MAX_US;
use crate::compare::rows::workload::{WARM_UP, Workload};

#[derive(Debug)]
struct Publisher {
    message: PublishTemplate,
    /// The position of its first message that has not reached everybody.
    delivered: u64,
    /// For that message and each later one: how many copies have not arrived.
    missing: VecDeque<usize>,
    acknowledged: u64,
}

impl Publisher {
    fn sent(&self) -> u64 {
        self.delivered + self.missing.len() as u64
    }

    fn in_flight(&self) -> u64 {
        self.sent() - self.delivered.min(self.acknowledged)
    }

    /// Notes that a copy has arrived. Returns `None` if none was missing.
    fn deliver(&mut self, position: u64) -> Option<()> {
        let at = usize::try_from(position.checked_sub(self.delivered)?).ok()?;
        let missing = self.missing.get_mut(at)?;
        *missing = missing.checked_sub(1)?;
        while self.missing.front() == Some(&0) {
            self.missing.pop_front();
            self.delivered += 1;
        }
        Some(())
    }
}

/// All clients. The publishers are the first ones, and the subscribers follow.
#[derive(Debug)]
pub(super) struct Exchange {
    shape: Shape,
    publishers: Vec<Publisher>,
    /// How many messages each subscriber has received.
    received: Vec<u64>,
    sent: u64,
    deliveries: u64,
    is_stopping: bool,
    /// When the first message was due.
    pub(super) begin: Instant,
    /// Microseconds from when a message was due until it arrived. Only at a fixed rate, and without the warm-up.
    pub(super) latency: Histogram<u64>,
}

impl Exchange {
    /// Sends the first messages, unless the rate is fixed.
    pub(super) fn start(shape: Shape, out: &mut Outboxes) -> anyhow::Result<Self> {
        let mut exchange = Self::new(shape)?;
        for publisher in 0..shape.publishers {
            exchange.fill_window(publisher, out);
        }
        Ok(exchange)
    }

    fn new(shape: Shape) -> anyhow::Result<Self> {
        let publisher = |at| {
            Ok(Publisher {
                message: PublishTemplate::new(&topic(at), shape.qos, false, shape.payload_bytes)?,
                delivered: 0,
                missing: VecDeque::new(),
                acknowledged: 0,
            })
        };
        let publishers = (0..shape.publishers).map(publisher);
        Ok(Self {
            shape,
            publishers: publishers.collect::<anyhow::Result<_>>()?,
            received: vec![0; shape.subscribers()],
            sent: 0,
            deliveries: 0,
            is_stopping: false,
            latency: Histogram::new_with_bounds(1, LATENCY_MAX_US, 3)?,
            begin: Instant::now(),
        })
    }

    fn fill_window(&mut self, publisher: usize, out: &mut Outboxes) {
        if let Pace::InFlight { messages, .. } = self.shape.pace {
            while !self.is_stopping && self.publishers[publisher].in_flight() < messages {
                self.publish(publisher, out.of(publisher));
            }
        }
    }

    fn publish(&mut self, at: usize, out: &mut Vec<u8>) {
        let publisher = &mut self.publishers[at];
        let number = publisher.sent() * self.shape.publishers as u64 + at as u64;
        publisher.message.write(number, out);
        publisher.missing.push_back(self.shape.copies());
        self.sent += 1;
    }

    /// The publisher and the position of a message.
    fn origin(&self, number: u64) -> anyhow::Result<(usize, u64)> {
        let publishers = self.shape.publishers as u64;
        Ok((usize::try_from(number % publishers)?, number / publishers))
    }

    /// Returns the publisher of the message.
    fn receive(&mut self, subscriber: usize, number: u64) -> anyhow::Result<usize> {
        let (publisher, position) = self.origin(number)?;
        let is_next = position == self.received[subscriber];
        let is_expected = match self.shape.audience {
            Audience::Partner => is_next && publisher == subscriber,
            Audience::AllOf(_) => is_next,
            // The members read their sockets in any order.
            Audience::OneOf(_) => true,
        };
        ensure!(
            is_expected && self.publishers[publisher].deliver(position).is_some(),
            "subscriber {subscriber} did not expect message {position} of publisher {publisher}"
        );
        self.received[subscriber] += 1;
        self.deliveries += 1;
        if let Pace::Rate(rate) = self.shape.pace
            && rate.due(number) >= WARM_UP
        {
            let took = self.begin.elapsed().saturating_sub(rate.due(number));
            let took = u64::try_from(took.as_micros())?;
            self.latency.saturating_record(took.max(1));
        }
        Ok(publisher)
    }
}

impl Workload for Exchange {
    fn done(&self) -> u64 {
        self.deliveries
    }

    fn stop(&mut self) {
        self.is_stopping = true;
    }

    fn is_finished(&self) -> bool {
        let mut publishers = self.publishers.iter();
        publishers.all(|publisher| publisher.in_flight() == 0)
    }

    fn send_due(&mut self, out: &mut Outboxes) -> anyhow::Result<()> {
        if let Pace::Rate(rate) = self.shape.pace {
            let now = self.begin.elapsed();
            while rate.due(self.sent) <= now {
                let (publisher, _) = self.origin(self.sent)?;
                self.publish(publisher, out.of(publisher));
            }
        }
        Ok(())
    }
}

impl Clients for Exchange {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        let subscriber = client.checked_sub(self.shape.publishers);
        match (packet.kind(), packet.packet_id(), subscriber) {
            (Kind::Publish, Some(id), Some(subscriber)) => {
                out.of(client).extend(match self.shape.qos {
                    Qos::AtMostOnce | Qos::AtLeastOnce => packets::puback(id),
                    Qos::ExactlyOnce => packets::pubrec(id),
                });
                let number = packet.tail(self.shape.payload_bytes).and_then(number_of);
                let number = number.context("a message has another length")?;
                let publisher = self.receive(subscriber, number)?;
                self.fill_window(publisher, out);
            }
            (Kind::PubRel, Some(id), Some(_)) => out.of(client).extend(packets::pubcomp(id)),
            (Kind::PubRec, Some(id), None) => out.of(client).extend(packets::pubrel(id)),
            (Kind::PubAck | Kind::PubComp, Some(_), None) => {
                self.publishers[client].acknowledged += 1;
                self.fill_window(client, out);
            }
            _ => bail!("client {client} received {packet:?}"),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::rows::traffic::shapes::DEVICES;

    /// Each publisher has sent two messages, and the broker has acknowledged them.
    fn sent(publishers: usize, audience: Audience) -> Exchange {
        let shape = Shape {
            publishers,
            audience,
            ..DEVICES
        };
        let mut exchange = Exchange::new(shape).unwrap();
        for at in (0..publishers).chain(0..publishers) {
            exchange.publish(at, &mut Vec::new());
            exchange.publishers[at].acknowledged += 1;
        }
        exchange
    }

    #[test]
    fn a_partner_gets_only_its_own_messages_and_in_order() {
        let mut exchange = sent(2, Audience::Partner);
        assert!(exchange.receive(0, 1).is_err(), "of another publisher");
        assert!(exchange.receive(0, 2).is_err(), "too early");
        for (subscriber, number) in [(1, 1), (0, 0), (0, 2), (1, 3)] {
            assert!(!exchange.is_finished());
            assert_eq!(exchange.receive(subscriber, number).unwrap(), subscriber);
        }
        assert!(exchange.is_finished());
        assert!(exchange.receive(0, 4).is_err(), "never sent");
    }

    #[test]
    fn a_group_gets_each_message_once_in_any_order() {
        let mut exchange = sent(1, Audience::OneOf(2));
        exchange.receive(0, 1).unwrap();
        assert!(exchange.receive(1, 1).is_err());
        assert!(!exchange.is_finished());
        exchange.receive(1, 0).unwrap();
        assert!(exchange.is_finished());
        assert!(exchange.receive(0, 0).is_err());
    }

    #[test]
    fn a_broadcast_is_in_flight_until_everybody_has_it() {
        let mut exchange = sent(1, Audience::AllOf(2));
        exchange.receive(0, 0).unwrap();
        assert!(exchange.receive(0, 0).is_err());
        exchange.receive(0, 1).unwrap();
        assert_eq!(exchange.publishers[0].in_flight(), 2);
        exchange.receive(1, 0).unwrap();
        assert_eq!(exchange.publishers[0].in_flight(), 1);
    }
}
