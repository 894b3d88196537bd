//! What is measured. Each kind of load has a file, and each row gives one line of the table or more.
//!
//! A row checks that the broker did all the work. If not, it returns an error and no figure.

mod connects;
mod failover;
mod handshakes;
mod idle;
mod latency;
mod offline;
mod ramp;
mod retain;
pub(crate) mod subscribe;
pub(super) mod traffic;
pub(super) mod workload;

use std::time::Duration;

use clap::ValueEnum;

use super::broker::{Broker, Transport};
use super::figure::Figure;
use super::tls::Sessions;
use traffic::shapes;

/// How long the last answers may take after the time of a measurement.
const ANSWER_MAX: Duration = Duration::from_secs(30);

/// A row that `--rows` can select. The table has the same order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Row {
    /// 50 publishers send 64 bytes at QoS 0 to one subscriber each
    PairsQos0,
    /// 50 publishers send 256 bytes at QoS 1 to one subscriber each
    PairsQos1,
    /// One publisher sends 64 bytes at QoS 0 to 1,000 subscribers
    FanOut,
    /// 500 publishers send 256 bytes at QoS 1 to a shared subscription with 5 members
    Shared,
    /// 50 publishers send 256 bytes at QoS 1 to one offline session each
    Offline,
    /// The clients of those sessions come back, and get their queued messages
    Backlog,
    /// 40 clients subscribe to 400,000 different filters with wildcards
    Subscribe,
    /// 10 publishers set the retained messages of 10,000 topics
    Retain,
    /// Clients connect and disconnect
    Connects,
    /// Memory of 10,000 idle connections, without and with a subscription
    Idle,
    /// Latency at a fixed rate, alone and while another user floods the broker
    Latency,
    /// The same as pairs-qos0, over WebSocket
    WebsocketQos0,
    /// The same as pairs-qos1, over WebSocket
    WebsocketQos1,
    /// The same as pairs-qos0, over TLS
    TlsQos0,
    /// The same as pairs-qos1, over TLS
    TlsQos1,
    /// TLS handshakes of clients that were never connected
    TlsFull,
    /// TLS handshakes of clients that come back and resume their session
    TlsResumed,
    /// The same as idle, over TLS
    TlsIdle,
    /// 2,000 publishers send to one persistent session each, with one message in flight
    Devices,
    /// The same as devices, to transient sessions
    DevicesTransient,
    /// The same clients as in devices send 2,000 messages per second in all
    Commands,
    /// 5,000 publishers send 5,000 messages per second in all to a shared subscription of 5 persistent sessions
    Fleet,
    /// One publisher sends to 1,000 persistent sessions
    Broadcast,
    /// 100 publishers send to one persistent session each, with 32 messages in flight
    StoredQos1,
    /// The same as stored-qos1 at QoS 2, with 16 messages in flight
    StoredQos2,
    /// The same as stored-qos2, from publishers with persistent sessions
    StoredPublishers,
    /// The same as shared with 64 bytes, and 8 messages in flight
    SharedBursts,
    /// CPU, writes to disk and context switches at 100 messages per second to persistent sessions
    Light,
    /// Open MQTT Benchmark Suite: 1,000 publishers send one message per second to one subscriber each
    SuitePairs,
    /// Open MQTT Benchmark Suite: one publisher sends one message per second to 1,000 subscribers
    SuiteFanOut,
    /// Open MQTT Benchmark Suite: 1,000 publishers send one message per second to a shared subscription with 5 members
    SuiteFanIn,
    /// Open MQTT Benchmark Suite: 100 clients connect per second, up to 10,000 with --seconds 100
    SuiteConnections,
    /// On each of --clusters: 200 publishers send 500 messages per second in all to one persistent session each
    LightCluster,
    /// The same as light-cluster with 2,000 messages per second, at QoS 0 and to transient sessions
    TransientCluster,
    /// The same clients as in light-cluster, with one message in flight each
    DevicesCluster,
    /// The same as devices-cluster with 50 publishers, and 32 messages in flight each
    BurstsCluster,
    /// On each of --clusters: the longest wait for a PUBACK after kill -9 of a node that stays away. Each round kills the next node
    Failover,
}

impl Row {
    /// Measures the row once. The broker's port must have the row's transport. Rounds count from 1.
    pub(crate) fn measure(
        self,
        broker: &Broker,
        time: Duration,
        round: u32,
    ) -> anyhow::Result<Vec<Figure>> {
        match self {
            Self::PairsQos0 => traffic::run(shapes::PAIRS_QOS_0, broker, time),
            Self::PairsQos1 => traffic::run(shapes::PAIRS_QOS_1, broker, time),
            Self::FanOut => traffic::run(shapes::FAN_OUT, broker, time),
            Self::Shared => traffic::run(shapes::SHARED, broker, time),
            Self::Offline => offline::run(offline::Phase::Storing, broker, time),
            Self::Backlog => offline::run(offline::Phase::Delivering, broker, time),
            Self::Subscribe => subscribe::run(broker, time),
            Self::Retain => retain::run(broker, time),
            Self::Connects => connects::run(broker, time),
            Self::Idle => idle::run(idle::TCP, broker),
            Self::Latency => latency::run(broker, time),
            Self::WebsocketQos0 => traffic::run(shapes::WEBSOCKET_QOS_0, broker, time),
            Self::WebsocketQos1 => traffic::run(shapes::WEBSOCKET_QOS_1, broker, time),
            Self::TlsQos0 => traffic::run(shapes::TLS_QOS_0, broker, time),
            Self::TlsQos1 => traffic::run(shapes::TLS_QOS_1, broker, time),
            Self::TlsFull => handshakes::run(Sessions::New, broker, time),
            Self::TlsResumed => handshakes::run(Sessions::Resumed, broker, time),
            Self::TlsIdle => idle::run(idle::TLS, broker),
            Self::Devices => traffic::run(shapes::DEVICES, broker, time),
            Self::DevicesTransient => traffic::run(shapes::DEVICES_TRANSIENT, broker, time),
            Self::Commands => traffic::run(shapes::COMMANDS, broker, time),
            Self::Fleet => traffic::run(shapes::FLEET, broker, time),
            Self::Broadcast => traffic::run(shapes::BROADCAST, broker, time),
            Self::StoredQos1 => traffic::run(shapes::STORED_QOS_1, broker, time),
            Self::StoredQos2 => traffic::run(shapes::STORED_QOS_2, broker, time),
            Self::StoredPublishers => traffic::run(shapes::STORED_PUBLISHERS, broker, time),
            Self::SharedBursts => traffic::run(shapes::SHARED_BURSTS, broker, time),
            Self::Light => traffic::run(shapes::LIGHT, broker, time),
            Self::SuitePairs => traffic::run(shapes::SUITE_PAIRS, broker, time),
            Self::SuiteFanOut => traffic::run(shapes::SUITE_FAN_OUT, broker, time),
            Self::SuiteFanIn => traffic::run(shapes::SUITE_FAN_IN, broker, time),
            Self::SuiteConnections => ramp::run(broker, time),
            Self::Failover => failover::run(broker, time, round),
            Self::LightCluster => traffic::run(shapes::LIGHT_CLUSTER, broker, time),
            Self::TransientCluster => traffic::run(shapes::TRANSIENT_CLUSTER, broker, time),
            Self::DevicesCluster => traffic::run(shapes::DEVICES_CLUSTER, broker, time),
            Self::BurstsCluster => traffic::run(shapes::BURSTS_CLUSTER, broker, time),
        }
    }

    /// Whether it is measured on each of `--clusters`.
    pub(crate) const fn needs_cluster(self) -> bool {
        matches!(
            self,
            Self::LightCluster
                | Self::TransientCluster
                | Self::DevicesCluster
                | Self::BurstsCluster
                | Self::Failover
        )
    }

    /// What the clients of this row use.
    pub(crate) const fn transport(self) -> Transport {
        match self {
            Self::PairsQos0
            | Self::PairsQos1
            | Self::FanOut
            | Self::Shared
            | Self::Offline
            | Self::Backlog
            | Self::Subscribe
            | Self::Retain
            | Self::Connects
            | Self::Idle
            | Self::Latency
            | Self::Devices
            | Self::DevicesTransient
            | Self::Commands
            | Self::Fleet
            | Self::Broadcast
            | Self::StoredQos1
            | Self::StoredQos2
            | Self::StoredPublishers
            | Self::SharedBursts
            | Self::Light
            | Self::SuitePairs
            | Self::SuiteFanOut
            | Self::SuiteFanIn
            | Self::SuiteConnections
            | Self::Failover
            | Self::LightCluster
            | Self::TransientCluster
            | Self::DevicesCluster
            | Self::BurstsCluster => Transport::Tcp,
            Self::WebsocketQos0 | Self::WebsocketQos1 => Transport::WebSocket,
            Self::TlsQos0 | Self::TlsQos1 | Self::TlsFull | Self::TlsResumed | Self::TlsIdle => {
                Transport::Tls
            }
        }
    }
}
