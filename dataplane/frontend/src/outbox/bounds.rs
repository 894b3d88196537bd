//! How much may wait for one client.

use tessera_session::OutboundBounds;

/// KiB of the QoS 1 and 2 messages that a client may have without having acknowledged them. A consumer that writes in
/// batches acknowledges only after a thousand messages or more.
const WINDOW_KIB_MAX: u16 = 8 * 1024;
/// With so many unacknowledged messages, a member of a shared subscription loses its turn, and retained messages wait.
pub(crate) const BUSY_AT: u16 = 256;
/// Bytes that may wait to be written to one client. Above this, QoS 0 messages are dropped.
const OUTBOX_BYTES_MAX: usize = 256 * 1024;
/// QoS 1 and 2 messages that may wait until the client has acknowledged earlier ones.
pub(crate) const QUEUE_MESSAGES_MAX: usize = 10_000;
/// Bytes of those messages.
pub(crate) const QUEUE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Messages that may wait behind a full queue, and their publishers with them.
const HELD_MESSAGES_MAX: usize = 10_000;
/// Bytes of those messages.
const HELD_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The bounds of one client together.
pub(crate) static OUTBOX_BOUNDS: OutboundBounds = OutboundBounds {
    window_kib_max: WINDOW_KIB_MAX,
    busy_at: BUSY_AT,
    lent_bytes_max: usize::MAX,
    queue_messages_max: QUEUE_MESSAGES_MAX,
    queue_bytes_max: QUEUE_BYTES_MAX,
    held_messages_max: HELD_MESSAGES_MAX,
    held_bytes_max: HELD_BYTES_MAX,
    buffer_bytes_max: OUTBOX_BYTES_MAX,
};

/// Bytes that wait for one client are counted for the limit `memory_bytes` in steps of this size. So most messages change
/// no counter of the tenant.
pub(crate) const MEMORY_STEP_BYTES: usize = 8 * 1024;

/// The bounds of a client for which messages wait while its tenant is at `memory_bytes`.
pub(crate) static SCARCE_BOUNDS: OutboundBounds = OutboundBounds {
    lent_bytes_max: MEMORY_STEP_BYTES,
    queue_bytes_max: MEMORY_STEP_BYTES,
    buffer_bytes_max: MEMORY_STEP_BYTES,
    ..OUTBOX_BOUNDS
};

/// The same while the network takes no more bytes for it.
pub(crate) static BLOCKED_BOUNDS: OutboundBounds = OutboundBounds {
    buffer_bytes_max: 0,
    ..SCARCE_BOUNDS
};
