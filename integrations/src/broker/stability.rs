//! Learns from how the last connections to a broker have ended.

use std::time::Duration;

use tessera_sdk::mqtt::Closed;

/// A connection that has lasted so long ends a series of failures.
pub(crate) const STABLE_AFTER: Duration = Duration::from_secs(10);
/// After so many shorter connections in a row, something keeps ending them.
const SHORT_CONNECTIONS_MAX: u32 = 3;
/// A frozen node is noticed after twice this time.
const PING_INTERVAL: Duration = Duration::from_secs(3);
/// A node that falls silent so soon after connecting is more likely overloaded than frozen.
const OVERLOADED_WITHIN: Duration = Duration::from_mins(1);

#[derive(Debug, Default)]
pub(crate) struct Stability {
    short_connections: u32,
    early_silences: u32,
}

impl Stability {
    pub(crate) fn note_closed(&mut self, lasted: Duration, how: &Closed) {
        let count = |count: u32, counts: bool| if counts { count.saturating_add(1) } else { 0 };
        self.short_connections = count(self.short_connections, lasted < STABLE_AFTER);
        let is_early_silence = *how == Closed::Silent && lasted < OVERLOADED_WITHIN;
        self.early_silences = count(self.early_silences, is_early_silence);
    }

    pub(crate) const fn is_flapping(&self) -> bool {
        self.short_connections >= SHORT_CONNECTIONS_MAX
    }

    /// It grows while a node is overloaded, because new connections would add to the load.
    pub(crate) fn ping_interval(&self) -> Duration {
        PING_INTERVAL * 2_u32.pow(self.early_silences.min(3))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_series_of_early_ends_counts() {
        let mut stability = Stability::default();
        for _ in 0..SHORT_CONNECTIONS_MAX {
            assert!(!stability.is_flapping());
            stability.note_closed(PING_INTERVAL * 2, &Closed::Silent);
        }
        assert!(stability.is_flapping());
        assert_eq!(stability.ping_interval(), PING_INTERVAL * 8);
        stability.note_closed(OVERLOADED_WITHIN, &Closed::Silent);
        assert!(!stability.is_flapping());
        assert_eq!(stability.ping_interval(), PING_INTERVAL);
    }
}
