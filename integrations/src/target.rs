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
    pub(crate) fn new(assignment: &Assignment, egress: &Egress, nodes: &Arc<Nodes>) -> Self {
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

    pub(crate) fn batch_messages_max(&self) -> usize {
        match self {
            Self::Http(target) => target.batch_messages_max(),
            Self::Kafka(_) => kafka::BATCH_MESSAGES_MAX,
            Self::Mqtt(_) => mqtt::BATCH_MESSAGES_MAX,
            Self::Postgresql(_) => postgresql::BATCH_MESSAGES_MAX,
            Self::Unknown => 1,
        }
    }

    /// The first of these records that fit into one write.
    pub(crate) fn batch<'a>(&self, records: impl Iterator<Item = &'a Record>) -> Batch<'a> {
        match self {
            Self::Kafka(_) => Batch::new(records, kafka::BATCH_BYTES_MAX),
            Self::Mqtt(target) => Batch::new(target.in_flight_together(records), BATCH_BYTES_MAX),
            Self::Http(_) | Self::Postgresql(_) | Self::Unknown => {
                Batch::new(records, BATCH_BYTES_MAX)
            }
        }
    }

    /// Marks the records that the target has for good. Returns `Ok` only when those are all.
    pub(crate) async fn write(&mut self, batch: &Batch<'_>) -> Result<(), Failure> {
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
    pub(crate) async fn probe(&mut self) -> Result<(), Failure> {
        let probing = match self {
            Self::Http(target) => target.probe().boxed(),
            Self::Kafka(target) => target.probe().boxed(),
            Self::Mqtt(target) => target.probe().boxed(),
            Self::Postgresql(target) => target.probe().boxed(),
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
