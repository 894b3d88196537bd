//! Where an integration delivers its messages.

#[cfg(test)]
mod fixtures;
mod http;
mod kafka;
mod mqtt;
mod postgresql;
mod properties;
mod quote;
mod scram;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_api_types::TargetSettings;
use tessera_api_types::worker::{Assignment, TEST_SECONDS_MAX};
use tokio::time::timeout;

use self::http::HttpTarget;
use self::kafka::KafkaTarget;
use self::mqtt::MqttTarget;
use self::postgresql::PostgresqlTarget;
use crate::broker::Nodes;
use crate::egress::Egress;
use crate::record::Record;

/// How long a write may take, besides the time for its bytes.
const WRITE_SECONDS: u64 = 30;
const BYTES_PER_SECOND_MIN: u64 = 128 << 10;
const UNKNOWN_KIND: &str =
    "the worker does not know this kind of target; the operator must upgrade it";

/// Why a target has not taken a batch. Tenants read the texts.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TargetError {
    /// The messages are not at fault. They are tried again for as long as it takes.
    #[error("{message}")]
    Unavailable {
        message: String,
        /// How long the target has asked to be left alone.
        retry_after: Option<Duration>,
    },
    /// The content of at least one message is refused. The batch is halved to find it.
    #[error("{0}")]
    Refused(String),
}

impl TargetError {
    pub(crate) fn unavailable(message: impl Into<String>) -> Self {
        Self::Unavailable {
            message: message.into(),
            retry_after: None,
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
            Self::Kafka(target) => target.batch_messages_max(),
            Self::Mqtt(_) => mqtt::BATCH_MESSAGES_MAX,
            Self::Postgresql(target) => target.batch_messages_max(),
            Self::Unknown => 1,
        }
    }

    /// Returns `Ok` only when the target has all records for good.
    pub(crate) async fn write(&mut self, batch: &[Record]) -> Result<(), TargetError> {
        let bytes: usize = batch.iter().map(|record| record.message.body_bytes()).sum();
        let writing = match self {
            Self::Http(target) => target.write(batch).boxed(),
            Self::Kafka(target) => target.write(batch).boxed(),
            Self::Mqtt(target) => target.write(batch).boxed(),
            Self::Postgresql(target) => target.write(batch).boxed(),
            Self::Unknown => return Err(TargetError::unavailable(UNKNOWN_KIND)),
        };
        within(WRITE_SECONDS + bytes as u64 / BYTES_PER_SECOND_MIN, writing).await
    }

    /// Says what has worked. It leaves nothing at the target.
    pub(crate) async fn test(&mut self) -> Result<String, TargetError> {
        let testing = match self {
            Self::Http(target) => target.test().boxed(),
            Self::Kafka(target) => target.test().boxed(),
            Self::Mqtt(target) => target.test().boxed(),
            Self::Postgresql(target) => target.test().boxed(),
            Self::Unknown => return Err(TargetError::unavailable(UNKNOWN_KIND)),
        };
        within(TEST_SECONDS_MAX, testing).await
    }

    /// What slows it down, and how the tenant can change that.
    pub(crate) fn notice(&self) -> Option<String> {
        match self {
            Self::Http(target) => target.notice(),
            Self::Kafka(_) | Self::Mqtt(_) | Self::Postgresql(_) | Self::Unknown => None,
        }
    }
}

async fn within<T>(
    seconds: u64,
    call: BoxFuture<'_, Result<T, TargetError>>,
) -> Result<T, TargetError> {
    let outcome = timeout(Duration::from_secs(seconds), call).await;
    outcome.map_err(|_elapsed| {
        TargetError::unavailable(format!(
            "the target did not respond within {seconds} seconds"
        ))
    })?
}
