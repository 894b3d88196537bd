//! Chooses the message whose delivery would show that the target works.

use std::collections::{HashMap, HashSet};

use super::Waiting;

/// A witness that may overtake a message of its own publisher counts as tried so much more often.
const OVERTAKING_TRIES: u32 = 2;
/// After so many failed witnesses of one topic, other topics come first. One device behind a gateway may be broken.
const FAILURES_OF_TOPIC_MAX: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Witness {
    pub(super) index: usize,
    /// Whether it is the first waiting message of its publisher.
    pub(super) keeps_order: bool,
    pub(super) is_untried: bool,
}

/// A message of another broker has no known publisher, so its topic stands for one.
pub(super) fn publisher_of(waiting: &Waiting) -> &str {
    let record = &waiting.record;
    record
        .client_id
        .as_deref()
        .unwrap_or_else(|| topic_of(waiting))
}

fn topic_of(waiting: &Waiting) -> &str {
    waiting.record.message.topic.as_str()
}

/// The first message is the suspect. Of the others, the least tried one is chosen, and of those the oldest.
pub(super) fn choose(waiting: &[Waiting]) -> Option<Witness> {
    let mut failures: HashMap<&str, usize> = HashMap::new();
    for tried in waiting.iter().filter(|one| one.tries > 0) {
        *failures.entry(topic_of(tried)).or_default() += 1;
    }
    let mut publishers: HashSet<&str> = HashSet::from([publisher_of(waiting.first()?)]);
    let candidates = waiting.iter().enumerate().skip(1).map(|(index, one)| {
        let witness = Witness {
            index,
            keeps_order: publishers.insert(publisher_of(one)),
            is_untried: one.tries == 0,
        };
        let tries = one.tries + OVERTAKING_TRIES * u32::from(!witness.keeps_order);
        let has_bad_topic = failures.get(topic_of(one)) >= Some(&FAILURES_OF_TOPIC_MAX);
        ((tries, has_bad_topic), witness)
    });
    let (_, best) = candidates.min_by_key(|(rank, _)| *rank)?;
    Some(best)
}
