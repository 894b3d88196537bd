//! Placement groups: the tenants that always have the same nodes.

use std::ops::{BitAnd, BitOr};

use tessera_tenancy::TenantId;

use crate::range::slots::{Slot, Slots};

/// Tenants that move between nodes together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PlacementGroup {
    /// Those of a slot, except the separated ones.
    Slot(Slot),
    /// A tenant that has a [dedicated node](super::NodePlacement::dedicated_to), or has had one. It has a range of its own
    /// in each store, for ever.
    Separated(TenantId),
}

impl PlacementGroup {
    pub(crate) const fn slot(self) -> Slot {
        match self {
            Self::Slot(slot) => slot,
            Self::Separated(tenant) => Slot::of(tenant),
        }
    }
}

impl From<Slot> for PlacementGroup {
    fn from(slot: Slot) -> Self {
        Self::Slot(slot)
    }
}

/// A set of placement groups. It has a fixed size, because each member tells all others of one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PlacementGroups {
    /// The groups that are slots.
    pub slots: Slots,
    /// The slots of the separated tenants. Two in one slot are not told apart, which can only delay a
    /// hand-over. Where a slot has none, this equals `slots`: so a tenant is still in the set when it becomes separated.
    pub separated: Slots,
}

impl PlacementGroups {
    /// No group.
    pub const NONE: Self = Self::of_slots(Slots::NONE);
    /// Every group.
    pub const ALL: Self = Self::of_slots(Slots::ALL);

    /// All groups of these slots.
    pub const fn of_slots(slots: Slots) -> Self {
        Self {
            slots,
            separated: slots,
        }
    }

    /// Whether the set has this group.
    pub fn contains(self, group: impl Into<PlacementGroup>) -> bool {
        match group.into() {
            PlacementGroup::Slot(slot) => self.slots.contains(slot),
            PlacementGroup::Separated(tenant) => self.separated.contains(Slot::of(tenant)),
        }
    }
}

impl BitAnd for PlacementGroups {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        Self {
            slots: self.slots & other.slots,
            separated: self.separated & other.separated,
        }
    }
}

impl BitOr for PlacementGroups {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self {
            slots: self.slots | other.slots,
            separated: self.separated | other.separated,
        }
    }
}
