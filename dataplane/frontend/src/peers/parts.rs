//! A large payload travels to another node in parts, each in a batch of its own. In one piece it would keep the
//! messages of all other tenants waiting for the connection between the nodes.

use bytes::Bytes;
use tessera_mqtt::SMALL_PAYLOAD_BYTES_MAX;
use tessera_tenancy::LimitCode;

use super::wire::{Item, PayloadPart};

/// Bytes of one part.
const PART_BYTES: usize = 256 * 1024;

/// Takes the payload out of a message if it is large.
pub(super) fn take_large_payload(item: &mut Item) -> Option<Bytes> {
    let payload = item.payload_mut()?;
    (payload.len() > SMALL_PAYLOAD_BYTES_MAX).then(|| std::mem::take(payload))
}

/// The parts of a payload, in order.
pub(super) fn parts_of(payload: &Bytes) -> impl Iterator<Item = Item> {
    (0..)
        .step_by(PART_BYTES)
        .zip(payload.chunks(PART_BYTES))
        .map(|(offset, bytes)| {
            Item::Part(PayloadPart {
                payload_len: payload.len(),
                offset,
                bytes: payload.slice_ref(bytes),
            })
        })
}

/// Puts the payloads of one stream together again.
#[derive(Debug, Default)]
pub(crate) struct Reassembly {
    payload: Vec<u8>,
    /// Set from the last part until its message.
    expected_len: Option<usize>,
}

impl Reassembly {
    /// Takes the next item of the stream, and returns it if it is a whole message. A message whose first parts came while
    /// no client of the tenant was connected here is dropped: nobody here had subscribed when it was published.
    pub(crate) fn add(&mut self, mut item: Item) -> Option<Item> {
        if let Item::Part(part) = &item {
            self.add_part(part);
            return None;
        }
        if let Some(len) = self.expected_len.take() {
            let payload = std::mem::take(&mut self.payload);
            *item.payload_mut()? = (payload.len() == len).then_some(payload)?.into();
        }
        Some(item)
    }

    fn add_part(&mut self, part: &PayloadPart) {
        let len_max = LimitCode::PacketBytesMax.row().value_max;
        if part.offset == 0 && part.payload_len as u64 <= len_max {
            self.payload = Vec::with_capacity(part.payload_len);
        }
        let room = self.payload.capacity() - self.payload.len();
        if part.offset == self.payload.len() && part.bytes.len() <= room {
            self.payload.extend_from_slice(&part.bytes);
        }
        let is_last = part.offset.saturating_add(part.bytes.len()) >= part.payload_len;
        self.expected_len = is_last.then_some(part.payload_len);
    }
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{Message, TopicName};

    use super::super::wire::WireMessage;
    use super::*;

    fn item(payload: &Bytes) -> Item {
        let message = Message::new(TopicName::try_from("t").unwrap(), payload.clone());
        Item::Everybody {
            message: WireMessage::new(&message, None),
            origin: None,
        }
    }

    #[test]
    fn a_message_arrives_whole_or_not_at_all_and_the_next_one_is_not_affected() {
        let large: Bytes = (0..=250)
            .cycle()
            .take(SMALL_PAYLOAD_BYTES_MAX + 1)
            .collect();
        let small = Bytes::from("small");
        assert!(take_large_payload(&mut item(&small)).is_none());
        for (missed, expected) in [
            (0, vec![large.clone(), small.clone()]),
            (1, vec![small.clone()]),
            (4, vec![small.clone()]),
        ] {
            let mut message = item(&large);
            let payload = take_large_payload(&mut message).unwrap();
            let items = parts_of(&payload)
                .skip(missed)
                .chain([message, item(&small)]);
            let mut reassembly = Reassembly::default();
            let arrived = items.filter_map(|item| reassembly.add(item)?.payload_mut().cloned());
            assert!(arrived.eq(expected), "{missed} parts were missed");
        }
    }
}
