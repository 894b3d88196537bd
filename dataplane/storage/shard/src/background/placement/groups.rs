//! Which placement groups a range has.

use tessera_tenancy::TenantId;

use crate::layout::{Layout, PlacementGroup, PlacementGroups};
use crate::range::slots::{Slot, Slots};
use crate::replica::status::{RangeStatus, ShardStatus};

impl Layout {
    /// The group whose nodes a range should have: that of its first keys.
    pub(crate) fn group_of_range(&self, shard: &ShardStatus) -> PlacementGroup {
        let first = <[u8; 16]>::try_from(&shard.start[..])
            .ok()
            .map(TenantId::from_bytes);
        let is_alone = |tenant: &TenantId| shard.end.as_deref() == Some(&keys_of(*tenant)[1][..]);
        let alone = first.filter(is_alone).map(|tenant| self.group_of(tenant));
        alone.unwrap_or_else(|| Slot::of_key(&shard.start).into())
    }

    /// The groups that have keys in a range.
    pub fn groups_in(&self, shard: &ShardStatus) -> PlacementGroups {
        let slots = match self.group_of_range(shard) {
            PlacementGroup::Slot(_) => shard.slots(),
            PlacementGroup::Separated(_) => Slots::NONE,
        };
        self.groups_where(|group| match group {
            PlacementGroup::Slot(slot) => slots.contains(slot),
            PlacementGroup::Separated(tenant) => shard.has(tenant),
        })
    }

    /// The groups that have all their keys in [ready](RangeStatus::is_ready) ones of these ranges of one store.
    pub fn groups_ready_in(&self, ranges: &[RangeStatus]) -> PlacementGroups {
        let ready = || ranges.iter().filter(|range| range.is_ready);
        let is_there = |tenant: TenantId| ready().any(|range| range.has(tenant));
        // A slot is complete without its separated tenants.
        let elsewhere = self.separated_tenants().filter(|tenant| !is_there(*tenant));
        let elsewhere = Vec::from_iter(elsewhere.map(keys_of));
        let mut ranges =
            Vec::from_iter(ready().map(|range| (range.keys.start(), range.keys.end())));
        ranges.extend(
            elsewhere
                .iter()
                .map(|[start, end]| (&start[..], Some(&end[..]))),
        );
        ranges.sort_unstable();
        let slots = Slots::covered_by(ranges);
        self.groups_where(|group| match group {
            PlacementGroup::Slot(slot) => slots.contains(slot),
            PlacementGroup::Separated(tenant) => is_there(tenant),
        })
    }

    /// Where a range has to be split, because it has a separated tenant and other keys.
    pub(crate) fn separated_boundary_within(&self, shard: &ShardStatus) -> Option<[u8; 16]> {
        let inside = self.separated_tenants().filter(|tenant| shard.has(*tenant));
        let is_within = |key: &[u8; 16]| {
            shard.start < key[..] && shard.end.as_ref().is_none_or(|end| *end > key[..])
        };
        inside.flat_map(keys_of).find(is_within)
    }
}

/// The first key of a tenant, and the first key after its rows.
fn keys_of(tenant: TenantId) -> [[u8; 16]; 2] {
    let first = u128::from_be_bytes(*tenant.as_bytes());
    [first, first.saturating_add(1)].map(u128::to_be_bytes)
}
