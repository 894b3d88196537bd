//! Removes what ended sessions left: first their routes from `dist`, then the rows of the inbox that name these
//! routes.
//!
//! Tenants take turns, and each turn is a bounded step. A row is removed only after its routes. So if a step
//! fails or the process dies, nothing is forgotten, and a later step continues.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_dist::{OwnerEpoch, Receiver, RouteError};
use tessera_inbox::{EndedSession, SessionError};
use tessera_mqtt::FilterSpec;
use tessera_shard::ReadError;
use tessera_tenancy::TenantId;
use tokio_util::sync::CancellationToken;

use super::Background;

/// Tenants whose steps run at the same time. Their commands share log entries.
const TENANTS_AT_ONCE: usize = 16;
/// Pause before a failed step is tried again.
const RETRY_PAUSE_MS: u64 = 1_000;
/// The longest wait for new work.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// Why a step failed. It can be repeated in each case.
#[derive(Debug, thiserror::Error)]
enum RemoveError {
    #[error("the inbox was not read: {0}")]
    Read(#[from] ReadError),
    #[error("routes not removed: {0}")]
    Routes(#[from] RouteError),
    #[error("rows of the inbox not removed: {0}")]
    Inbox(#[from] SessionError),
}

impl Background {
    /// Removes what ended sessions left, until `shutdown`. [`run`](Self::run) includes this.
    pub async fn remove_left(&self, shutdown: &CancellationToken) {
        while !shutdown.is_cancelled() {
            self.remove_all_left(shutdown).await;
            tokio::select! {
                biased;
                () = shutdown.cancelled() => return,
                () = self.inbox.ended().until_any() => {}
                () = tokio::time::sleep(WAIT_MAX) => {}
            }
        }
    }

    /// Returns when there is nothing more to remove.
    async fn remove_all_left(&self, shutdown: &CancellationToken) {
        let (mut tenants, mut last) = (BTreeSet::new(), None);
        while !shutdown.is_cancelled() {
            tenants.extend(self.inbox.ended().take_tenants(self.environment.now_ms()));
            let turn = next_turn(&tenants, last);
            if turn.is_empty() {
                return;
            }
            last = turn.last().copied();
            let steps = turn.iter().map(|tenant| self.remove_some(*tenant));
            for (tenant, has_more) in turn.iter().zip(join_all(steps).await) {
                if !has_more {
                    tenants.remove(tenant);
                }
            }
        }
    }

    /// Runs one step for a tenant. `true`: there may be more to remove.
    async fn remove_some(&self, tenant: TenantId) -> bool {
        match self.try_remove_some(tenant).await {
            Ok(has_more) => has_more,
            Err(error) => {
                tracing::warn!(%tenant, %error, "routes and rows of ended sessions are removed later");
                let later_ms = self.environment.now_ms().saturating_add(RETRY_PAUSE_MS);
                self.inbox.ended().recheck(tenant, later_ms);
                false
            }
        }
    }

    async fn try_remove_some(&self, tenant: TenantId) -> Result<bool, RemoveError> {
        let left = self.inbox.ended().sessions(tenant).await?;
        if left.is_empty() {
            return Ok(false);
        }
        let removed = left.iter().filter_map(|left| self.remove_routes(left));
        for removed in join_all(removed).await {
            removed?;
        }
        self.inbox.ended().remove(&left).await?;
        Ok(true)
    }

    fn remove_routes(
        &self,
        left: &EndedSession,
    ) -> Option<impl Future<Output = Result<(), RouteError>> + use<>> {
        let filters: Vec<FilterSpec> = left.filters().collect();
        let receiver = Receiver::Persistent {
            client: left.client()?,
            incarnation: left.incarnation,
        };
        let owner = OwnerEpoch::LAST;
        Some(
            self.dist
                .remove_routes(left.tenant.whole(), &receiver, &filters, owner),
        )
    }
}

/// The tenants after `last`, in a circle.
fn next_turn(tenants: &BTreeSet<TenantId>, last: Option<TenantId>) -> Vec<TenantId> {
    let behind = last.map_or(Bound::Unbounded, Bound::Excluded);
    let rest = tenants.range((behind, Bound::Unbounded));
    let first = tenants.iter().take_while(|tenant| Some(**tenant) <= last);
    rest.chain(first).take(TENANTS_AT_ONCE).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tenants_take_turns_whoever_has_more() {
        let tenant = |number: u8| TenantId::from_bytes([number; 16]);
        let tenants: BTreeSet<_> = (0..20).map(tenant).collect();
        let first = next_turn(&tenants, None);
        assert_eq!(first, (0..16).map(tenant).collect::<Vec<_>>());
        let next = next_turn(&tenants, first.last().copied());
        let expected = (16..20).chain(0..12).map(tenant);
        assert_eq!(next, expected.collect::<Vec<_>>());
        assert_eq!(next_turn(&BTreeSet::new(), Some(tenant(3))), []);
    }
}
