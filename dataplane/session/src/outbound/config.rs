//! What the client and the server allow for the messages to one client.

use tessera_mqtt::ProtocolVersion;

/// Who numbers the deliveries of QoS 1 and 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbering {
    /// This machine, for a transient session. PUBREC is answered with PUBREL at once.
    Own,
    /// The session's inbox. [`Grant::sequence`](super::Grant::sequence) is always set, and PUBREL is sent only after
    /// [`Outbound::release`](super::Outbound::release).
    Inbox,
}

/// The server's limits for each client's outbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OutboundBounds {
    /// While unacknowledged messages of QoS 1 and 2 have so many KiB, further ones wait, also if the client allows more.
    /// Each message counts in whole KiB, so this bounds their number too.
    pub window_kib_max: u16,
    /// A client with so many unacknowledged messages is busy. It gets a message only if that cannot wait or go to another client.
    pub busy_at: u16,
    /// While unacknowledged messages of shared subscriptions have so many bytes, further messages wait.
    pub lent_bytes_max: usize,
    /// How many messages may wait for the window.
    pub queue_messages_max: usize,
    /// Bytes of those messages. Each one costs [`QUEUED_MESSAGE_BYTES`](super::QUEUED_MESSAGE_BYTES) in addition.
    pub queue_bytes_max: usize,
    /// How many messages may be held behind a full queue, while their publishers wait.
    pub held_messages_max: usize,
    /// Bytes of those messages, counted in the same way. So many bytes of large QoS 0 messages may wait too.
    pub held_bytes_max: usize,
    /// If the caller's buffer has this many bytes, nothing more is written. One packet may exceed
    /// it.
    pub buffer_bytes_max: usize,
}

impl OutboundBounds {
    /// The defaults.
    pub const DEFAULT: Self = Self {
        window_kib_max: 8 * 1024,
        busy_at: 256,
        lent_bytes_max: usize::MAX,
        queue_messages_max: 1_000,
        queue_bytes_max: 1024 * 1024,
        held_messages_max: 1_000,
        held_bytes_max: 1024 * 1024,
        buffer_bytes_max: 256 * 1024,
    };
}

/// The configuration of [`Outbound`]. Created by
/// [`Inbound::outbound_config`](crate::Inbound::outbound_config).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OutboundConfig {
    /// The client's protocol version.
    pub version: ProtocolVersion,
    /// Who numbers the deliveries.
    pub numbering: Numbering,
    /// The client's Receive Maximum, or the server's [`inflight_max`](crate::ServerLimits::inflight_max) if that is smaller.
    pub receive_maximum: u16,
    /// The client's Maximum Packet Size in bytes.
    pub packet_bytes_max: u32,
    /// The client's Topic Alias Maximum.
    pub topic_alias_maximum: u16,
    /// The server's own limits.
    pub bounds: &'static OutboundBounds,
}
