//! Quotas with their usage, overrides that end or only observe, and versions of plans. [`quotas`](crate::quotas) and
//! [`plans`](crate::plans) have the same as programs of the first release know them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{PlanSlug, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{PlanQuotas, QuotaOverrides, QuotaOverridesPatch, Reason};
use crate::page::Applied;
use crate::plans::{Plan, PlanLimit};
use crate::prices::Prices;
use crate::quotas::{AtLimit, Quota, QuotaOverride, QuotaSource, Quotas};

/// Every quota of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Quotas)]
#[non_exhaustive]
pub struct TenantQuotas {
    /// One row for every quota there is.
    pub data: Vec<QuotaDetails>,
    /// How many messages were ever dropped, by reason, such as `queue_full` or `session_ended`. Left out if none were.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub dropped: BTreeMap<String, u64>,
    /// The plan of the tenant.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// The version of the plan that the tenant has.
    #[serde(default = "first_version")]
    pub plan_version: u64,
    /// Their number: the `ETag`. A change of plan moves it too; usage does not.
    pub revision: u64,
    /// The pushed change that made them so.
    pub config_revision: u64,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

/// One quota of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Quota)]
#[non_exhaustive]
pub struct QuotaDetails {
    /// Its name, such as `connections`.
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
    /// The limit is not enforced. What exceeds it is only counted.
    #[serde(default)]
    pub observe: bool,
    /// When the override ends; null if there is none, or it stays.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub ends_at: Option<OffsetDateTime>,
    /// What is used of it; null if that is not measured.
    pub usage: Option<u64>,
    /// The highest usage that nodes have reported.
    pub peak: Option<u64>,
    /// How often it has refused or delayed something, or would have; null if that is not counted.
    pub exceeded: Option<u64>,
    /// When a node last reported a change of these figures.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub reported_at: Option<OffsetDateTime>,
}

/// A quota of which a tenant uses 80 percent or more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct NearLimit {
    /// The slug of the tenant.
    #[schema(value_type = String)]
    pub tenant: TenantSlug,
    /// The name of the quota.
    pub name: String,
    /// What is used of it.
    pub usage: u64,
    /// How much of the limit that is.
    pub percent: u64,
}

/// What overrides the plan for one quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = QuotaOverride)]
#[non_exhaustive]
pub struct NewOverride {
    /// At least 1 and at most the platform's maximum; null is unlimited. Never absent.
    #[schema(required = true)]
    #[serde(deserialize_with = "Option::deserialize")]
    pub limit: Option<u64>,
    /// Only counts what exceeds the limit, and enforces none. For totals and rates of the whole tenant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub observe: bool,
    /// After this time the plan's value holds again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_after_seconds: Option<u64>,
}

/// `PUT /v1/platform/tenants/{tenant}/quotas`: these are all the overrides. A quota that is not
/// named falls back to the plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = QuotasPut, examples(json!({"quotas": {"connections": {"limit": 25000}}, "reason": "launch"})))]
pub struct OverridesPut {
    /// By name of the quota.
    #[schema(value_type = QuotaOverrides)]
    pub quotas: BTreeMap<String, NewOverride>,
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
#[schema(as = QuotasPatch, examples(json!({"quotas": {"connections": {"limit": 25000}}, "reason": "launch"})))]
pub struct OverridesPatch {
    /// By name of the quota.
    #[schema(value_type = QuotaOverridesPatch)]
    pub quotas: BTreeMap<String, Option<NewOverride>>,
    /// Why. 1 to 256 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Reason>)]
    pub reason: Option<String>,
}

/// One version of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Plan)]
#[non_exhaustive]
pub struct PlanVersion {
    /// Its name, such as `free`.
    #[schema(value_type = String)]
    pub slug: PlanSlug,
    /// 1, 2, 3, … New tenants get the newest.
    #[serde(default = "first_version")]
    pub version: u64,
    /// What it grants: one row for every quota.
    pub limits: Vec<PlanLimit>,
    /// Its prices, if it has any. Only the routes under `/v1/platform` show them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prices: Option<Prices>,
}

/// `POST /v1/platform/plans/{plan}/versions`. [`NewPlanVersion`](crate::NewPlanVersion) can also set prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"quotas": {"connections": {"limit": 25000}}})))]
pub struct PlanChange {
    /// What differs from the newest version, by name of the quota.
    #[schema(value_type = PlanQuotas)]
    pub quotas: BTreeMap<String, QuotaOverride>,
}

/// `PUT /v1/platform/tenants/{tenant}/plan-version`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"version": 1})))]
pub struct PlanMove {
    /// A version of the tenant's plan; null or absent is the newest.
    #[schema(maximum = 65_535)]
    pub version: Option<u16>,
}

const fn first_version() -> u64 {
    1
}

impl NewOverride {
    /// One that is enforced and stays.
    pub const fn new(limit: Option<u64>) -> Self {
        Self {
            limit,
            observe: false,
            ends_after_seconds: None,
        }
    }
}

impl NearLimit {
    /// With these members.
    pub const fn new(tenant: TenantSlug, name: String, usage: u64, percent: u64) -> Self {
        Self {
            tenant,
            name,
            usage,
            percent,
        }
    }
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
