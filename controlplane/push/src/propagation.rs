//! How long a change takes from its commit until all live nodes have applied it.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use tessera_tenancy::Revision;

/// Changes whose time is measured at once. Further ones are not measured.
const CHANGES_MAX: usize = 1_024;

/// The changes that this process has committed, and that some live node lacks.
#[derive(Debug, Default)]
pub(crate) struct Propagation(VecDeque<(Revision, Instant)>);

impl Propagation {
    pub(crate) fn note_commit(&mut self, revision: Revision, now: Instant) {
        if self.0.len() < CHANGES_MAX {
            self.0.push_back((revision, now));
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The time of each change up to the revision that all live nodes have.
    pub(crate) fn take_times(&mut self, applied: Revision, now: Instant) -> Vec<Duration> {
        let mut times = Vec::new();
        self.0.retain(|(revision, committed_at)| {
            times.extend((*revision <= applied).then(|| now - *committed_at));
            *revision > applied
        });
        times
    }
}
