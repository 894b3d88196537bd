//! The part that one request has in a subscription of its inner connection.

use std::sync::Arc;

use tessera_mqtt::{Qos, TopicName};
use tessera_tenancy::MessageError;
use tokio::time::{Instant, timeout_at};

use crate::client::Client;
use crate::refusal;
use crate::subscriptions::{Correlation, Granted};

/// Keeps a subscription, and its connection, until it is dropped.
pub(crate) struct Subscribed {
    client: Arc<Client>,
    topic: TopicName,
    granted: Granted,
    correlation: Correlation,
}

impl Subscribed {
    /// Returns when every node knows the subscription.
    pub(crate) async fn new(
        client: &Arc<Client>,
        topic: &TopicName,
        correlation: Correlation,
        deadline: Instant,
    ) -> Result<Self, MessageError> {
        let qos = client
            .accepted(deadline)
            .await?
            .connack
            .maximum_qos
            .min(Qos::AtLeastOnce);
        let too_slow = || refusal::not_sent("subscribing to `response_topic` takes too long");
        let granted = client.with(|protocol| {
            if let Some(cause) = protocol.end_cause() {
                return Err(refusal::not_sent(cause));
            }
            if !protocol.may_subscribe() {
                return Err(too_slow());
            }
            let (granted, subscribe) = protocol.subscriptions.join(topic, qos);
            if let Some(subscribe) = subscribe {
                protocol.send(subscribe);
            }
            Ok(granted)
        })?;
        let subscribed = Self {
            client: Arc::clone(client),
            topic: topic.clone(),
            granted,
            correlation,
        };
        timeout_at(deadline, subscribed.granted.wait())
            .await
            .map_err(|_| too_slow())?
            .clone()?;
        Ok(subscribed)
    }
}

impl Drop for Subscribed {
    fn drop(&mut self) {
        self.client.with(|protocol| {
            if let Some(unsubscribe) =
                protocol
                    .subscriptions
                    .leave(&self.topic, &self.granted, &self.correlation)
            {
                protocol.send(unsubscribe);
            }
        });
    }
}
