//! When a follower gets its next append request. No I/O.
//!
//! Raft makes two requests for each entry and follower: one with the entry, and one that says that it is committed. But a commit
//! needs only the fastest followers, and mostly nobody on a follower waits for it. So requests are merged until one is due.

use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use tokio::time::Instant;

use crate::log::payload_bytes;
use crate::log::raft_types::{LogId, Types};

/// No request waits longer. All followers also get new entries at once this often, so that the fastest become the eager ones.
const DELAY_MAX: Duration = Duration::from_millis(50);
/// Entries with so many bytes are worth a request and a sync of their own.
const BYTES_MAX: usize = 32 * 1024;
/// A commit is late after so many of the follower's own round trips.
const LATE_AFTER_ROUND_TRIPS: u32 = 2;

pub(super) type Append = AppendEntriesRequest<Types>;

/// How a follower gets new entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// At once, because the quorum for its last entries needed it.
    Eager,
    /// Together with a commit, or when the eager followers are late.
    Lazy,
}

/// Merges the consecutive requests of one leader for one follower.
#[derive(Debug)]
pub(super) struct Schedule {
    pace: Pace,
    unsent: Option<Unsent>,
    /// The follower was told of the commits up to this index. `None`: nothing was sent yet.
    told: Option<u64>,
    /// The last entry that came after a quiet time. There is nothing to merge with, so its commit is not delayed either.
    lone: u64,
    last_entry_at: Instant,
    /// When the follower was last made eager, to see whether it is among the fastest.
    probed_at: Instant,
    /// The smoothed time that it takes to acknowledge entries.
    round_trip: Duration,
}

#[derive(Debug)]
struct Unsent {
    request: Append,
    bytes: usize,
    since: Instant,
    /// Since when the next commit is expected, if there are uncommitted entries.
    commit_expected_since: Instant,
}

impl Schedule {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            pace: Pace::Eager,
            unsent: None,
            told: None,
            lone: 0,
            last_entry_at: now,
            probed_at: now,
            round_trip: Duration::ZERO,
        }
    }

    /// Whether a further request may be added. The first one goes alone, because Raft pauses after a failure until it has a response.
    pub(super) fn has_room(&self) -> bool {
        self.unsent
            .as_ref()
            .is_none_or(|unsent| self.told.is_some() && unsent.bytes < BYTES_MAX)
    }

    /// Adds a request, which begins where the one before it has ended.
    pub(super) fn add(&mut self, request: Append, now: Instant) {
        if let Some(last) = request.entries.last() {
            self.note_entry(last.log_id.index, now);
        }
        let next = Unsent {
            bytes: request.entries.iter().map(payload_bytes).sum(),
            request,
            since: now,
            commit_expected_since: now,
        };
        match &mut self.unsent {
            Some(unsent) => unsent.merge(next),
            None => self.unsent = Some(next),
        }
    }

    fn note_entry(&mut self, index: u64, now: Instant) {
        if now - self.last_entry_at >= DELAY_MAX {
            self.lone = index;
        }
        if now - self.probed_at >= DELAY_MAX {
            (self.pace, self.probed_at) = (Pace::Eager, now);
        }
        self.last_entry_at = now;
    }

    /// When the merged request must be sent, if somebody waits for the commits up to `awaited`. The time may have passed.
    pub(super) fn due_at(&self, awaited: u64) -> Option<Instant> {
        let unsent = self.unsent.as_ref()?;
        let wanted = awaited.max(self.lone).min(unsent.committed());
        let is_awaited = self.told < Some(wanted);
        let latest = unsent.since + DELAY_MAX;
        Some(match self.pace {
            _ if is_awaited || !self.has_room() => unsent.since,
            _ if !unsent.has_uncommitted_entries() => latest,
            Pace::Eager => unsent.since,
            Pace::Lazy => {
                latest.min(unsent.commit_expected_since + self.round_trip * LATE_AFTER_ROUND_TRIPS)
            }
        })
    }

    /// Takes the merged request to send it.
    pub(super) fn take(&mut self) -> Option<Append> {
        let unsent = self.unsent.take()?;
        self.told = Some(unsent.committed());
        Some(unsent.request)
    }

    /// The follower has acknowledged entries after this time.
    pub(super) fn note_response(&mut self, took: Duration, pace: Pace) {
        // One stall must not make the follower slow to step in.
        let took = took.min(self.round_trip * 2 + Duration::from_millis(1));
        self.round_trip = (self.round_trip * 3 + took) / 4;
        self.pace = pace;
    }
}

impl Unsent {
    fn merge(&mut self, next: Self) {
        if !self.has_uncommitted_entries()
            || next.request.leader_commit > self.request.leader_commit
        {
            self.commit_expected_since = next.since;
        }
        self.bytes += next.bytes;
        self.request.leader_commit = next.request.leader_commit;
        self.request.entries.extend(next.request.entries);
    }

    /// The index up to which the follower can apply the log when it has this request.
    fn committed(&self) -> u64 {
        index_of(self.request.leader_commit.min(self.request.last_log_id()))
    }

    fn has_uncommitted_entries(&self) -> bool {
        !self.request.entries.is_empty() && self.request.last_log_id() > self.request.leader_commit
    }
}

pub(super) fn index_of(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index)
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;

    use super::*;
    use crate::commands::batch::EncodedBatch;
    use crate::log::raft_types::{Entry, Vote, log_id};

    const ROUND_TRIP: Duration = Duration::from_millis(1);

    fn commit(index: u64) -> Append {
        Append {
            vote: Vote::new_committed(1, 1),
            prev_log_id: Some(log_id(1, index)),
            entries: Vec::new(),
            leader_commit: Some(log_id(1, index)),
        }
    }

    fn entry(index: u64, bytes: usize) -> Append {
        let entry = Entry {
            log_id: log_id(1, index),
            payload: EntryPayload::Normal(EncodedBatch::from_stored(vec![0; bytes].into())),
        };
        Append {
            entries: vec![entry],
            ..commit(index - 1)
        }
    }

    /// The follower knows that the log is committed up to index 1.
    fn started(pace: Pace) -> (Schedule, Instant) {
        let now = Instant::now();
        let mut schedule = Schedule::new(now);
        schedule.add(commit(1), now);
        assert_eq!(schedule.due_at(0), Some(now));
        assert!(schedule.take().is_some());
        (schedule.pace, schedule.round_trip) = (pace, ROUND_TRIP);
        (schedule, now)
    }

    #[test]
    fn an_eager_follower_gets_a_commit_with_the_next_entry_unless_somebody_waits() {
        let (mut schedule, now) = started(Pace::Eager);
        schedule.add(commit(2), now);
        assert_eq!(schedule.due_at(1), Some(now + DELAY_MAX));
        assert_eq!(schedule.due_at(2), Some(now));
        schedule.add(entry(3, 1), now);
        assert_eq!(schedule.due_at(1), Some(now));
    }

    #[test]
    fn a_lazy_follower_gets_entries_when_their_commit_is_late_or_awaited_or_they_are_many() {
        let (mut schedule, now) = started(Pace::Lazy);
        schedule.add(entry(2, 1), now);
        assert_eq!(schedule.due_at(1), Some(now + 2 * ROUND_TRIP));
        schedule.add(commit(2), now + ROUND_TRIP);
        assert_eq!(schedule.due_at(1), Some(now + DELAY_MAX));
        assert_eq!(schedule.due_at(2), Some(now));
        schedule.add(entry(3, 1), now + 9 * ROUND_TRIP);
        assert_eq!(schedule.due_at(1), Some(now + 11 * ROUND_TRIP));
        schedule.add(entry(4, BYTES_MAX), now + 9 * ROUND_TRIP);
        assert_eq!(schedule.due_at(1), Some(now));
        let merged = schedule.take().unwrap();
        let positions = [
            merged.prev_log_id,
            merged.leader_commit,
            merged.last_log_id(),
        ];
        assert_eq!(
            (positions.map(index_of), merged.entries.len()),
            ([1, 3, 4], 3)
        );
    }

    #[test]
    fn nothing_is_delayed_after_a_quiet_time() {
        let (mut schedule, start) = started(Pace::Lazy);
        let now = start + DELAY_MAX;
        for request in [entry(2, 1), commit(2)] {
            schedule.add(request, now);
            assert_eq!(schedule.due_at(0), Some(now));
            assert!(schedule.take().is_some());
        }
    }
}
