//! Who sends how much to whom in each row.

use std::time::Duration;

use tessera_mqtt::Qos;

use crate::compare::clients::packets::Session;

/// The load of one row. Each publisher has a topic of its own.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shape {
    /// The line of the table that has its throughput.
    pub(crate) name: &'static str,
    pub(crate) figures: Figures,
    /// A filter for all its topics. In the topic of a publisher, its number stands for the `+`.
    pub(crate) topics: &'static str,
    pub(crate) publishers: usize,
    pub(crate) publisher_session: Session,
    pub(crate) audience: Audience,
    pub(crate) subscriber_session: Session,
    pub(crate) qos: Qos,
    pub(crate) payload_bytes: usize,
    pub(crate) pace: Pace,
}

/// Who gets a message.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Audience {
    /// The subscriber that belongs to its publisher.
    Partner,
    /// The same, but it is offline while messages are sent.
    OfflinePartner,
    /// One of this many members of a shared subscription.
    OneOf(usize),
    /// Each of this many subscribers. There is only one publisher.
    AllOf(usize),
}

/// When a publisher sends.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Pace {
    /// Whenever fewer than this many of its messages are still to be delivered or acknowledged.
    InFlight(u64),
    Rate(Rate),
}

/// The publishers take turns at equal intervals, whether or not the broker keeps up.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rate {
    /// Messages of all publishers together.
    per_second: u64,
}

/// What is reported. The text begins the names of the lines with details.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Figures {
    Throughput,
    /// Latency, and what each message takes from the machine. The load is so light that the CPU time of some brokers is too
    /// little to divide by.
    Details(&'static str),
    Both(&'static str),
}

pub(crate) const PAIRS_QOS_0: Shape = Shape {
    name: "Messages to one subscriber each, QoS 0, 64 B",
    figures: Figures::Throughput,
    topics: "compare/online/+/data",
    publishers: 50,
    publisher_session: Session::Clean,
    audience: Audience::Partner,
    subscriber_session: Session::Clean,
    qos: Qos::AtMostOnce,
    payload_bytes: 64,
    pace: Pace::InFlight(32),
};
pub(crate) const PAIRS_QOS_1: Shape = Shape {
    name: "Messages to one subscriber each, QoS 1, 256 B",
    qos: Qos::AtLeastOnce,
    payload_bytes: 256,
    ..PAIRS_QOS_0
};
pub(crate) const WEBSOCKET_QOS_0: Shape = Shape {
    name: "Messages to one subscriber each over WebSocket, QoS 0, 64 B",
    ..PAIRS_QOS_0
};
pub(crate) const WEBSOCKET_QOS_1: Shape = Shape {
    name: "Messages to one subscriber each over WebSocket, QoS 1, 256 B",
    ..PAIRS_QOS_1
};
pub(crate) const TLS_QOS_0: Shape = Shape {
    name: "Messages to one subscriber each over TLS, QoS 0, 64 B",
    ..PAIRS_QOS_0
};
pub(crate) const TLS_QOS_1: Shape = Shape {
    name: "Messages to one subscriber each over TLS, QoS 1, 256 B",
    ..PAIRS_QOS_1
};
pub(crate) const FAN_OUT: Shape = Shape {
    name: "Deliveries of one publisher's messages to 1,000 subscribers, QoS 0, 64 B",
    topics: "compare/fan-out/news",
    publishers: 1,
    audience: Audience::AllOf(1_000),
    pace: Pace::InFlight(16),
    ..PAIRS_QOS_0
};
pub(crate) const SHARED: Shape = Shape {
    name: "Messages of 500 publishers to a shared subscription with 5 members, QoS 1, 256 B",
    topics: "compare/shared/+",
    publishers: 500,
    audience: Audience::OneOf(5),
    pace: Pace::InFlight(1),
    ..PAIRS_QOS_1
};
pub(crate) const OFFLINE: Shape = Shape {
    name: "Messages to one offline session each, QoS 1, 256 B",
    topics: "compare/offline/+/data",
    audience: Audience::OfflinePartner,
    subscriber_session: Session::Stored,
    ..PAIRS_QOS_1
};
pub(crate) const DEVICES: Shape = Shape {
    name: "Devices: messages of 2,000 persistent pairs, 1 in flight each, QoS 1, 256 B",
    figures: Figures::Throughput,
    topics: "compare/traffic/+",
    publishers: 2_000,
    publisher_session: Session::Clean,
    audience: Audience::Partner,
    subscriber_session: Session::Stored,
    qos: Qos::AtLeastOnce,
    payload_bytes: 256,
    pace: Pace::InFlight(1),
};
pub(crate) const DEVICES_TRANSIENT: Shape = Shape {
    name: "Messages of 2,000 transient pairs, 1 in flight each, QoS 1, 256 B",
    subscriber_session: Session::Clean,
    pace: Pace::InFlight(1),
    ..DEVICES
};
pub(crate) const COMMANDS: Shape = Shape {
    name: "Commands: 2,000 messages per second of 2,000 persistent pairs, QoS 1, 256 B",
    figures: Figures::Both("Commands"),
    pace: Pace::Rate(Rate { per_second: 2_000 }),
    ..DEVICES
};
pub(crate) const FLEET: Shape = Shape {
    name: "Fleet: 5,000 messages per second of 5,000 publishers to 5 persistent members, QoS 1, 256 B",
    publishers: 5_000,
    audience: Audience::OneOf(5),
    figures: Figures::Both("Fleet"),
    pace: Pace::Rate(Rate { per_second: 5_000 }),
    ..DEVICES
};
pub(crate) const BROADCAST: Shape = Shape {
    name: "Broadcast: deliveries to 1,000 persistent sessions, 4 in flight, QoS 1, 256 B",
    publishers: 1,
    audience: Audience::AllOf(1_000),
    pace: Pace::InFlight(4),
    ..DEVICES
};
pub(crate) const STORED_QOS_1: Shape = Shape {
    name: "Messages of 100 persistent pairs, 32 in flight each, QoS 1, 256 B",
    publishers: 100,
    pace: Pace::InFlight(32),
    ..DEVICES
};
pub(crate) const STORED_QOS_2: Shape = Shape {
    name: "Messages of 100 persistent pairs, 16 in flight each, QoS 2, 256 B",
    qos: Qos::ExactlyOnce,
    pace: Pace::InFlight(16),
    ..STORED_QOS_1
};
/// Only a publisher with a persistent session can finish the exchange after it has lost its connection.
pub(crate) const STORED_PUBLISHERS: Shape = Shape {
    name: "Messages of 100 pairs whose publishers are persistent too, 16 in flight each, QoS 2, 256 B",
    publisher_session: Session::Stored,
    pace: Pace::InFlight(16),
    ..STORED_QOS_2
};
pub(crate) const SHARED_BURSTS: Shape = Shape {
    name: "Messages of 500 publishers to 5 transient members, 8 in flight each, QoS 1, 64 B",
    publishers: 500,
    audience: Audience::OneOf(5),
    subscriber_session: Session::Clean,
    payload_bytes: 64,
    pace: Pace::InFlight(8),
    ..DEVICES
};
pub(crate) const LIGHT: Shape = Shape {
    name: "100 stored messages per second",
    publishers: 100,
    figures: Figures::Details("100 stored messages per second"),
    pace: Pace::Rate(Rate { per_second: 100 }),
    ..DEVICES
};
/// This and the next two are basic scenarios of the Open MQTT Benchmark Suite.
pub(crate) const SUITE_PAIRS: Shape = Shape {
    name: "Suite, point-to-point",
    figures: Figures::Details("Suite, point-to-point"),
    topics: "compare/suite/+",
    publishers: 1_000,
    subscriber_session: Session::Clean,
    payload_bytes: 16,
    pace: Pace::Rate(Rate { per_second: 1_000 }),
    ..DEVICES
};
pub(crate) const SUITE_FAN_OUT: Shape = Shape {
    name: "Suite, fan-out",
    figures: Figures::Details("Suite, fan-out"),
    publishers: 1,
    audience: Audience::AllOf(1_000),
    pace: Pace::Rate(Rate { per_second: 1 }),
    ..SUITE_PAIRS
};
pub(crate) const SUITE_FAN_IN: Shape = Shape {
    name: "Suite, fan-in",
    figures: Figures::Details("Suite, fan-in"),
    audience: Audience::OneOf(5),
    ..SUITE_PAIRS
};
pub(crate) const LIGHT_CLUSTER: Shape = Shape {
    name: "Light: 500 messages per second of 200 persistent pairs, QoS 1, 256 B",
    figures: Figures::Both("Light"),
    pace: Pace::Rate(Rate { per_second: 500 }),
    ..DEVICES_CLUSTER
};
pub(crate) const TRANSIENT_CLUSTER: Shape = Shape {
    name: "Transient: 2,000 messages per second of 200 transient pairs, QoS 0, 256 B",
    figures: Figures::Both("Transient"),
    pace: Pace::Rate(Rate { per_second: 2_000 }),
    subscriber_session: Session::Clean,
    qos: Qos::AtMostOnce,
    ..DEVICES_CLUSTER
};
pub(crate) const DEVICES_CLUSTER: Shape = Shape {
    name: "Devices: messages of 200 persistent pairs, 1 in flight each, QoS 1, 256 B",
    figures: Figures::Both("Devices"),
    publishers: 200,
    ..DEVICES
};
pub(crate) const BURSTS_CLUSTER: Shape = Shape {
    name: "Bursts: messages of 50 persistent pairs, 32 in flight each, QoS 1, 256 B",
    figures: Figures::Both("Bursts"),
    publishers: 50,
    pace: Pace::InFlight(32),
    ..DEVICES
};

impl Shape {
    pub(super) const fn is_offline(self) -> bool {
        matches!(self.audience, Audience::OfflinePartner)
    }

    pub(super) fn topic(self, publisher: usize) -> String {
        self.topics.replace('+', &publisher.to_string())
    }

    pub(super) const fn subscribers(self) -> usize {
        match self.audience {
            Audience::Partner | Audience::OfflinePartner => self.publishers,
            Audience::OneOf(subscribers) | Audience::AllOf(subscribers) => subscribers,
        }
    }

    /// How many subscribers get each message.
    pub(super) const fn copies(self) -> usize {
        match self.audience {
            Audience::Partner | Audience::OfflinePartner | Audience::OneOf(_) => 1,
            Audience::AllOf(subscribers) => subscribers,
        }
    }

    /// The filter of each subscriber.
    pub(super) fn filters(self) -> impl Iterator<Item = String> {
        (0..self.subscribers()).map(move |subscriber| match self.audience {
            Audience::Partner | Audience::OfflinePartner => self.topic(subscriber),
            Audience::OneOf(_) => format!("$share/traffic/{}", self.topics),
            Audience::AllOf(_) => self.topic(0),
        })
    }
}

impl Rate {
    /// When a message is due, counted from the first one.
    pub(super) const fn due(self, number: u64) -> Duration {
        Duration::from_nanos(number.saturating_mul(1_000_000_000) / self.per_second)
    }
}
