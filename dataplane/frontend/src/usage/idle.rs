//! Releases the limits and counts of idle tenants, and measures the tenants that are not loaded.
//!
//! The tenants that were used last stay loaded, because their counts have what a customer needs to see why a device left.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use tessera_limits::TenantLimits;
use tessera_shard::{ReadError, ShardId};
use tessera_tenancy::{TenantId, TenantUsage};
use tokio::task::yield_now;

use super::event_counts::TOLD_EVERY;
use super::{LastMeasurement, TENANTS_PER_TURN, UsageMeter, Used, by_name};
use crate::counts::TenantCounts;
use crate::state::sweep::Sweep;

/// For how long a tenant must be unused to be idle. Its last counts have become events by then.
const IDLE_AFTER: Duration = TOLD_EVERY.saturating_add(Duration::from_secs(5));

/// What is known of the tenants that are not loaded.
#[derive(Debug, Default)]
pub(super) struct IdleTenants {
    sweep: Sweep,
    /// Those whose figures were not known in the last round, and whether they are reported in any case.
    awaited: Vec<(TenantId, bool)>,
    /// A digest of the last report, for those that use something.
    reported: HashMap<TenantId, u64>,
    /// The shards of the inbox that this node led in the last round.
    led: BTreeSet<ShardId>,
    takeover: Takeover,
}

/// The control plane may have outdated usage from a former leader. So a new one also reports unchanged usage, until it has
/// swept all tenants once.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Takeover {
    /// The present sweep had begun before.
    RestOfSweep,
    #[default]
    WholeSweep,
    Done,
}

impl UsageMeter {
    /// Measures the next few tenants that are not loaded. Their data expires, and their limits change.
    pub(super) async fn measure_idle(&mut self) {
        if self.state.inbox.has_no_replicas() {
            return;
        }
        let shards = self.state.inbox.shards().into_iter();
        self.idle.note_led(
            shards
                .filter(|shard| shard.is_leader)
                .map(|shard| shard.id)
                .collect(),
        );
        for (tenant, is_due) in std::mem::take(&mut self.idle.awaited) {
            // If they are still unknown, the next sweep tries again.
            drop(self.measure_unloaded(tenant, is_due));
            yield_now().await;
        }
        let Ok(tenants) = self.idle.sweep.next_configured(&self.state) else {
            return;
        };
        let is_due = self.idle.takeover != Takeover::Done;
        if self.idle.sweep.is_at_start() {
            self.idle.takeover = match self.idle.takeover {
                Takeover::RestOfSweep => Takeover::WholeSweep,
                Takeover::WholeSweep | Takeover::Done => Takeover::Done,
            };
        }
        for some in tenants.chunks(TENANTS_PER_TURN) {
            for &tenant in some {
                if self.measure_unloaded(tenant, is_due).is_err() {
                    self.idle.awaited.push((tenant, is_due));
                }
            }
            yield_now().await;
        }
    }

    /// Releases the tenants that have been idle the longest, if there are more than may stay.
    pub(super) async fn release_idle(&mut self) {
        let all = self
            .seen
            .iter()
            .map(|(tenant, seen)| (seen.used_at, *tenant));
        let mut idle =
            Vec::from_iter(all.filter(|(used_at, _)| *used_at + IDLE_AFTER <= self.measured_at));
        idle.sort_unstable();
        idle.truncate(
            idle.len()
                .saturating_sub(self.state.config.options().idle_tenants_max),
        );
        for some in idle.chunks(TENANTS_PER_TURN) {
            for &(_, tenant) in some {
                self.release(tenant);
            }
            yield_now().await;
        }
    }

    fn measure_unloaded(&mut self, tenant: TenantId, is_due: bool) -> Result<(), ReadError> {
        if self.seen.contains_key(&tenant) || !self.state.inbox.leads_tenant(tenant) {
            return Ok(());
        }
        let mut used = Used::new();
        // Most have nothing, and their limits need not be read.
        if self
            .state
            .totals(tenant)?
            .iter()
            .all(|(_, total)| *total == 0)
            && !self.storage.has(tenant)
        {
            self.levels.remove(&tenant);
        } else {
            let Some(limits) = self.state.limits.peek(tenant) else {
                return Ok(());
            };
            let Some(now) = self.used(&limits, [0; _], &BTreeMap::new())? else {
                return Ok(());
            };
            self.tell_levels(&limits, &now);
            self.storage.watch(&self.state, &limits);
            used = now;
        }
        if self.idle.note_reported(tenant, &used) || is_due {
            self.reports.add(TenantUsage {
                tenant,
                used: Some(by_name(used)),
                exceeded: BTreeMap::new(),
                dropped: BTreeMap::new(),
            });
        }
        Ok(())
    }

    fn release(&mut self, tenant: TenantId) {
        let (state, Some(seen)) = (&self.state, self.seen.get(&tenant)) else {
            return;
        };
        let now = state.clock.instant_at(state.clock.now());
        let is_released = state.limits.release(tenant, now, |limits| {
            state
                .counts
                .release(limits, |counts| seen.covers(limits, counts))
        });
        if is_released && let Some(seen) = self.seen.remove(&tenant) {
            self.idle
                .note_reported(tenant, &seen.used.unwrap_or_default());
        }
    }
}

impl IdleTenants {
    fn note_led(&mut self, led: BTreeSet<ShardId>) {
        if !led.is_subset(&self.led) {
            self.takeover = match self.sweep.is_at_start() {
                true => Takeover::WholeSweep,
                false => Takeover::RestOfSweep,
            };
        }
        self.led = led;
    }

    /// Returns whether the last report was another.
    fn note_reported(&mut self, tenant: TenantId, used: &Used) -> bool {
        if used.is_empty() {
            return self.reported.remove(&tenant).is_some();
        }
        let mut digest = DefaultHasher::new();
        for (code, used) in used {
            (code.index(), used.usage, used.percent).hash(&mut digest);
        }
        self.reported.insert(tenant, digest.finish()) != Some(digest.finish())
    }
}

impl LastMeasurement {
    /// Whether it is reported, and nothing was counted after it.
    fn covers(&self, limits: &TenantLimits, counts: Option<&TenantCounts>) -> bool {
        let mut next = self.clone();
        !self.is_unreported
            && self.spent == limits.spent()
            && self.activity == counts.map_or(0, TenantCounts::activity)
            && next.newly_exceeded(limits).is_empty()
            && next.newly_dropped(counts).is_empty()
    }
}
