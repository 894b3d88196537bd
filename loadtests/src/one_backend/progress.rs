//! Waits for long work, tells how far it is, and fails if it stalls.

use std::pin::pin;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use futures_util::{Stream, TryStreamExt as _};
use tokio::time::{sleep, timeout};

use crate::compare::say;

pub(super) const LOOK_EVERY: Duration = Duration::from_millis(500);
const TELL_EVERY: Duration = Duration::from_secs(10);
/// A count that has not grown for so long will not reach its goal.
const STALL_MAX: Duration = Duration::from_mins(2);

/// Waits until a count has reached its goal.
pub(super) async fn until(
    what: &'static str,
    goal: u64,
    mut count: impl AsyncFnMut() -> anyhow::Result<u64>,
) -> anyhow::Result<()> {
    let mut progress = Progress::new(what, goal);
    while !progress.note(count().await?)? {
        sleep(LOOK_EVERY).await;
    }
    Ok(())
}

/// Takes `goal` results.
pub(super) async fn collect<T>(
    what: &'static str,
    goal: u32,
    results: impl Stream<Item = anyhow::Result<T>>,
) -> anyhow::Result<Vec<T>> {
    let (mut results, mut all) = (pin!(results), Vec::new());
    let mut progress = Progress::new(what, goal.into());
    while !progress.note(all.len() as u64)? {
        if let Ok(next) = timeout(TELL_EVERY, results.try_next()).await {
            all.push(next?.context("there are too few results")?);
        }
    }
    Ok(all)
}

struct Progress {
    what: &'static str,
    goal: u64,
    best: u64,
    grown_at: Instant,
    told_at: Instant,
}

impl Progress {
    fn new(what: &'static str, goal: u64) -> Self {
        Self {
            what,
            goal,
            best: 0,
            grown_at: Instant::now(),
            told_at: Instant::now(),
        }
    }

    /// Returns whether the goal is reached.
    fn note(&mut self, count: u64) -> anyhow::Result<bool> {
        let Self { what, goal, .. } = *self;
        if count > self.best {
            (self.best, self.grown_at) = (count, Instant::now());
        }
        ensure!(
            self.grown_at.elapsed() < STALL_MAX,
            "only {count} of {goal} {what}, and no more for {STALL_MAX:?}"
        );
        if self.told_at.elapsed() >= TELL_EVERY {
            self.told_at = Instant::now();
            say(&format!("        {count} of {goal} {what}"));
        }
        Ok(count >= goal)
    }
}
