//! Says why a topic filter does not match a topic.

use tessera_tenancy::Variable;

use crate::words::quoted;

/// The first difference, as the end of a sentence. `subscription` may begin with the name of a group.
pub(super) fn difference(subscription: &str, topic: &str) -> String {
    let filter = without_group(subscription);
    if topic.starts_with('$') && filter.starts_with(['+', '#']) {
        return "a wildcard at the beginning matches no topic that begins with `$`".to_owned();
    }
    let (mut levels, mut names) = (filter.split('/'), topic.split('/'));
    for number in 1_usize.. {
        match (levels.next(), names.next()) {
            (Some("#"), _) | (None, None) => break,
            (Some("+"), Some(_)) => {}
            (Some(level), Some(name)) if level == name => {}
            (Some(level), Some(name)) => return of_levels(number, level, name),
            (Some(""), None) => return "only the filter ends with `/`".to_owned(),
            (None, Some("")) => return "only the topic ends with `/`".to_owned(),
            (Some(_), None) => return format!("the topic has no level {number}"),
            (None, Some(_)) => {
                return format!(
                    "the filter has no level {number}, and only `#` matches further levels"
                );
            }
        }
    }
    "it differs in a part that is too long to show".to_owned()
}

/// Whether a filter would match but for case, spaces, a slash at either end, and one mistyped character.
pub(super) fn is_near(subscription: &str, topic: &str) -> bool {
    let plain = |text: &str| text.trim_matches('/').to_lowercase();
    let (filter, topic) = (plain(without_group(subscription)), plain(topic));
    if topic.starts_with('$') != filter.starts_with('$') {
        return false;
    }
    let (mut levels, mut names) = (
        filter.split('/').map(str::trim),
        topic.split('/').map(str::trim),
    );
    let mut has_typo = false;
    loop {
        match (levels.next(), names.next()) {
            (Some("#"), _) | (None, None) => return true,
            (Some(level), Some(name)) if level == "+" || level == name => {}
            (Some(level), Some(name)) if !has_typo && is_typo(level, name) => has_typo = true,
            (Some(_) | None, _) => return false,
        }
    }
}

/// Whether two different words have one character more, less or other, or two of them swapped.
/// Very short words are just different.
fn is_typo(one: &str, other: &str) -> bool {
    let (one, other) = (Vec::from_iter(one.chars()), Vec::from_iter(other.chars()));
    let (mut left, mut right) = (&one[..], &other[..]);
    while let ([a, left_rest @ ..], [b, right_rest @ ..]) = (left, right)
        && a == b
    {
        (left, right) = (left_rest, right_rest);
    }
    while let ([left_rest @ .., a], [right_rest @ .., b]) = (left, right)
        && a == b
    {
        (left, right) = (left_rest, right_rest);
    }
    let is_swapped = matches!((left, right), ([a, b], [c, d]) if a == d && b == c);
    one.len().max(other.len()) > 2 && (is_swapped || left.len().max(right.len()) == 1)
}

fn of_levels(number: usize, level: &str, name: &str) -> String {
    let remark = match (number, level, name) {
        (1, "", _) => return "only the filter begins with `/`".to_owned(),
        (1, _, "") => return "only the topic begins with `/`".to_owned(),
        (_, "{username}" | "{client_id}", _) => ", and only policies have variables",
        _ if Variable::parse(level).is_some() => ", and only policies have variables",
        _ if level.contains(['*', '>']) => ", and the wildcards of MQTT are `+` and `#`",
        _ if level.to_lowercase() == name.to_lowercase() => ", and case matters",
        _ if level.trim() == name.trim() => ", and spaces matter",
        _ => "",
    };
    let (level, name) = (quoted(level), quoted(name));
    format!("level {number} is {level} in the filter but {name} in the topic{remark}")
}

fn without_group(subscription: &str) -> &str {
    match subscription.split_once('/') {
        Some(("$share" | "$oshare", rest)) => rest.split_once('/').map_or(rest, |(_, own)| own),
        Some(_) | None => subscription,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_is_near_and_another_topic_is_not() {
        for (filter, topic, expected) in [
            ("a/+/commands", "a/b/Commands", true),
            ("$share/g/a/commands/#", "/a/comands/x", true),
            ("a/commands", "a/commnads ", true),
            ("a/command", "a/commands/", true),
            ("a/commands", "a/status", false),
            ("a/7", "a/8", false),
            ("plant/commands", "plants/command", false),
            ("a/commands", "a/commands/x", false),
            ("#", "$SYS/x", false),
        ] {
            assert_eq!(is_near(filter, topic), expected, "{filter} and {topic}");
        }
    }

    #[test]
    fn the_common_slips_are_named() {
        for (filter, topic, expected) in [
            (
                "a/8/c",
                "a/7/c",
                "level 2 is `8` in the filter but `7` in the topic",
            ),
            (
                "$share/g/+/x",
                "a/y",
                "level 2 is `x` in the filter but `y` in the topic",
            ),
            ("a/Cmd", "a/cmd", "and case matters"),
            ("a/cmd ", "a/cmd", "and spaces matter"),
            (
                "a/\u{200b}b",
                "a/b",
                "is `\\u{200b}b` in the filter but `b` in the topic",
            ),
            ("a/*", "a/b", "are `+` and `#`"),
            ("a/{username}", "a/b", "only policies have variables"),
            ("/a/#", "a/b", "only the filter begins with `/`"),
            ("a/#", "/a/b", "only the topic begins with `/`"),
            ("a/b/", "a/b", "only the filter ends with `/`"),
            ("a/b", "a/b/", "only the topic ends with `/`"),
            (
                "a/+",
                "a/b/c",
                "no level 3, and only `#` matches further levels",
            ),
            ("a/+/+", "a/b", "the topic has no level 3"),
            ("#", "$SYS/x", "no topic that begins with `$`"),
        ] {
            let said = difference(filter, topic);
            assert!(said.ends_with(expected), "{filter} and {topic}: {said}");
        }
    }
}
