//! What the front end counts for all tenants together.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};

use parking_lot::Mutex;
use tessera_mqtt::{PacketType, ProtocolVersion, ReasonCode};
use tessera_shard::Times;
use tessera_tenancy::LimitCode;

/// A number that only grows.
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    pub(crate) fn add(&self, more: u64) {
        if more > 0 {
            self.0.fetch_add(more, Ordering::Relaxed);
        }
    }

    /// The current value.
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A number that goes up and down.
#[derive(Debug, Default)]
pub struct Gauge(AtomicI64);

impl Gauge {
    pub(crate) fn add(&self, change: i64) {
        self.0.fetch_add(change, Ordering::Relaxed);
    }

    pub(crate) fn set(&self, count: usize) {
        let value = i64::try_from(count).unwrap_or(i64::MAX);
        self.0.store(value, Ordering::Relaxed);
    }

    /// The current value.
    pub fn get(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// The counters of one front end.
#[derive(Debug, Default)]
pub struct Metrics {
    /// Connections with an accepted CONNECT.
    pub connections: Gauge,
    /// Busy tenants that are throttled, so that quiet ones need not wait.
    pub tenants_throttled: Gauge,
    /// Tenants with limits and counts in memory, after the last round of the [`UsageMeter`](crate::UsageMeter).
    pub tenants_loaded: Gauge,
    /// CONNECT packets that were accepted.
    pub connects_accepted: Counter,
    /// CONNECT packets that were refused, and connections that never sent a valid one.
    pub connects_refused: Counter,
    /// Among them: devices that named no tenant, or one that does not exist. No tenant can be told of them.
    pub connects_without_tenant: Counter,
    /// Valid CONNECT packets, by their version and the reason code of their answer.
    pub connect_attempts: ConnectCounts,
    /// Leases of this node that were not renewed in time. Each range counts.
    pub leases_lapsed: Counter,
    /// PUBLISH packets received.
    pub messages_received: Counter,
    /// Messages written to clients.
    pub messages_delivered: Counter,
    /// Messages that a session did not get, by reason.
    pub messages_dropped: Drops,
    /// PUBLISH packets and wills that were refused, also if the client could not be told.
    pub publishes_refused: Counter,
    /// Bytes read from devices.
    pub bytes_received: Counter,
    /// Bytes written to devices.
    pub bytes_sent: Counter,
    /// How often limits of tenants were exceeded, until usage was last measured.
    pub limits_exceeded: LimitCounts,
    /// From handling a PUBLISH until its PUBACK or PUBREC may leave. A pause for the tenant's rate does not count.
    pub acknowledgement_times: Times,
    /// From handling a PUBLISH until it is written to a receiver, if it is not stored and the receiver has room. Messages
    /// that are written together get the time of the oldest one.
    pub direct_delivery_times: Times,
    /// The same through a stored queue, if the receiver was waiting for it. In whole milliseconds.
    pub stored_delivery_times: Times,
}

/// Answers to CONNECT, for each version of MQTT.
#[derive(Debug, Default)]
pub struct ConnectCounts([ReasonCounts; 3]);

impl ConnectCounts {
    /// The counts, each with the number of its version.
    pub fn by_version(&self) -> impl Iterator<Item = (&'static str, &ReasonCounts)> {
        ["3.1", "3.1.1", "5"].into_iter().zip(&self.0)
    }

    pub(crate) fn count(&self, version: ProtocolVersion, reason: ReasonCode) {
        let [v31, v311, v5] = &self.0;
        let counts = match version {
            ProtocolVersion::V31 => v31,
            ProtocolVersion::V311 => v311,
            ProtocolVersion::V5 => v5,
        };
        counts.0[usize::from(reason.as_u8())].add(1);
    }
}

/// A count for each reason code.
#[derive(Debug)]
pub struct ReasonCounts(Box<[Counter; 256]>);

impl Default for ReasonCounts {
    fn default() -> Self {
        Self(Box::new(std::array::from_fn(|_| Counter::default())))
    }
}

impl ReasonCounts {
    /// The count of each code that the standard lists for CONNACK, and of any other that was counted.
    pub fn of_connack(&self) -> impl Iterator<Item = (ReasonCode, u64)> {
        let with_count = |reason: &ReasonCode| (*reason, self.0[usize::from(reason.as_u8())].get());
        let all = ReasonCode::ALL.iter().map(with_count);
        all.filter(|(reason, count)| *count > 0 || reason.is_listed_for(PacketType::ConnAck))
    }
}

/// A count for each limit.
#[derive(Debug, Default)]
pub struct LimitCounts(Mutex<BTreeMap<LimitCode, u64>>);

impl LimitCounts {
    /// The count of one limit.
    pub fn get(&self, code: LimitCode) -> u64 {
        self.0.lock().get(&code).copied().unwrap_or(0)
    }

    pub(crate) fn add(&self, counts: &BTreeMap<LimitCode, u64>) {
        for (code, more) in counts {
            *self.0.lock().entry(*code).or_default() += more;
        }
    }
}

/// Why a message was dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DropReason {
    /// The queue of a persistent session was full. The tenant's setting decides whether the oldest message was
    /// dropped, or this one, or the publisher was refused.
    QueueFull,
    /// The client reads too slowly, and its outbox was full. Only for QoS 0.
    OutboxFull,
    /// The message is larger than the client's maximum packet size (MQTT-3.1.2-25).
    TooLarge,
    /// The message expired before it was stored or sent.
    Expired,
    /// The subscriber may not receive the message any more, or its publisher's messages were purged. A retained message is also
    /// withheld if its publisher may no longer publish it.
    NotAuthorized,
    /// The message is never accepted: the policy does not allow it, it is too large, its topic has too many levels,
    /// or no client may publish to its topic. Publishers with MQTT 3 are not told.
    Refused,
    /// The message was refused at one of the tenant's rates. A publisher at QoS 0 is not told.
    RateLimited,
    /// The message was not retained, because the tenant has as many retained messages or bytes as it may have.
    RetainedFull,
    /// The message was still queued when its session or shared subscription ended.
    SessionEnded,
    /// The message has QoS 0 and is for an integration whose consumer was not connected, or lost its connection before
    /// the message was written.
    Offline,
    /// The message has QoS 0 and is for the backlog of an integration, but the disk was full or the store did not respond.
    NotStored,
}

impl DropReason {
    /// All reasons, in the order of [`Drops`].
    pub const ALL: [Self; 11] = [
        Self::QueueFull,
        Self::OutboxFull,
        Self::TooLarge,
        Self::Expired,
        Self::NotAuthorized,
        Self::Refused,
        Self::RateLimited,
        Self::RetainedFull,
        Self::SessionEnded,
        Self::Offline,
        Self::NotStored,
    ];

    /// The name in figures and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::QueueFull => "queue_full",
            Self::OutboxFull => "outbox_full",
            Self::TooLarge => "too_large",
            Self::Expired => "expired",
            Self::NotAuthorized => "not_authorized",
            Self::Refused => "refused",
            Self::RateLimited => "rate_limited",
            Self::RetainedFull => "retained_full",
            Self::SessionEnded => "session_ended",
            Self::Offline => "offline",
            Self::NotStored => "not_stored",
        }
    }
}

/// The number of dropped messages for each reason.
#[derive(Debug, Default)]
pub struct Drops([Counter; DropReason::ALL.len()]);

impl Drops {
    /// The number for one reason.
    pub fn get(&self, reason: DropReason) -> u64 {
        self.0[reason as usize].get()
    }

    pub(crate) fn add(&self, reason: DropReason, more: u64) {
        self.0[reason as usize].add(more);
    }
}
