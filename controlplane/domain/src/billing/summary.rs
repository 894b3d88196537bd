//! The summary with which an invoice begins: the tenants that cost the most.

use std::cmp::Reverse;

use tessera_tenancy::{PlanSlug, TenantId, TenantSlug};

use super::Charges;

/// The tenants of an invoice that cost the most. Its size does not grow with the number of tenants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantSummary {
    /// How many tenants the invoice has.
    pub tenant_count: u64,
    /// The highest subtotal first; equal ones by slug.
    pub tenants: Vec<TenantSums>,
    tenants_max: usize,
}

/// One row of a summary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantSums {
    /// Which one.
    pub tenant: TenantId,
    /// Its slug.
    pub slug: TenantSlug,
    /// The plan of its last period.
    pub plan: PlanSlug,
    /// The sums of its lines.
    pub charges: Charges,
}

impl TenantSummary {
    /// An empty one that keeps so many tenants.
    pub const fn new(tenants_max: usize) -> Self {
        Self {
            tenant_count: 0,
            tenants: Vec::new(),
            tenants_max,
        }
    }

    /// Takes further tenants into account.
    pub fn add(&mut self, tenants: impl ExactSizeIterator<Item = TenantSums>) {
        self.tenant_count += tenants.len() as u64;
        self.tenants.extend(tenants);
        self.tenants.sort_by(|a, b| a.rank().cmp(&b.rank()));
        self.tenants.truncate(self.tenants_max);
    }
}

impl TenantSums {
    fn rank(&self) -> impl Ord {
        (Reverse(self.charges.subtotal()), self.slug.as_str())
    }
}
