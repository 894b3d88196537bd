//! How far the watcher has been told of each key.
//!
//! After a split, a late answer of the old range could arrive after newer ones of the new range. So each key belongs to one
//! watch at most, and only that one may tell the watcher. Ranges only shrink: of two that overlap, the smaller one is newer.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::RwLock;
use tokio::sync::Notify;

use crate::network::remote_range::RemoteRange;
use crate::range::KeyRange;

/// The watcher has had all notices about these keys up to a log index, or was told that they are lost.
#[derive(Debug, Clone)]
pub(crate) struct WatchPosition {
    pub(crate) range: Arc<RemoteRange>,
    pub(crate) keys: Arc<KeyRange>,
    pub(crate) index: u64,
}

/// The positions of all watches of a store. Their keys do not overlap.
#[derive(Debug, Default)]
pub(crate) struct WatchPositions {
    all: RwLock<Vec<Entry>>,
    changed: Notify,
}

#[derive(Debug)]
struct Entry {
    range: Arc<RemoteRange>,
    keys: Arc<KeyRange>,
    /// Atomic, so that the watches of different ranges do not wait for each other.
    index: AtomicU64,
}

impl WatchPositions {
    /// `None`: no watch has the key, as just after a split.
    pub(crate) fn of(&self, key: &[u8]) -> Option<WatchPosition> {
        let all = self.all.read();
        let entry = all.iter().find(|entry| entry.keys.contains(key))?;
        Some(WatchPosition {
            range: Arc::clone(&entry.range),
            keys: Arc::clone(&entry.keys),
            index: entry.index.load(Ordering::Acquire),
        })
    }

    /// Returns when the position of a key has another index than this one.
    pub(super) async fn until_changed(&self, key: &[u8], known: Option<u64>) {
        loop {
            let changed = pin!(self.changed.notified());
            if self.of(key).map(|position| position.index) != known {
                return;
            }
            changed.await;
        }
    }

    /// Calls `tell` with the keys of a range's watch, unless a newer one has taken any of them.
    pub(super) fn while_current(&self, range: &Arc<RemoteRange>, tell: impl FnOnce(&KeyRange)) {
        if let Some(entry) = find(&self.all.read(), range) {
            tell(&entry.keys);
        }
    }

    pub(super) fn advance(&self, range: &Arc<RemoteRange>, index: u64) {
        if let Some(entry) = find(&self.all.read(), range) {
            entry.index.store(index, Ordering::Release);
        }
        self.changed.notify_waiters();
    }

    /// Gives a watch these keys and calls `tell`, unless a newer one has any of them. A watch that is left without keys
    /// restarts when it reaches the split in its log.
    pub(super) fn restart(&self, new: WatchPosition, tell: impl FnOnce(&KeyRange)) {
        let mut all = self.all.write();
        let is_newer =
            |entry: &Entry| entry.keys.overlaps(&new.keys) && !entry.keys.includes(&new.keys);
        let is_outdated = all.iter().any(is_newer);
        all.retain(|entry| !Arc::ptr_eq(&entry.range, &new.range));
        if !is_outdated {
            all.retain(|entry| !entry.keys.overlaps(&new.keys));
            tell(&new.keys);
            all.push(Entry {
                range: new.range,
                keys: new.keys,
                index: AtomicU64::new(new.index),
            });
        }
        drop(all);
        self.changed.notify_waiters();
    }
}

fn find<'a>(all: &'a [Entry], range: &Arc<RemoteRange>) -> Option<&'a Entry> {
    all.iter().find(|entry| Arc::ptr_eq(&entry.range, range))
}
