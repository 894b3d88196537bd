//! Accounts for the messages of QoS 0 that a consumer of an integration gets without a queue.
//!
//! Each is written to the network, or counted as dropped. Encoded messages wait in several buffers, which the end of a
//! connection discards in several ways. So the lost ones are found as a difference: those accepted, less those written.

use std::time::Duration;

use parking_lot::MutexGuard;
use tessera_mqtt::{Message, PacketType, packet_len};
use tessera_session::{Delivery, Grant};
use tessera_tenancy::integration::owner_of;

use super::{Outbox, State};
use crate::metrics::DropReason;

/// The bits of QoS in the first byte of a PUBLISH.
const QOS_BITS: u8 = 0b110;

/// The messages of QoS 0 between the outbox and the network.
#[derive(Debug, Default)]
pub(super) struct UnwrittenQos0 {
    messages: u64,
    /// Bytes that are left of the packet which is written in part.
    packet_rest: usize,
    /// Whether that packet is one of the messages.
    is_packet_qos0: bool,
}

impl UnwrittenQos0 {
    /// The network has taken `written` of these bytes. A packet that begins in them has its whole fixed header there.
    fn note_written(&mut self, bytes: &[u8], written: usize) {
        let mut at = 0;
        while at < written {
            if self.packet_rest == 0 {
                let packet = bytes.get(at..).unwrap_or_default();
                let Some((first, len)) = packet.first().zip(packet_len(packet)) else {
                    return;
                };
                let is_publish = first >> 4 == PacketType::Publish as u8;
                self.is_packet_qos0 = is_publish && first & QOS_BITS == 0;
                self.packet_rest = len;
            }
            let part = self.packet_rest.min(written - at);
            self.packet_rest -= part;
            at += part;
            if self.packet_rest == 0 && self.is_packet_qos0 {
                self.messages = self.messages.saturating_sub(1);
            }
        }
    }
}

impl State {
    fn unwritten_qos0(&mut self) -> &mut UnwrittenQos0 {
        let extras = self.extras.get_or_insert_default();
        extras.unwritten_qos0.get_or_insert_default()
    }
}

impl Outbox {
    /// Whether the client belongs to an integration. It takes no lock.
    #[inline]
    pub(super) fn is_integration(&self) -> bool {
        owner_of(self.client().as_bytes()).is_some()
    }

    /// Delivers a message of QoS 0 to an integration. It is not billed, because no acknowledgement says whether the worker had
    /// to drop it.
    #[inline(never)]
    pub(super) fn deliver_to_integration(
        &self,
        mut state: MutexGuard<'_, State>,
        copy: (&Message, &Grant<'_>),
        now: Duration,
    ) -> Delivery {
        let delivery = self.encode_live(&mut state, copy, None, now);
        if delivery == Delivery::Written {
            state.unwritten_qos0().messages += 1;
            self.counts.add_unbilled();
            self.wake_once(state);
        } else if delivery != Delivery::Closed {
            self.counts.add_to_backlog_drops(self.client(), 1);
        }
        delivery
    }

    /// The network has taken `written` of these bytes, which follow those that it took before.
    #[inline]
    pub(crate) fn note_written(&self, bytes: &[u8], written: usize) {
        if self.is_integration() {
            let mut state = self.state.lock();
            state.unwritten_qos0().note_written(bytes, written);
        }
    }

    /// Counts the messages that are lost with the connection. Call it after the last write.
    pub(crate) fn count_unwritten_qos0(&self) {
        if self.is_integration() {
            let lost = std::mem::take(&mut self.state.lock().unwritten_qos0().messages);
            let counts = &self.counts;
            counts.add_dropped_of_integration(DropReason::Offline, lost, self.client(), None);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_counts_as_written_with_its_last_byte_however_the_network_takes_it() {
        // QoS 0, PINGRESP, QoS 1 with a payload that looks like a header, and retained QoS 0.
        let bytes = b"\x30\x03\0\x01t\xd0\0\x32\x07\0\x01t\0\x01\x30\0\x31\x03\0\x01t";
        for step in 1..=bytes.len() {
            let mut unwritten = UnwrittenQos0 {
                messages: 2,
                ..UnwrittenQos0::default()
            };
            for from in (0..bytes.len()).step_by(step) {
                let until = bytes.len().min(from + step);
                unwritten.note_written(&bytes[from..], until - from);
                let left = u64::from(until < 5) + u64::from(until < bytes.len());
                assert_eq!(unwritten.messages, left, "{step} {until}");
            }
        }
    }
}
