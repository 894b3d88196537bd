//! Spend limits: when they notify, when they stop, and how they cap an invoice.

use super::Money;

/// The shares of a limit, in percent, at which its owners are notified.
const NOTICE_PERCENTS: [u8; 3] = [50, 80, 100];

/// A bound on the charges for usage in each month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SpendLimit {
    /// Zero allows only what the plan includes.
    pub amount: Money,
    /// What happens when it is reached.
    pub action: SpendAction,
}

/// What happens when a limit is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SpendAction {
    /// The owners are notified.
    Notify,
    /// The tenants are also stopped, and the invoice is capped.
    Stop,
}

/// What has stopped a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SpendStop {
    /// The operator has suspended its organization, which stops it as a limit does.
    OrganizationSuspended,
    /// Its organization has suspended it.
    OwnerSuspended,
    /// The tenant's own.
    OwnLimit,
    /// That of its organization.
    OrganizationLimit,
    /// The operator's limit for its organization.
    CreditLimit,
}

/// Who sets a limit, and what it counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitKind {
    /// The customer's, on charges for usage.
    Spend,
    /// The operator's, on all lines of an organization. It always stops, and caps nothing.
    Credit,
}

/// What is known of a limit in one month. A month begins with the default.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SpendState {
    /// The charges for usage, before this limit caps them.
    pub spent: Money,
    /// The highest share of which the owners were notified; 0 if there was no notice.
    pub notified_percent: u8,
}

impl SpendLimit {
    /// The highest of 50, 80 and 100 percent that `spent` has reached, or 0.
    pub fn percent_reached(self, spent: Money) -> u8 {
        let (spent, amount) = (spent.millionths(), self.amount.millionths());
        let is_reached = |percent: &u8| {
            spent > 0 && u128::from(spent) * 100 >= u128::from(amount) * u128::from(*percent)
        };
        NOTICE_PERCENTS.into_iter().rfind(is_reached).unwrap_or(0)
    }

    /// Whether it stops its tenants.
    pub fn is_stopping(self, spent: Money) -> bool {
        self.action == SpendAction::Stop && self.percent_reached(spent) == 100
    }

    /// The most that a month is charged for usage, if the limit was set before that month.
    pub fn cap(self) -> Option<Money> {
        (self.action == SpendAction::Stop).then_some(self.amount)
    }

    /// The cap in the month in which the limit is set. It is never below what the invoice has charged until then, under
    /// `former_cap`.
    ///
    /// Only the month's last cap counts. If earlier caps kept what they have waived, one could set and remove a limit again
    /// and again, and use for free whatever comes before each stop.
    pub fn first_cap(self, spent: Money, former_cap: Option<Money>) -> Option<Money> {
        let charged = former_cap.map_or(spent, |cap| spent.min(cap));
        self.cap().map(|cap| cap.max(charged))
    }
}

impl SpendState {
    /// The state after a check, and the percent of which the owners are to be notified now.
    pub fn checked(self, limit: SpendLimit, spent: Money) -> (Self, Option<u8>) {
        let reached = limit.percent_reached(spent);
        let state = Self {
            spent,
            notified_percent: reached.max(self.notified_percent),
        };
        (state, (reached > self.notified_percent).then_some(reached))
    }

    /// The state after the limit was replaced. Shares that the new limit has not reached will be notified again.
    #[must_use]
    pub fn under_new_limit(self, limit: SpendLimit, spent: Money) -> Self {
        Self {
            spent,
            notified_percent: limit.percent_reached(spent).min(self.notified_percent),
        }
    }
}
