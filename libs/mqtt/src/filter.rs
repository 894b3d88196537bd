//! Topic filters and shared subscriptions, and the parser for both.

use std::fmt;

use bytes::Bytes;

use crate::error::Fault;
use crate::reason::ReasonCode;
use crate::text::{MqttString, StringError, text_type};
use crate::topic::{ORDERED_SHARE_PREFIX, SHARE_PREFIX, TopicLevels, TopicName, is_shared};

/// Why a text is not a topic filter. A packet with such a filter is malformed. Only a filter with
/// too many levels is refused separately, with 0x8F.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FilterError {
    /// The text is not a valid MQTT string.
    #[error(transparent)]
    String(#[from] StringError),
    /// The filter is empty (MQTT-4.7.3-1).
    #[error("is empty")]
    Empty,
    /// `#` is not a whole level, or not the last one (MQTT-4.7.1-1).
    #[error("contains a # that is not the whole last level")]
    Hash,
    /// `+` is not a whole level (MQTT-4.7.1-2).
    #[error("contains a + that is not a whole level")]
    Plus,
    /// The share name is missing, empty or contains a wildcard (MQTT-4.8.2-1, -2).
    #[error("has no valid share name")]
    ShareName,
    /// No filter follows the share name (MQTT-4.8.2-2).
    #[error("has a share name but no filter")]
    ShareWithoutFilter,
    /// The filter itself begins like a shared subscription.
    #[error("begins like a shared subscription")]
    Reserved,
    /// The filter has more levels than [`crate::DecodeLimits::topic_levels_max`].
    #[error("has more than {max} levels")]
    Levels {
        /// The limit.
        max: usize,
    },
}

/// A topic filter: 1 to 65,535 bytes, with valid wildcards. It does not begin with `$share/` or
/// `$oshare/`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicFilter(MqttString);

text_type!(TopicFilter);

impl TopicFilter {
    /// The levels from left to right.
    pub fn levels(&self) -> FilterLevels<'_> {
        FilterLevels(TopicLevels::new(self.as_bytes()))
    }

    /// Whether the filter contains `+` or `#`. Otherwise it matches only the topic with the same
    /// text.
    pub fn has_wildcard(&self) -> bool {
        self.as_bytes()
            .iter()
            .any(|byte| matches!(byte, b'+' | b'#'))
    }

    /// Whether the filter matches this topic (MQTT 5, 4.7).
    ///
    /// The time is proportional to the length of the shorter one. No recursion.
    pub fn matches(&self, topic: &TopicName) -> bool {
        if topic.is_dollar() && matches!(self.as_bytes().first(), Some(b'+' | b'#')) {
            return false;
        }
        let mut names = topic.levels();
        for level in self.levels() {
            match (level, names.next()) {
                (FilterLevel::Hash, _) => return true,
                (FilterLevel::Plus, Some(_)) => {}
                (FilterLevel::Exact(wanted), Some(name)) if wanted == name => {}
                (FilterLevel::Plus | FilterLevel::Exact(_), _) => return false,
            }
        }
        names.next().is_none()
    }
}

impl TryFrom<MqttString> for TopicFilter {
    type Error = FilterError;

    fn try_from(text: MqttString) -> Result<Self, FilterError> {
        check_filter(text.as_bytes())?;
        Ok(Self(text))
    }
}

impl TryFrom<Bytes> for TopicFilter {
    type Error = FilterError;

    fn try_from(bytes: Bytes) -> Result<Self, FilterError> {
        Self::try_from(MqttString::try_from(bytes)?)
    }
}

impl TryFrom<&str> for TopicFilter {
    type Error = FilterError;

    fn try_from(text: &str) -> Result<Self, FilterError> {
        Self::try_from(MqttString::try_from(text)?)
    }
}

/// One level of a topic filter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FilterLevel<'a> {
    /// This text. It may be empty.
    Exact(&'a [u8]),
    /// `+`: any single level.
    Plus,
    /// `#`: the parent level and everything below it. Always the last level.
    Hash,
}

/// The levels of a topic filter.
#[derive(Debug, Clone)]
pub struct FilterLevels<'a>(TopicLevels<'a>);

impl<'a> Iterator for FilterLevels<'a> {
    type Item = FilterLevel<'a>;

    fn next(&mut self) -> Option<FilterLevel<'a>> {
        Some(match self.0.next()? {
            b"+" => FilterLevel::Plus,
            b"#" => FilterLevel::Hash,
            text => FilterLevel::Exact(text),
        })
    }
}

impl std::iter::FusedIterator for FilterLevels<'_> {}

/// A share name: at least one character, and no `/`, `+` or `#`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShareName(MqttString);

text_type!(ShareName);

impl TryFrom<MqttString> for ShareName {
    type Error = FilterError;

    fn try_from(text: MqttString) -> Result<Self, FilterError> {
        let reserved = |byte: &u8| matches!(byte, b'/' | b'+' | b'#');
        if text.is_empty() || text.as_bytes().iter().any(reserved) {
            return Err(FilterError::ShareName);
        }
        Ok(Self(text))
    }
}

impl TryFrom<Bytes> for ShareName {
    type Error = FilterError;

    fn try_from(bytes: Bytes) -> Result<Self, FilterError> {
        Self::try_from(MqttString::try_from(bytes)?)
    }
}

impl TryFrom<&str> for ShareName {
    type Error = FilterError;

    fn try_from(text: &str) -> Result<Self, FilterError> {
        Self::try_from(MqttString::try_from(text)?)
    }
}

/// The group that shares a subscription.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Share {
    /// The group's name.
    pub name: ShareName,
    /// `$oshare/…`: all messages of one publisher go to the same member, in order. Otherwise
    /// `$share/…`.
    pub ordered: bool,
}

/// The target of a subscription: a topic filter, shared or not.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FilterSpec {
    /// The group that shares it; `None` for a normal subscription.
    pub share: Option<Share>,
    /// The topic filter.
    pub filter: TopicFilter,
}

impl FilterSpec {
    /// A subscription that is not shared.
    pub const fn plain(filter: TopicFilter) -> Self {
        Self {
            share: None,
            filter,
        }
    }

    /// Parses `filter`, `$share/name/filter` or `$oshare/name/filter`. Shares the bytes.
    ///
    /// # Errors
    /// The text breaks a rule of MQTT 5, 4.7.1 or 4.8.2.
    pub fn parse(text: &MqttString) -> Result<Self, FilterError> {
        let bytes = text.as_bytes();
        let (ordered, start) = if bytes.starts_with(SHARE_PREFIX) {
            (false, SHARE_PREFIX.len())
        } else if bytes.starts_with(ORDERED_SHARE_PREFIX) {
            (true, ORDERED_SHARE_PREFIX.len())
        } else {
            return TopicFilter::try_from(text.clone()).map(Self::plain);
        };
        let slash = bytes[start..].iter().position(|byte| *byte == b'/');
        let end = slash.map_or(bytes.len(), |at| start + at);
        let name = ShareName::try_from(text.slice(start, end))?;
        if end + 1 >= bytes.len() {
            return Err(FilterError::ShareWithoutFilter);
        }
        Ok(Self {
            share: Some(Share { name, ordered }),
            filter: TopicFilter::try_from(text.slice(end + 1, bytes.len()))?,
        })
    }

    /// Whether it is shared, ordered or not.
    pub const fn is_shared(&self) -> bool {
        self.share.is_some()
    }

    /// The same in memory of its own. A filter from a packet shares the memory of everything that
    /// was read with it: whoever keeps the filter for long keeps all of that.
    #[must_use]
    pub fn detached(&self) -> Self {
        let text = MqttString::detached;
        let share = self.share.as_ref().map(|share| Share {
            name: ShareName(text(&share.name.0)),
            ordered: share.ordered,
        });
        Self {
            share,
            filter: TopicFilter(text(&self.filter.0)),
        }
    }
}

impl TryFrom<&str> for FilterSpec {
    type Error = FilterError;

    fn try_from(text: &str) -> Result<Self, FilterError> {
        Self::parse(&MqttString::try_from(text)?)
    }
}

impl fmt::Display for FilterSpec {
    /// Writes the text that [`FilterSpec::parse`] reads.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(Share { name, ordered }) = &self.share {
            let prefix = if *ordered { "$oshare" } else { "$share" };
            write!(f, "{prefix}/{name}/")?;
        }
        fmt::Display::fmt(&self.filter, f)
    }
}

/// A filter in a SUBSCRIBE or UNSUBSCRIBE: its text, and the parsed filter if the text is valid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SentFilter {
    /// The text is the same as that of the filter.
    Plain(FilterSpec),
    /// Rare. Boxed, so that lists of other filters need little memory.
    Shared(Box<(MqttString, FilterSpec)>),
    IllFormed(MqttString, FilterError),
}

impl SentFilter {
    /// Whether a packet may contain it. A filter with too many levels is allowed here, and is
    /// refused separately.
    pub(crate) const fn check(&self) -> Result<(), Fault> {
        let text = match self.spec() {
            Ok(_) | Err(FilterError::Levels { .. }) => return Ok(()),
            Err(FilterError::String(_)) => "topic filter is not a valid UTF-8 string",
            Err(FilterError::Empty) => "topic filter is empty",
            Err(FilterError::Hash) => "topic filter contains a # that is not the whole last level",
            Err(FilterError::Plus) => "topic filter contains a + that is not a whole level",
            Err(FilterError::ShareName) => "topic filter has no valid share name",
            Err(FilterError::ShareWithoutFilter) => "no topic filter follows the share name",
            Err(FilterError::Reserved) => "a shared subscription contains another one",
        };
        Err(Fault::new(ReasonCode::MalformedPacket, text))
    }

    /// Parses a filter with at most `levels_max` levels.
    pub(crate) fn read(text: MqttString, levels_max: usize) -> Self {
        let shape = Shape::of(text.as_bytes(), levels_max);
        Self::of(shape, text, levels_max)
    }

    /// The filter for a text that is valid and not shared.
    #[inline]
    pub(crate) const fn plain(text: MqttString) -> Self {
        Self::Plain(FilterSpec::plain(TopicFilter(text)))
    }

    /// The filter for a text whose form was already determined.
    pub(crate) fn of(shape: Shape, text: MqttString, levels_max: usize) -> Self {
        match shape {
            Shape::Plain => Self::plain(text),
            Shape::Shared => Self::shared(text, levels_max),
            Shape::IllFormed(error) => Self::IllFormed(text, error),
        }
    }

    #[cold]
    fn shared(text: MqttString, levels_max: usize) -> Self {
        match FilterSpec::parse(&text).and_then(|spec| bounded(spec, levels_max)) {
            Ok(spec) => Self::Shared(Box::new((text, spec))),
            Err(error) => Self::IllFormed(text, error),
        }
    }

    pub(crate) const fn text(&self) -> &MqttString {
        match self {
            Self::Plain(spec) => &spec.filter.0,
            Self::Shared(shared) => &shared.0,
            Self::IllFormed(text, _) => text,
        }
    }

    pub(crate) const fn spec(&self) -> Result<&FilterSpec, FilterError> {
        match self {
            Self::Plain(spec) => Ok(spec),
            Self::Shared(shared) => Ok(&shared.1),
            Self::IllFormed(_, error) => Err(*error),
        }
    }
}

/// The form of a filter, before its bytes are shared.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Shape {
    Plain,
    /// It begins like a shared subscription. It may still be invalid.
    Shared,
    IllFormed(FilterError),
}

impl Shape {
    /// Determines the form of a filter with at most this many levels.
    #[inline]
    pub(crate) fn of(text: &[u8], levels_max: usize) -> Self {
        if is_shared(text) {
            return Self::Shared;
        }
        match check_plain(text).and_then(|()| check_levels(text, levels_max)) {
            Ok(()) => Self::Plain,
            Err(error) => Self::IllFormed(error),
        }
    }
}

fn bounded(spec: FilterSpec, levels_max: usize) -> Result<FilterSpec, FilterError> {
    check_levels(spec.filter.as_bytes(), levels_max)?;
    Ok(spec)
}

/// Checks the number of levels. A text of n bytes has at most n + 1.
fn check_levels(text: &[u8], max: usize) -> Result<(), FilterError> {
    if text.len() < max || level_count(text) <= max {
        return Ok(());
    }
    Err(FilterError::Levels { max })
}

/// Counts the levels of a topic name or filter without splitting it.
pub(crate) fn level_count(text: &[u8]) -> usize {
    1 + text.iter().filter(|byte| **byte == b'/').count()
}

fn check_filter(text: &[u8]) -> Result<(), FilterError> {
    if is_shared(text) {
        return Err(FilterError::Reserved);
    }
    check_plain(text)
}

/// Checks a filter that does not begin like a shared subscription.
#[inline]
fn check_plain(text: &[u8]) -> Result<(), FilterError> {
    if text.is_empty() {
        return Err(FilterError::Empty);
    }
    let (words, tail) = text.as_chunks();
    let mut at = 0;
    for word in words {
        check_wildcards(text, at, wildcards(*word))?;
        at += word.len();
    }
    match text.last_chunk() {
        // Removes the bytes of the last word that were already checked.
        Some(word) if !tail.is_empty() => {
            let found = wildcards(*word) >> (8 * (word.len() - tail.len()));
            check_wildcards(text, at, found)
        }
        Some(_) => Ok(()),
        None => {
            let mut word = [0; 8];
            word[..tail.len()].copy_from_slice(tail);
            check_wildcards(text, at, wildcards(word))
        }
    }
}

/// Checks the wildcards in the word that begins at this position.
#[inline]
fn check_wildcards(text: &[u8], at: usize, mut found: u64) -> Result<(), FilterError> {
    while found != 0 {
        check_wildcard(text, at + bytes_before(found))?;
        found &= found - 1;
    }
    Ok(())
}

/// Sets the top bit of each byte that is `+` or `#`. The first byte is the lowest one.
const fn wildcards(word: [u8; 8]) -> u64 {
    const ONES: u64 = u64::from_ne_bytes([1; 8]);
    // `+` and `#` differ in one bit. Without this bit, both become zero here.
    let zero_if_wildcard = (u64::from_le_bytes(word) | (ONES * 8)) ^ (ONES * 0x2B);
    // Adding 0x7F to the lower seven bits sets the top bit unless they are all zero.
    let lower = zero_if_wildcard & (ONES * 0x7F);
    !((lower + ONES * 0x7F) | zero_if_wildcard) & (ONES * 0x80)
}

/// The number of bytes before the first one whose top bit is set.
const fn bytes_before(found: u64) -> usize {
    (found.trailing_zeros() / 8) as usize
}

/// Checks that the wildcard at this position is a whole level, and that `#` is the end of the
/// filter.
fn check_wildcard(text: &[u8], at: usize) -> Result<(), FilterError> {
    let (before, rest) = text.split_at(at);
    let begins_level = matches!(before, [] | [.., b'/']);
    match rest {
        [b'#'] | [b'+'] | [b'+', b'/', ..] if begins_level => Ok(()),
        [b'+', ..] => Err(FilterError::Plus),
        _ => Err(FilterError::Hash),
    }
}

#[cfg(test)]
mod tests {
    use super::{FilterError, bytes_before, check_levels, check_plain, check_wildcard, wildcards};

    #[test]
    fn a_wildcard_is_checked_wherever_it_stands_in_texts_of_one_to_three_words() {
        for len in 1..=24 {
            for (at, next) in (0..len).flat_map(|at| [0, 1, 8].map(|step| (at, at + step))) {
                for (one, other) in [(b'+', b'#'), (b'#', b'+'), (b'+', b'/'), (b'/', b'#')] {
                    let mut text = vec![b'/'; len];
                    text[at] = one;
                    if let Some(byte) = text.get_mut(next) {
                        *byte = other;
                    }
                    for beside in [None, at.checked_sub(1)] {
                        if let Some(beside) = beside {
                            text[beside] = b'x';
                        }
                        let wanted = byte_by_byte(&text);
                        assert_eq!(check_plain(&text), wanted, "{}", text.escape_ascii());
                    }
                }
            }
        }
    }

    #[test]
    fn a_text_of_separators_has_one_level_more_than_bytes() {
        assert_eq!(check_levels(b"//", 3), Ok(()));
        assert_eq!(check_levels(b"///", 3), Err(FilterError::Levels { max: 3 }));
        assert_eq!(check_levels(b"long/er/text", 3), Ok(()));
    }

    fn byte_by_byte(text: &[u8]) -> Result<(), FilterError> {
        let is_wildcard = |at: &usize| matches!(text[*at], b'+' | b'#');
        (0..text.len())
            .filter(is_wildcard)
            .try_for_each(|at| check_wildcard(text, at))
    }

    #[test]
    fn wildcards_of_a_word_are_found_where_they_stand_whatever_stands_beside_them() {
        for beside in [0x00, b'+', b'#', b'*', b'\'', b'3', 0xAB, 0xA3, 0xFF] {
            for (at, byte) in (0..8).flat_map(|at| (0..=u8::MAX).map(move |byte| (at, byte))) {
                let mut word = [beside; 8];
                word[at] = byte;
                let mut bits = wildcards(word);
                let mut found = Vec::new();
                while bits != 0 {
                    found.push(bytes_before(bits));
                    bits &= bits - 1;
                }
                let stands = |at: &usize| matches!(word[*at], b'+' | b'#');
                assert_eq!(found, (0..8).filter(stands).collect::<Vec<_>>(), "{word:?}");
            }
        }
    }
}
