//! Publishes a request to a device, and waits for its response.

use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use tessera_frontend::RESPONSE_LOCK_PREFIX;
use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, TopicName};
use tessera_store_base::MemoryPermit;
use tessera_tenancy::message::UserProperty;
use tessera_tenancy::{MessageError, MessageErrorCode, NewMessage, PublishOutcome};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::client::{Client, random};
use crate::publisher::RequestPermit;
use crate::subscribed::Subscribed;
use crate::subscriptions::{Correlation, Matching};
use crate::topic_lock::{Purpose, TopicLock, TopicQueues};
use crate::{message, refusal};

/// The longest wait for a response.
pub(crate) const TIMEOUT_SECONDS_MAX: u32 = 30;
pub(crate) const TIMEOUT_SECONDS_DEFAULT: u32 = 10;
/// How long after its timeout a request with `match: any` keeps its response topic, if the response does not come.
const LATE_RESPONSE_WAIT_MAX: Duration = Duration::from_secs(10);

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

/// What a request holds while its response may come. The subscription ends before the lock.
struct Waiting {
    response: oneshot::Receiver<Result<Message, MessageError>>,
    _subscribed: Subscribed,
    lock: Option<TopicLock>,
    _permit: RequestPermit,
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
        if self.response_topic.starts_with(RESPONSE_LOCK_PREFIX) {
            return Err(MessageError::invalid(
                "/response_topic",
                "is reserved for the server",
            ));
        }
        let new = NewMessage {
            topic: self.topic,
            payload: self.payload,
            payload_base64: self.payload_base64,
            qos: self.qos,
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
        mut self,
        (client, queues): (Arc<Client>, &TopicQueues),
        permit: RequestPermit,
        memory: Option<MemoryPermit>,
    ) -> Result<Message, MessageError> {
        let (began, topic) = (Instant::now(), &self.response_topic);
        let deadline = began + Duration::from_secs(self.timeout_seconds.into());
        let lock = match self.matching {
            Matching::Correlation => None,
            Matching::Any => Some(
                queues
                    .lock(&client, (Purpose::Response, topic), deadline)
                    .await?,
            ),
        };
        let subscribed = Subscribed::new(&client, topic, self.correlation, deadline).await?;
        let (waiter, response) = oneshot::channel();
        let wanted = (self.matching, self.correlation);
        client.with(|protocol| protocol.subscriptions.expect(topic, wanted, waiter));
        let waited_seconds = u32::try_from(began.elapsed().as_secs()).unwrap_or(u32::MAX);
        self.message.expiry_seconds =
            Some(self.timeout_seconds.saturating_sub(waited_seconds).max(1));
        let mut waiting = Waiting {
            response,
            _subscribed: subscribed,
            lock,
            _permit: permit,
        };
        if waiting.lock.is_none() {
            return self.exchange(&client, &mut waiting, memory, deadline).await;
        }
        // The device responds also if the caller has left, so the lock needs a task of its own.
        let (reply, outcome) = oneshot::channel();
        tokio::spawn(async move {
            let outcome = self.exchange(&client, &mut waiting, memory, deadline).await;
            let may_come_late = outcome.as_ref().is_err_and(may_be_published);
            drop(reply.send(outcome));
            if may_come_late {
                waiting
                    .discard_response(deadline + LATE_RESPONSE_WAIT_MAX)
                    .await;
            }
        });
        outcome
            .await
            .unwrap_or_else(|_| Err(refusal::outcome_unknown("the node is stopping")))
    }

    /// Publishes the message, and waits for the response.
    async fn exchange(
        self,
        client: &Client,
        Waiting { response, .. }: &mut Waiting,
        memory: Option<MemoryPermit>,
        deadline: Instant,
    ) -> Result<Message, MessageError> {
        let seconds = self.timeout_seconds;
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

impl Waiting {
    /// Keeps the lock until the response has come, so that the next request does not get it.
    async fn discard_response(mut self, until: Instant) {
        let has_come = !self.response.is_terminated()
            && matches!(timeout_at(until, &mut self.response).await, Ok(Ok(Ok(_))));
        // A connection that has ended cannot see the response.
        if !has_come {
            sleep_until(until).await;
        }
    }
}

/// With `LimitReached`, the full queue may be that of another receiver.
const fn may_be_published(error: &MessageError) -> bool {
    use MessageErrorCode::{LimitReached, NoResponse, OutcomeUnknown};
    matches!(error.code, NoResponse | OutcomeUnknown | LimitReached)
}
