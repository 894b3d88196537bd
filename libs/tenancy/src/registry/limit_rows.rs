//! Every limit, a row each.

use super::at_limit::{self, AtLimit};

const KIB: u64 = 1 << 10;
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;
const DAY: u64 = 24 * 60 * 60;

/// What the built-in plans grant. `None` is unlimited. The plan `dev` has the `if_unset` of each row.
///
/// Existing tenants get a value that rises. Their nodes hear of it only if a migration sets their `defaults_revision` to -1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlanDefaults {
    /// The plan that costs nothing.
    pub free: Option<u64>,
    /// The plan of small businesses.
    pub pro: Option<u64>,
    /// The plan of big ones.
    pub enterprise: Option<u64>,
}

const fn plans(free: Option<u64>, pro: Option<u64>, enterprise: Option<u64>) -> PlanDefaults {
    PlanDefaults {
        free,
        pro,
        enterprise,
    }
}

const fn all_plans(value: Option<u64>) -> PlanDefaults {
    plans(value, value, value)
}

/// How a limit is counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitKind {
    /// What the tenant has on all nodes together.
    Total,
    /// What it does per second on all nodes together.
    Rate,
    /// Counted for each of these: a client, a credential, a node.
    Each(&'static str),
    /// Fixed for a connection when it begins.
    Connection,
    /// What the tenant's event log keeps. Nothing is refused: the oldest entries are removed.
    History,
    /// Enforced by the control plane.
    Api,
}

impl LimitKind {
    /// Whose total it bounds.
    pub const fn scope(self) -> &'static str {
        match self {
            Self::Total | Self::Rate | Self::History | Self::Api => "tenant",
            Self::Each(scope) => scope,
            Self::Connection => "connection",
        }
    }

    /// Whether nodes report how much is used. Only such a limit can be observed instead of enforced.
    pub const fn is_measured(self) -> bool {
        matches!(self, Self::Total | Self::Rate)
    }
}

/// One limit: all that the product says of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LimitRow {
    /// Which one.
    pub code: LimitCode,
    /// Its name in REST, in reasons, in the database and in what nodes receive.
    pub name: &'static str,
    /// What its value counts.
    pub unit: &'static str,
    /// How it is counted.
    pub kind: LimitKind,
    /// What each plan grants in a new installation.
    pub defaults: PlanDefaults,
    /// The largest value that may be set.
    pub value_max: u64,
    /// The value if none was ever set. `None` is unlimited.
    pub if_unset: Option<u64>,
    /// What a device sees at the limit.
    pub at_limit: AtLimit,
    /// What it bounds, for people.
    pub doc: &'static str,
}

impl LimitRow {
    /// Whether nodes report how often it was exceeded.
    pub const fn is_counted(&self) -> bool {
        match self.kind {
            LimitKind::Total | LimitKind::Rate | LimitKind::Each(_) => true,
            // These only lower what a client asks for. The others refuse something.
            LimitKind::Connection => !matches!(
                self.code,
                LimitCode::ReceiveMaximum
                    | LimitCode::KeepAliveMaxSeconds
                    | LimitCode::SessionExpiryMaxSeconds
                    | LimitCode::MessageExpiryMaxSeconds
            ),
            LimitKind::History | LimitKind::Api => false,
        }
    }
}

limits! {
    /// Clients connected at the same time.
    Connections {
        name: "connections", unit: "connections",
        kind: LimitKind::Total, at_limit: at_limit::CONNECTIONS,
        defaults: plans(Some(100), Some(10_000), Some(1_000_000)),
        value_max: 10_000_000, if_unset: None,
    }
    /// Messages published per second by all clients. Bursts of up to two seconds' worth are allowed.
    PublishesPerSecond {
        name: "publishes_per_second", unit: "messages per second",
        kind: LimitKind::Rate, at_limit: at_limit::WAIT,
        defaults: plans(Some(100), Some(5_000), Some(200_000)),
        value_max: 100_000_000, if_unset: None,
    }
    /// Persistent sessions, online or offline. A session that exists only for a shared subscription counts, but is
    /// never refused.
    Sessions {
        name: "sessions", unit: "sessions",
        kind: LimitKind::Total, at_limit: at_limit::SESSIONS,
        defaults: plans(Some(100), Some(20_000), Some(2_000_000)),
        value_max: 100_000_000, if_unset: None,
    }
    /// Total size of the messages queued for persistent sessions. A message in two queues counts twice.
    SessionBytes {
        name: "session_bytes", unit: "bytes",
        kind: LimitKind::Total, at_limit: at_limit::QUEUE,
        defaults: plans(Some(100 * MIB), Some(20 * GIB), Some(1_024 * GIB)),
        value_max: 1_024 * 1_024 * GIB, if_unset: None,
    }
    /// Subscriptions of all persistent sessions.
    Subscriptions {
        name: "subscriptions", unit: "subscriptions",
        kind: LimitKind::Total, at_limit: at_limit::SUBSCRIBE,
        defaults: plans(Some(1_000), Some(200_000), Some(20_000_000)),
        value_max: 1_000_000_000, if_unset: None,
    }
    /// Topics with a retained message.
    RetainedMessages {
        name: "retained_messages", unit: "messages",
        kind: LimitKind::Total, at_limit: at_limit::RETAIN,
        defaults: all_plans(None),
        value_max: 1_000_000_000, if_unset: None,
    }
    /// Total size of retained messages, including topics and properties.
    RetainedBytes {
        name: "retained_bytes", unit: "bytes",
        kind: LimitKind::Total, at_limit: at_limit::RETAIN,
        defaults: plans(Some(10 * MIB), Some(5 * GIB), Some(500 * GIB)),
        value_max: 1_024 * 1_024 * GIB, if_unset: Some(GIB),
    }
    /// New connections per second. Failed logins do not count.
    ConnectsPerSecond {
        name: "connects_per_second", unit: "connections per second",
        kind: LimitKind::Rate, at_limit: at_limit::CONNECT_RATE,
        defaults: plans(Some(20), Some(500), Some(10_000)),
        value_max: 10_000_000, if_unset: None,
    }
    /// Topic filters per second in SUBSCRIBE and UNSUBSCRIBE packets.
    SubscribesPerSecond {
        name: "subscribes_per_second", unit: "filters per second",
        kind: LimitKind::Rate, at_limit: at_limit::SLOWER_SUBSCRIBE,
        defaults: plans(Some(50), Some(2_000), Some(50_000)),
        value_max: 100_000_000, if_unset: None,
    }
    /// Data published per second, including topics, payloads and properties.
    InboundBytesPerSecond {
        name: "inbound_bytes_per_second", unit: "bytes per second",
        kind: LimitKind::Rate, at_limit: at_limit::SLOWER_PUBLISH,
        defaults: plans(Some(128 * KIB), Some(10 * MIB), Some(GIB)),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// Messages delivered per second, counted once for each subscriber.
    DeliveriesPerSecond {
        name: "deliveries_per_second", unit: "messages per second",
        kind: LimitKind::Rate, at_limit: at_limit::SLOWER_PUBLISH,
        defaults: plans(Some(1_000), Some(50_000), Some(2_000_000)),
        value_max: 1_000_000_000, if_unset: None,
    }
    /// Data delivered per second, counted once for each subscriber.
    OutboundBytesPerSecond {
        name: "outbound_bytes_per_second", unit: "bytes per second",
        kind: LimitKind::Rate, at_limit: at_limit::SLOWER_PUBLISH,
        defaults: plans(Some(MIB), Some(50 * MIB), Some(5 * GIB)),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// Data queued or retained per second. Each copy counts as at least 1,024 bytes.
    StoredBytesPerSecond {
        name: "stored_bytes_per_second", unit: "bytes per second",
        kind: LimitKind::Rate, at_limit: at_limit::SLOWER_PUBLISH,
        defaults: plans(Some(256 * KIB), Some(20 * MIB), Some(2 * GIB)),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// Subscriptions of non-persistent sessions, per broker node.
    TransientSubscriptions {
        name: "transient_subscriptions", unit: "subscriptions",
        kind: LimitKind::Each("node"), at_limit: at_limit::SUBSCRIBE,
        defaults: plans(Some(1_000), Some(100_000), Some(10_000_000)),
        value_max: 1_000_000_000, if_unset: None,
    }
    /// Data buffered in memory for connected clients, per broker node. A message for two clients counts twice.
    MemoryBytes {
        name: "memory_bytes", unit: "bytes",
        kind: LimitKind::Each("node"), at_limit: at_limit::MEMORY,
        defaults: plans(Some(32 * MIB), Some(2 * GIB), Some(64 * GIB)),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// Clients connected with the same credential, per broker node.
    CredentialConnectionsMax {
        name: "credential_connections_max", unit: "connections",
        kind: LimitKind::Each("credential"), at_limit: at_limit::CONNECTIONS,
        defaults: all_plans(None),
        value_max: 1_000, if_unset: None,
    }
    /// Members of one shared subscription.
    ShareMembersMax {
        name: "share_members_max", unit: "clients",
        kind: LimitKind::Each("shared subscription"), at_limit: at_limit::SUBSCRIBE,
        defaults: plans(Some(100), Some(1_000), Some(10_000)),
        value_max: 10_000_000, if_unset: None,
    }
    /// Subscriptions of one client.
    ClientSubscriptionsMax {
        name: "client_subscriptions_max", unit: "subscriptions",
        kind: LimitKind::Each("client"), at_limit: at_limit::SUBSCRIBE,
        defaults: plans(Some(1_000), Some(10_000), Some(10_000)),
        value_max: 10_000, if_unset: Some(10_000),
    }
    /// Messages in the queue of one persistent session.
    QueueMessages {
        name: "queue_messages", unit: "messages",
        kind: LimitKind::Each("client"), at_limit: at_limit::QUEUE,
        defaults: all_plans(None),
        value_max: 1_000_000_000, if_unset: None,
    }
    /// Total size of the messages queued for one persistent session.
    QueueBytes {
        name: "queue_bytes", unit: "bytes",
        kind: LimitKind::Each("client"), at_limit: at_limit::QUEUE,
        defaults: all_plans(None),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// New connections per minute with the same client ID, per broker node.
    ClientConnectsPerMinute {
        name: "client_connects_per_minute", unit: "connections per minute",
        kind: LimitKind::Each("client"), at_limit: at_limit::CONNECT_RATE,
        defaults: all_plans(None),
        value_max: 60_000, if_unset: None,
    }
    /// Messages published per second by one client.
    ClientPublishesPerSecond {
        name: "client_publishes_per_second", unit: "messages per second",
        kind: LimitKind::Each("client"), at_limit: at_limit::WAIT,
        defaults: all_plans(None),
        value_max: 100_000_000, if_unset: None,
    }
    /// Data published per second by one client.
    ClientInboundBytesPerSecond {
        name: "client_inbound_bytes_per_second", unit: "bytes per second",
        kind: LimitKind::Each("client"), at_limit: at_limit::SLOWER_PUBLISH,
        defaults: all_plans(None),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// Messages delivered per second to one client.
    ClientDeliveriesPerSecond {
        name: "client_deliveries_per_second", unit: "messages per second",
        kind: LimitKind::Each("client"), at_limit: at_limit::SLOWER_DELIVERY,
        defaults: all_plans(None),
        value_max: 100_000_000, if_unset: None,
    }
    /// Data delivered per second to one client, counted as whole PUBLISH packets.
    ClientOutboundBytesPerSecond {
        name: "client_outbound_bytes_per_second", unit: "bytes per second",
        kind: LimitKind::Each("client"), at_limit: at_limit::SLOWER_DELIVERY,
        defaults: all_plans(None),
        value_max: 1_024 * GIB, if_unset: None,
    }
    /// Size of any packet after CONNECT.
    PacketBytesMax {
        name: "packet_bytes_max", unit: "bytes",
        kind: LimitKind::Connection, at_limit: at_limit::PACKET,
        defaults: all_plans(Some(16 * MIB)),
        value_max: 16 * MIB, if_unset: Some(16 * MIB),
    }
    /// Messages that a client can publish before it must wait for an acknowledgement.
    ReceiveMaximum {
        name: "receive_maximum", unit: "messages",
        kind: LimitKind::Connection, at_limit: at_limit::IN_FLIGHT,
        defaults: all_plans(Some(100)),
        value_max: 1_024, if_unset: Some(100),
    }
    /// Levels of a topic name or filter.
    TopicLevelsMax {
        name: "topic_levels_max", unit: "levels",
        kind: LimitKind::Connection, at_limit: at_limit::TOPIC,
        defaults: all_plans(Some(128)),
        value_max: 128, if_unset: Some(128),
    }
    /// Length of a topic name or filter, in bytes.
    TopicBytesMax {
        name: "topic_bytes_max", unit: "bytes",
        kind: LimitKind::Connection, at_limit: at_limit::TOPIC,
        defaults: all_plans(Some(1_024)),
        value_max: 1_024, if_unset: Some(1_024),
    }
    /// Topic aliases that one client may define.
    TopicAliasesMax {
        name: "topic_aliases_max", unit: "aliases",
        kind: LimitKind::Connection, at_limit: at_limit::ALIAS,
        defaults: all_plans(Some(16)),
        value_max: 256, if_unset: Some(16),
    }
    /// Topic filters in one SUBSCRIBE packet.
    FiltersPerPacketMax {
        name: "filters_per_packet_max", unit: "filters",
        kind: LimitKind::Connection, at_limit: at_limit::SUBSCRIBE,
        defaults: all_plans(Some(1_024)),
        value_max: 1_024, if_unset: Some(1_024),
    }
    /// Length of a client ID, in bytes.
    ClientIdBytesMax {
        name: "client_id_bytes_max", unit: "bytes",
        kind: LimitKind::Connection, at_limit: at_limit::CLIENT_ID,
        defaults: all_plans(Some(256)),
        value_max: 256, if_unset: Some(256),
    }
    /// Size of a will message, including its topic, payload and properties.
    WillBytesMax {
        name: "will_bytes_max", unit: "bytes",
        kind: LimitKind::Connection, at_limit: at_limit::WILL,
        defaults: all_plans(Some(72 * KIB)),
        value_max: 72 * KIB, if_unset: Some(72 * KIB),
    }
    /// The longest keep-alive interval that a client can use.
    KeepAliveMaxSeconds {
        name: "keep_alive_max_seconds", unit: "seconds",
        kind: LimitKind::Connection, at_limit: at_limit::KEEP_ALIVE,
        defaults: plans(Some(1_200), Some(1_200), None),
        value_max: 65_535, if_unset: None,
    }
    /// How long a persistent session is kept after its client disconnects.
    SessionExpiryMaxSeconds {
        name: "session_expiry_max_seconds", unit: "seconds",
        kind: LimitKind::Connection, at_limit: at_limit::SESSION_EXPIRY,
        defaults: plans(Some(7 * DAY), Some(30 * DAY), Some(365 * DAY)),
        value_max: u32::MAX as u64, if_unset: Some(7 * DAY),
    }
    /// How long a message stays queued or retained.
    MessageExpiryMaxSeconds {
        name: "message_expiry_max_seconds", unit: "seconds",
        kind: LimitKind::Connection, at_limit: at_limit::MESSAGE_EXPIRY,
        defaults: all_plans(None),
        value_max: u32::MAX as u64, if_unset: None,
    }
    /// Device credentials in the tenant.
    Credentials {
        name: "credentials", unit: "credentials",
        kind: LimitKind::Api, at_limit: at_limit::FORBIDDEN,
        defaults: plans(Some(1_000), Some(20_000), Some(2_000_000)),
        value_max: 2_000_000, if_unset: Some(2_000_000),
    }
    /// REST API requests per second for the tenant, per API server. The operator's requests do not count.
    ApiRequestsPerSecond {
        name: "api_requests_per_second", unit: "requests per second",
        kind: LimitKind::Api, at_limit: at_limit::TOO_MANY_REQUESTS,
        defaults: all_plans(None),
        value_max: 1_000_000, if_unset: None,
    }
    /// Events kept in the event log, for up to 30 days.
    EventsKept {
        name: "events_kept", unit: "events",
        kind: LimitKind::History, at_limit: at_limit::EVENTS_KEPT,
        defaults: plans(Some(1_000), Some(100_000), Some(1_000_000)),
        value_max: 10_000_000, if_unset: Some(100_000),
    }
    /// Clients whose last-seen time is kept in the event log.
    ClientsRemembered {
        name: "clients_remembered", unit: "clients",
        kind: LimitKind::History, at_limit: at_limit::CLIENTS_REMEMBERED,
        defaults: plans(Some(1_000), Some(100_000), Some(2_000_000)),
        value_max: 10_000_000, if_unset: Some(100_000),
    }
    /// Integrations with HTTP endpoints, databases and other brokers.
    Integrations {
        name: "integrations", unit: "integrations",
        kind: LimitKind::Api, at_limit: at_limit::FORBIDDEN,
        defaults: plans(Some(2), Some(20), Some(200)),
        value_max: 1_000, if_unset: Some(200),
    }
}

impl LimitCode {
    /// Its row.
    pub fn row(self) -> &'static LimitRow {
        &LIMITS[self.index()]
    }

    /// Its name in REST, in reasons, in the database and in what nodes receive.
    pub fn name(self) -> &'static str {
        self.row().name
    }

    /// Its place in [`LIMITS`].
    pub const fn index(self) -> usize {
        self as usize
    }

    /// The limit that has this name.
    pub fn named(name: &str) -> Option<Self> {
        let row = LIMITS.iter().find(|row| row.name == name);
        row.map(|row| row.code)
    }
}

impl std::fmt::Display for LimitCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}

impl LimitRow {
    /// The sentence that a refused device or caller reads. `plan` is `None` if an override has set the value.
    pub fn reason(&self, value: u64, plan: Option<&str>) -> String {
        match plan {
            Some(plan) => format!("{} {value} reached on plan {plan}", self.name),
            None => format!("{} {value} reached, set by an override", self.name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What each built-in plan grants.
    fn granted(code: LimitCode) -> [Option<u64>; 4] {
        let LimitRow {
            defaults, if_unset, ..
        } = *code.row();
        [defaults.free, defaults.pro, defaults.enterprise, if_unset]
    }

    #[test]
    fn a_tenant_stores_ten_minutes_of_its_plans_rate_twice() {
        // A payload of 256 bytes, a long topic, and the fields that are stored with them.
        const MESSAGE_BYTES: u64 = 256 + 200 + 40;
        let rates = granted(LimitCode::PublishesPerSecond);
        for (rate, bytes) in rates.into_iter().zip(granted(LimitCode::SessionBytes)) {
            let needed = rate.map_or(u64::MAX, |rate| 2 * 600 * rate * MESSAGE_BYTES);
            assert!(bytes.unwrap_or(u64::MAX) >= needed);
        }
    }

    #[test]
    fn only_the_bytes_of_a_whole_tenant_bound_what_a_built_in_plan_stores() {
        use LimitCode::{QueueBytes, QueueMessages, RetainedMessages};
        for code in [QueueMessages, QueueBytes, RetainedMessages] {
            assert_eq!(granted(code), [None; 4], "{code}");
        }
    }

    #[test]
    fn built_in_plans_take_every_message_that_the_product_can() {
        use LimitCode::{PacketBytesMax, TopicBytesMax, TopicLevelsMax, WillBytesMax};
        for code in [PacketBytesMax, TopicBytesMax, TopicLevelsMax, WillBytesMax] {
            assert_eq!(granted(code), [Some(code.row().value_max); 4], "{code}");
        }
        let longest_will = u64::from(u16::MAX) + TopicBytesMax.row().value_max;
        assert!(WillBytesMax.row().value_max >= longest_will);
    }

    #[test]
    fn built_in_plans_keep_a_session_for_a_week() {
        for seconds in granted(LimitCode::SessionExpiryMaxSeconds) {
            assert!(seconds.is_none_or(|seconds| seconds >= 7 * DAY));
        }
    }
}
