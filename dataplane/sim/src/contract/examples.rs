//! Minimal histories: for each clause, one that keeps it, and some that break only this clause.

mod deliveries;
mod later_copies;
mod owners_and_subscriptions;
mod retained_at_rest;
mod retained_order;
mod wills_and_time;

use std::sync::Arc;

use tessera_mqtt::Qos;
use tessera_mqtt::Qos::{AtLeastOnce, AtMostOnce, ExactlyOnce};

use super::*;

const RULES: Rules = Rules {
    clock_slack: Micros(100_000),
    session_expiry_late: Micros::from_seconds(5),
    will_grace: Micros(0),
    will_late: Micros::from_seconds(2),
    takeover_flush: Micros(0),
    held_back: Micros(0),
};
const NEVER: u32 = u32::MAX;

/// Builds a history. Each entry is one millisecond after the one before.
#[derive(Debug, Default)]
struct HistoryBuilder {
    history: History,
    now: Micros,
    connections: u32,
    packets: u16,
}

impl HistoryBuilder {
    fn push(&mut self, event: Event) {
        self.now = self.now.plus(Micros(1_000));
        self.history.push(self.now, event);
    }

    fn act(&mut self, who: Who, act: Act) {
        self.push(Event::Act { who, act });
    }

    fn wait(&mut self, seconds: u64) {
        self.now = self.now.plus(Micros::from_seconds(seconds));
    }

    fn quiet(&mut self) {
        self.push(Event::Quiet);
    }

    fn who(&mut self, tenant: u16, client: u32) -> Who {
        self.connections += 1;
        Who {
            tenant: Tenant(tenant),
            client: Client(client),
            connection: Connection(self.connections),
            node: None,
        }
    }

    fn connect(&mut self, (tenant, client): (u16, u32), request: Connect, present: bool) -> Who {
        let who = self.who(tenant, client);
        self.act(who, Act::Connect(request));
        let connected = Act::Connected {
            session_present: Some(present),
            epoch: None,
        };
        self.act(who, connected);
        who
    }

    /// Connects with a new persistent session.
    fn open(&mut self, tenant: u16, client: u32) -> Who {
        self.connect((tenant, client), persistent(NEVER), false)
    }

    fn transient(&mut self, tenant: u16, client: u32) -> Who {
        self.connect((tenant, client), transient(), false)
    }

    fn close(&mut self, who: Who, end: End) {
        self.act(who, Act::Closed { end });
    }

    fn subscribe(&mut self, who: Who, filter: &str, qos: Qos) {
        let (packet, granted) = (self.send_subscribe(who, filter, qos), vec![Some(qos)]);
        self.act(who, Act::SubAck { packet, granted });
    }

    /// Returns the packet identifier.
    fn send_subscribe(&mut self, who: Who, filter: &str, qos: Qos) -> u16 {
        self.packets += 1;
        let packet = self.packets;
        let filters = vec![Subscription {
            filter: filter.into(),
            qos,
            no_local: false,
            retain_as_published: false,
        }];
        self.act(who, Act::Subscribe { packet, filters });
        packet
    }

    fn unsubscribe(&mut self, who: Who, filter: &str) {
        self.packets += 1;
        let packet = self.packets;
        let filters = vec![Arc::from(filter)];
        self.act(who, Act::Unsubscribe { packet, filters });
        self.act(who, Act::UnsubAck { packet });
    }

    fn send(&mut self, who: Who, publish: Publish) {
        self.act(who, Act::Publish(publish));
    }

    fn acked(&mut self, who: Who, message: u64) {
        let message = MessageId(message);
        self.act(who, Act::Published { message });
    }

    /// A PUBLISH and its acknowledgement.
    fn publish(&mut self, who: Who, publish: Publish) {
        let message = publish.message.0;
        self.send(who, publish);
        self.acked(who, message);
    }

    fn deliver(&mut self, who: Who, publish: &Publish) {
        self.deliver_with(who, publish, |_| {});
    }

    fn deliver_with(&mut self, who: Who, publish: &Publish, change: impl FnOnce(&mut Delivery)) {
        let mut delivery = Delivery {
            payload: Payload::Message(publish.message),
            topic: Arc::clone(&publish.topic),
            qos: publish.qos,
            dup: false,
            retain: false,
            packet: None,
            expiry_seconds: None,
        };
        change(&mut delivery);
        self.act(who, Act::Deliver(delivery));
    }

    fn read(&mut self, who: Who, topic: &str, saw: Option<u64>) {
        let topic: Arc<str> = topic.into();
        let read = Act::ReadRetained {
            topic: Arc::clone(&topic),
        };
        self.act(who, read);
        let saw = saw.map(MessageId);
        self.act(who, Act::Retained { topic, saw });
    }
}

fn persistent(expiry_seconds: u32) -> Connect {
    Connect {
        clean_start: false,
        expiry_seconds,
        will: None,
    }
}

fn transient() -> Connect {
    Connect {
        clean_start: true,
        expiry_seconds: 0,
        will: None,
    }
}

fn message(number: u64, topic: &str, qos: Qos) -> Publish {
    Publish {
        message: MessageId(number),
        topic: topic.into(),
        qos,
        retain: false,
        is_empty: false,
        expiry_seconds: None,
        packet: None,
        dup: false,
    }
}

fn resent(publish: &Publish) -> Publish {
    Publish {
        dup: true,
        ..publish.clone()
    }
}

fn judge(build: impl FnOnce(&mut HistoryBuilder)) -> Report {
    let mut builder = HistoryBuilder::default();
    build(&mut builder);
    check(&builder.history, &RULES)
}

#[track_caller]
fn keeps(clause: Clause, build: impl FnOnce(&mut HistoryBuilder)) {
    let report = judge(build);
    assert_eq!(report.verdict(), Verdict::Holds, "{report}");
    assert!(report.judged(clause) > 0, "{report}");
}

#[track_caller]
fn breaks(clause: Clause, build: impl FnOnce(&mut HistoryBuilder)) {
    let report = judge(build);
    assert_eq!(report.verdict(), Verdict::Broken, "{report}");
    let mut clauses: Vec<Clause> = report.offences().map(|offence| offence.clause).collect();
    clauses.dedup();
    assert_eq!(clauses, [clause], "{report}");
}

/// A subscriber of `a/#` with a persistent session, and a publisher.
fn pair(builder: &mut HistoryBuilder) -> (Who, Who) {
    let subscriber = builder.open(1, 1);
    builder.subscribe(subscriber, "a/#", ExactlyOnce);
    (subscriber, builder.transient(1, 2))
}
