//! Messages that another front end sends for the connections of this one.

use std::sync::Arc;

use futures_util::future::join_all;
use tessera_dist::{NodeSession, SessionIncarnation};
use tessera_inbox::{LiveGrant, PublishOrigin, WillNumber};
use tessera_session::Delivery;
use tessera_tenancy::{ClusterLevel, NodeId};
use tokio::sync::oneshot;

use crate::outbox::{HeldOutcome, STALL_MAX};
use crate::peers::{
    Batch, BatchState, Clocks, Copies, Item, Response, WireOrigin, client_id, forget_ended_senders,
    subscription_ids,
};
use crate::publish::targets::Targets;
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::deduplication::Receivers;

/// Delivers a batch once, however often it comes. Waits a while for clients whose queues are full.
pub(super) async fn deliver_batch(state: &Arc<FrontendState>, batch: Batch) -> Response {
    let tenant_id = batch.tenant.into();
    if batch.to != state.dist.node_session(tenant_id).number {
        return Response::Gone;
    }
    let Some(tenant) = state.tenants.known(tenant_id) else {
        // No client of the tenant is connected here.
        return Response::Delivered(Copies::default());
    };
    let response = deliver_in_order(state, &tenant, batch).await;
    state.tenants.release(tenant);
    response
}

async fn deliver_in_order(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    batch: Batch,
) -> Response {
    let arrived_at = state.clock.now();
    let (node, number) = batch.from;
    let last = Arc::clone(tenant.received.lock().entry(NodeId(node)).or_default());
    let mut last = last.lock().await;
    let from = NodeSession {
        node: NodeId(node),
        number,
    };
    // Its clients may have sent newer messages through other nodes. An older version would repeat the batch for ever.
    let may_have_ended = !tenant.is_live(from) || state.dist.is_unwatched(tenant.id);
    if state.level.allows(ClusterLevel::ORDERED_DELIVERY) {
        if may_have_ended {
            return Response::Unavailable;
        }
        // Their batches are refused above, so none of them can be delivered twice.
        if batch.sequence == 1 {
            forget_ended_senders(&tenant.received, |sender| tenant.is_live(sender));
        }
    }
    match last.check((number, batch.stream), batch.sequence) {
        BatchState::New => {}
        BatchState::Delivered => return Response::Delivered(Copies::default()),
        BatchState::Outdated => return Response::Gone,
    }
    let clocks = Clocks {
        sent_at: batch.sent_at,
        here: arrived_at,
    };
    let (mut held, mut copies) = (Vec::new(), Copies::default());
    for item in batch
        .items
        .into_iter()
        .filter_map(|item| last.reassembly.add(item))
    {
        deliver(state, tenant, item, clocks, &mut held, &mut copies);
    }
    // Not longer: the next batches are also for other clients.
    let settled = tokio::time::timeout(STALL_MAX, join_all(held));
    settled.await.map(drop).unwrap_or_default();
    last.note_delivered(batch.sequence);
    Response::Delivered(copies)
}

/// `held` gets a wait for each client whose queue is full.
fn deliver(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    item: Item,
    clocks: Clocks,
    held: &mut Vec<oneshot::Receiver<HeldOutcome>>,
    copies: &mut Copies,
) {
    match item {
        Item::Part(_) => {}
        Item::Everybody { message, origin } => {
            let expires_at = message.expires_at(clocks);
            let Some(message) = message.read() else {
                return;
            };
            let origin = origin.as_ref().and_then(WireOrigin::read);
            let _delivering = tenant.delivered_publishes.lock_delivery(origin.as_ref());
            if !is_first(tenant, origin.as_ref(), Receivers::Everybody) {
                return;
            }
            let publisher = origin.as_ref().map(|origin| &origin.client);
            let now = state.clock.now();
            let targets = Targets::of_members(tenant, &message.topic, publisher);
            let further = targets.len().saturating_sub(1) as u64;
            copies.messages += further;
            copies.bytes += further * message.body_bytes() as u64;
            for target in targets {
                let delivery = target.deliver(&message, expires_at, now);
                if delivery == Delivery::WouldOverflow {
                    let limits = &tenant.limits;
                    held.push(target.hold(state, limits, &message, expires_at, false));
                }
            }
        }
        Item::Owner {
            message,
            origin,
            client,
            incarnation,
            retain,
            subscription_ids: ids,
        } => {
            let expires_at = message.expires_at(clocks);
            let (Some(message), Some(client)) = (message.read(), client_id(&client)) else {
                return;
            };
            let origin = origin.as_ref().and_then(WireOrigin::read);
            let _delivering = tenant.delivered_publishes.lock_delivery(origin.as_ref());
            if !is_first(tenant, origin.as_ref(), Receivers::Owner(client.clone())) {
                return;
            }
            let subscription_ids = subscription_ids(&ids);
            let grant = LiveGrant {
                retain,
                subscription_ids: &subscription_ids,
                expires_at,
                will: origin.as_ref().and_then(WillNumber::of),
            };
            let incarnation = SessionIncarnation(incarnation);
            state
                .inbox
                .deliver_live(tenant.id, &client, incarnation, &message, &grant);
        }
    }
}

/// Whether the connections of this node do not have the publish yet. It counts as delivered from then on. A
/// publish without an origin comes only once.
fn is_first(tenant: &Tenant, origin: Option<&PublishOrigin>, to: Receivers) -> bool {
    origin.is_none_or(|origin| tenant.delivered_publishes.is_first(origin, to))
}
