//! Checks for room in the tenant's storage before a message goes to any receiver (protocols/messages.md, A full tenant).
//!
//! This is how `queue_overflow=wait` holds its limits. The stores enforce none for a message that has passed here, so they never
//! have to drop or refuse it after some receivers have got it.

mod making;
mod rules;

use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use tessera_inbox::{OverflowPolicy, QueueBounds, QueueUse};
use tessera_mqtt::{Message, Qos};
use tessera_shard::ReadError;
use tessera_tenancy::LimitCode;

use self::making::make_room;
pub(crate) use self::rules::Amount;
use self::rules::{QueueKind, QueueRoom, RetainedRoom};
use crate::publish::targets::{Group, InboxTarget, Targets};
use crate::state::FrontendState;
use crate::store_bounds::{lets_publishers_wait, queue_bounds, retain_bounds};
use crate::tenant::Tenant;

/// Queues that are read at once, which matters on a node without a replica.
const READS_AT_ONCE: usize = 32;

/// Whether a message of QoS 1 or 2 has room, whichever queues get it. `on_the_way`: the publisher's earlier messages that may not be
/// stored yet. Most calls read nothing.
#[inline]
pub(crate) fn has_room_everywhere(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    message: &Message,
    on_the_way: impl Fn() -> Amount,
) -> bool {
    let (room, generation) = (&tenant.room, tenant.limits.generation());
    (room.queues.is_left(generation) || check_queues(state, tenant, on_the_way()))
        && (!is_retained(message)
            || room.retained.is_left(generation)
            || check_retained(state, tenant, on_the_way()))
}

/// An empty payload removes a retained message.
fn is_retained(message: &Message) -> bool {
    message.retain && !message.payload.is_empty()
}

#[cold]
fn check_queues(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, on_the_way: Amount) -> bool {
    let generation = tenant.limits.generation();
    let free_bytes = match lets_publishers_wait(&tenant.limits) {
        true => queue_room(state, tenant).map_or(0, |room| {
            if room.is_nearly_full() {
                make_room(state, tenant, room);
            }
            room.free_bytes(on_the_way)
        }),
        false => u64::MAX,
    };
    tenant.room.queues.renew(free_bytes, generation);
    free_bytes > 0
}

#[cold]
fn check_retained(state: &FrontendState, tenant: &Tenant, on_the_way: Amount) -> bool {
    let generation = tenant.limits.generation();
    let free_bytes = match lets_publishers_wait(&tenant.limits) {
        true => retained_room(state, tenant).map_or(0, |room| room.free_bytes(on_the_way)),
        false => u64::MAX,
    };
    tenant.room.retained.renew(free_bytes, generation);
    free_bytes > 0
}

fn queue_room(state: &FrontendState, tenant: &Tenant) -> Result<QueueRoom, ReadError> {
    let figures = state.inbox.figures(tenant.id)?;
    Ok(tenant
        .limits
        .read(|limits, _| QueueRoom::new(limits, figures)))
}

fn retained_room(state: &FrontendState, tenant: &Tenant) -> Result<RetainedRoom, ReadError> {
    let figures = state.retain.figures(tenant.id)?;
    Ok(RetainedRoom {
        bounds: retain_bounds(&tenant.limits),
        held: Amount {
            messages: figures.messages,
            bytes: figures.bytes,
        },
    })
}

/// The limit for which a message of QoS 1 or 2 has to wait, if there is one. Messages that can give way then begin to.
pub(crate) async fn limit_reached(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    (message, targets): (&Message, &Targets),
    on_the_way: Amount,
) -> Result<Option<LimitCode>, ReadError> {
    if is_retained(message) && !can_retain(state, tenant, message, on_the_way).await? {
        let RetainedRoom { bounds, held } = retained_room(state, tenant)?;
        let has_count = tenant.limits.limit(LimitCode::RetainedMessages).is_some();
        return Ok(Some(match has_count && held.bytes < bounds.bytes_max {
            true => LimitCode::RetainedMessages,
            false => LimitCode::RetainedBytes,
        }));
    }
    if queues_of(targets).next().is_none() {
        return Ok(None);
    }
    state.inbox.renew_outdated_figures(tenant.id).await;
    let room = queue_room(state, tenant)?;
    if room.free_bytes(on_the_way) > 0 {
        return Ok(None);
    }
    let reads = queues_of(targets).map(|queue| queue.read(state, tenant));
    let mut reads = stream::iter(reads).buffered(READS_AT_ONCE).boxed();
    while let Some(queue) = reads.next().await {
        if let Some(limit) = room.limit_reached(queue?, on_the_way) {
            if on_the_way.messages == 0 {
                make_room(state, tenant, room);
            }
            return Ok(Some(limit));
        }
        tokio::task::coop::consume_budget().await;
    }
    Ok(None)
}

async fn can_retain(
    state: &FrontendState,
    tenant: &Tenant,
    message: &Message,
    on_the_way: Amount,
) -> Result<bool, ReadError> {
    state.retain.renew_outdated_figures(tenant.id).await;
    let room = retained_room(state, tenant)?;
    if room.free_bytes(on_the_way) > 0 {
        return Ok(true);
    }
    let before = state
        .retain
        .bytes_of(tenant.id, &message.topic, state.environment.now_ms());
    let lets_replace =
        |before: usize| room.lets_replace(before as u64, message.body_bytes() as u64);
    Ok(before.await?.is_some_and(lets_replace))
}

/// Whether a will or an event has to wait. Nobody repeats those, and wills keep their order only if they do not wait. So they may
/// exceed the limit, but not without end.
pub(crate) fn holds_up_own_messages(
    state: &FrontendState,
    tenant: &Tenant,
    targets: &Targets,
) -> bool {
    queues_of(targets).next().is_some()
        && lets_publishers_wait(&tenant.limits)
        && queue_room(state, tenant).is_ok_and(|room| room.is_far_above_limit())
}

/// The bounds with which backlogs get a message of QoS 0, for which nobody waits. `None`: they do not get it.
pub(crate) fn bounds_for_qos0(state: &FrontendState, tenant: &Tenant) -> Option<QueueBounds> {
    let bounds = queue_bounds(&tenant.limits, false);
    if bounds.overflow != OverflowPolicy::Exceed {
        return Some(bounds);
    }
    let scarce = room_if_scarce_for_qos0(state, tenant);
    if !state.inbox.has_level_7() {
        // Any bound would make a backlog drop its oldest messages.
        return scarce.is_none().then_some(bounds);
    }
    let reserve = scarce.map_or(u64::MAX, |room| room.reserve(QueueKind::Shared));
    Some(QueueBounds {
        bytes_max: bounds.bytes_max.min(reserve),
        overflow: OverflowPolicy::DropNewest,
        ..bounds
    })
}

fn room_if_scarce_for_qos0(state: &FrontendState, tenant: &Tenant) -> Option<QueueRoom> {
    let (unchecked, generation) = (&tenant.room.backlogs, tenant.limits.generation());
    if unchecked.is_left(generation) {
        return None;
    }
    let room = queue_room(state, tenant).ok()?;
    unchecked.renew(room.free_bytes_for_qos0(), generation);
    (room.free_bytes_for_qos0() == 0).then_some(room)
}

/// What a session's queue may hold now because of its tenant's limit, if publishers wait. `None`: there is room.
pub(crate) fn reserve_if_full(state: &FrontendState, tenant: &Tenant) -> Option<u64> {
    let room = queue_room(state, tenant).ok()?;
    room.is_full().then(|| room.reserve(QueueKind::Session))
}

/// A queue that gets a message. A member of a shared subscription gets only what its window holds, so its own queue is left out.
#[derive(Debug, Clone, Copy)]
enum Queue<'a> {
    Session(&'a InboxTarget),
    Shared(&'a Group),
}

fn queues_of(targets: &Targets) -> impl Iterator<Item = Queue<'_>> + Send {
    let is_queued = |target: &InboxTarget| target.terms.qos > Qos::AtMostOnce;
    let sessions = targets
        .inboxes
        .iter()
        .filter(move |target| is_queued(target));
    let groups = targets.groups.iter();
    let groups = groups.filter(move |group| group.stored.iter().any(is_queued));
    sessions
        .map(Queue::Session)
        .chain(groups.map(Queue::Shared))
}

impl Queue<'_> {
    async fn read(
        self,
        state: &FrontendState,
        tenant: &Tenant,
    ) -> Result<(QueueKind, QueueUse), ReadError> {
        let queues = state.inbox.queues();
        Ok(match self {
            Self::Session(target) => (
                match target.is_integration() {
                    true => QueueKind::Shared,
                    false => QueueKind::Session,
                },
                queues.use_of_session(tenant.id, &target.client).await?,
            ),
            Self::Shared(group) => (
                QueueKind::Shared,
                queues.use_of_share(tenant.id, &group.filter).await?,
            ),
        })
    }
}
