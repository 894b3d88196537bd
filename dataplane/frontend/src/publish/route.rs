//! Hands one message to its receivers: sessions of this node, stored queues, other nodes, and the retained store.
//!
//! Sessions of this node have the message when [`route`] returns, or after the last turn of a [`FanOut`]. A
//! message with many receivers goes out in several turns, and other tasks run in between. What has to be stored
//! is returned as futures: the publisher is acknowledged when all of them have finished (protocols/messages.md,
//! Publishing). Stores get messages in the order of the calls.

mod backlog;
mod direct;
mod local;
mod locations;
mod nodes;
mod ordered;
mod share;
mod stored;

pub(crate) use locations::{locate, until_located};
pub(crate) use share::return_loan;
pub(crate) use stored::spending::{items_per_step, spend};
pub(crate) use stored::{retain_if, submit_batches, submit_batches_soon};

pub(crate) use crate::tenant::store_future::{
    DeliveryError, Refused, StoreFuture, StoreFutures, Transient, outcome_of_task,
};

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_inbox::{
    InsertTargets, LiveOutcome, PublishOrigin, SUBSCRIPTION_IDS_MAX, SharedTarget, Target,
    WillNumber,
};
use tessera_mqtt::{Message, Qos};
use tessera_session::{delivered_qos, delivered_retain};
use tessera_store_base::MemoryPermit;
use tessera_tenancy::{LimitCode, PrincipalId, SessionHandover};
use tokio::sync::oneshot;

use self::backlog::queues_qos0;
use self::locations::locate_except_backlogs;
use self::nodes::RemoteOwners;
use self::stored::spending::copies_per_step;
use crate::diagnostics::{Affected, Loss};
use crate::outbox::full::Full;
use crate::outbox::{HeldCopy, Outbox};
use crate::peers::{Publisher, WireMessage};
use crate::publish::targets::{Group, InboxTarget, Targets};
use crate::state::FrontendState;
use crate::state::stamps::PublisherNames;
use crate::tenant::Tenant;
use crate::tenant::allowance::Total;
use crate::tenant::deduplication::Receivers;
use crate::tenant::retained_in_flight::RetainedPublish;

/// Receivers that get the message before other tasks run.
pub(crate) const RECEIVERS_PER_TURN: usize = 128;
/// With fewer receivers on this node, several messages fit in one turn, and are written together anyway.
pub(crate) const BURST_RECEIVERS_MIN: usize = 8;
/// Stored queues that get the message with one request to the inbox.
const QUEUES_PER_INSERT: usize = 240;

/// The result of handing a message over.
#[derive(Default)]
pub(crate) struct Routed {
    /// The publisher is acknowledged when all of these have finished.
    pub(crate) store_futures: StoreFutures,
    /// How many stored queues get the message, and 1 more if it is retained.
    pub(crate) stored_copies: usize,
}

impl Routed {
    /// A will or an event has gone to no receiver, because its tenant's storage is full.
    pub(crate) fn without_room(tenant: &Tenant) -> Self {
        let full = Full::at_limit(&tenant.limits, LimitCode::SessionBytes);
        let mut routed = Self::default();
        routed
            .store_futures
            .push(StoreFuture::failed(Refused::QueueFull(full, None)));
        routed
    }

    /// Keeps a permit until all store futures have finished, also if the connection pauses or ends meanwhile.
    pub(crate) fn keep_until_stored(
        &mut self,
        state: &Arc<FrontendState>,
        tenant: &Arc<Tenant>,
        permit: MemoryPermit,
    ) {
        let permit = Arc::new(permit);
        let detach = |storing: StoreFuture| {
            let permit = Arc::clone(&permit);
            let storing = storing.inspect(move |_| drop(permit));
            StoreFuture::boxed(store_detached(state, Arc::clone(tenant), storing))
        };
        self.store_futures = self.store_futures.drain(..).map(detach).collect();
    }
}

/// Runs `storing` in a task of its own, so that it goes on whatever happens to its connection. Returns its outcome.
fn store_detached<F>(
    state: &Arc<FrontendState>,
    tenant: Arc<Tenant>,
    storing: F,
) -> impl Future<Output = Result<(), DeliveryError>> + Send + use<F>
where
    F: Future<Output = Result<(), DeliveryError>> + Send + 'static,
{
    let (task_state, (sender, outcome)) = (Arc::clone(state), oneshot::channel());
    state.detach(async move {
        // The connection may have ended.
        sender.send(storing.await).unwrap_or_default();
        task_state.tenants.release(tenant);
    });
    outcome_of_task(outcome)
}

/// A message and its publisher.
#[derive(Debug, Clone)]
pub(crate) struct Publication {
    pub(crate) message: Message,
    /// On the clock of this process.
    pub(crate) expires_at: Option<Duration>,
    pub(crate) writer: PrincipalId,
    /// Identifies a publish that may come again, so that each receiver gets it once: QoS 2 of a persistent session,
    /// or a will.
    pub(crate) origin: Option<PublishOrigin>,
    /// The publisher waits for the answer, and can be told that the message is refused.
    pub(crate) refusable: bool,
}

/// Hands a message to all `targets` at once, which must be [located](locate). `retained`: the message is retained too; this
/// must have been created before the targets were searched.
pub(crate) fn route(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    publication: &Publication,
    targets: &Targets,
    retained: Option<RetainedPublish>,
) -> Routed {
    let origin = publication.origin.as_ref();
    let _delivering = tenant.delivered_publishes.lock_delivery(origin);
    let mut fan_out = FanOut::new(retained);
    while !fan_out.turn(state, tenant, publication, targets, state.clock.now()) {}
    submit_batches(state, tenant);
    fan_out.routed
}

/// Hands a message of the server itself to all `targets`, and lets other tasks run in between.
pub(crate) async fn route_in_turns(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    publication: &Publication,
    targets: &Targets,
) -> Routed {
    let mut fan_out = FanOut::new(None);
    let qos = publication.message.qos;
    let totals = Total::of_message(false, needs_inbox(&publication.message, targets));
    tenant.allowances.until_renewed(totals).await;
    if let Err(error) = locations::locate_in_turns(tenant, qos, targets).await {
        let failed = StoreFuture::failed(error);
        fan_out.routed.store_futures.push(failed);
        return fan_out.routed;
    }
    while !fan_out.turn(state, tenant, publication, targets, state.clock.now()) {
        tokio::task::yield_now().await;
    }
    submit_batches(state, tenant);
    fan_out.routed
}

/// A message that is being handed to its receivers, some of them in each turn.
#[derive(Default)]
pub(crate) struct FanOut {
    /// See [`FanOut::new`].
    pub(crate) retained: Option<RetainedPublish>,
    /// The number of receivers that have had their turn.
    done: usize,
    pub(crate) routed: Routed,
    inboxes: InsertTargets,
    /// For a shared subscription with stored and other members: the position of the stored member in `inboxes`, and
    /// the others. If that session has ended, one of them gets the message.
    fallbacks: Vec<(usize, Group)>,
    /// The publisher can wait for the lease, and for room in the queue to a store or another node. Otherwise the message
    /// fails without them. It also waits until the receivers are [located](locate), which other callers see to beforehand.
    can_wait: bool,
    terms: ClientTerms,
    /// The last turn has ended because the publisher has to wait. The next one tries the same receiver again.
    is_blocked: bool,
    /// The persistent sessions on other nodes whose copies of QoS 0 are not sent yet.
    owners: Option<Box<RemoteOwners>>,
    /// Each copy that waits behind a full queue, if the publisher can be refused.
    held: Vec<HeldCopy>,
}

/// How a message of a client relates to its other ones.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ClientTerms {
    /// A QoS 2 publish that an earlier connection has begun. Persistent sessions get no copy of QoS 0 of it.
    pub(crate) is_repeated: bool,
    /// More messages follow at once, so sessions of this node are woken later. The publisher must call
    /// [`DeferredWakeups::end_burst`](crate::outbox::DeferredWakeups::end_burst).
    pub(crate) is_in_burst: bool,
    /// Room in the stores' queues was checked for an earlier message that is not submitted yet.
    pub(crate) is_room_checked: bool,
    /// An earlier message of the publisher is not stored yet.
    pub(crate) has_pending_predecessor: bool,
}

impl FanOut {
    /// `retained`: the message is retained too; this must have been created before the targets were searched.
    fn new(retained: Option<RetainedPublish>) -> Self {
        Self {
            retained,
            ..Self::default()
        }
    }

    /// The same for a message of a client, whose connection can wait.
    pub(crate) fn of_client(retained: Option<RetainedPublish>, terms: ClientTerms) -> Self {
        Self {
            retained,
            can_wait: true,
            terms,
            ..Self::default()
        }
    }

    /// Other tasks may have taken the room in the stores' queues.
    pub(crate) const fn check_room_again(&mut self) {
        self.terms.is_room_checked = false;
    }

    /// Renews [`ClientTerms::has_pending_predecessor`] after a wait.
    pub(crate) const fn note_predecessor(&mut self, is_pending: bool) {
        self.terms.has_pending_predecessor = is_pending;
    }

    /// Whether the last turn has ended because the publisher has to wait.
    pub(crate) const fn is_blocked(&self) -> bool {
        self.is_blocked
    }

    /// Whether the message will be retained or queued. Only valid before the first turn.
    pub(crate) fn needs_store(&self, message: &Message, targets: &Targets) -> bool {
        self.retained.is_some() || needs_inbox(message, targets)
    }

    /// Whether a receiver has had its turn. Until then, the next turn may get other targets.
    pub(crate) const fn has_begun(&self) -> bool {
        self.done > 0
    }

    /// Hands the message to the next [`RECEIVERS_PER_TURN`] of `targets`, and in the first turn to the retained
    /// store. `true`: all receivers have had their turn. Then call [`submit_batches`] before
    /// waiting for anything.
    pub(crate) fn turn(
        &mut self,
        state: &Arc<FrontendState>,
        tenant: &Arc<Tenant>,
        publication: &Publication,
        targets: &Targets,
        now: Duration,
    ) -> bool {
        let span = TurnSpan {
            end: targets.len().min(self.done + RECEIVERS_PER_TURN),
            is_interleaved: false,
        };
        self.serve(state, tenant, publication, (targets, span), now)
    }

    /// Hands the message to the receivers before `end`. Its copies for stored queues join the tenant's open batch, where the
    /// publisher's next message can add its own for the same queues. `false`: the publisher has to wait.
    pub(crate) fn interleaved_turn(
        &mut self,
        state: &Arc<FrontendState>,
        tenant: &Arc<Tenant>,
        publication: &Publication,
        (targets, end): (&Targets, usize),
        now: Duration,
    ) -> bool {
        let span = TurnSpan {
            end,
            is_interleaved: true,
        };
        self.serve(state, tenant, publication, (targets, span), now);
        !self.is_blocked
    }

    /// Does one turn. `true`: all receivers have had theirs.
    #[inline]
    fn serve(
        &mut self,
        state: &Arc<FrontendState>,
        tenant: &Arc<Tenant>,
        publication: &Publication,
        (targets, span): (&Targets, TurnSpan),
        now: Duration,
    ) -> bool {
        if self.done == 0 && !state.dist.holds_lease(tenant.id) {
            self.is_blocked = self.can_wait;
            if !self.can_wait {
                // Without its lease this node may not know all receivers, so none of them gets the message.
                let failed = StoreFuture::failed(Transient::NoLease);
                self.routed.store_futures.push(failed);
            }
            return !self.can_wait;
        }
        let qos = publication.message.qos;
        let queues_qos0 =
            targets.stamped_as.is_some() && qos == Qos::AtMostOnce && queues_qos0(tenant);
        let is_located = || {
            let span = self.done..span.end;
            locate_except_backlogs(tenant, (qos, queues_qos0), targets, span)
        };
        self.is_blocked = self.can_wait
            && (self.must_wait_for_store(state, tenant, publication, targets) || !is_located());
        if self.is_blocked {
            return false;
        }
        let mut walk = Walk {
            state,
            tenant,
            publication,
            publisher: &targets.publisher,
            stamped_as: targets.stamped_as.as_deref(),
            queues_qos0,
            now,
            may_share_command: span.is_interleaved || targets.len() <= RECEIVERS_PER_TURN,
            deferred_wakeups: self.terms.is_in_burst.then(Vec::new),
            fan_out: self,
        };
        let is_over = walk.turn(targets, span);
        if let Some(wakeups) = walk.deferred_wakeups
            && !wakeups.is_empty()
        {
            tenant.deferred_wakeups.add(wakeups, &state.tasks);
        }
        is_over
    }

    /// Whether the message has to wait before this turn. It does if a store that it needs accepts no more for now, if
    /// an allowance is spent, or if the store may fail its predecessor, which it would then overtake.
    #[inline]
    fn must_wait_for_store(
        &self,
        state: &FrontendState,
        tenant: &Tenant,
        publication: &Publication,
        targets: &Targets,
    ) -> bool {
        let checks_room = !self.terms.is_room_checked;
        let checks_order = self.terms.has_pending_predecessor;
        let waits_for_retain = self.retained.is_some()
            && ((checks_room && !state.retain.accepts_more(tenant.id))
                || (checks_order && state.retain.is_failing(tenant.id)));
        let is_queued = needs_inbox(&publication.message, targets);
        let totals = || Total::of_message(self.retained.is_some(), is_queued);
        waits_for_retain
            || (tenant.id.is_spread() && tenant.allowances.is_any_spent(totals()))
            || (is_queued
                && ((checks_room && !state.inbox.accepts_more(tenant.id))
                    || (checks_order && state.inbox.is_failing(tenant.id))))
    }
}

#[inline]
fn needs_inbox(message: &Message, targets: &Targets) -> bool {
    message.qos > Qos::AtMostOnce
        && (!targets.inboxes.is_empty()
            || targets.groups.iter().any(|group| !group.stored.is_empty()))
}

/// How far one turn goes.
#[derive(Debug, Clone, Copy)]
struct TurnSpan {
    /// The position of the first receiver that it leaves out.
    end: usize,
    /// See [`FanOut::interleaved_turn`].
    is_interleaved: bool,
}

struct Walk<'a> {
    state: &'a Arc<FrontendState>,
    tenant: &'a Arc<Tenant>,
    publication: &'a Publication,
    publisher: &'a Publisher,
    /// See [`Targets::stamped_as`].
    stamped_as: Option<&'a PublisherNames>,
    /// The message has QoS 0, and waits in the [backlogs](backlog) of integrations.
    queues_qos0: bool,
    now: Duration,
    /// Whether the copies for stored queues may go into the tenant's open batch.
    may_share_command: bool,
    /// The sessions of this node that are woken after the burst. `None`: the message is not part of one.
    deferred_wakeups: Option<Vec<Arc<Outbox>>>,
    fan_out: &'a mut FanOut,
}

impl Walk<'_> {
    #[inline(always)]
    fn turn(&mut self, targets: &Targets, span: TurnSpan) -> bool {
        if let Some(retained) = self.fan_out.retained.take() {
            self.retain(retained);
        }
        if self.fan_out.done == 0
            && !targets.local.is_empty()
            && !self.is_first(|| Receivers::Everybody)
        {
            self.fan_out.done = targets.local.len();
        }
        let queues_max = self.queues_per_insert(targets);
        while self.fan_out.done < span.end {
            self.give_to(targets, self.fan_out.done);
            if self.fan_out.is_blocked {
                return false;
            }
            self.fan_out.done += 1;
            if self.fan_out.inboxes.len() >= queues_max && self.fan_out.done < targets.len() {
                self.insert();
                if self.fan_out.can_wait
                    && self.tenant.allowances.is_any_spent(&[Total::SessionBytes])
                {
                    self.fan_out.is_blocked = true;
                    return false;
                }
            }
        }
        let is_over = self.fan_out.done == targets.len();
        if is_over || span.is_interleaved {
            self.insert();
            self.send_to_owners();
            if self.fan_out.terms.is_repeated || !self.fan_out.held.is_empty() {
                self.wait_for_held();
            }
        }
        is_over
    }

    #[inline]
    fn queues_per_insert(&self, targets: &Targets) -> usize {
        let message = &self.publication.message;
        if self.publication.origin.is_some() {
            // A publish that may come again goes to all its queues with one command.
            usize::MAX
        } else if needs_inbox(message, targets) && self.tenant.id.is_spread() {
            QUEUES_PER_INSERT.min(copies_per_step(self.state, self.tenant, message))
        } else {
            QUEUES_PER_INSERT
        }
    }

    /// Hands the message to the receiver at this position: first come sessions of this node, then stored queues,
    /// other nodes, and shared subscriptions.
    #[inline(always)]
    fn give_to(&mut self, targets: &Targets, at: usize) {
        match targets.local.get(at) {
            Some(target) => {
                self.local(target);
            }
            None => self.give_to_other(targets, at - targets.local.len()),
        }
    }

    /// The same for the receivers after the sessions of this node, which `at` does not count.
    fn give_to_other(&mut self, targets: &Targets, at: usize) {
        let Targets {
            inboxes,
            nodes,
            groups,
            ..
        } = targets;
        let Some(at) = at.checked_sub(inboxes.len()) else {
            self.inbox(&inboxes[at], None);
            return;
        };
        match at.checked_sub(nodes.len()) {
            None => self.node(nodes[at]),
            Some(at) if self.could_overtake(&groups[at]) => self.ordered_group(&groups[at]),
            Some(at) => self.group(&groups[at]),
        }
    }

    /// The publisher is acknowledged only when this has finished.
    fn wait_for(&mut self, storing: StoreFuture) {
        self.fan_out.routed.store_futures.push(storing);
    }

    /// Whether these receivers do not have the publish yet. Only a publish that may come again has an origin and
    /// needs this check.
    fn is_first(&self, to: impl FnOnce() -> Receivers) -> bool {
        let origin = self.publication.origin.as_ref();
        origin.is_none_or(|origin| self.tenant.delivered_publishes.is_first(origin, to()))
    }

    /// `false`: the message is not queued at QoS 0, and the client is not connected.
    fn inbox(&mut self, target: &InboxTarget, share: Option<SharedTarget>) -> bool {
        let message = &self.publication.message;
        let terms = &target.terms;
        let retain = delivered_retain(message.retain, false, terms.retain_as_published);
        let qos = match self.queues_qos0 && target.is_integration() {
            true => delivered_qos(Qos::AtLeastOnce, terms.qos),
            false => delivered_qos(message.qos, terms.qos),
        };
        if qos == Qos::AtMostOnce {
            if let Some(names) = self.stamped_as.filter(|_| target.is_integration()) {
                return self.direct_with_stamp(names, target, retain, share.as_ref());
            }
            let is_sent = self.direct(target, retain, share.as_ref()) == LiveOutcome::Delivered;
            if !is_sent && share.is_none() {
                self.trace_loss(Loss::Offline, target);
            }
            return is_sent;
        }
        if share.is_none() && self.is_filtered_out(target) {
            self.trace_loss(Loss::Filtered, target);
            return true;
        }
        // One client with more of them must not keep the message from the other queues of its command.
        let ids = terms.subscription_ids.iter().take(SUBSCRIPTION_IDS_MAX);
        self.fan_out.inboxes.push(Target {
            client: target.client.clone(),
            incarnation: target.incarnation,
            qos,
            retain,
            subscription_ids: ids.copied().collect(),
            share,
        });
        true
    }

    fn new_stamp(&self, names: &PublisherNames, is_queued_qos0: bool) -> String {
        let time_ms = self.state.environment.date_ms();
        self.state.stamper.stamp(time_ms, names, is_queued_qos0)
    }

    fn trace_loss(&self, loss: Loss, target: &InboxTarget) {
        let affected = Affected::new(&target.client, &self.publication.message.topic);
        self.tenant.counts.diagnostics.trace_loss(loss, 1, affected);
    }

    /// Whether a subscription that is wider than its client's policy has matched a message that the client may not get.
    /// Such a message must not take the room of others in the queue. In doubt it is queued, and checked when it is delivered.
    /// So is one for an integration, because this node may not know its newest filters yet.
    fn is_filtered_out(&self, target: &InboxTarget) -> bool {
        let may_have_passed =
            || self.tenant.limits.settings().session_handover == SessionHandover::AllLogins;
        if !self.tenant.filters_messages() || target.is_integration() || may_have_passed() {
            return false;
        }
        let (tenant, topic) = (self.tenant.id, &self.publication.message.topic);
        let FrontendState {
            inbox,
            publisher_rights,
            ..
        } = &**self.state;
        let principal = inbox.principal_of(tenant, &target.client, target.incarnation);
        let mut rights = publisher_rights.of(tenant);
        let is_denied = |reader| rights.is_denied_reading(reader, &target.client, topic);
        principal.ok().flatten().is_some_and(is_denied)
    }
}

impl Publication {
    fn will(&self) -> Option<WillNumber> {
        self.origin.as_ref().and_then(WillNumber::of)
    }

    fn encoded(&self) -> WireMessage {
        WireMessage::new(&self.message, self.expires_at)
    }

    /// The same message for one more receiver, not retained.
    fn for_one_receiver(&self) -> Self {
        Self {
            message: Message {
                retain: false,
                ..self.message.clone()
            },
            ..self.clone()
        }
    }
}
