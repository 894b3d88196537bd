//! Topic filters of policies against the topics of a device: what one covers, where two meet.
//!
//! Both walks are linear in the shorter text, and allocate nothing. Only an [`Intersection`] takes memory.

use super::{Effect, Variable};

const USERNAME: &[u8] = b"{username}";
const CLIENT_ID: &[u8] = b"{client_id}";
/// Equal to no level: those hold no slash.
const NO_LEVEL: &[u8] = b"/";

/// Why a text is no topic filter of a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TopicFault {
    /// MQTT has no empty filter.
    #[error("a topic filter must not be empty")]
    Empty,
    /// MQTT has no NUL.
    #[error("a topic filter must not contain NUL")]
    Nul,
    /// `+` or `#` where MQTT has none.
    #[error("`+` must be a whole level of the topic filter, and `#` its whole last level")]
    Wildcard,
    /// A brace that belongs to no variable.
    #[error(
        "the only variables are `{{username}}`, `{{client_id}}`, `{{label.NAME}}` and `{{claim.NAME}}`, and each must be a whole level"
    )]
    Variable,
    /// `{label.NAME}` with a name that no label can have.
    #[error(
        "the name of a label begins with a lowercase letter, and has up to {} lowercase letters, digits, `.`, `_` and `-`",
        Variable::NAME_LEN_MAX
    )]
    LabelName,
    /// `{claim.NAME}` with a name that policies cannot use.
    #[error(
        "the name of a claim has 1 to {} letters, digits, `.`, `_`, `:` and `-`",
        Variable::NAME_LEN_MAX
    )]
    ClaimName,
    /// `$share/` or `$oshare/`: shared subscriptions are judged by the filter behind the group.
    #[error("a shared subscription is authorized by its filter: leave out `$share` and the group")]
    Shared,
}

/// What the variables of a topic filter stand for, for one device.
#[derive(Debug, Clone, Copy)]
pub(super) struct Variables<'a> {
    /// `None`: one that is no level of the topic.
    pub(super) username: Option<&'a [u8]>,
    /// `None`: one that is no level of the topic.
    pub(super) client_id: Option<&'a [u8]>,
}

/// One level of a topic filter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Level<'a> {
    Exact(&'a [u8]),
    /// `+`
    One,
    /// `#`
    Rest,
}

/// Whether a policy may hold this filter.
pub(super) fn check(text: &str) -> Result<(), TopicFault> {
    if text.is_empty() {
        return Err(TopicFault::Empty);
    }
    if text.contains('\0') {
        return Err(TopicFault::Nul);
    }
    if text.starts_with("$share/") || text.starts_with("$oshare/") {
        return Err(TopicFault::Shared);
    }
    let mut levels = text.split('/').peekable();
    while let Some(level) = levels.next() {
        let is_last = levels.peek().is_none();
        match level.as_bytes() {
            b"+" | USERNAME | CLIENT_ID => {}
            b"#" if is_last => {}
            _ if Variable::parse(level).is_some() => {}
            _ if level.contains(['+', '#']) => return Err(TopicFault::Wildcard),
            _ if level.contains(['{', '}']) => return Err(brace_fault(level)),
            _ => {}
        }
    }
    Ok(())
}

/// Why a level with a brace is no variable.
fn brace_fault(level: &str) -> TopicFault {
    let inside = level
        .strip_prefix('{')
        .and_then(|rest| rest.strip_suffix('}'));
    let inside = inside.filter(|inside| !inside.contains(['{', '}']));
    match inside.and_then(|inside| inside.split_once('.')) {
        Some(("label", _)) => TopicFault::LabelName,
        Some(("claim", _)) => TopicFault::ClaimName,
        Some(_) | None => TopicFault::Variable,
    }
}

/// Whether an allowed filter takes in every topic of `topics`.
pub(super) fn covers(allowed: &[u8], variables: &Variables<'_>, topics: &[u8]) -> bool {
    contains(resolved(allowed, variables, Effect::Allow), levels(topics))
}

/// Whether the topic filter `wide` matches every topic that `narrow` matches. Neither has variables.
pub fn filter_covers(wide: &str, narrow: &str) -> bool {
    contains(levels(wide.as_bytes()), levels(narrow.as_bytes()))
}

/// The topics that an allowed filter and a subscription have in common, as the levels of one filter.
#[derive(Debug)]
pub(super) struct Intersection<'a>(Vec<Level<'a>>);

impl<'a> Intersection<'a> {
    /// `None`: they have no topic in common.
    pub(super) fn of(
        allowed: &'a [u8],
        variables: &Variables<'a>,
        topics: &'a [u8],
    ) -> Option<Self> {
        let mut allowed = resolved(allowed, variables, Effect::Allow);
        let mut topics = levels(topics);
        if begin_apart(allowed.clone().next(), topics.clone().next()) {
            return None;
        }
        let mut common = Vec::new();
        loop {
            match (allowed.next(), topics.next()) {
                (None, None) => break,
                (Some(Level::Rest), level) => {
                    common.extend(level.into_iter().chain(topics));
                    break;
                }
                (level, Some(Level::Rest)) => {
                    common.extend(level.into_iter().chain(allowed));
                    break;
                }
                (Some(Level::One), Some(level)) | (Some(level), Some(Level::One)) => {
                    common.push(level);
                }
                (Some(one), Some(other)) if one == other => common.push(one),
                (Some(_), _) | (None, Some(_)) => return None,
            }
        }
        (!common.contains(&Level::Exact(NO_LEVEL))).then_some(Self(common))
    }

    /// Whether a denied filter takes in all of them.
    pub(super) fn is_denied_by(&self, denied: &[u8], variables: &Variables<'_>) -> bool {
        contains(
            resolved(denied, variables, Effect::Deny),
            self.0.iter().copied(),
        )
    }
}

/// Whether the filter `outer` takes in every topic of `inner`.
fn contains<'a, 'b>(
    mut outer: impl Iterator<Item = Level<'a>> + Clone,
    mut inner: impl Iterator<Item = Level<'b>> + Clone,
) -> bool {
    if begin_apart(outer.clone().next(), inner.clone().next()) {
        return false;
    }
    loop {
        match (outer.next(), inner.next()) {
            // `#` takes in the level above it too.
            (Some(Level::Rest), _) | (None, None) => return true,
            (Some(Level::One), Some(Level::One | Level::Exact(_))) => {}
            (Some(Level::Exact(one)), Some(Level::Exact(other))) if one == other => {}
            (Some(Level::One | Level::Exact(_)) | None, _) => return false,
        }
    }
}

/// Whether a denied filter and `topics` have a topic in common.
pub(super) fn overlaps(denied: &[u8], variables: &Variables<'_>, topics: &[u8]) -> bool {
    let mut denied = resolved(denied, variables, Effect::Deny);
    let mut topics = levels(topics);
    if begin_apart(denied.clone().next(), topics.clone().next()) {
        return false;
    }
    loop {
        match (denied.next(), topics.next()) {
            (Some(Level::Rest), _) | (_, Some(Level::Rest)) | (None, None) => return true,
            (Some(Level::One), Some(_)) | (Some(_), Some(Level::One)) => {}
            (Some(Level::Exact(one)), Some(Level::Exact(other))) if one == other => {}
            (Some(_), _) | (None, Some(_)) => return false,
        }
    }
}

/// The level of a topic that `{client_id}` stands for if this filter is to match.
pub(super) fn client_id_in<'a>(filter: &[u8], topic: &'a [u8]) -> Option<&'a [u8]> {
    level_of(CLIENT_ID, filter, topic)
}

/// The same for `{username}`.
pub(super) fn username_in<'a>(filter: &[u8], topic: &'a [u8]) -> Option<&'a [u8]> {
    level_of(USERNAME, filter, topic)
}

fn level_of<'a>(variable: &[u8], filter: &[u8], topic: &'a [u8]) -> Option<&'a [u8]> {
    let at = split(filter).position(|level| level == variable)?;
    // No client has an empty identifier or user name.
    split(topic).nth(at).filter(|level| !level.is_empty())
}

/// A wildcard in front takes in no topic that begins with `$` (MQTT-4.7.2-1).
fn begin_apart(one: Option<Level<'_>>, other: Option<Level<'_>>) -> bool {
    let hides = |wildcard, name| {
        matches!(wildcard, Some(Level::One | Level::Rest))
            && matches!(name, Some(Level::Exact([b'$', ..])))
    };
    hides(one, other) || hides(other, one)
}

/// The levels of a policy's filter, with what its variables stand for.
fn resolved<'a>(
    filter: &'a [u8],
    variables: &Variables<'a>,
    effect: Effect,
) -> impl Iterator<Item = Level<'a>> + Clone {
    let Variables {
        username,
        client_id,
    } = *variables;
    let value = move |given: Option<&'a [u8]>| {
        given.map_or(Level::Exact(NO_LEVEL), |value| named(value, effect))
    };
    // Devices choose their identifiers, and users of an identity provider their names: `$SYS` must not open the server's topics.
    let is_reserved = move |name: Option<&[u8]>| {
        effect == Effect::Allow && name.is_some_and(|name| name.starts_with(b"$"))
    };
    split(filter).enumerate().map(move |(at, text)| match text {
        USERNAME if at == 0 && is_reserved(username) => value(None),
        CLIENT_ID if at == 0 && is_reserved(client_id) => value(None),
        USERNAME => value(username),
        CLIENT_ID => value(client_id),
        // A label or claim that has no value.
        [b'{', ..] => without_value(effect),
        _ => level(text),
    })
}

/// A value that is no level lets nothing pass.
fn named(value: &[u8], effect: Effect) -> Level<'_> {
    let is_level = !value
        .iter()
        .any(|byte| matches!(byte, b'+' | b'#' | b'/' | 0));
    match is_level {
        true => Level::Exact(value),
        false => without_value(effect),
    }
}

/// An allowed filter matches nothing, and a denied one everything from this level on.
const fn without_value(effect: Effect) -> Level<'static> {
    match effect {
        Effect::Allow => Level::Exact(NO_LEVEL),
        Effect::Deny => Level::Rest,
    }
}

/// The levels of a device's topic name or filter.
fn levels(topics: &[u8]) -> impl Iterator<Item = Level<'_>> + Clone {
    // The same topics: each has a first level.
    let topics = if topics == b"#" { b"+/#" } else { topics };
    split(topics).map(level)
}

const fn level(text: &[u8]) -> Level<'_> {
    match text {
        b"+" => Level::One,
        b"#" => Level::Rest,
        _ => Level::Exact(text),
    }
}

fn split(text: &[u8]) -> impl Iterator<Item = &[u8]> + Clone {
    text.split(|byte| *byte == b'/')
}
