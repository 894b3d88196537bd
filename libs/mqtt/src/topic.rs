//! Topic names: where a message is published.

use bytes::Bytes;

use crate::text::{
    Characters, MqttString, StringError, any_byte, check_utf8, checked_str,
    is_unprintable_or_not_ascii, text_type,
};

/// Why a text is not a topic name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TopicError {
    /// The text is not a valid MQTT string.
    #[error(transparent)]
    String(#[from] StringError),
    /// The name is empty (MQTT-4.7.3-1).
    #[error("is empty")]
    Empty,
    /// The name contains `+` or `#` (MQTT-3.3.2-2).
    #[error("contains a wildcard")]
    Wildcard,
    /// The name begins with `$share/` or `$oshare/`, as shared subscriptions do.
    #[error("begins like a shared subscription")]
    Reserved,
}

/// A topic name: 1 to 65,535 bytes without wildcards. It does not begin with `$share/` or
/// `$oshare/`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicName(MqttString);

text_type!(TopicName);

impl TopicName {
    /// The levels from left to right: the parts between the slashes, which may be empty.
    pub fn levels(&self) -> TopicLevels<'_> {
        TopicLevels::new(self.as_bytes())
    }

    /// Whether the name begins with `$`. Filters that begin with a wildcard do not match such
    /// topics (MQTT-4.7.2-1).
    pub fn is_dollar(&self) -> bool {
        self.as_bytes().first() == Some(&b'$')
    }

    /// A name of bytes that [`check_topic_name`] has accepted and that are not too long.
    pub(crate) const fn from_checked(bytes: Bytes) -> Self {
        Self(MqttString::from_checked(bytes))
    }
}

impl TryFrom<MqttString> for TopicName {
    type Error = TopicError;

    fn try_from(text: MqttString) -> Result<Self, TopicError> {
        check_topic_name(text.as_bytes())?;
        Ok(Self(text))
    }
}

impl TryFrom<Bytes> for TopicName {
    type Error = TopicError;

    fn try_from(bytes: Bytes) -> Result<Self, TopicError> {
        Self::try_from(MqttString::try_from(bytes)?)
    }
}

impl TryFrom<&str> for TopicName {
    type Error = TopicError;

    fn try_from(text: &str) -> Result<Self, TopicError> {
        Self::try_from(MqttString::try_from(text)?)
    }
}

/// The levels of a topic name. Split one by one, so a name of 65,535 slashes needs no additional
/// memory.
#[derive(Debug, Clone)]
pub struct TopicLevels<'a> {
    rest: Option<&'a [u8]>,
}

impl<'a> TopicLevels<'a> {
    pub(crate) const fn new(text: &'a [u8]) -> Self {
        Self { rest: Some(text) }
    }
}

impl<'a> Iterator for TopicLevels<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        let rest = self.rest?;
        match rest.iter().position(|byte| *byte == b'/') {
            Some(at) => {
                self.rest = Some(&rest[at + 1..]);
                Some(&rest[..at])
            }
            None => {
                self.rest = None;
                Some(rest)
            }
        }
    }
}

impl std::iter::FusedIterator for TopicLevels<'_> {}

/// The beginning of shared subscriptions, normal and ordered.
pub(crate) const SHARE_PREFIX: &[u8] = b"$share/";
pub(crate) const ORDERED_SHARE_PREFIX: &[u8] = b"$oshare/";

/// Whether bytes of any length can be a topic name, and which characters they contain.
///
/// Names of printable ASCII need only one pass. All others are checked more slowly.
#[inline]
pub(crate) fn check_topic_name(bytes: &[u8]) -> Result<Characters, TopicError> {
    match bytes.first() {
        None => return Err(TopicError::Empty),
        Some(_) if is_shared(bytes) => return Err(TopicError::Reserved),
        Some(_) => {}
    }
    if is_printable_ascii_topic(bytes) {
        return Ok(Characters::Allowed);
    }
    check_topic_slowly(bytes)
}

/// Whether a text begins like a shared subscription.
#[inline]
pub(crate) fn is_shared(bytes: &[u8]) -> bool {
    bytes.first() == Some(&b'$')
        && (bytes.starts_with(SHARE_PREFIX) || bytes.starts_with(ORDERED_SHARE_PREFIX))
}

#[cold]
fn check_topic_slowly(bytes: &[u8]) -> Result<Characters, TopicError> {
    check_utf8(bytes)?;
    if bytes.iter().any(|byte| matches!(byte, b'+' | b'#')) {
        return Err(TopicError::Wildcard);
    }
    Ok(Characters::of(checked_str(bytes)))
}

/// Whether all bytes are printable ASCII and none is `+` or `#`.
#[inline]
fn is_printable_ascii_topic(bytes: &[u8]) -> bool {
    !any_byte(bytes, |byte| {
        is_unprintable_or_not_ascii(byte) | (byte == b'+') | (byte == b'#')
    })
}
