//! An application message.

use std::fmt;

use bytes::{Bytes, BytesMut};

use crate::forwarded::{ForwardedProperties, ForwardedProperty, PayloadFormat};
use crate::text::{Characters, check_text};
use crate::topic::TopicName;
use crate::values::Qos;

/// A message with a longer payload is **large**. Copying, storing or sending such a payload in one piece would keep
/// other work waiting, so all its receivers share it, and it is handled in parts.
pub const SMALL_PAYLOAD_BYTES_MAX: usize = 1 << 20;

/// An application message, independent of the version. A clone shares the bytes.
#[derive(Clone, PartialEq, Eq)]
pub struct Message {
    /// The topic to which it was published.
    pub topic: TopicName,
    /// The content.
    pub payload: Bytes,
    /// The QoS it was published with.
    pub qos: Qos,
    /// Whether it should be retained, or was retained.
    pub retain: bool,
    /// After how many seconds it expires; `None`: never.
    pub expiry_seconds: Option<u32>,
    /// The properties that a server forwards unchanged.
    pub properties: ForwardedProperties,
}

impl Message {
    /// A message with QoS 0. It is not retained, never expires and has no properties.
    pub fn new(topic: TopicName, payload: impl Into<Bytes>) -> Self {
        Self {
            topic,
            payload: payload.into(),
            qos: Qos::AtMostOnce,
            retain: false,
            expiry_seconds: None,
            properties: ForwardedProperties::EMPTY,
        }
    }

    /// Bytes of topic, payload and properties.
    pub fn body_bytes(&self) -> usize {
        self.topic.as_bytes().len() + self.payload.len() + self.properties.as_bytes().len()
    }

    /// Whether the payload matches its Payload Format Indicator. If not, 0x99 may be answered (MQTT
    /// 5, 3.3.2.3.2). Reads the payload only if the indicator says UTF-8.
    pub fn payload_fits_format(&self) -> bool {
        match self.properties.payload_format() {
            PayloadFormat::Unspecified => true,
            PayloadFormat::Utf8 => std::str::from_utf8(&self.payload).is_ok(),
        }
    }

    /// Whether the topic or a text in the properties contains characters that MQTT 5, 1.5.4,
    /// disallows: U+0001 to U+001F, U+007F to U+009F and non-characters. A server's
    /// [`Decoder`](crate::Decoder) accepts them only in a message that deletes a retained one. But
    /// older messages with such characters may be stored, and many clients close the connection
    /// when they receive one.
    pub fn has_disallowed_characters(&self) -> bool {
        let is_disallowed =
            |text: &str| matches!(check_text(text.as_bytes()), Ok(Characters::Disallowed));
        matches!(
            check_text(self.topic.as_bytes()),
            Ok(Characters::Disallowed)
        ) || self.properties.iter().any(|property| match property {
            ForwardedProperty::PayloadFormat(_) | ForwardedProperty::CorrelationData(_) => false,
            ForwardedProperty::ContentType(text) | ForwardedProperty::ResponseTopic(text) => {
                is_disallowed(text)
            }
            ForwardedProperty::User(name, value) => is_disallowed(name) || is_disallowed(value),
        })
    }

    /// Whether the payload has more than [`SMALL_PAYLOAD_BYTES_MAX`] bytes.
    #[inline]
    pub fn is_large(&self) -> bool {
        self.payload.len() > SMALL_PAYLOAD_BYTES_MAX
    }

    /// Copies the message into a single allocation. A decoded message keeps the whole read buffer
    /// in memory, so copy it if it is stored for long. A large payload fills its buffer, so it stays shared.
    #[must_use]
    pub fn detached(&self) -> Self {
        if self.is_large() {
            let without_payload = Self {
                payload: Bytes::new(),
                ..self.clone()
            };
            return Self {
                payload: self.payload.clone(),
                ..without_payload.detached()
            };
        }
        let mut own = BytesMut::with_capacity(self.body_bytes());
        let mut copy = |part: &[u8]| {
            own.extend_from_slice(part);
            own.split().freeze()
        };
        Self {
            topic: TopicName::from_checked(copy(self.topic.as_bytes())),
            payload: copy(&self.payload),
            properties: ForwardedProperties::from_checked(copy(self.properties.as_bytes())),
            ..*self
        }
    }
}

impl fmt::Debug for Message {
    /// Prints everything except the payload, of which only the length is printed.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Message")
            .field("topic", &self.topic)
            .field("payload_bytes", &self.payload.len())
            .field("qos", &self.qos)
            .field("retain", &self.retain)
            .field("expiry_seconds", &self.expiry_seconds)
            .field("properties", &self.properties)
            .finish()
    }
}
