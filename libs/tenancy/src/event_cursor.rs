//! Positions in a tenant's event log.

use std::fmt;
use std::str::FromStr;

use serde::de::Error as _;
use serde::{Deserialize, Serialize};

use crate::hex::decode_hex;

/// The first byte of the text. A log that is spread over several shards will need another form.
const FORM: u8 = 1;

/// A position between two events of a tenant's log. Its text is opaque to customers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventCursor(u64);

/// A text is not an [`EventCursor`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a cursor of the event log")]
pub struct EventCursorError;

impl EventCursor {
    /// Before every event.
    pub const START: Self = Self(0);
    /// Characters of its text.
    pub const TEXT_LEN: usize = 18;

    /// Right after the event with this sequence number.
    pub const fn after(sequence: u64) -> Self {
        Self(sequence)
    }

    /// Right before the event with this sequence number.
    pub const fn before(sequence: u64) -> Self {
        Self(sequence.saturating_sub(1))
    }

    /// The sequence number of the last event before this position.
    pub const fn last_sequence(self) -> u64 {
        self.0
    }

    /// The sequence number of the first event after this position.
    pub const fn next_sequence(self) -> u64 {
        self.0.saturating_add(1)
    }
}

impl fmt::Display for EventCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{FORM:02x}{:016x}", self.0)
    }
}

impl FromStr for EventCursor {
    type Err = EventCursorError;

    fn from_str(text: &str) -> Result<Self, EventCursorError> {
        let bytes = decode_hex(text).ok_or(EventCursorError)?;
        let sequence = bytes.strip_prefix(&[FORM]).ok_or(EventCursorError)?;
        let sequence = sequence.try_into().map_err(|_| EventCursorError)?;
        Ok(Self(u64::from_be_bytes(sequence)))
    }
}

impl Serialize for EventCursor {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for EventCursor {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_is_golden_and_no_other_text_is_a_cursor() {
        let (cursor, text) = (EventCursor::after(0x2a), "01000000000000002a");
        assert_eq!(cursor, EventCursor::before(0x2b));
        assert_eq!(serde_json::to_value(cursor).unwrap(), text);
        assert_eq!(
            (text.parse(), text.len()),
            (Ok(cursor), EventCursor::TEXT_LEN)
        );
        for wrong in [
            "",
            "42",
            "02000000000000002a",
            "01000000000000002a00",
            "01ä",
        ] {
            assert_eq!(wrong.parse::<EventCursor>(), Err(EventCursorError));
        }
    }
}
