//! Quotas with their usage, overrides, and versions of plans. A tenant's limit is its override if it has one, and otherwise
//! that of its plan, unless a cap is lower.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{PlanSlug, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{QuotaOverrides, QuotaOverridesPatch, Reason};
use crate::page::Applied;
use crate::prices::Prices;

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

impl TenantQuotas {
    /// The quotas of a tenant that has dropped no message.
    pub const fn new(
        data: Vec<QuotaDetails>,
        plan: PlanSlug,
        plan_version: u64,
        revision: u64,
        config_revision: u64,
    ) -> Self {
        Self {
            data,
            dropped: BTreeMap::new(),
            plan,
            plan_version,
            revision,
            config_revision,
            applied: None,
        }
    }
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
    /// Where the value comes from, before any cap.
    pub source: QuotaSource,
    /// Whether `limit` is a cap of the tenant or its template. A cap is enforced in spite of `observe`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub capped: bool,
    /// If it is capped: what the plan or the override grants. Absent if that is unlimited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub uncapped_limit: Option<u64>,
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

impl QuotaDetails {
    /// An unlimited quota of a plan, without usage.
    pub const fn new(
        name: String,
        unit: String,
        scope: String,
        at_limit: AtLimit,
        description: String,
    ) -> Self {
        Self {
            name,
            limit: None,
            unit,
            scope,
            source: QuotaSource::Plan,
            capped: false,
            uncapped_limit: None,
            plan_limit: None,
            reason: None,
            at_limit,
            description,
            observe: false,
            ends_at: None,
            usage: None,
            peak: None,
            exceeded: None,
            reported_at: None,
        }
    }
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
    /// Its prices, if it has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prices: Option<Prices>,
}

impl PlanVersion {
    /// A version without prices.
    pub const fn new(slug: PlanSlug, version: u64, limits: Vec<PlanLimit>) -> Self {
        Self {
            slug,
            version,
            limits,
            prices: None,
        }
    }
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

/// Where the effective value of a quota comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum QuotaSource {
    /// The tenant's plan.
    Plan,
    /// An override of this tenant's.
    Override,
}

/// What a device sees at the limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AtLimit {
    /// A device that speaks MQTT 5.
    pub v5: String,
    /// A device that speaks MQTT 3.1 or 3.1.1.
    pub v3: String,
}

/// What a plan grants of one quota.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PlanLimit {
    /// The quota's name.
    pub name: String,
    /// How much; null is unlimited.
    pub limit: Option<u64>,
    /// What it counts.
    pub unit: String,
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
    /// With these fields.
    pub const fn new(tenant: TenantSlug, name: String, usage: u64, percent: u64) -> Self {
        Self {
            tenant,
            name,
            usage,
            percent,
        }
    }
}
