//! Tells the consumers of one write how their parts have fared, and no more than that.

use super::SPLIT_INTO;
use crate::pool::part::{Blame, Cohort, Part, Reply};
use crate::targets::Sent;

/// What is known of a write that has reached the target.
pub(super) struct Written {
    /// It has the records of all parts, in their order.
    pub(super) sent: Sent,
    pub(super) notice: Option<String>,
    /// The number of the write, if it has been slow.
    pub(super) slow: Option<u64>,
}

/// Returns the parts that have shared a failure, and of which the target has nothing.
pub(super) fn answer(parts: Vec<Part>, written: Written) -> Vec<Part> {
    match <[Part; 1]>::try_from(parts) {
        Ok([only]) => {
            answer_only(only, written);
            Vec::new()
        }
        Err(several) => answer_several(several, &written),
    }
}

fn answer_only(part: Part, Written { sent, notice, slow }: Written) {
    let blame = match &sent.failure {
        Some(failure) if failure.cause.is_throttling() => Blame::Throttled(part.failures + 1),
        None if slow.is_none() => Blame::None,
        Some(_) | None => Blame::Own,
    };
    part.answer(Reply {
        sent,
        blame,
        notice,
    });
}

fn answer_several(parts: Vec<Part>, Written { sent, notice, slow }: &Written) -> Vec<Part> {
    let (mut flags, mut untaken) = (sent.taken.iter().copied(), Vec::new());
    for (index, mut part) in parts.into_iter().enumerate() {
        let taken: Vec<bool> = flags.by_ref().take(part.records.len()).collect();
        if let Some(failure) = sent.failure.as_ref().filter(|_| !taken.contains(&true)) {
            part.note_shared_failure(failure);
            untaken.push(part);
            continue;
        }
        let cohort = slow.map(|write| Cohort(write, index % SPLIT_INTO));
        let failure = None;
        part.answer(Reply {
            sent: Sent { taken, failure },
            blame: cohort.map_or(Blame::None, Blame::Slow),
            notice: notice.clone(),
        });
    }
    untaken
}
