//! Messages that another front end sends for the connections of this one. Each batch is delivered once, and in order.
//! `delivery` hands its messages to their receivers.

mod delivery;

use std::sync::Arc;

use tessera_dist::NodeSession;
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::timeout;

use self::delivery::{BatchDelivery, Interrupted};
use crate::metrics::DropReason;
use crate::peers::{
    Batch, BatchKind, BatchState, CALL_TIMEOUT, Clocks, Copies, Item, ItemId, LastBatch, Response,
    forget_ended_senders,
};
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Delivers a batch once, however often it comes.
pub(super) async fn deliver_batch(
    state: &Arc<FrontendState>,
    batch: Batch,
    kind: BatchKind,
) -> Response {
    let tenant_id = batch.tenant.into();
    if batch.to != state.dist.node_session(tenant_id).number {
        return Response::Gone;
    }
    let Some(tenant) = state.tenants.known(tenant_id) else {
        // No client of the tenant is connected here.
        count_for_integrations(state, tenant_id, &batch.items);
        return Response::Delivered(Copies::default());
    };
    let response = deliver_in_order(state, &tenant, batch, kind).await;
    state.tenants.release(tenant);
    response
}

/// Counts the messages for consumers that have left before the sender knew it.
fn count_for_integrations(state: &FrontendState, tenant: TenantId, items: &[Item]) {
    for item in items {
        if let Item::Owner { owner, .. } = item
            && let Some(consumer) = owner.of_integration()
            && let Some(limits) = state.limits.tenant(tenant)
        {
            let counts = state.counts.ensure(&limits);
            counts.add_dropped_of_integration(DropReason::Offline, 1, &consumer, None);
        }
    }
}

async fn deliver_in_order(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    batch: Batch,
    kind: BatchKind,
) -> Response {
    let arrived_at = state.clock.now();
    let (node, number) = batch.from;
    let last = Arc::clone(tenant.received.lock().entry(NodeId(node)).or_default());
    let (stream, sequence) = ((number, batch.stream), batch.sequence);
    let locking = LastBatch::lock_for(&last, stream, sequence, kind);
    // A sender without a response would give up, and let its clients send newer messages through other nodes.
    let Ok(mut last) = timeout(CALL_TIMEOUT / 2, locking).await else {
        return Response::Delivering;
    };
    let from = NodeSession {
        node: NodeId(node),
        number,
    };
    // Its clients may have sent newer messages through other nodes.
    if !tenant.is_live(from) || state.dist.is_unwatched(tenant.id) {
        return Response::Unavailable;
    }
    // Their batches are refused above, so none of them can be delivered twice.
    if batch.sequence == 1 {
        forget_ended_senders(&tenant.received, |sender| tenant.is_live(sender));
    }
    match last.check(stream, sequence, kind) {
        BatchState::New => {}
        BatchState::Delivered => return last.response(),
        BatchState::Outdated => return Response::Gone,
        BatchState::Early => return Response::Gap,
    }
    let clocks = Clocks {
        sent_at: batch.sent_at,
        here: arrived_at,
    };
    let mut delivery = BatchDelivery::new(state, tenant, from, clocks);
    let delivered = deliver_items(&mut delivery, batch, &mut last).await;
    let copies = delivery.finish();
    if delivered.is_err() {
        return Response::Unavailable;
    }
    last.note_delivered(sequence, kind, copies);
    last.response()
}

async fn deliver_items(
    delivery: &mut BatchDelivery<'_>,
    batch: Batch,
    last: &mut LastBatch,
) -> Result<(), Interrupted> {
    let len = batch.items.len();
    for (position, item) in batch.items.into_iter().enumerate() {
        let Some(item) = last.reassembly.add(item) else {
            continue;
        };
        let is_refusable = matches!(item, Item::Refusable { .. });
        let Some(held) = delivery.deliver(item, position + 1 < len).await? else {
            continue;
        };
        if is_refusable {
            let batch = batch.sequence;
            last.held.add(ItemId { batch, position }, held);
        }
    }
    Ok(())
}
