//! The publishers and subscribers of a [`Shape`]. They check that each message arrives once, and is acknowledged.
//!
//! A message has a position among those of its publisher. Its number counts the messages of all publishers as if they took
//! turns, so it tells the publisher and the position.

use std::collections::VecDeque;
use std::time::Instant;

use anyhow::{Context as _, bail, ensure};
use hdrhistogram::Histogram;
use tessera_mqtt::Qos;

use super::shapes::{Audience, Pace, Shape};
use crate::compare::clients::arrivals::check_connack;
use crate::compare::clients::connections::{Clients, Outboxes};
use crate::compare::clients::frames::{Frame, Kind};
use crate::compare::clients::packets::{self, PublishTemplate, number_of, packet_id_of};
use crate::compare::rows::workload::{LATENCY_MAX_US, WARM_UP, Workload};

/// Messages that one publisher sends to an offline session at most. `flashmq` queues no more than 65,535 for a session.
const OFFLINE_MESSAGES_MAX: u64 = 65_000;

/// A message that has not reached everybody.
#[derive(Debug)]
struct Pending {
    /// How many copies have not arrived.
    missing: usize,
    /// `None`: its latency is not measured.
    due: Option<Instant>,
}

#[derive(Debug)]
struct Publisher {
    message: PublishTemplate,
    /// The position of its first message that has not reached everybody.
    delivered: u64,
    /// That message and each later one.
    pending: VecDeque<Pending>,
    /// A message of QoS 0 counts when it is sent.
    acknowledged: u64,
}

impl Publisher {
    fn sent(&self) -> u64 {
        self.delivered + self.pending.len() as u64
    }

    /// Notes that a copy has arrived, and how long it took. Returns `None` if none was missing.
    fn deliver(&mut self, position: u64, latency: &mut Histogram<u64>) -> Option<()> {
        let at = usize::try_from(position.checked_sub(self.delivered)?).ok()?;
        let message = self.pending.get_mut(at)?;
        message.missing = message.missing.checked_sub(1)?;
        if let Some(due) = message.due {
            let took = u64::try_from(due.elapsed().as_micros()).unwrap_or(u64::MAX);
            latency.saturating_record(took.max(1));
        }
        while self.pending.front().is_some_and(|first| first.missing == 0) {
            self.pending.pop_front();
            self.delivered += 1;
        }
        Some(())
    }
}

/// All clients. The publishers are the first ones, and the subscribers follow.
#[derive(Debug)]
pub(crate) struct Exchange {
    shape: Shape,
    publishers: Vec<Publisher>,
    /// How many messages each subscriber has received.
    received: Vec<u64>,
    sent: u64,
    deliveries: u64,
    is_stopping: bool,
    /// When the first message was due.
    pub(super) begin: Instant,
    /// Whether the latency of the next messages is measured. At a fixed rate, that of all after the warm-up is.
    pub(crate) is_timed: bool,
    /// Microseconds from when a message was due until it arrived.
    pub(crate) latency: Histogram<u64>,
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
                message: PublishTemplate::new(
                    &shape.topic(at),
                    shape.qos,
                    false,
                    shape.payload_bytes,
                )?,
                delivered: 0,
                pending: VecDeque::new(),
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
            is_timed: false,
            latency: Histogram::new_with_bounds(1, LATENCY_MAX_US, 3)?,
            begin: Instant::now(),
        })
    }

    /// Whether the subscribers have received everything.
    pub(crate) fn is_delivered(&self) -> bool {
        let mut publishers = self.publishers.iter();
        publishers.all(|publisher| publisher.pending.is_empty())
    }

    /// For how many of its messages a publisher waits.
    fn in_flight(&self, at: usize) -> u64 {
        let publisher = &self.publishers[at];
        let done = match self.shape.is_offline() {
            true => publisher.acknowledged,
            false => publisher.acknowledged.min(publisher.delivered),
        };
        publisher.sent() - done
    }

    fn may_send(&self, at: usize) -> bool {
        let is_queue_full =
            self.shape.is_offline() && self.publishers[at].sent() >= OFFLINE_MESSAGES_MAX;
        let has_room =
            matches!(self.shape.pace, Pace::InFlight(window) if self.in_flight(at) < window);
        has_room && !is_queue_full && !self.is_stopping
    }

    fn fill_window(&mut self, publisher: usize, out: &mut Outboxes) {
        while self.may_send(publisher) {
            let due = self.is_timed.then(Instant::now);
            self.publish(publisher, due, out.of(publisher));
        }
    }

    fn acknowledge(&mut self, at: usize) -> anyhow::Result<()> {
        let publisher = &mut self.publishers[at];
        ensure!(
            publisher.acknowledged < publisher.sent(),
            "publisher {at} got too many acknowledgements"
        );
        publisher.acknowledged += 1;
        Ok(())
    }

    fn publish(&mut self, at: usize, due: Option<Instant>, out: &mut Vec<u8>) {
        let publisher = &mut self.publishers[at];
        let number = publisher.sent() * self.shape.publishers as u64 + at as u64;
        // Identifiers from the number would repeat within a window, for some counts of publishers.
        let packet_id = packet_id_of(publisher.sent());
        publisher.message.write_with_id(number, packet_id, out);
        let missing = self.shape.copies();
        publisher.pending.push_back(Pending { missing, due });
        publisher.acknowledged += u64::from(self.shape.qos == Qos::AtMostOnce);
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
            Audience::Partner | Audience::OfflinePartner => is_next && publisher == subscriber,
            Audience::AllOf(_) => is_next,
            // The members read their sockets in any order.
            Audience::OneOf(_) => true,
        };
        ensure!(
            is_expected
                && self.publishers[publisher]
                    .deliver(position, &mut self.latency)
                    .is_some(),
            "subscriber {subscriber} did not expect message {position} of publisher {publisher}"
        );
        self.received[subscriber] += 1;
        self.deliveries += 1;
        Ok(publisher)
    }
}

impl Workload for Exchange {
    fn done(&self) -> u64 {
        match self.shape.is_offline() {
            true => self.publishers.iter().map(|one| one.acknowledged).sum(),
            false => self.deliveries,
        }
    }

    fn stop(&mut self) {
        self.is_stopping = true;
    }

    fn is_finished(&self) -> bool {
        (0..self.shape.publishers).all(|publisher| self.in_flight(publisher) == 0)
    }

    fn send_due(&mut self, out: &mut Outboxes) -> anyhow::Result<()> {
        if let Pace::Rate(rate) = self.shape.pace {
            let now = self.begin.elapsed();
            while rate.due(self.sent) <= now {
                let (publisher, _) = self.origin(self.sent)?;
                let after = rate.due(self.sent);
                let due = (after >= WARM_UP).then(|| self.begin + after);
                self.publish(publisher, due, out.of(publisher));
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
            (Kind::Publish, id, Some(subscriber)) => {
                match (self.shape.qos, id) {
                    (Qos::AtMostOnce, None) => {}
                    (Qos::AtLeastOnce, Some(id)) => out.of(client).extend(packets::puback(id)),
                    (Qos::ExactlyOnce, Some(id)) => out.of(client).extend(packets::pubrec(id)),
                    _ => bail!("subscriber {subscriber} received a message with another QoS"),
                }
                let number = packet.tail(self.shape.payload_bytes).and_then(number_of);
                let number = number.context("a message has another length")?;
                let publisher = self.receive(subscriber, number)?;
                self.fill_window(publisher, out);
            }
            (Kind::PubRel, Some(id), Some(_)) => out.of(client).extend(packets::pubcomp(id)),
            (Kind::PubRec, Some(id), None) => out.of(client).extend(packets::pubrel(id)),
            (Kind::PubAck | Kind::PubComp, Some(_), None) => {
                self.acknowledge(client)?;
                self.fill_window(client, out);
            }
            (Kind::ConnAck, _, Some(_)) if self.shape.is_offline() => {
                check_connack(client, packet)?;
            }
            _ => bail!("client {client} received {packet:?}"),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::rows::traffic::shapes::{DEVICES, PAIRS_QOS_0};

    /// Each publisher has sent two messages, and the broker has acknowledged them.
    fn sent(publishers: usize, audience: Audience) -> Exchange {
        let shape = Shape {
            publishers,
            audience,
            ..DEVICES
        };
        let mut exchange = Exchange::new(shape).unwrap();
        for at in (0..publishers).chain(0..publishers) {
            exchange.publish(at, None, &mut Vec::new());
            exchange.acknowledge(at).unwrap();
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
    fn a_message_of_qos_0_must_arrive_and_gets_no_acknowledgement() {
        let mut exchange = Exchange::new(PAIRS_QOS_0).unwrap();
        exchange.publish(0, Some(Instant::now()), &mut Vec::new());
        assert!(exchange.acknowledge(0).is_err());
        assert!(!exchange.is_finished());
        exchange.receive(0, 0).unwrap();
        assert!(exchange.is_finished());
        assert_eq!(exchange.latency.len(), 1);
    }

    #[test]
    fn messages_for_an_offline_partner_count_when_acknowledged_and_must_arrive_later() {
        let mut exchange = sent(1, Audience::OfflinePartner);
        assert!(exchange.is_finished());
        assert_eq!(exchange.done(), 2);
        assert!(exchange.receive(0, 1).is_err(), "the first one is lost");
        for number in [0, 1] {
            assert!(!exchange.is_delivered());
            exchange.receive(0, number).unwrap();
        }
        assert!(exchange.is_delivered());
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
        assert_eq!(exchange.in_flight(0), 2);
        exchange.receive(1, 0).unwrap();
        assert_eq!(exchange.in_flight(0), 1);
    }
}
