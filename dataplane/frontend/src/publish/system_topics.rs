//! The topics below `$SYS/`: figures of one tenant on all nodes, under the names that mosquitto uses.
//!
//! A new subscriber gets all current values as retained messages, and then new ones every ten seconds. Nothing is stored,
//! and nothing is computed for a tenant without subscribers.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use tessera_limits::TenantLimits;
use tessera_mqtt::{ClientId, FilterSpec, Message, Qos, SubscriptionId, TopicFilter, TopicName};
use tessera_session::Grant;
use tessera_tenancy::{EventLog, PrincipalId, TenantId};

use crate::metrics::DropReason;
use crate::outbox::Outbox;
use crate::peers::{NodeFigures, Request, Response};
use crate::publish::event_topics;
use crate::publish::route::{Publication, route_in_turns};
use crate::publish::targets::{Origin, Targets};
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Pause between two messages of a topic.
const INTERVAL: Duration = Duration::from_secs(10);
/// Tenants whose figures are fetched at once, so that a node that does not answer delays few others.
const TENANTS_AT_ONCE: usize = 16;
const FIRST_LEVEL: &[u8] = b"$SYS";
/// The publisher. No credential has this id, and no client can have this name.
const WRITER: PrincipalId = PrincipalId::from_bytes([0; 16]);
const CLIENT: &str = "$SYS";

type Value = fn(&Figures) -> String;

/// Every topic below `$SYS/broker/`.
const VALUES: &[(&str, Value)] = &[
    ("version", |_| {
        format!("tessera version {}", env!("CARGO_PKG_VERSION"))
    }),
    ("uptime", |of| format!("{} seconds", of.uptime_seconds)),
    ("clients/connected", |of| of.connected.to_string()),
    ("clients/disconnected", |of| of.disconnected.to_string()),
    ("clients/total", |of| {
        (of.connected + of.disconnected).to_string()
    }),
    ("messages/received", |of| of.messages_received.to_string()),
    ("messages/sent", |of| of.messages_sent.to_string()),
    ("publish/messages/received", |of| {
        of.messages_received.to_string()
    }),
    ("publish/messages/sent", |of| of.messages_sent.to_string()),
    ("publish/messages/dropped", |of| {
        of.messages_dropped.to_string()
    }),
    ("bytes/received", |of| of.bytes_received.to_string()),
    ("bytes/sent", |of| of.bytes_sent.to_string()),
    ("store/messages/count", |of| {
        (of.queued_messages + of.retained_messages).to_string()
    }),
    ("store/messages/bytes", |of| {
        (of.queued_bytes + of.retained_bytes).to_string()
    }),
    ("retained messages/count", |of| {
        of.retained_messages.to_string()
    }),
    ("subscriptions/count", |of| of.subscriptions.to_string()),
];

static TOPICS: LazyLock<Vec<(TopicName, Value)>> = LazyLock::new(|| {
    let topics = VALUES.iter().filter_map(|(name, value)| {
        let topic = TopicName::try_from(format!("$SYS/broker/{name}").as_str());
        topic.ok().map(|topic| (topic, *value))
    });
    topics.collect()
});

/// The figures that the values are made from.
#[derive(Debug, Default)]
struct Figures {
    uptime_seconds: u64,
    connected: u64,
    /// Stored sessions whose client is not connected.
    disconnected: u64,
    messages_received: u64,
    messages_sent: u64,
    messages_dropped: u64,
    bytes_received: u64,
    bytes_sent: u64,
    queued_messages: u64,
    queued_bytes: u64,
    retained_messages: u64,
    retained_bytes: u64,
    subscriptions: u64,
}

impl Figures {
    fn read(state: &FrontendState, tenant: &Tenant) -> Self {
        // If a store does not answer, its figures are 0.
        let inbox = state.inbox.figures(tenant.id).unwrap_or_default();
        let retain = state.retain.figures(tenant.id).unwrap_or_default();
        let mut nodes = vec![state.node_figures(tenant.id)];
        nodes.extend(tenant.figures_of_others.lock().values());
        let sum = |figure: fn(&NodeFigures) -> u64| nodes.iter().map(figure).sum::<u64>();
        Self {
            uptime_seconds: state.clock.now().as_secs(),
            connected: sum(|node| node.connected),
            disconnected: inbox
                .sessions
                .saturating_sub(sum(|node| node.stored_online)),
            messages_received: sum(|node| node.messages_received),
            messages_sent: sum(|node| node.messages_sent),
            messages_dropped: sum(|node| node.messages_dropped),
            bytes_received: sum(|node| node.bytes_received),
            bytes_sent: sum(|node| node.bytes_sent),
            queued_messages: inbox.queue_messages,
            queued_bytes: inbox.queue_bytes,
            retained_messages: retain.messages,
            retained_bytes: retain.bytes,
            subscriptions: inbox.subscriptions + sum(|node| node.transient_subscriptions),
        }
    }
}

impl FrontendState {
    /// What this node counts for a tenant, also if none of its clients is connected here now.
    pub(crate) fn node_figures(&self, tenant: TenantId) -> NodeFigures {
        let of_clients = self.tenants.read(tenant, |tenant| NodeFigures {
            connected: tenant.limits.connections(),
            stored_online: u64::try_from(tenant.stored_online.get()).unwrap_or(0),
            transient_subscriptions: tenant.local.len() as u64,
            ..NodeFigures::default()
        });
        let of_clients = of_clients.unwrap_or_default();
        self.counts
            .get(tenant)
            .map_or(of_clients, |counts| NodeFigures {
                messages_received: counts.received(),
                messages_sent: counts.delivered(),
                messages_dropped: DropReason::ALL
                    .map(|reason| counts.dropped(reason))
                    .iter()
                    .sum(),
                bytes_received: counts.bytes_received(),
                bytes_sent: counts.bytes_sent(),
                ..of_clients
            })
    }
}

/// Why a filter below `$SYS`, where only the server publishes, would get no message.
pub(crate) fn why_silent(filter: &TopicFilter, limits: &TenantLimits) -> Option<&'static str> {
    if !is_system_filter(filter) || matches_figures(filter) {
        None
    } else if event_topics::matches_any(filter) {
        let is_off = limits.settings().event_log == EventLog::Off;
        is_off.then_some(
            "nothing is published below $SYS/events while the tenant's setting event_log is off",
        )
    } else {
        Some("the server has no such topic below $SYS; $SYS/broker/# and $SYS/events/# show all")
    }
}

/// Whether a filter matches a topic below `$SYS/broker/`.
pub(crate) fn matches_figures(filter: &TopicFilter) -> bool {
    is_system_filter(filter) && TOPICS.iter().any(|(topic, _)| filter.matches(topic))
}

fn is_system_filter(filter: &TopicFilter) -> bool {
    filter.as_bytes().split(|byte| *byte == b'/').next() == Some(FIRST_LEVEL)
}

/// A new subscription to some of these topics.
#[derive(Debug)]
pub(crate) struct SystemSubscription {
    filter: FilterSpec,
    subscription_id: Option<SubscriptionId>,
}

impl SystemSubscription {
    /// `None`: the filter matches none of these topics. A wildcard does not match `$SYS` (MQTT-4.7.2-1).
    pub(crate) fn of(filter: &FilterSpec, subscription_id: Option<SubscriptionId>) -> Option<Self> {
        is_system_filter(&filter.filter).then(|| Self {
            filter: filter.clone(),
            subscription_id,
        })
    }

    fn send(&self, figures: &Figures, state: &FrontendState, to: &Outbox) {
        let ids: Vec<SubscriptionId> = self.subscription_id.into_iter().collect();
        let grant = Grant {
            qos: Qos::AtMostOnce,
            retain: true,
            dup: false,
            sequence: None,
            subscription_ids: &ids,
            expires_at: None,
        };
        for (topic, value) in TOPICS.iter() {
            if self.filter.filter.matches(topic) {
                let message = Message::new(topic.clone(), value(figures));
                to.deliver(&message, &grant, None, state.clock.now());
            }
        }
    }
}

/// Sends the current values to new subscriptions, as retained messages.
pub(crate) fn send_current_values(
    state: &FrontendState,
    tenant: &Tenant,
    to: &Outbox,
    new: &[SystemSubscription],
) {
    let figures = Figures::read(state, tenant);
    for subscription in new {
        subscription.send(&figures, state, to);
    }
}

/// Sends new values to the subscribers of all tenants every [`INTERVAL`], until the front end shuts down.
pub(crate) async fn publish(state: Arc<FrontendState>) {
    let Ok(client) = ClientId::try_from(CLIENT) else {
        return;
    };
    let origin = Origin {
        client: &client,
        principal: WRITER,
        username: None,
    };
    loop {
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            () = tokio::time::sleep(INTERVAL) => {}
        }
        let state = &state;
        let round = stream::iter(state.tenants.all()).for_each_concurrent(
            TENANTS_AT_ONCE,
            |tenant| async move {
                publish_to(state, &tenant, origin).await;
                state.tenants.release(tenant);
                tokio::task::yield_now().await;
            },
        );
        round.await;
    }
}

/// Lets the next values show the present state of the other nodes and of the stores, also on a node without replicas.
pub(crate) async fn refresh_figures(state: &FrontendState, tenant: &Tenant) {
    state.inbox.refresh_figures(tenant.id).await;
    state.retain.refresh_figures(tenant.id).await;
    let Some(peers) = &state.peers else {
        return;
    };
    let request = Request::Figures {
        tenant: tenant.id.into(),
    };
    let Some(responses) = peers.call_others(&state.dist, tenant.id, &request).await else {
        return;
    };
    // A node that does not answer keeps its last figures until its node session ends, as its clients stay online.
    let mut known = tenant.figures_of_others.lock();
    known.retain(|node, _| responses.iter().any(|(live, _)| live == node));
    for (node, response) in responses {
        if let Some(Response::Figures(figures)) = response {
            known.insert(node, figures);
        }
    }
}

async fn publish_to(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, origin: Origin<'_>) {
    let mut figures = None;
    for (topic, value) in TOPICS.iter() {
        let mut targets = Targets::find(tenant, topic, origin)
            .await
            .unwrap_or_default();
        // Other nodes send the figures to their own clients.
        targets.nodes.clear();
        if targets.is_empty() {
            continue;
        }
        if figures.is_none() {
            refresh_figures(state, tenant).await;
        }
        if !state.dist.until_leased(tenant.id).await {
            return;
        }
        let figures = figures.get_or_insert_with(|| Figures::read(state, tenant));
        let publication = Publication {
            message: Message::new(topic.clone(), value(figures)),
            expires_at: None,
            writer: WRITER,
            origin: None,
            refusable: false,
        };
        // QoS 0: there is nothing to wait for.
        drop(route_in_turns(state, tenant, &publication, &targets).await);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_a_topic() {
        assert_eq!(TOPICS.len(), VALUES.len());
    }

    #[test]
    fn only_filters_that_name_the_first_level_get_the_current_values() {
        for (filter, gets_values) in [
            ("$SYS/#", true),
            ("$SYS/broker/+", true),
            ("$SYS", true),
            ("#", false),
            ("+/broker/uptime", false),
            ("$SYSTEM/#", false),
        ] {
            let spec = FilterSpec::try_from(filter).unwrap();
            assert_eq!(
                SystemSubscription::of(&spec, None).is_some(),
                gets_values,
                "{filter}"
            );
        }
    }
}
