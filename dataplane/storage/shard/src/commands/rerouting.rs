//! Commands whose key range moved before they were applied.
//!
//! When a range is split, the shard refuses the commands that were sent for the old range. Each of them
//! waits here, in a queue of its tenant, until this node knows which shard now has its key. Commands that
//! the tenant submits in the meantime wait behind it, so that a tenant's commands are applied in the order
//! in which they were submitted. If one of them fails, those behind it fail too.
//!
//! ```text
//! submitted ──> proposer of the shard ──> applied
//!     │                 └── range moved ──> `refused` ──┐
//!     └── earlier ones wait or may be refused ─> `new` ─┴──> proposer of the shard that has the key now
//! ```

use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU64;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::commands::failing::FailingTenants;
use crate::commands::proposal::Responder;
use crate::commands::submission::{DiskUse, Submission};
use crate::error::ProposeError;
use crate::machine::Scope;
use crate::range::ShardId;

/// Bytes of a tenant's commands that may wait for their range.
const WAITING_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Which shard refused a command, and the epoch that its range had then.
pub(crate) type RefusedBy = (ShardId, u64);

/// The commands that wait for their range, by tenant.
#[derive(Debug, Default)]
pub(crate) struct Rerouting {
    /// How many tenants have waiting commands. Usually 0, and then no lock is needed.
    tenants: AtomicUsize,
    queues: Mutex<Queues>,
    /// How many commands were refused at least once.
    refusals: AtomicU64,
    /// The version of the ranges at which no command for an older range was left.
    pub(crate) settled_version: AtomicU64,
    /// Notified when a command begins to wait.
    pub(crate) added: Notify,
    /// Notifies all who wait when a proposer of the store learns of a new leader.
    pub(crate) new_leader: Notify,
    pub(crate) failing: FailingTenants,
}

#[derive(Debug, Default)]
struct Queues {
    by_tenant: BTreeMap<TenantId, TenantQueue>,
    /// Why no command may wait any more.
    ended: Option<ProposeError>,
}

#[derive(Debug, Default)]
struct TenantQueue {
    /// Commands that a shard refused, in the order in which they were submitted.
    refused: VecDeque<WaitingCommand>,
    /// Commands that no shard has seen. They were submitted after all those that were refused, or still may
    /// be.
    new: VecDeque<WaitingCommand>,
    bytes: usize,
    /// A command that these wait behind has failed, and may never be applied. So they must fail too.
    has_failed: bool,
}

/// A command that waits until this node knows which shard has its key.
#[derive(Debug)]
pub(crate) struct WaitingCommand {
    pub(crate) responder: Responder,
    pub(crate) submission: Box<Submission>,
    /// It must not be sent to this shard again while the range has the same epoch.
    pub(crate) refused_by: Option<RefusedBy>,
    pub(crate) since: Instant,
}

impl Rerouting {
    /// Whether commands of the tenant wait.
    pub(crate) fn has_waiting(&self, tenant: TenantId) -> bool {
        self.tenants.load(Ordering::Acquire) != 0
            && self.queues.lock().by_tenant.contains_key(&tenant)
    }

    /// Whether a refused command of the tenant waits that was submitted before this one.
    pub(crate) fn has_earlier(&self, tenant: TenantId, command: &WaitingCommand) -> bool {
        let queues = self.queues.lock();
        let first = queues
            .by_tenant
            .get(&tenant)
            .and_then(|queue| queue.refused.front());
        first.is_some_and(|first| first.position() < command.position())
    }

    /// Notes that commands of these scopes fail. The proposer must still be locked and have them, so that a waiting command
    /// always finds either them or this note.
    pub(crate) fn note_failed(&self, scopes: impl Iterator<Item = Scope>) {
        let mut queues = self.queues.lock();
        for tenant in scopes.filter_map(Scope::tenant) {
            self.failing.note_failure(tenant);
            if let Some(queue) = queues.by_tenant.get_mut(&tenant) {
                queue.has_failed = true;
            }
        }
    }

    /// Notes that commands of these scopes will fail unless their shard answers soon.
    pub(crate) fn note_stalled(&self, scopes: impl IntoIterator<Item = Scope>) {
        let tenants = scopes.into_iter().filter_map(Scope::tenant);
        tenants.for_each(|tenant| self.failing.note(tenant));
    }

    /// Whether a command has failed that the tenant's waiting ones were to follow.
    pub(crate) fn has_failed(&self, tenant: TenantId) -> bool {
        let queues = self.queues.lock();
        let queue = queues.by_tenant.get(&tenant);
        queue.is_some_and(|queue| queue.has_failed)
    }

    /// Adds a command that was refused because its range moved. The proposer must still be locked, so that
    /// the command is always found either in flight or here.
    pub(crate) fn add_refused(
        &self,
        tenant: TenantId,
        mut responder: Responder,
        command: Bytes,
        refused_by: RefusedBy,
    ) {
        let next = || NonZeroU64::MIN.saturating_add(self.refusals.fetch_add(1, Ordering::Relaxed));
        responder.refusal_number.get_or_insert_with(next);
        // The disk was checked when the command was first submitted.
        let submission = Submission::new(command, DiskUse::Frees);
        self.add(
            tenant,
            WaitingCommand::new(responder, submission, Some(refused_by)),
        );
    }

    /// Adds a command that no shard has seen.
    pub(crate) fn add_new(&self, tenant: TenantId, responder: Responder, submission: Submission) {
        self.add(tenant, WaitingCommand::new(responder, submission, None));
    }

    fn add(&self, tenant: TenantId, command: WaitingCommand) {
        let mut queues = self.queues.lock();
        if let Some(why) = queues.ended.clone() {
            drop(queues);
            return command.responder.respond(Err(why));
        }
        let queue = self.queue(&mut queues, tenant);
        queue.has_failed |= self.failing.has_just_failed(tenant);
        let (queued_bytes, bytes) = (queue.bytes, command.bytes());
        let is_full = queued_bytes > 0 && queued_bytes + bytes > WAITING_BYTES_MAX;
        if is_full && command.refused_by.is_none() {
            drop(queues);
            return command.responder.respond(Err(ProposeError::Busy {
                queued_bytes,
                limit_bytes: WAITING_BYTES_MAX,
            }));
        }
        queue.bytes += bytes;
        match command.refused_by {
            Some(_) => queue.insert_refused(command),
            None => queue.new.push_back(command),
        }
        drop(queues);
        self.added.notify_one();
    }

    fn queue<'a>(&self, queues: &'a mut Queues, tenant: TenantId) -> &'a mut TenantQueue {
        queues.by_tenant.entry(tenant).or_insert_with(|| {
            self.tenants.fetch_add(1, Ordering::AcqRel);
            TenantQueue::default()
        })
    }

    /// Whether no command waits.
    pub(crate) fn is_empty(&self) -> bool {
        self.tenants.load(Ordering::Acquire) == 0
    }

    /// The tenants that have waiting commands.
    pub(crate) fn tenants(&self) -> Vec<TenantId> {
        self.queues.lock().by_tenant.keys().copied().collect()
    }

    /// Takes the next command of a tenant. The tenant's queue is removed by the call that finds it empty,
    /// which comes after the last command was submitted.
    pub(crate) fn next(&self, tenant: TenantId) -> Option<WaitingCommand> {
        let mut queues = self.queues.lock();
        let queue = queues.by_tenant.get_mut(&tenant)?;
        let next = queue.refused.pop_front();
        let next = next.or_else(|| queue.new.pop_front());
        match &next {
            Some(command) => queue.bytes -= command.bytes(),
            None => {
                queues.by_tenant.remove(&tenant);
                self.tenants.fetch_sub(1, Ordering::AcqRel);
            }
        }
        next
    }

    /// Takes all waiting commands of a tenant, in order. Its queue stays, as after [`next`](Self::next).
    pub(crate) fn take_all(
        &self,
        tenant: TenantId,
    ) -> impl Iterator<Item = WaitingCommand> + use<> {
        let mut queues = self.queues.lock();
        let queue = queues.by_tenant.get_mut(&tenant).map(std::mem::take);
        let queue = queue.unwrap_or_default();
        queue.refused.into_iter().chain(queue.new)
    }

    /// Puts a command that [`next`](Self::next) returned back to the front, or answers it after
    /// [`end`](Self::end).
    pub(crate) fn put_back(&self, tenant: TenantId, command: WaitingCommand) {
        let mut queues = self.queues.lock();
        if let Some(why) = queues.ended.clone() {
            drop(queues);
            return command.responder.respond(Err(why));
        }
        let queue = self.queue(&mut queues, tenant);
        queue.bytes += command.bytes();
        match command.refused_by {
            Some(_) => queue.insert_refused(command),
            None => queue.new.push_front(command),
        }
    }

    /// Answers all waiting commands, and all later ones, with this error.
    pub(crate) fn end(&self, why: &ProposeError) {
        let by_tenant = {
            let mut queues = self.queues.lock();
            queues.ended.get_or_insert_with(|| why.clone());
            self.tenants.store(0, Ordering::Release);
            std::mem::take(&mut queues.by_tenant)
        };
        for queue in by_tenant.into_values() {
            for command in queue.refused.into_iter().chain(queue.new) {
                command.responder.respond(Err(why.clone()));
            }
        }
    }
}

impl TenantQueue {
    /// After two splits in a row, the second shard may refuse a command later than the first refuses its successors.
    fn insert_refused(&mut self, command: WaitingCommand) {
        let at = self
            .refused
            .partition_point(|one| one.position() < command.position());
        self.refused.insert(at, command);
    }
}

impl WaitingCommand {
    fn new(responder: Responder, submission: Submission, refused_by: Option<RefusedBy>) -> Self {
        Self {
            responder,
            submission: Box::new(submission),
            refused_by,
            since: Instant::now(),
        }
    }

    /// Orders refused commands as they were submitted. All others come after them.
    fn position(&self) -> NonZeroU64 {
        self.responder.refusal_number.unwrap_or(NonZeroU64::MAX)
    }

    const fn bytes(&self) -> usize {
        self.submission.command.len()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;
    use crate::commands::failing::FAILURE_UNSEEN_MAX;
    use crate::error::fence::Fence;

    #[test]
    fn a_command_that_is_being_rerouted_at_the_shutdown_gets_an_answer() {
        let (rerouting, tenant) = (Rerouting::default(), TenantId::from_bytes([7; 16]));
        let (responder, proposal) = Responder::new(Some(Vec::new()), &Fence::new());
        rerouting.add_new(tenant, responder, Bytes::new().into());
        let command = rerouting.next(tenant).unwrap();
        rerouting.end(&ProposeError::Closed);
        rerouting.put_back(tenant, command);
        assert_eq!(proposal.now_or_never(), Some(Err(ProposeError::Closed)));
    }

    #[test]
    fn a_command_that_is_refused_again_stays_before_its_successors() {
        let (rerouting, tenant) = (Rerouting::default(), TenantId::from_bytes([7; 16]));
        let refuse = |responder, command: &Bytes, shard| {
            rerouting.add_refused(
                tenant,
                responder,
                command.clone(),
                (ShardId::from_u64(shard), 1),
            );
        };
        let responder = || Responder::new(Some(Vec::new()), &Fence::new()).0;
        let commands = ["first", "second", "third"].map(Bytes::from);
        refuse(responder(), &commands[0], 1);
        let first = rerouting.next(tenant).unwrap();
        refuse(responder(), &commands[1], 1);
        refuse(responder(), &commands[2], 1);
        let second = rerouting.next(tenant).unwrap();
        assert!(!rerouting.has_earlier(tenant, &second));
        refuse(first.responder, &commands[0], 2);
        assert!(rerouting.has_earlier(tenant, &second));
        rerouting.put_back(tenant, second);
        let waiting = rerouting.take_all(tenant).map(|one| one.submission.command);
        assert_eq!(Vec::from_iter(waiting), commands);
    }

    /// A removed replica fails its commands without a warning, and the next ones look for another shard.
    #[tokio::test(start_paused = true)]
    async fn a_command_that_comes_just_after_a_failure_of_its_tenant_fails_too() {
        let rerouting = Rerouting::default();
        let [first, second, neighbour] = [1, 2, 3].map(|byte| TenantId::from_bytes([byte; 16]));
        let must_fail = |tenant| {
            let (responder, _proposal) = Responder::new(Some(Vec::new()), &Fence::new());
            rerouting.add_new(tenant, responder, Bytes::new().into());
            rerouting.has_failed(tenant)
        };
        rerouting.note_stalled([Scope::Tenant(neighbour)]);
        rerouting.note_failed([first, second].map(Scope::Tenant).into_iter());
        assert!(must_fail(first) && !must_fail(neighbour));
        tokio::time::advance(FAILURE_UNSEEN_MAX).await;
        assert!(!must_fail(second), "its caller has learned of the failure");
    }
}
