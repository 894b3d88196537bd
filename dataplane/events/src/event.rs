//! All events, and the form in which webhooks get them.

use std::net::IpAddr;

use serde::Serialize;
use tessera_tenancy::CLIENT_ID_LEN_MAX;
use tessera_tenancy::event_request::{Alert, AlertDetails, AlertKind, SpendReached};

/// Characters of a text that a device chose. The rest is cut off. Every client identifier fits: receivers tell devices
/// apart by it.
pub const SHORT_TEXT_MAX: usize = CLIENT_ID_LEN_MAX;

/// Something that happened to a tenant's devices.
///
/// What happens for each message is counted, and told once in a while with the number: a busy tenant has far more
/// messages than its webhook could take events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Event {
    /// A device has connected.
    ClientConnected {
        /// Which one.
        #[serde(flatten)]
        device: Device,
        /// Such as `MQTT 5`.
        protocol: &'static str,
        /// Its former session goes on.
        session_present: bool,
    },
    /// A connection has ended.
    ClientDisconnected {
        /// Which one.
        #[serde(flatten)]
        device: Device,
        /// Who ended it.
        ended_by: EndedBy,
        /// Why, for people.
        reason: String,
        /// Why, for programs: such as `taken_over`.
        cause: String,
    },
    /// A device could not connect.
    ConnectionRefused(RefusedConnection),
    /// A session has begun: its subscriptions and messages stay when the device is offline.
    SessionBegun {
        /// Whose it is.
        #[serde(flatten)]
        device: Device,
        /// How long it stays after the connection.
        expiry_seconds: u32,
    },
    /// A session that stays when the device is offline has ended, with its subscriptions and messages.
    SessionEnded {
        /// The client identifier of the device.
        client_id: String,
        /// Why: `expired`, `clean_start` or `disconnected`.
        reason: &'static str,
    },
    /// An offline session with queued messages expires within a day.
    SessionExpiring {
        /// The client identifier of the device.
        client_id: String,
        /// How many messages wait for it.
        count: u64,
        /// How long the session still stays.
        expiry_seconds: u64,
    },
    /// A session has expired, and its queued messages are lost.
    SessionExpired {
        /// The client identifier of the device. `None` stands for the rest, if many sessions expire at once.
        #[serde(skip_serializing_if = "Option::is_none")]
        client_id: Option<String>,
        /// How many messages are lost.
        count: u64,
    },
    /// A subscription was refused.
    SubscriptionRefused {
        /// Who asked for it.
        #[serde(flatten)]
        device: Device,
        /// The topic filter.
        filter: String,
        /// Why.
        reason: String,
        /// Subscriptions that were refused since the last event of this type.
        count: u64,
    },
    /// Messages of devices were refused.
    PublishRefused {
        /// Whose message was the last one.
        #[serde(flatten)]
        device: Device,
        /// Why that one was refused.
        reason: String,
        /// Messages that were refused since the last event of this type.
        count: u64,
    },
    /// A limit of the tenant was reached.
    LimitReached {
        /// Its name, such as `connections`.
        limit: &'static str,
        /// Its value.
        value: u64,
        /// How often since the last event of this type.
        count: u64,
    },
    /// The usage of a limit has risen to 80, 95 or 100 percent.
    LimitUsage {
        /// Its name, such as `connections`.
        limit: &'static str,
        /// Its value.
        value: u64,
        /// What is used of it.
        usage: u64,
        /// 80, 95 or 100.
        percent: u16,
        /// For a limit on queues, the largest one: the client identifier, the filter of the shared subscription, or `backlog`
        /// or `dead_letters` of `integration`.
        #[serde(skip_serializing_if = "Option::is_none")]
        queue: Option<String>,
        /// The name of the integration that this queue belongs to.
        #[serde(skip_serializing_if = "Option::is_none")]
        integration: Option<String>,
        /// For a limit on all stored messages: what happens when it is reached.
        #[serde(skip_serializing_if = "Option::is_none")]
        explanation: Option<String>,
    },
    /// A spend limit of the tenant or of its organization has reached 50, 80 or 100 percent.
    SpendReached(SpendReached),
    /// An integration has failed for five minutes.
    IntegrationFailing(AlertDetails),
    /// An integration has lost messages, or may have.
    IntegrationDropping(AlertDetails),
    /// An integration that was failing or dropping works again.
    IntegrationRecovered(AlertDetails),
    /// Messages came from devices.
    MessagesReceived {
        /// How many since the last event of this type.
        count: u64,
    },
    /// Retained messages were stored, replaced or deleted.
    MessagesRetained {
        /// How many since the last event of this type.
        count: u64,
    },
    /// Messages were written to devices, or queued for them.
    MessagesDelivered {
        /// How many since the last event of this type.
        count: u64,
    },
    /// Messages were dropped.
    MessagesDropped {
        /// Why, such as `queue_full`.
        reason: &'static str,
        /// How many since the last event of this type with this reason.
        count: u64,
    },
    /// Events did not reach this webhook, because it was too slow or did not answer.
    EventsDropped {
        /// How many since the last event of this type.
        count: u64,
    },
}

/// A device in an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Device {
    /// Its client identifier.
    pub client_id: String,
    /// Its user name, without the tenant.
    pub username: String,
    /// Where it connected from.
    pub address: IpAddr,
}

/// Who ended a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EndedBy {
    /// The device said goodbye.
    Client,
    /// The server.
    Server,
    /// The connection was lost, or the device closed it without a word.
    Network,
}

/// A connection that was refused, as the tenant may know it. The device is told less.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct RefusedConnection {
    /// The client identifier that the device sent; empty if it sent none.
    pub client_id: String,
    /// The user name that it sent.
    pub username: String,
    /// Where it connected from.
    pub address: IpAddr,
    /// A name for the cause, for programs: `wrong_password`.
    pub cause: &'static str,
    /// What was wrong, what was expected, and what to do.
    pub explanation: String,
}

impl Event {
    /// Its type in `CloudEvents`. Webhooks choose among the types in [`tessera_tenancy::object::EVENT_TYPES`].
    #[must_use]
    pub const fn type_name(&self) -> &'static str {
        match self {
            Self::ClientConnected { .. } => "tessera.client.connected.v1",
            Self::ClientDisconnected { .. } => "tessera.client.disconnected.v1",
            Self::ConnectionRefused(_) => "tessera.connection.refused.v1",
            Self::SessionBegun { .. } => "tessera.session.begun.v1",
            Self::SessionEnded { .. } => "tessera.session.ended.v1",
            Self::SessionExpiring { .. } => "tessera.session.expiring.v1",
            Self::SessionExpired { .. } => "tessera.session.expired.v1",
            Self::SubscriptionRefused { .. } => "tessera.subscription.refused.v1",
            Self::PublishRefused { .. } => "tessera.publish.refused.v1",
            Self::LimitReached { .. } => "tessera.limit.reached.v1",
            Self::LimitUsage { .. } => "tessera.limit.usage.v1",
            Self::SpendReached(_) => "tessera.spend.reached.v1",
            Self::IntegrationFailing(_) => "tessera.integration.failing.v1",
            Self::IntegrationDropping(_) => "tessera.integration.dropping.v1",
            Self::IntegrationRecovered(_) => "tessera.integration.recovered.v1",
            Self::MessagesReceived { .. } => "tessera.messages.received.v1",
            Self::MessagesRetained { .. } => "tessera.messages.retained.v1",
            Self::MessagesDelivered { .. } => "tessera.messages.delivered.v1",
            Self::MessagesDropped { .. } => "tessera.messages.dropped.v1",
            Self::EventsDropped { .. } => "tessera.events.dropped.v1",
        }
    }

    /// Its members as a JSON object.
    #[must_use]
    pub fn data(&self) -> String {
        // Serialising cannot fail: no map has keys that are not text.
        serde_json::to_string(self).unwrap_or_default()
    }

    /// The client identifier that it is about, if there is one.
    #[must_use]
    pub fn client_id(&self) -> Option<&str> {
        match self {
            Self::ClientConnected { device, .. }
            | Self::ClientDisconnected { device, .. }
            | Self::SessionBegun { device, .. }
            | Self::SubscriptionRefused { device, .. }
            | Self::PublishRefused { device, .. } => Some(&device.client_id),
            Self::SessionEnded { client_id, .. } => Some(client_id),
            Self::ConnectionRefused(refused) => {
                Some(&*refused.client_id).filter(|client_id| !client_id.is_empty())
            }
            // These two are not in the order of the client's own events.
            Self::SessionExpiring { .. }
            | Self::SessionExpired { .. }
            | Self::LimitReached { .. }
            | Self::LimitUsage { .. }
            | Self::SpendReached(_)
            | Self::IntegrationFailing(_)
            | Self::IntegrationDropping(_)
            | Self::IntegrationRecovered(_)
            | Self::MessagesReceived { .. }
            | Self::MessagesRetained { .. }
            | Self::MessagesDelivered { .. }
            | Self::MessagesDropped { .. }
            | Self::EventsDropped { .. } => None,
        }
    }
}

impl From<Alert> for Event {
    fn from(Alert { kind, details }: Alert) -> Self {
        match kind {
            AlertKind::Failing => Self::IntegrationFailing(details),
            AlertKind::Dropping => Self::IntegrationDropping(details),
            AlertKind::Recovered => Self::IntegrationRecovered(details),
        }
    }
}

/// A text that a device chose, so that it can be shown: short, and without characters that would change what stands
/// around it.
#[must_use]
pub fn short_text(text: &str) -> String {
    let shown = |c: char| {
        let turns_direction = matches!(c, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if c.is_control() || turns_direction {
            char::REPLACEMENT_CHARACTER
        } else {
            c
        }
    };
    text.chars().take(SHORT_TEXT_MAX).map(shown).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_client_identifier_stays_whole() {
        let longest = "c".repeat(CLIENT_ID_LEN_MAX);
        assert_eq!(short_text(&longest), longest);
    }

    /// Reads the source, so that a new type cannot be left out here.
    #[test]
    fn webhooks_can_choose_exactly_the_types_that_are_sent() {
        let lines = include_str!("event.rs").lines();
        let names = lines.filter_map(|line| line.split_once(" => \"")?.1.strip_suffix("\","));
        let sent: Vec<_> = names.filter(|name| name.starts_with("tessera.")).collect();
        assert_eq!(sent, tessera_tenancy::object::EVENT_TYPES);
    }

    #[test]
    fn texts_of_devices_are_short_and_change_nothing_around_them() {
        assert_eq!(short_text("sensor-7"), "sensor-7");
        assert_eq!(short_text("a\r\nb\u{1b}[2Jc\u{202e}d"), "a��b�[2Jc�d");
        assert_eq!(short_text(&"ä".repeat(1_000)), "ä".repeat(SHORT_TEXT_MAX));
    }
}
