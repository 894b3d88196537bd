//! Ranks filters that do not match a topic by how likely they were meant to.

use std::cmp::Reverse;

/// How far a filter is from a topic. The smaller, the nearer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Distance {
    /// Case and empty levels do not count: they are the most common mistakes.
    differing_levels: usize,
    common_prefix_bytes: Reverse<usize>,
}

impl Distance {
    pub(super) fn between(filter: &str, topic: &str) -> Self {
        let pairs = filter.bytes().zip(topic.bytes());
        let common = pairs.take_while(|(one, other)| one.eq_ignore_ascii_case(other));
        Self {
            differing_levels: differing_levels(filter, topic),
            common_prefix_bytes: Reverse(common.count()),
        }
    }
}

fn differing_levels(filter: &str, topic: &str) -> usize {
    let [mut filter, mut topic] =
        [filter, topic].map(|text| text.split('/').filter(|level| !level.is_empty()));
    let mut differing = 0;
    loop {
        match (filter.next(), topic.next()) {
            (Some("#"), _) | (None, None) => return differing,
            (Some("+"), Some(_)) => {}
            (Some(one), Some(other)) if one.eq_ignore_ascii_case(other) => {}
            (Some(_), _) | (None, Some(_)) => differing += 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_is_nearer_than_another_topic() {
        let nearest_first = [
            "Plant/7/Command",
            "/plant/+/command",
            "plant/7/commands",
            "plant/8/command",
            "config/#",
            "status/7",
        ];
        let distances = nearest_first.map(|filter| Distance::between(filter, "plant/7/command"));
        assert!(
            distances.is_sorted_by(|one, next| one < next),
            "{distances:?}"
        );
    }
}
