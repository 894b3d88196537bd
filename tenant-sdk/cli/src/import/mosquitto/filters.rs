//! Compares topic filters that may have `{username}` and `{client_id}`.

pub(super) const USERNAME: &str = "{username}";
pub(super) const CLIENT_ID: &str = "{client_id}";

/// Compares the filters of one user. Every answer holds for all client IDs.
#[derive(Debug, Clone, Copy)]
pub(super) struct Comparer<'a> {
    /// `None`: the answers hold for all names too.
    pub(super) username: Option<&'a str>,
}

impl Comparer<'_> {
    /// Whether `wide` has all topics of `narrow`.
    pub(super) fn covers(self, wide: &str, narrow: &str) -> bool {
        if are_plainly_apart(wide, narrow) {
            return false;
        }
        let (mut wide, mut narrow) = (wide.split('/'), narrow.split('/'));
        loop {
            match (wide.next(), narrow.next()) {
                (Some("#"), _) | (None, None) => return true,
                (Some("+"), Some(level)) if level != "#" => {}
                (Some(one), Some(other)) if self.are_equal(one, other) => {}
                _ => return false,
            }
        }
    }

    /// A filter for the topics that both have, if their variables have the values that it takes. `None`: they never
    /// have a topic in common.
    pub(super) fn overlap(self, one: &str, other: &str) -> Option<String> {
        if are_plainly_apart(one, other) {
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
                (Some(a), Some(b)) if self.are_equal(a, b) || self.is_unknown(b) => both.push(a),
                (Some(a), Some(b)) if self.is_unknown(a) => both.push(b),
                _ => return None,
            }
        }
        Some(both.join("/"))
    }

    /// The first of `filters` that may have a topic in common with `filter`.
    pub(super) fn overlapping<'f>(
        self,
        filters: impl IntoIterator<Item = &'f String>,
        filter: &str,
    ) -> Option<&'f String> {
        let mut filters = filters.into_iter();
        filters.find(|one| self.overlap(one, filter).is_some())
    }

    /// Whether one of `filters` has all topics of `narrow`.
    pub(super) fn any_covers<'f>(
        self,
        filters: impl IntoIterator<Item = &'f String>,
        narrow: &str,
    ) -> bool {
        filters.into_iter().any(|wide| self.covers(wide, narrow))
    }

    fn are_equal(self, one: &str, other: &str) -> bool {
        let value = |level| self.username.filter(|_| level == USERNAME).unwrap_or(level);
        value(one) == value(other)
    }

    fn is_unknown(self, level: &str) -> bool {
        level == CLIENT_ID || (level == USERNAME && self.username.is_none())
    }
}

/// The first level, if it begins with `$`. A wildcard does not stand for such a level.
pub(super) fn dollar_level(filter: &str) -> Option<&str> {
    let first = filter.split('/').next();
    first.filter(|level| level.starts_with('$'))
}

/// Settles most pairs by the first byte in which they differ, which is much faster than comparing levels.
fn are_plainly_apart(one: &str, other: &str) -> bool {
    let (one, other) = (one.as_bytes(), other.as_bytes());
    let mut at = 0;
    while at < one.len() && at < other.len() && one[at] == other[at] {
        at += 1;
    }
    match (one.get(at), other.get(at)) {
        // A wildcard in front takes in no topic that begins with `$`.
        (Some(b'+' | b'#'), Some(b'$')) | (Some(b'$'), Some(b'+' | b'#')) => at == 0,
        (Some(b'+' | b'#' | b'{') | None, _) | (_, Some(b'+' | b'#' | b'{') | None) => false,
        // The names of the variables differ in their first letter.
        (Some(_), Some(_)) => at == 0 || one[at - 1] != b'{',
    }
}
