//! Applies committed entries, and installs snapshots.
//!
//! Each stripe has a thread for this. Waking it costs more than applying a few commands, so Raft's task applies those
//! itself ([`is_light`]).

use std::sync::Arc;
use std::time::Duration;

use openraft::EntryPayload;
use openraft::storage::EntryResponder;
use tokio::time::Instant;

use crate::error::RowError;
use crate::log::raft_types::Types;
use crate::machine::WaitingNodes;
use crate::runtime::workers::Work;
use crate::state::file::ChangeLock;
use crate::state::group::Group;
use crate::state::install::{Installing, clear};
use crate::state::jobs::{Job, ResultSender, StripeState, send_result};
use crate::state::rows::View;

/// Commands that Raft's task applies itself, at most.
const LIGHT_COMMANDS_MAX: usize = 32;
/// Their bytes, at most.
const LIGHT_BYTES_MAX: usize = 8 * 1024;
/// If a group's last entries took longer, its next ones are not light. Its commands may be expensive, or the disk slow.
const LIGHT_TIME_MAX: Duration = Duration::from_millis(1);

/// Whether these entries can be applied on a thread of the runtime, without keeping other tasks waiting.
pub(super) fn is_light(group: &Group, entries: &[EntryResponder<Types>]) -> bool {
    let (mut commands, mut bytes) = (0, 0);
    for (entry, _) in entries {
        let EntryPayload::Normal(batch) = &entry.payload else {
            return false;
        };
        // A split is no batch. It has to wait for a checkpoint.
        let Some((_, batch_commands)) = batch.decode() else {
            return false;
        };
        commands += batch_commands.take(LIGHT_COMMANDS_MAX + 1).count();
        bytes += batch.len();
        if commands > LIGHT_COMMANDS_MAX || bytes > LIGHT_BYTES_MAX {
            return false;
        }
    }
    group.last_apply_time() <= LIGHT_TIME_MAX
}

/// Applies entries, and answers their proposals. The changes are not durable yet, but the log is.
pub(super) fn apply(
    stripe: &StripeState,
    lock: ChangeLock<'_>,
    group: &Group,
    entries: Vec<EntryResponder<Types>>,
) -> Result<(), RowError> {
    // Raft's task for the state outlives its replica. What it wrote now would pass for the state of the next replica.
    if group.is_removed() {
        return Ok(());
    }
    let (replies, children) = lock.change("applying", |tables| {
        let replies = group.apply(tables, entries.iter().map(|(entry, _)| entry))?;
        Ok((replies, std::mem::take(&mut tables.children)))
    })?;
    let file = &stripe.file;
    file.guarded("applying", || {
        if !children.is_empty() {
            // A new shard may start only when its state is durable.
            file.checkpoint()?;
            stripe.children.lock().extend(children);
            file.checkpointed.notify_one();
        }
        let mut notices = group.notices.begin();
        if group.publish() {
            let view = View::new(file.current_open()?, group.extent());
            group.machine.opened(&view)?;
            // The watchers of a range that was split must look for its other part.
            notices = None;
        }
        if let Some(notices) = &mut notices {
            let view = View::new(file.current_open()?, group.extent());
            group.machine.leave_notices(&view, notices)?;
        }
        if !group.followers.is_empty() {
            let view = View::new(file.current_open()?, group.extent());
            let waiting = waiting_nodes(group, &view, &entries)?;
            let (index, took) = (group.applied_index(), group.last_apply_time());
            group.followers.note_applied(index, took, &waiting);
        }
        group.machine.committed();
        group.notices.publish(group.applied_index(), notices);
        Ok(())
    })?;
    for ((_, responder), reply) in entries.into_iter().zip(replies) {
        if let Some(responder) = responder {
            responder.send(reply);
        }
    }
    Ok(())
}

/// A new leader, a change of the members and a split concern all nodes. For commands, the state machine knows.
fn waiting_nodes(
    group: &Group,
    view: &View,
    entries: &[EntryResponder<Types>],
) -> Result<WaitingNodes, RowError> {
    let are_commands = entries.iter().all(|(entry, _)| {
        matches!(&entry.payload, EntryPayload::Normal(batch) if batch.decode().is_some())
    });
    match are_commands {
        true => group.machine.waiting_nodes(view),
        false => Ok(WaitingNodes::All),
    }
}

/// Does the jobs of a stripe.
pub(super) struct Applier {
    stripe: Arc<StripeState>,
    /// Snapshots that are being installed. Each turn does one step of each.
    installs: Vec<(Installing, ResultSender)>,
}

impl Work for Applier {
    type Item = Job;
    /// Nothing: applied entries are durable in the log already, so they are answered at once.
    type Done = ();

    fn due_at(&self) -> Option<Instant> {
        (!self.installs.is_empty()).then(Instant::now)
    }

    fn work(&mut self, jobs: Vec<Job>) {
        jobs.into_iter().for_each(|job| self.do_job(job));
        self.step_installs();
    }

    fn finish(&mut self, (): ()) {}

    fn end(&mut self) {
        let file = &self.stripe.file;
        // An error has fenced the node.
        drop(file.guarded("committing state", || file.checkpoint()));
    }
}

impl Applier {
    pub(super) const fn new(stripe: Arc<StripeState>) -> Self {
        Self {
            stripe,
            installs: Vec::new(),
        }
    }

    fn do_job(&mut self, job: Job) {
        let (stripe, file) = (&*self.stripe, &*self.stripe.file);
        match job {
            Job::Apply {
                group,
                entries,
                done,
            } => {
                let room = file.guarded("committing state", || file.make_room());
                let applied = room.and_then(|()| apply(stripe, file.lock(), &group, entries));
                send_result(done, applied);
            }
            Job::Checkpoint { done } => {
                send_result(done, file.guarded("committing state", || file.checkpoint()));
            }
            Job::Clear { extent, done } => {
                // A snapshot that is half installed would write further rows.
                self.installs
                    .retain(|(installing, _)| installing.shard() != extent.shard);
                let others = stripe.other_ranges(extent.shard);
                let cleared = file.guarded("removing a replica", || clear(file, &extent, &others));
                send_result(done, cleared);
            }
            // After a success, Raft would purge its log up to the snapshot.
            Job::Install { ref group, .. } if group.is_removed() => {
                job.fail("the replica was removed");
            }
            Job::Install {
                group,
                meta,
                snapshot_file,
                done,
            } => {
                let others = stripe.other_ranges(group.shard());
                let begin = || Installing::new(group, meta, snapshot_file, &others);
                match file.guarded("installing a snapshot", begin) {
                    Ok(installing) => self.installs.push((installing, done)),
                    Err(error) => send_result(done, Err(error)),
                }
            }
        }
    }

    /// Does one step of each snapshot that is being installed.
    fn step_installs(&mut self) {
        let (storage, file) = (&self.stripe.storage, &*self.stripe.file);
        for (mut installing, done) in std::mem::take(&mut self.installs) {
            match file.guarded("installing a snapshot", || installing.step(file)) {
                Ok(false) => self.installs.push((installing, done)),
                Ok(true) => {
                    let adopted = file.guarded("installing a snapshot", || {
                        installing.adopt(file)?;
                        installing.remove_file(storage)
                    });
                    send_result(done, adopted);
                }
                Err(error) => send_result(done, Err(error)),
            }
        }
    }
}
