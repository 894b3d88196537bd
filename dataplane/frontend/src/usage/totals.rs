//! What a tenant has on all nodes together. The stores count it in the same transaction as its rows.

use tessera_limits::TenantLimits;
use tessera_shard::ReadError;
use tessera_tenancy::LimitCode;

use crate::state::FrontendState;

impl FrontendState {
    /// The usage of each limit on a total, as far as this node has applied the logs.
    pub(crate) fn totals(&self, limits: &TenantLimits) -> Result<[(LimitCode, u64); 6], ReadError> {
        let inbox = self.inbox.figures(limits.tenant())?;
        let retained = self.retain.figures(limits.tenant())?;
        let connections = match self.peers {
            None => limits.connections(),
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
            let mut totals = self.totals(limits).into_iter().flatten();
            totals
                .find(|(of, _)| *of == code)
                .map_or(0, |(_, total)| total)
        });
    }
}
