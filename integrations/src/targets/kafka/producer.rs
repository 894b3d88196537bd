//! The connections to the leaders of one topic, for as long as nothing changes in the cluster.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use parking_lot::Mutex;
use rskafka::BackoffConfig;
use rskafka::client::error::Error;
use rskafka::client::partition::{Compression, PartitionClient, UnknownTopicHandling};
use rskafka::client::{Client, ClientBuilder, Credentials, SaslConfig};
use tessera_api_types::{KafkaTarget, SaslMechanism, Secret};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

use super::errors::{explain, explain_unreached};
use super::guard::Guard;
use super::records::{kafka_record, key_of, partition_of};
use super::relay::Relay;
use crate::failure::Failure;
use crate::targets::batch::Batch;

pub(super) const PARTITIONS_MAX: usize = 1_024;

/// rskafka opens a connection for each partition. A producer writes to this many at once, and may always keep as many.
const OWN_CONNECTIONS: usize = 16;

/// Further ones that all producers of the process may keep. Beyond them, a connection is closed after its request.
static SHARED_CONNECTIONS: Semaphore = Semaphore::const_new(2_048);

/// Neighbouring partitions have different leaders, so a test of these reaches all brokers of a small cluster.
const TESTED_PARTITIONS: usize = 4;

/// After this time a producer is replaced, so that new partitions are used.
const AGE_MAX: Duration = Duration::from_secs(300);

struct Leader {
    client: PartitionClient,
    shared_connection: Option<SemaphorePermit<'static>>,
}

pub(super) struct Producer {
    client: Client,
    partitions: i32,
    leaders: Mutex<HashMap<i32, Leader>>,
    connected_at: Instant,
    relay: Arc<Relay>,
    _guard: Guard,
}

impl Producer {
    pub(super) async fn connect(relay: Relay) -> Result<Self, Failure> {
        let relay = Arc::new(relay);
        let guard = Guard::start(Arc::clone(&relay)).await.map_err(|error| {
            Failure::unreached(format!("the worker cannot open a connection: {error}"))
        })?;
        let client = builder(&relay.settings, &guard).build().boxed().await;
        let client = client.map_err(|error| explain_unreached(&error, &relay))?;
        // One bootstrap broker that answers is enough.
        relay.take_fault();
        let partitions = count_partitions(&client, &relay).await?;
        Ok(Self {
            client,
            partitions,
            leaders: Mutex::default(),
            connected_at: Instant::now(),
            relay,
            _guard: guard,
        })
    }

    pub(super) fn is_current(&self) -> bool {
        self.connected_at.elapsed() < AGE_MAX
    }

    /// Logs in at the leaders of the first partitions. Returns the number of all partitions.
    pub(super) async fn reach_leaders(&self) -> Result<i32, Failure> {
        let first = (0..self.partitions).take(TESTED_PARTITIONS);
        let reached = try_join_all(first.map(|partition| self.take_leader(partition))).await;
        reached.map_err(|error| explain_unreached(&error, &self.relay))?;
        Ok(self.partitions)
    }

    /// Leaves out the records that are marked as taken, and marks those that Kafka takes.
    pub(super) async fn produce(&self, batch: &Batch<'_>) -> Result<(), Failure> {
        let mut by_partition: BTreeMap<i32, Vec<usize>> = BTreeMap::new();
        for (index, record) in batch.records().iter().enumerate() {
            if !batch.is_taken(index) {
                let partition = partition_of(key_of(record).as_bytes(), self.partitions);
                by_partition.entry(partition).or_default().push(index);
            }
        }
        let mut running = stream::FuturesUnordered::new();
        let mut outcome = Ok(());
        for (partition, indexes) in by_partition {
            if running.len() == OWN_CONNECTIONS
                && let Some(Err(error)) = running.next().await
            {
                outcome = Err(error);
                break;
            }
            running.push(self.produce_to(partition, batch, indexes).boxed());
        }
        // What was sent is awaited even after an error, so that it need not be sent again.
        while let Some(next) = running.next().await {
            outcome = outcome.and(next);
        }
        outcome
    }

    async fn produce_to(
        &self,
        partition: i32,
        batch: &Batch<'_>,
        indexes: Vec<usize>,
    ) -> Result<(), Failure> {
        let leader = self.take_leader(partition).await;
        let leader = leader.map_err(|error| explain_unreached(&error, &self.relay))?;
        let records = indexes.iter().map(|at| kafka_record(batch.records()[*at]));
        let records: Vec<_> = records.collect();
        let producing = leader.client.produce(records, Compression::NoCompression);
        let produced = producing.boxed().await;
        produced.map_err(|error| explain(&error, &self.relay))?;
        batch.mark_taken(indexes);
        self.keep_leader(leader);
        Ok(())
    }

    async fn take_leader(&self, partition: i32) -> Result<Leader, Error> {
        let kept = self.leaders.lock().remove(&partition);
        if let Some(leader) = kept {
            return Ok(leader);
        }
        let topic = self.relay.settings.topic.clone();
        let opening = self
            .client
            .partition_client(topic, partition, UnknownTopicHandling::Error);
        Ok(Leader {
            client: opening.boxed().await?,
            shared_connection: None,
        })
    }

    fn keep_leader(&self, mut leader: Leader) {
        let partition = leader.client.partition();
        let is_own = usize::try_from(partition).is_ok_and(|index| index < OWN_CONNECTIONS);
        if !is_own && leader.shared_connection.is_none() {
            leader.shared_connection = SHARED_CONNECTIONS.try_acquire().ok();
        }
        if is_own || leader.shared_connection.is_some() {
            self.leaders.lock().insert(partition, leader);
        }
    }
}

fn builder(settings: &KafkaTarget, guard: &Guard) -> ClientBuilder {
    // The consumer tries again, and shows the error meanwhile.
    let no_retries = BackoffConfig {
        deadline: Some(Duration::ZERO),
        ..BackoffConfig::default()
    };
    let builder = ClientBuilder::new(settings.brokers.clone())
        .socks5_proxy(guard.address.to_string())
        .client_id(Arc::clone(&guard.token))
        .backoff_config(no_retries);
    let Some(username) = settings.username.clone() else {
        return builder;
    };
    let password = settings.password.as_ref().map_or("", Secret::expose);
    let login = Credentials::new(username, password.into());
    builder.sasl_config(match settings.sasl_mechanism {
        Some(SaslMechanism::ScramSha256) => SaslConfig::ScramSha256(login),
        Some(SaslMechanism::ScramSha512) => SaslConfig::ScramSha512(login),
        Some(_) | None => SaslConfig::Plain(login),
    })
}

/// At least 1: rskafka says why a topic has no partitions only when one of them is opened.
async fn count_partitions(client: &Client, relay: &Relay) -> Result<i32, Failure> {
    let topics = client
        .list_topics()
        .boxed()
        .await
        .map_err(|error| explain_unreached(&error, relay))?;
    let name = &relay.settings.topic;
    let topic = topics.iter().find(|topic| topic.name == *name);
    let count = topic.map_or(0, |topic| topic.partitions.len());
    match i32::try_from(count) {
        Ok(partitions) if count <= PARTITIONS_MAX => Ok(partitions.max(1)),
        Ok(_) | Err(_) => Err(Failure::unreached(format!(
            "the topic {name} has {count} partitions; at most {PARTITIONS_MAX} are supported"
        ))),
    }
}
