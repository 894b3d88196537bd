//! Messages for stored queues and for the store of retained messages.

pub(super) mod spending;

use std::iter::repeat_n;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_dist::Receiver;
use tessera_inbox::{
    InsertError, InsertOutcome, InsertRequest, PublishOrigin, QueueBounds, SHARED_TARGETS_MAX,
    Target, WillNumber,
};
use tessera_mqtt::Qos;
use tessera_retain::{PUTS_MAX, PutError, PutOutcome, PutRequest, Version};
use tessera_tenancy::LimitCode;
use tokio::sync::oneshot;

use self::spending::spend;
use super::backlog::{count_for_ended_sessions, count_not_stored, drive, is_unawaited};
use super::share::give_to_group;
use super::{Publication, Walk};
use crate::clock::waited;
use crate::diagnostics::Affected;
use crate::metrics::DropReason;
use crate::outbox::full::Full;
use crate::publish::room::bounds_for_qos0;
use crate::state::FrontendState;
use crate::store_bounds::{
    STORED_BYTES_MIN, cost_of, lets_publishers_wait, queue_bounds, retain_bounds,
};
use crate::tenant::Tenant;
use crate::tenant::allowance::Total;
use crate::tenant::retained_in_flight::{RetainedPublish, RetainedPut};
use crate::tenant::store_batch::{Pending, Size, SubmitPlan};
use crate::tenant::store_future::{
    DeliveryError, Refused, StoreFuture, StoredQueue, within_deadline,
};

/// Submits the tenant's open batches to the inbox and to the store of retained messages.
pub(crate) fn submit_batches(state: &Arc<FrontendState>, tenant: &Arc<Tenant>) {
    tenant
        .inserts
        .submit(|requests| send_inserts(state, tenant, requests));
    tenant.puts.submit(|puts| send_puts(state, tenant, puts));
}

/// The same, but messages for stored queues may wait for those of the tenant's other connections: until all that are ready have
/// added theirs, or until the inbox takes its next commands.
///
/// For a caller that submits no other command before it calls [`submit_batches`].
pub(crate) fn submit_batches_soon(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, now: Duration) {
    tenant.puts.submit(|puts| send_puts(state, tenant, puts));
    let announce = || state.inbox.announce_inserts(tenant.id);
    match tenant.inserts.plan_submit(now, announce) {
        SubmitPlan::Nothing => {}
        SubmitPlan::Now => submit_batches(state, tenant),
        SubmitPlan::AfterReadyTasks => {
            let submit = deferred_submit(state, tenant);
            state.detach(async move {
                tokio::task::yield_now().await;
                submit();
            });
        }
        SubmitPlan::WhenStoreIsReady => {
            let submit = deferred_submit(state, tenant);
            state.inbox.defer_inserts(tenant.id, submit);
        }
    }
}

/// It keeps neither the front end nor the tenant alive. Each connection submits the open batch before it ends.
fn deferred_submit(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
) -> impl FnOnce() + Send + use<> {
    let (state, tenant) = (Arc::downgrade(state), Arc::downgrade(tenant));
    move || {
        if let Some((state, tenant)) = state.upgrade().zip(tenant.upgrade()) {
            let send = |requests| send_inserts(&state, &tenant, requests);
            tenant.inserts.submit_deferred(send);
            state.tenants.release(tenant);
        }
    }
}

impl Walk<'_> {
    /// Puts the message into the stored queues that were collected so far, with one command. A message for few queues
    /// shares it with others.
    #[inline]
    pub(super) fn insert(&mut self) {
        let copies @ 1.. = self.fan_out.inboxes.len() as u64 else {
            return;
        };
        if self.publication.message.qos > Qos::AtMostOnce {
            self.submit_copies();
        } else if !self.submit_qos0() {
            return;
        }
        let bytes = copies * cost_of(&self.publication.message);
        self.tenant.room.queues.spend(bytes);
        self.tenant.room.backlogs.spend(bytes);
        if self.tenant.id.is_spread() {
            spend(self.state, self.tenant, Total::SessionBytes, bytes);
        }
    }

    #[inline(never)]
    fn submit_copies(&mut self) {
        let (state, tenant) = (self.state, self.tenant);
        let request = self.insert_request(queue_bounds(&tenant.limits, self.publication.refusable));
        let fallbacks = std::mem::take(&mut self.fan_out.fallbacks);
        let send = |requests| send_inserts(state, tenant, requests);
        if fallbacks.is_empty()
            && self.may_share_command
            && state.inbox.can_share_a_command(&request)
        {
            let size = size_in_command(&request);
            let stored = tenant.inserts.add(request, size, send);
            self.wait_for(StoreFuture::Batched(stored));
            return;
        }
        let submit = || state.inbox.submit_insert(tenant.id, &request);
        let submitted = tenant.inserts.submit_before(send, submit);
        let (state, tenant) = (Arc::clone(state), Arc::clone(tenant));
        let publication = (!fallbacks.is_empty()).then(|| self.publication.for_one_receiver());
        self.wait_for(StoreFuture::boxed(async move {
            let pending = submitted?;
            let outcomes = within_deadline(pending).await?;
            state.observe(&tenant.limits, LimitCode::SessionBytes);
            for (index, others) in fallbacks {
                let is_gone = outcomes.get(index) == Some(&InsertOutcome::NoSubscription);
                if let Some(publication) = publication.as_ref().filter(|_| is_gone) {
                    give_to_group(&state, &tenant, publication, others).await?;
                }
            }
            check_outcomes(&state, &tenant, &request, &outcomes)?;
            evict_if_full(&state, &tenant, std::slice::from_ref(&request)).await;
            Ok(())
        }));
    }

    /// The same for a message of QoS 0, which only [backlogs](super::backlog) get. `false`: it is dropped, because the inbox
    /// is too far behind. That bounds the memory of these messages.
    #[inline(never)]
    fn submit_qos0(&mut self) -> bool {
        let (state, tenant) = (self.state, self.tenant);
        let is_will = self.publication.origin.is_some();
        let bounds = bounds_for_qos0(state, tenant);
        let Some(bounds) = bounds.filter(|_| is_will || !state.inbox.is_congested(tenant.id))
        else {
            let targets = std::mem::take(&mut self.fan_out.inboxes);
            count_not_stored(tenant, &self.publication.message.topic, &targets);
            return false;
        };
        let mut request = self.insert_request(bounds);
        // Otherwise each waiting message could keep a whole read buffer.
        request.message = request.message.detached();
        let send = |requests| send_inserts(state, tenant, requests);
        if !is_will && self.may_share_command && state.inbox.can_share_a_command(&request) {
            let size = size_in_command(&request);
            drop(tenant.inserts.add(request, size, send));
            return true;
        }
        let submit = || state.inbox.submit_insert(tenant.id, &request);
        let submitted = tenant.inserts.submit_before(send, submit);
        let storing = finish_qos0(Arc::clone(state), Arc::clone(tenant), request, submitted);
        match is_will {
            true => self.wait_for(StoreFuture::boxed(within_deadline(storing))),
            false => drop(drive(state, tenant, storing)),
        }
        true
    }

    fn insert_request(&mut self, bounds: QueueBounds) -> InsertRequest {
        let publication = self.publication;
        self.fan_out.routed.stored_copies += self.fan_out.inboxes.len();
        let names = self.stamped_as;
        let is_qos0 = publication.message.qos == Qos::AtMostOnce;
        InsertRequest {
            message: publication.message.clone(),
            now_ms: self.state.environment.now_ms(),
            waited: waited(&publication.message, publication.expires_at, self.now),
            writer: publication.writer,
            stamp: names.map(|names| self.new_stamp(names, is_qos0).into_bytes().into()),
            bounds,
            origin: publication.origin.clone(),
            targets: std::mem::take(&mut self.fan_out.inboxes),
        }
    }

    /// Stores the message as retained. This continues if the publisher's connection ends, because new subscribers
    /// wait for it.
    pub(super) fn retain(&mut self, publish: RetainedPublish) {
        self.submit_retained(publish);
        spend_retained(self.state, self.tenant, self.publication);
    }

    fn submit_retained(&mut self, publish: RetainedPublish) {
        let (state, tenant, publication) = (self.state, self.tenant, self.publication);
        self.fan_out.routed.stored_copies += 1;
        let request = put_request(state, tenant, publication, self.fan_out.can_wait, self.now);
        let size = Size {
            parts: 1,
            parts_max: PUTS_MAX,
            bytes: publication.message.body_bytes(),
        };
        let can_share = request.can_share_a_command();
        let put = RetainedPut { request, publish };
        let send = |puts| send_puts(state, tenant, puts);
        if can_share {
            let stored = tenant.puts.add(put, size, send);
            self.wait_for(StoreFuture::Batched(stored));
            return;
        }
        let stored = tenant.puts.submit_before(send, || send(vec![put]));
        self.wait_for(StoreFuture::boxed(outcome_of_put(stored)));
    }
}

/// Stores a retained message that no receiver has yet, if its topic has this version. Its publisher has waited for room.
pub(crate) async fn retain_if(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    (publication, publish): (&Publication, RetainedPublish),
    version: Version,
) -> Result<(), DeliveryError> {
    let request = PutRequest {
        if_version: Some(version),
        ..put_request(state, tenant, publication, true, state.clock.now())
    };
    let (put, send) = (RetainedPut { request, publish }, |puts| {
        send_puts(state, tenant, puts)
    });
    spend_retained(state, tenant, publication);
    outcome_of_put(tenant.puts.submit_before(send, || send(vec![put]))).await
}

/// `can_wait`: the publisher would have waited for room.
fn put_request(
    state: &FrontendState,
    tenant: &Tenant,
    publication: &Publication,
    can_wait: bool,
    now: Duration,
) -> PutRequest {
    PutRequest {
        message: Arc::new(publication.message.clone()),
        waited: waited(&publication.message, publication.expires_at, now),
        sent_at_ms: publication.expires_at.map(|_| state.environment.now_ms()),
        writer: publication.writer,
        bounds: retain_bounds(&tenant.limits),
        has_room: can_wait
            && publication.message.qos > Qos::AtMostOnce
            && lets_publishers_wait(&tenant.limits),
        origin: publication.origin.as_ref().map(origin_for_retain),
        if_version: None,
    }
}

fn spend_retained(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, publication: &Publication) {
    let bytes = cost_of(&publication.message);
    tenant.room.retained.spend(bytes);
    if tenant.id.is_spread() {
        spend(state, tenant, Total::RetainedMessages, 1);
        spend(state, tenant, Total::RetainedBytes, bytes);
    }
}

/// For a retained message that has a command of its own.
async fn outcome_of_put(stored: Pending<Result<(), DeliveryError>>) -> Result<(), DeliveryError> {
    let outcomes = within_deadline(stored.map(Ok::<_, DeliveryError>)).await?;
    outcomes.first().cloned().unwrap_or(Ok(()))
}

fn size_in_command(request: &InsertRequest) -> Size {
    Size {
        parts: request.targets.len(),
        parts_max: SHARED_TARGETS_MAX,
        bytes: request.message.body_bytes(),
    }
}

/// Waits for a message of QoS 0 that has commands of its own. Only a will fails, if another attempt may succeed soon. A full
/// disk must not hold it back, because its client could not connect meanwhile.
async fn finish_qos0(
    state: Arc<FrontendState>,
    tenant: Arc<Tenant>,
    request: InsertRequest,
    submitted: Result<impl Future<Output = Result<Vec<InsertOutcome>, InsertError>>, InsertError>,
) -> Result<(), DeliveryError> {
    let outcomes = async { submitted?.await };
    match outcomes.await.map_err(DeliveryError::from) {
        Ok(outcomes) => {
            state.observe(&tenant.limits, LimitCode::SessionBytes);
            check_outcomes(&state, &tenant, &request, &outcomes)?;
            evict_if_full(&state, &tenant, std::slice::from_ref(&request)).await;
        }
        Err(error @ DeliveryError::Transient(_)) if !is_unawaited(&request) => return Err(error),
        Err(_) => count_not_stored(&tenant, &request.message.topic, &request.targets),
    }
    Ok(())
}

/// Puts messages into stored queues with one command.
fn send_inserts(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    requests: Vec<InsertRequest>,
) -> Pending<Result<(), DeliveryError>> {
    let has_unawaited = requests.iter().any(is_unawaited);
    let storing = submit_inserts(state, tenant, requests);
    match has_unawaited {
        true => Box::pin(drive(state, tenant, storing)),
        false => storing,
    }
}

fn submit_inserts(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    requests: Vec<InsertRequest>,
) -> Pending<Result<(), DeliveryError>> {
    let pending = state.inbox.submit_inserts(tenant.id, &requests);
    let (state, tenant) = (Arc::clone(state), Arc::clone(tenant));
    Box::pin(async move {
        let outcomes = match pending.await {
            Ok(outcomes) => outcomes,
            Err(error) => {
                for request in requests.iter().filter(|request| is_unawaited(request)) {
                    count_not_stored(&tenant, &request.message.topic, &request.targets);
                }
                return repeat_n(Err(error.into()), requests.len()).collect();
            }
        };
        state.observe(&tenant.limits, LimitCode::SessionBytes);
        let mut rest = &outcomes[..];
        let stored = requests.iter().map(|request| {
            let (own, others) = rest.split_at(request.targets.len().min(rest.len()));
            rest = others;
            check_outcomes(&state, &tenant, request, own)
        });
        let stored: Arc<[_]> = stored.collect();
        // A failure must end its connection at once.
        if stored.iter().all(Result::is_ok) {
            evict_if_full(&state, &tenant, &requests).await;
        }
        stored
    })
}

/// These messages are stored. If they have overdrawn the tenant's storage, other messages give way.
async fn evict_if_full(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, stored: &[InsertRequest]) {
    let bytes = stored.iter().map(|request| {
        request.targets.len() as u64 * STORED_BYTES_MIN.max(request.message.body_bytes() as u64)
    });
    if !tenant
        .eviction
        .is_due(bytes.sum(), &tenant.limits, &state.inbox)
    {
        return;
    }
    let start = || state.detach(evict(Arc::clone(state), Arc::clone(tenant)));
    Box::pin(tenant.eviction.request(start)).await;
}

async fn evict(state: Arc<FrontendState>, tenant: Arc<Tenant>) {
    let running = tenant
        .eviction
        .run(&tenant.counts, &state.inbox, &state.environment);
    state.shutdown.run_until_cancelled(Box::pin(running)).await;
    state.tenants.release(tenant);
}

/// The store of retained messages keeps rows for each publishing session, for days. So a will must not count as a session of
/// its own there, or each lost connection of a device would leave such rows.
fn origin_for_retain(origin: &PublishOrigin) -> PublishOrigin {
    match WillNumber::of(origin) {
        Some(will) => will.in_shared_session(origin.client.clone()),
        None => origin.clone(),
    }
}

/// Stores retained messages with one command.
fn send_puts(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    puts: Vec<RetainedPut>,
) -> Pending<Result<(), DeliveryError>> {
    let puts = puts.into_iter().map(|put| (put.request, put.publish));
    let (requests, publishes): (Vec<_>, Vec<_>) = puts.unzip();
    let period = tenant.allowances.period(Total::RetainedMessages);
    let pending = state.retain.submit_puts(tenant.id, &requests);
    let (told, stored) = oneshot::channel();
    let count = requests.len();
    let (task_state, tenant) = (Arc::clone(state), Arc::clone(tenant));
    state.detach(async move {
        let outcomes = pending.await;
        drop(publishes);
        if let Some(period) = period {
            let has_replaced = |one: &&PutOutcome| **one == PutOutcome::Stored { replaced: true };
            let replaced = outcomes.iter().flatten().filter(has_replaced).count() as u64;
            tenant
                .allowances
                .refund(Total::RetainedMessages, replaced, period);
        }
        if outcomes
            .iter()
            .flatten()
            .any(|one| *one == PutOutcome::Full)
        {
            // They say which of the limits is reached.
            task_state.retain.refresh_figures(tenant.id).await;
        }
        let changed = outcomes.iter().flatten().filter(|outcome| {
            matches!(
                outcome,
                PutOutcome::Stored { .. } | PutOutcome::Cleared { .. }
            )
        });
        let changed = u64::try_from(changed.count()).unwrap_or(u64::MAX);
        tenant.counts.add_retained(changed);
        task_state.observe(&tenant.limits, LimitCode::RetainedMessages);
        task_state.observe(&tenant.limits, LimitCode::RetainedBytes);
        let outcomes: Result<Arc<[_]>, _> = outcomes.map(|outcomes| {
            let each = requests.iter().zip(outcomes);
            each.map(|(request, outcome)| check_put(&task_state, &tenant, request, outcome))
                .collect()
        });
        // The tenant is released only now, because new subscribers must find the publish in its `retained_in_flight`
        // until it is stored.
        task_state.tenants.release(tenant);
        // The publisher's connection may have ended.
        told.send(outcomes).unwrap_or_default();
    });
    Box::pin(async move {
        match stored.await.unwrap_or(Err(PutError::UnexpectedReply)) {
            Ok(outcomes) => outcomes,
            Err(error) => repeat_n(Err(error.into()), count).collect(),
        }
    })
}

fn check_put(
    state: &FrontendState,
    tenant: &Tenant,
    request: &PutRequest,
    outcome: PutOutcome,
) -> Result<(), DeliveryError> {
    match outcome {
        PutOutcome::Full => {
            let has = state.retain.figures(tenant.id).unwrap_or_default();
            let bytes = request.message.body_bytes() as u64;
            let with_it = (has.messages + 1, has.bytes.saturating_add(bytes));
            let full = Full::retained(&tenant.limits, with_it, request.bounds);
            let affected = Affected::topic(&request.message.topic);
            tenant
                .counts
                .add_dropped(DropReason::RetainedFull, 1, affected);
            // Only a publisher of MQTT 5 at QoS 1 or 2 can be told, so the tenant is.
            let date_ms = || state.environment.date_ms();
            tenant.counts.report_limit(full.of, full.max, date_ms);
            Err(Refused::RetainedFull(full).into())
        }
        PutOutcome::OtherVersion => Err(Refused::OtherVersion.into()),
        PutOutcome::Stored { .. }
        | PutOutcome::Cleared { .. }
        | PutOutcome::Expired
        | PutOutcome::Known => Ok(()),
    }
}

/// Counts dropped messages, and removes routes of ended sessions. An error: a queue is full, and the publisher is
/// refused.
fn check_outcomes(
    state: &Arc<FrontendState>,
    tenant: &Tenant,
    request: &InsertRequest,
    outcomes: &[InsertOutcome],
) -> Result<(), DeliveryError> {
    let (counts, mut ended) = (&tenant.counts, Vec::new());
    let mut outcome_of_all = Ok(());
    for (target, outcome) in request.targets.iter().zip(outcomes) {
        let affected = || Affected {
            client: is_own_queue(target).then_some(&target.client),
            topic: Some(&request.message.topic),
        };
        match outcome {
            InsertOutcome::Overflowed { dropped, stored } => {
                // If this message is stored, older ones have given way. A shared queue has no client, so only the topic
                // leads an explanation to its drops.
                let mut affected = affected();
                affected.topic.take_if(|_| *stored && is_own_queue(target));
                counts.add_dropped(DropReason::QueueFull, u64::from(*dropped), affected);
            }
            InsertOutcome::NoSubscription | InsertOutcome::StoredForShare => {
                ended.extend(ended_receiver(target));
            }
            InsertOutcome::Expired => counts.add_dropped(DropReason::Expired, 1, affected()),
            InsertOutcome::Refused { full } => {
                counts.add_dropped(DropReason::QueueFull, 1, affected());
                let full = Full::stored(&tenant.limits, *full);
                let queue = Box::new(StoredQueue {
                    client: target.client.clone(),
                    share: target.share.as_ref().map(|turn| turn.filter.clone()),
                });
                outcome_of_all = Err(Refused::QueueFull(full, Some(queue)).into());
            }
            InsertOutcome::Withheld => {
                outcome_of_all = outcome_of_all.and_then(|()| {
                    let text = "not all of the publish was stored";
                    Err(DeliveryError::store(&text))
                });
            }
            InsertOutcome::Stored | InsertOutcome::Duplicate => {}
        }
    }
    if request.stamp.is_some() && outcomes.contains(&InsertOutcome::NoSubscription) {
        count_for_ended_sessions(tenant, request, outcomes);
    }
    if !ended.is_empty() {
        let topic = request.message.topic.clone();
        state.remove_dead_routes(tenant.id, topic, ended);
    }
    outcome_of_all
}

/// Whether the message is for the session's own queue, and not for that of a shared subscription.
fn is_own_queue(target: &Target) -> bool {
    target.share.as_ref().is_none_or(|turn| turn.has_room)
}

/// The receiver, if the inbox's answer means that its session has ended. That is not so for a message that any
/// member of a shared subscription may take: then the inbox did not look for this session.
fn ended_receiver(target: &Target) -> Option<Receiver> {
    is_own_queue(target).then(|| Receiver::Persistent {
        client: target.client.clone(),
        incarnation: target.incarnation,
    })
}

#[cfg(test)]
mod tests {
    use tessera_inbox::SharedTarget;
    use tessera_mqtt::{ClientId, FilterSpec};

    use super::*;

    #[test]
    fn only_a_session_that_was_looked_for_is_known_to_have_ended() {
        let turn = |has_room| SharedTarget {
            filter: FilterSpec::try_from("$share/g/a").unwrap(),
            has_room,
            reservation: None,
        };
        for (share, is_known) in [
            (None, true),
            (Some(turn(true)), true),
            (Some(turn(false)), false),
        ] {
            let target = Target {
                client: ClientId::try_from("c").unwrap(),
                incarnation: tessera_inbox::SessionIncarnation(7),
                qos: Qos::AtLeastOnce,
                retain: false,
                subscription_ids: Vec::new().into_iter().collect(),
                share,
            };
            assert_eq!(ended_receiver(&target).is_some(), is_known);
        }
    }
}
