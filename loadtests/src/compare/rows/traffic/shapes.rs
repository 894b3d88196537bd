//! Who sends how much to whom in each row.

use std::time::Duration;

use tessera_mqtt::Qos;

use crate::compare::clients::packets::Session;

/// The load of one row. Each publisher has a topic of its own.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shape {
    pub(super) publishers: usize,
    pub(super) publisher_session: Session,
    pub(super) audience: Audience,
    pub(super) subscriber_session: Session,
    /// 1 or 2.
    pub(super) qos: Qos,
    pub(super) payload_bytes: usize,
    pub(super) pace: Pace,
}

/// Who gets a message.
#[derive(Debug, Clone, Copy)]
pub(super) enum Audience {
    /// The subscriber that belongs to its publisher.
    Partner,
    /// One of this many members of a shared subscription.
    OneOf(usize),
    /// Each of this many subscribers. There is only one publisher.
    AllOf(usize),
}

/// When a publisher sends.
#[derive(Debug, Clone, Copy)]
pub(super) enum Pace {
    /// Whenever fewer than this many of its messages are still to be delivered or acknowledged.
    InFlight {
        messages: u64,
        /// The line of the table.
        name: &'static str,
    },
    Rate(Rate),
}

/// The publishers take turns at equal intervals, whether or not the broker keeps up.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rate {
    /// Messages of all publishers together.
    per_second: u64,
    pub(super) names: &'static Names,
}

/// The lines of the table for a load with a fixed rate.
#[derive(Debug)]
pub(super) struct Names {
    /// `None`: the load is so light that the CPU time of some brokers is too little to divide by.
    pub(super) throughput: Option<&'static str>,
    pub(super) latency: &'static str,
    pub(super) cpu: &'static str,
    pub(super) written: &'static str,
    pub(super) switches: &'static str,
}

/// A [`Pace::Rate`] whose lines begin with the same words.
macro_rules! rate {
    ($per_second:literal, $load:literal, $throughput:expr) => {
        Pace::Rate(Rate {
            per_second: $per_second,
            names: &Names {
                throughput: $throughput,
                latency: concat!($load, ": 99th percentile of latency"),
                cpu: concat!($load, ": CPU"),
                written: concat!($load, ": written to disk for each message"),
                switches: concat!($load, ": context switches for each message"),
            },
        })
    };
}

pub(crate) const DEVICES: Shape = Shape {
    publishers: 2_000,
    publisher_session: Session::Clean,
    audience: Audience::Partner,
    subscriber_session: Session::Stored,
    qos: Qos::AtLeastOnce,
    payload_bytes: 256,
    pace: Pace::InFlight {
        messages: 1,
        name: "Devices: messages of 2,000 persistent pairs, 1 in flight each, QoS 1, 256 B",
    },
};
pub(crate) const DEVICES_TRANSIENT: Shape = Shape {
    subscriber_session: Session::Clean,
    pace: Pace::InFlight {
        messages: 1,
        name: "Messages of 2,000 transient pairs, 1 in flight each, QoS 1, 256 B",
    },
    ..DEVICES
};
pub(crate) const COMMANDS: Shape = Shape {
    pace: rate!(
        2_000,
        "Commands",
        Some("Commands: 2,000 messages per second of 2,000 persistent pairs, QoS 1, 256 B")
    ),
    ..DEVICES
};
pub(crate) const FLEET: Shape = Shape {
    publishers: 5_000,
    audience: Audience::OneOf(5),
    pace: rate!(
        5_000,
        "Fleet",
        Some(
            "Fleet: 5,000 messages per second of 5,000 publishers to 5 persistent members, QoS 1, 256 B"
        )
    ),
    ..DEVICES
};
pub(crate) const BROADCAST: Shape = Shape {
    publishers: 1,
    audience: Audience::AllOf(1_000),
    pace: Pace::InFlight {
        messages: 4,
        name: "Broadcast: deliveries to 1,000 persistent sessions, 4 in flight, QoS 1, 256 B",
    },
    ..DEVICES
};
pub(crate) const STORED_QOS_1: Shape = Shape {
    publishers: 100,
    pace: Pace::InFlight {
        messages: 32,
        name: "Messages of 100 persistent pairs, 32 in flight each, QoS 1, 256 B",
    },
    ..DEVICES
};
pub(crate) const STORED_QOS_2: Shape = Shape {
    qos: Qos::ExactlyOnce,
    pace: Pace::InFlight {
        messages: 16,
        name: "Messages of 100 persistent pairs, 16 in flight each, QoS 2, 256 B",
    },
    ..STORED_QOS_1
};
/// Only a publisher with a persistent session can finish the exchange after it has lost its connection.
pub(crate) const STORED_PUBLISHERS: Shape = Shape {
    publisher_session: Session::Stored,
    pace: Pace::InFlight {
        messages: 16,
        name: "Messages of 100 pairs whose publishers are persistent too, 16 in flight each, QoS 2, 256 B",
    },
    ..STORED_QOS_2
};
pub(crate) const SHARED_BURSTS: Shape = Shape {
    publishers: 500,
    audience: Audience::OneOf(5),
    subscriber_session: Session::Clean,
    payload_bytes: 64,
    pace: Pace::InFlight {
        messages: 8,
        name: "Messages of 500 publishers to 5 transient members, 8 in flight each, QoS 1, 64 B",
    },
    ..DEVICES
};
pub(crate) const LIGHT: Shape = Shape {
    publishers: 100,
    pace: rate!(100, "100 stored messages per second", None),
    ..DEVICES
};
pub(crate) const LIGHT_CLUSTER: Shape = Shape {
    publishers: 500,
    pace: rate!(500, "500 stored messages per second on three nodes", None),
    ..DEVICES
};

impl Shape {
    pub(super) const fn subscribers(self) -> usize {
        match self.audience {
            Audience::Partner => self.publishers,
            Audience::OneOf(subscribers) | Audience::AllOf(subscribers) => subscribers,
        }
    }

    /// How many subscribers get each message.
    pub(super) const fn copies(self) -> usize {
        match self.audience {
            Audience::Partner | Audience::OneOf(_) => 1,
            Audience::AllOf(subscribers) => subscribers,
        }
    }

    /// The filter of each subscriber.
    pub(super) fn filters(self) -> impl Iterator<Item = String> {
        (0..self.subscribers()).map(move |subscriber| match self.audience {
            Audience::Partner => topic(subscriber),
            Audience::OneOf(_) => "$share/traffic/compare/traffic/+".to_owned(),
            Audience::AllOf(_) => topic(0),
        })
    }
}

impl Rate {
    /// When a message is due, counted from the first one.
    pub(super) const fn due(self, number: u64) -> Duration {
        Duration::from_nanos(number.saturating_mul(1_000_000_000) / self.per_second)
    }
}

pub(super) fn topic(publisher: usize) -> String {
    format!("compare/traffic/{publisher}")
}
