//! Remembers how the last errors of a target have ended.

use std::collections::VecDeque;
use std::time::Instant;

use super::PATIENCE;
use crate::failure::Failure;

const ERRORS_MAX: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    /// The message that had this error was taken later.
    Cured,
    /// Witnesses have shown that the message was at fault.
    Convicted,
}

/// Each with the summary of its error. The latest comes first.
#[derive(Debug, Default)]
pub(super) struct Verdicts(VecDeque<(String, Verdict, Instant)>);

impl Verdicts {
    pub(super) fn note(&mut self, failure: &Failure, verdict: Verdict, now: Instant) {
        self.0.retain(|(summary, ..)| *summary != failure.summary);
        self.0.push_front((failure.summary.clone(), verdict, now));
        self.0.truncate(ERRORS_MAX);
    }

    pub(super) fn verdict(&self, failure: &Failure, now: Instant) -> Option<Verdict> {
        let mut known = self.0.iter();
        let (_, verdict, at) = known.find(|(summary, ..)| *summary == failure.summary)?;
        (now < *at + PATIENCE).then_some(*verdict)
    }
}
