//! How far a group has applied its log, and the size of its rows at that point.

use crate::bytes_io::Reader;
use crate::log::raft_types::{LogId, log_id};

/// The value of the row `KEY_APPLIED`: `term u64 | index u64 | group time u64 | live bytes u64?`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) applied: LogId,
    /// Group time: the largest time of any batch.
    pub(super) time_ms: u64,
    /// See [`Growth`]; `None` if unknown.
    pub(super) live_bytes: Option<u64>,
}

/// The first bytes are equal on all replicas. Then each replica stores its own count.
const COMMON_LEN: usize = 24;

impl Position {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut value = Vec::with_capacity(COMMON_LEN + 8);
        value.extend_from_slice(&self.applied.leader_id.term.to_le_bytes());
        value.extend_from_slice(&self.applied.index.to_le_bytes());
        value.extend_from_slice(&self.time_ms.to_le_bytes());
        if let Some(bytes) = self.live_bytes {
            value.extend_from_slice(&bytes.to_le_bytes());
        }
        value
    }

    pub(super) fn decode(value: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(value);
        let applied = log_id(reader.u64()?, reader.u64()?);
        let time_ms = reader.u64()?;
        // An older form ends here.
        let live_bytes = if reader.is_empty() {
            None
        } else {
            Some(reader.u64()?)
        };
        reader.is_empty().then_some(Self {
            applied,
            time_ms,
            live_bytes,
        })
    }

    /// The part of an encoded position that is equal on all replicas.
    pub(super) fn common(value: &[u8]) -> Option<&[u8]> {
        value.get(..COMMON_LEN)
    }
}

/// How much the rows of tenants have grown and shrunk, in bytes of keys and values.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Growth {
    added_bytes: usize,
    removed_bytes: usize,
}

impl Growth {
    /// Records that the value of `key` had `before` bytes and now has `now`; `None` if it does not
    /// exist.
    pub(super) fn note(&mut self, key: &[u8], before: Option<usize>, now: Option<usize>) {
        let row = |value: Option<usize>| value.map_or(0, |value| key.len() + value);
        self.removed_bytes += row(before);
        self.added_bytes += row(now);
    }

    /// The size of a range that had `bytes` before.
    pub(super) fn of(self, bytes: u64) -> u64 {
        let count = |bytes| u64::try_from(bytes).unwrap_or(u64::MAX);
        bytes
            .saturating_add(count(self.added_bytes))
            .saturating_sub(count(self.removed_bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_has_this_form_and_the_older_form_can_be_read() {
        let position = Position {
            applied: log_id(2, 3),
            time_ms: 4,
            live_bytes: Some(5),
        };
        let value = position.encode();
        let common = "020000000000000003000000000000000400000000000000";
        let golden = format!("{common}0500000000000000");
        assert_eq!(tessera_tenancy::encode_hex(&value), golden);
        assert_eq!(Position::decode(&value), Some(position));
        let older = Position::common(&value).unwrap();
        assert_eq!(tessera_tenancy::encode_hex(older), common);
        let uncounted = Position {
            live_bytes: None,
            ..position
        };
        assert_eq!(Position::decode(older), Some(uncounted));
        assert_eq!(uncounted.encode(), older);
        for len in [0, 23, 25, 31] {
            assert_eq!(Position::decode(&value[..len]), None, "{len} bytes");
        }
        assert_eq!(Position::decode(&[&value[..], &[0]].concat()), None);
    }
}
