//! The persistent MQTT sessions from which consumers take messages.

use std::num::NonZeroU16;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{
    Client, Connected, Qos, ReasonCode, ReceiveBudget, RequestError, RetainHandling,
    SubscriptionOptions,
};
use tessera_tenancy::integration::share_group;
use tokio::time::timeout;

use crate::broker::Broker;

/// Unacknowledged messages of a consumer. A kill repeats at most these.
pub(super) const WINDOW: NonZeroU16 = NonZeroU16::MIN.saturating_add(511);
/// How long the subscriptions of a session that takes no messages may take.
const PREPARE_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct Session {
    pub(super) broker: Broker,
    pub(super) subscriptions: Subscriptions,
}

/// What a session must and must not be subscribed to.
#[derive(Debug)]
pub(super) struct Subscriptions {
    pub(super) wanted: Vec<String>,
    pub(super) unwanted: Vec<String>,
    pub(super) options: SubscriptionOptions,
}

/// Whether the integration has fewer consumers now, so that this one must empty and end its session.
pub(super) const fn is_removed(assignment: &Assignment) -> bool {
    assignment.consumer >= assignment.consumers
}

impl Subscriptions {
    pub(super) fn of(assignment: &Assignment) -> Self {
        let (is_shared, is_inward) = (assignment.consumers > 1, assignment.target.is_inward());
        let prefix = match (is_shared, is_inward) {
            (false, _) => String::new(),
            (true, false) => format!("$share/{}/", share_group(assignment.integration)),
            // The other broker may be a Tessera too, which reserves the name of our group.
            (true, true) => format!("$share/tessera-{}/", assignment.integration),
        };
        let in_full = |filter: &String| format!("{prefix}{filter}");
        let mut wanted: Vec<String> = assignment.filters.iter().map(in_full).collect();
        let former = assignment.former_filters.iter().map(in_full);
        let mut unwanted: Vec<String> = former.filter(|filter| !wanted.contains(filter)).collect();
        if is_removed(assignment) {
            unwanted.append(&mut wanted);
        }
        let options = SubscriptionOptions {
            // QoS 2 tells the target how a message was published. But a group does not take such a message back from a member
            // that leaves, and many other brokers lack it.
            qos: if is_shared || is_inward {
                Qos::AtLeastOnce
            } else {
                Qos::ExactlyOnce
            },
            no_local: false,
            retain_as_published: true,
            // Devices that move here need the retained messages of their former broker.
            retain_handling: if is_inward {
                RetainHandling::SendIfNew
            } else {
                RetainHandling::DoNotSend
            },
        };
        Self {
            wanted,
            unwanted,
            options,
        }
    }
}

impl Session {
    pub(super) async fn open(&self, budget: &ReceiveBudget) -> Result<Connected, String> {
        self.broker
            .resume(&|options| {
                options
                    .receive_maximum(WINDOW)
                    .receive_budget(budget.clone())
            })
            .await
    }

    /// Sends all requests at once, because responses can wait behind messages for which there is no room. New filters come
    /// first, so that a topic which old and new ones match has no gap.
    pub(super) async fn subscribe(&self, client: &Client) -> Result<(), String> {
        let Subscriptions {
            wanted,
            unwanted,
            options,
        } = &self.subscriptions;
        let subscribing = join_all(
            wanted
                .iter()
                .map(|filter| self.broker.subscribe(client, filter, *options)),
        );
        let unsubscribing = join_all(unwanted.iter().map(|filter| client.unsubscribe(filter)));
        let (subscribed, unsubscribed) = tokio::join!(subscribing, unsubscribing);
        subscribed.into_iter().collect::<Result<(), String>>()?;
        let mut errors = unsubscribed.into_iter().filter_map(Result::err);
        match errors.find(|error| !is_forbidden_filter(error)) {
            Some(error) => Err(self.broker.explain("the removal of a topic filter", &error)),
            None => Ok(()),
        }
    }

    /// Creates the session with its subscriptions, and leaves its messages in the queue.
    pub(super) async fn prepare(&self) -> Result<(), String> {
        let connected = self
            .broker
            .resume(&|options| options.receive_maximum(NonZeroU16::MIN))
            .await?;
        drop(connected.messages);
        let subscribed = timeout(PREPARE_TIMEOUT, self.subscribe(&connected.client)).await;
        connected.client.disconnect().await;
        subscribed.map_err(|_elapsed| {
            format!(
                "{} did not confirm a subscription in time",
                self.broker.name()
            )
        })?
    }

    /// Ends the session with a clean start. Messages that it still has return to the group.
    pub(super) async fn end(&self) -> Result<(), String> {
        let connected = self.broker.connect(&|options| options).await?;
        connected.client.disconnect().await;
        Ok(())
    }
}

/// A broker that has refused a filter may refuse its removal too. The integration must work again once the filter is corrected.
const fn is_forbidden_filter(error: &RequestError) -> bool {
    matches!(
        error,
        RequestError::Refused {
            reason: ReasonCode::NotAuthorized | ReasonCode::TopicFilterInvalid,
            ..
        }
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::tests::assignment;

    #[test]
    fn a_filter_that_has_returned_stays_and_a_removed_consumer_leaves_all() {
        let mut assignment = assignment();
        assignment.former_filters.push("a/#".to_owned());
        let single = Subscriptions::of(&assignment);
        assert_eq!([single.wanted, single.unwanted], [["a/#"], ["b/#"]]);

        (assignment.consumer, assignment.consumers) = (2, 2);
        let removed = Subscriptions::of(&assignment);
        let group = share_group(assignment.integration);
        assert!(removed.wanted.is_empty());
        assert_eq!(
            removed.unwanted,
            ["b", "a"].map(|level| format!("$share/{group}/{level}/#"))
        );
    }
}
