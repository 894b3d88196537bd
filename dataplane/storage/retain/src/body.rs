//! The stored form of a message. Its topic is in the key.
//!
//! ```text
//! body  = flags(1) · writer(16) · [expiry seconds(4) · [waited ms]] · length properties · payload
//! value = form(1) = 01 · stored at ms(8) · body
//! ```
//! A large message has a [`PayloadRef`] in place of its payload.

use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::{ForwardedProperties, Message, Qos, TopicName};
use tessera_shard::RowError;
use tessera_store_base::payloads::PayloadRef;
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::PrincipalId;

use crate::message::RetainedMessage;

/// The error for a stored message that cannot be decoded.
pub(crate) const DAMAGED: RowError = RowError::undecodable("retained message");

const FORM: u8 = 1;

const FLAG_QOS: u8 = 0b0000_0011;
const FLAG_EXPIRY: u8 = 0b0000_0100;
/// Only together with an expiry.
const FLAG_WAITED: u8 = 0b0000_1000;
const FLAG_LARGE: u8 = 0b0001_0000;

/// A message and its writer, as bytes. `waited`: how long the server has had the message.
pub(crate) fn encode_body(message: &Message, writer: PrincipalId, waited: Duration) -> Vec<u8> {
    let mut out = Writer::with_capacity(message.payload.len() + 32);
    let waited_ms = u64::try_from(waited.as_millis()).unwrap_or(u64::MAX);
    let expiry = match message.expiry_seconds {
        None => 0,
        Some(_) if waited_ms == 0 => FLAG_EXPIRY,
        Some(_) => FLAG_EXPIRY | FLAG_WAITED,
    };
    out.u8(message.qos.as_u8() | expiry).raw(writer.as_bytes());
    if let Some(seconds) = message.expiry_seconds {
        out.u32(seconds);
    }
    if expiry & FLAG_WAITED != 0 {
        out.varint(waited_ms);
    }
    out.blob(message.properties.as_bytes())
        .raw(&message.payload);
    out.finish()
}

/// The same for a message whose payload is stored in parts.
pub(crate) fn encode_large_body(
    message: &Message,
    payload: PayloadRef,
    writer: PrincipalId,
    waited: Duration,
) -> Vec<u8> {
    let message = Message {
        payload: payload.encode().into(),
        ..message.clone()
    };
    let mut body = encode_body(&message, writer, waited);
    body[0] |= FLAG_LARGE;
    body
}

/// The payload of a body, if it is stored in parts.
pub(crate) fn large_payload_of(body: &[u8]) -> Option<PayloadRef> {
    let is_large = body.first()? & FLAG_LARGE != 0;
    is_large.then(|| PayloadRef::at_end_of(body))?
}

/// The same for the value of a row.
pub(crate) fn large_payload_in(value: &[u8]) -> Option<PayloadRef> {
    large_payload_of(split_value(value)?.1)
}

/// The value of a row with a large payload, as it would be if it had the payload itself.
pub(crate) fn with_payload(value: &[u8], reference: PayloadRef, payload: &[u8]) -> Option<Vec<u8>> {
    let (stored_at_ms, body) = split_value(value)?;
    let (flags, fields) = body.strip_suffix(&reference.encode()[..])?.split_first()?;
    let mut out = Writer::with_capacity(value.len() + payload.len());
    out.u8(FORM)
        .u64(stored_at_ms)
        .u8(flags & !FLAG_LARGE)
        .raw(fields)
        .raw(payload);
    Some(out.finish())
}

/// When a message that is stored now expires. Inner `None`: never. Outer `None`: the bytes cannot
/// be read.
pub(crate) fn due_of(body: &[u8], stored_at_ms: u64) -> Option<Option<u64>> {
    let mut reader = Reader::new(body);
    let flags = reader.u8()?;
    reader.id()?;
    let expiry = read_expiry(flags, &mut reader)?;
    Some(expiry.map(|expiry| stored_at_ms.saturating_add(expiry.left_ms())))
}

/// The value of a row.
pub(crate) fn encode_value(body: &[u8], stored_at_ms: u64) -> Vec<u8> {
    let mut out = Writer::with_capacity(body.len() + 9);
    out.u8(FORM).u64(stored_at_ms).raw(body);
    out.finish()
}

/// When the message of a row was stored, and its body.
pub(crate) fn split_value(value: &[u8]) -> Option<(u64, &[u8])> {
    let mut reader = Reader::new(value);
    if reader.u8()? != FORM {
        return None;
    }
    Some((reader.u64()?, reader.rest()))
}

/// Who has published the message of a row.
pub(crate) fn writer_in(value: &[u8]) -> Option<PrincipalId> {
    let mut reader = Reader::new(split_value(value)?.1);
    let _flags = reader.u8()?;
    reader.id().map(PrincipalId::from_bytes)
}

/// The message of a row. Inner `None`: it has expired. Outer `None`: the row is damaged. The
/// message shares the bytes of the value.
pub(crate) fn decode_value(
    topic: TopicName,
    value: &Bytes,
    now_ms: u64,
) -> Option<Option<RetainedMessage>> {
    let (stored_at_ms, body) = split_value(value)?;
    let mut reader = Reader::new(body);
    let flags = reader.u8()?;
    let writer = PrincipalId::from_bytes(reader.id()?);
    let expiry = read_expiry(flags, &mut reader)?;
    let stored_for_ms = now_ms.saturating_sub(stored_at_ms);
    let left = expiry.map(|expiry| expiry.left_ms().saturating_sub(stored_for_ms));
    if left == Some(0) {
        return Some(None);
    }
    let properties = ForwardedProperties::from_stored(value.slice_ref(reader.blob()?)).ok()?;
    let message = Message {
        topic,
        payload: value.slice_ref(reader.rest()),
        qos: Qos::try_from(flags & FLAG_QOS).ok()?,
        retain: true,
        expiry_seconds: expiry.map(|expiry| expiry.expiry_seconds),
        properties,
    };
    Some(Some(RetainedMessage {
        message,
        writer,
        stored_at_ms,
        left: left.map(Duration::from_millis),
    }))
}

/// When a message expires.
#[derive(Debug, Clone, Copy)]
struct Expiry {
    expiry_seconds: u32,
    /// How long the server had the message before it was stored.
    waited_ms: u64,
}

impl Expiry {
    /// How much time was left when the message was stored.
    fn left_ms(self) -> u64 {
        (u64::from(self.expiry_seconds) * 1_000).saturating_sub(self.waited_ms)
    }
}

/// Outer `None`: the bytes cannot be read. Inner `None`: the message never expires.
fn read_expiry(flags: u8, reader: &mut Reader<'_>) -> Option<Option<Expiry>> {
    if flags & FLAG_EXPIRY == 0 {
        return (flags & FLAG_WAITED == 0).then_some(None);
    }
    let expiry_seconds = reader.u32()?;
    let waited_ms = match flags & FLAG_WAITED {
        0 => 0,
        _ => reader.varint()?,
    };
    Some(Some(Expiry {
        expiry_seconds,
        waited_ms,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use tessera_mqtt::ForwardedProperty;
    use tessera_tenancy::encode_hex;

    const WRITER: PrincipalId = PrincipalId::from_bytes([0x22; 16]);

    fn message() -> Message {
        let properties = [ForwardedProperty::User("k", "v")];
        Message {
            qos: Qos::AtLeastOnce,
            retain: true,
            expiry_seconds: Some(60),
            properties: ForwardedProperties::from_properties(properties).unwrap(),
            ..Message::new(TopicName::try_from("a/b").unwrap(), &b"hi"[..])
        }
    }

    #[test]
    fn a_value_is_golden() {
        let value = |waited_ms| encode_hex(&encode_value(&body(waited_ms), 258));
        let golden = "010000000000000102 05222222222222222222222222222222220000003c\
                      072600016b0001766869";
        assert_eq!(value(0), golden.replace(' ', ""));
        let waited = "010000000000000102 0d222222222222222222222222222222220000003cac02\
                      072600016b0001766869";
        assert_eq!(value(300), waited.replace(' ', ""));
    }

    #[test]
    fn a_message_is_there_until_its_last_second_has_passed() {
        let left = |waited_ms, now_ms| {
            let value = Bytes::from(encode_value(&body(waited_ms), 1_000));
            let found = decode_value(message().topic, &value, now_ms).unwrap();
            found.map(|found| found.left.unwrap().as_millis())
        };
        assert_eq!(left(0, 0), Some(60_000), "a reader's clock may be behind");
        assert_eq!(left(0, 1_000), Some(60_000));
        assert_eq!(left(0, 2_000), Some(59_000));
        assert_eq!(left(300, 2_000), Some(58_700));
        assert_eq!(left(0, 60_999), Some(1));
        assert_eq!(left(0, 61_000), None);
        assert_eq!(left(300, 60_700), None);
        assert_eq!(due_of(&body(0), 1_000), Some(Some(61_000)));
        assert_eq!(due_of(&body(300), 1_000), Some(Some(60_700)));
    }

    fn body(waited_ms: u64) -> Vec<u8> {
        encode_body(&message(), WRITER, Duration::from_millis(waited_ms))
    }

    proptest! {
        #[test]
        fn a_value_reads_back(payload: Vec<u8>, forever: bool, qos in 0_u8..3, stored_at_ms in 0_u64..1 << 40) {
            let message = Message {
                payload: payload.into(),
                expiry_seconds: (!forever).then_some(5),
                qos: Qos::try_from(qos).unwrap(),
                ..message()
            };
            let value = Bytes::from(encode_value(&encode_body(&message, WRITER, Duration::ZERO), stored_at_ms));
            let found = decode_value(message.topic.clone(), &value, stored_at_ms).unwrap().unwrap();
            prop_assert_eq!(found.message, message);
            prop_assert_eq!((found.writer, found.stored_at_ms), (WRITER, stored_at_ms));
        }

        #[test]
        fn no_value_panics_a_reader(value: Vec<u8>) {
            let _ = due_of(&value, 0);
            let _ = decode_value(message().topic, &Bytes::from(value), 0);
        }
    }
}
