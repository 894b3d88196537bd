//! Reads the JSON of a body strictly, and says where it is wrong.

use std::fmt;

use serde::de::{DeserializeOwned, IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_path_to_error::Segment;
use tessera_tenancy::encoding::to_utf8;
use tessera_tenancy::message::BATCH_MESSAGES_MAX;
use tessera_tenancy::{MessageError, MessageErrorCode, NewMessage};

/// Characters of a customer's text that an error repeats.
const QUOTED_MAX: usize = 400;

/// The body of `POST /v1/messages/batch`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MessageBatch {
    #[serde(deserialize_with = "bounded")]
    pub(crate) messages: Vec<NewMessage>,
}

/// Reads an object. A wrong one is read a second time, to find the place of its fault.
pub(crate) fn read<T: DeserializeOwned>(body: &[u8]) -> Result<T, MessageError> {
    let body = &*to_utf8(body);
    // A derived reader takes an array for a struct, member by member.
    let is_object = body.trim_ascii_start().starts_with(b"{");
    if is_object && let Ok(value) = serde_json::from_slice(body) {
        return Ok(value);
    }
    let text = str::from_utf8(body).map_err(malformed)?;
    serde_json::from_str::<IgnoredAny>(text).map_err(malformed)?;
    if !is_object {
        return Err(MessageError::invalid("", "must be a JSON object"));
    }
    serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_str(text)).map_err(
        |error| {
            let detail = shortened(&error.inner().to_string());
            if detail.starts_with("duplicate field") {
                return malformed(detail);
            }
            let mut pointer: String = error.path().iter().map(step).collect();
            if let Some((name, _)) = detail
                .strip_prefix("missing field `")
                .and_then(|rest| rest.split_once('`'))
            {
                pointer = format!("{pointer}/{name}");
            }
            MessageError::invalid(pointer, detail)
        },
    )
}

/// The fixed code for what is wrong with a member, as the REST API has it.
pub(crate) fn code_of(detail: &str) -> &'static str {
    let codes = [
        ("unknown field", "unknown_field"),
        ("missing field", "missing"),
        ("is required", "missing"),
        ("invalid type", "invalid_type"),
        ("unknown variant", "unknown_value"),
    ];
    let code = codes.iter().find(|(start, _)| detail.starts_with(start));
    code.map_or("invalid_value", |(_, code)| code)
}

/// The beginning of a customer's text.
pub(crate) fn shortened(text: &str) -> String {
    text.chars().take(QUOTED_MAX).collect()
}

fn malformed(error: impl fmt::Display) -> MessageError {
    MessageError::new(
        MessageErrorCode::MalformedJson,
        format!("the body is not valid JSON: {error}"),
    )
}

/// One step of a JSON pointer (RFC 6901).
fn step(segment: &Segment) -> String {
    match segment {
        Segment::Seq { index } => format!("/{index}"),
        Segment::Map { key } => {
            format!("/{}", shortened(key).replace('~', "~0").replace('/', "~1"))
        }
        Segment::Enum { .. } | Segment::Unknown => String::new(),
    }
}

/// Keeps one message more than a batch may have, so that a long list of tiny ones takes no memory.
fn bounded<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<NewMessage>, D::Error> {
    struct Messages;

    impl<'de> Visitor<'de> for Messages {
        type Value = Vec<NewMessage>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a list of messages")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut from: A) -> Result<Self::Value, A::Error> {
            let mut messages = Vec::new();
            while let Some(message) = from.next_element()? {
                if messages.len() <= BATCH_MESSAGES_MAX {
                    messages.push(message);
                }
            }
            Ok(messages)
        }
    }

    from.deserialize_seq(Messages)
}
