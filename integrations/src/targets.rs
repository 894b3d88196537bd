//! Where an integration delivers its messages.

mod batch;
#[cfg(test)]
pub(crate) mod fixtures;
mod http;
mod kafka;
mod mqtt;
mod postgresql;
mod properties;
mod scram;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_api_types::TargetSettings;
use tessera_api_types::worker::{Assignment, TEST_SECONDS_MAX};
use tokio::time::timeout;

use self::batch::Batch;
use self::http::HttpTarget;
use self::kafka::KafkaTarget;
use self::mqtt::MqttTarget;
use self::postgresql::PostgresqlTarget;
use crate::broker::Nodes;
use crate::egress::Egress;
use crate::failure::{Cause, Failure};
use crate::record::Record;

/// How long a write may take, besides the time for its bytes.
const WRITE_SECONDS: u64 = 30;
const BYTES_PER_SECOND_MIN: u64 = 128 << 10;
const BATCH_BYTES_MAX: usize = 1 << 20;
const UNKNOWN_KIND: &str =
    "the worker does not know this kind of target; the operator must upgrade it";

/// After so long without a message, connections to a target are closed, and a consumer frees its buffers.
pub(crate) const IDLE_AFTER: Duration = Duration::from_mins(1);
/// The connections of one pool. A Kafka producer has one for each partition, so two producers are enough: one stays free
/// of failing tenants.
const SHARED_CONNECTIONS_MAX: usize = 4;
const SHARED_PRODUCERS_MAX: usize = 2;

/// The ways to all targets. An inbound bridge's is the installation's own broker.
#[derive(Debug, Clone)]
pub(crate) struct Targets {
    pub(crate) egress: Egress,
    pub(crate) nodes: Arc<Nodes>,
}

/// What one write may have, and how many may run at once in a pool.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    pub(crate) messages: usize,
    pub(crate) bytes: usize,
    pub(crate) connections: usize,
}

/// How a write has ended.
#[derive(Debug)]
pub(crate) struct Sent {
    /// For each record that has fitted into it, whether the target has it for good.
    pub(crate) taken: Vec<bool>,
    pub(crate) failure: Option<Failure>,
}

impl Sent {
    /// Not even the first record has left.
    pub(crate) fn nothing(failure: Failure) -> Self {
        Self {
            taken: vec![false],
            failure: Some(failure),
        }
    }
}

/// A target of any kind. It connects at its first use, and closes its connections when it is dropped.
pub(crate) enum Target {
    Http(Box<HttpTarget>),
    Kafka(Box<KafkaTarget>),
    Mqtt(Box<MqttTarget>),
    Postgresql(Box<PostgresqlTarget>),
    /// One that only a newer version knows.
    Unknown,
}

impl Target {
    pub(crate) fn new(assignment: &Assignment, targets: &Targets) -> Self {
        let Targets { egress, nodes } = targets;
        match assignment.target.settings() {
            Some(TargetSettings::Http(http)) => {
                Self::Http(HttpTarget::new(http, assignment, egress).into())
            }
            Some(TargetSettings::Kafka(kafka)) => {
                Self::Kafka(KafkaTarget::new(kafka, assignment, egress).into())
            }
            Some(TargetSettings::Mqtt(mqtt)) => {
                Self::Mqtt(MqttTarget::new(mqtt, assignment, egress, nodes).into())
            }
            Some(TargetSettings::Postgresql(database)) => {
                Self::Postgresql(PostgresqlTarget::new(database, assignment, egress).into())
            }
            None => Self::Unknown,
        }
    }

    pub(crate) fn bounds(&self) -> Bounds {
        let with_messages = |messages| Bounds {
            messages,
            bytes: BATCH_BYTES_MAX,
            connections: SHARED_CONNECTIONS_MAX,
        };
        match self {
            Self::Http(target) => with_messages(target.batch_messages_max()),
            Self::Kafka(_) => Bounds {
                messages: kafka::BATCH_MESSAGES_MAX,
                bytes: kafka::BATCH_BYTES_MAX,
                connections: SHARED_PRODUCERS_MAX,
            },
            Self::Mqtt(_) => with_messages(mqtt::BATCH_MESSAGES_MAX),
            Self::Postgresql(_) => with_messages(postgresql::BATCH_MESSAGES_MAX),
            Self::Unknown => with_messages(1),
        }
    }

    /// Opens its connection, if it keeps one and has none. A write would do that too. `is_further`: its pool has other ones.
    pub(crate) async fn connect(&mut self, is_further: bool) -> Result<(), Failure> {
        let connecting = match self {
            Self::Kafka(target) => target.ensure_connected().boxed(),
            Self::Postgresql(target) if is_further => target.ensure_further_connection().boxed(),
            Self::Postgresql(target) => target.ensure_connected().boxed(),
            Self::Http(_) | Self::Mqtt(_) | Self::Unknown => return Ok(()),
        };
        let connected = within(WRITE_SECONDS, connecting).await;
        connected.map_err(|failure| failure.with_cause(Cause::Unreached))
    }

    /// Goes on for another member of its pool.
    pub(crate) fn write_for(&mut self, assignment: &Assignment) {
        if let Self::Postgresql(target) = self {
            target.write_for(assignment);
        }
    }

    /// Writes the first of these records, as many as fit into one write.
    pub(crate) async fn send(&mut self, records: Vec<&Record>) -> Sent {
        let bytes_max = self.bounds().bytes;
        let batch = match self {
            Self::Mqtt(target) => {
                Batch::new(target.in_flight_together(records.into_iter()), bytes_max)
            }
            Self::Http(_) | Self::Kafka(_) | Self::Postgresql(_) | Self::Unknown => {
                Batch::new(records, bytes_max)
            }
        };
        let failure = self.write(&batch).await.err();
        Sent {
            taken: batch.into_taken(),
            failure,
        }
    }

    /// Marks the records that the target has for good. Returns `Ok` only when those are all.
    async fn write(&mut self, batch: &Batch<'_>) -> Result<(), Failure> {
        let records = batch.records();
        let writing = match self {
            Self::Http(target) => target.write(records).boxed(),
            Self::Kafka(target) => target.write(batch).boxed(),
            Self::Mqtt(target) => return target.write(batch).boxed().await,
            Self::Postgresql(target) => target.write(records).boxed(),
            Self::Unknown => return Err(Failure::unreached(UNKNOWN_KIND)),
        };
        let bytes = records.iter().map(|record| record.message.body_bytes());
        within(WRITE_SECONDS + seconds_to_send(bytes.sum()), writing).await?;
        batch.mark_taken(0..records.len());
        Ok(())
    }

    /// Finds out whether the target works, as far as that is possible without giving it a message.
    /// `accepted` is one that it has taken before.
    pub(crate) async fn probe(&mut self, accepted: Option<&Record>) -> Result<(), Failure> {
        let probing = match self {
            Self::Http(target) => target.probe().boxed(),
            Self::Kafka(target) => target.ensure_connected().boxed(),
            Self::Mqtt(target) => target.probe().boxed(),
            Self::Postgresql(target) => target.probe(accepted).boxed(),
            Self::Unknown => return Err(Failure::unreached(UNKNOWN_KIND)),
        };
        within(WRITE_SECONDS, probing).await
    }

    /// Says what has worked. It leaves nothing at the target, and removes nothing.
    pub(crate) async fn test(&mut self) -> Result<String, Failure> {
        let testing = match self {
            Self::Http(target) => target.test().boxed(),
            Self::Kafka(target) => target.test().boxed(),
            Self::Mqtt(target) => target.test().boxed(),
            Self::Postgresql(target) => target.test().boxed(),
            Self::Unknown => return Err(Failure::unreached(UNKNOWN_KIND)),
        };
        within(TEST_SECONDS_MAX, testing).await
    }

    /// Closes its connections, but keeps what it has learnt of the target.
    pub(crate) fn disconnect(&mut self) {
        match self {
            Self::Kafka(target) => target.disconnect(),
            Self::Mqtt(target) => target.disconnect(),
            Self::Postgresql(target) => target.disconnect(),
            Self::Http(_) | Self::Unknown => {}
        }
    }

    /// How long it must still be left alone, although the last write may have succeeded.
    pub(crate) fn asked_pause(&self) -> Option<Duration> {
        match self {
            Self::Kafka(target) => target.asked_pause(),
            Self::Http(_) | Self::Mqtt(_) | Self::Postgresql(_) | Self::Unknown => None,
        }
    }

    /// How many messages it has taken without retaining them, since the last call.
    pub(crate) fn take_not_retained(&mut self) -> u64 {
        match self {
            Self::Mqtt(target) => target.take_not_retained(),
            Self::Http(_) | Self::Kafka(_) | Self::Postgresql(_) | Self::Unknown => 0,
        }
    }

    /// What slows it down, and how the tenant can change that.
    pub(crate) fn notice(&self) -> Option<String> {
        match self {
            Self::Http(target) => target.notice(),
            Self::Kafka(target) => target.notice(),
            Self::Mqtt(target) => target.notice(),
            Self::Postgresql(_) | Self::Unknown => None,
        }
    }
}

const fn seconds_to_send(bytes: usize) -> u64 {
    bytes as u64 / BYTES_PER_SECOND_MIN
}

async fn within<T>(seconds: u64, call: BoxFuture<'_, Result<T, Failure>>) -> Result<T, Failure> {
    let outcome = timeout(Duration::from_secs(seconds), call).await;
    outcome.map_err(|_elapsed| {
        let summary = format!("the target did not respond within {seconds} seconds");
        Failure::new(Cause::Slow, summary)
    })?
}
