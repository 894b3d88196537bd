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
    /// What the change would cost in the running month. It is absent for the tenant's own plan, and while no plan has had prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub charges: Option<PlanChangeCharges>,
}

/// How a change of plan at this second would alter the running month's invoice, in millionths.
///
/// A tenant without usage is priced as if it had some. An organization's spend limit and its credits are not applied.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlanChangeCharges {
    /// The running month, such as `2027-01`.
    pub month: String,
    /// A code of ISO 4217.
    pub currency: String,
    /// The `base_charges` that the tenant's invoice would have: each plan's base price, prorated.
    pub base_charges: u64,
    /// By how much the payer's total would rise. This includes a deleted tenant that the tenant would continue.
    pub increase: u64,
    /// By how much it would fall.
    pub decrease: u64,
    /// What earlier usage would cost more, because the month would include less. `increase` and `decrease` take it into account.
    pub charged_back: u64,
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
