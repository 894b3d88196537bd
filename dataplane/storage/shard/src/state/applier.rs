//! The writer of a state file: applies committed entries, and makes checkpoints.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use openraft::storage::EntryResponder;
use redb::Durability;
use tokio::time::Instant;

use crate::error::RowError;
use crate::raft_types::{BatchReply, Types};
use crate::state::checkpoint::make_durable;
use crate::state::extent::Extent;
use crate::state::group::{Checkpoint, Group};
use crate::state::install::{Installing, clear};
use crate::state::jobs::{CheckpointPolicy, Job, ResultSender, StripeState, send_result};
use crate::state::rows::{Tables, View};
use crate::workers::Work;

/// The writer of a state file.
pub(super) struct Applier {
    shared: Arc<StripeState>,
    policy: CheckpointPolicy,
    /// Approximate bytes that were applied since the last checkpoint.
    dirty_bytes: usize,
    dirty_since: Option<Instant>,
    /// Snapshots that are being installed. Each turn does one step of each.
    installs: Vec<(Installing, ResultSender<()>)>,
}

/// The entries of one group that have to be applied.
struct Application {
    group: Arc<Group>,
    entries: Vec<EntryResponder<Types>>,
    done: ResultSender<()>,
}

impl Work for Applier {
    type Item = Job;
    /// Nothing: applied entries are durable in the log already, so they are answered at once.
    type Done = ();

    fn due_at(&self) -> Option<Instant> {
        if !self.installs.is_empty() {
            return Some(Instant::now());
        }
        self.checkpoint_at()
    }

    fn work(&mut self, jobs: Vec<Job>) {
        self.do_jobs(jobs);
        self.step_installs();
        if self
            .checkpoint_at()
            .is_some_and(|due| due <= Instant::now())
        {
            self.checkpoint_or_fence();
        }
    }

    fn finish(&mut self, (): ()) {}

    fn end(&mut self) {
        if self.dirty_since.is_some() {
            self.checkpoint_or_fence();
        }
    }
}

impl Applier {
    pub(super) const fn new(shared: Arc<StripeState>, policy: CheckpointPolicy) -> Self {
        Self {
            shared,
            policy,
            dirty_bytes: 0,
            dirty_since: None,
            installs: Vec::new(),
        }
    }

    fn checkpoint_at(&self) -> Option<Instant> {
        let since = self.dirty_since?;
        let is_full = self.dirty_bytes >= self.policy.bytes;
        Some(if is_full {
            since
        } else {
            since + self.policy.interval
        })
    }

    fn checkpoint_or_fence(&mut self) {
        if self.guarded("committing state", Self::checkpoint).is_err() {
            // The node is fenced, so nothing can be made durable any more.
            self.dirty_since = None;
        }
    }

    fn do_jobs(&mut self, jobs: Vec<Job>) {
        let mut applications = Vec::new();
        for job in jobs {
            match job {
                Job::Apply {
                    group,
                    entries,
                    done,
                } => {
                    applications.push(Application {
                        group,
                        entries,
                        done,
                    });
                }
                Job::Snapshot {
                    group,
                    is_fresh,
                    done,
                } => {
                    self.apply_all(std::mem::take(&mut applications));
                    let checkpoint = self.guarded("committing state", |applier| {
                        applier.snapshot(&group, is_fresh)
                    });
                    send_result(done, checkpoint);
                }
                Job::Clear { extent, done } => {
                    self.apply_all(std::mem::take(&mut applications));
                    let cleared =
                        self.guarded("removing a replica", |applier| applier.clear(&extent));
                    send_result(done, cleared);
                }
                Job::Install {
                    group,
                    meta,
                    snapshot_file,
                    done,
                } => {
                    self.apply_all(std::mem::take(&mut applications));
                    let begun = self.guarded("installing a snapshot", |applier| {
                        let others = applier.shared.other_ranges(group.shard());
                        Installing::new(group, meta, snapshot_file, &others)
                    });
                    match begun {
                        Ok(installing) => self.installs.push((installing, done)),
                        Err(error) => send_result(done, Err(error)),
                    }
                }
            }
        }
        self.apply_all(applications);
    }

    /// Runs `work`. An error or a panic fences the node. Fails if the node is fenced already.
    fn guarded<T>(
        &mut self,
        during: &'static str,
        work: impl FnOnce(&mut Self) -> Result<T, RowError>,
    ) -> Result<T, RowError> {
        if self.shared.fence.is_tripped() {
            return Err(RowError::Storage("the node is fenced".into()));
        }
        let worked = catch_unwind(AssertUnwindSafe(|| work(self)))
            .unwrap_or_else(|_panic| Err(RowError::Storage("a panic".into())));
        if let Err(error) = &worked {
            self.shared.fence.trip(during, error);
        }
        worked
    }

    fn apply_all(&mut self, applications: Vec<Application>) {
        if applications.is_empty() {
            return;
        }
        let applied = self.guarded("applying", |worker| worker.apply_in_one(&applications));
        match applied {
            Ok(replies) => finish(applications, replies),
            Err(error) => {
                for application in applications {
                    send_result(application.done, Err(error.clone()));
                }
            }
        }
    }

    /// Applies everything in one transaction. It is not durable, because the log is.
    fn apply_in_one(
        &mut self,
        applications: &[Application],
    ) -> Result<Vec<Vec<BatchReply>>, RowError> {
        let database = self.shared.database.get_open()?;
        let mut txn = database.begin_write().map_err(RowError::storage)?;
        txn.set_durability(Durability::None)
            .map_err(RowError::storage)?;
        let mut tables = Tables::open(&txn)?;
        let replies = applications
            .iter()
            .map(|application| {
                let entries = application.entries.iter().map(|(entry, _)| entry);
                application.group.apply(&mut tables, entries)
            })
            .collect::<Result<Vec<_>, _>>()?;
        self.dirty_bytes += tables.touched_bytes;
        let children = std::mem::take(&mut tables.children);
        drop(tables);
        txn.commit().map_err(RowError::storage)?;
        self.dirty_since.get_or_insert_with(Instant::now);
        if !children.is_empty() {
            // A new shard may start only when its state is durable.
            self.checkpoint()?;
            self.shared.children.lock().extend(children);
            self.shared.checkpointed.notify_one();
        }
        for Application { group, .. } in applications {
            if group.publish() {
                group
                    .machine
                    .opened(&View::now(&database, group.extent())?)?;
            }
            group.machine.committed();
        }
        Ok(replies)
    }

    /// Makes everything durable that was applied.
    fn checkpoint(&mut self) -> Result<(), RowError> {
        let groups: Vec<_> = self.shared.groups.lock().clone();
        // Drop the old read transactions first, so that this commit can free their pages.
        for group in &groups {
            group.checkpoint.lock().take();
        }
        make_durable(&*self.shared.database.get_open()?)?;
        self.dirty_bytes = 0;
        self.dirty_since = None;
        let txn = self.shared.begin_read()?;
        for group in &groups {
            group.set_checkpoint(Arc::clone(&txn));
        }
        self.shared.checkpointed.notify_one();
        Ok(())
    }

    fn snapshot(&mut self, group: &Group, is_fresh: bool) -> Result<Option<Checkpoint>, RowError> {
        if is_fresh && self.dirty_since.is_some() {
            self.checkpoint()?;
        }
        Ok(group.checkpoint.lock().clone())
    }

    fn clear(&mut self, extent: &Extent) -> Result<(), RowError> {
        let others = self.shared.other_ranges(extent.shard);
        clear(&*self.shared.database.get_open()?, extent, &others)?;
        self.dirty_since.get_or_insert_with(Instant::now);
        self.checkpoint()
    }

    /// Does one step of each snapshot that is being installed.
    fn step_installs(&mut self) {
        for (mut installing, done) in std::mem::take(&mut self.installs) {
            let stepped = self.guarded("installing a snapshot", |applier| {
                installing.step(&*applier.shared.database.get_open()?)
            });
            match stepped {
                Ok(false) => self.installs.push((installing, done)),
                Ok(true) => {
                    let adopted =
                        self.guarded("installing a snapshot", |applier| applier.adopt(installing));
                    send_result(done, adopted);
                }
                Err(error) => send_result(done, Err(error)),
            }
        }
    }

    fn adopt(&mut self, installing: Installing) -> Result<(), RowError> {
        installing.adopt(&*self.shared.database.get_open()?)?;
        let removed = installing.into_file().remove(&self.shared.storage);
        removed.map_err(|error| RowError::Storage(error.to_string().into()))?;
        // The snapshot is durable already. Make a checkpoint, to publish that.
        self.dirty_since.get_or_insert_with(Instant::now);
        self.checkpoint()?;
        Ok(())
    }
}

/// Answers the proposals of applied entries, then Raft.
fn finish(applications: Vec<Application>, replies: Vec<Vec<BatchReply>>) {
    for (application, replies) in applications.into_iter().zip(replies) {
        for ((_, responder), reply) in application.entries.into_iter().zip(replies) {
            if let Some(responder) = responder {
                responder.send(reply);
            }
        }
        send_result(application.done, Ok(()));
    }
}
