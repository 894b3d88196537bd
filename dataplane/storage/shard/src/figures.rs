//! What the replicas of a store count on this node, for its metrics.

pub(crate) mod times;
pub(crate) mod work;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use self::times::Times;
use crate::range::StoreKind;

/// The figures of one store since the process started.
#[derive(Debug, Default)]
pub struct StoreFigures {
    /// For each batch of this node's commands: from its forming until it was applied and answered.
    pub commits: Times,
    leader_changes: AtomicU64,
}

impl StoreFigures {
    /// How often a replica has learned that another node leads its group.
    pub fn leader_changes(&self) -> u64 {
        self.leader_changes.load(Ordering::Relaxed)
    }

    pub(crate) fn note_leader_change(&self) {
        self.leader_changes.fetch_add(1, Ordering::Relaxed);
    }
}

/// The figures of all stores. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct Figures([Arc<StoreFigures>; StoreKind::COUNT]);

impl Figures {
    pub(crate) fn of(&self, kind: StoreKind) -> &Arc<StoreFigures> {
        let [dist, inbox, retain] = &self.0;
        match kind {
            StoreKind::Dist => dist,
            StoreKind::Inbox => inbox,
            StoreKind::Retain => retain,
        }
    }
}
