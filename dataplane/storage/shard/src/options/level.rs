//! The level of the cluster, as one node knows it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

use tessera_tenancy::ClusterLevel;

/// The level of the cluster, as far as this node has heard. All clones show the same level.
///
/// It decides only what the node may store. The node accepts everything that it can read, because another node may
/// have heard of a higher level first.
#[derive(Debug, Clone)]
pub struct KnownLevel(Arc<AtomicU16>);

impl KnownLevel {
    /// Begins at this level.
    pub fn new(level: ClusterLevel) -> Self {
        Self(Arc::new(AtomicU16::new(level.0)))
    }

    /// Whether all members can read what needs this level.
    pub fn allows(&self, needed: ClusterLevel) -> bool {
        self.0.load(Ordering::Relaxed) >= needed.0
    }

    /// Raises the level. A lower one has no effect.
    pub fn raise(&self, level: ClusterLevel) {
        self.0.fetch_max(level.0, Ordering::Relaxed);
    }
}
