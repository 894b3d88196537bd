//! What a tenant has on all nodes together. The stores count it in the same transaction as its rows.

use tessera_limits::TenantLimits;
use tessera_shard::ReadError;
use tessera_tenancy::{LimitCode, TenantId};

use crate::state::FrontendState;

impl FrontendState {
    /// The usage of each limit on a total, as far as this node has applied the logs.
    pub(crate) fn totals(&self, tenant: TenantId) -> Result<[(LimitCode, u64); 6], ReadError> {
        let inbox = self.inbox.figures(tenant)?;
        let retained = self.retain.figures(tenant)?;
        let connections = match self.peers {
            None => self
                .limits
                .directory()
                .tenant(tenant)
                .map_or(0, |limits| limits.connections()),
            Some(_) => inbox.connections,
        };
        Ok([
            (LimitCode::Connections, connections),
            (LimitCode::Sessions, inbox.sessions),
            (LimitCode::SessionBytes, inbox.queue_bytes),
            (LimitCode::Subscriptions, inbox.subscriptions),
            (LimitCode::RetainedMessages, retained.messages),
            (LimitCode::RetainedBytes, retained.bytes),
        ])
    }

    /// A total has grown. If its limit is observed, counts whether it is exceeded.
    pub(crate) fn observe(&self, limits: &TenantLimits, code: LimitCode) {
        limits.observe(code, || {
            let mut totals = self.totals(limits.tenant()).into_iter().flatten();
            totals
                .find(|(of, _)| *of == code)
                .map_or(0, |(_, total)| total)
        });
    }
}
