//! What a node has stored about its own runs and those of the others. It stands in for the files of its identity and of the
//! members. The rules that compare runs are the product's.

use std::time::Duration;

use parking_lot::Mutex;
use tessera_cluster::{KnownLives, Life};
use tessera_tenancy::{Incarnation, NodeId};
use tokio::sync::Notify;

/// It outlives the node's processes. Each change is durable at once.
#[derive(Debug, Default)]
pub(crate) struct Lives {
    own: Mutex<Own>,
    known: Mutex<KnownLives>,
    outdated: Notify,
}

#[derive(Debug, Clone, Copy, Default)]
struct Own {
    starts: u64,
    life: Life,
    is_outdated: bool,
}

/// The part of a disk snapshot that has the [`Lives`]. The default is an empty folder.
#[derive(Debug, Default)]
pub(crate) struct LivesCopy {
    own: Own,
    known: Vec<(NodeId, Life)>,
}

impl Lives {
    /// Begins a run, which `start` tells from all others. Returns the incarnation of its engine.
    pub(crate) fn begin(&self, start: u64) -> Incarnation {
        let mut own = self.own.lock();
        own.starts += 1;
        own.life = Life::new(Incarnation(own.life.disk_version + 1), start);
        Incarnation(own.starts)
    }

    pub(crate) fn advance(&self, since_epoch: Duration) {
        let mut own = self.own.lock();
        own.life = own.life.advanced(since_epoch);
    }

    /// Shows the run of this `node` to another one. `false`: that one knows a later run, and this disk is marked as outdated.
    pub(crate) fn show(&self, node: NodeId, to: &Self) -> bool {
        let (mut own, known) = (self.own.lock(), to.known.lock());
        if !own.life.continues(known.get(node)) {
            own.is_outdated = true;
            self.outdated.notify_waiters();
        }
        !own.is_outdated && known.admit(node, own.life)
    }

    /// Takes over what another node has heard of these members.
    pub(crate) fn learn(&self, from: &Self, members: impl Iterator<Item = NodeId>) {
        self.note(from.copy(members).known);
    }

    fn note(&self, lives: Vec<(NodeId, Life)>) {
        for (node, life) in lives {
            let _is_newest = self.known.lock().admit(node, life);
        }
    }

    pub(crate) fn is_outdated(&self) -> bool {
        self.own.lock().is_outdated
    }

    pub(crate) async fn until_outdated(&self) {
        let notified = self.outdated.notified();
        if !self.is_outdated() {
            notified.await;
        }
    }

    /// Whether this node has heard from another one of anything that came after a copy of its disk.
    pub(crate) fn has_heard_since(&self, node: NodeId, copy: &LivesCopy) -> bool {
        self.known.lock().get(node).disk_version > copy.own.life.disk_version
    }

    pub(crate) fn copy(&self, members: impl Iterator<Item = NodeId>) -> LivesCopy {
        let known = members
            .map(|node| (node, self.known.lock().get(node)))
            .collect();
        LivesCopy {
            own: *self.own.lock(),
            known,
        }
    }

    pub(crate) fn restore(&self, copy: LivesCopy) {
        *self.own.lock() = copy.own;
        *self.known.lock() = KnownLives::default();
        self.note(copy.known);
    }
}
