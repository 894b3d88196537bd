//! Credits and credit limits, which only the platform sets. Money is in whole millionths of the installation's currency.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::DisplayName;

/// An amount that pays an organization's invoices until it is used up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Credit {
    /// Its name in paths.
    pub id: String,
    /// What was granted, in millionths.
    pub amount: u64,
    /// What it is for.
    pub description: String,
    /// The first month whose invoice can use it, such as `2027-01`.
    pub month: String,
    /// When it was granted.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// `POST /v1/platform/organizations/{organization}/credits`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"amount": 25_000_000, "description": "Welcome credit"})))]
#[non_exhaustive]
pub struct CreditCreate {
    /// In millionths.
    pub amount: u64,
    /// What it is for. The customer sees this.
    #[schema(value_type = DisplayName)]
    pub description: String,
}

/// The operator's bound on an organization's charges in each month. When it is reached, the tenants are suspended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CreditLimit {
    /// In millionths.
    pub amount: u64,
    /// A code of ISO 4217; null while no plan has had prices.
    pub currency: Option<String>,
    /// The running month, such as `2027-01`.
    pub month: String,
    /// Base prices and charges for usage in that month at the last check, in millionths, before caps and credits.
    pub spent: u64,
    /// Whether `spent` has reached `amount`.
    pub reached: bool,
    /// The number in its `ETag`.
    pub revision: u64,
    /// After a write: the number of the newest configuration change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/platform/organizations/{organization}/credit-limit`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"amount": 500_000_000})))]
#[non_exhaustive]
pub struct CreditLimitPut {
    /// Base prices and charges for usage in a month, in millionths. 0 allows only what is free.
    pub amount: u64,
}

impl Credit {
    /// With these fields.
    pub const fn new(
        id: String,
        amount: u64,
        description: String,
        month: String,
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            amount,
            description,
            month,
            created_at,
        }
    }
}
