//! The topics below `$SYS/events/`: the events of a tenant's log, at QoS 1.
//!
//! An event is published with its sequence number as its origin. So if a batch is published again, receivers skip the
//! events that they have (protocols/devices.md, The event log).

use std::collections::BTreeSet;
use std::sync::Arc;

use tessera_events::LogEvent;
use tessera_inbox::{EVENT_PUBLISHER, event_origin};
use tessera_mqtt::{ClientId, Message, Qos, TopicFilter, TopicName};
use tessera_tenancy::{LimitCode, PrincipalId, TenantId, encode_hex};

use crate::clock::expiry_of;
use crate::peers::Publisher;
use crate::publish::room::holds_up_own_messages;
use crate::publish::route::{
    DeliveryError, Publication, RECEIVERS_PER_TURN, Refused, Routed, StoreFutures, Transient,
    route_in_turns,
};
use crate::publish::targets::{Origin, Targets};
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// No credential has this id, so no policy withholds a stored event because of its writer.
const WRITER: PrincipalId = PrincipalId::from_bytes([0; 16]);

/// The topic of each type of event. One that ends with `/` goes on with the client identifier.
const TOPICS: [(&str, &str); 12] = [
    (
        "tessera.client.connected.v1",
        "$SYS/events/client/connected/",
    ),
    (
        "tessera.client.disconnected.v1",
        "$SYS/events/client/disconnected/",
    ),
    ("tessera.session.begun.v1", "$SYS/events/session/begun/"),
    ("tessera.session.ended.v1", "$SYS/events/session/ended/"),
    (
        "tessera.session.expiring.v1",
        "$SYS/events/session/expiring",
    ),
    ("tessera.session.expired.v1", "$SYS/events/session/expired"),
    ("tessera.limit.usage.v1", "$SYS/events/limit/usage"),
    ("tessera.spend.reached.v1", "$SYS/events/spend/reached"),
    (
        "tessera.integration.failing.v1",
        "$SYS/events/integration/failing",
    ),
    (
        "tessera.integration.dropping.v1",
        "$SYS/events/integration/dropping",
    ),
    (
        "tessera.integration.recovered.v1",
        "$SYS/events/integration/recovered",
    ),
    ("tessera.events.dropped.v1", "$SYS/events/dropped"),
];

/// Whether a filter matches the topic of any event.
pub(crate) fn matches_any(filter: &TopicFilter) -> bool {
    // If the filter names a client, that is its last level without a wildcard.
    let mut levels = filter.as_bytes().rsplit(|byte| *byte == b'/');
    let client = levels.find(|level| !matches!(*level, b"+" | b"#"));
    let client = String::from_utf8_lossy(client.unwrap_or_default());
    TOPICS.iter().any(|(_, topic)| {
        let client = if topic.ends_with('/') { &*client } else { "" };
        TopicName::try_from(format!("{topic}{client}").as_str())
            .is_ok_and(|topic| filter.matches(&topic))
    })
}

fn topic_of(event: &LogEvent) -> Option<TopicName> {
    let (_, topic) = TOPICS.iter().find(|(name, _)| *name == event.type_name)?;
    let client = event.client_id.as_deref().map(as_level).unwrap_or_default();
    TopicName::try_from(format!("{topic}{client}").as_str()).ok()
}

/// A client identifier as one topic level. What a level cannot or should not have is percent-encoded (MQTT 5, 1.5.4).
fn as_level(client: &str) -> String {
    let mut level = String::with_capacity(client.len());
    for character in client.chars() {
        let is_noncharacter =
            matches!(character, '\u{fdd0}'..='\u{fdef}') || u32::from(character) & 0xFFFE == 0xFFFE;
        if matches!(character, '/' | '+' | '#' | '%') || character.is_control() || is_noncharacter {
            for byte in character.encode_utf8(&mut [0; 4]).bytes() {
                level.push('%');
                level.push_str(&encode_hex(&[byte]).to_uppercase());
            }
        } else {
            level.push(character);
        }
    }
    level
}

/// Publishes events in the order of each client. When this succeeds, all subscribers have them. `false`: there are none.
pub(crate) async fn publish(
    state: &Arc<FrontendState>,
    tenant: TenantId,
    events: Vec<LogEvent>,
) -> Result<bool, DeliveryError> {
    let Some(first) = events.first() else {
        return Ok(false);
    };
    let limits = state.limits.tenant(tenant);
    let limits =
        limits.ok_or_else(|| DeliveryError::store(&"the limits of the tenant are not known"))?;
    let publisher =
        ClientId::try_from(EVENT_PUBLISHER).map_err(|error| DeliveryError::store(&error))?;
    let floor = first.cursor.last_sequence();
    let tenant = state.tenant(tenant, limits).await;
    let tenant = tenant.map_err(|error| DeliveryError::store(&error))?;
    let mut batch = Batch {
        state,
        tenant: &tenant,
        publisher,
        floor,
        receivers: 0,
        is_heard: false,
    };
    let outcome = batch.publish(events).await.map(|()| batch.is_heard);
    state.tenants.release(tenant);
    outcome
}

struct Batch<'a> {
    state: &'a Arc<FrontendState>,
    tenant: &'a Arc<Tenant>,
    publisher: ClientId,
    /// The sequence number of its first event.
    floor: u64,
    /// Receivers that have got an event since other tasks ran.
    receivers: usize,
    /// Whether any event has had a receiver.
    is_heard: bool,
}

impl Batch<'_> {
    /// An event waits until the one before it of the same client is stored. If that failed, the second attempt would
    /// deliver it too late. Events of other clients do not wait.
    async fn publish(&mut self, mut events: Vec<LogEvent>) -> Result<(), DeliveryError> {
        while !events.is_empty() {
            let (mut pending, mut waiting_clients) = (Vec::new(), BTreeSet::new());
            for event in std::mem::take(&mut events) {
                if waiting_clients.contains(&event.client_id) {
                    events.push(event);
                    continue;
                }
                let store_futures = self.route(&event).await?;
                if !store_futures.is_empty() {
                    waiting_clients.insert(event.client_id);
                }
                pending.extend(store_futures);
            }
            for stored in pending {
                match stored.await {
                    // Another attempt would not help, so this copy is dropped.
                    Ok(()) | Err(DeliveryError::Refused(Refused::Unstorable(_))) => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(())
    }

    async fn route(&mut self, event: &LogEvent) -> Result<StoreFutures, DeliveryError> {
        let Some(topic) = topic_of(event) else {
            return Ok(StoreFutures::new());
        };
        let (state, tenant) = (self.state, self.tenant);
        // The client counts as the publisher, so that an ordered group gives all its events to one member.
        let client = event
            .client_id
            .as_deref()
            .and_then(|id| ClientId::try_from(id).ok());
        let origin = Origin {
            client: client.as_ref().unwrap_or(&self.publisher),
            principal: WRITER,
            username: None,
        };
        let targets = Targets::find(tenant, &topic, origin).await;
        let mut targets = targets.ok_or(Transient::ShuttingDown)?;
        if targets.is_empty() {
            return Ok(StoreFutures::new());
        }
        self.is_heard = true;
        if holds_up_own_messages(state, tenant, &targets) {
            return Ok(Routed::without_room(tenant).store_futures);
        }
        // Events reach other nodes in the order of the log.
        targets.publisher = Publisher::default();
        let publication = self.publication(topic, event);
        let routed = route_in_turns(state, tenant, &publication, &targets).await;
        self.receivers += targets.len();
        if self.receivers >= RECEIVERS_PER_TURN {
            self.receivers = 0;
            tokio::task::yield_now().await;
        }
        Ok(routed.store_futures)
    }

    fn publication(&self, topic: TopicName, event: &LogEvent) -> Publication {
        let expiry_max = self.tenant.limits.limit(LimitCode::MessageExpiryMaxSeconds);
        let message = Message {
            qos: Qos::AtLeastOnce,
            expiry_seconds: expiry_max.and_then(|seconds| seconds.try_into().ok()),
            ..Message::new(topic, event.json())
        };
        Publication {
            expires_at: expiry_of(&message, self.state.clock.now()),
            message,
            writer: WRITER,
            origin: Some(event_origin(
                &self.publisher,
                event.cursor.last_sequence(),
                self.floor,
            )),
            refusable: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::FilterSpec;
    use tessera_tenancy::object::{EVENT_TYPES, LOG_EVENT_TYPES};

    use super::*;

    #[test]
    fn a_client_identifier_becomes_one_level() {
        assert_eq!(as_level("sensor-ä 7"), "sensor-ä 7");
        assert_eq!(as_level("a/b+#%2F"), "a%2Fb%2B%23%252F");
        assert_eq!(as_level("\n\u{85}\u{ffff}"), "%0A%C2%85%EF%BF%BF");
    }

    #[test]
    fn a_filter_is_known_if_an_event_can_match_it() {
        assert!(TOPICS.iter().all(|(name, _)| EVENT_TYPES.contains(name)));
        let has_topic = |logged: &&str| TOPICS.iter().any(|(name, _)| name == logged);
        assert!(LOG_EVENT_TYPES.iter().all(has_topic));
        for (filter, is_known) in [
            ("$SYS/events/#", true),
            ("$SYS/events/client/+/+", true),
            ("$SYS/+/+/ended/sensor-7", true),
            ("$SYS/events/client/connected/sensor-7/#", true),
            ("$SYS/events/limit/usage", true),
            ("$SYS/events/client/connected", false),
            ("$SYS/events/client/connected/a/b", false),
            ("$SYS/events/client/gone/+", false),
            ("$SYS/brokers/+/clients/#", false),
        ] {
            let spec = FilterSpec::try_from(filter).unwrap();
            assert_eq!(matches_any(&spec.filter), is_known, "{filter}");
        }
    }
}
