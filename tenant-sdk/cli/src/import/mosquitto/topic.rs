//! Topics of an ACL file in the form of a policy.

use tessera_tenancy::{Action, Effect, Statement, Statements};

/// A topic filter in the form of a policy. `%u` in it stands for the user name, where it is only a part of a level.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Converted {
    pub(super) filter: String,
    /// What could not be converted, so that `filter` takes in more: `+` is in its place. If even that is impossible,
    /// `filter` is empty.
    pub(super) widened: Option<&'static str>,
    /// A level with `%u` is among those that became `+`.
    pub(super) has_lost_username: bool,
}

/// Converts the topic of a `topic` line, or of a `pattern` line, which has the variables `%u` and `%c`.
pub(super) fn convert(topic: &str, is_pattern: bool) -> Converted {
    let (mut widened, mut has_lost_username) = (None, false);
    let count = topic.split('/').count();
    let levels = topic.split('/').enumerate().map(|(at, level)| {
        let fault = fault(level, at + 1 == count, is_pattern);
        match (level, fault) {
            ("%u", _) if is_pattern => "{username}",
            ("%c", _) if is_pattern => "{client_id}",
            (_, None) => level,
            (_, Some(fault)) => {
                widened = Some(fault);
                has_lost_username |= is_pattern && level.contains("%u");
                "+"
            }
        }
    });
    let mut filter = levels.collect::<Vec<_>>().join("/");
    // A wildcard in front takes in no topic that begins with `$`.
    if topic.starts_with('$') && !filter.starts_with('$') {
        filter.clear();
    }
    Converted {
        filter,
        widened,
        has_lost_username,
    }
}

/// The filter of a `pattern` line for one user, whose name has no wildcard. `None`: a policy cannot hold it.
pub(super) fn with_username(filter: &str, name: &str) -> Option<String> {
    // In mosquitto a name with `/` spans several levels, which `{username}` never does.
    let filter = if name.contains('/') {
        filter.replace("{username}", "%u")
    } else {
        filter.to_owned()
    };
    let adds_braces = filter.contains("%u") && name.contains(['{', '}']);
    (!adds_braces).then(|| filter.replace("%u", name))
}

/// Why a level has no equivalent.
fn fault(level: &str, is_last: bool, is_pattern: bool) -> Option<&'static str> {
    let is_wildcard = level == "+" || (level == "#" && is_last);
    if level.contains(['{', '}']) {
        Some("a policy cannot hold `{` and `}` in a topic")
    } else if level.contains(char::REPLACEMENT_CHARACTER) {
        Some("the topic is not in UTF-8")
    } else if level.contains('\0') {
        Some("a topic cannot contain NUL")
    } else if is_pattern && level != "%c" && level.contains("%c") {
        Some("`%c` must be a whole level of the topic")
    } else if !is_wildcard && level.contains(['+', '#']) {
        Some("`+` must be a whole level of the topic, and `#` its whole last level")
    } else {
        None
    }
}

/// Whether a policy can hold this filter.
pub(super) fn is_filter(filter: &str) -> bool {
    let statement = Statement {
        effect: Effect::Allow,
        actions: vec![Action::Publish],
        topics: vec![filter.to_owned()],
    };
    Statements::try_from(vec![statement]).is_ok()
}
