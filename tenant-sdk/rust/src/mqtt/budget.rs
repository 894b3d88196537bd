//! Bounds the bytes of the received messages that an application has not finished with.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::{Buf as _, BytesMut};
use futures_util::future::BoxFuture;
use tessera_mqtt::{ProtocolVersion, emptied_publish, packet_len};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// What a message costs besides its packet.
const MESSAGE_OVERHEAD_BYTES: usize = 256;
/// A packet that is no PUBLISH is read without a charge up to this size.
const FREE_PACKET_BYTES_MAX: usize = 4 << 10;
/// The type of PUBLISH, in the upper half of a packet's first byte.
const PUBLISH: u8 = 3;
/// The bits of the QoS in the first byte of PUBLISH.
const QOS_BITS: u8 = 0b110;

/// Bytes that several connections share. Clones draw on the same bytes.
#[derive(Debug, Clone)]
pub struct BytePool {
    free: Arc<Semaphore>,
    size: u32,
}

impl BytePool {
    /// A pool of this size. A larger message takes all of it.
    pub fn new(bytes: u32) -> Self {
        Self {
            free: Arc::new(Semaphore::new(bytes as usize)),
            size: bytes,
        }
    }

    fn try_take(&self, bytes: u32) -> Option<OwnedSemaphorePermit> {
        let free = Arc::clone(&self.free);
        free.try_acquire_many_owned(bytes.min(self.size)).ok()
    }

    /// The semaphore is never closed, so this gives a permit.
    async fn take(&self, bytes: u32) -> Option<OwnedSemaphorePermit> {
        let free = Arc::clone(&self.free);
        free.acquire_many_owned(bytes.min(self.size)).await.ok()
    }
}

/// Bounds the messages of a connection, from their first byte until their [`Receipt`](super::Receipt) is given up.
///
/// Without room, a message of QoS 0 is dropped and counted. At any other, the client stops reading, so responses to its
/// requests wait too. Keep alive goes on.
#[derive(Debug, Clone)]
pub struct ReceiveBudget {
    total: BytePool,
    reserved: BytePool,
    shared: BytePool,
    dropped: Arc<AtomicU64>,
    pub(crate) truncates_above: Option<u32>,
}

/// The bytes of one message. They are free again when this is dropped.
#[derive(Debug)]
pub(crate) struct Charge {
    _permits: [OwnedSemaphorePermit; 2],
    pub(crate) is_truncated: bool,
}

impl ReceiveBudget {
    /// The connection holds at most `bytes_max`, or one message. It always has `reserved_bytes`, and takes the rest from
    /// `shared`.
    pub fn new(reserved_bytes: u32, bytes_max: u32, shared: &BytePool) -> Self {
        Self {
            total: BytePool::new(bytes_max),
            reserved: BytePool::new(reserved_bytes),
            shared: shared.clone(),
            dropped: Arc::default(),
            truncates_above: None,
        }
    }

    /// A larger message arrives [truncated](super::Receipt::is_truncated), and one of QoS 0 is dropped and counted. The
    /// server is told of no limit then, because it would discard such messages without a word. Over WebSocket, it still is.
    #[must_use]
    pub const fn truncating_above(mut self, packet_bytes: u32) -> Self {
        self.truncates_above = Some(packet_bytes);
        self
    }

    /// How many messages of QoS 0 were dropped since the last call.
    pub fn take_dropped(&self) -> u64 {
        self.dropped.swap(0, Ordering::Relaxed)
    }

    /// Whether all of `bytes_max` is in use, or promised to a message that waits for room.
    pub fn is_used_up(&self) -> bool {
        self.total.free.available_permits() == 0
    }

    fn is_too_large(&self, first_byte: u8, len: usize) -> bool {
        first_byte >> 4 == PUBLISH
            && self
                .truncates_above
                .is_some_and(|bytes| len > bytes as usize)
    }

    /// QoS 0 leaves a quarter free, so that a flood of it does not make the client stop reading.
    fn has_room_for_qos_0(&self) -> bool {
        self.total.free.available_permits() > self.total.size as usize / 4
    }

    fn try_charge(&self, bytes: u32) -> Option<Charge> {
        let total = self.total.try_take(bytes)?;
        let reserved = (bytes <= self.reserved.size).then(|| self.reserved.try_take(bytes));
        let source = reserved.flatten().or_else(|| self.shared.try_take(bytes))?;
        Some(Charge {
            _permits: [total, source],
            is_truncated: false,
        })
    }

    async fn charge(self, bytes: u32) -> Option<Charge> {
        let total = self.total.take(bytes).await?;
        let source = tokio::select! {
            biased;
            reserved = self.reserved.take(bytes), if bytes <= self.reserved.size => reserved?,
            shared = self.shared.take(bytes) => shared?,
        };
        Some(Charge {
            _permits: [total, source],
            is_truncated: false,
        })
    }
}

/// Decides by the fixed header of each packet whether its body is read, skipped or left in the socket.
pub(crate) struct Admission {
    budget: Option<ReceiveBudget>,
    version: ProtocolVersion,
    state: State,
    /// Of the packet that is next.
    is_truncated: bool,
}

enum State {
    BetweenPackets,
    /// So many bytes of a message are still to come. If it is truncated, this packet stands for it.
    Skipping(usize, Option<BytesMut>),
    Waiting(BoxFuture<'static, Option<Charge>>),
    Admitted(Option<Charge>),
}

impl Admission {
    pub(crate) const fn new(budget: Option<ReceiveBudget>, version: ProtocolVersion) -> Self {
        Self {
            budget,
            version,
            is_truncated: false,
            state: State::BetweenPackets,
        }
    }

    /// Removes dropped messages from the start of `received`. Returns whether what follows may be decoded.
    pub(crate) fn admit(&mut self, received: &mut BytesMut) -> bool {
        let Some(budget) = &self.budget else {
            return true;
        };
        loop {
            self.state = match &mut self.state {
                State::Admitted(_) => return true,
                State::Waiting(_) => return false,
                State::Skipping(left, _) if *left > received.len() => {
                    *left -= received.len();
                    received.clear();
                    return false;
                }
                State::Skipping(left, truncated) => {
                    received.advance(*left);
                    if let Some(mut packet) = truncated.take() {
                        packet.extend_from_slice(received);
                        (*received, self.is_truncated) = (packet, true);
                    }
                    State::BetweenPackets
                }
                State::BetweenPackets => match received.first().zip(packet_len(received)) {
                    Some((first, len))
                        if budget.is_too_large(*first, len) && first & QOS_BITS != 0 =>
                    {
                        match emptied_publish(received, self.version) {
                            None => return false,
                            packet => State::Skipping(len, packet),
                        }
                    }
                    Some((first, len)) => decide(budget, *first, len),
                    // The decoder tells an incomplete header from a malformed one.
                    None => return true,
                },
            };
        }
    }

    /// Ends the packet that was admitted.
    pub(crate) fn take_charge(&mut self) -> Option<Charge> {
        let is_truncated = std::mem::take(&mut self.is_truncated);
        match std::mem::replace(&mut self.state, State::BetweenPackets) {
            State::Admitted(charge) => charge.map(|charge| Charge {
                is_truncated,
                ..charge
            }),
            State::BetweenPackets | State::Skipping(..) | State::Waiting(_) => None,
        }
    }

    pub(crate) const fn is_waiting(&self) -> bool {
        matches!(self.state, State::Waiting(_))
    }

    /// May be cancelled and called again. The connection keeps its turn.
    pub(crate) async fn wait_for_room(&mut self) {
        if let State::Waiting(charge) = &mut self.state {
            self.state = State::Admitted(charge.await);
        }
    }
}

fn decide(budget: &ReceiveBudget, first_byte: u8, len: usize) -> State {
    let is_publish = first_byte >> 4 == PUBLISH;
    if !is_publish && len <= FREE_PACKET_BYTES_MAX {
        return State::Admitted(None);
    }
    let bytes = u32::try_from(len + MESSAGE_OVERHEAD_BYTES).unwrap_or(u32::MAX);
    let is_qos_0 = is_publish && first_byte & QOS_BITS == 0;
    if (!is_qos_0 || (budget.has_room_for_qos_0() && !budget.is_too_large(first_byte, len)))
        && let Some(charge) = budget.try_charge(bytes)
    {
        return State::Admitted(Some(charge));
    }
    if is_qos_0 {
        budget.dropped.fetch_add(1, Ordering::Relaxed);
        return State::Skipping(len, None);
    }
    State::Waiting(Box::pin(budget.clone().charge(bytes)))
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn an_empty_pool_leaves_each_connection_its_reserve() {
        let pool = BytePool::new(1_000);
        let [stuck, other] = [(); 2].map(|()| ReceiveBudget::new(100, 5_000, &pool));
        let held = stuck.try_charge(2_000).unwrap();
        assert!(other.try_charge(100).is_some());
        assert!(other.try_charge(101).is_none());
        drop(held);
        assert!(other.try_charge(101).is_some());
    }

    #[test]
    fn a_message_that_is_too_large_keeps_only_its_topic_and_its_identifier() {
        let budget = ReceiveBudget::new(900, 900, &BytePool::new(900)).truncating_above(8);
        let mut admission = Admission::new(Some(budget.clone()), ProtocolVersion::V5);
        let mut received = BytesMut::new();
        let large = [0x32, 9, 0, 1, b'a', 0, 7, 0, 1, 2, 3];
        for byte in &large[..10] {
            received.extend_from_slice(&[*byte]);
            assert!(!admission.admit(&mut received) || received.len() < 2);
        }
        received.extend_from_slice(&[3, 0x30, 7, 0, 1, b'a', 0, 1, 2, 3, 0x30, 4, 0, 1, b'a', 0]);
        assert!(admission.admit(&mut received));
        assert_eq!(
            received.split_to(8).to_vec(),
            [0x32, 6, 0, 1, b'a', 0, 7, 0]
        );
        assert!(admission.take_charge().unwrap().is_truncated);

        assert!(admission.admit(&mut received));
        assert_eq!((received.len(), budget.take_dropped()), (6, 1));
        assert!(!admission.take_charge().unwrap().is_truncated);
    }

    #[test]
    fn without_room_qos_0_is_skipped_and_qos_1_waits() {
        let budget = ReceiveBudget::new(300, 300, &BytePool::new(300));
        let held = budget.try_charge(300).unwrap();
        let mut admission = Admission::new(Some(budget.clone()), ProtocolVersion::V5);
        let mut received = BytesMut::from(&[0x30, 4, 0, 1][..]);
        assert!(!admission.admit(&mut received) && !admission.is_waiting());
        received.extend_from_slice(&[b'a', b'x', 0x32, 100]);
        assert!(!admission.admit(&mut received) && admission.is_waiting());
        assert_eq!(received.to_vec(), [0x32, 100]);
        assert_eq!(budget.take_dropped(), 1);

        assert!(admission.wait_for_room().now_or_never().is_none());
        drop(held);
        assert!(admission.wait_for_room().now_or_never().is_some());
        assert!(admission.admit(&mut received));
        assert!(admission.take_charge().is_some());
    }
}
