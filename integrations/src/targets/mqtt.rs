//! Publishes to an MQTT broker: the tenant's other one, or ours for an inward integration.

mod outgoing;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, stream};
use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{
    Client, ConnectOptions, Message, Qos, ReasonCode, RequestError, SubscriptionOptions,
};
use tokio::time::{Instant, timeout};

use self::outgoing::Outgoing;
use super::batch::Batch;
use super::{WRITE_SECONDS, seconds_to_send};
use crate::broker::{Broker, Nodes, PACKET_BYTES_MAX, Purpose, STABLE_AFTER, Stability};
use crate::egress::Egress;
use crate::failure::{Cause, Failure};
use crate::record::Record;

/// Half of a consumer's window, so that the next batch arrives while this one is written.
pub(super) const BATCH_MESSAGES_MAX: usize = 256;
/// Some brokers discard what exceeds their rate, without a response. They are given so long once they have begun to respond.
const DISCARDED_AFTER_SECONDS: u64 = 5;
/// For so long after a broker has left out a message, each topic has only one in flight.
const CAREFUL_FOR: Duration = Duration::from_hours(1);
/// Our broker says this of a message that it has delivered, but not retained.
const RETAINED_FULL: &str = "retained messages are full";

/// The response to one message. `None`: there was none in time.
type Answer = Option<Result<(), RequestError>>;

pub(crate) struct MqttTarget {
    destination: Broker,
    other: Broker,
    /// What an inward integration subscribes to at the other broker.
    inward_filters: Vec<String>,
    outgoing: Outgoing,
    connection: Option<Connection>,
    stability: Stability,
    /// Why connections keep ending, and when the last one did.
    flapping: Option<(String, Instant)>,
    /// When the broker last left out a message that it may take later.
    left_out_at: Option<Instant>,
    not_retained: u64,
}

struct Connection {
    client: Client,
    can_retain: bool,
    since: Instant,
}

impl MqttTarget {
    pub(crate) fn new(
        settings: &tessera_api_types::MqttTarget,
        assignment: &Assignment,
        egress: &Egress,
        nodes: &Arc<Nodes>,
    ) -> Self {
        let other = Broker::other(settings, assignment, egress);
        let (destination, inward_filters) = match assignment.target.is_inward() {
            true => (
                Broker::own(nodes, assignment, Purpose::PublishingInward),
                assignment.filters.clone(),
            ),
            false => (other.clone(), Vec::new()),
        };
        Self {
            destination,
            other,
            inward_filters,
            outgoing: Outgoing::new(assignment.tenant, settings),
            connection: None,
            stability: Stability::default(),
            flapping: None,
            left_out_at: None,
            not_retained: 0,
        }
    }

    /// The first records that may be in flight together. A broker can refuse one and take the next, so a message waits for an
    /// earlier one of its topic: always if it is retained, and otherwise once the broker has done that.
    pub(super) fn in_flight_together<'a>(
        &self,
        records: impl Iterator<Item = &'a Record>,
    ) -> impl Iterator<Item = &'a Record> {
        let (is_careful, mut topics) = (self.is_careful(), HashSet::new());
        records.take_while(move |record| {
            topics.insert(record.message.topic.as_str()) || !(is_careful || record.message.retain)
        })
    }

    /// It has its own timeouts, because a broker that acknowledges slowly still makes progress.
    pub(crate) async fn write(&mut self, batch: &Batch<'_>) -> Result<(), Failure> {
        // A call that is cancelled takes the connection with it.
        let connection = self.take_connection().await?;
        let build = |record: &&Record| self.outgoing.message(record, connection.can_retain);
        let messages: Result<Vec<Message>, Failure> = batch.records().iter().map(build).collect();
        let answers = match messages {
            Ok(messages) => self.publish(&connection.client, messages).await,
            Err(failure) => {
                self.connection = Some(connection);
                return Err(failure);
            }
        };
        // A message without a response would keep its place in the broker's window for good.
        self.connection = answers.iter().all(Option::is_some).then_some(connection);
        self.settle(batch, answers)
    }

    pub(super) async fn probe(&mut self) -> Result<(), Failure> {
        self.connection = Some(self.take_connection().await?);
        Ok(())
    }

    pub(crate) async fn test(&self) -> Result<String, Failure> {
        // With the consumer's client identifier, the test would end the consumer's connection.
        let broker = self
            .other
            .with_client_id(format!("{}test", self.other.client_id));
        let connected = broker.connect_as_guest(&for_test).await?;
        drop(connected.messages);
        let (client, acknowledgement) = (connected.client, connected.acknowledgement);
        let worked = if self.inward_filters.is_empty() {
            require_qos_1(&broker, acknowledgement.maximum_qos)?;
            "Connected to the remote broker. No message was published."
        } else if acknowledgement.session_present {
            "Connected to the remote broker, which has a session for this login."
        } else {
            for filter in &self.inward_filters {
                let options = SubscriptionOptions::default();
                broker.subscribe(&client, filter, options).await?;
            }
            "Connected to the remote broker, which accepted all topic filters."
        };
        client.disconnect().await;
        Ok(worked.to_owned())
    }

    pub(super) fn disconnect(&mut self) {
        self.connection = None;
    }

    pub(super) fn notice(&self) -> Option<String> {
        let (why, at) = self.flapping.as_ref()?;
        (at.elapsed() < STABLE_AFTER).then(|| format!("The bridge must reconnect often: {why}."))
    }

    /// How many messages were delivered but not retained, since the last call.
    pub(super) fn take_not_retained(&mut self) -> u64 {
        std::mem::take(&mut self.not_retained)
    }

    fn is_careful(&self) -> bool {
        self.left_out_at
            .is_some_and(|at| at.elapsed() < CAREFUL_FOR)
    }

    async fn take_connection(&mut self) -> Result<Connection, Failure> {
        if let Some(connection) = self.connection.take() {
            let Some(closed) = connection.client.closed() else {
                return Ok(connection);
            };
            self.stability
                .note_closed(connection.since.elapsed(), closed);
            let why = || self.destination.explain_flapping(closed).summary;
            self.flapping = self
                .stability
                .is_flapping()
                .then(|| (why(), Instant::now()));
        }
        // Our broker may answer late while it holds a publisher to its rate, so this one is more patient than a consumer.
        let ping_interval = match self.destination.is_own() {
            true => self.stability.ping_interval() * 2,
            false => Duration::MAX,
        };
        let configure = |options: ConnectOptions| options.ping_interval(ping_interval);
        let connected = self.destination.connect_as_guest(&configure).await?;
        require_qos_1(&self.destination, connected.acknowledgement.maximum_qos)?;
        Ok(Connection {
            client: connected.client,
            can_retain: connected.acknowledgement.retain_available,
            since: Instant::now(),
        })
    }

    /// Sends in order without waiting, and collects the responses as they come.
    async fn publish(&self, client: &Client, messages: Vec<Message>) -> Vec<Answer> {
        let mut answers: Vec<Answer> = vec![None; messages.len()];
        let sending = seconds_to_send(messages.iter().map(Message::body_bytes).sum());
        let patience = |has_responded: bool| {
            let may_discard = !self.destination.is_own() && (has_responded || self.is_careful());
            let seconds = if may_discard {
                DISCARDED_AFTER_SECONDS
            } else {
                WRITE_SECONDS
            };
            Duration::from_secs(seconds + sending)
        };
        let (mut acknowledged, mut has_responded) = (send_all(client, messages), false);
        while let Ok(Some((index, answer))) =
            timeout(patience(has_responded), acknowledged.next()).await
        {
            has_responded = true;
            answers[index] = Some(answer.map(drop));
        }
        answers
    }

    /// Marks what the broker has taken, and returns the first failure. A message that has overtaken an earlier one of its topic
    /// is sent again after that one, so that the newest has the last word.
    fn settle(&mut self, batch: &Batch<'_>, answers: Vec<Answer>) -> Result<(), Failure> {
        let is_partial = answers.iter().any(Option::is_some) || self.is_careful();
        let (mut first_failure, mut held_topics) = (None, HashSet::new());
        for (index, (record, answer)) in batch.records().iter().zip(answers).enumerate() {
            let topic = record.message.topic.as_str();
            let (failure, is_left_out) = match answer {
                Some(Err(error)) if !self.is_only_not_retained(&error) => (
                    self.destination.explain("a message", &error),
                    matches!(error, RequestError::Refused { .. }),
                ),
                Some(answer) => {
                    if !held_topics.contains(topic) {
                        self.not_retained += u64::from(answer.is_err());
                        batch.mark_taken([index]);
                    }
                    continue;
                }
                None => (self.no_response(is_partial), is_partial),
            };
            if failure.cause != Cause::Content {
                held_topics.insert(topic);
                self.left_out_at = is_left_out.then(Instant::now).or(self.left_out_at);
            }
            first_failure.get_or_insert(failure);
        }
        first_failure.map_or(Ok(()), Err)
    }

    fn no_response(&self, is_partial: bool) -> Failure {
        let name = self.destination.name();
        match is_partial && !self.destination.is_own() {
            true => Failure::new(
                Cause::OverRate,
                format!("{name} did not acknowledge a message, as if it were above its rate limit"),
            ),
            false if self.destination.is_own() => Failure::new(
                Cause::Slow,
                format!(
                    "{name} did not acknowledge a message in time, as when a queue of its receivers is full"
                ),
            ),
            false => Failure::new(Cause::Slow, format!("{name} did not respond in time")),
        }
    }

    /// Above its limit of retained messages, our broker passes a message on before it refuses it. Another attempt would be a
    /// duplicate.
    fn is_only_not_retained(&self, error: &RequestError) -> bool {
        let RequestError::Refused { reason, text } = error else {
            return false;
        };
        self.destination.is_own()
            && *reason == ReasonCode::QuotaExceeded
            && text
                .as_ref()
                .is_some_and(|text| text.contains(RETAINED_FULL))
    }
}

/// The responses in the order of their arrival, each with the index of its message.
fn send_all(
    client: &Client,
    messages: Vec<Message>,
) -> BoxStream<'_, (usize, Result<ReasonCode, RequestError>)> {
    #[expect(
        clippy::async_yields_async,
        reason = "sending is in order, and waiting is not"
    )]
    let start = move |(index, message)| async move {
        let pending = client.start_publish(message).await;
        async move { (index, pending.acknowledged().await) }
    };
    let started = stream::iter(messages.into_iter().enumerate()).then(start);
    started.buffer_unordered(BATCH_MESSAGES_MAX).boxed()
}

/// A broker discards what is too large for a client, and the test may have resumed the session of its bridge.
fn for_test(options: ConnectOptions) -> ConnectOptions {
    options.packet_bytes_max(PACKET_BYTES_MAX)
}

fn require_qos_1(broker: &Broker, maximum: Qos) -> Result<(), Failure> {
    if maximum == Qos::AtMostOnce {
        return Err(Failure::unreached(format!(
            "{} supports only QoS 0, and an outbound bridge needs QoS 1",
            broker.name()
        )));
    }
    Ok(())
}
