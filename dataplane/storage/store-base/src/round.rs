//! One round of expiry: the tenants that have something due take turns, in bounded steps.

use std::collections::VecDeque;

use tessera_shard::{Shard, ShardId, StateMachine, Store};
use tessera_tenancy::TenantId;

/// Tenants that one step serves.
const TENANTS_PER_STEP: usize = 16;

/// If another node leads a tenant's shard, that node does the work. After this pause, this node checks
/// again who leads.
pub const NOT_LEADER_PAUSE_MS: u64 = 1_000;

/// The work that is left in a round. `P` is a position inside one shard.
///
/// Memory knows which tenants have something due. After a start it does not: then a full scan of all
/// rows finds them, shard by shard.
#[derive(Debug, Default)]
pub struct ExpiryRound<P> {
    /// Tenants whose turn is still to come, each once.
    tenants: VecDeque<TenantId>,
    /// Where the full scan continues: the number of the shard, and the position in it.
    scan: Option<(usize, P)>,
    /// The shards that this node led at the last step, each with its term.
    led: Vec<(ShardId, u64)>,
}

impl<P: Default> ExpiryRound<P> {
    /// A round that begins with a full scan.
    pub fn with_scan() -> Self {
        let mut round = Self {
            tenants: VecDeque::new(),
            scan: None,
            led: Vec::new(),
        };
        round.start_scan();
        round
    }

    /// Starts a full scan, unless one is running.
    pub fn start_scan(&mut self) {
        self.scan.get_or_insert_default();
    }

    /// The shards to scan: those that this node leads. If they have changed, the full scan starts again: a new leader may
    /// have got its rows as a snapshot, and the former one may have left work undone.
    pub fn shards_to_scan<M: StateMachine>(&mut self, store: &Store<M>) -> Vec<Shard<M>> {
        let led = store.shards().filter_map(|shard| {
            let status = shard.status();
            status
                .is_leader
                .then_some(((status.id, status.term), shard))
        });
        let (led, shards) = led.unzip();
        if std::mem::replace(&mut self.led, led) != self.led {
            self.scan = Some(Default::default());
        }
        shards
    }

    /// Where the full scan continues: the number of the shard, and the position in it. `None`: no scan
    /// is running.
    pub const fn scan(&self) -> Option<&(usize, P)> {
        self.scan.as_ref()
    }

    /// One step of the scan is done: it continues at `next` or, if that is `None`, with the next shard.
    pub fn continue_scan(&mut self, next: Option<P>) {
        if let Some((shard, position)) = &mut self.scan {
            *shard += usize::from(next.is_none());
            *position = next.unwrap_or_default();
        }
    }

    /// The scan has seen all shards.
    pub fn end_scan(&mut self) {
        self.scan = None;
    }

    /// Puts tenants at the end of the line.
    pub fn push(&mut self, tenants: impl IntoIterator<Item = TenantId>) {
        self.tenants.extend(tenants);
    }

    /// Takes the tenant whose turn it is.
    pub fn pop(&mut self) -> Option<TenantId> {
        self.tenants.pop_front()
    }

    /// How many turns one step takes now.
    pub fn turns(&self) -> usize {
        self.tenants.len().min(TENANTS_PER_STEP)
    }

    /// Whether nothing is left to do.
    pub fn is_over(&self) -> bool {
        self.tenants.is_empty() && self.scan.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scan_goes_through_the_shards_and_a_step_serves_a_few_tenants() {
        let mut round = ExpiryRound::<u8>::default();
        assert!(round.is_over());
        round.start_scan();
        round.continue_scan(Some(7));
        round.start_scan();
        assert_eq!(round.scan(), Some(&(0, 7)), "the running scan goes on");
        round.continue_scan(None);
        assert_eq!(round.scan(), Some(&(1, 0)));
        round.end_scan();
        assert!(round.is_over());
        round.push((0..20).map(|byte| TenantId::from_bytes([byte; 16])));
        assert_eq!(round.turns(), TENANTS_PER_STEP);
        assert_eq!(round.pop(), Some(TenantId::from_bytes([0; 16])));
        assert!(!round.is_over());
    }
}
