//! A value for each of a bounded number of clients. At the bound, it forgets one that was not updated lately.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

/// Clients that one eviction spares at most, so that it takes constant time.
const SPARED_MAX: usize = 8;

/// Evicts by the second-chance algorithm.
#[derive(Debug, Default)]
pub(super) struct ClientTable<T> {
    entries: BTreeMap<Arc<str>, Box<Entry<T>>>,
    /// The next one to be evicted is first.
    line: VecDeque<Arc<str>>,
}

#[derive(Debug, Default)]
struct Entry<T> {
    value: T,
    /// It was updated since it joined the line.
    is_used: bool,
}

impl<T: Default> ClientTable<T> {
    pub(super) fn update(&mut self, client: &str, len_max: usize, change: impl FnOnce(&mut T)) {
        if let Some(entry) = self.entries.get_mut(client) {
            entry.is_used = true;
            return change(&mut entry.value);
        }
        if self.entries.len() >= len_max {
            self.evict();
        }
        let (client, mut entry) = (Arc::<str>::from(client), Box::<Entry<T>>::default());
        change(&mut entry.value);
        self.line.push_back(Arc::clone(&client));
        self.entries.insert(client, entry);
    }

    pub(super) fn get(&self, client: &str) -> Option<&T> {
        self.entries.get(client).map(|entry| &entry.value)
    }

    /// The next client in the order of bytes. No client has the empty identifier, so that finds the first.
    pub(super) fn next_after(&self, client: &str) -> Option<(&str, &T)> {
        let later = (Bound::Excluded(client), Bound::Unbounded);
        let (client, entry) = self.entries.range::<str, _>(later).next()?;
        Some((&**client, &entry.value))
    }

    fn evict(&mut self) {
        for _ in 0..SPARED_MAX {
            let first = self
                .line
                .front()
                .and_then(|client| self.entries.get_mut(client));
            if !first.is_some_and(|entry| std::mem::take(&mut entry.is_used)) {
                break;
            }
            self.line.rotate_left(1);
        }
        if let Some(client) = self.line.pop_front() {
            self.entries.remove(&client);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_that_comes_again_outlasts_thousands_that_come_once() {
        let mut table = ClientTable::<usize>::default();
        for number in 0..5_000 {
            table.update(&number.to_string(), 64, |count| *count += 1);
            if number % 50 == 0 {
                table.update("looping", 64, |count| *count += 1);
            }
        }
        assert_eq!((table.get("looping"), table.get("0")), (Some(&100), None));
        assert_eq!((table.entries.len(), table.line.len()), (64, 64));
    }
}
