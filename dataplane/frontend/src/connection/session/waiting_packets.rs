//! The bytes that a client has sent behind a packet which waits for a rate.
//!
//! Pings and the acknowledgements of deliveries are taken out, because they depend on no earlier packet. All others keep their
//! order. So does PUBREL: a repeated PUBLISH in front of it would otherwise count as a new message.
//! A wait for room may never end, so SUBSCRIBE overtakes that too: the client may be the consumer that makes room.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::{Buf as _, BytesMut};
use tessera_mqtt::{Decoder, Message, Packet, PacketType, packet_len};
use tokio::time::Instant;

use crate::connection::Link;
use crate::outbox::buffers;
use crate::tenant::Tenant;

/// What one connection may keep. It is several times what the network holds, so a client that writes its backlog and closes
/// is read to its end. A PINGRESP would reset that connection, and the client's system would discard what it has not sent.
pub(crate) const CONNECTION_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The most that one read takes. Each packet in it is looked at before other tasks run.
pub(crate) const READ_BYTES: usize = 16 * 1024;
/// Memory is taken and freed in parts of this size, so that nothing large is ever copied.
const CHUNK_BYTES: usize = buffers::READ_BYTES_MIN;
/// An acknowledgement with longer texts keeps its place.
const OVERTAKING_BYTES_MAX: usize = 1_024;
/// Overtaking SUBSCRIBE packets that are not handled yet.
const SUBSCRIBES_MAX: usize = 32;
/// The longest fixed header.
const HEADER_BYTES_MAX: usize = 5;

/// The state of a connection whose client sends faster than a rate allows.
#[derive(Debug)]
pub(crate) struct Behind {
    pub(crate) since: Instant,
    /// When a packet last waited.
    pub(crate) waited_at: Instant,
    /// When the client last got a PINGRESP ahead of its turn.
    pub(crate) answered_at: Instant,
    /// They follow the connection's unread bytes. `None`: it does not read ahead.
    pub(crate) packets: Option<WaitingPackets>,
    /// A read has found the end of the stream, or has failed.
    pub(crate) has_stream_ended: bool,
    /// The DISCONNECT among the waiting packets.
    pub(crate) disconnect: Option<Packet>,
    /// The message of QoS 0 whose wait a takeover has ended. All waiting packets follow it.
    pub(crate) interrupted: Option<Message>,
    /// The SUBSCRIBE packets that have overtaken a PUBLISH which waits for room. `None`: they keep their places.
    pub(crate) subscribes: Option<VecDeque<Packet>>,
}

/// A queue of bytes that begins with a packet.
#[derive(Debug)]
pub(crate) struct WaitingPackets {
    chunks: VecDeque<Chunk>,
    /// What follows the chunks. After [`Self::sort`] has returned `None`, it is at most the beginning of a short packet.
    unsorted: BytesMut,
    position: Position,
    /// A copy, so that an invalid packet fails the connection's own decoder only in its turn.
    decoder: Decoder,
    may_pings_overtake: bool,
    may_subscribe_overtake: bool,
    /// A SUBSCRIBE or UNSUBSCRIBE has kept its place, so the later ones must too.
    has_subscription_change: bool,
    /// Sorted PUBLISH packets of QoS 1 with DUP that nobody has asked for yet.
    repeats: u64,
    /// The bytes in the chunks of all connections of the tenant.
    tenant_bytes: Arc<AtomicUsize>,
}

#[derive(Debug)]
struct Chunk {
    bytes: Vec<u8>,
    /// QoS 0 messages that begin in it.
    qos0_messages: u64,
}

/// Where the unsorted bytes begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Position {
    BetweenPackets,
    /// Within a packet that keeps its place, and lacks so many bytes.
    Within(usize),
    /// At or behind a DISCONNECT or an invalid packet, with which the connection will end.
    End,
}

impl Behind {
    pub(crate) const fn new(now: Instant) -> Self {
        Self {
            since: now,
            waited_at: now,
            answered_at: now,
            packets: None,
            has_stream_ended: false,
            disconnect: None,
            interrupted: None,
            subscribes: None,
        }
    }

    /// See [`WaitingPackets::sort`].
    pub(crate) fn sort(&mut self) -> Option<Packet> {
        let packets = self.packets.as_mut()?;
        let subscribes = self.subscribes.as_ref();
        packets.may_subscribe_overtake = subscribes.is_some_and(|all| all.len() < SUBSCRIBES_MAX);
        let packet = packets.sort();
        packets.may_subscribe_overtake = false;
        packet
    }

    pub(crate) const fn reads_ahead(&self) -> bool {
        self.packets.is_some()
    }

    /// Half of the keep alive after the last answer. Common clients wait at least that long for a PINGRESP, or do not ping
    /// while they get packets.
    pub(crate) fn blind_answer_at(&self, timeout: Duration) -> Option<Instant> {
        // The timeout is one and a half times the keep alive.
        self.open_packets().map(|_| self.answered_at + timeout / 3)
    }

    /// The waiting packets, if more of them can come.
    pub(crate) fn open_packets(&self) -> Option<&WaitingPackets> {
        let packets = self.packets.as_ref();
        packets.filter(|packets| !self.has_stream_ended && !packets.is_complete())
    }
}

impl WaitingPackets {
    /// An empty one for a connection.
    pub(in crate::connection) fn of(link: &Link, tenant: &Tenant) -> Self {
        // Without a keep alive, a client pings to learn that its earlier packets were handled.
        let may_pings_overtake = link.inbound.keep_alive().is_some();
        let tenant_bytes = Arc::clone(&tenant.read_ahead_bytes);
        Self::new(link.decoder.clone(), may_pings_overtake, tenant_bytes)
    }

    pub(crate) fn new(
        decoder: Decoder,
        may_pings_overtake: bool,
        tenant_bytes: Arc<AtomicUsize>,
    ) -> Self {
        Self {
            chunks: VecDeque::new(),
            unsorted: BytesMut::new(),
            position: Position::BetweenPackets,
            decoder,
            may_pings_overtake,
            may_subscribe_overtake: false,
            has_subscription_change: false,
            repeats: 0,
            tenant_bytes,
        }
    }

    /// Whether more may be read. A connection keeps no more than its tenant has left, so that one flood leaves room for the
    /// tenant's other devices.
    pub(crate) fn has_room(&self, tenant_bytes_max: usize) -> bool {
        let left = tenant_bytes_max.saturating_sub(self.tenant_bytes.load(Ordering::Relaxed));
        self.chunks.len() * CHUNK_BYTES < left.min(CONNECTION_BYTES_MAX)
    }

    /// Whether the client's last packet is among them.
    pub(super) fn is_complete(&self) -> bool {
        self.position == Position::End
    }

    /// Adds the client's next bytes. They have to be [sorted](Self::sort).
    pub(crate) fn push(&mut self, bytes: BytesMut) {
        if self.unsorted.is_empty() {
            self.unsorted = bytes;
        } else {
            self.unsorted.extend_from_slice(&bytes);
            buffers::give_back(bytes);
        }
    }

    /// Returns the next packet that overtakes the others. A DISCONNECT is returned too, but also keeps its place.
    pub(crate) fn sort(&mut self) -> Option<Packet> {
        while !self.unsorted.is_empty() {
            match self.position {
                Position::End => self.keep(self.unsorted.len()),
                Position::Within(missing) => self.keep_part(missing),
                Position::BetweenPackets => match packet_len(&self.unsorted) {
                    None if self.unsorted.len() < HEADER_BYTES_MAX => break,
                    None => self.position = Position::End,
                    Some(len) if !self.is_decoded_early(len) => self.begin_packet(len),
                    Some(len) if self.unsorted.len() < len => break,
                    Some(len) => {
                        if let Some(packet) = self.decode(len) {
                            return Some(packet);
                        }
                    }
                },
            }
        }
        let rest = BytesMut::from(&self.unsorted[..]);
        buffers::give_back(std::mem::replace(&mut self.unsorted, rest));
        None
    }

    /// How many PUBLISH packets of QoS 1 with DUP were sorted since the last call.
    pub(crate) fn take_repeats(&mut self) -> u64 {
        std::mem::take(&mut self.repeats)
    }

    /// Removes the oldest sorted bytes. They may end within a packet.
    pub(crate) fn pop(&mut self) -> Option<Vec<u8>> {
        let chunk = self.chunks.pop_front()?;
        self.tenant_bytes.fetch_sub(CHUNK_BYTES, Ordering::Relaxed);
        Some(chunk.bytes)
    }

    /// What is left when [`Self::pop`] returns nothing.
    pub(crate) fn unsorted(&self) -> &[u8] {
        &self.unsorted
    }

    /// Removes all sorted bytes. Returns how many messages of QoS 0 they had.
    pub(crate) fn discard(&mut self) -> u64 {
        let bytes = self.chunks.len() * CHUNK_BYTES;
        self.tenant_bytes.fetch_sub(bytes, Ordering::Relaxed);
        self.chunks.drain(..).map(|chunk| chunk.qos0_messages).sum()
    }

    fn is_decoded_early(&self, len: usize) -> bool {
        let is = |kind: PacketType| self.unsorted[0] >> 4 == kind as u8;
        len <= OVERTAKING_BYTES_MAX
            && (is(PacketType::PubAck)
                || is(PacketType::PubRec)
                || is(PacketType::PubComp)
                || is(PacketType::Disconnect)
                || (is(PacketType::Subscribe)
                    && self.may_subscribe_overtake
                    && !self.has_subscription_change)
                || (is(PacketType::PingReq) && self.may_pings_overtake))
    }

    fn decode(&mut self, len: usize) -> Option<Packet> {
        let mut bytes = BytesMut::from(&self.unsorted[..len]);
        let packet = self.decoder.decode(&mut bytes).ok().flatten();
        match packet {
            None | Some(Packet::Disconnect(_)) => self.position = Position::End,
            Some(_) => self.unsorted.advance(len),
        }
        packet
    }

    fn begin_packet(&mut self, len: usize) {
        let is_qos0 = is_qos0_publish(self.unsorted[0]);
        self.repeats += u64::from(is_qos1_repeat(self.unsorted[0]));
        let changes = [PacketType::Subscribe as u8, PacketType::Unsubscribe as u8];
        self.has_subscription_change |= changes.contains(&(self.unsorted[0] >> 4));
        self.keep(1);
        if let Some(chunk) = self.chunks.back_mut() {
            chunk.qos0_messages += u64::from(is_qos0);
        }
        self.keep_part(len - 1);
    }

    fn keep_part(&mut self, missing: usize) {
        let arrived = missing.min(self.unsorted.len());
        self.keep(arrived);
        self.position = match missing - arrived {
            0 => Position::BetweenPackets,
            missing => Position::Within(missing),
        };
    }

    /// Moves so many unsorted bytes to the chunks.
    fn keep(&mut self, mut len: usize) {
        while len > 0 {
            let last = self.chunks.back_mut();
            let Some(chunk) = last.filter(|chunk| chunk.bytes.len() < CHUNK_BYTES) else {
                self.tenant_bytes.fetch_add(CHUNK_BYTES, Ordering::Relaxed);
                self.chunks.push_back(Chunk {
                    bytes: Vec::with_capacity(CHUNK_BYTES),
                    qos0_messages: 0,
                });
                continue;
            };
            let part = len.min(CHUNK_BYTES - chunk.bytes.len());
            chunk.bytes.extend_from_slice(&self.unsorted[..part]);
            self.unsorted.advance(part);
            len -= part;
        }
    }
}

impl Drop for WaitingPackets {
    fn drop(&mut self) {
        self.discard();
    }
}

/// How many messages of QoS 0 begin in these bytes, which begin with a packet.
pub(crate) fn count_qos0_messages(mut bytes: &[u8]) -> u64 {
    let mut count = 0;
    while let Some(first) = bytes.first() {
        count += u64::from(is_qos0_publish(*first));
        let rest = packet_len(bytes).and_then(|len| bytes.get(len..));
        bytes = rest.unwrap_or_default();
    }
    count
}

const fn is_qos0_publish(first_byte: u8) -> bool {
    const QOS_BITS: u8 = 0b0110;
    first_byte >> 4 == PacketType::Publish as u8 && first_byte & QOS_BITS == 0
}

const fn is_qos1_repeat(first_byte: u8) -> bool {
    const DUP_AND_QOS_BITS: u8 = 0b1110;
    first_byte >> 4 == PacketType::Publish as u8 && first_byte & DUP_AND_QOS_BITS == 0b1010
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{DecodeLimits, ProtocolVersion};

    use super::*;

    const CONNECT: &[u8] = b"\x10\x0d\0\x04MQTT\x04\x02\0\x3c\0\x01a";
    const PING: &[u8] = b"\xc0\0";
    const PUBACK: &[u8] = b"\x40\x02\0\x01";
    const PUBREL: &[u8] = b"\x62\x02\0\x01";
    const DISCONNECT: &[u8] = b"\xe0\0";
    /// Its payload looks like a PINGREQ.
    const QOS0: &[u8] = b"\x30\x05\0\x01t\xc0\0";
    const QOS1: &[u8] = b"\x32\x05\0\x01t\0\x01";

    fn waiting(tenant_bytes: &Arc<AtomicUsize>) -> WaitingPackets {
        let mut decoder = Decoder::server(DecodeLimits::default());
        decoder.decode(&mut CONNECT.into()).unwrap();
        assert_eq!(decoder.version(), Some(ProtocolVersion::V311));
        WaitingPackets::new(decoder, true, Arc::clone(tenant_bytes))
    }

    #[test]
    fn pings_and_acknowledgements_overtake_up_to_the_last_packet_however_the_bytes_arrive() {
        let (ping_with_body, endless_length) = (b"\xc0\x01\0", b"\x20\xff\xff\xff\xff");
        for (last, overtaking) in [(DISCONNECT, 3), (ping_with_body, 2), (endless_length, 2)] {
            let sent = [QOS0, PING, QOS1, PUBREL, PUBACK, QOS0, last, PING].concat();
            let kept = [QOS0, QOS1, PUBREL, QOS0, last, PING].concat();
            for read_bytes in 1..=sent.len() {
                let (mut packets, mut count) = (waiting(&Arc::default()), 0);
                for read in sent.chunks(read_bytes) {
                    packets.push(read.into());
                    count += std::iter::from_fn(|| packets.sort()).count();
                }
                assert_eq!(count, overtaking);
                assert_eq!(packets.chunks[0].qos0_messages, 2);
                assert_eq!(packets.pop().unwrap(), kept);
                assert_eq!(count_qos0_messages(&kept), 2);
            }
        }
    }

    #[test]
    fn a_connection_takes_half_of_what_its_tenant_has_left_and_gives_it_back() {
        let tenant_bytes = Arc::default();
        let floods = [(); 3].map(|()| {
            let mut packets = waiting(&tenant_bytes);
            while packets.has_room(16 * CHUNK_BYTES) {
                packets.push(QOS0.into());
                assert!(packets.sort().is_none());
            }
            packets
        });
        assert_eq!(floods.each_ref().map(|of| of.chunks.len()), [8, 4, 2]);
        drop(floods);
        assert_eq!(tenant_bytes.load(Ordering::Relaxed), 0);
    }
}
