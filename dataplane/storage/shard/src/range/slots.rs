//! Slots: the 256 groups of tenants by which a cluster spreads its work.

use std::ops::{BitAnd, BitOr, Not};

use serde::{Deserialize, Serialize};
use tessera_tenancy::TenantId;

/// How many slots there are.
pub(crate) const SLOTS: usize = 256;

/// The tenants whose ids begin with the same byte. Ids are random, so slots have about equal numbers of tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Slot(pub u8);

impl Slot {
    /// The slot of a tenant.
    pub const fn of(tenant: TenantId) -> Self {
        Self(tenant.as_bytes()[0])
    }

    /// All slots, in order.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..=u8::MAX).map(Self)
    }

    pub(crate) fn of_key(key: &[u8]) -> Self {
        Self(key.first().copied().unwrap_or(0))
    }

    const fn word_and_bit(self) -> (usize, u64) {
        (self.0 as usize / 64, 1 << (self.0 % 64))
    }
}

/// A set of slots.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slots([u64; SLOTS / 64]);

impl Slots {
    /// No slot.
    pub const NONE: Self = Self([0; _]);
    /// Every slot.
    pub const ALL: Self = Self([u64::MAX; _]);

    /// Whether the set has this slot.
    pub const fn contains(self, slot: Slot) -> bool {
        let (word, bit) = slot.word_and_bit();
        self.0[word] & bit != 0
    }

    /// The slots in the set, in order.
    pub fn iter(self) -> impl Iterator<Item = Slot> {
        Slot::all().filter(move |slot| self.contains(*slot))
    }

    /// The slots that have at least one key in `start..end`.
    pub(crate) fn touched_by(start: &[u8], end: Option<&[u8]>) -> Self {
        let begins_before_end = |slot: &Slot| end.is_none_or(|end| &[slot.0][..] < end);
        let from_start = Slot::all().skip_while(|slot| *slot < Slot::of_key(start));
        from_start.take_while(begins_before_end).collect()
    }

    /// The slots that have all their keys in these ranges. The ranges are in key order.
    pub fn covered_by<'k>(ranges: impl IntoIterator<Item = (&'k [u8], Option<&'k [u8]>)>) -> Self {
        let (mut in_gaps, mut covered_until) = (Self::NONE, &[][..]);
        for (start, end) in ranges {
            if covered_until < start {
                in_gaps = in_gaps | Self::touched_by(covered_until, Some(start));
            }
            let Some(end) = end else { return !in_gaps };
            covered_until = end;
        }
        !(in_gaps | Self::touched_by(covered_until, None))
    }
}

impl FromIterator<Slot> for Slots {
    fn from_iter<I: IntoIterator<Item = Slot>>(slots: I) -> Self {
        let mut set = Self::NONE;
        for (word, bit) in slots.into_iter().map(Slot::word_and_bit) {
            set.0[word] |= bit;
        }
        set
    }
}

impl BitAnd for Slots {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        Self(std::array::from_fn(|word| self.0[word] & other.0[word]))
    }
}

impl BitOr for Slots {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(std::array::from_fn(|word| self.0[word] | other.0[word]))
    }
}

impl Not for Slots {
    type Output = Self;

    fn not(self) -> Self {
        Self(self.0.map(Not::not))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(ranges: &[(&[u8], Option<&[u8]>)], expected: impl IntoIterator<Item = u8>) {
        let expected = expected.into_iter().map(Slot).collect();
        assert_eq!(
            Slots::covered_by(ranges.iter().copied()),
            expected,
            "{ranges:?}"
        );
    }

    #[test]
    fn a_slot_is_covered_only_if_none_of_its_keys_is_missing() {
        check(&[], []);
        check(&[(&[], None)], 0..=255);
        check(&[(&[64], Some(&[128]))], 64..128);
        check(&[(&[64, 1], Some(&[128, 1]))], 65..128);
        check(&[(&[], Some(&[9, 1])), (&[9, 1], Some(&[10]))], 0..10);
        check(
            &[(&[], Some(&[9, 1])), (&[9, 2], None)],
            (0..9).chain(10..=255),
        );
    }
}
