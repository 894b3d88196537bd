//! The limits on messages and bytes per second for one connection.
//!
//! Its task takes only so many packets from the outbox. The others stay there, as if the client read slowly. Answers to
//! the client's own packets do not pass the outbox, so they do not wait.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tessera_limits::{SendRates, Sendable};
use tessera_mqtt::packet_len;

use super::{Outbox, State};

/// The shortest pause: each costs a timer and a write.
const PAUSE_MIN: Duration = Duration::from_millis(20);
/// The longest one: the limit may be raised meanwhile.
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// If the next message has to wait longer, as with a limit of 0, the client counts as one that takes nothing.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// The type of a PUBLISH, in the first four bits of a packet.
const PUBLISH: u8 = 3;

/// What was sent to the client.
#[derive(Debug, Default)]
pub(super) struct Pace {
    rates: SendRates,
    /// A timer wakes the connection's task at this time.
    wakes_at: Duration,
}

impl Outbox {
    /// Takes the packets that may be sent now. If some stay, the connection's task is woken later.
    #[cold]
    pub(super) fn take_within_rates(self: &Arc<Self>, state: &mut State) -> BytesMut {
        // These limits are meant for one device, and an integration gets the messages of all.
        if state.buffer.is_empty() || state.identity.is_integration {
            return std::mem::take(&mut state.buffer);
        }
        let (limits, clock) = (&self.counts.limits, self.counts.clock);
        let extras = state.extras.get_or_insert_default();
        let (pace, now) = (extras.pace.get_or_insert_default(), clock.now());
        let instant = clock.instant_at(now);
        let (len, sent) = first_packets(&state.buffer, limits.sendable(&mut pace.rates, instant));
        pace.rates.pay(sent, instant);
        if len == state.buffer.len() {
            return std::mem::take(&mut state.buffer);
        }
        self.wake_when_allowed(pace, now);
        state.buffer.split_to(len)
    }

    /// The same for one packet of so many bytes that is not in the buffer. `true`: it may be sent now.
    pub(super) fn charge_within_rates(self: &Arc<Self>, state: &mut State, bytes: usize) -> bool {
        if state.identity.is_integration {
            return true;
        }
        let (limits, clock) = (&self.counts.limits, self.counts.clock);
        let extras = state.extras.get_or_insert_default();
        let (pace, now) = (extras.pace.get_or_insert_default(), clock.now());
        let allowed = limits.sendable(&mut pace.rates, clock.instant_at(now));
        if allowed.messages == 0 || allowed.bytes == 0 {
            self.wake_when_allowed(pace, now);
            return false;
        }
        let (messages, bytes) = (1, bytes as u64);
        pace.rates
            .pay(Sendable { messages, bytes }, clock.instant_at(now));
        true
    }

    fn wake_when_allowed(self: &Arc<Self>, pace: &mut Pace, now: Duration) {
        if pace.wakes_at > now {
            return;
        }
        let instant = self.counts.clock.instant_at(now);
        let wait = self.counts.limits.wait_to_send(&pace.rates, instant);
        let pause = wait.clamp(PAUSE_MIN, PAUSE_MAX);
        pace.wakes_at = now + pause;
        self.wake_after(pause);
        // A client that waits for the limit has not stopped reading.
        if wait <= WAIT_MAX {
            self.note_reading();
        }
    }

    fn wake_after(self: &Arc<Self>, pause: Duration) {
        let outbox = Arc::downgrade(self);
        tokio::spawn(async move {
            tokio::time::sleep(pause).await;
            if let Some(outbox) = outbox.upgrade() {
                outbox.wake.set();
            }
        });
    }
}

/// The bytes of the first packets that stay within `allowed`, and what they cost. A message needs only one byte to be
/// left, or a large one would never be sent.
fn first_packets(buffer: &[u8], allowed: Sendable) -> (usize, Sendable) {
    let (mut len, mut sent) = (0, Sendable::default());
    while let Some(packet @ [first, ..]) = buffer.get(len..) {
        let bytes = packet_len(packet).unwrap_or(packet.len());
        if first >> 4 == PUBLISH {
            if sent.messages >= allowed.messages || sent.bytes >= allowed.bytes {
                break;
            }
            sent.messages += 1;
            sent.bytes += bytes as u64;
        }
        len += bytes;
    }
    (len.min(buffer.len()), sent)
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{
        Ack, Message, Packet, PacketId, ProtocolVersion, Publish, TopicName, encode,
    };

    use super::*;

    #[test]
    fn only_whole_packets_are_taken_and_only_messages_are_charged() {
        let publish = |bytes| {
            let message = Message::new(TopicName::try_from("t").unwrap(), vec![0xFF; bytes]);
            Packet::Publish(Publish::new(message, None))
        };
        let release = Packet::PubRel(Ack::new(PacketId::MIN));
        let mut buffer = BytesMut::new();
        for packet in [publish(5), release, publish(194), publish(19_993)] {
            encode(&packet, ProtocolVersion::V311, &mut buffer).unwrap();
        }
        let amount = |messages, bytes| Sendable { messages, bytes };
        for (allowed, taken) in [
            (amount(0, 99), (0, amount(0, 0))),
            (amount(1, 99), (14, amount(1, 10))),
            (amount(9, 10), (14, amount(1, 10))),
            (amount(9, 11), (214, amount(2, 210))),
            (amount(9, 211), (20_214, amount(3, 20_210))),
        ] {
            assert_eq!(first_packets(&buffer, allowed), taken, "{allowed:?}");
        }
    }
}
