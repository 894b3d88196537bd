//! Quotas, for programs that were written for 0.1.0. New programs use [`quota_details`](crate::quota_details).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::PlanSlug;
use utoipa::ToSchema;

use crate::named::{QuotaOverrides, QuotaOverridesPatch, Reason};
use crate::page::Applied;
pub use crate::prices::QuotaOverride;
pub use crate::quota_details::{AtLimit, QuotaSource};
use crate::quota_details::{QuotaDetails, TenantQuotas, first_version};

/// Every quota of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Quotas {
    /// One row for every quota there is.
    pub data: Vec<Quota>,
    /// The plan of the tenant.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// Their number: the `ETag`. A change of plan moves it too.
    pub revision: u64,
    /// The pushed change that made them so.
    pub config_revision: u64,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

/// One quota of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Quota {
    /// Its name: `connections`, `publishes_per_second`.
    pub name: String,
    /// The effective value; null is unlimited.
    pub limit: Option<u64>,
    /// What it counts.
    pub unit: String,
    /// Whose total it bounds.
    pub scope: String,
    /// Where the effective value comes from.
    pub source: QuotaSource,
    /// What the plan grants; null is unlimited.
    pub plan_limit: Option<u64>,
    /// Why it is overridden, in the words of who did it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// What a device sees at the limit.
    pub at_limit: AtLimit,
    /// One sentence for people.
    pub description: String,
}

/// `PUT /v1/platform/tenants/{tenant}/quotas`: these are all the overrides. A quota that is not
/// named falls back to the plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"quotas": {"connections": {"limit": 25000}}, "reason": "launch"})))]
pub struct QuotasPut {
    /// By name of the quota.
    #[schema(value_type = QuotaOverrides)]
    pub quotas: BTreeMap<String, QuotaOverride>,
    /// Why. 1 to 256 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Reason>)]
    pub reason: Option<String>,
}

/// `PATCH /v1/platform/tenants/{tenant}/quotas`: a merge patch over the names of quotas. A name
/// that is absent stays, `null` removes its override (back to the plan), `{"limit": null}` makes
/// it unlimited.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"quotas": {"connections": {"limit": 25000}}, "reason": "launch"})))]
pub struct QuotasPatch {
    /// By name of the quota.
    #[schema(value_type = QuotaOverridesPatch)]
    pub quotas: BTreeMap<String, Option<QuotaOverride>>,
    /// Why. 1 to 256 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Reason>)]
    pub reason: Option<String>,
}

impl From<Quotas> for TenantQuotas {
    fn from(quotas: Quotas) -> Self {
        Self {
            data: quotas.data.into_iter().map(QuotaDetails::from).collect(),
            dropped: BTreeMap::new(),
            plan: quotas.plan,
            plan_version: first_version(),
            revision: quotas.revision,
            config_revision: quotas.config_revision,
            applied: quotas.applied,
        }
    }
}

impl From<Quota> for QuotaDetails {
    fn from(quota: Quota) -> Self {
        Self {
            name: quota.name,
            limit: quota.limit,
            unit: quota.unit,
            scope: quota.scope,
            source: quota.source,
            capped: false,
            uncapped_limit: None,
            plan_limit: quota.plan_limit,
            reason: quota.reason,
            at_limit: quota.at_limit,
            description: quota.description,
            observe: false,
            ends_at: None,
            usage: None,
            peak: None,
            exceeded: None,
            reported_at: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_is_unlimited_and_absent_is_refused() {
        let unlimited: QuotaOverride = serde_json::from_str(r#"{"limit":null}"#).unwrap();
        assert_eq!(unlimited.limit, None);
        for refused in [
            "{}",
            r#"{"limit":-1}"#,
            r#"{"limit":1.5}"#,
            r#"{"limt":1}"#,
            "[1]",
            r#"{"limit":1,"a":2}"#,
        ] {
            assert!(
                serde_json::from_str::<QuotaOverride>(refused).is_err(),
                "{refused}"
            );
        }
    }

    #[test]
    fn a_patch_tells_back_to_the_plan_from_unlimited() {
        let text = r#"{"quotas":{"a":null,"b":{"limit":null}}}"#;
        let patch: QuotasPatch = serde_json::from_str(text).unwrap();
        assert_eq!(patch.quotas["a"], None);
        assert_eq!(patch.quotas["b"], Some(QuotaOverride { limit: None }));
    }
}
