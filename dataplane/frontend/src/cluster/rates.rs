//! Tells the other nodes what tenants spend here, so that all together keep each rate. `tessera_limits` has the rule.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use tessera_limits::SHARE_EVERY;
use tessera_tenancy::NodeId;
use tokio::time::{MissedTickBehavior, interval, timeout};

use crate::peers::{Peers, Request, TenantDemand};
use crate::state::FrontendState;

/// Tenants in one call, and between two turns of other tasks.
const TENANTS_AT_ONCE: usize = 128;

/// Works until shutdown.
pub(crate) async fn share_rates(state: Arc<FrontendState>, peers: Peers) {
    let mut ticks = interval(SHARE_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let rounds = async {
        for round in 0..u64::MAX {
            ticks.tick().await;
            let news = renew(&state).await;
            let calls = news
                .iter()
                .map(|(to, tenants)| tell(&state, &peers, *to, round, tenants));
            // What does not arrive is not repeated: the next round has newer figures.
            drop(timeout(SHARE_EVERY, join_all(calls)).await);
        }
    };
    state.shutdown.run_until_cancelled(rounds).await;
}

/// Takes what another node tells.
pub(super) fn hear(state: &FrontendState, node: NodeId, round: u64, tenants: &[TenantDemand]) {
    let now = state.clock.instant_at(state.clock.now());
    for (tenant, demands) in tenants.iter().map(TenantDemand::read) {
        if let Some(limits) = state.limits.tenant(tenant) {
            limits.hear_demand(node, round, &demands, now);
        }
    }
}

/// Renews the shares of tenants that have devices here, or may have spent something. Returns what to tell each node.
async fn renew(state: &FrontendState) -> BTreeMap<NodeId, Vec<TenantDemand>> {
    let connected = state.tenants.ids_with_devices();
    // Their connections may spend something and end before the next report.
    let next = connected.iter().copied().collect();
    let mut tenants = std::mem::replace(&mut *state.spending_tenants.lock(), next);
    tenants.extend(connected);
    let own = state.dist.node();
    let now = state.clock.instant_at(state.clock.now());
    let mut news = BTreeMap::<_, Vec<_>>::new();
    for (at, tenant) in (1..).zip(tenants) {
        if at % TENANTS_AT_ONCE == 0 {
            tokio::task::yield_now().await;
        }
        let limits = state.limits.directory().tenant(tenant);
        let Some(demands) = limits.and_then(|limits| limits.renew_shares(now)) else {
            continue;
        };
        state.spending_tenants.lock().insert(tenant);
        let sessions = state.dist.live_sessions(tenant).into_iter().flatten();
        for other in sessions.filter(|session| session.node != own) {
            news.entry(other.node)
                .or_default()
                .push(TenantDemand::new(tenant, &demands));
        }
    }
    news
}

async fn tell(
    state: &FrontendState,
    peers: &Peers,
    to: NodeId,
    round: u64,
    tenants: &[TenantDemand],
) {
    let node = state.dist.node().0;
    for some in tenants.chunks(TENANTS_AT_ONCE) {
        let tenants = some.to_vec();
        peers
            .call(
                to,
                &Request::Spent {
                    node,
                    round,
                    tenants,
                },
            )
            .await;
    }
}
