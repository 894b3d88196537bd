//! A value for every key, kept by spans of keys. So what a node knows of a range still holds for both parts after a split.

use std::collections::BTreeMap;
use std::ops::Bound;

use tessera_shard::KeyRange;

/// Each entry holds from its key up to that of the next one.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeyMap<T> {
    /// Holds before the first entry.
    initial: T,
    entries: BTreeMap<Vec<u8>, T>,
}

impl<T: Clone> KeyMap<T> {
    pub(crate) fn get(&self, key: &[u8]) -> &T {
        let up_to_key = (Bound::Unbounded, Bound::Included(key));
        let entry = self.entries.range::<[u8], _>(up_to_key).next_back();
        entry.map_or(&self.initial, |(_, value)| value)
    }

    /// The values of these keys, and of no others.
    pub(crate) fn within(&mut self, keys: &KeyRange) -> impl Iterator<Item = &mut T> {
        for key in keys.end().into_iter().chain([keys.start()]) {
            let value = self.get(key).clone();
            self.entries.insert(key.to_vec(), value);
        }
        let end = keys.end().map_or(Bound::Unbounded, Bound::Excluded);
        let entries = self
            .entries
            .range_mut::<[u8], _>((Bound::Included(keys.start()), end));
        entries.map(|(_, value)| value)
    }

    /// The values of all keys that were ever changed.
    pub(crate) fn values(&self) -> impl Iterator<Item = &T> {
        self.entries.values()
    }
}
