//! Plans, for programs that were written for 0.1.0. New programs use [`quota_details`](crate::quota_details).

use serde::{Deserialize, Serialize};
use tessera_tenancy::PlanSlug;
use utoipa::ToSchema;

pub use crate::quota_details::PlanLimit;
use crate::quota_details::{PlanVersion, first_version};

/// A plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Plan {
    /// Its name: `free`, `pro`, `enterprise`, `dev`.
    #[schema(value_type = String)]
    pub slug: PlanSlug,
    /// What it grants: one row for every quota.
    pub limits: Vec<PlanLimit>,
}

impl From<Plan> for PlanVersion {
    fn from(plan: Plan) -> Self {
        Self {
            slug: plan.slug,
            version: first_version(),
            limits: plan.limits,
            prices: None,
        }
    }
}
