//! The response topics to which an inner connection subscribes, and the requests that wait there.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use tessera_mqtt::{
    ForwardedProperty, Message, Packet, PacketId, Qos, RetainHandling, SubAck, Subscribe,
    SubscribeFilter, SubscriptionOptions, TopicName, Unsubscribe, UnsubscribeFilter,
};
use tessera_tenancy::{MessageError, MessageErrorCode};
use tokio::sync::{SetOnce, oneshot};

use crate::refusal;

/// The packet identifiers from here on are for SUBSCRIBE and UNSUBSCRIBE, and those below for PUBLISH.
pub(crate) const FIRST_SUBSCRIBE_ID: u16 = 0x8000;

/// The Correlation Data of a request. It is random.
pub(crate) type Correlation = [u8; 16];
/// The result of a SUBSCRIBE. It also tells a subscription from a later one to the same topic.
pub(crate) type Granted = Arc<SetOnce<Result<(), MessageError>>>;
/// Takes the response to a request.
pub(crate) type Waiter = oneshot::Sender<Result<Message, MessageError>>;

/// Which message on the response topic is the response.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Matching {
    /// The one with the Correlation Data of the request.
    #[default]
    Correlation,
    /// The same, or the first one without Correlation Data.
    Any,
}

/// The subscriptions of one connection. Requests with the same response topic share one.
#[derive(Debug, Default)]
pub(crate) struct Subscriptions {
    by_topic: HashMap<TopicName, Subscription>,
    /// Those whose SUBACK has not come. The front end answers them in their order.
    unanswered: VecDeque<(TopicName, Granted)>,
    last_id: u16,
}

#[derive(Debug, Default)]
struct Subscription {
    granted: Granted,
    users: usize,
    waiters: HashMap<Correlation, Waiter>,
    /// The request that takes a message without Correlation Data. It has the topic's response lock.
    takes_any: Option<Correlation>,
}

impl Subscriptions {
    /// Adds a user of a topic. The first one gets a SUBSCRIBE to send.
    pub(crate) fn join(&mut self, topic: &TopicName, qos: Qos) -> (Granted, Option<Packet>) {
        let subscription = self.by_topic.entry(topic.clone()).or_default();
        subscription.users += 1;
        let granted = Arc::clone(&subscription.granted);
        if subscription.users > 1 {
            return (granted, None);
        }
        self.unanswered
            .push_back((topic.clone(), Arc::clone(&granted)));
        let options = SubscriptionOptions {
            // A retained message is older than the request.
            retain_handling: RetainHandling::DoNotSend,
            ..SubscriptionOptions::new(qos)
        };
        let filter = SubscribeFilter::new(topic.as_mqtt_string().clone(), options);
        let subscribe = self.next_id().map(|id| Subscribe::new(id, vec![filter]));
        (granted, subscribe.map(Packet::Subscribe))
    }

    /// From now on, a user of a topic gets its response.
    pub(crate) fn expect(
        &mut self,
        topic: &TopicName,
        (matching, id): (Matching, Correlation),
        waiter: Waiter,
    ) {
        if let Some(subscription) = self.by_topic.get_mut(topic) {
            subscription.waiters.insert(id, waiter);
            if matching == Matching::Any {
                subscription.takes_any = Some(id);
            }
        }
    }

    /// Removes a user of a topic. The last one gets an UNSUBSCRIBE to send.
    pub(crate) fn leave(
        &mut self,
        topic: &TopicName,
        granted: &Granted,
        id: &Correlation,
    ) -> Option<Packet> {
        let subscription = self.by_topic.get_mut(topic)?;
        if !Arc::ptr_eq(&subscription.granted, granted) {
            return None;
        }
        subscription.waiters.remove(id);
        subscription.users -= 1;
        if subscription.users > 0 {
            return None;
        }
        self.by_topic.remove(topic);
        let filter = UnsubscribeFilter::new(topic.as_mqtt_string().clone());
        Some(Packet::Unsubscribe(Unsubscribe::new(
            self.next_id()?,
            vec![filter],
        )))
    }

    /// Takes the answer to the oldest SUBSCRIBE. After a refusal, the next request asks again.
    pub(crate) fn answer(&mut self, suback: &SubAck) {
        let Some((topic, granted)) = self.unanswered.pop_front() else {
            return;
        };
        let failure = suback.codes.iter().find(|code| code.is_failure());
        let outcome = failure.map_or(Ok(()), |reason| {
            let (text, otherwise) = (
                suback.reason_string.as_ref(),
                MessageErrorCode::NodesUnavailable,
            );
            let mut error = refusal::of_reason(*reason, text, &suback.user_properties, otherwise);
            error.detail = format!(
                "subscribing to `response_topic` is refused: {}",
                error.detail
            );
            Err(error)
        });
        let current = self.by_topic.get(&topic);
        if outcome.is_err()
            && current.is_some_and(|current| Arc::ptr_eq(&current.granted, &granted))
        {
            self.by_topic.remove(&topic);
        }
        drop(granted.set(outcome));
    }

    /// Gives a message to the request whose response it is.
    pub(crate) fn deliver(&mut self, message: &Message) {
        let Some(subscription) = self.by_topic.get_mut(&message.topic) else {
            return;
        };
        let id =
            correlation_of(message).map_or(subscription.takes_any, |data| data.try_into().ok());
        if let Some(waiter) = id.and_then(|id| subscription.waiters.remove(&id)) {
            drop(waiter.send(Ok(message.clone())));
        }
    }

    /// The connection has ended for this cause: all requests fail.
    pub(crate) fn end(&mut self, cause: &str) {
        for (_, granted) in self.unanswered.drain(..) {
            drop(granted.set(Err(refusal::not_sent(cause))));
        }
        let detail = format!("the wait for the response has ended early: {cause}");
        let error = MessageError::new(MessageErrorCode::NoResponse, detail);
        for (_, subscription) in self.by_topic.drain() {
            for waiter in subscription.waiters.into_values() {
                drop(waiter.send(Err(error.clone())));
            }
        }
    }

    fn next_id(&mut self) -> Option<PacketId> {
        self.last_id = self.last_id.wrapping_add(1);
        PacketId::new(self.last_id | FIRST_SUBSCRIBE_ID)
    }
}

fn correlation_of(message: &Message) -> Option<&[u8]> {
    message.properties.iter().find_map(|property| {
        let ForwardedProperty::CorrelationData(data) = property else {
            return None;
        };
        (!data.is_empty()).then_some(data)
    })
}
