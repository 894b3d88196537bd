//! How much a node may add to the totals of a spread tenant before it reads them again.
//!
//! A partition accepts whatever the others had left free when the node last read their figures. So it refuses nothing that
//! fits, but all partitions can take the same room. The excess is at most what the nodes have added since they have read.

use parking_lot::Mutex;
use tessera_store_base::excess_max;
use tokio::sync::Notify;

/// A caller with much to add checks this many times for each allowance whether it is spent.
pub(crate) const STEPS: u64 = 8;

/// A total that has an allowance. Connections and sessions need none, because a refused attach can be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Total {
    RetainedMessages,
    RetainedBytes,
    SessionBytes,
    Subscriptions,
}

impl Total {
    /// Those to which a message adds.
    pub(crate) const fn of_message(is_retained: bool, is_queued: bool) -> &'static [Self] {
        match (is_retained, is_queued) {
            (false, false) => &[],
            (false, true) => &[Self::SessionBytes],
            (true, false) => &[Self::RetainedMessages, Self::RetainedBytes],
            (true, true) => &[
                Self::RetainedMessages,
                Self::RetainedBytes,
                Self::SessionBytes,
            ],
        }
    }
}

/// The allowance of each node. Half of the excess is kept for the steps that are under way when it is spent.
pub(crate) fn size_for(limit: u64, nodes: usize) -> u64 {
    (excess_max(limit) / 2 / nodes.max(1) as u64).max(1)
}

/// The allowances of one tenant on this node.
#[derive(Debug, Default)]
pub(crate) struct Allowances {
    /// In the order of [`Total`].
    all: Mutex<[Allowance; 4]>,
    renewed: Notify,
}

#[derive(Debug, Default)]
struct Allowance {
    /// What was added since the last renewal began.
    used: u64,
    /// How many renewals have begun.
    period: u64,
    /// A renewal runs, and nothing should be added.
    is_spent: bool,
}

impl Allowances {
    /// Whether a caller has to wait before it adds to these totals.
    pub(crate) fn is_any_spent(&self, totals: &[Total]) -> bool {
        totals
            .iter()
            .any(|total| self.all.lock()[*total as usize].is_spent)
    }

    /// Returns when none of them is spent.
    pub(crate) async fn until_renewed(&self, totals: &[Total]) {
        loop {
            // Before the check, so that no renewal is missed.
            let renewed = self.renewed.notified();
            if !self.is_any_spent(totals) {
                return;
            }
            renewed.await;
        }
    }

    /// Counts what was added. `true`: the caller must have the figures read, and then call [`renew`](Self::renew).
    pub(crate) fn spend(&self, total: Total, amount: u64, size: u64) -> bool {
        let allowance = &mut self.all.lock()[total as usize];
        allowance.used = allowance.used.saturating_add(amount);
        // This memory ends with the tenant's last connection here, so at first nobody knows what is left.
        let is_due = !allowance.is_spent && (allowance.used >= size || allowance.period == 0);
        if is_due {
            *allowance = Allowance {
                used: 0,
                period: allowance.period + 1,
                is_spent: true,
            };
        }
        is_due
    }

    pub(crate) fn renew(&self, total: Total) {
        self.all.lock()[total as usize].is_spent = false;
        self.renewed.notify_waiters();
    }

    /// Identifies the present allowance for a [`refund`](Self::refund). `None`: it is spent.
    pub(crate) fn period(&self, total: Total) -> Option<u64> {
        let allowance = &self.all.lock()[total as usize];
        (!allowance.is_spent).then_some(allowance.period)
    }

    /// Gives back what was spent in this period, but has added nothing.
    pub(crate) fn refund(&self, total: Total, amount: u64, period: u64) {
        let allowance = &mut self.all.lock()[total as usize];
        if allowance.period == period {
            allowance.used = allowance.used.saturating_sub(amount);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_renewal_runs_at_a_time_and_a_refund_counts_only_in_its_period() {
        let (allowances, total) = (Allowances::default(), Total::RetainedMessages);
        let spend = |amount| allowances.spend(total, amount, 10);
        assert_eq!([1, 4].map(spend), [true, false]);
        assert!(allowances.is_any_spent(&[total]));
        assert!(!allowances.is_any_spent(&[Total::Subscriptions]));
        allowances.renew(total);

        let period = allowances.period(total).unwrap();
        allowances.refund(total, 1, period);
        assert_eq!([6, 1, 9].map(spend), [false, true, false]);
        allowances.renew(total);
        allowances.refund(total, 5, period);
        assert!(spend(1));
    }
}
