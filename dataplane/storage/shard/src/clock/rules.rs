//! Which time and which date a node takes, given the readings of all members. No I/O, and no clock.
//!
//! A step forward cannot be undone, and shortens everything that was stored before it. So the rules take the earlier
//! time when in doubt, and count an outage either before the node proposes anything, or never.

use std::iter::once;

use serde::{Deserialize, Serialize};

/// The longest outage that counts without a majority. A machine restarts faster, and a wrong time zone is more.
pub(super) const UNCONFIRMED_OUTAGE_MAX_MS: u64 = 5 * 60 * 1_000;
/// Two system clocks agree if they differ by less than this.
const AGREEMENT_MS: u64 = 5_000;
/// A running clock is corrected only by more than this.
const CORRECTION_MIN_MS: u64 = 100;
/// For so many rounds, a node that needs the time waits for a majority to respond.
pub(super) const ROUNDS_FOR_MAJORITY: u32 = 5;

/// What the clocks of a member show. Members send it to each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Reading {
    /// Its system's clock.
    pub(crate) date_ms: u64,
    pub(crate) time: MemberTime,
}

/// What a member knows of the time of the stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum MemberTime {
    /// Its clock is not set yet.
    Starting(Estimate),
    /// Its clock is set, and has not depended on the system's clock since.
    Running(u64),
}

/// What a member can tell about the time of the stores by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Estimate {
    /// The time, if its system's clock was not set since its last process.
    pub(crate) time_ms: u64,
    /// The largest time that it has stored. 0: it is a new node.
    pub(crate) stored_ms: u64,
}

/// The reading of another member, and how old it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sample {
    pub(crate) reading: Reading,
    /// The time since the response arrived.
    pub(crate) age_min_ms: u64,
    /// The time since the request left.
    pub(crate) age_max_ms: u64,
}

/// What a node has learned by asking all other members once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Round {
    /// The number of members, with this node.
    pub(crate) members: usize,
    pub(crate) samples: Vec<Sample>,
    /// For how many rounds in a row this node has needed the time: it leads a range, or works beside a member of a
    /// version that cannot tell the time.
    pub(crate) rounds_in_need: u32,
}

/// The time with which a clock begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FirstTime {
    /// It includes the outage.
    Known(u64),
    /// The time goes on from what is stored, because the outage is long and no majority confirms it.
    OutageUncounted { stored_ms: u64, outage_ms: u64 },
    /// The time goes on from what is stored, because every estimate is earlier.
    ClockSetBack { stored_ms: u64, behind_ms: u64 },
}

impl FirstTime {
    pub(super) const fn time_ms(self) -> u64 {
        match self {
            Self::Known(time_ms) => time_ms,
            Self::OutageUncounted { stored_ms, .. } | Self::ClockSetBack { stored_ms, .. } => {
                stored_ms
            }
        }
    }
}

/// The time for a clock that is not set yet. `None`: the node has to ask again.
pub(super) fn first_time(own: Estimate, round: &Round) -> Option<FirstTime> {
    if let Some(time_ms) = time_of_running(own, round) {
        return Some(FirstTime::Known(time_ms));
    }
    // A member that has not responded may be running, or may have the deciding vote.
    let responded = round.samples.len() + 1;
    let cannot_wait = round.rounds_in_need >= ROUNDS_FOR_MAJORITY
        || (round.rounds_in_need > 0 && responded >= round.majority());
    (responded >= round.members || cannot_wait).then(|| time_after_outage(own, round))
}

/// The median of the running clocks. The node's own estimate counts only where their samples leave room.
fn time_of_running(own: Estimate, round: &Round) -> Option<u64> {
    let running = sorted(round.running());
    let (lower, _) = *running.get(running.len().checked_sub(1)? / 2)?;
    let (upper, upper_max) = *running.get(running.len() / 2)?;
    Some(match own.time_ms <= upper_max {
        true => own.time_ms.max(lower),
        false => upper,
    })
}

/// No clock is running, so only system clocks can tell how long the cluster was off.
fn time_after_outage(own: Estimate, round: &Round) -> FirstTime {
    let all = || once(own).chain(round.estimates());
    let stored_ms = all().map(|one| one.stored_ms).max().unwrap_or(0);
    // A new node does not know how far the time of the stores is from the date.
    let knows_stores = |one: &Estimate| one.stored_ms > 0 || stored_ms == 0;
    let is_possible = |time_ms: &u64| time_ms.saturating_add(AGREEMENT_MS) >= stored_ms;
    let times = all().filter(knows_stores).map(|one| one.time_ms);
    let times = sorted(times.filter(is_possible));
    if let Some(time_ms) = reached_by(round.majority(), &times) {
        return FirstTime::Known(time_ms.max(stored_ms));
    }
    let Some(&earliest_ms) = times.first() else {
        let behind_ms = stored_ms.saturating_sub(own.time_ms);
        return FirstTime::ClockSetBack {
            stored_ms,
            behind_ms,
        };
    };
    let outage_ms = earliest_ms.saturating_sub(stored_ms);
    match stored_ms == 0 || outage_ms <= UNCONFIRMED_OUTAGE_MAX_MS {
        true => FirstTime::Known(earliest_ms.max(stored_ms)),
        false => FirstTime::OutageUncounted {
            stored_ms,
            outage_ms,
        },
    }
}

/// The time that a running clock should show instead of `now_ms`. Monotonic clocks drift, and stop while a machine is
/// suspended.
pub(super) fn corrected_time(now_ms: u64, own: Estimate, round: &Round) -> Option<u64> {
    let at_least = || round.running().map(|(min_ms, _)| min_ms);
    let by_majority = reached_by(round.majority(), &sorted(at_least().chain([now_ms])));
    // Two machines agree on this time: one other has shown or stored it, and this one's system clock has reached it.
    let by_two = at_least().fold(own.stored_ms, u64::max).min(own.time_ms);
    let forward_ms = by_majority.map_or(by_two, |time_ms| time_ms.max(by_two));
    if forward_ms > now_ms.saturating_add(CORRECTION_MIN_MS) {
        return Some(forward_ms);
    }
    let at_most = sorted(round.running().map(|(_, max_ms)| max_ms));
    let back_ms = at_most.get(round.majority() - 1)?.max(&forward_ms);
    (back_ms.saturating_add(CORRECTION_MIN_MS) < now_ms).then_some(*back_ms)
}

/// The date on which the system clocks of a majority agree.
pub(super) fn majority_date(own_ms: u64, round: &Round) -> Option<u64> {
    let dates = sorted(round.dates().chain([own_ms]));
    let median_ms = *dates.get(dates.len() / 2)?;
    let agreeing = dates
        .iter()
        .filter(|date_ms| date_ms.abs_diff(median_ms) < AGREEMENT_MS);
    (agreeing.count() >= round.majority()).then_some(median_ms)
}

/// How far this system's clock is ahead of the majority, or else of the other members. `None`: none has responded.
pub(super) fn difference_ms(own_ms: u64, round: &Round) -> Option<i64> {
    if round.members <= 1 {
        return Some(0);
    }
    let others = sorted(round.dates());
    let median_of_others = || others.get(others.len() / 2).copied();
    let date_ms = majority_date(own_ms, round).or_else(median_of_others)?;
    Some(ahead_ms(own_ms, date_ms))
}

/// A warning ends at half the difference at which it begins, so that a clock at the bound causes only one.
pub(super) const fn is_wrong(difference_ms: i64, was_wrong: bool) -> bool {
    difference_ms.unsigned_abs()
        >= if was_wrong {
            AGREEMENT_MS / 2
        } else {
            AGREEMENT_MS
        }
}

/// How far the first time is ahead of the second.
pub(super) const fn ahead_ms(time_ms: u64, other_ms: u64) -> i64 {
    time_ms.wrapping_sub(other_ms).cast_signed()
}

impl Round {
    /// One clock is never a majority, not even in a cluster of one.
    fn majority(&self) -> usize {
        (self.members / 2 + 1).max(2)
    }

    /// For each running member, the least and the most that its clock shows now.
    fn running(&self) -> impl Iterator<Item = (u64, u64)> {
        self.samples
            .iter()
            .filter_map(|sample| match sample.reading.time {
                MemberTime::Running(time_ms) => Some((
                    time_ms.saturating_add(sample.age_min_ms),
                    time_ms.saturating_add(sample.age_max_ms),
                )),
                MemberTime::Starting(_) => None,
            })
    }

    fn estimates(&self) -> impl Iterator<Item = Estimate> {
        self.samples
            .iter()
            .filter_map(|sample| match sample.reading.time {
                MemberTime::Starting(estimate) => Some(Estimate {
                    time_ms: estimate.time_ms.saturating_add(sample.age_min_ms),
                    ..estimate
                }),
                MemberTime::Running(_) => None,
            })
    }

    fn dates(&self) -> impl Iterator<Item = u64> {
        let date = |sample: &Sample| sample.reading.date_ms.saturating_add(sample.age_min_ms);
        self.samples.iter().map(date)
    }
}

/// The latest time that `count` of these sorted times have reached.
fn reached_by(count: usize, times: &[u64]) -> Option<u64> {
    times.get(times.len().checked_sub(count)?).copied()
}

fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.collect();
    items.sort_unstable();
    items
}
