//! The time of the stores, which all members of a cluster share (protocols/cluster.md, Time).
//!
//! Sessions, wills and messages end after durations, and a system's clock can be wrong by any amount. So this clock is
//! set once when the node starts, and then runs on the monotonic clock. `rules` decides what it is set to, and
//! `timekeeper` fetches the readings of the other members.
//!
//! ```text
//! Opening ──stores are open──> Starting ──first time──> Running
//! ```

mod rules;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;
use tracing::warn;

use self::rules::FirstTime;
pub(crate) use self::rules::{Estimate, MemberTime, Reading, Round, Sample};

/// Returns the current time in Unix milliseconds.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// How long the date of a majority stays in use when no majority agrees any more.
const MAJORITY_DATE_LASTS: Duration = Duration::from_mins(10);

/// What a node keeps of its clock for its next start. The default is that of a new node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SavedClock {
    /// How far the time of the stores was ahead of the system's clock.
    pub ahead_ms: i64,
    /// The time of the stores. 0: it is not known.
    pub time_ms: u64,
}

/// What operators are told about the clock of a node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClockStatus {
    /// How far the system's clock is ahead of those of the other members. Negative: it is behind.
    pub difference_ms: i64,
    /// Whether that difference is so large that the node has warned of it.
    pub is_wrong: bool,
    /// The length of the outage before this start, if it was not counted.
    pub uncounted_ms: u64,
}

/// The clock of a node's stores. It never goes back. Cheap to clone.
///
/// Give it to an engine with [`EngineOptions::with_cluster_clock`](crate::EngineOptions::with_cluster_clock), and call
/// [`Engine::keep_time`](crate::Engine::keep_time) when the stores are open. It stands still until it is set.
#[derive(Clone)]
pub struct ClusterClock(Arc<Shared>);

struct Shared {
    system: Clock,
    saved: SavedClock,
    began: Instant,
    /// What this clock would have shown at `began`. 0: it is not set.
    began_ms: AtomicU64,
    /// It shows no less than this. So it stands still for a while if `began_ms` is lowered.
    least_ms: AtomicU64,
    is_running: AtomicBool,
    runs: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The largest time that this node has stored; 0 on a new node. `None`: its stores are still opening.
    stored_ms: Option<u64>,
    /// The date on which a majority has last agreed, and when that was.
    majority_date: Option<(u64, Instant)>,
    status: ClockStatus,
}

impl ClockStatus {
    /// What is wrong with the system's clock, in words.
    pub fn problem(&self) -> Option<String> {
        let seconds = self.difference_ms.unsigned_abs() / 1_000;
        let direction = if self.difference_ms < 0 {
            "behind"
        } else {
            "ahead of"
        };
        self.is_wrong.then(|| {
            format!("this machine's clock is {seconds} s {direction} those of the other members")
        })
    }
}

impl fmt::Debug for ClusterClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClusterClock")
            .field("now_ms", &self.now_ms())
            .finish_non_exhaustive()
    }
}

impl ClusterClock {
    /// Continues the clock of the node's last process.
    pub fn new(system: Clock, saved: SavedClock) -> Self {
        Self(Arc::new(Shared {
            system,
            saved,
            began: Instant::now(),
            began_ms: AtomicU64::new(0),
            least_ms: AtomicU64::new(saved.time_ms),
            is_running: AtomicBool::new(false),
            runs: Notify::new(),
            state: Mutex::default(),
        }))
    }

    /// The time of the stores, in milliseconds. It measures durations, and can differ from the date by any amount.
    pub fn now_ms(&self) -> u64 {
        self.time_at(Instant::now())
    }

    /// The date, in Unix milliseconds: that of a majority of the members, or else that of the system.
    pub fn date_ms(&self) -> u64 {
        let agreed = self.0.state.lock().majority_date;
        agreed
            .filter(|(_, at)| at.elapsed() < MAJORITY_DATE_LASTS)
            .map_or_else(
                || (self.0.system)(),
                |(date_ms, at)| date_ms.saturating_add(millis(at.elapsed())),
            )
    }

    /// A function that returns [`now_ms`](Self::now_ms).
    pub fn time(&self) -> Clock {
        let clock = self.clone();
        Arc::new(move || clock.now_ms())
    }

    /// A function that returns [`date_ms`](Self::date_ms).
    pub fn date(&self) -> Clock {
        let clock = self.clone();
        Arc::new(move || clock.date_ms())
    }

    /// What operators are told.
    pub fn status(&self) -> ClockStatus {
        self.0.state.lock().status
    }

    /// What the next process of this node should be given. It changes only once the clock is set.
    pub fn to_save(&self) -> SavedClock {
        if !self.is_running() {
            return self.0.saved;
        }
        let time_ms = self.now_ms();
        SavedClock {
            ahead_ms: rules::ahead_ms(time_ms, (self.0.system)()),
            time_ms,
        }
    }

    /// Whether it is set.
    pub(crate) fn is_running(&self) -> bool {
        self.0.is_running.load(Ordering::Acquire)
    }

    pub(crate) async fn until_running(&self) {
        let runs = self.0.runs.notified();
        if !self.is_running() {
            runs.await;
        }
    }

    /// Takes note of the largest group time of this node's replicas.
    pub(crate) fn note_stored(&self, group_time_ms: u64) {
        self.0.state.lock().stored_ms = Some(group_time_ms.max(self.0.saved.time_ms));
    }

    /// What this node tells other members. `None`: its stores are still opening.
    pub(crate) fn reading(&self) -> Option<Reading> {
        let date_ms = (self.0.system)();
        let time = match self.is_running() {
            true => MemberTime::Running(self.now_ms()),
            false => MemberTime::Starting(self.estimate(date_ms)?),
        };
        Some(Reading { date_ms, time })
    }

    /// Sets or corrects the clock by the readings of the other members, which were true at `now`.
    pub(crate) fn handle_round(&self, round: &Round, now: Instant) {
        let date_ms = (self.0.system)();
        let Some(own) = self.estimate(date_ms) else {
            return;
        };
        self.compare_dates(date_ms, round, now);
        if !self.is_running() {
            let Some(first) = rules::first_time(own, round) else {
                return;
            };
            self.set(first.time_ms(), now);
            self.report(first);
        }
        if let Some(time_ms) = rules::corrected_time(self.time_at(now), own, round) {
            self.set(time_ms, now);
        }
        if !self.0.is_running.swap(true, Ordering::AcqRel) {
            self.0.runs.notify_waiters();
        }
    }

    fn estimate(&self, date_ms: u64) -> Option<Estimate> {
        Some(Estimate {
            time_ms: date_ms.saturating_add_signed(self.0.saved.ahead_ms),
            stored_ms: self.0.state.lock().stored_ms?,
        })
    }

    fn time_at(&self, now: Instant) -> u64 {
        let time_ms = match self.0.began_ms.load(Ordering::Acquire) {
            0 => 0,
            began_ms => began_ms.saturating_add(millis(now - self.0.began)),
        };
        time_ms.max(self.0.least_ms.load(Ordering::Acquire))
    }

    fn set(&self, time_ms: u64, now: Instant) {
        self.0.least_ms.fetch_max(self.now_ms(), Ordering::AcqRel);
        let began_ms = time_ms.saturating_sub(millis(now - self.0.began));
        self.0.began_ms.store(began_ms.max(1), Ordering::Release);
    }

    fn report(&self, first: FirstTime) {
        match first {
            FirstTime::Known(_) => {}
            FirstTime::OutageUncounted { outage_ms, .. } => {
                self.0.state.lock().status.uncounted_ms = outage_ms;
                warn!(
                    outage_seconds = outage_ms / 1_000,
                    "the system's clock shows a long outage that no majority of nodes confirms, so the outage does \
                     not count toward any expiry; if the node was not off for so long, correct its clock"
                );
            }
            FirstTime::ClockSetBack { behind_ms, .. } => warn!(
                behind_seconds = behind_ms / 1_000,
                "the system's clock was set back while the node was off, so the outage does not count toward any expiry"
            ),
        }
    }

    fn compare_dates(&self, date_ms: u64, round: &Round, now: Instant) {
        let mut state = self.0.state.lock();
        let agreed = rules::majority_date(date_ms, round).map(|date_ms| (date_ms, now));
        state.majority_date = agreed.or(state.majority_date).filter(|_| round.members > 1);
        let Some(difference_ms) = rules::difference_ms(date_ms, round) else {
            return;
        };
        let was_wrong = state.status.is_wrong;
        let is_wrong = rules::is_wrong(difference_ms, was_wrong);
        (state.status.difference_ms, state.status.is_wrong) = (difference_ms, is_wrong);
        drop(state);
        match (was_wrong, is_wrong) {
            (false, true) => warn!(
                ahead_seconds = difference_ms / 1_000,
                is_outvoted = agreed.is_some(),
                "this machine's clock differs from those of the other members; check the time service of each machine"
            ),
            (true, false) => {
                warn!("this machine's clock agrees with those of the other members again");
            }
            (false, false) | (true, true) => {}
        }
    }
}

pub(crate) fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
