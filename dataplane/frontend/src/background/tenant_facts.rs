//! Tells the inbox what the configuration and the routes know about a tenant.

use futures_util::future::BoxFuture;
use tessera_inbox::TenantFacts;
use tessera_limits::TenantStanding;
use tessera_mqtt::FilterSpec;
use tessera_tenancy::TenantId;

use super::Background;
use crate::active_limits::ActiveLimits;
use crate::state::FrontendState;

impl TenantFacts for Background {
    fn is_locked_out(&self, tenant: TenantId) -> bool {
        let limits = self.limits.upgrade();
        limits.is_none_or(|limits| is_locked_out(&limits, tenant))
    }

    /// A member of a shared subscription has its route from before its SUBACK on.
    fn may_have_members<'a>(
        &'a self,
        tenant: TenantId,
        filter: &'a FilterSpec,
    ) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let Ok(routes) = self.dist.tenant(tenant).await else {
                return true;
            };
            // Without its lease, a node may not know all routes.
            !self.dist.holds_lease(tenant) || routes.snapshot().receivers(filter, 1) > 0
        })
    }
}

impl FrontendState {
    /// Pauses or resumes the expiry of the tenant's sessions.
    pub(crate) fn note_lock_out_changed(&self, tenant: TenantId) {
        let is_locked_out = is_locked_out(&self.limits, tenant);
        self.inbox.lock_outs().note_changed(tenant, is_locked_out);
    }
}

/// The devices of a tenant that the configuration lacks or cannot read are refused too, and its data stays.
fn is_locked_out(limits: &ActiveLimits, tenant: TenantId) -> bool {
    limits.peek(tenant).map(|limits| limits.status()) != Some(TenantStanding::Active)
}
