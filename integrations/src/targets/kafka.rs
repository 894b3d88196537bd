//! Produces messages to a Kafka topic, and waits for all replicas that are in sync.

mod errors;
mod guard;
mod producer;
mod quota;
mod records;
mod relay;
#[cfg(test)]
mod tests;

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_api_types as api;
use tessera_api_types::worker::Assignment;

use self::producer::Producer;
use self::quota::Quota;
use self::relay::Relay;
use super::batch::Batch;
use super::scram::ScramLimit;
use crate::egress::Egress;
use crate::failure::{Cause, Failure};

pub(super) const BATCH_MESSAGES_MAX: usize = 256;
/// By default, Kafka takes 1 MiB in one request. This leaves room for the headers.
pub(super) const BATCH_BYTES_MAX: usize = 768 * 1_024;

pub(crate) struct KafkaTarget {
    settings: api::KafkaTarget,
    egress: Egress,
    scram: ScramLimit,
    quota: Arc<Quota>,
    /// Taken out during a write, so that a cancelled one closes it.
    producer: Option<Producer>,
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
            scram: ScramLimit::new(assignment, egress),
            quota: Arc::default(),
            producer: None,
        }
    }

    pub(crate) async fn write(&mut self, batch: &Batch<'_>) -> Result<(), Failure> {
        contain_panic(self.produce(batch).boxed()).await
    }

    pub(super) async fn ensure_connected(&mut self) -> Result<(), Failure> {
        self.producer.take_if(|producer| !producer.is_current());
        if self.producer.is_none() {
            self.producer = Some(contain_panic(self.connect().boxed()).await?);
        }
        Ok(())
    }

    pub(crate) async fn test(&mut self) -> Result<String, Failure> {
        let reaching = async { self.connect().await?.reach_leaders().await };
        let partitions = contain_panic(reaching.boxed()).await?;
        let (topic, plural) = (&self.settings.topic, if partitions == 1 { "" } else { "s" });
        Ok(format!(
            "Connected. The topic {topic} has {partitions} partition{plural}. Kafka checks the permission to write with the first message."
        ))
    }

    pub(super) fn disconnect(&mut self) {
        self.producer = None;
    }

    pub(super) fn asked_pause(&self) -> Option<Duration> {
        self.quota.pause()
    }

    pub(super) fn notice(&self) -> Option<String> {
        let notice = "Kafka slows delivery down, because its quota for this user or for the client ID tessera is used up.";
        self.quota.pause().map(|_| notice.to_owned())
    }

    async fn produce(&mut self, batch: &Batch<'_>) -> Result<(), Failure> {
        if let Some(producer) = self.producer.take().filter(Producer::is_current) {
            let outcome = self.produce_with(producer, batch).await;
            // Leaders move, and brokers close old connections. That is no failure if new ones work.
            if self.producer.is_some() {
                return outcome;
            }
        }
        let producer = self.connect().await?;
        self.produce_with(producer, batch).await
    }

    /// Keeps the producer unless it may be at fault.
    async fn produce_with(&mut self, producer: Producer, batch: &Batch<'_>) -> Result<(), Failure> {
        let outcome = producer.produce(batch).await;
        let failure = outcome.as_ref().err();
        if failure.is_none_or(|failure| failure.cause == Cause::Content) {
            self.producer = Some(producer);
        }
        outcome
    }

    async fn connect(&self) -> Result<Producer, Failure> {
        Producer::connect(self.relay()).boxed().await
    }

    fn relay(&self) -> Relay {
        Relay::new(
            self.settings.clone(),
            Arc::clone(&self.egress.connector),
            self.scram.clone(),
            Arc::clone(&self.quota),
        )
    }
}

/// The SASL library of rskafka panics on some malformed challenges. The producer is dropped with the work.
async fn contain_panic<T>(work: BoxFuture<'_, Result<T, Failure>>) -> Result<T, Failure> {
    let outcome = AssertUnwindSafe(work).catch_unwind().await;
    outcome.unwrap_or_else(|_panic| Err(Failure::unreached("the broker's response is malformed")))
}
