//! The prices of plans. Money is in whole millionths of the installation's currency.

use std::collections::BTreeMap;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use tessera_tenancy::PlanSlug;
use utoipa::ToSchema;

use crate::named::PlanQuotas;
use crate::nulls::present;

/// What a tenant pays in a month. What has no price is free.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Prices {
    /// A code of ISO 4217, such as `EUR`. The first prices decide it for the whole installation.
    #[schema(pattern = "^[A-Z]{3}$")]
    pub currency: String,
    /// Millionths for each month in which the tenant has connections or data.
    #[serde(default)]
    pub base: u64,
    /// For messages from and to devices.
    #[serde(default)]
    pub messages: Price,
    /// For GiB from and to devices.
    #[serde(default)]
    pub traffic_gib: Price,
    /// For the minutes of all connections.
    #[serde(default)]
    pub connection_minutes: Price,
    /// For stored GiB: the sum of each day's largest size.
    #[serde(default)]
    pub storage_gib_days: Price,
}

/// What one kind of usage costs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Price {
    /// Units that are free each month.
    #[serde(default)]
    pub included: u64,
    /// Millionths for `per` further units. A part of them costs that part of the price.
    pub price: u64,
    /// How many units the price is for; 1 unless given.
    #[serde(default = "one")]
    pub per: u64,
}

/// The prices of one version of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlanPrices {
    /// The slug of the plan.
    #[schema(value_type = String)]
    pub plan: PlanSlug,
    /// Its version.
    pub version: u64,
    /// Null if this version has none.
    pub prices: Option<Prices>,
}

/// `POST /v1/platform/plans/{plan}/versions`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PlanChange, examples(json!({"quotas": {"connections": {"limit": 25000}}})))]
#[non_exhaustive]
pub struct NewPlanVersion {
    /// What differs from the newest version, by name of the quota.
    #[serde(default)]
    #[schema(value_type = PlanQuotas)]
    pub quotas: BTreeMap<String, QuotaOverride>,
    /// All its prices. Null removes them. If it is absent, those of the newest version stay.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<Prices>)]
    pub prices: Option<Option<Prices>>,
}

const fn one() -> u64 {
    1
}

impl Price {
    /// `price` millionths for each `per` units beyond the `included` ones.
    pub const fn new(included: u64, price: u64, per: u64) -> Self {
        Self {
            included,
            price,
            per,
        }
    }
}

impl Default for Price {
    /// Free.
    fn default() -> Self {
        Self::new(0, 0, 1)
    }
}

impl PlanPrices {
    /// With these fields.
    pub const fn new(plan: PlanSlug, version: u64, prices: Option<Prices>) -> Self {
        Self {
            plan,
            version,
            prices,
        }
    }
}

/// What overrides the plan for one quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuotaOverride {
    /// At least 1 and at most the platform's maximum; null is unlimited. Never absent.
    #[schema(required = true)]
    pub limit: Option<u64>,
}

// Written out, since a derived one takes `[5]` for `{"limit": 5}`, and an absent limit for null,
// which is unlimited.
impl<'de> Deserialize<'de> for QuotaOverride {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let mut members = BTreeMap::<String, Option<u64>>::deserialize(from)?;
        let limit = members
            .remove("limit")
            .ok_or_else(|| D::Error::missing_field("limit"))?;
        match members.keys().next() {
            None => Ok(Self { limit }),
            Some(unknown) => Err(D::Error::unknown_field(unknown, &["limit"])),
        }
    }
}
