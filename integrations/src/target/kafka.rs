//! Produces messages to a Kafka topic, keyed by their MQTT topic, and waits for all replicas that are in sync.

mod errors;
mod guard;
mod producer;
mod records;
mod relay;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::panic::AssertUnwindSafe;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tessera_api_types as api;
use tessera_api_types::worker::Assignment;

use self::producer::Producer;
use super::TargetError;
use super::scram::ScramLimit;
use crate::egress::Egress;
use crate::record::Record;

const BATCH_MESSAGES_MAX: usize = 256;

pub(crate) struct KafkaTarget {
    settings: api::KafkaTarget,
    egress: Egress,
    scram: ScramLimit,
    /// Taken out during a write, so that a cancelled one closes it.
    producer: Option<Producer>,
    /// The ids that Kafka has taken from a batch that has not succeeded yet. Without them, each attempt would repeat
    /// the messages of all other partitions while one fails.
    written: Mutex<HashSet<String>>,
}

impl KafkaTarget {
    pub(crate) fn new(
        settings: &api::KafkaTarget,
        assignment: &Assignment,
        egress: &Egress,
    ) -> Self {
        Self {
            settings: settings.clone(),
            egress: egress.clone(),
            scram: ScramLimit::new(assignment.tenant, egress),
            producer: None,
            written: Mutex::default(),
        }
    }

    pub(crate) const fn batch_messages_max(&self) -> usize {
        BATCH_MESSAGES_MAX
    }

    pub(crate) async fn write(&mut self, batch: &[Record]) -> Result<(), TargetError> {
        // These are left from batches that were given up.
        if self.written.get_mut().len() > 2 * BATCH_MESSAGES_MAX {
            self.written.get_mut().clear();
        }
        contain_panic(self.produce(batch).boxed()).await?;
        for record in batch {
            self.written.get_mut().remove(&record.id);
        }
        Ok(())
    }

    pub(crate) async fn test(&mut self) -> Result<String, TargetError> {
        let reaching = async { self.connect().await?.reach_leaders().await };
        let partitions = contain_panic(reaching.boxed()).await?;
        let (topic, plural) = (&self.settings.topic, if partitions == 1 { "" } else { "s" });
        Ok(format!(
            "Connected. The topic {topic} has {partitions} partition{plural}. Kafka checks the permission to write with the first message."
        ))
    }

    async fn produce(&mut self, batch: &[Record]) -> Result<(), TargetError> {
        if let Some(producer) = self.producer.take().filter(Producer::is_current) {
            let outcome = self.produce_with(producer, batch).await;
            // Leaders move, and brokers close old connections. That is no failure if new ones work.
            if !matches!(outcome, Err(TargetError::Unavailable { .. })) {
                return outcome;
            }
        }
        let producer = self.connect().await?;
        self.produce_with(producer, batch).await
    }

    async fn produce_with(
        &mut self,
        producer: Producer,
        batch: &[Record],
    ) -> Result<(), TargetError> {
        let outcome = producer.produce(batch, &self.written).await;
        if !matches!(outcome, Err(TargetError::Unavailable { .. })) {
            self.producer = Some(producer);
        }
        outcome
    }

    async fn connect(&self) -> Result<Producer, TargetError> {
        Producer::connect(&self.settings, &self.egress, self.scram.clone())
            .boxed()
            .await
    }
}

/// The SASL library of rskafka panics on some malformed challenges. The producer is dropped with the work.
async fn contain_panic<T>(work: BoxFuture<'_, Result<T, TargetError>>) -> Result<T, TargetError> {
    let outcome = AssertUnwindSafe(work).catch_unwind().await;
    outcome.unwrap_or_else(|_panic| {
        Err(TargetError::unavailable(
            "the broker's response is malformed",
        ))
    })
}
