//! Checks the messages that a customer has written, and makes MQTT messages of them. It knows no tenant.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use tessera_frontend::IF_VERSION_PROPERTY;
use tessera_mqtt::{
    DecodeLimits, ForwardedProperties, ForwardedProperty, Message, PayloadFormat, Qos, TopicName,
};
use tessera_session::why_reserved;
use tessera_tenancy::message::BATCH_MESSAGES_MAX;
use tessera_tenancy::{MessageError, NewMessage};

/// Checks all messages of a batch.
pub(crate) fn check_batch(
    messages: Vec<NewMessage>,
    has_key: bool,
) -> Result<Vec<Message>, MessageError> {
    if !(1..=BATCH_MESSAGES_MAX).contains(&messages.len()) {
        return Err(MessageError::invalid(
            "/messages",
            format!("must have 1 to {BATCH_MESSAGES_MAX} messages"),
        ));
    }
    let check_one = |(index, new)| {
        check(new, has_key).map_err(|mut error| {
            error.pointer = error.pointer.map(|at| format!("/messages/{index}{at}"));
            error
        })
    };
    messages.into_iter().enumerate().map(check_one).collect()
}

/// Checks one message. `has_key`: its request has an `Idempotency-Key`.
pub(crate) fn check(mut new: NewMessage, has_key: bool) -> Result<Message, MessageError> {
    let payload = bytes_of("payload", new.payload.take(), new.payload_base64.take())?;
    let missing = || MessageError::invalid("/payload", "is required, or else `payload_base64`");
    check_with(new, payload.ok_or_else(missing)?, has_key)
}

/// The same for a message whose payload is given apart.
pub(crate) fn check_with(
    mut new: NewMessage,
    payload: Bytes,
    has_key: bool,
) -> Result<Message, MessageError> {
    if new.expiry_seconds == Some(0) {
        return Err(MessageError::invalid(
            "/expiry_seconds",
            "must be at least 1",
        ));
    }
    let retain = new.retain.unwrap_or(false);
    // Older versions retained messages under topics with control characters. They can still be removed.
    if !(retain && payload.is_empty()) {
        check_text("/topic", &new.topic)?;
    }
    let message = Message {
        topic: topic_of("/topic", std::mem::take(&mut new.topic))?,
        payload,
        qos: qos_of(new.qos, has_key)?,
        retain,
        expiry_seconds: new.expiry_seconds,
        properties: properties_of(new)?,
    };
    if !message.payload_fits_format() {
        return Err(MessageError::invalid(
            "/payload_is_utf8",
            "is true, but the payload is not UTF-8",
        ));
    }
    Ok(message)
}

/// A topic to which clients may publish.
pub(crate) fn topic_of(pointer: &str, text: String) -> Result<TopicName, MessageError> {
    let topic = TopicName::try_from(Bytes::from(text));
    let topic = topic.map_err(|error| MessageError::invalid(pointer, error.to_string()))?;
    why_reserved(&topic).map_or(Ok(topic), |reason| {
        Err(MessageError::invalid(pointer, reason))
    })
}

fn qos_of(given: Option<u8>, has_key: bool) -> Result<Qos, MessageError> {
    let detail = match (Qos::try_from(given.unwrap_or(1)), has_key) {
        (Err(_), _) => "must be 0, 1 or 2",
        (Ok(Qos::ExactlyOnce), false) => "is 2, so the request needs the header `Idempotency-Key`",
        (Ok(Qos::AtMostOnce | Qos::AtLeastOnce), true) => {
            "must be 2, because the request has an `Idempotency-Key`"
        }
        (Ok(qos), _) => return Ok(qos),
    };
    Err(MessageError::invalid("/qos", detail))
}

/// The bytes of a member that is given as text or in Base64.
fn bytes_of(
    name: &str,
    text: Option<String>,
    base64: Option<String>,
) -> Result<Option<Bytes>, MessageError> {
    let invalid = |detail: String| MessageError::invalid(format!("/{name}_base64"), detail);
    match (text, base64) {
        (text, None) => Ok(text.map(Bytes::from)),
        (None, Some(base64)) => match STANDARD.decode(base64) {
            Ok(bytes) => Ok(Some(bytes.into())),
            Err(error) => Err(invalid(format!("is not Base64 with padding: {error}"))),
        },
        (Some(_), Some(_)) => Err(invalid(format!("may not be given beside `{name}`"))),
    }
}

fn properties_of(new: NewMessage) -> Result<ForwardedProperties, MessageError> {
    let correlation = bytes_of(
        "correlation_data",
        new.correlation_data,
        new.correlation_data_base64,
    )?;
    let pairs = new.user_properties.unwrap_or_default();
    let mut properties = Vec::new();
    if new.payload_is_utf8 == Some(true) {
        properties.push(ForwardedProperty::PayloadFormat(PayloadFormat::Utf8));
    }
    if let Some(text) = &new.content_type {
        check_text("/content_type", text)?;
        properties.push(ForwardedProperty::ContentType(text));
    }
    if let Some(text) = &new.response_topic {
        check_text("/response_topic", text)?;
        TopicName::try_from(text.as_str())
            .map_err(|error| MessageError::invalid("/response_topic", error.to_string()))?;
        properties.push(ForwardedProperty::ResponseTopic(text));
    }
    if let Some(data) = &correlation {
        if u16::try_from(data.len()).is_err() {
            return Err(MessageError::invalid(
                "/correlation_data",
                format!("may have {} bytes", u16::MAX),
            ));
        }
        properties.push(ForwardedProperty::CorrelationData(data));
    }
    if pairs.len() > DecodeLimits::USER_PROPERTIES_MAX {
        let detail = format!("may have {} items", DecodeLimits::USER_PROPERTIES_MAX);
        return Err(MessageError::invalid("/user_properties", detail));
    }
    for (index, pair) in pairs.iter().enumerate() {
        for (member, text) in [("name", &pair.name), ("value", &pair.value)] {
            check_text("", text).map_err(|error| {
                MessageError::invalid(format!("/user_properties/{index}/{member}"), error.detail)
            })?;
        }
        if pair.name == IF_VERSION_PROPERTY {
            let pointer = format!("/user_properties/{index}/name");
            return Err(MessageError::invalid(pointer, "is reserved for the server"));
        }
        properties.push(ForwardedProperty::User(&pair.name, &pair.value));
    }
    if properties.is_empty() {
        return Ok(ForwardedProperties::EMPTY);
    }
    ForwardedProperties::from_properties(properties)
        .map_err(|error| MessageError::invalid("", error.to_string()))
}

/// A device may have given its message the property that only a node may give those of an inner connection.
pub(crate) fn without_reserved(properties: &ForwardedProperties) -> ForwardedProperties {
    let is_reserved = |one: &ForwardedProperty<'_>| {
        matches!(one, ForwardedProperty::User(IF_VERSION_PROPERTY, _))
    };
    let others = properties.iter().filter(|one| !is_reserved(one));
    ForwardedProperties::from_properties(others).unwrap_or_default()
}

/// Refuses what MQTT 5, 1.5.4, does not allow in a text.
fn check_text(pointer: &str, text: &str) -> Result<(), MessageError> {
    let is_noncharacter =
        |c: char| ('\u{fdd0}'..='\u{fdef}').contains(&c) || u32::from(c) & 0xfffe == 0xfffe;
    if u16::try_from(text.len()).is_err() {
        return Err(MessageError::invalid(
            pointer,
            format!("may have {} bytes", u16::MAX),
        ));
    }
    match text.chars().find(|c| c.is_control() || is_noncharacter(*c)) {
        Some(c) => Err(MessageError::invalid(
            pointer,
            format!("may not contain U+{:04X}", u32::from(c)),
        )),
        None => Ok(()),
    }
}
