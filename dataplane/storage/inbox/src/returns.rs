//! Counts the clients that return after the server has ended their connections. While many do, more of them are on their way.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;

/// Returns are counted in periods of this length.
const PERIOD_MS: u64 = 2_000;
/// So many returns in the last two periods are a rush. Fewer do not have to wait for each other.
const RUSH_MIN: u32 = 20;

/// The recent returns that this node has applied.
#[derive(Debug, Default)]
pub(crate) struct Returns(Mutex<Periods>);

#[derive(Debug, Default)]
struct Periods {
    number: u64,
    present: BTreeMap<TenantId, u32>,
    former: BTreeMap<TenantId, u32>,
}

impl Returns {
    pub(crate) fn add(&self, tenant: TenantId, at_ms: u64) {
        let mut periods = self.0.lock();
        periods.advance(at_ms);
        // A replica that catches up applies old commands.
        if at_ms / PERIOD_MS + 1 >= periods.number {
            *periods.present.entry(tenant.whole()).or_default() += 1;
        }
    }

    pub(crate) fn is_rush(&self, tenant: TenantId, now_ms: u64) -> bool {
        let mut periods = self.0.lock();
        periods.advance(now_ms);
        let counts = [&periods.present, &periods.former].map(|of| of.get(&tenant.whole()));
        counts.into_iter().flatten().sum::<u32>() >= RUSH_MIN
    }
}

impl Periods {
    fn advance(&mut self, now_ms: u64) {
        let number = now_ms / PERIOD_MS;
        if number > self.number {
            self.former = std::mem::take(&mut self.present);
            if number > self.number + 1 {
                self.former.clear();
            }
            self.number = number;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rush_needs_many_recent_returns_of_its_own_tenant() {
        let returns = Returns::default();
        let [few, many] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
        (1..RUSH_MIN).for_each(|_| returns.add(few, 10_000));
        (0..RUSH_MIN).for_each(|_| returns.add(many, 10_000));
        returns.add(few, 1_000);
        assert!(!returns.is_rush(few, 10_000));
        assert!(returns.is_rush(many, 13_999));
        assert!(!returns.is_rush(many, 14_000));
    }
}
