//! A map whose entries exist for as long as somebody uses them.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

type Entries<K, V> = Arc<Mutex<BTreeMap<K, Weak<Entry<K, V>>>>>;

/// Finds the value that others use for a key.
pub(crate) struct WeakMap<K: Ord, V>(Entries<K, V>);

/// A value of a [`WeakMap`]. It leaves the map when it is dropped.
pub(crate) struct Entry<K: Ord, V> {
    pub(crate) value: V,
    key: K,
    entries: Entries<K, V>,
}

impl<K: Ord + Clone, V> WeakMap<K, V> {
    pub(crate) fn new() -> Self {
        Self(Arc::default())
    }

    pub(crate) fn get(&self, key: &K) -> Option<Arc<Entry<K, V>>> {
        self.0.lock().get(key).and_then(Weak::upgrade)
    }

    /// The map is locked while `create` runs.
    pub(crate) fn get_or_insert_with(
        &self,
        key: K,
        create: impl FnOnce() -> V,
    ) -> Arc<Entry<K, V>> {
        let mut entries = self.0.lock();
        if let Some(entry) = entries.get(&key).and_then(Weak::upgrade) {
            return entry;
        }
        let entry = Arc::new(Entry {
            value: create(),
            key: key.clone(),
            entries: Arc::clone(&self.0),
        });
        entries.insert(key, Arc::downgrade(&entry));
        entry
    }
}

impl<K: Ord, V> Drop for Entry<K, V> {
    fn drop(&mut self) {
        let mut entries = self.entries.lock();
        // The key may have a new entry already.
        if entries
            .get(&self.key)
            .is_some_and(|entry| entry.strong_count() == 0)
        {
            entries.remove(&self.key);
        }
    }
}

impl<K: Ord, V> fmt::Debug for WeakMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WeakMap of {} entries", self.0.lock().len())
    }
}

impl<K: Ord, V> fmt::Debug for Entry<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Entry")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_shared_until_its_last_user_drops_it() {
        let map = WeakMap::new();
        let first = map.get_or_insert_with(1, || "first");
        let second = map.get_or_insert_with(1, || "second");
        drop(first);
        assert_eq!(map.get(&1).unwrap().value, "first");
        drop(second);
        assert!(map.0.lock().is_empty());
    }
}
