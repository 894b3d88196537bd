//! The persistent MQTT sessions from which consumers take messages.

use std::num::NonZeroU16;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{
    Client, ConnAck, Connected, Qos, ReasonCode, ReceiveBudget, RequestError, RetainHandling,
    SubscriptionOptions,
};
use tessera_tenancy::filter_covers;
use tessera_tenancy::integration::share_group;
use tokio::time::timeout;

use crate::broker::Broker;
use crate::failure::Failure;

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
    /// A wanted filter covers each of these. Another broker may send a message once for each filter that matches it.
    pub(super) covered: Vec<String>,
    pub(super) options: SubscriptionOptions,
}

/// The filters that need no ordinary SUBSCRIBE on one connection.
#[derive(Debug, Default)]
pub(super) struct Plan {
    /// Their retained messages are wanted, even if the session has these filters already.
    pub(super) uncopied: Vec<String>,
    /// The session has them, and they are left alone unless they are uncopied.
    pub(super) present: Vec<String>,
}

/// A subscription that a broker has confirmed.
#[derive(Debug)]
pub(super) struct Granted {
    pub(super) filter: String,
    pub(super) is_qos_0: bool,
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
        let filters = &assignment.filters;
        let is_covered = |filter: &&String| {
            let is_wider =
                |other: &String| filter_covers(other, filter) && !filter_covers(filter, other);
            is_inward && filters.iter().any(is_wider)
        };
        let mut covered: Vec<String> = filters.iter().filter(is_covered).map(in_full).collect();
        let mut wanted: Vec<String> = filters.iter().map(in_full).collect();
        let former = assignment.former_filters.iter().map(in_full);
        let mut unwanted: Vec<String> = former.filter(|filter| !wanted.contains(filter)).collect();
        wanted.retain(|filter| !covered.contains(filter));
        if is_removed(assignment) {
            unwanted.append(&mut wanted);
            unwanted.append(&mut covered);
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
            covered,
            options,
        }
    }
}

impl Session {
    pub(super) async fn open(
        &self,
        budget: &ReceiveBudget,
        ping_interval: Option<Duration>,
    ) -> Result<Connected, Failure> {
        self.broker
            .resume(&|options| {
                options
                    .receive_maximum(WINDOW)
                    .receive_budget(budget.clone())
                    .ping_interval(ping_interval.unwrap_or(Duration::MAX))
            })
            .await
    }

    /// Sends all requests at once, because responses can wait behind messages for which there is no room. New filters come
    /// first, so that a topic which old and new ones match has no gap. Former ones are removed when `is_free` has ended.
    pub(super) async fn subscribe(
        &self,
        client: &Client,
        plan: &Plan,
        is_free: impl Future<Output = ()>,
    ) -> Result<Vec<Granted>, Failure> {
        let Subscriptions {
            wanted,
            unwanted,
            covered,
            options,
        } = &self.subscriptions;
        let is_due =
            |filter: &&String| plan.uncopied.contains(filter) || !plan.present.contains(filter);
        let subscribing = join_all(wanted.iter().filter(is_due).map(|filter| async {
            let mut options = *options;
            if plan.uncopied.contains(filter) {
                options.retain_handling = RetainHandling::Send;
            }
            let code = self.broker.subscribe(client, filter, options).await?;
            Ok(Granted {
                filter: filter.clone(),
                is_qos_0: code == ReasonCode::Success,
            })
        }));
        let unsubscribing = async {
            is_free.await;
            self.unsubscribe(client, unwanted).await
        };
        let (granted, unsubscribed) = tokio::join!(biased; subscribing, unsubscribing);
        let granted = granted.into_iter().collect::<Result<_, Failure>>()?;
        unsubscribed?;
        // Only now, because the wider filter might have been refused.
        self.unsubscribe(client, covered).await?;
        Ok(granted)
    }

    async fn unsubscribe(&self, client: &Client, filters: &[String]) -> Result<(), Failure> {
        let unsubscribed = join_all(filters.iter().map(|filter| client.unsubscribe(filter))).await;
        let mut errors = unsubscribed.into_iter().filter_map(Result::err);
        match errors.find(|error| !is_forbidden_filter(error)) {
            Some(error) => Err(self.broker.explain("the removal of a topic filter", &error)),
            None => Ok(()),
        }
    }

    /// Creates the session with its subscriptions, and leaves its messages in the queue.
    pub(super) async fn prepare(
        &self,
        on_connected: impl FnOnce(&ConnAck) -> Plan,
        is_free: impl Future<Output = ()>,
    ) -> Result<Vec<Granted>, Failure> {
        let connected = self
            .broker
            .resume(&|options| options.receive_maximum(NonZeroU16::MIN))
            .await?;
        drop(connected.messages);
        let plan = on_connected(&connected.acknowledgement);
        let subscribing = self.subscribe(&connected.client, &plan, is_free);
        let subscribed = timeout(PREPARE_TIMEOUT, subscribing).await;
        connected.client.disconnect().await;
        subscribed.map_err(|_elapsed| {
            let name = self.broker.name();
            Failure::unreached(format!("{name} did not confirm a subscription in time"))
        })?
    }

    /// Ends the session with a clean start. Messages that it still has return to the group.
    pub(super) async fn end(&self) -> Result<(), Failure> {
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
    fn an_inbound_bridge_leaves_out_a_filter_that_another_one_covers() {
        let mut assignment = assignment();
        let target = serde_json::json!({"mqtt": {"url": "mqtt://127.0.0.1", "direction": "in"}});
        assignment.target = serde_json::from_value(target).unwrap();
        let wanted = ["a/#", "+/x", "$SYS/x", "c/+", "c/+/#"].map(str::to_owned);
        assignment.filters = ["a", "a/+/t", "b/x"].map(str::to_owned).into();
        assignment.filters.extend(wanted);
        let found = Subscriptions::of(&assignment);
        assert_eq!(found.wanted, ["a/#", "+/x", "$SYS/x", "c/+/#"]);
        assert_eq!(found.covered, ["a", "a/+/t", "b/x", "c/+"]);
    }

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
