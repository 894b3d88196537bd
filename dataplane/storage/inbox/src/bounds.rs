//! Upper limits of one session and of one command. They are the same on every replica: whoever
//! changes one changes what a command does.

use crate::keys::is_shared;

/// Subscriptions of one session.
pub const SUBSCRIPTIONS_MAX: u32 = 10_000;

/// Rows that one command about subscriptions touches, besides a few that each command touches. More
/// subscriptions need several commands.
pub(crate) const SUBSCRIPTION_ROWS_MAX: usize = 990;

/// Rows that one subscription needs: its own, and the one of its shared queue.
pub(crate) fn rows_of_filter(filter: &[u8]) -> usize {
    1 + usize::from(is_shared(filter))
}

/// QoS 2 packet identifiers of messages from the client that one session keeps until their PUBREL.
pub(crate) const PACKET_IDS_MAX: usize = 1_024;

/// Queues that one command touches. Each needs up to three rows, so together with
/// [`OVERFLOW_ROWS_MAX`] a command stays below 1,000 rows. A message for more queues needs several
/// commands.
pub(crate) const TARGETS_MAX: usize = 240;

/// Rows that one insert command changes to make room. If this does not make enough room for a
/// message, the message is dropped. This happens if the limit of the queue was lowered a lot, or if
/// the message has to replace many much smaller ones.
pub(crate) const OVERFLOW_ROWS_MAX: usize = 256;

/// Queues of one command if full ones drop their oldest messages. They share [`OVERFLOW_ROWS_MAX`] and
/// [`REMOVED_BLOCKS_MAX`], which must be enough for two batches of each.
pub(crate) const DROPPING_TARGETS_MAX: usize = 80;
const _: () = assert!(2 * DROPPING_TARGETS_MAX < REMOVED_BLOCKS_MAX);

/// Rows of an ended session, or of acknowledged messages, that one step removes.
pub(crate) const REMOVED_ROWS_MAX: usize = 400;

/// Messages that one command discards. Each may change a batch, and remove a block with its two rows.
pub(crate) const DISCARDED_MAX: usize = 192;

/// Sessions whose acknowledgements share a command.
pub(crate) const ACKNOWLEDGED_SESSIONS_MAX: usize = 64;

/// Steps of one session's QoS 2 handshakes that share a command.
pub const QOS2_STEPS_MAX: usize = 32;

/// Messages that one command moves from one queue to another. Each touches up to two batches and a
/// mark. The command ends after the batch that reaches this number.
pub(crate) const MOVED_MAX: usize = 200;

/// Blocks that one step removes, with two rows each. The step ends after the batch that reaches
/// this number.
pub(crate) const REMOVED_BLOCKS_MAX: usize = 200;

/// Bytes of the keys and values that one step reads.
pub(crate) const REMOVED_BYTES_MAX: usize = 512 * 1024;

/// Messages share a block up to this size. A larger message has a block of its own. The next
/// message of the same log entry rewrites the block, so this is also the most that a small message
/// can cost.
pub(crate) const BLOCK_BYTES_MAX: usize = 8 * 1024;

/// How many sequence numbers without an acknowledgement can be on their way to a client. After this
/// many, packet identifiers repeat.
pub(crate) const SPAN_MAX: u64 = 65_535;

/// Value of a target's `sent_below` if the node that inserts the message does not have the client's
/// connection. Then [`SPAN_MAX`] messages count as sent, from the first one in the queue on.
pub(crate) const SENT_UNKNOWN: u64 = u64::MAX;

/// The same, but from the first one that the client has not acknowledged, which may have been dropped. So the span does not move
/// along with the dropped messages, each of which would need a mark.
pub(crate) const SENT_WITHIN_SPAN: u64 = u64::MAX - 1;

/// Stored wills of one client: one of the present connection, the others still to be published.
pub(crate) const WILLS_MAX: usize = 16;

/// If the server failed and not the client, a will waits at least so long: the client can come
/// back.
pub(crate) const WILL_GRACE_MS: u64 = 5_000;

/// Events of a partition that one command adds to the log of its tenant. Each changes up to eight rows.
pub(crate) const IMPORTED_EVENTS_MAX: usize = 100;
