//! The task of a pool: keeps its connections, and runs the writes that the schedule chooses.

use std::future::pending;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_api_types::worker::Assignment;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use super::part::{Kind, Part};
use super::schedule::{Next, Outcome, Schedule, Write};
use crate::failure::Failure;
use crate::targets::{Bounds, IDLE_AFTER, Sent, Target, Targets};

/// A connection beyond the first is closed sooner, because another worker may need it.
const SPARE_IDLE_AFTER: Duration = Duration::from_secs(10);

pub(super) struct Writer {
    /// That of the first member, which stands for all.
    assignment: Assignment,
    targets: Targets,
    schedule: Schedule,
    /// Each with the end of its last write. The latest is used next, so that spare ones expire.
    idle: Vec<(Target, Instant)>,
    running: JoinSet<(Write, Attempt)>,
}

enum Attempt {
    NotConnected(Failure),
    Written(Target, Sent),
    Crashed,
}

impl Writer {
    pub(super) fn new(assignment: Assignment, targets: Targets, bounds: Bounds) -> Self {
        Self {
            assignment,
            targets,
            schedule: Schedule::new(bounds),
            idle: Vec::new(),
            running: JoinSet::new(),
        }
    }

    pub(super) async fn run(mut self, mut arriving: mpsc::Receiver<Box<Part>>) {
        loop {
            let wake_ups = [self.start_due_writes(), self.close_idle()];
            tokio::select! {
                part = arriving.recv() => {
                    let Some(first) = part else { return };
                    let waiting = arriving.len();
                    let further = (0..waiting).map_while(|_| arriving.try_recv().ok());
                    for part in std::iter::once(first).chain(further) {
                        self.schedule.add(Instant::now().into_std(), *part);
                    }
                }
                Some(Ok((write, attempt))) = self.running.join_next() => self.finish(write, attempt),
                () = until(wake_ups.into_iter().flatten().min()) => {}
            }
        }
    }

    /// Returns when it must be called again.
    fn start_due_writes(&mut self) -> Option<Instant> {
        loop {
            let write = match self.schedule.next(Instant::now().into_std()) {
                Next::Start(write) => write,
                Next::WaitUntil(end) => return Some(end.into()),
                Next::Wait => return None,
            };
            let idle = self.idle.pop().map(|(target, _)| target);
            let target = idle.unwrap_or_else(|| Target::new(&self.assignment, &self.targets));
            let is_further = self.idle.len() + self.running.len() > 0;
            self.running.spawn(async move {
                // A target's response may make a client library panic.
                let attempt =
                    AssertUnwindSafe(attempt(target, is_further, &write.parts)).catch_unwind();
                let attempt = attempt.await.unwrap_or(Attempt::Crashed);
                (write, attempt)
            });
        }
    }

    /// Returns when it must be called again.
    fn close_idle(&mut self) -> Option<Instant> {
        loop {
            let is_spare = self.idle.len() + self.running.len() > 1;
            let kept_for = if is_spare {
                SPARE_IDLE_AFTER
            } else {
                IDLE_AFTER
            };
            let end = self.idle.first()?.1 + kept_for;
            if Instant::now() < end {
                return Some(end);
            }
            self.idle.remove(0);
        }
    }

    fn finish(&mut self, write: Write, attempt: Attempt) {
        let now = Instant::now();
        let outcome = match attempt {
            Attempt::NotConnected(failure) => Outcome::NotConnected {
                failure,
                others: self.idle.len() + self.running.len(),
            },
            Attempt::Written(target, sent) => {
                let (notice, asked_pause) = (target.notice(), target.asked_pause());
                self.idle.push((target, now));
                Outcome::Written {
                    sent,
                    notice,
                    asked_pause,
                }
            }
            Attempt::Crashed => Outcome::Crashed,
        };
        self.schedule.finish(now.into_std(), write, outcome);
    }
}

/// It connects first, because that failure concerns all consumers, and any later one may concern only some.
async fn attempt(mut target: Target, is_further: bool, parts: &[Part]) -> Attempt {
    if let Err(failure) = target.connect(is_further).await {
        return Attempt::NotConnected(failure);
    }
    let first = &parts[0];
    target.write_for(&first.assignment);
    let sent = match first.kind {
        Kind::Shared(_) | Kind::Alone => {
            let records = parts.iter().flat_map(|part| &part.records);
            target.send(records.collect()).await
        }
        Kind::Probe => Sent {
            taken: Vec::new(),
            failure: target.probe(first.records.first()).await.err(),
        },
    };
    Attempt::Written(target, sent)
}

async fn until(end: Option<Instant>) {
    match end {
        Some(end) => sleep_until(end).await,
        None => pending().await,
    }
}
