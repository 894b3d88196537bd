//! What a change of plan would mean for a tenant.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::prices::Prices;

/// What a change of plan would mean for a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlanPreview {
    /// The slug of the plan.
    pub plan: String,
    /// The version that the tenant would have.
    pub version: u64,
    /// The prices of that version; null if it has none.
    pub prices: Option<Prices>,
    /// The quotas that would be lower. One that the operator has overridden stays as it is.
    pub lowered_quotas: Vec<LoweredQuota>,
    /// Whether the caller could change back to the tenant's present plan, in its present version.
    pub reversible: bool,
}

/// A quota that a change of plan would lower.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LoweredQuota {
    /// Its name, such as `connections`.
    pub name: String,
    /// What it counts.
    pub unit: String,
    /// Its value now; null is unlimited.
    pub limit: Option<u64>,
    /// Its value after the change.
    pub new_limit: u64,
    /// What is used of it; null if that is not measured.
    pub usage: Option<u64>,
    /// The highest usage that nodes have reported.
    pub peak: Option<u64>,
    /// Whether `usage` is above `new_limit`.
    pub would_exceed: bool,
}
