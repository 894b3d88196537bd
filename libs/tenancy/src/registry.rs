//! The one registry of limits and settings. A limit bounds what a tenant may use; a setting says how it behaves.
//!
//! # Adding a row
//! Add it (a limit in `limit_rows`, a setting below), and the line that asks for it: [`LimitValues::get`](crate::LimitValues::get), or the new field of
//! [`TenantSettings`]. All else follows: plans, REST and its document, the command line, the database, what nodes
//! receive and store, and the page of limits. The tests that go through all rows ask for a case of the new one.
//!
//! # Upgrades
//! Values are stored and sent by name. Control planes and nodes of other versions may not know a row:
//! - If a limit was never set, its `if_unset` holds. Choose what holds today, so that an upgrade restricts nobody.
//! - A setting has one `default`, which all tenants follow that have not chosen. To change it, see
//!   [`SettingValues::for_nodes`](crate::SettingValues::for_nodes).
//! - A name that a version does not know is kept for the next version, and has no effect.
//! - A number above `value_max` counts as `value_max`.
//!
//! Never give a name another meaning, and never use the name of a row that is gone.

use serde::{Deserialize, Serialize};

#[macro_use]
mod generate;

mod at_limit;
mod limit_rows;
#[cfg(test)]
mod page;

pub use at_limit::AtLimit;
pub use limit_rows::{LIMIT_COUNT, LIMITS, LimitCode, LimitKind, LimitRow, PlanDefaults};

/// One setting: all that the product says of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SettingRow {
    /// Its name in REST, in the database and in what nodes receive.
    pub name: &'static str,
    /// What the type of its values is called in the API document.
    pub type_name: &'static str,
    /// What it decides, for people.
    pub doc: &'static str,
    /// Its values, in words.
    pub values: &'static [&'static str],
    /// The value of every tenant that has not chosen one.
    pub default: &'static str,
}

settings! {
    /// How messages are distributed within a shared subscription. Connected members are preferred. Ordered groups
    /// (`$oshare`) are always sticky.
    shared_subscription_strategy: SharedSubscriptionStrategy, default: RoundRobin, values: {
        /// A random member.
        Random = "random",
        /// Each member in turn.
        RoundRobin = "round_robin",
        /// All messages from one publisher go to the same member, in order.
        Sticky = "sticky",
    }

    /// What happens when the tenant's storage, or one queue, is full. It also holds for the backlogs of integrations.
    queue_overflow: QueueOverflow, default: Wait, values: {
        /// Nothing that was acknowledged is dropped. Expired messages and those of QoS 0 give way, and then
        /// publishers at QoS 1 or 2 wait and stay connected.
        Wait = "wait",
        /// The oldest messages are dropped.
        DropOldest = "drop_oldest",
        /// The new message is dropped.
        DropNewest = "drop_newest",
        /// Nothing is dropped: publishers at QoS 1 or 2 are refused (MQTT 5: 0x97; MQTT 3: closed) and may try
        /// again.
        RefusePublisher = "refuse_publisher",
    }
    /// The MQTT versions that clients can use. Others get CONNACK 0x84 (MQTT 3: 0x01).
    protocol_versions: ProtocolVersions, default: All, values: {
        /// 3.1, 3.1.1 and 5.
        All = "all",
        /// 3.1 and 3.1.1.
        Only3 = "only_3",
        /// 3.1.1 and 5.
        From311 = "from_3_1_1",
        /// 5.
        Only5 = "only_5",
    }
    /// The highest QoS for publishing and subscribing. A message with a higher QoS ends the connection with 0x9B
    /// (MQTT 3: it is acknowledged and dropped).
    maximum_qos: MaximumQos, default: ExactlyOnce, values: {
        /// QoS 0.
        AtMostOnce = "0",
        /// QoS 1.
        AtLeastOnce = "1",
        /// QoS 2.
        ExactlyOnce = "2",
    }
    /// Whether clients can publish retained messages. If not, doing so ends the connection with 0x9A (MQTT 3: it is
    /// acknowledged and dropped).
    retain_available: RetainAvailable, default: Yes, values: {
        /// Allowed.
        Yes = "yes",
        /// Not allowed.
        No = "no",
    }
    /// Whether new subscriptions can use wildcards. If not, they get SUBACK 0xA2 (MQTT 3: 0x80).
    wildcard_subscriptions_available: WildcardSubscriptionsAvailable, default: Yes, values: {
        /// Allowed.
        Yes = "yes",
        /// Not allowed.
        No = "no",
    }
    /// Whether new subscriptions can be shared. If not, they get SUBACK 0x9E (MQTT 3: 0x80).
    shared_subscriptions_available: SharedSubscriptionsAvailable, default: Yes, values: {
        /// Allowed.
        Yes = "yes",
        /// Not allowed.
        No = "no",
    }
    /// Whether new subscriptions can have an identifier. If not, they get SUBACK 0xA1.
    subscription_ids_available: SubscriptionIdsAvailable, default: Yes, values: {
        /// Allowed.
        Yes = "yes",
        /// Not allowed.
        No = "no",
    }
    /// Whether clients are slowed down or refused above a rate limit, and while the broker is busy or out of disk space.
    over_rate: OverRate, default: Wait, values: {
        /// A CONNECT is refused. After a second, QoS 1 and 2 of MQTT 5 are refused, and QoS 0 is dropped.
        Refuse = "refuse",
        /// Messages and CONNECTs wait, because most clients never repeat what was refused.
        Wait = "wait",
    }
    /// Which authentication methods can take over a session with the same username. Others get CONNACK 0x85
    /// (MQTT 3: 0x02).
    session_handover: SessionHandover, default: CredentialsAndAuthorities, values: {
        /// None: only the credential, issuer, authority or login webhook that began a session.
        SameLogin = "same_login",
        /// Credentials and certificate authorities.
        CredentialsAndAuthorities = "credentials_and_authorities",
        /// Also token issuers and login webhooks. Choose it only if their users cannot pick the names of others.
        AllLogins = "all_logins",
    }
    /// What happens when a policy allows only some of a subscription's topics. Such a shared subscription is always
    /// refused.
    wide_subscriptions: WideSubscriptions, default: Refuse, values: {
        /// It gets SUBACK 0x87 (MQTT 3: 0x80).
        Refuse = "refuse",
        /// It is granted, and gets only the messages that the policy allows, as in mosquitto.
        Filter = "filter",
    }
    /// Records when clients connect and disconnect, and when each was last seen.
    event_log: EventLog, default: On, values: {
        /// Events go only to webhooks, from memory, so a crash loses some. Switching the log off removes it.
        Off = "off",
        /// Events of later connections are stored, and also published below `$SYS/events/`.
        On = "on",
    }
    /// How many QoS 1 and 2 messages a client is sent before it must acknowledge one. With `auto`, only their size
    /// and the client's Receive Maximum apply. Choose a number for constrained MQTT 3 devices.
    max_inflight: MaxInflight, default: Auto, values: {
        /// Up to 8,192 small messages, or 8 MiB.
        Auto = "auto",
        /// One message.
        One = "1",
        /// Five messages.
        Five = "5",
        /// Ten messages.
        Ten = "10",
        /// Twenty messages.
        Twenty = "20",
        /// A hundred messages.
        Hundred = "100",
        /// A thousand messages.
        Thousand = "1000",
    }
    /// Whether messages of QoS 0 wait in the backlog of an integration. With `live`, they are dropped and counted
    /// while the integration is paused, restarts or cannot keep up.
    integration_qos0: IntegrationQos0, default: Queue, values: {
        /// They are not stored, and reach only a consumer that is connected and has room.
        Live = "live",
        /// They are stored like messages of QoS 1, and count for the same limits.
        Queue = "queue",
    }
}

impl SettingRow {
    /// The setting that has this name.
    pub fn named(name: &str) -> Option<&'static Self> {
        SETTINGS.iter().find(|row| row.name == name)
    }
}
