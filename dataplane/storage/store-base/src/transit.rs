//! The time that a message needs from the node of its publisher to a shard. It counts against the message's expiry.

/// No message needs longer, because its proposer gives it up. A longer time means that the clocks of the nodes differ.
const TRANSIT_MS_MAX: u64 = 10_000;

/// How long a message was in transit. `sent_at_ms` is the Unix time of its sender, and `stored_at_ms` that of the shard.
pub fn transit_ms(sent_at_ms: u64, stored_at_ms: u64) -> u64 {
    stored_at_ms.saturating_sub(sent_at_ms).min(TRANSIT_MS_MAX)
}
