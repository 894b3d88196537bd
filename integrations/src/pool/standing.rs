//! Decides with whom a consumer's next messages may be written, from how its last ones have fared.

use std::time::{Duration, Instant};

use super::part::{Blame, Cohort, Kind, THROTTLED_WRITES_MAX};

/// After its last trouble, a consumer's messages stay out of its neighbours' writes for so long.
const ALONE_FOR: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Standing {
    #[default]
    Good,
    /// It was in a slow write, whose cause is being searched.
    Suspected(Cohort),
    /// So many writes with its messages were throttled in a row.
    Throttled(u32),
    /// Its own writes fail, or are slow.
    Isolated,
    Recovered(Instant),
}

impl Standing {
    pub(super) fn kind(self, now: Instant) -> Kind {
        match self {
            Self::Isolated => Kind::Alone,
            Self::Recovered(at) if now < at + ALONE_FOR => Kind::Alone,
            Self::Suspected(cohort) => Kind::Shared(Some(cohort)),
            Self::Good | Self::Throttled(_) | Self::Recovered(_) => Kind::Shared(None),
        }
    }

    pub(super) fn after(self, blame: Blame, now: Instant) -> Self {
        match (blame, self) {
            (Blame::Unknown, _) | (Blame::None, Self::Recovered(_)) => self,
            (Blame::Own, _) | (Blame::Throttled(_), Self::Isolated) => Self::Isolated,
            (Blame::None, Self::Isolated) => Self::Recovered(now),
            (Blame::None, _) => Self::Good,
            (Blame::Slow(cohort), _) => Self::Suspected(cohort),
            (Blame::Throttled(writes), Self::Throttled(before)) => Self::throttled(before + writes),
            (Blame::Throttled(writes), _) => Self::throttled(writes),
        }
    }

    const fn throttled(writes: u32) -> Self {
        match writes {
            THROTTLED_WRITES_MAX.. => Self::Isolated,
            _ => Self::Throttled(writes),
        }
    }
}
