//! Recognizes a repeated PUBLISH of QoS 1 that arrived before the PUBACK of its message, but is handled after it.
//!
//! Some clients repeat an unacknowledged message every second on the same connection. While it waits for a rate, these copies wait
//! behind it. Each would use up the rate, so a fleet would never catch up. After the PUBACK, the same packet identifier stands for a new
//! message (MQTT-4.3.2-5), so the order of arrival decides.

use std::collections::BTreeMap;

use tessera_mqtt::PacketId;

/// The packets of QoS 1 with DUP that have arrived, and are not handled yet. They are numbered in their order.
#[derive(Debug, Default)]
pub(super) struct WaitingRepeats {
    handled: u64,
    arrived: u64,
    /// Messages that were acknowledged while such packets waited, with the number of the last of those.
    acknowledged: BTreeMap<PacketId, u64>,
}

impl WaitingRepeats {
    /// They are about to be counted again.
    pub(super) const fn forget_arrivals(&mut self) {
        self.arrived = self.handled;
    }

    pub(super) const fn note_arrived(&mut self, count: u64) {
        self.arrived += count;
    }

    pub(super) fn note_acknowledged(&mut self, packet_id: PacketId) {
        if self.arrived > self.handled {
            self.acknowledged.insert(packet_id, self.arrived);
        }
    }

    /// Takes the next PUBLISH of QoS 1. Returns whether it is a copy of a message that is acknowledged by now.
    pub(super) fn take(&mut self, packet_id: PacketId, dup: bool) -> bool {
        if !dup {
            self.acknowledged.remove(&packet_id);
            return false;
        }
        if self.handled == self.arrived {
            return false;
        }
        self.handled += 1;
        let last = self.acknowledged.get(&packet_id);
        let is_copy = last.is_some_and(|last| self.handled <= *last);
        if self.handled == self.arrived {
            self.acknowledged.clear();
        }
        is_copy
    }
}
