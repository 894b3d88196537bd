//! Turns commands into log entries: fair queues, numbered batches, several batches in flight.
//!
//! A batch is formed as soon as there is a command, with two exceptions. While an earlier batch is
//! being written to this node's disk, the next batch could not be written anyway, so commands are
//! collected until then. And while commands arrive all the time, batches wait for the pace of their
//! leader (`linger`). Under load, batches therefore become larger. The number of batches in
//! flight and their bytes (`window`) are limited, so that commands wait here, in fair queues, and not in Raft.
//! Big commands keep a distance from each other (`bulk`). A caller may use a wait to
//! collect more work for its command (`deferred`).
//!
//! Batches are sent to the leader, on this or another node. A batch is sent again with the same
//! number if the leader did not accept it, lost it or did not answer in time; see `in_flight`.

mod bulk;
mod deferred;
mod destination;
mod forming;
mod in_flight;
mod linger;
pub(crate) mod pace;
mod run;
mod window;
mod write;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::commands::batch::{COMMAND_OVERHEAD, ProposerId};
use crate::commands::dedupe::ANSWERS_KEPT;
use crate::commands::fair::FairQueue;
use crate::commands::payers::Payers;
use crate::commands::proposal::{Proposal, Responder};
use crate::commands::rerouting::Rerouting;
use crate::commands::submission::Submission;
use crate::disk::space::SharedDiskGauge;
use crate::error::ProposeError;
use crate::error::fence::Fence;
use crate::figures::StoreFigures;
use crate::log::{GroupLog, WrittenBatches};
use crate::machine::Scope;
use crate::network::link::GroupLink;
use crate::network::remote_range::RemoteRange;
use crate::options::{COMMAND_BYTES_MAX, EngineOptions};
use crate::proposer::bulk::BulkPauses;
use crate::proposer::deferred::DeferredSubmit;
use crate::proposer::destination::Destination;
use crate::proposer::in_flight::{BatchInFlight, BatchesInFlight};
use crate::proposer::linger::Linger;
use crate::proposer::pace::Pace;
use crate::proposer::window::Window;
use crate::raft::Raft;
use crate::state::Extent;
use crate::wire::BatchTiming;

pub(crate) use run::ProposerContext;

/// Number of commands in one batch.
const BATCH_COMMANDS_MAX: usize = 4096;
/// Number of batches in flight, counted from the oldest one. A group keeps as many answers, so that
/// it can repeat any of them.
const BATCHES_IN_FLIGHT_MAX: u64 = ANSWERS_KEPT;
/// What a queued command costs in addition to its bytes, so that a queue of tiny commands is
/// bounded too.
const QUEUED_OVERHEAD: usize = 128;

/// The limits of a proposer, from the engine's options.
#[derive(Debug, Clone, Copy)]
struct ProposerLimits {
    queue_bytes_max: usize,
    in_flight_bytes_max: usize,
    /// After this time without any answer, callers are told that the shard is unavailable.
    answer_timeout: Duration,
}

impl ProposerLimits {
    /// After this time without any answer, the tenants with commands are noted as failing.
    fn stalled_after(&self) -> Duration {
        self.answer_timeout / 2
    }
}

/// What a proposer gets from its engine and its store.
pub(crate) struct ProposerSetup<'a> {
    pub(crate) id: ProposerId,
    pub(crate) options: &'a EngineOptions,
    pub(crate) fence: Fence,
    pub(crate) figures: Arc<StoreFigures>,
    pub(crate) rerouting: Arc<Rerouting>,
    pub(crate) payers: Payers,
    pub(crate) pace: Arc<Pace>,
}

/// Queues the commands of one shard and proposes them.
pub(crate) struct Proposer {
    id: ProposerId,
    destination: Destination,
    fence: Fence,
    figures: Arc<StoreFigures>,
    limits: ProposerLimits,
    /// Takes the commands whose range has moved.
    rerouting: Arc<Rerouting>,
    pace: Arc<Pace>,
    queue: Mutex<Queue>,
    /// Notified when a command begins or fills a batch, when a batch is answered and there is more to do,
    /// and when the proposer is closed.
    wake: Arc<Notify>,
}

struct Queue {
    waiting: FairQueue<Pending>,
    /// Callers bound these: they have one for each tenant at most.
    deferred: Vec<DeferredSubmit>,
    /// The proposer waits for a leader on another node, and forms no batch meanwhile.
    is_forwarding: bool,
    phase: Phase,
    in_flight: BatchesInFlight,
    window: Window,
    linger: Linger,
    /// That of the last batch that was formed.
    timing: BatchTiming,
    bulk: BulkPauses,
    /// Set when a leader did not accept a batch.
    redirect: Option<Redirect>,
    /// Set when this node has learnt of a new leader.
    new_leader: Option<NodeId>,
    /// When a batch was last answered, or when a command was queued while nothing was in flight.
    progress_at: Instant,
}

/// The current leader, as far as the node knows that did not accept a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Redirect(Option<u64>);

/// `Open` → `Closing` (finishes the accepted commands) → `Ended`.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    Open,
    Closing,
    /// Accepts nothing any more, for this reason.
    Ended(ProposeError),
}

struct Pending {
    command: Bytes,
    attachment: Bytes,
    responder: Responder,
    /// The epoch of the range when the command was submitted.
    epoch: u64,
}

impl fmt::Debug for Proposer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Proposer")
            .field("shard", &self.extent().shard)
            .finish_non_exhaustive()
    }
}

impl Proposer {
    /// The proposer of a replica.
    pub(crate) fn of_replica(
        setup: ProposerSetup<'_>,
        (raft, link): (Raft, GroupLink),
        log: &GroupLog,
        gauge: SharedDiskGauge,
    ) -> Self {
        let wake = Arc::new(Notify::new());
        let written = Arc::new(WrittenBatches::new(setup.id, Arc::clone(&wake)));
        log.set_proposer(Arc::clone(&written));
        let destination = Destination::Replica {
            raft,
            link,
            written,
            gauge,
        };
        Self::new(setup, destination, wake)
    }

    /// The proposer of a gateway.
    pub(crate) fn of_remote(
        setup: ProposerSetup<'_>,
        range: Arc<RemoteRange>,
        gauge: SharedDiskGauge,
    ) -> Self {
        let wake = Arc::new(Notify::new());
        let destination = Destination::Remote {
            range,
            raft: Mutex::default(),
            written: Arc::new(WrittenBatches::new(setup.id, Arc::clone(&wake))),
            gauge,
        };
        Self::new(setup, destination, wake)
    }

    /// While this replica leads, a gateway gives it the batches directly, and need not await each answer.
    pub(crate) fn set_own_replica(&self, replica: Option<(&Raft, &GroupLog)>) {
        self.destination.set_own_replica(replica);
    }

    fn new(setup: ProposerSetup<'_>, destination: Destination, wake: Arc<Notify>) -> Self {
        let limits = ProposerLimits {
            queue_bytes_max: setup.options.queue_bytes_max,
            in_flight_bytes_max: setup.options.in_flight_bytes_max,
            answer_timeout: setup.options.propose_timeout,
        };
        Self {
            id: setup.id,
            destination,
            fence: setup.fence,
            figures: setup.figures,
            limits,
            rerouting: setup.rerouting,
            pace: setup.pace,
            queue: Mutex::new(Queue {
                waiting: FairQueue::new(setup.payers),
                deferred: Vec::new(),
                is_forwarding: false,
                phase: Phase::Open,
                in_flight: BatchesInFlight::default(),
                window: Window::new(limits.in_flight_bytes_max, Instant::now()),
                linger: Linger::new(Instant::now()),
                timing: BatchTiming::AtOnce,
                bulk: BulkPauses::new(),
                redirect: None,
                new_leader: None,
                progress_at: Instant::now(),
            }),
            wake,
        }
    }

    /// The range of the shard, as far as this node knows.
    pub(crate) fn extent(&self) -> Extent {
        self.destination.extent()
    }

    /// The node that leads the group, as far as this node knows.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.destination.leader()
    }

    /// Queues a command, or refuses it. At `epoch` the shard's range had the command's key.
    pub(crate) fn submit(
        &self,
        epoch: u64,
        scope: Scope,
        submission: &Submission,
    ) -> Result<Proposal, ProposeError> {
        let (responder, proposal) = Responder::new(None, &self.fence);
        match self.enqueue(epoch, scope, submission, responder) {
            Ok(()) => Ok(proposal),
            Err((why, _responder)) => Err(why),
        }
    }

    /// As [`submit`](Self::submit), but with an existing responder, which is returned if the shard
    /// does not have the key any more.
    pub(crate) fn submit_for(
        &self,
        epoch: u64,
        scope: Scope,
        submission: &Submission,
        responder: Responder,
    ) -> Result<(), Responder> {
        match self.enqueue(epoch, scope, submission, responder) {
            Ok(()) => Ok(()),
            Err((
                ProposeError::RangeMoved { .. } | ProposeError::OutsideRange { .. },
                responder,
            )) => Err(responder),
            Err((why, responder)) => {
                responder.respond(Err(why));
                Ok(())
            }
        }
    }

    fn enqueue(
        &self,
        epoch: u64,
        scope: Scope,
        submission: &Submission,
        responder: Responder,
    ) -> Result<(), (ProposeError, Responder)> {
        let now = Instant::now();
        let mut queue = self.queue.lock();
        let cost = submission.command.len() + COMMAND_OVERHEAD + QUEUED_OVERHEAD;
        let checked = self.check(epoch, scope, submission);
        if let Err(why) = checked.and_then(|()| queue.check(scope, cost, &self.limits)) {
            return Err((why, responder));
        }
        if queue.is_idle() {
            queue.progress_at = now;
        } else if now - queue.progress_at >= self.limits.stalled_after() {
            self.rerouting.note_stalled([scope]);
        }
        queue.linger.note_command(now, || self.pace.next_release());
        let (is_first, was_full) = (!queue.has_ready_commands(), queue.has_full_batch());
        let pending = Pending {
            command: submission.command.clone(),
            attachment: submission.attachment.clone(),
            responder,
            epoch,
        };
        let attached = submission.attachment.len();
        queue
            .waiting
            .push_with_attachment(scope, cost, attached, pending);
        // Other commands change nothing about what the proposer waits for.
        if is_first || queue.has_full_batch() != was_full {
            drop(queue);
            self.wake.notify_one();
        }
        Ok(())
    }

    /// Must be called with the queue locked, so that [`has_outdated`](Self::has_outdated) finds
    /// every command that was accepted before the range has moved.
    fn check(&self, epoch: u64, scope: Scope, submission: &Submission) -> Result<(), ProposeError> {
        let (bytes, limit_bytes) = (submission.bytes(), COMMAND_BYTES_MAX);
        if bytes > limit_bytes {
            return Err(ProposeError::TooLarge { bytes, limit_bytes });
        }
        let extent = self.extent();
        let shard = extent.shard;
        if epoch != extent.epoch {
            return Err(ProposeError::RangeMoved { shard });
        }
        match scope {
            Scope::Tenant(tenant) if !extent.range.touches(tenant) => {
                Err(ProposeError::OutsideRange { shard })
            }
            Scope::Tenant(_) | Scope::Group
                if !self.destination.take_disk(submission.disk_use, bytes) =>
            {
                Err(ProposeError::DiskFull)
            }
            Scope::Tenant(_) | Scope::Group => Ok(()),
        }
    }

    /// Whether commands are queued or in flight that were sent for an older epoch of the range and
    /// may still be refused. Only those of `tenant`, if it is given. After a split this looks at
    /// all commands in flight, until they are answered.
    pub(crate) fn has_outdated(&self, tenant: Option<TenantId>) -> bool {
        let queue = self.queue.lock();
        let epoch = self.extent().epoch;
        let is_meant = |scope| tenant.is_none_or(|tenant| scope == Scope::Tenant(tenant));
        let mut waiting = queue.waiting.iter();
        queue.in_flight.has_outdated(epoch, is_meant)
            || waiting.any(|(scope, pending)| pending.epoch < epoch && is_meant(scope))
    }

    /// Whether the outcome of a command of this scope is not known yet, also if its caller was told
    /// that the shard does not answer. This looks at all commands in flight.
    pub(crate) fn has_unfinished(&self, scope: Scope) -> bool {
        let queue = self.queue.lock();
        queue.waiting.has(scope) || queue.in_flight.has(scope)
    }

    /// Whether the scope's next commands are far from being refused as [`ProposeError::Busy`].
    pub(crate) fn has_room(&self, scope: Scope) -> bool {
        let bytes_max = self.limits.queue_bytes_max;
        let queue = self.queue.lock();
        queue.waiting.has_room(scope, bytes_max / 4, bytes_max)
    }

    /// Bytes of the commands that were accepted but are not applied yet.
    pub(crate) fn pending_bytes(&self) -> usize {
        let queue = self.queue.lock();
        queue.waiting.bytes() + queue.in_flight.bytes()
    }

    /// Accepts no more commands. [`run`](Self::run) returns when the accepted ones are answered.
    pub(crate) fn close(&self) {
        let mut queue = self.queue.lock();
        if queue.phase == Phase::Open {
            queue.phase = Phase::Closing;
        }
        drop(queue);
        self.wake.notify_one();
    }

    /// Ends the proposer at once. Commands that are still queued fail with `why`. Batches in flight
    /// may still be applied, so their commands fail with an error that does not say "not applied".
    pub(crate) fn end(&self, why: &ProposeError) {
        let (waiting, in_flight) = {
            let mut queue = self.queue.lock();
            if !matches!(queue.phase, Phase::Ended(_)) {
                queue.phase = Phase::Ended(why.clone());
            }
            self.rerouting.note_failed(queue.awaited_scopes());
            (queue.take_waiting(), queue.in_flight.take_responders())
        };
        respond_all(waiting, why);
        respond_all(in_flight, &after_sending(why));
        self.wake.notify_one();
    }
}

impl Queue {
    fn check(
        &self,
        scope: Scope,
        cost: usize,
        limits: &ProposerLimits,
    ) -> Result<(), ProposeError> {
        match &self.phase {
            Phase::Open => {}
            Phase::Closing => return Err(ProposeError::Closed),
            Phase::Ended(why) => return Err(why.clone()),
        }
        let (queued_bytes, limit_bytes) = (self.waiting.bytes(), limits.queue_bytes_max);
        if !self.waiting.has_room(scope, cost, limit_bytes) {
            return Err(ProposeError::Busy {
                queued_bytes,
                limit_bytes,
            });
        }
        Ok(())
    }

    /// Removes a batch because the group has answered it. Returns `None` if it was removed before.
    fn complete(&mut self, number: u64) -> Option<BatchInFlight> {
        self.progress_at = Instant::now();
        let wanted_bytes = self.waiting.bytes() + self.in_flight.bytes();
        let batch = self.in_flight.complete(number)?;
        self.window
            .note_answer(batch.formed_at, self.progress_at, wanted_bytes);
        self.bulk
            .note_answer(batch.bytes, self.progress_at - batch.formed_at);
        Some(batch)
    }

    /// Whether a batch would get a command now.
    fn has_ready_commands(&self) -> bool {
        match self.bulk.until() {
            Some(_) => self.waiting.has_next_without_bulk(),
            None => !self.waiting.is_empty(),
        }
    }

    /// Whether the waiting commands fill a batch.
    fn has_full_batch(&self) -> bool {
        let deferred_bytes = self.bulk.until().map_or(0, |_| self.waiting.bulk_bytes());
        self.waiting.bytes() - deferred_bytes >= self.window.batch_bytes()
    }

    /// Until when the waiting commands wait for more, if they do.
    fn lingers_until(&self) -> Option<Instant> {
        let has_commands = !self.waiting.is_empty() || !self.deferred.is_empty();
        let may_linger = self.phase == Phase::Open && has_commands && !self.has_full_batch();
        self.linger.wait_until().filter(|_| may_linger)
    }

    fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.in_flight.is_empty()
    }

    /// Whether the proposer has nothing to do until the next command, which wakes it.
    fn awaits_commands(&self) -> bool {
        self.phase == Phase::Open && self.is_idle() && self.deferred.is_empty()
    }

    /// The scope of each command that a caller waits for, queued or in flight.
    fn awaited_scopes(&self) -> impl Iterator<Item = Scope> {
        let queued = self.waiting.iter().map(|(scope, _)| scope);
        self.in_flight.awaited_scopes().chain(queued)
    }

    /// The responders of all commands, queued or in flight.
    fn take_responders(&mut self) -> Vec<Responder> {
        let mut responders = self.in_flight.take_responders();
        responders.extend(self.take_waiting());
        responders
    }

    /// The responders of the commands that are in no batch yet.
    fn take_waiting(&mut self) -> Vec<Responder> {
        let waiting = self.waiting.drain().into_iter();
        waiting.map(|pending| pending.responder).collect()
    }
}

/// The error for a command that may already have reached the group.
fn after_sending(why: &ProposeError) -> ProposeError {
    match why {
        ProposeError::Busy { .. }
        | ProposeError::TooLarge { .. }
        | ProposeError::OutsideRange { .. }
        | ProposeError::DiskFull
        | ProposeError::SessionEnded
        | ProposeError::Unavailable
        | ProposeError::RangeMoved { .. } => ProposeError::Unavailable,
        ProposeError::AnswerForgotten | ProposeError::Fenced | ProposeError::Closed => why.clone(),
    }
}

fn respond_all(responders: Vec<Responder>, why: &ProposeError) {
    for responder in responders {
        responder.respond(Err(why.clone()));
    }
}
