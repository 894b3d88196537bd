//! The devices of a tenant as MQTT clients: connected or not.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// A client that is connected or has a stored session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Client)]
#[non_exhaustive]
#[schema(examples(json!({
    "client_id": "sensor-7", "username": "sensor-7", "online": true, "since": "2027-01-01T00:00:00Z",
    "node": "1234567890", "address": "192.0.2.7", "protocol": "5", "subscriptions": 2, "queued_messages": 0,
    "session_expiry_seconds": 3600, "expires_at": null,
})))]
pub struct ClientStatus {
    /// Its client identifier.
    pub client_id: String,
    /// The user name of its credential or token, without the tenant; null if the credential was deleted.
    pub username: Option<String>,
    /// Whether it is connected.
    pub online: bool,
    /// When it connected or, if it is offline, when its connection ended; null if that is not known.
    #[serde(with = "time::serde::rfc3339::option")]
    pub since: Option<OffsetDateTime>,
    /// The node that it is connected to: a number of 64 bits, as text. Null if it is offline.
    pub node: Option<String>,
    /// Its IP address. Behind a proxy: what the proxy says. Null if it is offline.
    pub address: Option<String>,
    /// The version of MQTT that it speaks: `3.1`, `3.1.1` or `5`. Null if it is offline.
    pub protocol: Option<String>,
    /// How many subscriptions it has.
    pub subscriptions: u32,
    /// Messages that wait for it, or that it has not acknowledged.
    pub queued_messages: u64,
    /// How long its session lasts without a connection. 0: it ends with the connection. 4294967295: it never ends.
    pub session_expiry_seconds: u32,
    /// When its session ends if it does not connect before; null while it is online or its tenant is suspended, and if the session never ends.
    #[serde(with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
}

impl ClientStatus {
    /// A client of which no more is known than that it is offline.
    #[must_use]
    pub const fn offline(client_id: String) -> Self {
        Self {
            client_id,
            username: None,
            online: false,
            since: None,
            node: None,
            address: None,
            protocol: None,
            subscriptions: 0,
            queued_messages: 0,
            session_expiry_seconds: 0,
            expires_at: None,
        }
    }
}

/// A subscription of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({"filter": "sensors/#", "qos": 1})))]
pub struct ClientSubscription {
    /// The topic filter, with `$share/` and the name of the group if it is shared.
    pub filter: String,
    /// The highest QoS with which messages are sent to it: 0, 1 or 2.
    pub qos: u8,
}

impl ClientSubscription {
    /// A subscription to this filter.
    #[must_use]
    pub const fn new(filter: String, qos: u8) -> Self {
        Self { filter, qos }
    }
}

/// How a client is subscribed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"qos": 1})))]
pub struct SubscriptionPut {
    /// The highest QoS with which messages are sent to it: 0, 1 or 2.
    #[schema(maximum = 2)]
    pub qos: u8,
}

/// A page of clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClientPage {
    /// The clients, at most `limit`. Without `sort`, shorter client IDs come first.
    pub data: Vec<ClientStatus>,
    /// Send it as `cursor` to get the next page; null on the last page. Valid for one day.
    pub next_cursor: Option<String>,
    /// Live nodes that did not answer. If it is not 0, clients that are connected to them may be missing here.
    pub nodes_missing: u32,
    /// With `sort` or `q`: how many clients match, on all pages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub total: Option<u64>,
    /// With `sort` or `q`: when the clients were read. Above 1,000 clients, a list is reused for some seconds.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    #[schema(nullable = false)]
    pub as_of: Option<OffsetDateTime>,
}

impl ClientPage {
    /// The page with what could not be asked.
    #[must_use]
    pub const fn new(
        data: Vec<ClientStatus>,
        next_cursor: Option<String>,
        nodes_missing: u32,
    ) -> Self {
        Self {
            data,
            next_cursor,
            nodes_missing,
            total: None,
            as_of: None,
        }
    }
}
