//! Checks the properties of a PUBLISH or a will in one pass, without allocating memory.
//!
//! Properties for the connection or the server (alias, subscription identifiers, expiry, delay) are
//! parsed. All others are forwarded unchanged. If the two kinds are mixed, [`close_gaps`] moves the
//! forwarded ones together in the buffer.

use std::ops::Range;

use crate::error::Fault;
use crate::limits::DecodeLimits;
use crate::property;
use crate::reason::ReasonCode;
use crate::sink::read_varint;
use crate::text::{Characters, check_text};
use crate::topic::{TopicError, check_topic_name};
use crate::values::{SubscriptionId, SubscriptionIds, TopicAlias};

/// Whether properties belong to a PUBLISH to the server, a PUBLISH to a client, or a will. Each allows other ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PropertyContext {
    ToServer,
    ToClient,
    Will,
}

/// What a property section contains.
#[derive(Debug, Default)]
pub(crate) struct Scan {
    /// The position of the forwarded properties. Not valid while there are gaps.
    pub(crate) forwarded: Range<usize>,
    /// Other properties are between the forwarded ones: call [`close_gaps`].
    pub(crate) has_gaps: bool,
    pub(crate) expiry_seconds: Option<u32>,
    pub(crate) topic_alias: Option<TopicAlias>,
    pub(crate) subscription_ids: SubscriptionIds,
    pub(crate) delay_seconds: u32,
    /// A text contains characters that MQTT 5, 1.5.4, disallows.
    pub(crate) has_disallowed_characters: bool,
}

/// Checks a section.
pub(crate) fn scan(
    section: &[u8],
    context: PropertyContext,
    limits: &DecodeLimits,
) -> Result<Scan, Fault> {
    let mut found = Scan::default();
    found.read(section, context, limits)?;
    Ok(found)
}

/// Moves the forwarded properties of a checked section to its beginning. Returns their length.
pub(crate) fn close_gaps(section: &mut [u8]) -> usize {
    let mut end = 0;
    let mut at = 0;
    while let Some(identifier) = section.get(at) {
        let keep = is_forwarded(*identifier);
        let len = property_len(&section[at..]);
        if keep {
            section.copy_within(at..at + len, end);
            end += len;
        }
        at += len;
    }
    end
}

/// The error for too many user properties.
#[cold]
pub(crate) fn too_many_user_properties(limits: &DecodeLimits) -> Fault {
    let text = "too many user properties";
    Fault::bounded(ReasonCode::QuotaExceeded, text, limits.user_properties_max)
}

/// The identifiers of the properties that were already read. Only contains identifiers that exist.
#[derive(Debug, Default)]
pub(crate) struct Seen(u64);

impl Seen {
    /// Adds a property that is not a user property.
    pub(crate) fn insert(&mut self, identifier: u8) -> Result<(), Fault> {
        if !property::is_known(identifier) {
            return Err(Fault::malformed("unknown property"));
        }
        let bit = 1 << identifier;
        if self.0 & bit != 0 {
            return Err(Fault::protocol("a property occurs twice"));
        }
        self.0 |= bit;
        Ok(())
    }
}

impl Scan {
    /// Checks a section.
    pub(crate) fn read(
        &mut self,
        section: &[u8],
        context: PropertyContext,
        limits: &DecodeLimits,
    ) -> Result<(), Fault> {
        let mut seen = Seen::default();
        let mut user_properties = 0;
        let mut rest = section;
        while let [identifier, value @ ..] = rest {
            let start = section.len() - rest.len();
            rest = match *identifier {
                property::USER_PROPERTY => {
                    user_properties += 1;
                    if user_properties > limits.user_properties_max {
                        return Err(too_many_user_properties(limits));
                    }
                    {
                        let value = self.skip_text(value)?;
                        self.skip_text(value)?
                    }
                }
                property::SUBSCRIPTION_ID => self.subscription_id(value, context)?,
                other => {
                    seen.insert(other)?;
                    self.single(other, value, context)?
                }
            };
            if is_forwarded(*identifier) {
                self.extend_forwarded(start..section.len() - rest.len());
            }
        }
        Ok(())
    }

    /// Checks one property, and returns the bytes after it.
    #[inline]
    fn single<'a>(
        &mut self,
        identifier: u8,
        value: &'a [u8],
        context: PropertyContext,
    ) -> Result<&'a [u8], Fault> {
        match (identifier, context) {
            (property::PAYLOAD_FORMAT, _) => match value {
                [0 | 1, rest @ ..] => Ok(rest),
                [_, ..] => Err(Fault::protocol("payload format is neither 0 nor 1")),
                [] => Err(cut_short()),
            },
            (property::MESSAGE_EXPIRY, _) => {
                let (seconds, rest) = value.split_first_chunk().ok_or_else(cut_short)?;
                self.expiry_seconds = Some(u32::from_be_bytes(*seconds));
                Ok(rest)
            }
            (property::CONTENT_TYPE, _) => self.skip_text(value),
            (property::RESPONSE_TOPIC, _) => self.skip_response_topic(value),
            (property::CORRELATION_DATA, _) => {
                let (_, rest) = property::split_field(value).ok_or_else(cut_short)?;
                Ok(rest)
            }
            (property::TOPIC_ALIAS, PropertyContext::ToServer | PropertyContext::ToClient) => {
                let (alias, rest) = value.split_first_chunk().ok_or_else(cut_short)?;
                let alias = TopicAlias::new(u16::from_be_bytes(*alias));
                self.topic_alias = Some(alias.ok_or(ALIAS_ZERO)?);
                Ok(rest)
            }
            (property::WILL_DELAY, PropertyContext::Will) => {
                let (seconds, rest) = value.split_first_chunk().ok_or_else(cut_short)?;
                self.delay_seconds = u32::from_be_bytes(*seconds);
                Ok(rest)
            }
            _ => Err(MISPLACED),
        }
    }

    /// Reads a subscription identifier. A PUBLISH to a client may contain several.
    fn subscription_id<'a>(
        &mut self,
        value: &'a [u8],
        context: PropertyContext,
    ) -> Result<&'a [u8], Fault> {
        match context {
            PropertyContext::ToClient => {}
            PropertyContext::ToServer => {
                let text = "a client may not send a subscription identifier in PUBLISH";
                return Err(Fault::protocol(text));
            }
            PropertyContext::Will => return Err(MISPLACED),
        }
        let (number, len) = read_varint(value)?.ok_or_else(cut_short)?;
        self.subscription_ids
            .push(SubscriptionId::new(number).ok_or(SUBSCRIPTION_ID_ZERO)?);
        Ok(&value[len..])
    }

    #[inline]
    fn skip_text<'a>(&mut self, value: &'a [u8]) -> Result<&'a [u8], Fault> {
        let (text, rest) = property::split_field(value).ok_or_else(cut_short)?;
        let characters = check_text(text)
            .map_err(|_| Fault::malformed("a property is not a valid UTF-8 string"))?;
        self.note(characters);
        Ok(rest)
    }

    fn skip_response_topic<'a>(&mut self, value: &'a [u8]) -> Result<&'a [u8], Fault> {
        let (topic, rest) = property::split_field(value).ok_or_else(cut_short)?;
        match check_topic_name(topic) {
            Ok(characters) => self.note(characters),
            // Some clients may publish there. Here only the text is checked.
            Err(TopicError::Reserved) => return self.skip_text(value),
            Err(TopicError::String(_)) => {
                return Err(Fault::malformed(
                    "response topic is not a valid UTF-8 string",
                ));
            }
            Err(TopicError::Empty) => return Err(Fault::protocol("response topic is empty")),
            Err(TopicError::Wildcard) => {
                return Err(Fault::protocol("response topic contains a wildcard"));
            }
        }
        Ok(rest)
    }

    #[inline]
    const fn note(&mut self, characters: Characters) {
        match characters {
            Characters::Allowed => {}
            Characters::Disallowed => self.has_disallowed_characters = true,
        }
    }

    fn extend_forwarded(&mut self, property: Range<usize>) {
        if self.forwarded.is_empty() {
            self.forwarded = property;
        } else if self.forwarded.end == property.start {
            self.forwarded.end = property.end;
        } else {
            self.has_gaps = true;
        }
    }
}

/// The error for a property in a packet that must not contain it (MQTT 5, 2.2.2.2).
pub(crate) const MISPLACED: Fault = Fault::new(
    ReasonCode::MalformedPacket,
    "a property that this packet must not contain",
);

const ALIAS_ZERO: Fault = Fault::new(ReasonCode::TopicAliasInvalid, "topic alias is 0");

/// The error for the subscription identifier 0.
pub(crate) const SUBSCRIPTION_ID_ZERO: Fault =
    Fault::new(ReasonCode::ProtocolError, "subscription identifier is 0");

/// The error for a packet or section that ends inside a field.
#[cold]
pub(crate) fn cut_short() -> Fault {
    Fault::malformed("a field is longer than its packet or section")
}

pub(crate) const fn is_forwarded(identifier: u8) -> bool {
    matches!(
        identifier,
        property::PAYLOAD_FORMAT
            | property::CONTENT_TYPE
            | property::RESPONSE_TOPIC
            | property::CORRELATION_DATA
            | property::USER_PROPERTY
    )
}

/// The length of the first property of a PUBLISH or a will. If the section was not checked, it may be shorter than that.
pub(crate) fn property_len(section: &[u8]) -> usize {
    let field = |at: usize| match section.get(at..) {
        Some([high, low, ..]) => 2 + usize::from(u16::from_be_bytes([*high, *low])),
        Some(_) | None => 0,
    };
    match section.first() {
        Some(&property::PAYLOAD_FORMAT) => 2,
        Some(&(property::MESSAGE_EXPIRY | property::WILL_DELAY)) => 5,
        Some(&property::TOPIC_ALIAS) => 3,
        Some(&property::SUBSCRIPTION_ID) => {
            let continued = section[1..].iter().take_while(|byte| **byte >= 0x80);
            2 + continued.count()
        }
        Some(&property::USER_PROPERTY) => {
            let name = field(1);
            1 + name + field(1 + name)
        }
        Some(_) | None => 1 + field(1),
    }
}
