//! Packets with a [large](tessera_mqtt::Message::is_large) payload, which is not copied into the caller's buffer.
//!
//! ```text
//! the caller's buffer │ head · payload │ behind │ head · payload │ behind …
//! ```
//! The caller sends its buffer, and then the first large packet. QoS 0 messages that come meanwhile are encoded behind
//! that packet, and move into the buffer when it is sent. QoS 1 and 2 messages wait in the queue.

use std::collections::VecDeque;

use bytes::{Buf as _, Bytes, BytesMut};

/// The large packets that are not sent completely, in their order.
#[derive(Debug, Default)]
pub(super) struct LargePackets {
    packets: VecDeque<LargePacket>,
    /// Bytes of the packets that are not sent.
    unsent_bytes: usize,
    /// Bytes of what is behind them.
    behind_bytes: usize,
}

#[derive(Debug)]
struct LargePacket {
    head: Bytes,
    payload: Bytes,
    behind: BytesMut,
}

impl LargePackets {
    pub(super) fn is_empty(&self) -> bool {
        self.packets.is_empty()
    }

    pub(super) const fn bytes(&self) -> usize {
        self.unsent_bytes + self.behind_bytes
    }

    pub(super) const fn behind_bytes(&self) -> usize {
        self.behind_bytes
    }

    pub(super) fn push(&mut self, head: Bytes, payload: Bytes) {
        self.unsent_bytes += head.len() + payload.len();
        let behind = BytesMut::new();
        self.packets.push_back(LargePacket {
            head,
            payload,
            behind,
        });
    }

    /// Adds an encoded packet behind the last large one.
    pub(super) fn push_behind(&mut self, packet: &[u8]) {
        if let Some(last) = self.packets.back_mut() {
            last.behind.extend_from_slice(packet);
            self.behind_bytes += packet.len();
        }
    }

    /// What is not sent of the first packet: of its head, and of its payload.
    pub(super) fn first(&self) -> Option<[&Bytes; 2]> {
        self.packets
            .front()
            .map(|first| [&first.head, &first.payload])
    }

    /// So many bytes of the first packet were sent. `true`: that was all of it, and `out` has what was behind it.
    pub(super) fn advance(&mut self, mut sent: usize, out: &mut BytesMut) -> bool {
        let Some(first) = self.packets.front_mut() else {
            return false;
        };
        for unsent in [&mut first.head, &mut first.payload] {
            let len = sent.min(unsent.len());
            unsent.advance(len);
            sent -= len;
            self.unsent_bytes -= len;
        }
        if !first.payload.is_empty() {
            return false;
        }
        out.extend_from_slice(&first.behind);
        self.behind_bytes -= first.behind.len();
        self.packets.pop_front();
        true
    }
}
