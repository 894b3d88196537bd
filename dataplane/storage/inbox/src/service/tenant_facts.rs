//! What the background work asks its caller.

use futures_util::future::BoxFuture;
use tessera_mqtt::FilterSpec;
use tessera_tenancy::TenantId;

/// What the background work must know about tenants, and cannot read in this store.
pub trait TenantFacts: Sync {
    /// Whether the tenant's devices cannot connect. Its sessions do not expire meanwhile.
    fn is_locked_out(&self, tenant: TenantId) -> bool;

    /// `false` only if the shared subscription has had no member in any partition at some moment after the call.
    fn may_have_members<'a>(
        &'a self,
        tenant: TenantId,
        filter: &'a FilterSpec,
    ) -> BoxFuture<'a, bool>;
}
