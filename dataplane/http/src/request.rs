//! Publishes a request to a device, and waits for its response.

use std::time::Duration;

use serde::Deserialize;
use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, Qos, TopicName};
use tessera_store_base::MemoryPermit;
use tessera_tenancy::message::UserProperty;
use tessera_tenancy::{MessageError, MessageErrorCode, NewMessage, PublishOutcome};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

use crate::client::{Client, random};
use crate::subscriptions::{Correlation, Granted, Matching};
use crate::{message, refusal};

/// The longest wait for a response.
pub(crate) const TIMEOUT_SECONDS_MAX: u32 = 30;
pub(crate) const TIMEOUT_SECONDS_DEFAULT: u32 = 10;

/// The body of `POST /v1/requests`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewRequest {
    topic: String,
    payload: Option<String>,
    payload_base64: Option<String>,
    response_topic: String,
    timeout_seconds: Option<u32>,
    #[serde(rename = "match")]
    matching: Option<Matching>,
    qos: Option<u8>,
    content_type: Option<String>,
    payload_is_utf8: Option<bool>,
    user_properties: Option<Vec<UserProperty>>,
}

/// A checked request.
#[derive(Debug)]
pub(crate) struct Request {
    message: Message,
    response_topic: TopicName,
    correlation: Correlation,
    matching: Matching,
    timeout_seconds: u32,
}

/// Keeps the subscription to a response topic until it is dropped.
struct Subscribed<'a> {
    client: &'a Client,
    topic: &'a TopicName,
    granted: Granted,
    correlation: Correlation,
}

impl NewRequest {
    /// `has_key`: it came with an `Idempotency-Key`.
    pub(crate) fn check(self, has_key: bool) -> Result<Request, MessageError> {
        let timeout_seconds = self.timeout_seconds.unwrap_or(TIMEOUT_SECONDS_DEFAULT);
        if !(1..=TIMEOUT_SECONDS_MAX).contains(&timeout_seconds) {
            return Err(MessageError::invalid(
                "/timeout_seconds",
                format!("must be 1 to {TIMEOUT_SECONDS_MAX}"),
            ));
        }
        if has_key || self.qos > Some(1) {
            return Err(MessageError::invalid(
                "/qos",
                "must be 0 or 1, so the request may have no `Idempotency-Key`",
            ));
        }
        if self.response_topic == self.topic {
            return Err(MessageError::invalid(
                "/response_topic",
                "must differ from `topic`",
            ));
        }
        let new = NewMessage {
            topic: self.topic,
            payload: self.payload,
            payload_base64: self.payload_base64,
            qos: self.qos,
            expiry_seconds: Some(timeout_seconds),
            content_type: self.content_type,
            response_topic: Some(self.response_topic.clone()),
            payload_is_utf8: self.payload_is_utf8,
            user_properties: self.user_properties,
            ..NewMessage::default()
        };
        let (mut message, correlation) = (message::check(new, false)?, random()?);
        let properties = message
            .properties
            .iter()
            .chain([ForwardedProperty::CorrelationData(&correlation)]);
        let properties = ForwardedProperties::from_properties(properties);
        message.properties =
            properties.map_err(|error| MessageError::invalid("", error.to_string()))?;
        Ok(Request {
            message,
            response_topic: message::topic_of("/response_topic", self.response_topic)?,
            correlation,
            matching: self.matching.unwrap_or_default(),
            timeout_seconds,
        })
    }
}

impl Request {
    /// Returns the response. `memory` is the permit for the message, which is not kept during the wait.
    pub(crate) async fn send(
        self,
        client: &Client,
        memory: Option<MemoryPermit>,
    ) -> Result<Message, MessageError> {
        let seconds = self.timeout_seconds;
        let deadline = Instant::now() + Duration::from_secs(seconds.into());
        let _subscribed =
            Subscribed::new(client, &self.response_topic, self.correlation, deadline).await?;
        let (waiter, mut response) = oneshot::channel();
        let wanted = (self.matching, self.correlation);
        client.with(|protocol| {
            protocol
                .subscriptions
                .expect(&self.response_topic, wanted, waiter);
        });
        let result = client.publish(vec![self.message], deadline).await?.pop();
        drop(memory);
        match result {
            Some(Ok(PublishOutcome::NoReceivers)) => {
                return Err(MessageError::new(
                    MessageErrorCode::NoReceivers,
                    "nobody subscribes to the topic",
                ));
            }
            // A response shows that it was published, also if another receiver has not taken it.
            Some(Err(error)) => return response.try_recv().ok().and_then(Result::ok).ok_or(error),
            Some(Ok(PublishOutcome::Accepted)) | None => {}
        }
        let response = timeout_at(deadline, response)
            .await
            .ok()
            .and_then(Result::ok);
        response.unwrap_or_else(|| {
            Err(MessageError::new(
                MessageErrorCode::NoResponse,
                format!("no response came within {seconds} s"),
            ))
        })
    }
}

impl<'a> Subscribed<'a> {
    /// Returns when every node knows the subscription.
    async fn new(
        client: &'a Client,
        topic: &'a TopicName,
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
            client,
            topic,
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

impl Drop for Subscribed<'_> {
    fn drop(&mut self) {
        self.client.with(|protocol| {
            if let Some(unsubscribe) =
                protocol
                    .subscriptions
                    .leave(self.topic, &self.granted, &self.correlation)
            {
                protocol.send(unsubscribe);
            }
        });
    }
}
