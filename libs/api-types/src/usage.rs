//! What tenants have used.

use serde::{Deserialize, Serialize};
use tessera_tenancy::Meters;
use time::OffsetDateTime;
use utoipa::ToSchema;

/// What was used in some time: one point of a time series, or with `by=tenant` the sum of one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "start": "2027-01-01T00:00:00Z", "end": "2027-01-01T00:05:00Z", "messages_in": 600, "messages_out": 1200,
    "messages_dropped": 0, "bytes_in": 48000, "bytes_out": 98400, "connection_seconds": 3600,
    "connections_peak": 12, "stored_bytes_peak": 4096,
})))]
pub struct Usage {
    /// The first moment of that time.
    #[serde(with = "time::serde::rfc3339")]
    pub start: OffsetDateTime,
    /// The first moment after it.
    #[serde(with = "time::serde::rfc3339")]
    pub end: OffsetDateTime,
    /// With `by=tenant`: the id of the tenant. It may have been deleted since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// With `by=tenant`: its slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant_slug: Option<String>,
    /// Messages that clients published, and that their rates and policies allowed.
    pub messages_in: u64,
    /// Messages that were written to clients.
    pub messages_out: u64,
    /// Messages that were dropped, or refused by a policy.
    pub messages_dropped: u64,
    /// Bytes of MQTT that were read from clients after their CONNECT, without TLS and WebSocket.
    pub bytes_in: u64,
    /// Bytes of MQTT that were written to clients.
    pub bytes_out: u64,
    /// The durations of all connections together.
    pub connection_seconds: u64,
    /// The most connections at one moment. For several tenants: the sum of their peaks.
    pub connections_peak: u64,
    /// The most bytes of queued and retained messages at one moment. For several tenants: the sum of their peaks of that day.
    pub stored_bytes_peak: u64,
}

impl Usage {
    /// For the server: the SDK does not export the type of the meters.
    #[doc(hidden)]
    #[must_use]
    pub const fn new(start: OffsetDateTime, end: OffsetDateTime, meters: Meters) -> Self {
        Self {
            start,
            end,
            tenant: None,
            tenant_slug: None,
            messages_in: meters.messages_in,
            messages_out: meters.messages_out,
            messages_dropped: meters.messages_dropped,
            bytes_in: meters.bytes_in,
            bytes_out: meters.bytes_out,
            connection_seconds: meters.connection_seconds,
            connections_peak: meters.connections_peak,
            stored_bytes_peak: meters.stored_bytes_peak,
        }
    }
}
