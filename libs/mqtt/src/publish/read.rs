//! Checks the bytes of a PUBLISH in the buffer.

use std::ops::Range;

use crate::cursor::{Context, PACKET_ID_ZERO, Role};
use crate::error::Fault;
use crate::filter::level_count;
use crate::header::Header;
use crate::limits::DecodeLimits;
use crate::property;
use crate::reason::ReasonCode;
use crate::scan::{PropertyContext, Scan, close_gaps, cut_short};
use crate::sink::read_varint;
use crate::text::Characters;
use crate::topic::{TopicError, check_topic_name};
use crate::values::{PacketId, Qos};

/// A complete PUBLISH. Everything except its properties was checked.
#[derive(Debug)]
pub(crate) struct Checked {
    pub(crate) header: Header,
    pub(crate) topic_len: usize,
    pub(crate) packet_id: Option<PacketId>,
    /// The position of the properties. Below MQTT 5, the position of the payload.
    pub(crate) section: Range<usize>,
}

impl Checked {
    /// Checks a packet whose header was already checked.
    #[inline]
    pub(crate) fn new(header: Header, frame: &[u8], context: Context<'_>) -> Result<Self, Fault> {
        let (topic, rest) = property::split_field(&frame[header.len..]).ok_or_else(cut_short)?;
        let characters = check_topic(topic, context.limits)?;
        let (packet_id, rest) = split_packet_id(qos_of(header.flags), rest)?;
        let variable_end = frame.len() - rest.len();
        let section = if context.version.is_v5() {
            section_of(frame, variable_end)?
        } else {
            variable_end..variable_end
        };
        if topic.is_empty() && section.is_empty() {
            return Err(NO_TOPIC);
        }
        // A stored message may be older than this rule, and a client may delete it.
        let removes = header.flags & 0b0001 != 0 && section.end == frame.len();
        if characters == Characters::Disallowed && context.role == Role::Server && !removes {
            return Err(DISALLOWED_IN_TOPIC);
        }
        Ok(Self {
            header,
            topic_len: topic.len(),
            packet_id,
            section,
        })
    }

    pub(crate) const fn has_properties(&self) -> bool {
        self.section.start < self.section.end
    }

    /// Checks the properties. Moves them in the frame if necessary.
    pub(crate) fn read_properties(
        &self,
        found: &mut Scan,
        frame: &mut [u8],
        context: Context<'_>,
    ) -> Result<(), Fault> {
        let property_context = match context.role {
            Role::Server => PropertyContext::ToServer,
            Role::Client => PropertyContext::ToClient,
        };
        let section = &mut frame[self.section.clone()];
        found.read(section, property_context, context.limits)?;
        if found.has_gaps {
            found.forwarded = 0..close_gaps(section);
        }
        if self.topic_len == 0 && found.topic_alias.is_none() {
            return Err(NO_TOPIC);
        }
        if found.has_disallowed_characters && context.role == Role::Server {
            return Err(DISALLOWED_IN_PROPERTY);
        }
        Ok(())
    }
}

const NO_TOPIC: Fault = Fault::new(
    ReasonCode::ProtocolError,
    "topic name is empty and there is no alias",
);

const DISALLOWED_IN_TOPIC: Fault = Fault::new(
    ReasonCode::TopicNameInvalid,
    "topic name contains control characters or non-characters",
)
.of_message();

const DISALLOWED_IN_PROPERTY: Fault = Fault::new(
    ReasonCode::ImplementationSpecificError,
    "a property contains control characters or non-characters",
)
.of_message();

/// The topic of a PUBLISH. It may be empty here.
fn check_topic(topic: &[u8], limits: &DecodeLimits) -> Result<Characters, Fault> {
    let characters = match check_topic_name(topic) {
        Ok(characters) => characters,
        Err(TopicError::Empty) => Characters::Allowed,
        Err(error) => return Err(topic_fault(error)),
    };
    check_levels(topic, limits)?;
    Ok(characters)
}

/// The error for an invalid topic name in a PUBLISH or a will.
#[cold]
pub(crate) const fn topic_fault(error: TopicError) -> Fault {
    let (reason, text) = match error {
        TopicError::Reserved => {
            let text = "topic name begins like a shared subscription";
            return Fault::new(ReasonCode::TopicNameInvalid, text).of_message();
        }
        TopicError::String(_) => (
            ReasonCode::MalformedPacket,
            "topic name is not a valid UTF-8 string",
        ),
        TopicError::Empty => (ReasonCode::TopicNameInvalid, "topic name is empty"),
        TopicError::Wildcard => (
            ReasonCode::TopicNameInvalid,
            "topic name contains a wildcard",
        ),
    };
    Fault::new(reason, text)
}

/// Checks the number of levels in a topic name. A name of n bytes has at most n + 1, so short names
/// need no counting.
fn check_levels(topic: &[u8], limits: &DecodeLimits) -> Result<(), Fault> {
    let max = limits.topic_levels_max;
    if topic.len() < max || level_count(topic) <= max {
        return Ok(());
    }
    let text = "topic name has too many levels";
    Err(Fault::bounded(ReasonCode::TopicNameInvalid, text, max).of_message())
}

pub(crate) const fn qos_of(flags: u8) -> Qos {
    match flags & 0b0110 {
        0 => Qos::AtMostOnce,
        0b0010 => Qos::AtLeastOnce,
        _ => Qos::ExactlyOnce,
    }
}

pub(super) fn split_packet_id(qos: Qos, rest: &[u8]) -> Result<(Option<PacketId>, &[u8]), Fault> {
    if qos == Qos::AtMostOnce {
        return Ok((None, rest));
    }
    let (id, rest) = rest.split_first_chunk().ok_or_else(cut_short)?;
    let id = PacketId::new(u16::from_be_bytes(*id)).ok_or(PACKET_ID_ZERO)?;
    Ok((Some(id), rest))
}

/// The position of the properties whose length is at `at`.
#[inline]
pub(super) fn section_of(frame: &[u8], at: usize) -> Result<Range<usize>, Fault> {
    let (len, len_len) = read_varint(&frame[at..])?.ok_or_else(cut_short)?;
    let start = at + len_len;
    usize::try_from(len)
        .ok()
        .and_then(|len| start.checked_add(len))
        .filter(|end| *end <= frame.len())
        .map(|end| start..end)
        .ok_or_else(cut_short)
}
