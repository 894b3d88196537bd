//! What is counted: the ways of a message, a connection, and a subscription.

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use tessera_mqtt::Qos;

use super::node::Counter;
use super::profile::Counts;
use crate::compare::broker::Broker;
use crate::compare::clients::arrivals::{self, check_suback};
use crate::compare::clients::blocking::BlockingClient;
use crate::compare::clients::connections::{Clients, Connections, Outboxes};
use crate::compare::clients::frames::{Frame, Kind};
use crate::compare::clients::packets::{self, PublishTemplate, Session};
use crate::compare::rows::subscribe::{FILTERS_PER_PACKET, packet_from};

/// Messages that the publisher sends at once, in most paths.
const BURST: usize = 32;
const PAYLOAD_BYTES: usize = 64;
/// How long the node may take for everything that is counted at once. Valgrind is slow.
const ANSWERS_MAX: Duration = Duration::from_secs(120);

/// What is counted.
#[derive(Debug, Clone, Copy)]
pub(super) enum Work {
    Messages(Messages),
    /// One client connects and disconnects.
    Connections,
    /// One client subscribes to more and more filters with wildcards, as in the row `subscribe` of `compare`.
    Subscriptions,
}

/// Publishers send in bursts.
#[derive(Debug, Clone, Copy)]
pub(super) struct Messages {
    qos: Qos,
    publishers: usize,
    subscribers: usize,
    /// Whether the subscribers are the members of a shared subscription.
    is_shared: bool,
    session: Session,
    /// Whether the subscribers stay connected.
    is_online: bool,
    burst: usize,
}

#[derive(Debug, Clone, Copy)]
enum TenantKind {
    /// It has no limits, and the default settings.
    Default,
    WithoutEventLog,
    /// It has every limit, and reaches none.
    Limited,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Path {
    /// Its name in the file with bounds.
    pub(super) name: &'static str,
    work: Work,
    /// How often it is done for one count.
    times: usize,
    tenant: TenantKind,
    /// Its counts are steady enough for bounds. Otherwise it is only counted on request.
    pub(super) has_bounds: bool,
}

pub(super) const PATHS: [Path; 12] = [
    QOS_0,
    QOS_1,
    Path {
        name: "qos-0-limited",
        tenant: TenantKind::Limited,
        ..QOS_0
    },
    Path {
        name: "qos-1-limited",
        tenant: TenantKind::Limited,
        ..QOS_1
    },
    Path::of_messages("fan-out", Qos::AtMostOnce, (100, Session::Clean), 10),
    Path::of_messages("offline", Qos::AtLeastOnce, (1, Session::Stored), 30),
    Path::of_messages(
        "offline-fan-out",
        Qos::AtLeastOnce,
        (100, Session::Stored),
        1,
    ),
    CONNECT,
    Path {
        name: "connect-without-log",
        tenant: TenantKind::WithoutEventLog,
        ..CONNECT
    },
    // The row of `compare` with half its publishers: the members become busy, and yet no message waits a second for its
    // PUBACK in valgrind. Then the node would begin to copy them.
    Path {
        name: "shared-bursts",
        work: Work::Messages(Messages {
            qos: Qos::AtLeastOnce,
            publishers: 250,
            subscribers: 5,
            is_shared: true,
            session: Session::Clean,
            is_online: true,
            burst: 8,
        }),
        times: 6 * 250 * 8,
        tenant: TenantKind::Default,
        has_bounds: true,
    },
    Path {
        name: "subscribe",
        work: Work::Subscriptions,
        // All counts together must stay within the 10,000 subscriptions that a client may have.
        times: 16 * FILTERS_PER_PACKET,
        tenant: TenantKind::Default,
        has_bounds: true,
    },
    Path {
        name: "stored",
        work: Work::Messages(Messages {
            qos: Qos::AtLeastOnce,
            publishers: 1,
            subscribers: 1,
            is_shared: false,
            session: Session::Stored,
            is_online: true,
            burst: 1,
        }),
        times: 100,
        tenant: TenantKind::Default,
        // Timing decides which writes share a commit, and whether a checkpoint falls into a count.
        has_bounds: false,
    },
];
const CONNECT: Path = Path {
    name: "connect",
    work: Work::Connections,
    times: 200,
    tenant: TenantKind::Default,
    has_bounds: true,
};
const QOS_0: Path = Path::of_messages("qos-0", Qos::AtMostOnce, (1, Session::Clean), 400);
const QOS_1: Path = Path::of_messages("qos-1", Qos::AtLeastOnce, (1, Session::Clean), 200);

impl Path {
    const fn of_messages(
        name: &'static str,
        qos: Qos,
        (subscribers, session): (usize, Session),
        bursts: usize,
    ) -> Self {
        Self {
            name,
            work: Work::Messages(Messages {
                qos,
                publishers: 1,
                subscribers,
                is_shared: false,
                session,
                is_online: matches!(session, Session::Clean),
                burst: BURST,
            }),
            times: bursts * BURST,
            tenant: TenantKind::Default,
            has_bounds: true,
        }
    }

    /// Counts several times. The results are for one message, connection or subscription.
    pub(super) fn count(
        &self,
        broker: &Broker,
        counter: &mut Counter,
        samples: usize,
    ) -> anyhow::Result<Vec<Counts>> {
        let login = match self.tenant {
            TenantKind::Default => broker.login.as_ref(),
            TenantKind::WithoutEventLog => broker.others.first(),
            TenantKind::Limited => broker.others.last(),
        };
        let mut broker = broker.clone();
        broker.login = login.cloned();
        let mut run = self.prepare(&broker)?;
        // Afterwards the node does nothing for the first time.
        run()?;
        counter.take()?;
        let counted = (0..samples).map(|_| {
            run()?;
            Ok(counter.take()?.divided_by(self.times))
        });
        counted.collect()
    }

    /// Returns what does the work.
    fn prepare(&self, broker: &Broker) -> anyhow::Result<Box<dyn FnMut() -> anyhow::Result<()>>> {
        let times = self.times;
        match self.work {
            Work::Connections => {
                let broker = broker.clone();
                Ok(Box::new(move || {
                    let connect = || BlockingClient::connect(&broker, "visitor")?.disconnect();
                    (0..times).try_for_each(|_| connect())
                }))
            }
            Work::Subscriptions => {
                let mut client = BlockingClient::connect(broker, "collector")?;
                let mut firsts = (0..).step_by(FILTERS_PER_PACKET);
                Ok(Box::new(move || {
                    for first in firsts.by_ref().take(times / FILTERS_PER_PACKET) {
                        client.send(&packet_from(first)?)?;
                        client.receive(|packet| check_suback(0, packet))??;
                    }
                    Ok(())
                }))
            }
            Work::Messages(messages) => {
                let topic = format!("cost/{}", self.name);
                let mut connections = Connections::new()?;
                messages.connect(&mut connections, broker, &topic)?;
                let mut bursts = Bursts::new(messages, &topic)?;
                Ok(Box::new(move || bursts.send(times, &mut connections)))
            }
        }
    }
}

impl Messages {
    /// The publishers are the first clients.
    fn connect(
        self,
        connections: &mut Connections,
        broker: &Broker,
        topic: &str,
    ) -> anyhow::Result<()> {
        arrivals::connect(
            connections,
            broker,
            Session::Clean,
            "publisher",
            self.publishers,
        )?;
        let count = self.subscribers;
        // A client must not get what another path has left in its session.
        let role = match (self.session, self.is_online) {
            (Session::Stored, true) => "device",
            (Session::Stored, false) if count > 1 => "sleeper",
            (Session::Clean, _) if self.is_shared => "member",
            (Session::Stored, false) | (Session::Clean, _) => "subscriber",
        };
        let subscribers = arrivals::connect(connections, broker, self.session, role, count)?;
        let filter = match self.is_shared {
            true => format!("$share/cost/{topic}"),
            false => topic.to_owned(),
        };
        let filters = subscribers.clone().map(|client| (client, filter.clone()));
        arrivals::subscribe(connections, filters, self.qos)?;
        match self.is_online {
            true => Ok(()),
            false => arrivals::disconnect(connections, subscribers),
        }
    }

    /// Packets that the broker sends for one message.
    fn answers(self) -> usize {
        let deliveries = match self.is_online {
            true if self.is_shared => 1,
            true => self.subscribers,
            false => 0,
        };
        deliveries + usize::from(self.qos > Qos::AtMostOnce)
    }
}

/// When the last bursts have reached everybody, the subscribers acknowledge them, and each publisher sends the next.
#[derive(Debug)]
struct Bursts {
    messages: Messages,
    message: PublishTemplate,
    sent: u64,
    /// Messages that are still to be sent.
    left: usize,
    /// Packets that the broker has not sent yet.
    missing: usize,
    /// The subscriber and the packet identifier of each delivery that is not acknowledged.
    unacknowledged: Vec<(usize, u16)>,
}

impl Bursts {
    fn new(messages: Messages, topic: &str) -> anyhow::Result<Self> {
        Ok(Self {
            messages,
            message: PublishTemplate::new(topic, messages.qos, false, PAYLOAD_BYTES)?,
            sent: 0,
            left: 0,
            missing: 0,
            unacknowledged: Vec::new(),
        })
    }

    fn send(&mut self, count: usize, connections: &mut Connections) -> anyhow::Result<()> {
        self.left = count;
        self.send_burst(&mut connections.out);
        connections
            .serve_until(self, ANSWERS_MAX, |bursts| bursts.missing == 0)
            .context("packets are missing")?;
        // The last acknowledgements must not wait until the count is taken.
        connections.turn(self)
    }

    fn send_burst(&mut self, out: &mut Outboxes) {
        for (client, id) in self.unacknowledged.drain(..) {
            out.of(client).extend_from_slice(&packets::puback(id));
        }
        let Messages {
            publishers, burst, ..
        } = self.messages;
        let count = self.left.min(publishers * burst);
        for number in 0..count {
            self.message.write(self.sent, out.of(number / burst));
            self.sent += 1;
        }
        self.left -= count;
        self.missing = count * self.messages.answers();
    }
}

impl Clients for Bursts {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        match (packet.kind(), packet.packet_id()) {
            (Kind::Publish, Some(id)) => self.unacknowledged.push((client, id)),
            (Kind::Publish, None) | (Kind::PubAck, _) => {}
            (
                Kind::ConnAck
                | Kind::SubAck
                | Kind::PubRec
                | Kind::PubRel
                | Kind::PubComp
                | Kind::PingResp
                | Kind::Other(_),
                _,
            ) => {
                bail!("client {client} received {packet:?}")
            }
        }
        ensure!(
            self.missing > 0,
            "client {client} received {packet:?} twice"
        );
        self.missing -= 1;
        if self.missing == 0 {
            self.send_burst(out);
        }
        Ok(())
    }
}
