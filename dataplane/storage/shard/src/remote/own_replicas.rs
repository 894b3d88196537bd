//! Decides when this node's own replica answers a query or a watch in place of the leader. It gets the same request, so
//! the choice only saves a call, and may change at any time.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::RwLock;
use serde::de::DeserializeOwned;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::network::remote_range::RemoteRange;
use crate::range::ShardId;
use crate::state::Group;
use crate::wire::RemoteRequest;

/// How long a replica may take to apply what its node has seen, before the watch goes to the leader.
const WATCH_LAG_MAX: Duration = Duration::from_millis(100);

/// A replica that lacks more entries of those that its node has seen is not read at all.
const ENTRIES_BEHIND_MAX: u64 = 1_000;

/// The replicas that this node has of a store.
#[derive(Debug, Default)]
pub(crate) struct OwnReplicas {
    groups: RwLock<BTreeMap<ShardId, Weak<Group>>>,
    removed: Notify,
}

impl OwnReplicas {
    pub(crate) fn add(&self, group: &Arc<Group>) {
        self.groups
            .write()
            .insert(group.shard(), Arc::downgrade(group));
    }

    pub(crate) fn remove(&self, shard: ShardId) {
        self.groups.write().remove(&shard);
        self.removed.notify_waiters();
    }

    fn of(&self, range: &RemoteRange) -> Option<Arc<Group>> {
        let shard = range.extent().shard;
        self.groups.read().get(&shard)?.upgrade()
    }

    /// Whether the replica of a range shows its log up to an index. One that has applied nothing may lack rows from before
    /// a split.
    pub(crate) fn has_applied(&self, range: &RemoteRange, index: u64) -> bool {
        self.of(range)
            .is_some_and(|group| group.notices.visible() >= index.max(1))
    }

    /// Whether it shows nearly all that this node has seen of a range.
    pub(crate) fn is_recent(&self, range: &RemoteRange) -> bool {
        self.has_applied(range, range.seen().saturating_sub(ENTRIES_BEHIND_MAX))
    }

    /// Whether it has lost none of the notices after an index.
    pub(super) fn keeps_notices_after(&self, range: &RemoteRange, index: u64) -> bool {
        self.of(range)
            .is_some_and(|group| group.notices.are_kept_after(index))
    }

    /// Sends a request to the replica of a range. `None`: it cannot answer, or was removed meanwhile.
    pub(super) async fn call<T: DeserializeOwned>(
        &self,
        range: &RemoteRange,
        request: RemoteRequest,
        within: Duration,
    ) -> Option<T> {
        let (node, shard) = (range.link.node_link.node, range.extent().shard);
        tokio::select! {
            biased;
            answer = range.link.call(node, shard, request, within) => answer.ok(),
            () = self.until_removed(range) => None,
        }
    }

    async fn until_removed(&self, range: &RemoteRange) {
        loop {
            let removed = pin!(self.removed.notified());
            if self.of(range).is_none() {
                return;
            }
            removed.await;
        }
    }
}

/// Finds out whether a replica is current enough to be watched. The leader answers a command just before a follower
/// applies it, so the replica is compared with what the node had seen a while ago.
#[derive(Debug)]
pub(super) struct LagCheck {
    checked_at: Instant,
    /// The log index that the node had seen then.
    seen: u64,
    keeps_up: bool,
}

impl LagCheck {
    pub(super) fn new(range: &RemoteRange) -> Self {
        Self {
            checked_at: Instant::now(),
            seen: range.seen(),
            keeps_up: false,
        }
    }

    pub(super) fn keeps_up(&mut self, own: &OwnReplicas, range: &RemoteRange) -> bool {
        if self.checked_at.elapsed() >= WATCH_LAG_MAX {
            *self = Self {
                keeps_up: own.has_applied(range, self.seen),
                ..Self::new(range)
            };
        }
        self.keeps_up
    }
}
