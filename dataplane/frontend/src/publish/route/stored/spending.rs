//! Spends and renews the [allowances](crate::tenant::allowance) of a spread tenant.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::Message;
use tessera_tenancy::LimitCode;
use tokio::time::timeout;

use super::submit_batches;
use crate::state::FrontendState;
use crate::store_bounds::{cost_of, lets_publishers_wait, retain_bounds};
use crate::tenant::Tenant;
use crate::tenant::allowance::{STEPS, Total, size_for};
use crate::tenant::eviction::evicts_above;

/// How long a renewal waits for earlier commands. One partition without a leader must not stop the others.
const FLUSH_WAIT_MAX: Duration = Duration::from_secs(2);

/// Counts what the caller has just submitted for a spread tenant, or added to a batch.
pub(crate) fn spend(state: &Arc<FrontendState>, tenant: &Arc<Tenant>, total: Total, amount: u64) {
    if let Some(size) = allowance_of(state, tenant, total)
        && tenant.allowances.spend(total, amount, size)
    {
        state.detach(renew(Arc::clone(state), Arc::clone(tenant), total));
    }
}

/// How many items of this cost may be added at once.
pub(crate) fn items_per_step(
    state: &FrontendState,
    tenant: &Tenant,
    total: Total,
    cost: u64,
) -> usize {
    let items = allowance_of(state, tenant, total).map(|size| (size / STEPS / cost).max(1));
    items
        .and_then(|items| items.try_into().ok())
        .unwrap_or(usize::MAX)
}

/// How many queues may get a message at once.
pub(crate) fn copies_per_step(state: &FrontendState, tenant: &Tenant, message: &Message) -> usize {
    let Some(limit) = limit_of(tenant, Total::SessionBytes) else {
        return usize::MAX;
    };
    let used = state
        .inbox
        .figures(tenant.id)
        .unwrap_or_default()
        .queue_bytes;
    // A full tenant stores no copy, so small steps would only keep the publisher waiting.
    match used.saturating_add(message.body_bytes() as u64) > limit {
        true => usize::MAX,
        false => items_per_step(state, tenant, Total::SessionBytes, cost_of(message)),
    }
}

fn allowance_of(state: &FrontendState, tenant: &Tenant, total: Total) -> Option<u64> {
    let limit = limit_of(tenant, total)?;
    let nodes = state.dist.live_sessions(tenant.id).unwrap_or_default();
    Some(size_for(limit, nodes.len()))
}

/// `None`: the total needs no allowance.
fn limit_of(tenant: &Tenant, total: Total) -> Option<u64> {
    let limits = &tenant.limits;
    match total {
        Total::RetainedMessages => Some(retain_bounds(limits).messages_max),
        Total::RetainedBytes => Some(retain_bounds(limits).bytes_max),
        // An eviction reads all partitions, and removes the excess.
        Total::SessionBytes if evicts_above(limits).is_some() => None,
        Total::SessionBytes if lets_publishers_wait(limits) => None,
        Total::SessionBytes => limits.limit(LimitCode::SessionBytes),
        Total::Subscriptions => limits.limit(LimitCode::Subscriptions),
    }
}

/// Reads figures that have all that was spent.
async fn renew(state: Arc<FrontendState>, tenant: Arc<Tenant>, total: Total) {
    submit_batches(&state, &tenant);
    match total {
        Total::RetainedMessages | Total::RetainedBytes => {
            let _flushed = timeout(FLUSH_WAIT_MAX, state.retain.fences().flush(tenant.id)).await;
            state.retain.refresh_figures(tenant.id).await;
        }
        Total::SessionBytes | Total::Subscriptions => {
            let _flushed = timeout(FLUSH_WAIT_MAX, state.inbox.fences().flush(tenant.id)).await;
            state.inbox.refresh_figures(tenant.id).await;
        }
    }
    tenant.allowances.renew(total);
    state.tenants.release(tenant);
}
