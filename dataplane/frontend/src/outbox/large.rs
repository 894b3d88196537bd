//! How the connection's task sends a packet with a large payload, which is not in the outbox's buffer.
//!
//! The packet becomes **due** when the task has taken everything before it. From then on the task writes it in parts,
//! straight from the payload that all receivers share.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::{Outbox, State};

/// Bytes that are written in one turn of the connection.
const PART_BYTES: usize = 128 * 1024;

impl Outbox {
    /// Whether the connection's task has a large packet to write.
    pub(crate) fn is_large_packet_due(&self) -> bool {
        self.wake.is_large_packet_due.load(Ordering::Relaxed)
    }

    /// The next bytes of the large packet that is due. `None`: the connection ends, so the packet is given up.
    pub(crate) fn next_part(&self) -> Option<Bytes> {
        let state = self.state.lock();
        let Some([head, payload]) = state.outbound.large_packet().filter(|_| !state.ended) else {
            self.wake
                .is_large_packet_due
                .store(false, Ordering::Relaxed);
            return None;
        };
        let remaining = if head.is_empty() { payload } else { head };
        Some(remaining.slice(..remaining.len().min(PART_BYTES)))
    }

    /// So many bytes of [`next_part`](Self::next_part) were written. `true`: the packet is complete.
    pub(crate) fn note_part_sent(&self, bytes: usize) -> bool {
        self.note_reading();
        let is_complete = self.with(|outbound, out| outbound.advance_large_packet(bytes, out));
        if is_complete {
            self.wake
                .is_large_packet_due
                .store(false, Ordering::Relaxed);
            // No other signal tells of the messages that have waited for it.
            self.wake.set();
        }
        is_complete
    }

    /// Call it when the buffer was taken, and a large packet waits.
    #[cold]
    pub(super) fn make_large_packet_due(self: &Arc<Self>, state: &mut State) {
        if self.is_large_packet_due() || !state.buffer.is_empty() || state.ended {
            return;
        }
        let remaining = state.outbound.large_packet().into_iter().flatten();
        let bytes = remaining.map(Bytes::len).sum();
        if !self.counts.limits.limits_sending() || self.charge_within_rates(state, bytes) {
            self.wake.is_large_packet_due.store(true, Ordering::Relaxed);
        }
    }
}
