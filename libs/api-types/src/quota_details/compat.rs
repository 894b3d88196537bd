//! A new version of a plan, for programs that were written before plans had prices.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::named::PlanQuotas;
use crate::prices::QuotaOverride;

/// `POST /v1/platform/plans/{plan}/versions`. [`NewPlanVersion`](crate::NewPlanVersion) can also set prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"quotas": {"connections": {"limit": 25000}}})))]
pub struct PlanChange {
    /// What differs from the newest version, by name of the quota.
    #[schema(value_type = PlanQuotas)]
    pub quotas: BTreeMap<String, QuotaOverride>,
}
