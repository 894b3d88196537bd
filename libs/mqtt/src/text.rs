//! The UTF-8 strings of MQTT. They are checked once, and are cheap to clone.

use std::borrow::Borrow;
use std::fmt;

use bytes::Bytes;

/// Length of the longest string or binary field. A two-byte length cannot be larger.
pub(crate) const FIELD_BYTES_MAX: usize = 65_535;

/// Why bytes are not a valid MQTT string.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StringError {
    /// More than 65,535 bytes (MQTT 5, 1.5.4).
    #[error("has {len} bytes, at most 65535 are allowed")]
    TooLong {
        /// The length in bytes.
        len: usize,
    },
    /// Not valid UTF-8. Surrogates and overlong forms are not allowed either (MQTT-1.5.4-1).
    #[error("is not well-formed UTF-8")]
    IllFormed,
    /// Contains U+0000 (MQTT-1.5.4-2).
    #[error("contains U+0000")]
    Nul,
}

/// A UTF-8 string of at most 65,535 bytes without U+0000. All other characters are allowed here,
/// also control characters: see
/// [`Message::has_disallowed_characters`](crate::Message::has_disallowed_characters). A clone
/// shares the bytes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct MqttString(Bytes);

impl MqttString {
    /// The empty string.
    pub const EMPTY: Self = Self(Bytes::new());

    /// The text. This checks UTF-8 again. To compare bytes, use [`Self::as_bytes`].
    pub fn as_str(&self) -> &str {
        checked_str(&self.0)
    }

    /// The bytes, which are UTF-8 without U+0000.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The length in bytes, not characters.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the string is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A part of the string. There must be ASCII characters directly before `start` and after
    /// `end`.
    pub(crate) fn slice(&self, start: usize, end: usize) -> Self {
        Self(self.0.slice(start..end))
    }

    /// The same in memory of its own: see [`FilterSpec::detached`](crate::FilterSpec::detached).
    pub(crate) fn detached(&self) -> Self {
        Self(Bytes::copy_from_slice(&self.0))
    }

    /// A string of bytes that [`check_utf8`] has accepted and that are not too long.
    pub(crate) const fn from_checked(bytes: Bytes) -> Self {
        Self(bytes)
    }
}

impl TryFrom<Bytes> for MqttString {
    type Error = StringError;

    fn try_from(bytes: Bytes) -> Result<Self, StringError> {
        check_string(&bytes)?;
        Ok(Self(bytes))
    }
}

impl TryFrom<&str> for MqttString {
    type Error = StringError;

    fn try_from(text: &str) -> Result<Self, StringError> {
        check_string(text.as_bytes())?;
        Ok(Self(Bytes::copy_from_slice(text.as_bytes())))
    }
}

impl TryFrom<String> for MqttString {
    type Error = StringError;

    fn try_from(text: String) -> Result<Self, StringError> {
        Self::try_from(Bytes::from(text))
    }
}

impl From<MqttString> for Bytes {
    fn from(text: MqttString) -> Self {
        text.0
    }
}

impl fmt::Display for MqttString {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for MqttString {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl AsRef<[u8]> for MqttString {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl Borrow<[u8]> for MqttString {
    fn borrow(&self) -> &[u8] {
        &self.0
    }
}

/// Methods of all types that contain an [`MqttString`].
macro_rules! text_type {
    ($name:ident) => {
        impl $name {
            /// The text. This checks UTF-8 again. To compare bytes, use `as_bytes`.
            pub fn as_str(&self) -> &str {
                self.0.as_str()
            }

            /// The bytes, which are UTF-8 without U+0000.
            pub fn as_bytes(&self) -> &[u8] {
                self.0.as_bytes()
            }

            /// The same text as [`MqttString`]. Shares the bytes.
            pub fn as_mqtt_string(&self) -> &MqttString {
                &self.0
            }
        }

        impl From<$name> for Bytes {
            fn from(text: $name) -> Self {
                text.0.into()
            }
        }

        impl From<$name> for MqttString {
            fn from(text: $name) -> Self {
                text.0
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                std::fmt::Display::fmt(&self.0, f)
            }
        }

        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                std::fmt::Debug::fmt(&self.0, f)
            }
        }

        impl AsRef<[u8]> for $name {
            fn as_ref(&self) -> &[u8] {
                self.0.as_bytes()
            }
        }

        impl std::borrow::Borrow<[u8]> for $name {
            fn borrow(&self) -> &[u8] {
                self.0.as_bytes()
            }
        }
    };
}
pub(crate) use text_type;

/// Why bytes are not a client identifier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ClientIdError {
    /// The text is not a valid MQTT string.
    #[error(transparent)]
    String(#[from] StringError),
    /// The identifier is empty. Then the server assigns one.
    #[error("is empty")]
    Empty,
}

/// A client identifier: 1 to 65,535 bytes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId(MqttString);

text_type!(ClientId);

impl ClientId {
    /// The same in memory of its own. One from a packet keeps the whole packet in memory, with its password.
    #[must_use]
    pub fn detached(&self) -> Self {
        Self(self.0.detached())
    }
}

impl TryFrom<MqttString> for ClientId {
    type Error = ClientIdError;

    fn try_from(text: MqttString) -> Result<Self, ClientIdError> {
        if text.is_empty() {
            return Err(ClientIdError::Empty);
        }
        Ok(Self(text))
    }
}

impl TryFrom<Bytes> for ClientId {
    type Error = ClientIdError;

    fn try_from(bytes: Bytes) -> Result<Self, ClientIdError> {
        Self::try_from(MqttString::try_from(bytes)?)
    }
}

impl TryFrom<&str> for ClientId {
    type Error = ClientIdError;

    fn try_from(text: &str) -> Result<Self, ClientIdError> {
        Self::try_from(MqttString::try_from(text)?)
    }
}

/// Which characters a valid MQTT string contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Characters {
    Allowed,
    /// Some that MQTT 5, 1.5.4, disallows. Many clients close the connection when they receive
    /// them.
    Disallowed,
}

impl Characters {
    pub(crate) fn of(text: &str) -> Self {
        if text.chars().any(is_disallowed) {
            Self::Disallowed
        } else {
            Self::Allowed
        }
    }
}

/// Control characters and the non-characters of Unicode.
pub(crate) fn is_disallowed(character: char) -> bool {
    let code = u32::from(character);
    character.is_control() || matches!(code, 0xFDD0..=0xFDEF) || code & 0xFFFE == 0xFFFE
}

/// Checks a text of any length as [`check_utf8`] does, and returns which characters it contains.
#[inline]
pub(crate) fn check_text(bytes: &[u8]) -> Result<Characters, StringError> {
    if !any_byte(bytes, is_unprintable_or_not_ascii) {
        return Ok(Characters::Allowed);
    }
    check_text_slowly(bytes)
}

#[cold]
fn check_text_slowly(bytes: &[u8]) -> Result<Characters, StringError> {
    check_utf8(bytes)?;
    Ok(Characters::of(checked_str(bytes)))
}

/// Whether a byte is outside U+0020 to U+007E.
#[inline(always)]
pub(crate) const fn is_unprintable_or_not_ascii(byte: u8) -> bool {
    byte.wrapping_sub(0x20) >= 0x5F
}

/// Whether bytes of any length are UTF-8 without U+0000.
#[inline]
pub(crate) fn check_utf8(bytes: &[u8]) -> Result<(), StringError> {
    if is_plain_ascii(bytes) {
        return Ok(());
    }
    check_utf8_slowly(bytes)
}

#[cold]
fn check_utf8_slowly(bytes: &[u8]) -> Result<(), StringError> {
    if std::str::from_utf8(bytes).is_err() {
        return Err(StringError::IllFormed);
    }
    if bytes.contains(&0) {
        return Err(StringError::Nul);
    }
    Ok(())
}

/// Whether all bytes are U+0001 to U+007F.
#[inline(always)]
fn is_plain_ascii(bytes: &[u8]) -> bool {
    !any_byte(bytes, |byte| (byte == 0) | !byte.is_ascii())
}

/// Whether `wanted` returns true for any byte. Checks sixteen bytes at a time, so that the compiler
/// can use vector instructions.
#[inline]
pub(crate) fn any_byte(bytes: &[u8], wanted: impl Fn(u8) -> bool + Copy) -> bool {
    #[inline]
    fn any<const N: usize>(chunk: &[u8; N], wanted: impl Fn(u8) -> bool) -> bool {
        chunk
            .iter()
            .fold(false, |found, byte| found | wanted(*byte))
    }
    if let Some(last) = bytes.last_chunk::<16>() {
        // The last sixteen bytes may overlap the ones before.
        let (chunks, _) = bytes.as_chunks::<16>();
        let found = any(last, wanted);
        return chunks
            .iter()
            .fold(found, |found, chunk| found | any(chunk, wanted));
    }
    match (bytes.first_chunk::<8>(), bytes.last_chunk::<8>()) {
        (Some(first), Some(last)) => any(first, wanted) | any(last, wanted),
        _ => bytes.iter().any(|byte| wanted(*byte)),
    }
}

/// The text of bytes that were already checked.
pub(crate) fn checked_str(bytes: &[u8]) -> &str {
    let text = std::str::from_utf8(bytes);
    debug_assert!(text.is_ok(), "checked when it was made");
    text.unwrap_or_default()
}

fn check_string(bytes: &[u8]) -> Result<(), StringError> {
    if bytes.len() > FIELD_BYTES_MAX {
        return Err(StringError::TooLong { len: bytes.len() });
    }
    check_utf8(bytes)
}
