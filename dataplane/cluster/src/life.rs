//! Which run of its process each node is in. A disk that was copied or restored from a backup has
//! forgotten votes and log entries that its node has promised, so its node must not speak to others.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tessera_tenancy::{Incarnation, NodeId};

/// One run of a node's process.
///
/// A restored disk counts versions again that it has used before. The number that each start draws
/// tells such runs apart. Unlike the [`Incarnation`], the version also grows while the node writes, so a disk snapshot of the
/// last run counts one again, too.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Life {
    /// Larger at each start, and after each [advance](crate::Membership::advance_life).
    pub disk_version: u64,
    /// Drawn at each start.
    pub start: u64,
}

/// How much an advance adds at least. A restored disk does not catch up with that by starting again and again.
const ADVANCE_MIN: u64 = 1 << 20;

impl Life {
    /// What is known of a node that was removed. No run continues it.
    pub(crate) const REMOVED: Self = Self {
        disk_version: u64::MAX,
        start: u64::MAX,
    };

    /// The same run with a larger disk version. It follows the date, so that a restored disk which a majority has taken back and
    /// written to is not refused later: that would stop the history that the cluster has gone on with.
    pub fn advanced(self, since_epoch: Duration) -> Self {
        let micros = u64::try_from(since_epoch.as_micros()).unwrap_or(0);
        Self {
            disk_version: micros.max(self.disk_version.saturating_add(ADVANCE_MIN)),
            ..self
        }
    }

    /// A new run whose disk version is its incarnation, as before the first advance. `start` is a random number.
    pub const fn new(incarnation: Incarnation, start: u64) -> Self {
        Self {
            disk_version: incarnation.0,
            start,
        }
    }

    /// Whether a node in this run can be the one that was in the `known` run before, with the same
    /// disk.
    pub const fn continues(self, known: Self) -> bool {
        self.disk_version > known.disk_version
            || (self.disk_version == known.disk_version && self.start == known.start)
    }
}

/// Why the other members refuse a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outdated {
    /// It was removed from the cluster.
    Removed,
    /// They know a later state of its disk.
    Restored,
}

/// The newest run of each node that this one has heard of.
#[derive(Debug, Default)]
pub struct KnownLives(Mutex<HashMap<NodeId, Life>>);

impl KnownLives {
    /// The default, which every run continues, if nothing was heard.
    pub fn get(&self, node: NodeId) -> Life {
        self.0.lock().get(&node).copied().unwrap_or_default()
    }

    /// No run of this node is admitted any more.
    pub(crate) fn remove(&self, node: NodeId) {
        self.0.lock().insert(node, Life::REMOVED);
    }

    /// Notes a run. `false`: a newer one is known.
    #[must_use]
    pub fn admit(&self, node: NodeId, life: Life) -> bool {
        let mut lives = self.0.lock();
        let known = lives.entry(node).or_default();
        if life.continues(*known) {
            *known = life;
            return true;
        }
        // A call can arrive after the news that its sender has advanced.
        life.start == known.start && known.disk_version - life.disk_version >= ADVANCE_MIN
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_with_a_restored_disk_is_not_admitted() {
        let lives = KnownLives::default();
        let life = |disk_version, start| Life {
            disk_version,
            start,
        };
        for (admitted, life) in [
            (true, life(4, 70)),
            (true, life(4, 70)),
            (true, life(5, 20)),
            (false, life(5, 21)),
            (false, life(4, 70)),
            (true, life(5, 20)),
            (true, life(5, 20).advanced(Duration::ZERO)),
            (true, life(5, 20)),
            (false, life(6, 22)),
        ] {
            assert_eq!(lives.admit(NodeId(1), life), admitted, "{life:?}");
        }
        assert!(lives.admit(NodeId(2), life(1, 1)), "another node");
    }
}
