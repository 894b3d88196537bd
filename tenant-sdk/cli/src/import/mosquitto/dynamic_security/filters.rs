//! Compares topic filters that may have `{username}` and `{client_id}`. Every answer holds for all their values.

/// A filter for topics that both have.
pub(super) fn intersection(one: &str, other: &str) -> Option<String> {
    meet(one, other, |_| false)
}

/// Whether `wide` has all topics of `narrow`.
pub(super) fn covers(wide: &str, narrow: &str) -> bool {
    intersection(wide, narrow).is_some_and(|both| both == narrow)
}

/// `false`: they never have a topic in common.
pub(super) fn may_overlap(one: &str, other: &str) -> bool {
    meet(one, other, |level| level.starts_with('{')).is_some()
}

/// `may_be_anything` says which levels count as equal to all others.
fn meet(one: &str, other: &str, may_be_anything: fn(&str) -> bool) -> Option<String> {
    // A wildcard in front takes in no topic that begins with `$`.
    let misses = |a: &str, b: &str| a.starts_with(['+', '#']) && b.starts_with('$');
    if misses(one, other) || misses(other, one) {
        return None;
    }
    let (mut ones, mut others, mut both) = (one.split('/'), other.split('/'), Vec::new());
    loop {
        match (ones.next(), others.next()) {
            (None, None) => break,
            (Some("#"), level) => {
                both.extend(level.into_iter().chain(others));
                break;
            }
            (level, Some("#")) => {
                both.extend(level.into_iter().chain(ones));
                break;
            }
            (Some("+"), Some(level)) | (Some(level), Some("+")) => both.push(level),
            (Some(a), Some(b)) if a == b || may_be_anything(a) || may_be_anything(b) => {
                both.push(a);
            }
            _ => return None,
        }
    }
    Some(both.join("/"))
}
