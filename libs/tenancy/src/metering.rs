//! What tenants have used, as nodes meter it and report it to the control plane.
//!
//! A [`MeterReport`] stays on the node's disk until it is accepted, so a later process may send it again. That is why it is
//! no [`Report`](crate::Report), whose numbers begin again with each process: it names the process that made it.

use serde::{Deserialize, Serialize};

use crate::ids::{MeterSourceId, TenantId};

/// What one tenant has used in some time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Meters {
    /// Messages that clients published, and that their rates and policies allowed.
    pub messages_in: u64,
    /// Messages that were written to clients.
    pub messages_out: u64,
    /// Messages that were dropped.
    pub messages_dropped: u64,
    /// Bytes of MQTT that were read from clients after their CONNECT.
    pub bytes_in: u64,
    /// Bytes of MQTT that were written to clients.
    pub bytes_out: u64,
    /// The durations of all connections together.
    pub connection_seconds: u64,
    /// The most connections at one moment.
    pub connections_peak: u64,
    /// The most bytes of queued and retained messages at one moment.
    pub stored_bytes_peak: u64,
}

impl Meters {
    /// Whether nothing was used.
    pub fn is_zero(&self) -> bool {
        *self == Self::default()
    }

    /// Adds the usage of another time or another node: counts are summed, and of peaks the larger one stays.
    pub fn merge(&mut self, other: Self) {
        *self = Self {
            messages_in: self.messages_in.saturating_add(other.messages_in),
            messages_out: self.messages_out.saturating_add(other.messages_out),
            messages_dropped: self.messages_dropped.saturating_add(other.messages_dropped),
            bytes_in: self.bytes_in.saturating_add(other.bytes_in),
            bytes_out: self.bytes_out.saturating_add(other.bytes_out),
            connection_seconds: self
                .connection_seconds
                .saturating_add(other.connection_seconds),
            connections_peak: self.connections_peak.max(other.connections_peak),
            stored_bytes_peak: self.stored_bytes_peak.max(other.stored_bytes_peak),
        };
    }
}

/// What some tenants have used on one node, within one window of time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeterReport {
    /// The process that metered it.
    pub source: MeterSourceId,
    /// 1, 2, 3, … for each source. Reports are sent in this order, and one counts only if its number is above all before.
    pub number: u64,
    /// When the window began, in Unix seconds by the node's clock.
    pub start: u64,
    /// When this request was sent, by the same clock. It tells the control plane how wrong that clock is.
    pub sent_at: u64,
    /// At most [`MeterReport::TENANTS_MAX`].
    pub tenants: Vec<MeteredTenant>,
}

impl MeterReport {
    /// The length of a window. Windows begin at multiples of it.
    pub const WINDOW_SECONDS: u64 = 300;
    /// Tenants in one report.
    pub const TENANTS_MAX: usize = 500;
    /// Bytes of one report as JSON.
    pub const BYTES_MAX: usize = 1 << 20;

    /// The start of the window that contains this moment.
    pub const fn window_of(unix_seconds: u64) -> u64 {
        unix_seconds - unix_seconds % Self::WINDOW_SECONDS
    }
}

/// One tenant in a [`MeterReport`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeteredTenant {
    /// Which one.
    pub tenant: TenantId,
    /// What no other report has of it.
    pub meters: Meters,
}

#[cfg(test)]
mod tests {
    use super::*;

    const METERS: Meters = Meters {
        messages_in: 1,
        messages_out: 2,
        messages_dropped: 3,
        bytes_in: 4,
        bytes_out: 5,
        connection_seconds: 6,
        connections_peak: 7,
        stored_bytes_peak: 8,
    };

    #[test]
    fn the_wire_form_is_golden() {
        let report = MeterReport {
            source: MeterSourceId::from_bytes([0; 16]),
            number: 9,
            start: 600,
            sent_at: 661,
            tenants: vec![MeteredTenant {
                tenant: TenantId::from_bytes([0; 16]),
                meters: METERS,
            }],
        };
        let golden = concat!(
            r#"{"source":"src_00000000000000000000000000","number":9,"start":600,"sent_at":661,"tenants":["#,
            r#"{"tenant":"ten_00000000000000000000000000","meters":{"messages_in":1,"messages_out":2,"#,
            r#""messages_dropped":3,"bytes_in":4,"bytes_out":5,"connection_seconds":6,"connections_peak":7,"#,
            r#""stored_bytes_peak":8}}]}"#
        );
        assert_eq!(serde_json::to_string(&report).unwrap(), golden);
        assert_eq!(serde_json::from_str::<MeterReport>(golden).unwrap(), report);
    }

    #[test]
    fn a_meter_of_another_version_is_ignored_and_a_missing_one_is_zero() {
        let read: Meters = serde_json::from_str(r#"{"bytes_in":4,"lookups":9}"#).unwrap();
        let expected = Meters {
            bytes_in: 4,
            ..Meters::default()
        };
        assert_eq!(read, expected);
    }

    #[test]
    fn merging_sums_counts_and_keeps_the_larger_peak() {
        let mut merged = METERS;
        merged.merge(Meters {
            messages_in: u64::MAX,
            connections_peak: 6,
            stored_bytes_peak: 9,
            ..METERS
        });
        let expected = Meters {
            messages_in: u64::MAX,
            messages_out: 4,
            messages_dropped: 6,
            bytes_in: 8,
            bytes_out: 10,
            connection_seconds: 12,
            connections_peak: 7,
            stored_bytes_peak: 9,
        };
        assert_eq!(merged, expected);
    }
}
