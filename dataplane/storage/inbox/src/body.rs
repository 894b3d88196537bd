//! The stored form of a message. It is once in a command and once in a block, for any number of
//! queues.
//!
//! ```text
//! flags(1) · writer(16) · [expiry] · [length stamp] · len(2) topic · length properties · payload
//! expiry = expiry seconds(4) · [waited ms · sent at ms(8)]
//! ```
//! A large message has a [`PayloadRef`] in place of its payload. Only a message for an integration has a
//! [stamp](tessera_tenancy::integration::Stamp).

use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::{ForwardedProperties, Message, Qos, TopicName};
use tessera_store_base::payloads::PayloadRef;
use tessera_store_base::{Reader, Writer, transit_ms};
use tessera_tenancy::PrincipalId;

const FLAG_QOS: u8 = 0b0000_0011;
const FLAG_RETAIN: u8 = 0b0000_0100;
const FLAG_EXPIRY: u8 = 0b0000_1000;
/// Only together with an expiry.
const FLAG_AGE: u8 = 0b0001_0000;
const FLAG_LARGE: u8 = 0b0010_0000;
const FLAG_STAMP: u8 = 0b0100_0000;

/// What a body usually has at most besides topic, properties and payload.
pub(crate) const FIELDS_LEN: usize = 40;

/// A stored message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Body {
    /// The message as published.
    pub(crate) message: Message,
    pub(crate) writer: PrincipalId,
    pub(crate) stamp: Option<Bytes>,
    expiry: Option<Expiry>,
}

/// How old a message was when it was sent to the shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Age {
    /// How long the server had had it by then.
    pub(crate) waited_ms: u64,
    /// The sender's Unix time in milliseconds.
    pub(crate) sent_at_ms: u64,
}

/// When a message expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Expiry {
    expiry_seconds: u32,
    /// `None`: its time starts when it is stored.
    age: Option<Age>,
}

impl Expiry {
    fn left_ms(self, stored_at_ms: u64, now_ms: u64) -> u64 {
        let before_ms = self.age.map_or(0, |age| {
            age.waited_ms
                .saturating_add(transit_ms(age.sent_at_ms, stored_at_ms))
        });
        let since_ms = now_ms.saturating_sub(stored_at_ms);
        (u64::from(self.expiry_seconds) * 1_000)
            .saturating_sub(before_ms)
            .saturating_sub(since_ms)
    }
}

impl Body {
    /// How much time the message has left. `None`: it never expires.
    pub(crate) fn left(&self, stored_at_ms: u64, now_ms: u64) -> Option<Duration> {
        let left_ms = self.expiry?.left_ms(stored_at_ms, now_ms);
        Some(Duration::from_millis(left_ms))
    }
}

/// A message and its writer, as bytes.
pub(crate) fn encode_body(message: &Message, writer: PrincipalId, age: Option<Age>) -> Vec<u8> {
    encode_stamped_body(message, writer, age, None)
}

/// The same with a stamp, if there is one.
pub(crate) fn encode_stamped_body(
    message: &Message,
    writer: PrincipalId,
    age: Option<Age>,
    stamp: Option<&[u8]>,
) -> Vec<u8> {
    let mut out =
        Writer::with_capacity(message.body_bytes() + FIELDS_LEN + stamp.map_or(0, <[u8]>::len));
    write_body(&mut out, message, writer, age, stamp);
    out.finish()
}

/// The same after other bytes.
pub(crate) fn write_body(
    out: &mut Writer,
    message: &Message,
    writer: PrincipalId,
    age: Option<Age>,
    stamp: Option<&[u8]>,
) {
    let stamped = if stamp.is_some() { FLAG_STAMP } else { 0 };
    let retain = if message.retain { FLAG_RETAIN } else { 0 };
    let age = age.filter(|_| message.expiry_seconds.is_some());
    let expiry = match (message.expiry_seconds, age) {
        (None, _) => 0,
        (Some(_), None) => FLAG_EXPIRY,
        (Some(_), Some(_)) => FLAG_EXPIRY | FLAG_AGE,
    };
    out.u8(message.qos.as_u8() | retain | expiry | stamped)
        .raw(writer.as_bytes());
    if let Some(seconds) = message.expiry_seconds {
        out.u32(seconds);
    }
    if let Some(age) = age {
        out.varint(age.waited_ms).u64(age.sent_at_ms);
    }
    if let Some(stamp) = stamp {
        out.blob(stamp);
    }
    out.name(message.topic.as_bytes())
        .blob(message.properties.as_bytes())
        .raw(&message.payload);
}

/// The same for a message whose payload is stored in parts.
pub(crate) fn encode_large_body(
    message: &Message,
    payload: PayloadRef,
    writer: PrincipalId,
    age: Option<Age>,
    stamp: Option<&[u8]>,
) -> Vec<u8> {
    let message = Message {
        payload: payload.encode().into(),
        ..message.clone()
    };
    let mut body = encode_stamped_body(&message, writer, age, stamp);
    body[0] |= FLAG_LARGE;
    body
}

/// The payload of a body, if it is stored in parts.
pub(crate) fn large_payload_of(body: &[u8]) -> Option<PayloadRef> {
    let is_large = body.first()? & FLAG_LARGE != 0;
    is_large.then(|| PayloadRef::at_end_of(body))?
}

/// Whether an integration is among the receivers of a body.
pub(crate) fn is_stamped(body: &[u8]) -> bool {
    body.first().is_some_and(|flags| flags & FLAG_STAMP != 0)
}

/// The bytes that a message counts for in a queue.
pub(crate) fn queued_len(body: &[u8]) -> usize {
    body.len() + large_payload_of(body).map_or(0, PayloadRef::bytes)
}

/// Reads what [`encode_body`] wrote. The message shares the bytes.
pub(crate) fn decode_body(body: &Bytes) -> Option<Body> {
    let mut reader = Reader::new(body);
    let flags = reader.u8()?;
    let writer = PrincipalId::from_bytes(reader.id()?);
    let expiry = read_expiry(flags, &mut reader)?;
    let stamp = match flags & FLAG_STAMP {
        0 => None,
        _ => Some(body.slice_ref(reader.blob()?)),
    };
    let topic = TopicName::try_from(body.slice_ref(reader.name()?)).ok()?;
    let properties = ForwardedProperties::from_stored(body.slice_ref(reader.blob()?)).ok()?;
    let message = Message {
        topic,
        payload: body.slice_ref(reader.rest()),
        qos: Qos::try_from(flags & FLAG_QOS).ok()?,
        retain: flags & FLAG_RETAIN != 0,
        expiry_seconds: expiry.map(|expiry| expiry.expiry_seconds),
        properties,
    };
    Some(Body {
        message,
        writer,
        stamp,
        expiry,
    })
}

/// Whether a message has expired before it is stored. A stamped one is stored anyway, so that its integration counts it.
pub(crate) fn has_expired(body: &[u8], now_ms: u64) -> Option<bool> {
    let mut reader = Reader::new(body);
    let flags = reader.u8()?;
    reader.id()?;
    let expiry = read_expiry(flags, &mut reader)?;
    Some(expiry.is_some_and(|expiry| expiry.left_ms(now_ms, now_ms) == 0 && !is_stamped(body)))
}

/// Outer `None`: the bytes cannot be read. Inner `None`: the message never expires.
fn read_expiry(flags: u8, reader: &mut Reader<'_>) -> Option<Option<Expiry>> {
    if flags & FLAG_EXPIRY == 0 {
        return (flags & FLAG_AGE == 0).then_some(None);
    }
    let expiry_seconds = reader.u32()?;
    let age = match flags & FLAG_AGE {
        0 => None,
        _ => Some(Age {
            waited_ms: reader.varint()?,
            sent_at_ms: reader.u64()?,
        }),
    };
    Some(Some(Expiry {
        expiry_seconds,
        age,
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
    fn a_body_is_golden() {
        let golden = "0d222222222222222222222222222222220000003c0003612f62072600016b0001766869";
        assert_eq!(encode_hex(&encode_body(&message(), WRITER, None)), golden);
        let old = "1d222222222222222222222222222222220000003c ac02 0000000000000102 \
                    0003612f62072600016b0001766869";
        let age = Some(aged(300, 0x0102));
        assert_eq!(
            encode_hex(&encode_body(&message(), WRITER, age)),
            old.replace(' ', "")
        );
    }

    #[test]
    fn a_stamped_body_is_golden() {
        let body = encode_stamped_body(&message(), WRITER, None, Some(b"id"));
        let golden =
            "4d222222222222222222222222222222220000003c0269640003612f62072600016b0001766869";
        assert_eq!(encode_hex(&body), golden);
        let read = decode_body(&body.into()).unwrap();
        assert_eq!((read.message, read.stamp), (message(), Some("id".into())));
    }

    const fn aged(waited_ms: u64, sent_at_ms: u64) -> Age {
        Age {
            waited_ms,
            sent_at_ms,
        }
    }

    #[test]
    fn all_waiting_time_counts_against_the_expiry() {
        let left = |age, stored_at_ms, now_ms| {
            let body = encode_body(&message(), WRITER, age);
            let body = decode_body(&body.into()).unwrap();
            body.left(stored_at_ms, now_ms).unwrap().as_millis()
        };
        assert_eq!(left(None, 1_000, 1_000), 60_000);
        assert_eq!(left(None, 1_000, 2_001), 58_999);
        assert_eq!(
            left(None, 1_000, 0),
            60_000,
            "a reader's clock may be behind"
        );
        assert_eq!(left(None, 1_000, u64::MAX), 0);
        assert_eq!(left(Some(aged(300, 1_000)), 1_000, 2_001), 58_699);
        assert_eq!(left(Some(aged(300, 1_000)), 1_500, 2_001), 58_699);
        assert_eq!(left(Some(aged(300, 9_000)), 1_000, 2_001), 58_699);
        let years = 1 << 40;
        assert_eq!(
            left(Some(aged(0, 0)), years, years),
            50_000,
            "clocks may differ"
        );
    }

    proptest! {
        #[test]
        fn a_body_reads_back(
            payload: Vec<u8>,
            expiry_seconds: Option<u32>,
            age: Option<(u64, u64)>,
            stored_at_ms: u64,
            retain: bool,
            qos in 0_u8..3,
        ) {
            let message = Message {
                payload: payload.into(),
                expiry_seconds,
                retain,
                qos: Qos::try_from(qos).unwrap(),
                ..message()
            };
            let age = age.map(|(waited_ms, sent_at_ms)| aged(waited_ms, sent_at_ms));
            let body = Bytes::from(encode_body(&message, WRITER, age));
            let expiry = expiry_seconds.map(|expiry_seconds| Expiry { expiry_seconds, age });
            let read = decode_body(&body).unwrap();
            let is_expired = read.left(stored_at_ms, stored_at_ms) == Some(Duration::ZERO);
            prop_assert_eq!(has_expired(&body, stored_at_ms), Some(is_expired));
            prop_assert_eq!(read, Body { message, writer: WRITER, stamp: None, expiry });
        }

        #[test]
        fn no_body_panics_a_reader(body: Vec<u8>) {
            let _ = has_expired(&body, 0);
            let _ = decode_body(&Bytes::from(body));
        }
    }
}
