//! Whether a replica keeps up with its leader, without I/O.
//!
//! Lag is measured in time, because an entry may have a few bytes or many megabytes. Each append and each heartbeat says how far
//! the log is committed. The replica remembers one such index, and measures how long it needs to apply up to there.

use std::time::Duration;

use tokio::time::Instant;

/// A replica has caught up if it applies a committed entry within this time after it has heard of it.
pub const CAUGHT_UP_WITHIN: Duration = Duration::from_secs(1);
/// It has fallen behind again if it lacks entries that may be this old. The distance keeps a busy replica from flapping.
const BEHIND_AFTER: Duration = Duration::from_secs(10);
/// A replica that has just been opened hears its leader within this time, also if one must be elected first.
const LEADER_HEARD_WITHIN: Duration = Duration::from_secs(5);

/// Whether a replica keeps up with its leader.
///
/// ```text
/// Unknown ──> CatchingUp ──> CaughtUp <──> FellBehind
///    └─> NoLeader ─┘
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lag {
    /// It has just been opened, and has not heard a leader yet.
    Unknown,
    /// It has been open for some seconds, and has not heard a leader yet.
    NoLeader,
    /// It has not caught up since it was opened.
    CatchingUp {
        /// Committed entries that it has not applied.
        entries: u64,
    },
    /// It applies what is committed without much delay. This also holds while its leader is silent.
    CaughtUp,
    /// It had caught up, and is many seconds behind now.
    FellBehind {
        /// Committed entries that it has not applied.
        entries: u64,
    },
}

impl Lag {
    /// Whether the replica may still lack much of what was committed before it was opened. A range without a leader does not
    /// count, so that it does not keep the node from serving with its other ranges.
    pub const fn is_starting(self) -> bool {
        matches!(self, Self::Unknown | Self::CatchingUp { .. })
    }
}

/// Computes the [`Lag`] of one replica.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LagTracker {
    phase: Phase,
    /// The replica has applied all that was committed at this time. At first it is the time of opening.
    current_at: Instant,
    /// The highest committed index that was heard.
    committed: u64,
    /// A committed index that is not applied yet, and when it was heard.
    awaited: Option<(u64, Instant)>,
    /// After a long silence, the first requests may have waited in the network. What is heard before this time proves nothing.
    doubted_until: Option<Instant>,
    /// When the last request of the present leader came.
    pub(crate) leader_heard_at: Option<Instant>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Unheard,
    CatchingUp,
    CaughtUp,
    FellBehind,
}

impl LagTracker {
    pub(crate) const fn new(now: Instant) -> Self {
        Self {
            phase: Phase::Unheard,
            current_at: now,
            committed: 0,
            awaited: None,
            doubted_until: None,
            leader_heard_at: None,
        }
    }

    /// For the new shard of a split. It begins where its parent is, but has its own log.
    pub(crate) const fn for_child(&self) -> Self {
        Self {
            phase: self.phase,
            ..Self::new(self.current_at)
        }
    }

    /// The present leader says that the log is committed up to this index.
    pub(crate) fn note_committed(&mut self, committed: u64, applied: u64, now: Instant) {
        if self.phase == Phase::Unheard {
            self.phase = Phase::CatchingUp;
        }
        self.note_applied(applied, now);
        if self.phase == Phase::CaughtUp && now - self.current_at > BEHIND_AFTER {
            self.doubted_until.get_or_insert(now + CAUGHT_UP_WITHIN);
        }
        self.committed = self.committed.max(committed);
        self.awaited.get_or_insert((self.committed, now));
        self.note_applied(applied, now);
    }

    pub(crate) fn lag(&mut self, applied: u64, now: Instant) -> Lag {
        self.note_applied(applied, now);
        let entries = self.committed.saturating_sub(applied);
        match self.phase {
            Phase::Unheard if now - self.current_at < LEADER_HEARD_WITHIN => Lag::Unknown,
            Phase::Unheard => Lag::NoLeader,
            Phase::CatchingUp => Lag::CatchingUp { entries },
            Phase::CaughtUp => Lag::CaughtUp,
            Phase::FellBehind => Lag::FellBehind { entries },
        }
    }

    fn note_applied(&mut self, applied: u64, now: Instant) {
        let Some((index, heard_at)) = self.awaited else {
            return;
        };
        if applied >= index {
            self.awaited = None;
            if self.doubted_until.is_some_and(|until| heard_at < until) {
                return;
            }
            (self.current_at, self.doubted_until) = (heard_at, None);
            if now - heard_at <= CAUGHT_UP_WITHIN {
                self.phase = Phase::CaughtUp;
            }
        } else if self.phase == Phase::CaughtUp && now - self.current_at > BEHIND_AFTER {
            self.phase = Phase::FellBehind;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A replica that is opened at time 0, and hears its leader four times a second.
    struct Follower {
        tracker: LagTracker,
        now: Instant,
        committed: u64,
        applied: u64,
    }

    impl Follower {
        fn behind_by(entries: u64) -> Self {
            let now = Instant::now();
            Self {
                tracker: LagTracker::new(now),
                now,
                committed: entries,
                applied: 0,
            }
        }

        /// Each heartbeat finds so many entries more committed and applied. Returns the lag after each.
        fn run(&mut self, heartbeats: usize, committed: u64, applied: u64) -> Vec<Lag> {
            let beat = |_| {
                self.now += Duration::from_millis(250);
                self.committed += committed;
                self.applied = self.committed.min(self.applied + applied);
                self.tracker
                    .note_committed(self.committed, self.applied, self.now);
                self.tracker.lag(self.applied, self.now)
            };
            (0..heartbeats).map(beat).collect()
        }

        fn after_silence(&mut self, time: Duration) -> Lag {
            self.now += time;
            self.tracker.lag(self.applied, self.now)
        }
    }

    #[test]
    fn a_replica_knows_nothing_until_it_hears_a_leader() {
        let mut follower = Follower::behind_by(0);
        assert_eq!(follower.after_silence(Duration::ZERO), Lag::Unknown);
        assert_eq!(follower.after_silence(LEADER_HEARD_WITHIN), Lag::NoLeader);
        assert_eq!(follower.run(1, 0, 0), [Lag::CaughtUp]);
    }

    #[test]
    fn what_is_committed_while_a_replica_catches_up_counts_too() {
        let mut follower = Follower::behind_by(1_000);
        // After 100 heartbeats it has the first 1,000 entries, and lacks 500 newer ones.
        let lags = follower.run(150, 5, 10);
        assert!(lags.iter().all(|lag| lag.is_starting()));
        assert_eq!(lags[149], Lag::CatchingUp { entries: 250 });
        assert_eq!(follower.run(60, 5, 10)[59], Lag::CaughtUp);
    }

    #[test]
    fn a_busy_replica_that_always_lacks_many_entries_and_stalls_for_seconds_stays_caught_up() {
        let mut follower = Follower::behind_by(20_000);
        assert_eq!(follower.run(4, 10_000, 10_000)[3], Lag::CaughtUp);
        for _ in 0..10 {
            let mut lags = follower.run(12, 10_000, 0);
            lags.extend(follower.run(12, 10_000, 20_000));
            assert_eq!(lags, [Lag::CaughtUp; 24]);
        }
    }

    #[test]
    fn a_replica_that_applies_nothing_falls_behind_until_it_has_caught_up_again() {
        let mut follower = Follower::behind_by(0);
        follower.run(1, 0, 0);
        assert_eq!(
            follower.run(41, 1, 0)[39..],
            [Lag::CaughtUp, Lag::FellBehind { entries: 41 }]
        );
        assert_eq!(follower.run(1, 1, 2), [Lag::FellBehind { entries: 40 }]);
        assert_eq!(follower.run(1, 1, 100), [Lag::CaughtUp]);
    }

    #[test]
    fn a_long_silence_counts_as_soon_as_the_replica_hears_what_it_has_missed() {
        let mut follower = Follower::behind_by(0);
        follower.run(1, 0, 0);
        assert_eq!(follower.after_silence(BEHIND_AFTER), Lag::CaughtUp);
        // The first heartbeat was sent before the silence.
        assert_eq!(follower.run(1, 0, 0), [Lag::CaughtUp]);
        assert_eq!(follower.run(1, 7, 0), [Lag::FellBehind { entries: 7 }]);
        assert_eq!(follower.run(5, 0, 7)[4], Lag::CaughtUp);
    }
}
