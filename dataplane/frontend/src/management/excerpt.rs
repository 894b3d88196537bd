//! Shows a stored message to the control plane.

use std::time::Duration;

use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, PayloadFormat};
use tessera_store_base::payloads::Excerpt;
use tessera_tenancy::stored::{MessageExcerpt, PROPERTIES_BYTES_MAX, ShownBytes, ShownProperties};

use crate::clock::Environment;

/// The moment at which messages are read.
#[derive(Debug, Clone, Copy)]
pub(super) struct ReadTime {
    /// The time of the stores.
    pub(super) now_ms: u64,
    date_ahead_ms: i64,
}

impl ReadTime {
    pub(super) fn now(environment: &Environment) -> Self {
        Self {
            now_ms: environment.now_ms(),
            date_ahead_ms: environment.date_ahead_ms(),
        }
    }

    /// A message that was stored at `stored_at_ms`, and has `left` until it expires.
    pub(super) fn show(
        self,
        message: &Message,
        payload: &Excerpt,
        stored_at_ms: u64,
        left: Option<Duration>,
    ) -> MessageExcerpt {
        let date = |time_ms: u64| time_ms.saturating_add_signed(self.date_ahead_ms);
        let left_ms = left.and_then(|left| u64::try_from(left.as_millis()).ok());
        let (shown, next_offset) = if payload.offset + payload.bytes.len() < payload.payload_len {
            let (shown, len) = ShownBytes::of_part(&payload.bytes);
            (shown, Some((payload.offset + len) as u64))
        } else {
            (ShownBytes::of(&payload.bytes), None)
        };
        MessageExcerpt {
            topic: message.topic.as_str().to_owned(),
            qos: message.qos.as_u8(),
            size: payload.payload_len as u64,
            payload: shown,
            next_offset,
            version: stored_at_ms,
            stored_at_ms: date(stored_at_ms),
            expires_at_ms: left_ms.map(|left_ms| date(self.now_ms.saturating_add(left_ms))),
            properties: show_properties(&message.properties),
        }
    }
}

fn show_properties(properties: &ForwardedProperties) -> Option<ShownProperties> {
    if properties.as_bytes().len() > PROPERTIES_BYTES_MAX {
        return None;
    }
    let mut shown = ShownProperties::default();
    for property in properties {
        match property {
            ForwardedProperty::PayloadFormat(format) => {
                shown.payload_is_utf8 = format == PayloadFormat::Utf8;
            }
            ForwardedProperty::ContentType(text) => shown.content_type = Some(text.to_owned()),
            ForwardedProperty::ResponseTopic(text) => shown.response_topic = Some(text.to_owned()),
            ForwardedProperty::CorrelationData(bytes) => {
                shown.correlation_data = Some(ShownBytes::of(bytes));
            }
            ForwardedProperty::User(name, value) => {
                shown
                    .user_properties
                    .push((name.to_owned(), value.to_owned()));
            }
        }
    }
    Some(shown)
}
