//! Topics of mosquitto's rules in the form of a policy.

use tessera_tenancy::{Action, Effect, Statement, Statements};

use super::super::found::{Location, Remark};
use super::filters::{CLIENT_ID, USERNAME, dollar_level};
use super::rules::Rule;

/// First levels below which no device can publish or receive.
const RESERVED: [&str; 7] = [
    "$CONTROL",
    "$delayed",
    "$exclusive",
    "$file",
    "$file-async",
    "$oshare",
    "$queue",
];

/// Where `%u` and `%c` stand for the user name and the client ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Variables {
    Nowhere,
    /// As whole levels. A value with `/`, or with `$` at the start of the topic, matches nothing.
    WholeLevels,
    /// Anywhere, by replacing the text. A `%u` that is only a part of a level stays in the filter until [`for_user`].
    Anywhere,
}

/// The rule for a topic, and what is lost. Without an equivalent, an `allow` is left out and a `deny` takes in more.
pub(super) fn read(
    effect: Effect,
    topic: &str,
    variables: Variables,
    location: Location,
) -> (Option<Rule>, Option<Remark>) {
    let loss = |text: String| Some(Remark::loss(location, text));
    if let Some(level) = dollar_level(topic).filter(|level| RESERVED.contains(level)) {
        let text = format!("topics below `{level}` are reserved here; the rule is left out");
        return (None, loss(text).filter(|_| effect == Effect::Allow));
    }
    let (filter, fault) = convert(topic, variables);
    let is_usable = is_filter(&filter);
    let why = fault.unwrap_or("a policy cannot hold this topic filter");
    match effect {
        _ if is_usable && fault.is_none() => (Some(Rule::new(effect, filter)), None),
        Effect::Allow => (None, loss(format!("{why}; the rule is left out"))),
        Effect::Deny if is_usable => {
            let text = format!("{why}; `{filter}` is denied instead");
            (Some(Rule::new(effect, filter)), loss(text))
        }
        Effect::Deny => {
            let text = format!("{why}; what the rule overrides is left out too");
            (Some(Rule::End), loss(text))
        }
    }
}

/// The filter, and what could not be converted: `+` is in its place. If that does not take in all of its topics, the
/// filter is empty.
fn convert(topic: &str, variables: Variables) -> (String, Option<&'static str>) {
    if !is_mqtt_filter(topic) {
        let fault = "`+` must be a whole level of the topic, and `#` its whole last level";
        return (String::new(), Some(fault));
    }
    let (mut first_fault, mut is_narrower) = (None, false);
    let levels = topic.split('/').enumerate().map(|(at, level)| {
        match (level, fault(level, variables)) {
            ("%u", _) if variables != Variables::Nowhere => USERNAME,
            ("%c", _) if variables != Variables::Nowhere => CLIENT_ID,
            (_, None) => level,
            (_, Some(fault)) => {
                first_fault.get_or_insert(fault);
                // `+` matches neither a name of several levels, nor a first level that begins with `$`.
                is_narrower |= variables == Variables::Anywhere && level.contains("%u");
                is_narrower |= at == 0 && level.starts_with('$');
                "+"
            }
        }
    });
    let filter = Vec::from_iter(levels).join("/");
    (
        if is_narrower { String::new() } else { filter },
        first_fault,
    )
}

/// Why a level has no equivalent.
fn fault(level: &str, variables: Variables) -> Option<&'static str> {
    if level.contains(['{', '}']) {
        Some("a policy cannot hold `{` and `}` in a topic")
    } else if level.contains(char::REPLACEMENT_CHARACTER) {
        Some("the topic is not in UTF-8")
    } else if level.contains(char::is_control) {
        Some("a topic cannot contain a tab or another control character")
    } else if variables == Variables::Anywhere && level.contains("%c") {
        Some("`%c` must be a whole level of the topic")
    } else {
        None
    }
}

/// Whether the wildcards of a topic stand where MQTT allows them.
pub(super) fn is_mqtt_filter(topic: &str) -> bool {
    let above_rest = topic.strip_suffix("/#").unwrap_or(topic);
    let mut levels = above_rest.split('/');
    topic == "#" || levels.all(|level| level == "+" || !level.contains(['+', '#']))
}

/// Whether a filter with [`Variables::WholeLevels`] matches anything if `variable` has this value.
pub(super) fn can_match(filter: &str, variable: &str, value: &str) -> bool {
    let is_reserved = value.starts_with('$') && filter.starts_with(variable);
    !(is_reserved || (value.contains(['/', '+', '#']) && filter.contains(variable)))
}

/// A filter with [`Variables::Anywhere`] for one user, whose name has no wildcard, or for all. `None`: a policy cannot
/// hold it.
pub(super) fn for_user(filter: &str, name: Option<&str>) -> Option<String> {
    let Some(name) = name else {
        return (!filter.contains("%u")).then(|| filter.to_owned());
    };
    let filter = match can_match(filter, USERNAME, name) {
        true => filter.to_owned(),
        false => filter.replace(USERNAME, "%u"),
    };
    if !filter.contains("%u") {
        return Some(filter);
    }
    let filter = filter.replace("%u", name);
    (!name.contains(['{', '}']) && is_filter(&filter)).then_some(filter)
}

/// Whether a policy can hold this filter.
fn is_filter(filter: &str) -> bool {
    let statement = Statement {
        effect: Effect::Allow,
        actions: vec![Action::Publish],
        topics: vec![filter.to_owned()],
    };
    Statements::try_from(vec![statement]).is_ok()
}
