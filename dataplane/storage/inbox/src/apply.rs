//! Applies committed commands to rows. The result depends only on the command, the rows and the
//! group's time, and no command makes it panic. One file for each group of commands.

mod acknowledge;
mod attach;
mod change;
mod discard;
mod ended;
mod erase;
mod insert;
mod integration;
mod invariants;
mod load;
mod log_rows;
mod managed;
mod overflow;
mod presence;
mod publish;
mod registration;
mod remove;
mod review;
mod share;
mod subscription;
mod tenant_rows;
mod transfer;
mod will;
mod write_buffer;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_shard::{
    ApplyContext, NewNotices, RowError, Rows, RowsMut, Scope, StateMachine, WaitingNodes,
};
use tessera_store_base::{DueTenants, fences};
use tessera_tenancy::{NodeId, TenantId};

use crate::command::{Command, IntegrationCommand, PartitionCommand};
use crate::handoff::{QueueChange, QueueName};
use crate::incidents::{Incidents, QueueIncident};
use crate::keys::Row;
use crate::lookup::Lookup;
use crate::notice::leave_notices;
use crate::owners::Owners;
use crate::partition::is_foreign;
use crate::reply::Reply;
use crate::returns::Returns;
use crate::shared_members::SharedMembers;
use crate::wake::{nodes_to_wake, wake_all, wake_readers};

use change::Change;

/// The state machine of one shard.
pub(crate) struct Machine {
    owners: Arc<Owners>,
    shared_members: Arc<SharedMembers>,
    due: Arc<DueTenants>,
    wills_due: Arc<DueTenants>,
    /// Tenants with ended sessions that still have rows.
    ended: Arc<DueTenants>,
    /// Tenants whose event logs may need work.
    logs_due: Arc<DueTenants>,
    /// Set when a full scan of the rows is needed.
    full_scan_due: Arc<AtomicBool>,
    /// In a cluster, notices wake the readers, so commits must not wake them too.
    is_in_cluster: bool,
    asserts_invariants: bool,
    incidents: Arc<Incidents>,
    returns: Arc<Returns>,
    pending: Mutex<Pending>,
}

/// What commands have changed since the last commit. It is announced after the commit, when readers
/// can see it.
#[derive(Default)]
struct Pending {
    /// How each command has changed queues, in the order of the commands.
    queue_changes: Vec<(TenantId, Vec<QueueChange>)>,
    /// Clients whose registration has changed.
    registered: Vec<(TenantId, QueueName)>,
    /// Tenants with sessions that expire, and when the first one does.
    due: BTreeMap<TenantId, u64>,
    /// Tenants with wills that wait, and when the first one is due.
    wills_due: BTreeMap<TenantId, u64>,
    /// Tenants with ended sessions that still have rows.
    ended: BTreeSet<TenantId>,
    /// Tenants whose event logs have changed.
    changed_logs: BTreeSet<TenantId>,
    /// A backup was loaded.
    is_loaded: bool,
    /// Others than the readers of the changed queues may wait for one of the commands.
    concerns_all_nodes: bool,
}

/// What a command did besides changing rows.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Effects {
    /// Queues that grew, or dropped messages.
    pub(crate) queue_changes: Vec<QueueChange>,
    /// Queues that have become nearly full or have lost messages, each with its usage or with the number of these messages.
    pub(crate) incidents: Vec<(QueueName, QueueIncident, u64)>,
    /// Clients whose registration has changed.
    pub(crate) registered: Vec<QueueName>,
    /// When the first session ends of those that were set offline, or a large payload can be removed.
    pub(crate) due_ms: Option<u64>,
    /// When the first will is due of those that now wait.
    pub(crate) will_due_ms: Option<u64>,
    /// Whether a client with a will has returned whose connection the server had ended.
    pub(crate) has_returned: bool,
    /// Whether a session has ended and still has rows.
    pub(crate) has_ended: bool,
    /// Whether the event log, or the cursor of one of its readers, has changed.
    pub(crate) has_changed_log: bool,
    /// Whether a backup was loaded: no command has told what is due in it, and who was online.
    pub(crate) is_loaded: bool,
}

impl Machine {
    /// The machine wakes `owners` when their queues grow, and notes what is due.
    pub(crate) fn new(
        owners: Arc<Owners>,
        shared_members: Arc<SharedMembers>,
        [due, wills_due, ended, logs_due]: [Arc<DueTenants>; 4],
        full_scan_due: Arc<AtomicBool>,
    ) -> Self {
        Self {
            owners,
            shared_members,
            due,
            wills_due,
            ended,
            logs_due,
            full_scan_due,
            is_in_cluster: false,
            asserts_invariants: false,
            incidents: Arc::default(),
            returns: Arc::default(),
            pending: Mutex::default(),
        }
    }

    pub(crate) const fn in_cluster(mut self, is_in_cluster: bool) -> Self {
        self.is_in_cluster = is_in_cluster;
        self
    }

    pub(crate) const fn asserting_invariants(mut self, asserts: bool) -> Self {
        self.asserts_invariants = asserts;
        self
    }

    pub(crate) fn reporting_to(self, incidents: Arc<Incidents>) -> Self {
        Self { incidents, ..self }
    }

    pub(crate) fn counting_in(self, returns: Arc<Returns>) -> Self {
        Self { returns, ..self }
    }

    fn note(&self, tenant: TenantId, at_ms: u64, effects: Effects) {
        if !effects.incidents.is_empty() {
            self.incidents.add(tenant, at_ms, effects.incidents);
        }
        if let Some(due_ms) = effects.due_ms {
            note_first(&mut self.pending.lock().due, tenant, due_ms);
        }
        if let Some(due_ms) = effects.will_due_ms {
            note_first(&mut self.pending.lock().wills_due, tenant, due_ms);
        }
        if effects.has_returned {
            self.returns.add(tenant, at_ms);
        }
        if effects.has_ended {
            self.pending.lock().ended.insert(tenant);
        }
        if effects.has_changed_log {
            self.pending.lock().changed_logs.insert(tenant);
        }
        if effects.is_loaded {
            self.pending.lock().is_loaded = true;
        }
        if !effects.queue_changes.is_empty() {
            let changes = (tenant, effects.queue_changes);
            self.pending.lock().queue_changes.push(changes);
        }
        for client in effects.registered {
            self.pending.lock().registered.push((tenant, client));
        }
    }
}

impl StateMachine for Machine {
    fn apply(
        &self,
        cx: &ApplyContext,
        rows: &mut dyn RowsMut,
        scope: Scope,
        command: &[u8],
    ) -> Result<Bytes, RowError> {
        let Some(command) = fences::admit(rows, scope, command)? else {
            self.pending.lock().concerns_all_nodes = true;
            return Ok(Bytes::new());
        };
        let (Scope::Tenant(tenant), Some(command)) = (scope, Command::decode(command)) else {
            return Ok(Reply::Malformed.encode());
        };
        let (reply, effects) = apply_command(cx, rows, tenant, &command)?;
        if self.asserts_invariants {
            invariants::assert_invariants(rows, tenant)?;
        }
        if !only_passes_messages(&command, &effects) {
            self.pending.lock().concerns_all_nodes = true;
        }
        self.note(tenant, cx.time_ms, effects);
        Ok(reply.encode())
    }

    fn committed(&self) {
        let pending = std::mem::take(&mut *self.pending.lock());
        for (tenant, due_ms) in pending.due {
            self.due.note(tenant, due_ms);
        }
        for (tenant, due_ms) in pending.wills_due {
            self.wills_due.note(tenant, due_ms);
        }
        for tenant in pending.ended {
            self.ended.note(tenant, 0);
        }
        for tenant in pending.changed_logs {
            self.logs_due.note(tenant, 0);
        }
        if pending.is_loaded {
            self.full_scan_due.store(true, Ordering::Release);
        }
        if !self.is_in_cluster && !pending.queue_changes.is_empty() {
            let changes = pending.queue_changes.into_iter();
            let changes = changes.flat_map(|(tenant, changes)| {
                changes.into_iter().map(move |change| (tenant, change))
            });
            wake_readers(&self.owners, &self.shared_members, changes);
        }
    }

    fn leave_notices(&self, rows: &dyn Rows, notices: &mut NewNotices) -> Result<(), RowError> {
        let pending = self.pending.lock();
        leave_notices(rows, &pending.queue_changes, &pending.registered, notices)
    }

    fn waiting_nodes(&self, rows: &dyn Rows) -> Result<WaitingNodes, RowError> {
        let pending = self.pending.lock();
        match pending.concerns_all_nodes {
            true => Ok(WaitingNodes::All),
            false => nodes_to_wake(rows, &pending.queue_changes),
        }
    }

    fn query(&self, rows: &dyn Rows, tenant: TenantId, query: &[u8]) -> Result<(), RowError> {
        let lookup = Lookup::decode(query).ok_or(RowError::undecodable("query"))?;
        lookup.read(rows, tenant)
    }

    fn forget_node(&self, rows: &mut dyn RowsMut, node: NodeId) -> Result<bool, RowError> {
        fences::forget_node(rows, node).map(|()| true)
    }

    /// Many rows may have changed, and no command told what. Owners whose last fetch has failed wait for this too.
    fn became_readable(&self) {
        self.full_scan_due.store(true, Ordering::Release);
        wake_all(&self.owners, &self.shared_members, |_| true);
    }
}

impl fmt::Debug for Machine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Machine").finish_non_exhaustive()
    }
}

/// Whether a command has added or acknowledged messages, without any incident or event.
fn only_passes_messages(command: &Command<'_>, effects: &Effects) -> bool {
    if let Command::Bounded(bounded) = command {
        return only_passes_messages(&bounded.1, effects);
    }
    let passes_messages = matches!(
        command,
        Command::Insert(_)
            | Command::InsertAll(_)
            | Command::Acknowledge { .. }
            | Command::AcknowledgeKeepingMarks(_)
            | Command::AcknowledgeAll(_)
    );
    passes_messages && effects.incidents.is_empty() && !effects.has_changed_log
}

fn note_first(dues: &mut BTreeMap<TenantId, u64>, tenant: TenantId, due_ms: u64) {
    let first = dues.entry(tenant).or_insert(due_ms);
    *first = due_ms.min(*first);
}

/// Applies one command of one tenant.
pub(crate) fn apply_command(
    cx: &ApplyContext,
    rows: &mut dyn RowsMut,
    tenant: TenantId,
    command: &Command<'_>,
) -> Result<(Reply, Effects), RowError> {
    if *command == Command::Erase {
        let erased = erase::erase(rows, tenant)?;
        return Ok((Reply::Erased(erased), Effects::default()));
    }
    if let Command::Load { page } = command {
        return Ok((load::load(rows, tenant, page)?, Effects::default()));
    }
    // The own id of a spread tenant has nothing but its event log.
    let has_only_log = tenant.is_spread() && !tenant.is_partition();
    if *command == Command::FinishLoad {
        let effects = Effects {
            is_loaded: true,
            // The expiry clock of the backup may have to be paused or resumed.
            due_ms: (!has_only_log).then_some(0),
            ..Effects::default()
        };
        return Ok((load::finish(rows, tenant)?, effects));
    }
    // Such a command may come after the tenant was erased, and must leave no row then.
    let may_be_late = matches!(
        command,
        Command::PauseExpiry
            | Command::ResumeExpiry
            | Command::Integration(IntegrationCommand::CountDropped(..))
    );
    if may_be_late && rows.get(&Row::Tenant.key(tenant))?.is_none() {
        return Ok((Reply::Done, Effects::default()));
    }
    if has_only_log && !matches!(command, Command::Log(_)) {
        return Ok((Reply::Malformed, Effects::default()));
    }
    let mut change = Change::begin(cx, rows, tenant)?;
    if change.figures.is_erased {
        return Ok((Reply::Malformed, Effects::default()));
    }
    let reply = match change.figures.has_log {
        true => presence::observe(&mut change, command, dispatch)?,
        false => dispatch(&mut change, command)?,
    };
    Ok((reply, change.finish()?))
}

fn dispatch(change: &mut Change<'_>, command: &Command<'_>) -> Result<Reply, RowError> {
    match command {
        Command::Attach(attach) => attach::attach(change, attach),
        Command::AttachHttp(attach) => attach::attach_http(change, attach),
        Command::StoreSession(keep) => attach::store_session(change, keep),
        Command::Detach {
            fence,
            expiry_seconds,
            sent_below,
            will,
        } => attach::detach(change, *fence, *expiry_seconds, *sent_below, *will),
        Command::SetOffline {
            client,
            registration,
            will,
        } => attach::set_offline(change, client, *registration, *will),
        Command::Unregister {
            client,
            registration,
        } => registration::unregister(change, client, *registration),
        Command::Expire { client } => remove::expire(change, client),
        Command::PauseExpiry => Ok(remove::set_expiry_paused(change, true)),
        Command::ResumeExpiry => Ok(remove::set_expiry_paused(change, false)),
        Command::RemoveEnded {
            incarnation,
            through,
        } => remove::remove_ended(change, *incarnation, *through),
        Command::Subscribe {
            fence,
            subscriptions,
        } => subscription::subscribe(change, *fence, subscriptions),
        Command::Unsubscribe { fence, filters } => {
            subscription::unsubscribe(change, *fence, filters)
        }
        Command::Confirm { fence, filters } => subscription::confirm(change, *fence, filters),
        Command::Insert(insert) => insert::insert(change, insert),
        Command::InsertAll(inserts) => insert::insert_all(change, inserts),
        Command::PutPart(part) => change.payloads().put_part(part).map(|()| Reply::Done),
        Command::RemoveParts => Ok(match change.payloads().remove_due()? {
            true => Reply::More,
            false => Reply::Done,
        }),
        Command::DropQueued(request) => overflow::drop_queued(change, request),
        Command::Discard(request) => discard::discard(change, request),
        Command::TakeShared(take) => share::take(change, take),
        Command::Acknowledge { fence, below } => acknowledge::acknowledge(change, *fence, *below),
        Command::AcknowledgeKeepingMarks(one) => acknowledge::keeping_marks(change, *one),
        Command::AcknowledgeAll(all) => acknowledge::acknowledge_all(change, all),
        Command::Mark {
            fence,
            sequence,
            mark,
        } => acknowledge::mark(change, *fence, *sequence, *mark),
        Command::Publishing { fence, id } => publish::publishing(change, *fence, *id, None),
        Command::PublishingAgain(packet) => publish::publishing_again(change, packet),
        Command::PublishReceived { fence, id } => publish::received(change, *fence, *id),
        Command::PublishRefused(packet) => publish::refused(change, packet),
        Command::PublishReleased { fence, id } => publish::released(change, *fence, *id),
        Command::Qos2Steps(steps) => {
            let replies = steps.iter().map(|step| dispatch(change, step));
            replies.collect::<Result<_, _>>().map(Reply::Each)
        }
        Command::EndWill {
            client,
            number,
            end,
        } => will::end_will(change, client, *number, *end),
        Command::HoldWill { client, number } => will::hold(change, client, *number),
        Command::ClaimWill { client, number } => will::claim(change, client, *number),
        Command::ForgetWill { client, number } => will::forget(change, client, *number),
        Command::Integration(command) => integration::apply(change, command),
        Command::Log(command) => presence::apply(change, command),
        Command::Partition(command) => dispatch_in_partition(change, *command),
        Command::Bounded(bounded) => {
            change.bounds = bounded.0;
            dispatch(change, &bounded.1)
        }
        // Handled above.
        Command::Erase | Command::Load { .. } | Command::FinishLoad => Ok(Reply::Malformed),
    }
}

fn dispatch_in_partition(
    change: &mut Change<'_>,
    command: PartitionCommand<'_>,
) -> Result<Reply, RowError> {
    match command {
        _ if !change.tenant().is_partition() => Ok(Reply::Malformed),
        PartitionCommand::BeginTransfer {
            queue,
            to,
            messages_max,
        } => transfer::begin(change, queue, to, messages_max),
        PartitionCommand::FinishTransfer { queue, transfer } => {
            transfer::finish(change, queue, transfer)
        }
        PartitionCommand::PauseTransfers { for_ms } => transfer::pause(change, for_ms),
        PartitionCommand::Review(review, finding)
            if is_foreign(change.tenant(), review.incarnation) =>
        {
            review::of_publisher(change, review, finding)
        }
        PartitionCommand::Review(review, finding) => share::review(change, review, finding),
    }
}

#[cfg(test)]
mod tests;
