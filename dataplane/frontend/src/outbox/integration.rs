//! Accounts for what a consumer of an integration gets. Only the bytes of messages are metered, so that a tenant without
//! devices has no usage.
//!
//! Each message of QoS 0 without a queue is written to the network, or counted as dropped. Encoded messages wait in several
//! buffers, which the end of a connection discards in several ways. So the lost ones are found as a difference: those accepted,
//! less those written.

use std::time::Duration;

use parking_lot::MutexGuard;
use tessera_mqtt::{Message, PacketType, packet_len};
use tessera_session::{Delivery, Grant};
use tessera_tenancy::integration::owner_of;

use super::{Outbox, State};
use crate::metrics::DropReason;

/// The bits of QoS in the first byte of a PUBLISH.
const QOS_BITS: u8 = 0b110;

/// Follows the packets on their way from the outbox to the network.
#[derive(Debug, Default)]
pub(super) struct Unwritten {
    qos0_messages: u64,
    /// Bytes that are left of the packet which is written in part.
    packet_rest: usize,
    /// The first byte of that packet.
    packet_first: u8,
}

impl Unwritten {
    /// The network has taken `written` of these bytes. A packet that begins in them has its whole fixed header there. Returns
    /// how many of them belong to messages.
    fn note_written(&mut self, bytes: &[u8], written: usize) -> usize {
        let (mut at, mut of_messages) = (0, 0);
        while at < written {
            if self.packet_rest == 0 {
                let packet = bytes.get(at..).unwrap_or_default();
                let Some((first, len)) = packet.first().zip(packet_len(packet)) else {
                    break;
                };
                (self.packet_first, self.packet_rest) = (*first, len);
            }
            let part = self.packet_rest.min(written - at);
            self.packet_rest -= part;
            at += part;
            if self.packet_first >> 4 == PacketType::Publish as u8 {
                of_messages += part;
                if self.packet_rest == 0 && self.packet_first & QOS_BITS == 0 {
                    self.qos0_messages = self.qos0_messages.saturating_sub(1);
                }
            }
        }
        of_messages
    }
}

impl State {
    fn unwritten_to_integration(&mut self) -> &mut Unwritten {
        let extras = self.extras.get_or_insert_default();
        extras.unwritten_to_integration.get_or_insert_default()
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
            state.unwritten_to_integration().qos0_messages += 1;
            self.counts.add_unbilled();
            self.wake_once(state);
        } else if delivery != Delivery::Closed {
            self.counts.add_to_backlog_drops(self.client(), 1);
        }
        delivery
    }

    /// Returns how many of the written bytes belong to messages.
    pub(super) fn note_written_to_integration(&self, bytes: &[u8], written: usize) -> usize {
        let mut state = self.state.lock();
        state
            .unwritten_to_integration()
            .note_written(bytes, written)
    }

    /// Counts the messages that are lost with the connection. Call it after the last write.
    pub(crate) fn count_unwritten_qos0(&self) {
        if self.is_integration() {
            let lost =
                std::mem::take(&mut self.state.lock().unwritten_to_integration().qos0_messages);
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
            let mut unwritten = Unwritten {
                qos0_messages: 2,
                ..Unwritten::default()
            };
            let mut of_messages = 0;
            for from in (0..bytes.len()).step_by(step) {
                let until = bytes.len().min(from + step);
                of_messages += unwritten.note_written(&bytes[from..], until - from);
                let left = u64::from(until < 5) + u64::from(until < bytes.len());
                assert_eq!(unwritten.qos0_messages, left, "{step} {until}");
            }
            assert_eq!(of_messages, bytes.len() - 2, "{step}");
        }
    }
}
