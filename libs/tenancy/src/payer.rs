//! Who owns a tenant, as far as fair shares are concerned.

use crate::ids::{OrganizationId, TenantId};

/// An organization, or a tenant without one. Payers take turns first, and then the tenants of each. So a company gains
/// nothing on others by having many tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Payer {
    /// It owns the tenant.
    Organization(OrganizationId),
    /// The tenant has no organization, or the node does not know it.
    Tenant(TenantId),
}

impl Payer {
    /// That of a tenant with this organization.
    pub fn of(tenant: TenantId, organization: Option<OrganizationId>) -> Self {
        organization.map_or(Self::Tenant(tenant), Self::Organization)
    }
}
