//! Publishes to an MQTT broker: the tenant's other one, or ours for an inward integration.

use std::collections::HashSet;
use std::sync::Arc;

use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{
    Client, ForwardedProperties, ForwardedProperty, Message, Qos, ReasonCode, RequestError,
    SubscriptionOptions,
};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::sync::mpsc;

use super::TargetError;
use crate::broker::{Broker, Nodes, Purpose, is_fault_of_message};
use crate::egress::Egress;
use crate::record::{Record, USER_PROPERTIES_MAX, user_properties};
use crate::via::{self, Via};

/// Half of a consumer's window, so that the next batch arrives while this one is written.
pub(super) const BATCH_MESSAGES_MAX: usize = 256;
/// Ids that are remembered as accepted. More than a batch are left only by batches that were abandoned.
const ACCEPTED_MAX: usize = 4 * BATCH_MESSAGES_MAX;

pub(crate) struct MqttTarget {
    destination: Broker,
    other: Broker,
    /// What an inward integration subscribes to at the other broker.
    inward_filters: Vec<String>,
    mark: String,
    connection: Option<Connection>,
    /// A broker takes a batch message by message. What it has of an unfinished batch is not sent again.
    accepted: HashSet<String>,
}

struct Connection {
    client: Client,
    can_retain: bool,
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
            mark: Via::new(assignment.tenant, settings).mark(),
            connection: None,
            accepted: HashSet::new(),
        }
    }

    pub(crate) async fn write(&mut self, batch: &[Record]) -> Result<(), TargetError> {
        if self.accepted.len() > ACCEPTED_MAX {
            self.accepted.clear();
        }
        // A call that is cancelled takes the connection with it.
        let connection = match self.connection.take() {
            Some(connection) if connection.client.closed().is_none() => connection,
            Some(_) | None => self.connect().await?,
        };
        let outcome = self.publish_all(&connection, batch).await;
        self.connection = Some(connection);
        outcome?;
        for record in batch {
            self.accepted.remove(&record.id);
        }
        Ok(())
    }

    pub(crate) async fn test(&self) -> Result<String, TargetError> {
        // With the consumer's client identifier, the test would end the consumer's session.
        let broker = self
            .other
            .with_client_id(format!("{}test", self.other.client_id));
        let connected = broker
            .connect(&|options| options)
            .await
            .map_err(TargetError::unavailable)?;
        drop(connected.messages);
        require_qos_1(&broker, connected.acknowledgement.maximum_qos)?;
        for filter in &self.inward_filters {
            let subscribing =
                broker.subscribe(&connected.client, filter, SubscriptionOptions::default());
            subscribing.await.map_err(TargetError::unavailable)?;
        }
        connected.client.disconnect().await;
        Ok(match self.inward_filters.is_empty() {
            true => "Connected to the remote broker. No message was published.".to_owned(),
            false => "Connected to the remote broker, which accepted all topic filters.".to_owned(),
        })
    }

    async fn connect(&self) -> Result<Connection, TargetError> {
        let connected = self
            .destination
            .connect_publisher()
            .await
            .map_err(TargetError::unavailable)?;
        require_qos_1(&self.destination, connected.acknowledgement.maximum_qos)?;
        Ok(Connection {
            client: connected.client,
            can_retain: connected.acknowledgement.retain_available,
        })
    }

    /// Sends in order without waiting, and notes each acknowledgement as it comes. Returns the first failure.
    async fn publish_all(
        &mut self,
        connection: &Connection,
        batch: &[Record],
    ) -> Result<(), TargetError> {
        let mut messages = Vec::with_capacity(batch.len());
        for record in batch {
            if !self.accepted.contains(&record.id) {
                messages.push((record, self.message(record, connection.can_retain)?));
            }
        }
        let (started, mut in_flight) = mpsc::channel(BATCH_MESSAGES_MAX);
        let sending = async move {
            for (record, message) in messages {
                let pending = connection.client.start_publish(message).await;
                started.send((record, pending)).await.unwrap_or_default();
            }
            drop(started);
        };
        let collecting = async {
            let mut first_failure = None;
            while let Some((record, pending)) = in_flight.recv().await {
                if let Err(error) = pending.acknowledged().await {
                    first_failure.get_or_insert((record, error));
                } else {
                    self.accepted.insert(record.id.clone());
                }
            }
            first_failure
        };
        let ((), Some((record, error))) = tokio::join!(sending, collecting) else {
            return Ok(());
        };
        let text = self.destination.explain("a message", &error);
        Err(
            match is_refusal(&error, record.message.retain && self.destination.is_own()) {
                true => TargetError::Refused(text),
                false => TargetError::unavailable(text),
            },
        )
    }

    fn message(&self, record: &Record, can_retain: bool) -> Result<Message, TargetError> {
        let mut message = record.message.clone();
        // QoS 2 would not prevent the duplicates after a failure, and many brokers lack it.
        message.qos = message.qos.min(Qos::AtLeastOnce);
        message.retain &= can_retain;
        (message.properties, message.expiry_seconds) = match self.destination.is_version_3() {
            true => (ForwardedProperties::EMPTY, None),
            false => (self.properties(record)?, message.expiry_seconds),
        };
        Ok(message)
    }

    /// The publisher's properties, the mark, and for the other broker what ours knows about the message.
    fn properties(&self, record: &Record) -> Result<ForwardedProperties, TargetError> {
        let room = USER_PROPERTIES_MAX.saturating_sub(user_properties(&record.message).count());
        if room == 0 {
            return Err(TargetError::Refused(format!(
                "a message needs fewer than {USER_PROPERTIES_MAX} user properties to pass between brokers"
            )));
        }
        let is_outward = !self.destination.is_own();
        let time = is_outward.then(|| rfc_3339(record.time_ms)).flatten();
        let added = [
            (via::PROPERTY, Some(self.mark.as_str())),
            ("tessera-id", is_outward.then_some(record.id.as_str())),
            ("tessera-time", time.as_deref()),
            ("tessera-client-id", record.client_id.as_deref()),
            ("tessera-username", record.username.as_deref()),
        ];
        let added = added
            .into_iter()
            .filter_map(|(name, value)| Some(ForwardedProperty::User(name, value?)));
        ForwardedProperties::from_properties(
            record.message.properties.iter().chain(added.take(room)),
        )
        .map_err(|error| {
            TargetError::Refused(format!("a message's properties cannot be sent: {error}"))
        })
    }
}

fn rfc_3339(time_ms: u64) -> Option<String> {
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(time_ms) * 1_000_000);
    time.ok()?.format(&Rfc3339).ok()
}

fn require_qos_1(broker: &Broker, maximum: Qos) -> Result<(), TargetError> {
    if maximum == Qos::AtMostOnce {
        let text = format!(
            "{} supports only QoS 0, and an integration needs QoS 1",
            broker.name()
        );
        return Err(TargetError::unavailable(text));
    }
    Ok(())
}

/// Whether to give up on a message. One forbidden topic must not hold up the others. And above its limit of retained messages,
/// our broker passes a message on before it refuses it, so each further attempt would be a duplicate.
fn is_refusal(error: &RequestError, is_retained_here: bool) -> bool {
    let is =
        |code: ReasonCode| matches!(error, RequestError::Refused { reason, .. } if *reason == code);
    is_fault_of_message(error)
        || is(ReasonCode::NotAuthorized)
        || (is_retained_here && is(ReasonCode::QuotaExceeded))
}

#[cfg(test)]
mod tests {
    use tessera_sdk::mqtt::Closed;

    use super::*;

    #[test]
    fn only_what_concerns_one_message_is_a_refusal() {
        for (reason, in_puback, in_disconnect) in [
            (ReasonCode::TopicNameInvalid, true, true),
            (ReasonCode::NotAuthorized, true, false),
            (ReasonCode::QuotaExceeded, false, false),
            (ReasonCode::UnspecifiedError, false, false),
        ] {
            let puback = RequestError::Refused { reason, text: None };
            let disconnect = RequestError::Closed(Closed::ByServer { reason, text: None });
            assert_eq!(is_refusal(&puback, false), in_puback, "{reason:?}");
            assert_eq!(is_refusal(&disconnect, false), in_disconnect, "{reason:?}");
        }
    }
}
