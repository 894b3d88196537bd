//! What one node says about the slots that it has given to others.

use serde::{Deserialize, Serialize};
use tessera_tenancy::NodeId;

use crate::range::slots::Slot;

/// The substitutes that one node has named. Each entry has a first slot, a last slot, and their substitute.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reassignments(Vec<(u8, u8, NodeId)>);

impl Reassignments {
    /// The most entries. Every member stores those of all others.
    pub const ENTRIES_MAX: usize = 32;

    /// `substitute` names that of each slot. `None`: this needs more than [`ENTRIES_MAX`](Self::ENTRIES_MAX) entries.
    pub fn from_fn(substitute: impl Fn(Slot) -> Option<NodeId>) -> Option<Self> {
        let mut entries: Vec<(u8, u8, NodeId)> = Vec::new();
        for (slot, to) in Slot::all().filter_map(|slot| Some((slot.0, substitute(slot)?))) {
            match entries.last_mut() {
                Some((_, last, same)) if *same == to && *last + 1 == slot => *last = slot,
                Some(_) | None => entries.push((slot, slot, to)),
            }
        }
        (entries.len() <= Self::ENTRIES_MAX).then_some(Self(entries))
    }

    /// Whether the node has all slots that it owns.
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn substitute(&self, slot: Slot) -> Option<NodeId> {
        let mut entries = self.0.iter();
        let found = entries.find(|(first, last, _)| (*first..=*last).contains(&slot.0));
        found.map(|(_, _, to)| *to)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbouring_slots_share_an_entry_and_entries_are_bounded() {
        let to = NodeId(7);
        let last_half = Reassignments::from_fn(|slot| (slot.0 >= 128).then_some(to));
        assert_eq!(last_half, Some(Reassignments(vec![(128, 255, to)])));
        let every = |nth| Reassignments::from_fn(|slot| (slot.0 % nth == 0).then_some(to));
        assert!(every(8).is_some() && every(7).is_none());
    }
}
