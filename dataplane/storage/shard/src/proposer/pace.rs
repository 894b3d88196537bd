//! When a node commits under steady load, in all ranges that it leads.
//!
//! A commit costs as much CPU time as several messages, however many batches it has. So the batches that may wait (`linger`) are
//! given to Raft together, whichever node and range they come from. They share one sync, and one write to each follower.

use std::fmt;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep_until};

use crate::commands::batch::EncodedBatch;
use crate::log::raft_types::{OnComplete, WriteResult};
use crate::raft::{Raft, RunToCompletion};

/// The time from one release to the next. Timers add about a millisecond.
pub(crate) const PERIOD: Duration = Duration::from_millis(3);
/// A pause that has ended this much too late shortens the next one.
const TIMER_DELAY: Duration = Duration::from_millis(1);

/// A batch on its way into the log of a range.
pub(crate) struct Write {
    pub(crate) raft: Raft,
    pub(crate) batch: EncodedBatch,
    /// If Raft has stopped, it is dropped without a call.
    pub(crate) done: OnComplete<WriteResult>,
}

/// The clock of one node, and the batches of other nodes that wait for it.
pub(crate) struct Pace(Mutex<State>);

struct State {
    next_release: Instant,
    releases: u64,
    /// Each proposer of another node has one request here at most, unless it has given up on one.
    held: Vec<Write>,
    /// The end of the last pause after a [bulk command](crate::proposer::bulk).
    bulk_paused_until: Instant,
}

impl Default for Pace {
    fn default() -> Self {
        Self(Mutex::new(State {
            next_release: Instant::now(),
            releases: 0,
            held: Vec::new(),
            bulk_paused_until: Instant::now(),
        }))
    }
}

impl fmt::Debug for Pace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pace")
    }
}

impl Pace {
    /// It may have passed.
    pub(crate) fn next_release(&self) -> Instant {
        self.0.lock().next_release
    }

    /// Adds a pause behind those of the bulk commands of all shards. Returns when it ends.
    pub(crate) fn add_bulk_pause(&self, pause: Duration) -> Instant {
        let (now, mut state) = (Instant::now(), self.0.lock());
        let earliest = now.checked_sub(TIMER_DELAY).unwrap_or(now);
        state.bulk_paused_until = state.bulk_paused_until.max(earliest) + pause;
        state.bulk_paused_until
    }

    /// Gives batches to Raft with the next release. The future must run to its end.
    pub(crate) async fn hold(&self, writes: Vec<Write>) {
        let (due, releases) = {
            let mut state = self.0.lock();
            state.held.extend(writes);
            (state.next_release, state.releases)
        };
        if due > Instant::now() {
            sleep_until(due).await;
            // The proposers of this node wake at the same time, and release these batches with their own.
            yield_now().await;
        }
        let is_held = self.0.lock().releases == releases;
        if is_held {
            self.release(Vec::new()).await;
        }
    }

    /// Gives these batches and the held ones to Raft now.
    pub(crate) async fn release(&self, writes: Vec<Write>) {
        let mut all = {
            let mut state = self.0.lock();
            state.next_release = Instant::now() + PERIOD;
            state.releases += 1;
            std::mem::take(&mut state.held)
        };
        all.extend(writes);
        write_all(all).await;
    }
}

/// Gives batches to Raft in their order, and at once. One task does that for all, because Raft would begin a commit between two.
pub(crate) async fn write_all(writes: Vec<Write>) {
    RunToCompletion::new(async move {
        for Write { raft, batch, done } in writes {
            raft.write(batch, done).await;
        }
    })
    .await;
}
