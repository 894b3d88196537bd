//! Spend limits. Money is in whole millionths of the installation's currency.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::page::Applied;

/// A bound on the charges for usage in each month. Base prices do not count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SpendLimit {
    /// In millionths. 0 allows only what the plan includes.
    pub amount: u64,
    /// What happens when it is reached.
    pub action: SpendAction,
    /// A code of ISO 4217; null while no plan has had prices.
    pub currency: Option<String>,
    /// The running month, such as `2027-01`.
    pub month: String,
    /// The charges for usage in that month at the last check, in millionths, before this limit caps them.
    pub spent: u64,
    /// Whether `spent` has reached `amount`.
    pub reached: bool,
    /// With `stop`, the most that this month is charged for usage. It is above `amount` if more was spent when the limit was set.
    /// What a downgrade charges back for included units comes on top.
    pub cap: Option<u64>,
    /// The number in its `ETag`. Usage does not change it.
    pub revision: u64,
    /// After a write: the number of the newest configuration change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

/// `PUT …/spend-limit`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"amount": 50_000_000, "action": "stop"})))]
#[non_exhaustive]
pub struct SpendLimitPut {
    /// Charges for usage in a month, in millionths. 0 allows only what the plan includes.
    pub amount: u64,
    /// What happens when it is reached.
    pub action: SpendAction,
}

/// What happens when a spend limit is reached. With either, owners are notified at 50, 80 and 100 percent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SpendAction {
    /// Nothing else.
    #[default]
    Notify,
    /// The tenants are suspended, and what they have used above the limit is not charged.
    Stop,
}

impl SpendLimitPut {
    /// With these fields.
    pub const fn new(amount: u64, action: SpendAction) -> Self {
        Self { amount, action }
    }
}
