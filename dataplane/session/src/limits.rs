//! What the server allows one connection.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{Message, Qos};

use crate::refusal::Violation;

/// How many QoS 2 packet identifiers of a client may wait for PUBREL, over all its connections. A
/// stored session keeps as many. They do not stop the server from reading, because otherwise PUBREL
/// could not be read. A client that exceeds the limit is disconnected (0x93).
pub const UNRELEASED_IDENTIFIERS_MAX: usize = 1_024;

/// Limit for unanswered messages if the caller handles packets although it should not.
pub const UNANSWERED_MAX: usize = 65_535;

/// How many topic aliases the server uses towards one client, also if the client allows more. Each
/// one stores its topic.
pub const OUTBOUND_ALIASES_MAX: u16 = 32;

/// What the server allows one connection. The caller derives it from the listener and the settings
/// of the tenant. [`Inbound`](crate::Inbound) announces it in CONNACK and enforces it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerLimits {
    /// How many PUBLISH packets of QoS 1 and 2 may be unacknowledged, 1 to 65,535. While there are
    /// as many, the server does not read from the client
    /// ([`Inbound::wants_packets`](crate::Inbound::wants_packets)).
    pub receive_maximum: u16,
    /// How many messages to the client may be unacknowledged, also if it allows more. A version 3 client cannot set a limit.
    pub inflight_max: u16,
    /// Size of the largest packet in bytes. The decoder enforces it. Here it is only announced.
    pub packet_bytes_max: u32,
    /// How many topic aliases a client may use; 0: none.
    pub topic_alias_maximum: u16,
    /// The highest QoS for messages, wills and subscriptions.
    pub maximum_qos: Qos,
    /// The longest keep alive. A client of version 5 that asks for a longer one, or for none, gets
    /// this one. In version 3 the server cannot change the client's keep alive.
    pub keep_alive_max_seconds: Option<u16>,
    /// How long a session may exist without a connection; `u32::MAX`: for ever. A version 3 client
    /// with clean session 0 gets this value.
    pub session_expiry_max_seconds: u32,
    /// Longest client identifier in bytes.
    pub client_id_bytes_max: usize,
    /// Largest will in bytes.
    pub will_bytes_max: usize,
    /// The longest Message Expiry Interval. A message without one gets it too.
    pub message_expiry_max_seconds: Option<u32>,
    /// How many levels a topic name may have.
    pub topic_levels_max: usize,
    /// Longest topic name in bytes.
    pub topic_bytes_max: usize,
    /// How many filters of one SUBSCRIBE are accepted. Further ones are refused (0x97).
    pub filters_per_packet_max: usize,
    /// Whether messages may be retained.
    pub retain_available: bool,
    /// Whether filters may contain wildcards.
    pub wildcards_available: bool,
    /// Whether subscriptions may be shared.
    pub shared_available: bool,
    /// Whether a SUBSCRIBE may contain a subscription identifier.
    pub subscription_ids_available: bool,
    /// The longest time between the opening of the connection and an accepted CONNECT.
    pub connect_timeout: Duration,
    /// Counts what these limits refuse.
    pub refusals: RefusalCounter,
}

/// Gets the name of a limit or setting each time that it refuses something. By default, nothing is counted.
#[derive(Clone, Default)]
pub struct RefusalCounter(Option<Arc<CountRefusal>>);

type CountRefusal = dyn Fn(&str) + Send + Sync;

impl RefusalCounter {
    /// One that calls this function.
    pub fn new(count: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(count)))
    }

    /// Does nothing for a violation that no limit or setting has caused.
    #[cold]
    pub(crate) fn count(&self, violation: &Violation) {
        if let (Some(count), Some(name)) = (&self.0, violation.limit_name()) {
            count(name);
        }
    }
}

impl fmt::Debug for RefusalCounter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RefusalCounter")
    }
}

/// Limits are the same whoever counts their refusals.
impl PartialEq for RefusalCounter {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for RefusalCounter {}

impl ServerLimits {
    pub(crate) fn shorten_expiry(&self, message: &mut Message) {
        if let Some(max) = self.message_expiry_max_seconds {
            message.expiry_seconds = Some(message.expiry_seconds.unwrap_or(max).min(max));
        }
    }
}

impl Default for ServerLimits {
    fn default() -> Self {
        Self {
            receive_maximum: 100,
            inflight_max: u16::MAX,
            packet_bytes_max: 1024 * 1024,
            topic_alias_maximum: 16,
            maximum_qos: Qos::ExactlyOnce,
            keep_alive_max_seconds: None,
            session_expiry_max_seconds: 24 * 60 * 60,
            client_id_bytes_max: 256,
            will_bytes_max: usize::MAX,
            message_expiry_max_seconds: None,
            topic_levels_max: 32,
            topic_bytes_max: 1024,
            filters_per_packet_max: 1_024,
            retain_available: true,
            wildcards_available: true,
            shared_available: true,
            subscription_ids_available: true,
            connect_timeout: Duration::from_secs(10),
            refusals: RefusalCounter::default(),
        }
    }
}
